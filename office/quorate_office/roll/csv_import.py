"""Finds the voters in a member list, and every error in it.

The header names the columns, in any order; other columns are ignored. All errors are reported
together, so that the file needs fixing only once.
"""

import re
import sys
import unicodedata
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date
from functools import partial
from pathlib import Path
from shlex import quote
from types import MappingProxyType
from typing import NamedTuple

from quorate_client import LocalError
from quorate_client.keys import read_public_keys
from quorate_common.messages import Message, message_of
from quorate_counting.display import quoted
from quorate_counting.formats.model import excerpt, listing
from quorate_counting.formats.table import (
    SPREADSHEET_ERROR,
    Row,
    RowLabels,
    Table,
    is_remark,
)
from quorate_counting.shares import WeightUnit
from quorate_counting.vocabulary import FIRST_LANGUAGES, ExactWords, Words
from quorate_office.roll.accounts import account_key, find_account_column, read_accounts
from quorate_office.roll.columns import FIELDS as FIELDS  # noqa: PLC0414
from quorate_office.roll.columns import (
    Columns,
    are_numbers,
    are_row_numbers,
    find_by_content,
    find_column,
    find_columns,
    find_shares,
    former_name_columns,
    guess_header,
    has_header,
    is_guess,
    possible_weights,
    unclear_addresses,
)
from quorate_office.roll.columns import HeaderError as HeaderError  # noqa: PLC0414
from quorate_office.roll.csv_table import parse_tables
from quorate_office.roll.eligibility import Filter, apply_filters, find_lapsed
from quorate_office.roll.findings import Finding as Finding  # noqa: PLC0414
from quorate_office.roll.findings import note
from quorate_office.roll.languages import parse_language, unknown_language
from quorate_office.roll.memberships import one_row_each, rows_by_owner
from quorate_office.roll.shares.column import ColumnScale, Weights
from quorate_office.roll.shares.reading import MAX_WEIGHT as MAX_WEIGHT  # noqa: PLC0414
from quorate_office.roll.shares.reading import Scale, ShareColumn
from quorate_office.roll.suggestions import map_options, suggest_columns, suggestion_notes
from quorate_proto.signing.confusables import MAX_NAME_BYTES, legibility_error, tidy, visual_form
from quorate_proto.signing.ed25519 import is_voter_key

MAX_MISTAKES = 10_000  # reading stops after so many
MAX_EMAIL_CHARS = 254
SUMMABLE = frozenset({"name-duplicate", "membership-repeated"})
"""The errors that `sums_weights` may cure, in a list with weights."""
NUMBER_SEPARATOR = " + "
"""Joins the member numbers of an owner's lines. Only the first one identifies the owner."""
_MAX_DIGITS = 15  # of any number here
_EMAIL = re.compile(r"""(?![=+-])[^\s@<>(),;:"\\]+@[\w-]+(?:\.[\w-]+)+""")
_NO_NAME = re.compile(r".*(?::|[0-9][-./][0-9]+[-./][0-9]).*|[\W\d_]+|(?i:n/a)")
_GARBLED = re.compile("\ufffd|[ÃÂ][\x80-\xbf\u0152-\u2122]|[?]|</[a-z]+>|&#?[a-z0-9]+;")
"""Traces of a wrong encoding or of HTML from an earlier program."""
_LABEL = Words(r"(?<!\S)<statuses.label>(?!\S)")
_SKIPPED = RowLabels(partial(ExactWords, only=FIRST_LANGUAGES))
"""The rows that imports have always skipped. A total in another language only gets a note."""
_ADDRESS_SEPARATOR = re.compile(r"[\s,;/|<>()]+")
_NAME_WITH_ADDRESS = re.compile(r"([^<>@]*[^<>@ ]) ?<([^<>@ ]+@[^<>@ ]+)>")


