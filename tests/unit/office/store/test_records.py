"""Records and heads as data format 6 has them. Every later version must open these."""

from base64 import b64decode

import pytest

from quorate_client import LocalError
from quorate_office.store.replication import rows
from quorate_office.store.replication.office_key import parse_key

KEY = b'{"quorate_office_key": 1, "key": "%s"}' % bytes(range(32)).hex().encode()
ROW = ["letters.csv", 100000000001, "Zoë", "members", 2, "CODE", "aa", "zoe@club.example", "", "7"]
ID = bytes.fromhex("dbaae0a6a522384c553bb6051f79da36")
RECORD = b64decode(
    "UHz09BNBCEkwn9r2s3HUHpeS/yqnTf9b4Ljr2cORt9FMfNC81yVs13LNzxS0aqvUB6/rWqoghKzrs+jZF2Sp+u13N1MN"
    "k00MxMgvLm1DiFwLZXB1+gfgWzXVnxjMWC9KVeLeA+QQelycUzxPaXW976Evpas1k0/OJz+ZG28GmciMeyu7KwgYw06c"
    "gkcjw8IKSdmOi8kQfpCAErVGGAzlIOfDuNApl76QFVwvDWMp1KkxT3jihnzjrF77DTULFZenLRJmtqyrp+4nGzPCRkUn"
    "+91MIQqq6+fmR7JYIzxJg0v6rJKrzTyQGUVOmT8q6EyQ97jVAWHTJIECudZXd25cX5jl7ARcCtDU/vq95y5QsY5UiQ7T"
    "wIb9HaLJ4K4="
)
HEAD = b64decode(
    "5JxHmUO953Gdyy3LLlo6jnSXtJhblXdmq63q4cNu7EuQpiVH0SZ9knwRkruShicNh90jzOODQDcHo2TOrZt98n5N+c8H"
    "RyN/Fju0IXqHaHSJXysJmWWGAOvBkWgVs53J0AsFHz7wzm4aMBPp/wt4JefynXOAVk5vcGaj7f4K1lowjvbTnBw3xO5A"
    "KSJcSbIepsmcqJV9XLBYuhBrghGI/Qp3grZaxLpjR5odPTHEoO09idxVzgLJMmkpDBu/Vjrzv6toVHAw/jjbD9Kc7M0/"
    "3X3r/cpgtPAx4f7hllQD"
)


def test_a_kept_record_opens_and_leads_to_its_heads_digest():
    key = parse_key(KEY)
    content, position = key.open(ID, RECORD)
    table, row = rows.decode(content)
    assert (table.table.name, row, position) == ("codes", ROW, 5)
    assert key.record_id(table.encode(table.key_of(row))) == ID
    head = key.open_head(HEAD)
    assert (head.cluster, head.revision, head.overrides) == ("c1", 3, (("c0", 9),))
    assert head.digest == int.from_bytes(key.hash(table.encode(row)))


def test_a_record_opens_only_under_its_id_and_is_no_head():
    key = parse_key(KEY)
    assert key.open(ID[::-1], RECORD) is key.open(ID, RECORD[:5]) is key.open_head(RECORD) is None


def test_short_records_all_have_the_same_length():
    key = parse_key(KEY)
    assert len({len(key.seal(ID, b"x" * length)) for length in range(240)}) == 1


@pytest.mark.parametrize(
    "content", [KEY.decode().encode("utf-16"), b"\xef\xbb\xbf" + KEY + b"\r\n"]
)
def test_a_key_file_is_read_as_editors_save_it(content):
    assert parse_key(content).is_same(parse_key(KEY))


@pytest.mark.parametrize("content", [b"", b"null", b"\xff\xfe\x00", KEY[:-9] + b'"}', b"[" * 9999])
def test_file_that_is_no_office_key_is_refused_without_being_quoted(content):
    with pytest.raises(LocalError, match=r"^this is not a file from `quorate desk share`"):
        parse_key(content)
