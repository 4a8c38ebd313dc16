"""`quorate verify`, `quorate complain` and `vote --check --number`: find a ballot in the record.

Rule 1. No node learns which ballot is checked: the whole record is fetched and read locally.
Rule 2. The voter's number comes from the letter, never from the ballot file. Only the letters of
        a set of elections have none: their voter has one in each part.
"""

from contextlib import suppress
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.vote_sealed import find_election
from quorate_cli.options.common import (
    Settings,
    file_argument,
    file_option,
    voter_number,
    with_settings,
)
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import IF_NOT_YOU, Deleted, Rejected
from quorate_cli.output.progress import download_progress
from quorate_client import Client, LocalError, NotFound
from quorate_client.files.output import write_output
from quorate_client.sealed.files import is_sealed_ballot, read_record, read_sealed_ballot
from quorate_client.sync import download_record
from quorate_record import evidence
from quorate_record.audit.audit import audit
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report, wrapped
from quorate_record.formats import archive
from quorate_record.formats.charter import Charter, is_signed_by_chair
from quorate_record.formats.definition import format_fingerprint, parse_fingerprint
from quorate_record.formats.part_list import PartList
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.verify import (
    BallotCheck,
    CheckState,
    check_abstention,
    check_ballot,
    complaint,
    describe_mark,
    mismatched_weight,
)
from quorate_record.voters.verify import verify as verify_ballot

_NEEDS_NUMBER = "give the voter number from your letter or your receipt with --number N"
NEEDS_SAVED_RECORD = "If you have a saved copy of its record, give that to `quorate verify`"

BallotArgument = Annotated[
    Path, file_argument("BALLOT", "Your ballot file, saved by `quorate vote` or the voting page.")
]
RecordArgument = Annotated[
    Path | None,
    file_argument("RECORD", "The record, from `quorate record fetch`. Default: download it now."),
]
NumberOption = Annotated[
    int | None,
    typer.Option(
        "--number",
        metavar="N",
        parser=voter_number,
        help="Your voter number, as on your letter. Required, unless one code opened several "
        "ballots.",
    ),
]


@with_settings
def verify(
    settings: Settings,
    ballot: BallotArgument,
    record: RecordArgument = None,
    *,
    number: NumberOption = None,
) -> None:
    """Check that your sealed ballot was counted.

    Looks for your ballot in the public list, in each trustee's list and in the count. Run it after
    the election ends, and again after the count. No node learns which ballot you check. The last
    lines of the output show your vote. If you wrote in a name, the first says whom it counts for.

    Exits with 0 if nothing is missing so far, otherwise with 1. Exits with 8 if the ballots were
    deleted: you then need a saved RECORD.

    If an election had several ballots for you, BALLOT can be its name. That checks each of them
    whose file `quorate vote` has saved in this folder.

    Example: quorate verify board.ballot --number 958-863-224-031
    """
    is_name = number is None and record is None and not ballot.exists()
    if is_name and (files := _files_of_set(settings, str(ballot))):
        with console.gathering_results() as documents:
            outcomes = [_verify_file(settings, file, None, None) for file in files]
        is_good = all(outcomes)
        document = {"election": str(ballot), "ballots": documents}
        summary = f"Ballots checked: {len(files)}. With something missing: {outcomes.count(False)}."
        console.print_result(document, "", summary, as_json=settings.json)
    else:
        is_good = _verify_file(settings, ballot, record, number)
    if not is_good:
        raise typer.Exit(1)


def _files_of_set(settings: Settings, name: str) -> list[Path]:
    """Return this folder's ballot files for the set of this name, or for this part of one."""
    files = list[Path]()
    for file in sorted(Path().glob("*.ballot")):
        if is_sealed_ballot(file):
            ballot_file = read_sealed_ballot(file)
            set_name = _set_of(settings, ballot_file)
            if set_name and name in {set_name, ballot_file.definition.title}:
                files.append(file)
    return files


