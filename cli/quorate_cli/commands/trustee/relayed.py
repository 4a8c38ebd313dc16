"""`quorate trustee next`: fetch a trustee's files by their link, and run the step that is due.

The relay is a mailbox for the files that trustees and officers would otherwise pass by hand. This
command saves them as `relay.*` in the current folder, and runs the same command on them that the
trustee would. A view is the relay's content for this trustee at one moment.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Annotated, NamedTuple

import typer

from quorate_cli.commands.trustee import keys
from quorate_cli.commands.trustee import open as opening
from quorate_cli.commands.trustee.workdir import (
    KEY_SUFFIX,
    LINK_FILE,
    Refused,
    WordsOption,
    Workdir,
    parse_file,
    read_audited_record,
    stored_link,
    use_signing_log,
)
from quorate_cli.options import prompts
from quorate_cli.options.common import JsonOption, file_option, name_option
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_client import LocalError
from quorate_client.files import output
from quorate_client.files.io import read_file
from quorate_client.files.output import write_output
from quorate_client.sealed.files import read_record
from quorate_office.relay.trustee import RelayLink, RelayView
from quorate_record import evidence
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.trustees.files import (
    MAX_BYTES,
    Accepted,
    AllAccepted,
    LossNotice,
    PublicKeys,
    RecoveryShares,
)
from quorate_record.trustees.relay import is_help_for
from quorate_record.trustees.session import DEFINITION, accepted_definition

DRAFT = Path("relay.draft.json")
DEFINITION_FILE = Path("relay.definition.json")
ACCEPTS = Path("relay.accepts.json")
RECORD = Path("relay.qrecord")
_SETUP_ENDINGS = (".keys.json", ".accept.json", ".checked.json")
_RECOVERY_ENDINGS = (".takes.json", ".help.json", ".here.json")

Step = Callable[[], None] | str
"""A command to run, or the reason why there is none."""


class _Options(NamedTuple):
    """The options that are passed on to the step's command."""

    words_from: Path | None
    yes: bool
    as_json: bool


def next_(  # noqa: PLR0913 - one argument per option
    *,
    link_from: Annotated[
        Path | None,
        file_option("--link-from", "Read your link from this file, or from standard input with -."),
    ] = None,
    lost: Annotated[
        bool, typer.Option("--lost", help="Tell the others that your key and its paper are lost.")
    ] = False,
    owner: Annotated[
        str | None, name_option("--stand-in-for", "NAME", "Offer to open for this trustee.")
    ] = None,
    have_key: Annotated[
        bool, typer.Option("--have-key", help="Tell the others that your key is not lost.")
    ] = False,
    sync_only: Annotated[
        bool, typer.Option("--sync-only", help="Only fetch and send files. Needs no key.")
    ] = False,
    words_from: WordsOption = None,
    yes: YesOption = False,
    as_json: JsonOption = False,
) -> None:
    """Do your next step, with the link from your mail.

    Use an empty folder for each election, and run this whenever a mail says that it is your turn.
    It fetches the files, runs the command that is due, and sends the result. Safe to repeat.

    Example: quorate trustee next
    """
    actions = [lost, owner is not None, have_key, sync_only]
    if actions.count(True) > 1:
        raise typer.BadParameter("give only one of --lost, --stand-in-for, --have-key, --sync-only")
    options = _Options(words_from, yes, as_json)
    link, view = _connect(link_from)
    _fetch(link, view)
    sent = _send_missing(link, view)
    if sent:
        view = link.view()
        _fetch(link, view)
    if (owner is not None or have_key) and not view.is_announced:
        raise Refused("the election is not announced yet")
    step: Step
    if sync_only:
        names = ", ".join(map(str, _files_here("relay.*")))
        step = f"the files are up to date: {names}"
    elif lost:
        step = _report_loss(link, view, yes=yes)
    elif owner is not None:
        step = partial(
            opening.stand_in, RECORD, owner=owner, words_from=words_from, as_json=as_json
        )
    elif have_key:
        step = _have_key_step(link, view, options)
    else:
        if _loss_notice(view) is not None:
            console.print_note("note: you have reported your key as lost; if not, add --have-key")
        step = _due_step(view, options)

    if isinstance(step, str):
        document = {"trustee": view.name, "sent": sent, "status": step}
        console.print_result(document, *(f"sent: {name}" for name in sent), step, as_json=as_json)
    else:
        step()
        _send_missing(link, link.view())  # fails if the step's file has not arrived


