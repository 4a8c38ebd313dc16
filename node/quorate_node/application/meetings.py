"""Check-ins, and the queries about general meetings.

Members check in to a meeting, and its chair opens the votes on the agenda one by one. A vote that
is held becomes an election of the same name. `services/meetings.py` is the caller.

- The "terms" are the meeting's own document, with its title and the groups that may attend.
- A member is known by their number on the signed roll, or in the meeting's electorate.
- With a proxy, a member lets a "holder" vote for them. The holder casts that ballot with a "voting
  card", which is a separate entry with a number of its own.
- A vote's "entitled set" has the members and cards that have a ballot. It is fixed at the opening.
- The attendance is a journal of events. Its length is the "revision".
- A "roll call" is a vote that records how each member voted.

Rule 1: no query reveals a tally before the close. The public ones reveal no name.
Rule 2: reading a meeting costs the same however many attend, unless the attendance has changed
since the last read.
"""

from collections.abc import Callable, Sequence
from itertools import islice
from typing import NamedTuple, TypeVar

import grpc

from quorate_counting.answers import SPOILT, SPOILT_PACKED, unpack_with_names
from quorate_counting.questions import Question
from quorate_counting.rules import Presence
from quorate_node.application.documents import list_message
from quorate_node.application.erasure import find_erased
from quorate_node.application.queries import fit_page
from quorate_node.auth import audience
from quorate_node.auth.audience import INSIDER, Reader, not_found
from quorate_node.auth.tokens import Bearer, TokenIssuer
from quorate_node.errors import Refusal, election_deleted, invalid_token
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.internal.snapshot_pb2 import AnswerState
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1 import meeting_pb2 as pb
from quorate_record.meetings import EntitledSet, VoteDraft, card_name
from quorate_replication import Elections, Outcome, Replica
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.contest import ContestBox, roll_call_key
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.collections import Page, SortedView, paginate
from quorate_replication.state.commands.documents import documents_of
from quorate_replication.state.commands.meetings import (
    check_proxy,
    entitled_set,
    is_guest,
    may_attend,
    member_weight,
)
from quorate_replication.state.election import Election, holds
from quorate_replication.state.meetings.attendance import Event
from quorate_replication.state.meetings.meeting import Meeting, Stage, Vote, parse_entitled
from quorate_replication.state.roll.signed import SignedVoters
from quorate_replication.state.roll.voters import Voter

MAX_CACHED_MEETINGS = 16
UNKNOWN = "meeting of that name"  # completes "there is no ..."
FRAMING_BYTES = 4  # protobuf's tag and length for each message in a list

T = TypeVar("T")


class _LiveAttendance(NamedTuple):
    """A meeting's attendance, and the version of the state that it was computed from."""

    state_version: object
    revision: int
    """The revision of the meeting's attendance."""
    presence: bytes
    """How many are present and represented, as JSON."""
    numbers: pb.GetMeetingResponse
    """A partial response with the numbers of those present, and the proxies."""
    weights: dict[int, int]
    """Each member's weight, by number. It spares unpacking all who are present at each check-in."""


