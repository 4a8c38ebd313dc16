"""`quorate doctor`: diagnose a cluster or a node, and an officer's folder."""

import os
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import asdict, replace
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.options.common import (
    CLUSTER_VARIABLE,
    DEFAULT_FOLDER,
    JsonOption,
    file_argument,
    file_option,
    folder_of,
    outer_settings,
)
from quorate_cli.options.on_server import as_owner_of, is_servers_desk, uses_server
from quorate_cli.output import console
from quorate_client import Client, LocalError, QuorateError
from quorate_office.checks.on_demand import Checkup, check_folder, is_officers_folder
from quorate_operations import packaged
from quorate_operations.doctor import (
    DoctorReport,
    Finding,
    Level,
    check_server,
    run_checks,
    with_checkup,
)
from quorate_operations.doctor.model import SKIPPED
from quorate_operations.doctor.office_checks import describe_lacking

_INDENT = " " * 9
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
    given = directory or outer.cluster
    folder = folder_of(given or Path(os.environ.get(CLUSTER_VARIABLE) or DEFAULT_FOLDER))
    if officers is not None and not is_officers_folder(officers):
        raise LocalError(f"{officers}: has neither a store nor letters.csv")
    nearby = (Path(), folder.resolve().parent)
    officers = officers or next(filter(is_officers_folder, nearby), None)
    is_other = directory is not None or (officers is not None and not is_servers_desk(officers))
    if on_server := not is_other and uses_server(outer):
        folder = packaged.path(packaged.OPERATOR)
        officers = next(filter(is_officers_folder, [packaged.path(packaged.DESK)]), None)
    if officers is None and repair:
        raise LocalError("there is no officer's folder to repair here; name it with --folder")
    is_alone = officers is not None and folder == DEFAULT_FOLDER and not folder.exists()
    if on_server:
        report = check_server()
    else:
        report = DoctorReport((), ()) if is_alone else run_checks(folder)
    if officers is not None:
        is_servers = is_servers_desk(officers)  # its owner may be unable to read another profile
        cluster = packaged.path(packaged.REGISTRAR) if is_servers else folder
        settings = outer if outer.endpoints else replace(outer, cluster=cluster)
        connect = replace(settings, timeout=outer.timeout or _TIMEOUT_S).client
        with as_owner_of(officers, outer) if is_servers else nullcontext():
            found = _check(officers, connect, repair=repair, yes=yes)
        report = with_checkup(report, officers, found)
    if as_json:
        console.print_json(_document(folder, report))
    else:
        _show_report(report, verbose=verbose)
    if not report.ok:
        raise typer.Exit(QuorateError.exit_code)


def _check(folder: Path, connect: Callable[[], Client], *, repair: bool, yes: bool) -> Checkup:
    found = check_folder(folder, connect, repair=repair)
    if not (repair and found.without_code and (yes or prompts.in_terminal())):
        return found
    try:
        for text in () if yes else (*found.losses, describe_lacking(found)):
            console.print_note(text)
        prompts.confirm("Give them new codes? Those that they have stop working.", yes=yes)
    except typer.Abort:
        return found
    after = check_folder(folder, connect, new_codes_for=found.consent)
    return replace(after, repaired=found.repaired)


def _show_report(report: DoctorReport, *, verbose: bool) -> None:
    for finding in report.findings:
        if verbose or finding.level != Level.FACT:
            _show(finding)
    if report.fine:
        console.print_line(f"fine: {', '.join(report.fine)}")
    for each in report.unchecked:
        console.print_line(f"{each.code.replace('-', ' ')}: {each.where}: {each.what}")
    console.print_line(_summary(report))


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