@dataclass(frozen=True, slots=True, kw_only=True)
class ListOptions:
    """How to read a member list.

    Attributes:
        encoding: of a CSV file that is not Unicode.
        sheet: of a workbook in which several have names.
        named: headings by field. "First+Last" joins two columns with a space.
        filters: conditions that a row must meet.
        number_namesakes: add the member number to each name that several members have.
        reads_key_files: whether the column `key` may name files on this machine.
        weight_unit: the weights are shares of this unit. An import takes the store's for None.
        picks_unit: take the unit that the shares need, if they do not fit `weight_unit`.
        decimal_mark: "." or ",", for shares such as `1,250`.
        share_meaning: 0 or 1, the officer's answer for shares that have two meanings.
        find_scale: returns the scale of the shares on the roll. An import sets it.
        sums_weights: add up the lines of one owner. An import does as the last one for None.
        suggested: the fields of `named` whose columns a form has filled in by itself.
    """

    encoding: str | None = None
    sheet: str = ""
    named: Mapping[str, str] = field(default_factory=dict[str, str])
    filters: Sequence[Filter] = ()
    number_namesakes: bool = False
    reads_key_files: bool = True
    weight_unit: WeightUnit | None = None
    picks_unit: bool = False
    decimal_mark: str = ""
    share_meaning: int | None = None
    find_scale: Callable[[], Scale] = Scale
    sums_weights: bool | None = None
    suggested: Collection[str] = ()


class Entry(NamedTuple):
    """A voter in the file. An empty, zero or None field was not given."""

    line: int
    name: str
    group: str = ""
    weight: int = 0
    keys: tuple[bytes, bytes] | None = None
    """The voter's own public login key and ballot key."""
    number: int = 0
    """The number on the roll, from an export of it."""
    member_number: str = ""
    """The organisation's own number. Like the address, it identifies them in the next import."""
    email: str = ""
    """It is saved in the code list, and never sent to a node."""
    shown_as: str = ""
    """In a plan, `name` is the login id, and this is the display name if it differs."""
    aliases: tuple[str, ...] = ()
    """Other names under which an earlier release may have imported this line."""
    empty: tuple[str, ...] = ()
    """The fields that have a column, and nothing in it on this line."""
    language: str = ""

    @property
    def display_name(self) -> str:
        """The voter's name as people should see it."""
        return self.shown_as or self.name

    def with_login_id(self, login_id: str) -> "Entry":
        """Return the entry under a login id. Its name becomes the display name."""
        if login_id == self.name and not self.shown_as:
            return self
        return self._replace(name=login_id, shown_as="" if login_id == self.name else self.name)


class Entries(NamedTuple):
    """The voters of a file, in its order. `columns` has the headings that each field came from.

    `headings` are all of the file's. `left_out` are the lines that do not pass the filters.
    `guessed` are the fields whose column neither the officer nor a plain heading has given.
    """

    voters: list[Entry]
    findings: list[Finding]
    columns: Mapping[str, Sequence[str]] = MappingProxyType({})
    headings: Sequence[str] = ()
    left_out: Sequence[Entry] = ()
    guessed: Collection[str] = ()
    reasons: Mapping[int, tuple[str, str]] = MappingProxyType({})
    """For each line of `left_out`, the heading and the cell that a filter refuses."""


class WholeList(NamedTuple):
    """A file's voters, the scale of their weights, and their accounts by line."""

    entries: Entries
    shares: ColumnScale
    accounts: Mapping[int, str]


def read_member_list(data: bytes, path: Path, options: ListOptions) -> Entries:
    """Return the voters in a CSV file or a workbook. Raises LocalError if it cannot be read.

    `path` appears in errors, and key files are relative to its folder.
    """
    return read_with_unit(data, path, options)[0]


def read_with_unit(data: bytes, path: Path, options: ListOptions) -> tuple[Entries, WeightUnit]:
    """Like `read_member_list`, with the unit of the weights."""
    found = read_whole_list(data, path, options)
    return found.entries, found.shares.scale.unit


def read_whole_list(data: bytes, path: Path, options: ListOptions) -> WholeList:
    """Like `read_with_unit`, with the whole scale and the accounts."""
    tables = parse_tables(data, path, options.encoding, options.sheet)
    lists = [table for table in tables if has_header(table.rows, options.named)]
    if len(lists) > 1:
        names = listing(table.sheet for table in lists)
        raise LocalError(
            Message(
                f"{path}: several sheets have names: {names}; choose one with --sheet NAME",
                code="sheet-ambiguous",
                sheets=names,
            )
        )
    table = max(lists or tables, key=lambda table: len(table.rows))
    found = _find_entries(table.rows, path, options)
    found.entries.findings[:0] = _workbook_notes(table, tables)
    return found


