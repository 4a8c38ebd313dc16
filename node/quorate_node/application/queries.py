"""Read queries: elections, ballots, results and exported answers.

`voting.Application` runs these for the gRPC services. Queries run in the Raft thread, and writes
wait meanwhile. So a query copies a view in constant time, and the view is decoded outside that
thread.

There are three kinds of election, and each has its own kind of ballot box:

- A course election is created by a voter. It has one list of choices, and a running tally.
- A plain election has an officer's definition. Its box keeps a "profile" for each question: the
  distinct answers, packed as bytes, each with its votes. The nodes count it after the close.
- A sealed election has encrypted ballots, which trustees open after the close. Its progress and its
  outcome come from the `RecordStore`.

An election is "closed" when online voting has ended, and "over" when it takes no paper ballots
either. A "mark" says that a voter votes on paper. An election may have its own list of voters, an
"electorate", in place of the cluster's roll. `auth/audience.py` explains hidden elections.

Anyone can count a plain election again from its exported answers. These rules protect the voters:

Rule 1: equal answers are one entry, questions are separate, and entries are sorted by their bytes.
Nothing reveals who gave an answer, or when.
Rule 2: a coercer can demand a rare answer with several choices from a voter, and look it up later.
So such answers, and written names, are exported only if the definition announced it.
Rule 3: nothing is exported of an election with few ballots. A spoilt answer is left out.
"""

import asyncio
import json
import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from enum import Enum, auto
from functools import lru_cache
from heapq import merge
from itertools import groupby, islice
from time import monotonic
from typing import NamedTuple, TypeVar

import grpc

from quorate_counting.answers import SPOILT_PACKED, unpack_with_names
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.definition import Definition
from quorate_counting.doubts import Doubts, assess
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.rules import Headcount, Presence
from quorate_node.application.register import past_decisions
from quorate_node.auth.audience import ANYBODY, INSIDER, Reader, is_hidden_from, not_found
from quorate_node.auth.tokens import Bearer
from quorate_node.counting.cache import ResultCache
from quorate_node.counting.child import encode_result, result_of
from quorate_node.errors import Refusal, election_deleted, invalid_field, invalid_token
from quorate_node.sealed.record.documents import Losses
from quorate_node.sealed.record.progress import ElectionProgress
from quorate_node.sealed.record.record_store import RecordStore
from quorate_proto.internal.command_pb2 import KeptResult
from quorate_proto.signing.electorate import GUEST, OWN_KEYS
from quorate_proto.signing.encoding import from_base64, to_json
from quorate_proto.v1 import record_pb2 as pb
from quorate_record.anonymity import is_rare_weight
from quorate_record.formats.tally import Outcome, results
from quorate_record.meetings import VoteDraft
from quorate_record.write_in_review import results_in
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication import Outcome as ActOutcome
from quorate_replication.state import limits
from quorate_replication.state.ballot_box import BoxSummary
from quorate_replication.state.ballot_box.contest import ContestBox, CountFacts
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.collections import Page, SortedView, paginate
from quorate_replication.state.commands.all_voted import have_all_voted
from quorate_replication.state.commands.annulments import Annulment, annulment_of
from quorate_replication.state.commands.corrections import Summary, corrections_of
from quorate_replication.state.commands.decisions import withdrawn_from
from quorate_replication.state.commands.deletion import check_deletion, expire_us, finish_us
from quorate_replication.state.commands.documents import documents_of
from quorate_replication.state.commands.election_sets import announced_parts
from quorate_replication.state.commands.electorates import elections_of
from quorate_replication.state.commands.erasure import has_erased_ballot
from quorate_replication.state.commands.sealed_ballots import may_vote
from quorate_replication.state.election import Election, Hold, Restore, holds
from quorate_replication.state.election_sets import ElectionSet
from quorate_replication.state.paper import PaperTotals
from quorate_replication.state.roll.voters import Voter, is_listed

_BY_HASH = ""  # in place of a name, where `RecordStore.progress` is given an election's hash


class SealedResult(NamedTuple):
    """The result of a closed sealed election, or the reason why it has none yet."""

    result: bytes = b""
    """JSON; empty until it is published."""
    waits_for: str = ""
    """A sentence about the step that is pending."""
    is_counted: bool = False
    """Whether there is an outcome, even if it is not published yet."""
    casting_votes: Mapping[str, bool] = {}
    """The chair's casting votes, by question id."""
    write_ins: Mapping[str, bytes] = {}
    """The results after the review of write-ins, by question id."""


async def sealed_result(
    record_store: RecordStore, view: "ElectionView", now_us: int, timeout_s: float
) -> SealedResult:
    """Return the result of a closed sealed election. Raises NotCommitted."""
    election_hash = view.box.e
    progress = await record_store.progress(election_hash, _BY_HASH, timeout_s, INSIDER)
    if progress is None:
        return SealedResult()
    stage = progress.stage(now_us)
    if stage in (pb.SEALED_STAGE_PROVISIONAL, pb.SEALED_STAGE_FINAL):
        outcome = Outcome.read(await record_store.outcome(progress))
        result = _encode_outcome(progress, view, outcome)
        history = progress.history
        return SealedResult(
            result,
            is_counted=True,
            casting_votes=history.casting_votes,
            write_ins=results_in(history.write_ins),
        )
    if stage == pb.SEALED_STAGE_COUNTED:
        return SealedResult(is_counted=True)

    # The ballots are still being opened. Say which trustee is next, and when they may act.
    trustee = progress.waits_for
    if not trustee:
        return SealedResult(waits_for="the nodes are still working: ask again in a moment")
    last_step_us = await record_store.since_us(progress.last_step)
    may_open_us = progress.may_open_us(last_step_us)
    begins = f", from {format_time(may_open_us)} on" if may_open_us > now_us else ""
    deadline = format_time(progress.overdue_us())
    return SealedResult(waits_for=f"{trustee} has to open them{begins}, until {deadline}")


