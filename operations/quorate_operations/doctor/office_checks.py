"""The checkup of an officer's folder, as findings of the doctor."""

from collections.abc import Iterator
from pathlib import Path

from quorate_office.checks.on_demand import Checkup
from quorate_operations.doctor.model import Finding, command, note, problem, warning

_MAX_NAMED = 5


def describe_lacking(found: Checkup) -> str:
    """Name the members whose valid code the folder lacks."""
    names = [each.display_name for each in found.without_code[:_MAX_NAMED]]
    names += ["..."] * (len(found.without_code) > _MAX_NAMED)
    return f"members whose valid code is not here: {len(found.without_code):,} ({', '.join(names)})"


def office_findings(folder: Path, found: Checkup) -> Iterator[Finding]:
    """Yield what is wrong, and what was repaired."""
    repair = command("doctor", "--repair", *(() if folder == Path() else ("--folder", folder)))
    where = folder.resolve()
    yield from (problem(_code(text), where, text, repair) for text in found.repairable)
    yield from (problem(_code(text), where, text) for text in found.problems)
    yield from (warning(_code(text), where, text) for text in found.losses)
    if found.without_code:
        todo = f"unless another officer has their codes, make new ones: {repair} --yes"
        yield warning("without-code", where, describe_lacking(found), todo)
    yield from (note("repaired", where, f"repaired: {text}") for text in found.repaired)
    if found.new_codes:
        todo = "check their addresses, and send them invitations or letters"
        yield note("new-codes", where, f"members with a new code: {found.new_codes:,}", todo)
    yield from (note(_code(text), where, text) for text in found.notes)


def _code(text: str) -> str:
    return getattr(text, "code", "") or "unreadable"
