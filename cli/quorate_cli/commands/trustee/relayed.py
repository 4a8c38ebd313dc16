"""`quorate trustee next`: fetches a trustee's files by their link, and runs the due step."""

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
    audited,
    read,
    stored_link,
    use_signing_log,
)
from quorate_cli.options import prompts
from quorate_cli.options.common import JsonOption, file_option, name_option
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_client import LocalError
from quorate_client.files.io import read_file, write_file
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
    if sum((lost, owner is not None, have_key, sync_only)) > 1:
        raise typer.BadParameter("give only one of --lost, --stand-in-for, --have-key, --sync-only")
    link, view = _connect(link_from)
    _fetch(link, view)
    if sent := _send_missing(link, view):
        _fetch(link, view := link.view())
    if (owner is not None or have_key) and not view.is_announced:
        raise Refused("the election is not announced yet")
    step: Step
    if sync_only:
        step = f"the files are up to date: {', '.join(map(str, sorted(Path().glob('relay.*'))))}"
    elif lost:
        step = _report_loss(link, view, yes=yes)
    elif owner is not None:
        step = partial(
            opening.stand_in, RECORD, owner=owner, words_from=words_from, as_json=as_json
        )
    elif have_key:
        step = _have_key_step(link, view, _Options(words_from, yes, as_json))
    else:
        if _loss_notice(view) is not None:
            console.print_note("note: you have reported your key as lost; if not, add --have-key")
        step = _due_step(view, _Options(words_from, yes, as_json))
    if isinstance(step, str):
        document = {"trustee": view.name, "sent": sent, "status": step}
        console.print_result(document, *(f"sent: {each}" for each in sent), step, as_json=as_json)
    else:
        step()
        _send_missing(link, link.view())  # fails if the step's file has not arrived


def _connect(link_from: Path | None) -> tuple[RelayLink, RelayView]:
    """Return the link and its files. A link is stored once it has worked."""
    link = stored_link(Path()) if link_from is None else None
    if link is not None:
        return link, link.view()
    if link_from is None and not prompts.in_terminal():
        raise typer.BadParameter("cannot ask for your link without a terminal; use --link-from")
    typed = (
        prompts.ask_secret("The link in your mail (hidden): ")
        if link_from is None
        else prompts.read_line(link_from, "your link")
    )
    link = RelayLink.parse(typed)
    view = link.view()
    if any(Path().glob(f"*{KEY_SUFFIX}")):
        key = Workdir.find(None).file
        if (key.election_id, key.trustee.name) != (view.draft.election_id, view.name):
            raise LocalError("the key in this folder is not for this link; use an empty folder")
    write_file(Path(LINK_FILE), f"{typed.strip()}\n".encode())
    return link, view


def _fetch(link: RelayLink, view: RelayView) -> None:
    """Write the files that the trustee's commands read."""
    write_file(DRAFT, view.draft.written)
    if view.definition is not None:
        write_file(DEFINITION_FILE, view.definition.written)
        if (accepts := _all_accepted(view, view.definition)) is not None:
            write_file(ACCEPTS, accepts.written)
    if view.is_announced:
        write_file(RECORD, link.record())


def _send_missing(link: RelayLink, view: RelayView) -> list[str]:
    """Send the trustee's files that the relay or the fetched record lacks. Return their names."""
    if view.closed:
        return []
    endings = _RECOVERY_ENDINGS if view.is_announced else _SETUP_ENDINGS
    paths = [path for ending in endings for path in sorted(Path().glob(f"*{ending}"))]
    if view.is_announced:
        paths += filter(_is_deposit_evidence, _local_evidence())
    own = {path: read_file(path, limit=MAX_BYTES) for path in paths}
    unsent = {path: content for path, content in own.items() if content not in view.files}
    if view.is_announced and RECORD.exists():
        opened = _layers(RECORD)
        paths = [path for path in sorted(Path().glob("*.qopening")) if _layers(path) - opened]
        unsent |= {path: read_record(path) for path in paths}
    for content in unsent.values():
        link.send(content)
    return list(map(str, unsent))


def _local_evidence() -> list[Path]:
    """Return the evidence that the trustee has written, or was given and put into the folder."""
    return sorted(Path().glob("*evidence.json"))


def _is_deposit_evidence(path: Path) -> bool:
    """Return whether evidence is of the one kind that is relayed. A voter's can show their vote."""
    return isinstance(read(path, evidence.read), evidence.DepositEvidence)


def _layers(path: Path) -> set[int]:
    try:
        return {layer for layer, _ in archive.layers_in(archive.read(read_record(path)))}
    except ValueError as error:
        raise LocalError(f"{path}: {error}") from None


