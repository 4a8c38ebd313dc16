"""General meetings: officers' actions, check-ins and queries.

An opened vote is an ordinary election. Cast, close and read it by its name.
"""

import secrets
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache, partial
from itertools import count, islice
from unicodedata import normalize

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.api.base import Listing
from quorate_client.api.roll import RollApi, RollChange
from quorate_client.errors import LocalError, NotDone, NotFound, Unauthenticated, Unknown
from quorate_client.meeting_models import (
    AttendanceEvent,
    AttendanceKind,
    CheckInOutcome,
    CheckInResult,
    HeldProxy,
    Meeting,
    MeetingResult,
    MeetingState,
    MeetingSummary,
    MeetingVote,
    MyBallot,
    MyMeeting,
    OpenResult,
    ProxyResult,
    VoteResult,
    VoteState,
)
from quorate_client.models import ActionOutcome, PutRollBatchOutcome
from quorate_client.tokens import Credential, VoterKey
from quorate_common.data_format import DataFormat
from quorate_counting.answer_words import misplaced
from quorate_counting.definition import MEMBERS
from quorate_counting.rules import Presence
from quorate_proto.signing.codes import (
    RANDOM_BYTES,
    derive_card_code,
    derive_lookup,
    make_code,
    read_code,
)
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import digest, from_json, to_base64, to_json
from quorate_proto.signing.roll import SALT_BYTES, Act, Add, Reissue, hash_name
from quorate_proto.v1 import meeting_pb2 as pb
from quorate_proto.v1.meeting_pb2_grpc import MeetingServiceStub
from quorate_proto.v1.roll_pb2 import VoterDetails
from quorate_record.meetings import (
    MAX_VOTE_US,
    EntitledSet,
    MeetingTerms,
    Proxy,
    VoteDraft,
    card_group,
    card_name,
)
from quorate_record.offline_votes import Hands

MAX_ATTEMPTS = 5  # of an action that another officer's change has outdated
FIRST_CARD = 10**12
"""Cards have 13 digits, one more than the numbers that a roll import gives to people."""

# A meeting is read several times a second, and these parts of it rarely change.
_read_terms = lru_cache(16)(MeetingTerms.read)
_read_draft = lru_cache(256)(VoteDraft.read)
_read_entitled = lru_cache(8)(EntitledSet.read)


def card_details(change: Act, code: str) -> VoterDetails:
    """Return what lets a login find a voting card's new code in its meeting's electorate."""
    version = change.version if isinstance(change, Reissue) else 1
    return VoterDetails(number=change.number, code_lookup=derive_lookup(code), key_pairs=version)


