"""`quorate letters`: write voters' letters from the codes file."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from enum import StrEnum
from pathlib import Path
from typing import Annotated
from zoneinfo import ZoneInfo

import typer

from quorate_cli.options.advance import open_with_notice
from quorate_cli.options.common import (
    Settings,
    file_argument,
    file_option,
    name_option,
    with_settings,
)
from quorate_cli.options.locale import Language, check_zone
from quorate_cli.options.mail_account import as_option_error
from quorate_cli.options.prompts import read_text
from quorate_cli.options.root import file_name
from quorate_cli.output import console
from quorate_cli.output.mail import count_of, print_unverified, warn_of_local_links
from quorate_cli.output.progress import count_progress
from quorate_cli.output.roll import print_skipped
from quorate_client import LocalError
from quorate_office.letters.mailing import FILES, LetterElection, election_from_file
from quorate_office.letters.render import MAX_OWN_LINES, write_folder
from quorate_office.mail import Kind, Words
from quorate_office.mail.printing import (
    PAGES_FILE,
    TABLE_FILE,
    Letters,
    NoLettersError,
    Order,
    prepare_letters,
)
from quorate_office.organisation.mail_account import SettingError
from quorate_office.organisation.operator_site import refuse_other_site
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList, open_codes

_OPTION_OF_FIELD = {"organisation": "--from", "contact": "--contact"}


class Paper(StrEnum):
    """The paper size."""

    A4 = "a4"
    LETTER = "letter"


class LetterKind(StrEnum):
    """The kinds of mail that can also be a letter."""

    INVITATION = Kind.INVITATION
    CORRECTION = Kind.CORRECTION
    REMINDER = Kind.REMINDER
    RESULTS = Kind.RESULTS
    MINUTES = Kind.MINUTES
    CANCELLATION = Kind.CANCELLATION


@with_settings
def letters(  # noqa: PLR0913 - what letters differ in
    settings: Settings,
    *,
    codes: Annotated[
        Path, file_argument("CODES.csv", "The codes file from `quorate roll import --codes`.")
    ],
    organisation: Annotated[
        str | None, name_option("--from", "TEXT", "The sender, such as your club's name.")
    ] = None,
    contact: Annotated[
        str | None,
        name_option("--contact", "TEXT", "Who voters can ask for help: a name and a phone number."),
    ] = None,
    site: Annotated[
        list[str] | None,
        typer.Option(
            "--site",
            metavar="URL",
            help="Address of the voting site. Repeat it if there are several.",
        ),
    ] = None,
    election: Annotated[
        str | None,
        typer.Option(
            "--election",
            metavar="NAME",
            help="An election's or meeting's name, FILE.toml or FILE.definition.json. Without "
            "it, the letters have the lasting codes.",
        ),
    ] = None,
    kind: Annotated[
        LetterKind,
        typer.Option("--kind", help="For a meeting: which letter, as in `quorate mail`."),
    ] = LetterKind.INVITATION,
    only: Annotated[
        list[str] | None,
        typer.Option("--only", metavar="VOTER", help="Write only this voter's letter. Repeatable."),
    ] = None,
    not_mailed: Annotated[
        bool,
        typer.Option(
            "--not-mailed", help="Only for voters without an e-mail address, or whose mail failed."
        ),
    ] = False,
    text_from: Annotated[
        Path | None,
        file_option("--text-from", "A file with your own words. Default: those of the e-mail."),
    ] = None,
    language: Annotated[
        Language | None, typer.Option("--language", help="Language for members without their own.")
    ] = None,
    paper: Annotated[Paper, typer.Option("--paper", help="Paper size.")] = Paper.A4,
    zone: Annotated[
        str | None,
        typer.Option(
            "--zone",
            metavar="NAME",
            callback=check_zone,
            help="Time zone for times in the letters, such as Europe/Berlin.",
        ),
    ] = None,
    split: Annotated[
        int | None,
        typer.Option("--split", metavar="N", min=1, help="Put at most N letters in each file."),
    ] = None,
    folder: Annotated[
        Path | None,
        file_option(
            "-o --output",
            "A new or empty folder for the letters. Default: named after the codes file.",
            "FOLDER",
        ),
    ] = None,
) -> None:
    """Write voters' letters, ready to print or mail-merge.

    For the registrar. Each letter has instructions and the voter's code, also as a QR code. If the
    election is already announced, only voters who are eligible now get a letter. Keep the folder as
    secret as the codes file, and delete it once the letters are sent. The sender, contact, site,
    language and time zone default to those of `quorate organisation set`.

    Example: quorate letters letters.csv --election board --from "Sailing club"
    --contact "Ada, 030 1234567" --site https://vote.example.org
    """
    stored = Organisation.load(codes.parent)
    try:
        for address in site or ():
            refuse_other_site(codes.parent, address)
    except SettingError as error:
        raise typer.BadParameter(str(error), param_hint="--site") from None
    if not site:
        stored_site = stored.with_hosted_site(codes.parent).site
        site = [stored_site] if stored_site else None
    if not site:
        raise typer.BadParameter(
            "--site is missing; `quorate organisation set --url` stores the voting site's address"
        )
    code_list = open_codes(codes)
    if not code_list.exists:
        raise LocalError(f"{codes}: no such file; `quorate roll import --codes {codes}` writes it")
    with as_option_error():
        words = Words(text=read_text(text_from)) if text_from else None
    order = Order(
        organisation=organisation or stored.name,
        contact=contact or stored.contact,
        sites=site,
        election=_read_election_option(election),
        only=only or (),
        not_mailed=not_mailed,
        words=words,
        language=language or stored.language,
        paper=paper.value,
        zone=stored.zone if zone is None else ZoneInfo(zone),
        kind=Kind(kind),
    )
    prepared = _prepare(settings, code_list, order)
    target = folder or codes.with_suffix("")
    file_names = _write(prepared, target, split, shows_progress=not settings.json)
    if prepared.printed:
        with suppress(LocalError):  # a read-only folder still gives letters
            prepared.printed.save(code_list.path.parent)
    print_skipped("letter", prepared.recipients.others)
    _print_written(prepared, target, file_names, as_json=settings.json)


def _read_election_option(election: str | None) -> str | LetterElection | None:
    """Return the election in the file that --election names, or else the option as it is."""
    if election and election.endswith(FILES):
        return election_from_file(file_name(election))
    return election


def _prepare(settings: Settings, codes: CodeList, order: Order) -> Letters:
    """Prepare the letters, and print their warnings. Only an election's name needs the cluster."""
    needs_cluster = isinstance(order.election, str)
    try:
        with settings.client() if needs_cluster else nullcontext() as client:
            prepared = prepare_letters(client, codes, order)
            ballot = prepared.mailing.ballot
            if client and ballot and not all(advance.is_open for advance in ballot.advance):
                open_with_notice(settings, client, codes, ballot.name, order.kind)
                prepared = prepare_letters(client, codes, order)
    except NoLettersError as error:
        print_skipped("letter", error.others)
        raise
    except SettingError as error:
        if error.field not in _OPTION_OF_FIELD:
            raise
        raise typer.BadParameter(str(error), param_hint=_OPTION_OF_FIELD[error.field]) from None
    _print_warnings(prepared)
    return prepared


