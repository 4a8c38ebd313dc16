"""A reader for ballots in a table, with one ballot in each row.

`load` calls `read_sheets` with the rows that `table` has read. `sheet_layout` finds out what the
columns are, and `sheet_answers` reads each ballot. This module sorts out the rows:

    Board election       a title
    Alder,Birch          the header
    1,2                  the ballots
    2,1
    Exported on 1 May    a footer

Every row but the header and the ballots is a "remark": a title, a total, a statistic or a footer.
Remarks are left out with a note, and the totals in them are compared with the ballots. A row's
"label" is the text that names it, such as `Total`, and its "figures" are its numbers. A "table of
results" has a row for each candidate, with the candidate's votes as the row's weight.

A few unreadable ballots are void, since one spoilt paper must not stop a count. Many of them mean
that the sheet is misread, so the file is refused.

In a `Words` pattern, `<results.summary>` stands for any word of that list in `vocabulary/en.toml`
and in the files of the other languages.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from itertools import accumulate, islice
from operator import attrgetter, itemgetter
from shlex import quote

from quorate_counting.answer_words import meaning_of
from quorate_counting.formats.model import (
    MAX_CANDIDATES,
    MAX_ERRORS,
    VOID,
    WHOLE_FILE,
    BallotFileError,
    CountOptions,
    FileContent,
    LineError,
    ReadOptions,
    UnheadedColumns,
    Weight,
    WeightedBallots,
    excerpt,
    listing,
    parse_weight,
    refusal,
)
from quorate_counting.formats.number_formats import NumberCell
from quorate_counting.formats.rank_rules import LineReport, name_lines
from quorate_counting.formats.sheet_advice import advise, offer_empty_option
from quorate_counting.formats.sheet_answers import (
    Answers,
    MarkedAnswers,
    NamedAnswers,
    UnreadableError,
    find_ranked_namesakes,
)
from quorate_counting.formats.sheet_cells import (
    NO_MARK,
    SPOILT,
    ZERO_IS_LOWEST,
    ZERO_IS_UNRANKED,
    CellReader,
    Marks,
    has_points,
    is_ticked,
    stated_best,
)
from quorate_counting.formats.sheet_layout import (
    Column,
    Layout,
    LayoutFinder,
    find_header,
    is_identifier,
)
from quorate_counting.formats.sheet_readings import list_readings
from quorate_counting.formats.sheet_transposed import VOTER_HEADING, check_upright, transpose
from quorate_counting.formats.sheet_unheaded import (
    find_doubtful,
    find_merged_header,
    find_unheaded_beside,
    with_unheaded_answers,
)
from quorate_counting.formats.table import (
    MAX_HEADER_ROW,
    Row,
    Table,
    fold,
    heading_key,
    is_remark,
    is_total,
    plain_digits,
    stated_count,
)
from quorate_counting.formats.vote_limits import has_vote_limits
from quorate_counting.questions import Question
from quorate_counting.vocabulary import Headings, Words

MAX_COLUMNS = 2 * MAX_CANDIDATES
_ONE_VOTE = Weight(1)
_UNREADABLE_ONE_IN = 20
"""One ballot, or one in so many, may be unreadable. More suggest that we misread the sheet."""
_THOUSANDS = re.compile(r"[1-9][0-9]{0,2}\.[0-9]{3}")
"""A number whose point could mark thousands or decimals."""
_MIN_SENTENCE_WORDS = 3
_SAMPLE_ROWS = 1000
_SUMMARY = Words("(?:%|<results.summary>) ?[.:]?")
"""The labels of rows that have figures about the ballots."""
_ALSO_OPTIONS = Words("<results.statistic_or_option>")
"""Words such as `Seats`, which label a statistic but can also be an option that people vote for."""
_STATISTIC = Words(
    "(?:<results.before> )?(?:<results.statistic>|<results.statistic_or_option>)"
    r"(?: <results.after>)?(?: ?\(.*\)| ?%| ?:)?"
)
"""The labels of rows that stand among the votes in a table of results."""
_SUM_OR_NAME = Words("<results.sum_or_name>")
"""Words for a sum that people are also called, such as Soma."""
_ABSTENTIONS = Words("<answers.abstain>")
_RULER = re.compile("[-=_]{3,}")
_FIGURE = re.compile(r"[-0-9.,%\s]+(?:E\+[0-9]+)?")
_DECIMALS = re.compile("[0-9][.,][0-9]")
_MIN_TELLING_SUM = 50
_MIN_TELLING_ROWS = 3
"""With fewer votes or rows, one weight often equals the sum of others by chance."""
_SURVEY_TOOLS = {
    "SurveyMonkey": {"respondentid", "collectorid"},
    "Qualtrics": {"responseid", "recordeddate", "distributionchannel"},
}
"""The headings by which each tool's export is recognised."""
_SUBMITTED = Headings("<ballot_headings.submitted>")
"""Headings of the column in which a survey says whether, or when, a row was submitted."""
_STATUS = Headings("<ballot_headings.status>")
_UNFINISHED = Words("<marks.unfinished>")
_SEATS = Words(r"\b<results.seats>(?: ?[:=])? ([0-9]{1,3})\b|\b([0-9]{1,3}) <results.seats>\b")
"""A number of seats in a title: `Seats: 3` or `3 seats`."""


