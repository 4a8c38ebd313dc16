"""Commands on general meetings: officers' actions, check-ins, and who may cast in a vote.

An officer creates a meeting, prepares its agenda and begins it. Members check in and give proxies.
The chair opens one vote at a time, and each becomes an election of the vote's name.

A vote's entitled set lists the members and voting cards that have a ballot in it. A voting card is
the entry with which a proxy's holder votes. The set follows from one revision of the attendance,
that is, from its first so many events; see `meetings/attendance.py`.

Rule 1: an opening fixes the entitled set for good. Every ballot is checked against that set only,
so a member and their proxy's holder never both vote, whoever arrives or leaves meanwhile.
Rule 2: the chair signs the set of a revision that they have read. It is replayed and compared here,
so check-ins since then do not fail the opening. They count from the next vote on.
Rule 3: that revision was current less than a minute ago, and is not older than the last vote's, so
the chair cannot pick a convenient moment of the past. From format 6 on, no officer may have revoked
a proxy since then, because the vote would fail its audit.
Rule 4: at most one vote of a meeting is open, or awaits paper.
Rule 5: check-ins leave no row in the audit log.
Rule 6: the members and cards of a meeting with an electorate are its entries, and not the roll's.
Rule 7: a guest is an entry that checks in and holds proxies. It has no ballot, and is in no total.
Rule 8: a vote that is held in advance never opens here. Its draft names an ordinary election, and
is fixed while that exists.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import TypeVar

from quorate_common.data_format import DataFormat
from quorate_counting.decision import needs_meeting
from quorate_counting.definition import MEMBERS, Definition
from quorate_counting.questions import Question
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import GUEST, READ_TOKEN_BYTES
from quorate_proto.signing.encoding import MAX_JSON_INT, to_json
from quorate_record.action_types import (
    GiveProxy,
    MeetingAction,
    OpenVote,
    PutMeeting,
    PutVote,
    RevokeProxy,
    ShowCode,
    ShowOfHands,
    ShowVote,
)
from quorate_record.meetings import (
    MAX_VOTE_US,
    EntitledSet,
    MeetingTerms,
    VoteDraft,
    card_group,
    card_name,
    is_card_group,
)
from quorate_replication.state import limits
from quorate_replication.state.access import Access
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.commands import removing
from quorate_replication.state.election import Election, Eligible
from quorate_replication.state.electorates import KINDS
from quorate_replication.state.meetings.attendance import Event, Kind
from quorate_replication.state.meetings.meeting import Meeting, Stage, Vote
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Paper
from quorate_replication.state.store import StateStore

MAX_STALE_US = 60_000_000
"""The minute of rule 3."""
_REQUEST_HASH_BYTES = 8

A = TypeVar("A", bound=MeetingAction)


def on_meeting(
    change: Callable[[StateStore, Meeting, A, pb.Act, int], Outcome],
) -> Callable[[StateStore, A, pb.Act, pb.Batch], Outcome]:
    """Make a handler that first finds the meeting, and then calls `change` with the present time.

    An ended meeting takes no more actions, except those that enter a show of hands afterwards.
    """

    def handle(state: StateStore, action: A, act: pb.Act, batch: pb.Batch) -> Outcome:
        meeting = state.meetings.get(action.name)
        if meeting is None or meeting.terms.meeting_id != action.meeting_id:
            return Outcome.MEETING_NOT_FOUND
        if meeting.stage is Stage.ENDED and not _is_for_hands(state, meeting, action, batch):
            return Outcome.MEETING_ENDED
        if _misses_revocation(meeting, action, batch):
            return Outcome.ATTENDANCE_DIFFERS
        return change(state, meeting, action, act, time_of(state, batch))

    return handle


def _misses_revocation(meeting: Meeting, action: object, batch: pb.Batch) -> bool:
    """Return whether an action opens a vote with a revision from before a revocation (rule 3)."""
    if not isinstance(action, OpenVote) or batch.version < DataFormat.V6:
        return False
    return meeting.attendance.has_revocation_since(action.revision)


def _is_for_hands(state: StateStore, meeting: Meeting, action: object, batch: pb.Batch) -> bool:
    """Return whether an action enters a show of hands, or prepares to enter one again.

    An annulled vote stays on the agenda. From format 7 on, one copy of it can be added under the
    name `NAME-hands`, to take the corrected totals.
    """
    if isinstance(action, ShowOfHands):
        return True
    if not isinstance(action, PutVote) or batch.version < DataFormat.V7:
        return False

    for vote in meeting.votes:
        if vote.hands_us and action.vote == f"{vote.name}-hands":
            election = state.elections.get(vote.name)
            is_annulled = election is not None and bool(election.annulled_because)
            is_copy = action.draft == _hash(vote.draft) and not action.replaces
            return is_annulled and is_copy and not meeting.is_attendance_deleted
    return False


def time_of(state: StateStore, batch: pb.Batch) -> int:
    """Return the present time as the audit log has it: never negative, and within JSON's integers.

    The proposer's clock counts too, because the cluster clock lags while the cluster is idle.
    """
    now_us = max(state.clock.now_us, batch.clock_us, 0)
    return min(now_us, MAX_JSON_INT)


def _hash(written: bytes) -> bytes:
    return sha256(written).digest()


def _is_taken(state: StateStore, name: str) -> bool:
    """Return whether an election, a meeting, a vote or a draft has the name."""
    return state.has_name(name) or name in state.drafts


def _has_room(state: StateStore, size: int) -> bool:
    return state.meetings.size_bytes + size <= limits.MAX_MEETINGS_BYTES


# ---------------------------------------------------------------------- the meeting


def put_meeting(state: StateStore, action: PutMeeting, act: pb.Act, batch: pb.Batch) -> Outcome:
    """Create a meeting, change its terms, or delete it.

    The action has two hashes: of the terms that it `replaces`, which is empty for a new meeting,
    and of the new `terms`, which is empty for a deletion. The attachment has the new terms.
    """
    meeting = state.meetings.get(action.name)
    if meeting is None and (action.replaces or not action.terms):
        return Outcome.MEETING_NOT_FOUND
    if not action.replaces and _is_taken(state, action.name):
        return Outcome.NAME_TAKEN
    if meeting is not None and action.replaces != meeting.terms.digest:
        return Outcome.DRAFT_CHANGED
    if meeting is not None and not action.terms:
        return _delete_meeting(state, meeting, batch)

    try:
        terms = MeetingTerms.read(act.attachment)
    except ValueError:
        return Outcome.MALFORMED
    if terms.digest != action.terms:
        return Outcome.MALFORMED
    if meeting is not None:
        return _change_terms(state, meeting, terms)

    meeting = Meeting(action.name, terms)
    if terms.audience == MEMBERS:
        if len(act.read_token) != READ_TOKEN_BYTES:
            return Outcome.MALFORMED
        meeting.access = Access(act.read_token)
    return _add_meeting(state, meeting)


def _add_meeting(state: StateStore, meeting: Meeting) -> Outcome:
    others = state.meetings.by_name.values()
    if any(other.terms.meeting_id == meeting.terms.meeting_id for other in others):
        return Outcome.MEETING_IN_USE
    if meeting.electorate_id and not state.electorates.is_free(meeting.electorate_id):
        return Outcome.MEETING_IN_USE
    if len(others) >= limits.MAX_MEETINGS or not _has_room(state, meeting.size_bytes):
        return Outcome.MEETING_FULL
    state.removals.forget(meeting.name)
    state.remove_documents(meeting.name)  # those of a draft that had the name
    state.meetings.add(meeting)
    if meeting.electorate_id:
        state.electorates.bind(meeting.electorate_id, meeting.name, is_meeting=True)
    return Outcome.ACCEPTED


def _change_terms(state: StateStore, meeting: Meeting, terms: MeetingTerms) -> Outcome:
    if meeting.stage is Stage.ENDED:
        return Outcome.MEETING_ENDED
    if not _may_replace_terms(meeting, terms):
        return Outcome.MEETING_IN_USE
    state.meetings.mutable(meeting).terms = terms
    return Outcome.ACCEPTED


def _may_replace_terms(meeting: Meeting, new: MeetingTerms) -> bool:
    """Return whether new terms leave alone everything that a meeting already depends on."""
    old = meeting.terms
    attendance = meeting.attendance
    if new.meeting_id != old.meeting_id or new.codes != old.codes:
        return False
    if new.audience != old.audience or new.officers_see_voters != old.officers_see_voters:
        return False
    if old.charter and new.charter != old.charter:  # it fixes the keys for secret votes, once set
        return False
    if attendance.revision and new.groups != old.groups:  # a check-in or a proxy relies on them
        return False
    return all(len(proxies) <= new.max_proxies for proxies in attendance.held.values())


def _delete_meeting(state: StateStore, meeting: Meeting, batch: pb.Batch) -> Outcome:
    if any(vote.name in state.elections for vote in meeting.votes):
        return Outcome.MEETING_IN_USE
    removing.record_meeting(state, meeting, batch)
    state.remove_documents(meeting.name, *(item.name for item in meeting.votes))
    state.meetings.remove(meeting)
    state.drop_electorate(meeting.electorate_id)
    return Outcome.ACCEPTED


def begin(state: StateStore, meeting: Meeting, _: object, __: pb.Act, now_us: int) -> Outcome:
    """Let members check in, and votes open. A meeting that has begun stays as it is."""
    if meeting.stage is Stage.PLANNED:
        meeting = state.meetings.mutable(meeting)
        meeting.stage = Stage.OPEN
        meeting.began_us = now_us
    return Outcome.ACCEPTED


def end(state: StateStore, meeting: Meeting, _: object, __: pb.Act, now_us: int) -> Outcome:
    """End a meeting for good."""
    if meeting.stage is Stage.PLANNED:
        return Outcome.MEETING_NOT_OPEN
    if has_open_vote(state, meeting):
        return Outcome.ANOTHER_VOTE_OPEN
    meeting = _drop_unannounced(state, meeting)
    meeting.stage = Stage.ENDED
    meeting.ended_us = now_us
    meeting.shown = ""
    return Outcome.ACCEPTED


# ---------------------------------------------------------------------- votes


def put_vote(
    state: StateStore, meeting: Meeting, action: PutVote, act: pb.Act, now_us: int
) -> Outcome:
    """Prepare, reword, move or delete an item of the agenda that has not opened.

    The action has two hashes: of the draft that it `replaces`, which is empty for a new item, and
    of the new `draft`, which is empty for a deletion. The attachment has the new draft.
    """
    before = meeting.item(action.vote)
    if rejection := _check_replacement(state, before, action):
        return rejection

    agenda = [item for item in meeting.votes if item is not before]
    if action.draft:
        try:
            draft = VoteDraft.read(act.attachment)
        except ValueError:
            return Outcome.MALFORMED
        if draft.digest != action.draft:
            return Outcome.MALFORMED
        index = _index_in_agenda(meeting, before, action.position)
        agenda.insert(index, Vote(action.vote, act.attachment))
        if not _is_within_limits(agenda) or not _has_room(state, len(act.attachment)):
            return Outcome.MEETING_FULL
    state.meetings.set_votes(meeting, tuple(agenda))
    if before is None:
        state.remove_documents(action.vote)  # those of a draft that had the name
    elif not action.draft:
        _withdraw_documents(state, meeting, action.vote, now_us)

    is_still_a_vote = any(item.name == action.vote and item.has_questions for item in agenda)
    if meeting.shown == action.vote and not is_still_a_vote:
        state.meetings.mutable(meeting).shown = ""
    return Outcome.ACCEPTED


def _withdraw_documents(state: StateStore, meeting: Meeting, item_name: str, now_us: int) -> None:
    """Withdraw a deleted item's documents, and list them with the meeting's own."""
    for document in state.documents.remove(item_name):
        withdrawn_us = document.withdrawn_us or max(1, now_us)
        state.documents.add(document._replace(name=meeting.name, withdrawn_us=withdrawn_us))
        state.forgetting.record()


def _index_in_agenda(meeting: Meeting, before: Vote | None, position: int) -> int:
    """Return an item's index in the new agenda.

    `position` counts from 1. If it is 0, the item stays where it was, and a new one goes last.
    """
    if position:
        return position - 1
    return len(meeting.votes) if before is None else meeting.votes.index(before)


def _is_within_limits(agenda: Sequence[Vote]) -> bool:
    size = sum(len(item.draft) for item in agenda)
    return len(agenda) <= limits.MAX_MEETING_VOTES and size <= limits.MAX_AGENDA_BYTES


def show_vote(state: StateStore, meeting: Meeting, action: ShowVote, *_: object) -> Outcome:
    """Show an unopened vote to the members. An empty name shows none."""
    if action.vote:
        vote = meeting.vote(action.vote)
        if vote is None:
            return Outcome.DRAFT_NOT_FOUND
        if vote.turn:
            return Outcome.VOTE_OPENED
    state.meetings.mutable(meeting).shown = action.vote
    return Outcome.ACCEPTED


def _check_replacement(state: StateStore, before: Vote | None, action: PutVote) -> Outcome | None:
    """Return the rejection unless the action replaces the item as it is now, or adds a new one."""
    if before is None and (action.replaces or not action.draft):
        return Outcome.DRAFT_NOT_FOUND
    if not action.replaces:
        return Outcome.NAME_TAKEN if _is_taken(state, action.vote) else None
    if action.vote in state.elections:
        return Outcome.VOTE_OPENED
    if before is None or action.replaces != _hash(before.draft):
        return Outcome.DRAFT_CHANGED
    is_only_moved = action.draft == action.replaces
    if before.election_name in state.elections and not is_only_moved:  # rule 8
        return Outcome.VOTE_OPENED
    return None


def open_vote(
    state: StateStore, meeting: Meeting, action: OpenVote, act: pb.Act, now_us: int
) -> Outcome:
    """Fix a vote's entitled set. A vote that is not secret also gets its election."""
    vote = meeting.vote(action.vote)
    if vote is None:
        return Outcome.DRAFT_NOT_FOUND
    if rejection := _check_opening(state, meeting, vote, action, now_us):
        return rejection

    draft = VoteDraft.read(vote.draft)
    if draft.in_advance:  # rule 8
        return Outcome.MALFORMED
    entitled = replay_signed_set(state, meeting, draft, action)
    if isinstance(entitled, Outcome):
        return entitled

    # A secret vote gets its election later, from a sealed announcement.
    terms = draft.definition(meeting.terms, action.ends_us)
    election = None if draft.secret else build_plain_election(state, terms, action, act)
    if isinstance(election, Outcome):
        return election
    fix_entitled(state, meeting, vote._replace(opened_us=now_us), entitled, election)
    return Outcome.ACCEPTED