class MeetingsApi(RollApi, AdminApi):
    """Calls about meetings. Members are named by their numbers on the signed roll."""

    # ------------------------------------------------------------------ reading

    async def get_meeting(self, name: str, *, numbers: bool = False) -> Meeting:
        """Return a meeting with its votes and its live attendance. Raises NotFound.

        With `numbers`, it also says who is present, represented and entitled to the current vote.
        """
        answer = await self._read(
            lambda channel: MeetingServiceStub(channel).GetMeeting,
            pb.GetMeetingRequest(name=validation.text(name, "name"), numbers=numbers),
            name,
        )
        try:
            return _meeting(name, answer)
        except ValueError as error:
            raise LocalError(f"{name}: {error}; a newer quorate may know it") from error

    def list_meetings(
        self, *, page_size: int = 100, by: Credential | None = None
    ) -> Listing[MeetingSummary]:
        """Return the meetings, in name order.

        Those for members only are listed for an officer, or for the member `by`.
        """
        size = validation.page_size(page_size)

        async def fetch(token: str) -> tuple[Sequence[MeetingSummary], str]:
            call = self._new_call()
            request = pb.ListMeetingsRequest(page_size=size)
            request.page_token, route = token, self._routes.clients()
            if by is None:
                route, request.include_members_only = self._listing_route()
            else:
                request.token = by if isinstance(by, bytes) else await self._tokens.get(call, by)
            page = await call.run(
                route,
                lambda channel: MeetingServiceStub(channel).ListMeetings,
                request,
                mutates=False,
            )
            return list(map(_summary, page.meetings)), page.next_page_token

        return Listing(fetch)

    async def get_entitled(self, meeting: str, vote: str, *, held_us: int = 0) -> EntitledSet:
        """Return a vote's entitled set; before its opening, as it would be now. Raises NotFound.

        With `held_us`, return it as it would have been with the attendance of that time.
        """
        answer = await self._get_entitled(meeting, vote, current=bool(held_us), held_us=held_us)
        return _read_entitled(answer.entitled)

    def list_roll_call(self, vote: str) -> Listing[pb.RollCallVote]:
        """Return who gave which answer in a roll call that is closed, by member (any officer)."""
        name = validation.text(vote, "vote")

        async def fetch(token: str) -> tuple[Sequence[pb.RollCallVote], str]:
            page = await self._query(
                lambda channel: MeetingServiceStub(channel).ListRollCall,
                pb.ListRollCallRequest(vote=name, page_size=1000, page_token=token),
                as_officer=True,
            )
            return page.votes, page.next_page_token

        return Listing(fetch)

    def list_attendance(self, meeting: str, *, page_size: int = 1000) -> Listing[AttendanceEvent]:
        """Return every arrival, departure and change of a proxy, oldest first (any officer)."""
        name = validation.text(meeting, "meeting")
        size = validation.page_size(page_size)

        async def fetch(token: str) -> tuple[Sequence[AttendanceEvent], str]:
            page = await self._query(
                lambda channel: MeetingServiceStub(channel).ListAttendance,
                pb.ListAttendanceRequest(meeting=name, page_size=size, page_token=token),
                as_officer=True,
            )
            return list(map(_event, page.events)), page.next_page_token

        return Listing(fetch)

    # ------------------------------------------------------------------ members

    async def my_meeting(self, meeting: str, by: Credential) -> MyMeeting:
        """Return a voter's attendance, proxies and ballots. Raises NotFound and Unauthenticated."""
        name = validation.text(meeting, "meeting")
        call = self._new_call()

        async def send(token: bytes) -> pb.GetMyMeetingResponse | Unauthenticated:
            try:
                return await call.run(
                    self._routes.clients(),
                    lambda channel: MeetingServiceStub(channel).GetMyMeeting,
                    pb.GetMyMeetingRequest(meeting=name, token=token),
                    mutates=False,
                )
            except Unauthenticated as refusal:
                return refusal

        answer = await self._tokens.send_as(
            by, call, send, lambda answer: isinstance(answer, Unauthenticated)
        )
        if isinstance(answer, Unauthenticated):
            raise answer
        return _mine(answer.mine)

    async def check_in(
        self,
        meeting: str,
        by: Credential,
        *,
        present: bool = True,
        request_id: bytes | None = None,
    ) -> CheckInResult:
        """Check a member in with their own login, or out. Arriving takes their proxy back."""
        outcome, answer = await self._send_as(
            by,
            self._new_call(request_id),
            lambda channel: MeetingServiceStub(channel).CheckIn,
            pb.CheckInRequest(
                meeting=validation.text(meeting, "meeting"),
                present=validation.flag(present, "present"),
            ),
            CheckInOutcome,
        )
        return CheckInResult(outcome, _mine(answer.mine) if answer.HasField("mine") else None)

    async def set_attendance(
        self, meeting: str, number: int, *, present: bool = True, request_id: bytes | None = None
    ) -> CheckInResult:
        """Check a member in or out at the door (registrar)."""
        outcome, _ = await self._send_as_registrar(
            self._new_call(request_id),
            lambda channel: MeetingServiceStub(channel).SetAttendance,
            pb.SetAttendanceRequest(
                meeting=validation.text(meeting, "meeting"),
                member=number,
                present=validation.flag(present, "present"),
            ),
            CheckInOutcome,
        )
        return CheckInResult(outcome)

    # ------------------------------------------------------------------ the meeting

    async def put_meeting(
        self, name: str, terms: MeetingTerms, *, replaces: bytes = b"", act_id: bytes | None = None
    ) -> MeetingResult:
        """Create a meeting, or replace the terms whose `digest` is `replaces` (registrar).

        If the terms have an electorate, `change_electorate` writes its members.
        """
        if terms.needs_format_6:  # an older node would call them invalid
            await self._check_format(DataFormat.V6)
        fields = {
            "name": validation.text(name, "name"),
            "replaces": to_base64(replaces),
            "terms": to_base64(terms.digest),
        }
        is_hidden = terms.audience == MEMBERS  # the nodes keep the meeting's first token
        read_token = secrets.token_bytes(READ_TOKEN_BYTES) if is_hidden else b""
        return await self._act("meeting", fields, act_id, terms.written, read_token)

    async def delete_meeting(self, name: str) -> MeetingResult:
        """Delete a meeting in which no vote has opened (registrar)."""
        if (found := await self._find_meeting(name)) is None:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        fields = {"name": name, "replaces": to_base64(found.terms.digest), "terms": ""}
        return await self._act("meeting", fields)

    async def begin_meeting(self, name: str, *, act_id: bytes | None = None) -> MeetingResult:
        """Let members check in, and votes open (registrar)."""
        return await self._act_on_meeting("meeting-begin", name, act_id)

    async def end_meeting(self, name: str, *, act_id: bytes | None = None) -> MeetingResult:
        """End a meeting for good, once no vote is open (registrar)."""
        return await self._act_on_meeting("meeting-end", name, act_id)

    # ------------------------------------------------------------------ votes

    async def put_vote(  # noqa: PLR0913 - a vote and its place
        self,
        meeting: str,
        draft: VoteDraft,
        *,
        name: str = "",
        replaces: bytes = b"",
        position: int = 0,
        act_id: bytes | None = None,
    ) -> VoteResult:
        """Prepare a vote, or reword the one whose draft has the `digest` `replaces` (registrar).

        Without a `name`, it is called MEETING-1, MEETING-2 and so on. `position` is its place on
        the agenda, from 1. With 0, a new vote comes last and a reworded one stays.
        """
        validation.answer_order(draft.questions)
        if (found := await self._find_meeting(meeting, act_id)) is None:
            return VoteResult(ActionOutcome.MEETING_NOT_FOUND)
        if draft.needs_format_6:  # an older node would call the draft invalid
            await self._check_format(DataFormat.V6)
        if not draft.questions:
            await self._check_format(DataFormat.V7)
        written = normalize("NFC", draft.written.decode()).encode()  # as a sealed record needs it
        fields = _naming(meeting, found.terms.meeting_id) | {
            "draft": to_base64(digest(written)),
            "position": position,
            "replaces": to_base64(replaces),
        }
        numbered = (f"{meeting}-{number}" for number in count(len(found.agenda) + 1))
        free = (each for each in numbered if found.item(each) is None)
        for vote in [name] if name else islice(free, MAX_ATTEMPTS):
            result = await self._act("meeting-vote", fields | {"vote": vote}, act_id, written)
            if not name and result.outcome is ActionOutcome.ID_TAKEN:  # by an earlier attempt?
                same = [each for each in found.agenda if each.draft.written == written]
                if same:
                    return VoteResult(ActionOutcome.DONE, name=same[-1].name)
            if result.outcome is not ActionOutcome.NAME_TAKEN:
                return VoteResult(result.outcome, warnings=result.warnings, name=vote)
        return VoteResult(ActionOutcome.NAME_TAKEN, name=name)

    async def delete_vote(self, meeting: str, name: str) -> MeetingResult:
        """Delete a vote that has not opened (registrar)."""
        if (found := await self._find_meeting(meeting)) is None:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        if (vote := found.item(name)) is None:
            return MeetingResult(ActionOutcome.DRAFT_NOT_FOUND)
        fields = {"draft": "", "position": 0, "replaces": to_base64(vote.draft.digest)}
        named = _naming(meeting, found.terms.meeting_id)
        return await self._act("meeting-vote", named | fields | {"vote": name})

    async def open_vote(self, meeting: str, name: str, *, draft: bytes = b"") -> OpenResult:
        """Fix who is entitled to a vote, and open it (registrar).

        `draft` is the digest of the wording that the chair has seen. A secret vote is only OPENING
        afterwards, until its sealed election is announced. It is safe to repeat: the outcome is
        VOTE_OPENED if this or another officer has opened it.
        """
        return await self._fix_entitled("meeting-open", meeting, name, draft, _opening)

    async def show_vote(self, meeting: str, name: str) -> MeetingResult:
        """Put an unopened vote on the projector and the phones, or none with "" (registrar)."""
        await self._check_format(DataFormat.V6)
        return await self._act_on_meeting("meeting-show", meeting, None, vote=name)

    async def enter_hands(
        self, meeting: str, name: str, hands: Hands, *, held_us: int = 0, draft: bytes = b""
    ) -> OpenResult:
        """Enter the show of hands of an unopened vote, which closes it too (registrar).

        With `held_us`, the attendance of that time counts. The rest is as in `open_vote`.
        """
        await self._check_format(DataFormat.V6)
        fields = partial(_show_of_hands, hands, held_us)
        return await self._fix_entitled("meeting-hands", meeting, name, draft, fields, held_us)

    async def record_shown_code(self, meeting: str, member: int) -> MeetingResult:
        """Note in the audit log that the door shows this number's code (registrar)."""
        await self._check_format(DataFormat.V6)
        return await self._act_on_meeting("meeting-code", meeting, None, member=member)

    # ------------------------------------------------------------------ proxies

    async def give_proxy(
        self, meeting: str, member: int, holder: int, *, holder_code: str = ""
    ) -> ProxyResult:
        """Record a member's proxy, and add its voting card to the electorate or roll (registrar).

        The card's code is derived from `holder_code`, if that is the holder's current code, so that
        their phone can cast the card's secret ballots. It is safe to repeat. A repeat gives the
        card new keys if they do not derive from that code, as after the holder's letter was
        replaced. That may raise NotDone during a vote.
        """
        check = await self._new_call().run(
            self._routes.officers("registrar"),
            lambda channel: MeetingServiceStub(channel).CheckProxy,
            pb.CheckProxyRequest(
                meeting=validation.text(meeting, "meeting"), member=member, holder=holder
            ),
            mutates=False,
        )
        if not check.card and check.outcome != ActionOutcome.DONE:
            return ProxyResult(ActionOutcome(check.outcome))
        cluster = (await self.get_roll_head()).cluster
        derived = bool(holder_code) and (
            VoterKey.from_code(check.holder_name, holder_code, cluster).public_bytes
            == check.holder_key
        )
        card = check.card or FIRST_CARD + secrets.randbelow(9 * FIRST_CARD)
        code = derive_card_code(read_code(holder_code), card) if derived else ""
        if check.card:
            if code:
                await self._renew_card(
                    VoterKey.from_code(card_name(card), code, cluster), code, check
                )
            return ProxyResult(ActionOutcome.DONE, card=card, code=code, derived=derived)
        code = code or make_code(secrets.token_bytes(RANDOM_BYTES))
        await self._add_card(VoterKey.from_code(card_name(card), code, cluster), code, card, check)
        fields = {"card": card, "holder": holder, "member": member}
        result = await self._act("meeting-proxy", _naming(meeting, check.meeting_id) | fields)
        if not result:
            return ProxyResult(result.outcome)
        return ProxyResult(result.outcome, card=card, code=code, derived=derived)

    async def revoke_proxy(self, meeting: str, member: int) -> MeetingResult:
        """End a member's proxy (registrar). Its holder keeps the ballot of an open vote."""
        try:
            found = await self.get_meeting(meeting, numbers=True)
        except NotFound:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        card = next((each.card for each in found.proxies if each.member == member), None)
        if card is None:
            return MeetingResult(ActionOutcome.PROXY_NOT_FOUND)
        named = _naming(meeting, found.terms.meeting_id)
        return await self._act("meeting-revoke", named | {"card": card, "member": member})

    async def _add_card(
        self, keys: VoterKey, code: str, card: int, check: pb.CheckProxyResponse
    ) -> None:
        name = hash_name(keys.name, card, bytes(SALT_BYTES))  # a card's name is no secret
        entry = Add(card, card_group(check.meeting_id), check.weight, *keys.public_pair, name)
        await self._put_card(check.electorate, RollChange(entry, keys.name), code)

    async def _renew_card(self, keys: VoterKey, code: str, check: pb.CheckProxyResponse) -> None:
        if keys.public_bytes != check.card_key:
            renewal = Reissue(check.card, check.card_key_pairs + 1, *keys.public_pair)
            await self._put_card(check.electorate, RollChange(renewal, keys.name), code)

    async def _put_card(self, electorate: bytes, change: RollChange, code: str) -> None:
        details = card_details(change.act, code) if electorate else None
        outcome = (await self._change(electorate, [(change, details)], None)).outcome
        if outcome in (PutRollBatchOutcome.ROLL_FROZEN, PutRollBatchOutcome.HAS_CAST):
            raise NotDone("a voting card cannot get new keys during this vote; try after it")
        if outcome is not PutRollBatchOutcome.DONE:
            raise NotDone(f"the voting card was not written ({outcome}); try again")

    # ------------------------------------------------------------------ helpers

    async def _fix_entitled(  # noqa: PLR0913, PLR0917 - an action, its vote, and its own fields
        self,
        what: str,
        meeting: str,
        name: str,
        draft: bytes,
        own_fields: Callable[[pb.GetEntitledResponse], dict[str, object]],
        held_us: int = 0,
    ) -> OpenResult:
        """Submit an action that commits to a vote's entitled set. Start again if that changes."""
        for _ in range(MAX_ATTEMPTS):
            try:
                now = await self._get_entitled(meeting, name, current=True, held_us=held_us)
            except NotFound:
                if await self._find_meeting(meeting) is None:
                    return OpenResult(ActionOutcome.MEETING_NOT_FOUND)
                return OpenResult(ActionOutcome.DRAFT_NOT_FOUND)
            await self._check_older_vote(meeting, name, now.draft)
            entitled = _read_entitled(now.entitled)
            fields = _naming(meeting, entitled.meeting_id) | own_fields(now)
            fields |= {"entitled": to_base64(entitled.digest), "revision": entitled.revision}
            fields |= {"draft": to_base64(draft or digest(now.draft)), "vote": name}
            result = await self._act(what, fields)
            if result.outcome is not ActionOutcome.ATTENDANCE_DIFFERS:
                return OpenResult(
                    result.outcome,
                    refused_because=result.refused_because,
                    entitled=entitled if result else None,
                )
        return OpenResult(ActionOutcome.ATTENDANCE_DIFFERS)

    async def _check_older_vote(self, meeting: str, name: str, draft: bytes) -> None:
        """Raise LocalError for a vote that an older release prepared with misplaced answers."""
        questions = VoteDraft.read(draft).questions if draft else ()
        if not any(map(misplaced, questions)):
            return
        vote = (await self.get_meeting(meeting)).item(name)
        if vote is not None and vote.state == VoteState.PREPARED:  # one that has opened goes on
            validation.answer_order(questions)

    async def _get_entitled(
        self, meeting: str, vote: str, *, current: bool, held_us: int = 0
    ) -> pb.GetEntitledResponse:
        request = pb.GetEntitledRequest(
            meeting=validation.text(meeting, "meeting"),
            vote=validation.text(vote, "vote"),
            current=current,
        )
        if held_us:
            request.attendance_time.FromMicroseconds(held_us)
        return await self._read(
            lambda channel: MeetingServiceStub(channel).GetEntitled,
            request,
            meeting,
            as_officer=self._is_reading_officer(),
        )

    async def _find_meeting(self, name: str, act_id: bytes | None = None) -> Meeting | None:
        """Read the meeting before an action, which may be a repeat if it has an `act_id`."""
        try:
            return await self.get_meeting(name)
        except NotFound:
            return None
        except NotDone as error:
            if act_id is None:
                raise
            raise Unknown(f"{error}; an earlier attempt may have been applied", act_id) from error

    async def _act_on_meeting(
        self, what: str, name: str, act_id: bytes | None, **fields: object
    ) -> MeetingResult:
        if (found := await self._find_meeting(name, act_id)) is None:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        return await self._act(what, _naming(name, found.terms.meeting_id) | fields, act_id)

    async def _act(
        self,
        what: str,
        fields: Mapping[str, object],
        act_id: bytes | None = None,
        attachment: bytes = b"",
        read_token: bytes = b"",
    ) -> MeetingResult:
        async with self._needing_format_5():
            result = await self.submit_action(
                what, fields, attachment=attachment, act_id=act_id, read_token=read_token
            )
        return MeetingResult(
            result.outcome, warnings=result.warnings, refused_because=result.refused_because
        )


