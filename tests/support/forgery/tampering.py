"""Everything that can be done to one copy of a record without anybody's key.

A forger is careful: the list of contents is made again, so that only what is signed
stands in the way.
"""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, cast

from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.formats import archive

LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"


class Altered(NamedTuple):
    """A record that somebody altered. `how`: what was done, and where."""

    how: str
    files: Mapping[str, bytes]


def packed(files: Mapping[str, bytes], e: bytes) -> bytes:
    """Return the archive, with a list of contents that fits."""
    return b"".join(
        archive.write(e, {name: files[name] for name in files if name != archive.CONTENTS})
    )


def every_field(files: Mapping[str, bytes], *, rows: int = 10**9) -> Iterator[Altered]:
    """Change every member of every object. `rows`: of each file, from the first on."""
    for name, written in files.items():
        if name == archive.CONTENTS or name.endswith(".list"):
            continue
        lined = name.endswith(".jsonl")
        objects = written.splitlines() if lined else [written]
        for place, each in enumerate(objects[:rows]):
            for where, changed in _changes(from_json(each)):
                told = [*objects[:place], to_json(changed), *objects[place + 1 :]]
                data = b"".join(row + b"\n" for row in told) if lined else told[0]
                yield Altered(f"{name}[{place}]{where}", {**files, name: data})


def every_entry(files: Mapping[str, bytes], lengths: Mapping[str, int]) -> Iterator[Altered]:
    """Drop, double and swap every row, and every entry of a list. `lengths`: of the entries."""
    for name, written in files.items():
        if name.endswith(".jsonl"):
            entries = written.splitlines(keepends=True)
        elif name.endswith(".list"):
            size = lengths[name]
            entries = [written[at : at + size] for at in range(0, len(written), size)]
        else:
            continue
        for at, entry in enumerate(entries):
            before = entries[:at]
            after = entries[at + 1 :]
            yield Altered(f"{name}: {at} dropped", {**files, name: b"".join(before + after)})
            doubled = b"".join([*before, entry, entry, *after])
            yield Altered(f"{name}: {at} doubled", {**files, name: doubled})
            if after and after[0] != entry:
                swapped = b"".join([*before, after[0], entry, *after[1:]])
                yield Altered(f"{name}: {at} swapped", {**files, name: swapped})


def _changes(value: Any, where: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the value with one thing in it changed, for each thing."""
    if isinstance(value, dict):
        said = cast("dict[str, Any]", value)
        for name, each in said.items():
            yield f"{where}.{name} gone", {other: said[other] for other in said if other != name}
            for place, changed in _changes(each, f"{where}.{name}"):
                yield place, {**said, name: changed}
        yield f"{where} more", {**said, "zzz": 1}
    elif isinstance(value, list):
        listed = cast("list[object]", value)
        for at, each in enumerate(listed):
            before = listed[:at]
            after = listed[at + 1 :]
            yield f"{where}[{at}] gone", before + after
            yield f"{where}[{at}] twice", [*before, each, each, *after]
            for place, changed in _changes(each, f"{where}[{at}]"):
                yield place, [*before, changed, *after]
    elif isinstance(value, bool):
        yield f"{where} other", not value
    elif isinstance(value, int):
        yield f"{where} + 1", value + 1
        if value in (0, 1):
            yield f"{where} as a flag", bool(value)
    else:
        first = LETTERS[(LETTERS.find(value[:1]) + 1) % 64] if value else "AA"
        yield f"{where} other", first + value[1:]
