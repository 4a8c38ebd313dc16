"""`quorate doctor`: diagnose a cluster or a node."""

import os
from dataclasses import asdict
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import (
    CLUSTER_VARIABLE,
    DEFAULT_FOLDER,
    JsonOption,
    file_argument,
    folder_of,
    outer_settings,
)
from quorate_cli.output import console
from quorate_client import QuorateError
from quorate_operations.doctor import DoctorReport, Finding, Level, run_checks
from quorate_operations.doctor.model import SKIPPED

_INDENT = " " * 9


def doctor(
    ctx: typer.Context,
    directory: Annotated[
        Path | None,
        file_argument(
            "DIR",
            "The cluster's folder, or a node's folder on its machine. Default: "
            f"${CLUSTER_VARIABLE} or ./cluster.",
        ),
    ] = None,
    *,
    verbose: Annotated[
        bool, typer.Option("--verbose", "-v", help="Also show the details of checks that passed.")
    ] = False,
    as_json: JsonOption = False,
) -> None:
    """Find problems in a cluster or node, and suggest fixes.

    Checks files, settings, certificates, ports, data, disks, file descriptors and clocks, and
    queries any running nodes and web servers. It lists what it could not check, changes nothing,
    and takes under ten seconds.

    Exits with 0 if there are no problems (warnings are allowed), 1 if there are, and 6 if there is
    nothing to check.

    Example: quorate doctor cluster
    """
    given = directory or outer_settings(ctx).cluster
    folder = folder_of(given or Path(os.environ.get(CLUSTER_VARIABLE) or DEFAULT_FOLDER))
    report = run_checks(folder)
    if as_json:
        console.print_json(_document(folder, report))
    else:
        for finding in report.findings:
            if verbose or finding.level != Level.FACT:
                _show(finding)
        if report.fine:
            console.print_line(f"fine: {', '.join(report.fine)}")
        for each in report.unchecked:
            console.print_line(f"{each.code.replace('-', ' ')}: {each.where}: {each.what}")
        console.print_line(_summary(report))
    if not report.ok:
        raise typer.Exit(QuorateError.exit_code)


def _show(finding: Finding) -> None:
    console.print_line(f"{finding.level.name.lower():<9}{finding.where}: {finding.what}")
    if finding.todo:
        console.print_line(f"{_INDENT}{finding.todo}")


def _summary(report: DoctorReport) -> str:
    counts = [
        f"{count} {level.name.lower()}{'' if count == 1 else 's'}"
        for level in (Level.PROBLEM, Level.WARNING)
        if (count := sum(finding.level == level for finding in report.findings))
    ]
    is_partial = any(each.code == SKIPPED for each in report.unchecked)
    return " and ".join(counts) or f"nothing is wrong{' in what was checked' if is_partial else ''}"


def _document(folder: Path, report: DoctorReport) -> dict[str, object]:
    findings = [
        {**asdict(finding), "level": finding.level.name.lower()} for finding in report.findings
    ]
    unchecked = [
        {"subject": each.where, "code": each.code, "reason": each.what} for each in report.unchecked
    ]
    return {
        "folder": str(folder),
        "ok": report.ok,
        "findings": findings,
        "fine": report.fine,
        "unchecked": unchecked,
    }
