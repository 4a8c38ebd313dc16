"""Opening ballots: `quorate trustee open`, and the commands for a lost key.

Trustee number N decrypts layer N of all ballots, and signs an account (an `Opening`) for each class
of weight. If a key is lost, another trustee stands in: the others give them their shares of that
key, from which they rebuild it. The owner can object during a waiting period.
"""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Annotated, NamedTuple

import typer

from quorate_cli.commands.trustee.workdir import (
    KeyOption,
    RecordArgument,
    WordsOption,
    Workdir,
    now_us,
    parse_file,
    progress_bar,
    read_audited_record,
    unlocked_key,
)
from quorate_cli.options.common import (
    JsonOption,
    check_fingerprint,
    file_argument,
    file_option,
    name_option,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_client.files.output import OPENING, write_output
from quorate_common.files.reading import read_bytes
from quorate_record import evidence
from quorate_record.formats import archive
from quorate_record.formats.archive import account_name
from quorate_record.formats.definition import format_fingerprint, parse_fingerprint
from quorate_record.formats.tally import Opening
from quorate_record.trustees import key_recovery
from quorate_record.trustees.decrypt import (
    AuditedRecord,
    DecryptionContext,
    LayerKey,
    begin,
    is_opened,
    open_ballots,
    require_ready,
)
from quorate_record.trustees.files import RecoveryShares
from quorate_record.trustees.key_recovery import DepositError, recover_key
from quorate_record.trustees.session import TrusteeSession

EvidenceOption = Annotated[
    list[Path] | None, file_option("--evidence", "Evidence that someone gave you. Repeatable.")
]


def open_(  # noqa: PLR0913 - one argument per option
    records: Annotated[
        list[Path],
        file_argument(
            "RECORD...",
            "The record, from `quorate record fetch`. If you give several copies, they must "
            "be identical.",
        ),
    ],
    *,
    shares: Annotated[
        list[Path] | None,
        file_option(
            "--share", "When you stand in: a NAME.help.json file from another trustee. Repeatable."
        ),
    ] = None,
    evidence_files: EvidenceOption = None,
    paper: Annotated[
        str | None,
        typer.Option(
            "--paper",
            metavar="TEXT",
            callback=check_fingerprint,
            help="On a second machine: the code you wrote down when you started opening on the "
            "first.",
        ),
    ] = None,
    never_opened: Annotated[
        bool,
        typer.Option(
            "--never-opened",
            help="On a second machine: confirm that the first machine opened nothing.",
        ),
    ] = False,
    key: KeyOption = None,
    words_from: WordsOption = None,
    yes: YesOption = False,
    as_json: JsonOption = False,
) -> None:
    """Open the ballots when it is your turn.

    If a waiting period has not ended, you are told when to try again. Safe to interrupt and repeat.

    Example: quorate trustee open board.qrecord
    """
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        audited_record = read_audited_record(trustee.definition(), *records)
        context = _decryption_context(trustee, audited_record, evidence_files)
        opened = _already_opened(workdir, context)
        if opened is None:
            layer_key = _opening_key(workdir, context, shares or ())
            code_on_paper = None if paper is None else parse_fingerprint(paper)
            for note in _officers_changes(audited_record):
                console.print_note(note, "")
            step = begin(context, layer_key.layer, code_on_paper, first=never_opened)
            _confirm_step_code(step, yes=yes)
            opened = _open_layer(workdir, context, layer_key)
        for file in shares or ():
            file.unlink(missing_ok=True)  # keep nothing of another trustee's key
    _print_opened(workdir, audited_record, opened, as_json=as_json)


def _decryption_context(
    trustee: TrusteeSession, audited_record: AuditedRecord, evidence_files: Sequence[Path] | None
) -> DecryptionContext:
    known_evidence = [parse_file(file, evidence.read) for file in evidence_files or ()]
    return DecryptionContext(trustee, audited_record, now_us(), known_evidence)


def _officers_changes(audited_record: AuditedRecord) -> Iterator[str]:
    """Yield the corrections and paper ballots that a trustee should know of before opening."""
    if audited_record.corrections is not None:
        yield str(audited_record.corrections)
    paper = audited_record.paper
    if paper is not None:
        yield str(paper)
        if paper.warning:
            yield f"warning: {paper.warning} Ask the officer before you open."


class _OpenedLayer(NamedTuple):
    """A layer that the trustee has opened, and its output file."""

    path: Path
    layer: int
    accounts: Sequence[Opening]


def _already_opened(workdir: Workdir, context: DecryptionContext) -> _OpenedLayer | None:
    """Return the output of an earlier run, if it is intact.

    A stand-in could not open the layer again, because that run has deleted the key shares.
    """
    layer = context.audited.turn
    path = _opening_path(workdir, context, layer)
    try:
        files = archive.read(read_bytes(path, archive.MAX_BYTES, regular_only=True))
    except (OSError, ValueError):
        return None  # missing or damaged: open the layer again
    if not is_opened(context, layer, files):
        return None
    return _OpenedLayer(path, layer, _read_accounts(context, layer, files))


def _open_layer(workdir: Workdir, context: DecryptionContext, layer_key: LayerKey) -> _OpenedLayer:
    """Decrypt a layer of all ballots, and write the output file."""
    audited_record = context.audited
    layer = layer_key.layer
    weights = audited_record.record.weights()
    count = sum(len(audited_record.layer_input(layer, weight)) for weight in weights)
    with progress_bar("Opening the ballots", count) as progress:
        files = open_ballots(context, layer_key, progress)
    path = _opening_path(workdir, context, layer)
    content = b"".join(archive.write(audited_record.record.definition.e, files))
    write_output(path, content, OPENING)
    return _OpenedLayer(path, layer, _read_accounts(context, layer, files))


def _opening_path(workdir: Workdir, context: DecryptionContext, layer: int) -> Path:
    """Return the output file for a layer: `ada.qopening`, or `ada-for-2.qopening` as a stand-in."""
    if layer == context.session.number:
        return workdir.beside(".qopening")
    return workdir.beside(f"-for-{layer}.qopening")


def _read_accounts(
    context: DecryptionContext, layer: int, files: Mapping[str, bytes]
) -> Sequence[Opening]:
    weights = context.audited.record.weights()
    return [Opening.read(files[account_name(layer, weight)]) for weight in weights]


def _confirm_step_code(step: bytes, *, yes: bool) -> None:
    """Make the trustee write down which ballots they open.

    A second copy of the key has its own signing log, so only the paper ties both to one input.
    """
    if not yes:
        console.print_note(
            "Write this code on your paper. It identifies the only ballots your key will open:"
        )
        console.print_note("", f"    {format_fingerprint(step)}", "")
        console.print_note(
            "If another copy of your key gave you a different code for this step, answer no and "
            "tell everybody."
        )
    confirm("Is it on your paper, as your only code for this step?", yes=yes)


def _opening_key(workdir: Workdir, context: DecryptionContext, shares: Sequence[Path]) -> LayerKey:
    """Return the trustee's own key, or a lost key rebuilt from shares.

    Writes evidence if the lost key's owner deposited false shares.
    """
    trustee = context.session
    audited_record = context.audited
    loss = audited_record.loss(audited_record.turn)
    is_standing_in = loss is not None and loss.by == trustee.number
    if not shares and not is_standing_in:
        require_ready(context, trustee.number)
        return LayerKey(trustee.number, trustee.keys.opening)
    try:
        return recover_key(context, [parse_file(file, RecoveryShares.read) for file in shares])
    except DepositError as error:
        path = workdir.write_output(".evidence.json", evidence.write(error.evidence))
        console.print_note(workdir.deliver(path, f"{path} is the evidence: give it to the officer"))
        raise


def _print_opened(
    workdir: Workdir, audited_record: AuditedRecord, opened: _OpenedLayer, *, as_json: bool
) -> None:
    """Send the output file if there is a relay, and report the numbers of ballots."""
    taken = sum(account.taken for account in opened.accounts)
    unopened = sum(len(account.unopened) for account in opened.accounts)
    copies = sum(account.surplus for account in opened.accounts)
    document: dict[str, object] = {
        "opening": str(opened.path),
        "layer": opened.layer,
        "began": format_fingerprint(audited_record.steps[opened.layer - 1]),
    }
    if audited_record.corrections is not None:
        document["corrections"] = audited_record.corrections.as_json()
    if audited_record.paper is not None:
        document["paper"] = audited_record.paper.as_json()
    document |= {"taken": taken, "unopened": unopened, "copies": copies}

    lines = [f"opened: {taken:,} ballots"]
    if unopened:
        lines.append(f"  did not open  {unopened:,}")
    if copies:
        lines.append(f"  copies left out  {copies:,}")
    by_hand = f"Give {opened.path} to the officer, or to anybody: it is no secret."
    lines.append(workdir.deliver(opened.path, by_hand))
    console.print_result(document, *lines, as_json=as_json)


def stand_in(
    record: RecordArgument,
    *,
    owner: Annotated[str, name_option("--for", "NAME", "The trustee who lost their key.")],
    key: KeyOption = None,
    words_from: WordsOption = None,
    as_json: JsonOption = False,
) -> None:
    """Offer to open the ballots for a trustee who lost their key.

    An officer uses your file to declare the key lost. A waiting period follows.

    Example: quorate trustee stand-in board.qrecord --for Bea
    """
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        definition = trustee.definition()
        names = [trustee.name for trustee in definition.trustees]
        if owner not in names:
            raise typer.BadParameter(f"the trustees are {', '.join(names)}", param_hint="--for")
        lost_layer = names.index(owner) + 1
        audited_record = read_audited_record(definition, record)
        offer = key_recovery.offer_takeover(trustee, audited_record, lost_layer)
        path = workdir.write_output(".takes.json", offer.written)
    console.print_result(
        {"takes": str(path)},
        workdir.deliver(path, f"Give {path} to the officer, who declares the loss with it."),
        as_json=as_json,
    )


def give_share(  # noqa: PLR0913 - one argument per option
    record: RecordArgument,
    *,
    evidence_files: EvidenceOption = None,
    key: KeyOption = None,
    words_from: WordsOption = None,
    yes: YesOption = False,
    as_json: JsonOption = False,
) -> None:
    """Give your share of a lost key to the trustee who stands in.

    First ask the key's owner in person or by phone: the claim that it is lost could be false.

    Example: quorate trustee give-share board.qrecord
    """
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        audited_record = read_audited_record(trustee.definition(), record)
        context = _decryption_context(trustee, audited_record, evidence_files)
        loss = key_recovery.current_loss(audited_record)
        owner = audited_record.name(loss.layer)
        substitute = audited_record.name(loss.by)
        confirm(f"Has {owner} told you personally that their key is lost?", yes=yes)
        shares = key_recovery.release_shares(context)
        path = workdir.write_output(".help.json", shares.written)
    console.print_result(
        {"help": str(path), "owner": owner, "to": substitute},
        workdir.deliver(path, f"Give {path} to {substitute}: nobody else can read it."),
        as_json=as_json,
    )


def have_key(
    record: RecordArgument,
    key: KeyOption = None,
    words_from: WordsOption = None,
    as_json: JsonOption = False,
) -> None:
    """Object if your key was wrongly declared lost.

    Once your statement is handed in, nobody may stand in for you.

    Example: quorate trustee have-key board.qrecord
    """
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        audited_record = read_audited_record(trustee.definition(), record)
        objection = key_recovery.object_to_loss(trustee, audited_record)
        path = workdir.write_output(".here.json", objection.written)
    console.print_result(
        {"here": str(path)},
        workdir.deliver(path, f"Hand in {path} at once: any officer or voter can do it."),
        as_json=as_json,
    )
