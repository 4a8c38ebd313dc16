"""Turns the report about an officer's folder into findings of the doctor."""

from collections.abc import Iterator
from pathlib import Path

from quorate_office.checks.on_demand import FolderReport
from quorate_operations.doctor.model import Finding, command, note, problem, warning

_MAX_NAMED = 5


def describe_lacking(report: FolderReport) -> str:
    """Return how many members' valid codes the folder lacks, with the first few names."""
    members = report.without_code
    names = [member.display_name for member in members[:_MAX_NAMED]]
    if len(members) > _MAX_NAMED:
        names.append("...")
    return f"members whose valid code is not here: {len(members):,} ({', '.join(names)})"


def office_findings(folder: Path, report: FolderReport) -> Iterator[Finding]:
    """Yield a finding for everything that is wrong in the folder, or was repaired."""
    folder_option = () if folder == Path() else ("--folder", folder)
    repair = command("doctor", "--repair", *folder_option)
    where = folder.resolve()
    for text in report.repairable:
        yield problem(_code_of(text), where, text, repair)
    for text in report.problems:
        yield problem(_code_of(text), where, text)
    for text in report.losses:
        yield warning(_code_of(text), where, text)
    if report.without_code:
        todo = f"unless another officer has their codes, make new ones: {repair} --yes"
        yield warning("without-code", where, describe_lacking(report), todo)
    for text in report.repaired:
        yield note("repaired", where, f"repaired: {text}")
    if report.new_codes:
        todo = "check their addresses, and send them invitations or letters"
        yield note("new-codes", where, f"members with a new code: {report.new_codes:,}", todo)
    for text in report.notes:
        yield note(_code_of(text), where, text)


def _code_of(text: str) -> str:
    """Return the code of a `Message`. A plain text has none, and counts as "unreadable"."""
    return getattr(text, "code", "") or "unreadable"
