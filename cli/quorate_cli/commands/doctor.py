"""`quorate doctor`: diagnose a cluster or a node, and an officer's folder."""

import os
from contextlib import nullcontext
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.options.common import (
    DEFAULT_FOLDER,
    JsonOption,
    Settings,
    file_argument,
    file_option,
    folder_of,
    outer_settings,
)
from quorate_cli.options.on_server import as_owner_of, is_servers_desk, uses_server
from quorate_cli.options.root import CLUSTER_VARIABLE
from quorate_cli.output import console
from quorate_client import LocalError, QuorateError
from quorate_office.checks.on_demand import FolderReport, check_folder
from quorate_office.roll.credentials import is_officers_folder
from quorate_operations import packaged
from quorate_operations.doctor import (
    DoctorReport,
    Finding,
    Level,
    check_server,
    run_checks,
    with_folder_report,
    with_recovery_check,
)
from quorate_operations.doctor.model import SKIPPED
from quorate_operations.doctor.office_checks import describe_lacking

_LEVEL_WIDTH = 9  # of the column that says "problem" or "warning"
_TIMEOUT_S = 5.0


def doctor(  # noqa: PLR0913 - one for each option
    ctx: typer.Context,
    directory: Annotated[
        Path | None,
        file_argument(
            "DIR",
            "The cluster's folder, or a node's folder on its machine. Default: "
            f"${CLUSTER_VARIABLE} or ./cluster, or with sudo this server.",
        ),
    ] = None,
    *,
    officers: Annotated[
        Path | None,
        file_option(
            "--folder",
            "The folder with your files, or the desk's. Default: this one, or else the one that "
            "has the cluster's folder.",
            "DIR",
        ),
    ] = None,
    repair: Annotated[
        bool, typer.Option("--repair", help="Repair that folder. It asks before making new codes.")
    ] = False,
    yes: prompts.YesOption = False,
    verbose: Annotated[
        bool, typer.Option("--verbose", "-v", help="Also show the details of checks that passed.")
    ] = False,
    as_json: JsonOption = False,
) -> None:
    """Find problems in a cluster or node, and suggest fixes.

    Checks files, settings, certificates, ports, data, disks, file descriptors and clocks, and
    queries any running nodes and web servers. That takes under ten seconds. It also checks an
    officer's store, and compares it with the roll. It lists what it could not check, and changes
    nothing without --repair.

    Exits with 0 if there are no problems (warnings are allowed), 1 if there are, and 6 if there is
    nothing to check.

    Example: quorate doctor cluster
    """
    outer = outer_settings(ctx)
    subjects = _choose_subjects(directory, officers, outer)
    if repair and subjects.officers is None:
        raise LocalError("there is no officer's folder to repair here; name it with --folder")
    report = _check_cluster(subjects)
    if subjects.officers is not None:
        folder_report = _check_officers_folder(
            subjects.officers, subjects.cluster, outer, repair=repair, yes=yes
        )
        report = with_folder_report(report, subjects.officers, folder_report)
        if subjects.is_server:
            with as_owner_of(subjects.officers, outer):
                report = with_recovery_check(report)
    if as_json:
        console.print_json(_as_json(subjects.cluster, report))
    else:
        _show_report(report, verbose=verbose)
    if not report.ok:
        raise typer.Exit(QuorateError.exit_code)


@dataclass(frozen=True, slots=True)
class _Subjects:
    """The folders that the doctor checks. `is_server`: they are those of a packaged server."""

    cluster: Path
    officers: Path | None
    is_server: bool


def _choose_subjects(directory: Path | None, officers: Path | None, outer: Settings) -> _Subjects:
    """Fill in the folders that the command line does not name. Raises LocalError."""
    default = Path(os.environ.get(CLUSTER_VARIABLE) or DEFAULT_FOLDER)
    cluster = folder_of(directory or outer.cluster or default)
    if officers is None:
        officers = _first_officers_folder(Path(), cluster.resolve().parent)
    elif not is_officers_folder(officers):
        raise LocalError(f"{officers}: has neither a store nor letters.csv")

    has_other_office = officers is not None and not is_servers_desk(officers)
    if directory is None and not has_other_office and uses_server(outer):
        desk = _first_officers_folder(packaged.path(packaged.DESK))
        return _Subjects(packaged.path(packaged.OPERATOR), desk, is_server=True)
    return _Subjects(cluster, officers, is_server=False)