def _encode_outcome(progress: ElectionProgress, view: "ElectionView", outcome: Outcome) -> bytes:
    """Return a sealed election's outcome in the format of all results."""
    # An outcome need not state the turnout. The ballots on the public board are counted then.
    board = progress.source.sealed.ballots
    ballots_on_board = 0 if board is None else board.count
    voted = outcome.voted or Headcount(ballots_on_board)
    electorate = outcome.electorate or Headcount()
    election_hash = progress.terms.e
    return encode_result(
        election_hash, view.terms, outcome.questions, voted, electorate, view.paper
    )


def format_time(time_us: int) -> str:
    """Format microseconds since 1970 for a message."""
    time = datetime.fromtimestamp(0, UTC) + timedelta(microseconds=time_us)
    return f"{time:%Y-%m-%d %H:%M} UTC"


@dataclass(frozen=True, slots=True)
class ElectionView:
    """An election as it was at one point in the log."""

    name: str
    creator: str
    box: BoxSummary
    """The ballot box. `box.e` is the election hash of a sealed election, and otherwise empty."""
    end_us: int
    closed: bool
    """Whether online voting is over."""
    annulled_because: str
    """An officer's reason; empty unless it is annulled."""
    cluster_us: int
    """The cluster clock, or the time that the election reached before that was set back."""
    voted: Headcount
    """How many have voted, and their total weight."""
    eligible: Headcount | None = None
    """How many may vote. None in lists, where it would be too expensive to compute."""
    opens_us: int = 0
    """When it opens; 0 if it was open at once."""
    withdrawn: Mapping[str, Sequence[int]] = field(default_factory=dict[str, Sequence[int]])
    """The candidates who withdrew, by question id. Empty in lists."""
    announced_us: int = 0
    """When an officer announced it; 0 in lists, and if a voter created it."""
    meeting: str = ""
    """The name of the meeting whose vote it is. `presence` is then set too."""
    presence: Presence | None = None
    """How many were present and represented when the meeting's vote opened."""
    finish_us: int | None = None
    """When it was finished, which begins the retention period.

    None until nothing is left to count, confirm or decide, and again once its ballots are deleted.
    """
    expire_us: int | None = None
    """When the retention period ends, and its ballots are deleted."""
    deleted_us: int | None = None
    electorate: bytes = b""
    """The id of its own electorate; empty if it uses the roll."""
    members_only: bool = False
    corrections: Summary | None = None
    """What officers have changed since the announcement. None in lists."""
    documents: int = 0
    """How many documents its readers can fetch. 0 in lists."""
    restore: Restore | None = None
    """The restore from a backup that affected it, if any."""
    is_held: bool = False
    """Whether that restore keeps it from being counted, until an officer acts."""
    lacking: Headcount | None = None
    """Everybody without a ballot, if it was held and then published."""
    vote_draft: bytes = b""
    """The draft of a meeting's secret vote. It has the title: the definition has only the name."""
    paper: PaperTotals | None = None
    """None unless it allows paper ballots."""
    awaits_paper: bool = False
    """Whether officers are still entering paper ballots after the close."""
    deadline_us: int = 0
    """The latest time for entering paper ballots."""
    has_uncounted_paper: bool = False
    """Whether the deadline for paper passed while some marked voters had no ballot entered."""
    missing_weight: int | None = None
    """The weight of the voters who were marked for a paper ballot that was not entered.

    None if no ballot is missing, in lists, and until the election is over.
    """
    all_voted: bool = False
    """Whether it has closed because all had voted."""
    part_of: str = ""
    """The name of the set that it belongs to."""
    annulment: Annulment | None = None
    """None unless it is annulled, and in lists."""

    @property
    def is_over(self) -> bool:
        """Whether it takes no more ballots, not even on paper."""
        return self.closed and not self.awaits_paper

    @property
    def title(self) -> str:
        """The heading of the ballot."""
        return _read_vote_title(self.vote_draft) if self.vote_draft else self.terms.title

    @property
    def groups(self) -> Sequence[str]:
        """The groups that may vote."""
        return self.box.groups()

    @property
    def choices(self) -> Sequence[str]:
        """The choices in ballot order; empty if there are several questions."""
        questions = self.terms.questions
        return questions[0].choices if len(questions) == 1 else ()

    @property
    def is_open(self) -> bool:
        """Whether the election accepts ballots by the cluster clock.

        An election without an opening time is open even before a new cluster has a clock.
        """
        if self.closed:
            return False
        return not self.opens_us or self.cluster_us >= self.opens_us

    @property
    def terms(self) -> Definition:
        """The parsed definition, or its equivalent for a course or sealed election."""
        return self.box.terms()

    def as_definition(self) -> bytes:
        """Return the definition as canonical JSON, or b"" if JSON cannot represent its end."""
        if self.box.definition:
            return self.box.definition
        try:
            return to_json(self.terms.as_json())
        except ValueError:
            return b""