def replay_signed_set(
    state: StateStore, meeting: Meeting, draft: VoteDraft, action: OpenVote | ShowOfHands
) -> EntitledSet | Outcome:
    """Compute a vote's entitled set, and return it if it has the hash that the chair has signed.

    Otherwise return the rejection. See rule 2.
    """
    entitled = entitled_set(state, meeting, draft.excluded, action.revision)
    if entitled.digest != action.entitled:
        return Outcome.ATTENDANCE_DIFFERS
    if not entitled.presence.voting.voters:
        return Outcome.NOBODY_ENTITLED
    return entitled if _has_room(state, len(entitled.written)) else Outcome.MEETING_FULL


def fix_entitled(
    state: StateStore,
    meeting: Meeting,
    vote: Vote,
    entitled: EntitledSet,
    election: Election | None,
) -> None:
    """Make a vote the current one, with this set, and add its election if it has one yet."""
    meeting = _drop_unannounced(state, meeting)
    turn = 1 + max(item.turn for item in meeting.votes)
    meeting.update(vote._replace(entitled=entitled.written, presence=entitled.presence, turn=turn))
    meeting.shown = ""
    if election is not None:
        attach(state, election)
        state.add_election(election)


def _check_opening(
    state: StateStore, meeting: Meeting, vote: Vote, action: OpenVote, now_us: int
) -> Outcome | None:
    """Return the rejection if a vote cannot open now, or None."""
    if vote.name in state.elections:
        return Outcome.VOTE_OPENED
    if meeting.stage is not Stage.OPEN:
        return Outcome.MEETING_NOT_OPEN
    if has_open_vote(state, meeting):
        return Outcome.ANOTHER_VOTE_OPEN
    if action.draft != _hash(vote.draft):
        return Outcome.DRAFT_CHANGED
    if not now_us < action.ends_us <= now_us + 2 * MAX_VOTE_US:
        return Outcome.END_TIME_INVALID
    if not _is_recent(meeting, action.revision, now_us):
        return Outcome.ATTENDANCE_DIFFERS
    return None


