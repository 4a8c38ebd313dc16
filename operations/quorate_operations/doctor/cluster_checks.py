"""Checks of a running cluster.

They probe every node's listeners and every web server in `web.toml`, compare the nodes' statuses,
and check that unfinished sealed elections still have enough signing nodes.
"""

import asyncio
import shlex
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from importlib.metadata import version
from urllib.parse import urlsplit

from quorate_client import (
    AsyncClient,
    Client,
    LocalError,
    Node,
    NotDone,
    PermissionDenied,
    Profile,
    QuorateError,
    event_loop,
)
from quorate_client.files.io import read_file
from quorate_client.survey import rank_view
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
from quorate_common.address import parse_address
from quorate_common.files.parsing import parse_toml
from quorate_office.checks.continuous.clocks import CURE, ClockAhead, clock_waits
from quorate_office.checks.continuous.disk_space import FULL_DISK_BYTES, describe_space, is_low
from quorate_operations.cluster_folder import WEB_SETTINGS
from quorate_operations.doctor import config_checks
from quorate_operations.doctor.config_checks import rejected_officers, revoked_node, revoked_nodes
from quorate_operations.doctor.host_checks import SLOW_DISK_ADVICE
from quorate_operations.doctor.model import (
    Finding,
    NodeFolder,
    Target,
    command,
    fact,
    not_applicable,
    note,
    problem,
    run_in_thread,
    skipped,
    warning,
)
from quorate_operations.hostnames import is_loopback
from quorate_operations.members.change import fault_tolerance, signing_nodes
from quorate_operations.pki.store import REVOKED
from quorate_operations.processes.process_table import is_stopped, web_servers
from quorate_operations.processes.spawn import ProcessExit, last_line
from quorate_proto.signing.x509 import MAX_REVOKED
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role
from quorate_proto.v1.members_pb2 import Member

CALL_TIMEOUT_S = 2.5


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


async def ask_nodes(target: Target) -> Responses:
    """Query all nodes concurrently, within about six seconds."""
    listeners = await _probe_all(target, _client_listeners(target))
    answering = {
        listener.node for listener in listeners if listener.error in ("", TIMED_OUT.reason)
    }
    refused = {
        listener.node for listener in listeners if listener.error == CERTIFICATE_REJECTED.reason
    }
    asked = [
        replace(node, officer=None) if node.name in refused else node  # then ask as a voter
        for node in target.profile.nodes
        if node.name in answering
    ]
    views = await asyncio.gather(*(_view(target.profile, node) for node in asked))
    responses = {view.answered_by: view for view in views if view is not None}
    # A busy node may be slow on one port and then answer. Retry before blaming a firewall,
    # or a revocation: a probe that ran out of time misses that TLS rejects the certificate.
    as_voter = {name for name, view in responses.items() if not _own(view).version}
    slow = [
        listener
        for listener in listeners
        if (listener.error == TIMED_OUT.reason and listener.node in responses)
        or (listener.kind == "officer" and not listener.error and listener.node in as_voter)
    ]
    again, peers = await asyncio.gather(
        _probe_all(target, (replace(listener, error="") for listener in slow), CALL_TIMEOUT_S),
        _probe_all(target, _peer_listeners(target, responses)),
    )
    return Responses(
        responses, (*(listener for listener in listeners if listener not in slow), *again, *peers)
    )


async def _probe_all(
    target: Target, listeners: Iterator[Listener], seconds: float = PROBE_TIMEOUT_S
) -> list[Listener]:
    return await asyncio.gather(
        *(_probe(listener, target.profile, seconds) for listener in listeners)
    )


def _client_listeners(target: Target) -> Iterator[Listener]:
    """Yield the addresses that voters and officers use."""
    for node in target.profile.nodes:
        yield Listener(node.name, "client", node.client)
        if node.officer is not None and target.profile.officers:
            yield Listener(node.name, "officer", node.officer)


