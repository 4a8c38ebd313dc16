"""`quorate status`: show the state of the cluster's nodes, its backups and sealed elections."""

import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from datetime import UTC, datetime
from typing import Annotated

import typer

from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.on_server import uses_server
from quorate_cli.output import console
from quorate_cli.output.clocks import clock_fields
from quorate_cli.output.status import hold_json, node_json, print_nodes
from quorate_cli.output.times import format_iso
from quorate_client import Client, LocalError, NotDone, Profile, QuorateError, Survey, event_loop
from quorate_client.validation import format_duration
from quorate_common.system import WINDOWS
from quorate_office.checks.backup_status import BackupStatus, OffSiteStatus
from quorate_office.checks.disk_space import describe_space, is_low
from quorate_office.sealed.signers import SigningNodes
from quorate_operations import packaged
from quorate_operations.members.signers import signing_nodes
from quorate_operations.pki.certificate_files import RENEWAL_WINDOW, read_certificates
from quorate_operations.processes.tasks import wait_first
from quorate_operations.watch import Watcher
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role

POLL_INTERVAL_S = 0.2
STRAGGLERS_S = 3.0  # how long --wait waits for the rest, once a majority is ready


@dataclass(frozen=True, slots=True)
class _SealedCheck:
    """The nodes that can sign for each sealed election under way, or why that was not checked."""

    elections: list[SigningNodes]
    skipped_because: str = ""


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
        _print_status(settings, digest=digest, wait=wait)


async def _watch(watcher: Watcher, *, as_json: bool) -> None:
    from quorate_cli.output import live  # noqa: PLC0415 - it is slow to load

    panel = live.Panel("Quorate cluster", keys=["Ctrl+C quit" if WINDOWS else "q quit"])
    await wait_first(live.show(watcher, lambda: panel, as_json=as_json), watcher.run())


def _print_status(settings: Settings, *, digest: bool, wait: bool) -> None:
    """Print the status once. Exits with 4 if no majority is ready."""
    deadline = time.monotonic() + settings.timeout_s
    with settings.client() as client:
        if wait:
            cluster = _wait_until_ready(client, deadline, digest=digest)
        else:
            cluster = client.cluster_status(include_digest=digest)
        survey = client.survey_nodes(cluster)
        cluster = survey.status
        sealed = _check_sealed_elections(client, cluster, settings.profile().ca)
    backups = BackupStatus.of(cluster.nodes)

    if settings.json:
        console.print_json(_status_json(survey, backups, sealed))
    else:
        console.warn(*_officer_expiry_warnings(settings.profile()), *_backup_warnings(backups))
        print_nodes(survey, _leader_name(cluster), digest=digest)
        console.print_line(*_sealed_lines(sealed))

    if _is_majority_ready(cluster):
        return
    if settings.json:
        raise typer.Exit(NotDone.exit_code)  # an error would print a second document
    ready = _count_ready(cluster)
    total = len(_voting_nodes(cluster))
    message = f"{ready} of {total} nodes are ready, which is not a majority"
    raise NotDone(f"{message}; wait with --wait, or look at the logs of the others")


def _wait_until_ready(client: Client, deadline: float, *, digest: bool) -> GetClusterStatusResponse:
    """Poll until a majority and all reachable nodes are ready, and return the last status.

    Gives up at the deadline, or once a majority has waited `STRAGGLERS_S` for the others.
    """
    majority_since: float | None = None
    while True:
        cluster = client.cluster_status(include_digest=digest)
        now = time.monotonic()
        if _is_majority_ready(cluster):
            if majority_since is None:
                majority_since = now
            are_all_ready = all(node.ready for node in cluster.nodes if node.reachable)
            if are_all_ready or now >= majority_since + STRAGGLERS_S:
                return cluster
        else:
            majority_since = None
        if now >= deadline:
            return cluster
        time.sleep(POLL_INTERVAL_S)


