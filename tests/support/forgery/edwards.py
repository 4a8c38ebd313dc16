"""Plain, slow arithmetic on Ed25519's curve, to make signatures that no honest signer makes."""

from functools import cache
from hashlib import sha512

P = 2**255 - 19
ORDER = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, P) % P
Point = tuple[int, int]


def add(a: Point, b: Point) -> Point:
    x1, y1 = a
    x2, y2 = b
    product = D * x1 * x2 * y1 * y2
    x = (x1 * y2 + x2 * y1) * pow(1 + product, -1, P)
    y = (y1 * y2 + x1 * x2) * pow(1 - product, -1, P)
    return x % P, y % P


def multiply(times: int, point: Point) -> Point:
    total: Point = (0, 1)
    while times:
        if times & 1:
            total = add(total, point)
        point = add(point, point)
        times = times >> 1
    return total


def encode(point: Point) -> bytes:
    x, y = point
    return (y | (x & 1) << 255).to_bytes(32, "little")


def decode(encoded: bytes) -> Point | None:
    """Return the point, or None if there is none. Non-canonical encodings are accepted."""
    bits = int.from_bytes(encoded, "little")
    y = (bits & (2**255 - 1)) % P
    odd = bits >> 255
    square = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    x = pow(square, (P + 3) // 8, P)
    if x * x % P != square:
        x = x * pow(2, (P - 1) // 4, P) % P
    if x * x % P != square:
        return None
    if x & 1 != odd:
        x = (P - x) % P
    return x, y


def challenge(r: bytes, key: bytes, message: bytes) -> int:
    return int.from_bytes(sha512(r + key + message).digest(), "little") % ORDER


@cache
def torsion_point() -> Point:
    """Return a point of order 8."""
    y = 2
    while True:
        point = decode(y.to_bytes(32, "little"))
        if point is not None:
            small = multiply(ORDER, point)
            if multiply(4, small) != (0, 1):
                return small
        y += 1


@cache
def small_order_encodings() -> list[bytes]:
    """Return all encodings, canonical or not, of points whose order divides 8."""
    y_values = {multiply(times, torsion_point())[1] for times in range(8)}
    non_canonical = {y + P for y in y_values if y + P < 2**255}
    encodings = []
    for y in y_values | non_canonical:
        encodings += [(y | sign << 255).to_bytes(32, "little") for sign in (0, 1)]
    return sorted(encodings)


_Y = 4 * pow(5, -1, P) % P
_base = decode(_Y.to_bytes(32, "little"))
assert _base is not None
BASE: Point = _base
