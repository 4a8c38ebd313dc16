"""Finds out whether stopping some nodes would take the majority away, because others are down."""

import time
from collections.abc import Collection, Sequence
from contextlib import suppress

from quorate_client import Client, Profile, QuorateError
from quorate_proto.v1.cluster_pb2 import NodeStatus

_CALL_TIMEOUT_S = 5.0
_SETTLE_S = 5.0
"""How long a node that answers may take to become ready, as after a change of leader."""
_POLL_S = 0.2


def missing_for_majority(profile: Profile, stopping: Collection[str]) -> list[str]:
    """Return the nodes without which the cluster loses its majority when `stopping` stop.

    The list is empty if the majority stays, if it is lost already, or if even all other nodes
    together would be none.
    """
    deadline = time.monotonic() + _SETTLE_S
    # If no node can be asked, a restart may be the cure. So it must remain possible.
    with suppress(QuorateError), Client(profile, timeout_s=_CALL_TIMEOUT_S) as client:
        while True:
            nodes = client.survey_nodes(client.cluster_status()).nodes
            missing = _missing(nodes, stopping)
            may_become_ready = any(node.reachable for node in missing)
            if not may_become_ready or time.monotonic() >= deadline:
                return [node.name for node in missing]
            time.sleep(_POLL_S)
    return []


def _missing(nodes: Sequence[NodeStatus], stopping: Collection[str]) -> list[NodeStatus]:
    voters = [node for node in nodes if not node.learner]
    majority = len(voters) // 2 + 1
    running = [node for node in voters if node.reachable]
    staying = [node for node in voters if node.name not in stopping]
    not_ready = [node for node in staying if not node.ready]

    stops_a_voter = any(node.name in stopping for node in running)
    has_majority = len(running) >= majority
    could_keep_majority = len(staying) >= majority
    keeps_majority = len(staying) - len(not_ready) >= majority
    if stops_a_voter and has_majority and could_keep_majority and not keeps_majority:
        return not_ready
    return []
