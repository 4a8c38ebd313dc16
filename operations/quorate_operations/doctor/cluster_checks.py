"""Checks a running cluster, by comparing the answers that `node_probes` has gathered.

Each check in `_CHECKS` takes the merged answers and yields its findings. A *learner* is a node that
was added to the cluster, but has no vote until it has caught up.
"""

import shlex
import ssl
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from importlib.metadata import version

from quorate_client import event_loop
from quorate_client.survey import rank_view
from quorate_client.transport.diagnosis import TIMED_OUT
from quorate_common.address import format_address, parse_address
from quorate_office.checks.clocks import CURE, ClockAhead, clock_waits
from quorate_office.checks.disk_space import describe_space, is_full, is_low
from quorate_office.checks.growing_limits import FULL_PERCENT, nearly_reached
from quorate_office.network import http_client
from quorate_operations.doctor.certificate_checks import (
    rejected_officers,
    revoked_node,
    revoked_nodes,
)
from quorate_operations.doctor.hold_checks import check_hold
from quorate_operations.doctor.host_checks import FULL_DISK_ADVICE, SLOW_DISK_ADVICE
from quorate_operations.doctor.model import (
    CALL_TIMEOUT_S,
    Finding,
    NodeFolder,
    Target,
    command,
    fact,
    note,
    problem,
    skipped,
    warning,
)
from quorate_operations.doctor.node_probes import (
    Responses,
    ask_nodes,
    has_officer_details,
    own_status,
)
from quorate_operations.members.fault_tolerance import fault_tolerance
from quorate_operations.pki.store import REVOKED
from quorate_operations.processes.process_table import is_stopped
from quorate_operations.processes.spawn import ProcessExit, last_line
from quorate_proto.signing.x509 import MAX_REVOKED
from quorate_proto.v1.cluster_pb2 import NodeStatus, Role
from quorate_proto.v1.members_pb2 import Member

MAX_LAG = 5000  # entries, as in the Prometheus alert
MAX_CLOCK_OFFSET_S = 0.5  # at 2 s a node takes no ballots
_MAX_REASON_BYTES = 500
_REVOKED = "was revoked"  # part of a node's certificate warning
_FIREWALL = "check [listen] in its node.toml, and the firewalls"


@dataclass(frozen=True, slots=True)
class ClusterView:
    """The nodes' answers, merged.

    `nodes` has the nodes that the best-informed view lists, by name. Where a node has answered
    itself, its own status replaces what that view says of it.
    """

    target: Target
    responses: Responses
    nodes: Mapping[str, NodeStatus]

    @classmethod
    def of(cls, target: Target, responses: Responses) -> "ClusterView":
        """Merge the answers, of which there must be at least one."""
        views = responses.views
        best = max(
            views.values(), key=lambda view: (rank_view(view), own_status(view).applied_index)
        )
        nodes = {node.name: node for node in best.nodes}
        for name, view in views.items():
            if name in nodes:
                nodes[name] = own_status(view)
        return cls(target, responses, nodes)


def check_cluster(target: Target) -> Iterator[Finding]:
    """Query the nodes, and report what is wrong in their answers."""
    responses = event_loop.run(ask_nodes(target))
    nodes: Mapping[str, NodeStatus] = {}
    if responses.views:
        cluster = ClusterView.of(target, responses)
        nodes = cluster.nodes
        yield from _check_majority(cluster)
        yield from _silent_nodes(target, responses, cluster.nodes)
        yield from _unreachable_listeners(responses, cluster.nodes)
        for check in _CHECKS:
            yield from check(cluster)
    elif _is_switched_off(target):
        start = command("up", target.folder)
        yield note("not-running", target.folder, "no node of this cluster runs", start)
    else:
        what = "no node answers: as far as can be seen from here, no ballot is taken"
        yield problem("no-answer", "the cluster", what, "fix the problems of the nodes below")
        yield from _silent_nodes(target, responses, {})
    yield from check_hold(target, nodes)


