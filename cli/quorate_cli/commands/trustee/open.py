"""Opening ballots: `quorate trustee open`, and the commands for a lost key."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Annotated, NamedTuple

import typer

from quorate_cli.commands.trustee.workdir import (
    KeyOption,
    RecordArgument,
    WordsOption,
    Workdir,
    audited,
    now_us,
    progress_bar,
    read,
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
from quorate_client.files.io import write_file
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
    known: EvidenceOption = None,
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
        checked = audited(trustee.definition(), *records)
        evidence_files = [read(file, evidence.read) for file in known or ()]
        context = DecryptionContext(trustee, checked, now_us(), evidence_files)
        done = _already_opened(workdir, context)
        if done is None:
            layer_key = _opening_key(workdir, context, shares or ())
            typed = None if paper is None else parse_fingerprint(paper)
            for note in _notes(checked):
                console.print_note(note, "")
            _confirm(begin(context, layer_key.layer, typed, first=never_opened), yes=yes)
            done = _open(workdir, context, layer_key)
        for file in shares or ():
            file.unlink(missing_ok=True)  # keep nothing of another trustee's key
    document: dict[str, object] = {
        "opening": str(done.path),
        "layer": done.layer,
        "began": format_fingerprint(checked.steps[done.layer - 1]),
    }
    if checked.corrections is not None:
        document["corrections"] = checked.corrections.as_json()
    if checked.paper is not None:
        document["paper"] = checked.paper.as_json()
    console.print_result(
        document | _numbers(done.accounts),
        *_summary_lines(done.accounts),
        workdir.deliver(
            done.path, f"Give {done.path} to the officer, or to anybody: it is no secret."
        ),
        as_json=as_json,
    )


def _notes(checked: AuditedRecord) -> Iterator[str]:
    """Yield what officers have done that a trustee should know before opening."""
    yield from (str(each) for each in (checked.corrections, checked.paper) if each is not None)
    if checked.paper is not None and checked.paper.warning:
        yield f"warning: {checked.paper.warning} Ask the officer before you open."


class _OpenedLayer(NamedTuple):
    """A layer that the trustee has opened, and its output file."""

    path: Path
    layer: int
    accounts: Sequence[Opening]


def _already_opened(workdir: Workdir, context: DecryptionContext) -> _OpenedLayer | None:
    """Return the result of an earlier run, which has deleted any key shares."""
    layer = context.audited.turn
    path = _path(workdir, context, layer)
    try:
        files = archive.read(read_bytes(path, archive.MAX_BYTES, regular_only=True))
    except (OSError, ValueError):
        return None  # missing or damaged: open the layer again
    if not is_opened(context, layer, files):
        return None
    return _OpenedLayer(path, layer, _accounts(context, layer, files))


def _open(workdir: Workdir, context: DecryptionContext, layer_key: LayerKey) -> _OpenedLayer:
    checked = context.audited
    layer = layer_key.layer
    count = sum(len(checked.layer_input(layer, weight)) for weight in checked.record.weights())
    with progress_bar("Opening the ballots", count) as progress:
        files = open_ballots(context, layer_key, progress)
    path = _path(workdir, context, layer)
    write_file(path, b"".join(archive.write(checked.record.definition.e, files)))
    return _OpenedLayer(path, layer, _accounts(context, layer, files))


def _path(workdir: Workdir, context: DecryptionContext, layer: int) -> Path:
    whose = "" if layer == context.session.number else f"-for-{layer}"
    return workdir.beside(f"{whose}.qopening")


def _accounts(
    context: DecryptionContext, layer: int, files: Mapping[str, bytes]
) -> Sequence[Opening]:
    weights = context.audited.record.weights()
    return [Opening.read(files[account_name(layer, weight)]) for weight in weights]


def _confirm(step: bytes, *, yes: bool) -> None:
    """Make the trustee write down which ballots they open."""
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
    checked = context.audited
    loss = checked.loss(checked.turn)
    if not shares and (loss is None or loss.by != trustee.number):
        require_ready(context, trustee.number)
        return LayerKey(trustee.number, trustee.keys.opening)
    try:
        return recover_key(context, [read(file, RecoveryShares.read) for file in shares])
    except DepositError as error:
        path = workdir.write_output(".evidence.json", evidence.write(error.evidence))
        console.print_note(workdir.deliver(path, f"{path} is the evidence: give it to the officer"))
        raise


def _numbers(accounts: Sequence[Opening]) -> dict[str, int]:
    return {
        "taken": sum(each.taken for each in accounts),
        "unopened": sum(len(each.unopened) for each in accounts),
        "copies": sum(each.surplus for each in accounts),
    }


def _summary_lines(accounts: Sequence[Opening]) -> Iterator[str]:
    numbers = _numbers(accounts)
    yield f"opened: {numbers['taken']:,} ballots"
    yield from (
        f"  {words}  {numbers[what]:,}" for what, words in _ANOMALIES.items() if numbers[what]
    )


_ANOMALIES = {"unopened": "did not open", "copies": "copies left out"}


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
        made = key_recovery.offer_takeover(
            trustee, audited(definition, record), names.index(owner) + 1
        )
        path = workdir.write_output(".takes.json", made.written)
    console.print_result(
        {"takes": str(path)},
        workdir.deliver(path, f"Give {path} to the officer, who declares the loss with it."),
        as_json=as_json,
    )


def give_share(  # noqa: PLR0913 - one argument per option
    record: RecordArgument,
    *,
    known: EvidenceOption = None,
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
        checked = audited(trustee.definition(), record)
        context = DecryptionContext(
            trustee, checked, now_us(), [read(file, evidence.read) for file in known or ()]
        )
        loss = key_recovery.current_loss(checked)
        owner = checked.name(loss.layer)
        by = checked.name(loss.by)
        confirm(f"Has {owner} told you personally that their key is lost?", yes=yes)
        path = workdir.write_output(".help.json", key_recovery.release_shares(context).written)
    console.print_result(
        {"help": str(path), "owner": owner, "to": by},
        workdir.deliver(path, f"Give {path} to {by}: nobody else can read it."),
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
        made = key_recovery.object_to_loss(trustee, audited(trustee.definition(), record))
        path = workdir.write_output(".here.json", made.written)
    console.print_result(
        {"here": str(path)},
        workdir.deliver(path, f"Hand in {path} at once: any officer or voter can do it."),
        as_json=as_json,
    )
