"""Edge cases of HMAC, HKDF and AES-GCM, computed from SHA-256 and the AES block cipher alone."""

from collections.abc import Iterator
from hashlib import sha256, shake_128
from typing import NamedTuple

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

HASH_BYTES = 32
MAX_DERIVED_BYTES = 255 * HASH_BYTES
TAG_BYTES = 16
_HASH_BLOCK_BYTES = 64
_AES_BLOCK_BYTES = 16
_GCM_REDUCTION = 0xE1 << 120  # R of SP 800-38D, section 6.3


class Mac(NamedTuple):
    name: str
    key: bytes
    message: bytes
    tag: bytes


class Derivation(NamedTuple):
    name: str
    seed: bytes
    salt: bytes
    info: bytes
    output: bytes


class Encryption(NamedTuple):
    name: str
    plain: bytes
    ciphertext: bytes
    tag: bytes


def macs() -> Iterator[Mac]:
    """Yield HMAC-SHA-256 tags. A key that is longer than a block is hashed first."""
    sizes = [(key_size, 16) for key_size in (1, 63, 64, 65, 131)]
    sizes += [(32, message_size) for message_size in (0, 1, 55, 56, 64, 152)]
    for key_size, message_size in sizes:
        key = _filler("key", key_size)
        message = _filler("message", message_size)
        name = f"key of {key_size} bytes, message of {message_size}"
        yield Mac(name, key, message, _hmac(key, message))


def derivations() -> Iterator[Derivation]:
    """Yield outputs of HKDF-SHA-256."""
    usual = {"seed": 32, "salt": 16, "info": 20, "output": 42}
    unusual = {
        "seed": (1, 16, 20, 80),
        "salt": (0, 1, 32, 64, 65, 80),
        "info": (0, 1, 80, 1024),
        "output": (1, 32, 33, 64, MAX_DERIVED_BYTES),
    }
    for part, sizes in unusual.items():
        for size in sizes:
            yield _derivation(f"{part} of {size} bytes", usual | {part: size})
    yield _derivation("empty salt and empty info", usual | {"salt": 0, "info": 0})


def encryptions(key: bytes, nonce: bytes) -> Iterator[Encryption]:
    """Yield AES-GCM ciphertexts without associated data, for a nonce of 12 bytes."""
    gcm = _Gcm(key, nonce)
    for size in (0, 1, 15, 16, 17, 33):
        yield gcm.encrypt(f"plaintext of {size} bytes", _filler("plain", size))
    yield gcm.encrypt("ciphertext of zeros", gcm.key_stream(_AES_BLOCK_BYTES))
    for name, tag in (("tag of zeros", bytes(TAG_BYTES)), ("tag of set bits", b"\xff" * TAG_BYTES)):
        encryption = gcm.encrypt(name, gcm.plaintext_with_tag(tag))
        assert encryption.tag == tag
        yield encryption


