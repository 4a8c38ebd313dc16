"""Commands on general meetings: officers' actions, check-ins, and who may cast in a vote.

Rule 1: an opening fixes the entitled set for good. Every ballot is checked against that set only,
so a member and their proxy's holder never both vote, whoever arrives or leaves meanwhile.
Rule 2: the chair signs the set of a revision that they have read. It is replayed and compared here,
so check-ins since then do not fail the opening. They count from the next vote on.
Rule 3: that revision was current less than a minute ago, and is not older than the last vote's.
From format 6, no officer has revoked a proxy since, which would fail the audit.
Rule 4: at most one vote of a meeting is open, or awaits paper.
Rule 5: check-ins leave no row in the audit log.
Rule 6: the members and cards of a meeting with an electorate are its entries, and not the roll's.
Rule 7: a guest is an entry that checks in and holds proxies. It has no ballot, and is in no total.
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
from quorate_replication.state.election import Election, Eligible
from quorate_replication.state.electorates import KINDS
from quorate_replication.state.meetings.attendance import Event, Kind
from quorate_replication.state.meetings.meeting import Meeting, Stage, Vote
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Paper
from quorate_replication.state.store import StateStore

MAX_STALE_US = 60_000_000
_REQUEST_HASH_BYTES = 8

A = TypeVar("A", bound=MeetingAction)


def on_meeting(
    change: Callable[[StateStore, Meeting, A, pb.Act, int], Outcome],
) -> Callable[[StateStore, A, pb.Act, pb.Batch], Outcome]:
    """Make a handler that first finds the meeting. Only a show of hands can follow its end."""

    def handle(state: StateStore, action: A, act: pb.Act, batch: pb.Batch) -> Outcome:
        meeting = state.meetings.get(action.name)
        if meeting is None or meeting.terms.meeting_id != action.meeting_id:
            return Outcome.MEETING_NOT_FOUND
        if meeting.stage is Stage.ENDED and not _is_for_hands(state, meeting, action, batch):
            return Outcome.MEETING_ENDED
        if (
            isinstance(action, OpenVote)
            and batch.version >= DataFormat.V6
            and meeting.attendance.has_revocation_since(action.revision)
        ):
            return Outcome.ATTENDANCE_DIFFERS  # rule 3
        return change(state, meeting, action, act, time_of(state, batch))

    return handle


def _is_for_hands(state: StateStore, meeting: Meeting, action: object, batch: pb.Batch) -> bool:
    """Return whether an action enters a show of hands, or adds the one copy of an annulled one."""
    if not isinstance(action, PutVote) or batch.version < DataFormat.V7:
        return isinstance(action, ShowOfHands)
    for vote in meeting.votes:
        if vote.hands_us and action.vote == f"{vote.name}-hands":
            election = state.elections.get(vote.name)
            is_annulled = election is not None and bool(election.annulled_because)
            is_copy = action.draft == _hash(vote.draft) and not action.replaces
            return is_annulled and is_copy and not meeting.is_attendance_deleted
    return False


def time_of(state: StateStore, batch: pb.Batch) -> int:
    """Return the time as the audit log has it. The cluster clock lags while the cluster is idle."""
    return min(max(state.clock.now_us, batch.clock_us, 0), MAX_JSON_INT)


def _hash(written: bytes) -> bytes:
    return sha256(written).digest()


def _is_taken(state: StateStore, name: str) -> bool:
    return state.has_name(name) or name in state.drafts


def _has_room(state: StateStore, size: int) -> bool:
    return state.meetings.size_bytes + size <= limits.MAX_MEETINGS_BYTES


# ---------------------------------------------------------------------- the meeting


def put_meeting(state: StateStore, action: PutMeeting, act: pb.Act, _: pb.Batch) -> Outcome:
    """Create a meeting, change its terms, or delete it."""
    meeting = state.meetings.get(action.name)
    if meeting is None and (action.replaces or not action.terms):
        return Outcome.MEETING_NOT_FOUND
    if not action.replaces and _is_taken(state, action.name):
        return Outcome.NAME_TAKEN
    if meeting is not None and action.replaces != meeting.terms.digest:
        return Outcome.DRAFT_CHANGED
    if meeting is not None and not action.terms:
        return _delete_meeting(state, meeting)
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
    state.meetings.add(meeting)
    if meeting.electorate_id:
        state.electorates.bind(meeting.electorate_id, meeting.name, is_meeting=True)
    return Outcome.ACCEPTED


def _change_terms(state: StateStore, meeting: Meeting, terms: MeetingTerms) -> Outcome:
    if meeting.stage is Stage.ENDED:
        return Outcome.MEETING_ENDED
    before = meeting.terms
    attendance = meeting.attendance
    if (
        terms.meeting_id != before.meeting_id
        or _settings(terms) != _settings(before)
        or before.charter not in (b"", terms.charter)
        or (attendance.revision and terms.groups != before.groups)
        or any(len(held) > terms.max_proxies for held in attendance.held.values())
    ):
        return Outcome.MEETING_IN_USE
    state.meetings.mutable(meeting).terms = terms
    return Outcome.ACCEPTED


def _settings(terms: MeetingTerms) -> tuple[str, str, bool]:
    return terms.codes, terms.audience, terms.officers_see_voters


def _delete_meeting(state: StateStore, meeting: Meeting) -> Outcome:
    if any(vote.name in state.elections for vote in meeting.votes):
        return Outcome.MEETING_IN_USE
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


def put_vote(state: StateStore, meeting: Meeting, action: PutVote, act: pb.Act, _: int) -> Outcome:
    """Prepare, reword, move or delete a vote that has not opened."""
    before = meeting.item(action.vote)
    if (rejection := _check_replacement(state, before, action)) is not None:
        return rejection
    votes = [each for each in meeting.votes if each is not before]
    if action.draft:
        try:
            draft = VoteDraft.read(act.attachment)
        except ValueError:
            return Outcome.MALFORMED
        if draft.digest != action.draft:
            return Outcome.MALFORMED
        place = len(votes) if before is None else meeting.votes.index(before)
        place = action.position - 1 if action.position else place
        votes.insert(place, Vote(action.vote, act.attachment))
        if (
            len(votes) > limits.MAX_MEETING_VOTES
            or sum(len(each.draft) for each in votes) > limits.MAX_AGENDA_BYTES
            or not _has_room(state, len(act.attachment))
        ):
            return Outcome.MEETING_FULL
    state.meetings.set_votes(meeting, tuple(votes))
    if meeting.shown == action.vote and not any(
        it.name == action.vote and it.has_questions for it in votes
    ):
        state.meetings.mutable(meeting).shown = ""
    return Outcome.ACCEPTED


def show_vote(state: StateStore, meeting: Meeting, action: ShowVote, *_: object) -> Outcome:
    """Put an unopened vote before the members, or none."""
    if action.vote:
        if (vote := meeting.vote(action.vote)) is None:
            return Outcome.DRAFT_NOT_FOUND
        if vote.turn:
            return Outcome.VOTE_OPENED
    state.meetings.mutable(meeting).shown = action.vote
    return Outcome.ACCEPTED


def _check_replacement(state: StateStore, before: Vote | None, action: PutVote) -> Outcome | None:
    if before is None and (action.replaces or not action.draft):
        return Outcome.DRAFT_NOT_FOUND
    if not action.replaces:
        return Outcome.NAME_TAKEN if _is_taken(state, action.vote) else None
    if action.vote in state.elections:
        return Outcome.VOTE_OPENED
    return None if before and action.replaces == _hash(before.draft) else Outcome.DRAFT_CHANGED


def open_vote(
    state: StateStore, meeting: Meeting, action: OpenVote, act: pb.Act, now_us: int
) -> Outcome:
    """Fix a vote's entitled set. A vote that is not secret also gets its election."""
    vote = meeting.vote(action.vote)
    if vote is None:
        return Outcome.DRAFT_NOT_FOUND
    if (rejection := _check_opening(state, meeting, vote, action, now_us)) is not None:
        return rejection
    draft = VoteDraft.read(vote.draft)
    entitled = signed_set(state, meeting, draft, action)
    if isinstance(entitled, Outcome):
        return entitled
    terms = draft.definition(meeting.terms, action.ends_us)
    election = None if draft.secret else plain_election(state, terms, action, act)
    if isinstance(election, Outcome):
        return election
    fix_entitled(state, meeting, vote._replace(opened_us=now_us), entitled, election)
    return Outcome.ACCEPTED


