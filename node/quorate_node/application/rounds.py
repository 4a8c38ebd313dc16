"""Finds the run-offs that follow an election, and the round that a run-off follows.

`quorate_counting.rounds` has the rules by which a run-off is recognised.

Rule 1: a run-off that is annulled, or has missed its quorum, may be held again. One that leaves
seats open has a run-off of its own. Any other is the last round.
Rule 2: a caller with an election's read token gets the tokens of its other rounds, if they are for
the same groups or the same named voters.
"""

from collections.abc import Sequence
from typing import NamedTuple

from quorate_counting.ballot_digest import ballot_digest
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_counting.rounds import (
    MAX_GAP_US,
    RoundFacts,
    is_named_after,
    is_runoff,
    open_questions,
)
from quorate_node.application.queries import ElectionView, ResultQueries, Stage, view_of
from quorate_node.auth.audience import INSIDER, Reader
from quorate_replication import Elections, Replica
from quorate_replication.state.election import Election
from quorate_replication.state.removals import Removal

MAX_ROUNDS = 10
"""How many later rounds are listed, and how many earlier elections are tried as the first."""


class Round(NamedTuple):
    """An election that an officer has announced. `source` is a removal if it is gone."""

    source: ElectionView | Removal
    announced_us: int
    read_token: bytes
    """Empty if it is public."""
    voters: frozenset[str] = frozenset()
    """The login ids, if it has no groups and its list of voters still exists."""

    @property
    def facts(self) -> RoundFacts:
        """What the rules compare. This may parse a definition, so keep it off the Raft thread."""
        source = self.source
        if isinstance(source, Removal):
            ballot = source.ballot
            ends_us = source.at_us
            questions: Sequence[Question] = ()
        else:
            questions = source.terms.questions
            ballot = ballot_digest(source.groups, questions)
            ends_us = source.end_us
        return RoundFacts(
            source.name, source.title, ballot, self.announced_us, ends_us, source.groups, questions
        )


class _Outline(NamedTuple):
    """What a quick search compares: the title, and the hashes of the texts of the questions.

    Motions are left out, since they have no run-off.
    """

    title: str
    texts: frozenset[int]


class Rounds(NamedTuple):
    """The round before an election, and those after it in their order."""

    earlier: Round | None = None
    later: Sequence[Round] = ()


class _Neighbourhood(NamedTuple):
    """An election, and those that may be its other rounds, by the time of announcement."""

    own: Round
    others: Sequence[Round]
    holds_token: bool


