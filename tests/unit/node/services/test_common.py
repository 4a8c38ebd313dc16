"""Helpers of all services: deadlines, error mapping, authorization and limits."""

import asyncio
import logging
from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import AsyncMock

import grpc
import pytest
from google.protobuf.timestamp_pb2 import Timestamp
from google.rpc import status_pb2
from hypothesis import given
from hypothesis import strategies as st

from quorate_node.auth.officers import OPERATOR, REGISTRAR, calling_officer
from quorate_node.errors import DETAILS_KEY, Refusal
from quorate_node.services.common import (
    MAX_CALL_S,
    Context,
    OfficerAuthorizer,
    call_timeout,
    check_offset,
    check_page,
    check_request_id,
    check_well_formed,
    timestamp_us,
    unary_rpc,
    write_within,
)
from quorate_replication import NotCommitted, Outcome, OutcomeUnknown, Overloaded
from quorate_replication.state import limits


class Aborted(Exception):  # noqa: N818 - gRPC's AbortError, made where we can see it
    """A call ended with a status."""


class FakeContext:
    """A servicer's context, as far as the node looks at it."""

    def __init__(self, remaining_s: float | None = None, names: tuple[bytes, ...] = ()) -> None:
        self._remaining_s = remaining_s
        self._names = names
        self.certificate: bytes | None = None
        self.status: grpc.StatusCode | None = None
        self.trailers: dict[str, str | bytes] = {}

    def time_remaining(self) -> float | None:
        return self._remaining_s

    def auth_context(self) -> dict[str, list[bytes]]:
        shown = {} if self.certificate is None else {"x509_pem_cert": [self.certificate]}
        return shown | ({"peer_uri": list(self._names)} if self._names else {})

    def trailing_metadata(self) -> tuple[tuple[str, str], ...]:
        return (("quorate-leader", "n2"),)

    async def abort(
        self,
        code: grpc.StatusCode,
        details: str,
        trailing_metadata: tuple[tuple[str, str | bytes], ...],
    ) -> None:
        self.status, self.trailers = code, dict(trailing_metadata)
        raise Aborted(details)


def context(remaining_s: float | None = None, *names: bytes) -> Context:
    return cast(Context, FakeContext(remaining_s, names))


def with_certificate(certificate: bytes) -> Context:
    """Return the context of an operator's call."""
    fake = FakeContext(None, (b"urn:quorate:officer:operator",))
    fake.certificate = certificate
    return cast(Context, fake)


# ------------------------------------------------------------------ time


def test_call_without_a_deadline_gets_the_nodes_timeout() -> None:
    assert call_timeout(context(None)) == MAX_CALL_S


@given(st.floats(-1e6, 0) | st.floats(1e-6, 1e6))
def test_call_timeout_is_shorter_than_the_callers_deadline(remaining_s: float) -> None:
    given_s = call_timeout(context(remaining_s))
    assert 0 <= given_s <= MAX_CALL_S
    assert given_s < remaining_s or remaining_s <= 0


# ------------------------------------------------------------------ statuses


@pytest.mark.parametrize(
    ("error", "code", "outcome"),
    [
        (Refusal(grpc.StatusCode.NOT_FOUND, "x"), grpc.StatusCode.NOT_FOUND, "definite"),
        (Overloaded("x"), grpc.StatusCode.RESOURCE_EXHAUSTED, "definite"),
        (NotCommitted("x"), grpc.StatusCode.UNAVAILABLE, "definite"),
        (OutcomeUnknown("x"), grpc.StatusCode.UNAVAILABLE, "indefinite"),
        (ValueError("ann voted yes"), grpc.StatusCode.INTERNAL, "indefinite"),
    ],
)
async def test_every_failure_is_a_status_with_a_stated_outcome(
    error: Exception, code: grpc.StatusCode, outcome: str, caplog: pytest.LogCaptureFixture
) -> None:
    @unary_rpc
    async def method(*_: object) -> None:
        raise error

    where = FakeContext()
    with caplog.at_level(logging.CRITICAL), pytest.raises(Aborted) as caught:
        await method(SimpleNamespace(), None, cast(Context, where))
    assert where.status is code
    details = status_pb2.Status.FromString(cast(bytes, where.trailers.pop(DETAILS_KEY)))
    assert details.code == code.value[0]
    busy = any(each.type_url.endswith(".RetryInfo") for each in details.details)
    assert busy is (code.name in {"RESOURCE_EXHAUSTED", "UNAVAILABLE"})
    assert where.trailers == {"quorate-leader": "n2", "quorate-outcome": outcome}
    assert "ann" not in str(caught.value)


async def test_unary_rpc_returns_the_methods_response() -> None:
    @unary_rpc
    async def method(_service: object, request: int, _context: Context) -> int:
        return request + 1

    assert await method(SimpleNamespace(), 1, context()) == 2


# ------------------------------------------------------------------ officers


NO_ROLES: set[str] = set()


