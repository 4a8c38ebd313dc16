"""Check-ins, and the queries about general meetings.

Rule 1: no query reveals a tally before the close. The public ones reveal no name.
Rule 2: reading a meeting costs the same however many attend, unless the attendance has changed
since the last read.
"""

from collections.abc import Callable, Sequence
from itertools import islice
from typing import NamedTuple, TypeVar

import grpc

from quorate_common.data_format import DataFormat
from quorate_counting.answers import SPOILT, SPOILT_PACKED, unpack
from quorate_counting.questions import Question
from quorate_counting.rules import Presence
from quorate_node.application.erasure import erased_among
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
from quorate_replication import Elections, NotCommitted, Outcome, Replica
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.contest import ContestBox, roll_call_key
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.collections import Page, SortedView, paginate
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

NEEDS_FORMAT_5 = (
    "meetings need data format 5, which the cluster enables once every node runs version 0.3 or "
    "newer; nothing was done"
)
MAX_CACHED_MEETINGS = 16
UNKNOWN = "meeting of that name"

T = TypeVar("T")


class _Live(NamedTuple):
    """A meeting's attendance, and the versions of the state that it was computed from."""

    versions: tuple[object, int]
    presence: bytes
    numbers: pb.GetMeetingResponse
    weights: dict[int, int]
    """By member. Without them, each check-in would unpack the entries of all who are present."""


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
        self._live: dict[str, _Live] = {}  # used only in queries, which run in one thread

    async def check_in(self, command: commands.CheckIn, token: bytes, timeout_s: float) -> Outcome:
        """Check the bearer of a token in or out."""
        bearer = self._bearer(token)
        if bearer is None or await erased_among(self._replica, [bearer], timeout_s):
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
        if self._replica.status.configuration.format < DataFormat.V5:
            raise NotCommitted(NEEDS_FORMAT_5)
        return await self._replica.propose(commands.Command(check_in=command), timeout_s)

    async def mine(self, name: str, token: bytes, timeout_s: float) -> pb.MyMeeting:
        """Return a voter's part in a meeting, by a linearizable read."""
        bearer = self._bearer(token)
        if bearer is None:
            raise invalid_token()

        def query(state: Elections, meeting: Meeting) -> tuple[pb.MyMeeting, Stage] | None:
            if audience.is_hidden_from(state, name, bearer):
                raise not_found(UNKNOWN)
            return part_of(state, meeting, bearer)

        found = await self._query(name, INSIDER, query, timeout_s)
        if found is None:
            raise invalid_token()
        return self._with_token(*found, token)

    async def mine_after_write(self, name: str, token: bytes) -> pb.MyMeeting | None:
        """Like `mine`, from the local state, which has applied the voter's own check-in."""
        bearer = self._tokens.bearer(token, self._clock_us())

        def query(state: Elections) -> tuple[pb.MyMeeting, Stage] | None:
            meeting = state.meetings.get(name)
            if meeting is None or bearer is None or audience.is_hidden_from(state, name, bearer):
                return None
            return part_of(state, meeting, bearer)

        found = await self._replica.read(query)
        return None if found is None else self._with_token(*found, token)

    async def meeting(
        self, name: str, timeout_s: float, reader: Reader, *, numbers: bool
    ) -> pb.GetMeetingResponse:
        """Return a meeting."""

        def query(state: Elections, meeting: Meeting) -> pb.GetMeetingResponse:
            live = self._attendance(state, meeting)
            current = meeting.current
            answer = pb.GetMeetingResponse(
                terms=meeting.terms.written,
                state=pb.MeetingState.ValueType(meeting.stage),
                revision=meeting.attendance.revision,
                presence=live.presence,
                votes=[vote_message(state, vote) for vote in meeting.votes if vote.has_questions],
                without_vote={
                    place: vote_message(state, item)
                    for place, item in enumerate(meeting.votes, 1)
                    if not item.has_questions
                },
                current="" if current is None else current.name,
                members_only=meeting.access.members_only,
                shown=meeting.shown,
            )
            if meeting.began_us:
                answer.begin_time.FromMicroseconds(meeting.began_us)
            if meeting.ended_us:
                answer.end_time.FromMicroseconds(meeting.ended_us)
            if numbers:
                answer.MergeFrom(live.numbers)
                answer.entitled = b"" if current is None else current.entitled
                if (election := state.elections.get(answer.current)) is not None:
                    answer.on_paper.extend(sorted(election.marks))
            return answer

        return await self._query(name, reader, query, timeout_s)

    async def meetings(
        self, after: str, size: int, timeout_s: float, reader: Reader, token: bytes
    ) -> Page[pb.MeetingSummary]:
        """Return a page of the meetings that a reader may see, or the bearer of a `token`."""
        bearer = self._bearer(token) if token else None

        def is_shown(state: Elections, meeting: Meeting) -> bool:
            if bearer is None:
                return reader.may_read(state, meeting.name)
            if bearer.electorate:
                return meeting.electorate_id == bearer.electorate
            return not audience.is_hidden_from(state, meeting.name, bearer)

        def query(state: Elections) -> Page[pb.MeetingSummary]:
            if token and (bearer is None or state.login(bearer.message) is None):
                raise invalid_token()
            listed = (
                _summary(it) for it in state.meetings.by_name.after(after) if is_shown(state, it)
            )
            return paginate(((each.name, each, each.ByteSize() + 4) for each in listed), size)

        return await self._replica.read_latest(query, timeout_s)

    async def entitled(
        self, request: pb.GetEntitledRequest, timeout_s: float, reader: Reader
    ) -> pb.GetEntitledResponse:
        """Return a vote's entitled set, and what else an opening needs."""

        def query(state: Elections, meeting: Meeting) -> pb.GetEntitledResponse:
            vote = meeting.vote(request.vote)
            if vote is None:
                raise Refusal(grpc.StatusCode.NOT_FOUND, "the meeting has no vote of that name")
            if vote.is_deleted:
                raise election_deleted(grpc.StatusCode.NOT_FOUND)
            entitled = vote.entitled
            if request.current or not entitled:
                revision = None
                if request.current and request.HasField("attendance_time"):
                    time = request.attendance_time  # its methods reject a time out of range
                    revision = meeting.attendance.revision_at(
                        time.seconds * 1_000_000 + time.nanos // 1000
                    )
                excluded = VoteDraft.read(vote.draft).excluded
                entitled = entitled_set(state, meeting, excluded, revision).written
            terms = meeting.terms.written
            return pb.GetEntitledResponse(entitled=entitled, terms=terms, draft=vote.draft)

        answer = await self._query(request.meeting, reader, query, timeout_s)
        answer.cluster_time.FromMicroseconds(self._clock_us())
        return answer

    async def events(
        self, name: str, start: int, size: int, timeout_s: float
    ) -> tuple[Sequence[Event], int]:
        """Return a page of the journal, and the start of the next page or 0."""

        def query(_: Elections, meeting: Meeting) -> tuple[Sequence[Event], int]:
            journal = meeting.attendance.journal
            end = start + size
            return journal[start:end], end if end < len(journal) else 0

        return await self._query(name, INSIDER, query, timeout_s)

    async def roll_call(
        self, name: str, after: int, size: int, timeout_s: float
    ) -> tuple[Sequence[pb.RollCallVote], int]:
        """Return a page of a roll call, and its last member, or 0 if no page follows."""
        found = await self._replica.read_latest(lambda s: roll_call_of(s, name), timeout_s)
        members = list(islice(found.answers.keys_after(roll_call_key(after)), size + 1))
        votes = map(found.vote_of, map(int, members[:size]))
        page = fit_page(votes, limits.MAX_PAGE_BYTES, lambda each: each.ByteSize() + 4)
        return page, page[-1].member if len(page) < len(members) else 0

    async def check_proxy(
        self, request: pb.CheckProxyRequest, timeout_s: float
    ) -> tuple[Outcome, pb.CheckProxyResponse]:
        """Return whether a proxy could be given, and what its card needs."""

        def query(state: Elections) -> tuple[Outcome, pb.CheckProxyResponse]:
            meeting = state.meetings.get(request.meeting)
            holder = request.holder
            if meeting is None:
                return Outcome.MEETING_NOT_FOUND, pb.CheckProxyResponse()
            outcome = check_proxy(state, meeting, request.member, holder)
            answer = pb.CheckProxyResponse(
                meeting_id=meeting.terms.meeting_id,
                weight=member_weight(state, meeting, request.member),
                electorate=meeting.electorate_id,
            )
            voters = state.roll_of(meeting.electorate_id).voters
            if (voter := voters.voter(holder)) is not None:
                answer.holder_name = voter.name
                answer.holder_key = voter.public_key
            given = meeting.attendance.proxies.get(request.member)
            if outcome is Outcome.PROXY_EXISTS and given is not None and given.holder == holder:
                answer.card = given.card
                if (card := voters.voter(given.card)) is not None:
                    answer.card_key = card.public_key
                    answer.card_key_pairs = card.pairs
            return outcome, answer

        return await self._replica.read_latest(query, timeout_s)

    async def _query(
        self, name: str, reader: Reader, query: Callable[[Elections, Meeting], T], timeout_s: float
    ) -> T:
        """Run a linearizable query on a meeting. Raises Refusal if it is unknown or hidden."""

        def find(state: Elections) -> T:
            meeting = state.meetings.get(name) if limits.is_name(name) else None
            if meeting is None or not reader.may_read(state, name):
                raise not_found(UNKNOWN)
            return query(state, meeting)

        return await self._replica.read_latest(find, timeout_s)

    def _attendance(self, state: Elections, meeting: Meeting) -> _Live:
        """Return the live attendance. Every change of the roll replaces `state.version`."""
        versions = state.version, meeting.attendance.revision
        live = self._live.get(meeting.name)
        if live is None or live.versions != versions:
            weights = live.weights if live and live.versions[0] is state.version else {}
            now = entitled_set(state, meeting, weights=weights)
            proxies = (
                pb.Proxy(**of._asdict()) for of in sorted(meeting.attendance.proxies.values())
            )
            others = meeting.attendance.present.difference(now.present)
            guests = (number for number in others if is_guest(state, meeting, number))
            present = sorted((*now.present, *guests))
            numbers = pb.GetMeetingResponse(present=present, proxies=proxies)
            if len(self._live) >= MAX_CACHED_MEETINGS:
                self._live.clear()
            live = _Live(versions, _written(now.presence), numbers, weights)
            self._live[meeting.name] = live
        return live

    def _bearer(self, token: bytes) -> Bearer | None:
        self._check_clock()
        return self._tokens.bearer(token, self._clock_us())

    def _with_token(self, mine: pb.MyMeeting, stage: Stage, token: bytes) -> pb.MyMeeting:
        if mine.is_member and stage is not Stage.ENDED:
            mine.token, expiry_us = self._tokens.for_meeting(token)
            mine.token_expire_time.FromMicroseconds(expiry_us)
        return mine


