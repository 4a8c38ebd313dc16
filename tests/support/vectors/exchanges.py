"""X25519 key exchanges at the edges of RFC 7748. A point is given by its coordinate u."""

from collections.abc import Iterator
from functools import cache
from hashlib import sha256
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey

from support.forgery import edwards
from support.forgery.edwards import ORDER, P

_TOP_BIT = 2**255
_SECRET = int.from_bytes(sha256(b"a private key").digest(), "little")
# The curve has 8 * ORDER points, and has 2p + 2 together with its twist, whose cofactor is 4.
_TWIST_ORDER = (2 * P + 2 - 8 * ORDER) // 4
_BASE = 9
_TWIST_BASE = 2


class Exchange(NamedTuple):
    name: str
    secret: bytes
    point: bytes
    shared: bytes | None
    """None if the result is zero, which section 6.1 lets an implementation refuse."""


@cache
def cases() -> list[Exchange]:
    return [
        *_low_order_points(),
        *_non_canonical_points(),
        *_mixed_order_points(),
        *_special_points(),
        *_special_shared_secrets(),
        *_special_private_keys(),
    ]


def _low_order_points() -> Iterator[Exchange]:
    for u in _low_order_coordinates():
        for written in (u, u + P):
            if written < _TOP_BIT:
                yield _case(f"low order: {written:#x}", _SECRET, written, None)
                yield _case(f"low order, top bit: {written:#x}", _SECRET, written + _TOP_BIT, None)


def _non_canonical_points() -> Iterator[Exchange]:
    """Section 5: the top bit is ignored, and then u is reduced."""
    for u in (2, _BASE, 18):  # p + 18 has 255 set bits
        shared = _x25519(_SECRET, u)
        yield _case(f"non-canonical: p + {u}", _SECRET, P + u, shared)
        yield _case(f"top bit: {u}", _SECRET, u + _TOP_BIT, shared)
        yield _case(f"non-canonical, top bit: p + {u}", _SECRET, P + u + _TOP_BIT, shared)
    for u in _low_order_coordinates():
        written = u + P if u + P >= _TOP_BIT else u + 2 * P
        shared = _x25519(_SECRET, written - _TOP_BIT)
        yield _case(f"low order only if the top bit counted: {u:#x}", _SECRET, written, shared)


def _mixed_order_points() -> Iterator[Exchange]:
    """Section 5: a private key is a multiple of 8, so it removes a part of low order."""
    shared = _x25519(_SECRET, _BASE)
    for order in (2, 4, 8):
        small = edwards.multiply(8 // order, edwards.torsion_point())
        u = _coordinate_of(edwards.add(edwards.BASE, small))
        yield _case(f"base point plus a point of order {order}", _SECRET, u, shared)


def _special_points() -> Iterator[Exchange]:
    """Yield points with long runs of equal bits, where a carry is easily lost."""
    points = {"3": 3, "4": 4, "p - 2": P - 2, "p - 3": P - 3, "(p - 1) / 2": P // 2}
    points |= {f"2^{bits}": 2**bits for bits in (16, 128, 254)}
    points |= {f"2^{bits} - 1": 2**bits - 1 for bits in (26, 51, 64, 128, 254)}
    for name, u in points.items():
        yield _case(f"point on the {_curve_of(u)}: {name}", _SECRET, u, _x25519(_SECRET, u))


def _special_shared_secrets() -> Iterator[Exchange]:
    """Yield exchanges whose result is very small or large, and must be fully reduced."""
    # Each has prime order, so an exchange with the inverse key can be undone.
    results = {"2": 2, "9": 9, "16": 16, "p - 8": P - 8, "p - 16": P - 16}
    results |= {"2^249": 2**249, "2^250 - 1": 2**250 - 1}
    for name, shared in results.items():
        curve = _curve_of(shared)
        secret, inverse = _inverse_keys(ORDER if curve == "curve" else _TWIST_ORDER)
        point = _x25519(inverse, shared)
        yield _case(f"shared secret on the {curve}: {name}", secret, point, shared)


def _special_private_keys() -> Iterator[Exchange]:
    # A point and its negative have the same u.
    point = _x25519(_SECRET, _BASE)
    yield _case("private key of -1 modulo the order", 5 * ORDER - 1, point, point)
    twisted = _x25519(_SECRET, _TWIST_BASE)
    yield _case("private key of 1 modulo the twist's order", 3 * _TWIST_ORDER + 1, twisted, twisted)
    secrets = {"zeros": 0, "set bits": 2**256 - 1, "the order": ORDER}
    secrets["ignored bits alone"] = _TOP_BIT + 7
    secrets["a zero byte first"] = _SECRET & ~0xFF
    for name, secret in secrets.items():
        clamped = secret % _TOP_BIT & ~7 | 2**254  # section 5
        yield _case(f"private key of {name}", secret, point, _x25519(clamped, point))


@cache
def _inverse_keys(order: int) -> tuple[int, int]:
    """Return two clamped private keys whose product is 1 modulo a group's order."""
    secret = 2**254
    while True:
        secret += 8
        inverse = 8 * pow(8 * secret, -1, order)
        if 2**254 <= inverse < _TOP_BIT:
            return secret, inverse


@cache
def _low_order_coordinates() -> list[int]:
    on_curve = [edwards.multiply(times, edwards.torsion_point()) for times in range(1, 5)]
    return [*map(_coordinate_of, on_curve), P - 1]  # the last has order 4 on the twist


def _coordinate_of(point: edwards.Point) -> int:
    """Map a point of Ed25519 to Curve25519 (section 4.1)."""
    _, y = point
    return (1 + y) * pow(1 - y, -1, P) % P


def _curve_of(u: int) -> str:
    """Return where a coordinate lies, by Euler's criterion on the equation of section 4.1."""
    is_square = pow(u**3 + 486662 * u**2 + u, (P - 1) // 2, P) == 1
    return "curve" if is_square else "twist"


def _x25519(secret: int, u: int) -> int:
    shared = _private_key(secret).exchange(X25519PublicKey.from_public_bytes(_encode(u)))
    return int.from_bytes(shared, "little")


@cache
def _private_key(secret: int) -> X25519PrivateKey:
    return X25519PrivateKey.from_private_bytes(_encode(secret))


def _case(name: str, secret: int, u: int, shared: int | None) -> Exchange:
    return Exchange(name, _encode(secret), _encode(u), None if shared is None else _encode(shared))


def _encode(number: int) -> bytes:
    return number.to_bytes(32, "little")
