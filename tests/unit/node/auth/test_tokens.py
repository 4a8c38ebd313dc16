"""Challenges and tokens are valid only for their purpose and lifetime."""

from string import printable

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from hypothesis import given
from hypothesis import strategies as st

from quorate_node.auth.secrets import ClusterSecret
from quorate_node.auth.tokens import (
    CHALLENGE_WINDOW_US,
    EXPIRED,
    TOKEN_LIFETIME_US,
    Bearer,
    KeyRing,
    TokenIssuer,
    mac,
)
from quorate_proto.signing.login import login_message
from quorate_replication.state import limits

SECRET, CLUSTER = ClusterSecret(bytes(range(32))), "0123456789abcdef" * 2
AUTHORITY = bytes(range(64, 96))
NOON = 1_800_000_000_000_000
KEY = Ed25519PrivateKey.from_private_bytes(bytes(32))
PUBLIC = KEY.public_key().public_bytes_raw()
HOUR_US = 3_600_000_000

NAMES = st.text(st.characters(codec="utf-8"), min_size=1).filter(limits.is_name)


@pytest.fixture
def identity() -> TokenIssuer:
    return TokenIssuer([SECRET], CLUSTER, AUTHORITY)


def same_elsewhere() -> TokenIssuer:
    return TokenIssuer([SECRET], CLUSTER, AUTHORITY)


def others() -> list[TokenIssuer]:
    """Another cluster of the same people, as little different as can be."""
    return [
        TokenIssuer([ClusterSecret(bytes(32))], CLUSTER, AUTHORITY),
        TokenIssuer([SECRET], "f" * 32, AUTHORITY),
    ]


# ------------------------------------------------------------------ challenges


def test_every_node_issues_the_same_challenge_and_accepts_its_signature(
    identity: TokenIssuer,
) -> None:
    challenge = identity.challenge("ann", NOON)
    assert same_elsewhere().challenge("ann", NOON) == challenge
    assert same_elsewhere().issued("ann", challenge, NOON)
    signature = KEY.sign(login_message(AUTHORITY, "ann", challenge))
    assert same_elsewhere().verify_login("ann", PUBLIC, challenge, signature)


@given(asked_us=st.integers(0, CHALLENGE_WINDOW_US - 1), waited_us=st.integers(0, 10**9))
def test_challenge_is_valid_for_one_to_two_minutes(asked_us: int, waited_us: int) -> None:
    identity, asked_us = same_elsewhere(), NOON + asked_us
    native = identity.issued("ann", identity.challenge("ann", asked_us), asked_us + waited_us)
    response = KEY.sign(identity.course_challenge("ann", asked_us))
    course = identity.verify_course_login("ann", PUBLIC, response, asked_us + waited_us)
    if waited_us <= CHALLENGE_WINDOW_US:
        assert native
        assert course
    if waited_us >= 2 * CHALLENGE_WINDOW_US:
        assert not native
        assert not course


def test_challenge_of_a_node_whose_clock_is_slightly_ahead_is_accepted(
    identity: TokenIssuer,
) -> None:
    turn = NOON - NOON % CHALLENGE_WINDOW_US
    ahead = identity.challenge("ann", turn)
    assert identity.issued("ann", ahead, turn - 1)
    assert not identity.issued("ann", ahead, turn - CHALLENGE_WINDOW_US - 1)


@given(a=NAMES, b=NAMES)
def test_no_two_names_share_a_challenge(a: str, b: str) -> None:
    identity = same_elsewhere()
    for make in (identity.challenge, identity.course_challenge):
        assert (make(a, NOON) == make(b, NOON)) == (a == b)
    assert identity.issued(b, identity.challenge(a, NOON), NOON) == (a == b)


def test_another_cluster_or_secret_gives_other_challenges(identity: TokenIssuer) -> None:
    all_of_them = [identity, *others()]
    assert len({each.challenge("ann", NOON) for each in all_of_them}) == 3
    assert len({each.course_challenge("ann", NOON) for each in all_of_them}) == 3


