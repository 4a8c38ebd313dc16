"""Alterations at random, by somebody who has no key, and knows how records are made.

Values are not made up: they come from other places of the record, so that many of them fit.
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
"""Things that are altered at once: one may hide what another has left."""
_LAYERS = (1, 2, 3, 4)
_WEIGHTS = (1, 2, 3, 9)
_NOTES = ("close", "here", "restored", "seen")


class Mutator:
    """Alters one record in many ways. The same `rng` alters it the same way."""

    def __init__(self, files: Mapping[str, bytes], rng: Random) -> None:
        self._files = {name: data for name, data in files.items() if name != archive.CONTENTS}
        self._rng = rng
        self._e = Definition.read(files[archive.DEFINITION]).e
        objects = [each for name in self._files for each in self._objects(self._files, name)]
        self._values = [leaf for each in objects for leaf in _leaves(from_json(each))]

    def altered(self) -> Altered:
        """Return the record with one thing altered, or a few."""
        files = dict(self._files)
        told = list[str]()
        ways = (self._drop, self._copy, self._note, *[self._rows, self._object] * 3)
        while files == self._files or self._rng.randrange(_MOST):
            way: Callable[[Files], str] = self._rng.choice(ways)
            told.append(way(files))
        return Altered("; ".join(told), {name: files[name] for name in archive.sort_names(files)})

    def _drop(self, files: Files) -> str:
        """Take a file out. Without a definition there is nothing to judge."""
        name = self._rng.choice([name for name in files if name != archive.DEFINITION])
        del files[name]
        return f"{name} is gone"

    def _copy(self, files: Files) -> str:
        """Put a layer's files where others belong, or none; they say that they belong there."""
        accounts = [archive.account_name(*place) for place in archive.layers_in(files)]
        if not accounts:
            return "no layer"
        name = self._rng.choice(accounts)
        layer = self._rng.choice(_LAYERS)
        weight = self._rng.choice(_WEIGHTS)
        said: Any = from_json(files[name])
        said |= {"by": self._rng.choice(_LAYERS), "layer": layer, "weight": weight}
        files[archive.account_name(layer, weight)] = to_json(said)
        listed = files.get(name.replace(".json", ".list"), b"")
        files[archive.list_name(layer, weight)] = self._rng.choice((listed, b""))
        return f"{name} as that of layer {layer}, weight {weight}, by {said['by']}"

    def _note(self, files: Files) -> str:
        """Put a row of the cluster's own somewhere: these have no signature."""
        what = self._rng.choice(_NOTES)
        rows = files.get(archive.ACTIONS, b"").splitlines()
        said = to_json({"election": to_base64(self._e), "node": self._rng.randrange(1, 4)})
        row = encode_row(at_us=2**50, by=b"", act_id=b"", act_object=said, signature=b"", what=what)
        place = self._rng.randrange(len(rows) + 1)
        files[archive.ACTIONS] = _lines([*rows[:place], row, *rows[place:]])
        return f"a row {what!r} at {place}"

    def _rows(self, files: Files) -> str:
        """Drop, double or move a row."""
        name = self._rng.choice([name for name in files if name.endswith(".jsonl")] or [""])
        rows = files.get(name, b"").splitlines()
        if not rows:
            return "no rows"
        at = self._rng.randrange(len(rows))
        to = self._rng.randrange(len(rows))
        row = rows[at] if self._rng.randrange(2) else rows.pop(at)
        if self._rng.randrange(2):
            rows.insert(to, row)
        files[name] = _lines(rows)
        return f"{name}: row {at} dropped, doubled or moved to {to}"

    def _object(self, files: Files) -> str:
        """Alter something in an object."""
        name = self._rng.choice([name for name in files if not name.endswith(".list")])
        objects = self._objects(files, name)
        if not objects:
            return "no object"
        at = self._rng.randrange(len(objects))
        objects[at] = to_json(self._other(from_json(objects[at])))
        files[name] = _lines(objects) if name.endswith(".jsonl") else objects[0]
        return f"{name}: something in object {at}"

    def _other(self, value: Any) -> Any:
        """Return a value with one thing in it altered."""
        if isinstance(value, dict) and value:
            said = cast("dict[str, Any]", value)
            name = self._rng.choice(sorted(said))
            return said | {name: self._other(said[name])}
        if isinstance(value, list) and value:
            listed = list(cast("list[object]", value))
            at = self._rng.randrange(len(listed))
            way = self._rng.randrange(4)
            if way == 0:
                del listed[at]
            elif way == 1:
                listed.insert(at, listed[at])
            else:
                listed[at] = self._other(listed[at])
            return listed
        return self._alike(cast("object", value))

    def _alike(self, value: object) -> object:
        """Return a value of the same kind, and if it is a text, of the same length."""
        alike = [each for each in self._values if type(each) is type(value)]
        if isinstance(value, str):
            alike = [each for each in alike if len(str(each)) == len(value)]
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
        for each in cast("list[object]", value):
            yield from _leaves(each)
    else:
        yield value


def _lines(rows: list[bytes]) -> bytes:
    return b"".join(row + b"\n" for row in rows)