def _naming(name: str, meeting_id: bytes) -> dict[str, object]:
    """Return the fields by which an action names its meeting."""
    return {"meeting": to_base64(meeting_id), "name": name}


def _opening(now: pb.GetEntitledResponse) -> dict[str, object]:
    """Return the fields by which an opening commits to its definition."""
    draft = _read_draft(now.draft)
    ends_us = now.cluster_time.ToMicroseconds() + MAX_VOTE_US
    definition = to_json(draft.definition(_read_terms(now.terms), ends_us).as_json())
    return {"definition": "" if draft.secret else to_base64(digest(definition)), "ends": ends_us}


def _show_of_hands(hands: Hands, held_us: int, now: pb.GetEntitledResponse) -> dict[str, object]:
    """Like `_opening`, for a show of hands."""
    held_us = held_us or now.cluster_time.ToMicroseconds()
    definition = _read_draft(now.draft).definition_by_hands(_read_terms(now.terms), held_us)
    named = to_base64(digest(to_json(definition.as_json())))
    return {"definition": named, "hands": hands.as_json(), "held": held_us}


def _meeting(name: str, answer: pb.GetMeetingResponse) -> Meeting:
    votes = tuple(map(_vote, answer.votes))
    return Meeting(
        name=name,
        terms=_read_terms(answer.terms),
        state=MeetingState(answer.state),
        revision=answer.revision,
        presence=Presence.from_json(from_json(answer.presence)),
        votes=votes,
        current=next((each for each in votes if each.name == answer.current), None),
        began_us=answer.begin_time.ToMicroseconds(),
        ended_us=answer.end_time.ToMicroseconds(),
        present=frozenset(answer.present),
        proxies=tuple(Proxy(each.member, each.holder, each.card) for each in answer.proxies),
        entitled=_read_entitled(answer.entitled) if answer.entitled else None,
        members_only=answer.members_only,
        shown=next((each for each in votes if each.name == answer.shown), None),
        on_paper=frozenset(answer.on_paper),
        without_vote=tuple((at, _vote(it)) for at, it in sorted(answer.without_vote.items())),
    )