def _is_recent(meeting: Meeting, revision: int, now_us: int) -> bool:
    """Return whether a vote may open with the attendance of this revision (rule 3)."""
    journal = meeting.attendance.journal
    if revision > len(journal):
        return False
    if revision == len(journal):  # nothing has changed since
        return True

    last_vote = meeting.current
    if last_vote is not None and revision < EntitledSet.read(last_vote.entitled).revision:
        return False
    outdated_us = journal[revision].at_us  # the first event that the revision lacks
    return now_us - outdated_us <= MAX_STALE_US


def build_plain_election(
    state: StateStore, terms: Definition, action: OpenVote | ShowOfHands, act: pb.Act
) -> Election[ContestBox] | Outcome:
    """Return the election of a vote that is not secret, or the rejection."""
    definition = to_json(terms.as_json())
    if _hash(definition) != action.definition:
        return Outcome.DRAFT_CHANGED  # the meeting's terms have changed
    try:
        box = ContestBox.create(definition)
    except ValueError:
        return Outcome.MALFORMED
    election = Election(
        name=action.vote,
        creator="",
        request_id=act.id,
        box=box,
        end_us=terms.ends_us,
        born_closed=False,
        paper=Paper.allowing(terms.paper_s),
    )
    outcome = state.quotas.check_all(election.text_bytes)
    return election if outcome is Outcome.ACCEPTED else outcome


