"""The cluster's status. Every node answers for it, even one that is cut off from the others.

So an answer without a ready majority is checked against the other nodes, here and nowhere else.
"""

import time
from collections.abc import Collection

from grpc import aio

from quorate_client import validation
from quorate_client.api.base import ClientBase
from quorate_client.survey import (
    Survey,
    View,
    is_conclusive,
    merge_views,
    rank_view,
    reaches_majority,
)
from quorate_client.transport.fan_out import ask_each
from quorate_proto.v1.cluster_pb2 import GetClusterStatusRequest, GetClusterStatusResponse
from quorate_proto.v1.cluster_pb2_grpc import ClusterServiceStub

SURVEY_TIMEOUT_S = 2.0  # a node waits 0.8 s for a silent member
GRACE_S = 0.3  # for nodes that are expected to be down


def _get_status(
    channel: aio.Channel,
) -> "aio.UnaryUnaryMultiCallable[GetClusterStatusRequest, View]":
    return ClusterServiceStub(channel).GetClusterStatus


class StatusApi(ClientBase):
    """The status of the cluster's nodes."""

    async def cluster_status(self, *, include_digest: bool = False) -> GetClusterStatusResponse:
        """Return the status of every member, as seen by a node of the majority if there is one.

        A profile that names a single node gets that node's view. Without an officer's certificate
        the status has only addresses, leadership and readiness. A state digest is omitted if
        computing it takes longer than the timeout.
        """
        if len(self._profile.nodes) == 1:
            return await self._any_view(include_digest=include_digest)
        return await self._majority_view(include_digest=include_digest)

    async def survey_nodes(
        self,
        status: GetClusterStatusResponse,
        *,
        timeout_s: float = SURVEY_TIMEOUT_S,
        expected_down: Collection[str] = (),
    ) -> Survey:
        """Return which members of a `cluster_status` are up, starting, cut off or down.

        Unless all are ready, this asks each node directly, and waits up to `timeout_s`. It hardly
        waits for the nodes named in `expected_down`, so that a caller can poll.
        """
        self._check_open()
        timeout_s = validation.seconds(timeout_s, "timeout_s")
        if all(node.ready for node in status.nodes):
            return merge_views([status], {})
        names = {node.name for node in status.nodes}
        awaited = names - {status.answered_by, *expected_down}
        route = self._routes.most_privileged()
        replies = await ask_each(
            route,
            _get_status,
            GetClusterStatusRequest(),
            timeout_s=timeout_s,
            is_enough=lambda views: awaited <= {view.answered_by for view in views},
            grace_s=GRACE_S,
        )
        failures: dict[str, str] = {}
        for name in names:
            if reason := replies.failures.get(route.discovery.endpoint_of(name) or ""):
                failures[name] = reason
        return merge_views([status, *_of_cluster(status, replies.answers.values())], failures)

    async def _majority_view(self, *, include_digest: bool = False) -> View:
        """Return the best view. If it reaches a majority, later calls go to its node first."""
        first = await self._any_view(include_digest=include_digest)
        if is_conclusive([first]):
            return first
        route = self._routes.most_privileged()
        replies = await ask_each(
            route,
            _get_status,
            GetClusterStatusRequest(include_digest=include_digest),
            timeout_s=self._view_timeout_s(include_digest=include_digest),
            is_enough=lambda views: is_conclusive([first, *_of_cluster(first, views)]),
        )
        best = max([first, *_of_cluster(first, replies.answers.values())], key=rank_view)
        if reaches_majority(best.nodes) and rank_view(best) > rank_view(first):
            if isolated := route.discovery.endpoint_of(first.answered_by):
                route.health.failed(isolated, time.monotonic())
            for endpoint, view in replies.answers.items():
                if view is best:
                    route.health.answered(endpoint)
                    route.health.hint(endpoint)
        return best

    async def _any_view(self, *, include_digest: bool) -> View:
        attempt_timeout_s = self._view_timeout_s(include_digest=include_digest)
        return await self._new_call(attempt_timeout_s=attempt_timeout_s).run(
            self._routes.most_privileged(),
            _get_status,
            GetClusterStatusRequest(include_digest=include_digest),
            mutates=False,
            hedge_delay_s=attempt_timeout_s if include_digest else None,
        )

    def _view_timeout_s(self, *, include_digest: bool) -> float:
        # Hashing a large state takes seconds. The retry policy still leaves time for other nodes.
        if include_digest:
            return self._timeout_s
        return min(self._attempt_timeout_s, self._timeout_s)


def _of_cluster(first: View, views: Collection[View]) -> list[View]:
    """Leave out another cluster's views. In lab mode, no certificate keeps them away."""
    return [view for view in views if view.cluster_id == first.cluster_id]
