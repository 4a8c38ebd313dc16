"""Renders letters as one self-contained HTML page, or as CSV for a mail merge.

Output is streamed, because ten thousand letters take some hundred megabytes. Their folder is
written atomically and is private from the first byte, because its codes let anyone vote.
"""

import csv
import shutil
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack
from io import StringIO
from pathlib import Path

from quorate_client.errors import local_error
from quorate_client.files.io import write_error
from quorate_common.files.writing import atomic_write, folder_entries, sync_folder
from quorate_counting.shares import WeightUnit
from quorate_office.letters.mailing import PAPERS, Mailing
from quorate_office.letters.proxy_form import proxy_form
from quorate_office.letters.wording import Wording
from quorate_office.print_templates import print_template
from quorate_office.qr_code import qr_svg
from quorate_office.roll.credentials import Letter
from quorate_office.roll.csv_table import escape_formulas, format_roll_number
from quorate_proto.signing.codes import format_code

MAX_OWN_LINES = 10
_LINE_CHARACTERS = 75


def write_pages(
    mailing: Mailing,
    letters: Iterable[Letter],
    *,
    language: str = "en",
    paper: str = "a4",
    own: Mapping[str, str] | None = None,
) -> Iterator[str]:
    """Yield the HTML in chunks, a sheet and any proxy form per voter. `own`: their languages."""
    wordings = {tag: Wording(tag) for tag in {language, *(own or {}).values()}}
    common = {tag: _common(mailing, it) | {"language": tag} for tag, it in wordings.items()}
    tagged = (((own or {}).get(letter.name, language), letter) for letter in letters)
    sheets = (
        {
            **common[tag],
            **_personal(mailing, wordings[tag], it),
            "form": proxy_form(mailing, tag, it.display_name),
        }
        for tag, it in tagged
    )
    template = print_template("letters/letter.html", language)
    return template.generate(common[language], paper=PAPERS[paper], letters=sheets)


def blank_proxy_form(mailing: Mailing, language: str) -> str:
    """Return a page with a meeting's proxy form alone."""
    text = Wording(language)
    form = proxy_form(mailing, language)
    page = {"language": language, "text": text, "title": text("meeting.absent"), "paper": "auto"}
    return print_template("letters/letter.html", language).render(page, letters=(), form=form)