def modified_tags(tag: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield wrong tags with their names. Some changes cancel out in a comparison that adds."""
    last = 8 * len(tag) - 1
    masks = {f"bit {bit} flipped": 1 << bit for bit in (0, 1, 7, 8, 31, 32, 63, 64, last)}
    masks["bits 0 and 64 flipped"] = 1 | 1 << 64
    masks["bits 31 and 63 flipped"] = 1 << 31 | 1 << 63
    masks["all bits flipped"] = 2 ** (last + 1) - 1
    for name, mask in masks.items():
        yield name, _xor(tag, mask.to_bytes(len(tag), "little"))
    yield "zeros", bytes(len(tag))
    yield "set bits", b"\xff" * len(tag)
    yield "truncated", tag[:-1]
    yield "padded", tag + b"\0"
    yield "missing", b""


def hkdf(seed: bytes, salt: bytes, info: bytes, size: int) -> bytes:
    """Derive bytes as in RFC 5869, sections 2.2 and 2.3."""
    key = _hmac(salt or bytes(HASH_BYTES), seed)
    output = b""
    while len(output) < size:
        counter = len(output) // HASH_BYTES + 1
        output += _hmac(key, output[-HASH_BYTES:] + info + bytes([counter]))
    return output[:size]


def _derivation(name: str, sizes: dict[str, int]) -> Derivation:
    seed, salt, info = (_filler(part, sizes[part]) for part in ("seed", "salt", "info"))
    return Derivation(name, seed, salt, info, hkdf(seed, salt, info, sizes["output"]))


def _hmac(key: bytes, message: bytes) -> bytes:
    """Return a tag as in RFC 2104, section 2."""
    if len(key) > _HASH_BLOCK_BYTES:
        key = sha256(key).digest()
    key = key.ljust(_HASH_BLOCK_BYTES, b"\0")
    inner = sha256(_xor(key, b"\x36" * _HASH_BLOCK_BYTES) + message).digest()
    return sha256(_xor(key, b"\x5c" * _HASH_BLOCK_BYTES) + inner).digest()


class _Gcm:
    """Encryption as in SP 800-38D, section 7.1. A block is a big-endian number."""

    def __init__(self, key: bytes, nonce: bytes) -> None:
        self._aes = Cipher(algorithms.AES(key), modes.ECB()).encryptor()  # noqa: S305  single blocks
        self._nonce = nonce
        self._hash_key = int.from_bytes(self._aes.update(bytes(_AES_BLOCK_BYTES)))
        self._hash_key_inverse = _invert(self._hash_key)
        self._tag_mask = self._counter_block(1)

    def encrypt(self, name: str, plain: bytes) -> Encryption:
        ciphertext = _xor(plain, self.key_stream(len(plain)))
        digest = 0
        for offset in range(0, len(ciphertext), _AES_BLOCK_BYTES):
            block = ciphertext[offset : offset + _AES_BLOCK_BYTES].ljust(_AES_BLOCK_BYTES, b"\0")
            digest = _multiply(digest ^ int.from_bytes(block), self._hash_key)
        digest = _multiply(digest ^ 8 * len(ciphertext), self._hash_key)
        return Encryption(name, plain, ciphertext, _xor(digest.to_bytes(TAG_BYTES), self._tag_mask))

    def plaintext_with_tag(self, tag: bytes) -> bytes:
        """Return the block of plaintext that gets this tag, by running `encrypt` backwards."""
        digest = int.from_bytes(_xor(tag, self._tag_mask))
        digest = _multiply(digest, self._hash_key_inverse) ^ 8 * _AES_BLOCK_BYTES
        ciphertext = _multiply(digest, self._hash_key_inverse).to_bytes(_AES_BLOCK_BYTES)
        return _xor(ciphertext, self.key_stream(_AES_BLOCK_BYTES))

    def key_stream(self, size: int) -> bytes:
        counters = range(2, 3 + size // _AES_BLOCK_BYTES)
        return b"".join(map(self._counter_block, counters))[:size]

    def _counter_block(self, counter: int) -> bytes:
        return self._aes.update(self._nonce + counter.to_bytes(4))


def _multiply(left: int, right: int) -> int:
    """Multiply two blocks in GCM's field (section 6.3)."""
    product = 0
    for bit in f"{left:0128b}":
        if bit == "1":
            product ^= right
        right = right >> 1 ^ _GCM_REDUCTION if right & 1 else right >> 1
    return product


def _invert(block: int) -> int:
    """Return the inverse in GCM's field: the power of 2^128 - 2."""
    power = block
    for _ in range(126):
        power = _multiply(_multiply(power, power), block)
    return _multiply(power, power)


def _xor(left: bytes, right: bytes) -> bytes:
    return (int.from_bytes(left) ^ int.from_bytes(right)).to_bytes(len(left))


def _filler(label: str, size: int) -> bytes:
    """Return bytes without a pattern, which are the same in every run."""
    return shake_128(label.encode()).digest(size)
