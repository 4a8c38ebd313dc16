"""Merkle trees over a list of entries (RFC 9162, section 2.1).

A leaf is H(00 | entry), a node H(01 | left | right). A tree of n entries splits at the largest power
of two below n, so the roots of its full subtrees are all that is needed to append to it.
"""

from collections.abc import Iterable, Sequence
from hashlib import sha256

EMPTY = sha256(b"").digest()


def root(entries: Iterable[bytes]) -> bytes:
    """Return the root over some entries."""
    tree = MerkleTree()
    for entry in entries:
        tree.append(entry)
    return tree.root


class MerkleTree:
    """An append-only Merkle tree. It stores one hash for each bit of its size."""

    __slots__ = ("_full", "count")

    def __init__(self) -> None:
        self.count = 0
        """The number of entries."""
        self._full: list[bytes] = []  # roots of full subtrees, the largest first: one for each bit

    def append(self, entry: bytes) -> None:
        """Add an entry at the end."""
        grown = sha256(b"\0" + entry).digest()
        size = self.count
        while size & 1:
            grown = sha256(b"\1" + self._full.pop() + grown).digest()
            size >>= 1
        self._full.append(grown)
        self.count += 1

    @property
    def root(self) -> bytes:
        """The root hash of all entries so far."""
        if not self._full:
            return EMPTY
        whole = self._full[-1]
        for left in reversed(self._full[:-1]):
            whole = sha256(b"\1" + left + whole).digest()
        return whole


def leaf(entry: bytes) -> bytes:
    """Return an entry's leaf hash."""
    return sha256(b"\0" + entry).digest()


def paths(entries: Iterable[bytes]) -> list[tuple[bytes, ...]]:
    """Return each entry's inclusion proof: the sibling hashes from its leaf up to the root."""
    level = [leaf(entry) for entry in entries]
    found: list[list[bytes]] = [[] for _ in level]
    width = 1
    while len(level) > 1:
        for at, path in enumerate(found):
            sibling = at // width ^ 1
            if sibling < len(level):  # the last node of an odd level has no sibling
                path.append(level[sibling])
        level = [
            sha256(b"\1" + b"".join(level[at : at + 2])).digest() if at + 1 < len(level) else last
            for at, last in zip(range(0, len(level), 2), level[::2], strict=True)
        ]
        width *= 2
    return [tuple(path) for path in found]


def root_by_path(entry: bytes, index: int, size: int, path: Sequence[bytes]) -> bytes | None:
    """Return the root that an inclusion proof gives, or None (RFC 9162, section 2.1.3.2).

    Args:
        entry: the entry to prove.
        index: its position, from 0.
        size: the number of entries in the tree.
        path: the proof, as `paths` returns it.
    """
    if not 0 <= index < size:
        return None
    position = index
    last = size - 1
    reached = leaf(entry)
    for sibling in path:
        if last == 0:
            return None
        if position & 1 or position == last:
            reached = sha256(b"\1" + sibling + reached).digest()
            while not position & 1 and position:
                position = position >> 1
                last = last >> 1
        else:
            reached = sha256(b"\1" + reached + sibling).digest()
        position = position >> 1
        last = last >> 1
    return reached if last == 0 else None
