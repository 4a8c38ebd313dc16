"""`quorate status`: how the cluster is."""

import math
import time
from collections.abc import Iterator, Sequence
from datetime import UTC
from typing import Annotated

import typer

from quorate_cli.asking.options import Settings, with_settings
from quorate_cli.showing import output
from quorate_cli.showing.operating.certificates import officers_warnings
from quorate_client.errors import NotDone
from quorate_client.second_opinion import best_view
from quorate_client.sync import Client
from quorate_proto.signing.writing import to_base64
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role

LOOK_AGAIN_S = 0.2
DIGEST_DIGITS = 8  # enough to see that two differ; --json has them whole
STRAGGLERS_S = 3.0  # how long --wait waits for the rest, once a majority is ready
FORMAT_OF_0_1 = 2  # which that version read and wrote, and did not tell


@with_settings
def status(
    settings: Settings,
    digest: Annotated[
        bool, typer.Option("--digest", help="With a hash of each node's whole state.")
    ] = False,
    wait: Annotated[
        bool,
        typer.Option(
            "--wait", help="Until the nodes are ready, a majority at least, or --timeout is over."
        ),
    ] = False,
) -> None:
    """Show the nodes as one of them sees them that is not cut off.

    Exits with 0 if a majority is ready, else with 4.

    Example: quorate status --wait
    """
    deadline = time.monotonic() + settings.timeout_s

    def ask(client: Client) -> GetClusterStatusResponse:
        return client.cluster_status(include_digest=digest)

    def look(client: Client) -> GetClusterStatusResponse:
        first = ask(client)
        left_s = max(deadline - time.monotonic(), LOOK_AGAIN_S)
        return best_view(settings.profile(), first, ask, _voters, left_s)

    with settings.client() as client:
        cluster = look(client)
        majority_since = math.inf
        while wait:
            now = time.monotonic()
            majority_since = min(majority_since, now) if _majority_ready(cluster) else math.inf
            settled = majority_since < math.inf and _all_ready(cluster)
            if settled or now >= min(deadline, majority_since + STRAGGLERS_S):
                break
            time.sleep(LOOK_AGAIN_S)
            cluster = look(client)
    majority = _majority_ready(cluster)
    leader = next((n.name for n in cluster.nodes if n.reachable and n.role == Role.ROLE_LEADER), "")
    for warning in () if settings.json else officers_warnings(settings.profile()):
        output.note(f"warning: {warning}")
    if settings.json:
        output.emit(
            {
                "cluster_id": cluster.cluster_id,
                "answered_by": cluster.answered_by,
                "leader": leader or None,
                "majority_ready": majority,
                "nodes": [_document(node) for node in cluster.nodes],
            }
        )
    else:
        _show(cluster, leader, digest)
    if not majority:
        if settings.json:
            raise typer.Exit(NotDone.exit_code)
        ready, voters = _ready(cluster), len(_voters(cluster))
        message = f"{ready} of {voters} nodes are ready, which is no majority"
        raise NotDone(f"{message}; wait with --wait, or look at the logs of the others")


def _voters(cluster: GetClusterStatusResponse) -> list[NodeStatus]:
    """Return the nodes that make majorities: not those that are still learning."""
    return [node for node in cluster.nodes if not node.learner]


def _ready(cluster: GetClusterStatusResponse) -> int:
    return sum(node.reachable and node.ready for node in _voters(cluster))


def _majority_ready(cluster: GetClusterStatusResponse) -> bool:
    return _ready(cluster) > len(_voters(cluster)) // 2


def _all_ready(cluster: GetClusterStatusResponse) -> bool:
    """Tell whether all are ready that were reached: a node that is down is not waited for."""
    return all(node.ready for node in cluster.nodes if node.reachable)


