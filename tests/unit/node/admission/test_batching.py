"""A batch stream ends with a refusal if one of its messages is invalid."""

import grpc
import pytest

from quorate_common.batching import MAX_BATCH_BYTES, MAX_UNANSWERED_CALLS
from quorate_node.admission import limits
from quorate_node.admission.batching import BatchService
from quorate_node.admission.concurrency import AdmissionControl
from quorate_proto.v1 import batch_pb2 as pb
from support.fakes.lone_node import Caller, expect_status

TOO_MANY_CALLS = pb.BatchRequest(calls=[pb.BatchedCall()] * (MAX_UNANSWERED_CALLS + 1))


class Sender(Caller):
    """A client that sends one message and ends its stream."""

    def __init__(self, message: bytes) -> None:
        super().__init__()
        self._messages = [message]

    async def read(self):
        return self._messages.pop() if self._messages else grpc.aio.EOF


async def answer_nothing(_request, _context):
    return pb.BatchResponse()


@pytest.mark.parametrize(
    ("message", "reason"),
    [
        (bytes(MAX_BATCH_BYTES + 1), f"at most {MAX_BATCH_BYTES} bytes"),
        (b"\xff", "the request message cannot be parsed"),
        (b"", "a message needs a call"),
        (TOO_MANY_CALLS.SerializeToString(), f"may have {MAX_UNANSWERED_CALLS} unanswered ones"),
    ],
    ids=["oversized", "malformed", "empty", "too many calls"],
)
async def test_invalid_message_ends_the_stream(message, reason):
    service = BatchService(AdmissionControl(lambda _: None), {}, answer_nothing, lambda: ("", ""))
    status = await expect_status(service.serve, None, Sender(message))
    assert status.code is grpc.StatusCode.INVALID_ARGUMENT
    assert reason in status.message


@pytest.mark.parametrize("limit", ["MAX_BATCH_STREAMS", "MAX_BATCH_STREAMS_PER_ADDRESS"])
async def test_stream_beyond_a_limit_is_refused(monkeypatch, limit):
    monkeypatch.setattr(limits, limit, 0)
    service = BatchService(AdmissionControl(lambda _: None), {}, answer_nothing, lambda: ("", ""))
    status = await expect_status(service.serve, None, Sender(b""))
    assert status.code is grpc.StatusCode.RESOURCE_EXHAUSTED
    assert "too many batch streams" in status.message