def find_entries(
    rows: Sequence[Row], path: Path, *, named: Mapping[str, str] | None = None
) -> Entries:
    """Like `read_member_list`, for a table's rows."""
    return _find_entries(rows, path, ListOptions(named=named or {}))[0]


def _workbook_notes(table: Table, tables: Sequence[Table]) -> Iterator[Finding]:
    if len(tables) > 1:
        text = f"only the sheet {table.sheet!r} is read; see --sheet"
        yield note(0, Message(text, code="sheet-chosen", sheet=table.sheet))
    if table.hides_rows:
        text = "the workbook has hidden rows, which are read like the others; see --where"
        yield note(0, Message(text, code="rows-hidden"))


def _find_entries(rows: Sequence[Row], path: Path, options: ListOptions) -> WholeList:
    at, columns = _find_or_suggest_columns(rows, path, options.named)
    header = rows[at]
    findings = list[Finding]()
    members = without_remarks(rows, at, columns, findings)
    columns |= _guess_columns(header, members, columns, options)
    account = find_account_column(header, members, columns, options.named, path)
    titles = {name: [header.cells[p] for p in each] for name, each in (columns | account).items()}
    guessed = _guessed(titles, members, account, options)
    findings += _column_notes(header, members, columns | account, guessed, options)
    used = {place for places in (columns | account).values() for place in places}
    others = [place for place, title in enumerate(header.cells) if title and place not in used]
    findings += _unused_note(header, rows[at + 1 :], others, options.filters)
    counts_rows = "member number" not in options.named and are_row_numbers(
        header, members, columns.get("member number", ())
    )
    reasons = dict[int, tuple[str, str]]()
    passed, filter_notes = apply_filters(header, members, options.filters, path, reasons)
    left_out = _left_out(members, passed, columns)
    members, further, repeated = _first_rows(header, passed, columns, options)
    weights = _weights(header, passed, columns, options)
    findings += filter_notes + repeated
    readings = [columns["name"], *former_name_columns(header, columns["name"])]
    voters = list[Entry]()
    mistakes = 0
    key_folder = path.parent if options.reads_key_files else None
    for row in members:
        if mistakes >= MAX_MISTAKES:
            text = f"the check stopped after {MAX_MISTAKES:,} errors; is this the right file?"
            stopped = Finding(0, Message(text, code="csv-too-many-errors", most=MAX_MISTAKES))
            return WholeList(Entries(voters, [stopped, *findings], titles), weights.scale, {})
        before = len(findings)
        lines = further.get(row.line) or (row,)
        if wide := [each for each in lines if any(each.cells[len(header.cells) :])]:
            findings.append(_too_many_cells(wide[0], header))
        else:
            entry = _parse_entry(row, columns, key_folder, findings)
            entry = _with_all_lines(entry, lines, columns, weights, findings)
            voters.append(_with_aliases(entry, [row.text(each) for each in readings]))
        mistakes += sum(finding.wrong for finding in findings[before:])
    if options.number_namesakes:
        voters = _with_numbered_namesakes(voters)
    findings += _check_are_people(voters, header.text(columns["name"]))
    if counts_rows:
        voters = [voter._replace(member_number="") for voter in voters]
        left_out = [each._replace(member_number="") for each in left_out]
    accounts = read_accounts(members, account, findings)
    # With weights, lines of one name are more likely one owner's.
    _check_duplicates(voters, {} if "weight" in columns else accounts, findings)
    findings += _check_shared_fields(voters)
    findings += _check_addresses(voters, has_column="email" in columns)
    today = date.today()  # noqa: DTZ011 - the officer's own day
    findings += find_lapsed(
        header, members, [*others, *columns.get("group", ())], columns["name"], today
    )
    if further and not counts_rows:
        voters = [_with_all_numbers(each, further.get(each.line, ()), columns) for each in voters]
    if "weight" in columns and not options.sums_weights:
        findings = list(map(_offering_sum, findings))
    entries = Entries(voters, findings, titles, header.filled, left_out, guessed, reasons)
    return WholeList(entries, weights.scale, accounts)


