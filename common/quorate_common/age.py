"""File encryption in the age format with X25519 keys (https://c2sp.org/age), by pyrage.

Passphrases, plugins and ASCII armour are not supported. An unusable key or file raises AgeError.
Errors of reading and writing, and Ctrl-C, reach the caller unchanged.
"""

import atexit
import io
import re
import secrets
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from queue import SimpleQueue
from threading import Thread
from typing import IO, Self

import pyrage
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey

from quorate_common.files.parsing import ParseError, decode_text

MAGIC = b"age-encryption.org/v1\n"
CHUNK_BYTES = 64 << 10
MAX_HEADER_BYTES = 64 << 10
_KEY_BYTES = 32
_RECIPIENT = "age"
_IDENTITY = "age-secret-key-"
_HEADER_END = re.compile(rb"\n--- .{43}\n")
_DAMAGED = "cut short or damaged"


class AgeError(ValueError):
    """A key or an encrypted file is unusable. The message never holds a key."""


@dataclass(frozen=True, slots=True)
class Recipient:
    """A public key, to which anybody can encrypt. `str` gives its text, `age1...`."""

    key: bytes

    @classmethod
    def parse(cls, content: bytes) -> Self:
        """Parse a file with one public key."""
        key = _parse_key(content, _RECIPIENT)
        if key is None:
            raise AgeError("not a file with one public key (age1...)")
        return cls(key)

    def __str__(self) -> str:
        return _bech32(_RECIPIENT, self.key)

    @property
    def written(self) -> bytes:
        """The content of its file."""
        return f"{self}\n".encode()


@dataclass(frozen=True, slots=True)
class Identity:
    """A private key."""

    key: bytes = field(repr=False)

    @classmethod
    def generate(cls) -> Self:
        """Return a new key."""
        return cls(secrets.token_bytes(_KEY_BYTES))

    @classmethod
    def parse(cls, content: bytes) -> Self:
        """Parse a file with one private key."""
        key = _parse_key(content, _IDENTITY)
        if key is None:
            raise AgeError("not a file with one private key (AGE-SECRET-KEY-1...)")
        return cls(key)

    @property
    def recipient(self) -> Recipient:
        """Its public key."""
        private = X25519PrivateKey.from_private_bytes(self.key)
        return Recipient(private.public_key().public_bytes_raw())

    @property
    def written(self) -> bytes:
        """The content of its file, as `age-keygen` writes it."""
        return f"# public key: {self.recipient}\n{_bech32(_IDENTITY, self.key).upper()}\n".encode()


class Encryptor:
    """Encrypts a stream, and passes the result to `emit`. End it with `finish` or `close`."""

    def __init__(self, recipient: Recipient, emit: Callable[[bytes], object]) -> None:
        recipients = [_checked(recipient)]
        self._emit = emit
        self._pipe = _Pipe(lambda pipe: pyrage.encrypt_io(pipe, pipe, recipients))

    def write(self, plaintext: bytes) -> int:
        """Take the next bytes, and return their number."""
        for start in range(0, len(plaintext), CHUNK_BYTES):
            self._emit(self._pipe.feed(plaintext[start : start + CHUNK_BYTES]))
        return len(plaintext)

    def finish(self) -> None:
        """Emit the last chunk, which completes the result."""
        with closing(self):
            self._emit(self._pipe.feed(b""))

    def close(self) -> None:
        """Stop without further output."""
        self._pipe.close()


def encrypt(recipient: Recipient, plaintext: bytes) -> bytes:
    """Return a whole encrypted file."""
    return pyrage.encrypt(plaintext, [_checked(recipient)])


def decrypt(identity: Identity, file: IO[bytes]) -> Iterator[bytes]:
    """Yield a file's plaintext in chunks. It is complete only if the iteration ends normally."""
    data = file.read(MAX_HEADER_BYTES)
    if not data.startswith(MAGIC):
        raise AgeError("not encrypted with age")
    if not _HEADER_END.search(data):
        raise AgeError(_DAMAGED)
    key = pyrage.x25519.Identity.from_str(_bech32(_IDENTITY, identity.key).upper())

    def run(pipe: _Pipe) -> None:
        try:
            pyrage.decrypt_io(pipe, pipe, [key])
        except (pyrage.DecryptError, OSError) as error:  # OSError is damage after the header
            is_for_another = str(error) == "No matching keys found"
            raise AgeError("encrypted for another key" if is_for_another else _DAMAGED) from None

    with closing(_Pipe(run)) as pipe:
        while data:
            yield pipe.feed(data)
            data = file.read(CHUNK_BYTES)
        yield pipe.feed(b"")


