"""`quorate doctor`: read-only diagnosis of a cluster or a node, with advice.

To add a check, write a function that takes a `Target` and yields findings, and list it in CHECKS. A
check that omits something must yield `skipped` or `not_applicable`: no finding means "fine".
"""

import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from quorate_client import LocalError
from quorate_office.checks.on_demand import FolderReport
from quorate_operations.doctor import server_checks
from quorate_operations.doctor.backup_checks import check_backups
from quorate_operations.doctor.certificate_checks import check_certificates
from quorate_operations.doctor.cluster_checks import check_cluster
from quorate_operations.doctor.config_checks import check_settings
from quorate_operations.doctor.host_checks import (
    check_clock,
    check_descriptors,
    check_disks,
    check_files,
    check_folders,
    check_ports,
)
from quorate_operations.doctor.model import (
    NOT_APPLICABLE,
    SKIPPED,
    Finding,
    Level,
    Target,
    load_target,
    problem,
    run_in_thread,
    skipped,
    warning,
)
from quorate_operations.doctor.office_checks import office_findings
from quorate_operations.doctor.sealed_checks import check_sealed
from quorate_operations.doctor.web_checks import check_web_servers

__all__ = ["CHECKS", "DoctorReport", "Finding", "Level", "check_server", "run_checks"]

TIMEOUT_S = 8.0
Checks = Mapping[str, Callable[[Target], Iterator[Finding]]]
CHECKS: Checks = {
    "cluster": check_cluster,
    "sealed": check_sealed,
    "backups": check_backups,
    "files": check_files,
    "nodes": check_folders,
    "settings": check_settings,
    "certificates": check_certificates,
    "pages": check_web_servers,
    "ports": check_ports,
    "disks": check_disks,
    "limits": check_descriptors,
    "clock": check_clock,
}
_PRIORITY = (
    # The overall effect comes first, then root causes that explain many other findings.
    "no-answer",
    "no-majority",
    "dns-dead-server",
    "disk-slow",
    "certificate-revoked",
    "certificate-expired",
    "ca-differs",
)


@dataclass(frozen=True, slots=True)
class DoctorReport:
    """All findings, the worst first, and the names of the checks that found nothing wrong."""

    findings: tuple[Finding, ...]
    fine: tuple[str, ...]
    unchecked: tuple[Finding, ...] = ()
    """The skipped and inapplicable checks: `where` is the subject, `what` the reason."""

    @property
    def ok(self) -> bool:
        """Whether no problem was found. There may be warnings."""
        return all(finding.level != Level.PROBLEM for finding in self.findings)


def _rank(finding: Finding) -> tuple[Level, int]:
    priority = _PRIORITY.index(finding.code) if finding.code in _PRIORITY else len(_PRIORITY)
    return finding.level, priority


def with_folder_report(report: DoctorReport, folder: Path, addition: FolderReport) -> DoctorReport:
    """Return a report that also has the findings about an officer's folder."""
    findings = list(office_findings(folder, addition))
    unchecked: list[Finding] = []
    if addition.unchecked:
        unchecked.append(skipped("store against the roll", addition.unchecked))
    is_fine = not findings and not unchecked
    return DoctorReport(
        findings=tuple(sorted([*report.findings, *findings], key=_rank)),
        fine=(*report.fine, "store") if is_fine else report.fine,
        unchecked=(*report.unchecked, *unchecked),
    )


def with_recovery_check(report: DoctorReport) -> DoctorReport:
    """Return a server's report with the check of its recovery file. Run it as the desk's owner."""
    try:
        finding = server_checks.unsaved_recovery_file()
    except LocalError as error:
        return replace(report, unchecked=(*report.unchecked, skipped("recovery file", str(error))))
    if finding is None:
        return report
    findings = tuple(sorted([*report.findings, finding], key=_rank))
    fine = tuple(name for name in report.fine if name != "backups")
    return replace(report, findings=findings, fine=fine)


def run_checks(folder: Path) -> DoctorReport:
    """Check a cluster's or a node's folder and its running processes, within TIMEOUT_S.

    Raises LocalError if the folder is neither.
    """
    deadline = time.monotonic() + TIMEOUT_S
    return _run(load_target(folder), CHECKS, deadline)


def check_server() -> DoctorReport:
    """Like `run_checks`, for the packaged server that this machine is."""
    deadline = time.monotonic() + TIMEOUT_S
    checks = dict(CHECKS)
    checks["pages"] = server_checks.check_sites
    checks["certificates"] = server_checks.check_all_certificates
    checks["dns"] = server_checks.check_dns
    checks["updates"] = server_checks.check_updates
    del checks["settings"]  # it compares several nodes' folders
    report = _run(server_checks.load_server(), checks, deadline)
    findings = tuple(server_checks.with_server_advice(finding) for finding in report.findings)
    return replace(report, findings=findings)


def _run(target: Target, checks: Checks, deadline: float) -> DoctorReport:
    """Run the checks concurrently under one deadline, since a disk or DNS may never answer."""
    futures: dict[str, Future[list[Finding]]] = {}
    for name, check in checks.items():
        # A check is a generator, so all its work happens in the thread that lists it.
        futures[name] = run_in_thread(partial(list[Finding], check(target)))

    findings: dict[tuple[str, str], Finding] = {}
    fine: list[str] = []
    unchecked: list[Finding] = []
    for name, future in futures.items():
        results = _wait_for(name, future, deadline)
        is_skipped = False
        for finding in results:
            if finding.code in (SKIPPED, NOT_APPLICABLE):
                unchecked.append(finding)
                is_skipped = is_skipped or finding.where == name
            else:  # two checks may find the same, such as a revoked certificate
                findings.setdefault((finding.code, finding.where), finding)
        if not is_skipped and all(finding.level == Level.FACT for finding in results):
            fine.append(name)
    return DoctorReport(tuple(sorted(findings.values(), key=_rank)), tuple(fine), tuple(unchecked))


def _wait_for(name: str, future: Future[list[Finding]], deadline: float) -> list[Finding]:
    """Return a check's findings, or one that says why it could not finish."""
    try:
        return future.result(max(0.0, deadline - time.monotonic()))
    except TimeoutError:
        what = f"the check of the {name} did not finish within {TIMEOUT_S:.0f} s"
        return [warning("unfinished", name, what, "check whether a disk or the network hangs")]
    except OSError as error:
        what = f"{error.filename or 'something'} can't be read: {error.strerror}"
        return [problem("unreadable", name, what, "run the doctor as its owner, or as root")]
