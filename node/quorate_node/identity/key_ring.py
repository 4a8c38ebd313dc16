"""The keys that are derived from the cluster's secrets: one for each purpose of each secret."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.hmac import HMAC
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_node.settings.secrets_file import EVER_US, ClusterSecret
from quorate_proto.signing import fingerprints

KEY_BYTES = 32
SKEW_US = 5_000_000  # another node may begin with a new secret so much earlier or later


@dataclass(frozen=True, slots=True, repr=False)
class MacKeys:
    """One secret's keys; in use from `from_us` to `retired_us`, its tokens good `until_us`."""

    login: HMAC
    course: HMAC
    token: HMAC
    fingerprint: bytes
    """Tells two secrets apart, and nothing about either."""
    from_us: int
    retired_us: int
    until_us: int


class KeyRing:
    """The keys of every secret that is known; iterates over them, the newest first."""

    def __init__(self, secrets: Sequence[ClusterSecret], cluster_id: str) -> None:
        later = [secret.from_us for secret in secrets[1:]]
        retired = [min(later[number:], default=EVER_US) for number in range(len(secrets))]
        self._newest_first = [
            MacKeys(
                login=_keyed(secret.value, cluster_id, b"quorate login challenge v1"),
                course=_keyed(secret.value, cluster_id, b"quorate challenge v1"),
                token=_keyed(secret.value, cluster_id, b"quorate token v1"),
                fingerprint=fingerprints.of_secret(secret.value, cluster_id),
                from_us=secret.from_us,
                retired_us=retired_us,
                until_us=secret.until_us,
            )
            for secret, retired_us in zip(secrets, retired, strict=True)
        ][::-1]

    def __iter__(self) -> Iterator[MacKeys]:
        return iter(self._newest_first)

    def maker(self, now_us: int) -> MacKeys:
        """Return the keys that make what is new."""
        begun = (keys for keys in self if keys.from_us <= now_us)
        return next(begun, self._newest_first[-1])

    def makers(self, begin_us: int, end_us: int) -> Iterator[MacKeys]:
        """Yield the keys that some node may have made something with between two times."""
        for keys in self:
            if keys.from_us - SKEW_US < end_us and begin_us < keys.retired_us + SKEW_US:
                yield keys


def mac(key: HMAC, message: bytes) -> bytes:
    """Return the HMAC-SHA-256 of a message."""
    made = key.copy()  # half the work of a new one
    made.update(message)
    return made.finalize()


def _keyed(secret: bytes, cluster_id: str, purpose: bytes) -> HMAC:
    return HMAC(_derive(secret, cluster_id, purpose), SHA256())


def _derive(secret: bytes, cluster_id: str, purpose: bytes) -> bytes:
    return HKDF(SHA256(), KEY_BYTES, salt=cluster_id.encode(), info=purpose).derive(secret)
