"""Asking every node once: each endpoint ends with a response or with a reason."""

from contextlib import asynccontextmanager
from unittest.mock import AsyncMock, Mock

import pytest
from grpc import StatusCode
from grpc.aio import AioRpcError, Metadata

from quorate_client import PermissionDenied
from quorate_client.transport.channels import NotConnected
from quorate_client.transport.diagnosis import TIMED_OUT, UNEXPLAINED, Diagnosis
from quorate_client.transport.fan_out import ask_each
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.routes import Route


@asynccontextmanager
async def lend_channel(_endpoint):
    yield Mock()


def ask_one_node(*replies):
    route = Route(EndpointHealth(["n1:1"]), Mock(ready=lend_channel), None)
    method = AsyncMock(side_effect=replies)
    return ask_each(route, lambda _: method, "a request", timeout_s=60)


def rpc_error(code):
    return AioRpcError(code, Metadata(), Metadata(), "details")


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        (rpc_error(StatusCode.UNAVAILABLE), "the connection broke"),
        (NotConnected(Diagnosis("no node runs there")), "no node runs there"),
    ],
)
async def test_failed_node_is_not_asked_again(error, reason):
    replies = await ask_one_node(error, "a response")
    assert (replies.answers, replies.failures) == ({}, {"n1:1": reason})


@pytest.mark.parametrize("diagnosis", [TIMED_OUT, UNEXPLAINED])
async def test_node_that_may_only_be_slow_to_connect_is_asked_again(diagnosis):
    replies = await ask_one_node(NotConnected(diagnosis), "a response")
    assert replies.answers == {"n1:1": "a response"}


async def test_rejection_by_a_node_is_raised():
    with pytest.raises(PermissionDenied):
        await ask_one_node(rpc_error(StatusCode.PERMISSION_DENIED))