def _peer_listeners(
    target: Target, responses: Mapping[str, GetClusterStatusResponse]
) -> Iterator[Listener]:
    """Yield the peer addresses that the local nodes have not reached."""
    listed = {name: each for node in target.here for name, each in node.members.items()}
    views = [responses[node.name] for node in target.here if node.name in responses]
    found = {node.name for view in views for node in view.nodes if node.reachable}
    idle = {node.name for node in target.here if node.pid is None}
    for name, each in listed.items():
        if name not in found | idle:
            yield Listener(name, "peer", str(each.get("peer")))


async def _probe(listener: Listener, profile: Profile, seconds: float) -> Listener:
    trust = None
    if profile.ca is not None:
        trust = TlsSettings(profile.ca.decode(errors="replace"), officer=listener.kind == "officer")
        if trust.officer:
            with suppress(LocalError):  # other checks report bad files
                shown = profile.officers.get("operator") or profile.officers.get("registrar")
                trust = load_tls(profile, shown).trust
    try:
        found = await diagnose(listener.address, trust, typed=False, handshake_timeout_s=seconds)
    except ValueError as error:  # the address or the CA file is invalid
        found = Diagnosis(str(error))
    ok = found == (PEER_PORT if listener.kind == "peer" else UNEXPLAINED)
    return listener if ok else replace(listener, error=found.reason)


async def _view(profile: Profile, node: Node) -> GetClusterStatusResponse | None:
    """Get one node's view of the cluster, as an officer if a valid certificate is here."""
    alone = replace(profile, nodes=(node,))
    as_voter = replace(alone, officers={})
    for asking in (as_voter,) if node.officer is None else (alone, as_voter):
        try:
            async with AsyncClient(asking, timeout_s=CALL_TIMEOUT_S) as client:
                view = await client.cluster_status()
        except (LocalError, PermissionDenied):
            continue
        except QuorateError:
            return None
        return view if view.answered_by == node.name else None
    return None


_FIREWALL = "check [listen] in its node.toml, and the firewalls"


def unreachable_nodes(
    target: Target, responses: Responses, members: Mapping[str, NodeStatus]
) -> Iterator[Finding]:
    """Report the nodes and listeners that do not answer, with the reason if it is visible.

    `members` comes from the nodes that answer, and is empty if none does.
    """
    endpoints = {node.name: node.client for node in target.profile.nodes}
    folders = {node.name: node for node in target.here}
    for name in members or endpoints:
        member = members.get(name, NodeStatus())
        # A node's own settings may list outdated peer addresses, which it does not use.
        elsewhere = member.reachable and not (target.is_cluster_folder and name in endpoints)
        if name not in responses.views and not elsewhere:
            if member.learner:
                yield _silent_learner(target, name)
            elif name in folders:
                yield _silent_local_node(target, folders[name], responses)
            else:
                at = endpoints.get(name, member.client_endpoint)
                todo = f"on its machine: journalctl -n 20 -u quorate-node@{name}"
                yield problem(
                    "node-silent", name, f"no answer at {at}: {_why(responses, name)}", todo
                )
    for listener in responses.listeners:
        is_slow = members.get(listener.node, NodeStatus()).HasField("slow_sync")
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
    remove = command("--cluster", folder, "member", "remove", name)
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
    return problem("node-silent", node.name, f"it runs, but {_why(responses, node.name)}", todo)


def _why(responses: Responses, name: str) -> str:
    problems = (each.error for each in responses.listeners if each.node == name and each.error)
    return next(problems, "it does not answer")


MAX_LAG = 5000  # entries, as in the Prometheus alert
MAX_CLOCK_OFFSET_S = 0.5  # at 2 s a node takes no ballots
_MAX_REASON_BYTES = 500  # bytes
_REVOKED = "was revoked"  # part of a node's certificate warning


@dataclass(frozen=True, slots=True)
class ClusterView:
    """The nodes' answers, merged.

    `members` is the list in the best view, with each node's own status where it answered.
    """

    target: Target
    responses: Responses
    view: GetClusterStatusResponse
    members: Mapping[str, NodeStatus]

    @classmethod
    def of(cls, target: Target, responses: Responses) -> "ClusterView":
        """Merge the answers, of which there must be at least one."""
        views = responses.views.values()
        best = max(views, key=lambda view: (rank_view(view), _own(view).applied_index))
        members = {node.name: node for node in best.nodes}
        members |= {name: _own(view) for name, view in responses.views.items() if name in members}
        return cls(target, responses, best, members)


