"""The shell commands that an alert recommends for each trouble, by kind of installation."""

import shlex
from collections.abc import Mapping, Sequence
from pathlib import Path

from quorate_office.checks.continuous.troubles import LIMITS, Kind


def _(text: str) -> str:
    """Mark a text for translation."""
    return text


Commands = Mapping[Kind, Sequence[tuple[str, str]]]
"""For each kind of trouble, pairs of a purpose and a command."""
NODE = "{node}"
"""In a command, this stands for the name of the trouble's node."""

# The purposes.
_FIND = _("Find the cause:")
_START = _("Start what has stopped:")
_RENEW = _("Renew it:")
_RESTART = _("Stop Quorate with Ctrl-C, and run:")
_LOST = _("If that server is lost for good:")

# The kinds of trouble that share commands.
_NODES = (Kind.NO_VOTING, Kind.CUT_OFF, Kind.NODE_DOWN, Kind.NODE_NOT_READY)
_CLOCKS = (Kind.CLOCK_LEAP, Kind.CLOCK_AHEAD)
_BACKUPS = (Kind.BACKUPS, Kind.NO_BACKUP)
_SITE = (Kind.SITE_DOWN, Kind.SITE_CERTIFICATE)
_DISKS = (Kind.DESK_DISK, Kind.NODE_DISK, Kind.BACKUP_DISK)
_CERTIFICATES = (Kind.CA_CERTIFICATE, Kind.NODE_CERTIFICATE, Kind.DESK_CERTIFICATE)
_STOPPED = (*_NODES, *_BACKUPS, Kind.SITE_DOWN)
_OFF_SITE = (Kind.OFF_SITE,)
_LIMITS = tuple(LIMITS.values())


def commands_for(installation: str, program: str = "quorate", cluster: Path = Path()) -> Commands:
    """Return the commands for "server", "compose", "start" or any other installation.

    Only "start", which is `quorate start`, uses `cluster` and the already quoted `program`.
    """
    folder = shlex.quote(str(cluster))
    advice: dict[str, list[tuple[Sequence[Kind], str, str]]] = {
        "server": [
            (_NODES + _CLOCKS + _LIMITS, _FIND, "sudo quorate doctor"),
            (_SITE, _FIND, "sudo journalctl -n 50 -u caddy -u quorate-web"),
            (_BACKUPS + _OFF_SITE, _FIND, "sudo journalctl -n 50 -u quorate-backup"),
            (_DISKS, _FIND, "sudo du -xh -t 200M /"),
            (_STOPPED, _START, "sudo quorate server configure"),
            ([Kind.NODE_DOWN], _LOST, f"quorate server replace {NODE} you@NEW-SERVER"),
            (_OFF_SITE, _("Change the storage:"), "sudo quorate server configure --off-site ask"),
            (_CERTIFICATES, _RENEW, "sudo quorate server renew"),
        ],
        "compose": [
            (_NODES + _CLOCKS + _LIMITS, _FIND, "docker compose run --rm cli doctor"),
            (_SITE, _FIND, "docker compose logs caddy"),
            (_BACKUPS + _OFF_SITE, _FIND, "docker compose logs backups"),
            (_DISKS, _FIND, "docker system df"),
            (_CERTIFICATES, _FIND, "docker compose logs renew"),
            (_STOPPED + _CERTIFICATES, _START, "docker compose up --detach --wait"),
        ],
        "start": [
            (_STOPPED + _DISKS, _FIND, f"{program} doctor {folder}"),
            (_STOPPED + _CERTIFICATES, _RESTART, f"{program} start {folder}"),
            (_OFF_SITE, _RESTART, f"{program} start {folder} --off-site ask"),
        ],
        "other": [
            (_STOPPED + _OFF_SITE, _FIND, "quorate doctor"),
            (_CERTIFICATES, _RENEW, "quorate certificate renew"),
        ],
    }
    commands: dict[Kind, list[tuple[str, str]]] = {kind: [] for kind in Kind}
    for kinds, purpose, command in advice.get(installation, advice["other"]):
        for kind in kinds:
            commands[kind].append((purpose, command))
    return commands