class _RollCall(NamedTuple):
    """A frozen roll call. `on_paper` has the members whose ballots are marked."""

    questions: Sequence[Question]
    answers: SortedView[bytes]
    on_paper: frozenset[int]

    def vote_of(self, member: int) -> pb.RollCallVote:
        packed = AnswerState.FromString(self.answers[roll_call_key(member)]).packed
        vote = [
            SPOILT if answer == SPOILT_PACKED else unpack(question, answer)
            for question, answer in zip(self.questions, packed, strict=True)
        ]
        return pb.RollCallVote(member=member, vote=to_json(vote), on_paper=member in self.on_paper)


def roll_call_of(state: Elections, name: str) -> _RollCall:
    """Return a vote's roll call, which is empty until the close. Raises Refusal."""
    if state.meetings.of_vote(name) is None:
        raise Refusal(grpc.StatusCode.NOT_FOUND, "no meeting has a vote of that name")
    election = state.elections.get(name)
    if not holds(election, ContestBox) or not election.box.closed:
        return _RollCall((), SortedView[bytes](), frozenset())
    on_paper = frozenset(mark.member for mark in election.marks.values())
    return _RollCall(election.questions, election.box.roll_call.freeze(), on_paper)


def _written(presence: Presence | None) -> bytes:
    return b"" if presence is None else to_json(presence.as_json())


