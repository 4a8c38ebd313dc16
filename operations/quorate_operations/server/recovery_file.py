"""The recovery file: the CA's key, the backups' key and the site's settings, encrypted under words.

Rule 1: it has no node, no revocation and no election's key, so it lasts as long as the CA's key.
Rule 2: it is short text, so that it can be pasted into a console. Only its Base64 counts.
Rule 3: its first line says when it was made, so that people can tell one file from another.

The Base64 holds a salt, the compressed JSON encrypted with AES-256-GCM, and a CRC-32, which tells
damage from wrong words. The key is derived from the words in the same way as for a trustee's file.
"""

import base64
import json
import re
import secrets
import zlib
from contextlib import suppress
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from typing import Any, Self

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from quorate_client import LocalError
from quorate_record.trustees.keystore import WORDS, passphrase_key

BEGIN = "-----BEGIN QUORATE RECOVERY FILE 1-----"
END = "-----END QUORATE RECOVERY FILE 1-----"
MAX_BYTES = 64 * 1024
WORD_COUNT = 8
"""82 bits, since the thief of a server has the file and years to guess."""
_SALT_BYTES = 16
_CHECK_BYTES = 4
_NONCE = bytes(12)  # each key is used once: its salt is new


class WrongWordsError(LocalError):
    """The file is intact, but the words do not open it."""


class OtherWordsError(WrongWordsError):
    """The words have no typing mistake, so they may be those of another file."""


@dataclass(frozen=True, slots=True, repr=False)
class Recovery:
    """The content of a recovery file. The keys are the texts of their files."""

    ca_key: str
    backup_key: str
    settings: dict[str, Any]

    def lock(self) -> tuple[bytes, str]:
        """Encrypt it under new random words. Return the file's content, and those words."""
        words = " ".join(secrets.choice(WORDS) for _ in range(WORD_COUNT))
        salt = secrets.token_bytes(_SALT_BYTES)
        plain = json.dumps(asdict(self)).encode()
        cipher = AESGCM(passphrase_key(words, salt))
        body = salt + cipher.encrypt(_NONCE, zlib.compress(plain), BEGIN.encode())
        text = base64.encodebytes(body + _checksum(body)).decode()
        domain = self.settings["quorate_domain"]
        made = format_made(datetime.now(UTC))
        title = f"The recovery file of {domain}, made {made}, for `quorate server`."
        return f"{title}\n{BEGIN}\n{text}{END}\n".encode(), words

    @classmethod
    def unlock(cls, body: bytes, words: str) -> Self:
        """Decrypt the result of `parse`. Raises WrongWordsError."""
        salt = body[:_SALT_BYTES]
        ciphertext = body[_SALT_BYTES:]
        cipher = AESGCM(passphrase_key(words, salt))
        try:
            plain = cipher.decrypt(_NONCE, ciphertext, BEGIN.encode())
        except InvalidTag:
            raise _error_for(re.findall("[a-z]+", words.lower())) from None
        return cls(**json.loads(zlib.decompress(plain)))


def parse(content: bytes) -> bytes:
    """Return a file's encrypted body, in whichever encoding it was saved. Raises LocalError."""
    match = re.search(rb"BEGINQUORATERECOVERYFILE1(.*?)(ENDQUORATE|$)", _bare(content))
    if match is None:
        raise LocalError("that is not a recovery file; give the one that you saved from the desk")
    try:
        decoded = base64.b64decode(match[1])
    except ValueError:
        decoded = b""
    body = decoded[:-_CHECK_BYTES]
    if decoded[-_CHECK_BYTES:] != _checksum(body):
        raise LocalError("the recovery file is cut short or damaged; copy all of it again")
    return body


def made_at(content: bytes) -> datetime | None:
    """Return when a file was made. Files of version 0.5, and some pasted ones, do not say."""
    if match := re.search(rb"made([0-9]{12}UTC)", _bare(content)):
        with suppress(ValueError):
            return datetime.strptime(match[1].decode(), "%Y%m%d%H%MUTC").replace(tzinfo=UTC)
    return None


def format_made(made: datetime) -> str:
    """Write a file's time as its first line does."""
    return f"{made:%Y-%m-%d %H:%M} UTC"


def open_file(content: bytes, words: str, current: bytes = b"") -> Recovery:
    """Like `parse` and `unlock`, but the error says whether the file or the words are at fault.

    `current` is the server's newest file, if there is one to compare with.
    """
    body = parse(content)
    try:
        return Recovery.unlock(body, words)
    except OtherWordsError:
        raise WrongWordsError(_describe_mismatch(content, words, current)) from None


def _describe_mismatch(content: bytes, words: str, current: bytes) -> str:
    if not current:
        return (
            f"every word is spelt right, but they do not open this recovery file{_dated(content)}."
            " Each file has its own words: look for a file with the date beside your words, or"
            " check their order"
        )
    if parse(content) == parse(current):
        return (
            f"this is the newest recovery file{_dated(content)}, but these words do not open it;"
            " check their order, and that they are not those of an earlier file"
        )
    try:
        Recovery.unlock(parse(current), words)
    except WrongWordsError:
        return (
            f"these words open neither this old recovery file{_dated(content)} nor the newest"
            f" one{_dated(current)}; check them, and their order"
        )
    return (
        f"the words are right, but this recovery file{_dated(content)} is an old one; save the"
        f" newest{_dated(current)} at the desk, and give that"
    )


def _dated(content: bytes) -> str:
    made = made_at(content)
    return f" (made {format_made(made)})" if made else ""


def _bare(content: bytes) -> bytes:
    """Drop all but Base64's characters. That undoes UTF-16, line breaks and a mail's quoting."""
    return re.sub(rb"[^A-Za-z0-9+/=]", b"", content)


def _checksum(body: bytes) -> bytes:
    return zlib.crc32(body).to_bytes(_CHECK_BYTES)


def _error_for(typed: list[str]) -> WrongWordsError:
    if len(typed) != WORD_COUNT:
        problem = f"the recovery file has {WORD_COUNT} words, and you gave {len(typed)}"
        return WrongWordsError(problem)
    if unknown := [number for number, word in enumerate(typed, 1) if word not in WORDS]:
        return WrongWordsError(f"word {unknown[0]} is misspelt")
    problem = "these words do not open this recovery file; check them, and their order"
    return OtherWordsError(problem)
