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


def root_of_leaves(leaves: Iterable[bytes]) -> bytes:
    """Return the root over the entries with these leaf hashes.

    An inner node can pose as a leaf here, so the caller must also compare the number of leaves.
    """
    tree = MerkleTree()
    for leaf_hash in leaves:
        tree.append_leaf(leaf_hash)
    return tree.root


class MerkleTree:
    """An append-only Merkle tree. It stores one hash for each bit of its size."""

    __slots__ = ("_subtree_roots", "count")

    def __init__(self) -> None:
        self.count = 0
        """The number of entries."""
        self._subtree_roots: list[bytes] = []
        """The roots of the full subtrees, the largest first: one for each set bit of `count`."""

    def append(self, entry: bytes) -> None:
        """Add an entry at the end."""
        self.append_leaf(sha256(b"\0" + entry).digest())

    def append_leaf(self, leaf_hash: bytes) -> None:
        """Add an entry at the end, by its leaf hash."""
        node = leaf_hash
        size = self.count
        # Subtrees of equal size merge, as the carry does when 1 is added to a binary number.
        while size & 1:
            node = sha256(b"\1" + self._subtree_roots.pop() + node).digest()
            size >>= 1
        self._subtree_roots.append(node)
        self.count += 1

    @property
    def root(self) -> bytes:
        """The root hash of all entries so far."""
        if not self._subtree_roots:
            return EMPTY
        node = self._subtree_roots[-1]
        for left in reversed(self._subtree_roots[:-1]):
            node = sha256(b"\1" + left + node).digest()
        return node


def leaf(entry: bytes) -> bytes:
    """Return an entry's leaf hash."""
    return sha256(b"\0" + entry).digest()


def paths(entries: Iterable[bytes]) -> list[tuple[bytes, ...]]:
    """Return each entry's inclusion proof: the sibling hashes from its leaf up to the root."""
    level = [leaf(entry) for entry in entries]
    proofs: list[list[bytes]] = [[] for _ in level]
    leaves_per_node = 1
    while len(level) > 1:
        for index, proof in enumerate(proofs):
            ancestor = index // leaves_per_node
            sibling = ancestor ^ 1  # the other node of its pair
            if sibling < len(level):  # the last node of an odd level has no sibling
                proof.append(level[sibling])

        parents = [
            sha256(b"\1" + level[left] + level[left + 1]).digest()
            for left in range(0, len(level) - 1, 2)
        ]
        if len(level) % 2:
            parents.append(level[-1])  # a node without a sibling moves up unchanged
        level = parents
        leaves_per_node *= 2
    return [tuple(proof) for proof in proofs]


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

    # The indexes of the current node and of the last node of its level: `fn` and `sn` in the RFC.
    position = index
    last = size - 1
    node = leaf(entry)
    for sibling in path:
        if last == 0:
            return None  # the path is too long
        if position & 1 or position == last:
            node = sha256(b"\1" + sibling + node).digest()
            # Skip the levels in which this node was the last one and had no sibling.
            while not position & 1 and position:
                position >>= 1
                last >>= 1
        else:
            node = sha256(b"\1" + node + sibling).digest()
        position >>= 1
        last >>= 1
    if last != 0:
        return None  # the path is too short
    return node
