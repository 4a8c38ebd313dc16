"""How a refusal ends a call, and what its details hold."""

import asyncio
from unittest.mock import AsyncMock

import grpc
import pytest
from google.rpc import error_details_pb2, status_pb2

from quorate_node import errors


async def test_refusing_a_client_that_has_left_cancels_the_call():
    context = AsyncMock()
    context.abort.side_effect = RuntimeError("the call is over")
    with pytest.raises(asyncio.CancelledError):
        await errors.refuse(context, errors.invalid_token(), ())


async def test_a_handler_does_not_continue_after_an_abort_that_returned():
    with pytest.raises(AssertionError):
        await errors.abort(AsyncMock(), errors.invalid_token(), (), errors.DEFINITE)


def test_the_details_of_an_invalid_field_name_it():
    refusal = errors.invalid_field("title", "is empty")
    _, packed = status_pb2.Status.FromString(errors.error_details(refusal)).details
    (violation,) = error_details_pb2.BadRequest.FromString(packed.value).field_violations
    assert (violation.field, violation.description) == ("title", "is empty")


def test_a_deleted_election_is_refused_with_its_own_reason():
    refusal = errors.election_deleted()
    assert (refusal.code, refusal.reason) == (grpc.StatusCode.PERMISSION_DENIED, "ELECTION_DELETED")
