"""Describes the Python API by import path: `module`, `module:Name` or `module:Name.member`."""

import enum
import inspect
import pkgutil
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any

import quorate_proto.v1
from release.surface.snapshot import Items

PROTOCOLS = ("__enter__", "__aenter__", "__iter__", "__aiter__", "__await__", "__len__")
PROMISED_VALUES = ("exit_code", "code")  # of errors: the exit status, and `--json`'s error code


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


def is_ours(thing: object) -> bool:
    """Return whether Quorate's own source defines a class or a function."""
    module = getattr(thing, "__module__", None) or ""
    return module.startswith("quorate_") and not module.endswith("_pb2")


def members(cls: type) -> dict[str, Any]:
    """Return the public attributes and fields that our own classes define."""
    bases = filter(is_ours, cls.__mro__)
    names = {name for base in bases for name in [*vars(base), *inspect.get_annotations(base)]}
    public = [name for name in names if not name.startswith("_") or name in PROTOCOLS]
    return {name: getattr(cls, name, None) for name in public}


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
    named = members(cls) | dict(getattr(cls, "__members__", {}))
    is_error = issubclass(cls, BaseException)
    for name, member in named.items():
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
