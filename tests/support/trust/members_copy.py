"""Test vectors for the members' copy.

`python -m support.trust.members_copy` writes them. It follows the format's page and not
`formats/members_copy.py`, so that the tests compare the two. A written record never changes.
"""

import json
from collections import Counter
from collections.abc import Mapping
from hashlib import sha256

from quorate_proto.signing.encoding import from_base64
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from support.forgery.tampering import packed
from support.trust.versions import FOLDER, MAKERS

RECORD = "version-5-write-ins"
FOLDED_WEIGHT = 3
FULL = FOLDER / f"{RECORD}.qrecord"
MEMBERS = FOLDER / "members-copy.qrecord"
FOLDED = FOLDER / "members-copy-folded.qrecord"
VALUES = FOLDER / "members-copy.json"


def last_lists(files: Mapping[str, bytes]) -> dict[int, list[bytes]]:
    """Return the opened votes by weight."""
    definition = Definition.read(files[archive.DEFINITION])
    size = definition.padded
    lists = {}
    for layer, weight in archive.layers_in(files):
        if layer == len(definition.trustees):
            content = files[archive.list_name(layer, weight)]
            lists[weight] = [content[start:][:size] for start in range(0, len(content), size)]
    return lists


def hashes_of(entries: list[bytes]) -> bytes:
    return b"".join(sha256(b"\0" + entry).digest() for entry in entries)


def fold(hashes: bytes) -> bytes:
    """Replace the first two hashes by their parent. With two or three, the root stays the same."""
    return sha256(b"\1" + hashes[:64]).digest() + hashes[64:]


def members_copy(full: bytes, folded_weight: int | None = None) -> bytes | None:
    """Return the members' copy of a record whose layers are all opened, or None if it has none."""
    files = archive.read(full)
    definition = Definition.read(files[archive.DEFINITION])
    lists = last_lists(files)
    rows = Counter(json.loads(row)["weight"] for row in files[archive.BOARD_ROWS].splitlines())
    if len(definition.classes) == 1 or all(rows[weight] >= 10 for weight in lists):
        return None

    layer = len(definition.trustees)
    for weight, entries in lists.items():
        hashes = hashes_of(entries)
        del files[archive.list_name(layer, weight)]
        files[f"layer-{layer}/weight-{weight}.hashes"] = (
            fold(hashes) if weight == folded_weight else hashes
        )
    return packed({name: files[name] for name in archive.sort_names(files)}, definition.e)


def archive_values(written: bytes) -> dict[str, str]:
    contents = archive.read(written)[archive.CONTENTS]
    return {"contents": contents.decode(), "sha256": sha256(written).hexdigest()}


def values() -> dict[str, object]:
    """Return the content of `VALUES`."""
    files = archive.read(FULL.read_bytes())
    definition = Definition.read(files[archive.DEFINITION])
    layer = len(definition.trustees)
    lists = last_lists(files)
    weights = []
    for weight, entries in lists.items():
        account = json.loads(files[archive.account_name(layer, weight)])
        weights.append(
            {
                "weight": weight,
                "entries": [entry.hex() for entry in entries],
                "hashes": hashes_of(entries).hex(),
                "kept": account["kept"],
                "after": from_base64(account["after"]).hex(),
            }
        )

    copies = {}
    for name in MAKERS:
        copy = members_copy((FOLDER / f"{name}.qrecord").read_bytes())
        copies[name] = None if copy is None else sha256(copy).hexdigest()
    folded = fold(hashes_of(lists[FOLDED_WEIGHT]))
    return {
        "record": RECORD,
        "E": definition.e.hex(),
        "layer": layer,
        "weights": weights,
        "full": archive_values(FULL.read_bytes()),
        "members": archive_values(MEMBERS.read_bytes()),
        "folded": {
            "weight": FOLDED_WEIGHT,
            "hashes": folded.hex(),
            "root": fold(folded).hex(),
            "parties": [],
        },
        "copies": copies,
    }


def main() -> None:
    for path, folded_weight in ((MEMBERS, None), (FOLDED, FOLDED_WEIGHT)):
        if not path.exists():
            copy = members_copy(FULL.read_bytes(), folded_weight)
            assert copy is not None
            path.write_bytes(copy)
    VALUES.write_text(json.dumps(values(), indent=1) + "\n")


if __name__ == "__main__":
    main()