def _all_accepted(view: RelayView, definition: Definition) -> AllAccepted | None:
    """Return the officer's file of all acceptances, or else assemble it."""
    single = {each.accept.trustee: each.accept for each in view.parsed(Accepted.read)}
    if sorted(single) == list(range(1, len(definition.trustees) + 1)):
        return AllAccepted(definition.e, tuple(accept for _, accept in sorted(single.items())))
    return next(iter(view.parsed(AllAccepted.read)), None)


def _report_loss(link: RelayLink, view: RelayView, *, yes: bool) -> str:
    if view.definition is None or not view.is_announced:
        raise Refused("the election is not announced yet: ask the officer to start again")
    confirm("Are your key and the 53 characters on your paper both lost?", yes=yes)
    link.send(LossNotice(view.definition.e, view.number).written)
    return "sent: the others are told when the ballots are opened. Phone them, and the officer."


def _loss_notice(view: RelayView) -> LossNotice | None:
    """Return the trustee's report of a lost key, unless it was taken back."""
    notices = view.parsed(LossNotice.read)
    return next((each for each in notices if each.trustee == view.number and not each.found), None)


def _have_key_step(link: RelayLink, view: RelayView, options: _Options) -> Step:
    """Take back the report of a lost key, and object if the loss is declared already."""
    if (notice := _loss_notice(view)) is not None:
        with use_signing_log(Workdir.find(None)) as log:
            checked = audited(accepted_definition(log), RECORD)
        link.send(replace(notice, found=True).written)
        if not checked.history.active_losses(view.number):
            return "sent: the others are told that you have your key. Phone them, and the officer."
    return partial(opening.have_key, RECORD, words_from=options.words_from, as_json=options.as_json)


def _due_step(view: RelayView, options: _Options) -> Step:
    words_from, yes, as_json = options
    if not any(Path().glob(f"*{KEY_SUFFIX}")):
        has_keys = any(each.trustee.name == view.name for each in view.parsed(PublicKeys.read))
        if view.closed:
            return "the election is over, and your key is no longer here"
        if has_keys or view.definition is not None:
            raise LocalError(
                "your key is not in this folder. Go to its folder, or restore it: "
                f"quorate trustee new {DRAFT} --paper. If the paper is lost too, add --lost"
            )
        return partial(keys.new, DRAFT, view.name, as_json=as_json)
    with use_signing_log(Workdir.find(None)) as log:
        accepted = accepted_definition(log) if log.get(DEFINITION) else None
        has_checked = "checked" in log.keys
    if view.definition is None:
        return _waiting("the other trustees' keys and the officer")
    if accepted is None:
        return partial(
            keys.accept, DEFINITION_FILE, words_from=words_from, yes=yes, as_json=as_json
        )
    if view.is_announced:
        return _opening_step(view, accepted, options)
    if not has_checked and _all_accepted(view, view.definition) is not None:
        return partial(keys.check, ACCEPTS, words_from=words_from, as_json=as_json)
    return _waiting("the other trustees and the officer")


def _opening_step(view: RelayView, definition: Definition, options: _Options) -> Step:
    checked = audited(definition, RECORD)
    me = view.number
    if checked.is_over:
        return partial(keys.destroy, RECORD, yes=options.yes, as_json=options.as_json)
    if not 0 < checked.turn <= len(definition.trustees):
        return _waiting("the result to be final" if checked.turn else "the end of voting")
    if me >= checked.turn and checked.loss(me) is not None:
        return "your key is declared lost. If it is not, object: quorate trustee next --have-key"
    known = _save("evidence", [evidence.write(each) for each in view.parsed(evidence.read)])
    known += _local_evidence()
    open_ = partial(opening.open_, [RECORD], known=known, **options._asdict())
    if (loss := checked.loss(checked.turn)) is None:
        return open_ if checked.turn == me else _waiting(checked.name(checked.turn))
    helps = [
        each for each in view.parsed(RecoveryShares.read) if is_help_for(definition, loss, each)
    ]
    needed = definition.helpers - 1
    if loss.by == me and (len(helps) >= needed or definition.wait_last_s):  # this starts the wait
        return partial(open_, shares=_save("share", [each.written for each in helps[:needed]]))
    if loss.by == me:
        return _waiting("the other trustees' shares")
    if len(helps) >= needed or any(each.signed.by == me for each in helps):
        return _waiting(checked.name(loss.by))
    return partial(opening.give_share, RECORD, known=known, **options._asdict())


def _save(kind: str, contents: list[bytes]) -> list[Path]:
    paths = [Path(f"relay.{kind}-{number}.json") for number in range(1, len(contents) + 1)]
    for path, content in zip(paths, contents, strict=True):
        write_file(path, content)
    return paths


def _waiting(what: str) -> str:
    return f"nothing to do now: waiting for {what}"
