"""General meetings: officers' actions, check-ins and queries.

A meeting has terms, which are its rules, and an agenda of votes. Each vote begins as a draft with
its wording. An opened vote is an ordinary election. Cast, close and read it by its name. Opening it
fixes its entitled set: the members and proxies who may vote in it.

A proxy's holder casts the absent member's ballot with a voting card. That is an entry of its own on
the roll or in the meeting's electorate, with its own keys. An electorate is a list of voters for
one meeting alone. `member`, `holder` and `card` are the numbers of such entries.

Documents such as terms and drafts have `written`, their canonical JSON, and `digest`, its hash. An
action names a document by that hash. `docs/internals/meetings.md` has the design.
"""

import secrets
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import lru_cache, partial
from itertools import count, islice
from unicodedata import normalize

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.api.base import Listing
from quorate_client.api.roll import RollApi, RollChange
from quorate_client.errors import LocalError, NotDone, NotFound, Unknown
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
from quorate_client.padding import padded_length
from quorate_client.tokens import Credential, VoterKey
from quorate_client.validation import MAX_PAGE_SIZE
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
from quorate_proto.v1.attachment_pb2 import ListDocumentsResponse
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

MAX_ATTEMPTS = 5  # how often an action is tried if other officers' changes outdate it
FIRST_CARD = 10**12
"""Cards have 13 digits, one more than the numbers that a roll import gives to people."""

# A meeting is read several times a second, and these parts of it rarely change.
_read_terms = lru_cache(16)(MeetingTerms.read)
_read_draft = lru_cache(256)(VoteDraft.read)
_read_entitled = lru_cache(8)(EntitledSet.read)


def card_details(change: Act, code: str) -> VoterDetails:
    """Return the details with which a login finds a voting card by its new code."""
    version = change.version if isinstance(change, Reissue) else 1
    return VoterDetails(number=change.number, code_lookup=derive_lookup(code), key_pairs=version)


