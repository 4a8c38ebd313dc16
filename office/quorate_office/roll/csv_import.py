"""Finds the voters in a member list, and every error in it.

The header names the columns, in any order; other columns are ignored, and `list_readings` reports
their values. All errors are reported together, so that the file needs fixing only once.

An *owner* is a member with several lines, such as one for each flat. With `sums_weights`, those
lines become one entry, whose weight is their sum.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import date
from functools import partial
from pathlib import Path
from shlex import quote
from typing import NamedTuple

from quorate_client import LocalError
from quorate_common.messages import Message
from quorate_counting.formats.model import excerpt, listing
from quorate_counting.formats.readings import Reading
from quorate_counting.formats.table import (
    Row,
    RowLabels,
    Table,
)
from quorate_counting.shares import WeightUnit
from quorate_counting.vocabulary import FIRST_LANGUAGES, ExactWords
from quorate_office.roll import entry_checks
from quorate_office.roll.accounts import find_account_column, read_accounts
from quorate_office.roll.columns import (
    ACCOUNT,
    NAME_PARTS,
    Columns,
    HeaderError,
    are_row_numbers,
    column_titles,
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
    used_places,
)
from quorate_office.roll.csv_table import parse_tables
from quorate_office.roll.eligibility import find_former, find_lapsed
from quorate_office.roll.entries import (
    NUMBER_SEPARATOR,
    Entries,
    Entry,
    FormerMember,
    member_number_key,
    parse_email,
    parse_entry,
    text_problem,
    without_leading_zeros,
)
from quorate_office.roll.filters import Filter, apply_filters
from quorate_office.roll.findings import Finding, note
from quorate_office.roll.first_line import (
    FirstLine,
    as_column_names,
    guess_fields,
    judge_first_line,
    likeliest_header,
    numbered_header,
    split_titles,
    with_unique_headings,
)
from quorate_office.roll.languages import parse_language, unknown_language
from quorate_office.roll.list_readings import ReadList, list_readings
from quorate_office.roll.memberships import one_row_each, rows_by_owner
from quorate_office.roll.shares.column import ColumnScale, Weights
from quorate_office.roll.shares.reading import Scale, ShareColumn
from quorate_office.roll.suggestions import map_options, suggest_columns, suggestion_notes
from quorate_proto.signing.confusables import tidy, visual_form

__all__ = [
    "SUMMABLE",
    "Entries",
    "Entry",
    "ListOptions",
    "WholeList",
    "read_member_list",
    "read_with_readings",
    "without_remarks",
]

MAX_MISTAKES = 10_000  # reading stops after so many
SUMMABLE = frozenset({"name-duplicate", "membership-repeated"})
"""The errors that `sums_weights` may cure, in a list with weights."""
_SKIPPED = RowLabels(partial(ExactWords, only=FIRST_LANGUAGES))
"""The rows that imports have always skipped. A total in another language only gets a note."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ListOptions:
    """How to read a member list.

    Attributes:
        encoding: the encoding of a CSV file that is not Unicode.
        sheet: the sheet to read, if several have names.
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
        has_headings: whether the first line has headings, and no member. For None, its cells say.
        today: the organisation's day. An import sets it.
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
    has_headings: bool | None = None
    today: date | None = None


class WholeList(NamedTuple):
    """A file's voters, the scale of their weights, and their accounts by line."""

    entries: Entries
    shares: ColumnScale
    accounts: Mapping[int, str]


class _Layout(NamedTuple):
    """A table's header, its rows of members, and the columns that are read."""

    header: Row
    rows: list[Row]
    columns: Columns
    """The columns of every field except the account, which may share that of the names."""
    account: Columns
    guessed: list[str]
    """The fields whose column is a guess."""
    unused: list[int]
    """The columns that have a heading, and are not read."""


def read_member_list(data: bytes, path: Path, options: ListOptions) -> Entries:
    """Return the voters in a CSV file or a workbook. Raises LocalError if it cannot be read.

    `path` appears in errors, and key files are relative to its folder.
    """
    whole_list, _ = read_with_readings(data, path, options)
    return whole_list.entries