class MeetingApplication:
    """Serves meetings. Methods raise Refusal and ClusterError."""

    def __init__(
        self,
        replica: Replica,
        tokens: TokenIssuer,
        clock_us: Callable[[], int],
        check_clock: Callable[[], None],
    ) -> None:
        self._replica = replica
        self._tokens = tokens
        self._clock_us = clock_us
        self._check_clock = check_clock
        # Only queries use it, and they all run in one thread.
        self._attendance_cache: dict[str, _LiveAttendance] = {}

    async def check_in(self, command: commands.CheckIn, token: bytes, timeout_s: float) -> Outcome:
        """Check the bearer of a token in or out."""
        bearer = self._find_bearer(token)
        if bearer is None or await find_erased(self._replica, [bearer], timeout_s):
            return Outcome.INVALID_TOKEN
        command.bearer.CopyFrom(bearer.message)
        outcome = await self.propose(command, timeout_s)
        if outcome is Outcome.ACCEPTED:
            return outcome
        return await self._replica.read(
            lambda state: audience.disguise(
                state, command.meeting, bearer, outcome, Outcome.MEETING_NOT_FOUND
            )
        )

    async def propose(self, command: commands.CheckIn, timeout_s: float) -> Outcome:
        """Check in or out the member that the command names."""
        self._check_clock()
        return await self._replica.propose(commands.Command(check_in=command), timeout_s)

    async def get_my_meeting(self, name: str, token: bytes, timeout_s: float) -> pb.MyMeeting:
        """Return a voter's part in a meeting, by a linearizable read."""
        bearer = self._find_bearer(token)
        if bearer is None:
            raise invalid_token()

        def query(state: Elections, meeting: Meeting) -> tuple[pb.MyMeeting, Stage] | None:
            if audience.is_hidden_from(state, name, bearer):
                raise not_found(UNKNOWN)
            return part_of(state, meeting, bearer)

        part = await self._query_meeting(name, INSIDER, query, timeout_s)
        if part is None:
            raise invalid_token()
        my_meeting, stage = part
        return self._add_meeting_token(my_meeting, stage, token)

    async def get_my_meeting_locally(self, name: str, token: bytes) -> pb.MyMeeting | None:
        """Like `get_my_meeting`, from the local state, which has the voter's own check-in.

        Returns None instead of refusing.
        """
        bearer = self._tokens.bearer(token, self._clock_us())

        def query(state: Elections) -> tuple[pb.MyMeeting, Stage] | None:
            meeting = state.meetings.get(name)
            if meeting is None or bearer is None or audience.is_hidden_from(state, name, bearer):
                return None
            return part_of(state, meeting, bearer)

        part = await self._replica.read(query)
        if part is None:
            return None
        my_meeting, stage = part
        return self._add_meeting_token(my_meeting, stage, token)

    async def get_meeting(
        self, name: str, timeout_s: float, reader: Reader, *, numbers: bool
    ) -> pb.GetMeetingResponse:
        """Return a meeting. With `numbers`, it says by their numbers which members take part."""

        def query(state: Elections, meeting: Meeting) -> pb.GetMeetingResponse:
            attendance = self._get_attendance(state, meeting)
            current_vote = meeting.current
            response = pb.GetMeetingResponse(
                terms=meeting.terms.written,
                state=pb.MeetingState.ValueType(meeting.stage),
                revision=meeting.attendance.revision,
                presence=attendance.presence,
                votes=[
                    vote_message(state, vote) for vote in meeting.votes if _is_own_vote(state, vote)
                ],
                # The agenda's other items, by their position in the whole agenda.
                without_vote={
                    position: vote_message(state, agenda_item)
                    for position, agenda_item in enumerate(meeting.votes, 1)
                    if not _is_own_vote(state, agenda_item)
                },
                current="" if current_vote is None else current_vote.name,
                members_only=meeting.access.members_only,
                shown=meeting.shown,
                documents=list_message(documents_of(state, name)).SerializeToString(),
            )
            if meeting.began_us:
                response.begin_time.FromMicroseconds(meeting.began_us)
            if meeting.ended_us:
                response.end_time.FromMicroseconds(meeting.ended_us)
            if numbers:
                response.MergeFrom(attendance.numbers)
                response.entitled = b"" if current_vote is None else current_vote.entitled
                election = state.elections.get(response.current)
                if election is not None:
                    response.on_paper.extend(sorted(election.marks))
            return response

        return await self._query_meeting(name, reader, query, timeout_s)

    async def list_meetings(
        self, after: str, size: int, timeout_s: float, reader: Reader, token: bytes
    ) -> Page[pb.MeetingSummary]:
        """Return a page of the meetings that the bearer of `token`, or else `reader`, may see."""
        bearer = self._find_bearer(token) if token else None

        def is_shown(state: Elections, meeting: Meeting) -> bool:
            if bearer is None:
                return reader.may_read(state, meeting.name)
            if bearer.electorate:
                return meeting.electorate_id == bearer.electorate
            return not audience.is_hidden_from(state, meeting.name, bearer)

        def query(state: Elections) -> Page[pb.MeetingSummary]:
            if token and (bearer is None or state.login(bearer.message) is None):
                raise invalid_token()
            meetings = state.meetings.by_name.after(after)
            summaries = (
                _meeting_summary(meeting) for meeting in meetings if is_shown(state, meeting)
            )
            # `paginate` takes each record's key, the record, and its size.
            records = (
                (summary.name, summary, summary.ByteSize() + FRAMING_BYTES) for summary in summaries
            )
            return paginate(records, size)

        return await self._replica.read_latest(query, timeout_s)

    async def get_entitled(
        self, request: pb.GetEntitledRequest, timeout_s: float, reader: Reader
    ) -> pb.GetEntitledResponse:
        """Return who is entitled to take part in a vote, and the other documents that open it."""

        def query(state: Elections, meeting: Meeting) -> pb.GetEntitledResponse:
            vote = meeting.vote(request.vote)
            if vote is None:
                raise Refusal(grpc.StatusCode.NOT_FOUND, "the meeting has no vote of that name")
            if vote.is_deleted:
                raise election_deleted(grpc.StatusCode.NOT_FOUND)

            entitled = vote.entitled  # fixed when the vote opens, and empty before
            if request.current or not entitled:
                revision = _requested_revision(request, meeting)
                excluded = VoteDraft.read(vote.draft).excluded
                entitled = entitled_set(state, meeting, excluded, revision).written
            terms = meeting.terms.written
            return pb.GetEntitledResponse(entitled=entitled, terms=terms, draft=vote.draft)

        response = await self._query_meeting(request.meeting, reader, query, timeout_s)
        response.cluster_time.FromMicroseconds(self._clock_us())
        return response

    async def list_events(
        self, name: str, start: int, size: int, timeout_s: float
    ) -> tuple[Sequence[Event], int]:
        """Return a page of the attendance journal, and the start of the next page or 0."""

        def query(_: Elections, meeting: Meeting) -> tuple[Sequence[Event], int]:
            journal = meeting.attendance.journal
            end = start + size
            next_start = end if end < len(journal) else 0
            return journal[start:end], next_start

        return await self._query_meeting(name, INSIDER, query, timeout_s)

    async def list_roll_call(
        self, name: str, after: int, size: int, timeout_s: float
    ) -> tuple[Sequence[pb.RollCallVote], int]:
        """Return a page of a roll call, and its last member's number, or 0 if no page follows."""
        roll_call = await self._replica.read_latest(
            lambda state: find_roll_call(state, name), timeout_s
        )
        # One key more than a page shows whether another page follows.
        member_keys = list(islice(roll_call.answers.keys_after(roll_call_key(after)), size + 1))
        votes = (roll_call.vote_of(int(key)) for key in member_keys[:size])
        page = fit_page(votes, limits.MAX_PAGE_BYTES, lambda vote: vote.ByteSize() + FRAMING_BYTES)
        has_more = len(page) < len(member_keys)
        next_after = page[-1].member if has_more else 0
        return page, next_after

    async def check_proxy(
        self, request: pb.CheckProxyRequest, timeout_s: float
    ) -> tuple[Outcome, pb.CheckProxyResponse]:
        """Return whether a proxy could be given, and the facts for making its voting card."""

        def query(state: Elections) -> tuple[Outcome, pb.CheckProxyResponse]:
            meeting = state.meetings.get(request.meeting)
            if meeting is None:
                return Outcome.MEETING_NOT_FOUND, pb.CheckProxyResponse()
            outcome = check_proxy(state, meeting, request.member, request.holder)
            response = pb.CheckProxyResponse(
                meeting_id=meeting.terms.meeting_id,
                weight=member_weight(state, meeting, request.member),
                electorate=meeting.electorate_id,
            )

            voters = state.roll_of(meeting.electorate_id).voters
            holder = voters.voter(request.holder)
            if holder is not None:
                response.holder_name = holder.name
                response.holder_key = holder.public_key

            # If this very proxy exists already, the response describes its card.
            proxy = meeting.attendance.proxies.get(request.member)
            if (
                outcome is Outcome.PROXY_EXISTS
                and proxy is not None
                and proxy.holder == request.holder
            ):
                response.card = proxy.card
                card = voters.voter(proxy.card)
                if card is not None:
                    response.card_key = card.public_key
                    response.card_key_pairs = card.pairs
            return outcome, response

        return await self._replica.read_latest(query, timeout_s)

    async def _query_meeting(
        self, name: str, reader: Reader, query: Callable[[Elections, Meeting], T], timeout_s: float
    ) -> T:
        """Run a linearizable query on a meeting. Raises Refusal if it is unknown or hidden."""

        def find_and_query(state: Elections) -> T:
            meeting = state.meetings.get(name) if limits.is_name(name) else None
            if meeting is None or not reader.may_read(state, name):
                raise not_found(UNKNOWN)
            return query(state, meeting)

        return await self._replica.read_latest(find_and_query, timeout_s)

    def _get_attendance(self, state: Elections, meeting: Meeting) -> _LiveAttendance:
        """Return a meeting's attendance, from the cache if nothing has changed (rule 2)."""
        attendance = meeting.attendance
        weights: dict[int, int] = {}
        cached = self._attendance_cache.get(meeting.name)
        # Every change of the roll replaces `state.version`. Until then the weights stay valid.
        if cached is not None and cached.state_version is state.version:
            if cached.revision == attendance.revision:
                return cached
            weights = cached.weights

        entitled = entitled_set(state, meeting, weights=weights)
        proxies = [pb.Proxy(**proxy._asdict()) for proxy in sorted(attendance.proxies.values())]
        # Guests are listed as present too, although they have no ballot of their own.
        not_entitled = attendance.present.difference(entitled.present)
        guests = [number for number in not_entitled if is_guest(state, meeting, number)]
        present = sorted([*entitled.present, *guests])
        live = _LiveAttendance(
            state_version=state.version,
            revision=attendance.revision,
            presence=_presence_json(entitled.presence),
            numbers=pb.GetMeetingResponse(present=present, proxies=proxies),
            weights=weights,
        )

        if len(self._attendance_cache) >= MAX_CACHED_MEETINGS:
            self._attendance_cache.clear()
        self._attendance_cache[meeting.name] = live
        return live

    def _find_bearer(self, token: bytes) -> Bearer | None:
        """Return a token's bearer, or None if this cluster did not issue it."""
        self._check_clock()
        return self._tokens.bearer(token, self._clock_us())

    def _add_meeting_token(
        self, my_meeting: pb.MyMeeting, stage: Stage, token: bytes
    ) -> pb.MyMeeting:
        """Give a member a token that lasts through the meeting, unless the meeting has ended."""
        if my_meeting.is_member and stage is not Stage.ENDED:
            meeting_token, expiry_us = self._tokens.for_meeting(token)
            my_meeting.token = meeting_token
            my_meeting.token_expire_time.FromMicroseconds(expiry_us)
        return my_meeting