def has_open_vote(state: StateStore, meeting: Meeting) -> bool:
    """Return whether one of a meeting's votes still takes ballots, if only on paper."""
    for vote in meeting.votes:
        election = state.elections.get(vote.name)
        if election is not None and not state.is_over(election):
            return True
    return False


def _drop_unannounced(state: StateStore, meeting: Meeting) -> Meeting:
    """Undo the opening of a secret vote that was never announced. Return the mutable meeting.

    A secret vote takes two actions: the opening, and then a sealed election's announcement.
    """
    meeting = state.meetings.mutable(meeting)
    for vote in meeting.votes:
        if vote.turn and vote.name not in state.elections:
            meeting.update(vote.prepared())
    return meeting


def entitled_set(
    state: StateStore,
    meeting: Meeting,
    excluded: Iterable[int] = (),
    revision: int | None = None,
    weights: dict[int, int] | None = None,
) -> EntitledSet:
    """Return who would take part in a vote, by the roll as it is now.

    Without a `revision`, the latest attendance counts. `weights` is a cache of `member_weight`,
    which is valid for as long as `state.version` stays the same.
    """
    cached_weights = {} if weights is None else weights

    def weight_of(number: int) -> int:
        if number not in cached_weights:
            cached_weights[number] = member_weight(state, meeting, number)
        return cached_weights[number]

    attendance = meeting.attendance
    if revision is not None:
        attendance = attendance.as_of(revision)
    roll = state.roll_of(meeting.electorate_id).roll
    return attendance.entitled(
        meeting_id=meeting.terms.meeting_id,
        members=roll.signed_groups.of(member_groups(meeting)),
        weight_of=weight_of,
        excluded=excluded,
        is_guest=lambda number: is_guest(state, meeting, number),
    )


