"""What a voter signs to log in names the purpose, the cluster and the voter."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_proto.signing.login import login_message

AUTHORITY, CHALLENGE = bytes(range(32)), bytes(range(32, 64))
CALLS = st.tuples(
    st.none() | st.binary(min_size=32, max_size=32),
    st.text(st.characters(codec="utf-8")),
    st.binary(min_size=32, max_size=32),
)


def test_the_login_message_has_the_specified_bytes() -> None:
    assert login_message(AUTHORITY, "zoë", CHALLENGE) == (
        b"quorate/login/1\0" + AUTHORITY + b"\0\0\0\x04zo\xc3\xab" + CHALLENGE
    )
    assert login_message(None, "zoë", CHALLENGE) == (
        b"quorate/lab-login/1\0" + b"\0\0\0\x04zo\xc3\xab" + CHALLENGE
    )


@given(one=CALLS, other=CALLS)
def test_no_two_logins_have_the_same_bytes(
    one: tuple[bytes | None, str, bytes], other: tuple[bytes | None, str, bytes]
) -> None:
    assert (login_message(*one) == login_message(*other)) == (one == other)


@pytest.mark.parametrize("length", [0, 31, 33, 1020])
def test_a_challenge_of_another_length_is_never_signed(length: int) -> None:
    with pytest.raises(ValueError, match="32 bytes"):
        login_message(AUTHORITY, "ann", bytes(length))


def test_an_authority_of_another_length_than_a_hash_is_refused() -> None:
    with pytest.raises(ValueError, match="32 bytes"):
        login_message(b"the real cluster", "ann", CHALLENGE)