def _is_switched_off(target: Target) -> bool:
    """Return whether the whole cluster is on this machine, and none of its nodes was started."""
    is_all_here = target.is_cluster_folder and bool(target.here) and not target.distributed
    return is_all_here and all(node.pid is None for node in target.here)


def _silent_nodes(
    target: Target, responses: Responses, nodes: Mapping[str, NodeStatus]
) -> Iterator[Finding]:
    """Report the nodes that do not answer, with the reason if it is visible.

    `nodes` comes from those that answer, and is empty if none does.
    """
    endpoints = {node.name: node.client for node in target.profile.nodes}
    folders = {node.name: node for node in target.here}
    for name in nodes or endpoints:
        node = nodes.get(name, NodeStatus())
        # Only the cluster's profile is sure to have a node's present address. A node's own
        # settings may list outdated ones, so there the word of the other nodes counts.
        is_address_certain = target.is_cluster_folder and name in endpoints
        if name in responses.views or (node.reachable and not is_address_certain):
            continue
        if node.learner:
            yield _silent_learner(target, name)
        elif name in folders:
            yield _silent_local_node(target, folders[name], responses)
        else:
            address = endpoints.get(name, node.client_endpoint)
            what = f"no answer at {address}: {_silence_reason(responses, name)}"
            todo = f"on its machine: journalctl -n 20 -u quorate-node@{name}"
            yield problem("node-silent", name, what, todo)


def _unreachable_listeners(
    responses: Responses, nodes: Mapping[str, NodeStatus]
) -> Iterator[Finding]:
    """Report the ports that cannot be reached, although their node answers on another."""
    for listener in responses.listeners:
        is_slow = nodes.get(listener.node, NodeStatus()).HasField("slow_sync")
        if is_slow and listener.kind == "peer" and listener.error == TIMED_OUT.reason:
            continue  # the thread that answers there waits for the disk
        if listener.error and listener.node in responses.views:
            what = (
                f"its {listener.kind} port, {listener.address}, can't be reached from here:"
                f" {listener.error}"
            )
            yield problem("address-unreachable", listener.node, what, _FIREWALL)


def _silent_learner(target: Target, name: str) -> Finding:
    what = "it was added to the cluster but does not answer, so it has no vote yet"
    folder = target.folder if target.is_cluster_folder else "cluster"
    remove = command("--cluster", folder, "node", "remove", name)
    return warning("learner-silent", name, what, f"start its node, or remove it: {remove}")


def _silent_local_node(target: Target, node: NodeFolder, responses: Responses) -> Finding:
    log = target.folder / "logs" / f"{node.name}.log"
    if node.pid is None:
        start = command("node", "run", "--cluster", target.folder, "--name", node.name)
        todo = start if target.is_cluster_folder else f"systemctl start quorate-node@{node.name}"
        line = last_line(log)
        is_error = line.startswith("error: ") or " CRITICAL " in line
        reason = f": {ProcessExit(1, line).reason}" if is_error else ""
        return problem("node-stopped", node.name, f"its node does not run{reason}", todo)
    if is_stopped(node.pid):
        todo = f"kill -CONT {node.pid}"
        return problem("node-paused", node.name, "its process is paused", todo)
    todo = (
        f"tail {log}"
        if target.is_cluster_folder
        else f"journalctl -n 20 -u quorate-node@{node.name}"
    )
    what = f"it runs, but {_silence_reason(responses, node.name)}"
    return problem("node-silent", node.name, what, todo)


def _silence_reason(responses: Responses, name: str) -> str:
    for listener in responses.listeners:
        if listener.node == name and listener.error:
            return listener.error
    return "it does not answer"


def _describe_nodes(cluster: ClusterView) -> Iterator[Finding]:
    for name, node in cluster.nodes.items():
        if not node.reachable:
            continue
        if not node.leader_name:
            what = "it runs without a leader"
        elif node.role == Role.ROLE_LEADER:
            what = "it leads"
        else:
            what = "it follows"
        if has_officer_details(node) and node.ready:
            what += f", its clock {round(1000 * _clock_offset_s(node))} ms off"
        yield fact("member", name, what)


