"""`quorate record` and `audit`: download, witness and audit the record of a sealed election.

`python -m quorate_record audit` gives the same report without the rest of Quorate.
"""

from pathlib import Path
from typing import Annotated

import typer
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli.commands.election.restored import restore_note
from quorate_cli.commands.trustee.workdir import KEY_SUFFIX, WordsOption, Workdir, now_us
from quorate_cli.commands.verify import find_parts, own_fingerprint
from quorate_cli.commands.vote_sealed import find_election
from quorate_cli.options.access import HINT
from quorate_cli.options.common import (
    FingerprintOption,
    JsonOption,
    KeyOption,
    NameArgument,
    Settings,
    file_argument,
    file_option,
    with_settings,
)
from quorate_cli.output import console
from quorate_cli.output.ballots import file_named_after
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import Deleted
from quorate_cli.output.progress import download_progress, electorate_progress
from quorate_client import LocalError, NotFound, SealedElection
from quorate_client.files.io import read_file_or_pipe
from quorate_client.files.output import PART_LIST, write_output
from quorate_client.keys import load_private_keys
from quorate_client.sealed.files import read_record
from quorate_client.sync import download_record
from quorate_common.files.writing import is_stream
from quorate_proto.signing.encoding import from_base64
from quorate_record.audit import report as audit_report
from quorate_record.audit.audit import audit
from quorate_record.audit.audit import witness as sign_as_witness
from quorate_record.audit.report import verdict
from quorate_record.audit.roll import MAX_LIST_BYTES
from quorate_record.audit_request import AuditRequest, audit_files
from quorate_record.evidence import MAX_BYTES as MAX_EVIDENCE_BYTES
from quorate_record.formats import archive, part_list
from quorate_record.formats.archive import MAX_BYTES as MAX_RECORD_BYTES
from quorate_record.formats.archive import SUFFIX
from quorate_record.formats.definition import HASH_BYTES, format_fingerprint, parse_fingerprint

app = typer.Typer(help="Download or witness the record of a sealed election.")


@app.command()
@with_settings
def fetch(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: NameArgument,
    *,
    target: Annotated[
        Path | None,
        file_option(
            "-o --output",
            f"Save the record in this file, replacing an older one. Default: NAME{SUFFIX}.",
        ),
    ] = None,
    fingerprint: FingerprintOption = None,
    full: Annotated[
        bool,
        typer.Option(
            "--full",
            help="Include the opened votes even where a share is rare, for an auditor's recount. "
            "This needs an officer's certificate.",
        ),
    ] = False,
    key: Annotated[
        Path | None,
        file_option(
            "--key",
            f"If it is for members only: your key as a trustee ({KEY_SUFFIX}) or an auditor.",
        ),
    ] = None,
    words_from: WordsOption = None,
) -> None:
    """Download a sealed election's record as one file.

    The record is the same on every node, and grows until the election is final. It needs no login,
    unless the election is for members only: then give --read-with or --key.

    Where few voters have the same share, you get the members' copy. It has hashes in place of the
    opened votes, so it checks a ballot, but allows no recount.

    An election by district has a record for each ballot. A list of their fingerprints is saved
    beside them, with which the audit checks them against the fingerprint in the invitations.

    Example: quorate record fetch board
    """
    if key is not None:
        settings.readers.extend(_signing_keys(key, words_from))
    fingerprints, parts = find_parts(settings, name, fingerprint)
    is_whole_set = name not in fingerprints
    if is_whole_set and target is not None:
        raise typer.BadParameter("each ballot has its own record; leave out --output")
    documents = dict[str, dict[str, object]]()
    lines = list[str]()
    paths = list[Path]()
    for part_name, part_fingerprint in fingerprints.items():
        election = _require_sealed_election(settings, part_name, part_fingerprint)
        path = target or file_named_after(election.definition.title, SUFFIX)
        if path in paths:  # long names are cut
            path = path.with_stem(f"{path.stem}-{len(paths) + 1}")
        paths.append(path)
        documents[part_name], fetched = _download(settings, part_name, election, path, full=full)
        lines += fetched

    document = documents.get(name, {})
    printed = "FINGERPRINT"
    list_owner = target or file_named_after(name, SUFFIX)
    if parts is not None and not is_stream(list_owner):
        printed = format_fingerprint(parts.hash)
        list_path = list_owner.with_suffix(part_list.SUFFIX)
        write_output(list_path, parts.written, PART_LIST)
        lines.append(f"saved: {list_path}, the list of fingerprints; keep it beside each record")
        if is_whole_set:
            listed = [documents[part_name] | {"election": part_name} for part_name in documents]
            document = {"e": printed, "parts": listed}
        document["part_list"] = str(list_path)
    lines.append("to audit it, with the fingerprint from a voter's letter:")
    for path in paths:
        lines.append(f"  {command_line('quorate', 'audit', str(path), '--fingerprint', printed)}")
    console.print_result(document, *lines, as_json=settings.json)