@lru_cache(256)
def _read_vote_title(vote_draft: bytes) -> str:
    return VoteDraft.read(vote_draft).title


class VotersElection(NamedTuple):
    """An election, as it appears in one voter's list."""

    view: ElectionView
    voted: bool
    """Whether the voter has cast a ballot online."""
    excluded: bool
    """Whether the election refuses the voter despite their group."""
    read_token: bytes
    entry: Voter | None
    """The electorate's entry that the login can vote with, if the election has an electorate."""
    needs_other_code: bool
    """Whether the electorate has the voter, but with a key that this login does not have."""
    on_paper: bool = False
    """Whether an officer has marked the voter for a paper ballot."""
    has_common_weight: bool = False
    """Whether the election counts by weight, and the voter's weight is not rare in it."""
    set_title: str = ""
    set_ballots: Sequence["VotersElection"] = ()
    """The voter's parts of this election's set, as election.proto describes them."""
    set_annulled: Sequence[tuple[str, str]] = ()
    """The title and the reason of each of those parts that is annulled."""


@dataclass(frozen=True, slots=True)
class BallotView:
    """The status of a ballot and its election at one point in the log."""

    counted: bool
    closed: bool
    annulled_because: str
    replaced: bool = False
    """Whether the voter cast another ballot in its place."""
    deleted: bool = False
    """Whether the election's ballots are gone. `counted` and `replaced` then mean nothing."""


def view_of(state: Elections, election: Election) -> ElectionView:
    """Return the view of an election, without the fields that are too expensive for lists."""
    meeting = state.meetings.of_vote(election.name)
    secret_vote = None
    if meeting is not None and election.box.is_sealed:
        secret_vote = meeting.vote(election.name)
    # `check_deletion` changes nothing. It returns ACCEPTED exactly while an election is finished
    # and still has its ballots.
    is_finished = check_deletion(state, election) is ActOutcome.ACCEPTED
    election_set = state.sets.of_electorate(election.electorate_id)
    return ElectionView(
        name=election.name,
        part_of="" if election_set is None else election_set.name,
        creator=election.creator,
        box=state.summary_of(election),
        end_us=election.end_us,
        closed=state.is_closed(election),
        annulled_because=election.annulled_because,
        cluster_us=max(state.clock.now_us, election.reached_us),
        voted=election.voted,
        opens_us=election.box.opens_us,
        meeting="" if meeting is None else meeting.name,
        presence=election.presence,
        finish_us=finish_us(state, election) if is_finished else None,
        expire_us=expire_us(state, election),
        deleted_us=None if election.deletion is None else election.deletion.at_us,
        electorate=election.electorate_id,
        members_only=state.access(election.name).members_only,
        vote_draft=b"" if secret_vote is None else secret_vote.draft,
        paper=None if election.paper is None else election.paper.totals,
        awaits_paper=election.awaits_paper,
        has_uncounted_paper=election.has_uncounted_paper,
        restore=election.restore,
        is_held=state.is_held(election),
        lacking=election.lacking if election.hold is Hold.INCOMPLETE else None,
        deadline_us=min(election.deadline_us, limits.LATEST_US),
        all_voted=have_all_voted(state, election),
    )


def find(state: Elections, name: str, reader: Reader) -> ElectionView | None:
    """Return the full view of the named election, or None if it is unknown or hidden."""
    election = reader.election(state, name)
    if election is None:
        return None
    view = view_of(state, election)
    is_announced = bool(view.box.definition or view.box.e)  # by an officer, unlike a voter's own
    lacks_papers = view.paper is not None and view.paper.ballots < view.paper.marks
    return replace(
        view,
        missing_weight=election.missing_weight if view.is_over and lacks_papers else None,
        eligible=state.eligible.size(election),
        withdrawn=withdrawn_from(state, election),
        announced_us=state.audit_log.time_of(election.request_id) if is_announced else 0,
        corrections=corrections_of(state, election),
        documents=sum(document.has_file for document in documents_of(state, election.name)),
        annulment=annulment_of(state, election),
    )


def _page_of_elections(
    state: Elections, after: str, size: int, is_shown: Callable[[Election], bool]
) -> Page[Election]:
    """Return a page of the elections that are shown.

    The others are dropped before paging. A page token is an election's name, and must not reveal a
    hidden one.
    """
    shown = filter(is_shown, state.elections.after(after))
    records = ((election.name, election, election.listed_bytes) for election in shown)
    return paginate(records, size)


def list_elections(
    state: Elections, after: str, size: int, reader: Reader, *, omit_past_decisions: bool = False
) -> Page[ElectionView]:
    """Return a page of the elections that a reader may see."""
    omitted = past_decisions(state) if omit_past_decisions else ()

    def is_shown(election: Election) -> bool:
        return election.name not in omitted and reader.may_read(state, election.name)

    page = _page_of_elections(state, after, size, is_shown)
    return Page([view_of(state, election) for election in page.records], page.next_after)