def _checked(recipient: Recipient) -> pyrage.x25519.Recipient:
    """Return a key for pyrage, which would panic at one of low order."""
    try:
        X25519PrivateKey.generate().exchange(X25519PublicKey.from_public_bytes(recipient.key))
    except ValueError:
        raise AgeError("the public key is of low order, and protects nothing") from None
    return pyrage.x25519.Recipient.from_str(str(recipient))


class _Pipe:
    """Runs a stream function of pyrage in a thread, which works only while `feed` waits for it.

    pyrage pulls its input, and our callers push theirs. It must not write to a real file either:
    `encrypt_io` ignores an error or Ctrl-C in its last write, and reports success.
    """

    def __init__(self, run: Callable[["_Pipe"], None]) -> None:
        self._inputs: SimpleQueue[bytes] = SimpleQueue()
        self._pauses: SimpleQueue[BaseException | None] = SimpleQueue()
        self._input = io.BytesIO()
        self._output = bytearray()
        self._has_ended = False
        self._thread = Thread(target=self._run, args=(run,), name="age", daemon=True)
        self._thread.start()
        atexit.register(self.close)  # any later, a thread that wakes in pyrage aborts the process
        self._wait()

    def feed(self, data: bytes) -> bytes:
        """Return the output that is ready after `data`. Empty `data` ends the input."""
        if self._has_ended:
            raise AgeError("data after the end of the stream")
        self._inputs.put(data)
        self._wait()
        output = self._output
        self._output = bytearray()
        return bytes(output)

    def close(self) -> None:
        """End the thread, and drop its output."""
        self._inputs.put(b"")
        self._thread.join()
        atexit.unregister(self.close)

    def _wait(self) -> None:
        if (error := self._pauses.get()) is not None:
            raise error

    # The rest runs in the thread.

    def _run(self, run: Callable[["_Pipe"], None]) -> None:
        failure = None
        try:
            run(self)
        except BaseException as error:  # noqa: BLE001 - `_wait` raises it
            failure = error
        self._has_ended = True
        self._pauses.put(failure)

    def read(self, size: int) -> bytes:
        while not (data := self._input.read(size)) and not self._has_ended:
            self._pauses.put(None)
            following = self._inputs.get()
            self._input = io.BytesIO(following)
            self._has_ended = not following
        return data

    def write(self, data: bytes) -> int:
        self._output += data
        return len(data)

    def flush(self) -> None:
        """Do nothing: `feed` takes the output."""


# Keys are written in Bech32 (BIP 173): 52 characters of five bits, and a checksum of six.
_ALPHABET = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
_GENERATOR = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)
_KEY_CHARACTERS = 52
_CHECK_CHARACTERS = 6
_PADDING_BITS = 4


def _parse_key(content: bytes, prefix: str) -> bytes | None:
    """Return the key in a file that has one, besides comments and empty lines."""
    try:
        decoded = decode_text(content)  # PowerShell's `>` writes UTF-16
    except ParseError:
        decoded = content.decode(errors="replace")  # a comment may have any encoding
    stripped = map(str.strip, decoded.lower().splitlines())
    text = "\n".join(line for line in stripped if line and not line.startswith("#"))
    found = re.fullmatch(rf"{prefix}1([{_ALPHABET}]{{{_KEY_CHARACTERS}}}).*", text)
    if found is None:
        return None
    number = 0
    for character in found[1]:
        number = number << 5 | _ALPHABET.index(character)
    key = (number >> _PADDING_BITS).to_bytes(_KEY_BYTES)
    return key if _bech32(prefix, key) == text else None


def _bech32(prefix: str, key: bytes) -> str:
    words = _words(int.from_bytes(key) << _PADDING_BITS, _KEY_CHARACTERS)
    expanded = [*(ord(c) >> 5 for c in prefix), 0, *(ord(c) & 31 for c in prefix)]
    checksum = _polymod([*expanded, *words, *[0] * _CHECK_CHARACTERS]) ^ 1
    words += _words(checksum, _CHECK_CHARACTERS)
    return f"{prefix}1{''.join(_ALPHABET[word] for word in words)}"


def _words(number: int, length: int) -> list[int]:
    return [number >> 5 * place & 31 for place in reversed(range(length))]


def _polymod(words: Sequence[int]) -> int:
    checksum = 1
    for word in words:
        top = checksum >> 25
        checksum = (checksum & 0x1FFFFFF) << 5 ^ word
        for bit, term in enumerate(_GENERATOR):
            checksum ^= term if top >> bit & 1 else 0
    return checksum