def _find_or_suggest_columns(
    rows: Sequence[Row], path: Path, named: Mapping[str, str]
) -> tuple[int, Columns]:
    """Like `find_columns`. Its error names the columns that the headings suggest."""
    try:
        return find_columns(rows, path, named)
    except HeaderError as error:
        index = guess_header(rows) if rows and not named.get("name") else None
        if index is None:
            raise
        suggested = suggest_columns(rows[index], rows[index + 1 :], {})
        if "name" not in suggested:
            raise
        unnamed = {name: places for name, places in suggested.items() if name not in named}
        options = map_options(rows[index], unnamed)
        text = f"{error}; if the headings mean what they seem to, add {options}"
        raise HeaderError(text, error.titles) from None


def _unused_note(
    header: Row, rows: Sequence[Row], others: Sequence[int], filters: Sequence[Filter]
) -> Iterator[Finding]:
    filtered = {find_column(header, each.column) for each in filters}
    headings = [repr(header.cells[place]) for place in others if place not in filtered]
    headings += (
        f"#{place + 1}"
        for place, title in enumerate(header.cells)
        if not title and any(row.text([place]) for row in rows)
    )
    if unused := ", ".join(headings):
        text = f"columns that are not used: {unused}; use --map to assign them"
        yield note(header.line, Message(text, code="csv-unused-columns", columns=unused))


def _guess_columns(
    header: Row, rows: Sequence[Row], columns: Columns, options: ListOptions
) -> Columns:
    guessed = find_by_content(header, rows, columns, options.named)
    if (options.weight_unit or options.picks_unit) and "weight" not in options.named:
        guessed |= find_shares(header, rows, columns | guessed, whole_too=bool(options.weight_unit))
    return guessed


def _first_rows(
    header: Row, rows: Sequence[Row], columns: Columns, options: ListOptions
) -> tuple[list[Row], dict[int, list[Row]], list[Finding]]:
    """Return a row for each member, and by its line all rows of those that are added up."""
    owners = list[list[Row]]()
    unsummable = list[Finding]()
    has_namesakes = options.number_namesakes
    if options.sums_weights and "weight" in columns:
        owners, unsummable = rows_by_owner(header, rows, columns, has_namesakes=has_namesakes)
        rows = [each[0] for each in owners]
    kept, repeated = one_row_each(header, rows, columns, has_namesakes=has_namesakes)
    return kept, {each[0].line: each for each in owners if each[1:]}, unsummable + repeated


def _weights(header: Row, rows: Sequence[Row], columns: Columns, options: ListOptions) -> Weights:
    """Return the weights' reader. An export's `weight` is whole in any unit."""
    places = columns.get("weight", ())
    unit = options.weight_unit or WeightUnit()
    is_export = "roll number" in columns
    if unit and is_export and header.text(places) == "weight":
        return Weights(rows, places, unit, is_export=True, are_whole=True)
    return Weights(
        rows,
        places,
        unit,
        picks_unit=options.picks_unit,
        decimal_mark=options.decimal_mark,
        meaning=options.share_meaning,
        find_scale=options.find_scale,
        is_export=is_export,
    )


def _with_all_lines(
    entry: Entry, rows: Sequence[Row], columns: Columns, weights: Weights, findings: list[Finding]
) -> Entry:
    """Return an entry with the weight of its owner's rows, and their first address and language."""
    entry = _with_language(entry, rows, columns.get("language", []), findings)
    if "weight" not in columns:
        return entry
    email = entry.email
    for row in rows[1:]:
        email = email or _parse_email(row.text(columns.get("email", ())), row.line, findings)
    empty = tuple(each for each in entry.empty if each != "email" or not email)
    weight = weights.sum_of(entry.name, rows, findings)
    return entry._replace(weight=weight, email=email, empty=empty)


def _with_language(entry: Entry, rows: Sequence[Row], at: list[int], notes: list[Finding]) -> Entry:
    """Return an entry with the first language among its owner's rows."""
    for row in rows if at else ():
        if language := parse_language(text := row.text(at)):
            return entry._replace(language=language)
        if text:
            notes.append(note(row.line, unknown_language(text)))
    return entry


def _with_all_numbers(entry: Entry, rows: Sequence[Row], columns: Columns) -> Entry:
    """Return an entry with the member numbers of its owner's rows, as many as fit."""
    numbers = [entry.member_number] if entry.member_number else []
    for row in rows[1:]:
        number = tidy(row.text(columns.get("member number", ())))
        is_new = number and member_number_key(number) not in map(member_number_key, numbers)
        if is_new and not text_problem(NUMBER_SEPARATOR.join([*numbers, number])):
            numbers.append(number)
    return entry._replace(member_number=NUMBER_SEPARATOR.join(numbers))


