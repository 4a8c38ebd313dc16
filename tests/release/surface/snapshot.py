"""The snapshot file, and the rules for what counts as a break."""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

FILE = Path(__file__).with_name("released.json")

Items = dict[str, str]
"""A description for each name. Callables and commands have theirs as `def(a, b=, *, c=)`."""


def load() -> dict[str, Items]:
    """Return the released items, by section."""
    return json.loads(FILE.read_text())


def save(sections: Mapping[str, Items]) -> None:
    """Write the file, one item a line."""
    FILE.write_text(json.dumps(sections, indent=1, sort_keys=True) + "\n")


def breaks(released: Items, today: Items) -> list[str]:
    """Return a line for each released item that is gone or has changed incompatibly."""
    return [
        f"{name}: was {was}, is {today.get(name, 'gone')}"
        for name, was in released.items()
        if name not in today or not _is_compatible(was, today[name])
    ]


def _is_compatible(was: str, now: str) -> bool:
    if was == "class" and now.startswith("class("):  # it had a built-in exception's constructor
        return not _Parameters.parse(now).required
    kind, bracket, _ = was.partition("(")
    if not bracket or not now.startswith(f"{kind}("):
        return was == now
    old, new = _Parameters.parse(was), _Parameters.parse(now)
    return (
        new.positional[: len(old.positional)] == old.positional
        # A command names only its required options. Each option is also an item of its own.
        and (kind == "command" or new.names >= old.names)
        and new.required <= old.required
    )


@dataclass(frozen=True)
class _Parameters:
    positional: list[str]
    names: set[str]
    required: set[str]

    @classmethod
    def parse(cls, description: str) -> "_Parameters":
        words = description.partition("(")[2].removesuffix(")").replace(",", " ").split()
        names = [word.removesuffix("=") for word in words]
        star = next((n for n, name in enumerate(names) if name.startswith("*")), len(names))
        required = {word for word in words if not word.endswith("=") and not word.startswith("*")}
        return cls(names[:star], set(names) - {"*"}, required)
