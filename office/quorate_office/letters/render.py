"""Renders letters as one self-contained HTML page, or as CSV for a mail merge.

Output is streamed, because ten thousand letters take some hundred megabytes. Their folder is
written atomically and is private from the first byte, because its codes let anyone vote.
"""

import csv
import shutil
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack
from functools import cache
from io import StringIO
from pathlib import Path

from quorate_client.errors import local_error
from quorate_client.files.io import write_error
from quorate_common.files.writing import atomic_write, folder_entries, sync_folder
from quorate_counting.shares import WeightUnit
from quorate_office.letters.enclosures import enclosures_for
from quorate_office.letters.mailing import PAPERS, Mailing
from quorate_office.letters.news import News, NewsWriter
from quorate_office.letters.proxy_form import proxy_form
from quorate_office.letters.wording import Wording
from quorate_office.printing.qr_code import qr_svg
from quorate_office.printing.templates import print_template
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.csv_table import escape_formulas, format_roll_number
from quorate_proto.signing.codes import format_code

MAX_OWN_LINES = 10
"""A sheet has room for so many lines of the organisation's own words, notes and agenda."""
_LINE_CHARACTERS = 75
_WITH_AGENDA = frozenset({"invitation", "reminder"})
_WITH_PROXY_FORM = frozenset({"invitation", "correction"})
_SERVER_CODES = 2
"""A sheet has QR codes for so many servers. While one server is dead, one of them works."""


def write_pages(  # noqa: PLR0913 - what letters differ in
    mailing: Mailing,
    letters: Iterable[Letter],
    *,
    language: str = "en",
    paper: str = "a4",
    own: Mapping[str, str] | None = None,
    kind: str = "invitation",
    news: News | None = None,
) -> Iterator[str]:
    """Yield the HTML in chunks, with a sheet and any proxy form for each voter.

    `own` has the voters' own languages by login id. The others get `language`. Only a meeting has
    `news` and other kinds of letter. News is never shortened, so it may take further sheets.
    """
    own_languages = own or {}
    languages = {language, *own_languages.values()}
    wordings = {tag: Wording(tag, mailing.conventions) for tag in languages}
    common = {tag: _common_fields(mailing, wording, kind) for tag, wording in wordings.items()}
    news_writers = {tag: NewsWriter(news, mailing, tag) for tag in wordings}

    def sheet(letter: Letter) -> dict[str, object]:
        tag = own_languages.get(letter.name, language)
        passages = news_writers[tag].passages(letter.name)
        has_form = kind in _WITH_PROXY_FORM
        return {
            **common[tag],
            **_personal_fields(mailing, wordings[tag], letter),
            "language": tag,
            "preface": news_writers[tag].preface(kind, passages),
            "passages": passages,
            "form": proxy_form(mailing, tag, letter.display_name) if has_form else "",
        }

    return print_template("letters/letter.html", language).generate(
        common[language], language=language, paper=PAPERS[paper], letters=map(sheet, letters)
    )


def blank_proxy_form(mailing: Mailing, language: str) -> str:
    """Return a page with a meeting's proxy form alone."""
    wording = Wording(language)
    return print_template("letters/letter.html", language).render(
        language=language,
        text=wording,
        title=wording("meeting.absent"),
        paper="auto",
        letters=(),
        form=proxy_form(mailing, language),
    )


