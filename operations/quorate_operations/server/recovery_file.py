"""The recovery file: the CA's key, the backups' key and the site's settings, encrypted under words.

Rule 1: it has no node, no revocation and no election's key, so it lasts as long as the CA's key.
Rule 2: it is short text, so that it can be pasted into a console. Only its Base64 counts.

The Base64 holds a salt, the compressed JSON encrypted with AES-256-GCM, and a CRC-32, which tells
damage from wrong words. The key is derived from the words in the same way as for a trustee's file.
"""

import base64
import json
import re
import secrets
import zlib
from dataclasses import asdict, dataclass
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
        title = f"The recovery file of {self.settings['quorate_domain']}, for `quorate server`."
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
            typed = re.findall("[a-z]+", words.lower())
            raise WrongWordsError(_describe_mistake(typed)) from None
        return cls(**json.loads(zlib.decompress(plain)))


def parse(content: bytes) -> bytes:
    """Return a file's encrypted body, in whichever encoding it was saved. Raises LocalError."""
    # Dropping all but Base64's characters undoes UTF-16, line breaks and quoting by a mail program.
    text = re.sub(rb"[^A-Za-z0-9+/=]", b"", content)
    match = re.search(rb"BEGINQUORATERECOVERYFILE1(.*?)(ENDQUORATE|$)", text)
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


def _checksum(body: bytes) -> bytes:
    return zlib.crc32(body).to_bytes(_CHECK_BYTES)


def _describe_mistake(typed: list[str]) -> str:
    if len(typed) != WORD_COUNT:
        return f"the recovery file has {WORD_COUNT} words, and you gave {len(typed)}"
    if unknown := [number for number, word in enumerate(typed, 1) if word not in WORDS]:
        return f"word {unknown[0]} is misspelt"
    return "these words do not open this recovery file; check them, and their order"