def read_with_readings(
    data: bytes, path: Path, options: ListOptions
) -> tuple[WholeList, Sequence[Reading]]:
    """Like `read_member_list`, with the whole scale, the accounts and the table of readings."""
    tables = parse_tables(data, path, options.encoding, options.sheet)
    with_names = [table for table in tables if has_header(table.rows, options.named)]
    if len(with_names) > 1:
        names = listing(table.sheet for table in with_names)
        raise LocalError(
            Message(
                f"{path}: several sheets have names: {names}; choose one with --sheet NAME",
                code="sheet-ambiguous",
                sheets=names,
            )
        )
    table = max(with_names or tables, key=lambda table: len(table.rows))
    whole_list, readings = _find_entries(table.rows, path, options)
    whole_list.entries.findings[:0] = _workbook_notes(table, tables)
    return whole_list, readings


def _workbook_notes(table: Table, tables: Sequence[Table]) -> Iterator[Finding]:
    if len(tables) > 1:
        text = f"only the sheet {table.sheet!r} is read; see --sheet"
        yield note(0, Message(text, code="sheet-chosen", sheet=table.sheet))
    if table.hides_rows:
        text = "the workbook has hidden rows, which are read like the others; see --where"
        yield note(0, Message(text, code="rows-hidden"))


def _find_entries(
    rows: Sequence[Row], path: Path, options: ListOptions
) -> tuple[WholeList, Sequence[Reading]]:
    findings = list[Finding]()
    today = options.today or date.today()  # noqa: DTZ011 - the officer's own day
    if rows and _lacks_headings(rows, path, options, findings):
        rows, options = _with_numbered_columns(rows, path, options, findings)
    layout = _find_layout(rows, path, options, findings)
    header = layout.header
    columns = layout.columns
    titles = column_titles(header, columns | layout.account)

    reasons = dict[int, tuple[str, str]]()
    unique_header = with_unique_headings(header)
    passed, filter_notes = apply_filters(
        unique_header, layout.rows, options.filters, path, reasons, today=today
    )
    findings += filter_notes
    left_out = _left_out(layout.rows, passed, columns)
    member_rows, owners_rows = _group_rows(layout, passed, options, findings)
    weights = _weights(header, passed, columns, options)

    key_folder = path.parent if options.reads_key_files else None
    reader = _EntryReader(layout, weights, key_folder, findings)
    voters = list[Entry]()
    for row in member_rows:
        if reader.mistakes >= MAX_MISTAKES:
            text = f"the check stopped after {MAX_MISTAKES:,} errors; is this the right file?"
            stopped = Finding(0, Message(text, code="csv-too-many-errors", most=MAX_MISTAKES))
            return WholeList(Entries(voters, [stopped, *findings], titles), weights.scale, {}), ()
        if entry := reader.read(owners_rows.get(row.line) or [row]):
            voters.append(entry)

    if options.number_namesakes:
        voters = _with_numbered_namesakes(voters)
    findings += entry_checks.check_are_people(voters, header.text(columns["name"]))
    numbers_count_rows = "member number" not in options.named and are_row_numbers(
        header, layout.rows, columns.get("member number", ())
    )
    if numbers_count_rows:  # such numbers identify nobody
        voters = [voter._replace(member_number="") for voter in voters]
        left_out = [entry._replace(member_number="") for entry in left_out]
    accounts = read_accounts(member_rows, layout.account, findings)
    findings += _check_list(layout, member_rows, voters, accounts, today)
    if owners_rows and not numbers_count_rows:
        voters = [
            _with_all_numbers(voter, owners_rows.get(voter.line, ()), columns) for voter in voters
        ]
    if "weight" in columns and not options.sums_weights:
        findings = [_offering_sum(finding) for finding in findings]
    entries = Entries(
        voters=voters,
        findings=findings,
        columns=titles,
        headings=header.filled,
        left_out=left_out,
        guessed=layout.guessed,
        reasons=reasons,
        former=_former_members(layout, passed, options.filters, today),
    )
    read = ReadList(
        header=unique_header,
        rows=layout.rows,
        columns=columns | layout.account,
        filtered=_filtered_places(header, options.filters),
        reasons=reasons,
        describe_weight=weights.describe,
    )
    return WholeList(entries, weights.scale, accounts), list_readings(read)


