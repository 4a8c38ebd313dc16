"""A printed code gives the same two keys everywhere, and typos are detected."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from hypothesis import given
from hypothesis import strategies as st

from quorate_proto.signing.codes import (
    ALPHABET,
    derive_lookup,
    derive_seeds,
    format_code,
    make_code,
    read_code,
)
from support.trust import vectors

TRUST = vectors()
CLUSTER = bytes.fromhex(TRUST["cluster"])
CODE = "1TCHBGTBYNXBF8EV18KCMYP96A"


CODED = [voter for voter in TRUST["voters"] if voter["code"] is not None]


@pytest.mark.parametrize("voter", CODED, ids=lambda voter: str(voter["name"]))
def test_the_keys_are_those_of_the_other_implementation(voter: dict[str, str]) -> None:
    login, ballot = derive_seeds(read_code(voter["code"]), CLUSTER, voter["name"])
    assert (login.hex(), ballot.hex()) == (voter["login_seed"], voter["ballot_seed"])
    public = [Ed25519PrivateKey.from_private_bytes(s).public_key() for s in (login, ballot)]
    assert [key.public_bytes_raw().hex() for key in public] == [
        voter["login_key"],
        voter["ballot_key"],
    ]


@pytest.mark.parametrize(("typed", "meant"), TRUST["codes_read"].items())
def test_a_code_is_read_however_it_is_typed(typed: str, meant: str) -> None:
    assert read_code(typed) == meant


@given(random=st.binary(min_size=16, max_size=16))
def test_a_printed_code_round_trips(random: bytes) -> None:
    code = make_code(random)
    assert read_code(format_code(code)) == read_code(code.lower()) == code
    bits = "".join(f"{ALPHABET.index(c):05b}" for c in code[:25])
    assert bits == "".join(f"{byte:08b}" for byte in random)[:125]


def test_format_2_has_the_lookup_key_of_the_specification() -> None:
    """The expected value was computed with sha256sum."""
    assert derive_lookup(CODE).hex() == "b16736894edf57544e9f1e0c8f648108"


def test_a_code_is_printed_in_groups_of_five() -> None:
    assert format_code(CODE) == "1TCHB-GTBYN-XBF8E-V18KC-MYP96A"


@pytest.mark.parametrize(
    ("typed", "why"),
    [
        (CODE[:-1], "26 letters and digits, and this has 25"),
        (f"{CODE}0", "this has 27"),
        (CODE.replace("C", "U"), "no U"),
        ("1TCHBGTBYNXBF8EV18KCMYP96\u0391", "only letters and digits"),  # a Greek alpha
        (CODE[1] + CODE[0] + CODE[2:], "compare it with the letter"),
        ("", "this has 0"),
    ],
)
def test_a_typo_is_reported_without_the_code(typed: str, why: str) -> None:
    with pytest.raises(ValueError, match=why) as caught:
        read_code(typed)
    assert CODE[2:20] not in str(caught.value)


def test_a_name_gives_the_same_keys_however_its_accents_and_ends_are_written() -> None:
    assert derive_seeds(CODE, CLUSTER, " Zoe\u0308 ") == derive_seeds(CODE, CLUSTER, "Zo\u00eb")
    assert derive_seeds(CODE, CLUSTER, "Zoe") != derive_seeds(CODE, CLUSTER, "Zo\u00eb")
    assert derive_seeds(CODE, bytes(16), "ada") != derive_seeds(CODE, CLUSTER, "ada")


def test_code_is_made_only_of_sixteen_bytes() -> None:
    with pytest.raises(ValueError, match="a code is made of 16 bytes, not 15"):
        make_code(bytes(15))