def _connect(link_from: Path | None) -> tuple[RelayLink, RelayView]:
    """Return the link and its files. A link is stored once it has worked."""
    if link_from is not None:
        typed = prompts.read_line(link_from, "your link")
    elif link := stored_link(Path()):
        return link, link.view()
    elif prompts.in_terminal():
        typed = prompts.ask_secret("The link in your mail (hidden): ")
    else:
        raise typer.BadParameter("cannot ask for your link without a terminal; use --link-from")

    link = RelayLink.parse(typed)
    view = link.view()
    if _has_key_here():
        key = Workdir.find(None).file
        if key.election_id != view.draft.election_id or key.trustee.name != view.name:
            raise LocalError("the key in this folder is not for this link; use an empty folder")
    write_output(Path(LINK_FILE), f"{typed.strip()}\n".encode(), output.TRUSTEE_LINK)
    return link, view


def _files_here(pattern: str) -> list[Path]:
    return sorted(Path().glob(pattern))


def _has_key_here() -> bool:
    return bool(_files_here(f"*{KEY_SUFFIX}"))


def _fetch(link: RelayLink, view: RelayView) -> None:
    """Write the files that the trustee's commands read."""
    write_output(DRAFT, view.draft.written, output.EXCHANGED)
    if view.definition is not None:
        write_output(DEFINITION_FILE, view.definition.written, output.EXCHANGED)
        accepts = _all_accepted(view, view.definition)
        if accepts is not None:
            write_output(ACCEPTS, accepts.written, output.EXCHANGED)
    if view.is_announced:
        write_output(RECORD, link.record(), output.RECORD)


def _send_missing(link: RelayLink, view: RelayView) -> list[str]:
    """Send the trustee's files that the relay or the fetched record lacks. Return their names."""
    if view.closed:
        return []
    unsent = {}
    for path in _outgoing_files(view):
        content = read_file(path, limit=MAX_BYTES)
        if content not in view.files:
            unsent[path] = content
    if view.is_announced and RECORD.exists():
        recorded_layers = _layers(RECORD)
        for path in _files_here("*.qopening"):
            if not _layers(path) <= recorded_layers:
                unsent[path] = read_record(path)
    for content in unsent.values():
        link.send(content)
    return list(map(str, unsent))


def _outgoing_files(view: RelayView) -> list[Path]:
    """Return the small files in this folder that belong on the relay at the election's stage."""
    endings = _RECOVERY_ENDINGS if view.is_announced else _SETUP_ENDINGS
    paths = []
    for ending in endings:
        paths += _files_here(f"*{ending}")
    if view.is_announced:
        paths += [path for path in _local_evidence() if _is_deposit_evidence(path)]
    return paths


def _local_evidence() -> list[Path]:
    """Return the evidence that the trustee has written, or was given and put into the folder."""
    return _files_here("*evidence.json")


def _is_deposit_evidence(path: Path) -> bool:
    """Return whether evidence is about false key shares.

    No other kind is relayed, because a voter's evidence can show their vote.
    """
    return isinstance(parse_file(path, evidence.read), evidence.DepositEvidence)


def _layers(path: Path) -> set[int]:
    """Return the numbers of the opened layers in a record, or in a trustee's output file."""
    try:
        return {layer for layer, _ in archive.layers_in(archive.read(read_record(path)))}
    except ValueError as error:
        raise LocalError(f"{path}: {error}") from None


def _all_accepted(view: RelayView, definition: Definition) -> AllAccepted | None:
    """Return all trustees' acceptances: assembled from their own files, or else the officer's."""
    by_trustee = {file.accept.trustee: file.accept for file in view.parsed(Accepted.read)}
    numbers = range(1, len(definition.trustees) + 1)
    if set(by_trustee) == set(numbers):
        return AllAccepted(definition.e, tuple(by_trustee[number] for number in numbers))
    return next(iter(view.parsed(AllAccepted.read)), None)


def _report_loss(link: RelayLink, view: RelayView, *, yes: bool) -> str:
    if view.definition is None or not view.is_announced:
        raise Refused("the election is not announced yet: ask the officer to start again")
    confirm("Are your key and the 53 characters on your paper both lost?", yes=yes)
    link.send(LossNotice(view.definition.e, view.number).written)
    return "sent: the others are told when the ballots are opened. Phone them, and the officer."


def _loss_notice(view: RelayView) -> LossNotice | None:
    """Return the trustee's report of a lost key, unless it was taken back."""
    for notice in view.parsed(LossNotice.read):
        if notice.trustee == view.number and not notice.found:
            return notice
    return None


