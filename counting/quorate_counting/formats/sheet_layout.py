"""Guesses what the columns of a ballot sheet are, where nobody has declared the candidates.

This guesser is frozen: give it no new rule and no new word. Without the ballot it cannot tell a
name from a label, so each rule that cures one sheet misreads another. It stays because released
scripts count their sheets with it. A sheet that it misreads is counted with `--candidate` or
`--election`, by the reader in `quorate_office.paper.sheet_reader`, which knows the ballot.

`sheet` calls `find_header`, and then `LayoutFinder.find`, which lists the steps. The votes have one
of three shapes: a column for each candidate, a column for each rank, or one column with a list.

    "candidates"         "ranks"                  "list"
    Alder,Birch          1st choice,2nd choice    Who shall chair?
    2,1                  Birch,Alder              Birch;Alder;

Other columns stand beside them: ballot numbers, timestamps, a form's other questions. A column is
left out only if its heading or its cells show that it holds no votes, and the user is told. Where
it could be either, the file is refused with the options that settle it.

These terms recur:

- A "mark" is the number that a cell gives its candidate: a rank, a score, or 1 for a tick. A cell
  is "readable" if it has marks or means "no mark". See `sheet_cells.CellReader`.
- A "form" is the export of an online form. It is recognised by its column of timestamps.
- "Bookkeeping" is a column about the ballot, not its votes: its number, time, voter or a comment.
- A column is "kept" if it counts as a candidate whatever it looks like, as with the option --keep.
- A "regular" ranking runs 1, 2, 3 without a tie or a gap.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice, pairwise
from operator import itemgetter
from shlex import quote
from typing import Literal, NamedTuple

from quorate_counting.answer_words import meaning_of
from quorate_counting.formats.model import (
    MAX_CANDIDATES,
    BallotFileError,
    ReadOptions,
    excerpt,
    is_approval,
    listing,
    refusal,
)
from quorate_counting.formats.sheet_cells import (
    NO_MARK,
    SPOILT,
    CellReader,
    RankHeading,
    has_points,
    is_rank,
    is_regular,
    is_ticked,
    plain_number,
    rank_in_heading,
    vote_in_heading,
)
from quorate_counting.formats.table import (
    MAX_HEADER_ROW,
    SPREADSHEET_ERROR,
    Row,
    fold,
    heading_key,
    is_remark,
)
from quorate_counting.vocabulary import FIRST_LANGUAGES, Headings, Words

# `<ballot_headings.weight>` stands for the words of that list in `vocabulary/en.toml`, which
# explains the lists, and in the files of the other languages.
_WEIGHT = Headings("<ballot_headings.weight>")
_MAYBE_WEIGHT = Headings("<ballot_headings.maybe_weight>")
_IDENTIFIER = Headings("<ballot_headings.identifier>")
_TIME = Headings("<ballot_headings.time>")
_BOOKKEEPING = Headings("<ballot_headings.bookkeeping>")
_PERSON = Headings("<ballot_headings.person>")
_ADDRESS = Headings("<ballot_headings.address>")
_COMMENT = Headings("<ballot_headings.comment>")
_MAYBE_BOOKKEEPING = Headings(
    "<ballot_headings.maybe_bookkeeping>|<ballot_headings.person>|<ballot_headings.address>"
    "|<ballot_headings.comment>"
)
_UNLIKELY_NAME = Headings("<ballot_headings.unlikely_name>")
"""Headings that are doubted only where they would be counted as a candidate."""
_ALSO_A_NAME = Headings("<ballot_headings.also_a_name>")
"""Headings of bookkeeping that people and options are also called, such as Ward and Booth."""
_SUM_OF_VOTES = Headings("<ballot_headings.sum_of_votes>|<rows.total>")
"""Headings of a column in which tellers check how many cumulative votes a ballot uses."""
_WRITE_IN = Words(r"\b<ballot_headings.write_in>")
_VALID = Headings("<ballot_headings.valid>")
_INVALID = Headings("<ballot_headings.invalid>")
_STATUS = Headings("<ballot_headings.status>")
_NUMBERED_BALLOT = Headings("<ballot_headings.ballot>[0-9]+")
_WEIGHT_OR_VALIDITY = "<ballot_headings.weight>|<ballot_headings.valid>|<ballot_headings.invalid>"
_MAYBE_WEIGHT_OR_VALIDITY = Headings(_WEIGHT_OR_VALIDITY)
_SURELY_WEIGHT_OR_VALIDITY = Headings(_WEIGHT_OR_VALIDITY, FIRST_LANGUAGES)
"""The headings in English and German. In other languages they may be candidates: Peso, Nulla."""
_ENGLISH_OR_GERMAN_ANSWERS = Words("<answers.yes>|<answers.no>", FIRST_LANGUAGES)
_TIMESTAMP = re.compile(
    r"(?:[0-9]{1,4}[-./][0-9]{1,2}[-./][0-9]{1,4},?[ t])?"
    r"[0-9]{1,2}[:h](?P<minutes>[0-9]{2})(?::(?P<seconds>[0-9]{2})(?:[.,][0-9]+)?)?"
    r"(?: ?[ap]\.? ?m\.?)?(?: ?[a-z]{1,5})?(?: ?[-+][0-9:]{1,5})?"
)
"""A time of day, perhaps after a date, and perhaps followed by am or pm and a time zone."""
_NUMBERED_HEADING = re.compile(r"([0-9]{1,3})(?:[a-zè]{1,3}|\.)? (.+)|([pr]) ?([0-9]{1,3})")
"""A heading with a number and a word, as in `1. Stimme`, or a letter and a number, as in `P1`."""
_QUIZ = Words("<ballot_headings.quiz> [-\u2013] ")
"""The start of `Points - ...` and `Feedback - ...`, which Microsoft Forms adds to a quiz."""
_GROUPED = re.compile(r"([^\[]*[^\[\s]|)\s*\[(.+)\]|(.+)!!(.+)", re.DOTALL)
"""A heading `Question [Candidate]` of Google Forms, or `Question!!Candidate` of BetterVoting."""
_NUMERIC = re.compile(r"[-+]?[0-9][0-9.,]*(?:[eE][-+][0-9]+)?")
_WITH_UNIT = re.compile(r"([0-9]{1,4}) [^\W\d]")  # a number before a word, as in `3 hearts`
_MAX_SIGN_CHARS = 2
"""A cell up to this length is a sign, such as `o`, and no name."""
_RESULT_COLUMNS = 2  # the candidates, and their votes
_ROWS_WITH_TITLE = 3  # a title, the header and a ballot
_ROUND_MINUTES = 5
"""A time that is a candidate, such as 18:30, is a multiple of so many minutes."""
_SAMPLE_ROWS = 1000
_SAMPLE_HEADINGS = 3
_MIN_SERIAL_ROWS = 4
"""With fewer rows, real marks could run 1, 2, 3 by chance."""
_MIN_DISTINCT_ROWS = 12
"""With fewer rows, real marks could all differ by chance."""

Shape = Literal["candidates", "ranks", "list"]


@dataclass(frozen=True, slots=True, eq=False)
class Column:
    """A column of the sheet. Columns are compared by identity.

    Attributes:
        index: its position, from 0.
        cells: how often each text occurs below the heading, without the empty cells. So
            `len(cells)` counts the different texts, and `cells.total()` the filled cells.
    """

    index: int
    heading: str
    cells: Counter[str]

    @property
    def title(self) -> str:
        """The name for messages and options."""
        return self.heading or f"column {self.index + 1}"

    @property
    def key(self) -> str:
        """The heading's letters and digits in lower case, for comparing with known headings."""
        return heading_key(self.heading)

    @property
    def question(self) -> str:
        """The question in a heading such as `Who shall chair? [Alder]`, or ""."""
        question, _ = _split_heading(self)
        return question

    @property
    def name(self) -> str:
        """The heading without any question: `Alder` for `Who shall chair? [Alder]`."""
        _, name = _split_heading(self)
        return name


