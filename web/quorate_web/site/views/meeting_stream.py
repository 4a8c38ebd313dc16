"""The event stream that keeps a member's meeting page up to date.

Rule 1. The stream sends the same markup as the page has, and only the parts that have changed.
Rule 2. Each item of the agenda is an event of its own, so a vote sends only what it changes.
Rule 3. A stream of a meeting for members only asks the nodes again who the member is, since a code
        can be replaced.
"""

import time
from collections.abc import AsyncIterator

from starlette.responses import JSONResponse, Response, StreamingResponse

from quorate_client import QuorateError
from quorate_proto.signing.encoding import to_base64
from quorate_web.server.admission import AdmissionQueue
from quorate_web.server.live_meetings import LiveMeeting, Snapshot
from quorate_web.server.request import RequestContext
from quorate_web.server.session import Session, encode_session, encode_value
from quorate_web.site.meeting_member import Member
from quorate_web.site.meeting_rendering import (
    encode_event,
    rendered_agenda,
    status_event,
    view_event,
)
from quorate_web.site.views.login import storage_key
from quorate_web.site.views.meeting_request import (
    extend_session,
    find_member,
    follow_meeting,
    meeting_name,
    member_view,
)

RECHECK_S = 30.0
"""The least time between two checks by rule 3."""
_BEAT = b"event: beat\ndata: {}\n\n"
_BUSY_BEAT = b'event: beat\ndata: {"busy": true}\n\n'
_STALE = b"event: stale\ndata: {}\n\n"


@member_view
async def events(ctx: RequestContext, session: Session) -> Response:
    """Send the meeting's changes as server-sent events."""
    if ctx.site.meetings.phone_count >= ctx.site.settings.limits.connections // 2:
        return JSONResponse({"outcome": "SERVER_FULL"}, 503)  # the other half is for ballots
    member = await find_member(ctx, session)
    if not member.takes_part:
        return JSONResponse({"outcome": "NOT_A_MEMBER"}, 403)
    live = await follow_meeting(ctx, member)
    return StreamingResponse(
        _stream(ctx, extend_session(session, member), live, member),
        media_type="text/event-stream",
        headers={"X-Accel-Buffering": "no"},  # for nginx
    )


class _SentEvents:
    """Remembers the events that a phone has, so that it gets only those that differ."""

    def __init__(self, ctx: RequestContext, member: Member) -> None:
        self._ctx = ctx
        self._member = member
        self._panels = list[bytes]()
        self._agenda = list[bytes]()

    def take_stale(self) -> list[bytes]:
        """Return the event that the page may be out of date. The panels are sent again after it."""
        self._panels = []
        return [_STALE]

    def take_changes(self, snapshot: Snapshot) -> list[bytes]:
        """Return the events that bring the phone up to this snapshot."""
        standing = self._member.standing(snapshot)
        panels = [view_event(self._ctx, snapshot, standing), status_event(self._ctx, snapshot)]
        changes = [event for event in panels if event not in self._panels]
        self._panels = panels

        agenda = rendered_agenda(self._ctx, snapshot).events
        if agenda is not self._agenda:
            known = set(self._agenda)
            changes += [event for event in agenda if event not in known]
            self._agenda = agenda
        return changes


async def _stream(
    ctx: RequestContext, session: Session, live: LiveMeeting, member: Member
) -> AsyncIterator[bytes]:
    """Yield events whenever the phone is woken. If this returns, the phone connects again."""
    hello = _hello_event(ctx, session, member)
    sent = _SentEvents(ctx, member)
    queue: AdmissionQueue = ctx.request.app.state.queue
    checked_at = time.monotonic()
    checked_version = ctx.client.feed_version
    with live.subscribe(member.mine.number) as phone:
        while not phone.is_ended and not ctx.site.meetings.is_closed:
            phone.woken.clear()
            snapshot = live.snapshot
            if member.lacks_names(snapshot):
                try:
                    mine = await ctx.client.my_meeting(meeting_name(ctx), session.token)
                except QuorateError:
                    return
                member.update(mine, snapshot)

            changes = sent.take_stale() if live.is_stale else sent.take_changes(snapshot)
            beat = _BUSY_BEAT if queue.is_busy else _BEAT
            yield hello + (b"".join(changes) or beat)
            hello = b""

            is_check_due = not changes and time.monotonic() - checked_at > RECHECK_S
            if is_check_due and snapshot.meeting.members_only:
                # While the feed reports no change, no code can have been replaced.
                if checked_version is None or checked_version != ctx.client.feed_version:
                    checked_version = ctx.client.feed_version
                    if not await _still_takes_part(ctx, session):
                        return
                checked_at = time.monotonic()
            await phone.woken.wait()


def _hello_event(ctx: RequestContext, session: Session, member: Member) -> bytes:
    """Return the first event, which hands the login to the page's script."""
    is_own_cookie = ctx.session is not None and ctx.session.voter == session.voter
    return encode_event(
        "hello",
        number=member.mine.number,
        read_token=to_base64(member.mine.read_token),
        session=encode_value(encode_session(session)),
        storage_key=storage_key(ctx) if is_own_cookie else "",
        voter=member.mine.name,
    )


async def _still_takes_part(ctx: RequestContext, session: Session) -> bool:
    """Return whether the login is still a member's. It is False also if the nodes do not answer."""
    try:
        member = await find_member(ctx, session)
    except QuorateError:
        return False
    return member.takes_part