def _summary(meeting: Meeting) -> pb.MeetingSummary:
    terms = meeting.terms
    state = pb.MeetingState.ValueType(meeting.stage)
    listed = pb.MeetingSummary(
        name=meeting.name, title=terms.title, state=state, groups=terms.groups
    )
    if terms.starts_us:
        listed.start_time.FromMicroseconds(terms.starts_us)
    return listed


def vote_message(state: Elections, vote: Vote) -> pb.MeetingVote:
    """Return an item of the agenda as the API shows it."""
    shown = pb.MeetingVote(name=vote.name, draft=vote.draft, presence=_written(vote.presence))
    shown.state = pb.VOTE_STATE_OPENING if vote.turn else pb.VOTE_STATE_PREPARED
    if vote.turn:
        shown.open_time.FromMicroseconds(vote.opened_us)
    if vote.hands_us:
        shown.hands_time.FromMicroseconds(vote.hands_us)
    if (election := state.elections.get(vote.name)) is not None:
        shown.state = _state_of(state, election)
        shown.ballots = election.voted.voters
        shown.deleted = vote.is_deleted
        if (paper := election.paper) is not None:
            shown.takes_paper = True
            shown.awaits_paper = paper.is_awaited
            shown.paper_marks = paper.totals.marks
            shown.paper_ballots = paper.totals.ballots
        if holds(election, SealedBox):
            shown.sealed = election.box.e
        if shown.state in (pb.VOTE_STATE_CLOSED, pb.VOTE_STATE_PUBLISHED):
            shown.close_time.FromMicroseconds(election.end_us)
    return shown