def _requested_revision(request: pb.GetEntitledRequest, meeting: Meeting) -> int | None:
    """Return the revision of the attendance at the requested time, or None for the latest."""
    if not request.current or not request.HasField("attendance_time"):
        return None
    # `ToMicroseconds` would raise for a time that is out of range.
    time = request.attendance_time
    time_us = time.seconds * 1_000_000 + time.nanos // 1000
    return meeting.attendance.revision_at(time_us)


class _RollCall(NamedTuple):
    """A copy of a roll call that may be read outside the Raft thread."""

    questions: Sequence[Question]
    answers: SortedView[bytes]
    """Each member's serialized `AnswerState`, under the `roll_call_key` of their number."""
    on_paper: frozenset[int]
    """The numbers of the members who voted on paper."""

    def vote_of(self, member: int) -> pb.RollCallVote:
        """Return how the member with this number has voted."""
        packed_answers = AnswerState.FromString(self.answers[roll_call_key(member)]).packed
        vote = [
            SPOILT if answer == SPOILT_PACKED else unpack_with_names(question, answer)
            for question, answer in zip(self.questions, packed_answers, strict=True)
        ]
        return pb.RollCallVote(member=member, vote=to_json(vote), on_paper=member in self.on_paper)


def find_roll_call(state: Elections, name: str) -> _RollCall:
    """Return a vote's or an election's roll call, empty until the close. Raises Refusal."""
    election = state.elections.get(name)
    is_roll_call = holds(election, ContestBox) and election.box.terms.roll_call
    if not is_roll_call and state.meetings.of_vote(name) is None:
        raise Refusal(grpc.StatusCode.NOT_FOUND, "no meeting has a vote of that name")
    if not holds(election, ContestBox) or not election.box.closed or state.is_held(election):
        return _RollCall((), SortedView[bytes](), frozenset())
    on_paper = frozenset(mark.member for mark in election.marks.values())
    return _RollCall(election.questions, election.box.roll_call.freeze(), on_paper)