def _offering_sum(finding: Finding) -> Finding:
    if finding.code not in SUMMABLE or not isinstance(old := finding.text, Message):
        return finding
    text = f"{old}; to add up one owner's lines, add --sum-weights"
    return finding._replace(text=Message(text, old.code, **old.params))


def _left_out(rows: Sequence[Row], passed: Sequence[Row], columns: Columns) -> list[Entry]:
    """Return the rows that have not passed, to recognise voters by. Their errors do not matter."""
    lines = {row.line for row in passed}
    keyless = {name: places for name, places in columns.items() if not name.endswith("key")}
    return [_parse_entry(row, keyless, None, []) for row in rows if row.line not in lines]


def _guessed(
    titles: Mapping[str, Sequence[str]], rows: Sequence[Row], account: Columns, options: ListOptions
) -> list[str]:
    """Return the fields whose column is a guess. An export of the roll leaves nothing open."""
    is_blank = {name for name, at in account.items() if not any(row.text(at) for row in rows)}
    return [
        name
        for name, (title, *_) in titles.items()
        if name not in options.named or name in options.suggested
        if name not in is_blank and (name == "email" or "roll number" not in titles)
        if is_guess(name, title)
    ]


def _guess(name: str, title: str) -> Message:
    text = (
        f"{title!r} is read as {name}, which is a guess; confirm it with --map "
        f"{quote(f'{name}={title}')}, or ignore the column with --map {name}="
    )
    if name == "email":
        return Message(text, code="email-guessed", column=title)
    if name == "weight":
        return Message(text, code="weight-guessed", column=title)
    return Message(text, code="account-guessed", column=title)


def _column_notes(
    header: Row, rows: Sequence[Row], columns: Columns, guessed: Sequence[str], options: ListOptions
) -> Iterator[Finding]:
    yield from (note(header.line, _guess(name, header.text(columns[name]))) for name in guessed)
    if "email" not in options.named and (title := unclear_addresses(header, rows, columns)):
        text = (
            f"the addresses under {title!r} may be other people's, who would get the codes; add "
            f"--map email= to ignore them, or --map {quote(f'email={title}')} if they are the "
            "members' own"
        )
        yield Finding(header.line, Message(text, code="email-column-unclear", column=title))
    suggested = suggest_columns(header, rows, columns)
    yield from suggestion_notes(header, suggested, options.named)
    weights = [] if "weight" in columns else list(possible_weights(header, rows, columns))
    weights += (header.cells[place] for place in suggested.get("weight", ()))
    for title in dict.fromkeys(weights):
        text = (
            f"{title!r} may have weights, but is not read, so new voters get one vote each; to "
            f"use it, add --map {quote(f'weight={title}')}"
        )
        if shares := find_shares(header, rows, columns, whole_too=False):
            unit = ShareColumn(row.text(shares["weight"]) for row in rows).fitting_unit()
            is_meant = header.text(shares["weight"]) == title
            text += f" --weight-unit {unit.text or '0.001'}" * is_meant
        yield note(header.line, Message(text, code="weights-unused", column=title))


def _with_aliases(entry: Entry, readings: Sequence[str]) -> Entry:
    forms = (form for text in readings for form in (text, without_leading_zeros(text)))
    aliases = dict.fromkeys(tidy(form) for form in forms if form not in ("", entry.name))
    return entry._replace(aliases=tuple(aliases)) if aliases else entry


def without_leading_zeros(text: str) -> str:
    """Return a cell as a spreadsheet stores it: `00042` becomes `42`."""
    return text.lstrip("0") or "0" if text.isdecimal() else text


