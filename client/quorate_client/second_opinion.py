"""A node that is cut off takes all others for down. Before that is believed, they are asked."""

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import TypeVar

from quorate_client.errors import QuorateError
from quorate_client.profile import Node, Profile
from quorate_client.sync import Client
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_proto.v1.members_pb2 import Member

T = TypeVar("T")
ANSWER_S = 2.0
"""How long those are waited for who are said to be down: mostly they are."""


def best_view(
    profile: Profile,
    first: T,
    ask: Callable[[Client], T],
    seen: Callable[[T], Sequence[Member | NodeStatus]],
    timeout_s: float = ANSWER_S,
) -> T:
    """Return `first` if its node has reached a majority; else the answer of who reaches most.

    Args:
        profile: of the cluster.
        first: what any one node has answered.
        ask: asks a client's node the same.
        seen: returns the members in an answer.
        timeout_s: how long the caller waits at most.
    """

    def reached(answer: T) -> int:
        return sum(each.reachable and not each.learner for each in seen(answer))

    def asked(node: Node) -> T:
        try:
            with Client(
                replace(profile, nodes=(node,)), timeout_s=min(timeout_s, ANSWER_S)
            ) as client:
                return ask(client)
        except QuorateError:
            return first

    if 2 * reached(first) > sum(not each.learner for each in seen(first)):
        return first
    heard = {each.name for each in seen(first) if each.reachable}
    silent = [node for node in profile.nodes if node.name not in heard]
    with ThreadPoolExecutor(len(profile.nodes)) as pool:
        return max([first, *pool.map(asked, silent)], key=reached)