class _Question(NamedTuple):
    """The columns of one question. `names` are the candidates, in the shape "candidates" only."""

    title: str
    shape: Shape
    columns: list[Column]
    names: tuple[str, ...] = ()


class _RankColumn(NamedTuple):
    """A column whose heading names a rank."""

    column: Column
    rank: RankHeading


@dataclass(slots=True)
class Layout:
    """The columns that hold the votes, in order, and those that say more about each ballot.

    Attributes:
        names: the candidates' names, if the columns stand for them.
        weight: the column that says how many votes each row stands for.
        overvote_rank: BetterVoting's column with the rank at which a ballot has an overvote.
        identifiers: the columns in which no two ballots should agree, such as a voter's number.
        left_out: all columns that hold neither votes nor weights.
        spoiling: the cells that mark a ballot as invalid, by their column's index.
    """

    shape: Shape
    columns: list[Column]
    names: tuple[str, ...]
    weight: Column | None = None
    overvote_rank: Column | None = None
    identifiers: list[Column] = field(default_factory=list[Column])
    left_out: list[Column] = field(default_factory=list[Column])
    warnings: list[str] = field(default_factory=list[str])
    spoiling: dict[int, set[str]] = field(default_factory=dict[int, set[str]])

    def marks_as_spoilt(self, ballot: Sequence[str]) -> bool:
        """Return whether a column beside the votes says that this ballot is invalid."""
        return any(ballot[index] in cells for index, cells in self.spoiling.items())


def find_header(rows: Sequence[Row], cell_reader: CellReader) -> int:
    """Return the index of the header, below any titles."""

    def has_marks(row: Row) -> bool:
        # The cell reader may reject 0, but a 0 shows as well as a mark that the row is a ballot.
        return any(cell_reader[cell] or cell == "0" for cell in row.cells)

    first_rows = rows[: MAX_HEADER_ROW + 1]
    wide_indexes = [index for index, row in enumerate(first_rows) if len(row.filled) > 1]
    if not wide_indexes:
        return 1 if _has_title_above_list(first_rows) else 0

    # Begin with the first row of several cells, and move down while a later one suits better.
    header_index = wide_indexes[0]
    for index in range(header_index + 1, len(first_rows) - 1):
        header = first_rows[header_index]
        row = first_rows[index]
        next_row = first_rows[index + 1]
        if _has_known_headings(header) or _begin_with_ranks(row, next_row):
            break
        filled = row.filled
        is_wider = len(filled) > len(header.filled)
        if _has_known_headings(row) and (is_remark(header) or is_wider):
            return index
        if has_marks(row) and not is_remark(row):
            break  # the ballots have begun

        # A row of names is the better header if it is wider than the present one, if it stands
        # directly above marks, or if the present one is only a remark about the table.
        are_names = len(set(filled)) > 1 and all(cell_reader[cell] is None for cell in filled)
        # A row of results such as "Cedar, 3" is no header, even if the next row seems to have a
        # mark: a candidate can be called Sim, which is Portuguese for yes.
        has_figures = any(map(str.isdecimal, filled))
        is_as_wide = len(filled) == len(header.filled)
        is_above_marks = is_as_wide and has_marks(next_row) and not has_figures
        replaces_remark = is_remark(header) and not is_remark(row)
        if are_names and (is_wider or is_above_marks or replaces_remark):
            header_index = index
    return header_index


def _has_title_above_list(rows: Sequence[Row]) -> bool:
    """Return whether a table of one column has a title, which one empty line sets apart."""
    if len(rows) < _ROWS_WITH_TITLE:
        return False
    return rows[1].line == rows[0].line + 2


def _begin_with_ranks(first: Row, second: Row) -> bool:
    """Return whether two rows are the first ranks of a table with a ballot in each column."""
    ranks = [rank_in_heading(row.cells[0]) for row in (first, second)]
    are_worded = not first.cells[0].isdigit()
    return are_worded and [rank.number for rank in ranks if rank] == [1, 2]


def _has_known_headings(row: Row) -> bool:
    """Return whether a row has a usual heading: of a rank, a weight, an identifier or a time."""
    if is_remark(row):
        return False
    for cell in row.filled:
        if rank_in_heading(cell) and not cell.isdigit():
            return True
        key = heading_key(cell)
        if key in _WEIGHT or key in _IDENTIFIER or key in _TIME:
            return True
    return False