def list_mine(state: Elections, bearer: Bearer, after: str, size: int) -> Page[VotersElection]:
    """Return a page of the elections that are meant for a logged-in voter. Raises Refusal.

    An election is listed if it names the voter's group, or if its electorate has the voter's name.
    The page is cut before that test, so it may be short or empty although more pages follow.
    """
    login = bearer.message
    voter = state.login(login)
    if voter is None:
        raise invalid_token()

    def is_shown(election: Election) -> bool:
        if bearer.electorate:  # such a token is good for one election or meeting only
            return election.electorate_id == bearer.electorate
        return not is_hidden_from(state, election.name, bearer)

    page = _page_of_elections(state, after, size, is_shown)
    my_elections = list[VotersElection]()
    for election in page.records:
        has_entry = _has_entry(state, election, voter.name)
        if not has_entry and voter.group not in election.box.groups:
            continue
        # The login acts for an entry of its name only if both have the same key.
        entry = state.entry_for(election.electorate_id, login) if has_entry else None
        needs_other_code = has_entry and entry is None
        on_paper = entry is not None and entry.number in election.marks
        has_taken_part = voter.name in election.participation

        view = view_of(state, election)
        if not election.box.is_sealed:
            withdrawn = withdrawn_from(state, election)
            if withdrawn:
                view = replace(view, withdrawn=withdrawn)
        my_election = VotersElection(
            view,
            voted=has_taken_part and not needs_other_code and not on_paper,
            excluded=is_excluded(state, election, voter),
            read_token=state.access(election.name).read_token,
            entry=entry,
            needs_other_code=needs_other_code,
            on_paper=on_paper,
            has_common_weight=_has_common_weight(state, view, election, entry or voter),
        )
        if (election_set := state.sets.of_electorate(election.electorate_id)) is not None:
            my_election = my_election._replace(set_title=election_set.terms.title)
            if entry is not None:
                my_election = _with_set_ballots(state, my_election, election_set, entry)
        my_elections.append(my_election)
    return Page(my_elections, page.next_after)


def _with_set_ballots(
    state: Elections, listed: VotersElection, election_set: ElectionSet, login_entry: Voter
) -> VotersElection:
    """Add the ballots of the member who has logged in with this entry of one part."""
    ballots = list[VotersElection]()
    annulled = _removed_ballots(state, election_set, login_entry)
    for election in announced_parts(state, election_set):
        entry = state.roll_of(election.electorate_id).roll.get(login_entry.name)
        if entry is None:
            continue
        is_blocked = not entry.code_lookup and entry.group != OWN_KEYS
        if is_blocked:
            continue
        view = view_of(state, election)
        if view.annulled_because:
            annulled.append((view.box.terms().title, view.annulled_because))
            continue
        on_paper = entry.number in election.marks
        ballot = VotersElection(
            view,
            voted=entry.name in election.participation and not on_paper,
            excluded=False,
            read_token=state.access(election.name).read_token,
            entry=None,
            needs_other_code=entry.code_lookup != login_entry.code_lookup,
            on_paper=on_paper,
        )
        ballots.append(ballot)
    return listed._replace(set_ballots=ballots, set_annulled=annulled)


def _removed_ballots(
    state: Elections, election_set: ElectionSet, login_entry: Voter
) -> list[tuple[str, str]]:
    """Return the title and reason of each of a member's parts that was annulled without ballots."""
    removed = list[tuple[str, str]]()
    for part in election_set.terms.parts:
        removal = state.removals.get(part.name)
        if removal is not None and removal.has_code(login_entry.code_lookup):
            removed.append((removal.title, removal.reason))
    return removed


def _has_common_weight(
    state: Elections, view: ElectionView, election: Election, voter: Voter
) -> bool:
    if not view.terms.uses_weights:
        return False
    counts = state.roll_of(election.electorate_id).roll.groups
    # Everybody in an electorate may vote, and its entries do not keep the members' groups.
    groups = counts.names if election.electorate_id else election.box.groups
    return not is_rare_weight(counts.holders(groups, voter.weight), counts.of(groups).voters)


def _has_entry(state: Elections, election: Election, name: str) -> bool:
    """Return whether an election has its own electorate, with an entry of this name."""
    if not election.electorate_id:
        return False
    return state.roll_of(election.electorate_id).roll.key(name) is not None


class VoterSelection(NamedTuple):
    """The voters to list: either a page, or all who have one of `numbers` or `names`."""

    after: str
    size: int
    numbers: Sequence[int] = ()
    names: Sequence[str] = ()
    electorate: bytes = b""
    """The id of the electorate to list; empty for the roll."""
    guests: bool = False
    """Whether to list only a meeting's guests. Otherwise a guest is listed only if named."""

    @property
    def is_page(self) -> bool:
        """Whether a page is asked for, rather than particular voters."""
        return not self.numbers and not self.names

    def includes(self, voter: Voter) -> bool:
        """Return whether an entry is of a kind that is asked for."""
        if not is_listed(voter):
            return False
        is_guest = bool(self.electorate) and voter.group == GUEST
        if self.guests:
            return is_guest
        return not is_guest or not self.is_page


