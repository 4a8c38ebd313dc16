"""Describes the Python API by import path: `module`, `module:Name` or `module:Name.member`."""

import enum
import inspect
import pkgutil
import re
import sys
import typing
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import quorate_proto.v1
from release.surface.snapshot import Items

ROOT = Path(__file__).parents[3]
LIBRARIES = ("quorate_client", "quorate_counting", "quorate_record")
PROTOCOLS = ("__enter__", "__aenter__", "__iter__", "__aiter__", "__await__", "__len__")
PROMISED_VALUES = ("exit_code", "code")  # of errors: the exit status, and `--json`'s error code


def public_paths() -> set[str]:
    """Return what the libraries export, what the docs name, and every type in their signatures."""
    paths = {*LIBRARIES, *_documented(), *generated_modules()}
    for module in [path for path in paths if ":" not in path and path.startswith(LIBRARIES)]:
        paths |= {f"{module}:{name}" for name in _exports(pkgutil.resolve_name(module))}
    waiting = list(paths)
    while waiting:
        for named in _named_types(pkgutil.resolve_name(waiting.pop())):
            if (path := f"{named.__module__}:{named.__name__}") not in paths:
                paths.add(path)
                waiting.append(path)
    return paths


def generated_modules() -> list[str]:
    """Return the modules that are generated from the public `.proto` files."""
    native = pkgutil.iter_modules(quorate_proto.v1.__path__, "quorate_proto.v1.")
    course = ["quorate_proto.voting_pb2", "quorate_proto.voting_pb2_grpc"]
    return [*course, *(module.name for module in native)]


def describe(paths: Iterable[str]) -> Items:
    """Import each path and describe it with its members. What cannot be imported is left out."""
    items = {}
    for path in {re.sub(r"(:\w+).*", r"\1", path) for path in paths}:
        try:
            thing = pkgutil.resolve_name(path)
        except (ImportError, AttributeError):
            continue
        items[path] = _describe(thing)
        if inspect.isclass(thing):
            items |= {path + suffix: text for suffix, text in _describe_members(thing)}
    return items


def _documented() -> Iterator[str]:
    text = "\n".join(page.read_text() for page in [ROOT / "README.md", *ROOT.glob("docs/**/*.md")])
    for module, names in re.findall(r"^from (quorate_\S+) import ([\w, ]+)$", text, re.MULTILINE):
        yield from (f"{module}:{name}" for name in re.findall(r"\w+", names))
    for dotted in re.findall(r"(?<![\w/])quorate_[a-z]+(?:\.\w+)+", text):
        is_module = inspect.ismodule(pkgutil.resolve_name(dotted))
        yield dotted if is_module else ":".join(dotted.rsplit(".", 1))


def _exports(module: Any) -> list[str]:
    defined_here = [
        name
        for name, thing in vars(module).items()
        if not name.startswith("_") and getattr(thing, "__module__", "") == module.__name__
    ]
    return getattr(module, "__all__", defined_here)


def _is_ours(thing: object) -> bool:
    module = getattr(thing, "__module__", None) or ""
    return module.startswith("quorate_") and not module.endswith("_pb2")


def _members(cls: type) -> dict[str, Any]:
    """Return the public attributes and fields that our own classes define."""
    bases = filter(_is_ours, cls.__mro__)
    names = {name for base in bases for name in [*vars(base), *inspect.get_annotations(base)]}
    public = [name for name in names if not name.startswith("_") or name in PROTOCOLS]
    return {name: getattr(cls, name, None) for name in public}


def _named_types(thing: Any) -> Iterator[Any]:
    """Yield the thing itself, and our public classes in its signatures and fields."""
    annotated, hints = [thing], [thing]
    if inspect.isclass(thing):
        annotated += [thing.__init__, *_members(thing).values()]
    for each in annotated:
        function = each.fget if isinstance(each, property) else each
        if _is_ours(function) and (inspect.isroutine(function) or inspect.isclass(function)):
            types = typing.get_type_hints(function)
            hints += [hint for name, hint in types.items() if not name.startswith("_")]
    while hints:
        hint = hints.pop()
        hints += hint if isinstance(hint, list) else typing.get_args(hint)
        named = typing.get_origin(hint) or hint
        if (inspect.isclass(named) or inspect.isfunction(named)) and _is_ours(named):
            is_importable = hasattr(sys.modules[named.__module__], named.__name__)
            if is_importable and not named.__name__.startswith("_"):
                yield named


def _describe(thing: Any) -> str:
    if inspect.ismodule(thing):
        return "module"
    if isinstance(thing, enum.Enum):
        return f"= {thing.value}"
    if isinstance(thing, enum.EnumType):
        return "enum"
    if inspect.isclass(thing) or (inspect.isroutine(thing) and callable(thing)):
        kind = "class" if inspect.isclass(thing) else "def"
        with suppress(ValueError):  # built-in constructors have no signature
            kind += f"({', '.join(_parameters(inspect.signature(thing)))})"
        return f"async {kind}" if inspect.iscoroutinefunction(thing) else kind
    return "attribute"


def _describe_members(cls: type) -> Iterator[tuple[str, str]]:
    members = _members(cls) | dict(getattr(cls, "__members__", {}))
    is_error = issubclass(cls, BaseException)
    for name, member in members.items():
        is_promised = is_error and name in PROMISED_VALUES
        yield f".{name}", f"= {member}" if is_promised else _describe(member)
    if is_error:
        yield from ((f" is caught as {base.__name__}", "base") for base in cls.__mro__[1:-2])


def _parameters(signature: inspect.Signature) -> Iterator[str]:
    starred = False
    for each in signature.parameters.values():
        if each.kind in (each.VAR_POSITIONAL, each.VAR_KEYWORD):
            starred = True
            yield "*args" if each.kind is each.VAR_POSITIONAL else "**kwargs"
            continue
        if each.kind is each.KEYWORD_ONLY and not starred:
            starred = True
            yield "*"
        yield each.name + ("" if each.default is each.empty else "=")