def _own(view: GetClusterStatusResponse) -> NodeStatus:
    return next((node for node in view.nodes if node.name == view.answered_by), NodeStatus())


def check_cluster(target: Target) -> Iterator[Finding]:
    """Query the nodes, and report what is wrong in their answers."""
    responses = event_loop.run(ask_nodes(target))
    idle = bool(target.here) and all(node.pid is None for node in target.here)
    if target.is_cluster_folder and idle and not target.distributed and not responses.views:
        run = command("up", target.folder)
        yield note("not-running", target.folder, "no node of this cluster runs", run)
        return
    cluster = ClusterView.of(target, responses) if responses.views else None
    if cluster is None:
        what = "no node answers: as far as can be seen from here, no ballot is taken"
        yield problem("no-answer", "the cluster", what, "fix the problems of the nodes below")
    else:
        yield from _no_majority(cluster)
    yield from unreachable_nodes(target, responses, {} if cluster is None else cluster.members)
    if cluster is not None:
        for check in _CHECKS:
            yield from check(cluster)


def _facts(cluster: ClusterView) -> Iterator[Finding]:
    for name, node in cluster.members.items():
        if node.reachable:
            role = "leads" if node.role == Role.ROLE_LEADER else "follows"
            if not node.leader_name:
                role = "runs without a leader"
            is_known = node.version and node.ready
            clock = f", its clock {round(1000 * _offset_s(node))} ms off" if is_known else ""
            yield fact("member", name, f"it {role}{clock}")


def _offset_s(node: NodeStatus) -> float:
    return node.clock_offset.ToTimedelta().total_seconds()


def _no_majority(cluster: ClusterView) -> Iterator[Finding]:
    voters = [node for node in cluster.members.values() if not node.learner]
    ready = sum(node.reachable and node.ready for node in voters)
    if ready <= len(voters) // 2:
        what = f"{ready} of {len(voters)} members are ready: no ballot is taken"
        yield problem("no-majority", "the cluster", what, "fix the problems of the nodes below")


def _not_ready(cluster: ClusterView) -> Iterator[Finding]:
    folders = {node.name: node for node in cluster.target.here}
    for node in cluster.members.values():
        if node.reachable and not node.ready:
            why = node.not_ready_reason or _readyz_reason(folders.get(node.name))
            found = note if node.learner else problem
            yield found("not-ready", node.name, f"it takes no ballots: {why}")


def _readyz_reason(node: NodeFolder | None) -> str:
    """Ask a local node why it is not ready, on its metrics port, which needs no certificate."""
    with suppress(OSError, HTTPException, ValueError):
        if node is not None:
            host, port = parse_address(str(node.section("listen").get("metrics")))
            with closing(HTTPConnection(host, port, timeout=CALL_TIMEOUT_S)) as monitoring:
                monitoring.request("GET", "/readyz")
                reason = monitoring.getresponse().read(_MAX_REASON_BYTES).decode()
                return reason.strip().removeprefix("not ready: ")
    return "its log says why"


def _slow_disks(cluster: ClusterView) -> Iterator[Finding]:
    """Report the nodes that say that their disk is slow. That is a problem once it shows."""
    members = cluster.members.values()
    views = cluster.responses.views.values()
    is_serving = all(node.ready for node in members if node.reachable)
    is_connected = all(node.reachable for view in views for node in view.nodes)
    found = warning if is_serving and is_connected else problem
    for node in members:
        if node.HasField("slow_sync"):
            seconds = node.slow_sync.ToTimedelta().total_seconds()
            what = f"its disk takes {seconds:.2f} s for a sync, and it answers no node meanwhile"
            yield found("disk-slow", node.name, what, SLOW_DISK_ADVICE)