class MeetingsApi(RollApi, AdminApi):
    """Calls about meetings. Members are named by their numbers on the signed roll."""

    # ------------------------------------------------------------------ reading

    async def get_meeting(self, name: str, *, numbers: bool = False) -> Meeting:
        """Return a meeting with its votes and its live attendance. Raises NotFound.

        With `numbers`, it also says who is present, represented and entitled to the current vote.
        """
        response = await self._read(
            lambda channel: MeetingServiceStub(channel).GetMeeting,
            pb.GetMeetingRequest(name=validation.text(name, "name"), numbers=numbers),
            name,
        )
        try:
            return _parse_meeting(name, response)
        except ValueError as error:
            raise LocalError(f"{name}: {error}; a newer quorate may know it") from error

    def list_meetings(
        self, *, page_size: int = 100, by: Credential | None = None
    ) -> Listing[MeetingSummary]:
        """Return the meetings, in name order.

        Meetings for members only are listed for an officer, or for the member `by`.
        """
        page_size = validation.page_size(page_size)

        async def fetch(page_token: str) -> tuple[Sequence[MeetingSummary], str]:
            call = self._new_call()
            request = pb.ListMeetingsRequest(page_size=page_size, page_token=page_token)
            route = self._routes.clients()
            if by is None:
                route, is_officer = self._listing_route()
                request.include_members_only = is_officer
            else:
                request.token = await self._get_token(call, by)
            page = await call.run(
                route,
                lambda channel: MeetingServiceStub(channel).ListMeetings,
                request,
                mutates=False,
            )
            return [_parse_summary(meeting) for meeting in page.meetings], page.next_page_token

        return Listing(fetch)

    async def get_entitled(self, meeting: str, vote: str, *, held_us: int = 0) -> EntitledSet:
        """Return the members and proxies that may vote in a vote. Raises NotFound.

        Before the vote has opened, the set is based on the present attendance. With `held_us`, it
        is based on the attendance at that time, in microseconds since 1970.
        """
        response = await self._get_entitled(meeting, vote, current=bool(held_us), held_us=held_us)
        return _read_entitled(response.entitled)

    def list_roll_call(self, vote: str) -> Listing[pb.RollCallVote]:
        """Return each member's answer in a roll call that has closed (any officer)."""
        name = validation.text(vote, "vote")

        async def fetch(page_token: str) -> tuple[Sequence[pb.RollCallVote], str]:
            page = await self._query(
                lambda channel: MeetingServiceStub(channel).ListRollCall,
                pb.ListRollCallRequest(vote=name, page_size=MAX_PAGE_SIZE, page_token=page_token),
                as_officer=True,
            )
            return page.votes, page.next_page_token

        return Listing(fetch)

    def list_attendance(self, meeting: str, *, page_size: int = 1000) -> Listing[AttendanceEvent]:
        """Return every arrival, departure and change of a proxy, oldest first (any officer)."""
        name = validation.text(meeting, "meeting")
        page_size = validation.page_size(page_size)

        async def fetch(page_token: str) -> tuple[Sequence[AttendanceEvent], str]:
            page = await self._query(
                lambda channel: MeetingServiceStub(channel).ListAttendance,
                pb.ListAttendanceRequest(meeting=name, page_size=page_size, page_token=page_token),
                as_officer=True,
            )
            return [_parse_event(event) for event in page.events], page.next_page_token

        return Listing(fetch)

    # ------------------------------------------------------------------ members

    async def my_meeting(self, meeting: str, by: Credential) -> MyMeeting:
        """Return a voter's attendance, proxies and ballots. Raises NotFound and Unauthenticated."""
        name = validation.text(meeting, "meeting")
        response = await self._query_as(
            by,
            self._new_call(),
            lambda channel: MeetingServiceStub(channel).GetMyMeeting,
            pb.GetMyMeetingRequest(meeting=name),
        )
        return _parse_my_meeting(response.mine)

    async def check_in(
        self,
        meeting: str,
        by: Credential,
        *,
        present: bool = True,
        request_id: bytes | None = None,
    ) -> CheckInResult:
        """Check a member in or out with their own login. Checking in ends a proxy they gave."""
        outcome, response = await self._send_as(
            by,
            self._new_call(request_id),
            lambda channel: MeetingServiceStub(channel).CheckIn,
            pb.CheckInRequest(
                meeting=validation.text(meeting, "meeting"),
                present=validation.flag(present, "present"),
            ),
            CheckInOutcome,
        )
        mine = _parse_my_meeting(response.mine) if response.HasField("mine") else None
        return CheckInResult(outcome, mine)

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
        fields = {
            "name": validation.text(name, "name"),
            "replaces": to_base64(replaces),
            "terms": to_base64(terms.digest),
        }
        # The nodes keep the first read token that they get for a meeting, and ignore later ones.
        is_members_only = terms.audience == MEMBERS
        read_token = secrets.token_bytes(READ_TOKEN_BYTES) if is_members_only else b""
        return await self._act("meeting", fields, act_id, terms.written, read_token)

    async def delete_meeting(self, name: str) -> MeetingResult:
        """Delete a meeting in which no vote has opened (registrar)."""
        meeting = await self._find_meeting(name)
        if meeting is None:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        # Replacing the terms by none deletes the meeting.
        fields = {"name": name, "replaces": to_base64(meeting.terms.digest), "terms": ""}
        return await self._act("meeting", fields)

    async def begin_meeting(self, name: str, *, act_id: bytes | None = None) -> MeetingResult:
        """Begin a meeting, so that members can check in and votes can open (registrar)."""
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
        answers_checked: bool = False,
    ) -> VoteResult:
        """Prepare a vote, or reword the one whose draft has the `digest` `replaces` (registrar).

        Without a `name`, it is called MEETING-1, MEETING-2 and so on. `position` is its place on
        the agenda, from 1. With 0, a new vote comes last and a reworded one stays.
        `answers_checked` is as in `put_draft`.
        """
        _check_draft(draft)
        stored_meeting = await self._find_meeting(meeting, act_id)
        if stored_meeting is None:
            return VoteResult(ActionOutcome.MEETING_NOT_FOUND)
        if draft.needs_format_10:
            await self._check_format_10()

        # The record of a sealed election needs its texts in NFC.
        encoded_draft = normalize("NFC", draft.written.decode()).encode()
        fields = {
            **_meeting_fields(meeting, stored_meeting.terms.meeting_id),
            "draft": to_base64(digest(encoded_draft)),
            "position": position,
            "replaces": to_base64(replaces),
        }
        # A generated name may turn out to be taken, by an election or another officer's vote.
        vote_names = [name] if name else islice(_generate_vote_names(stored_meeting), MAX_ATTEMPTS)
        for vote_name in vote_names:
            fields["vote"] = vote_name
            result = await self._act("meeting-vote", fields, act_id, encoded_draft)
            if not name and result.outcome is ActionOutcome.ID_TAKEN:
                # An earlier attempt may have added the vote, under the name that was free then.
                for item in reversed(stored_meeting.agenda):
                    if item.draft.written == encoded_draft:
                        return VoteResult(ActionOutcome.DONE, name=item.name)
            if result.outcome is not ActionOutcome.NAME_TAKEN:
                unsure = () if answers_checked else validation.answer_warnings(draft.questions)
                warnings = (*result.warnings, *unsure)
                return VoteResult(result.outcome, warnings=warnings, name=vote_name)
        return VoteResult(ActionOutcome.NAME_TAKEN, name=name)

    async def delete_vote(self, meeting: str, name: str) -> MeetingResult:
        """Delete a vote that has not opened (registrar)."""
        stored_meeting = await self._find_meeting(meeting)
        if stored_meeting is None:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        vote = stored_meeting.item(name)
        if vote is None:
            return MeetingResult(ActionOutcome.DRAFT_NOT_FOUND)
        fields = {
            **_meeting_fields(meeting, stored_meeting.terms.meeting_id),
            "draft": "",  # replacing the draft by none deletes the vote
            "position": 0,
            "replaces": to_base64(vote.draft.digest),
            "vote": name,
        }
        return await self._act("meeting-vote", fields)

    async def open_vote(self, meeting: str, name: str, *, draft: bytes = b"") -> OpenResult:
        """Fix who is entitled to a vote, and open it (registrar).

        `draft` is the digest of the wording that the chair has seen. A secret vote is only OPENING
        afterwards, until its sealed election is announced. It is safe to repeat: the outcome is
        VOTE_OPENED if this or another officer has opened it.
        """
        return await self._fix_entitled("meeting-open", meeting, name, draft, _opening_fields)

    async def show_vote(self, meeting: str, name: str) -> MeetingResult:
        """Show an unopened vote on the projector and the phones, or none with "" (registrar)."""
        return await self._act_on_meeting("meeting-show", meeting, None, vote=name)

    async def enter_hands(
        self, meeting: str, name: str, hands: Hands, *, held_us: int = 0, draft: bytes = b""
    ) -> OpenResult:
        """Enter the show of hands of an unopened vote, which closes it too (registrar).

        With `held_us`, the attendance at that time counts. `draft` is as in `open_vote`.
        """
        build_fields = partial(_show_of_hands_fields, hands, held_us)
        return await self._fix_entitled(
            "meeting-hands", meeting, name, draft, build_fields, held_us
        )

    async def record_shown_code(self, meeting: str, member: int) -> MeetingResult:
        """Note in the audit log that this member's code is shown at the door (registrar)."""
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
        # Ask first whether the proxy would be accepted, so that no card is added in vain.
        check = await self._new_call().run(
            self._routes.officers("registrar"),
            lambda channel: MeetingServiceStub(channel).CheckProxy,
            pb.CheckProxyRequest(
                meeting=validation.text(meeting, "meeting"), member=member, holder=holder
            ),
            mutates=False,
        )
        proxy_exists = bool(check.card)
        if not proxy_exists and check.outcome != ActionOutcome.DONE:
            return ProxyResult(ActionOutcome(check.outcome))

        # Derive the card's code from the holder's, if that code yields the holder's current key.
        cluster_id = (await self.get_roll_head()).cluster
        card = check.card or _draw_card_number()
        code = ""
        if holder_code:
            holder_keys = VoterKey.from_code(check.holder_name, holder_code, cluster_id)
            if holder_keys.public_bytes == check.holder_key:
                code = derive_card_code(read_code(holder_code), card)
        is_derived = bool(code)

        if proxy_exists:
            if is_derived:
                card_keys = VoterKey.from_code(card_name(card), code, cluster_id)
                await self._renew_card(card_keys, code, check)
            return ProxyResult(ActionOutcome.DONE, card=card, code=code, derived=is_derived)

        # The card must exist before the action that gives the proxy can name it.
        if not is_derived:
            code = make_code(secrets.token_bytes(RANDOM_BYTES))
        card_keys = VoterKey.from_code(card_name(card), code, cluster_id)
        await self._add_card(card_keys, code, card, check)
        fields = {
            **_meeting_fields(meeting, check.meeting_id),
            "card": card,
            "holder": holder,
            "member": member,
        }
        result = await self._act("meeting-proxy", fields)
        if result.outcome is not ActionOutcome.DONE:
            return ProxyResult(result.outcome)
        return ProxyResult(result.outcome, card=card, code=code, derived=is_derived)

    async def revoke_proxy(self, meeting: str, member: int) -> MeetingResult:
        """End a member's proxy (registrar). Its holder keeps the ballot of an open vote."""
        try:
            stored_meeting = await self.get_meeting(meeting, numbers=True)
        except NotFound:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        proxy = next((proxy for proxy in stored_meeting.proxies if proxy.member == member), None)
        if proxy is None:
            return MeetingResult(ActionOutcome.PROXY_NOT_FOUND)
        fields = {
            **_meeting_fields(meeting, stored_meeting.terms.meeting_id),
            "card": proxy.card,
            "member": member,
        }
        return await self._act("meeting-revoke", fields)

    async def _add_card(
        self, keys: VoterKey, code: str, card: int, check: pb.CheckProxyResponse
    ) -> None:
        """Add a new voting card, with the weight of the member whom it represents."""
        salt = bytes(SALT_BYTES)  # zeros, since a card's name is no secret
        name_hash = hash_name(keys.name, card, salt)
        entry = Add(card, card_group(check.meeting_id), check.weight, *keys.public_pair, name_hash)
        await self._put_card(check.electorate, RollChange(entry, keys.name), code)

    async def _renew_card(self, keys: VoterKey, code: str, check: pb.CheckProxyResponse) -> None:
        """Give an existing voting card these keys, unless it has them."""
        if keys.public_bytes != check.card_key:
            renewal = Reissue(check.card, check.card_key_pairs + 1, *keys.public_pair)
            await self._put_card(check.electorate, RollChange(renewal, keys.name), code)

    async def _put_card(self, electorate: bytes, change: RollChange, code: str) -> None:
        """Submit a card's change to the electorate, or else to the roll. Raises NotDone."""
        details = card_details(change.act, code) if electorate else None
        result = await self._apply_changes(electorate, [(change, details)], progress=None)
        outcome = result.outcome
        if outcome in (PutRollBatchOutcome.ROLL_FROZEN, PutRollBatchOutcome.HAS_CAST):
            raise NotDone("a voting card cannot get new keys during this vote; try after it")
        if outcome is not PutRollBatchOutcome.DONE:
            raise NotDone(f"the voting card was not written ({outcome}); try again")

    # ------------------------------------------------------------------ helpers

    async def _fix_entitled(  # noqa: PLR0913, PLR0917 - an action, its vote, and its own fields
        self,
        action_name: str,
        meeting: str,
        vote: str,
        draft_digest: bytes,
        build_fields: Callable[[pb.GetEntitledResponse], dict[str, object]],
        held_us: int = 0,
    ) -> OpenResult:
        """Submit an action that commits to a vote's entitled set.

        If the attendance changes between reading the set and signing for it, start again.
        `build_fields` returns the fields that only this kind of action has.
        """
        for _ in range(MAX_ATTEMPTS):
            try:
                response = await self._get_entitled(meeting, vote, current=True, held_us=held_us)
            except NotFound:
                if await self._find_meeting(meeting) is None:
                    return OpenResult(ActionOutcome.MEETING_NOT_FOUND)
                return OpenResult(ActionOutcome.DRAFT_NOT_FOUND)
            await self._check_older_vote(meeting, vote, response.draft)

            entitled = _read_entitled(response.entitled)
            fields = {
                **_meeting_fields(meeting, entitled.meeting_id),
                **build_fields(response),
                "draft": to_base64(draft_digest or digest(response.draft)),
                "entitled": to_base64(entitled.digest),
                "revision": entitled.revision,
                "vote": vote,
            }
            result = await self._act(action_name, fields)
            if result.outcome is not ActionOutcome.ATTENDANCE_DIFFERS:
                return OpenResult(
                    result.outcome,
                    refused_because=result.refused_because,
                    entitled=entitled if result.outcome is ActionOutcome.DONE else None,
                )
        return OpenResult(ActionOutcome.ATTENDANCE_DIFFERS)

    async def _check_older_vote(self, meeting: str, name: str, draft: bytes) -> None:
        """Raise LocalError if the draft has the words for yes, no and abstain in the wrong order.

        `put_vote` refuses such a draft, but an older release may have prepared one.
        """
        questions = VoteDraft.read(draft).questions if draft else ()
        if not any(misplaced(question) for question in questions):
            return
        stored_meeting = await self.get_meeting(meeting)
        vote = stored_meeting.item(name)
        if vote is not None and vote.state == VoteState.PREPARED:  # an opened vote may continue
            validation.answer_order(questions)

    async def _get_entitled(
        self, meeting: str, vote: str, *, current: bool, held_us: int = 0
    ) -> pb.GetEntitledResponse:
        """Fetch a vote's entitled set. With `current`, compute it anew even if one is fixed."""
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

    async def _find_meeting(self, name: str, action_id: bytes | None = None) -> Meeting | None:
        """Return the meeting that an action is about, or None if it does not exist.

        An action with an `action_id` may be a repeat of one that was applied. If this query fails,
        it therefore raises Unknown in place of NotDone.
        """
        try:
            return await self.get_meeting(name)
        except NotFound:
            return None
        except NotDone as error:
            if action_id is None:
                raise
            message = f"{error}; an earlier attempt may have been applied"
            raise Unknown(message, action_id) from error

    async def _act_on_meeting(
        self, action_name: str, name: str, action_id: bytes | None, **extra_fields: object
    ) -> MeetingResult:
        """Look up a meeting's id, and submit an action that names the meeting."""
        meeting = await self._find_meeting(name, action_id)
        if meeting is None:
            return MeetingResult(ActionOutcome.MEETING_NOT_FOUND)
        fields = _meeting_fields(name, meeting.terms.meeting_id) | extra_fields
        return await self._act(action_name, fields, action_id)

    async def _act(
        self,
        action_name: str,
        fields: Mapping[str, object],
        action_id: bytes | None = None,
        attachment: bytes = b"",
        read_token: bytes = b"",
    ) -> MeetingResult:
        """Submit a meeting's action."""
        result = await self.submit_action(
            action_name, fields, attachment=attachment, act_id=action_id, read_token=read_token
        )
        return MeetingResult(
            result.outcome, warnings=result.warnings, refused_because=result.refused_because
        )