def _status_json(survey: Survey, backups: BackupStatus, sealed: _SealedCheck) -> dict[str, object]:
    cluster = survey.status
    sealed_elections = None
    if not sealed.skipped_because:
        sealed_elections = [
            {**asdict(signers), "stuck": signers.is_stuck} for signers in sealed.elections
        ]
    return {
        "cluster_id": cluster.cluster_id,
        "answered_by": cluster.answered_by,
        "leader": _leader_name(cluster) or None,
        "majority_ready": _is_majority_ready(cluster),
        "nodes": [node_json(survey, node) for node in cluster.nodes],
        **clock_fields(cluster.nodes),
        "hold": hold_json(cluster.nodes),
        "last_backup_time": None if backups.last is None else format_iso(backups.last),
        "backup_overdue": backups.is_overdue,
        "backup_problem": backups.problem or None,
        "off_site": None if backups.off_site is None else _off_site_json(backups.off_site),
        "sealed_elections": sealed_elections,
    }


def _off_site_json(off_site: OffSiteStatus) -> dict[str, object]:
    return {
        "time": None if off_site.last is None else format_iso(off_site.last),
        "overdue": off_site.is_overdue,
        "problem": off_site.problem or None,
    }


def _officer_expiry_warnings(profile: Profile) -> Iterator[str]:
    """Yield a warning for each officer certificate that expires soon or has expired."""
    now = datetime.now(UTC)
    for role, officer in profile.officers.items():
        try:
            end = read_certificates(officer.certificate)[0].not_valid_after_utc
        except LocalError:
            continue  # reported when the certificate is used
        if end - now <= RENEWAL_WINDOW:
            verb = "has expired, on" if end <= now else "expires on"
            advice = "the holder of ca.key can renew it"
            if officer.certificate.is_relative_to(packaged.ROOT) and packaged.is_server():
                advice = "run `sudo quorate server renew`"
            problem = f"the {role}'s certificate {verb} {end:%Y-%m-%d} ({officer.certificate})"
            yield f"{problem}; {advice}"


def _backup_warnings(backups: BackupStatus) -> Iterator[str]:
    if backups.is_overdue:
        age = format_duration(backups.age)
        yield f"the last scheduled backup is {age} old; see `quorate doctor`"
    if backups.problem:
        yield f"the last scheduled backup failed: {backups.problem}"
    if backups.disk is not None and is_low(backups.disk):
        yield f"the folder of backups: {describe_space(backups.disk)}"
    off_site = backups.off_site
    if off_site is None:
        return
    if off_site.problem:
        yield f"the last off-site copy failed: {off_site.problem}"
    elif off_site.is_overdue:
        yield f"the last off-site copy is {format_duration(off_site.age)} old; see `quorate doctor`"


def _check_sealed_elections(
    client: Client, cluster: GetClusterStatusResponse, ca: bytes | None
) -> _SealedCheck:
    if not _is_majority_ready(cluster):
        return _SealedCheck([], skipped_because="no majority is ready")
    try:
        return _SealedCheck(signing_nodes(client, cluster.nodes, ca))
    except QuorateError as error:
        return _SealedCheck([], skipped_because=str(error))


def _sealed_lines(sealed: _SealedCheck) -> Iterator[str]:
    for signers in sealed.elections:
        yield f"sealed election {signers.election!r}: {signers.summary}"
        if signers.advice:
            yield f"  {signers.advice}"
    if sealed.skipped_because:
        yield f"not checked: sealed elections: {sealed.skipped_because}"


def _leader_name(cluster: GetClusterStatusResponse) -> str:
    """Return the name of the node that answers as the leader, or "" if none does."""
    for node in cluster.nodes:
        if node.reachable and node.role == Role.ROLE_LEADER:
            return node.name
    return ""


def _voting_nodes(cluster: GetClusterStatusResponse) -> list[NodeStatus]:
    """Return the nodes that count towards a majority, which learners do not."""
    return [node for node in cluster.nodes if not node.learner]


def _count_ready(cluster: GetClusterStatusResponse) -> int:
    return sum(1 for node in _voting_nodes(cluster) if node.reachable and node.ready)


def _is_majority_ready(cluster: GetClusterStatusResponse) -> bool:
    return _count_ready(cluster) > len(_voting_nodes(cluster)) // 2