def read_sheets(
    tables: Sequence[Table], options: CountOptions, read_options: ReadOptions
) -> FileContent:
    """Return the ballots of the one table that has some. Raises BallotFileError."""
    # A sheet of one column is read only if no sheet has more.
    wide_tables = [table for table in tables if any(len(row.filled) > 1 for row in table.rows)]
    tried_tables = wide_tables or tables
    contents_by_sheet = dict[str, FileContent]()
    for table in tried_tables:
        try:
            reader = _SheetReader(table, options.question(), read_options, options.seats)
            contents_by_sheet[table.sheet] = reader.read()
        except BallotFileError:
            if len(tables) == 1:
                raise
    if len(tables) == 1:
        return contents_by_sheet[tables[0].sheet]

    # Without --sheet we choose a sheet only if it is the longest and the only readable one.
    # Otherwise a short summary could be counted in place of ballots that have an error.
    longest_sheet = max(tried_tables, key=lambda table: len(table.rows)).sheet
    if list(contents_by_sheet) != [longest_sheet]:
        names = listing(table.sheet for table in tables)
        raise refusal(
            WHOLE_FILE, f"choose the sheet with the ballots with --sheet NAME: there are {names}"
        )
    content = contents_by_sheet[longest_sheet]
    others = listing(table.sheet for table in tables if table.sheet != longest_sheet)
    content.notes.insert(0, f"read the sheet {excerpt(longest_sheet)}, not {others} (see --sheet)")
    return content


def find_remarks(
    table: Table, header_index: int, question: Question, read_options: ReadOptions
) -> list[Row]:
    """Return the rows that seem to be no ballots, such as totals. Raises BallotFileError."""
    return _SheetReader(table, question, read_options, question.seats, header_index).remarks


def _refuse_survey_export(table: Table) -> None:
    """Refuse an export whose headings take several rows, which would be misread as ballots."""
    headings = {heading_key(cell) for cell in table.rows[0].cells}
    for tool, own_columns in _SURVEY_TOOLS.items():
        if own_columns <= headings:
            raise refusal(
                WHOLE_FILE,
                f"it is an export of {tool}, which is not read; copy one question's columns to a "
                "new sheet, with a single row of headings",
            )