def without_remarks(
    rows: Sequence[Row], header: int, columns: Columns, findings: list[Finding]
) -> list[Row]:
    """Return the rows that are members. Titles, totals and footers get a note."""
    end = len(rows)
    email = columns.get("email", ())
    while (
        end > header + 1
        and _SKIPPED.is_remark(rows[end - 1])
        and "@" not in rows[end - 1].text(email)
    ):
        end -= 1
    members = list[Row]()
    remarks = [*rows[:header], *rows[end:]]
    for row in rows[header + 1 : end]:
        if row.cells == rows[header].cells:
            message = Message(
                "this line repeats the headings and is skipped", code="csv-repeated-header"
            )
            findings.append(note(row.line, message))
        else:
            is_total = _SKIPPED.is_total(row) and "@" not in row.text(email)
            (remarks if is_total else members).append(row)
    for row in remarks:
        text = excerpt(", ".join(row.filled))
        message = Message(f"{text} is not a member and is skipped", code="csv-remark", text=text)
        findings.append(note(row.line, message))
        if (stated := _SKIPPED.stated_count(row)) not in (None, len(members)):
            message = Message(
                f"this line says {stated:,}, but the list has {len(members):,}; check that the "
                "file is complete",
                code="csv-count-differs",
                stated=stated,
                count=len(members),
            )
            findings.append(note(row.line, message))
    return members


def _too_many_cells(row: Row, header: Row) -> Finding:
    cells = len(row.cells)
    titles = len(header.cells)
    text = (
        f"this line has {cells} cells, but there are {titles} headings; put values that contain a "
        "comma in quotation marks"
    )
    message = Message(text, code="csv-too-many-cells-in-row", cells=cells, titles=titles)
    return Finding(row.line, message)


def _parse_entry(
    row: Row, columns: Mapping[str, list[int]], key_folder: Path | None, findings: list[Finding]
) -> Entry:
    def say(message: str) -> None:
        findings.append(Finding(row.line, message))

    def cell(field: str) -> str:
        return row.text(columns[field]) if field in columns else ""

    name = tidy(cell("name"))
    group = sys.intern(tidy(cell("group")))
    address = cell("email")
    if "<" in name and (found := _NAME_WITH_ADDRESS.fullmatch(name)):
        name = found[1]
        address = address or found[2]
    weight = cell("weight")
    number = cell("roll number").replace("-", "")
    if not name:
        say(Message("the name is missing", code="name-missing"))
    elif problem := text_problem(name):
        say(
            Message(
                f"the name {quoted(name)} {problem}",
                code="name-invalid",
                name=name,
                problem=problem,
            )
        )
    if group and (problem := text_problem(group)):
        say(
            Message(
                f"the group {quoted(group)} {problem}",
                code="group-invalid",
                group=group,
                problem=problem,
            )
        )
    keys = None
    try:
        keys = _parse_keys(cell("key"), cell("login key"), cell("ballot key"), key_folder)
    except LocalError as error:
        say(message_of(error))
    on_roll = int(number) if _is_number(number) else 0
    email = _parse_email(address, row.line, findings)
    member = cell("member number")
    given = {"weight": weight, "group": group, "email": address, "member number": member}
    empty = tuple(field for field, text in given.items() if not text and field in columns)
    return Entry(row.line, name, group, 0, keys, on_roll, member, email, empty=empty)


def is_email(text: str) -> bool:
    """Return whether a text is one bare e-mail address."""
    return len(text) <= MAX_EMAIL_CHARS and text.isprintable() and bool(_EMAIL.fullmatch(text))


def member_number_key(number: str) -> str:
    """Return the form in which member numbers are compared. Spreadsheets drop leading zeros."""
    return number.partition(NUMBER_SEPARATOR)[0].lstrip("0").casefold()


def _parse_email(text: str, line: int, findings: list[Finding]) -> str:
    """Return the first address in a cell such as `Ann <ann@example.org>`, or "" with a note."""
    address = text.rpartition("<")[2].removesuffix(">").removeprefix("mailto:")
    if not text or (len(text) <= MAX_EMAIL_CHARS and text.count("@") == 1 and is_email(address)):
        return address
    parts = [part for part in _ADDRESS_SEPARATOR.split(text) if "@" in part]
    if parts[1:] and is_email(first := parts[0].removeprefix("mailto:")):
        message = Message(
            f"this line has several e-mail addresses; mail goes to the first, {first}",
            code="email-several",
            address=first,
        )
        findings.append(note(line, message))
        return first
    message = Message(
        f"{excerpt(text)} is not one e-mail address, and is not kept",
        code="email-invalid",
        address=excerpt(text),
    )
    findings.append(note(line, message))
    return ""