def _first_officers_folder(*candidates: Path) -> Path | None:
    return next((folder for folder in candidates if is_officers_folder(folder)), None)


def _check_cluster(subjects: _Subjects) -> DoctorReport:
    if subjects.is_server:
        return check_server()
    has_no_cluster = subjects.cluster == DEFAULT_FOLDER and not subjects.cluster.exists()
    if has_no_cluster and subjects.officers is not None:  # that folder is enough to check
        return DoctorReport(findings=(), fine=())
    return run_checks(subjects.cluster)


def _check_officers_folder(
    folder: Path, cluster: Path, outer: Settings, *, repair: bool, yes: bool
) -> FolderReport:
    is_on_server = is_servers_desk(folder)
    if is_on_server:  # the check runs as the desk's owner, who may read no other profile
        cluster = packaged.path(packaged.REGISTRAR)
    settings = outer if outer.endpoints else replace(outer, cluster=cluster)
    connect = replace(settings, timeout=outer.timeout or _TIMEOUT_S).client
    with as_owner_of(folder, outer) if is_on_server else nullcontext():
        report = check_folder(folder, connect, repair=repair)
        if repair and report.without_code and _confirm_new_codes(report, yes=yes):
            after_new_codes = check_folder(folder, connect, new_codes_for=report.consent)
            return replace(after_new_codes, repaired=report.repaired)
        return report


def _confirm_new_codes(report: FolderReport, *, yes: bool) -> bool:
    if yes:
        return True
    if not prompts.in_terminal():
        return False
    for text in (*report.losses, describe_lacking(report)):
        console.print_note(text)
    try:
        return prompts.agrees("Give them new codes? Those that they have stop working.")
    except typer.Abort:  # the report of the repair is still shown
        return False


def _show_report(report: DoctorReport, *, verbose: bool) -> None:
    for finding in report.findings:
        if verbose or finding.level != Level.FACT:
            _show_finding(finding)
    if report.fine:
        console.print_line(f"fine: {', '.join(report.fine)}")
    for omission in report.unchecked:
        console.print_line(f"{omission.code.replace('-', ' ')}: {omission.where}: {omission.what}")
    console.print_line(_summarize(report))


def _show_finding(finding: Finding) -> None:
    level = finding.level.name.lower().ljust(_LEVEL_WIDTH)
    console.print_line(f"{level}{finding.where}: {finding.what}")
    if finding.todo:
        console.print_line(" " * _LEVEL_WIDTH + finding.todo)


def _summarize(report: DoctorReport) -> str:
    """Return the last line, such as "1 problem and 2 warnings"."""
    levels = [finding.level for finding in report.findings]
    counts: list[str] = []
    for level in (Level.PROBLEM, Level.WARNING):
        if count := levels.count(level):
            plural = "" if count == 1 else "s"
            counts.append(f"{count} {level.name.lower()}{plural}")
    if counts:
        return " and ".join(counts)
    if any(omission.code == SKIPPED for omission in report.unchecked):
        return "nothing is wrong in what was checked"
    return "nothing is wrong"


def _as_json(folder: Path, report: DoctorReport) -> dict[str, object]:
    findings = [
        {**asdict(finding), "level": finding.level.name.lower()} for finding in report.findings
    ]
    unchecked = [
        {"subject": omission.where, "code": omission.code, "reason": omission.what}
        for omission in report.unchecked
    ]
    return {
        "folder": str(folder),
        "ok": report.ok,
        "findings": findings,
        "fine": report.fine,
        "unchecked": unchecked,
    }