def _cut_links(cluster: ClusterView) -> Iterator[Finding]:
    """Find members that answer us but not one another. Revoked and slow ones have own checks."""
    views = cluster.responses.views
    revoked = revoked_nodes(cluster.target)
    revoked |= {n for n, each in cluster.members.items() if _REVOKED in each.certificates.warning}
    slow = {name for name, node in cluster.members.items() if node.HasField("slow_sync")}
    for name, view in views.items():
        for other in view.nodes:
            if (
                not other.reachable
                and other.name in views
                and revoked.isdisjoint((name, other.name))
                and slow.isdisjoint((name, other.name))
            ):
                what = f"it does not reach {other.name}, which runs"
                todo = "check that the firewalls allow the nodes' peer ports"
                yield problem("link-cut", name, what, todo)


def _lagging(cluster: ClusterView) -> Iterator[Finding]:
    newest = max(node.commit_index for node in cluster.members.values())
    for node in cluster.members.values():
        lag = newest - node.applied_index
        if node.reachable and node.version and lag > MAX_LAG:
            what = f"it is {lag:,} entries behind: its disk or its network is slow"
            todo = "wait if it has just started; otherwise check its disk and network"
            yield warning("behind", node.name, what, todo)


def _clocks(cluster: ClusterView) -> Iterator[Finding]:
    for node in cluster.members.values():
        offset = _offset_s(node)
        if node.ready and abs(offset) > MAX_CLOCK_OFFSET_S:
            what = f"its clock is {offset:+.1f} s off; at 2 s it takes no ballots"
            yield warning("clock-off", node.name, what, "timedatectl set-ntp true")
    members = list(cluster.members.values())
    for wait in clock_waits(members):
        todo = "if the machine's time is wrong, correct it now; otherwise wait"
        yield warning("clock-leapt", wait.node, str(wait), todo)
    if (ahead := ClockAhead.of(members)) is not None:
        todo = f"if the nodes' time is right: {CURE}"
        yield problem("cluster-clock-ahead", "the cluster", str(ahead), todo)


def _versions(cluster: ClusterView) -> Iterator[Finding]:
    versions = {name: node.version for name, node in cluster.members.items() if node.version}
    reported = ", ".join(f"{name} runs {which}" for name, which in sorted(versions.items()))
    if len(set(versions.values())) > 1:
        yield warning("versions-differ", "the cluster", reported, "finish the upgrade")
    elif versions and (ours := version("quorate")) not in versions.values():
        what = f"the nodes run {next(iter(versions.values()))}, this program is {ours}"
        yield note("version-here", "this machine", what)


def _secrets(cluster: ClusterView) -> Iterator[Finding]:
    fingerprints = {n: node.secret_fingerprint for n, node in cluster.members.items()}
    known = Counter(fingerprint for fingerprint in fingerprints.values() if fingerprint)
    for name, fingerprint in fingerprints.items():
        if fingerprint and fingerprint != known.most_common(1)[0][0]:
            what = "it has a different cluster.secret, so it refuses tokens from the other nodes"
            yield problem("secret-differs", name, what, "copy that file from another node")


def _trust(cluster: ClusterView) -> Iterator[Finding]:
    """Find nodes whose certificates come from a CA that another node does not trust."""
    reported = {
        n: node.certificates for n, node in cluster.members.items() if node.certificates.issuer
    }
    for name, own in reported.items():
        if distrusting := [n for n, each in reported.items() if own.issuer not in each.authorities]:
            what = f"its certificate is from a CA that is not trusted by {', '.join(distrusting)}"
            todo = "copy ca.pem from the cluster's folder to those nodes"
            yield problem("ca-differs", name, what, todo)


def _revocations(cluster: ClusterView) -> Iterator[Finding]:
    """Find nodes that accept a certificate that another node has revoked."""
    reporting = (node for node in cluster.members.values() if node.certificates.issuer)
    lists = {node.name: set(node.certificates.revoked) for node in reporting}
    for name, own in lists.items():
        knowing = [other for other, theirs in lists.items() if theirs - own]
        if knowing and len(own) < MAX_REVOKED:
            what = f"it accepts certificates that {knowing[0]} knows to be revoked"
            yield problem("revoked-differs", name, what, _merge_lists(cluster, name, knowing))
    if long := [name for name, own in lists.items() if len(own) >= MAX_REVOKED]:
        reason = f"{', '.join(long)} can report only the first {MAX_REVOKED} entries"
        yield skipped("revocation lists", reason)