def _clock_offset_s(node: NodeStatus) -> float:
    return node.clock_offset.ToTimedelta().total_seconds()


def _check_majority(cluster: ClusterView) -> Iterator[Finding]:
    voting = [node for node in cluster.nodes.values() if not node.learner]
    ready = [node for node in voting if node.reachable and node.ready]
    if len(ready) <= len(voting) // 2:
        what = f"{len(ready)} of {len(voting)} members are ready: no ballot is taken"
        yield problem("no-majority", "the cluster", what, "fix the problems of the nodes below")


def _check_readiness(cluster: ClusterView) -> Iterator[Finding]:
    folders = {node.name: node for node in cluster.target.here}
    for node in cluster.nodes.values():
        if node.reachable and not node.ready:
            reason = node.not_ready_reason or _ask_readyz(folders.get(node.name))
            report = note if node.learner else problem
            yield report("not-ready", node.name, f"it takes no ballots: {reason}")


def _ask_readyz(node: NodeFolder | None) -> str:
    """Ask a local node why it is not ready, on its metrics port, which needs no certificate."""
    unknown = "its log says why"
    if node is None:
        return unknown
    try:
        host, port = parse_address(str(node.section("listen").get("metrics")))
        url = f"http://{format_address(host, port)}"
        with http_client.connect(
            url, deadline_s=CALL_TIMEOUT_S, tls=ssl.create_default_context
        ) as connection:
            response = connection.request(f"{url}/readyz", max_bytes=_MAX_REASON_BYTES)
        return response.body.decode().strip().removeprefix("not ready: ")
    except (OSError, http_client.ProtocolError, ValueError):
        return unknown


def _check_disk_speed(cluster: ClusterView) -> Iterator[Finding]:
    """Report the nodes that find their disk slow. It is a problem once the cluster suffers."""
    nodes = cluster.nodes.values()
    views = cluster.responses.views.values()
    is_serving = all(node.ready for node in nodes if node.reachable)
    is_connected = all(node.reachable for view in views for node in view.nodes)
    report = warning if is_serving and is_connected else problem
    for node in nodes:
        if node.HasField("slow_sync"):
            seconds = node.slow_sync.ToTimedelta().total_seconds()
            what = f"its disk takes {seconds:.2f} s for a sync, and it answers no node meanwhile"
            yield report("disk-slow", node.name, what, SLOW_DISK_ADVICE)


def _check_links(cluster: ClusterView) -> Iterator[Finding]:
    """Find nodes that answer the doctor, but not one another."""
    views = cluster.responses.views
    # A revocation or a slow disk also cuts links, and has a finding of its own.
    explained = revoked_nodes(cluster.target)
    for name, node in cluster.nodes.items():
        if _REVOKED in node.certificates.warning or node.HasField("slow_sync"):
            explained.add(name)
    for name, view in views.items():
        for peer in view.nodes:
            is_cut = peer.name in views and not peer.reachable
            if is_cut and name not in explained and peer.name not in explained:
                what = f"it does not reach {peer.name}, which runs"
                todo = "check that the firewalls allow the nodes' peer ports"
                yield problem("link-cut", name, what, todo)


def _check_lag(cluster: ClusterView) -> Iterator[Finding]:
    newest = max(node.commit_index for node in cluster.nodes.values())
    for node in cluster.nodes.values():
        lag = newest - node.applied_index
        if node.reachable and has_officer_details(node) and lag > MAX_LAG:
            what = f"it is {lag:,} entries behind: its disk or its network is slow"
            todo = "wait if it has just started; otherwise check its disk and network"
            yield warning("behind", node.name, what, todo)


def _check_clocks(cluster: ClusterView) -> Iterator[Finding]:
    nodes = list(cluster.nodes.values())
    for node in nodes:
        offset_s = _clock_offset_s(node)
        if node.ready and abs(offset_s) > MAX_CLOCK_OFFSET_S:
            what = f"its clock is {offset_s:+.1f} s off; at 2 s it takes no ballots"
            yield warning("clock-off", node.name, what, "timedatectl set-ntp true")
    for wait in clock_waits(nodes):
        todo = "if the machine's time is wrong, correct it now; otherwise wait"
        yield warning("clock-leapt", wait.node, str(wait), todo)
    ahead = ClockAhead.of(nodes)
    if ahead is not None:
        todo = f"if the nodes' time is right: {CURE}"
        yield problem("cluster-clock-ahead", "the cluster", str(ahead), todo)