@pytest.mark.parametrize("length", [0, 31, 33, 64, 250_000])
def test_challenge_of_the_wrong_length_is_refused(identity: TokenIssuer, length: int) -> None:
    assert not identity.issued("ann", bytes(length), NOON)


# ------------------------------------------------------------------ native logins


@pytest.mark.parametrize(
    ("authority", "name"), [(bytes(32), "ann"), (None, "ann"), (AUTHORITY, "bob")]
)
def test_login_signed_for_another_cluster_or_voter_is_refused(
    identity: TokenIssuer, authority: bytes | None, name: str
) -> None:
    """A false server may hand on the challenge of the real one: what she signs names the false."""
    challenge = identity.challenge("ann", NOON)
    signature = KEY.sign(login_message(authority, name, challenge))
    assert not identity.verify_login("ann", PUBLIC, challenge, signature)


def test_lab_mode_accepts_only_logins_signed_for_lab_mode() -> None:
    lab = TokenIssuer([SECRET], CLUSTER, None)
    challenge = lab.challenge("ann", NOON)
    assert lab.verify_login(
        "ann", PUBLIC, challenge, KEY.sign(login_message(None, "ann", challenge))
    )
    signature = KEY.sign(login_message(AUTHORITY, "ann", challenge))
    assert not lab.verify_login("ann", PUBLIC, challenge, signature)


def test_course_and_native_login_signatures_are_not_interchangeable(identity: TokenIssuer) -> None:
    native, course = identity.challenge("ann", NOON), identity.course_challenge("ann", NOON)
    assert not identity.issued("ann", course, NOON)
    for challenge in (native, course):
        raw = KEY.sign(challenge)
        whole = KEY.sign(login_message(AUTHORITY, "ann", challenge))
        assert not identity.verify_login("ann", PUBLIC, challenge, raw)
        for response in (whole, whole + challenge):
            assert not identity.verify_course_login("ann", PUBLIC, response, NOON)
    assert not identity.verify_course_login("ann", PUBLIC, KEY.sign(native), NOON)


def test_a_signature_derived_from_the_voters_is_refused(identity: TokenIssuer) -> None:
    """S and S + L are the same to a careless check (RFC 8032, section 8.4)."""
    order = 2**252 + 27742317777372353535851937790883648493
    challenge = identity.challenge("ann", NOON)
    signature = KEY.sign(login_message(AUTHORITY, "ann", challenge))
    other = int.from_bytes(signature[32:], "little") + order
    made = signature[:32] + other.to_bytes(32, "little")
    assert not identity.verify_login("ann", PUBLIC, challenge, made)


def test_small_order_key_cannot_log_in(identity: TokenIssuer) -> None:
    """Such a key may be on the roll from before it was refused there."""
    anybodys = bytes([1]) + bytes(31)
    forged = anybodys + bytes(32)
    challenge = identity.challenge("ann", NOON)
    assert not identity.verify_login("ann", anybodys, challenge, forged)
    assert not identity.verify_course_login("ann", anybodys, forged, NOON)


# ------------------------------------------------------------------ logins of the course


@given(name=NAMES)
def test_course_login_accepts_only_a_detached_or_a_combined_signature(name: str) -> None:
    identity = same_elsewhere()
    challenge = identity.course_challenge(name, NOON)
    signature = KEY.sign(challenge)
    for good in (signature, signature + challenge):
        assert identity.verify_course_login(name, PUBLIC, good, NOON)
        for bad in (good[:-1], good + b"\0", b"\0" + good, good[::-1], bytes(len(good)), b""):
            assert not identity.verify_course_login(name, PUBLIC, bad, NOON)


def test_the_combined_form_must_end_with_the_challenge_that_was_signed(
    identity: TokenIssuer,
) -> None:
    earlier = identity.course_challenge("ann", NOON - CHALLENGE_WINDOW_US)
    signature = KEY.sign(identity.course_challenge("ann", NOON))
    assert not identity.verify_course_login("ann", PUBLIC, signature + earlier, NOON)
    assert identity.verify_course_login("ann", PUBLIC, KEY.sign(earlier) + earlier, NOON)


