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
DESK_NODES = "quorate_desk_nodes"
DAYS = "quorate_certificate_days"
OFF_SITE = "quorate_backup_off_site"
WEB = "quorate_web"
OWN_NAMES = "quorate_server_names"
PORTABLE = {
    DOMAIN: str,
    DESK: str,
    PORTAL: str,
    WEB: dict,
    "quorate_backup_every": str,
    "quorate_backup_keep": str,
    "quorate_acme_email": str,
    "quorate_acme_directory": str,
    "quorate_security_updates": bool,
    "quorate_wait_seconds": int,
}
"""The types of those that also fit a restored server."""
VALUES = PORTABLE | {DESK_NODES: list, DAYS: int, OWN_NAMES: bool}
FILES = {
    "quorate_acme_root": "etc/caddy/quorate-acme-root.pem",
    "quorate_site_root": "etc/caddy/quorate-site-root.pem",
    "quorate_certificate": "etc/caddy/quorate-site.pem",
    "quorate_key": "etc/caddy/quorate-site.key",
    "quorate_logo": "var/lib/quorate-web/logo{suffix}",
}
"""Those that name a file, and where a server has its copy."""
_FORMS = {dict: "set as web.NAME=VALUE", bool: "true or false", int: "a whole number"}


def parse_changes(given: Iterable[str]) -> dict[str, Any]:
    """Parse `NAME=VALUE` and `web.NAME=VALUE`. Names may lack their prefix. Raises UsageError."""
    changes: dict[str, Any] = {}
    for each in given:
        short, equals, text = each.removeprefix("quorate_").partition("=")
        name = f"quorate_{short}"
        kind = VALUES.get(f"quorate_{short}")
        if equals and short.startswith("web."):
            table, _, key = short.removeprefix("web.").rpartition(".")
            web = changes.setdefault(WEB, {})
            (web.setdefault(table, {}) if table else web)[key] = _typed(text)
        elif equals and name in FILES:
            changes[name] = text and str(Path(text).absolute())
        elif not equals or kind is None:
            known = ", ".join(it.removeprefix("quorate_") for it in sorted(VALUES | FILES))
            raise UsageError(f"write a setting as NAME=VALUE, with one of these names: {known}")
        elif kind in {str, list}:
            changes[name] = text if kind is str else text.replace(",", " ").split()
        elif type(value := _typed(text)) is kind:
            changes[name] = value
        else:
            raise UsageError(f"{short} must be {_FORMS[kind]}, got {text!r}")
    return changes


def _typed(text: str) -> object:
    """Return a number, a switch, a list or a table as TOML reads it, and all else as text."""
    try:
        value = tomllib.loads(f"value = {text}")["value"]
    except tomllib.TOMLDecodeError:
        return text
    return value if isinstance(value, str | int | float | list | dict) else text


def merged(settings: Mapping[str, Any], changes: Mapping[str, Any]) -> dict[str, Any]:
    """Apply changes. An empty setting of the web server returns to its default."""
    return {**settings, **changes, WEB: _merged_tables(settings.get(WEB, {}), changes.get(WEB, {}))}


def _merged_tables(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    inner = {
        key: _merged_tables(old.get(key, {}), it) for key, it in new.items() if isinstance(it, dict)
    }
    return {key: it for key, it in {**old, **new, **inner}.items() if it != ""}


def public_names(settings: Mapping[str, Any]) -> list[str]:
    """Return the names of the voting site, and of any desk and portal."""
    return [settings[name] for name in (DOMAIN, DESK, PORTAL) if settings.get(name)]
