"""Which kinds of fault can be made on this machine, by this process."""

from chaos import clocks, disks, namespace
from chaos.kinds import LASTING_NEEDS, Need, kinds_for
from support import former_program


def left_out(nodes: int) -> dict[str, str]:
    """Return the kinds of fault that can't be made here to so many nodes, and why."""
    whys = {kind.name: _why_not(kind.needs) for kind in kinds_for(nodes).values()}
    return {name: why for name, why in whys.items() if why}


def why_not_lasting(kind: str) -> str:
    """Return why this lasting fault can't be made here; empty if it can."""
    return _why_not(LASTING_NEEDS[kind])


def _why_not(needs: frozenset[Need]) -> str:
    probes = {
        "disks": disks.why_not,
        "packets": namespace.why_not,
        "clocks": clocks.why_not,
        "history": former_program.why_not,
    }
    reasons = [probes[need]() for need in sorted(needs)]
    return "; ".join(filter(None, reasons))
