"""Status cross-check. A partitioned node reports all others as down, so they are asked too."""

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
TIMEOUT_S = 2.0
"""How long to wait for nodes that are reported as down. Usually they are."""


def cross_check(
    profile: Profile,
    first: T,
    ask: Callable[[Client], T],
    members_of: Callable[[T], Sequence[Member | NodeStatus]],
    timeout_s: float = TIMEOUT_S,
) -> T:
    """Return `first` if its node reaches a majority, else the response that reaches most nodes.

    `ask` repeats the query with a client of one node, and `members_of` lists a response's members.
    """

    def reached(answer: T) -> int:
        return sum(each.reachable and not each.learner for each in members_of(answer))

    def ask_node(node: Node) -> T:
        try:
            with Client(
                replace(profile, nodes=(node,)), timeout_s=min(timeout_s, TIMEOUT_S)
            ) as client:
                return ask(client)
        except QuorateError:
            return first

    if 2 * reached(first) > sum(not each.learner for each in members_of(first)):
        return first
    reachable = {each.name for each in members_of(first) if each.reachable}
    unreachable = [node for node in profile.nodes if node.name not in reachable]
    with ThreadPoolExecutor(len(profile.nodes)) as pool:
        return max([first, *pool.map(ask_node, unreachable)], key=reached)
