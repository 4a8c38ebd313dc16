"""A call abandoned in one event loop does not disturb the next loop."""

import asyncio
import errno

import grpc
import pytest
from grpc import aio

from quorate_client import Client, Profile, QuorateError, event_loop
from support.nodes.cluster import eventually

NOBODY = "127.0.0.1:1"
IDLE = grpc.ChannelConnectivity.IDLE


async def given_up() -> aio.Channel:
    """Return a channel of which gRPC will have news for this loop, once it connects."""
    channel = aio.insecure_channel(NOBODY)
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(channel.wait_for_state_change(IDLE), 0.01)
    return channel


def test_a_client_prints_no_traceback_for_a_loop_that_was_closed_before(
    caplog: pytest.LogCaptureFixture,
) -> None:
    channel = event_loop.run(given_up())  # this loop may get an earlier test's events
    eventually(lambda: channel.get_state(try_to_connect=True) is not IDLE, "there is news")
    profile = Profile.from_endpoints([NOBODY], plaintext=True)
    with Client(profile, timeout_s=0.3) as client, pytest.raises(QuorateError):
        client.cluster_status()
    assert "Event loop is closed" not in caplog.text


def test_any_other_failure_in_a_loop_is_still_reported(caplog: pytest.LogCaptureFixture) -> None:
    def fails() -> None:
        raise RuntimeError("Event loop is closed")

    async def work() -> None:
        asyncio.get_running_loop().call_soon(fails)
        await asyncio.sleep(0)

    event_loop.run(work())
    assert "Event loop is closed" in caplog.text


@pytest.mark.parametrize("code", [errno.EAGAIN, errno.EBADF])
def test_a_loop_that_finds_the_queue_of_grpc_emptied_or_closed_logs_nothing(code, caplog):
    async def wake_too_late():
        asyncio.get_running_loop().call_exception_handler(
            {
                "message": "Exception in callback PollerCompletionQueue._handle_events()",
                "exception": OSError(code, "too late"),
            }
        )

    event_loop.run(wake_too_late())
    assert not caplog.text