def list_voters(state: Elections, selection: VoterSelection) -> Page[Voter]:
    """Return the selected voters, ordered by name."""
    if selection.is_page:
        roll = state.roll_of(selection.electorate).roll
        if selection.guests and selection.electorate:
            return roll.page_of_group(GUEST, selection.after, selection.size)
        return roll.page(selection.after, selection.size, selection.includes)
    voters = [voter for voter in _find_named(state, selection) if selection.includes(voter)]
    return Page(voters, "")


def _find_named(state: Elections, selection: VoterSelection) -> list[Voter]:
    """Return the entries with one of the selection's numbers or names.

    These may include voting cards: the entries with which proxies' holders cast members' ballots.
    """
    signed_roll = state.roll_of(selection.electorate)
    entries = [signed_roll.voters.voter(number) for number in selection.numbers]
    entries += [signed_roll.roll.get(name) for name in selection.names]
    return sorted({entry for entry in entries if entry is not None})


def hides_voters(election: Election) -> bool:
    """Return whether even officers may not see who has voted in an election."""
    return holds(election, SealedBox) and not election.box.terms.officers_see_voters


def list_participants(state: Elections, name: str, selection: VoterSelection) -> Page[Voter] | None:
    """Like `list_voters`, but only those with a ballot or a mark. None if that is secret.

    A voting card is listed if it is asked for by number or name.
    """
    election = state.elections.get(name)
    if election is None or election.deletion is not None or hides_voters(election):
        return None
    if selection.is_page:
        names = _participant_names(state, election, selection.after)
        return state.roll_of(selection.electorate).roll.page_of(names, selection.size)

    # Marks are kept by number, and a number means something only in the election's electorate.
    marks = election.marks if selection.electorate == election.electorate_id else {}
    participants = [
        voter
        for voter in _find_named(state, selection)
        if voter.name in election.participation or voter.number in marks
    ]
    return Page(participants, "")


def _participant_names(state: Elections, election: Election, after: str) -> Iterator[str]:
    """Yield the names after `after` that have a ballot or a paper mark, in order and once each."""
    numbers = state.roll_of(election.electorate_id).voters.numbers
    marked_names = [numbers.name_of(number) for number in election.marks]
    later_marked_names = sorted(name for name in marked_names if name > after)
    names = merge(election.participation.keys_after(after), later_marked_names)
    for name, _duplicates in groupby(names):
        yield name


def list_excluded(state: Elections, name: str, selection: VoterSelection) -> Page[Voter]:
    """Like `list_voters`, but only those whom an election refuses despite their group."""
    election = state.elections.get(name)
    if election is None:
        return Page([], "")
    if not election.box.is_sealed and not election.electorate_id:
        return Page([], "")  # it admits everybody in its groups
    if selection.is_page and election.electorate_id:
        electorate = state.roll_of(election.electorate_id).roll
        roll = state.roll_of(selection.electorate).roll
        page = roll.page_outside(electorate, selection.after, selection.size)
    else:
        page = list_voters(state, selection)
    excluded = [voter for voter in page.records if is_excluded(state, election, voter)]
    return Page(excluded, page.next_after)


def list_disputes(state: Elections, electorate_id: bytes) -> dict[int, list[str]]:
    """Return the elections in which an entry's ballot is disputed, by the entry's number."""
    electorate = state.electorates.get(electorate_id)
    if electorate is None:
        return {}
    disputes = dict[int, list[str]]()
    for election in elections_of(state, electorate):
        for number in election.corrections.disputed:
            disputes.setdefault(number, []).append(election.name)
    return disputes


def is_excluded(state: Elections, election: Election, voter: Voter) -> bool:
    """Return whether an election that is not over refuses a voter of one of its groups.

    A meeting's votes are left out, because the meeting says who may vote in them.
    """
    is_meetings_vote = bool(election.entitled)  # only those have a set of entitled members
    if is_meetings_vote or state.is_closed(election) or voter.group not in election.box.groups:
        return False
    if election.electorate_id:
        return not _has_entry(state, election, voter.name)
    if not holds(election, SealedBox):
        return False
    if not voter.number:  # the voter is not on the signed roll
        return True
    return not may_vote(state, election, voter.number, voter.group, voter.weight)


def find_ballot(
    state: Elections, name: str, voter: str, ballot_id: bytes, reader: Reader
) -> BallotView | None:
    """Return a ballot's status, or None if the election is unknown or hidden.

    A caller who knows the id of an accepted ballot needs no read token.
    """
    election = state.elections.get(name)
    if election is None:
        return None
    # In an unsealed election, `participation` has the id of each voter's latest ballot. An erased
    # voter's ballot is kept there under an opaque name.
    is_current_ballot = election.participation.get(voter) == ballot_id
    counted = is_current_ballot or has_erased_ballot(state, election, ballot_id)
    replaced = not counted and election.has_counted(voter, ballot_id)
    if not (counted or replaced or reader.may_read(state, name)):
        return None
    return BallotView(
        counted=counted,
        closed=state.is_closed(election),
        annulled_because=election.annulled_because,
        replaced=replaced,
        deleted=election.deletion is not None,
    )


