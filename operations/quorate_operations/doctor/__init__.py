"""`quorate doctor`: what is wrong with a cluster or a node, and what to do. It changes nothing.

To add a check, write a function of a `Patient` that yields findings, and give it a line in CHECKS.
"""

import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import TimeoutError as TooLate
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from quorate_operations.doctor.agreement import check_agreement
from quorate_operations.doctor.certificates import check_certificates, check_pages
from quorate_operations.doctor.cluster.members import check_cluster
from quorate_operations.doctor.files import check_files
from quorate_operations.doctor.findings import Finding, Level, problem, warning
from quorate_operations.doctor.machine import check_clock, check_descriptors, check_disks
from quorate_operations.doctor.patience import begun
from quorate_operations.doctor.patient import Patient, admit
from quorate_operations.doctor.ports import check_ports
from quorate_operations.doctor.programs import check_folders

__all__ = ["CHECKS", "Finding", "Level", "Report", "examine"]

LONGEST_S = 8.0
CHECKS: Mapping[str, Callable[[Patient], Iterator[Finding]]] = {
    "cluster": check_cluster,
    "files": check_files,
    "nodes": check_folders,
    "settings": check_agreement,
    "certificates": check_certificates,
    "pages": check_pages,
    "ports": check_ports,
    "disks": check_disks,
    "limits": check_descriptors,
    "clock": check_clock,
}
_FIRST = (
    # What it comes to; then what keeps nodes apart, which much else only follows from.
    "no-answer",
    "no-majority",
    "certificate-revoked",
    "certificate-expired",
    "ca-differs",
)


@dataclass(frozen=True, slots=True)
class Report:
    """All findings, the worst first, and which checks found nothing but facts, by their names."""

    findings: tuple[Finding, ...]
    fine: tuple[str, ...]

    @property
    def well(self) -> bool:
        """Whether there is no problem; there may be warnings."""
        return all(finding.level != Level.PROBLEM for finding in self.findings)


def _done(check: Callable[[Patient], Iterator[Finding]], patient: Patient) -> list[Finding]:
    return list(check(patient))


def _rank(finding: Finding) -> tuple[Level, int]:
    return finding.level, _FIRST.index(finding.code) if finding.code in _FIRST else len(_FIRST)


def examine(folder: Path) -> Report:
    """Look at a cluster's folder, or a node's, and at what runs of it.

    It takes eight seconds at most. Raises LocalError if there is nothing to look at.
    """
    end = time.monotonic() + LONGEST_S
    patient = admit(folder)
    # Side by side, and none is waited for longer: a disk or a name server may never answer.
    looks = {name: begun(partial(_done, check, patient)) for name, check in CHECKS.items()}
    findings: dict[tuple[str, str], Finding] = {}
    fine: list[str] = []
    for name, look in looks.items():
        try:
            found = look.result(max(0.0, end - time.monotonic()))
        except TooLate:
            what = f"the check of the {name} was not done after {LONGEST_S:.0f} s"
            found = [warning("unfinished", name, what, "see whether a disk or the network hangs")]
        except OSError as flaw:
            what = f"{flaw.filename or 'something'} can't be read: {flaw.strerror}"
            found = [problem("unreadable", name, what, "look as its owner does, or as root")]
        for each in found:
            findings.setdefault((each.code, each.where), each)
        if all(each.level == Level.FACT for each in found):
            fine.append(name)
    return Report(tuple(sorted(findings.values(), key=_rank)), tuple(fine))
