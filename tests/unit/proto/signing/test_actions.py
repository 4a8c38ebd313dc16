"""The signed bytes of officers' actions match another implementation; canonical JSON."""

import json
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, EllipticCurvePublicKey
from cryptography.hazmat.primitives.hashes import SHA256
from hypothesis import given
from hypothesis import strategies as st

from quorate_proto.signing.actions import action_message, encode_row, row_signer
from quorate_proto.signing.encoding import MAX_JSON_DEPTH, from_base64, from_json, to_json
from quorate_proto.signing.roll import signer_of
from support.trust import lines, member, vectors

TRUST = vectors()
ROWS = lines("actions.jsonl")
SIGNED = [row for row in ROWS if json.loads(row)["by"]]


def test_messages_rows_and_signatures_are_those_of_the_record() -> None:
    [der] = [from_base64(each) for each in json.loads(member("certificates.json"))["officers"]]
    key = x509.load_der_x509_certificate(der).public_key()
    assert isinstance(key, EllipticCurvePublicKey)
    assert len(SIGNED) == len(TRUST["acts"])
    for row, made in zip(SIGNED, TRUST["acts"], strict=True):
        reported = json.loads(row)
        cluster, action_id = bytes.fromhex(TRUST["cluster"]), from_base64(reported["id"])
        message = action_message(cluster, action_id, reported["what"], to_json(reported["object"]))
        assert message.hex() == made["message"]
        key.verify(from_base64(reported["signature"]), message, ECDSA(SHA256()))
        assert row_signer(row) == signer_of(der)


@pytest.mark.parametrize("row", ROWS)
def test_a_row_is_written_as_the_record_has_it(row: bytes) -> None:
    reported = json.loads(row)
    assert row == encode_row(
        at_us=reported["at"],
        by=from_base64(reported["by"]),
        action_id=from_base64(reported["id"]),
        act_object=to_json(reported["object"]),
        signature=from_base64(reported["signature"]),
        what=reported["what"],
    )


values = st.recursive(
    st.booleans() | st.integers(-(2**53) + 1, 2**53 - 1) | st.text(),
    lambda some: st.lists(some, max_size=3) | st.dictionaries(st.text(), some, max_size=3),
    max_leaves=8,
)


@given(value=values)
def test_canonical_json_round_trips_and_has_one_encoding(value: Any) -> None:
    written = to_json(value)
    assert from_json(written) == value
    for other in (written + b" ", b" " + written, json.dumps(value, indent=1).encode()):
        if other != written:
            with pytest.raises(ValueError, match="not canonical JSON"):
                from_json(other)


@given(data=st.binary(max_size=40))
def test_arbitrary_bytes_are_canonical_json_or_raise_value_error(data: bytes) -> None:
    try:
        value = from_json(data)
    except ValueError:
        return
    assert to_json(value) == data


@pytest.mark.parametrize(
    "data",
    [
        b"null",
        b"[1.0]",
        b"1e3",
        b"NaN",
        b"-0",
        b'{"a":1,"a":1}',
        b'{"b":1,"a":1}',
        b"9007199254740992",
        b'"\\ud800"',
        b'"\xff"',
        b"[" * 100_000,
        b"[" * (MAX_JSON_DEPTH + 1) + b"]" * (MAX_JSON_DEPTH + 1),
        b'"' + b'\\"' * 50_000,
    ],
)
def test_json_that_is_not_canonical_is_rejected(data: bytes) -> None:
    with pytest.raises(ValueError, match="not canonical JSON"):
        from_json(data)


@pytest.mark.parametrize("value", [None, 1.5, [None], {"a": 2**53}, "\ud800", {1: "a"}])
def test_a_value_without_a_canonical_form_is_not_encoded(value: object) -> None:
    with pytest.raises(ValueError, match="not canonical JSON"):
        to_json(value)
