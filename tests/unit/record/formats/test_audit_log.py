"""The fields that a row of the audit log must have."""

import pytest

from quorate_proto.signing.actions import encode_row
from quorate_record.formats import audit_log

ID = bytes(16)


def row(by: bytes, action_id: bytes, signature=b"", what="annul", officer="") -> bytes:
    return encode_row(
        at_us=1,
        by=by,
        action_id=action_id,
        act_object=b"{}",
        signature=signature,
        what=what,
        officer=officer,
    )


@pytest.mark.parametrize(
    ("written", "problem"),
    [
        (row(ID[1:], ID), "and id must have 16 bytes or none"),
        (row(ID, ID[1:]), "and id must have 16 bytes or none"),
        (row(b"", b"", officer="Ada"), "row.officer: is not a known field"),
    ],
    ids=["short signer", "short id", "officer without id"],
)
def test_malformed_row_is_refused(written: bytes, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        audit_log.read(written)


def test_unsigned_row_may_name_a_signer_only_for_an_unsigned_call_with_an_id() -> None:
    assert audit_log.read(row(ID, ID)).has_required_fields
    assert not audit_log.read(row(ID, ID, what="confirm")).has_required_fields
    assert not audit_log.read(row(ID, b"")).has_required_fields
