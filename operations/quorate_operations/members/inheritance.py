"""The settings that a new, replaced or restored node inherits, and those that a site takes along.

Rule 1: a new node inherits the settings on which all known members agree. A replacement inherits
those of the node that it replaces.
Rule 2: `course_login` is off if any member has it off, because one open node is enough for harm.
"""

from collections.abc import Mapping, Sequence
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
_PORTABLE_SITE_SETTINGS = (
    "organisation",
    "contact",
    "language",
    "time_zone",
    "region",
    "shares_word",
    "colour",
    "sign_in",
    "portal_mails",
    "limits",
)


def local_settings(directory: Path, name: str) -> dict[str, Any] | None:
    """Return a node's settings, or None if its folder is not here. Raises LocalError."""
    folder = directory / NODES / name
    return read_node_settings(folder) if folder.is_dir() else None


def inherited_settings(directory: Path, name: str, members: Sequence[str]) -> dict[str, object]:
    """Return what a new or replaced node inherits from the nodes whose folders are here.

    Raises LocalError.
    """
    local_nodes = [node for node in members if (directory / NODES / node / SETTINGS).exists()]
    known = {node: local_settings(directory, node) or {} for node in local_nodes if node != name}
    if name in local_nodes:
        with suppress(LocalError):  # damaged settings may be the reason for the replacement
            known[name] = local_settings(directory, name) or {}
    return inherit(known, name)


def inherit(known: Mapping[str, Mapping[str, Any]], name: str) -> dict[str, object]:
    """Return what the node `name` inherits, given the settings of members by their names."""
    others = [settings for node, settings in known.items() if node != name]
    settings = _common_values(others) | dict(known.get(name, {}))
    inherited = {key: value for key, value in settings.items() if key not in _NOT_INHERITED}
    if any(other.get("course_login") is False for other in others):
        inherited["course_login"] = False
    return inherited


def portable_site_settings(site: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings of a `web.toml` that do not depend on the machine."""
    return {name: site[name] for name in _PORTABLE_SITE_SETTINGS if site.get(name, "") != ""}


def has_any_portal(site: Mapping[str, Any]) -> bool:
    """Return whether a `web.toml` gives members a portal, wherever that runs."""
    return any(site.get(name) for name in ("portal", "portal_url", "portal_upstream"))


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