def _generate_vote_names(meeting: Meeting) -> Iterator[str]:
    """Yield the names MEETING-n that are not on the agenda, from the next free place on."""
    for number in count(len(meeting.agenda) + 1):
        name = f"{meeting.name}-{number}"
        if meeting.item(name) is None:
            yield name


def _draw_card_number() -> int:
    """Return a random number with as many digits as FIRST_CARD."""
    return FIRST_CARD + secrets.randbelow(9 * FIRST_CARD)


def _meeting_fields(name: str, meeting_id: bytes) -> dict[str, object]:
    """Return the fields by which an action names its meeting."""
    return {"meeting": to_base64(meeting_id), "name": name}


def _opening_fields(response: pb.GetEntitledResponse) -> dict[str, object]:
    """Return the fields by which opening a vote commits to its election's definition."""
    draft = _read_draft(response.draft)
    # A vote gets the latest end that is allowed. The chair normally closes it long before.
    ends_us = response.cluster_time.ToMicroseconds() + MAX_VOTE_US
    definition = draft.definition(_read_terms(response.terms), ends_us)
    # A secret vote gets its definition later, when its sealed election is announced.
    definition_hash = "" if draft.secret else to_base64(digest(to_json(definition.as_json())))
    return {"definition": definition_hash, "ends": ends_us}


