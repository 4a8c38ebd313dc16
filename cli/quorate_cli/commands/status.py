"""`quorate status`: show the state of the cluster's nodes."""

import math
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import asdict, replace
from datetime import UTC, datetime
from typing import Annotated

import typer

from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.on_server import uses_server
from quorate_cli.output import console, live
from quorate_cli.output.clocks import clock_fields, clock_lines
from quorate_cli.output.times import format_iso
from quorate_client import (
    Client,
    LocalError,
    NodeCondition,
    NotDone,
    Profile,
    QuorateError,
    Survey,
    event_loop,
)
from quorate_client.validation import format_duration
from quorate_common.system import WINDOWS
from quorate_office.checks.continuous.backup_status import BackupStatus, OffSiteStatus
from quorate_office.checks.continuous.disk_space import describe_space, is_low
from quorate_office.sealed.signers import SigningNodes
from quorate_operations import packaged
from quorate_operations.members.change import signing_nodes
from quorate_operations.pki.inventory import RENEWAL_WINDOW
from quorate_operations.pki.store import read_certificates
from quorate_operations.processes.spawn import wait_first
from quorate_operations.watch import Watcher, describe_role, has_officer_details, role_name
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role

POLL_INTERVAL_S = 0.2
DIGEST_DIGITS = 8  # enough to see that two differ; --json has them whole
STRAGGLERS_S = 3.0  # how long --wait waits for the rest, once a majority is ready
FORMAT_OF_0_1 = 2  # version 0.1 uses this format and does not report it


@with_settings
def status(
    settings: Settings,
    digest: Annotated[
        bool,
        typer.Option("--digest", help="Also show a hash of each node's state, to compare them."),
    ] = False,
    wait: Annotated[
        bool,
        typer.Option(
            "--wait",
            help="Wait until at least a majority of the nodes is ready, or until --timeout.",
        ),
    ] = False,
    watch: Annotated[
        bool,
        typer.Option(
            "--watch", help="Keep showing the nodes, the turnout and events, until q or Ctrl+C."
        ),
    ] = False,
) -> None:
    """Show each node's role and whether it is ready.

    A node without a role is "starting", is "cut off" from the other nodes although it runs, or
    gives "no answer". For each running sealed election, it also shows how many nodes can still
    sign. On a server, `sudo quorate status` works in any folder.

    Exits with 0 if a majority is ready, otherwise with 4.

    With --watch, it goes on without a majority, and exits with 0 when you leave. Without a
    terminal it prints a line for each event, and with --json one JSON object on each line.

    Example: quorate status --wait

    Example: quorate status --watch
    """
    if watch and (wait or digest):
        raise typer.BadParameter("--watch cannot be used with --wait or --digest")
    if uses_server(settings):
        settings = replace(settings, cluster=packaged.path(packaged.OPERATOR))
    if watch:
        with suppress(KeyboardInterrupt):
            event_loop.run(_watch(Watcher(settings.profile()), as_json=settings.json))
    else:
        _status(settings, digest=digest, wait=wait)


async def _watch(watcher: Watcher, *, as_json: bool) -> None:
    panel = live.Panel("Quorate cluster", keys=["Ctrl+C quit" if WINDOWS else "q quit"])
    await wait_first(live.show(watcher, lambda: panel, as_json=as_json), watcher.run())


