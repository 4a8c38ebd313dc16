"""Bringing servers to this program's version. `upgrade.yml` has the trial and the rollback."""

from importlib.metadata import version

from quorate_client import LocalError, NotDone, SealedStage
from quorate_operations.server.installation import Installation

_BEING_COUNTED = {SealedStage.CLOSED, SealedStage.OPENING, SealedStage.COUNTED}
_BEFORE_THE_END = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}


def upgrade(servers: Installation) -> list[str]:
    """Upgrade or repair the programs, and return what the operator should know."""
    own = version("quorate")
    oldest = min(servers.versions, key=_minor, default="0")
    if _minor(own) < _minor(oldest):
        raise LocalError(f"this source has version {own}, older than your {oldest}; run `git pull`")
    for host in servers.hosts.values():  # first, since a ballot may end meanwhile
        servers.tools.build_package(host.machine)
    try:
        stages = _secret_ballots(servers)
    except NotDone:  # an upgrade may be the cure
        servers.report("warning: the nodes do not answer, so the last hourly backup must do")
        stages = {}
    else:
        able = [name for name, host in servers.hosts.items() if host.machine.has_programs]
        ended = [repr(name) for name, stage in stages.items() if stage in _BEING_COUNTED]
        if ended and able:
            raise NotDone(
                f"the secret ballot {', '.join(ended)} has ended, and has no outcome yet. Upgrade"
                " once an officer has published its result or annulled it; nothing was changed"
            )
        if not able:
            servers.report("warning: the programs are broken, so the last hourly backup must do")
        for name in sorted(able, key=lambda name: name not in servers.desks)[:1]:
            servers.report("Making a backup")
            servers.back_up(name)
    servers.report("Upgrading")
    servers.play("upgrade")
    return [
        f'if the desk asks for it, have an officer choose "Approve the new page" for {name!r}'
        for name, stage in stages.items()
        if stage in _BEFORE_THE_END
    ]


def _minor(text: str) -> list[int]:
    """Patch releases may be rolled back at any time."""
    return list(map(int, text.split(".")[:2]))


def _secret_ballots(servers: Installation) -> dict[str, SealedStage]:
    with servers.client() as client:
        sealed = [each for each in client.list_elections() if each.sealed]
        return {it.name: client.get_sealed_election(it.name, e=it.sealed).stage for it in sealed}
