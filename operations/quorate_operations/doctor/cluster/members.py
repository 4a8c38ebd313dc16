"""What is wrong with a cluster that runs, from what each of its nodes says."""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from importlib.metadata import version

from quorate_client.fields.endpoints import host_and_port
from quorate_operations.doctor.certificates import revoked_node, revoked_nodes, turned_away
from quorate_operations.doctor.cluster.asking import ANSWER_S, Heard, ask_nodes
from quorate_operations.doctor.cluster.silence import silent
from quorate_operations.doctor.findings import Finding, command, fact, note, problem, warning
from quorate_operations.doctor.patient import NodeFolder, Patient
from quorate_operations.members.tolerance import tolerance_of
from quorate_proto.signing.fingerprints import MOST_REVOKED
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role
from quorate_proto.v1.members_pb2 import Member

FAR_BEHIND = 5000  # entries, as the alert has it
CLOCK_OFF_S = 0.5  # at 2 s a node takes no ballots
_LONGEST_REASON = 500  # bytes
_REVOKED = "was revoked"  # in what a node warns officers of


@dataclass(frozen=True, slots=True)
class Cluster:
    """What was heard, made easy to look at.

    `members`: of the node that knows most, each as it says of itself, if it answers.
    """

    patient: Patient
    heard: Heard
    view: GetClusterStatusResponse
    members: Mapping[str, NodeStatus]

    @classmethod
    def of(cls, patient: Patient, heard: Heard) -> "Cluster":
        """Put the answers together; there is one at least."""
        newest = max(heard.views.values(), key=lambda view: _own(view).applied_index)
        members = {node.name: node for node in newest.nodes}
        members |= {name: _own(view) for name, view in heard.views.items() if name in members}
        return cls(patient, heard, newest, members)


def _own(view: GetClusterStatusResponse) -> NodeStatus:
    return next((node for node in view.nodes if node.name == view.answered_by), NodeStatus())


def check_cluster(patient: Patient) -> Iterator[Finding]:
    """Ask the nodes, and say what is wrong with what they answer."""
    heard = ask_nodes(patient)
    idle = bool(patient.here) and all(node.pid is None for node in patient.here)
    if patient.whole and idle and not patient.apart and not heard.views:
        run = command("up", patient.folder)
        yield note("not-running", patient.folder, "no node of this cluster runs", run)
        return
    cluster = Cluster.of(patient, heard) if heard.views else None
    if cluster is None:
        what = "no node answers: as far as can be seen from here, no ballot is taken"
        yield problem("no-answer", "the cluster", what, "see what keeps them, below")
    else:
        yield from _no_majority(cluster)
    yield from silent(patient, heard, {} if cluster is None else cluster.members)
    if cluster is not None:
        for look in _LOOKS:
            yield from look(cluster)


def _facts(cluster: Cluster) -> Iterator[Finding]:
    for name, node in cluster.members.items():
        if node.reachable:
            role = "leads" if node.role == Role.ROLE_LEADER else "follows"
            clock = f", its clock {round(1000 * _offset_s(node))} ms off" if node.version else ""
            yield fact("member", name, f"it {role}{clock}")


def _offset_s(node: NodeStatus) -> float:
    return node.clock_offset.ToTimedelta().total_seconds()


def _no_majority(cluster: Cluster) -> Iterator[Finding]:
    voters = [node for node in cluster.members.values() if not node.learner]
    ready = sum(node.reachable and node.ready for node in voters)
    if ready <= len(voters) // 2:
        what = f"{ready} of {len(voters)} members are ready: no ballot is taken"
        yield problem("no-majority", "the cluster", what, "see what keeps the others, below")


def _not_ready(cluster: Cluster) -> Iterator[Finding]:
    folders = {node.name: node for node in cluster.patient.here}
    for node in cluster.members.values():
        if node.reachable and not node.ready:
            why = node.not_ready_reason or _told_to_monitoring(folders.get(node.name))
            found = note if node.learner else problem
            yield found("not-ready", node.name, f"it takes no ballots: {why}")


def _told_to_monitoring(node: NodeFolder | None) -> str:
    """Ask a node of this machine why it is not ready, where it tells that without a certificate."""
    with suppress(OSError, HTTPException, ValueError):
        if node is not None:
            host, port = host_and_port(str(node.section("listen").get("metrics")))
            with closing(HTTPConnection(host, port, timeout=ANSWER_S)) as monitoring:
                monitoring.request("GET", "/readyz")
                said = monitoring.getresponse().read(_LONGEST_REASON).decode()
                return said.strip().removeprefix("not ready: ")
    return "its log says why"


def _cut_links(cluster: Cluster) -> Iterator[Finding]:
    """Find members that answer us, but not one another; who was revoked is hung up on anyway."""
    views, revoked = cluster.heard.views, revoked_nodes(cluster.patient)
    revoked |= {n for n, each in cluster.members.items() if _REVOKED in each.certificates.warning}
    for name, view in views.items():
        for other in view.nodes:
            if (
                not other.reachable
                and other.name in views
                and revoked.isdisjoint((name, other.name))
            ):
                what = f"it does not reach {other.name}, which runs"
                todo = "see whether a firewall lets the nodes' ports through"
                yield problem("link-cut", name, what, todo)


