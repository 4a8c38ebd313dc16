"""The settings that a new or replaced node inherits from the nodes whose folders are here.

Rule 1: a new node inherits the settings on which all local members agree. A replacement inherits
those of the node that it replaces.
Rule 2: `course_login` is off if any member has it off, because one open node is enough for harm.
"""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from quorate_client import LocalError
from quorate_operations.cluster_folder import NODES, SETTINGS, read_node_settings

# A node's identity and paths. `voters_create` applies only to the initial members.
_NOT_INHERITED = {
    "cluster_id",
    "name",
    "lab",
    "data_dir",
    "secret_file",
    "backup_recipient",
    "listen",
    "tls",
    "members",
    "voters_create",
}


def local_settings(directory: Path, name: str) -> dict[str, Any] | None:
    """Return a node's settings, or None if its folder is not here. Raises LocalError."""
    folder = directory / NODES / name
    return read_node_settings(folder) if folder.is_dir() else None


def inherited_settings(directory: Path, name: str, members: Sequence[str]) -> dict[str, object]:
    """Return the settings that a new or replaced node inherits (rules 1 and 2).

    Raises LocalError.
    """
    local_nodes = [node for node in members if (directory / NODES / node / SETTINGS).exists()]
    others = [local_settings(directory, node) or {} for node in local_nodes if node != name]
    settings = _common_values(others)
    if name in local_nodes:
        with suppress(LocalError):  # damaged settings may be the reason for the replacement
            settings |= local_settings(directory, name) or {}
    inherited = {key: value for key, value in settings.items() if key not in _NOT_INHERITED}
    if any(other.get("course_login") is False for other in others):
        inherited["course_login"] = False
    return inherited


def _common_values(tables: Sequence[Any]) -> dict[str, Any]:
    """Return the entries on which all tables agree, recursively."""
    if not tables:
        return {}
    common: dict[str, Any] = {}
    for key in tables[0]:
        values = [table.get(key) for table in tables]
        if all(isinstance(value, dict) for value in values):
            common[key] = _common_values(values)
        elif values.count(values[0]) == len(values):
            common[key] = values[0]
    return common