def _download(
    settings: Settings, name: str, election: SealedElection, path: Path, *, full: bool
) -> tuple[dict[str, object], list[str]]:
    """Save a record, and return the report for programs and for people."""
    with download_progress(shown=not settings.json) as progress, settings.client() as client:
        size = client.fetch_record(election.definition.e, path, full=full, progress=progress)
        agreeing_nodes = client.compare_record(election.definition.e, path, full=full)
    is_members_copy = archive.is_members_copy(read_record(path))
    is_majority = agreeing_nodes >= election.definition.majority
    document: dict[str, object] = {
        "alike": agreeing_nodes,
        "most": is_majority,
        "file": str(path),
        "bytes": size,
        "e": election.fingerprint,
        "full": not is_members_copy,
        "stage": election.stage.name,
    }
    if note := restore_note(election):
        console.print_note(f"note: {name}: {note}")
    nodes = len(election.definition.nodes)
    lines = [f"fetched: {path} ({size:,} bytes), the same at {agreeing_nodes} of {nodes} nodes"]
    if is_members_copy:
        lines.append("This is the members' copy. A recount needs the full record: --full.")
    if not is_majority:
        lines.append("That is not a majority. Trustees must not open this copy; fetch it again.")
    return document, lines


@app.command()
@with_settings
def witness(
    settings: Settings, name: NameArgument, key: KeyOption, *, fingerprint: FingerprintOption = None
) -> None:
    """Sign that you have seen the published lists, as a named auditor.

    Do this when the list of ballots is published, and again before the last trustee opens them.
    Trustees wait for it so that voters have time to check. The whole record is audited before you
    sign.

    Example: quorate record witness board --key aude.pem
    """
    keys = _load_keys(key)
    settings.readers.extend(keys)
    fingerprint = own_fingerprint(settings, name, fingerprint)
    election = _require_sealed_election(settings, name, fingerprint)
    election_hash = election.definition.e
    auditor_key = _choose_auditor_key(keys, election)
    with settings.client() as client:
        with download_progress(shown=not settings.json) as progress:
            content = download_record(client, election_hash, progress)
        report, record = audit(archive.read(content), e=election_hash)
        if record is None or not report.is_good:
            raise LocalError(f"you should not sign for this record. {verdict(report)}")
        try:
            attestation = sign_as_witness(record, auditor_key, now_us())
        except ValueError as error:
            raise LocalError(str(error)) from None
        client.put_note("seen", attestation)
    message = f"signed: you have seen the record at this stage: {report.reached}"
    console.print_result({"e": election.fingerprint, **attestation}, message, as_json=settings.json)


def _signing_keys(file: Path, words_from: Path | None) -> list[Ed25519PrivateKey]:
    """Return the keys in a trustee's or an auditor's file."""
    if file.suffix == KEY_SUFFIX:
        return [Workdir.find(file).unlock(words_from).signing]
    return _load_keys(file)


def _load_keys(file: Path) -> list[Ed25519PrivateKey]:
    """Return the keys in a key file: one, or two if it also has a ballot key."""
    return [key for key in load_private_keys(file) if key is not None]


