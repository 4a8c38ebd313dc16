"""Every single alteration of a record that needs nobody's key.

The list of contents is rebuilt each time, so that only signed data can reveal the alteration.
"""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, cast

from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.formats import archive

LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"


class Altered(NamedTuple):
    """An altered record. `how` describes the alteration and its place."""

    how: str
    files: Mapping[str, bytes]


def packed(files: Mapping[str, bytes], e: bytes) -> bytes:
    """Return the archive, with a matching list of contents."""
    return b"".join(
        archive.write(e, {name: files[name] for name in files if name != archive.CONTENTS})
    )


def every_field(files: Mapping[str, bytes], *, rows: int = 10**9) -> Iterator[Altered]:
    """Alter each field of each JSON object, in the first `rows` rows of each file."""
    for name, written in files.items():
        if name == archive.CONTENTS or name.endswith(".list"):
            continue
        has_lines = name.endswith(".jsonl")
        objects = written.splitlines() if has_lines else [written]
        for place, original in enumerate(objects[:rows]):
            for where, changed in _changes(from_json(original)):
                changed_objects = [*objects[:place], to_json(changed), *objects[place + 1 :]]
                data = (
                    b"".join(row + b"\n" for row in changed_objects)
                    if has_lines
                    else changed_objects[0]
                )
                yield Altered(f"{name}[{place}]{where}", {**files, name: data})


def every_entry(files: Mapping[str, bytes], lengths: Mapping[str, int]) -> Iterator[Altered]:
    """Drop, double and swap every row and list entry. `lengths` has each list's entry size."""
    for name, written in files.items():
        if name.endswith(".jsonl"):
            entries = written.splitlines(keepends=True)
        elif name.endswith(".list"):
            size = lengths[name]
            entries = [written[index : index + size] for index in range(0, len(written), size)]
        else:
            continue
        for index, entry in enumerate(entries):
            before = entries[:index]
            after = entries[index + 1 :]
            yield Altered(f"{name}: {index} dropped", {**files, name: b"".join(before + after)})
            doubled = b"".join([*before, entry, entry, *after])
            yield Altered(f"{name}: {index} doubled", {**files, name: doubled})
            if after and after[0] != entry:
                swapped = b"".join([*before, after[0], entry, *after[1:]])
                yield Altered(f"{name}: {index} swapped", {**files, name: swapped})


def _changes(value: Any, where: str = "") -> Iterator[tuple[str, Any]]:
    """Yield each single alteration of a JSON value, as a description and the altered value."""
    if isinstance(value, dict):
        fields = cast("dict[str, Any]", value)
        for name, item in fields.items():
            yield (
                f"{where}.{name} gone",
                {other: fields[other] for other in fields if other != name},
            )
            for place, changed in _changes(item, f"{where}.{name}"):
                yield place, {**fields, name: changed}
        yield f"{where} more", {**fields, "zzz": 1}
    elif isinstance(value, list):
        items = cast("list[object]", value)
        for index, item in enumerate(items):
            before = items[:index]
            after = items[index + 1 :]
            yield f"{where}[{index}] gone", before + after
            yield f"{where}[{index}] twice", [*before, item, item, *after]
            for place, changed in _changes(item, f"{where}[{index}]"):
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