def _state_of(state: Elections, election: Election) -> pb.VoteState.ValueType:
    if election.annulled_because:
        return pb.VOTE_STATE_ANNULLED
    if state.is_closed(election):
        is_published = state.summary_of(election).published
        return pb.VOTE_STATE_PUBLISHED if is_published else pb.VOTE_STATE_CLOSED
    waits = holds(election, SealedBox) and not election.box.is_announced
    return pb.VOTE_STATE_OPENING if waits else pb.VOTE_STATE_OPEN


def part_of(
    state: Elections, meeting: Meeting, bearer: Bearer
) -> tuple[pb.MyMeeting, Stage] | None:
    """Return a voter's part in a meeting and its stage, or None if their token is revoked."""
    if (login := state.login(bearer.message)) is None:
        return None
    of = meeting.electorate_id
    attendance = meeting.attendance
    signed = state.roll_of(of)
    voter = state.entry_for(of, bearer.message)
    mine = pb.MyMeeting(
        name=login.name,
        display_name=login.display_name or login.name,
        read_token=meeting.access.read_token,
    )
    if voter is None:
        mine.needs_other_code = signed.roll.get(login.name) is not None
        return mine, meeting.stage
    voters = signed.voters
    number = voter.number
    mine.number, mine.is_member = number, may_attend(state, meeting, number)
    mine.is_guest = is_guest(state, meeting, number)
    mine.present = mine.is_member and number in attendance.present
    if number in attendance.proxies:
        mine.represented_by = _display_name(voters, attendance.proxies[number].holder)
    for member, _, card in attendance.held.get(number, ()):
        mine.holds.add(member=member, card=card, display_name=_display_name(voters, member))
    if (vote := meeting.current) is not None and not vote.is_deleted:
        mine.vote = vote.name
        election = state.elections.get(vote.name)
        mine.ballots.extend(_ballots(voters, voter, parse_entitled(vote.entitled), election))
    return mine, meeting.stage


def _ballots(
    voters: SignedVoters, voter: Voter, entitled: EntitledSet, election: Election | None
) -> list[pb.MyBallot]:
    """Return a voter's ballots in a vote. Somebody who logs in with a card has that card's."""
    own = [voter.number] if voter.number in entitled.voters else []
    ballots = list[pb.MyBallot]()
    for number in (*own, *(proxy.card for proxy in entitled.cards_of(voter.number))):
        member = entitled.voters[number]
        name = voter.name if number == member else card_name(number)
        on_paper = election is not None and number in election.marks
        ballot = pb.MyBallot(
            member=member,
            card=0 if number == member else number,
            display_name=_display_name(voters, member),
            weight=entitled.weight_of(number),
            voted=election is not None and name in election.participation and not on_paper,
            on_paper=on_paper,
        )
        ballots.append(ballot)
    return ballots


def _display_name(voters: SignedVoters, number: int) -> str:
    voter = voters.voter(number)
    return str(number) if voter is None else voter.display_name or voter.name
