"""File encryption in the age format with X25519 keys (https://c2sp.org/age), by pyrage.

Passphrases, plugins and ASCII armour are not supported. An unusable key or file raises AgeError.
Errors of reading and writing, and Ctrl-C, reach the caller unchanged.
"""

import atexit
import io
import re
import secrets
from collections.abc import Callable, Generator, Sequence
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
_RECIPIENT_PREFIX = "age"
_IDENTITY_PREFIX = "age-secret-key-"
_HEADER_END = re.compile(rb"\n--- .{43}\n")  # the header's last line holds its MAC in Base64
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
        key = _parse_key(content, _RECIPIENT_PREFIX)
        if key is None:
            raise AgeError("not a file with one public key (age1...)")
        return cls(key)

    def __str__(self) -> str:
        return _encode_bech32(_RECIPIENT_PREFIX, self.key)

    @property
    def written(self) -> bytes:
        """The content of this key's file."""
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
        key = _parse_key(content, _IDENTITY_PREFIX)
        if key is None:
            raise AgeError("not a file with one private key (AGE-SECRET-KEY-1...)")
        return cls(key)

    @property
    def recipient(self) -> Recipient:
        """The public key that belongs to this key."""
        private = X25519PrivateKey.from_private_bytes(self.key)
        return Recipient(private.public_key().public_bytes_raw())

    @property
    def written(self) -> bytes:
        """The content of this key's file, as `age-keygen` writes it."""
        return f"# public key: {self.recipient}\n{_identity_text(self)}\n".encode()


def _identity_text(identity: Identity) -> str:
    """Return a private key as `AGE-SECRET-KEY-1...`."""
    return _encode_bech32(_IDENTITY_PREFIX, identity.key).upper()


class Encryptor:
    """Encrypts a stream, and passes the result to `emit`. End it with `finish` or `close`."""

    def __init__(self, recipient: Recipient, emit: Callable[[bytes], object]) -> None:
        recipients = [_to_pyrage_recipient(recipient)]
        self._emit = emit
        self._pipe = _Pipe(lambda pipe: pyrage.encrypt_io(pipe, pipe, recipients))

    def write(self, plaintext: bytes) -> int:
        """Encrypt the next bytes, and return their number."""
        for start in range(0, len(plaintext), CHUNK_BYTES):
            chunk = plaintext[start : start + CHUNK_BYTES]
            self._emit(self._pipe.feed(chunk))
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
    return pyrage.encrypt(plaintext, [_to_pyrage_recipient(recipient)])


def decrypt(identity: Identity, file: IO[bytes]) -> Generator[bytes]:
    """Yield a file's plaintext in chunks. It is complete only if the iteration ends normally."""
    data = file.read(MAX_HEADER_BYTES)
    if not data.startswith(MAGIC):
        raise AgeError("not encrypted with age")
    if not _HEADER_END.search(data):
        raise AgeError(_DAMAGED)
    key = pyrage.x25519.Identity.from_str(_identity_text(identity))

    def run(pipe: _Pipe) -> None:
        try:
            pyrage.decrypt_io(pipe, pipe, [key])
        except (pyrage.DecryptError, OSError) as error:  # OSError is damage after the header
            if str(error) == "No matching keys found":
                raise AgeError("encrypted for another key") from None
            raise AgeError(_DAMAGED) from None

    with closing(_Pipe(run)) as pipe:
        while data:
            yield pipe.feed(data)
            data = file.read(CHUNK_BYTES)
        yield pipe.feed(b"")


def _to_pyrage_recipient(recipient: Recipient) -> pyrage.x25519.Recipient:
    """Convert a public key for pyrage. A key of low order is refused: pyrage would panic at it."""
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
        """The thread puts None here when it needs input or is done, or else its error."""
        self._input = io.BytesIO()
        self._output = bytearray()
        self._has_ended = False
        self._thread = Thread(target=self._run, args=(run,), name="age", daemon=True)
        self._thread.start()
        # A thread that wakes inside pyrage while the interpreter shuts down aborts the process.
        atexit.register(self.close)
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
        """Wait until the thread needs more input or has ended. Raises the thread's error."""
        error = self._pauses.get()
        if error is not None:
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
        """Give pyrage input, waiting for the next `feed` if none is left."""
        data = self._input.read(size)
        while not data and not self._has_ended:
            self._pauses.put(None)
            next_input = self._inputs.get()
            self._input = io.BytesIO(next_input)
            self._has_ended = not next_input
            data = self._input.read(size)
        return data

    def write(self, data: bytes) -> int:
        """Collect pyrage's output."""
        self._output += data
        return len(data)

    def flush(self) -> None:
        """Do nothing: `feed` takes the output."""


# Keys are written in Bech32 (BIP 173): a prefix, "1", the key and a checksum. Each character of the
# key and the checksum stands for a word of five bits.
_ALPHABET = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
_GENERATOR = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)
_WORD_BITS = 5
_WORD_MASK = 0b11111
_KEY_CHARACTERS = 52
_CHECK_CHARACTERS = 6
_PADDING_BITS = 4  # 52 words hold 260 bits, and a key has 256


def _parse_key(content: bytes, prefix: str) -> bytes | None:
    """Return the key in a file, or None unless it holds one key besides comments and spaces."""
    try:
        decoded = decode_text(content)  # PowerShell's `>` writes UTF-16
    except ParseError:
        decoded = content.decode(errors="replace")  # a comment may have any encoding
    lines = [line.strip() for line in decoded.lower().splitlines()]
    text = "\n".join(line for line in lines if line and not line.startswith("#"))
    match = re.fullmatch(rf"{prefix}1([{_ALPHABET}]{{{_KEY_CHARACTERS}}}).*", text)
    if match is None:
        return None

    number = 0
    for character in match[1]:
        number = (number << _WORD_BITS) | _ALPHABET.index(character)
    key = (number >> _PADDING_BITS).to_bytes(_KEY_BYTES)

    # Encoding the key again checks the checksum, the padding, and that nothing follows.
    if _encode_bech32(prefix, key) != text:
        return None
    return key


def _encode_bech32(prefix: str, key: bytes) -> str:
    padded_key = int.from_bytes(key) << _PADDING_BITS
    key_words = _split_into_words(padded_key, _KEY_CHARACTERS)

    # The checksum also covers the prefix: the high bits of its characters, 0, and their low bits.
    high_bits = [ord(character) >> _WORD_BITS for character in prefix]
    low_bits = [ord(character) & _WORD_MASK for character in prefix]
    placeholder = [0] * _CHECK_CHARACTERS
    checksum = _polymod([*high_bits, 0, *low_bits, *key_words, *placeholder]) ^ 1

    words = key_words + _split_into_words(checksum, _CHECK_CHARACTERS)
    characters = "".join(_ALPHABET[word] for word in words)
    return f"{prefix}1{characters}"


def _split_into_words(number: int, length: int) -> list[int]:
    """Return a number as `length` words, the most significant first."""
    return [(number >> (_WORD_BITS * place)) & _WORD_MASK for place in reversed(range(length))]


def _polymod(words: Sequence[int]) -> int:
    """Return the 30-bit checksum that BIP 173 calls `bech32_polymod`."""
    checksum = 1
    for word in words:
        top_word = checksum >> 25
        checksum = ((checksum & 0x1FFFFFF) << _WORD_BITS) ^ word
        for bit, generator in enumerate(_GENERATOR):
            if (top_word >> bit) & 1:
                checksum ^= generator
    return checksum
