"""The log of the roll is written and signed byte for byte as another implementation does it."""

import json
from typing import Any

import pytest
import rfc8785
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from hypothesis import given
from hypothesis import strategies as st

from quorate_proto.signing import merkle
from quorate_proto.signing.ed25519 import is_signed, is_signed_by_officer
from quorate_proto.signing.encoding import MAX_JSON_INT, digest, from_base64
from quorate_proto.signing.roll import (
    EMPTY_HASH,
    Act,
    Add,
    Change,
    NewKeys,
    Reissue,
    Remove,
    batch_message,
    batch_row,
    hash_name,
    keys_row,
    parse_change,
    signer_of,
)
from support.trust import lines, member, vectors

TRUST = vectors()
CLUSTER = bytes.fromhex(TRUST["cluster"])
ROWS = lines("roll.jsonl")
BATCHES = [json.loads(row) for row in ROWS if b'"acts"' in row]

KEYS = st.binary(min_size=32, max_size=32)
NUMBERS = st.integers(1, MAX_JSON_INT)
TEXTS = st.text(st.characters(codec="utf-8"))
ACTS = st.one_of(
    st.builds(Add, NUMBERS, TEXTS, NUMBERS, KEYS, KEYS, KEYS),
    st.builds(Change, NUMBERS, TEXTS, NUMBERS),
    st.builds(Reissue, NUMBERS, NUMBERS, KEYS, KEYS),
    st.builds(Remove, NUMBERS),
)


def acts_of(batch: dict[str, Any]) -> list[bytes]:
    return [rfc8785.dumps(act) for act in batch["acts"]]


def test_batches_are_signed_as_the_other_implementation_signs_them() -> None:
    before = EMPTY_HASH
    certificate = x509.load_der_x509_certificate(
        from_base64(json.loads(member("certificates.json"))["officers"][0])
    )
    key = certificate.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    for batch, expected in zip(BATCHES, TRUST["batches"], strict=True):
        message = batch_message(CLUSTER, batch["seq"], before, acts_of(batch))
        assert message.hex() == expected
        assert signer_of(certificate.public_bytes(Encoding.DER)) == from_base64(batch["by"])
        assert is_signed_by_officer(key, message, from_base64(batch["signature"]))
        assert not is_signed_by_officer(key, message + b"x", from_base64(batch["signature"]))
        before = digest(message)


def test_rows_are_written_as_in_the_record() -> None:
    for row in ROWS:
        output = json.loads(row)
        if "acts" in output:
            signed = (from_base64(output["by"]), output["seq"], from_base64(output["signature"]))
            assert batch_row([parse_change(act).write() for act in acts_of(output)], *signed) == row
        else:
            keys = _new_keys(output)
            assert keys_row(keys, [from_base64(s) for s in output["signatures"]]) == row


def test_replaced_keys_are_signed_by_the_old_one_and_both_new_ones() -> None:
    (output,) = (json.loads(row) for row in ROWS if b'"replace-key"' in row)
    (added,) = (a for b in BATCHES for a in b["acts"] if (a["act"], a["number"]) == ("add", 6))
    keys = _new_keys(output)
    assert keys.message(CLUSTER).hex() == TRUST["replace_key_message"]
    signers = (from_base64(added["ballot_key"]), keys.login_key, keys.ballot_key)
    for signer, signature in zip(signers, output["signatures"], strict=True):
        assert is_signed(signer, keys.message(CLUSTER), from_base64(signature))
        assert not is_signed(signer, keys.message(bytes(16)), from_base64(signature))


def _new_keys(output: dict[str, Any]) -> NewKeys:
    keys = from_base64(output["login_key"]), from_base64(output["ballot_key"])
    return NewKeys(output["number"], output["version"], *keys)


def test_names_are_hashed_as_the_other_implementation_does_it() -> None:
    for voter in TRUST["voters"]:
        salt = bytes.fromhex(voter["name_salt"])
        assert hash_name(voter["name"], voter["number"], salt).hex() == voter["name_hash"]


def test_the_root_of_a_log_is_that_of_the_other_implementation() -> None:
    freeze = json.loads(lines("actions.jsonl")[0])["object"]["roll"]
    assert from_base64(freeze["root"]) == merkle.root(ROWS[: freeze["count"]])
    assert merkle.root([]) == digest(b"")


@given(act=ACTS)
def test_a_change_round_trips_as_canonical_json(act: Act) -> None:
    assert rfc8785.dumps(json.loads(act.write())) == act.write()
    assert parse_change(act.write()) == act


@pytest.mark.parametrize(
    "other",
    [
        b'{"act": "strike","number":5}',
        b'{"number":5,"act":"strike"}',
        b'{"act":"strike","number":5,"number":5}',
        b'{"act":"strike","number":5,"why":""}',
        b'{"act":"strike","number":5.0}',
        b'{"act":"strike","number":true}',
        b'{"act":"strike","number":0}',
        b'{"act":"strike","number":9007199254740992}',
        b'{"act":"strike"}',
        b'{"act":"strike","number":5}\n',
        b'{"act":"change","group":"\\u0061","number":5,"weight":1}',
        b'{"act":"change","group":"\\ud800","number":5,"weight":1}',
        b'{"act":"change","group":7,"number":5,"weight":1}',
        b'{"act":"grow","number":5}',
        b'{"act":[],"number":5}',
        b"[" * 100_000,
        b"9" * 5000,
        b"\xff",
        b"[]",
        b"null",
        b"",
        Add(5, "a", 1, bytes(31), bytes(32), bytes(32)).write(),
        Add(5, "a", 1, bytes(32), bytes(32), bytes(32)).write().replace(b'A"', b'B"', 1),
        Add(5, "a", 1, bytes(32), bytes(32), bytes(32)).write().replace(b'A"', b'A="', 1),
    ],
)
def test_a_change_has_one_encoding(other: bytes) -> None:
    with pytest.raises(ValueError):  # noqa: PT011 - whatever is wrong with it
        parse_change(other)


@given(count=st.integers(0, 70))
def test_a_growing_merkle_tree_has_the_roots_of_rfc_9162(count: int) -> None:
    entries = [b"%d" % number for number in range(count)]
    assert merkle.root(entries) == _root(entries)


def _root(entries: list[bytes]) -> bytes:
    """Say RFC 9162, section 2.1.1, word by word."""
    if not entries:
        return digest(b"")
    if len(entries) == 1:
        return digest(b"\0" + entries[0])
    k = 1
    while 2 * k < len(entries):
        k *= 2
    return digest(b"\1" + _root(entries[:k]) + _root(entries[k:]))


@pytest.mark.parametrize("key", TRUST["small_order"])
def test_a_key_of_small_order_verifies_no_signature(key: str) -> None:
    point, zero = bytes.fromhex(key), bytes(32)
    assert not is_signed(point, b"anything", point + zero)


@pytest.mark.parametrize(
    ("change", "problem"),
    [
        (Reissue(1, 2, bytes(29), bytes(32)), "a key or a hash must have 32 bytes"),
        (Change(0, "members", 1), "expected a positive integer"),
        (Change(1, "members", MAX_JSON_INT + 1), "expected a positive integer"),
        (Change(1, 7, 1), "expected a string"),
    ],
)
def test_change_with_an_invalid_field_is_refused(change: Act, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        parse_change(change.write())