def _show(cluster: GetClusterStatusResponse, leader: str, digest: bool) -> None:
    told_all = any(map(_is_told_in_full, cluster.nodes))
    columns = ["node", "address", "role", "ready"]
    columns += ["term", "commit", "applied", "clock"] if told_all else []
    columns += ["digest"] if digest and told_all else []
    rows = [_row(node, digest=digest) for node in cluster.nodes]
    rows = [(row + [""] * len(columns))[: len(columns)] for row in rows]
    output.table(columns, rows, numbers=("term", "commit", "applied", "clock"))
    for node in cluster.nodes:
        if node.reachable and node.not_ready_reason:
            output.say(f"{node.name} is not ready: {node.not_ready_reason}")
        if node.certificates.warning:
            output.say(f"{node.name}: {node.certificates.warning}")
    for line in _to_update(cluster.nodes) if told_all else ():
        output.say(line)
    output.say(f"leader: {leader}" if leader else "no leader")


def _is_told_in_full(node: NodeStatus) -> bool:
    """Tell whether we were taken for an officer: others are not told what moves with ballots."""
    return node.HasField("clock_offset") or bool(node.digest)


def _row(node: NodeStatus, *, digest: bool) -> list[str]:
    row = [node.name, node.client_endpoint]
    if not node.reachable:
        return [*row, "learner, no answer" if node.learner else "no answer"]
    row += [_role(node), "yes" if node.ready else "no"]
    if _is_told_in_full(node):
        row += [str(node.term), str(node.commit_index), str(node.applied_index), _offset(node)]
        row += [node.digest.hex()[:DIGEST_DIGITS]] if digest else []
    return row


def _document(node: NodeStatus) -> dict[str, object]:
    document: dict[str, object] = {
        "name": node.name,
        "endpoint": node.client_endpoint,
        "reachable": node.reachable,
        "learner": node.learner,
    }
    if node.officer_endpoint:
        document["officer_endpoint"] = node.officer_endpoint
    if node.reachable:
        document |= {
            "role": _role(node),
            "leader": node.leader_name or None,
            "ready": node.ready,
        }
    if node.reachable and _is_told_in_full(node):
        document |= {
            "term": node.term,
            "commit_index": node.commit_index,
            "applied_index": node.applied_index,
            "not_ready_reason": node.not_ready_reason or None,
            "clock_offset_s": node.clock_offset.ToTimedelta().total_seconds(),
            "version": node.version,
            "reads_format": _reads(node),
            "format": node.format or FORMAT_OF_0_1,
        }
    if node.HasField("certificates"):
        document["certificates"] = {
            "end": node.certificates.end.ToDatetime(UTC).isoformat(),
            "warning": node.certificates.warning or None,
        }
    if node.digest:
        document["digest"] = node.digest.hex()
    if node.receipt_key:
        document["receipt_key"] = to_base64(node.receipt_key)
    return document


def _to_update(nodes: Sequence[NodeStatus]) -> Iterator[str]:
    """Yield who keeps a newer format from being switched on, a line each: docs/UPGRADING.md."""
    here = [node for node in nodes if node.reachable]
    newest, current = max(map(_reads, here)), max(node.format for node in here)
    for node in nodes if newest > (current or FORMAT_OF_0_1) else ():
        if not node.reachable:
            yield f"format {newest} is switched on once {node.name} answers, and can read it"
        elif _reads(node) < newest:
            yield (
                f"{node.name} runs {node.version}, which can't read format {newest}:"
                f" it is switched on once {node.name} is updated"
            )


def _reads(node: NodeStatus) -> int:
    return node.reads_format or FORMAT_OF_0_1


def _role(node: NodeStatus) -> str:
    if node.learner:
        return "learner"
    names = {
        Role.ROLE_LEADER: "leader",
        Role.ROLE_FOLLOWER: "follower",
        Role.ROLE_CANDIDATE: "candidate",
    }
    return names.get(node.role, "unknown")


def _offset(node: NodeStatus) -> str:
    offset_ms = round(node.clock_offset.ToTimedelta().total_seconds() * 1000)
    return f"{offset_ms:+d} ms" if offset_ms else "0 ms"