CLOSE_WAIT_S = 3.0  # how long a query for results waits for a close or count that is due
POLL_S = 0.05  # the close may happen between a read and the wait for a change


class Stage(Enum):
    """An election's progress towards a result."""

    MISSING = auto()
    OPEN = auto()
    ANNULLED = auto()
    AWAITS_PAPER = auto()
    COUNTING = auto()
    OPENING = auto()
    """The trustees have not finished opening the sealed ballots."""
    UNPUBLISHED = auto()
    AVAILABLE = auto()


class ResultLookup(NamedTuple):
    """The answer to a query for an election's results."""

    stage: Stage
    view: ElectionView | None = None
    counts: Sequence[int] = ()
    """The votes for each of the view's choices; empty unless it has one choosing question."""
    result: bytes = b""
    """The whole result, as JSON."""
    waits_for: str = ""
    """A sentence about the step that is pending, if trustees or officers have to act."""
    casting_votes: Mapping[str, bool] = {}
    """The chair's casting votes, by question id. `result` does not include them."""
    write_ins: Mapping[str, bytes] = {}
    """The results after the review of write-ins, by question id. They replace those in `result`."""
    new_names: Sequence[str] = ()
    """The accepted write-ins whose votes are at the end of `counts`."""


class ResultQueries:
    """Looks up results. `clock_us` returns this machine's time."""

    def __init__(self, replica: Replica, clock_us: Callable[[], int]) -> None:
        self._replica = replica
        self._clock_us = clock_us
        self.counter = ResultCache(replica)
        """Counts plain elections, and caches their results."""
        self.record_store: RecordStore | None = None
        """Holds the outcomes of sealed elections; set at startup."""

    async def find(
        self, name: str, timeout_s: float, reader: Reader = ANYBODY, *, unpublished: bool = False
    ) -> ResultLookup:
        """Return an election's results. Raises NotCommitted.

        Officers may ask for `unpublished` results.
        """
        started = monotonic()
        view = await self._await_close(name, timeout_s, reader)
        if view is None:
            return ResultLookup(Stage.MISSING)
        if view.annulled_because:
            return ResultLookup(Stage.ANNULLED, view)
        if not view.closed:
            return ResultLookup(Stage.OPEN, view)
        if view.awaits_paper:
            waits_for = f"officers enter the paper ballots, until {format_time(view.deadline_us)}"
            return ResultLookup(Stage.AWAITS_PAPER, view, waits_for=waits_for)
        if view.is_held:
            return ResultLookup(Stage.UNPUBLISHED, view, waits_for=_describe_hold(view))

        if view.box.counts:  # a course election, which is counted as the ballots arrive
            return ResultLookup(Stage.AVAILABLE, view, view.box.counts, _course_result(view))
        if view.box.e:
            return await self._sealed_result(view, timeout_s)
        left_s = timeout_s - (monotonic() - started)
        return await self._plain_result(view, left_s, unpublished=unpublished)

    async def result_to_keep(self, name: str, timeout_s: float) -> KeptResult | ActOutcome:
        """Return the result to keep when an election's ballots are deleted, or the rejection.

        The result is empty where there is nothing to keep, as for an election that is not finished.
        Raises NotCommitted and OSError.
        """
        started = monotonic()
        view = await self._await_close(name, timeout_s, INSIDER)
        if view is None or view.finish_us is None:
            return KeptResult()
        if view.box.counts:  # a course election's counts are in the state anyway
            return KeptResult()
        takes_write_ins = any(question.write_ins for question in view.terms.questions)
        # A sealed election is final by now, so it can have no review any more.
        if takes_write_ins and not view.box.e and await self.awaits_review(name, timeout_s):
            return ActOutcome.AWAITS_WRITE_INS

        if view.box.e and self.record_store is not None:
            losses = await self.find_losses(view, timeout_s)
            return KeptResult(**losses._asdict())

        left_s = timeout_s - (monotonic() - started)
        result = await self._count_locally(name, left_s)
        if result is None:  # annulled
            return KeptResult()
        compressed = await asyncio.to_thread(zlib.compress, result)
        if len(compressed) > limits.MAX_KEPT_RESULT_BYTES or len(result) > limits.MAX_RESULT_BYTES:
            return ActOutcome.RESULT_TOO_LARGE
        return KeptResult(result=compressed)

    async def find_losses(self, view: ElectionView, timeout_s: float) -> Losses:
        """Return how many ballots were lost or withheld in the count of a sealed election."""
        store = self.record_store
        if not view.box.e or store is None:
            return Losses()
        progress = await store.progress(view.box.e, _BY_HASH, timeout_s, INSIDER)
        return Losses() if progress is None else await store.losses(progress)

    async def awaits_review(self, name: str, timeout_s: float) -> bool:
        """Return whether a result is undecided, and has write-ins that nobody has reviewed."""
        lookup = await self.find(name, timeout_s, INSIDER, unpublished=True)
        view = lookup.view
        if view is None or not lookup.result or lookup.write_ins:
            return False

        doubts = Doubts(lost=view.lacking or Headcount())
        if view.paper is not None and view.has_uncounted_paper:
            uncounted = Headcount(view.paper.marks - view.paper.ballots, view.missing_weight or 0)
            doubts = replace(doubts, papers=uncounted)
        losses = await self.find_losses(view, timeout_s)
        withheld = Headcount(losses.withheld_ballots, losses.withheld_weight)
        doubts = replace(doubts, withheld=withheld)

        written_results = json.loads(lookup.result)["questions"]
        for question, written in zip(view.terms.questions, written_results, strict=True):
            result = Result.from_json(question, written)
            shown, _ = assess(question, result, doubts, weighted=view.terms.is_weighted(question))
            if shown.write_ins and shown.write_ins.could_change:
                return True
        return False

    async def check_sealed_tie(
        self, fields: Mapping[str, object], timeout_s: float
    ) -> ActOutcome | None:
        """Return the rejection of a casting vote in a sealed election, or None if it may go ahead.

        `fields` are those of the officer's action, which names an `election` and a `question`.
        The state machine has only the outcome's hash, so it cannot see whether a motion is tied.
        A published outcome never changes, so the answer is still true when the action is applied.
        Raises NotCommitted and StoreError.
        """
        store = self.record_store
        election_hash = _read_election_hash(fields)
        if store is None or not election_hash:
            return ActOutcome.ELECTION_NOT_FOUND
        progress = await store.progress(election_hash, _BY_HASH, timeout_s, INSIDER)
        if progress is None:
            return ActOutcome.ELECTION_NOT_FOUND
        if progress.source.annulled_because:
            return ActOutcome.ELECTION_ANNULLED
        history = progress.history
        if not history.outcome:
            return ActOutcome.ELECTION_OPEN

        # A tie counts only if every ballot was counted: a missing one might have decided it.
        outcome = Outcome.read(await store.outcome(progress))
        name = progress.terms.title  # a sealed election's title is its name
        view = await self._await_close(name, timeout_s, INSIDER)
        has_uncounted_paper = view is not None and view.has_uncounted_paper
        is_complete = not outcome.withheld and not has_uncounted_paper

        question_results = results(progress.terms, outcome)
        for question, result in zip(progress.terms.questions, question_results, strict=True):
            is_tied = is_complete and awaits_casting_vote(question, result)
            if question.id == fields.get("question") and not is_tied:
                return ActOutcome.NOT_TIED
        return None

    async def _plain_result(
        self, view: ElectionView, timeout_s: float, *, unpublished: bool
    ) -> ResultLookup:
        """Return the result of a closed election that has a definition and is not sealed."""
        if not view.box.counted:
            return ResultLookup(Stage.COUNTING, view)
        if not view.box.published and not unpublished:
            return ResultLookup(Stage.UNPUBLISHED, view)
        result = await self._count_locally(view.name, timeout_s)
        if result is None:
            return ResultLookup(Stage.ANNULLED, view)
        return _available(view, result, view.box.casting_votes, view.box.write_ins)

    async def _count_locally(self, name: str, timeout_s: float) -> bytes | None:
        """Return this node's own count of a counted election, or None if it is annulled.

        A restarted node has to count again. If that outlasts the timeout, the count goes on, and
        this raises NotCommitted so that the client retries. It does not report COUNTING, because
        another node may have given the client the result already.
        """
        try:
            async with asyncio.timeout(max(0.0, timeout_s)):
                return await asyncio.shield(self.counter.result(name))
        except TimeoutError:
            raise NotCommitted("this node is still counting the result") from None

    async def _sealed_result(self, view: ElectionView, timeout_s: float) -> ResultLookup:
        if self.record_store is None:
            return ResultLookup(Stage.OPENING, view)
        status = await sealed_result(self.record_store, view, self._clock_us(), timeout_s)
        if status.result:
            return _available(view, status.result, status.casting_votes, status.write_ins)
        stage = Stage.UNPUBLISHED if status.is_counted else Stage.OPENING
        return ResultLookup(stage, view, waits_for=status.waits_for)

    async def _await_close(
        self, name: str, timeout_s: float, reader: Reader
    ) -> ElectionView | None:
        """Return an election, waiting briefly for a close or count that is due.

        A closed election changes only by an officer's action, which needs a majority. So if the
        cluster has no majority, an election that is over is read from the local state. For any
        other election this raises NotCommitted.
        """

        def query(state: Elections) -> ElectionView | None:
            return find(state, name, reader)

        started = monotonic()
        try:
            view = await self._replica.read_latest(query, timeout_s / 2)
        except NotCommitted:
            view = await self._replica.read(query)
            if view is None or not view.is_over:
                raise

        left_s = timeout_s - (monotonic() - started)
        with suppress(TimeoutError):
            async with asyncio.timeout(min(CLOSE_WAIT_S, left_s)):
                while view is not None and self._is_change_due(view):
                    await self._wait_briefly_for_change()
                    view = await self._replica.read(query)
        return view

    async def _wait_briefly_for_change(self) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(POLL_S):
                await self._replica.wait_for_change()

    def _is_change_due(self, view: ElectionView) -> bool:
        """Return whether an election is about to be closed or counted."""
        if not view.closed:
            return self._clock_us() >= view.end_us
        if view.awaits_paper:
            return self._clock_us() >= view.deadline_us
        if view.box.counted or view.annulled_because or view.is_held:
            return False
        return bool(view.box.definition)  # only a plain election waits for the nodes' count


