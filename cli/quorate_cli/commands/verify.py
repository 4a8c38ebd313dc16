"""`quorate verify`, `quorate complain` and `vote --check --number`: find a ballot in the record.

Rule 1. No node learns which ballot is checked: the whole record is fetched and read locally.
Rule 2. The voter's number comes from the letter, never from the ballot file.
"""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.vote_sealed import find
from quorate_cli.options.common import Settings, file_argument, file_option, with_settings
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import Deleted, Rejected
from quorate_cli.output.progress import download_progress
from quorate_client import LocalError, NotFound
from quorate_client.files.io import write_file
from quorate_client.sealed.files import read_record, read_sealed_ballot
from quorate_client.sync import download_record
from quorate_record import evidence
from quorate_record.audit.audit import audit
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report, wrapped
from quorate_record.formats import archive
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.verify import (
    CheckState,
    check_abstention,
    check_ballot,
    complaint,
    describe_mark,
    mismatched_weight,
    parse_voter_number,
)
from quorate_record.voters.verify import verify as verify_ballot


def voter_number(value: str) -> int:
    """Parse the value of `--number`."""
    try:
        return parse_voter_number(value)
    except ValueError as error:
        raise typer.BadParameter(str(error)) from None


NEEDS_SAVED_RECORD = "If you have a saved copy of its record, give that to `quorate verify`"

BallotArgument = Annotated[
    Path, file_argument("BALLOT", "Your ballot file, saved by `quorate vote` or the voting page.")
]
RecordArgument = Annotated[
    Path | None,
    file_argument("RECORD", "The record, from `quorate record fetch`. Default: download it now."),
]
NumberOption = Annotated[
    int,
    typer.Option(
        "--number", metavar="N", parser=voter_number, help="Your voter number, as on your letter."
    ),
]


@with_settings
def verify(
    settings: Settings,
    ballot: BallotArgument,
    record: RecordArgument = None,
    *,
    number: NumberOption,
) -> None:
    """Check that your sealed ballot was counted.

    Looks for your ballot in the public list, in each trustee's list and in the count. Run it after
    the election ends, and again after the count. No node learns which ballot you check. The last
    lines of the output show your vote.

    Exits with 0 if nothing is missing so far, otherwise with 1. Exits with 8 if the ballots were
    deleted: you then need a saved RECORD.

    Example: quorate verify board.ballot --number 958-863-224-031
    """
    kept = read_sealed_ballot(ballot)
    settings.access.read_token = kept.read_token
    report, parsed = audited(settings, kept.definition.e, record)
    try:
        found = verify_ballot(kept, number, parsed, report)
    except ValueError as error:
        raise LocalError(f"{ballot}: {error}") from error
    missing = any(check.state == CheckState.MISSING for check in found.checks[1:])
    lines = list(found.lines())
    if missing and not found.never_accepted:
        words = ["complain", *settings.flags(), str(ballot), *([str(record)] if record else [])]
        command = command_line("quorate", *words, "-o", "evidence.json")
        lines += ["", "A ballot that was cast must not be missing. For the evidence:", command]
    console.print_result(found.as_json(), *lines, as_json=settings.json)
    if not found.is_good:
        raise typer.Exit(1)