def member_groups(meeting: Meeting) -> Sequence[str]:
    """Return the groups that a meeting's members have on its roll."""
    return KINDS if meeting.electorate_id else meeting.terms.groups


def member_weight(state: StateStore, meeting: Meeting, number: int) -> int:
    """Return the weight of the member with this number; 0 if there is no such member."""
    voter = state.roll_of(meeting.electorate_id).voters.sealed_voter(number)
    return voter.weight if voter is not None and voter.group in member_groups(meeting) else 0


def is_guest(state: StateStore, meeting: Meeting, number: int) -> bool:
    """Return whether a number is a guest's. Only a meeting with an electorate has guests."""
    if not meeting.electorate_id:  # on the cluster's roll, `GUEST` is an ordinary group
        return False
    entry = state.roll_of(meeting.electorate_id).voters.sealed_voter(number)
    return entry is not None and entry.group == GUEST


def may_attend(state: StateStore, meeting: Meeting, number: int) -> bool:
    """Return whether a number is that of a member or a guest."""
    return bool(member_weight(state, meeting, number)) or is_guest(state, meeting, number)


def check_announcement(
    state: StateStore, name: str, entitled: bytes | None, questions: Sequence[Question]
) -> Outcome:
    """Return ACCEPTED if the meetings allow a sealed election's announcement, or the rejection.

    `entitled` is the hash of the entitled set in its definition, or None if it has none.
    """
    if entitled is None:
        if state.meetings.uses_name(name):
            return Outcome.NAME_TAKEN
        return Outcome.MALFORMED if any(map(needs_meeting, questions)) else Outcome.ACCEPTED

    meeting_and_vote = state.meetings.find_vote(name)
    if meeting_and_vote is None:
        return Outcome.DRAFT_NOT_FOUND
    meeting, vote = meeting_and_vote
    if name in state.elections:
        return Outcome.VOTE_OPENED
    if _hash(vote.entitled) != entitled:  # also if the vote has not been opened
        return Outcome.ATTENDANCE_DIFFERS
    drafted = VoteDraft.read(vote.draft).definition(meeting.terms, 0).questions  # the end is unused
    if _without_weighting(drafted) != _without_weighting(questions):
        return Outcome.DRAFT_CHANGED
    return Outcome.ACCEPTED