def _vote(vote: pb.MeetingVote) -> MeetingVote:
    return MeetingVote(
        name=vote.name,
        draft=_read_draft(vote.draft),
        state=VoteState(vote.state),
        presence=Presence.from_json(from_json(vote.presence)) if vote.presence else None,
        ballots=vote.ballots,
        opened_us=vote.open_time.ToMicroseconds(),
        closed_us=vote.close_time.ToMicroseconds(),
        sealed=vote.sealed,
        deleted=vote.deleted,
        takes_paper=vote.takes_paper,
        paper_marks=vote.paper_marks,
        paper_ballots=vote.paper_ballots,
        awaits_paper=vote.awaits_paper,
        hands_us=vote.hands_time.ToMicroseconds(),
    )


def _summary(listed: pb.MeetingSummary) -> MeetingSummary:
    state = MeetingState(listed.state)
    starts_us = listed.start_time.ToMicroseconds()
    return MeetingSummary(listed.name, listed.title, state, starts_us, tuple(listed.groups))


def _event(event: pb.AttendanceEvent) -> AttendanceEvent:
    kind = AttendanceKind(event.kind)
    at_us = event.time.ToMicroseconds()
    return AttendanceEvent(kind, event.member, event.holder, event.card, at_us, event.at_door)


def _mine(mine: pb.MyMeeting) -> MyMeeting:
    ends = validation.from_microseconds(mine.token_expire_time.ToMicroseconds())
    return MyMeeting(
        number=mine.number,
        name=mine.name,
        display_name=mine.display_name,
        is_member=mine.is_member,
        present=mine.present,
        represented_by=mine.represented_by,
        holds=tuple(HeldProxy(each.member, each.card, each.display_name) for each in mine.holds),
        vote=mine.vote,
        ballots=tuple(
            MyBallot(
                each.member, each.card, each.display_name, each.weight, each.voted, each.on_paper
            )
            for each in mine.ballots
        ),
        token=mine.token,
        token_ends=ends if mine.token else None,
        read_token=mine.read_token,
        needs_other_code=mine.needs_other_code,
        is_guest=mine.is_guest,
    )
