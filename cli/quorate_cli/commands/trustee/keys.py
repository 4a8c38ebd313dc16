"""A trustee's key: `quorate trustee new`, `show`, `accept`, `check` and `destroy`.

The key is derived from a seed, which the trustee writes on paper as a backup code of 53 characters.
On disk it is encrypted with a passphrase of six words.
"""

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
    check_log_matches_key,
    parse_file,
    read_audited_record,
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

_CODE_GROUP_LENGTH = 5  # characters between the dashes of a backup code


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
    election = parse_file(draft, _parse_draft)
    name = name or _ask_trustee_name(election)
    if name not in election.trustees:
        raise typer.BadParameter(f"the draft has no trustee {quoted(name)}", param_hint="--as")
    seed = _read_backup_code() if paper else secrets.token_bytes(SEED_BYTES)
    new_backup_code = None if paper else encode_backup_code(seed)
    words = new_passphrase()
    key_file = KeyFile.lock(seed, election.election_id, election.title, name, words)
    workdir = Workdir(Path(f"{_file_stem(name)}{KEY_SUFFIX}"), key_file)
    _require_no_other_key(workdir, is_restoring=paper)
    if not as_json:
        _show_secrets(words, new_backup_code)
        _confirm_words(words)

    with use_signing_log(workdir) as signing_log:
        check_log_matches_key(signing_log, workdir)
        if not paper:  # a log without this entry marks its key as a second copy
            signing_log.record_once(MADE, b"")
    write_file(workdir.secret, key_file.written)
    public_keys = PublicKeys(election.election_id, key_file.trustee)
    path = workdir.write_output(".keys.json", public_keys.written)

    document = {"trustee": name, "key": str(workdir.secret), "keys": str(path), "words": words}
    if new_backup_code is not None:
        document["paper"] = new_backup_code
    delivery = workdir.deliver(path, f"give {path} to the officer")
    line = f"made: {workdir.secret} stays here; {delivery}"
    console.print_result(document, line, as_json=as_json)


def _parse_draft(content: bytes) -> Draft:
    """Parse a draft, or derive one from a definition."""
    try:
        return Draft.read(content)
    except ValueError:
        if b'"kind":' in content:
            raise
    definition = Definition.read(content)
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


def _read_backup_code() -> bytes:
    """Read the backup code from the trustee's paper, and return the key's seed."""
    if not prompts.in_terminal():
        try:
            return decode_backup_code(prompts.read_line(Path("-"), "the secret on your paper"))
        except ValueError as error:
            raise LocalError(str(error)) from None
    while True:
        try:
            return decode_backup_code(prompts.ask("The 53 characters on your paper: "))
        except ValueError as error:
            console.print_note(str(error))


def _require_no_other_key(workdir: Workdir, *, is_restoring: bool) -> None:
    """Raise LocalError if writing this key would replace another. A key may restore itself."""
    if workdir.secret.exists():
        is_same_key = (
            is_restoring
            and parse_file(workdir.secret, KeyFile.read).trustee == workdir.file.trustee
        )
        if not is_same_key:
            raise LocalError(f"{workdir.secret}: already exists; use an empty folder")
    elif workdir.signed.exists() and not is_restoring:
        raise LocalError(f"{workdir.signed}: belongs to another key; use an empty folder")