@with_settings
def complain(
    settings: Settings,
    ballot: BallotArgument,
    record: RecordArgument = None,
    *,
    evidence_file: Annotated[
        Path, file_option("-o --output", "Save the evidence in this new file.")
    ],
) -> None:
    """Save evidence that your sealed ballot was dropped.

    You are told whether the evidence reveals your vote, and to whom. Give it to an officer, auditor
    or trustee, or publish it. Anyone can check it with `quorate audit RECORD --evidence FILE`.

    If there is no evidence, it writes nothing and exits with 1.

    Example: quorate complain board.ballot -o dropped.json
    """
    kept = read_sealed_ballot(ballot)
    settings.access.read_token = kept.read_token
    _, parsed = audited(settings, kept.definition.e, record)
    found = complaint(kept, parsed)
    document: dict[str, object] = {"evidence": None, "shows_vote_to": ""}
    if found is None:
        console.print_result(document, _no_evidence_reason(kept, parsed), as_json=settings.json)
        raise typer.Exit(1)
    if evidence_file.exists():
        raise LocalError(f"{evidence_file}: exists; name another file")
    write_file(evidence_file, evidence.write(found.evidence))  # private: it may show the vote
    shown = "It does not show your vote."
    if found.shown_to == "everybody":
        shown = "It shows your vote to anyone who reads it."
    elif found.shown_to:
        shown = f"Only {found.shown_to} could read your vote from it (all of them together)."
    document = {"evidence": str(evidence_file), "shows_vote_to": found.shown_to}
    console.print_result(document, f"written: {evidence_file}", shown, as_json=settings.json)


def check_number(
    settings: Settings, name: str | None, fingerprint: str | None, number: int
) -> None:
    """Check that no ballot was cast under the number of a voter who did not vote."""
    if name is None:
        raise typer.BadParameter("which election? quorate vote NAME --check --number N")
    election = find(settings, name, fingerprint)
    if election is None:
        raise NotFound(f"{name}: no sealed election; for others, see `quorate election mine`")
    report, parsed = audited(settings, election.definition.e, None)
    try:
        check = check_abstention(parsed, number)
    except ValueError as error:
        raise typer.BadParameter(str(error)) from error
    if not election.is_identified:
        console.print_note(f"fingerprint  {election.fingerprint}: compare it with your letter")
    if not report.is_good:
        console.print_note(
            "the record has errors; see `quorate record fetch`, then `quorate audit`"
        )
    mark = describe_mark(parsed, number)
    document = {
        "number": number,
        "on_paper": bool(mark),
        "voted": check.state == CheckState.MISSING,
        "state": check.state.value,
    }
    if check.state == CheckState.NOT_YET:
        if mark:
            console.print_note(*wrapped(mark))
        raise Rejected("ELECTION_OPEN", f"not known before the end: {report.reached}")
    lines = wrapped(mark) or [check.what]
    if check.state == CheckState.MISSING and not mark:
        lines = [
            f"there is a ballot of number {number}",
            "If you cast none, somebody has your code or key: tell the registrar.",
        ]
    console.print_result(document, *lines, as_json=settings.json)
    if check.state == CheckState.MISSING or not report.is_good:
        raise typer.Exit(1)


def audited(settings: Settings, e: bytes, record: Path | None) -> tuple[Report, Record]:
    """Return the audit report and the parsed record of an election."""
    name = "the downloaded record" if record is None else str(record)
    try:
        report, parsed = audit(archive.read(_content(settings, e, record)), e=e)
    except ValueError as error:
        raise LocalError(f"{name}: no record: {error}") from error
    if parsed is None:
        raise LocalError(f"{name}: there is no definition in it that can be read")
    return report, parsed


def _content(settings: Settings, e: bytes, record: Path | None) -> bytes:
    """Read the record file, or download the record if there is none."""
    if record is not None:
        return read_record(record)
    with download_progress(shown=not settings.json) as progress, settings.client() as client:
        try:
            return download_record(client, e, progress)
        except NotFound:
            if client.get_sealed_election("", e=e).is_deleted:
                raise Deleted(NEEDS_SAVED_RECORD) from None
            raise


def _no_evidence_reason(ballot: BallotFile, parsed: Record) -> str:
    if parsed.board is None:
        return "no complaint yet: the list of ballots is published after the election ends"
    if mismatched_weight(ballot, parsed):
        return "no evidence: your ballot was sealed with the wrong weight; tell the officers"
    _, *found = check_ballot(ballot, ballot.number, parsed)
    if any(check.state == CheckState.MISSING for check in found):
        return "no evidence: your ballot is missing, and has no receipt that a node has signed"
    return "nothing to complain about: your ballot is in every list published so far"