def _presence_json(presence: Presence | None) -> bytes:
    return b"" if presence is None else to_json(presence.as_json())


def _meeting_summary(meeting: Meeting) -> pb.MeetingSummary:
    terms = meeting.terms
    state = pb.MeetingState.ValueType(meeting.stage)
    summary = pb.MeetingSummary(
        name=meeting.name, title=terms.title, state=state, groups=terms.groups
    )
    if terms.starts_us:
        summary.start_time.FromMicroseconds(terms.starts_us)
    return summary


def _is_own_vote(state: Elections, item: Vote) -> bool:
    """Return whether an item has questions, and has not opened as an election of its own."""
    name = item.election_name
    return item.has_questions and (name == item.name or name not in state.elections)


def vote_message(state: Elections, vote: Vote) -> pb.MeetingVote:
    """Return an item of the agenda as the API shows it."""
    message = pb.MeetingVote(
        name=vote.name, draft=vote.draft, presence=_presence_json(vote.presence)
    )
    if vote.turn:  # its place in the order of opening; 0 until the chair opens it
        message.state = pb.VOTE_STATE_OPENING
        message.open_time.FromMicroseconds(vote.opened_us)
    else:
        message.state = pb.VOTE_STATE_PREPARED
    if vote.hands_us:  # it was decided by a show of hands
        message.hands_time.FromMicroseconds(vote.hands_us)

    # Once a vote is held, it is an election of the same name, or of that which its draft states.
    election = state.elections.get(vote.election_name)
    if election is None:
        return message
    message.state = _vote_state(state, election)
    message.ballots = election.voted.voters
    message.deleted = vote.is_deleted or election.deletion is not None
    message.held = state.is_held(election)
    if (paper := election.paper) is not None:
        message.takes_paper = True
        message.awaits_paper = paper.is_awaited
        message.paper_marks = paper.totals.marks
        message.paper_ballots = paper.totals.ballots
    if holds(election, SealedBox):
        message.sealed = election.box.e
    if message.state in (pb.VOTE_STATE_CLOSED, pb.VOTE_STATE_PUBLISHED):
        message.close_time.FromMicroseconds(election.end_us)
    return message


