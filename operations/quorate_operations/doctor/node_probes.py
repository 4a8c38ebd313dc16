"""Gathers the doctor's facts about a running cluster. `cluster_checks` judges them.

A *listener* is one of a node's ports: for voters, for officers, or for the other nodes. A *view* is
the status of the whole cluster as one node sees it.
"""

import asyncio
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from quorate_client import AsyncClient, LocalError, Node, PermissionDenied, Profile, QuorateError
from quorate_client.transport.diagnosis import (
    CERTIFICATE_REJECTED,
    PEER_PORT,
    PROBE_TIMEOUT_S,
    TIMED_OUT,
    UNEXPLAINED,
    Diagnosis,
    TlsSettings,
    diagnose,
)
from quorate_client.transport.tls import load_tls
from quorate_operations.doctor.model import CALL_TIMEOUT_S, Target
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus


@dataclass(frozen=True, slots=True)
class Listener:
    """One address of a node. `error` says why it is unreachable, and is empty otherwise."""

    node: str
    kind: str
    """`client`, `officer` or `peer`."""
    address: str
    error: str = ""


@dataclass(frozen=True, slots=True)
class Responses:
    """Each node's view of the cluster, by node name, and every listener that was probed."""

    views: Mapping[str, GetClusterStatusResponse]
    listeners: tuple[Listener, ...]


def own_status(view: GetClusterStatusResponse) -> NodeStatus:
    """Return the status that the answering node reports for itself."""
    return next((node for node in view.nodes if node.name == view.answered_by), NodeStatus())


def has_officer_details(node: NodeStatus) -> bool:
    """Return whether a status has the details that only officers get, such as the version."""
    return bool(node.version)


async def ask_nodes(target: Target) -> Responses:
    """Probe all listeners and ask all nodes, concurrently and within about six seconds."""
    listeners = await _probe_all(target, _client_listeners(target))
    views = await _ask_views(target, listeners)
    doubtful = [listener for listener in listeners if _needs_second_probe(listener, views)]
    settled = [listener for listener in listeners if listener not in doubtful]
    to_retry = [replace(listener, error="") for listener in doubtful]
    retried, peers = await asyncio.gather(
        _probe_all(target, to_retry, CALL_TIMEOUT_S),
        _probe_all(target, _peer_listeners(target, views)),
    )
    return Responses(views, (*settled, *retried, *peers))


async def _ask_views(
    target: Target, listeners: Sequence[Listener]
) -> dict[str, GetClusterStatusResponse]:
    """Return the view of each node that has a working, or merely slow, listener."""
    answering: set[str] = set()
    rejecting: set[str] = set()
    for listener in listeners:
        if listener.error in ("", TIMED_OUT.reason):
            answering.add(listener.node)
        elif listener.error == CERTIFICATE_REJECTED.reason:
            rejecting.add(listener.node)
    nodes = [node for node in target.profile.nodes if node.name in answering]
    # A node that rejects the officer's certificate is asked as a voter.
    nodes = [replace(node, officer=None) if node.name in rejecting else node for node in nodes]
    views = await asyncio.gather(*(_ask_view(target.profile, node) for node in nodes))
    return {view.answered_by: view for view in views if view is not None}


def _needs_second_probe(listener: Listener, views: Mapping[str, GetClusterStatusResponse]) -> bool:
    """Return whether the first, short probe may have misjudged a port of a node that answers."""
    view = views.get(listener.node)
    if view is None:
        return False
    if listener.error == TIMED_OUT.reason:  # a busy node, rather than a firewall
        return True
    # A probe that ran out of time misses that TLS rejects the officer's certificate.
    if listener.kind != "officer" or listener.error:
        return False
    return not has_officer_details(own_status(view))


async def _probe_all(
    target: Target, listeners: Iterable[Listener], timeout_s: float = PROBE_TIMEOUT_S
) -> list[Listener]:
    probes = [_probe(listener, target.profile, timeout_s) for listener in listeners]
    return await asyncio.gather(*probes)


def _client_listeners(target: Target) -> Iterator[Listener]:
    """Yield the addresses that voters and officers use."""
    for node in target.profile.nodes:
        yield Listener(node.name, "client", node.client)
        if node.officer is not None and target.profile.officers:
            yield Listener(node.name, "officer", node.officer)


def _peer_listeners(
    target: Target, views: Mapping[str, GetClusterStatusResponse]
) -> Iterator[Listener]:
    """Yield the peer addresses that this machine's nodes know, but have not reached."""
    peers: dict[str, Mapping[str, str]] = {}
    reached: set[str] = set()
    for node in target.here:
        peers.update(node.members)
        if node.name in views:
            reached.update(peer.name for peer in views[node.name].nodes if peer.reachable)
    stopped = {node.name for node in target.here if node.pid is None}
    for name, addresses in peers.items():
        if name not in reached and name not in stopped:
            yield Listener(name, "peer", str(addresses.get("peer")))


async def _probe(listener: Listener, profile: Profile, timeout_s: float) -> Listener:
    """Return the listener, with an error unless the expected kind of server answers there."""
    tls = _tls_settings(listener, profile)
    try:
        diagnosis = await diagnose(
            listener.address, tls, typed=False, handshake_timeout_s=timeout_s, node=listener.node
        )
    except ValueError as error:  # the address or the CA file is invalid
        diagnosis = Diagnosis(str(error))
    # `diagnose` explains why a client's call has failed. At a healthy client port it finds nothing.
    healthy = PEER_PORT if listener.kind == "peer" else UNEXPLAINED
    return listener if diagnosis == healthy else replace(listener, error=diagnosis.reason)


def _tls_settings(listener: Listener, profile: Profile) -> TlsSettings | None:
    if profile.ca is None:
        return None
    is_officer_port = listener.kind == "officer"
    if is_officer_port:
        with suppress(LocalError):  # other checks report bad files
            officer = profile.officers.get("operator") or profile.officers.get("registrar")
            return load_tls(profile, officer).trust
    return TlsSettings(profile.ca.decode(errors="replace"), officer=is_officer_port)


async def _ask_view(profile: Profile, node: Node) -> GetClusterStatusResponse | None:
    """Return one node's view of the cluster, as an officer if a valid certificate is here."""
    as_officer = replace(profile, nodes=(node,))
    as_voter = replace(as_officer, officers={})
    attempts = [as_voter] if node.officer is None else [as_officer, as_voter]
    for attempt in attempts:
        try:
            async with AsyncClient(attempt, timeout_s=CALL_TIMEOUT_S) as client:
                view = await client.cluster_status()
        except (LocalError, PermissionDenied):
            continue
        except QuorateError:
            return None
        return view if view.answered_by == node.name else None
    return None