def _show_secrets(words: str, backup_code: str | None) -> None:
    advice = "Write these six words on paper. You need them whenever you use the key:"
    console.print_note("", advice, "", f"    {words}", "")
    if backup_code is not None:
        code = format_backup_code(backup_code)
        line_break = code.index("-", len(code) // 2) + 1  # after the first dash past the middle
        console.print_note("Write this down too. It restores your key if this machine is lost:", "")
        console.print_note(f"    {code[:line_break]}", f"    {code[line_break:]}", "")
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


def format_backup_code(code: str) -> str:
    """Return a backup code in groups with dashes, as the trustee writes it down."""
    starts = range(0, len(code), _CODE_GROUP_LENGTH)
    return "-".join(code[start : start + _CODE_GROUP_LENGTH] for start in starts)


def _file_stem(name: str) -> str:
    """Turn a name into a file name: "Ada O'Neil" becomes "ada-o-neil"."""
    spaced = "".join(char if char.isalnum() else " " for char in name.casefold())
    return "-".join(spaced.split()) or "trustee"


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
        fingerprint = ""
        if signing_log.get(DEFINITION):
            fingerprint = format_fingerprint(accepted_definition(signing_log).e)
        document: dict[str, object] = {
            "trustee": workdir.file.trustee.name,
            "title": workdir.file.title,
            "election": fingerprint,
            "done": [entry for entry in signing_log.keys if not entry.startswith("seen ")],
            "copy": signing_log.is_key_copy,
        }
        lines = [
            f"{workdir.file.trustee.name}, trustee of: {workdir.file.title}",
            f"  election  {fingerprint or 'not accepted yet'}",
        ]
        if signing_log.is_key_copy:
            lines.append("  this is a second copy of the key")
        lines.append(f"  next      {_next_step(signing_log)}")
    if paper:
        backup_code = encode_backup_code(workdir.unlock(words_from).seed)
        document["paper"] = backup_code
        lines.append(f"  paper     {format_backup_code(backup_code)}")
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
        audited_record = read_audited_record(definition, record)
        if not audited_record.is_over:
            raise Refused("the election is not final yet: your key may be needed")
        confirm(f"Destroy {workdir.secret}, for good?", yes=yes)
        _shred(workdir.secret)
    # `helpers` trustees together can rebuild a lost key, so fewer than that must keep theirs.
    # Without key shares, one missing key is enough to keep the ballots sealed.
    trustees = len(definition.trustees)
    needed = trustees - definition.helpers + 1 if definition.helpers else 1
    console.print_result(
        {"destroyed": str(workdir.secret), "needed": needed},
        f"destroyed: {workdir.secret}",
        "Burn the paper, too, and delete copies on other disks.",
        f"The ballots are safe when {needed} of {trustees} trustees have done so.",
        as_json=as_json,
    )


def _next_step(signing_log: SigningLog) -> str:
    if signing_log.get(DEFINITION) is None:
        return "accept, when the officer sends a definition"
    if "checked" not in signing_log.keys:
        return "check, when the officer sends all acceptances"
    if not any(entry.startswith("opened ") for entry in signing_log.keys):
        return "open, after the election, when it is your turn"
    return "destroy, when the result is final"


def _shred(file: Path) -> None:
    """Overwrite and delete a file. Some disks keep the old bytes anyway."""
    with file.open("r+b") as stream:
        stream.write(secrets.token_bytes(file.stat().st_size))
        stream.flush()
        sync_file(stream.fileno())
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
    definition = parse_file(file, Definition.read)
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        number = trustee.number_in(definition)
        if not yes:
            console.print_note(*sealed_definition_lines(definition), "")
        confirm("Do all trustees have the same fingerprint, and is it what was agreed?", yes=yes)
        acceptance = session.accept(trustee, definition)
        path = workdir.write_output(".accept.json", acceptance.written)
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
    accepted = parse_file(file, AllAccepted.read)
    with unlocked_key(key, words_from, as_json=as_json) as (workdir, trustee):
        confirmation = session.check(trustee, accepted)
        path = workdir.write_output(".checked.json", confirmation.written)
        count = len(accepted.accepts)
        helpers = trustee.definition().helpers
    loss_note = (
        f"If one is lost, {helpers} trustees together can rebuild it."
        if helpers
        else "If one is lost, the election must be held again: keep your paper safe."
    )
    console.print_result(
        {
            "election": format_fingerprint(confirmation.e),
            "trustee": confirmation.checked.by,
            "checked": str(path),
        },
        f"OK: all {count} have accepted, and your key works.",
        loss_note,
        workdir.deliver(path, f"Give {path} to the officer."),
        as_json=as_json,
    )
