"""The kinds of fault that only the tests make, added to the shipped ones."""

from collections.abc import Collection

from chaos.faults import backups, certificates, members, snapshots, tails, upgrades
from chaos.stage import Stage
from quorate_operations.chaos.run.cluster import disks
from quorate_operations.chaos.run.faults.catalog import any_follower, any_node, process_kinds
from quorate_operations.chaos.run.kinds import Kind, Pairing
from support.processes import former_program

BRIEF_S = (0.1, 1.0)


def kinds_for(nodes: int) -> dict[str, Kind[Stage]]:
    """Return every kind for so many nodes, by name."""
    return {kind.name: kind for kind in (*process_kinds(nodes), *_further_kinds(nodes))}


def kinds_named(names: Collection[str], nodes: int) -> list[Kind[Stage]]:
    """Return the kinds of these names. Raises ValueError for one that there isn't."""
    known = kinds_for(nodes)
    if unknown := sorted(set(names) - known.keys()):
        raise ValueError(f"no such fault: {', '.join(unknown)}; there are {', '.join(known)}")
    return [kind for name, kind in known.items() if name in names]


def _further_kinds(nodes: int) -> list[Kind[Stage]]:
    one = any_node(nodes)
    return [
        _alone(
            "truncated-tail", tails.truncate, "cutting the log of {target}", any_follower(nodes)
        ),
        _alone(
            "power-cut-in-snapshot",
            snapshots.power_cut,
            "cutting the power of {target} during a snapshot",
            (*one, "all"),
            why_not=disks.why_not,
        ),
        _alone(
            "kill-in-snapshot", snapshots.kill, "killing {target} during a snapshot", (*one, "all")
        ),
        _alone("member-add", members.add, "adding {target}", ("one more",)),
        _alone("member-remove", members.remove, "removing {target}", ("leader", "follower")),
        _alone("replace", members.replace, "replacing {target}", one),
        _alone("renew", certificates.renew, "renewing the certificate of {target}", (*one, "CA")),
        _alone(
            "backup-restore",
            backups.copy,
            "restoring a backup as {target}",
            ("a second cluster",),
            seconds=(0.5, 2.0),
        ),
        _alone(
            "upgrade",
            upgrades.upgrade,
            "upgrading {target}",
            ("all",),
            seconds=(0.1, 0.5),
            why_not=lambda: former_program.why_not(former_program.NEWEST_RELEASE),
            is_irreversible=True,
        ),
    ]


def _alone(*arguments, seconds=BRIEF_S, **options) -> Kind[Stage]:
    """Return a kind that is never combined with another."""
    return Kind(*arguments, seconds=seconds, pairing=Pairing.NEVER, **options)
