"""Queries about the cluster's status and time.

Every node reports a status, even one that is cut off from the others. So a status without a ready
majority is checked against the other nodes, here and nowhere else. A "view" is one node's status of
all nodes; `survey.py` compares views.
"""

import time
from collections.abc import Collection
from datetime import UTC, datetime
from statistics import median_low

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

SURVEY_TIMEOUT_S = 2.0  # a node itself waits 0.8 s for a silent peer
GRACE_S = 0.3  # how long a survey waits for nodes that are expected to be down


def _status_method(
    channel: aio.Channel,
) -> "aio.UnaryUnaryMultiCallable[GetClusterStatusRequest, View]":
    return ClusterServiceStub(channel).GetClusterStatus


class StatusApi(ClientBase):
    """The status of the cluster's nodes."""

    async def cluster_status(self, *, include_digest: bool = False) -> GetClusterStatusResponse:
        """Return the status of every node, as seen by a node of the majority if there is one.

        A profile that names a single node gets that node's view. Without an officer's certificate
        the status has only addresses, leadership and readiness. A state digest is omitted if
        computing it takes longer than the timeout.
        """
        if len(self._profile.nodes) == 1:
            return await self._any_view(include_digest=include_digest)
        return await self._majority_view(include_digest=include_digest)

    async def cluster_clock(self) -> datetime:
        """Return the cluster's time, by which elections open and end: the nodes' median."""
        view = await self._majority_view()
        clocks = [node.clock.ToDatetime(UTC) for node in view.nodes if node.HasField("clock")]
        if not clocks:
            return datetime.now(UTC)
        return median_low(clocks)

    async def survey_nodes(
        self,
        status: GetClusterStatusResponse,
        *,
        timeout_s: float = SURVEY_TIMEOUT_S,
        expected_down: Collection[str] = (),
    ) -> Survey:
        """Return which nodes of a `cluster_status` are up, starting, cut off or down.

        Unless all are ready, this asks each node directly, and waits up to `timeout_s`. It hardly
        waits for the nodes named in `expected_down`, so that a caller can poll.
        """
        self._check_open()
        timeout_s = validation.seconds(timeout_s, "timeout_s")
        if all(node.ready for node in status.nodes):
            return merge_views([status], {})

        names = {node.name for node in status.nodes}
        awaited_names = names - {status.answered_by, *expected_down}
        route = self._routes.most_privileged()
        replies = await ask_each(
            route,
            _status_method,
            GetClusterStatusRequest(),
            timeout_s=timeout_s,
            is_enough=lambda views: awaited_names <= {view.answered_by for view in views},
            grace_s=GRACE_S,
        )

        failures: dict[str, str] = {}
        for name in names:
            endpoint = route.discovery.endpoint_of(name) or ""
            if reason := replies.failures.get(endpoint):
                failures[name] = reason
        return merge_views(_combine_views(status, replies.answers.values()), failures)

    async def _majority_view(self, *, include_digest: bool = False) -> View:
        """Return the best view. If it reaches a majority, later calls go to its node first."""
        first_view = await self._any_view(include_digest=include_digest)
        if is_conclusive([first_view]):
            return first_view

        route = self._routes.most_privileged()
        replies = await ask_each(
            route,
            _status_method,
            GetClusterStatusRequest(include_digest=include_digest),
            timeout_s=self._view_timeout_s(include_digest=include_digest),
            is_enough=lambda views: is_conclusive(_combine_views(first_view, views)),
        )
        best_view = max(_combine_views(first_view, replies.answers.values()), key=rank_view)

        # If another node has the better view, steer later calls from the first node to that one.
        if reaches_majority(best_view.nodes) and rank_view(best_view) > rank_view(first_view):
            if isolated_endpoint := route.discovery.endpoint_of(first_view.answered_by):
                route.health.failed(isolated_endpoint, time.monotonic())
            for endpoint, view in replies.answers.items():
                if view is best_view:
                    route.health.answered(endpoint)
                    route.health.hint(endpoint)
        return best_view

    async def _any_view(self, *, include_digest: bool) -> View:
        """Return the view of the first node that responds."""
        # A digest is slow at every node, so a second node is asked only after the whole timeout.
        attempt_timeout_s = self._view_timeout_s(include_digest=include_digest)
        return await self._new_call(attempt_timeout_s=attempt_timeout_s).run(
            self._routes.most_privileged(),
            _status_method,
            GetClusterStatusRequest(include_digest=include_digest),
            mutates=False,
            hedge_delay_s=attempt_timeout_s if include_digest else None,
        )

    def _view_timeout_s(self, *, include_digest: bool) -> float:
        # Hashing a large state takes seconds. The retry policy still leaves time for other nodes.
        if include_digest:
            return self._timeout_s
        return min(self._attempt_timeout_s, self._timeout_s)


def _combine_views(first_view: View, other_views: Collection[View]) -> list[View]:
    """Return the first view, followed by the other views that are of the same cluster.

    In lab mode, no certificate keeps another cluster's nodes from answering.
    """
    same_cluster = [view for view in other_views if view.cluster_id == first_view.cluster_id]
    return [first_view, *same_cluster]