def _have_key_step(link: RelayLink, view: RelayView, options: _Options) -> Step:
    """Take back the report of a lost key, and object if the loss is declared already."""
    notice = _loss_notice(view)
    if notice is not None:
        with use_signing_log(Workdir.find(None)) as signing_log:
            audited_record = read_audited_record(accepted_definition(signing_log), RECORD)
        link.send(replace(notice, found=True).written)
        if not audited_record.history.active_losses(view.number):
            return "sent: the others are told that you have your key. Phone them, and the officer."
    return partial(opening.have_key, RECORD, words_from=options.words_from, as_json=options.as_json)


def _due_step(view: RelayView, options: _Options) -> Step:
    """Return the trustee's next step, by what the relay has and the signing log records."""
    if not _has_key_here():
        return _step_without_key(view, options)
    with use_signing_log(Workdir.find(None)) as signing_log:
        accepted = accepted_definition(signing_log) if signing_log.get(DEFINITION) else None
        has_checked = "checked" in signing_log.keys
    if view.definition is None:
        return _waiting_for("the other trustees' keys and the officer")
    if accepted is None:
        return partial(keys.accept, DEFINITION_FILE, **options._asdict())
    if view.is_announced:
        return _opening_step(view, accepted, options)
    if not has_checked and _all_accepted(view, view.definition) is not None:
        return partial(keys.check, ACCEPTS, words_from=options.words_from, as_json=options.as_json)
    return _waiting_for("the other trustees and the officer")


def _step_without_key(view: RelayView, options: _Options) -> Step:
    """Return the step that makes a key. Raises LocalError if the trustee has made one elsewhere."""
    has_sent_keys = any(file.trustee.name == view.name for file in view.parsed(PublicKeys.read))
    if view.closed:
        return "the election is over, and your key is no longer here"
    if has_sent_keys or view.definition is not None:
        raise LocalError(
            "your key is not in this folder. Go to its folder, or restore it: "
            f"quorate trustee new {DRAFT} --paper. If the paper is lost too, add --lost"
        )
    return partial(keys.new, DRAFT, view.name, as_json=options.as_json)


def _opening_step(view: RelayView, definition: Definition, options: _Options) -> Step:
    """Return the next step in an announced election. `definition` is the accepted one."""
    audited_record = read_audited_record(definition, RECORD)
    turn = audited_record.turn
    if audited_record.is_over:
        return partial(keys.destroy, RECORD, yes=options.yes, as_json=options.as_json)
    if turn == 0:
        return _waiting_for("the end of voting")
    if turn > len(definition.trustees):
        return _waiting_for("the result to be final")
    if view.number >= turn and audited_record.loss(view.number) is not None:
        return "your key is declared lost. If it is not, object: quorate trustee next --have-key"

    relayed_evidence = [evidence.write(item) for item in view.parsed(evidence.read)]
    evidence_files = _save("evidence", relayed_evidence) + _local_evidence()
    arguments = {"evidence_files": evidence_files, **options._asdict()}
    open_layer = partial(opening.open_, [RECORD], **arguments)
    loss = audited_record.loss(turn)
    if loss is None:
        return open_layer if turn == view.number else _waiting_for(audited_record.name(turn))

    # The key whose turn it is was declared lost, and trustee number `loss.by` stands in.
    shares = [
        file for file in view.parsed(RecoveryShares.read) if is_help_for(definition, loss, file)
    ]
    needed = definition.helpers - 1  # the stand-in has one share already
    has_enough_shares = len(shares) >= needed
    if loss.by == view.number:
        # With a waiting period, run the step even without the shares: that starts the wait.
        if has_enough_shares or definition.wait_last_s:
            share_files = _save("share", [file.written for file in shares[:needed]])
            return partial(open_layer, shares=share_files)
        return _waiting_for("the other trustees' shares")
    has_given_share = any(file.signed.by == view.number for file in shares)
    if has_enough_shares or has_given_share:
        return _waiting_for(audited_record.name(loss.by))
    return partial(opening.give_share, RECORD, **arguments)


def _save(kind: str, contents: list[bytes]) -> list[Path]:
    """Write files from the relay as `relay.KIND-1.json` and so on, and return their paths."""
    paths = []
    for number, content in enumerate(contents, 1):
        path = Path(f"relay.{kind}-{number}.json")
        write_output(path, content, output.EXCHANGED)
        paths.append(path)
    return paths


def _waiting_for(cause: str) -> str:
    return f"nothing to do now: waiting for {cause}"