def _without_weighting(questions: Iterable[Question]) -> list[Question]:
    """Return questions without `weighted`, which a sealed definition states in its own way."""
    return [replace(question, weighted=None) for question in questions]


def attach(state: StateStore, election: Election) -> None:
    """Give a new election the entitled set of the meeting's vote of the same name.

    An election that is no meeting's vote stays as it is.
    """
    meeting_and_vote = state.meetings.find_vote(election.name)
    if meeting_and_vote is None:
        return
    meeting, vote = meeting_and_vote
    if vote.presence is not None:
        election.electorate_id = meeting.electorate_id
        election.entitled = vote.entitled
        election.presence = vote.presence
        election.eligible = Eligible(final=vote.presence.voting)


def may_cast(election: Election, number: int, group: str) -> bool:
    """Return whether the entry with this number and group is entitled to a ballot."""
    entitled = election.entitlement
    if entitled is not None:
        return number in entitled.voters
    if is_card_group(group):  # only a meeting's vote has proxies
        return False
    return bool(election.electorate_id) or group in election.box.groups


# ---------------------------------------------------------------------- proxies


def check_proxy(state: StateStore, meeting: Meeting, member: int, holder: int) -> Outcome:
    """Return ACCEPTED if a member may give a proxy to a holder, or the rejection."""
    if meeting.stage is Stage.ENDED:
        return Outcome.MEETING_ENDED
    if not member_weight(state, meeting, member) or not may_attend(state, meeting, holder):
        return Outcome.NOT_A_MEMBER
    attendance = meeting.attendance
    if attendance.revision >= limits.MAX_EVENTS or len(attendance.proxies) >= limits.MAX_PRESENT:
        return Outcome.MEETING_FULL
    return attendance.check_proxy(member, holder, meeting.terms.max_proxies)


def give_proxy(
    state: StateStore, meeting: Meeting, action: GiveProxy, _: pb.Act, now_us: int
) -> Outcome:
    """Link a voting card to a member and a holder."""
    outcome = check_proxy(state, meeting, action.member, action.holder)
    if outcome is not Outcome.ACCEPTED:
        return outcome
    if not _is_unused_card_for(state, meeting, action.card, action.member):
        return Outcome.CARD_INVALID

    event = Event(
        Kind.PROXY_GIVEN,
        action.member,
        now_us,
        at_door=True,
        holder=action.holder,
        card=action.card,
    )
    state.meetings.mutable(meeting).attendance.append(event)
    return Outcome.ACCEPTED