@given(key=st.binary(max_size=64), response=st.binary(max_size=200))
def test_login_verification_never_raises_for_any_key_or_response(
    key: bytes, response: bytes
) -> None:
    assert same_elsewhere().verify_course_login("ann", key, response, NOON) is False
    assert same_elsewhere().verify_login("ann", key, bytes(32), response) is False


# ------------------------------------------------------------------ tokens


@given(name=NAMES, version=st.integers(1, 2**64 - 1), now_us=st.integers(0, limits.LATEST_US))
def test_a_token_names_its_bearer_on_every_node_for_exactly_an_hour(
    name: str, version: int, now_us: int
) -> None:
    token, expiry_us = same_elsewhere().token(name, version, now_us)
    elsewhere = same_elsewhere()
    assert expiry_us == now_us + HOUR_US == now_us + TOKEN_LIFETIME_US
    bearer = Bearer(name, version)
    assert elsewhere.bearer(token, now_us) == bearer
    assert elsewhere.bearer(token, expiry_us - 1) == bearer
    assert elsewhere.bearer(token, expiry_us) == Bearer(name, EXPIRED)
    assert elsewhere.bearer(token, expiry_us + 10**12) == Bearer(name, EXPIRED)


@pytest.mark.parametrize("name", ["a", "nul\0inside", "\0", "投票者", "x" * 256, printable])
def test_token_with_a_flipped_bit_or_truncated_is_refused(identity: TokenIssuer, name: str) -> None:
    token, _ = identity.token(name, 7, NOON)
    for bit in range(8 * len(token)):
        flipped = bytearray(token)
        flipped[bit // 8] ^= 1 << bit % 8
        assert identity.bearer(bytes(flipped), NOON) is None
    for length in range(len(token)):
        assert identity.bearer(token[:length], NOON) is None
        assert identity.bearer(token[length + 1 :], NOON) is None
    assert identity.bearer(token, NOON) == Bearer(name, 7)


@given(token=st.binary(max_size=2000))
def test_made_up_tokens_are_refused_and_never_raise(token: bytes) -> None:
    assert same_elsewhere().bearer(token, NOON) is None


def test_token_for_the_longest_name_is_accepted(identity: TokenIssuer) -> None:
    name = "\N{BALLOT BOX WITH BALLOT}" * 85  # of 3 bytes each
    token, _ = identity.token(name, 2**64 - 1, NOON)
    assert identity.bearer(token, NOON) == Bearer(name, 2**64 - 1)


def test_tokens_of_another_cluster_or_secret_are_refused(identity: TokenIssuer) -> None:
    for other in others():
        token, _ = other.token("ann", 1, NOON)
        assert identity.bearer(token, NOON) is None


def test_challenge_is_not_accepted_as_a_token_or_as_its_mac(identity: TokenIssuer) -> None:
    """Challenges and tokens have keys of their own: who may ask for any MAC must not forge."""
    token, _ = identity.token("ann", 1, NOON)
    body = token[:-32]
    for name in ("ann", body[8:].decode("latin-1")):
        for challenge in (identity.challenge(name, NOON), identity.course_challenge(name, NOON)):
            assert identity.bearer(body + challenge, NOON) is None


# ------------------------------------------------------------------ one secret after another

THIEF = TokenIssuer([SECRET], CLUSTER, AUTHORITY)
SWITCH = NOON + 30_000_000


def rotated(*, old_until_us: int) -> TokenIssuer:
    """Return a node whose file says that another secret is in use from SWITCH on."""
    old = ClusterSecret(SECRET.value, until_us=old_until_us)
    new = ClusterSecret(bytes(32), from_us=SWITCH)
    return TokenIssuer([old, new], CLUSTER, AUTHORITY)


def test_secret_rotation_does_not_end_tokens_or_challenges_early(
    identity: TokenIssuer,
) -> None:
    token, _ = identity.token("ann", 1, NOON)
    challenge = identity.challenge("ann", SWITCH - 1)
    response = KEY.sign(identity.course_challenge("ann", SWITCH - 1))
    identity.set_secrets(
        [ClusterSecret(SECRET.value, until_us=SWITCH + HOUR_US), ClusterSecret(bytes(32), SWITCH)]
    )
    assert identity.bearer(token, NOON + HOUR_US - 1) == Bearer("ann", 1)
    assert identity.issued("ann", challenge, SWITCH + CHALLENGE_WINDOW_US // 2)
    assert identity.verify_course_login("ann", PUBLIC, response, SWITCH + CHALLENGE_WINDOW_US // 2)


def test_nodes_that_switch_secrets_at_different_times_accept_each_others_tokens() -> None:
    late, early = same_elsewhere(), rotated(old_until_us=SWITCH + HOUR_US)
    token, _ = late.token("ann", 1, SWITCH - 1)
    assert early.bearer(token, SWITCH - 1) == Bearer("ann", 1)
    assert late.bearer(early.token("ann", 1, SWITCH - 1)[0], SWITCH - 1) == Bearer("ann", 1)
    ahead, behind = SWITCH + 1_000_000, SWITCH - 1_000_000  # their clocks differ by two seconds
    assert early.bearer(early.token("ann", 1, ahead)[0], behind) == Bearer("ann", 1)
    assert early.bearer(early.token("ann", 1, behind)[0], ahead) == Bearer("ann", 1)
    assert early.issued("ann", early.challenge("ann", ahead), behind)
    assert early.issued("ann", early.challenge("ann", behind), ahead)


def test_a_stolen_secret_is_useless_after_it_expires() -> None:
    end = SWITCH + 5_000_000
    node = rotated(old_until_us=end)
    forged, _ = THIEF.token("ann", 1, end)
    assert node.bearer(forged, end) == Bearer("ann", EXPIRED)  # at most a first answer
    later = end + 2 * CHALLENGE_WINDOW_US
    assert not node.issued("ann", THIEF.challenge("ann", later), later)
    response = KEY.sign(THIEF.course_challenge("ann", later))
    assert not node.verify_course_login("ann", PUBLIC, response, later)
    assert THIEF.bearer(node.token("ann", 1, end)[0], end) is None  # nor does it know the new one


def test_a_meetings_token_lasts_twelve_hours_from_the_login_and_no_longer_than_its_secret(identity):
    token, _ = identity.token("ann", 7, NOON)
    longer, expiry_us = identity.for_meeting(token)
    assert expiry_us == NOON + 12 * HOUR_US
    assert identity.for_meeting(longer) == (longer, expiry_us)
    assert identity.bearer(longer, expiry_us - 1) == Bearer("ann", 7)
    assert identity.bearer(longer, expiry_us) == Bearer("ann", EXPIRED)
    ending = ClusterSecret(SECRET.value, until_us=NOON + HOUR_US)
    rotated = TokenIssuer([ending, ClusterSecret(bytes(32), NOON)], CLUSTER, AUTHORITY)
    assert rotated.for_meeting(token) == (longer, NOON + HOUR_US)
    assert rotated.bearer(longer, NOON + HOUR_US) == Bearer("ann", EXPIRED)


def test_token_of_an_unknown_version_is_refused_despite_its_valid_mac() -> None:
    secrets = [ClusterSecret(bytes(32))]
    issuer = TokenIssuer(secrets, "c" * 32, None)
    token, _ = issuer.token("ann", 1, NOON)
    key = KeyRing(secrets, "c" * 32).current(NOON).token
    body = b"\x63" + token[1:-32]
    assert issuer.bearer(body + mac(key, body), NOON) is None


@pytest.mark.parametrize("name", ["", "x" * 1024], ids=["no name", "oversized"])
def test_token_of_an_impossible_length_is_refused_despite_its_valid_mac(
    identity: TokenIssuer, name: str
) -> None:
    token, _ = identity.token(name, 1, NOON)
    assert identity.bearer(token, NOON) is None