def _lacks_headings(
    rows: Sequence[Row], path: Path, options: ListOptions, findings: list[Finding]
) -> bool:
    """Return whether the first line is a member. Raises LocalError if the user must say that."""
    if options.has_headings is not None:
        return not options.has_headings
    try:
        index, columns = find_columns(rows, path, options.named)
    except HeaderError:
        return judge_first_line(rows[likeliest_header(rows) :]) is FirstLine.MEMBER
    if not _maps_name(options):
        return False

    first = rows[index]
    verdict = judge_first_line(rows[index:], columns["name"])
    name = excerpt(first.text(columns["name"]))
    if verdict is FirstLine.MAYBE_MEMBER:
        raise LocalError(
            f"{path}: line {first.line}: {name} may be a member or a heading; add --no-headings "
            "for a member, or --headings for a heading"
        )
    if verdict is FirstLine.MAYBE_HEADINGS:
        text = f"{name} is read as a heading; if it is a member, add --no-headings"
        findings.append(note(first.line, Message(text, code="heading-assumed", name=name)))
    return verdict is FirstLine.MEMBER


def _maps_name(options: ListOptions) -> bool:
    return any(options.named.get(name) for name in ("name", *NAME_PARTS))


def _with_numbered_columns(
    rows: Sequence[Row], path: Path, options: ListOptions, findings: list[Finding]
) -> tuple[list[Row], ListOptions]:
    """Give headings to a list without any. Options may name a column by its first cell too."""
    titles, members = split_titles(rows)
    first = members[0]
    header = numbered_header(members)
    if not _maps_name(options):
        fields = {"name": [0]} | guess_fields(members)
        unnamed = {name: places for name, places in fields.items() if name not in options.named}
        cells = listing(first.filled)
        raise HeaderError(
            f"{path}: no column has the names: the list has no headings, and line {first.line} has "
            f"{cells}; say which one by --map name=COLUMN, such as {map_options(header, unnamed)}",
            first.filled,
        )
    if options.has_headings is None:
        text = "the list has no headings, so this line is a member; if it is not, add --headings"
        findings.append(note(first.line, Message(text, code="first-line-is-member")))
    named = {name: as_column_names(title, first) for name, title in options.named.items()}
    filters = [
        condition._replace(column=as_column_names(condition.column, first))
        for condition in options.filters
    ]
    return [*titles, header, *members], replace(options, named=named, filters=filters)


def _find_layout(
    rows: Sequence[Row], path: Path, options: ListOptions, findings: list[Finding]
) -> _Layout:
    """Find the header and the columns, with notes on guessed and unused ones."""
    header_index, columns = _find_or_suggest_columns(rows, path, options.named)
    header = rows[header_index]
    members = without_remarks(rows, header_index, columns, findings)
    columns |= _guess_columns(header, members, columns, options)
    account = find_account_column(header, members, columns, options.named, path)

    all_columns = columns | account
    guessed = _guessed_fields(header, members, all_columns, options)
    findings += _column_notes(header, members, all_columns, guessed, options)
    used = used_places(all_columns)
    unused = [place for place, title in enumerate(header.cells) if title and place not in used]
    findings += _unused_note(header, rows[header_index + 1 :], unused, options.filters)
    return _Layout(header, members, columns, account, guessed, unused)


