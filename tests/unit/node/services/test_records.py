"""Downloads of records and uploads of layers that are refused or fail."""

import errno
from types import SimpleNamespace

import grpc
import pytest

from quorate_node.errors import invalid
from quorate_node.services import records
from quorate_node.services.records import RecordService
from quorate_proto.v1 import record_pb2 as pb
from support.fakes.lone_node import OFFICERS, expect_status


def returning(value):
    async def method(*_, **__):
        return value

    return method


def raising(error: Exception):
    async def method(*_):
        raise error

    return method


def service_with(**parts) -> RecordService:
    """Return a service whose record store has only these parts."""
    return RecordService(lambda: 0, SimpleNamespace(**parts), OFFICERS)


async def upload():
    yield pb.PutOpeningRequest(begin={"election": bytes(32), "layer": 1})


async def test_unknown_election_has_neither_a_status_nor_a_record():
    service = service_with(
        progress=returning(None), records=SimpleNamespace(record=returning(None))
    )
    for status in (
        await expect_status(service.GetSealedElection, pb.GetSealedElectionRequest()),
        await expect_status(service.FetchRecord, pb.FetchRecordRequest()),
    ):
        assert status.code is grpc.StatusCode.NOT_FOUND
        assert "or it is for members only" in status.message


async def test_record_that_has_left_the_disk_can_be_asked_for_again():
    record = SimpleNamespace(sha256=bytes(32), size=1, has_hashes=False)
    service = service_with(
        records=SimpleNamespace(record=returning(record)),
        store=SimpleNamespace(open=lambda _: None),
    )
    status = await expect_status(service.FetchRecord, pb.FetchRecordRequest())
    assert status.code is grpc.StatusCode.UNAVAILABLE
    assert status.message == "the record was removed from this node's disk: ask again"


@pytest.mark.parametrize(
    ("is_known", "message"), [(True, "it is not this layer's turn"), (False, "there is no ")]
)
async def test_reason_for_refusing_an_upload_is_given_only_to_a_reader(is_known, message):
    openings = SimpleNamespace(
        check_layer=raising(invalid("it is not this layer's turn")), is_known=returning(is_known)
    )
    status = await expect_status(service_with(openings=openings, store=None).PutOpening, upload())
    assert status.message.startswith(message)


async def test_upload_to_a_full_disk_is_sent_to_another_node(monkeypatch):
    monkeypatch.setattr(records, "receive_files", raising(OSError(errno.ENOSPC, "No space left")))
    openings = SimpleNamespace(check_layer=returning(SimpleNamespace(sealed=None)))
    status = await expect_status(service_with(openings=openings, store=None).PutOpening, upload())
    assert status.code is grpc.StatusCode.UNAVAILABLE
    assert status.message == "this node can't store it (No space left): ask another"
