"""Describes what the offered functions return, by their annotations.

An item's name is an expression, as in `quorate_office.mail:Mailer.plan().preview.text`, in which
`[]` stands for the elements of a collection. Its description names the nearest class that users can
import. So an inner class can move or get another name, while its documented members must stay.
"""

import builtins
import inspect
import pkgutil
import re
import types
import typing
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from release.surface import library
from release.surface.snapshot import Items

MAX_DEPTH = 3
_STEP = re.compile(r"\(\)|\[\]|\.\w+")
_ROOT = re.compile(r"[\w.]+:\w+")


class Recorder:
    """Follows the offered `paths` into what they return, as far as the members are in `words`."""

    def __init__(self, paths: Iterable[str], words: Collection[str]) -> None:
        self._words = words
        # The shortest path comes last, so it names a class that has several.
        names = sorted(
            (path for path in paths if ":" in path),
            key=lambda path: (len(path), path),
            reverse=True,
        )
        self._things = {path: pkgutil.resolve_name(path) for path in names}
        self._class_names = {
            thing: path for path, thing in self._things.items() if inspect.isclass(thing)
        }

    def describe(self) -> Items:
        """Return the items of each offered function, and of each member of an offered class."""
        items = {}
        for path, thing in self._things.items():
            if inspect.isroutine(thing):
                items.update(self._walk(path, [thing], 0))
        for cls, path in self._class_names.items():
            for name in library.members(cls):
                items.update(self._walk(f"{path}.{name}", _take_step([cls], f".{name}"), 0))
        return items

    def _walk(self, expression: str, hints: list[Any], depth: int) -> Iterator[tuple[str, str]]:
        if inspect.isroutine(hints[0]):
            expression += "()"
            hints = _take_step(hints, "()")
            if hints == [types.NoneType]:  # no program uses that, so it may become a result
                hints = [object]
        classes = [_class_of(hint) for hint in hints]
        yield expression, " | ".join(sorted({self._importable_name(cls) for cls in classes}))
        if depth == MAX_DEPTH:
            return
        steps = {"[]"}
        for cls in classes:
            if cls not in self._class_names:  # an offered class has items of its own
                steps.update(f".{name}" for name in library.members(cls) if name in self._words)
        for step in steps:
            if reached := _take_step(hints, step):
                yield from self._walk(expression + step, reached, depth + 1)

    def _importable_name(self, cls: type) -> str:
        if cls is types.NoneType:
            return "None"
        for base in cls.__mro__:
            if base in self._class_names:
                return self._class_names[base]
            if base is tuple and hasattr(cls, "_fields"):  # its fields are promised by name only
                continue
            if base.__module__ == "builtins" and hasattr(builtins, base.__name__):
                return base.__name__
            if not library.is_ours(base) and base.__module__ not in ("abc", "typing"):
                return f"{base.__module__}:{base.__qualname__}"
        raise AssertionError(f"{cls} is no object")


def describe(released: Items) -> Items:
    """Return today's descriptions of released items. A subclass counts as the released class."""
    items = {}
    for expression, was in released.items():
        promised = tuple(_import_class(name) for name in was.split(" | "))
        classes = [_class_of(hint) for hint in _evaluate(expression)]
        if others := [cls.__name__ for cls in classes if not issubclass(cls, promised)]:
            items[expression] = " | ".join(others)
        elif classes:
            items[expression] = was
    return items


def _import_class(name: str) -> type:
    if name == "None":
        return types.NoneType
    return pkgutil.resolve_name(name) if ":" in name else getattr(builtins, name)


def _evaluate(expression: str) -> list[Any]:
    """Return the types that an expression can have. The list is empty if a step is gone."""
    root = _ROOT.match(expression)[0]
    try:
        hints = [pkgutil.resolve_name(root)]
    except (ImportError, AttributeError):
        return []
    for step in _STEP.findall(expression.removeprefix(root)):
        hints = _take_step(hints, step)
    return hints


def _take_step(hints: list[Any], step: str) -> list[Any]:
    """Return the types that a call, an element or a member of any of these can have."""
    reached = []
    for hint in hints:
        if step == "()" and inspect.isroutine(hint):
            reached += _alternatives(_returned_by(hint))
        elif step == "[]" and (element := _element_of(hint)) is not None:
            reached += _alternatives(element)
        elif step[1:] in library.members(_class_of(hint)):
            reached += _alternatives(_member_of(_class_of(hint), step[1:]))
    return reached


def _returned_by(function: Any) -> Any:
    return typing.get_type_hints(function).get("return", object)


def _member_of(cls: type, name: str) -> Any:
    """Return a method itself, or the type of any other member."""
    fields = typing.get_type_hints(cls)
    if name in fields:
        return fields[name]
    member = inspect.getattr_static(cls, name)
    if getter := getattr(member, "fget", None) or getattr(member, "func", None):  # a property
        return _returned_by(getter)
    member = getattr(cls, name)
    return member if inspect.isroutine(member) else object


def _alternatives(hint: Any) -> list[Any]:
    if typing.get_origin(hint) in (typing.Union, types.UnionType):
        return list(typing.get_args(hint))
    return [hint]


def _class_of(hint: Any) -> type:
    cls = typing.get_origin(hint) or hint
    return cls if inspect.isclass(cls) and cls is not Any else object


def _element_of(hint: Any) -> Any:
    """Return the type of a collection's elements or a mapping's values, or None."""
    cls = _class_of(hint)
    arguments = typing.get_args(hint)
    if not arguments and issubclass(cls, list):  # as in `class Renewals(list[Renewal])`
        arguments = typing.get_args(getattr(cls, "__orig_bases__", (list,))[0])
    if not arguments or not issubclass(cls, Iterable):
        return None
    if cls is tuple and arguments[-1] is not Ellipsis:
        return None
    return arguments[-1] if issubclass(cls, Mapping) else arguments[0]
