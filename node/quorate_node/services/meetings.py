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

_CHECK_IN = outcome_table(pb.CheckInOutcome, ACCEPTED="DONE")
_ACT = outcome_table(office_pb2.ActOutcome, ACCEPTED="DONE")


class MeetingService(meeting_pb2_grpc.MeetingServiceServicer):
    """Serves members, web servers and officers."""

    def __init__(self, application: Application, officers: OfficerAuthorizer) -> None:
        self._application = application
        self._meetings = application.meetings
        self._officers = officers

    @unary_rpc
    async def CheckIn(self, request: pb.CheckInRequest, context: Context) -> pb.CheckInResponse:
        token = request.token
        outcome = await self._meetings.check_in(_command(request), token, call_timeout(context))
        mine = None
        with suppress(NotCommitted):  # the node is stopping, and the outcome stands
            mine = await self._meetings.mine_after_write(request.meeting, token)
        return pb.CheckInResponse(outcome=self._reported(outcome), mine=mine)

    @unary_rpc
    async def SetAttendance(
        self, request: pb.SetAttendanceRequest, context: Context
    ) -> pb.SetAttendanceResponse:
        self._officers.check(context, REGISTRAR)
        command = _command(request)
        command.member = request.member
        outcome = await self._meetings.propose(command, call_timeout(context))
        return pb.SetAttendanceResponse(outcome=self._reported(outcome))

    def _reported(self, outcome: Outcome) -> pb.CheckInOutcome.ValueType:
        self._application.on_outcome(outcome)
        return pb.CheckInOutcome.ValueType(_CHECK_IN[check_well_formed(outcome)])

    @unary_rpc
    async def GetMyMeeting(
        self, request: pb.GetMyMeetingRequest, context: Context
    ) -> pb.GetMyMeetingResponse:
        mine = await self._meetings.mine(request.meeting, request.token, call_timeout(context))
        return pb.GetMyMeetingResponse(mine=mine)

    @unary_rpc
    async def GetMeeting(
        self, request: pb.GetMeetingRequest, context: Context
    ) -> pb.GetMeetingResponse:
        timeout_s = call_timeout(context)
        reader = self._officers.reader(context, request.read_token)
        return await self._meetings.meeting(
            request.name, timeout_s, reader, numbers=request.numbers
        )

    @unary_rpc
    async def ListMeetings(
        self, request: pb.ListMeetingsRequest, context: Context
    ) -> pb.ListMeetingsResponse:
        size, after = check_page(request.page_size, request.page_token)
        reader = self._officers.lister(context, include_members_only=request.include_members_only)
        page = await self._meetings.meetings(
            after, size, call_timeout(context), reader, request.token
        )
        return pb.ListMeetingsResponse(meetings=page.records, next_page_token=page.next_after)

    @unary_rpc
    async def GetEntitled(
        self, request: pb.GetEntitledRequest, context: Context
    ) -> pb.GetEntitledResponse:
        reader = self._officers.reader(context, request.read_token)
        return await self._meetings.entitled(request, call_timeout(context), reader)

    @unary_rpc
    async def ListAttendance(
        self, request: pb.ListAttendanceRequest, context: Context
    ) -> pb.ListAttendanceResponse:
        self._officers.check(context, REGISTRAR, OPERATOR)
        size, start = check_offset(request.page_size, request.page_token)
        timeout_s = call_timeout(context)
        events, following = await self._meetings.events(request.meeting, start, size, timeout_s)
        listed = (
            pb.AttendanceEvent(
                kind=pb.AttendanceEvent.Kind.ValueType(each.kind),
                member=each.member,
                holder=each.holder,
                card=each.card,
                time=timestamp(each.at_us),
                at_door=each.at_door,
            )
            for each in events
        )
        return pb.ListAttendanceResponse(events=listed, next_page_token=page_token(following))

    @unary_rpc
    async def ListRollCall(
        self, request: pb.ListRollCallRequest, context: Context
    ) -> pb.ListRollCallResponse:
        self._officers.check(context, REGISTRAR, OPERATOR)
        size, after = check_offset(request.page_size, request.page_token)
        votes, last = await self._meetings.roll_call(
            request.vote, after, size, call_timeout(context)
        )
        return pb.ListRollCallResponse(votes=votes, next_page_token=page_token(last))

    @unary_rpc
    async def CheckProxy(
        self, request: pb.CheckProxyRequest, context: Context
    ) -> pb.CheckProxyResponse:
        self._officers.check(context, REGISTRAR)
        outcome, answer = await self._meetings.check_proxy(request, call_timeout(context))
        answer.outcome = _ACT[outcome]
        return answer


def _command(request: pb.CheckInRequest | pb.SetAttendanceRequest) -> commands.CheckIn:
    return commands.CheckIn(
        request_id=check_request_id(request.request_id),
        meeting=validation.name(request.meeting),
        present=request.present,
    )
