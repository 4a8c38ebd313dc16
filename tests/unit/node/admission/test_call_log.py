"""Officers' changes are logged with the method, outcome and request id, but not their subject."""

import logging
from contextlib import suppress
from types import SimpleNamespace
from typing import Any, cast

import grpc
import pytest

from quorate_node.admission.call_log import with_change_log
from quorate_node.errors import DEFINITE, INDEFINITE, Context
from quorate_proto import voting_pb2 as course
from quorate_proto.v1 import ballot_pb2, cluster_pb2, roll_pb2

ID = bytes(range(16))
REGISTRAR = {
    "peer_uri": [b"urn:quorate:officer:registrar", b"urn:quorate:officer-name:Grace%0AHopper"],
}
REGISTER = roll_pb2.RegisterVoterRequest(request_id=ID, name="ann", group="staff")
REGISTERED = roll_pb2.RegisterVoterResponse(outcome=roll_pb2.REGISTER_VOTER_OUTCOME_REGISTERED)
CAST = ballot_pb2.CastBallotRequest(request_id=ID, token=b"t", election_name="chair", choice="bob")


async def lines(
    caplog: pytest.LogCaptureFixture,
    request: object,
    answer: object,
    identity: dict[str, list[bytes]],
    method: str = "S/M",
) -> list[str]:
    """Return what the log tells of a call; an answer that is an error is raised."""

    async def serve(*_: object) -> object:
        if isinstance(answer, Exception):
            raise answer
        return answer

    caplog.set_level(logging.DEBUG)
    caplog.clear()
    context = cast(Context, SimpleNamespace(auth_context=lambda: identity))
    with suppress(grpc.aio.AbortError):
        assert await with_change_log(method, serve)(request, context) is answer
    return [f"{record.levelname} {record.getMessage()}" for record in caplog.records]


def aborted(code: grpc.StatusCode, outcome: str) -> Exception:
    return cast(Exception, cast(Any, grpc.aio.AbortError)(code, outcome))


async def test_an_officers_change_is_logged_without_its_subject(
    caplog: pytest.LogCaptureFixture,
) -> None:
    request = f"(request {ID.hex()})"
    output = await lines(caplog, REGISTER, REGISTERED, REGISTRAR)
    assert output == [f"INFO officer Grace?Hopper: S/M: registered {request}"]
    refused = aborted(grpc.StatusCode.INVALID_ARGUMENT, DEFINITE)
    output = await lines(caplog, REGISTER, refused, REGISTRAR)
    assert output == [f"INFO officer Grace?Hopper: S/M: refused {request}"]


async def test_course_roll_changes_are_logged_without_a_request_id(
    caplog: pytest.LogCaptureFixture,
) -> None:
    voter, done = course.Voter(name="ann", group="g", public_key=b"k"), course.Status(code=0)
    output = await lines(caplog, voter, done, REGISTRAR, "voting.eVoting/RegisterVoter")
    where = "voting.eVoting/RegisterVoter"
    assert output == [f"INFO officer Grace?Hopper: {where}: code 0 (request without an id)"]


async def test_reads_anonymous_calls_and_ballots_are_not_logged(
    caplog: pytest.LogCaptureFixture,
) -> None:
    question, answer = cluster_pb2.GetNodeStatusRequest(), cluster_pb2.GetNodeStatusResponse()
    counted = ballot_pb2.CastBallotResponse(outcome=ballot_pb2.CAST_BALLOT_OUTCOME_COUNTED)
    refused = aborted(grpc.StatusCode.INVALID_ARGUMENT, DEFINITE)
    assert await lines(caplog, question, answer, REGISTRAR) == []
    assert await lines(caplog, REGISTER, REGISTERED, {}) == []
    assert await lines(caplog, CAST, counted, REGISTRAR) == []
    assert await lines(caplog, CAST, refused, {}) == []


async def test_a_failed_voter_call_is_logged_at_debug_level(
    caplog: pytest.LogCaptureFixture,
) -> None:
    unknown = aborted(grpc.StatusCode.UNAVAILABLE, INDEFINITE)
    output = await lines(caplog, CAST, unknown, {})
    assert output == [f"DEBUG a voter: S/M: unknown (request {ID.hex()})"]


async def test_response_without_an_outcome_is_logged_as_answered(
    caplog: pytest.LogCaptureFixture,
) -> None:
    (line,) = await lines(caplog, REGISTER, roll_pb2.PutVoterDetailsResponse(), REGISTRAR)
    assert ": S/M: answered " in line