def _merge_lists(cluster: ClusterView, name: str, sources: Sequence[str]) -> str:
    """Advise appending: a node reads every list in its file, and its own may have more entries."""
    files = {node.name: node.tls_file("revoked", REVOKED) for node in cluster.target.here}
    if files.keys() >= {name, *sources}:
        read = shlex.join(str(files[source]) for source in sources)
        return f"cat {read} >> {shlex.quote(str(files[name]))}"
    return f"append the {REVOKED} of {', '.join(sources)} to its own; do not replace its file"


def _undisclosed(cluster: ClusterView) -> Iterator[Finding]:
    """Report the members that answered without the details that most checks compare."""
    if names := [n for n, node in cluster.members.items() if node.reachable and not node.version]:
        subject = f"versions, clocks, lag, secrets and revocation lists of {', '.join(names)}"
        yield skipped(subject, "nodes report them only to officers")


def _certificates(cluster: ClusterView) -> Iterator[Finding]:
    here = {node.name for node in cluster.target.nodes}  # `check_certificates` covers these
    for node in cluster.members.values():
        if _REVOKED in node.certificates.warning:
            yield revoked_node(cluster.target, node.name)
        elif node.certificates.warning and node.name not in here:
            yield warning("certificate-ends", node.name, node.certificates.warning)


def _disks(cluster: ClusterView) -> Iterator[Finding]:
    here = {node.name for node in cluster.target.here}  # `check_disks` covers these
    for node in cluster.members.values():
        if node.name not in here and node.HasField("disk") and is_low(node.disk):
            found = problem if node.disk.free_bytes < FULL_DISK_BYTES else warning
            todo = "free some space, or move the data to a larger disk"
            yield found("disk-full", node.name, describe_space(node.disk), todo)


def _officer_rejected(cluster: ClusterView) -> Iterator[Finding]:
    """Detect a revoked officer: nodes withhold officer-only details, such as the version."""
    closed = {listener.node for listener in cluster.responses.listeners if listener.error}
    if any(
        not _own(view).version for n, view in cluster.responses.views.items() if n not in closed
    ):
        yield from rejected_officers(cluster.target)


def _profile_members(cluster: ClusterView) -> Iterator[Finding]:
    """Compare the members with the client profile."""
    target = cluster.target
    members = cluster.members
    known = {node.name: node.client for node in target.profile.nodes}
    unknown = sorted(members.keys() - known)
    gone = sorted(known.keys() - members)
    if target.is_cluster_folder and (unknown or gone):
        parts = [f"lacks {', '.join(unknown)}"] if unknown else []
        parts += [f"lists {', '.join(gone)}, which the cluster does not have"] if gone else []
        todo = "correct its [[nodes]], and give it to the voters"
        yield warning("profile-differs", "cluster.toml", " and ".join(parts), todo)


def _member_count(cluster: ClusterView) -> Iterator[Finding]:
    members = [Member(name=name, learner=each.learner) for name, each in cluster.members.items()]
    if len(members) == 1:
        yield note("one-member", "the cluster", fault_tolerance(members).summary)
    elif len(members) % 2 == 0:
        yield warning("even-members", "the cluster", fault_tolerance(members).summary)


_CHECKS: tuple[Callable[[ClusterView], Iterator[Finding]], ...] = (
    _slow_disks,
    _not_ready,
    _cut_links,
    _lagging,
    _clocks,
    _versions,
    _secrets,
    _trust,
    _revocations,
    _certificates,
    _disks,
    _officer_rejected,
    _profile_members,
    _member_count,
    _undisclosed,
    _facts,
)