class _EntryReader:
    """Makes entries from members' rows. It adds their problems to `findings`, and counts errors."""

    def __init__(
        self, layout: _Layout, weights: Weights, key_folder: Path | None, findings: list[Finding]
    ) -> None:
        self._header = layout.header
        self._columns = layout.columns
        self._weights = weights
        self._key_folder = key_folder
        self._findings = findings
        name_places = layout.columns["name"]
        self._name_readings = [name_places, *former_name_columns(layout.header, name_places)]
        self.mistakes = 0

    def read(self, rows: Sequence[Row]) -> Entry | None:
        """Return the entry for one member's rows, or None if their cells are out of place."""
        known_findings = len(self._findings)
        entry = self._parse(rows)
        self.mistakes += sum(1 for finding in self._findings[known_findings:] if finding.wrong)
        return entry

    def _parse(self, rows: Sequence[Row]) -> Entry | None:
        for row in rows:
            if any(row.cells[len(self._header.cells) :]):
                self._findings.append(_too_many_cells(row, self._header))
                return None
        entry = parse_entry(rows[0], self._columns, self._key_folder, self._findings)
        if "language" in self._columns:
            entry = entry._replace(language=self._first_language(rows))
        if "weight" in self._columns:
            entry = self._with_weight(entry, rows)
        return _with_aliases(entry, [rows[0].text(places) for places in self._name_readings])

    def _first_language(self, rows: Sequence[Row]) -> str:
        for row in rows:
            text = row.text(self._columns["language"])
            if language := parse_language(text):
                return language
            if text:
                self._findings.append(note(row.line, unknown_language(text)))
        return ""

    def _with_weight(self, entry: Entry, rows: Sequence[Row]) -> Entry:
        """Return an entry with the weight of all its rows, and with their first address."""
        email = entry.email
        for row in rows[1:]:
            if not email:
                cell = row.text(self._columns.get("email", ()))
                email = parse_email(cell, row.line, self._findings)
        empty = entry.empty
        if email:
            empty = tuple(name for name in empty if name != "email")
        weight = self._weights.sum_of(entry.name, rows, self._findings)
        return entry._replace(weight=weight, email=email, empty=empty)


def _check_list(
    layout: _Layout,
    rows: Sequence[Row],
    voters: Sequence[Entry],
    accounts: Mapping[int, str],
    today: date,
) -> Iterator[Finding]:
    """Report duplicates, misplaced addresses, and members who seem to have lapsed."""
    columns = layout.columns
    # With weights, lines of one name are more likely one owner's, whatever their accounts.
    yield from entry_checks.check_duplicates(voters, {} if "weight" in columns else accounts)
    yield from entry_checks.check_shared_fields(voters)
    yield from entry_checks.check_addresses(voters, has_email_column="email" in columns)
    status_places = [*layout.unused, *columns.get("group", ())]
    yield from find_lapsed(layout.header, rows, status_places, columns["name"], today)


def _former_members(
    layout: _Layout, rows: Sequence[Row], filters: Sequence[Filter], today: date
) -> list[FormerMember]:
    """Return those who have left or died. A filter that lists the wanted values has decided."""
    header = with_unique_headings(layout.header)
    read = used_places(layout.columns | layout.account) - set(layout.columns.get("group", ()))
    decided = _filtered_places(header, [wanted for wanted in filters if not wanted.negated])
    places = [place for place in range(len(header.cells)) if place not in read | decided]
    return find_former(header, rows, places, layout.columns["name"], today)


def _find_or_suggest_columns(
    rows: Sequence[Row], path: Path, named: Mapping[str, str]
) -> tuple[int, Columns]:
    """Like `find_columns`. Its error names the columns that the headings suggest."""
    try:
        return find_columns(rows, path, named)
    except HeaderError as error:
        if not rows or not rows[likeliest_header(rows)].line:  # Numbered columns are on no line.
            raise
        index = None if named.get("name") else guess_header(rows)
        suggested = {} if index is None else suggest_columns(rows[index], rows[index + 1 :], {})
        if index is None or "name" not in suggested:
            if judge_first_line(rows[likeliest_header(rows) :]) is FirstLine.HEADINGS:
                raise
            text = f"{error}; if that line is a member, add --no-headings"
            raise HeaderError(text, error.titles) from None
        unnamed = {name: places for name, places in suggested.items() if name not in named}
        options = map_options(rows[index], unnamed)
        text = f"{error}; if the headings mean what they seem to, add {options}"
        raise HeaderError(text, error.titles) from None