def _show_of_hands_fields(
    hands: Hands, held_us: int, response: pb.GetEntitledResponse
) -> dict[str, object]:
    """Return the fields of a show of hands. If `held_us` is 0, it is held now."""
    held_us = held_us or response.cluster_time.ToMicroseconds()
    draft = _read_draft(response.draft)
    definition = draft.definition_by_hands(_read_terms(response.terms), held_us)
    definition_hash = to_base64(digest(to_json(definition.as_json())))
    return {"definition": definition_hash, "hands": hands.as_json(), "held": held_us}


def _parse_meeting(name: str, response: pb.GetMeetingResponse) -> Meeting:
    votes = tuple(_parse_vote(vote) for vote in response.votes)
    without_vote = tuple(
        (position, _parse_vote(item)) for position, item in sorted(response.without_vote.items())
    )
    items = [*votes, *(item for _, item in without_vote)]
    return Meeting(
        name=name,
        terms=_read_terms(response.terms),
        state=MeetingState(response.state),
        revision=response.revision,
        presence=Presence.from_json(from_json(response.presence)),
        votes=votes,
        current=next((vote for vote in votes if vote.name == response.current), None),
        began_us=response.begin_time.ToMicroseconds(),
        ended_us=response.end_time.ToMicroseconds(),
        present=frozenset(response.present),
        proxies=tuple(Proxy(proxy.member, proxy.holder, proxy.card) for proxy in response.proxies),
        entitled=_read_entitled(response.entitled) if response.entitled else None,
        members_only=response.members_only,
        shown=next((item for item in items if item.name == response.shown), None),
        on_paper=frozenset(response.on_paper),
        without_vote=without_vote,
        documents=tuple(ListDocumentsResponse.FromString(response.documents).documents),
    )