def fits_letter(text: str) -> bool:
    """Return whether the organisation's own words leave a letter on one sheet.

    A second sheet might go into the next voter's envelope, so longer words are left out.
    """
    printed_lines = sum(len(line) // _LINE_CHARACTERS + 1 for line in text.split("\n"))
    return printed_lines <= MAX_OWN_LINES


def has_room_for_words(mailing: Mailing, wording: Wording) -> bool:
    """Return whether the organisation's words fit, after what a restore has lost."""
    text, _ = wording.reworded(mailing.text)
    return fits_letter(_join_lines(" ".join(wording.loss(mailing)), text))


def _common_fields(mailing: Mailing, wording: Wording, kind: str) -> dict[str, object]:
    """Return the template variables that all letters of one language share."""
    ballot = mailing.ballot
    title: str = wording("letter.invitation")
    opening = ""
    if ballot is not None:
        title = ballot.title or ballot.name
        opening = wording("meeting.text" if ballot.meeting else "mail.invitation.text", title=title)
        if kind != "invitation":
            opening = wording(f"{'meeting' if ballot.meeting else 'mail'}.{kind}.text", title=title)
            title = wording.standard(ballot, kind, "subject", title)
    words, _ = wording.reworded(mailing.text)
    own_words = words if has_room_for_words(mailing, wording) else ""
    pages = mailing.pages
    notes, annex = _notes(mailing, wording, own_words) if kind in _WITH_AGENDA else ("", "")
    return {
        "organisation": mailing.organisation,
        "title": title,
        "text": wording,
        "own_words": own_words,
        "notes": notes,
        "annex": annex,
        "opening": opening,
        "when": _when(mailing, wording, kind),
        "has_ended": ballot is not None and ballot.has_ended,
        "scan": wording("letter.scan" if len(pages) == 1 else "letter.scan_several"),
        "pages": pages,
        "help": wording("letter.ask", contact=mailing.contact) if mailing.contact else "",
        "small_print": mailing.small_print_url,
        "documents": mailing.documents_url,
    }


def _when(mailing: Mailing, wording: Wording, kind: str) -> str:
    if kind in {"results", "minutes"}:
        return ""
    return wording.cancelled(mailing) if kind == "cancellation" else wording.period(mailing)


def _notes(mailing: Mailing, wording: Wording, own_words: str) -> tuple[str, str]:
    """Return what a restore has lost, and as much of a meeting's notes and agenda as fits.

    A member must be able to read every candidate and majority without a phone. If those do not
    fit, the second text is the whole agenda, for a sheet of its own.
    """
    ballot = mailing.ballot
    if ballot is None:
        return "", ""
    loss = " ".join(wording.loss(mailing))
    notes = ballot.notes
    if not fits_letter(_join_lines(loss, own_words, notes).strip()):
        notes = ""

    def fits(agenda: str) -> bool:
        return fits_letter(_join_lines(own_words, notes, agenda))

    whole = wording.agenda(ballot)
    if fits(whole) or not any(map(wording.particulars, ballot.agenda)):
        return _join_lines(loss, notes, wording.agenda(ballot, fits)), ""
    return _join_lines(loss, notes, wording.agenda_before_annex(ballot.agenda, fits)), whole


def _join_lines(*texts: str) -> str:
    return "\n".join(text for text in texts if text)


def _personal_fields(mailing: Mailing, wording: Wording, letter: Letter) -> Mapping[str, object]:
    """Return the template variables that differ between letters. Own keys mean no code."""
    server_links = list(mailing.server_links(letter).items())[:_SERVER_CODES]
    enclosures = enclosures_for(mailing, wording, letter)
    unit = mailing.ballot.weight_unit if mailing.ballot else ""
    return {
        "enclosures": [
            (enclosure, wording.particulars(enclosure.item, unit)) for enclosure in enclosures
        ],
        "name": letter.display_name,
        "number": letter.number,
        "code": format_code(letter.code) if letter.code else "",
        "qr_code": qr_svg(mailing.link(letter)) if letter.code else "",
        "server_codes": {name: qr_svg(link) for name, link in server_links},
        "reference": wording.reference(mailing.ballot, letter),
    }


COLUMNS = (
    "name",
    "group",
    "weight",
    "number",
    "code",
    "salt",
    "organisation",
    "contact",
    "election",
    "e",
    "opens",
    "ends",
    "pages",
    "link",
    "email",
    "display_name",
    "small_print",
)
"""The table's columns. `share`, `language`, `server_links` and `news` follow where they apply.

A meeting adds `agenda`, `documents`, and for item 3 in advance `item_3_code` and `item_3_link`.
"""
_BOM = "\ufeff"  # by which spreadsheets know UTF-8


def write_table(  # noqa: PLR0913 - what rows differ in
    mailing: Mailing,
    letters: Iterable[Letter],
    list_unit: str = "",
    languages: Mapping[str, str] | None = None,
    news: Mapping[str, str] | None = None,
    *,
    language: str = "en",
) -> Iterator[str]:
    """Yield CSV rows. The `link` column contains the code, and is suitable for a QR code.

    Letters without an election have their shares in `list_unit`. `languages` and the texts of
    `news` are by login id. A voter without a language has `language`.
    """
    unit = _share_unit(mailing, list_unit)
    columns = list(COLUMNS)
    if unit:
        columns.append("share")
    if languages:
        columns.append("language")
    if mailing.servers:
        columns.append("server_links")
    if news:
        columns.append("news")
    columns += _meeting_columns(mailing)
    yield _BOM + _csv_row(columns)

    @cache
    def agenda_in(tag: str) -> str:
        return Wording(tag, mailing.conventions).agenda(mailing.ballot) if mailing.ballot else ""

    common_cells = _common_cells(mailing)
    for letter in letters:
        cells = common_cells | {
            "name": letter.name,
            "group": letter.group,
            "weight": str(letter.weight),
            "number": format_roll_number(letter.number),
            "code": format_code(letter.code) if letter.code else "",
            "salt": letter.salt,
            "link": mailing.link(letter) if letter.code else "",
            "email": letter.email,
            "display_name": letter.display_name,
            "share": unit.format(letter.weight) if unit else "",
            "language": languages[letter.name] if languages else "",
            "server_links": " ".join(mailing.server_links(letter).values()),
            "news": news.get(letter.name, "") if news else "",
            "agenda": agenda_in(languages[letter.name] if languages else language),
            "documents": mailing.documents_url,
            **_enclosed_cells(mailing, letter),
        }
        yield _csv_row(escape_formulas([cells[column] for column in columns]))


def _meeting_columns(mailing: Mailing) -> list[str]:
    if mailing.ballot is None or mailing.ballot.has_ended or not mailing.ballot.agenda:
        return []
    documents = ["documents"] if mailing.documents_url else []
    return ["agenda", *documents, *_enclosed_cells(mailing, reader=None)]


def _enclosed_cells(mailing: Mailing, reader: Letter | None) -> dict[str, str]:
    """Return the code and the link of each election in advance. Without an entry they are empty."""
    cells: dict[str, str] = {}
    for ballot in mailing.ballot.advance if mailing.ballot else ():
        letter = ballot.letters.get(reader.name) if reader else None
        code = ""
        link = ""
        if letter and letter.code:
            code = format_code(letter.code)
            link = mailing.about(ballot.election).link(letter)
        cells[f"item_{ballot.item.number}_code"] = code
        cells[f"item_{ballot.item.number}_link"] = link
    return cells


def _share_unit(mailing: Mailing, list_unit: str) -> WeightUnit:
    """Return the unit of the column `share`. It is false if the table has no such column."""
    ballot = mailing.ballot
    if ballot is None:
        return WeightUnit(list_unit)
    return WeightUnit(ballot.weight_unit if ballot.weighted or ballot.meeting else "")


def _common_cells(mailing: Mailing) -> dict[str, str]:
    """Return the cells that are the same in every row."""
    ballot = mailing.ballot

    def local_time(time_us: int) -> str:
        return mailing.local(time_us).isoformat(" ", "minutes") if time_us else ""

    return {
        "organisation": mailing.organisation,
        "contact": mailing.contact,
        "election": ballot.title if ballot else "",
        "e": ballot.e if ballot else "",
        "opens": local_time(ballot.opens_us) if ballot else "",
        "ends": local_time(ballot.ends_us) if ballot else "",
        "pages": " ".join(mailing.pages),
        "small_print": mailing.small_print_url,
    }


def _csv_row(cells: Iterable[str]) -> str:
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
    """Write a new folder under another name, and rename it once it is complete."""
    staging = Path(tempfile.mkdtemp(prefix=f".{folder.name}.", dir=folder.parent))
    try:
        _write_into(staging, files)
        staging.rename(folder)
    except BaseException:
        shutil.rmtree(staging, ignore_errors=True)
        raise
    sync_folder(folder.parent)


def _write_into(folder: Path, files: Mapping[str, Iterable[str]]) -> None:
    """Write the files into a folder. After a failure, none of them is left."""
    with ExitStack() as undo:
        for name, chunks in files.items():
            atomic_write(folder / name, map(str.encode, chunks), replace=False)
            undo.callback((folder / name).unlink)
        undo.pop_all()
