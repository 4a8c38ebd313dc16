"""Which keys may enter the roll: points that only the owner of a private key can sign for."""

from hashlib import sha512

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from hypothesis import given
from hypothesis import strategies as st

from quorate_proto.signing.ed25519 import (
    is_of_small_order,
    is_signed,
    is_signed_by_officer,
    is_voter_key,
)

P = 2**255 - 19
PUBLISHED = [  # RFC 8032, section 7.1
    "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
    "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
    "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025",
    "278117fc144c72340f67d0f2316e8386ceffbf2b2428c9c51fef7c597f1d426e",
    "ec172b93ad5e563f4932c70e1245034c35467ef2efd4d64ebf819683467e2bf2",
]
ANYBODYS = [  # every way to write a point of small order; the sign of x is the highest bit
    "0100000000000000000000000000000000000000000000000000000000000000",
    "0100000000000000000000000000000000000000000000000000000000000080",
    "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
    "0000000000000000000000000000000000000000000000000000000000000000",
    "0000000000000000000000000000000000000000000000000000000000000080",
    "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
    "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc85",
    "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
    "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac03fa",
    "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
    "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
]


@pytest.mark.parametrize("key", PUBLISHED)
def test_the_keys_of_rfc_8032_are_accepted(key: str) -> None:
    assert is_voter_key(bytes.fromhex(key))


@given(seed=st.binary(min_size=32, max_size=32))
def test_the_public_key_of_any_private_key_is_accepted(seed: bytes) -> None:
    assert is_voter_key(Ed25519PrivateKey.from_private_bytes(seed).public_key().public_bytes_raw())


@pytest.mark.parametrize("key", ANYBODYS)
def test_a_key_of_small_order_is_refused(key: str) -> None:
    assert is_of_small_order(bytes.fromhex(key))
    assert not is_voter_key(bytes.fromhex(key))


def test_a_signature_for_a_key_of_small_order_can_be_forged() -> None:
    """Why: the library takes this signature, which nobody's private key made."""
    identity = bytes.fromhex(ANYBODYS[0])
    Ed25519PublicKey.from_public_bytes(identity).verify(identity + bytes(32), b"whatever it is")


def test_bytes_that_are_no_curve_point_are_refused() -> None:
    taken = [is_voter_key(y.to_bytes(32, "little")) for y in range(2, 402)]
    assert taken[0] is False  # 2 is the first that has no x
    assert 150 < sum(taken) < 250


@pytest.mark.parametrize("y", range(19))
def test_a_non_canonical_encoding_of_a_point_is_refused(y: int) -> None:
    assert not is_voter_key((P + y).to_bytes(32, "little"))


@pytest.mark.parametrize("length", [0, 31, 33, 64])
def test_a_key_of_another_length_is_refused(length: int) -> None:
    assert not is_voter_key(b"\x58" * length)


def test_overlong_officers_signature_is_refused_before_the_key_is_read() -> None:
    assert not is_signed_by_officer(b"no point", b"message", bytes(73))


def test_key_or_signature_of_another_length_verifies_nothing() -> None:
    key = bytes.fromhex(PUBLISHED[0])
    assert not is_signed(key + b"\0", b"message", key * 2)
    assert not is_signed(key, b"message", key)


def test_signature_that_holds_only_through_a_point_of_small_order_is_refused() -> None:
    """Both satisfy the equation [S]B = R + [k]A, and the library accepts them."""
    order = 2**252 + 27742317777372353535851937790883648493
    neutral = (1).to_bytes(32, "little")
    base = bytes.fromhex("58" + "66" * 31)  # the key whose private scalar is 1

    for_neutral_key = base + (1).to_bytes(32, "little")
    Ed25519PublicKey.from_public_bytes(neutral).verify(for_neutral_key, b"message")
    assert not is_signed(neutral, b"message", for_neutral_key)

    k = int.from_bytes(sha512(neutral + base + b"message").digest(), "little") % order
    with_neutral_point = neutral + k.to_bytes(32, "little")
    Ed25519PublicKey.from_public_bytes(base).verify(with_neutral_point, b"message")
    assert not is_signed(base, b"message", with_neutral_point)