def _vote_state(state: Elections, election: Election) -> pb.VoteState.ValueType:
    if election.annulled_because:
        return pb.VOTE_STATE_ANNULLED
    if state.is_closed(election):
        is_published = state.summary_of(election).published
        return pb.VOTE_STATE_PUBLISHED if is_published else pb.VOTE_STATE_CLOSED
    if holds(election, SealedBox) and not election.box.is_announced:
        return pb.VOTE_STATE_OPENING
    return pb.VOTE_STATE_OPEN


def part_of(
    state: Elections, meeting: Meeting, bearer: Bearer
) -> tuple[pb.MyMeeting, Stage] | None:
    """Return a voter's part in a meeting and the meeting's stage; None for an invalid login.

    The part is their attendance, their proxies, and their ballots in the current vote.
    """
    login = state.login(bearer.message)
    if login is None:
        return None
    my_meeting = pb.MyMeeting(
        name=login.name,
        display_name=login.display_name or login.name,
        read_token=meeting.access.read_token,
    )

    signed_roll = state.roll_of(meeting.electorate_id)
    voter = state.entry_for(meeting.electorate_id, bearer.message)
    if voter is None:
        # The meeting may have an entry of this name, with a key that this login does not have.
        my_meeting.needs_other_code = signed_roll.roll.get(login.name) is not None
        return my_meeting, meeting.stage

    attendance = meeting.attendance
    voters = signed_roll.voters
    number = voter.number
    my_meeting.number = number
    my_meeting.is_member = may_attend(state, meeting, number)
    my_meeting.is_guest = is_guest(state, meeting, number)
    my_meeting.present = my_meeting.is_member and number in attendance.present
    if number in attendance.proxies:
        my_meeting.represented_by = _display_name(voters, attendance.proxies[number].holder)
    for proxy in attendance.held.get(number, ()):
        display_name = _display_name(voters, proxy.member)
        my_meeting.holds.add(member=proxy.member, card=proxy.card, display_name=display_name)

    vote = meeting.current
    if vote is not None and not vote.is_deleted:
        my_meeting.vote = vote.name
        entitled = parse_entitled(vote.entitled)
        election = state.elections.get(vote.name)
        my_meeting.ballots.extend(_list_my_ballots(voters, voter, entitled, election))
    return my_meeting, meeting.stage


def _list_my_ballots(
    voters: SignedVoters, voter: Voter, entitled: EntitledSet, election: Election | None
) -> list[pb.MyBallot]:
    """Return the ballots that a voter may cast in a vote: their own, and one for each proxy.

    If `voter` is itself a voting card, its own ballot is that of the member whom it stands for.
    """
    # `entitled.voters` maps each number that has a ballot to the member whose ballot it is. For a
    # card the two numbers differ.
    numbers = [voter.number] if voter.number in entitled.voters else []
    numbers += [proxy.card for proxy in entitled.cards_of(voter.number)]

    ballots = list[pb.MyBallot]()
    for number in numbers:
        member = entitled.voters[number]
        is_card = number != member
        name = card_name(number) if is_card else voter.name
        on_paper = election is not None and number in election.marks
        has_taken_part = election is not None and name in election.participation
        ballot = pb.MyBallot(
            member=member,
            card=number if is_card else 0,
            display_name=_display_name(voters, member),
            weight=entitled.weight_of(number),
            voted=has_taken_part and not on_paper,
            on_paper=on_paper,
        )
        ballots.append(ballot)
    return ballots


def _display_name(voters: SignedVoters, number: int) -> str:
    voter = voters.voter(number)
    if voter is None:
        return str(number)
    return voter.display_name or voter.name
