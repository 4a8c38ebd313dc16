"""A downloaded record is written only if its parts fit together and match its hash."""

from hashlib import sha256

import pytest

from quorate_client.sealed.files import RecordWriter
from quorate_client.transport.streams import InvalidResponse
from quorate_proto.v1.record_pb2 import FetchRecordResponse
from quorate_record.formats import archive

RECORD = b"a record"
RECORD_BYTES = len(RECORD)


def first_part(data=RECORD, *, size=RECORD_BYTES, offset=0):
    return FetchRecordResponse(offset=offset, size=size, sha256=sha256(RECORD).digest(), data=data)


@pytest.fixture
def writer(tmp_path):
    with RecordWriter(tmp_path / "board.qrecord", b"e" * 32) as writer:
        yield writer


@pytest.mark.parametrize(
    "part",
    [first_part(offset=1), first_part(size=0), first_part(size=archive.MAX_BYTES + 1)],
    ids=["wrong offset", "no size", "too large"],
)
def test_part_with_a_wrong_offset_or_size_is_refused(writer, part):
    with pytest.raises(InvalidResponse, match="the wrong part of the record"):
        writer.add_part(part)


@pytest.mark.parametrize(
    "part", [first_part(b"a forged"), first_part(size=4)], ids=["other bytes", "more bytes"]
)
def test_record_that_differs_from_its_description_is_fetched_again(writer, part, tmp_path):
    with pytest.raises(InvalidResponse, match="does not match the hash"):
        writer.add_part(part)
    assert writer.request.offset == 0
    assert writer.add_part(first_part())
    writer.finish()
    assert (tmp_path / "board.qrecord").read_bytes() == RECORD