def signed_set(
    state: StateStore, meeting: Meeting, draft: VoteDraft, action: OpenVote | ShowOfHands
) -> EntitledSet | Outcome:
    """Return the entitled set that the chair has signed (rule 2), or the rejection."""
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
    turn = 1 + max(each.turn for each in meeting.votes)
    meeting.update(vote._replace(entitled=entitled.written, presence=entitled.presence, turn=turn))
    meeting.shown = ""
    if election is not None:
        attach(state, election)
        state.add_election(election)


def _check_opening(
    state: StateStore, meeting: Meeting, vote: Vote, action: OpenVote, now_us: int
) -> Outcome | None:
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
    return None if _is_recent(meeting, action.revision, now_us) else Outcome.ATTENDANCE_DIFFERS


def _is_recent(meeting: Meeting, revision: int, now_us: int) -> bool:
    """Return whether a vote may open with the attendance of this revision (rule 3)."""
    journal = meeting.attendance.journal
    last = meeting.current
    if revision >= len(journal):
        return revision == len(journal)
    if last is not None and revision < EntitledSet.read(last.entitled).revision:
        return False
    return now_us - journal[revision].at_us <= MAX_STALE_US


def plain_election(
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
    election = Election(action.vote, "", act.id, box, terms.ends_us, born_closed=False)
    election.paper = Paper.allowing(terms.paper_s)
    room = state.quotas.check_all(election.text_bytes)
    return election if room is Outcome.ACCEPTED else room


def has_open_vote(state: StateStore, meeting: Meeting) -> bool:
    """Return whether one of a meeting's votes still takes ballots, if only on paper."""
    opened = filter(None, (state.elections.get(vote.name) for vote in meeting.votes))
    return not all(map(state.is_over, opened))


def _drop_unannounced(state: StateStore, meeting: Meeting) -> Meeting:
    """Undo the opening of a secret vote that was never announced. Return the mutable meeting."""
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

    `weights` caches `member_weight`. It holds for as long as `state.version` does.
    """
    terms = meeting.terms
    attendance = meeting.attendance
    known = {} if weights is None else weights

    def weight_of(number: int) -> int:
        if number not in known:
            known[number] = member_weight(state, meeting, number)
        return known[number]

    return attendance.as_of(attendance.revision if revision is None else revision).entitled(
        terms.meeting_id,
        state.roll_of(meeting.electorate_id).roll.signed_groups.of(member_groups(meeting)),
        weight_of,
        excluded,
        lambda number: is_guest(state, meeting, number),
    )


def member_groups(meeting: Meeting) -> Sequence[str]:
    """Return the groups that a meeting's members have on its roll."""
    return KINDS if meeting.electorate_id else meeting.terms.groups


def member_weight(state: StateStore, meeting: Meeting, number: int) -> int:
    """Return the weight of the member with this number; 0 if there is no such member."""
    voter = state.roll_of(meeting.electorate_id).voters.sealed_voter(number)
    return voter.weight if voter is not None and voter.group in member_groups(meeting) else 0


def is_guest(state: StateStore, meeting: Meeting, number: int) -> bool:
    """Return whether a number is a guest's. On the cluster's roll, that is a group like any."""
    entry = state.roll_of(meeting.electorate_id).voters.sealed_voter(number)
    return bool(meeting.electorate_id) and entry is not None and entry.group == GUEST


def may_attend(state: StateStore, meeting: Meeting, number: int) -> bool:
    """Return whether a number is that of a member or a guest."""
    return bool(member_weight(state, meeting, number)) or is_guest(state, meeting, number)


def check_announcement(
    state: StateStore, name: str, entitled: bytes | None, questions: Sequence[Question]
) -> Outcome:
    """Return whether a sealed election may be announced, as far as meetings are concerned.

    `entitled` is the hash of the entitled set in its definition, or None if it has none.
    """
    if entitled is None:
        if state.meetings.uses_name(name):
            return Outcome.NAME_TAKEN
        return Outcome.MALFORMED if any(map(needs_meeting, questions)) else Outcome.ACCEPTED
    meeting = state.meetings.of_vote(name)
    vote = None if meeting is None else meeting.vote(name)
    if meeting is None or vote is None:
        return Outcome.DRAFT_NOT_FOUND
    if name in state.elections:
        return Outcome.VOTE_OPENED
    if _hash(vote.entitled) != entitled:  # also if it is not fixed
        return Outcome.ATTENDANCE_DIFFERS
    drafted = VoteDraft.read(vote.draft).definition(meeting.terms, 0).questions
    return Outcome.ACCEPTED if _wording(drafted) == _wording(questions) else Outcome.DRAFT_CHANGED


def _wording(questions: Iterable[Question]) -> list[Question]:
    """Return what a sealed definition keeps of questions. It states weights in its own way."""
    return [replace(each, weighted=None) for each in questions]


def attach(state: StateStore, election: Election) -> None:
    """Give a new election the entitled set of its vote. Any other election stays as it is."""
    meeting = state.meetings.of_vote(election.name)
    vote = None if meeting is None else meeting.vote(election.name)
    if meeting is not None and vote is not None and vote.presence is not None:
        election.electorate_id = meeting.electorate_id
        election.entitled = vote.entitled
        election.presence = vote.presence
        election.eligible = Eligible(final=vote.presence.voting)


def may_cast(election: Election, number: int, group: str) -> bool:
    """Return whether the roll's entry with this number and group has a ballot in an election."""
    if (entitled := election.entitlement) is not None:
        return number in entitled.voters
    return (bool(election.electorate_id) or group in election.box.groups) and not is_card_group(
        group
    )


# ---------------------------------------------------------------------- proxies


def check_proxy(state: StateStore, meeting: Meeting, member: int, holder: int) -> Outcome:
    """Return ACCEPTED if a member may give a proxy to a holder, or the rejection."""
    if meeting.stage is Stage.ENDED:
        return Outcome.MEETING_ENDED
    if not (member_weight(state, meeting, member) and may_attend(state, meeting, holder)):
        return Outcome.NOT_A_MEMBER
    attendance = meeting.attendance
    if attendance.revision >= limits.MAX_EVENTS or len(attendance.proxies) >= limits.MAX_PRESENT:
        return Outcome.MEETING_FULL
    return attendance.check_proxy(member, holder, meeting.terms.max_proxies)


def give_proxy(
    state: StateStore, meeting: Meeting, action: GiveProxy, _: pb.Act, now_us: int
) -> Outcome:
    """Link a voting card to a member and a holder."""
    member = action.member
    holder = action.holder
    number = action.card
    if (outcome := check_proxy(state, meeting, member, holder)) is not Outcome.ACCEPTED:
        return outcome
    card = state.roll_of(meeting.electorate_id).voters.sealed_voter(number)
    weight = member_weight(state, meeting, member)
    expected = card_name(number), card_group(meeting.terms.meeting_id), weight
    if card is None or (card.name, card.group, card.weight) != expected:
        return Outcome.CARD_INVALID
    if number in meeting.attendance.cards:
        return Outcome.CARD_INVALID
    event = Event(Kind.PROXY_GIVEN, member, now_us, at_door=True, holder=holder, card=number)
    state.meetings.mutable(meeting).attendance.append(event)
    return Outcome.ACCEPTED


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
    """Accept the row that says that the door has shown somebody's code. Nothing else changes."""
    return Outcome.ACCEPTED if may_attend(state, meeting, action.member) else Outcome.NOT_A_MEMBER


def check_in(state: StateStore, command: pb.CheckIn, batch: pb.Batch) -> Outcome:
    """Record that a member arrives or leaves. A repeated request changes nothing."""
    meeting = state.meetings.get(command.meeting)
    at_door = command.HasField("member")
    bearer = command.bearer
    electorate_id = b"" if meeting is None else meeting.electorate_id
    voter = None if at_door else state.roll_of(electorate_id).roll.get(bearer.voter_name)
    number = command.member if voter is None else voter.number
    request = _hash(bytes([command.present]) + command.request_id)[:_REQUEST_HASH_BYTES]
    known = () if meeting is None else meeting.requests.get(number, ())
    if request in known:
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
    meeting.requests[number] = (*known, request)[-limits.MAX_REMEMBERED_REQUESTS :]
    if command.present != (number in meeting.attendance.present):
        now_us = time_of(state, batch)
        meeting.attendance.move(number, now_us, present=command.present, at_door=at_door)
        state.attendance_version = object()
    return Outcome.ACCEPTED


def _check_move(
    state: StateStore, meeting: Meeting, number: int, *, present: bool, at_door: bool
) -> Outcome:
    if meeting.stage is not Stage.OPEN:
        return Outcome.MEETING_ENDED if meeting.stage is Stage.ENDED else Outcome.MEETING_NOT_OPEN
    attendance = meeting.attendance
    if not may_attend(state, meeting, number):
        return Outcome.NOT_A_MEMBER
    if present == (number in attendance.present):
        return Outcome.ACCEPTED
    if not at_door:
        is_allowed = meeting.terms.self_check_in or not present  # anybody may say that they leave
        if not is_allowed or attendance.own_changes[number] >= limits.MAX_OWN_CHECK_INS:
            return Outcome.AT_DOOR_ONLY
    is_full = len(attendance.present) >= limits.MAX_PRESENT
    if present and (is_full or attendance.revision >= limits.MAX_EVENTS):
        return Outcome.MEETING_FULL
    return Outcome.ACCEPTED
