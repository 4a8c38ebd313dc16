"""`quorate letters`: write voters' letters from the codes file."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from enum import StrEnum
from pathlib import Path
from typing import Annotated
from zoneinfo import ZoneInfo

import typer

from quorate_cli.options.common import (
    Settings,
    file_argument,
    file_name,
    file_option,
    name_option,
    with_settings,
)
from quorate_cli.options.locale import Language, check_zone
from quorate_cli.options.mail_account import as_option_error
from quorate_cli.options.prompts import read_text
from quorate_cli.output import console
from quorate_cli.output.mail import count_of, print_unverified, warn_of_local_links
from quorate_cli.output.progress import count_progress
from quorate_cli.output.roll import print_skipped
from quorate_client import LocalError
from quorate_office.letters.mailing import FILES, election_from_file
from quorate_office.letters.render import MAX_OWN_LINES, write_folder
from quorate_office.mail import Words
from quorate_office.mail.printing import (
    PAGES_FILE,
    TABLE_FILE,
    Letters,
    NoLettersError,
    Order,
    prepare_letters,
)
from quorate_office.organisation.mail_account import SettingError
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList, Letter, open_codes


class Paper(StrEnum):
    """The paper size."""

    A4 = "a4"
    LETTER = "letter"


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
    if not site and (default := stored.with_hosted_site(codes.parent).site):
        site = [default]
    if not site:
        raise typer.BadParameter(
            "--site is missing; `quorate organisation set --url` stores the voting site's address"
        )
    if not (listed := open_codes(codes)).exists:
        raise LocalError(f"{codes}: no such file; `quorate roll import --codes {codes}` writes it")
    with as_option_error():
        words = Words(text=read_text(text_from)) if text_from else None
    is_file = election is not None and election.endswith(FILES)
    order = Order(
        organisation=organisation or stored.name,
        contact=contact or stored.contact,
        sites=site,
        election=election_from_file(file_name(election)) if election and is_file else election,
        only=only or (),
        not_mailed=not_mailed,
        words=words,
        language=language or stored.language,
        paper=paper.value,
        zone=stored.zone if zone is None else ZoneInfo(zone),
    )
    done = _prepare(settings, listed, order)
    found = done.found
    target = folder or codes.with_suffix("")
    with count_progress("letters", len(found.letters), shown=not settings.json) as progress:
        parts = _parts(found.letters, split or len(found.letters), progress)
        files = {name: done.pages(part) for name, part in parts.items()}
        write_folder(target, {**files, TABLE_FILE: done.table()})
    if done.printed:
        with suppress(LocalError):  # a read-only folder still gives letters
            done.printed.save(listed.path.parent)
    print_skipped("letter", found.others)
    e = done.mailing.ballot.e if done.mailing.ballot else ""
    document = {
        "folder": str(target),
        "files": [*files, TABLE_FILE],
        "letters": len(found.letters),
        "e": e,
    }
    console.print_result(
        document,
        f"written: {target}, {count_of(len(found.letters), 'letter')}; keep them secret, since "
        "anyone can vote with them",
        *([f"  fingerprint  {e}"] if e else []),
        f"Open {next(iter(files))} in a browser, and print it on one side of the paper",
        as_json=settings.json,
    )


def _prepare(settings: Settings, codes: CodeList, order: Order) -> Letters:
    """Prepare the letters, and print their warnings. Only an election's name needs the cluster."""
    try:
        with settings.client() if isinstance(order.election, str) else nullcontext() as client:
            done = prepare_letters(client, codes, order)
    except NoLettersError as error:
        print_skipped("letter", error.others)
        raise
    except SettingError as error:
        if option := {"organisation": "--from", "contact": "--contact"}.get(error.field):
            raise typer.BadParameter(str(error), param_hint=option) from None
        raise
    if done.mailing.ballot and not done.is_verified:
        print_unverified(done.mailing.ballot.e)
    if done.has_local_links:
        warn_of_local_links(done.mailing.sites[0])
    if done.exceeds_frozen_roll:
        console.warn(
            "this list has more members than the election's frozen roll; to leave out those "
            "who cannot vote, give --election the election's name instead of its file"
        )
    if done.omits_words:
        console.warn(
            f"your own words have more than {MAX_OWN_LINES} printed lines, and are left out; "
            "give shorter ones with --text-from"
        )
    return done


def _parts(
    letters: Sequence[Letter], most: int, progress: Callable[[int], None]
) -> Mapping[str, Iterable[Letter]]:
    """Return each file's letters by file name. Iterating over them reports progress."""

    def taken(first: int) -> Iterator[Letter]:
        for number, letter in enumerate(letters[first : first + most], first + 1):
            yield letter
            progress(number)

    begins = range(0, len(letters), most)
    if len(begins) == 1:
        return {PAGES_FILE: taken(0)}
    digits = len(str(len(begins)))
    return {f"letters-{at:0{digits}}.html": taken(first) for at, first in enumerate(begins, 1)}
