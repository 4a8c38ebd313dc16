"""`quorate meeting key`: the key of a meeting's secret votes, its tellers, and its backup."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.options.common import Settings, file_option, with_settings
from quorate_cli.options.key_copies import parse_copies, write_copies
from quorate_cli.options.mail_account import UrlOption
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    officer_folder,
    organisation_of,
)
from quorate_cli.output import console
from quorate_office.meetings import secret
from quorate_office.meetings.meeting_key import Teller
from quorate_office.sealed.election_key import parse_backup, read_backup
from quorate_record.meetings import MeetingTerms


@with_settings
def key(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    *,
    tellers: Annotated[
        list[str] | None,
        typer.Option(
            "--teller", metavar="NAME", help="A teller who opens the ballots. At most three."
        ),
    ] = None,
    url: UrlOption = None,
    backup: Annotated[
        Path | None, file_option("--backup", "Write an encrypted copy of the key to this new file.")
    ] = None,
    sheet: Annotated[
        Path | None,
        file_option("--sheet", "Write the encrypted copy as a page to print, to this new file."),
    ] = None,
    restore: Annotated[
        Path | None,
        file_option(
            "--restore",
            "Take over on this machine, with this copy or a sheet's text. With -, type the text.",
        ),
    ] = None,
    words_from: Annotated[
        Path | None,
        file_option("--words-from", "Read the copy's passphrase from this file, or - for stdin."),
    ] = None,
    codes: CodesOption = None,
) -> None:
    """Set a meeting up for secret votes, or back up or restore its key.

    For the registrar, before the invitations: their links carry the meeting's fingerprint. Without
    tellers, this machine's key opens the ballots. With --teller, it prints a link for each. Run it
    again without --teller once they have made their keys there.

    Example: quorate meeting key agm --backup /media/stick/agm.key

    Example: quorate meeting key agm --sheet agm-key.html

    Example: quorate meeting key agm --restore /media/stick/agm.key
    """
    tasks = [task for task in (tellers, backup or sheet, restore) if task]
    if len(tasks) > 1:
        raise typer.BadParameter(
            "give only one of --teller, --backup and --restore; --sheet counts as --backup"
        )
    copies = parse_copies(backup, sheet)
    folder = officer_folder(codes)
    words = "" if words_from is None else prompts.read_line(words_from, "the copy's passphrase")
    with settings.client() as client:
        if tellers:
            site = organisation_of(codes, url).site
            _print_links(settings, name, secret.invite_tellers(client, folder, name, tellers, site))
            return
        if restore is not None:
            _restore(folder, client.get_meeting(name).terms, restore, words)
        charter = secret.prepare(client, folder, name)
        terms = client.get_meeting(name).terms
        has_tellers = bool(secret.list_tellers(client, folder, terms))

    trustees = [trustee.name for trustee in charter.trustees]
    is_here = not secret.needs_key(folder, terms)
    document: dict[str, object] = {
        "meeting": name,
        "outcome": "DONE",
        "fingerprint": charter.fingerprint,
        "trustees": trustees,
        "key_is_here": is_here,
    }
    lines = [
        f"ready for secret votes: {name}",
        f"  fingerprint  {charter.fingerprint}",
        f"  opened by    {', '.join(trustees)}",
        f"  key          {'on this machine' if is_here else 'elsewhere; fetch it with --restore'}",
    ]
    if has_tellers:
        lines.append("Each teller must follow their link once more, and accept the meeting.")
    if copies:
        content, passphrase = secret.key_backup(folder, terms, words)
        write_copies(copies, read_backup(content), folder, terms.title, is_meeting=True)
        for kind, path in copies.items():
            document[kind] = str(path)
            lines.append(f"  {kind:13}{path}")
        document["passphrase"] = None
        if not passphrase:
            lines.append("It is a spare: the desk's store has its passphrase.")
        elif not words:
            document["passphrase"] = passphrase
            lines += [f"  passphrase   {passphrase}", "Write it down. It is not shown again."]
    elif is_here and restore is None:
        lines.append("Save a copy with --backup FILE, so that another machine can take over.")
    console.print_result(document, *lines, as_json=settings.json)


def _restore(folder: Path, terms: MeetingTerms, backup: Path, words: str) -> None:
    content = prompts.read_key_backup(backup)
    parse_backup(content)  # report a typo before asking for the passphrase
    if not words and not secret.is_kept(folder, terms):
        words = _ask_passphrase()
    secret.restore_key(folder, terms, content, words)


def _print_links(settings: Settings, name: str, tellers: list[Teller]) -> None:
    entries = list[dict[str, object]]()
    lines = ["Give each teller their own link, and nobody else:"]
    for teller in tellers:
        has_key = teller.keys is not None
        entries.append({"name": teller.name, "link": teller.link, "has_key": has_key})
        remark = " (has a key)" if has_key else ""
        lines.append(f"  {teller.name}{remark}: {teller.link}")
    command = console.command_line("quorate", "meeting", "key", name, *settings.flags())
    lines.append(f"When all have made their keys: {command}")
    document = {"meeting": name, "outcome": "DONE", "tellers": entries}
    console.print_result(document, *lines, as_json=settings.json)


def _ask_passphrase() -> str:
    if not prompts.in_terminal():
        raise typer.BadParameter("the copy has a passphrase; give it with --words-from")
    return prompts.ask_secret("The copy's passphrase (hidden): ")
