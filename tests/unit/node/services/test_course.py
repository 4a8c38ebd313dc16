"""The course API in cases that its contract has no code for."""

import pytest

from quorate_node.services.course import RESULT_NO_ELECTION, RESULT_ONGOING, CourseService
from quorate_proto import voting_pb2 as course
from support.fakes.lone_node import OFFICERS, Caller, LoneNode, expect_status
from support.state.state_commands import END, Machine, cast, create, register, withdraw


async def test_name_that_is_not_utf_8_is_refused():
    request = course.VoterName.FromString(b"\x0a\x01\xff")  # field 1, with one byte
    status = await expect_status(CourseService(LoneNode().application, OFFICERS).PreAuth, request)
    assert status.message == "a text is not UTF-8"


@pytest.mark.parametrize(
    ("is_annulled", "status"), [(False, RESULT_ONGOING), (True, RESULT_NO_ELECTION)]
)
async def test_open_or_annulled_election_has_no_counts(is_annulled, status):
    machine = Machine()
    machine.given(register("ann"), create("ann"), cast("ann"))
    if is_annulled:
        machine.given(withdraw())
        machine.read(END)
    service = CourseService(LoneNode(machine).application, OFFICERS)
    result = await service.GetResult(course.ElectionName(name="budget"), Caller())
    assert result == course.ElectionResult(status=status)
