"""Bringing servers to this program's version. `upgrade.yml` has the trial and the rollback."""

from collections.abc import Mapping
from importlib.metadata import version

from quorate_client import LocalError, NotDone, SealedStage
from quorate_operations.server.installation import Installation

_BEING_COUNTED = {SealedStage.CLOSED, SealedStage.OPENING, SealedStage.COUNTED}
_BEFORE_THE_END = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}
_OLDEST_PEER = [0, 7]
"""The nodes of this version refuse those of earlier ones, so a rolling upgrade would halt."""


def check_upgradable(servers: Installation) -> None:
    """Raise LocalError unless the servers can go from their version to this one."""
    new_version = version("quorate")
    oldest = min(servers.versions, key=_minor_version, default="0")
    # Patch releases are not compared, since they may be rolled back at any time.
    if _minor_version(new_version) < _minor_version(oldest):
        raise LocalError(
            f"this source has version {new_version}, older than your {oldest}; run `git pull`"
        )
    if servers.versions and not servers.is_single and _minor_version(oldest) < _OLDEST_PEER:
        raise LocalError(
            f"several servers cannot go from {oldest} to {new_version} in one step. First upgrade"
            " them to 0.7, one release at a time, as CHANGELOG.md describes;"
            " nothing was changed"
        )


def upgrade(servers: Installation) -> list[str]:
    """Upgrade or repair the programs, and return what the operator should know."""
    check_upgradable(servers)
    for host in servers.hosts.values():  # first, since a ballot may end meanwhile
        servers.tools.build_package(host.machine)
    try:
        stages = _secret_ballot_stages(servers)
    except NotDone:  # an upgrade may be the cure
        servers.report("warning: the nodes do not answer, so the last hourly backup must do")
        stages = {}
    else:
        _check_and_back_up(servers, stages)
    servers.report("Upgrading")
    servers.play("upgrade")
    return [
        f'if the desk asks for it, have an officer choose "Approve the new page" for {name!r}'
        for name, stage in stages.items()
        if stage in _BEFORE_THE_END
    ]


def _check_and_back_up(servers: Installation, stages: Mapping[str, SealedStage]) -> None:
    """Refuse while a secret ballot is being counted, and make a backup.

    If no server's programs work, the upgrade is a repair, and does neither.
    """
    working = [name for name, host in servers.hosts.items() if host.machine.has_programs]
    if not working:
        servers.report("warning: the programs are broken, so the last hourly backup must do")
        return
    being_counted = [repr(name) for name, stage in stages.items() if stage in _BEING_COUNTED]
    if being_counted:
        raise NotDone(
            f"the secret ballot {', '.join(being_counted)} has ended, and has no outcome yet."
            " Upgrade once an officer has published its result or annulled it; nothing was changed"
        )
    with_desk = [name for name in working if name in servers.desks]  # their backups have its files
    servers.report("Making a backup")
    servers.back_up(with_desk[0] if with_desk else working[0])


def _minor_version(text: str) -> list[int]:
    """Return the major and minor numbers of a version."""
    return [int(number) for number in text.split(".")[:2]]


def _secret_ballot_stages(servers: Installation) -> dict[str, SealedStage]:
    """Return the stage of each sealed election, by its name."""
    with servers.client() as client:
        sealed = [election for election in client.list_elections() if election.sealed]
        return {
            election.name: client.get_sealed_election(election.name, e=election.sealed).stage
            for election in sealed
        }