def _status(settings: Settings, *, digest: bool, wait: bool) -> None:
    deadline = time.monotonic() + settings.timeout_s

    with settings.client() as client:
        cluster = client.cluster_status(include_digest=digest)
        majority_since = math.inf
        while wait:
            now = time.monotonic()
            majority_since = min(majority_since, now) if _majority_ready(cluster) else math.inf
            settled = majority_since < math.inf and _all_ready(cluster)
            if settled or now >= min(deadline, majority_since + STRAGGLERS_S):
                break
            time.sleep(POLL_INTERVAL_S)
            cluster = client.cluster_status(include_digest=digest)
        survey = client.survey_nodes(cluster)
        cluster = survey.status
        majority = _majority_ready(cluster)
        sealed, unchecked = _sealed(client, cluster, settings.profile().ca)
    leader = next((n.name for n in cluster.nodes if n.reachable and n.role == Role.ROLE_LEADER), "")
    backups = BackupStatus.of(cluster.nodes)
    if not settings.json:
        console.warn(*_officer_expiry_warnings(settings.profile()), *_backup_warnings(backups))
    if settings.json:
        console.print_json(
            {
                "cluster_id": cluster.cluster_id,
                "answered_by": cluster.answered_by,
                "leader": leader or None,
                "majority_ready": majority,
                "nodes": [
                    _document(node) | _condition_document(survey, node.name)
                    for node in cluster.nodes
                ],
                **clock_fields(cluster.nodes),
                "last_backup_time": backups.last and format_iso(backups.last),
                "backup_overdue": backups.is_overdue,
                "backup_problem": backups.problem or None,
                "off_site": backups.off_site and _off_site_document(backups.off_site),
                "sealed_elections": None
                if unchecked
                else [{**asdict(each), "stuck": each.is_stuck} for each in sealed],
            }
        )
    else:
        _show(survey, leader, digest)
        _show_sealed(sealed, unchecked)
    if not majority:
        if settings.json:
            raise typer.Exit(NotDone.exit_code)
        ready = _ready(cluster)
        voters = len(_voters(cluster))
        message = f"{ready} of {voters} nodes are ready, which is not a majority"
        raise NotDone(f"{message}; wait with --wait, or look at the logs of the others")


def _officer_expiry_warnings(profile: Profile) -> Iterator[str]:
    """Yield a warning for each officer certificate that expires soon or has expired."""
    now = datetime.now(UTC)
    for role, officer in profile.officers.items():
        try:
            end = read_certificates(officer.certificate)[0].not_valid_after_utc
        except LocalError:
            continue  # reported when the certificate is used
        if end - now <= RENEWAL_WINDOW:
            when = "has expired, on" if end <= now else "expires on"
            who = "the holder of ca.key can renew it"
            if officer.certificate.is_relative_to(packaged.ROOT) and packaged.is_server():
                who = "run `sudo quorate server renew`"
            yield f"the {role}'s certificate {when} {end:%Y-%m-%d} ({officer.certificate}); {who}"


def _backup_warnings(backups: BackupStatus) -> Iterator[str]:
    if backups.is_overdue:
        age = format_duration(backups.age)
        yield f"the last scheduled backup is {age} old; see `quorate doctor`"
    if backups.problem:
        yield f"the last scheduled backup failed: {backups.problem}"
    if backups.disk is not None and is_low(backups.disk):
        yield f"the folder of backups: {describe_space(backups.disk)}"
    if (copy := backups.off_site) and copy.problem:
        yield f"the last off-site copy failed: {copy.problem}"
    elif copy and copy.is_overdue:
        yield f"the last off-site copy is {format_duration(copy.age)} old; see `quorate doctor`"


def _off_site_document(copy: OffSiteStatus) -> dict[str, object]:
    return {
        "time": copy.last and format_iso(copy.last),
        "overdue": copy.is_overdue,
        "problem": copy.problem or None,
    }


def _sealed(
    client: Client, cluster: GetClusterStatusResponse, ca: bytes | None
) -> tuple[list[SigningNodes], str]:
    """Return who can sign for the sealed elections under way, or why that was not checked."""
    if not _majority_ready(cluster):
        return [], "no majority is ready"
    try:
        return signing_nodes(client, cluster.nodes, ca), ""
    except QuorateError as error:
        return [], str(error)


def _show_sealed(sealed: Sequence[SigningNodes], unchecked: str) -> None:
    for each in sealed:
        console.print_line(f"sealed election {each.election!r}: {each.summary}")
        if each.advice:
            console.print_line(f"  {each.advice}")
    if unchecked:
        console.print_line(f"not checked: sealed elections: {unchecked}")


def _voters(cluster: GetClusterStatusResponse) -> list[NodeStatus]:
    """Return the voting members, without learners."""
    return [node for node in cluster.nodes if not node.learner]


def _ready(cluster: GetClusterStatusResponse) -> int:
    return sum(node.reachable and node.ready for node in _voters(cluster))