def _parse_keys(
    file: str, login: str, ballot: str, folder: Path | None
) -> tuple[bytes, bytes] | None:
    if file:
        if folder is None:
            problem = (
                f"{file} names a key file, which this desk cannot read; delete the column “key”"
            )
            raise LocalError(Message(problem, code="key-file-refused", file=file))
        (first, second), _ = read_public_keys(folder / file)
        if second is None:
            raise LocalError(
                Message(
                    f"{file} has no ballot key: an earlier version made it; see `quorate key new`",
                    code="key-file-outdated",
                    file=file,
                )
            )
        return first.public_bytes_raw(), second.public_bytes_raw()
    if not login and not ballot:
        return None
    try:
        keys = bytes.fromhex(login), bytes.fromhex(ballot)
    except ValueError:
        keys = (b"", b"")
    if not all(map(is_voter_key, keys)):
        raise LocalError(
            Message(
                "a login key and a ballot key are 64 hexadecimal digits each", code="keys-malformed"
            )
        )
    return keys


def text_problem(text: str) -> str | None:
    """Return why a text cannot be a name or a group, as a phrase to follow it, or None."""
    size = len(text.encode())
    if size > MAX_NAME_BYTES:
        return Message(
            f"has {size} bytes of UTF-8, and {MAX_NAME_BYTES} are allowed",
            code="too-long",
            size=size,
            most=MAX_NAME_BYTES,
        )
    if any(map(SPREADSHEET_ERROR.fullmatch, text.split())):
        return Message("is a spreadsheet error or formula", code="spreadsheet-error")
    return legibility_error(text)


def _with_numbered_namesakes(voters: Sequence[Entry]) -> list[Entry]:
    names = Counter(visual_form(voter.name) for voter in voters)
    return [
        voter._replace(name=name)
        if voter.member_number
        and names[visual_form(voter.name)] > 1
        and not text_problem(name := f"{voter.name} ({tidy(voter.member_number)})")
        else voter
        for voter in voters
    ]


def _check_shared_fields(voters: Sequence[Entry]) -> Iterator[Finding]:
    """Report a member number or an address that several voters have. Families share both."""
    numbers = dict[str, Entry]()
    addresses = dict[str, Entry]()
    for voter in voters:
        number = member_number_key(voter.member_number)
        if number and (first := numbers.setdefault(number, voter)) is not voter:
            message = Message(
                f"the member number {excerpt(voter.member_number)} is also on line {first.line}; "
                "if that is one person, they get two ballots",
                code="member-number-repeated",
                number=voter.member_number,
                line=first.line,
            )
            yield note(voter.line, message)
        elif (
            voter.email and (first := addresses.setdefault(voter.email.lower(), voter)) is not voter
        ):
            message = Message(
                f"the e-mail address of {quoted(voter.name)} is also on line {first.line}; its "
                "owner would get both codes",
                code="email-repeated",
                name=voter.name,
                line=first.line,
            )
            yield note(voter.line, message)


def _check_addresses(voters: Sequence[Entry], *, has_column: bool) -> Iterator[Finding]:
    """Report addresses that would reach the nodes. As a group, one has slipped from its column."""
    for voter in voters:
        for text, is_wrong in ((voter.name, False), (voter.group, has_column)):
            if "@" in text and _EMAIL.search(text, 0, MAX_EMAIL_CHARS):
                message = Message(
                    f"{quoted(text)} has an e-mail address; names and groups are stored on the "
                    "servers, so put the address in a column called email",
                    code="email-on-roll",
                    name=text,
                )
                yield Finding(voter.line, message, is_wrong)


def _check_are_people(voters: Sequence[Entry], column: str) -> Iterator[Finding]:
    """Report names that are numbers, dates or labels, or are garbled."""
    if voters and all(are_numbers([v.name]) and not v.name[0].islower() for v in voters):
        message = Message(
            f"the names in {column!r} are numbers, and voters will log in with them; if another "
            "column has the names, add --map name=COLUMN",
            code="names-are-numbers",
            column=column,
        )
        yield note(voters[0].line, message)
        return
    are_numbered = 2 * sum(bool(voter.member_number) for voter in voters) > len(voters)
    for voter in voters:
        is_bare = not (voter.member_number or voter.email or voter.group or voter.weight)
        if voter.name and ((are_numbered and is_bare) or _is_unlikely(voter.name)):
            message = Message(
                f"{quoted(voter.name)} is imported as a voter, but does not look like a name",
                code="name-unlikely",
                name=voter.name,
            )
            yield note(voter.line, message)