class LayoutFinder:
    """Finds the layout of the `ballots` below a `header`, which all have its width."""

    def __init__(
        self,
        header: Row,
        ballots: Sequence[list[str]],
        cell_reader: CellReader,
        options: ReadOptions,
    ) -> None:
        self._line = header.line
        self._ballots = ballots
        self._cell_reader = cell_reader
        self._options = options
        self._all_columns = [
            Column(index, heading, _count_cells(ballots, index))
            for index, heading in enumerate(header.cells)
        ]
        # --keep can also name a row that looks like a total. `sheet` handles those names.
        kept_titles = [name for name in options.keep if not self._names_row(name)]
        self._kept_columns = self._find_named("--keep", kept_titles)
        """The columns that are candidates, whatever they look like."""
        self._time_columns = [column for column in self._all_columns if self._has_times(column)]
        self.is_form = bool(self._time_columns)
        self._warnings = list[str]()

    def find(self) -> Layout:
        """Return the layout. Raises BallotFileError."""
        # Set aside the columns that hold no votes: the ignored ones, weights and bookkeeping.
        ignored = self._find_named("--ignore", self._options.ignore)
        used_columns = [column for column in self._all_columns if column.heading or column.cells]
        if self._options.unheaded:  # `sheet_unheaded` adds those that continue the answer
            ignored += [column for column in used_columns if not column.heading]
        columns = [column for column in used_columns if column not in ignored]
        self._keep_namesakes(columns)

        weight = self._find_weight_column(columns)
        columns = [
            column
            for column in columns
            if column is not weight and not self._is_bookkeeping(column)
        ]
        if weight is None:
            self._check_unclaimed_weights(columns)

        # The votes are among the remaining columns.
        question = self._choose_question(columns)
        if question.shape == "candidates":
            self._check_candidates(question, len(ignored))

        # The columns that are left out can still mark a ballot as spoilt, or identify its voter.
        counted_columns = {weight, *question.columns}
        left_out = [column for column in used_columns if column not in counted_columns]
        side_columns = [column for column in left_out if column not in ignored]
        spoiling = self._find_spoiling(side_columns)
        self._warnings += _warn_of_write_ins(side_columns)
        return Layout(
            shape=question.shape,
            columns=question.columns,
            names=question.names,
            weight=weight,
            overvote_rank=self._find_overvote_column(question, ignored),
            identifiers=[column for column in side_columns if identifies_ballots(column)],
            left_out=left_out,
            warnings=self._warnings,
            spoiling=spoiling,
        )

    def _find_spoiling(self, side_columns: Sequence[Column]) -> dict[int, set[str]]:
        """Return `Layout.spoiling`. Warn of a column about validity that is not understood."""
        spoiling = dict[int, set[str]]()
        for column in side_columns:
            spoiling_cells = find_spoiling_cells(column)
            if spoiling_cells:
                spoiling[column.index] = spoiling_cells
            # Besides the spoiling cells we expect one text, the word for a valid ballot. If there
            # are more, one of them may be a word for invalid that we do not know.
            is_about_validity = any(column.key in words for words in (_VALID, _INVALID, _STATUS))
            if is_about_validity and len(column.cells) - len(spoiling_cells) > 1:
                self._warnings.append(
                    f"the column {excerpt(column.title)} is not read, so ballots that it marks as "
                    "invalid are counted; delete their rows"
                )
        return spoiling

    def _find_overvote_column(
        self, question: _Question, ignored: Sequence[Column]
    ) -> Column | None:
        """Return BetterVoting's column for overvotes, which follows the question's last one."""
        next_index = question.columns[-1].index + 1
        if next_index == len(self._all_columns):
            return None
        column = self._all_columns[next_index]
        return column if column.key == "overvoterank" and column not in ignored else None

    def _find_named(self, option: str, titles: Iterable[str]) -> list[Column]:
        """Return the columns that an option names, by their whole heading or a candidate's name."""
        named_columns = list[Column]()
        for title in titles:
            matching = [
                column
                for column in self._all_columns
                if fold(title) in (fold(column.title), fold(column.name))
            ]
            if not matching:
                existing = listing(
                    column.title for column in self._all_columns if column.heading or column.cells
                )
                raise self._error(f"{option}: there is no column {excerpt(title)}, only {existing}")
            named_columns += matching
        return named_columns

    def _keep_namesakes(self, columns: Sequence[Column]) -> None:
        """Keep a candidate whose name is a foreign heading for weights or validity, such as Peso.

        The column is kept if its marks can only be a candidate's. Otherwise it is read as its
        heading says, with a warning if its marks would suit a candidate too.
        """
        marked = [
            column
            for column in columns
            if self._is_all_readable(column) and not is_identifier(column.heading)
        ]
        if len(marked) <= 1:
            return  # the votes are not marks below candidates
        for column in marked:
            title = column.title
            is_settled = column in self._kept_columns or fold(title) == fold(self._options.weight)
            is_ambiguous = (
                title in _MAYBE_WEIGHT_OR_VALIDITY and title not in _SURELY_WEIGHT_OR_VALIDITY
            )
            if is_settled or not is_ambiguous or not column.cells:
                continue
            if self._has_candidates_marks(column, marked):
                self._kept_columns.append(column)
                self._warnings.append(_describe_as_candidate(column))
            elif not self._find_too_high(column, len(marked)):
                self._warnings.append(
                    f"the column {excerpt(title)} is not counted as a candidate, because of its "
                    f"heading; if it is one, add --keep {quote(title)}"
                )

    def _has_candidates_marks(self, column: Column, marked: Sequence[Column]) -> bool:
        """Return whether a column's marks rule out the weights or validity that its heading names.

        `marked` are the columns that have only readable cells, and are not headed like an ID.
        """
        if column in self._find_needed_for_ranks(marked):
            return True
        marks = [self._cell_reader.first_mark(ballot[column.index]) for ballot in self._ballots]
        if column.heading in _WEIGHT:
            # Every ballot has a weight, so several gaps show a candidate. A single gap is taken
            # for a missing weight, which is later refused with its line.
            return self._cell_reader.question.kind != "ranking" and marks.count(0) > 1
        # A column about validity has only ticks, so a higher number is a candidate's mark.
        return not self._cell_reader.question.grades and max(marks) > 1

    def _has_times(self, column: Column) -> bool:
        """Return whether a column says when each ballot was cast, by its heading or its cells.

        Times can also be what people vote on, as in a poll for a meeting. Such times are round,
        like 18:30, and several ballots name the same one.
        """
        if column.heading in _TIME:
            return True
        times = list[re.Match[str]]()
        for cell in islice(column.cells, _SAMPLE_ROWS):
            time = _TIMESTAMP.fullmatch(fold(cell))
            if time is None:
                return False
            times.append(time)
        if not times or rank_in_heading(column.heading):
            return False
        if not all(map(_is_round_time, times)):
            return 2 * len(column.cells) > column.cells.total()  # most of them differ

        # Round times are timestamps only in the first of several columns, and only if none of them
        # occurs again, in this column or another.
        may_be_time = column.index == 0 and len(self._all_columns) > 1 and not self._options.weight
        if not may_be_time or not self._all_differ(column):
            return False
        return column not in self._find_sharing_columns(self._all_columns)

    def _find_sharing_columns(self, columns: Sequence[Column]) -> list[Column]:
        """Return the columns that share a text with another column, on different ballots.

        Columns of ranks do so: Alder is first on one ballot and second on another. The answers to
        unrelated questions seldom do.
        """
        columns_by_cell = defaultdict[str, set[Column]](set)
        for row in self._ballots[:_SAMPLE_ROWS]:
            # A text that one ballot has twice counts only for its first column.
            first_mentions = {row[column.index]: column for column in reversed(columns)}
            for cell, column in first_mentions.items():
                columns_by_cell[cell].add(column)
        sharing_columns = set[Column]()
        for cell, columns_with_cell in columns_by_cell.items():
            if len(columns_with_cell) > 1 and cell not in NO_MARK:
                sharing_columns |= columns_with_cell
        return [column for column in columns if column in sharing_columns]

    def _all_differ(self, column: Column) -> bool:
        """Return whether a column has at least three cells, and no two of them are equal."""
        cell_count = column.cells.total()
        return cell_count >= _MIN_SERIAL_ROWS - 1 and len(column.cells) == cell_count

    def _names_row(self, name: str) -> bool:
        """Return whether an option's value is the label of a row, and not a heading."""
        if any(fold(name) == fold(column.name) for column in self._all_columns):
            return False
        cells = (cell for row in self._ballots[:_SAMPLE_ROWS] for cell in row)
        return fold(name) in map(fold, cells)

    def _find_weight_column(self, columns: Sequence[Column]) -> Column | None:
        """Return the column that --weight names, or else the one with a heading for weights."""
        if self._options.weight:
            return self._find_named("--weight", [self._options.weight])[0]
        weight_columns = [
            column
            for column in columns
            if column.key in _WEIGHT and column not in self._kept_columns
        ]
        if len(weight_columns) > 1:
            titles = listing(column.title for column in weight_columns)
            raise self._error(f"the columns {titles} all look like weights; delete all but one")
        return weight_columns[0] if weight_columns else None

    def _check_unclaimed_weights(self, columns: Sequence[Column]) -> None:
        """Raise BallotFileError for a column of numbers whose heading may mean weights."""
        for column in columns:
            if self._is_claimed(column) or column.key not in _MAYBE_WEIGHT:
                continue
            if any(map(_NUMERIC.fullmatch, column.cells)):
                is_table_of_results = len(columns) == _RESULT_COLUMNS
                doubt = "may say how many voters cast each ballot"
                raise self._ask_about_column(column, doubt, may_ignore=not is_table_of_results)

    def _is_claimed(self, column: Column) -> bool:
        """Return whether a column is known to hold votes: it is kept, or it is the --question."""
        return column in self._kept_columns or fold(column.title) == fold(self._options.question)

    def _is_bookkeeping(self, column: Column) -> bool:
        """Return whether a column surely holds no votes."""
        if self._is_claimed(column):
            return False
        key = column.key
        if is_identifier(column.heading):
            return not self._has_repeated_marks(column)
        if column in self._time_columns or key in _BOOKKEEPING or key in _VALID or key in _INVALID:
            return True
        if self._cell_reader.question.counting_method.cumulative and key in _SUM_OF_VOTES:
            return True

        # Other headings, such as Name or Ward, settle nothing without the cells.
        if key in _PERSON and key in _MAYBE_WEIGHT and all(map(_NUMERIC.fullmatch, column.cells)):
            # "Nombre" is a name in Spanish, and a number in French. With numbers below it the
            # column stays, so that `_check_unclaimed_weights` can ask whether they are weights.
            return not column.cells
        if self.is_form and _QUIZ.match(column.heading):
            return True
        if key in _MAYBE_BOOKKEEPING:
            if not column.cells and key in _ALSO_A_NAME:
                return False  # it may be a candidate without votes
            # It is bookkeeping unless most of its filled cells are readable.
            return 2 * self._count_readable(column) <= column.cells.total()

        # A column that counts up may still hold marks. It surely numbers the rows only if it runs
        # past any possible rank or score, or has no heading.
        highest_mark = max(len(self._all_columns), self._cell_reader.question.best + 1)
        exceeds_marks = len(self._ballots) > highest_mark
        return (exceeds_marks or not column.heading) and self._numbers_the_rows(column)

    def _has_repeated_marks(self, column: Column) -> bool:
        """Return whether a column that is headed like an ID has the marks of a candidate.

        A candidate may be called Paper. IDs all differ and fill most rows, whereas marks repeat or
        are sparse, and are small numbers.
        """
        if not column.cells:
            return column.key in _ALSO_A_NAME
        is_sparse = 2 * column.cells.total() <= len(self._ballots)
        has_repetitions = len(column.cells) < column.cells.total()
        if not is_sparse and not has_repetitions:
            return False
        is_ranked = self._cell_reader.question.kind == "ranking"
        # No rank exceeds the number of columns. For other marks, any generous bound will do.
        highest_mark = len(self._all_columns) if is_ranked else MAX_CANDIDATES
        for cell in column.cells:
            marks = self._cell_reader[cell]
            if marks is None or max(marks, default=0) > highest_mark:
                return False
        return True

    def _find_needed_for_ranks(self, columns: Sequence[Column]) -> set[Column]:
        """Return the columns without which regular rankings would have gaps.

        If a ballot reads 1, 2, 3, the columns with the 1 and the 2 must be candidates. That may be
        chance, so a column needs more than two such ballots for each irregular one.
        """
        if self._cell_reader.question.kind != "ranking":
            return set()
        gaps_without = Counter[Column]()
        irregular_count = 0
        for row in self._ballots[:_SAMPLE_ROWS]:
            ranks = {column: self._cell_reader.first_mark(row[column.index]) for column in columns}
            if is_regular(ranks.values()):
                last_rank = max(ranks.values())
                gaps_without.update(
                    column for column, rank in ranks.items() if 0 < rank < last_rank
                )
            else:
                irregular_count += 1
        return {column for column, gaps in gaps_without.items() if gaps > 2 * irregular_count}

    def _numbers_the_rows(self, column: Column) -> bool:
        """Return whether a column counts up by one in each row, from any number."""
        first_cell = self._ballots[0][column.index]
        if len(column.cells) < max(len(self._ballots), 2):
            return False
        if not re.fullmatch("[0-9]{1,9}", first_cell):
            return False
        numbered_rows = enumerate(self._ballots, int(first_cell))
        return all(row[column.index] == str(number) for number, row in numbered_rows)

    def _count_readable(self, column: Column) -> int:
        """Return how many of a column's non-empty cells have a meaning below a candidate."""
        return sum(
            times for cell, times in column.cells.items() if self._cell_reader[cell] is not None
        )

    def _is_all_readable(self, column: Column) -> bool:
        return self._count_readable(column) == column.cells.total()

    def _is_text(self, column: Column) -> bool:
        """Return whether a column has words, and nothing that is or could have been a mark."""
        for cell in column.cells:
            is_mark = self._cell_reader[cell] or _NUMERIC.fullmatch(cell)
            if is_mark or SPREADSHEET_ERROR.fullmatch(cell) or cell in SPOILT:
                return False
        return not self._is_all_readable(column)

    def _choose_question(self, columns: list[Column]) -> _Question:
        """Return the columns of the one question that is to be counted. Raises BallotFileError."""
        # First the questions whose headings show that their columns belong together.
        groups = self._find_rank_groups(columns)
        groups += self._find_candidate_groups(_list_ungrouped(columns, groups))
        ungrouped = _list_ungrouped(columns, groups)
        # Each remaining column could be a question of its own, whose cells name candidates.
        lists = [_Question(column.title, "list", [column]) for column in ungrouped if column.cells]

        if wanted := fold(self._options.question):
            questions = groups + lists
            exact_matches = [question for question in questions if fold(question.title) == wanted]
            partial_matches = [question for question in questions if wanted in fold(question.title)]
            return self._pick_only(exact_matches or partial_matches, questions)
        if groups:
            if len(groups) == 1 and not self.is_form:
                self._warn_left_out(column for column in ungrouped if column.cells)
            return self._pick_only(groups, groups)
        if self._options.columns == "ranks" and ungrouped:
            return _Question("", "ranks", self._select_rank_columns(ungrouped))

        # Then the cells decide: marks below candidates, or names in one column.
        candidates = self._find_candidate_columns(ungrouped)
        if candidates is None:
            if self.is_form or len(lists) <= 1 or not self._have_unknown_marks(ungrouped):
                return self._choose_list(lists)
            candidates = ungrouped  # the marks that we cannot read are reported later
        names = tuple(column.heading for column in candidates)
        return _Question("", "candidates", candidates, names)

    def _find_candidate_columns(self, columns: Sequence[Column]) -> list[Column] | None:
        """Return the columns that have marks for candidates, or None if the ballot is elsewhere."""
        marked = [
            column
            for column in columns
            if column in self._kept_columns or not self._is_text(column)
        ]
        marked = self._without_side_questions(marked)
        if not self._are_candidates(marked, columns):
            return None
        # A column of text is left out, unless it has only short signs such as `o`. It is then more
        # likely a candidate with marks that we do not know.
        candidates = [
            column
            for column in columns
            if column in marked or max(map(len, column.cells)) <= _MAX_SIGN_CHARS
        ]
        self._warn_left_out(column for column in columns if column not in candidates)
        return candidates

    def _have_unknown_marks(self, columns: Sequence[Column]) -> bool:
        """Return whether columns of text name nobody, but hold marks that we cannot read.

        Such marks are signs, numbers with a unit, or words that a ballot repeats.
        """
        unreadable = set[str]()
        for column in columns:
            unreadable.update(cell for cell in column.cells if self._cell_reader[cell] is None)
        words = [
            text for text in sorted(unreadable) if any(map(str.isalnum, text)) and not is_rank(text)
        ]
        numbers = [int(match[1]) for match in map(_WITH_UNIT.match, words) if match]
        if len(numbers) == len(words) and min(numbers, default=0) <= 1:
            return True  # there are only signs, or numbers on a scale from 0 or 1
        if self._cell_reader.question.counting_method.is_motion:
            return False  # each column may be a motion

        # A ballot names each candidate once, but can give several candidates the same mark.
        sample = self._ballots[:_SAMPLE_ROWS]
        repeating_ballots = 0
        for row in sample:
            cells = [row[column.index] for column in columns if row[column.index] in unreadable]
            if len(set(cells)) < len(cells):
                repeating_ballots += 1
        return 2 * repeating_ballots > len(sample)

    def _select_rank_columns(self, columns: Sequence[Column]) -> list[Column]:
        """Return those of the columns that are ranks, which name the same few candidates.

        Raises BallotFileError for one that could also be something else, such as a branch.
        """
        sharing = self._find_sharing_columns(columns)
        unrelated = [column for column in columns if column not in (*sharing, *self._kept_columns)]
        # An unrelated column in which no text repeats holds something like the voters' names.
        personal = [column for column in unrelated if self._all_differ(column)]
        ranks = [column for column in columns if column not in personal]
        if not ranks:
            return list(columns)
        self._warn_left_out(personal)
        if not sharing:
            return ranks

        stems = {_stem(column) for column in sharing}
        # An unrelated column is still a rank if it is headed like the sharing ones. It may also be
        # a late rank that names a candidate whom nobody else ranks, but then every ballot that
        # uses it also uses the rank before it. Any other unrelated column is refused.
        for previous, column in pairwise([None, *ranks]):
            if column not in unrelated or not column.cells or _stem(column) in stems:
                continue
            follows_previous = previous is not None and all(
                row[previous.index] for row in self._ballots if row[column.index]
            )
            if not follows_previous:
                title = quote(column.title)
                raise self._error(
                    f"the column {excerpt(column.title)} names none of the other columns' "
                    f"candidates; if it is not a rank, add --ignore {title}, or else --keep {title}"
                )
        return ranks

    def _without_side_questions(self, marked: list[Column]) -> list[Column]:
        """Return `marked` without the columns that answer another question with yes and no.

        Such a column says "Oui" and "Non", while several candidates have ticks such as `x`. One
        with English or German words stays a candidate, because earlier releases counted it.
        """
        worded = {column for column in marked if any(map(_is_yes_or_no, column.cells))}
        ticked = [column for column in marked if column.cells and column not in worded]
        if self._cell_reader.question.kind != "choosing" or len(ticked) <= 1:
            return marked
        side_questions = set[Column]()
        for column in worded.difference(self._kept_columns):
            if all(map(_is_foreign_yes_or_no, column.cells)):
                side_questions.add(column)
        return [column for column in marked if column not in side_questions]

    def _are_candidates(self, marked: Sequence[Column], columns: Sequence[Column]) -> bool:
        """Return whether the `marked` columns are the candidates.

        `marked` are those of `columns` that may hold marks. If they are not the candidates, the
        votes are looked for in a column of names.
        """
        if not marked:
            return False
        if self._options.columns == "candidates":
            return True
        if self._cell_reader.question.counting_method.is_motion:
            return any(meaning_of(column.heading) for column in marked)

        are_all_marked = len(marked) == len(columns)
        filled = [column for column in marked if column.cells]
        is_lone_column = len(filled) == 1 and (self.is_form or len(marked) == 1)
        # A single column of marks may be a side question, such as "Are you a member?".
        if is_lone_column and self._cell_reader.question.kind != "scoring":
            return are_all_marked and not self._has_worded_answers(filled[0])
        return bool(filled) or are_all_marked

    def _has_worded_answers(self, column: Column) -> bool:
        """Return whether a column has yes, no or another word, as the answers to a question do."""
        for cell in column.cells:
            is_mark = self._cell_reader[cell] or _NUMERIC.fullmatch(cell)
            if _is_yes_or_no(cell) or not is_mark:
                return True
        return False

    def _choose_list(self, lists: list[_Question]) -> _Question:
        """Return the one column whose cells name candidates.

        `lists` has a question for each column that could be it. Raises BallotFileError, with the
        option to add, unless the choice is clear.
        """
        if not lists:
            raise self._error(
                "no column holds votes; if one is a candidate, name it with --keep COLUMN"
            )
        columns = [question.columns[0] for question in lists]
        self._check_is_header(columns)
        sharing = self._find_sharing_columns(columns)
        if sharing and self._cell_reader.question.kind == "ranking" and not _has_lists(sharing):
            raise self._error(
                f"the columns {listing(column.title for column in sharing)} name the same "
                "candidates; if they are the ranks, the best first, add --columns ranks"
            )

        if sharing and self._cell_reader.question.counting_method.cumulative:
            raise self._error(
                f"the columns {listing(column.title for column in sharing)} name the same "
                "candidates; if each is one vote, add --columns ranks"
            )

        with_answers = [question for question in lists if _has_answers(question.columns[0])]
        if self.is_form and (len(lists) == 1 or len(with_answers) == 1):
            chosen = with_answers[0] if with_answers else lists[0]
            self._warn_left_out(question.columns[0] for question in lists if question is not chosen)
            return chosen
        if len(lists) == 1 and (with_answers or self._options.weight):
            return lists[0]
        if self.is_form:
            return self._pick_only(lists, lists)

        # No column is clearly the one. What follows only selects the most helpful error.
        if not sharing and len(lists) > 1 and len(self._ballots) > 1:
            with_words = [question for question in lists if not _is_numeric(question.columns[0])]
            titles = listing(question.title for question in with_answers or with_words or lists)
            raise self._error(
                f"choose the column with the votes with --question TEXT: there are {titles}"
            )
        column = lists[0].columns[0]
        raise self._error(
            f"{excerpt(next(iter(column.cells)))} in the column {excerpt(column.title)} should be "
            f"{self._cell_reader.expected}; if the cells name candidates, add --columns ranks "
            "for a column for each rank, or --question COLUMN for one column"
        )

    def _pick_only(
        self, matching: Sequence[_Question], questions: Sequence[_Question]
    ) -> _Question:
        """Return the one matching question. Otherwise raise an error that lists all of them."""
        if len(matching) == 1:
            return matching[0]
        wanted = self._options.question
        start = f"{len(matching)} questions match {excerpt(wanted)}; " if wanted else ""
        titles = listing(question.title for question in questions)
        raise self._error(f"{start}choose a question with --question TEXT: there are {titles}")

    def _find_rank_groups(self, columns: Sequence[Column]) -> list[_Question]:
        """Return the questions that have a column for each rank."""
        if self._options.columns == "candidates":
            return []
        rank_columns = list[_RankColumn]()
        for column in columns:
            if rank := self._rank_of(column):
                rank_columns.append(_RankColumn(column, rank))
        if len(rank_columns) == 1 and _has_lists([rank_columns[0].column]):
            return []  # a list, under a question such as "Put your first choice at the top"

        # If a rank occurs twice, the rest of each heading says which question it belongs to.
        numbers = {rank.number for _, rank in rank_columns}
        is_one_question = len(numbers) == len(rank_columns)
        groups = dict[str, list[_RankColumn]]()
        for column, rank in rank_columns:
            title, _ = _split_heading(column)
            if not title and not is_one_question:
                title = rank.rest
            groups.setdefault(title, []).append(_RankColumn(column, rank))

        questions = list[_Question]()
        for title, group in groups.items():
            group.sort(key=lambda rank_column: rank_column.rank.number)
            if self._is_ranking(title, group, columns):
                ranks = [column for column, _ in group]
                questions.append(_Question(title or ranks[0].title, "ranks", ranks))
        return questions

    def _is_ranking(
        self, title: str, group: Sequence[_RankColumn], columns: Sequence[Column]
    ) -> bool:
        """Return whether columns that are headed like ranks are ranks, and not candidates.

        `group` is sorted by rank. Raises BallotFileError where the user must say.
        """
        ranks = [column for column, _ in group]
        titles = listing(column.title for column in ranks)
        is_sure = group[0].rank.is_sure
        if [rank.number for _, rank in group] != list(range(1, len(group) + 1)):
            if len(group) > 1 and is_sure:
                raise self._error(f"a rank is missing or repeated among the columns {titles}")
            return False

        have_names = any(map(_has_names, ranks))
        if len(ranks) == 1 and not have_names and self._has_marks(columns, besides=ranks[0]):
            return False  # a candidate, such as First Choice Ltd
        if self._are_ticks_or_scores(ranks):
            return False
        if is_sure or self._options.columns or have_names:
            return True

        # Numbers below `Choice 1` and `Choice 2` could be ranks, or the candidates' numbers.
        if self._cell_reader.question.kind != "ranking" or title:
            return False
        raise self._error(
            f"the header must name the choices: {titles} could be "
            "candidates or ranks; say which with --columns candidates or --columns ranks"
        )

    def _rank_of(self, column: Column) -> RankHeading | None:
        """Return the rank that a column's heading names, or None.

        A weak heading such as `Opción 2` is a rank only if it has more names than marks below it,
        or if the user has given --columns.
        """
        rank = rank_in_heading(column.name)
        if rank is None and self._cell_reader.question.counting_method.cumulative:
            # A column for each vote has the shape of a column for each rank.
            return vote_in_heading(column.name)
        if rank is None or not rank.is_weak or self._options.columns:
            return rank
        mark_count = sum(times for cell, times in column.cells.items() if self._cell_reader[cell])
        name_count = column.cells.total() - self._count_readable(column)
        return rank if name_count > mark_count else None

    def _are_ticks_or_scores(self, columns: Sequence[Column]) -> bool:
        """Return whether several columns have only the marks of a method without ranks."""
        if self._options.columns or self._cell_reader.question.kind == "ranking":
            return False
        return len(columns) > 1 and all(map(self._is_all_readable, columns))

    def _has_marks(self, columns: Iterable[Column], besides: Column) -> bool:
        """Return whether any other column has marks, and nothing else."""
        others = (column for column in columns if column is not besides and column.cells)
        return any(map(self._is_all_readable, others))

    def _find_candidate_groups(self, columns: Sequence[Column]) -> list[_Question]:
        """Return the questions whose headings have the form `Question [Candidate]`."""
        columns_by_title = dict[str, list[Column]]()
        for column in columns:
            if _GROUPED.fullmatch(column.heading):
                title, _ = _split_heading(column)
                columns_by_title.setdefault(title, []).append(column)
        questions = [
            _Question(title, "candidates", group, tuple(column.name for column in group))
            for title, group in columns_by_title.items()
            if len(group) > 1
        ]

        # Brackets can also belong to a name, as in `Alder [Green]`. That is assumed if columns
        # without brackets have marks too, unless a form or BetterVoting wrote the file.
        ungrouped = _list_ungrouped(columns, questions)
        has_other_marks = any(column.cells and not self._is_text(column) for column in ungrouped)
        is_better_voting = any(
            "!!" in column.heading for column in columns if column not in ungrouped
        )
        if has_other_marks and not self.is_form and not is_better_voting:
            return []  # the brackets are part of the names
        return questions

    def _check_is_header(self, columns: Sequence[Column]) -> None:
        """Raise BallotFileError if a heading also occurs as a cell, as a candidate's name would."""
        headings = [column.heading for column in columns[:_SAMPLE_HEADINGS]]
        if any(heading in column.cells for heading in headings for column in columns):
            raise self._error(
                "this line looks like a ballot, not a header; add a line above it that names the "
                "columns, such as: Rank 1,Rank 2,Rank 3"
            )

    def _check_candidates(self, question: _Question, ignored_count: int) -> None:
        """Raise BallotFileError if the headings cannot be the names of candidates."""
        names = question.names
        are_marks = all(re.fullmatch(r"[-0-9.xX]*", name) for name in names)
        if are_marks and not self._options.columns and not question.title:
            raise self._error(
                "the header must name the choices, but this line looks like a ballot; a BLT file "
                "begins with two numbers; if these are names, add --columns candidates"
            )
        if all(name in _NUMBERED_BALLOT for name in names):
            raise self._error(
                "each column seems to be a ballot; transpose the table, so that each row is one"
            )
        if len(names) > MAX_CANDIDATES:
            raise self._error(f"there may be at most {MAX_CANDIDATES} choices")
        for name, times in Counter(names).items():
            if name and times > 1:
                raise self._error(f"two choices have the same name, {excerpt(name)}")
        self._check_doubtful_columns(question, ignored_count)

    def _check_doubtful_columns(self, question: _Question, ignored_count: int) -> None:
        """Refuse, or warn of, each column that may be something other than a candidate."""
        names = question.names
        rank_count = len(names) + ignored_count  # voters may have ranked the ignored ones too
        unlikely = _find_unlikely_names(question.columns)
        if unlikely:
            unlikely -= self._find_needed_for_ranks(question.columns)
        for column in question.columns:
            title = quote(column.title)
            if not column.heading:
                raise self._error(f"{column.title} has no name; add one, or add --ignore {title}")
            if column in self._kept_columns:
                continue
            if doubt := self._find_doubt(column, rank_count):
                self._check_are_ranks(question.columns, rank_count)
                raise self._ask_about_column(column, doubt)
            if column in unlikely:
                self._check_unlikely(column, question.columns)

        if self._cell_reader.question.kind == "ranking" and not self._options.columns:
            self._warnings += _warn_of_numbered_headings(names)
        if self._may_number_rows(question.columns):
            self._warnings.append(
                f"the column {excerpt(names[0])} may number the rows; if it is not a candidate, "
                "leave it out with --ignore"
            )

    def _check_are_ranks(self, columns: Sequence[Column], rank_count: int) -> None:
        """Raise BallotFileError if most columns have numbers too high for ranks."""
        examples = list[str]()  # one from each such column
        for column in columns:
            examples += self._find_too_high(column, rank_count)[:1]
        if len(examples) > 1 and 2 * len(examples) > len(columns):
            raise self._error(
                f"there are numbers such as {examples[0]}, but only {rank_count} ranks; if they "
                "are points, add --best highest"
            )

    def _check_unlikely(self, column: Column, columns: Sequence[Column]) -> None:
        """Accept a column with an unlikely heading, with a warning, if its marks suit a candidate.

        Raises BallotFileError otherwise. The test is that bookkeeping, if it is counted as a
        candidate, spoils ballots that are valid without it. Where any marks are valid, as with
        scores, that test shows nothing, and only a heading in `_ALSO_A_NAME` is accepted.
        """
        question = self._cell_reader.question
        position = columns.index(column)
        limits_ticks = question.kind == "choosing" and not is_approval(question)

        def is_valid(marks: list[int]) -> bool:
            if question.kind == "ranking":
                return is_regular(marks)
            return not limits_ticks or sum(marks) <= question.seats

        # Only the ballots that have a mark in this column can tell.
        marked_ballots = list[list[int]]()
        for row in self._ballots[:_SAMPLE_ROWS]:
            marks = [self._cell_reader.first_mark(row[other.index]) for other in columns]
            if marks[position]:
                marked_ballots.append(marks)
        invalid_ballots = [marks for marks in marked_ballots if not is_valid(marks)]

        if column.key in _ALSO_A_NAME:
            # Such a heading is a candidate, unless its marks alone spoil half of these ballots.
            is_only_cause = all(
                is_valid(marks[:position] + marks[position + 1 :]) for marks in invalid_ballots
            )
            are_many = len(invalid_ballots) > 1 and 2 * len(invalid_ballots) >= len(marked_ballots)
            suits_candidate = not (is_only_cause and are_many)
        else:
            # Any other heading is a candidate only if it spoils no ballot, under rules so strict
            # that bookkeeping would have spoilt some.
            has_strict_rules = question.kind == "ranking" or (limits_ticks and question.seats == 1)
            suits_candidate = has_strict_rules and not invalid_ballots
        if not suits_candidate:
            raise self._ask_about_column(column, "may not be a candidate")
        self._warnings.append(_describe_as_candidate(column))

    def _may_number_rows(self, columns: Sequence[Column]) -> bool:
        """Return whether the first column runs 1, 2, 3 in a sheet that is too short to be sure."""
        first, *others = columns
        if first in self._kept_columns or len(self._ballots) != _MIN_SERIAL_ROWS - 1:
            return False
        # In a ranking, row numbers show themselves by colliding with a candidate's rank.
        has_ties = any(
            row[first.index] == row[other.index] for row in self._ballots for other in others
        )
        is_ranked = self._cell_reader.question.kind == "ranking"
        return self._numbers_the_rows(first) and (has_ties or not is_ranked)

    def _ask_about_column(
        self, column: Column, doubt: str, *, may_ignore: bool = True
    ) -> BallotFileError:
        """Return the error that asks what a column is. It offers only options that suit the cells.

        `doubt` completes the sentence "the column X ...".
        """
        title = quote(column.title)
        remedies = list[str]()
        is_serial = len(self._ballots) >= _MIN_SERIAL_ROWS and self._numbers_the_rows(column)
        if any(map(_NUMERIC.fullmatch, column.cells)) and not (is_serial and may_ignore):
            remedies.append(f"if it has the ballots' weights, add --weight {title}")
        if may_ignore:
            remedies.append(f"if it has no part in the count, add --ignore {title}")
        is_readable = self._is_all_readable(column)
        if is_readable and not self._find_too_high(column, len(self._all_columns)):
            remedies.append(f"if it is a candidate, add --keep {title}")
        return self._error(f"the column {excerpt(column.title)} {doubt}; {'; '.join(remedies)}")

    def _find_too_high(self, column: Column, rank_count: int) -> list[str]:
        """Return the cells that are too high for a rank."""
        if self._cell_reader.question.kind != "ranking" or self._cell_reader.highest_is_best:
            return []
        rank_cells = (cell for cell in column.cells if not has_points(cell))
        return [cell for cell in rank_cells if max(self._cell_reader[cell] or (0,)) > rank_count]

    def _find_doubt(self, column: Column, rank_count: int) -> str:
        """Return why a column may not be a candidate, or ""."""
        cell_count = column.cells.total()
        ballot_count = len(self._ballots)
        if cell_count >= _MIN_SERIAL_ROWS and self._numbers_the_rows(column):
            return "seems to number the rows"
        differs_in_every_row = len(column.cells) == ballot_count
        if differs_in_every_row and ballot_count >= max(_MIN_DISTINCT_ROWS, rank_count + 1):
            return "has another value in every row"
        too_high = self._find_too_high(column, rank_count)
        too_high_count = sum(column.cells[cell] for cell in too_high)
        if len(too_high) > 1 and 4 * too_high_count >= cell_count:  # a quarter of the cells
            return f"has numbers such as {too_high[0]}, but there are only {rank_count} ranks"
        return ""

    def _warn_left_out(self, columns: Iterable[Column]) -> None:
        if titles := listing(column.title for column in columns):
            self._warnings.append(
                f"not counted, as they seem to be no part of the ballot: the columns {titles}; see "
                "--ignore, --keep and --question"
            )

    def _error(self, text: str) -> BallotFileError:
        """Return an error about the header's line."""
        return refusal(self._line, text)