def check_sealed(target: Target) -> Iterator[Finding]:
    """Compare each election's receipt keys with those that the members hold."""
    try:
        with Client(target.profile, timeout_s=CALL_TIMEOUT_S) as client:
            elections = signing_nodes(client, client.cluster_status().nodes, target.profile.ca)
    except NotDone:
        yield skipped("sealed", "the cluster does not answer")
        return
    except QuorateError as error:
        yield skipped("sealed", str(error))
        return
    if not elections:
        yield not_applicable("sealed", "no sealed election is under way")
    for each in elections:
        where = f"sealed election {each.election!r}"
        if each.is_stuck:
            yield problem("sealed-stuck", where, each.summary, each.advice)
        elif each.key_missing or each.unknown:
            yield warning("sealed-signers-missing", where, each.summary, each.advice)
        else:
            yield note("sealed-signers", where, each.summary)
        if each.not_exported:
            what = f"no export of the receipt key is recorded for {', '.join(each.not_exported)}"
            todo = (
                "quorate backups run backups, or on each machine: quorate node export-receipt-key"
            )
            yield warning("receipt-key-not-exported", where, what, todo)


HTTP_TIMEOUT_S = 4.0  # a web server waits up to 3 s for the nodes
_READY = b"ready\n"
_NO_NODE = "it answers, but reaches no node that takes ballots"


def check_web_servers(target: Target) -> Iterator[Finding]:
    """Check the web servers' certificate, and request `/ready` from each."""
    if not (target.folder / WEB_SETTINGS).is_file():
        yield skipped("pages", f"this folder has no {WEB_SETTINGS}")
        return
    yield from config_checks.check_web_certificate(target)
    try:
        urls = _addresses(target)
        is_local = all(is_loopback(urlsplit(url).hostname or "") for url in urls)
    except (LocalError, ValueError) as unreadable:
        yield skipped("pages", f"their addresses can't be read: {unreadable}")
        return
    if not urls or (is_local and not target.here):
        yield skipped("pages", f"{WEB_SETTINGS} names no `site_urls` that can be asked from here")
        return
    probes = {url: run_in_thread(partial(_probe_web_server, url)) for url in urls}
    errors = {url: probe.result() for url, probe in probes.items()}
    start = command("up", target.folder, "--web")
    is_silent = all(error not in ("", _NO_NODE) for error in errors.values())
    if is_silent and is_local and not _are_in_use(target):
        yield skipped("pages", f"no web server answers; to start them: {start}")
        return
    for url, error in errors.items():
        if not error:
            yield fact("pages-ready", url, "voters can vote there")
        elif error == _NO_NODE:
            yield warning("pages-not-ready", url, error, "see that web server's log")
        else:
            todo = start if is_silent and is_local else "start that web server, or see its log"
            yield warning("pages-down", url, f"voters can't vote there: {error}", todo)


def _addresses(target: Target) -> list[str]:
    """Return the URLs that voters use. Raises LocalError, ValueError."""
    settings = parse_toml(read_file(target.folder / WEB_SETTINGS))
    listed = settings.get("site_urls") or settings.get("entrances")
    if isinstance(listed, list) and listed:
        return [str(url) for url in listed]
    url = f"http://{web_servers(target.folder, 1)[0].listen}"
    is_plain = "certificate" not in settings and is_loopback(urlsplit(url).hostname or "")
    return [url] if is_plain else []


def _are_in_use(target: Target) -> bool:
    """Return whether `up --web` has served this running cluster. `web.toml` always exists."""
    is_running = any(node.pid is not None for node in target.here)
    return is_running and any(target.folder.glob("logs/web-*.log"))


def _probe_web_server(url: str) -> str:
    """Return why ballots can't be cast at a web server; empty if they can."""
    parts = urlsplit(url)
    connect = HTTPSConnection if parts.scheme == "https" else HTTPConnection
    try:
        with closing(connect(parts.netloc, timeout=HTTP_TIMEOUT_S)) as connection:
            connection.request("GET", "/ready")
            response = connection.getresponse()
            body = response.read(len(_READY) + 1)
    except (OSError, HTTPException, ValueError) as error:
        return str(getattr(error, "strerror", None) or error)
    if response.status == HTTPStatus.OK:
        return "" if body == _READY else "another program answers"
    return _NO_NODE if body.startswith(b"no node") else f"it answers with HTTP {response.status}"