def _check_versions(cluster: ClusterView) -> Iterator[Finding]:
    by_node = {name: node.version for name, node in cluster.nodes.items() if node.version}
    versions = set(by_node.values())
    if len(versions) > 1:
        what = ", ".join(f"{name} runs {by_node[name]}" for name in sorted(by_node))
        yield warning("versions-differ", "the cluster", what, "finish the upgrade")
    elif versions:
        [nodes_version] = versions
        our_version = version("quorate")
        if nodes_version != our_version:
            what = f"the nodes run {nodes_version}, this program is {our_version}"
            yield note("version-here", "this machine", what)


def _check_secrets(cluster: ClusterView) -> Iterator[Finding]:
    """Find nodes whose secret is not the one that most nodes have."""
    reporting = [node for node in cluster.nodes.values() if node.secret_fingerprint]
    if not reporting:
        return
    [(usual, _count)] = Counter(node.secret_fingerprint for node in reporting).most_common(1)
    for node in reporting:
        if node.secret_fingerprint != usual:
            what = "it has a different cluster.secret, so it refuses tokens from the other nodes"
            yield problem("secret-differs", node.name, what, "copy that file from another node")


def _check_authorities(cluster: ClusterView) -> Iterator[Finding]:
    """Find nodes whose certificates come from a CA that another node does not trust."""
    reporting = [node for node in cluster.nodes.values() if node.certificates.issuer]
    for node in reporting:
        issuer = node.certificates.issuer
        distrusting = [
            peer.name for peer in reporting if issuer not in peer.certificates.authorities
        ]
        if distrusting:
            what = f"its certificate is from a CA that is not trusted by {', '.join(distrusting)}"
            todo = "copy ca.pem from the cluster's folder to those nodes"
            yield problem("ca-differs", node.name, what, todo)


def _check_revocations(cluster: ClusterView) -> Iterator[Finding]:
    """Find nodes that accept a certificate that another node has revoked."""
    reporting = [node for node in cluster.nodes.values() if node.certificates.issuer]
    revoked_by_node = {node.name: set(node.certificates.revoked) for node in reporting}
    cut_short: list[str] = []
    for name, revoked in revoked_by_node.items():
        if len(revoked) >= MAX_REVOKED:
            cut_short.append(name)
            continue
        sources = [peer for peer, peer_revoked in revoked_by_node.items() if peer_revoked - revoked]
        if sources:
            what = f"it accepts certificates that {sources[0]} knows to be revoked"
            yield problem("revoked-differs", name, what, _merge_advice(cluster, name, sources))
    if cut_short:
        reason = f"{', '.join(cut_short)} can report only the first {MAX_REVOKED} entries"
        yield skipped("revocation lists", reason)


def _merge_advice(cluster: ClusterView, name: str, sources: Sequence[str]) -> str:
    """Advise appending: a node reads every list in its file, and its own may have more entries."""
    files = {node.name: node.tls_file("revoked", REVOKED) for node in cluster.target.here}
    if files.keys() >= {name, *sources}:
        source_files = shlex.join(str(files[source]) for source in sources)
        return f"cat {source_files} >> {shlex.quote(str(files[name]))}"
    return f"append the {REVOKED} of {', '.join(sources)} to its own; do not replace its file"


def _report_undisclosed(cluster: ClusterView) -> Iterator[Finding]:
    """Report the nodes that answered without the details that most checks compare."""
    names = [name for name, node in cluster.nodes.items() if node.reachable and not node.version]
    if names:
        subject = f"versions, clocks, lag, secrets and revocation lists of {', '.join(names)}"
        yield skipped(subject, "nodes report them only to officers")