def _parse_vote(vote: pb.MeetingVote) -> MeetingVote:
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
        held=vote.held,
        hands_us=vote.hands_time.ToMicroseconds(),
    )


def _parse_summary(summary: pb.MeetingSummary) -> MeetingSummary:
    return MeetingSummary(
        name=summary.name,
        title=summary.title,
        state=MeetingState(summary.state),
        starts_us=summary.start_time.ToMicroseconds(),
        groups=tuple(summary.groups),
    )


def _parse_event(event: pb.AttendanceEvent) -> AttendanceEvent:
    return AttendanceEvent(
        kind=AttendanceKind(event.kind),
        member=event.member,
        holder=event.holder,
        card=event.card,
        at_us=event.time.ToMicroseconds(),
        at_door=event.at_door,
    )


def _parse_my_meeting(mine: pb.MyMeeting) -> MyMeeting:
    token_ends = validation.from_microseconds(mine.token_expire_time.ToMicroseconds())
    proxies = [HeldProxy(proxy.member, proxy.card, proxy.display_name) for proxy in mine.holds]
    ballots = [
        MyBallot(
            member=ballot.member,
            card=ballot.card,
            display_name=ballot.display_name,
            weight=ballot.weight,
            voted=ballot.voted,
            on_paper=ballot.on_paper,
        )
        for ballot in mine.ballots
    ]
    return MyMeeting(
        number=mine.number,
        name=mine.name,
        display_name=mine.display_name,
        is_member=mine.is_member,
        present=mine.present,
        represented_by=mine.represented_by,
        holds=tuple(proxies),
        vote=mine.vote,
        ballots=tuple(ballots),
        token=mine.token,
        token_ends=token_ends if mine.token else None,
        read_token=mine.read_token,
        needs_other_code=mine.needs_other_code,
        is_guest=mine.is_guest,
    )


def _check_draft(draft: VoteDraft) -> None:
    """Raise LocalError for a vote that the nodes would store, and that could not be opened."""
    validation.answer_order(draft.questions)
    validation.ballot_size(draft.written)
    if draft.secret:
        padded_length(draft.questions)  # only for its refusal