def _describe_hold(view: ElectionView) -> str:
    choices = "publish it, or annul and repeat it" if view.meeting else "reopen or publish it"
    return f"it is held, because a restore may have lost ballots; an officer has to {choices}"


def _course_result(view: ElectionView) -> bytes:
    """Return the result of a course election in the format of all results."""
    # A profile counts equal answers. The packed answer to a single choice is its index as one byte.
    profile = {bytes([index]): count for index, count in enumerate(view.box.counts)}
    definition = view.as_definition()
    if not definition:
        return b""
    return result_of(definition, view.terms, [profile], CountFacts(view.voted, Headcount(), {}))


def _available(
    view: ElectionView,
    result: bytes,
    casting_votes: Mapping[str, bool],
    write_ins: Mapping[str, bytes],
) -> ResultLookup:
    lookup = ResultLookup(
        Stage.AVAILABLE, view, result=result, casting_votes=casting_votes, write_ins=write_ins
    )
    question, *other_questions = view.terms.questions
    if other_questions or question.kind != "choosing":
        return lookup
    if question.id in write_ins:
        reviewed = json.loads(write_ins[question.id])
        counts = reviewed.get("counts", ())  # a question without any choice has none
        return lookup._replace(counts=counts, new_names=reviewed["write_ins"]["names"])
    return lookup._replace(counts=json.loads(result)["questions"][0].get("counts", ()))