@pytest.mark.parametrize(
    ("uris", "roles"),
    [
        ((), NO_ROLES),
        ((b"urn:quorate:officer:registrar",), {"registrar"}),
        ((b"urn:quorate:node:n1",), NO_ROLES),
        ((b"registrar",), NO_ROLES),
        ((b"x-urn:quorate:officer:registrar",), NO_ROLES),
        ((b"\xff\xfe", b"urn:quorate:officer:operator"), {"operator"}),
        (
            (b"urn:quorate:officer:operator", b"urn:quorate:officer:registrar"),
            {"operator", "registrar"},
        ),
    ],
)
def test_roles_come_only_from_the_certificates_officer_uris(
    uris: tuple[bytes, ...], roles: set[str]
) -> None:
    assert calling_officer(context(None, *uris)).roles == roles


@pytest.mark.parametrize(
    ("uris", "name"),
    [
        ((b"urn:quorate:officer:operator",), "operator"),
        (
            (b"urn:quorate:officer:operator", b"urn:quorate:officer-name:Ada%20L%C3%B8v"),
            "Ada L\u00f8v",
        ),
        (
            (b"urn:quorate:officer:operator", b"urn:quorate:officer:registrar"),
            "operator, registrar",
        ),
        ((b"urn:quorate:officer-name:Ada",), "Ada"),
        ((), ""),
    ],
)
def test_an_officer_is_named_by_the_certificate_or_else_by_role(
    uris: tuple[bytes, ...], name: str
) -> None:
    assert calling_officer(context(None, *uris)).name == name


def test_a_revoked_certificate_has_no_roles_any_more() -> None:
    officers = OfficerAuthorizer(lab=False, is_revoked=b"hers".__eq__)
    assert officers.check(with_certificate(b"another"), OPERATOR).name == "operator"
    with pytest.raises(Refusal, match="was revoked") as caught:
        officers.check(with_certificate(b"hers"), OPERATOR)
    assert caught.value.code is grpc.StatusCode.PERMISSION_DENIED


@pytest.mark.parametrize("role", [b"registrar", b"operator", b"", b"Registrar", b"registrar "])
def test_authorizer_admits_only_the_roles_that_a_method_names(role: bytes) -> None:
    where = context(None, b"urn:quorate:officer:" + role)
    if role == b"registrar":
        OfficerAuthorizer(lab=False, is_revoked=lambda _: False).check(where, REGISTRAR)
    else:
        with pytest.raises(Refusal) as caught:
            OfficerAuthorizer(lab=False, is_revoked=lambda _: False).check(where, REGISTRAR)
        assert caught.value.code is grpc.StatusCode.PERMISSION_DENIED
    if role == b"operator":
        OfficerAuthorizer(lab=False, is_revoked=lambda _: False).check(where, REGISTRAR, OPERATOR)
    OfficerAuthorizer(lab=True, is_revoked=lambda _: False).check(where, REGISTRAR)


# ------------------------------------------------------------------ requests


@pytest.mark.parametrize("length", [0, 1, 15, 65, 1000])
def test_a_request_id_that_can_be_guessed_or_is_too_long_is_malformed(length: int) -> None:
    with pytest.raises(Refusal) as caught:
        check_request_id(bytes(length))
    assert caught.value.code is grpc.StatusCode.INVALID_ARGUMENT


@pytest.mark.parametrize("length", [16, 64])
def test_valid_request_id_is_returned_unchanged(length: int) -> None:
    assert check_request_id(bytes(length)) == bytes(length)


def test_page_size_is_1_to_1000_and_defaults_to_100() -> None:
    assert check_page(0, "") == (100, "")
    assert check_page(1000, "after") == (1000, "after")
    wrong: list[Any] = [(-1, ""), (1001, ""), (10, "x" * 257), (10, "ö" * 129)]
    for size, after in wrong:
        with pytest.raises(Refusal):
            check_page(size, after)


def test_malformed_and_log_full_become_error_statuses() -> None:
    nameless = {Outcome.MALFORMED, Outcome.LOG_FULL, Outcome.ACT_REFUSED}
    for outcome in nameless:
        with pytest.raises(Refusal):
            check_well_formed(outcome)
    for outcome in set(Outcome) - nameless:
        assert check_well_formed(outcome) is outcome


@given(st.integers(-(2**63), 2**63 - 1), st.integers(-(2**31), 2**31 - 1))
def test_timestamp_converts_to_microseconds_or_to_an_out_of_range_time(
    seconds: int, nanos: int
) -> None:
    time_us = timestamp_us(Timestamp(seconds=seconds, nanos=nanos))
    exact_us = seconds * 10**6 + nanos // 1000
    if 0 <= nanos < 10**9 and limits.is_time(exact_us):
        assert time_us == exact_us
    else:
        assert not limits.is_time(time_us)


def test_a_client_that_leaves_a_stream_is_no_internal_error():
    context = AsyncMock(**{"write.side_effect": grpc.aio.InternalError()})
    with pytest.raises(Refusal, match="hung up"):
        asyncio.run(write_within(context, b"", 1, ""))


@pytest.mark.parametrize("token", ["-1", "ten", "\N{ARABIC-INDIC DIGIT ONE}", "1" * 17])
def test_page_token_that_is_no_offset_is_refused(token: str) -> None:
    with pytest.raises(Refusal, match="page_token: is not one that a previous page returned"):
        check_offset(10, token)
