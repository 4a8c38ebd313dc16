"""The office key, which only desks hold, and the records and heads that it protects.

Rule 1. A record's id is a keyed hash of its row's key. Its value is padded, and encrypted with
        AES-GCM, bound to the id.
Rule 2. A head authenticates a revision and the digest of all records. The digest is the sum of
        their keyed hashes (MSet-Add-Hash, by Clarke et al.), and nodes never see it.
"""

import hmac
import json
import os
import struct
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple, Self

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.hmac import HMAC
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import read_file
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_proto.store_limits import RECORD_ID_BYTES

MAX_KEY_FILE_BYTES = 16 << 10
HASH_BYTES = 16
DIGEST_MODULUS = 1 << (8 * HASH_BYTES)
_FORMAT = 1
_FORMAT_FIELD = "quorate_office_key"
_KEY_BYTES = 32
_NONCE_BYTES = 12
_PREFIX = struct.Struct(">Iq")  # the content's length, and the row's position in its table
_MIN_PADDED_BYTES = 256
_MAX_PADDING_BYTES = 16 << 10
_HEAD_ID = b"head"

Position = tuple[str, int]
"""A cluster's id, and a revision."""


class Head(NamedTuple):
    """The state of the cluster's store after a commit.

    Attributes:
        cluster: the id of the cluster that took the commit.
        revision: as the cluster counts it.
        digest: see rule 2.
        changed: the Unix time at which a record last changed.
        schema: the newest version of the store that a writer has had.
        in_service: the id of the cluster in which jobs may run.
        scrubs: counts the times that every copy was to be cleaned of deleted rows.
        recipient: the `backup.pub` to which the cluster's copy of the key is encrypted.
        recipient_at: when that file was written, in nanoseconds.
        overrides: an officer has chosen this store over the copies up to these positions.
    """

    cluster: str = ""
    revision: int = 0
    digest: int = 0
    changed: int = 0
    schema: int = 0
    in_service: str = ""
    scrubs: int = 0
    recipient: str = ""
    recipient_at: int = 0
    overrides: tuple[Position, ...] = ()

    @classmethod
    def read(cls, content: bytes) -> Self:
        """Parse a head's JSON. Fields of a newer version are left out."""
        stored = json.loads(content)
        fields = {name: value for name, value in stored.items() if name in cls._fields}
        fields["overrides"] = tuple(tuple(position) for position in fields["overrides"])
        return cls(**fields)

    @property
    def written(self) -> bytes:
        """The head as JSON."""
        return json.dumps(self._asdict(), separators=(",", ":")).encode()

    def replaces(self, other: "Head") -> bool:
        """Return whether an officer has chosen this store over a copy at `other`."""
        return any(
            cluster == other.cluster and other.revision <= last_revision
            for cluster, last_revision in self.overrides
        )


class OfficeKey:
    """The key of one office. `cluster` is the folder that its file names, or empty."""

    def __init__(self, secret: bytes, cluster: str = "") -> None:
        self._secret = secret
        self.cluster = cluster
        self._id_mac = HMAC(self.derive("ids"), SHA256())
        self._hash_mac = HMAC(self.derive("hashes"), SHA256())
        self._cipher = AESGCM(self.derive("records"))

    @classmethod
    def generate(cls) -> Self:
        """Return a new key."""
        return cls(os.urandom(_KEY_BYTES))

    def is_same(self, other: "OfficeKey") -> bool:
        """Return whether both keys open the same records."""
        return hmac.compare_digest(self.written(), other.written())

    def written(self, cluster: Path | None = None) -> bytes:
        """Return the content of the key's file. A handover file names no cluster."""
        fields = {_FORMAT_FIELD: _FORMAT, "key": self._secret.hex()}
        if cluster is not None:
            fields["cluster"] = str(cluster)
        return json.dumps(fields, indent=1).encode() + b"\n"

    def derive(self, purpose: str) -> bytes:
        """Return a key for one purpose."""
        info = f"quorate-office {purpose}".encode()
        return HKDF(SHA256(), _KEY_BYTES, salt=None, info=info).derive(self._secret)

    def record_id(self, key: bytes) -> bytes:
        """Return the id of the record for a row's key."""
        return _authenticate(self._id_mac, key)[:RECORD_ID_BYTES]

    def hash(self, content: bytes) -> bytes:
        """Return a record's term of the digest. Its content includes its row's key."""
        return _authenticate(self._hash_mac, content)[:HASH_BYTES]

    def seal(self, record_id: bytes, content: bytes, position: int = 0) -> bytes:
        """Encrypt a record's content and its row id, `position`. Return the record's value."""
        plain = _PREFIX.pack(len(content), position) + content
        return self._encrypt(_pad(plain), record_id)

    def open(self, record_id: bytes, value: bytes) -> tuple[bytes, int] | None:
        """Return a record's content and position, or None if it is not authentic."""
        try:
            plain = self._decrypt(value, record_id)
        except (InvalidTag, ValueError):
            return None
        length, position = _PREFIX.unpack_from(plain)
        return plain[_PREFIX.size : _PREFIX.size + length], position

    def seal_head(self, head: Head) -> bytes:
        """Return a head as the cluster keeps it."""
        return self._encrypt(head.written, _HEAD_ID)

    def open_head(self, value: bytes) -> Head | None:
        """Return a head, or None if it is not this office's."""
        with suppress(InvalidTag, ValueError):
            return Head.read(self._decrypt(value, _HEAD_ID))
        return None

    def _encrypt(self, plain: bytes, associated: bytes) -> bytes:
        nonce = os.urandom(_NONCE_BYTES)
        return nonce + self._cipher.encrypt(nonce, plain, associated)

    def _decrypt(self, value: bytes, associated: bytes) -> bytes:
        nonce = value[:_NONCE_BYTES]
        return self._cipher.decrypt(nonce, value[_NONCE_BYTES:], associated)


def _authenticate(keyed: HMAC, content: bytes) -> bytes:
    """Return an HMAC. Copying a keyed one takes a third of the time of making one."""
    mac = keyed.copy()
    mac.update(content)
    return mac.finalize()


def _pad(plain: bytes) -> bytes:
    """Hide a length from the nodes: pad to a power of two, or to a multiple of the largest step."""
    next_power_of_two = 1 << (len(plain) - 1).bit_length()
    step = min(max(_MIN_PADDED_BYTES, next_power_of_two), _MAX_PADDING_BYTES)
    return plain + bytes(-len(plain) % step)


@lru_cache(maxsize=8)
def parse_key(content: bytes) -> OfficeKey:
    """Parse a key's file. Raises LocalError."""
    with suppress(ValueError, TypeError, KeyError, RecursionError):
        fields = json.loads(content)
        secret = bytes.fromhex(fields["key"])
        if fields[_FORMAT_FIELD] == _FORMAT and len(secret) == _KEY_BYTES:
            return OfficeKey(secret, str(fields.get("cluster", "")))
    problem = "this is not a file from `quorate desk share`, or it is damaged; ask for a new one"
    raise local_error(problem, code="handover-invalid")


def load_key(folder: Path) -> OfficeKey | None:
    """Return a folder's key, if it is shared. Raises LocalError."""
    path = folder / KEY_FILE
    if not os.path.exists(path):  # noqa: PTH110 - this one never raises
        return None
    content = read_file(path, limit=MAX_KEY_FILE_BYTES)
    try:
        return parse_key(content)
    except LocalError:
        problem = f"{path}: is damaged; replace it with a file from `quorate desk share`"
        raise local_error(problem, code="office-key-damaged", file=path) from None
