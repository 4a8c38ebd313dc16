"""Ed25519 signatures at the edges of RFC 8032."""

from collections.abc import Callable, Iterator
from functools import cache
from itertools import count
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from support.forgery import edwards
from support.forgery.edwards import ORDER, P

_SIGNER = Ed25519PrivateKey.from_private_bytes(bytes(range(32)))
_KEY = _SIGNER.public_key().public_bytes_raw()
_MESSAGE = b"a ballot"
_SIGN_BIT = 2**255
# Small, since `edwards.multiply` is slow.
_SECRET = 5
_NONCE = 3


class Signature(NamedTuple):
    name: str
    key: bytes
    message: bytes
    signature: bytes


@cache
def valid() -> list[Signature]:
    """Return signatures that section 5.1.7 accepts."""
    # SHA-512 reads R and the key first, so its padding spills at 48 bytes and a block ends at 64.
    messages = {f"message of {size} bytes": bytes(size) for size in (0, 1, 47, 48, 64, 65, 1023)}
    messages["message of set bits"] = b"\xff" * 32
    messages["S ends in a zero byte"] = _message_with_short_scalar()
    cases = [Signature(name, _KEY, text, _SIGNER.sign(text)) for name, text in messages.items()]
    for name, seed in (("seed of zeros", bytes(32)), ("seed of set bits", b"\xff" * 32)):
        signer = Ed25519PrivateKey.from_private_bytes(seed)
        key = signer.public_key().public_bytes_raw()
        cases.append(Signature(name, key, _MESSAGE, signer.sign(_MESSAGE)))
    return cases


@cache
def invalid() -> list[Signature]:
    """Return signatures that section 5.1.7 refuses."""
    honest = _SIGNER.sign(_MESSAGE)
    changed = [*_wrong_lengths(honest), *_unreduced_scalars(honest), *_flipped_bits(honest)]
    changed += _special_values()
    cases = [Signature(name, _KEY, _MESSAGE, signature) for name, signature in changed]
    cases.append(Signature("another message", _KEY, _MESSAGE + b"\0", honest))
    cases.append(Signature("key with the other sign", _flip(_KEY, 255), _MESSAGE, honest))
    cases.append(Signature("key that is no point", _encode(2), _MESSAGE, honest))
    message = _message_with_short_scalar()
    cases.append(Signature("S without its zero byte", _KEY, message, _SIGNER.sign(message)[:-1]))
    return [*cases, *_non_canonical_neutral_points()]


@cache
def of_small_order() -> list[Signature]:
    """Return signatures whose equation holds, but whose key or R has small order.

    RFC 8032 allows them and Quorate does not. Only one of the two points has small order, so that
    neither check can stand in for the other.
    """
    return [*_small_keys(), *_small_nonce_points()]


def _wrong_lengths(honest: bytes) -> Iterator[tuple[str, bytes]]:
    for size in (0, 32, 62, 63):
        yield f"truncated to {size} bytes", honest[:size]
    yield "truncated at the front", honest[1:]
    yield "padded with a zero", honest + b"\0"
    yield "padded with two zeros", honest + bytes(2)
    yield "padded at the front", b"\0" + honest
    yield "padded between R and S", honest[:32] + b"\0" + honest[32:]
    yield "padded with the key", honest + _KEY
    yield "padded with the message", honest + _MESSAGE


def _unreduced_scalars(honest: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield S + nL, for which the equation holds, and S with bits that a library might mask."""
    scalar = int.from_bytes(honest[32:], "little")
    additions = {f"{times} times the order": times * ORDER for times in (1, 2, 4, 8, 14)}
    additions |= {f"2^{bit}": 2**bit for bit in (253, 254, 255)}
    additions["the prime"] = P
    for name, addition in additions.items():
        yield f"S plus {name}", honest[:32] + _encode(scalar + addition)


def _flipped_bits(honest: bytes) -> Iterator[tuple[str, bytes]]:
    for bit in (0, 1, 7, 8, 63, 64, 127, 128, 247, 248, 254, 255):
        yield f"bit {bit} of R flipped", _flip(honest, bit)
    for bit in (0, 128, 251):
        yield f"bit {bit} of S flipped", _flip(honest, 256 + bit)


def _special_values() -> Iterator[tuple[str, bytes]]:
    points = {"zero": 0, "neutral": 1, "the order": ORDER, "the base point": edwards.BASE[1]}
    scalars = {"0": 0, "1": 1, "the order less 1": ORDER - 1, "the order": ORDER, "the prime": P}
    for point_name, point in points.items():
        for scalar_name, scalar in scalars.items():
            yield f"R is {point_name}, S is {scalar_name}", _encode(point) + _encode(scalar)


def _non_canonical_neutral_points() -> Iterator[Signature]:
    """Yield signatures that would hold if R could be written against section 5.1.3."""
    key = edwards.encode(edwards.multiply(_SECRET, edwards.BASE))
    for name, number in (("y above the prime", P + 1), ("x of minus zero", 1 + _SIGN_BIT)):
        signature = _sign(key, _encode(number), _MESSAGE, secret=_SECRET, nonce=0)
        yield Signature(f"non-canonical R with {name}", key, _MESSAGE, signature)


def _small_keys() -> Iterator[Signature]:
    nonce_point = edwards.encode(edwards.multiply(_NONCE, edwards.BASE))
    for key in edwards.small_order_encodings():
        # A challenge that is a multiple of 8 takes the key out of the equation.
        message = _message_with_challenge(0, nonce_point, key)
        signature = _sign(key, nonce_point, message, secret=0, nonce=_NONCE)
        yield Signature(f"key of small order {key.hex()}", key, message, signature)


def _small_nonce_points() -> Iterator[Signature]:
    torsion = edwards.torsion_point()
    key = edwards.encode(edwards.add(edwards.multiply(_SECRET, edwards.BASE), torsion))
    for times in range(8):
        nonce_point = edwards.encode(edwards.multiply(times, torsion))
        # The challenge times the key's torsion part must cancel R.
        message = _message_with_challenge(-times % 8, nonce_point, key)
        signature = _sign(key, nonce_point, message, secret=_SECRET, nonce=0)
        yield Signature(f"R of small order {nonce_point.hex()}", key, message, signature)


def _sign(key: bytes, nonce_point: bytes, message: bytes, *, secret: int, nonce: int) -> bytes:
    scalar = (nonce + edwards.challenge(nonce_point, key, message) * secret) % ORDER
    return nonce_point + _encode(scalar)


def _message_with_challenge(remainder: int, nonce_point: bytes, key: bytes) -> bytes:
    return _first_message(lambda text: edwards.challenge(nonce_point, key, text) % 8 == remainder)


@cache
def _message_with_short_scalar() -> bytes:
    return _first_message(lambda text: _SIGNER.sign(text).endswith(b"\0"))


def _first_message(is_wanted: Callable[[bytes], bool]) -> bytes:
    messages = (b"ballot %d" % number for number in count())
    return next(filter(is_wanted, messages))


def _flip(content: bytes, bit: int) -> bytes:
    return (int.from_bytes(content, "little") ^ 1 << bit).to_bytes(len(content), "little")


def _encode(number: int) -> bytes:
    return number.to_bytes(32, "little")
