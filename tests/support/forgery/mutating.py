"""Random alterations of a record, by a forger who knows the format and has no key.

New values come from elsewhere in the record, so that many of them look valid.
"""

from collections.abc import Callable, Iterator, Mapping
from random import Random
from typing import Any, cast

from quorate_proto.signing.actions import encode_row
from quorate_proto.signing.encoding import from_json, to_base64, to_json
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from support.forgery.tampering import Altered

Files = dict[str, bytes]
_MOST = 3
"""One in this many alterations is the last. Several are combined, since one may hide another."""
_LAYERS = (1, 2, 3, 4)
_WEIGHTS = (1, 2, 3, 9)
_NOTES = ("close", "here", "restored", "seen")


class Mutator:
    """Alters one record in many ways. The same `rng` alters it the same way."""

    def __init__(self, files: Mapping[str, bytes], rng: Random) -> None:
        self._files = {name: data for name, data in files.items() if name != archive.CONTENTS}
        self._rng = rng
        self._e = Definition.read(files[archive.DEFINITION]).e
        self._values = []
        for name in self._files:
            for written in self._objects(self._files, name):
                self._values += _leaves(from_json(written))

    def altered(self) -> Altered:
        """Return the record with one thing altered, or a few."""
        files = dict(self._files)
        descriptions = list[str]()
        ways = (self._drop, self._copy, self._note, *[self._rows, self._object] * 3)
        while files == self._files or self._rng.randrange(_MOST):
            way: Callable[[Files], str] = self._rng.choice(ways)
            descriptions.append(way(files))
        return Altered(
            "; ".join(descriptions), {name: files[name] for name in archive.sort_names(files)}
        )

    def _drop(self, files: Files) -> str:
        """Take a file out. Without a definition there is nothing to judge."""
        name = self._rng.choice([name for name in files if name != archive.DEFINITION])
        del files[name]
        return f"{name} is gone"

    def _copy(self, files: Files) -> str:
        """Copy a layer's files to another layer and weight, and relabel the account to match."""
        accounts = [archive.account_name(*place) for place in archive.layers_in(files)]
        if not accounts:
            return "no layer"
        name = self._rng.choice(accounts)
        layer = self._rng.choice(_LAYERS)
        weight = self._rng.choice(_WEIGHTS)
        fields: Any = from_json(files[name])
        fields |= {"by": self._rng.choice(_LAYERS), "layer": layer, "weight": weight}
        files[archive.account_name(layer, weight)] = to_json(fields)
        listed = files.get(name.replace(".json", ".list"), b"")
        files[archive.list_name(layer, weight)] = self._rng.choice((listed, b""))
        return f"{name} as that of layer {layer}, weight {weight}, by {fields['by']}"

    def _note(self, files: Files) -> str:
        """Insert an audit log row in the cluster's name. Such rows have no signature."""
        what = self._rng.choice(_NOTES)
        rows = files.get(archive.ACTIONS, b"").splitlines()
        fields = to_json({"election": to_base64(self._e), "node": self._rng.randrange(1, 4)})
        row = encode_row(
            at_us=2**50, by=b"", action_id=b"", act_object=fields, signature=b"", what=what
        )
        place = self._rng.randrange(len(rows) + 1)
        files[archive.ACTIONS] = _lines([*rows[:place], row, *rows[place:]])
        return f"a row {what!r} at {place}"

    def _rows(self, files: Files) -> str:
        """Drop, double or move a row."""
        name = self._rng.choice([name for name in files if name.endswith(".jsonl")] or [""])
        rows = files.get(name, b"").splitlines()
        if not rows:
            return "no rows"
        index = self._rng.randrange(len(rows))
        target = self._rng.randrange(len(rows))
        row = rows[index] if self._rng.randrange(2) else rows.pop(index)
        if self._rng.randrange(2):
            rows.insert(target, row)
        files[name] = _lines(rows)
        return f"{name}: row {index} dropped, doubled or moved to {target}"

    def _object(self, files: Files) -> str:
        """Alter one value in a JSON object."""
        name = self._rng.choice([name for name in files if not name.endswith(".list")])
        objects = self._objects(files, name)
        if not objects:
            return "no object"
        index = self._rng.randrange(len(objects))
        objects[index] = to_json(self._other(from_json(objects[index])))
        files[name] = _lines(objects) if name.endswith(".jsonl") else objects[0]
        return f"{name}: something in object {index}"

    def _other(self, value: Any) -> Any:
        """Return a value with one thing in it altered."""
        if isinstance(value, dict) and value:
            fields = cast("dict[str, Any]", value)
            name = self._rng.choice(sorted(fields))
            return fields | {name: self._other(fields[name])}
        if isinstance(value, list) and value:
            listed = list(cast("list[object]", value))
            index = self._rng.randrange(len(listed))
            way = self._rng.randrange(4)
            if way == 0:
                del listed[index]
            elif way == 1:
                listed.insert(index, listed[index])
            else:
                listed[index] = self._other(listed[index])
            return listed
        return self._alike(cast("object", value))

    def _alike(self, value: object) -> object:
        """Return a value from the record that has the same type, and for a text the same length."""
        alike = [other for other in self._values if type(other) is type(value)]
        if isinstance(value, str):
            alike = [other for other in alike if len(str(other)) == len(value)]
        return self._rng.choice(alike or [value])

    @staticmethod
    def _objects(files: Mapping[str, bytes], name: str) -> list[bytes]:
        if name.endswith(".list"):
            return []
        return files[name].splitlines() if name.endswith(".jsonl") else [files[name]]


def _leaves(value: Any) -> Iterator[object]:
    if isinstance(value, dict):
        value = list(cast("dict[str, Any]", value).values())
    if isinstance(value, list):
        for item in cast("list[object]", value):
            yield from _leaves(item)
    else:
        yield value


def _lines(rows: list[bytes]) -> bytes:
    return b"".join(row + b"\n" for row in rows)