def is_identifier(heading: str) -> bool:
    """Return whether a heading is usual for the numbers of ballots or voters."""
    return heading in ("#", "No.", "N°", "Nº", "N.") or heading in _IDENTIFIER


def is_bookkeeping(heading: str) -> bool:
    """Return whether a heading is usual for a ballot's number, its time or its place."""
    key = heading_key(heading)
    return is_identifier(heading) or key in _TIME or key in _BOOKKEEPING


def may_have_weights(column: Column) -> bool:
    """Return whether a column has numbers, and a heading that can mean weights."""
    is_headed_so = column.key in _WEIGHT or column.key in _MAYBE_WEIGHT
    return is_headed_so and any(map(_NUMERIC.fullmatch, column.cells))


def _count_cells(ballots: Sequence[list[str]], index: int) -> Counter[str]:
    """Return how often a column has each cell that is not empty."""
    return Counter(filter(None, map(itemgetter(index), ballots)))


def _list_ungrouped(columns: Sequence[Column], questions: Sequence[_Question]) -> list[Column]:
    """Return the columns that belong to none of these questions."""
    grouped = {column for question in questions for column in question.columns}
    return [column for column in columns if column not in grouped]


def _is_round_time(time: re.Match[str]) -> bool:
    return int(time["seconds"] or 0) == 0 and int(time["minutes"]) % _ROUND_MINUTES == 0