def _majority_ready(cluster: GetClusterStatusResponse) -> bool:
    return _ready(cluster) > len(_voters(cluster)) // 2


def _all_ready(cluster: GetClusterStatusResponse) -> bool:
    """Return whether every reachable node is ready."""
    return all(node.ready for node in cluster.nodes if node.reachable)


def _show(survey: Survey, leader: str, digest: bool) -> None:
    cluster = survey.status
    has_details = any(map(has_officer_details, cluster.nodes))
    columns = ["node", "address", "role", "ready"]
    columns += ["term", "commit", "applied", "clock"] if has_details else []
    columns += ["digest"] if digest and has_details else []
    rows = [_row(node, survey.conditions[node.name], digest=digest) for node in survey.nodes]
    rows = [(row + [""] * len(columns))[: len(columns)] for row in rows]
    console.print_table(columns, rows, numbers=("term", "commit", "applied", "clock"))
    for node in survey.nodes:
        if failure := survey.failures.get(node.name):
            console.print_line(f"{node.name} is down: {failure}")
        if node.reachable and node.not_ready_reason:
            console.print_line(f"{node.name} is not ready: {node.not_ready_reason}")
        if node.purge_pending:
            console.print_line(f"{node.name} is still removing forgotten data from its disk")
        if node.certificates.warning:
            console.print_line(f"{node.name}: {node.certificates.warning}")
        if node.HasField("disk") and is_low(node.disk):
            console.print_line(f"{node.name}: {describe_space(node.disk)}")
    console.print_line(*clock_lines(cluster.nodes))
    if digest and not has_details:
        console.print_line("not checked: digests: only officers can see them")
    if has_details:
        console.print_line(*_upgrade_lines(cluster.nodes))
    console.print_line(f"leader: {leader}" if leader else "no leader")


def _row(node: NodeStatus, condition: NodeCondition, *, digest: bool) -> list[str]:
    row = [node.name, node.client_endpoint]
    if not node.reachable:
        return [*row, "learner, no answer" if node.learner else "no answer"]
    row += [describe_role(node, condition), "yes" if node.ready else "no"]
    if has_officer_details(node):
        row += [str(node.term), str(node.commit_index), str(node.applied_index), _offset(node)]
        row += [node.digest.hex()[:DIGEST_DIGITS]] if digest else []
    return row


def _condition_document(survey: Survey, name: str) -> dict[str, object]:
    return {"condition": survey.conditions[name], "failure": survey.failures.get(name)}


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
            "role": role_name(node),
            "leader": node.leader_name or None,
            "ready": node.ready,
        }
    if node.reachable and has_officer_details(node):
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
    if node.HasField("forgotten"):
        document |= {
            "forgotten": node.forgotten,
            "purged": node.purged,
            "purge_pending": node.purge_pending,
        }
    if node.HasField("certificates"):
        document["certificates"] = {
            "end": node.certificates.end.ToDatetime(UTC).isoformat(),
            "warning": node.certificates.warning or None,
        }
    if node.HasField("disk"):
        document["disk"] = {
            "free_bytes": node.disk.free_bytes,
            "total_bytes": node.disk.total_bytes,
        }
    if node.digest:
        document["digest"] = node.digest.hex()
    if node.receipt_key:
        document["receipt_key"] = to_base64(node.receipt_key)
    if node.HasField("receipt_key_exported"):
        document["receipt_key_exported"] = node.receipt_key_exported
    return document


def _upgrade_lines(nodes: Sequence[NodeStatus]) -> Iterator[str]:
    """Yield a line for each node that blocks a newer data format."""
    here = [node for node in nodes if node.reachable]
    newest = max(map(_reads, here))
    current = max(node.format for node in here)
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


def _offset(node: NodeStatus) -> str:
    offset_ms = round(node.clock_offset.ToTimedelta().total_seconds() * 1000)
    if not node.ready and not node.clock_offset.ToNanoseconds():
        return "?"  # a node that has not compared its clock reports no offset
    return f"{offset_ms:+d} ms" if offset_ms else "0 ms"