def _set_of(settings: Settings, ballot_file: BallotFile) -> str:
    """Return the name of the set that a ballot is for. It is empty if the cluster knows none."""
    if not ballot_file.definition.codes:
        return ""
    settings.access.read_token = ballot_file.read_token
    with suppress(NotFound), settings.client() as client:
        election = client.get_election(ballot_file.definition.title)
        if election.sealed == ballot_file.definition.e:
            return election.part_of
    return ""


def _verify_file(settings: Settings, ballot: Path, record: Path | None, number: int | None) -> bool:
    """Print the checks of one ballot, and return whether nothing is missing."""
    if number is None and not is_sealed_ballot(ballot):
        raise typer.BadParameter(f"{ballot} is no sealed ballot's file; {_NEEDS_NUMBER}")
    ballot_file = read_sealed_ballot(ballot)
    if number is None:
        if record is not None or not _set_of(settings, ballot_file):
            raise typer.BadParameter(_NEEDS_NUMBER)
        number = ballot_file.number
    settings.access.read_token = ballot_file.read_token
    report, audited_record = load_audited_record(settings, ballot_file.definition.e, record)
    try:
        verification = verify_ballot(ballot_file, number, audited_record, report)
    except ValueError as error:
        raise LocalError(f"{ballot}: {error}") from error
    # The first check is that of the voter's key. The others look for the ballot itself.
    ballot_checks = verification.checks[1:]
    is_missing = any(check.state == CheckState.MISSING for check in ballot_checks)
    lines = list(verification.lines())
    if is_missing and not verification.never_accepted:
        files = [str(ballot)] if record is None else [str(ballot), str(record)]
        command = command_line(
            "quorate", "complain", *settings.flags(), *files, "-o", "evidence.json"
        )
        lines += ["", "A ballot that was cast must not be missing. For the evidence:", command]
    console.print_result(verification.as_json(), *lines, as_json=settings.json)
    return verification.is_good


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
    ballot_file = read_sealed_ballot(ballot)
    settings.access.read_token = ballot_file.read_token
    _, audited_record = load_audited_record(settings, ballot_file.definition.e, record)
    grievance = complaint(ballot_file, audited_record)
    document: dict[str, object] = {"evidence": None, "shows_vote_to": ""}
    if grievance is None:
        console.print_result(
            document, _no_evidence_reason(ballot_file, audited_record), as_json=settings.json
        )
        raise typer.Exit(1)
    write_output(evidence_file, evidence.write(grievance.evidence))
    secrecy_note = "It does not show your vote."
    if grievance.shown_to == "everybody":
        secrecy_note = "It shows your vote to anyone who reads it."
    elif grievance.shown_to:
        secrecy_note = (
            f"Only {grievance.shown_to} could read your vote from it (all of them together)."
        )
    document = {"evidence": str(evidence_file), "shows_vote_to": grievance.shown_to}
    console.print_result(document, f"written: {evidence_file}", secrecy_note, as_json=settings.json)


def find_parts(
    settings: Settings, name: str, fingerprint: str | None
) -> tuple[dict[str, str | None], PartList | None]:
    """Return the fingerprint that each election under a name must have, and their set's list.

    A single election is its own only part. A part may be named with its own fingerprint, or with
    the set's, which the invitations have.
    """
    with settings.query_client() as client:
        found = client.find_set(name)
        if found is None or not found.terms.is_sealed:
            return {name: fingerprint and _in_place_of_meetings(client, name, fingerprint)}, None
    parts = found.terms.part_list
    announced = {part.name for part in found.parts}
    fingerprints: dict[str, str | None] = {
        part.name: format_fingerprint(part.definition_hash)
        for part in found.terms.parts
        if part.name in announced and name in {found.name, part.name}
    }
    if not fingerprints:
        return {name: fingerprint}, None
    if fingerprint is None or parts.has_fingerprint(parse_fingerprint(fingerprint)):
        return fingerprints, parts
    if name == found.name:
        raise LocalError(f"{name} has another fingerprint; check what you typed")
    return {name: fingerprint}, parts


