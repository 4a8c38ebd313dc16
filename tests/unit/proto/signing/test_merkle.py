"""An inclusion proof gives a root only if its index and length fit the tree."""

import pytest

from quorate_proto.signing import merkle

ENTRIES = [b"a", b"b", b"c", b"d"]
PATH = merkle.paths(ENTRIES)[0]


@pytest.mark.parametrize("size", range(1, 10))
def test_every_entrys_path_leads_to_the_root(size: int) -> None:
    entries = [bytes([index]) for index in range(size)]
    for index, path in enumerate(merkle.paths(entries)):
        assert merkle.root_by_path(entries[index], index, size, path) == merkle.root(entries)


@pytest.mark.parametrize(
    ("index", "path"),
    [(-1, PATH), (4, PATH), (0, PATH[:1]), (0, (*PATH, bytes(32)))],
    ids=["negative index", "index beyond the tree", "short path", "long path"],
)
def test_proof_that_does_not_fit_the_tree_gives_no_root(index: int, path) -> None:
    assert merkle.root_by_path(b"a", index, len(ENTRIES), path) is None