class RoundQueries:
    """Looks up an election's other rounds."""

    def __init__(self, replica: Replica, results: ResultQueries) -> None:
        self._replica = replica
        self._results = results
        self._outlines: dict[bytes, _Outline] = {}  # by the id of the announcement

    async def find(self, name: str, timeout_s: float, reader: Reader) -> Rounds | None:
        """Return the rounds that a reader may see, or None if the election is unknown or hidden."""
        nearby = await self._replica.read_latest(
            lambda state: self._find_neighbourhood(state, name, reader), timeout_s
        )
        if nearby is None:
            return None

        def is_visible(other: Round) -> bool:
            if not other.read_token or reader.sees_all:
                return True
            own = nearby.own
            has_same_voters = bool(own.voters) and own.voters == other.voters
            return nearby.holds_token and (bool(own.source.groups) or has_same_voters)  # rule 2

        earlier, later = await self._find_in_series(nearby, timeout_s)
        if earlier is not None and not is_visible(earlier):
            earlier = None
        return Rounds(earlier, [other for other in later if is_visible(other)])

    def _find_neighbourhood(
        self, state: Elections, name: str, reader: Reader
    ) -> _Neighbourhood | None:
        election = reader.election(state, name)
        if election is None:
            return None
        own = _as_round(state, election)
        own_token = state.access(name).read_token
        holds_token = bool(own_token) and reader.has(own_token)
        if len(self._outlines) > 2 * len(state.elections):  # most are of removed elections
            self._outlines.clear()
        # A voter's own election has no time of announcement.
        if not own.announced_us or not self._outline(state, election).texts:
            return _Neighbourhood(own, (), holds_token)

        others = [
            Round(removal, removal.announced_us, removal.read_token)
            for removal in state.removals
            if removal.announced_us > own.announced_us - MAX_GAP_US
        ]
        for other in state.elections.after(""):
            is_near = abs(other.end_us - election.end_us) <= 2 * MAX_GAP_US
            if other.name == name or not is_near or not state.audit_log.has_id(other.request_id):
                continue
            if self._may_be_related(state, election, other):
                others.append(_as_round(state, other))
        others.sort(key=lambda other: other.announced_us)
        return _Neighbourhood(own, others, holds_token)

    def _may_be_related(self, state: Elections, election: Election, other: Election) -> bool:
        outline = self._outline(state, election)
        other_outline = self._outline(state, other)
        if outline.texts & other_outline.texts:
            return True
        label = (election.name, outline.title)
        other_label = (other.name, other_outline.title)
        return is_named_after(label, other_label) or is_named_after(other_label, label)

    def _outline(self, state: Elections, election: Election) -> _Outline:
        """Return an election's outline. Each definition is parsed only once."""
        if election.request_id not in self._outlines:
            terms = state.summary_of(election).terms()
            texts = frozenset(
                hash(question.text)
                for question in terms.questions
                if not question.counting_method.is_motion
            )
            self._outlines[election.request_id] = _Outline(terms.title, texts)
        return self._outlines[election.request_id]

    async def _find_in_series(self, nearby: _Neighbourhood, timeout_s: float) -> Rounds:
        """Follow each earlier election's run-offs, oldest first, until one leads to this."""
        own = nearby.own
        before = [
            other
            for other in nearby.others
            if other.announced_us < own.announced_us and not _is_annulled(other)
        ]
        everything = sorted([own, *nearby.others], key=lambda other: other.announced_us)
        for first in [*before[-MAX_ROUNDS:], own]:
            series = [first, *await self._follow(first, everything, timeout_s)]
            names = [member.source.name for member in series]
            if own.source.name in names:
                position = names.index(own.source.name)
                held = [member for member in series[:position] if not _is_annulled(member)]
                return Rounds(held[-1] if held else None, series[position + 1 :])
        return Rounds()

    async def _follow(self, first: Round, rounds: Sequence[Round], timeout_s: float) -> list[Round]:
        """Return the run-offs of an election (rule 1)."""
        later = [other for other in rounds if other.announced_us > first.announced_us]
        publication = await self._publication(first, timeout_s) if later else None
        expected = [] if publication is None else open_questions(publication.counted)
        before = first.facts
        runoffs: list[Round] = []
        for candidate in later:
            if not expected or len(runoffs) == MAX_ROUNDS:
                break
            if not is_runoff(candidate.facts, before, expected):
                continue
            runoffs.append(candidate)
            if _is_annulled(candidate):
                continue
            publication = await self._publication(candidate, timeout_s)
            if publication is None:
                break
            if all(result.decision != "no-quorum" for result in publication.results):
                before = candidate.facts
                expected = open_questions(publication.counted)
        return runoffs

    async def _publication(self, counted: Round, timeout_s: float) -> Publication | None:
        source = counted.source
        if isinstance(source, Removal) or not source.closed:
            return None
        lookup = await self._results.find(source.name, timeout_s, INSIDER)
        if lookup.stage is not Stage.AVAILABLE or lookup.view is None or not lookup.result:
            return None
        return Publication.read(
            source.name,
            lookup.view.terms,
            lookup.result,
            committed=True,
            write_ins=lookup.write_ins,
        )


def _is_annulled(candidate: Round) -> bool:
    return isinstance(candidate.source, Removal) or bool(candidate.source.annulled_because)


def _as_round(state: Elections, election: Election) -> Round:
    access = state.access(election.name)
    read_token = access.read_token if access.members_only else b""
    announced_us = state.audit_log.time_of(election.request_id)
    electorate = None if election.box.groups else state.electorates.get(election.electorate_id)
    voters = frozenset(() if electorate is None else (entry.name for entry in electorate.roll))
    return Round(view_of(state, election), announced_us, read_token, voters)
