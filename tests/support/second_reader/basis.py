"""What all is written with: bytes, JSON, trees, signatures."""

import hashlib
import json
from base64 import urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Callable, Iterable, Sequence
from typing import Any, cast

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

P = 2**255 - 19
EIGHTH = 0x05FC536D880238B13933C6D305ACDFD5F098EFF289F4C345B027B2C28F95E826
SMALL_ED = {0, 1, P - 1, EIGHTH, P - EIGHTH}
SMALL_X = {
    0,
    1,
    P - 1,
    325606250916557431795983626356110631294008115727848805560023387167927233504,
    39382357235489614581723060781553021112529911719440698176882885853963445705823,
}


class WrongError(Exception):
    """Something is."""


def must(fine: object, what: str) -> None:
    if not fine:
        raise WrongError(what)


def sha(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def tag(name: str) -> bytes:
    return b"quorate/" + name.encode() + b"/1\0"


def u(size: int, number: int) -> bytes:
    return number.to_bytes(size // 8, "big")


def b64(data: bytes) -> str:
    return urlsafe_b64encode(data).decode().rstrip("=")


def raw(text: Any, length: int | None = None) -> bytes:
    must(isinstance(text, str), "bytes are a string")
    data = urlsafe_b64decode(text + "=" * (-len(text) % 4))
    must(b64(data) == text and length in (None, len(data)), "base64, or its length")
    return data


def jcs(value: Any) -> bytes:
    return json.dumps(value, sort_keys=True, ensure_ascii=False, separators=(",", ":")).encode()


def parse(data: bytes) -> Any:
    value = json.loads(data.decode())
    _plain(value)
    must(jcs(value) == data, "JSON is written otherwise")
    return value


def _plain(value: Any) -> None:
    must(value is not None and not isinstance(value, float), "null, or a fraction")
    must(type(value) is not int or abs(value) < 2**53, "too large")
    if isinstance(value, dict):
        value = list(cast("dict[str, Any]", value).values())
    if isinstance(value, list):
        for each in cast("list[object]", value):
            _plain(each)


def nth(keys: Sequence[bytes], number: int) -> bytes:
    """Return somebody's key: people are counted from 1."""
    must(number > 0, "a number from 1")
    return keys[number - 1]


def fits(value: Any, shape: Any, where: str = "") -> None:
    """Check members and kinds: "n" from 0, "p" from 1, "s" text, "f" flag, 32 so many bytes."""
    if isinstance(shape, dict):
        must(isinstance(value, dict), f"{where}: an object")
        members = cast("dict[str, Any]", value)
        listed = cast("dict[str, Any]", shape)
        names = {name.rstrip("?"): each for name, each in listed.items()}
        optional = {name.rstrip("?") for name in listed if name.endswith("?")}
        must(set(members) <= set(names) <= set(members) | optional, f"{where}: members")
        for name, each in members.items():
            fits(each, names[name], f"{where}.{name}")
    elif isinstance(shape, list):
        must(isinstance(value, list), f"{where}: a list")
        [kind] = cast("list[object]", shape)
        for each in cast("list[object]", value):
            fits(each, kind, where)
    elif isinstance(shape, int) or shape == "b":
        raw(value, None if shape == "b" else shape)
    elif shape in ("n", "p"):
        must(type(value) is int and value >= (shape == "p"), f"{where}: a number")
    elif shape in ("s", "f"):
        must(type(value) is (str if shape == "s" else bool), f"{where}: a text or a flag")


def pieces(data: bytes, size: int) -> list[bytes]:
    must(len(data) % size == 0, "the length of a list")
    return [data[at : at + size] for at in range(0, len(data), size)]


def leaf(entry: bytes) -> bytes:
    return sha(b"\0" + entry)


def root(entries: Sequence[bytes]) -> bytes:
    return root_over(list(map(leaf, entries)))


def root_over(leaves: Sequence[bytes]) -> bytes:
    if not leaves:
        return sha(b"")
    if len(leaves) == 1:
        return leaves[0]
    split = 1
    while split * 2 < len(leaves):
        split *= 2
    return sha(b"\1" + root_over(leaves[:split]) + root_over(leaves[split:]))


def head(entries: Sequence[bytes]) -> dict[str, Any]:
    return {"count": len(entries), "root": b64(root(entries))}


def bytes_of(of: dict[str, Any]) -> bytes:
    return u(64, of["count"]) + raw(of["root"])


def signed(key: bytes, message: bytes, signature: bytes) -> bool:
    for point in (key, signature[:32]):
        if (int.from_bytes(point, "little") & (2**255 - 1)) % P in SMALL_ED:
            return False
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message)
    except InvalidSignature:
        return False
    return True


def all_signed(given: Any, who: str, keys: Sequence[bytes], message: Callable[[int], bytes]) -> int:
    numbers = [each[who] for each in given]
    must(numbers == sorted(set(numbers)) and all(0 < n <= len(keys) for n in numbers), "signers")
    for each in given:
        good = signed(nth(keys, each[who]), message(each[who]), raw(each["signature"]))
        must(good, f"the signature of {who} {each[who]}")
    return len(numbers)


def reached(entry: bytes, index: int, size: int, path: Iterable[bytes]) -> bytes:
    """Return the root that a path leads to (RFC 9162, section 2.1.3.2)."""
    must(index < size, "an index")
    fn = index
    sn = size - 1
    found = leaf(entry)
    for each in path:
        must(sn, "a path that is too long")
        if fn & 1 or fn == sn:
            found = sha(b"\1" + each + found)
            while not fn & 1 and fn:
                fn = fn >> 1
                sn = sn >> 1
        else:
            found = sha(b"\1" + found + each)
        fn = fn >> 1
        sn = sn >> 1
    must(sn == 0, "a path that is too short")
    return found
