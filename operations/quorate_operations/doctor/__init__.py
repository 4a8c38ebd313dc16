"""`quorate doctor`: read-only diagnosis of a cluster or a node, with advice.

To add a check, write a function that takes a `Target` and yields findings, and list it in CHECKS. A
check that omits something must yield `skipped` or `not_applicable`: no finding means "fine".
"""

import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from quorate_office.checks.on_demand import Checkup
from quorate_operations.doctor import server_checks
from quorate_operations.doctor.backup_checks import check_backups
from quorate_operations.doctor.cluster_checks import check_cluster, check_sealed, check_web_servers
from quorate_operations.doctor.config_checks import check_certificates, check_settings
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


def with_checkup(report: DoctorReport, folder: Path, found: Checkup) -> DoctorReport:
    """Add the checkup of an officer's folder to a report."""
    findings = list(office_findings(folder, found))
    unchecked = [skipped("store against the roll", found.unchecked)] if found.unchecked else []
    return DoctorReport(
        tuple(sorted([*report.findings, *findings], key=_rank)),
        report.fine if findings or unchecked else (*report.fine, "store"),
        (*report.unchecked, *unchecked),
    )


def run_checks(folder: Path) -> DoctorReport:
    """Check a cluster's or a node's folder and its running processes, within TIMEOUT_S.

    Raises LocalError if the folder is neither.
    """
    end = time.monotonic() + TIMEOUT_S
    return _run(load_target(folder), CHECKS, end)


def check_server() -> DoctorReport:
    """Like `run_checks`, for the packaged server that this machine is."""
    end = time.monotonic() + TIMEOUT_S
    checks = {**CHECKS, "pages": server_checks.check_sites}
    checks["certificates"] = server_checks.check_all_certificates
    del checks["settings"]  # it compares several nodes' folders
    report = _run(server_checks.load_server(), checks, end)
    found = (replace(it, todo=server_checks.ADVICE.get(it.code, it.todo)) for it in report.findings)
    return replace(report, findings=tuple(found))


def _run(target: Target, checks: Checks, end: float) -> DoctorReport:
    # Run the checks concurrently under one deadline: a disk or DNS may never answer.
    futures = {
        name: run_in_thread(partial(list[Finding], check(target))) for name, check in checks.items()
    }
    findings: dict[tuple[str, str], Finding] = {}
    fine: list[str] = []
    unchecked: list[Finding] = []
    for name, future in futures.items():
        try:
            found = future.result(max(0.0, end - time.monotonic()))
        except TimeoutError:
            what = f"the check of the {name} did not finish within {TIMEOUT_S:.0f} s"
            found = [warning("unfinished", name, what, "check whether a disk or the network hangs")]
        except OSError as error:
            what = f"{error.filename or 'something'} can't be read: {error.strerror}"
            found = [problem("unreadable", name, what, "run the doctor as its owner, or as root")]
        left_out = [each for each in found if each.code in (SKIPPED, NOT_APPLICABLE)]
        unchecked += left_out
        for each in found:
            if each not in left_out:
                findings.setdefault((each.code, each.where), each)
        is_complete = all(each.where != name for each in left_out)
        if is_complete and all(each.level == Level.FACT for each in found):
            fine.append(name)
    return DoctorReport(tuple(sorted(findings.values(), key=_rank)), tuple(fine), tuple(unchecked))
