"""Check-ins and queries about meetings: who is refused, and what stays hidden."""

from dataclasses import replace

import grpc
import pytest

from quorate_node.auth.audience import ANYBODY, INSIDER, Reader
from quorate_node.errors import Refusal
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.v1 import meeting_pb2 as pb
from quorate_record.meetings import EntitledSet
from quorate_replication import NotCommitted, Outcome
from support.fakes.lone_node import (
    FORGED_TOKEN,
    REQUEST_ID,
    TIMEOUT_S,
    LoneNode,
    hall_with_hidden_meeting,
)
from support.state import actions
from support.state.electorate_state import READ_TOKEN
from support.state.meeting_state import Hall, ballot, motion
from support.state.state_commands import END, NOON, SECOND

LOG_IN_AGAIN = "the token is invalid or has expired"
UNKNOWN_MEETING = "there is no meeting of that name, or it is for members only"


@pytest.fixture
def node() -> LoneNode:
    return LoneNode(hall_with_hidden_meeting())


async def check_in(node: LoneNode, meeting: str, token: bytes) -> Outcome:
    command = commands.CheckIn(request_id=REQUEST_ID, meeting=meeting, present=True)
    return await node.application.meetings.check_in(command, token, TIMEOUT_S)


async def test_member_checks_in_and_gets_a_token_for_the_meeting(node):
    token = node.token("m1")
    assert await check_in(node, "agm", token) is Outcome.ACCEPTED
    my_meeting = await node.application.meetings.get_my_meeting("agm", token, TIMEOUT_S)
    assert my_meeting.present
    assert my_meeting.token not in (b"", token)
    assert await node.application.meetings.get_my_meeting_locally("agm", token) == my_meeting


async def test_voter_who_is_no_member_gets_no_token_for_the_meeting(node):
    token = node.token("m999")
    my_meeting = await node.application.meetings.get_my_meeting("agm", token, TIMEOUT_S)
    assert not my_meeting.is_member
    assert not my_meeting.token


async def test_member_gets_no_token_for_a_meeting_that_has_ended(node):
    node.machine.given(node.machine.act("meeting-end"))
    my_meeting = await node.application.meetings.get_my_meeting("agm", node.token("m1"), TIMEOUT_S)
    assert not my_meeting.token


async def test_check_in_with_a_forged_token_stays_out_of_the_log(node):
    assert await check_in(node, "agm", FORGED_TOKEN) is Outcome.INVALID_TOKEN
    assert not node.replica.proposed


async def test_node_that_distrusts_its_clock_neither_judges_tokens_nor_checks_in(node):
    meetings = node.application.meetings
    node.clock_is_sane = False
    with pytest.raises(NotCommitted, match="cannot trust its clock"):
        await meetings.get_my_meeting("agm", node.token("m1"), TIMEOUT_S)
    with pytest.raises(NotCommitted, match="cannot trust its clock"):
        await meetings.propose(commands.CheckIn(meeting="agm", member=1), TIMEOUT_S)


async def test_hidden_meeting_answers_an_outsider_like_an_unknown_one(node):
    meetings = node.application.meetings
    token = node.token("m999")
    for name in ("private", "unknown"):
        assert await check_in(node, name, token) is Outcome.MEETING_NOT_FOUND
        assert await meetings.get_my_meeting_locally(name, token) is None
        with pytest.raises(Refusal, match=UNKNOWN_MEETING):
            await meetings.get_my_meeting(name, token, TIMEOUT_S)
        with pytest.raises(Refusal, match=UNKNOWN_MEETING):
            await meetings.get_meeting(name, TIMEOUT_S, ANYBODY, numbers=False)


async def test_hidden_meeting_is_shown_with_its_read_token(node):
    reader = Reader(READ_TOKEN)
    meeting = await node.application.meetings.get_meeting(
        "private", TIMEOUT_S, reader, numbers=True
    )
    assert meeting.members_only


