"""A trustee's key: `quorate trustee new`, `show`, `accept`, `check` and `destroy`."""

import secrets
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.trustee.workdir import (
    KEY_SUFFIX,
    KeyOption,
    RecordArgument,
    Refused,
    WordsOption,
    Workdir,
    audited,
    check_log_matches_key,
    read,
    unlocked_key,
    use_signing_log,
)
from quorate_cli.options import prompts
from quorate_cli.options.common import JsonOption, file_argument, name_option
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.elections import sealed_definition_lines
from quorate_client import LocalError
from quorate_client.files.io import write_file
from quorate_common.files.writing import sync_file, sync_folder
from quorate_counting.display import quoted
from quorate_record.crypto.onion import SEED_BYTES
from quorate_record.crypto.trustee_keys import decode_backup_code, encode_backup_code
from quorate_record.formats.definition import Definition, format_fingerprint
from quorate_record.trustees import session
from quorate_record.trustees.files import AllAccepted, Draft, PublicKeys
from quorate_record.trustees.keystore import KeyFile, new_passphrase
from quorate_record.trustees.session import DEFINITION, MADE, SigningLog, accepted_definition

_GROUP = 5


def new(
    draft: Annotated[Path, file_argument("DRAFT", "The file from the officer: NAME.draft.json.")],
    name: Annotated[str | None, name_option("--as", "NAME", "Your name, as in the draft.")] = None,
    paper: Annotated[
        bool,
        typer.Option("--paper", help="Restore your key from the 53 characters you wrote down."),
    ] = False,
    as_json: JsonOption = False,
) -> None:
    """Make your key for one election.

    Use an empty folder on a machine that only you use. You will write down six words and 53
    characters. Then send the .keys.json file to the officer. With --paper, DRAFT may also be the
    election's definition file.

    Example: quorate trustee new board.draft.json
    """
    asked = read(draft, _draft)
    name = name or _ask_trustee_name(asked)
    if name not in asked.trustees:
        raise typer.BadParameter(f"the draft has no trustee {quoted(name)}", param_hint="--as")
    seed = _typed_secret() if paper else secrets.token_bytes(SEED_BYTES)
    words = new_passphrase()
    file = KeyFile.lock(seed, asked.election_id, asked.title, name, words)
    workdir = Workdir(Path(f"{_stem(name)}{KEY_SUFFIX}"), file)
    _require_no_other_key(workdir, again=paper)
    if not as_json:
        _show_secrets(words, "" if paper else grouped(encode_backup_code(seed)))
        _confirm_words(words)
    with use_signing_log(workdir) as signing_log:
        check_log_matches_key(signing_log, workdir)
        if not paper:
            signing_log.record_once(MADE, b"")
    write_file(workdir.secret, file.written)
    public = workdir.write_output(".keys.json", PublicKeys(asked.election_id, file.trustee).written)
    document = {"trustee": name, "key": str(workdir.secret), "keys": str(public), "words": words}
    console.print_result(
        document if paper else document | {"paper": encode_backup_code(seed)},
        f"made: {workdir.secret} stays here; "
        + workdir.deliver(public, f"give {public} to the officer"),
        as_json=as_json,
    )


def _draft(written: bytes) -> Draft:
    """Parse a draft, or derive one from a definition."""
    try:
        return Draft.read(written)
    except ValueError:
        if b'"kind":' in written:
            raise
    definition = Definition.read(written)
    names = tuple(trustee.name for trustee in definition.trustees)
    return Draft(definition.election_id, definition.title, names)


def _ask_trustee_name(draft: Draft) -> str:
    if not prompts.in_terminal():
        raise typer.BadParameter("give your name with --as NAME")
    console.print_note(f"{draft.title}: the trustees are")
    for number, name in enumerate(draft.trustees, 1):
        console.print_note(f"  {number}  {name}")
    while True:
        answer = prompts.ask("Which of them are you? ")
        if answer in draft.trustees:
            return answer
        if answer.isdecimal() and 0 < int(answer) <= len(draft.trustees):
            return draft.trustees[int(answer) - 1]


def _typed_secret() -> bytes:
    """Read the backup code from the trustee's paper."""
    while True:
        try:
            if not prompts.in_terminal():
                return decode_backup_code(prompts.read_line(Path("-"), "the secret on your paper"))
            return decode_backup_code(prompts.ask("The 53 characters on your paper: "))
        except ValueError as error:
            if not prompts.in_terminal():
                raise LocalError(str(error)) from None
            console.print_note(str(error))


def _require_no_other_key(workdir: Workdir, *, again: bool) -> None:
    """Raise LocalError if writing this key would replace another."""
    if workdir.secret.exists():
        if not again or read(workdir.secret, KeyFile.read).trustee != workdir.file.trustee:
            raise LocalError(f"{workdir.secret}: already exists; use an empty folder")
    elif workdir.signed.exists() and not again:
        raise LocalError(f"{workdir.signed}: belongs to another key; use an empty folder")


