"""What the operator has set in the nodes' settings, and a new node takes over.

Rule 1: it gets what all members here have alike; a new disk gets what the old one had.
Rule 2: the course's login stays shut if any of them has shut it: one open door is enough for harm.
"""

import tomllib
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from quorate_client.errors import LocalError
from quorate_client.fields.endpoints import host_and_port
from quorate_client.files.reading import read_file

# What says who a node is, and where its things are; `voters_create` counts for founders only.
_ITS_OWN = {
    "cluster_id",
    "name",
    "lab",
    "data_dir",
    "secret_file",
    "listen",
    "tls",
    "members",
    "voters_create",
}


def settings_here(directory: Path, name: str) -> dict[str, Any] | None:
    """Return a node's settings; None: its folder is not here. Raises LocalError."""
    file = directory / "nodes" / name / "node.toml"
    if not file.parent.is_dir():
        return None
    try:
        return tomllib.loads(read_file(file).decode())
    except ValueError:
        raise LocalError(f"{file}: not a node's settings") from None


def taken_over(directory: Path, name: str, members: Sequence[str]) -> dict[str, object]:
    """Return those settings for a new node, or a new disk of one of the `members`.

    Raises LocalError.
    """
    here = [each for each in members if (directory / "nodes" / each / "node.toml").exists()]
    theirs = [settings_here(directory, each) or {} for each in here if each != name]
    own: dict[str, Any] = {}
    with suppress(LocalError):  # they may be why it is replaced
        own = (settings_here(directory, name) if name in here else None) or {}
    taken = {key: it for key, it in (_alike(theirs) | own).items() if key not in _ITS_OWN}
    if any(each.get("course_login") is False for each in theirs):
        taken["course_login"] = False
    return taken


def _alike(tables: Sequence[Any]) -> dict[str, Any]:
    """Return what all tables have, also of the tables in them."""
    alike: dict[str, Any] = {}
    for key in tables[0] if tables else ():
        values = [table.get(key) for table in tables]
        if all(isinstance(value, dict) for value in values):
            alike[key] = _alike(values)
        elif values.count(values[0]) == len(values):
            alike[key] = values[0]
    return alike


def metrics_of(directory: Path, name: str) -> tuple[str, int] | None:
    """Return where a node's settings have it tell its metrics, if they are here and do."""
    with suppress(LocalError, LookupError, TypeError, ValueError, AttributeError):
        return host_and_port((settings_here(directory, name) or {})["listen"]["metrics"])
    return None