def _behind(cluster: Cluster) -> Iterator[Finding]:
    newest = max(node.commit_index for node in cluster.members.values())
    for node in cluster.members.values():
        lag = newest - node.applied_index
        if node.reachable and node.version and lag > FAR_BEHIND:
            what = f"it is {lag:,} entries behind: its disk or its line is slow"
            yield warning("behind", node.name, what, "wait if it has just started; else look there")


def _clocks(cluster: Cluster) -> Iterator[Finding]:
    for node in cluster.members.values():
        offset = _offset_s(node)
        if node.ready and abs(offset) > CLOCK_OFF_S:
            what = f"its clock is {offset:+.1f} s off; at 2 s it takes no ballots"
            yield warning("clock-off", node.name, what, "timedatectl set-ntp true")


def _versions(cluster: Cluster) -> Iterator[Finding]:
    versions = {name: node.version for name, node in cluster.members.items() if node.version}
    told = ", ".join(f"{name} runs {which}" for name, which in sorted(versions.items()))
    if len(set(versions.values())) > 1:
        yield warning("versions-differ", "the cluster", told, "finish the upgrade")
    elif versions and (ours := version("quorate")) not in versions.values():
        what = f"the nodes run {next(iter(versions.values()))}, this program is {ours}"
        yield note("version-here", "this machine", what)


def _secrets(cluster: Cluster) -> Iterator[Finding]:
    marks = {n: node.secret_fingerprint for n, node in cluster.members.items()}
    known = Counter(mark for mark in marks.values() if mark)
    for name, mark in marks.items():
        if mark and mark != known.most_common(1)[0][0]:
            what = "it has another cluster.secret: it refuses the tokens of the others' voters"
            yield problem("secret-differs", name, what, "copy that file from another node")


def _trust(cluster: Cluster) -> Iterator[Finding]:
    """Find nodes whose certificates are of a CA that another one does not know."""
    told = {n: node.certificates for n, node in cluster.members.items() if node.certificates.issuer}
    for name, own in told.items():
        if doubting := [n for n, each in told.items() if own.issuer not in each.authorities]:
            what = f"{', '.join(doubting)} can't recognise it: its certificate is of another CA"
            todo = "copy ca.pem there as it is in the cluster's folder"
            yield problem("ca-differs", name, what, todo)


def _revocations(cluster: Cluster) -> Iterator[Finding]:
    """Find nodes that let in whom another one has revoked."""
    telling = (node for node in cluster.members.values() if node.certificates.issuer)
    lists = {node.name: set(node.certificates.revoked) for node in telling}
    for name, own in lists.items():
        knowing = [other for other, theirs in lists.items() if theirs - own]
        if knowing and len(own) < MOST_REVOKED:
            what = f"it takes certificates that {knowing[0]} knows to be revoked"
            yield problem(
                "revoked-differs", name, what, f"copy revoked.pem there from {knowing[0]}"
            )


def _certificates(cluster: Cluster) -> Iterator[Finding]:
    here = {node.name for node in cluster.patient.nodes}  # they have been looked at
    for node in cluster.members.values():
        if _REVOKED in node.certificates.warning:
            yield revoked_node(cluster.patient, node.name)
        elif node.certificates.warning and node.name not in here:
            yield warning("certificate-ends", node.name, node.certificates.warning)


def _as_a_stranger(cluster: Cluster) -> Iterator[Finding]:
    """Find nodes that keep from an officer what they tell officers, such as their version."""
    closed = {door.node for door in cluster.heard.doors if door.flaw}
    if any(not _own(view).version for n, view in cluster.heard.views.items() if n not in closed):
        yield from turned_away(cluster.patient)


def _listed(cluster: Cluster) -> Iterator[Finding]:
    """Compare the members with those that clients are told of."""
    patient, members = cluster.patient, cluster.members
    known = {node.name: node.client for node in patient.profile.nodes}
    unknown, gone = sorted(members.keys() - known), sorted(known.keys() - members)
    if patient.whole and (unknown or gone):
        parts = [f"lacks {', '.join(unknown)}"] if unknown else []
        parts += [f"has {', '.join(gone)}, who are no members"] if gone else []
        todo = "correct its [[nodes]], and give it to the voters"
        yield warning("profile-differs", "cluster.toml", " and ".join(parts), todo)


def _number(cluster: Cluster) -> Iterator[Finding]:
    members = [Member(name=name, learner=each.learner) for name, each in cluster.members.items()]
    if len(members) == 1:
        yield note("one-member", "the cluster", tolerance_of(members).words)
    elif len(members) % 2 == 0:
        yield warning("even-members", "the cluster", tolerance_of(members).words)


_LOOKS: tuple[Callable[[Cluster], Iterator[Finding]], ...] = (
    _not_ready,
    _cut_links,
    _behind,
    _clocks,
    _versions,
    _secrets,
    _trust,
    _revocations,
    _certificates,
    _as_a_stranger,
    _listed,
    _number,
    _facts,
)