class _SheetReader:
    """Reads one table. The constructor finds its header, and sets the ballots' rows apart.

    `stated_seats` is None if the user has not given the number of seats.
    """

    def __init__(
        self,
        table: Table,
        question: Question,
        read_options: ReadOptions,
        stated_seats: int | None,
        header_index: int | None = None,
    ) -> None:
        if not table.rows:
            raise refusal(WHOLE_FILE, "it is empty")
        _refuse_survey_export(table)
        self._table = table
        self._read_options = read_options
        self._stated_seats = stated_seats

        if header_index is None:
            header_index = find_header(table.rows, CellReader(question, empty=read_options.empty))
            if read_options.unheaded:
                header_index = find_merged_header(table.rows, header_index)
        self._header = table.rows[header_index]
        self._cell_reader = CellReader(
            question, _meaning_of_zero(self._header, read_options), read_options.empty
        )
        """Maps a cell's text to its marks: `(2,)` for "2", `()` for "-", None if unreadable."""
        self._titles = table.rows[:header_index]
        self.remarks = list(self._titles)
        """All rows that are no ballots: titles, totals, footers and repeated headers."""
        self._rows = self._separate_remarks(table.rows[header_index + 1 :])
        """The rows that are ballots."""
        self.beside = set[int]()
        """The columns without a heading beside the answer, once the layout is found."""
        if not self._rows:
            reason = "this was read as the header of a table, but no ballot follows"
            raise refusal(self._header.line, f"{excerpt(', '.join(self._header.filled))}: {reason}")

    def read(self, *, is_upright: bool = False) -> FileContent:
        """Return the ballots. Raises BallotFileError.

        `is_upright` says that each row is known to be a ballot, so the check for a table with a
        ballot in each column is skipped.
        """
        if self._read_options.columns == "voters":
            return self._read_transposed()
        width = max(number for number, cell in enumerate(self._header.cells, 1) if cell)
        if self._read_options.unheaded:
            return self._read_columns(self._widest_row(), is_upright=is_upright)
        try:
            return self._read_columns(width, is_upright=is_upright)
        except BallotFileError:
            content = self._read_beside_unheaded(is_upright=is_upright)
            if content is None:
                raise
            return content

    def _new_reader(self, table: Table, read_options: ReadOptions) -> "_SheetReader":
        return _SheetReader(table, self._cell_reader.question, read_options, self._stated_seats)

    def _widest_row(self) -> int:
        return max(len(row.cells) for row in (self._header, *self._rows))

    def _read_beside_unheaded(self, *, is_upright: bool) -> FileContent | None:
        """Return a refused sheet's ballots, if its only fault is cells beside the answer."""
        rows = self._table.rows
        guessed_index = rows.index(self._header)
        header_index = find_merged_header(rows, guessed_index)
        if 0 < header_index < guessed_index:
            return None  # this may be a ballot with a rare name, and no header below a title
        header = rows[header_index]
        below = rows[header_index + 1 :]
        # A line of CSV that is longer than the header may have slipped cells. In a workbook, the
        # header merely ends with its last heading.
        width = self._widest_row() if self._table.sheet else len(header.cells)
        unheaded = [index for index in range(1, width) if not header.text([index])]
        filled = {index for index in unheaded if any(row.text([index]) for row in below)}
        if not filled or any(any(row.cells[width:]) for row in below):
            return None
        try:
            reader = self._new_reader(self._table, replace(self._read_options, unheaded="ignore"))
            content = reader.read(is_upright=is_upright)
        except BallotFileError:
            return None
        return content if filled <= reader.beside else None

    def _read_columns(self, width: int, *, is_upright: bool) -> FileContent:
        """Return the ballots in the first `width` columns. Raises BallotFileError."""
        if width > MAX_COLUMNS:
            raise refusal(self._header.line, f"there may be at most {MAX_COLUMNS:,} columns")
        # Pad the short rows, so that every ballot has a cell in each column.
        ballots = [
            row.cells if len(row.cells) >= width else row.cells + [""] * (width - len(row.cells))
            for row in self._rows
        ]

        layout = self._find_layout(ballots, width, is_upright=is_upright)
        if self._has_points(layout):
            # From here on, the highest number is the best rank.
            self._cell_reader = CellReader(
                self._cell_reader.question, zero=ZERO_IS_LOWEST, empty=self._read_options.empty
            )

        answers = self._prepare_answers(layout, ballots)
        self._add_ballots(layout, answers, ballots, width)
        answers.finish()
        self._check_and_report(answers.content, layout, ballots)
        answers.content.readings = list_readings(layout, answers, len(ballots))
        self.beside = {column.index for column in find_unheaded_beside(layout)}
        if doubtful := find_doubtful(layout, self._cell_reader.question):
            places = tuple(column.index for column in doubtful)
            answers.content.unheaded = UnheadedColumns(self._header.line, places)
        return answers.content

    def _find_layout(self, ballots: Sequence[list[str]], width: int, *, is_upright: bool) -> Layout:
        """Return what the columns are. Raises BallotFileError, also for a transposed table."""
        header = Row(self._header.line, [self._header.text([index]) for index in range(width)])
        finder = LayoutFinder(header, ballots, self._cell_reader, self._read_options)
        # With --columns candidates, --weight or a form's timestamps, each row is surely a ballot.
        is_settled = (
            self._read_options.columns == "candidates"
            or self._read_options.weight
            or finder.is_form
        )
        orientation_warnings = list[str]()
        if not is_upright and not is_settled:
            orientation_warnings = check_upright(
                header, ballots, self._cell_reader, self._read_options.ignore
            )
        layout = finder.find()
        layout.warnings += orientation_warnings
        if self._read_options.unheaded != "answers":
            return layout
        has_unheaded = any(not column.heading and column.index for column in layout.left_out)
        if has_unheaded and not find_unheaded_beside(layout):
            raise refusal(
                header.line,
                "no column without a heading stands right after a column of names; give such "
                "columns a heading, or use --unheaded ignore",
            )
        return with_unheaded_answers(layout, self._cell_reader.question)

    def _check_and_report(
        self, content: FileContent, layout: Layout, ballots: Sequence[list[str]]
    ) -> None:
        """Check the table as a whole, and add the notes and warnings. Raises BallotFileError."""
        if layout.weight:
            content.notes.append(f"the column {excerpt(layout.weight.title)} has the weights")
        if layout.left_out:
            titles = listing(column.title for column in layout.left_out)
            content.notes.append(f"columns left out: {titles}")
        content.notes += self._describe_remarks()

        content.warnings = layout.warnings + content.warnings
        content.warnings += self._check_sum_rows(layout)
        content.warnings += self._add_empty_rows(layout, content.weighted)
        content.warnings += self._check_titles(layout)
        if layout.weight and not self._read_options.decimal_mark:
            content.ambiguous_weight = find_ambiguous_weight(layout.weight.cells)
        content.warnings += self._check_stated_totals(layout, ballots, content.weighted)
        content.warnings += warn_of_repeated_identifiers(layout.identifiers, self._rows)
        content.warnings += self._check_unsubmitted_rows(layout)
        if self._table.hides_rows:
            content.warnings.append("the workbook has hidden rows, which are read like the others")

    def _read_transposed(self) -> FileContent:
        """Return the ballots of a table that has one in each column."""
        table = transpose(self._header, self._rows)
        reader = self._new_reader(table, replace(self._read_options, columns=None))
        content = reader.read(is_upright=True)
        note = "the table is transposed: below, a column is one of its rows, and a line a column"
        content.notes = [*self._describe_remarks(), note, *content.notes]
        content.readings = tuple(
            reading for reading in content.readings if reading.column != VOTER_HEADING
        )
        return content

    def _describe_remarks(self) -> Iterator[str]:
        """Yield the notes that name the rows which are no ballots."""
        for row in sorted(self.remarks)[:MAX_ERRORS]:
            yield f"line {row.line} is not a ballot: {excerpt(', '.join(row.filled))}"
        if len(self.remarks) > MAX_ERRORS:
            yield f"{len(self.remarks) - MAX_ERRORS:,} more lines are not ballots"

    def _has_points(self, layout: Layout) -> bool:
        """Return whether cells such as `3 points` make the highest number the best rank."""
        if (
            self._read_options.best
            or layout.shape != "candidates"
            or self._cell_reader.question.kind != "ranking"
        ):
            return False
        texts = {cell for column in layout.columns for cell in column.cells}
        labels = [*texts, *(column.heading for column in layout.columns)]
        labels += (" ".join(row.filled) for row in self._titles)
        return any(map(has_points, texts)) and "lowest" not in map(stated_best, labels)

    def _separate_remarks(self, rows: list[Row]) -> list[Row]:
        """Return the rows that are ballots. The others join `remarks`."""
        footer_start = self._find_footer(rows)
        self.remarks += rows[footer_start:]
        body = rows[:footer_start]

        # Summaries and statistics are looked for only near the ends of the table.
        last_rows = body[-MAX_HEADER_ROW:]
        total_labels = self._find_total_labels(body, rows[:1] + last_rows, rows)
        statistic_lines = {
            row.line for row in rows[:MAX_HEADER_ROW] + last_rows if self._is_statistic(row, rows)
        }

        headings = self._header.cells
        ballots = list[Row]()
        previous_is_remark = False
        for row in body:
            is_statistic = row.line in statistic_lines
            if is_statistic and self._read_options.weight and not previous_is_remark:
                # In a table of results, a row such as "Seats, 12" is an option with its votes,
                # unless it stands directly below another remark.
                is_statistic = not _may_be_option(row)
            is_total_row = row.cells[0] in total_labels
            repeats_header = row.cells == headings and any(headings[1:])
            is_ballot = not (is_total_row or repeats_header or is_statistic or _is_ruler(row))
            if is_ballot:
                ballots.append(row)
            else:
                self.remarks.append(row)
            previous_is_remark = not is_ballot
        return ballots

    def _find_footer(self, rows: Sequence[Row]) -> int:
        """Return the index at which the remarks and totals below the last ballot begin."""
        start = len(rows)
        while start > 0 and len(rows) - start < MAX_HEADER_ROW:
            if not is_remark(rows[start - 1]) and not self._is_sentence(rows, start - 1):
                break
            start -= 1
        if start > 0 and self._is_unlabelled_total(rows[start - 1], rows[: start - 1]):
            start -= 1
        return start

    def _find_total_labels(
        self, body: Sequence[Row], outer_rows: Sequence[Row], rows: Sequence[Row]
    ) -> set[str]:
        """Return the first cells that make a row of `body` a total or a summary.

        A total can stand anywhere. A summary, such as `Average`, must be one of `outer_rows`, which
        are near the table's ends, and its label must be unique. `rows` are `body` and the footer.
        """
        label_counts = Counter(row.cells[0] for row in body)
        total_labels = {
            label for label in label_counts if _is_total_label(label) and not self._is_kept(label)
        }
        for row in outer_rows:
            if label_counts[row.cells[0]] == 1 and self._is_summary(row, rows):
                total_labels.add(row.cells[0])
        return total_labels

    def _is_summary(self, row: Row, rows: Sequence[Row]) -> bool:
        """Return whether a row has a label such as `Average`, and a figure for each candidate."""
        if row.cells[0] in _SUM_OR_NAME and not self._may_be_sum(row, rows):
            return False
        figures = row.filled[1:]
        are_figures = all(_FIGURE.fullmatch(cell) or self._cell_reader[cell] for cell in figures)
        return len(figures) > 1 and are_figures and row.cells[0] in _SUMMARY

    def _is_statistic(self, row: Row, rows: Sequence[Row]) -> bool:
        """Return whether a row has figures, and a unique label such as `Valid votes`."""
        texts = [cell for cell in row.filled if not _FIGURE.fullmatch(cell)]
        has_figures = len(texts) < len(row.filled)
        if not texts or not has_figures:
            return False
        label = texts[0]
        if self._is_kept(label):
            return False
        if _ABSTENTIONS.search(label) and self._cell_reader.question.counting_method.is_motion:
            return False  # in a motion, abstentions are votes
        is_label_alone_and_first = texts == row.filled[:1]
        if not is_label_alone_and_first and not self._read_options.weight:
            return False  # the text is a remark or an answer on a ballot
        if label in _SUM_OR_NAME and not self._may_be_sum(row, rows):
            return False
        if label not in _STATISTIC and not _is_total_label(label):
            return False
        rows_with_label = [other for other in rows if label in other.cells]
        return len(rows_with_label) == 1

    def _may_be_sum(self, row: Row, rows: Sequence[Row]) -> bool:
        """Return whether each whole number in a row is a sum of other rows in its column.

        The sum may be of the table's first rows, or of the rows directly above this one.
        """
        others = [other for other in rows if other is not row]
        for column_index, total in enumerate(map(_parse_whole_number, row.cells)):
            if total is None:
                continue
            cells = [other.text([column_index]) for other in others]
            if any(map(_DECIMALS.search, cells)):
                continue  # 1.200 may be 1.2 or 1200, so this column shows nothing
            figures = [
                _parse_whole_number(cell) or self._cell_reader.first_mark(cell) for cell in cells
            ]
            figures_above = figures[: rows.index(row)]
            sums_from_top = list(accumulate(figures))
            sums_upwards = list(accumulate(reversed(figures_above)))
            if total not in sums_from_top[1:] + sums_upwards[1:]:  # a sum has two parts or more
                return False
        return True

    def _is_kept(self, name: str) -> bool:
        """Return whether the user has named this label with --keep."""
        return fold(name) in map(fold, self._read_options.keep)

    def _check_sum_rows(self, layout: Layout) -> Iterator[str]:
        """Look for a row that is a sum with an unknown label, in a table of results.

        Such a row would be counted as a candidate, and win. Yields a warning, since a real winner
        can also have as many votes as the others together. Raises BallotFileError only if the row
        is below the last candidate, and the sum is too large for chance.
        """
        column = layout.columns[0]
        # `column.cells` counts how often the column has each non-empty text.
        has_repeated_names = len(column.cells) < column.cells.total()
        if not layout.weight or layout.shape != "list" or has_repeated_names:
            return
        if self._cell_reader.question.kind == "ranking":
            return

        weights = list[Fraction]()
        for row in self._rows:
            digits, decimals = parse_sheet_weight(
                row.text([layout.weight.index]), self._read_options.decimal_mark
            )
            weights.append(Fraction(digits, 10**decimals))
        running_sums = list(accumulate(weights))

        for index, (row, weight) in enumerate(zip(self._rows, weights, strict=True)):
            # If a row equals the sum of some others, then they and the row add up to twice the row.
            name = row.text([column.index])
            sums_rows_above = index > 1 and 2 * weight == running_sums[index]
            sums_rows_below = index == 0 and 2 * weight in running_sums[2:]
            if not (sums_rows_above or sums_rows_below) or self._is_kept(name) or meaning_of(name):
                continue
            direction = "above" if sums_rows_above else "below"
            doubt = (
                f"{excerpt(name)} has as many votes as the rows {direction} "
                f"together; delete the row if it is their sum, or else add --keep {quote(name)}"
            )
            labels_below = [later_row.text([column.index]) for later_row in self._rows[index + 1 :]]
            is_last = all(label in NO_MARK or label in SPOILT for label in labels_below)
            if index >= _MIN_TELLING_ROWS and weight >= _MIN_TELLING_SUM and is_last:
                raise refusal(row.line, doubt)
            yield f"line {row.line}: {doubt}"

    def _is_sentence(self, rows: Sequence[Row], index: int) -> bool:
        """Return whether a row is one new text of several words, unlike the ballots above it."""
        row = rows[index]
        text = row.cells[0]
        if index == 0 or len(row.filled) > 1 or len(self._header.filled) == 1:
            return False
        if len(text.split()) < _MIN_SENTENCE_WORDS or self._cell_reader[text] is not None:
            return False
        # Where ballots name candidates, a long name could be a vote, unless a gap sets it apart.
        follows_gap = row.line > rows[index - 1].line + 1
        ballots_have_marks = any(self._cell_reader[cell] for cell in rows[0].cells)
        is_new = all(text not in other.cells for other in rows[:index])
        return (follows_gap or ballots_have_marks) and is_new

    def _is_unlabelled_total(self, last_row: Row, rows: Sequence[Row]) -> bool:
        """Return whether the last row has the sums of the columns, and cannot be a ballot."""
        cells = last_row.cells
        label = cells[0]
        is_text = not _FIGURE.fullmatch(label) and self._cell_reader[label] is None
        if is_text and not any(re.match(r"\D\D", row.cells[0]) for row in rows):
            cells = ["", *cells[1:]]  # the only word in its column: a label that we do not know
        if len(rows) <= 1 or not all(re.fullmatch("[0-9]{0,9}", cell) for cell in cells):
            return False

        is_ranked = self._cell_reader.question.kind == "ranking"
        # No rank exceeds the number of columns. For other marks, any generous bound will do.
        highest_mark = len(cells) if is_ranked else MAX_CANDIDATES
        are_marks = all(
            self._cell_reader[cell] is not None and int(cell or 0) <= highest_mark for cell in cells
        )
        lacks_identifier = not cells[0] and is_identifier(self._header.cells[0])
        if are_marks and not lacks_identifier:
            return False  # it can be a ballot

        totals = {index: int(cell) for index, cell in enumerate(cells) if cell}
        if len(totals) <= 1:
            return False
        return all(self._adds_up(rows, index, total) for index, total in totals.items())

    def _adds_up(self, rows: Sequence[Row], column_index: int, total: int) -> bool:
        """Return whether a column's marks add up to `total`."""
        remainder = total
        for row in rows:
            remainder -= sum(self._cell_reader[row.text([column_index])] or ())
            if remainder < 0:
                return False
        return remainder == 0

    def _prepare_answers(self, layout: Layout, ballots: Sequence[list[str]]) -> Answers:
        """Return the reader for this layout's ballots. Raises BallotFileError."""
        line = self._header.line
        read_options = self._read_options
        has_numbers = layout.shape == "candidates" and self._cell_reader.question.kind == "ranking"
        if read_options.best and not has_numbers:
            raise refusal(
                WHOLE_FILE, "--best is for ranks that are numbers in a column for each candidate"
            )
        if layout.shape == "list" and self._cell_reader.question.counting_method.cumulative:
            self._check_one_row_each(layout)
        if layout.shape != "candidates":
            kept_names = (*read_options.keep, *find_ranked_namesakes(layout, ballots))
            read_options = replace(read_options, keep=kept_names)
            return NamedAnswers(layout, self._cell_reader, read_options, line)

        answers = MarkedAnswers(layout, self._cell_reader, read_options)
        step = len(ballots) // _SAMPLE_ROWS + 1  # which spreads the sample over the whole table
        sample = [[row[column.index] for column in layout.columns] for row in ballots[::step]]
        labels = [" ".join(row.filled) for row in self.remarks]
        labels += [column.heading for column in layout.columns]
        answers.check_sample(sample, labels, line)
        return answers

    def _check_one_row_each(self, layout: Layout) -> None:
        """Raise BallotFileError if a voter's votes may be spread over rows, beyond any limit."""
        for column in layout.identifiers:
            if len(column.cells) < column.cells.total():
                raise refusal(
                    self._header.line,
                    f"the same {excerpt(column.title)} is in several rows, so their votes cannot "
                    "be checked; write each ballot in one row, with a column for each candidate",
                )

    def _add_ballots(
        self, layout: Layout, answers: Answers, ballots: Sequence[list[str]], width: int
    ) -> None:
        """Parse each different ballot once. Raises BallotFileError."""
        problems = self._check_widths(layout, width, answers.report)
        unreadable = dict[str, list[int]]()  # the lines for each reason
        keeps_lines = has_vote_limits(self._cell_reader.question)
        for texts, lines in self._group_equal_ballots(layout, ballots).items():
            vote_cells = texts[:-1]
            weight_cell = texts[-1]
            try:
                weight = _ONE_VOTE
                if layout.weight:
                    weight = parse_sheet_weight(weight_cell, self._read_options.decimal_mark)
                try:
                    packed = answers.parse(vote_cells, lines)
                except UnreadableError as error:
                    packed = VOID
                    unreadable.setdefault(str(error), []).extend(lines)
            except ValueError as error:
                problems.append(LineError(lines[0], str(error)))
            else:
                answers.content.weighted.add(packed, weight.digits * len(lines), weight.decimals)
                if keeps_lines:
                    answers.content.lines_by_answer.setdefault(packed, []).extend(lines)

        problems += self._judge_unreadable(unreadable, layout, ballots, answers.report)
        if problems:
            problems.sort(key=attrgetter("line"))
            raise BallotFileError(*problems[:MAX_ERRORS])

    def _group_equal_ballots(
        self, layout: Layout, ballots: Sequence[list[str]]
    ) -> dict[tuple[str, ...], list[int]]:
        """Return the line numbers of each different ballot.

        A key has the ballot's cells with votes, and then its cell with the weight.
        """
        vote_indexes = [column.index for column in layout.columns]
        if layout.overvote_rank and layout.shape == "candidates":
            vote_indexes.append(layout.overvote_rank.index)
        # Without weights the first vote is repeated as the last cell, which nobody reads. That way
        # `itemgetter` always has two indexes or more, and so returns a tuple.
        weight_index = layout.weight.index if layout.weight else vote_indexes[0]
        select_cells = itemgetter(*vote_indexes, weight_index)
        spoilt_votes = ("spoilt",) * len(vote_indexes)  # a word that makes the ballot void

        lines_by_ballot = dict[tuple[str, ...], list[int]]()
        for row, cells in zip(self._rows, ballots, strict=True):
            texts = select_cells(cells)
            if layout.spoiling and layout.marks_as_spoilt(cells):
                texts = (*spoilt_votes, cells[weight_index])
            lines_by_ballot.setdefault(texts, []).append(row.line)
        return lines_by_ballot

    def _check_widths(self, layout: Layout, width: int, report: LineReport) -> list[LineError]:
        """Return errors for rows whose cells may have slipped into other columns.

        One short row is an error, but several only get a warning, since some programs write them.
        The polling service CIVS does so for the ballots cast before a write-in was added.
        """
        min_cells = layout.columns[-1].index + 1 if layout.shape == "candidates" else 0
        uneven_rows = [row for row in self._rows if len(row.cells) != width]
        short_rows = [row for row in uneven_rows if len(row.cells) < min_cells]
        long_rows = [row for row in uneven_rows if any(row.cells[width:])]
        if len(short_rows) > 1:
            lines = [row.line for row in short_rows]
            report.add("the last cells are missing, and are read as empty", lines)
            short_rows = []
        reason = f"there should be {width} cells, as in the header on line {self._header.line}"
        if long_rows and layout.shape != "candidates" and layout.columns[-1].index == width - 1:
            reason += "; add --unheaded answers to count further cells, or --unheaded ignore"
        return [
            LineError(row.line, f"{excerpt(', '.join(row.cells))}: {reason}")
            for row in short_rows + long_rows[:MAX_ERRORS]
        ]

    def _judge_unreadable(
        self,
        unreadable: Mapping[str, list[int]],
        layout: Layout,
        ballots: Sequence[list[str]],
        report: LineReport,
    ) -> list[LineError]:
        """Report unreadable ballots as void, or return them as errors."""
        if not unreadable:
            return []
        if self._may_void(sum(map(len, unreadable.values()))):
            outcome = "the ballot is void (see --unreadable)"
            if offer := offer_empty_option(layout.columns, ballots, self._cell_reader):
                outcome += f"; {offer}"
            for index, (text, lines) in enumerate(unreadable.items()):
                reason = text if index < MAX_ERRORS else "another cell cannot be read"
                report.add(f"{reason}; {outcome}", lines)
            return []

        errors = list[LineError]()
        for reason, lines in islice(unreadable.items(), MAX_ERRORS):
            text = reason
            if len(lines) > 1:
                text += f" ({len(lines):,} times)"
            if not errors:  # the advice is given once
                text += f"; {advise(layout.columns, ballots, self._cell_reader)}"
            errors.append(LineError(lines[0], text))
        return errors

    def _may_void(self, unreadable_count: int) -> bool:
        """Return whether so many unreadable ballots may be void, and the file still be counted."""
        if self._read_options.unreadable:
            return self._read_options.unreadable == "void"
        ballot_count = len(self._rows)
        is_minority = 2 * unreadable_count < ballot_count
        return is_minority and unreadable_count <= max(1, ballot_count // _UNREADABLE_ONE_IN)

    def _add_empty_rows(self, layout: Layout, weighted: WeightedBallots) -> Iterator[str]:
        """Count the empty rows between ballots as blank ballots, and yield warnings about them."""
        # Beside a weight, or a number that every ballot has, a blank ballot's row is not empty.
        is_always_filled = [column.cells.total() == len(self._rows) for column in layout.left_out]
        if layout.weight or any(is_always_filled):
            return
        empty_lines = self._table.empty_lines
        last_line = self._rows[-1].line
        lines_between = [line for line in empty_lines if self._header.line < line < last_line]
        if lines_between:
            weighted.add(b"", len(lines_between))  # a blank answer packs to no bytes
            yield f"{name_lines(lines_between)}: the row is empty, and is counted as a blank ballot"
        lines_after = [line for line in empty_lines if line > last_line]
        if lines_after:
            yield f"empty lines at the end ({len(lines_after)}) are not counted, not even as blank"

    def _check_titles(self, layout: Layout) -> Iterator[str]:
        """Warn of lines above the header that may matter to the count."""
        for row in self._titles:
            match = _SEATS.search(" ".join(row.filled))
            seats = int(match[1] or match[2]) if match else 0
            if seats > 1 and not self._stated_seats:
                yield f"line {row.line} speaks of {seats} seats, but 1 is filled; add --seats N"

        if not self._titles or layout.shape != "candidates":
            return
        above = self._titles[-1]
        if above.line + 1 == self._header.line and _has_group_headings(above, layout):
            yield (
                f"line {above.line} also has headings, which are not read; keep one line of names, "
                "and leave out the candidates of another question with --ignore"
            )

    def _check_stated_totals(
        self, layout: Layout, ballots: Sequence[list[str]], weighted: WeightedBallots
    ) -> Iterator[str]:
        """Compare what titles and footers say with the ballots."""
        # A stated number may count the rows, or the votes, which are the sum of the whole weights.
        actual_counts = {len(ballots), sum(weighted.whole.values())}
        for row in self.remarks:
            stated = stated_count(row)
            if stated is not None and stated not in actual_counts:
                yield (
                    f"line {row.line} says {stated:,}, but there are {len(ballots):,} rows of "
                    "ballots; check that the file is complete"
                )

        # A single row of totals should have the sum of each candidate's column.
        totals = [row for row in self.remarks if is_total(row) and stated_count(row) is None]
        if len(totals) != 1 or layout.weight or layout.shape != "candidates":
            return
        for column in layout.columns:
            cell = totals[0].text([column.index])
            column_sum = sum(
                sum(self._cell_reader[text] or ()) * times for text, times in column.cells.items()
            )
            if re.fullmatch("[0-9]{1,9}", cell) and int(cell) != column_sum:
                yield (
                    f"line {totals[0].line} gives {excerpt(column.title)} a total of {cell}, but "
                    f"the column adds up to {column_sum}; check that the file is complete"
                )
                return

    def _check_unsubmitted_rows(self, layout: Layout) -> Iterator[str]:
        """Warn of the rows that a survey exports although their voters never sent them."""
        for column in layout.left_out:
            signs = _find_unsubmitted_signs(column)
            if not signs:
                continue
            lines = [row.line for row in self._rows if row.text([column.index]) in signs]
            if lines:
                yield (
                    f"{name_lines(lines)}: by the column {excerpt(column.title)}, the response was "
                    "never submitted, but it is counted; delete such rows unless they are votes"
                )


def warn_of_repeated_identifiers(columns: Sequence[Column], rows: Sequence[Row]) -> Iterator[str]:
    """Warn if a voter's number, name or address is on several ballots."""
    for column in columns:
        ballots_by_identifier = Counter(map(str.casefold, column.cells.elements()))
        if len(ballots_by_identifier) < ballots_by_identifier.total():
            lines = [
                row.line
                for row in rows
                if ballots_by_identifier[row.text([column.index]).casefold()] > 1
            ]
            yield (
                f"{name_lines(lines)}: the same {excerpt(column.title)} is on several ballots, "
                "and all are counted; check that nobody voted twice"
            )


def _meaning_of_zero(header: Row, read_options: ReadOptions) -> Marks | None:
    """Return the marks of a 0 in a ranking, or None if a 0 is a mistake.

    The option --best decides, or else the headings of a known program's export.
    """
    keys = set(map(heading_key, header.cells))
    if read_options.best:
        return ZERO_IS_LOWEST if read_options.best == "highest" else ZERO_IS_UNRANKED
    if {"voterid", "votetime", "pollid"} <= keys:  # star.vote has only scores
        return ZERO_IS_LOWEST
    if {"ballotid", "precinct"} <= keys:  # BetterVoting fills gaps with 0
        return ZERO_IS_UNRANKED
    return None


def _is_total_label(label: str) -> bool:
    return is_total(Row(0, [label]))


def _has_group_headings(row: Row, layout: Layout) -> bool:
    """Return whether a row above the header has headings for the candidates' columns too."""
    cells = [row.text([column.index]) for column in layout.columns]
    words = [cell for cell in cells if cell and not re.search("[0-9]|:$", cell)]
    if len(words) <= 1:
        return False
    # The words of a mere title stand together on the left. Headings fill every column, or have
    # gaps between them, where one heading spans several candidates.
    cells_before_last_word = cells[: cells.index(words[-1])]
    return all(cells) or "" in cells_before_last_word


def _may_be_option(row: Row) -> bool:
    return any(cell in _ALSO_OPTIONS for cell in row.cells)


def _parse_whole_number(cell: str) -> int | None:
    digits = plain_digits(cell)
    return int(digits) if re.fullmatch("[0-9]{1,15}", digits) else None


def _is_ruler(row: Row) -> bool:
    """Return whether a row is a line of dashes, as in a Markdown table."""
    return len(row.cells) > 1 and all(map(_RULER.fullmatch, row.cells))


def _find_unsubmitted_signs(column: Column) -> set[str]:
    """Return the cells of a column beside the votes which say that a response was never sent."""
    if column.heading in _SUBMITTED and column.cells:
        signs = {""}  # other rows have something here, so an empty cell is a sign too
        for cell in column.cells:
            if cell in _UNFINISHED or fold(cell) in {"0", "n/a"} or is_ticked(cell) is False:
                signs.add(cell)
        return signs
    if column.heading in _STATUS:
        return {cell for cell in column.cells if cell in _UNFINISHED}
    return set()


def parse_sheet_weight(cell: str, decimal_mark: str | None) -> Weight:
    """Parse a weight as a spreadsheet writes it. Raises ValueError."""
    text = plain_digits(cell)
    if isinstance(cell, NumberCell):
        decimal_mark = "point"
    if decimal_mark:
        # Remove the marks between thousands. After a leading 0 there can be none.
        thousands_mark = "," if decimal_mark == "point" else "."
        text = re.sub(rf"(?<=[0-9])(?<!^0)[{thousands_mark}](?=[0-9]{{3}}\b)", "", text)
        if thousands_mark in text:
            raise ValueError(f"the weight {excerpt(cell)} should have a decimal {decimal_mark}")
    elif _THOUSANDS.fullmatch(text.replace(",", ".")) and "," in text:
        raise ValueError(
            f"the comma in the weight {excerpt(cell)} could mark thousands or decimals; write "
            f"{text.replace(',', '')} or {text.replace(',', '.')}, or add --decimal-mark"
        )
    weight = parse_weight(text.replace(",", "."))
    if weight is None:
        raise ValueError(f"the weight {excerpt(cell)} should be a number above 0")
    return weight


def find_ambiguous_weight(weights: Collection[str]) -> str:
    """Return a weight such as 1.200 if every point could mark thousands, or else "".

    Raises BallotFileError if other weights have commas, since the point is then hardly decimal.
    """
    # A workbook's `NumberCell` is never ambiguous.
    cells_with_point = [cell for cell in weights if "." in cell and type(cell) is str]
    if not cells_with_point or not all(map(_THOUSANDS.fullmatch, cells_with_point)):
        return ""
    if any("," in cell for cell in weights):
        reason = (
            f"the weights have decimal commas, so write {cells_with_point[0]} without its point"
        )
        raise refusal(WHOLE_FILE, f"{reason}, or add --decimal-mark comma")
    return cells_with_point[0]