def _show_secrets(words: str, paper: str) -> None:
    advice = "Write these six words on paper. You need them whenever you use the key:"
    console.print_note("", advice, "", f"    {words}", "")
    if paper:
        half = paper.index("-", len(paper) // 2) + 1
        console.print_note("Write this down too. It restores your key if this machine is lost:", "")
        console.print_note(f"    {paper[:half]}", f"    {paper[half:]}", "")
        console.print_note(
            "Anyone who sees the paper or this window has your key. Keep the paper as",
            "safe as your passport, and close this window.",
            "",
        )


def _confirm_words(words: str) -> None:
    """Make the trustee retype the words, to be sure that they are written down."""
    while prompts.in_terminal():
        typed = prompts.ask("Now type the six words from your paper: ")
        if typed.lower().replace("-", " ").split() == words.split():
            return
        console.print_note("That is not the same; compare it with the words above.")


def grouped(secret: str) -> str:
    """Return a secret as it is written down."""
    return "-".join(secret[at : at + _GROUP] for at in range(0, len(secret), _GROUP))


def _stem(name: str) -> str:
    """Turn a name into a file name."""
    kept = "".join(each if each.isalnum() else " " for each in name.casefold())
    return "-".join(kept.split()) or "trustee"


def show(
    key: KeyOption = None,
    paper: Annotated[
        bool, typer.Option("--paper", help="Show the 53 backup characters again.")
    ] = False,
    words_from: WordsOption = None,
    as_json: JsonOption = False,
) -> None:
    """Show your key's election, and your next step."""
    workdir = Workdir.find(key)
    with use_signing_log(workdir) as signing_log:
        accepted = accepted_definition(signing_log) if signing_log.get(DEFINITION) else None
        done = [heading for heading in signing_log.keys if not heading.startswith("seen ")]
        document: dict[str, object] = {
            "trustee": workdir.file.trustee.name,
            "title": workdir.file.title,
            "election": format_fingerprint(accepted.e) if accepted else "",
            "done": done,
            "copy": signing_log.is_key_copy,
        }
        lines = [
            f"{workdir.file.trustee.name}, trustee of: {workdir.file.title}",
            f"  election  {format_fingerprint(accepted.e) if accepted else 'not accepted yet'}",
            *(["  this is a second copy of the key"] if signing_log.is_key_copy else []),
            f"  next      {_next(signing_log)}",
        ]
    if paper:
        secret = encode_backup_code(workdir.unlock(words_from).seed)
        document["paper"] = secret
        lines.append(f"  paper     {grouped(secret)}")
    console.print_result(document, *lines, as_json=as_json)


def destroy(
    record: RecordArgument,
    key: KeyOption = None,
    yes: YesOption = False,
    as_json: JsonOption = False,
) -> None:
    """Destroy your key once the election is final or annulled.

    Ballots stay secret for good only when enough trustees have done this. Destroy your paper too.

    Example: quorate trustee destroy board.qrecord
    """
    workdir = Workdir.find(key)
    with use_signing_log(workdir) as signing_log:
        definition = accepted_definition(signing_log)
        checked = audited(definition, record)
        if not checked.is_over:
            raise Refused("the election is not final yet: your key may be needed")
        confirm(f"Destroy {workdir.secret}, for good?", yes=yes)
        _shred(workdir.secret)
    enough = len(definition.trustees) - definition.helpers + 1 if definition.helpers else 1
    console.print_result(
        {"destroyed": str(workdir.secret), "needed": enough},
        f"destroyed: {workdir.secret}",
        "Burn the paper, too, and delete copies on other disks.",
        f"The ballots are safe when {enough} of {len(definition.trustees)} trustees have done so.",
        as_json=as_json,
    )


def _next(signing_log: SigningLog) -> str:
    if signing_log.get(DEFINITION) is None:
        return "accept, when the officer sends a definition"
    if "checked" not in signing_log.keys:
        return "check, when the officer sends all acceptances"
    if not any(heading.startswith("opened ") for heading in signing_log.keys):
        return "open, after the election, when it is your turn"
    return "destroy, when the result is final"


def _shred(file: Path) -> None:
    """Overwrite and delete a file. Some disks keep the old bytes anyway."""
    with file.open("r+b") as opened:
        opened.write(secrets.token_bytes(file.stat().st_size))
        opened.flush()
        sync_file(opened.fileno())
    file.unlink()
    sync_folder(file.parent)


def accept(
    file: Annotated[
        Path, file_argument("DEFINITION", "The file from the officer: NAME.definition.json.")
    ],
    *,
    key: KeyOption = None,
    words_from: WordsOption = None,
    yes: YesOption = False,
    as_json: JsonOption = False,
) -> None:
    """Review the election, and agree to open its ballots.

    Compare the fingerprint with the other trustees: everyone must have the same. Your key can
    accept only one definition.

    Example: quorate trustee accept board.definition.json
    """
    definition = read(file, Definition.read)
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        number = trustee.number_in(definition)
        if not yes:
            console.print_note(*sealed_definition_lines(definition), "")
        confirm("Do all trustees have the same fingerprint, and is it what was agreed?", yes=yes)
        made = session.accept(trustee, definition)
        path = workdir.write_output(".accept.json", made.written)
    console.print_result(
        {"election": format_fingerprint(definition.e), "trustee": number, "accept": str(path)},
        "accepted: " + workdir.deliver(path, f"give {path} to the officer"),
        as_json=as_json,
    )


def check(
    file: Annotated[
        Path, file_argument("ACCEPTS", "The file from the officer: NAME.accepts.json.")
    ],
    *,
    key: KeyOption = None,
    words_from: WordsOption = None,
    as_json: JsonOption = False,
) -> None:
    """Check that all trustees have accepted.

    Also tests your key, and the backup shares of the other trustees' keys that you hold.

    Example: quorate trustee check board.accepts.json
    """
    accepted = read(file, AllAccepted.read)
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        made = session.check(trustee, accepted)
        path = workdir.write_output(".checked.json", made.written)
        count = len(accepted.accepts)
        helpers = trustee.definition().helpers
    lost = (
        f"If one is lost, {helpers} trustees together can rebuild it."
        if helpers
        else "If one is lost, the election must be held again: keep your paper safe."
    )
    console.print_result(
        {"election": format_fingerprint(made.e), "trustee": made.checked.by, "checked": str(path)},
        f"OK: all {count} have accepted, and your key works.",
        lost,
        workdir.deliver(path, f"Give {path} to the officer."),
        as_json=as_json,
    )