def _unused_note(
    header: Row, rows: Sequence[Row], unused: Sequence[int], filters: Sequence[Filter]
) -> Iterator[Finding]:
    """Name the columns that are neither read nor filtered. One without a heading is `#3`."""
    filtered = _filtered_places(header, filters)
    names = [repr(header.cells[place]) for place in unused if place not in filtered]
    for place, title in enumerate(header.cells):
        if not title and place not in filtered and any(row.text([place]) for row in rows):
            names.append(f"#{place + 1}")
    if names:
        listed = ", ".join(names)
        text = f"columns that are not used: {listed}; use --map to assign them"
        yield note(header.line, Message(text, code="csv-unused-columns", columns=listed))


def _filtered_places(header: Row, filters: Sequence[Filter]) -> set[int]:
    unique_header = with_unique_headings(header)
    places = [find_column(unique_header, condition.column) for condition in filters]
    return {place for place in places if place is not None}


def _guess_columns(
    header: Row, rows: Sequence[Row], columns: Columns, options: ListOptions
) -> Columns:
    guessed = find_by_content(header, rows, columns, options.named)
    if (options.weight_unit or options.picks_unit) and "weight" not in options.named:
        guessed |= find_shares(header, rows, columns | guessed, whole_too=bool(options.weight_unit))
    return guessed


def _group_rows(
    layout: _Layout, rows: Sequence[Row], options: ListOptions, findings: list[Finding]
) -> tuple[list[Row], dict[int, list[Row]]]:
    """Return each member's first row, and all rows of each owner by their first line."""
    header = layout.header
    columns = layout.columns
    has_namesakes = options.number_namesakes
    owners_rows = dict[int, list[Row]]()
    if options.sums_weights and "weight" in columns:
        groups, unsummable = rows_by_owner(header, rows, columns, has_namesakes=has_namesakes)
        findings += unsummable
        rows = [group[0] for group in groups]
        owners_rows = {group[0].line: group for group in groups if len(group) > 1}
    first_rows, repeated = one_row_each(header, rows, columns, has_namesakes=has_namesakes)
    findings += repeated
    return first_rows, owners_rows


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
    """Return a finding with a hint at --sum-weights, if that may cure it."""
    message = finding.text
    if finding.code not in SUMMABLE or not isinstance(message, Message):
        return finding
    text = f"{message}; to add up one owner's lines, add --sum-weights"
    return finding._replace(text=Message(text, message.code, **message.params))


def _left_out(rows: Sequence[Row], passed: Sequence[Row], columns: Columns) -> list[Entry]:
    """Return the rows that have not passed, to recognise voters by. Their errors do not matter."""
    lines = {row.line for row in passed}
    keyless = {name: places for name, places in columns.items() if not name.endswith("key")}
    return [parse_entry(row, keyless, None, []) for row in rows if row.line not in lines]


def _guessed_fields(
    header: Row, rows: Sequence[Row], columns: Columns, options: ListOptions
) -> list[str]:
    """Return the fields whose column is a guess that the officer should hear of."""
    is_export = "roll number" in columns
    guessed = list[str]()
    for name, places in columns.items():
        is_chosen = name in options.named and name not in options.suggested
        is_blank = name == ACCOUNT and not any(row.text(places) for row in rows)
        is_exported = is_export and name != "email"  # an export has no addresses of its own
        if not (is_chosen or is_blank or is_exported) and is_guess(name, header.cells[places[0]]):
            guessed.append(name)
    return guessed


def _guess_message(name: str, title: str) -> Message:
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
    """Report columns that are read by a guess, and unread ones that may matter."""
    for name in guessed:
        yield note(header.line, _guess_message(name, header.text(columns[name])))
    if "email" not in options.named and (title := unclear_addresses(header, rows, columns)):
        text = (
            f"the addresses under {title!r} may be other people's, who would get the codes; add "
            f"--map email= to ignore them, or --map {quote(f'email={title}')} if they are the "
            "members' own"
        )
        yield Finding(header.line, Message(text, code="email-column-unclear", column=title))
    suggested = suggest_columns(header, rows, columns)
    yield from suggestion_notes(header, suggested, options.named)
    weight_titles = [] if "weight" in columns else list(possible_weights(header, rows, columns))
    weight_titles += [header.cells[place] for place in suggested.get("weight", ())]
    for title in dict.fromkeys(weight_titles):
        cells = {row.text([header.cells.index(title)]) for row in rows}
        needs_answer = "weight" not in options.named and len(cells) > 1
        message = _unused_weights_message(header, rows, columns, title)
        yield Finding(header.line, message, wrong=needs_answer)


