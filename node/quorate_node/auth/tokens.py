"""Stateless challenges and tokens, derived from the cluster secret and valid on every node.

Rule 1: a challenge is the MAC of a name and a time window. Nothing is stored, and it does not
depend on the roll, so a lagging node issues the same one.
Rule 2: a native client signs the challenge together with its purpose, the cluster and the voter's
name. A course client signs its challenge bare. Each kind has its own keys, so a signature for one
is useless for the other. The earliest native clients sign the native challenge bare, and are
likewise admitted only with `course_login`.
Rule 3: a token is a name, a key version and an expiry with their MAC. The key version is checked
against the roll when a command is applied. A token for one election or meeting also has the id of
its electorate, and is checked against that.
Rule 4: during a secret rotation both secrets are known (`secrets`). A challenge expires with
its time window, and a token with its secret at the latest.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from struct import Struct
from typing import NamedTuple

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from cryptography.hazmat.primitives.constant_time import bytes_eq
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.hmac import HMAC
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_node.auth.secrets import FOREVER_US, ClusterSecret
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing import x509
from quorate_proto.signing.ed25519 import is_of_small_order
from quorate_proto.signing.electorate import ID_BYTES
from quorate_proto.signing.login import CHALLENGE_BYTES, login_message

KEY_BYTES = 32
SKEW_US = 5_000_000  # another node may switch to a new secret this much earlier or later


@dataclass(frozen=True, slots=True, repr=False)
class MacKeys:
    """The keys of one secret. It issues from `from_us` to `retired_us`, and expires `until_us`."""

    login: HMAC
    course: HMAC
    token: HMAC
    fingerprint: bytes
    """Identifies the secret without revealing it."""
    from_us: int
    retired_us: int
    until_us: int


class KeyRing:
    """The keys of all known secrets. Iteration starts with the newest."""

    def __init__(self, secrets: Sequence[ClusterSecret], cluster_id: str) -> None:
        later = [secret.from_us for secret in secrets[1:]]
        retired = [min(later[number:], default=FOREVER_US) for number in range(len(secrets))]
        self._newest_first = [
            MacKeys(
                login=_keyed(secret.value, cluster_id, b"quorate login challenge v1"),
                course=_keyed(secret.value, cluster_id, b"quorate challenge v1"),
                token=_keyed(secret.value, cluster_id, b"quorate token v1"),
                fingerprint=x509.secret_fingerprint(secret.value, cluster_id),
                from_us=secret.from_us,
                retired_us=retired_us,
                until_us=secret.until_us,
            )
            for secret, retired_us in zip(secrets, retired, strict=True)
        ][::-1]

    def __iter__(self) -> Iterator[MacKeys]:
        return iter(self._newest_first)

    def current(self, now_us: int) -> MacKeys:
        """Return the keys for new challenges and tokens."""
        begun = (keys for keys in self if keys.from_us <= now_us)
        return next(begun, self._newest_first[-1])

    def in_use_between(self, begin_us: int, end_us: int) -> Iterator[MacKeys]:
        """Yield the keys that any node may have used between two times."""
        for keys in self:
            if keys.from_us - SKEW_US < end_us and begin_us < keys.retired_us + SKEW_US:
                yield keys


def mac(key: HMAC, message: bytes) -> bytes:
    """Return the HMAC-SHA-256 of a message."""
    made = key.copy()  # half the cost of a new HMAC
    made.update(message)
    return made.finalize()


def _keyed(secret: bytes, cluster_id: str, purpose: bytes) -> HMAC:
    key = HKDF(SHA256(), KEY_BYTES, salt=cluster_id.encode(), info=purpose).derive(secret)
    return HMAC(key, SHA256())


TOKEN_LIFETIME_US = 3_600_000_000
MEETING_TOKEN_LIFETIME_US = 12 * TOKEN_LIFETIME_US  # one login lasts the evening
CHALLENGE_WINDOW_US = 60_000_000  # the current and the previous window are accepted
SIGNATURE_BYTES = 64
MAX_TOKEN_BYTES = 1024

_TOKEN = Struct(">BQQ")  # version, expiry (microseconds since 1970), key version
_TOKEN_VERSION, _ENTRY_TOKEN_VERSION = 1, 3  # the latter has an electorate's id before the name
_MEETING_VERSIONS = {_TOKEN_VERSION: 2, _ENTRY_TOKEN_VERSION: 4}  # their forms that last longer
_ID_BYTES_BY_VERSION = {1: 0, 2: 0, 3: ID_BYTES, 4: ID_BYTES}
EXPIRED = 0
_MAC_BYTES = 32


class Bearer(NamedTuple):
    """The voter that a token names. The key version is EXPIRED if the token has expired."""

    voter_name: str
    key_version: int
    electorate: bytes = b""
    """The id of the only electorate that the token is good for; empty for a login to the roll."""

    @property
    def message(self) -> pb.Bearer:
        """Its form in commands."""
        return pb.Bearer(**self._asdict())


class TokenIssuer:
    """Issues and verifies challenges and tokens.

    Args:
        secrets: the cluster's secrets, oldest first.
        cluster_id: separates the tokens of different clusters.
        authorities: the hashes of the CA keys, one of which voters sign; None in lab mode.
    """

    def __init__(
        self, secrets: Sequence[ClusterSecret], cluster_id: str, *authorities: bytes | None
    ) -> None:
        self.cluster_id = cluster_id
        self._authorities = authorities
        self._ring = KeyRing(secrets, cluster_id)

    def set_secrets(self, secrets: Sequence[ClusterSecret]) -> None:
        """Replace the secrets. Tokens of a secret that remains stay valid."""
        self._ring = KeyRing(secrets, self.cluster_id)

    def set_authorities(self, *authorities: bytes) -> None:
        """Replace the CA key hashes that logins are signed for."""
        self._authorities = authorities

    def fingerprint(self, now_us: int) -> bytes:
        """Return the fingerprint of the secret for new tokens."""
        return self._ring.current(now_us).fingerprint

    def accepts(self, fingerprint: bytes, now_us: int) -> bool:
        """Return whether tokens of the secret with this fingerprint are accepted."""
        return any(
            keys.fingerprint == fingerprint and now_us < keys.until_us for keys in self._ring
        )

    # ------------------------------------------------------------------ challenges

    def challenge(self, name: str, now_us: int) -> bytes:
        """Return the current challenge for a name."""
        return _window_challenge(
            self._ring.current(now_us).login, name, now_us // CHALLENGE_WINDOW_US
        )

    def course_challenge(self, name: str, now_us: int) -> bytes:
        """Return the current challenge for a client of the course."""
        return _window_challenge(
            self._ring.current(now_us).course, name, now_us // CHALLENGE_WINDOW_US
        )

    def issued(self, name: str, challenge: bytes, now_us: int) -> bool:
        """Return whether any node issued this challenge to `name` in the last minute.

        The next window counts too, because another node's clock may be ahead.
        """
        if len(challenge) != CHALLENGE_BYTES:
            return False
        windows = self._windows(now_us, ahead=1)
        return any(
            bytes_eq(challenge, _window_challenge(keys.login, name, n)) for keys, n in windows
        )

    def verify_login(
        self, name: str, public_key: bytes, challenge: bytes, signature: bytes
    ) -> bool:
        """Return whether the signature is a login to this cluster with this challenge."""
        messages = (login_message(each, name, challenge) for each in self._authorities)
        return any(_verifies(public_key, signature, message) for message in messages)

    def verify_course_login(
        self, name: str, public_key: bytes, response: bytes, now_us: int
    ) -> bool:
        """Return whether `response` is the key's signature of a valid course challenge.

        The signature may be detached, or followed by the challenge.
        """
        challenges = (_window_challenge(keys.course, name, n) for keys, n in self._windows(now_us))
        return _signs_one_of(challenges, public_key, response)

    def verify_bare_login(self, name: str, public_key: bytes, response: bytes, now_us: int) -> bool:
        """Like `verify_course_login`, for a native challenge that was signed bare."""
        challenges = (
            _window_challenge(keys.login, name, n) for keys, n in self._windows(now_us, ahead=1)
        )
        return _signs_one_of(challenges, public_key, response)

    def _windows(self, now_us: int, ahead: int = 0) -> Iterator[tuple[MacKeys, int]]:
        """Yield each window whose challenges are valid now, with the keys in use during it."""
        present = now_us // CHALLENGE_WINDOW_US
        for number in range(present + ahead, present - 2, -1):
            begin_us = number * CHALLENGE_WINDOW_US
            for keys in self._ring.in_use_between(begin_us, begin_us + CHALLENGE_WINDOW_US):
                yield keys, number

    # ------------------------------------------------------------------ tokens

    def token(
        self, name: str, key_version: int, now_us: int, electorate: bytes = b""
    ) -> tuple[bytes, int]:
        """Return a token for a voter's key version, and its expiry in microseconds."""
        expiry_us = now_us + TOKEN_LIFETIME_US
        version = _ENTRY_TOKEN_VERSION if electorate else _TOKEN_VERSION
        body = _TOKEN.pack(version, expiry_us, key_version) + electorate + name.encode()
        return body + mac(self._ring.current(now_us).token, body), expiry_us

    def for_meeting(self, token: bytes) -> tuple[bytes, int]:
        """Return a valid token in a form that lasts 12 hours from its login, and that expiry.

        Such a token is never extended again, so only a login with the voter's key renews it. It
        keeps its secret, so a rotation ends it as it ends any other.
        """
        version, expiry_us, key_version = _TOKEN.unpack_from(token)
        made_with = self._keys_of(token)
        if version not in _MEETING_VERSIONS or made_with is None:
            return token, expiry_us
        expiry_us += MEETING_TOKEN_LIFETIME_US - TOKEN_LIFETIME_US
        holder = token[_TOKEN.size : -_MAC_BYTES]
        body = _TOKEN.pack(_MEETING_VERSIONS[version], expiry_us, key_version) + holder
        return body + mac(made_with.token, body), min(expiry_us, made_with.until_us)

    def _keys_of(self, token: bytes) -> MacKeys | None:
        """Return the keys that made a token's MAC."""
        body = token[:-_MAC_BYTES]
        proof = token[-_MAC_BYTES:]
        for keys in self._ring:
            if bytes_eq(proof, mac(keys.token, body)):
                return keys
        return None

    def bearer(self, token: bytes, now_us: int) -> Bearer | None:
        """Return the bearer of a token, or None if this cluster did not issue it.

        An expired token still names its voter, with a key version that no voter has. So a repeated
        request gets its first answer, and a new one is rejected.
        """
        if not _TOKEN.size + _MAC_BYTES < len(token) <= MAX_TOKEN_BYTES:
            return None
        body = token[:-_MAC_BYTES]
        made_with = self._keys_of(token)
        if made_with is None:
            return None
        version, expiry_us, key_version = _TOKEN.unpack_from(body)
        if version not in _ID_BYTES_BY_VERSION:
            return None
        name_at = _TOKEN.size + _ID_BYTES_BY_VERSION[version]
        electorate = body[_TOKEN.size : name_at]
        name = body[name_at:].decode()
        good = now_us < min(expiry_us, made_with.until_us)
        return Bearer(name, key_version if good else EXPIRED, electorate)


def _window_challenge(key: HMAC, name: str, number: int) -> bytes:
    return mac(key, number.to_bytes(8) + name.encode())


def _signs_one_of(challenges: Iterator[bytes], public_key: bytes, response: bytes) -> bool:
    signature = response[:SIGNATURE_BYTES]
    rest = response[SIGNATURE_BYTES:]
    return any(
        rest in (b"", challenge) and _verifies(public_key, signature, challenge)
        for challenge in challenges
    )


def _verifies(public_key: bytes, signature: bytes, message: bytes) -> bool:
    """Verify a signature. Small-order keys, for which anyone can sign, always fail."""
    try:
        Ed25519PublicKey.from_public_bytes(public_key).verify(signature, message)
    except (ValueError, InvalidSignature):
        return False
    return not is_of_small_order(public_key)