def fits_letter(text: str) -> bool:
    """Return whether the organisation's own words leave a letter on one sheet.

    A second sheet might go into the next voter's envelope, so longer words are left out.
    """
    lines = text.split("\n")
    return sum(len(line) // _LINE_CHARACTERS + 1 for line in lines) <= MAX_OWN_LINES


def has_room_for_words(mailing: Mailing, wording: Wording) -> bool:
    """Return whether the organisation's words fit, after what a restore has lost."""
    text, _ = wording.reworded(mailing.text)
    return fits_letter(_lines(" ".join(wording.loss(mailing)), text))


def _common(mailing: Mailing, wording: Wording) -> dict[str, object]:
    """Return the template variables that all letters of one language share."""
    ballot = mailing.ballot
    pages = mailing.pages
    title = wording("letter.invitation") if ballot is None else ballot.title or ballot.name
    invitation = "meeting.text" if ballot and ballot.meeting else "mail.invitation.text"
    opening = "" if ballot is None else wording(invitation, title=title)
    loss = " ".join(wording.loss(mailing))
    words, _ = wording.reworded(mailing.text)
    own_words = words if has_room_for_words(mailing, wording) else ""
    notes = "" if ballot is None else ballot.notes
    notes = notes if fits_letter(_lines(loss, own_words, notes).strip()) else ""
    above = [each for each in (own_words, notes) if each]
    agenda = wording.agenda(
        ballot.agenda if ballot else (), lambda text: fits_letter("\n".join([*above, text]))
    )
    return {
        "organisation": mailing.organisation,
        "title": title,
        "text": wording,
        "own_words": own_words,
        "notes": _lines(loss, notes, agenda),
        "opening": opening,
        "when": wording.period(mailing),
        "scan": wording("letter.scan" if len(pages) == 1 else "letter.scan_several"),
        "pages": pages,
        "help": mailing.contact and wording("letter.ask", contact=mailing.contact),
        "small_print": mailing.small_print_url,
    }


def _lines(*texts: str) -> str:
    return "\n".join(filter(None, texts))


def _personal(mailing: Mailing, wording: Wording, letter: Letter) -> Mapping[str, object]:
    """Return the template variables that differ between letters."""
    return {
        "name": letter.display_name,
        "number": letter.number,
        "code": letter.code and format_code(letter.code),
        "qr_code": letter.code and qr_svg(mailing.link(letter)),
        "reference": wording.reference(mailing.ballot, letter),
    }


COLUMNS = (
    *("name", "group", "weight", "number", "code", "salt", "organisation", "contact"),
    *("election", "e", "opens", "ends", "pages", "link"),
    *("email", "display_name", "small_print"),
)
_BOM = "\ufeff"  # by which spreadsheets know UTF-8


def write_table(
    mailing: Mailing,
    letters: Iterable[Letter],
    list_unit: str = "",
    languages: Mapping[str, str] | None = None,
) -> Iterator[str]:
    """Yield CSV rows. The `link` column contains the code, and is suitable for a QR code.

    Letters without an election have their shares in `list_unit`. `languages` are by login id.
    """
    ballot = mailing.ballot
    pages = mailing.pages
    times = ["", ""]
    title = ""
    e = ""
    if ballot is not None:
        title = ballot.title
        e = ballot.e
        times = [
            mailing.local(time).isoformat(" ", "minutes") if time else ""
            for time in (ballot.opens_us, ballot.ends_us)
        ]
    has_shares = ballot is not None and (ballot.weighted or ballot.meeting)
    unit = WeightUnit(list_unit if ballot is None else ballot.weight_unit * bool(has_shares))
    yield _BOM + _row([*COLUMNS, *["share"] * bool(unit), *["language"] * bool(languages)])
    for letter in letters:
        code = letter.code and format_code(letter.code)
        personal = [
            letter.name,
            letter.group,
            str(letter.weight),
            format_roll_number(letter.number),
            code,
        ]
        common = [letter.salt, mailing.organisation, mailing.contact, title, e, *times]
        link = mailing.link(letter) if code else ""
        later = [letter.email, letter.display_name, mailing.small_print_url]
        later += [unit.format(letter.weight)] if unit else []
        later += [languages[letter.name]] if languages else []
        yield _row(escape_formulas([*personal, *common, " ".join(pages), link, *later]))


def _row(cells: Iterable[str]) -> str:
    text = StringIO()
    csv.writer(text).writerow(cells)
    return text.getvalue()


def write_folder(folder: Path, files: Mapping[str, Iterable[str]]) -> None:
    """Write files (mode 0600) into a new folder (0700) or an empty one, durably.

    `files` maps names to chunks of text. Raises LocalError, also if the folder is not empty.
    """
    try:
        if not folder.exists():
            _write_beside(folder, files)
        elif folder.is_dir() and not folder_entries(folder):
            _write_into(folder, files)  # it may be a mount point, which cannot be renamed onto
        else:
            raise local_error(
                f"{folder}: already exists; remove it, or choose another folder",
                code="file-exists",
                file=folder,
            )
    except OSError as error:
        raise write_error(folder, error) from error


def _write_beside(folder: Path, files: Mapping[str, Iterable[str]]) -> None:
    staging = Path(tempfile.mkdtemp(prefix=f".{folder.name}.", dir=folder.parent))
    try:
        _write_into(staging, files)
        staging.rename(folder)
    except BaseException:
        shutil.rmtree(staging, ignore_errors=True)
        raise
    sync_folder(folder.parent)


def _write_into(folder: Path, files: Mapping[str, Iterable[str]]) -> None:
    with ExitStack() as undo:
        for name, chunks in files.items():
            atomic_write(folder / name, map(str.encode, chunks), replace=False)
            undo.callback((folder / name).unlink)
        undo.pop_all()