def _unused_weights_message(
    header: Row, rows: Sequence[Row], columns: Columns, title: str
) -> Message:
    text = (
        f"{title!r} may have weights, but is not read, so new voters get one vote each; to "
        f"use it, add --map {quote(f'weight={title}')}"
    )
    share_places = find_shares(header, rows, columns, whole_too=False).get("weight")
    if share_places and header.text(share_places) == title:
        unit = ShareColumn(row.text(share_places) for row in rows).fitting_unit()
        text += f" --weight-unit {unit.text or '0.001'}"
    text += "; for one vote each, add --map weight="
    return Message(text, code="weights-unused", column=title)


def _with_aliases(entry: Entry, readings: Sequence[str]) -> Entry:
    """Return an entry with the other names that earlier releases could have read from its row."""
    aliases = list[str]()
    for text in readings:
        for form in (text, without_leading_zeros(text)):
            if form and form != entry.name:
                aliases.append(tidy(form))
    return entry._replace(aliases=tuple(dict.fromkeys(aliases))) if aliases else entry


def without_remarks(
    rows: Sequence[Row], header: int, columns: Columns, findings: list[Finding]
) -> list[Row]:
    """Return the rows below the index `header` that are members. The others get a note."""

    def has_address(row: Row) -> bool:  # such a row is a member, whatever else it says
        return "@" in row.text(columns.get("email", ()))

    footer = len(rows)
    while footer > header + 1:
        last = rows[footer - 1]
        if not _SKIPPED.is_remark(last) or has_address(last):
            break
        footer -= 1

    members = list[Row]()
    remarks = [*rows[:header], *rows[footer:]]
    for row in rows[header + 1 : footer]:
        if row.cells == rows[header].cells:
            message = Message(
                "this line repeats the headings and is skipped", code="csv-repeated-header"
            )
            findings.append(note(row.line, message))
        elif _SKIPPED.is_total(row) and not has_address(row):
            remarks.append(row)
        else:
            members.append(row)
    for row in remarks:
        findings += _remark_notes(row, len(members))
    return members


def _remark_notes(row: Row, members: int) -> Iterator[Finding]:
    """Note that a row is skipped, and also if it states another number of members."""
    text = excerpt(", ".join(row.filled))
    message = Message(f"{text} is not a member and is skipped", code="csv-remark", text=text)
    yield note(row.line, message)
    stated = _SKIPPED.stated_count(row)
    if stated is not None and stated != members:
        message = Message(
            f"this line says {stated:,}, but the list has {members:,}; check that the "
            "file is complete",
            code="csv-count-differs",
            stated=stated,
            count=members,
        )
        yield note(row.line, message)


def _too_many_cells(row: Row, header: Row) -> Finding:
    cells = len(row.cells)
    titles = len(header.cells)
    text = (
        f"this line has {cells} cells, but there are {titles} headings; put values that contain a "
        "comma in quotation marks"
    )
    message = Message(text, code="csv-too-many-cells-in-row", cells=cells, titles=titles)
    return Finding(row.line, message)


def _with_numbered_namesakes(voters: Sequence[Entry]) -> list[Entry]:
    """Return the voters, with the member number added to each name that several of them have."""
    name_counts = Counter(visual_form(voter.name) for voter in voters)

    def numbered(voter: Entry) -> Entry:
        if not voter.member_number or name_counts[visual_form(voter.name)] == 1:
            return voter
        name = f"{voter.name} ({tidy(voter.member_number)})"
        return voter if text_problem(name) else voter._replace(name=name)

    return [numbered(voter) for voter in voters]
