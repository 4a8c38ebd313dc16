"""A decision in words, for the register's page, its printout and its file.

A record has the three parts of every result: the outcomes, the figures, and how the vote was run.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, ElectionDetails, ElectionState, GetResultsOutcome
from quorate_client.validation import from_microseconds
from quorate_counting.display import isolated
from quorate_counting.publishing.headline import Headline
from quorate_counting.publishing.parts import Part
from quorate_counting.publishing.report import NamedVotes, Report, report
from quorate_counting.publishing.rule_wording import describe_majority_share
from quorate_counting.publishing.sections import Section
from quorate_counting.publishing.sentences import Translate, capitalized, method
from quorate_counting.questions import Question
from quorate_office.i18n import Edge
from quorate_office.results.annulments import read_annulment
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.results.fetching import read_publication
from quorate_office.results.login_ids import LoginIdFinder
from quorate_office.results.named_votes import describe_roll_call, find_roll_call
from quorate_office.results.reports import phrasing_for
from quorate_office.results.rounds import with_rounds
from quorate_office.votes.vote import RUNNING, Vote
from quorate_proto.v1.election_pb2 import Decision


class Item(NamedTuple):
    """One question of a decision.

    Attributes:
        rule: the rule as it was announced.
        is_rule_stated: the `outcome` has the rule too, as that applied.
        figures: sentences on the count, beyond those that `votes` has.
        votes: None without a result.
    """

    wording: str
    description: str
    rule: str
    outcome: Headline
    is_rule_stated: bool
    figures: Sequence[str]
    votes: NamedVotes | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """A decision in words.

    Attributes:
        title: empty if it only repeats the wording.
        committee: empty if that is not known.
        closed: when voting ended. None while it goes on, and if it was annulled before a count.
        report: the items have its outcomes and figures.
    """

    name: str
    year: int
    number: int
    title: str
    committee: str
    description: str
    opened: datetime
    closed: datetime | None
    items: Sequence[Item]
    report: Report


class RecordReader:
    """Reads decisions for one document.

    Args:
        client: an officer's.
        folder: the officer's, whose store knows the invitations.
        gettext: translates into the document's language.
        format_time: writes a time, as the start or the end of a period.
        quote: formats people's own texts for use in a sentence.
    """

    def __init__(
        self,
        client: Client,
        folder: Path,
        gettext: Translate,
        format_time: Callable[[datetime, Edge], str],
        quote: Translate = isolated,
    ) -> None:
        self._client = client
        self._folder = folder
        self._gettext = gettext
        self._format_time = format_time
        self._quote = quote
        self._finder = LoginIdFinder.in_folder(client, folder)

    def read(self, decision: Decision, *, whole: bool = True) -> Record:
        """Return a decision in words. `whole` is as for `find_roll_call`."""
        details = self._client.get_election_details(decision.name, as_officer=True)
        election = details.election
        definition = details.definition
        part = self._read_part(details)
        vote = replace(Vote.of_election(election), as_officer=True)
        facts = read_desk_facts(self._client, self._folder, vote)
        phrasing = phrasing_for([part.publication], self._gettext, self._format_time, self._quote)
        words = report(definition.title, [part], phrasing, facts)
        if part.publication is not None:
            roll_call = find_roll_call(
                self._client, part.publication, whole=whole, finder=self._finder
            )
            named_votes = describe_roll_call(
                roll_call, part.publication, self._gettext, self._quote
            )
            words = words.with_named_votes(named_votes)

        has_closed = election.state not in RUNNING
        if part.annulment is not None:
            has_closed = part.annulment.was_counted
        opened_us = max(
            election.open_time.ToMicroseconds(), election.announce_time.ToMicroseconds()
        )
        return Record(
            name=decision.name,
            year=decision.year,
            number=decision.number,
            title="" if definition.is_title_repeated else definition.title,
            committee=decision.committee,
            description=definition.description,
            opened=from_microseconds(opened_us),
            closed=election.end_time.ToDatetime(UTC) if has_closed else None,
            items=[
                self._describe_item(question, index, words)
                for index, question in enumerate(definition.questions)
            ],
            report=words,
        )

    def _read_part(self, details: ElectionDetails) -> Part:
        election = details.election
        if election.state not in {ElectionState.PUBLISHED, ElectionState.ANNULLED}:
            return Part()
        results = self._client.get_results(election.name)
        if results.outcome == GetResultsOutcome.ELECTION_ANNULLED:
            return Part(annulment=read_annulment(election.title, results))
        if results.outcome != GetResultsOutcome.AVAILABLE:
            return Part()
        publication = read_publication(election.name, results, details)
        if all(result.decision in {"adopted", "rejected"} for result in publication.results):
            return Part(publication=publication)  # a decided motion has no run-off to ask for
        return Part(publication=with_rounds(self._client, publication))

    def _describe_item(self, question: Question, index: int, words: Report) -> Item:
        item = Item(
            wording=question.text,
            description=question.description,
            rule=_describe_rule(question, self._gettext),
            outcome=words.outcomes[0].headline,  # without a result, one stands for all questions
            is_rule_stated=False,
            figures=(),
            votes=None,
        )
        if not words.figures:
            return item
        [figures] = words.figures
        section = figures.sections[index]
        votes = figures.named_votes[index] if figures.named_votes else None
        # The names come with their numbers. A motion's totals only repeat those, unless weighted.
        [part] = words.parts
        is_weighted = part.publication is not None and part.publication.definition.uses_weights
        names_suffice = question.counting_method.is_motion and not is_weighted
        has_names = votes is not None and bool(votes.lines)
        return item._replace(
            outcome=words.outcomes[index].headline,
            is_rule_stated=bool(section.rule),
            figures=_list_figures(
                section, self._gettext, with_totals=not (has_names and names_suffice)
            ),
            votes=votes,
        )


def list_caveats(records: Iterable[Record]) -> list[str]:
    """Return the small print of all these decisions, each sentence once."""
    caveats = (caveat for record in records for caveat in record.report.conduct.caveats)
    return list(dict.fromkeys(caveats))


def _list_figures(section: Section, gettext: Translate, *, with_totals: bool) -> list[str]:
    reasons = [*section.caveats, *section.details]
    if not with_totals:
        return reasons
    totals = [gettext("; ").join(section.totals) + "."] if section.totals else []
    return [*totals, *reasons, *section.turnout]


def _describe_rule(question: Question, gettext: Translate) -> str:
    majority = question.required_majority
    if majority is None:
        return capitalized(method(question, gettext))
    return capitalized(describe_majority_share(question, majority, gettext))