def _choose_auditor_key(
    keys: list[Ed25519PrivateKey], election: SealedElection
) -> Ed25519PrivateKey:
    """Return the key that the election names as an auditor's, or else the first."""
    auditor_keys = {auditor.key for auditor in election.definition.auditors}
    for key in keys:
        if key.public_key().public_bytes_raw() in auditor_keys:
            return key
    return keys[0]


def _require_sealed_election(
    settings: Settings, name: str, fingerprint: str | None
) -> SealedElection:
    """Return a sealed election that still has its record. Raises NotFound or Deleted."""
    election = find_election(settings, name, fingerprint)
    if election is None:
        raise NotFound(f"{name}: there is no sealed election of that name; {HINT}")
    if election.is_deleted:
        raise Deleted("The nodes no longer have its record: an audit needs a saved copy")
    return election


def _check_ca_hash(value: str | None) -> str | None:
    if value is not None:
        try:
            is_valid = len(from_base64(value)) == HASH_BYTES
        except ValueError:
            is_valid = False
        if not is_valid:
            raise typer.BadParameter("must be 43 characters, as `ca` in an election's definition")
    return value


FilesArgument = Annotated[
    list[Path],
    file_argument(
        "FILE",
        "The record, from `quorate record fetch`, or that of each ballot of an election by "
        "district. If you give several copies, they must agree.",
    ),
]
CaOption = Annotated[
    str | None,
    typer.Option(
        "--ca",
        metavar="HASH",
        callback=_check_ca_hash,
        help="Hash of the cluster's CA key, if you have no fingerprint. This proves less.",
    ),
]
RollOption = Annotated[
    list[Path] | None,
    file_option(
        "--roll", "The registrar's list of voters, to compare with the record's. Repeatable.", "CSV"
    ),
]
EvidenceOption = Annotated[
    list[Path] | None,
    file_option("--evidence", "Evidence from `quorate complain` to check. Repeatable."),
]
ReceiptOption = Annotated[
    list[Path] | None,
    file_option("--receipt", "Receipt of a ballot that must be in the record. Repeatable."),
]


def audit_record(  # noqa: PLR0913 - one argument per option
    files: FilesArgument,
    *,
    fingerprint: FingerprintOption = None,
    ca: CaOption = None,
    roll: RollOption = None,
    evidence: EvidenceOption = None,
    receipt: ReceiptOption = None,
    as_json: JsonOption = False,
) -> None:
    """Check the record of a sealed election. Needs no cluster.

    Checks every signature, ballot and vote. The report names who is at fault where a signature
    proves it, and lists what a record cannot show. A members' copy lacks the votes, so its result
    is not recounted.

    Exits with 0 if this is the election you named and nothing is wrong, otherwise with 1.

    Example: quorate audit board.qrecord --fingerprint UY75-BWHO-EULZ-E24J-TLXP-MWDF-QP4V-ALKM
    """
    request = AuditRequest(
        records=_read_files(files, MAX_RECORD_BYTES),
        e=b"" if fingerprint is None else parse_fingerprint(fingerprint),
        ca=b"" if ca is None else from_base64(ca),
        letters=_read_files(roll, MAX_LIST_BYTES),
        evidence=_read_files(evidence, MAX_EVIDENCE_BYTES),
        receipts=_read_files(receipt, MAX_EVIDENCE_BYTES),
    )
    try:
        with electorate_progress("ballots", shown=not as_json) as step:
            reports = audit_files(request, step)
    except ValueError as error:
        raise typer.BadParameter(str(error)) from None
    if as_json:
        console.print_json(audit_report.all_as_json(reports, now_us()))
    else:
        console.print_line(*audit_report.all_as_text(reports, now_us()).splitlines())
    if status := max(map(audit_report.exit_status, reports)):
        raise typer.Exit(status)


def _read_files(files: list[Path] | None, limit: int) -> dict[str, bytes]:
    """Return the files' contents by name. Raises LocalError."""
    files = files or []
    by_name = {str(file): file for file in files}
    if len(by_name) < len(files):
        raise LocalError("a file is named twice")
    return {name: read_file_or_pipe(file, limit) for name, file in by_name.items()}