def _describe_as_candidate(column: Column) -> str:
    return (
        f"the column {excerpt(column.title)} is counted as a candidate; if it is none, leave "
        f"it out with --ignore {quote(column.title)}"
    )


def _find_unlikely_names(columns: Sequence[Column]) -> set[Column]:
    """Return the columns whose heading is usual for bookkeeping, or is a question among names."""
    if all(meaning_of(column.heading) for column in columns):
        return set()  # the columns are Yes, No and Abstain
    unlikely_columns = {
        column
        for column in columns
        if is_identifier(column.heading)
        or column.key in _MAYBE_BOOKKEEPING
        or column.key in _UNLIKELY_NAME
    }
    question_columns = {column for column in columns if column.heading.endswith("?")}
    # A question mark makes a heading stand out only if at most half of the headings have one.
    if 2 * len(question_columns) <= len(columns):
        unlikely_columns |= question_columns
    return unlikely_columns


def _warn_of_numbered_headings(names: Sequence[str]) -> Iterator[str]:
    """Warn of headings such as `1. Stimme` and `P1`, which may be ranks in unknown words."""
    numbers = list[int]()
    wordings = set[str]()
    weak_ranks = list[int]()
    for name in names:
        if match := _NUMBERED_HEADING.fullmatch(fold(name)):
            number_before, word, letter, number_after = match.groups()
            numbers.append(int(number_before or number_after))
            wordings.add(f"N {word}" if word else f"{letter}N")  # the heading with N for its number
        rank = rank_in_heading(name)
        if rank and rank.is_weak:
            weak_ranks.append(rank.number)

    one_to_last = list(range(1, len(names) + 1))
    differ_only_in_number = numbers == one_to_last and len(wordings) == 1
    if len(names) > 1 and (differ_only_in_number or weak_ranks == one_to_last):
        yield (
            f"{excerpt(names[0])} is counted as a candidate; if the columns are ranks, and the "
            "cells are the candidates' numbers, add --columns ranks"
        )