@pytest.mark.parametrize("is_forged", [True, False], ids=["forged", "replaced key"])
async def test_queries_with_an_invalid_login_are_refused(node, is_forged):
    meetings = node.application.meetings
    token = FORGED_TOKEN if is_forged else node.token("m1", key_version=9)
    with pytest.raises(Refusal, match=LOG_IN_AGAIN):
        await meetings.get_my_meeting("agm", token, TIMEOUT_S)
    with pytest.raises(Refusal, match=LOG_IN_AGAIN):
        await meetings.list_meetings("", 10, TIMEOUT_S, ANYBODY, token)
    assert await meetings.get_my_meeting_locally("agm", token) is None


@pytest.mark.parametrize(
    ("reader", "voter", "names"),
    [
        (ANYBODY, None, ["agm"]),
        (INSIDER, None, ["agm", "private"]),
        (ANYBODY, "m999", ["agm"]),
        (ANYBODY, "m1", ["agm", "private"]),
    ],
)
async def test_list_has_a_hidden_meeting_only_for_officers_and_members(node, reader, voter, names):
    token = b"" if voter is None else node.token(voter)
    page = await node.application.meetings.list_meetings("", 10, TIMEOUT_S, reader, token)
    assert [summary.name for summary in page.records] == names


async def test_queries_about_an_unknown_vote_are_refused(node):
    meetings = node.application.meetings
    request = pb.GetEntitledRequest(meeting="agm", vote="unknown")
    with pytest.raises(Refusal, match="the meeting has no vote of that name"):
        await meetings.get_entitled(request, TIMEOUT_S, INSIDER)
    with pytest.raises(Refusal, match="no meeting has a vote of that name"):
        await meetings.list_roll_call("unknown", 0, 10, TIMEOUT_S)


async def test_proxy_for_an_unknown_meeting_is_rejected(node):
    request = pb.CheckProxyRequest(meeting="unknown", member=1, holder=2)
    outcome, _ = await node.application.meetings.check_proxy(request, TIMEOUT_S)
    assert outcome is Outcome.MEETING_NOT_FOUND


async def test_roll_call_is_empty_until_the_vote_is_closed():
    hall = Hall(members=2)
    hall.arrive(1, 2)
    hall.open("fee", replace(motion(), roll_call=True))
    hall.given(ballot(1, "fee"), ballot(2, "fee"))
    meetings = LoneNode(hall).application.meetings
    assert await meetings.list_roll_call("fee", 0, 10, TIMEOUT_S) == ([], 0)

    hall.close("fee")
    votes, next_after = await meetings.list_roll_call("fee", 0, 1, TIMEOUT_S)
    assert [vote.member for vote in votes] == [1]
    assert next_after == 1


async def test_entitled_set_of_a_deleted_vote_is_refused():
    hall = Hall(members=1)
    hall.arrive(1)
    hall.open("fee")
    hall.close("fee")
    hall.given(actions.record_result(hall.state, "fee"), hall.act("meeting-end"))
    hall.read(END)
    hall.given(actions.delete(hall.state, "fee"))

    request = pb.GetEntitledRequest(meeting="agm", vote="fee")
    with pytest.raises(Refusal, match="the ballots of this election were deleted") as caught:
        await LoneNode(hall).application.meetings.get_entitled(request, TIMEOUT_S, INSIDER)
    assert caught.value.code is grpc.StatusCode.NOT_FOUND


async def test_attendance_is_current_after_each_check_in(node):
    async def present():
        meetings = node.application.meetings
        meeting = await meetings.get_meeting("agm", TIMEOUT_S, ANYBODY, numbers=True)
        return list(meeting.present)

    assert await present() == []
    node.machine.arrive(2, 1)
    assert await present() == [1, 2]
    assert await present() == [1, 2]
    node.machine.leave(1)
    assert await present() == [2]


@pytest.mark.parametrize(("time_us", "present"), [(None, (1,)), (NOON - SECOND, ())])
async def test_entitled_set_follows_the_attendance_now_or_at_a_requested_time(time_us, present):
    hall = Hall(members=2)
    hall.read(NOON)
    hall.arrive(1)
    hall.given(hall.put_vote("fee", motion()))
    request = pb.GetEntitledRequest(meeting="agm", vote="fee", current=True)
    if time_us is not None:
        request.attendance_time.FromMicroseconds(time_us)
    response = await LoneNode(hall).application.meetings.get_entitled(request, TIMEOUT_S, INSIDER)
    assert EntitledSet.read(response.entitled).present == present
