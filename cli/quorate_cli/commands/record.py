"""`quorate record` and `audit`: download, witness and audit the record of a sealed election.

`python -m quorate_record audit` gives the same report without the rest of Quorate.
"""

import time
from pathlib import Path
from typing import Annotated

import typer
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli.commands.election.restored import restore_note
from quorate_cli.commands.trustee.workdir import KEY_SUFFIX, WordsOption, Workdir
from quorate_cli.commands.vote_sealed import find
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
from quorate_client.keys import load_private_keys
from quorate_client.sync import download_record
from quorate_proto.signing.encoding import from_base64
from quorate_record.audit import report as audit_report
from quorate_record.audit.audit import audit
from quorate_record.audit.audit import witness as seen
from quorate_record.audit.report import verdict
from quorate_record.audit.roll import MAX_LIST_BYTES
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.evidence import MAX_BYTES as MAX_EVIDENCE_BYTES
from quorate_record.formats import archive
from quorate_record.formats.archive import MAX_BYTES as MAX_RECORD_BYTES
from quorate_record.formats.archive import SUFFIX
from quorate_record.formats.definition import HASH_BYTES, parse_fingerprint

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

    Example: quorate record fetch board
    """
    if key is not None:
        settings.readers.extend(_signing_keys(key, words_from))
    election = _sealed(settings, name, fingerprint)
    path = target or file_named_after(election.definition, SUFFIX)
    with download_progress(shown=not settings.json) as progress, settings.client() as client:
        size = client.fetch_record(election.definition.e, path, progress=progress)
        alike = client.compare_record(election.definition.e, path)
    nodes = len(election.definition.nodes)
    most = alike >= election.definition.majority
    document = {
        "alike": alike,
        "most": most,
        "file": str(path),
        "bytes": size,
        "e": election.fingerprint,
        "stage": election.stage.name,
    }
    if note := restore_note(election):
        console.print_note(f"note: {name}: {note}")
    judge = command_line("quorate", "audit", str(path))
    console.print_result(
        document,
        f"fetched: {path} ({size:,} bytes), the same at {alike} of {nodes} nodes",
        *(
            []
            if most
            else ["That is not a majority. Trustees must not open this copy; fetch it again."]
        ),
        "to audit it, with the fingerprint from a voter's letter:",
        f"  {judge} --fingerprint FINGERPRINT",
        as_json=settings.json,
    )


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
    keys = list(filter(None, load_private_keys(key)))
    settings.readers.extend(keys)
    election = _sealed(settings, name, fingerprint)
    e = election.definition.e
    named = {each.key for each in election.definition.auditors}
    own = next((k for k in keys if k.public_key().public_bytes_raw() in named), keys[0])
    with settings.client() as client:
        with download_progress(shown=not settings.json) as progress:
            content = download_record(client, e, progress)
        report, record = audit(archive.read(content), e=e)
        if record is None or not report.is_good:
            raise LocalError(f"you should not sign for this record. {verdict(report)}")
        try:
            attestation = seen(record, own, time.time_ns() // 1000)
        except ValueError as error:
            raise LocalError(str(error)) from None
        client.put_note("seen", attestation)
    message = f"signed: you have seen the record at this stage: {report.reached}"
    console.print_result({"e": election.fingerprint, **attestation}, message, as_json=settings.json)


def _signing_keys(file: Path, words_from: Path | None) -> list[Ed25519PrivateKey]:
    """Return the keys in a trustee's or an auditor's file."""
    if file.suffix == KEY_SUFFIX:
        return [Workdir.find(file).unlock(words_from).signing]
    return list(filter(None, load_private_keys(file)))


def _sealed(settings: Settings, name: str, fingerprint: str | None) -> SealedElection:
    election = find(settings, name, fingerprint)
    if election is None:
        raise NotFound(f"{name}: there is no sealed election of that name; {HINT}")
    if election.is_deleted:
        raise Deleted("The nodes no longer have its record: an audit needs a saved copy")
    return election


def _hash_or_none(value: str | None) -> str | None:
    if value is not None:
        try:
            known = len(from_base64(value)) == HASH_BYTES
        except ValueError:
            known = False
        if not known:
            raise typer.BadParameter("must be 43 characters, as `ca` in an election's definition")
    return value


FilesArgument = Annotated[
    list[Path],
    file_argument(
        "FILE",
        "The record, from `quorate record fetch`. If you give several copies, they must agree.",
    ),
]
CaOption = Annotated[
    str | None,
    typer.Option(
        "--ca",
        metavar="HASH",
        callback=_hash_or_none,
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
    proves it, and lists what a record cannot show.

    Exits with 0 if this is the election you named and nothing is wrong, otherwise with 1.

    Example: quorate audit board.qrecord --fingerprint UY75-BWHO-EULZ-E24J-TLXP-MWDF-QP4V-ALKM
    """
    with electorate_progress("ballots", shown=not as_json) as step:
        report = run_audit(
            AuditRequest(
                records=_contents(files, MAX_RECORD_BYTES),
                e=b"" if fingerprint is None else parse_fingerprint(fingerprint),
                ca=b"" if ca is None else from_base64(ca),
                letters=_contents(roll, MAX_LIST_BYTES),
                evidence=_contents(evidence, MAX_EVIDENCE_BYTES),
                receipts=_contents(receipt, MAX_EVIDENCE_BYTES),
            ),
            step,
        )
    now_us = time.time_ns() // 1000
    if as_json:
        console.print_json(audit_report.as_json(report, now_us))
    else:
        console.print_line(*audit_report.as_text(report, now_us).splitlines())
    if status := audit_report.exit_status(report):
        raise typer.Exit(status)


def _contents(files: list[Path] | None, limit: int) -> dict[str, bytes]:
    """Return the files' contents by name. Raises LocalError."""
    named = {str(file): file for file in files or ()}
    if len(named) < len(files or ()):
        raise LocalError("a file is named twice")
    return {name: read_file_or_pipe(file, limit) for name, file in named.items()}
