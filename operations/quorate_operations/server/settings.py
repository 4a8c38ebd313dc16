"""The playbooks' variables that servers remember, in `server.json`.

Only the names listed here pass from a server into a host list, so none can name a program or a file
of the operator's machine.
"""

import tomllib
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from quorate_client import UsageError

DOMAIN = "quorate_domain"
DESK = "quorate_desk_domain"
PORTAL = "quorate_portal_domain"
SITE_PORTAL = "quorate_portal"
"""Whether the voting site serves the portal, unless that has a name of its own."""
DESK_NODES = "quorate_desk_nodes"
DAYS = "quorate_certificate_days"
OFF_SITE = "quorate_backup_off_site"
WEB = "quorate_web"
OWN_NAMES = "quorate_server_names"
"""Whether each server also has a DNS name of its own, such as n1.vote.example.org."""
CHECK_DNS = "quorate_check_dns"
PORTABLE = {
    DOMAIN: str,
    DESK: str,
    PORTAL: str,
    SITE_PORTAL: bool,
    WEB: dict,
    "quorate_backup_every": str,
    "quorate_backup_keep": str,
    "quorate_acme_email": str,
    "quorate_acme_directory": str,
    "quorate_security_updates": bool,
    "quorate_wait_seconds": int,
}
"""The settings that also fit a restored server, with their types. The recovery file has them."""
VALUES = PORTABLE | {DESK_NODES: list, DAYS: int, OWN_NAMES: bool, CHECK_DNS: bool}
"""All settings that are plain values, with their types."""
FILES = {
    "quorate_acme_root": "etc/caddy/quorate-acme-root.pem",
    "quorate_site_root": "etc/caddy/quorate-site-root.pem",
    "quorate_certificate": "etc/caddy/quorate-site.pem",
    "quorate_key": "etc/caddy/quorate-site.key",
    "quorate_logo": "var/lib/quorate-web/logo{suffix}",
}
"""The settings that name a file, each with the path of its copy on a server."""
_FORMS = {dict: "set as web.NAME=VALUE", bool: "true or false", int: "a whole number"}


def parse_changes(given: Iterable[str]) -> dict[str, Any]:
    """Parse `NAME=VALUE` and `web.NAME=VALUE`. Names may lack their prefix. Raises UsageError."""
    changes: dict[str, Any] = {}
    for assignment in given:
        short_name, equals, text = assignment.removeprefix("quorate_").partition("=")
        name = f"quorate_{short_name}"
        if not equals:
            raise _unknown_setting()
        if short_name.startswith("web."):
            _set_web_setting(changes.setdefault(WEB, {}), short_name.removeprefix("web."), text)
        elif name in FILES:
            changes[name] = str(Path(text).absolute()) if text else ""
        elif name in VALUES:
            changes[name] = _parse_value(short_name, VALUES[name], text)
        else:
            raise _unknown_setting()
    if changes.get(SITE_PORTAL) is False:  # it switches off either kind
        changes.setdefault(PORTAL, "")
    return changes


def _unknown_setting() -> UsageError:
    known = ", ".join(name.removeprefix("quorate_") for name in sorted(VALUES | FILES))
    return UsageError(f"write a setting as NAME=VALUE, with one of these names: {known}")


def _set_web_setting(web: dict[str, Any], path: str, text: str) -> None:
    """Enter a setting of the web server, whose `path` is KEY or TABLE.KEY."""
    table_name, _, key = path.rpartition(".")
    table = web.setdefault(table_name, {}) if table_name else web
    table[key] = _parse_toml_value(text)


def _parse_value(short_name: str, kind: type, text: str) -> object:
    if kind is str:
        return text
    if kind is list:
        return text.replace(",", " ").split()
    value = _parse_toml_value(text)
    if type(value) is not kind:  # `isinstance` would take true for a number
        raise UsageError(f"{short_name} must be {_FORMS[kind]}, got {text!r}")
    return value


def _parse_toml_value(text: str) -> object:
    """Return a number, a switch, a list or a table as TOML reads it, and all else as text."""
    try:
        value = tomllib.loads(f"value = {text}")["value"]
    except tomllib.TOMLDecodeError:
        return text
    return value if isinstance(value, str | int | float | list | dict) else text


def merged(settings: Mapping[str, Any], changes: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings with the changes. An empty web setting returns to its default."""
    web = _merged_tables(settings.get(WEB, {}), changes.get(WEB, {}))
    return {**settings, **changes, WEB: web}


def _merged_tables(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    """Merge tables recursively, and drop the entries whose value is ""."""
    table = dict(old)
    for key, value in new.items():
        table[key] = _merged_tables(old.get(key, {}), value) if isinstance(value, dict) else value
    return {key: value for key, value in table.items() if value != ""}


def public_names(settings: Mapping[str, Any]) -> list[str]:
    """Return the names of the voting site, and of any desk and portal."""
    return [settings[name] for name in (DOMAIN, DESK, PORTAL) if settings.get(name)]