def _check_certificate_warnings(cluster: ClusterView) -> Iterator[Finding]:
    in_folder = {node.name for node in cluster.target.nodes}  # `check_certificates` covers these
    for node in cluster.nodes.values():
        if _REVOKED in node.certificates.warning:
            yield revoked_node(cluster.target, node.name)
        elif node.certificates.warning and node.name not in in_folder:
            yield warning("certificate-ends", node.name, node.certificates.warning)


def _check_disk_space(cluster: ClusterView) -> Iterator[Finding]:
    on_this_machine = {node.name for node in cluster.target.here}  # `check_disks` covers these
    for node in cluster.nodes.values():
        if node.name not in on_this_machine and node.HasField("disk") and is_low(node.disk):
            report = problem if is_full(node.disk) else warning
            yield report("disk-full", node.name, describe_space(node.disk), FULL_DISK_ADVICE)


_NEW_INSTALLATION = (
    "nothing frees it; before it is full, export the members with `quorate roll export` and begin "
    "a new installation, as docs/operations/scaling.md describes"
)
_LIMITS = {
    "store": (
        "the desks' shared store",
        "run `quorate mail pack ELECTION` in an officer's folder, for each election that has ended",
    ),
    "electorates": (
        "the room for elections' lists of voters",
        "delete finished elections' ballots with `quorate election delete NAME`; results stay",
    ),
    "audit_log": ("the audit log", _NEW_INSTALLATION),
    "elections": ("the room for elections and meetings", _NEW_INSTALLATION),
    "roll": ("the member list's history", _NEW_INSTALLATION),
}
"""What each name of `NodeStatus.used_percent` stands for, and the cure."""


def _check_growing_limits(cluster: ClusterView) -> Iterator[Finding]:
    for name, percent in nearly_reached(cluster.nodes.values()).items():
        what, cure = _LIMITS.get(name, (name, ""))  # a newer node may know more
        report = problem if percent >= FULL_PERCENT else warning
        yield report("limit-near", name, f"{what} is {percent}% full", cure)


def _check_officer_accepted(cluster: ClusterView) -> Iterator[Finding]:
    """Detect a revoked officer: a node whose ports all work answers them as it does a voter."""
    with_errors = {listener.node for listener in cluster.responses.listeners if listener.error}
    views = [view for name, view in cluster.responses.views.items() if name not in with_errors]
    if not all(has_officer_details(own_status(view)) for view in views):
        yield from rejected_officers(cluster.target)


def _check_profile(cluster: ClusterView) -> Iterator[Finding]:
    """Compare the cluster's nodes with those in the clients' profile."""
    if not cluster.target.is_cluster_folder:
        return
    listed = {node.name for node in cluster.target.profile.nodes}
    differences: list[str] = []
    if unlisted := sorted(cluster.nodes.keys() - listed):
        differences.append(f"lacks {', '.join(unlisted)}")
    if removed := sorted(listed - cluster.nodes.keys()):
        differences.append(f"lists {', '.join(removed)}, which the cluster does not have")
    if differences:
        todo = "correct its [[nodes]], and give it to the voters"
        yield warning("profile-differs", "cluster.toml", " and ".join(differences), todo)


def _check_node_count(cluster: ClusterView) -> Iterator[Finding]:
    nodes = [Member(name=name, learner=node.learner) for name, node in cluster.nodes.items()]
    if len(nodes) == 1:
        yield note("one-member", "the cluster", fault_tolerance(nodes).summary)
    elif len(nodes) % 2 == 0:
        yield warning("even-members", "the cluster", fault_tolerance(nodes).summary)


_CHECKS: tuple[Callable[[ClusterView], Iterator[Finding]], ...] = (
    _check_disk_speed,
    _check_readiness,
    _check_links,
    _check_lag,
    _check_clocks,
    _check_versions,
    _check_secrets,
    _check_authorities,
    _check_revocations,
    _check_certificate_warnings,
    _check_disk_space,
    _check_growing_limits,
    _check_officer_accepted,
    _check_profile,
    _check_node_count,
    _report_undisclosed,
    _describe_nodes,
)