def _print_warnings(prepared: Letters) -> None:
    if prepared.mailing.ballot and not prepared.is_verified:
        print_unverified(prepared.mailing.ballot.e)
    if prepared.has_local_links:
        warn_of_local_links(prepared.mailing.sites[0])
    if prepared.exceeds_frozen_roll:
        console.warn(
            "this list has more members than the election's frozen roll; to leave out those "
            "who cannot vote, give --election the election's name instead of its file"
        )
    if prepared.omits_words:
        console.warn(
            f"your own words have more than {MAX_OWN_LINES} printed lines, and are left out; "
            "give shorter ones with --text-from"
        )


def _write(
    prepared: Letters, target: Path, letters_per_file: int | None, *, shows_progress: bool
) -> list[str]:
    """Write the pages and the table into a folder, and return the files' names."""
    all_letters = prepared.recipients.letters
    with count_progress("letters", len(all_letters), shown=shows_progress) as progress:
        parts = _split(all_letters, letters_per_file or len(all_letters), progress)
        files = {name: prepared.pages(part) for name, part in parts.items()}
        files[TABLE_FILE] = prepared.table()
        write_folder(target, files)
    return list(files)


def _split(
    letters: Sequence[Letter], letters_per_file: int, progress: Callable[[int], None]
) -> Mapping[str, Iterable[Letter]]:
    """Return each file's letters by file name. Iterating over them reports progress."""

    def part_from(start: int) -> Iterator[Letter]:
        for number, letter in enumerate(letters[start : start + letters_per_file], start + 1):
            yield letter
            progress(number)

    starts = range(0, len(letters), letters_per_file)
    if len(starts) == 1:
        return {PAGES_FILE: part_from(0)}
    digits = len(str(len(starts)))  # so that the names sort in order
    return {
        f"letters-{number:0{digits}}.html": part_from(start)
        for number, start in enumerate(starts, 1)
    }


def _print_written(
    prepared: Letters, target: Path, file_names: Sequence[str], *, as_json: bool
) -> None:
    count = len(prepared.recipients.letters)
    fingerprint = prepared.mailing.ballot.e if prepared.mailing.ballot else ""
    document = {"folder": str(target), "files": file_names, "letters": count, "e": fingerprint}
    amount = count_of(count, "letter")
    lines = [f"written: {target}, {amount}"]
    if prepared.order.kind.has_code:
        lines[0] += "; keep them secret, since anyone can vote with them"
    if fingerprint:
        lines.append(f"  fingerprint  {fingerprint}")
    lines.append(f"Open {file_names[0]} in a browser, and print it on one side of the paper")
    if prepared.order.kind == Kind.MINUTES:
        lines.append("Enclose the minutes, which `quorate meeting minutes --for-members` writes")
    console.print_result(document, *lines, as_json=as_json)
