"""`quorate.v1.MeetingService`: check-ins, and the queries about general meetings."""

from contextlib import suppress

from quorate_node.application import validation
from quorate_node.application.voting import Application
from quorate_node.auth.officers import OPERATOR, REGISTRAR
from quorate_node.services.common import (
    Context,
    OfficerAuthorizer,
    call_timeout,
    check_offset,
    check_page,
    check_request_id,
    check_well_formed,
    outcome_table,
    page_token,
    timestamp,
    unary_rpc,
)
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.v1 import meeting_pb2 as pb
from quorate_proto.v1 import meeting_pb2_grpc, office_pb2
from quorate_replication import NotCommitted, Outcome

_CHECK_IN_OUTCOMES = outcome_table(pb.CheckInOutcome, ACCEPTED="DONE")
_ACT_OUTCOMES = outcome_table(office_pb2.ActOutcome, ACCEPTED="DONE")


class MeetingService(meeting_pb2_grpc.MeetingServiceServicer):
    """Serves meetings to their members, to web servers and to officers."""

    def __init__(self, application: Application, officers: OfficerAuthorizer) -> None:
        self._application = application
        self._meetings = application.meetings
        self._officers = officers

    @unary_rpc
    async def CheckIn(self, request: pb.CheckInRequest, context: Context) -> pb.CheckInResponse:
        """Check the calling voter in or out, and return their part in the meeting."""
        token = request.token
        outcome = await self._meetings.check_in(
            _check_in_command(request), token, call_timeout(context)
        )
        mine = None
        with suppress(NotCommitted):  # the node is stopping, and the outcome stands
            mine = await self._meetings.get_my_meeting_locally(request.meeting, token)
        return pb.CheckInResponse(outcome=self._report_outcome(outcome), mine=mine)

    @unary_rpc
    async def SetAttendance(
        self, request: pb.SetAttendanceRequest, context: Context
    ) -> pb.SetAttendanceResponse:
        """Check a member in or out, on an officer's word."""
        self._officers.check(context, REGISTRAR)
        command = _check_in_command(request)
        command.member = request.member
        outcome = await self._meetings.propose(command, call_timeout(context))
        return pb.SetAttendanceResponse(outcome=self._report_outcome(outcome))

    def _report_outcome(self, outcome: Outcome) -> pb.CheckInOutcome.ValueType:
        """Count an outcome in the metrics, and convert it for the response. Raises Refusal."""
        self._application.on_outcome(outcome)
        return pb.CheckInOutcome.ValueType(_CHECK_IN_OUTCOMES[check_well_formed(outcome)])

    @unary_rpc
    async def GetMyMeeting(
        self, request: pb.GetMyMeetingRequest, context: Context
    ) -> pb.GetMyMeetingResponse:
        mine = await self._meetings.get_my_meeting(
            request.meeting, request.token, call_timeout(context)
        )
        return pb.GetMyMeetingResponse(mine=mine)

    @unary_rpc
    async def GetMeeting(
        self, request: pb.GetMeetingRequest, context: Context
    ) -> pb.GetMeetingResponse:
        timeout_s = call_timeout(context)
        reader = self._officers.reader(context, request.read_token)
        return await self._meetings.get_meeting(
            request.name, timeout_s, reader, numbers=request.numbers
        )

    @unary_rpc
    async def ListMeetings(
        self, request: pb.ListMeetingsRequest, context: Context
    ) -> pb.ListMeetingsResponse:
        size, after = check_page(request.page_size, request.page_token)
        reader = self._officers.lister(context, include_members_only=request.include_members_only)
        page = await self._meetings.list_meetings(
            after, size, call_timeout(context), reader, request.token
        )
        return pb.ListMeetingsResponse(meetings=page.records, next_page_token=page.next_after)

    @unary_rpc
    async def GetEntitled(
        self, request: pb.GetEntitledRequest, context: Context
    ) -> pb.GetEntitledResponse:
        reader = self._officers.reader(context, request.read_token)
        return await self._meetings.get_entitled(request, call_timeout(context), reader)

    @unary_rpc
    async def ListAttendance(
        self, request: pb.ListAttendanceRequest, context: Context
    ) -> pb.ListAttendanceResponse:
        self._officers.check(context, REGISTRAR, OPERATOR)
        size, start = check_offset(request.page_size, request.page_token)
        timeout_s = call_timeout(context)
        events, next_start = await self._meetings.list_events(
            request.meeting, start, size, timeout_s
        )
        event_messages = (
            pb.AttendanceEvent(
                kind=pb.AttendanceEvent.Kind.ValueType(event.kind),
                member=event.member,
                holder=event.holder,
                card=event.card,
                time=timestamp(event.at_us),
                at_door=event.at_door,
            )
            for event in events
        )
        return pb.ListAttendanceResponse(
            events=event_messages, next_page_token=page_token(next_start)
        )

    @unary_rpc
    async def ListRollCall(
        self, request: pb.ListRollCallRequest, context: Context
    ) -> pb.ListRollCallResponse:
        self._officers.check(context, REGISTRAR, OPERATOR)
        size, after = check_offset(request.page_size, request.page_token)
        votes, next_after = await self._meetings.list_roll_call(
            request.vote, after, size, call_timeout(context)
        )
        return pb.ListRollCallResponse(votes=votes, next_page_token=page_token(next_after))

    @unary_rpc
    async def CheckProxy(
        self, request: pb.CheckProxyRequest, context: Context
    ) -> pb.CheckProxyResponse:
        self._officers.check(context, REGISTRAR)
        outcome, response = await self._meetings.check_proxy(request, call_timeout(context))
        response.outcome = _ACT_OUTCOMES[outcome]
        return response


def _check_in_command(request: pb.CheckInRequest | pb.SetAttendanceRequest) -> commands.CheckIn:
    return commands.CheckIn(
        request_id=check_request_id(request.request_id),
        meeting=validation.name(request.meeting),
        present=request.present,
    )