def _is_unlikely(name: str) -> bool:
    if _LABEL.search(name) or "NULL" in name.split():
        return True
    has_signs = not name.replace(" ", "").isalpha()
    return has_signs and bool(
        _NO_NAME.fullmatch(name) or _GARBLED.search(name) or is_remark(Row(0, [name]))
    )


def _check_namesake(
    voter: Entry, first: Entry, accounts: Mapping[int, str], marks: set[tuple[str, object]]
) -> list[Finding]:
    """Accept a repeated name if a number, an address or an account tells the voters apart.

    `marks` has the names and such values of the namesakes so far, and is extended.
    """
    pairs = (
        (voter.number, first.number),
        (member_number_key(voter.member_number), member_number_key(first.member_number)),
        (voter.email.lower(), first.email.lower()),
    )
    keys = tuple(account_key(accounts.get(each.line, "")) for each in (voter, first))
    own, other = next((pair for pair in (*pairs, keys) if all(pair)), ("", ""))
    mark = (visual_form(voter.name), own)
    if own == other or mark in marks:
        message = Message(
            f"{quoted(voter.name)} is already on line {first.line}; if that is one person, delete "
            "one line; two people need different member numbers or e-mail addresses",
            code="name-duplicate",
            name=voter.name,
            line=first.line,
        )
        return [Finding(voter.line, message)]
    marks.add(mark)
    if any(map(all, pairs)):
        message = Message(
            f"{quoted(voter.name)} is also on line {first.line}, with another member number or "
            "address; they are taken for two people, and each gets a ballot",
            code="name-shared",
            name=voter.name,
            line=first.line,
        )
    else:
        message = Message(
            f"{quoted(voter.name)} is also on line {first.line}, with another account; they are "
            "taken for two people, and each gets a ballot",
            code="name-shared-account",
            name=voter.name,
            line=first.line,
        )
    return [note(voter.line, message)]


def _check_duplicates(
    voters: Sequence[Entry], accounts: Mapping[int, str], findings: list[Finding]
) -> None:
    """Report lines that may be one person, confusable names, and duplicate keys."""
    marks = set[tuple[str, object]]()
    skeletons = dict[str, Entry]()
    spelt = dict[str, Entry]()
    owners = dict[bytes, Entry]()
    for voter in voters:
        if not voter.name:
            continue
        seen = visual_form(voter.name)
        first = skeletons.setdefault(seen, voter)
        similar = spelt.setdefault(seen.casefold(), voter)
        if first is not voter:
            findings += _check_namesake(voter, first, accounts, marks)
        elif similar is not voter:
            message = Message(
                f"{quoted(voter.name)} differs from line {similar.line} only in upper and "
                "lower case",
                code="name-differs-in-case",
                name=voter.name,
                line=similar.line,
            )
            findings.append(Finding(voter.line, message, wrong=False))
        if mixed := _mixed_scripts(voter.name):
            message = Message(
                f"{quoted(voter.name)} has letters of {mixed}, which may look alike",
                code="name-mixed-alphabets",
                name=voter.name,
            )
            findings.append(Finding(voter.line, message, wrong=False))
        for key in voter.keys or ():
            owner = owners.setdefault(key, voter)
            if owner is not voter or (voter.keys and voter.keys[0] == voter.keys[1]):
                message = Message(
                    f"a key of {quoted(voter.name)} is already on line {owner.line}",
                    code="key-duplicate",
                    name=voter.name,
                    line=owner.line,
                )
                findings.append(Finding(voter.line, message))
                break


def _mixed_scripts(name: str) -> str:
    """Name the scripts of a name that mixes Latin with Cyrillic or Greek; else empty."""
    if name.isascii():
        return ""
    scripts = {unicodedata.name(c, "").partition(" ")[0] for c in name if c.isalpha()}
    similar = sorted(scripts & {"CYRILLIC", "GREEK"})
    return (
        " and ".join(["Latin", *map(str.capitalize, similar)])
        if (similar and "LATIN" in scripts)
        else ""
    )


def _is_number(text: str) -> bool:
    return text.isascii() and text.isdecimal() and len(text) <= _MAX_DIGITS