def _read_election_hash(fields: Mapping[str, object]) -> bytes:
    """Return the hash in an action's field `election`, or b"" if it has none."""
    try:
        return from_base64(fields.get("election"))
    except ValueError:
        return b""


MIN_BALLOTS = 20  # for exporting answers (rule 3)
ANSWER_OVERHEAD_BYTES = 10  # in a page: an answer's count, and protobuf's framing
_SPOILT = SPOILT_PACKED.decode("latin-1")  # a profile's keys are packed answers as Latin-1 text


class AnswerPage(NamedTuple):
    """A page of answers (canonical JSON) with their counts. `next_start` is 0 on the last page."""

    entries: Sequence[tuple[bytes, int]]
    next_start: int


class _QuestionAnswers(NamedTuple):
    question: Question
    profile: SortedView[int]
    """The count of each distinct answer."""


async def list_answers(  # noqa: PLR0913, PLR0917 - a question and a page
    replica: Replica,
    name: str,
    question_id: str,
    start: int,
    size: int,
    timeout_s: float,
    reader: Reader = ANYBODY,
) -> AnswerPage:
    """Return a page of the answers to a question. Raises Refusal and NotCommitted."""
    exported = await replica.read_latest(
        lambda state: find_answers(reader.election(state, name), question_id), timeout_s
    )
    if isinstance(exported, Refusal):
        raise exported
    question, profile = exported

    def to_entry(packed: str, count: int) -> tuple[bytes, int]:
        answer = unpack_with_names(question, packed.encode("latin-1"))
        return to_json(answer), count

    def size_of(entry: tuple[bytes, int]) -> int:
        answer_json, _ = entry
        return len(answer_json) + ANSWER_OVERHEAD_BYTES

    requested = islice(profile.in_order(), start, start + size)
    all_entries = (to_entry(packed, count) for packed, count in requested)
    entries = fit_page(all_entries, limits.MAX_PAGE_BYTES, size_of)
    end = start + len(entries)
    next_start = end if end < len(profile) else 0
    return AnswerPage(entries, next_start)


T = TypeVar("T")


def fit_page(items: Iterable[T], max_bytes: int, size_of: Callable[[T], int]) -> list[T]:
    """Return the first items that fit into a page. An oversized one gets a page of its own."""
    page = list[T]()
    free_bytes = max_bytes
    for item in items:
        free_bytes -= size_of(item)
        if page and free_bytes < 0:
            break
        page.append(item)
    return page


def find_answers(election: Election | None, question_id: str) -> _QuestionAnswers | Refusal:
    """Return a question with its answers, or the refusal to export them."""
    if not holds(election, ContestBox):
        return not_found("election of that name with a definition")
    if election.deletion is not None:
        return election_deleted()
    contest = election.box
    if not contest.published or election.annulled_because:
        return _export_refusal("there are no published results of this election")
    if election.voted.voters < MIN_BALLOTS:
        return _export_refusal(
            f"there are fewer than {MIN_BALLOTS} ballots, so voters could be identified"
        )

    # The box has one profile for each question, in order. More may follow, for questions that also
    # need a majority of the voters regardless of weight. Those are not exported.
    for question, profile in zip(contest.terms.questions, contest.profiles, strict=False):
        if question.id != question_id:
            continue
        is_single_choice = question.kind == "choosing" and question.max == 1
        could_be_rare = question.write_ins or not is_single_choice
        if could_be_rare and not contest.terms.export:  # rule 2
            return _export_refusal("this election's definition does not allow exporting ballots")
        answers = profile.copy()
        if _SPOILT in answers:
            answers.delete_all([_SPOILT])
        return _QuestionAnswers(question, answers)
    return invalid_field("question_id", "is that of no question of this election")


def _export_refusal(why: str) -> Refusal:
    return Refusal(grpc.StatusCode.PERMISSION_DENIED, why)