def _warn_of_write_ins(side_columns: Sequence[Column]) -> Iterator[str]:
    """Warn of written names, whose spellings only a person can judge."""
    for column in side_columns:
        if column.cells and _WRITE_IN.search(column.heading):
            yield (
                f"the write-ins under {excerpt(column.title)} are not counted, and may change the "
                "result; enter each accepted name like a listed candidate"
            )


def find_spoiling_cells(column: Column) -> set[str]:
    """Return the cells of a column beside the votes which say that the ballot is invalid."""
    key = column.key
    says_valid = key in _VALID
    says_invalid = key in _INVALID
    if not (says_valid or says_invalid or key in _STATUS or key in _COMMENT):
        return set()

    spoiling_cells = set[str]()
    for cell in column.cells:
        answer = _parse_flag(cell)
        if cell in SPOILT or (says_valid and answer is False) or (says_invalid and answer is True):
            spoiling_cells.add(cell)
    return spoiling_cells


def _parse_flag(cell: str) -> bool | None:
    """Return whether a cell says yes, by a tick, a word or a number; None if it says neither."""
    answer = is_ticked(cell)
    if answer is not None:
        return answer
    number = plain_number(cell)
    return None if number is None else number != 0


def _split_heading(column: Column) -> tuple[str, str]:
    """Return the question in a heading, which may be "", and the rest."""
    match = _GROUPED.fullmatch(column.heading)
    if match is None:
        return "", column.heading
    question = match[1] or match[3] or ""
    rest = match[2] or match[4]
    return question, rest.strip()


