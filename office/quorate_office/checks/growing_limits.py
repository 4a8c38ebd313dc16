"""When a limit of the cluster counts as nearly reached, for the desk and `quorate doctor`."""

from collections.abc import Iterable

from quorate_proto.v1.cluster_pb2 import NodeStatus

WARNING_PERCENT = 80
"""The alert in deploy/prometheus has the same threshold."""
FULL_PERCENT = 100


def nearly_reached(nodes: Iterable[NodeStatus]) -> dict[str, int]:
    """Return the used percentage of each limit that needs a warning, by its name."""
    reporting = [node for node in nodes if node.used_percent]
    if not reporting:
        return {}
    current = max(reporting, key=lambda node: node.applied_index)  # the others may lag
    used = sorted(current.used_percent.items())
    return {name: percent for name, percent in used if percent >= WARNING_PERCENT}