def _is_unused_card_for(state: StateStore, meeting: Meeting, number: int, member: int) -> bool:
    """Return whether an entry is an unused voting card of a meeting, with a member's weight."""
    card = state.roll_of(meeting.electorate_id).voters.sealed_voter(number)
    if card is None or number in meeting.attendance.cards:
        return False
    if card.name != card_name(number) or card.group != card_group(meeting.terms.meeting_id):
        return False
    return card.weight == member_weight(state, meeting, member)


def revoke_proxy(
    state: StateStore, meeting: Meeting, action: RevokeProxy, _: pb.Act, now_us: int
) -> Outcome:
    """End a member's proxy."""
    proxy = meeting.attendance.proxies.get(action.member)
    if proxy is None or proxy.card != action.card:
        return Outcome.PROXY_NOT_FOUND
    state.meetings.mutable(meeting).attendance.end_proxy(action.member, now_us, at_door=True)
    return Outcome.ACCEPTED


# ---------------------------------------------------------------------- check-ins


def show_code(state: StateStore, meeting: Meeting, action: ShowCode, *_: object) -> Outcome:
    """Accept the action that says that an officer at the door has shown a person their login code.

    Its row in the audit log is the only change.
    """
    return Outcome.ACCEPTED if may_attend(state, meeting, action.member) else Outcome.NOT_A_MEMBER


def check_in(state: StateStore, command: pb.CheckIn, batch: pb.Batch) -> Outcome:
    """Record that a member arrives or leaves. A repeated request changes nothing.

    An officer at the door names the member by number. Members who check themselves in have a token.
    `command.present` is true for an arrival, and false for a departure.
    """
    meeting = state.meetings.get(command.meeting)
    at_door = command.HasField("member")
    bearer = command.bearer
    electorate_id = b"" if meeting is None else meeting.electorate_id
    voter = None if at_door else state.roll_of(electorate_id).roll.get(bearer.voter_name)
    number = command.member if voter is None else voter.number

    # Without this check, a delayed copy of an arrival would undo a later departure.
    request_hash = _hash(bytes([command.present]) + command.request_id)[:_REQUEST_HASH_BYTES]
    earlier_hashes = () if meeting is None else meeting.requests.get(number, ())
    if request_hash in earlier_hashes:
        return Outcome.ACCEPTED

    if not at_door and state.login(bearer) is None:
        return Outcome.INVALID_TOKEN
    if meeting is None:
        return Outcome.MEETING_NOT_FOUND
    if not at_door and state.entry_for(electorate_id, bearer) is None:
        return Outcome.NOT_A_MEMBER
    outcome = _check_move(state, meeting, number, present=command.present, at_door=at_door)
    if outcome is not Outcome.ACCEPTED:
        return outcome

    meeting = state.meetings.mutable(meeting)
    meeting.requests[number] = (*earlier_hashes, request_hash)[-limits.MAX_REMEMBERED_REQUESTS :]
    was_present = number in meeting.attendance.present
    if command.present != was_present:
        now_us = time_of(state, batch)
        meeting.attendance.move(number, now_us, present=command.present, at_door=at_door)
        state.attendance_version = object()
    return Outcome.ACCEPTED


def _check_move(
    state: StateStore, meeting: Meeting, number: int, *, present: bool, at_door: bool
) -> Outcome:
    """Return ACCEPTED if a member may arrive (`present`) or leave, or the rejection."""
    if meeting.stage is Stage.PLANNED:
        return Outcome.MEETING_NOT_OPEN
    if meeting.stage is Stage.ENDED:
        return Outcome.MEETING_ENDED
    if not may_attend(state, meeting, number):
        return Outcome.NOT_A_MEMBER

    attendance = meeting.attendance
    was_present = number in attendance.present
    if present == was_present:  # nothing changes, so no limit applies
        return Outcome.ACCEPTED
    if not at_door:
        is_allowed = meeting.terms.self_check_in or not present  # anybody may say that they leave
        if not is_allowed or attendance.own_changes[number] >= limits.MAX_OWN_CHECK_INS:
            return Outcome.AT_DOOR_ONLY
    is_full = len(attendance.present) >= limits.MAX_PRESENT
    if present and (is_full or attendance.revision >= limits.MAX_EVENTS):
        return Outcome.MEETING_FULL
    return Outcome.ACCEPTED