def _in_place_of_meetings(client: Client, name: str, fingerprint: str) -> str:
    """Return a vote's fingerprint for that of its meeting, and any other as it is."""
    with suppress(NotFound):
        definition = client.get_sealed_election(name).definition
        charter = Charter.of(definition)
        is_named = charter is not None and charter.hash.startswith(parse_fingerprint(fingerprint))
        if is_named and is_signed_by_chair(definition):
            return format_fingerprint(definition.e)
    return fingerprint


def own_fingerprint(settings: Settings, name: str, fingerprint: str | None) -> str | None:
    """Return the fingerprint that one election must have, given that of an invitation."""
    if fingerprint is None:
        return None
    fingerprints, _ = find_parts(settings, name, fingerprint)
    return fingerprints.get(name, fingerprint)


def check_number(
    settings: Settings, name: str | None, fingerprint: str | None, number: int
) -> None:
    """Check that no ballot was cast under the number of a voter who did not vote."""
    if name is None:
        raise typer.BadParameter("which election? quorate vote NAME --check --number N")
    election = find_election(settings, name, own_fingerprint(settings, name, fingerprint))
    if election is None:
        raise NotFound(f"{name}: no sealed election; for others, see `quorate election mine`")
    report, record = load_audited_record(settings, election.definition.e, None)
    try:
        check = check_abstention(record, number)
    except ValueError as error:
        raise typer.BadParameter(str(error)) from error
    if not election.is_identified:
        console.print_note(f"fingerprint  {election.fingerprint}: compare it with your letter")
    if not report.is_good:
        console.print_note(
            "the record has errors; see `quorate record fetch`, then `quorate audit`"
        )
    paper_mark = describe_mark(record, number)
    # The check is of an abstention, so it is "missing" if somebody has voted under the number.
    has_voted = check.state == CheckState.MISSING
    if check.state == CheckState.NOT_YET:
        if paper_mark:
            console.print_note(*wrapped(paper_mark))
        raise Rejected("ELECTION_OPEN", f"not known before the end: {report.reached}")

    lines = _abstention_lines(check, number, paper_mark)
    document = {
        "number": number,
        "on_paper": bool(paper_mark),
        "voted": has_voted,
        "state": check.state.value,
    }
    console.print_result(document, *lines, as_json=settings.json)
    if has_voted or not report.is_good:
        raise typer.Exit(1)


def _abstention_lines(check: BallotCheck, number: int, paper_mark: str) -> list[str]:
    if paper_mark:
        return wrapped(paper_mark)
    if check.state == CheckState.MISSING:
        return [
            f"there is a ballot of number {number}",
            *wrapped(f"That is normal if you voted. {IF_NOT_YOU}."),
        ]
    return [check.what]


def load_audited_record(
    settings: Settings, election_hash: bytes, file: Path | None
) -> tuple[Report, Record]:
    """Audit an election's record, from `file` or else from the cluster. Raises LocalError."""
    source = "the downloaded record" if file is None else str(file)
    try:
        content = _download(settings, election_hash) if file is None else read_record(file)
        report, record = audit(archive.read(content), e=election_hash)
    except ValueError as error:
        raise LocalError(f"{source}: no record: {error}") from error
    if record is None:
        raise LocalError(f"{source}: there is no definition in it that can be read")
    return report, record


def _download(settings: Settings, election_hash: bytes) -> bytes:
    with download_progress(shown=not settings.json) as progress, settings.client() as client:
        try:
            return download_record(client, election_hash, progress)
        except NotFound:
            if client.get_sealed_election("", e=election_hash).is_deleted:
                raise Deleted(NEEDS_SAVED_RECORD) from None
            raise


def _no_evidence_reason(ballot: BallotFile, record: Record) -> str:
    if record.board is None:
        return "no complaint yet: the list of ballots is published after the election ends"
    if mismatched_weight(ballot, record):
        return "no evidence: your ballot was sealed with the wrong weight; tell the officers"
    _key_check, *ballot_checks = check_ballot(ballot, ballot.number, record)
    if any(check.state == CheckState.MISSING for check in ballot_checks):
        return "no evidence: your ballot is missing, and has no receipt that a node has signed"
    return "nothing to complain about: your ballot is in every list published so far"