def _stem(column: Column) -> str:
    """Return a heading's last word, which headings such as `Val 1` and `Val 2` have in common."""
    words = re.findall(r"[^\W\d_]+", fold(column.heading))
    return words[-1] if words else ""


def _is_yes_or_no(cell: str) -> bool:
    return meaning_of(cell) in {"Yes", "No"}


def _is_foreign_yes_or_no(cell: str) -> bool:
    return _is_yes_or_no(cell) and cell not in _ENGLISH_OR_GERMAN_ANSWERS


def _is_numeric(column: Column) -> bool:
    return all(map(_NUMERIC.fullmatch, column.cells))


def _has_lists(columns: Iterable[Column]) -> bool:
    """Return whether any cell looks like a list of names: `Alder;Birch` or `Alder>Birch`."""
    return any(re.search("[;>]", cell) for column in columns for cell in column.cells)


def _has_names(column: Column) -> bool:
    """Return whether any cell could name a candidate: a text, or a letter other than x."""
    for cell in column.cells:
        is_text = len(cell) > 1 and plain_number(cell) is None
        is_letter = cell.isalpha() and fold(cell) != "x"
        if is_text or is_letter:
            return True
    return False


def _has_answers(column: Column) -> bool:
    """Return whether a column has lists or repeated answers, unlike names and comments."""
    return any(times > 1 or re.search("[;>]", cell) for cell, times in column.cells.items())


def identifies_ballots(column: Column) -> bool:
    """Return whether a column has each voter's number, name or e-mail address."""
    if column.key in _IDENTIFIER or column.heading in _PERSON:
        return True
    is_address = "email" in column.key or column.heading in _ADDRESS
    return is_address and all("@" in cell for cell in column.cells)
