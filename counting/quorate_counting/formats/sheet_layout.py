"""Finds out what the columns of a ballot sheet are.

A sheet has one of three layouts:

    candidates           ranks                    list
    Alder,Birch          1st choice,2nd choice    Who shall chair?
    2,1                  Birch,Alder              Birch;Alder;

Other columns stand beside them: ballot numbers, timestamps, a form's other questions. A column is
left out only if its heading or its cells show that it holds no votes, and the user is told. Where
it could be either, the file is refused with the options that settle it.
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
"""Those of the headings above that people and options are also called."""
_VALID = Headings("<ballot_headings.valid>")
_INVALID = Headings("<ballot_headings.invalid>")
_STATUS = Headings("<ballot_headings.status>")
_NUMBERED_BALLOT = Headings("<ballot_headings.ballot>[0-9]+")
_RULES_BALLOT = "<ballot_headings.weight>|<ballot_headings.valid>|<ballot_headings.invalid>"
_MAY_RULE_BALLOT = Headings(_RULES_BALLOT)
_SURELY_RULES_BALLOT = Headings(_RULES_BALLOT, FIRST_LANGUAGES)
"""In other languages, such a heading may be a candidate, as it was up to 0.5: Peso, Nulla."""
_FIRST_ANSWERS = Words("<answers.yes>|<answers.no>", FIRST_LANGUAGES)
_TIMESTAMP = re.compile(
    r"(?:[0-9]{1,4}[-./][0-9]{1,2}[-./][0-9]{1,4},?[ t])?"
    r"[0-9]{1,2}[:h](?P<minutes>[0-9]{2})(?::(?P<seconds>[0-9]{2})(?:[.,][0-9]+)?)?"
    r"(?: ?[ap]\.? ?m\.?)?(?: ?[a-z]{1,5})?(?: ?[-+][0-9:]{1,5})?"
)
_NUMBERED_HEADING = re.compile(r"([0-9]{1,3})(?:[a-zè]{1,3}|\.)? (.+)|([pr]) ?([0-9]{1,3})")
_QUIZ = Words("<ballot_headings.quiz> [-\u2013] ")  # Microsoft Forms adds two a question
# Google Forms, BetterVoting
_GROUPED = re.compile(r"([^\[]*[^\[\s]|)\s*\[(.+)\]|(.+)!!(.+)", re.DOTALL)
_NUMERIC = re.compile(r"[-+]?[0-9][0-9.,]*(?:[eE][-+][0-9]+)?")
_WITH_UNIT = re.compile(r"([0-9]{1,4}) [^\W\d]")
_MAX_SIGN_CHARS = 2
_RESULT_COLUMNS = 2  # the candidates, and their votes
_SAMPLE_ROWS = 1000
_MIN_SERIAL_ROWS = 4
_MIN_DISTINCT_ROWS = 12
"""With fewer rows, real marks could run 1, 2, 3, or all differ, by chance."""

Shape = Literal["candidates", "ranks", "list"]


@dataclass(frozen=True, slots=True, eq=False)
class Column:
    """A column, and how often it has each cell that is not empty."""

    at: int
    heading: str
    cells: Counter[str]

    @property
    def title(self) -> str:
        """The name for messages and options."""
        return self.heading or f"column {self.at + 1}"

    @property
    def key(self) -> str:
        """The heading for comparing with known ones."""
        return heading_key(self.heading)


class _Question(NamedTuple):
    """Columns that belong together. `names` are those of candidates, if columns stand for them."""

    title: str
    shape: Shape
    columns: list[Column]
    names: tuple[str, ...] = ()


@dataclass(slots=True)
class Layout:
    """The columns that hold the votes, in order, and those that say more about each ballot.

    `spoiling` has, by the column's place, the cells that mark a ballot as invalid.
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


def find_header(rows: Sequence[Row], cells: CellReader) -> int:
    """Return the index of the header, below any titles."""

    def has_marks(row: Row) -> bool:
        return any(cells[cell] or cell == "0" for cell in row.cells)

    head = rows[: MAX_HEADER_ROW + 1]
    wide = [at for at, row in enumerate(head) if len(row.filled) > 1]
    if not wide:  # one column: a title stands apart
        return int(len(head) > 2 and head[1].line > head[0].line + 1 == head[1].line - 1)  # noqa: PLR2004
    found = wide[0]
    for at in range(found + 1, len(head) - 1):
        header = head[found]
        row = head[at]
        if _has_known_headings(header) or _begin_with_ranks(row, head[at + 1]):
            break
        width = len(header.filled)
        filled = row.filled
        marks_follow = has_marks(head[at + 1])
        if _has_known_headings(row) and (is_remark(header) or (len(filled) > width)):
            return at
        if has_marks(row) and not is_remark(row):
            break
        has_figures = any(map(str.isdecimal, filled))  # "Cedar, 3" above a candidate called Sim
        is_better = len(filled) > width or (
            len(filled) == width and marks_follow and not has_figures
        )
        are_names = len(set(filled)) > 1 and all(cells[cell] is None for cell in filled)
        if are_names and (is_better or (is_remark(header) and not is_remark(row))):
            found = at
    return found


def _begin_with_ranks(first: Row, second: Row) -> bool:
    """Return whether two rows are the first ranks of a table with a ballot in each column."""
    ranks = [rank_in_heading(row.cells[0]) for row in (first, second)]
    are_worded = not first.cells[0].isdigit()
    return are_worded and [rank.number for rank in ranks if rank] == [1, 2]


def _has_known_headings(row: Row) -> bool:
    patterns = (_WEIGHT, _IDENTIFIER, _TIME)
    return not is_remark(row) and any(
        (rank_in_heading(cell) and not cell.isdigit())
        or any(pattern.fullmatch(heading_key(cell)) for pattern in patterns)
        for cell in row.filled
    )


class LayoutFinder:
    """Finds the layout of the `ballots` below a `header`, which all have its width."""

    def __init__(
        self, header: Row, ballots: Sequence[list[str]], cells: CellReader, options: ReadOptions
    ) -> None:
        self._line = header.line
        self._ballots = ballots
        self._cells = cells
        self._options = options
        self._all = [
            Column(at, heading, Counter(filter(None, map(itemgetter(at), ballots))))
            for at, heading in enumerate(header.cells)
        ]
        self._kept = self._named("--keep", filter(self._is_no_row, options.keep))
        self._times = [column for column in self._all if self._has_times(column)]
        self.is_form = bool(self._times)
        self._warnings = list[str]()

    def find(self) -> Layout:
        """Return the layout. Raises BallotFileError."""
        ignored = self._named("--ignore", self._options.ignore)
        columns = [c for c in self._all if (c.heading or c.cells) and c not in ignored]
        self._keep_namesakes(columns)
        weight = self._weight_column(columns)
        columns = [c for c in columns if c is not weight and not self._is_bookkeeping(c)]
        self._check_unclaimed_weights([] if weight else columns)
        question = self._choose_question(columns)
        if question.shape == "candidates":
            self._check_candidates(question, len(ignored))
        used = {weight, *question.columns}
        left_out = [c for c in self._all if (c.heading or c.cells) and c not in used]
        beside = [column for column in left_out if column not in ignored]
        spoiling = {column: _spoiling_cells(column) for column in beside}
        self._warnings += (
            f"the column {excerpt(column.title)} is not read, so ballots that it marks as invalid "
            "are counted; delete their rows"
            for column in beside
            if any(pattern.fullmatch(column.key) for pattern in (_VALID, _INVALID, _STATUS))
            and len(column.cells) - len(spoiling[column]) > 1
        )
        following = self._all[question.columns[-1].at + 1 :][:1]
        return Layout(
            question.shape,
            question.columns,
            question.names,
            weight,
            next((c for c in following if c.key == "overvoterank" and c not in ignored), None),
            list(filter(_identifies_ballots, beside)),
            left_out,
            self._warnings,
            {column.at: cells for column, cells in spoiling.items() if cells},
        )

    def _named(self, option: str, titles: Iterable[str]) -> list[Column]:
        """Return the columns that an option names, by their whole heading or a candidate's name."""
        found = list[Column]()
        for title in titles:
            matching = [c for c in self._all if fold(title) in (fold(c.title), fold(_split(c)[1]))]
            if not matching:
                known = listing(c.title for c in self._all if c.heading or c.cells)
                raise self._error(f"{option}: there is no column {excerpt(title)}, only {known}")
            found += matching
        return found

    def _keep_namesakes(self, columns: Sequence[Column]) -> None:
        """Keep a candidate who is called like a column of weights or of spoilt ballots.

        The cells decide. Where they suit both, the heading does, with a warning.
        """
        marked = [
            column
            for column in columns
            if self._readable(column) == column.cells.total() and not is_identifier(column.heading)
        ]
        if len(marked) <= 1:
            return  # the votes are not marks below candidates
        for column in marked:
            title = column.title
            is_settled = column in self._kept or fold(title) == fold(self._options.weight)
            is_ambiguous = title in _MAY_RULE_BALLOT and title not in _SURELY_RULES_BALLOT
            if is_settled or not is_ambiguous or not column.cells:
                continue
            if self._has_candidates_marks(column, marked):
                self._kept.append(column)
                self._warnings.append(_counted_as_candidate(column))
            elif not self._beyond(column, len(marked)):
                self._warnings.append(
                    f"the column {excerpt(title)} is not counted as a candidate, because of its "
                    f"heading; if it is one, add --keep {quote(title)}"
                )

    def _has_candidates_marks(self, column: Column, marked: Sequence[Column]) -> bool:
        """Return whether a column's marks cannot be the weights or ticks of its heading."""
        if column in self._needed_for_ranks(marked):
            return True
        marks = [self._cells.first_mark(ballot[column.at]) for ballot in self._ballots]
        if column.heading in _WEIGHT:
            # One missing weight is a slip, which is refused with its line.
            return self._cells.question.kind != "ranking" and marks.count(0) > 1
        return not self._cells.question.grades and max(marks) > 1

    def _has_times(self, column: Column) -> bool:
        """Return whether a column says when each ballot was cast, by its heading or its cells.

        Times can be candidates too. Those are round, and several ballots name the same one.
        """
        if column.heading in _TIME:
            return True
        times = list[re.Match[str]]()
        for cell in islice(column.cells, _SAMPLE_ROWS):
            if (time := _TIMESTAMP.fullmatch(fold(cell))) is None:
                return False
            times.append(time)
        if not times or rank_in_heading(column.heading):
            return False
        is_odd = any(int(time["seconds"] or 0) or int(time["minutes"]) % 5 for time in times)
        if is_odd:
            return 2 * len(column.cells) > column.cells.total()
        may_be_time = column.at == 0 and len(self._all) > 1 and not self._options.weight
        return may_be_time and self._all_differ(column) and column not in self._sharing(self._all)

    def _sharing(self, columns: Sequence[Column]) -> list[Column]:
        """Return the columns that name something which another one names on another ballot."""
        naming = defaultdict[str, set[Column]](set)
        for row in self._ballots[:_SAMPLE_ROWS]:
            first_mentions = {row[column.at]: column for column in reversed(columns)}
            for cell, column in first_mentions.items():
                naming[cell].add(column)
        shared = set[Column]()
        for cell, owners in naming.items():
            if len(owners) > 1 and cell not in NO_MARK:
                shared |= owners
        return [column for column in columns if column in shared]

    def _all_differ(self, column: Column) -> bool:
        return len(column.cells) == column.cells.total() >= _MIN_SERIAL_ROWS - 1

    def _is_no_row(self, name: str) -> bool:
        """Return whether an option's value is not the label of a row."""
        is_heading = any(fold(name) == fold(_split(column)[1]) for column in self._all)
        cells = (cell for row in self._ballots[:_SAMPLE_ROWS] for cell in row)
        return is_heading or fold(name) not in map(fold, cells)

    def _weight_column(self, columns: Sequence[Column]) -> Column | None:
        if self._options.weight:
            return self._named("--weight", [self._options.weight])[0]
        found = [c for c in columns if _WEIGHT.fullmatch(c.key) and c not in self._kept]
        if len(found) > 1:
            titles = listing(c.title for c in found)
            raise self._error(f"the columns {titles} all look like weights; delete all but one")
        return found[0] if found else None

    def _check_unclaimed_weights(self, columns: Sequence[Column]) -> None:
        for column in columns:
            is_open = column not in self._kept and _MAYBE_WEIGHT.fullmatch(column.key)
            is_asked = fold(column.title) == fold(self._options.question)
            if is_open and not is_asked and any(map(_NUMERIC.fullmatch, column.cells)):
                is_table_of_results = len(columns) == _RESULT_COLUMNS
                doubt = "may say how many voters cast each ballot"
                raise self._doubtful(column, doubt, may_ignore=not is_table_of_results)

    def _is_bookkeeping(self, column: Column) -> bool:
        """Return whether a column surely holds no votes."""
        if column in self._kept or fold(column.title) == fold(self._options.question):
            return False
        key = column.key
        if is_identifier(column.heading):
            return not self._has_repeated_marks(column)
        if column in self._times or any(key in known for known in (_BOOKKEEPING, _VALID, _INVALID)):
            return True
        if key in _PERSON and key in _MAYBE_WEIGHT and all(map(_NUMERIC.fullmatch, column.cells)):
            return not column.cells  # "Nombre" is a name in Spanish, and a number in French
        if self.is_form and _QUIZ.match(column.heading):
            return True
        if _MAYBE_BOOKKEEPING.fullmatch(key):
            has_no_votes = not column.cells and _ALSO_A_NAME.fullmatch(key)
            return not has_no_votes and 2 * self._readable(column) <= column.cells.total()
        beyond = len(self._ballots) > max(len(self._all), self._cells.question.best + 1)
        return (beyond or not column.heading) and self._numbers_the_rows(column)

    def _has_repeated_marks(self, column: Column) -> bool:
        """Return whether a column's cells suit a candidate called Paper better than an ID."""
        most = len(self._all) if self._cells.question.kind == "ranking" else MAX_CANDIDATES
        if not column.cells:
            return _ALSO_A_NAME.fullmatch(column.key) is not None
        is_sparse = 2 * column.cells.total() <= len(self._ballots)
        return (is_sparse or len(column.cells) < column.cells.total()) and all(
            (marks := self._cells[cell]) is not None and max(marks, default=0) <= most
            for cell in column.cells
        )

    def _needed_for_ranks(self, columns: Sequence[Column]) -> set[Column]:
        """Return the columns without which regular rankings would have gaps."""
        if self._cells.question.kind != "ranking":
            return set()
        gaps = Counter[Column]()
        irregular = 0
        for row in self._ballots[:_SAMPLE_ROWS]:
            ranks = {c: (self._cells[row[c.at]] or (0,))[0] for c in columns}
            if is_regular(ranks.values()):
                last = max(ranks.values())
                gaps.update(column for column, rank in ranks.items() if 0 < rank < last)
            else:
                irregular += 1
        return {column for column, times in gaps.items() if times > 2 * irregular}

    def _numbers_the_rows(self, column: Column) -> bool:
        first = self._ballots[0][column.at]
        if len(column.cells) < max(len(self._ballots), 2) or not re.fullmatch("[0-9]{1,9}", first):
            return False
        return all(row[column.at] == str(n) for n, row in enumerate(self._ballots, int(first)))

    def _readable(self, column: Column) -> int:
        return sum(times for cell, times in column.cells.items() if self._cells[cell] is not None)

    def _is_text(self, column: Column) -> bool:
        """Return whether a column has words, and nothing that is or could have been a mark."""
        return (
            bool(column.cells)
            and not any(
                self._cells[cell]
                or _NUMERIC.fullmatch(cell)
                or SPREADSHEET_ERROR.fullmatch(cell)
                or cell in SPOILT
                for cell in column.cells
            )
            and self._readable(column) < column.cells.total()
        )

    def _choose_question(self, columns: list[Column]) -> _Question:
        groups = self._rank_groups(columns)
        taken = {column for group in groups for column in group.columns}
        groups += self._candidate_groups([c for c in columns if c not in taken])
        taken = {column for group in groups for column in group.columns}
        plain = [c for c in columns if c not in taken]
        lists = [_Question(c.title, "list", [c]) for c in plain if c.cells]
        if wanted := fold(self._options.question):
            every = groups + lists
            exact = [each for each in every if fold(each.title) == wanted]
            return self._only(exact or [q for q in every if wanted in fold(q.title)], every)
        if groups:
            if len(groups) == 1 and not self.is_form:
                self._warn_left_out(c for c in plain if c.cells)
            return self._only(groups, groups)
        if self._options.columns == "ranks" and plain:
            return _Question("", "ranks", self._rank_columns(plain))
        marked = [c for c in plain if c in self._kept or not self._is_text(c)]
        marked = self._without_side_questions(marked)
        if self._are_candidates(marked, plain):
            # A column of signs such as `o` is more likely a candidate with unknown marks.
            marked = [c for c in plain if c in marked or max(map(len, c.cells)) <= _MAX_SIGN_CHARS]
            self._warn_left_out(c for c in plain if c not in marked)
            return _Question("", "candidates", marked, tuple(c.heading for c in marked))
        if not self.is_form and len(lists) > 1 and self._have_unknown_marks(plain):
            return _Question("", "candidates", plain, tuple(column.heading for column in plain))
        return self._choose_list(lists)

    def _have_unknown_marks(self, columns: Sequence[Column]) -> bool:
        """Return whether columns of text name nobody, but hold marks that we cannot read.

        Such marks are signs, numbers with a unit, or words that a ballot repeats.
        """
        texts = {cell for column in columns for cell in column.cells if self._cells[cell] is None}
        words = [
            text for text in sorted(texts) if any(map(str.isalnum, text)) and not is_rank(text)
        ]
        numbers = [int(found[1]) for word in words if (found := _WITH_UNIT.match(word))]
        if len(numbers) == len(words) and min(numbers, default=0) <= 1:
            return True
        if self._cells.question.counting_method.is_motion:
            return False  # each column may be a motion
        sample = self._ballots[:_SAMPLE_ROWS]
        repeating = 0
        for row in sample:
            unread = [row[column.at] for column in columns if row[column.at] in texts]
            repeating += len(set(unread)) < len(unread)
        return 2 * repeating > len(sample)

    def _rank_columns(self, columns: Sequence[Column]) -> list[Column]:
        """Return those of the columns that are ranks, which name the same few candidates.

        Raises BallotFileError for one that could also be something else, such as a branch.
        """
        shared = self._sharing(columns)
        apart = [column for column in columns if column not in (*shared, *self._kept)]
        personal = [column for column in apart if self._all_differ(column)]
        ranks = [column for column in columns if column not in personal]
        if not ranks:
            return list(columns)
        self._warn_left_out(personal)
        stems = {_stem(column) for column in shared}
        # A late rank may name a candidate whom nobody else ranks. It is then used only by ballots
        # that also use the rank before it.
        for before, column in pairwise([None, *ranks]):
            if not shared or column not in apart or not column.cells or _stem(column) in stems:
                continue
            follows = before is not None and all(
                row[before.at] for row in self._ballots if row[column.at]
            )
            if not follows:
                title = quote(column.title)
                raise self._error(
                    f"the column {excerpt(column.title)} names none of the other columns' "
                    f"candidates; if it is not a rank, add --ignore {title}, or else --keep {title}"
                )
        return ranks

    def _without_side_questions(self, marked: list[Column]) -> list[Column]:
        """Leave out columns that say "Oui" and "Non" beside candidates with other marks.

        English and German words among such marks have always been counted.
        """
        worded = {column for column in marked if any(map(_is_yes_or_no, column.cells))}
        ticked = [column for column in marked if column.cells and column not in worded]
        if self._cells.question.kind != "choosing" or len(ticked) <= 1:
            return marked
        side = {
            column
            for column in worded.difference(self._kept)
            if all(_is_yes_or_no(cell) and cell not in _FIRST_ANSWERS for cell in column.cells)
        }
        return [column for column in marked if column not in side]

    def _are_candidates(self, marked: Sequence[Column], plain: Sequence[Column]) -> bool:
        """Return whether the columns with marks are the ballot, and no list in another column."""
        if self._options.columns == "candidates" or not marked:
            return bool(marked)
        if self._cells.question.counting_method.is_motion:
            return any(meaning_of(column.heading) for column in marked)
        if self._cells.question.kind == "scoring":
            return any(column.cells for column in marked) or len(marked) == len(plain)
        filled = [column for column in marked if column.cells]
        if len(filled) == 1 and (self.is_form or len(marked) == 1):
            is_answer = any(
                _is_yes_or_no(cell) or not (self._cells[cell] or _NUMERIC.fullmatch(cell))
                for cell in filled[0].cells
            )
            return len(marked) == len(plain) and not is_answer
        return bool(filled) or len(marked) == len(plain)

    def _choose_list(self, lists: list[_Question]) -> _Question:
        """Return the one column whose cells name candidates."""
        if not lists:
            raise self._error(
                "no column holds votes; if one is a candidate, name it with --keep COLUMN"
            )
        answers = [each for each in lists if _has_answers(each.columns[0])]
        columns = [each.columns[0] for each in lists]
        self._check_is_header(columns)
        shared = self._sharing(columns)
        if shared and self._cells.question.kind == "ranking" and not _has_lists(shared):
            raise self._error(
                f"the columns {listing(column.title for column in shared)} name the same "
                "candidates; if they are the ranks, the best first, add --columns ranks"
            )
        if self.is_form and (len(lists) == 1 or len(answers) == 1):
            chosen = (answers or lists)[0]
            self._warn_left_out(each.columns[0] for each in lists if each is not chosen)
            return chosen
        if len(lists) == 1 and (answers or self._options.weight):
            return lists[0]
        if self.is_form:
            return self._only(lists, lists)
        if not shared and len(lists) > 1 and len(self._ballots) > 1:
            named = [
                each for each in lists if not all(map(_NUMERIC.fullmatch, each.columns[0].cells))
            ]
            titles = listing(each.title for each in answers or named or lists)
            raise self._error(
                f"choose the column with the votes with --question TEXT: there are {titles}"
            )
        column = lists[0].columns[0]
        raise self._error(
            f"{excerpt(next(iter(column.cells)))} in the column {excerpt(column.title)} should be "
            f"{self._cells.expected}; if the cells name candidates, add --columns ranks for a "
            "column for each rank, or --question COLUMN for one column"
        )

    def _only(self, matching: Sequence[_Question], every: Sequence[_Question]) -> _Question:
        if len(matching) == 1:
            return matching[0]
        wanted = self._options.question
        start = f"{len(matching)} questions match {excerpt(wanted)}; " if wanted else ""
        titles = listing(each.title for each in every)
        raise self._error(f"{start}choose a question with --question TEXT: there are {titles}")

    def _rank_groups(self, columns: Sequence[Column]) -> list[_Question]:
        """Return the questions that have a column for each rank."""
        if self._options.columns == "candidates":
            return []
        found = [(c, rank) for c in columns if (rank := self._rank_of(c))]
        if len(found) == 1 and any(re.search("[;>]", cell) for cell in found[0][0].cells):
            return []  # a list, under a question such as "Put your first choice at the top"
        is_one = len({rank[0] for _, rank in found}) == len(found)
        groups = dict[str, list[tuple[int, bool, Column]]]()
        for column, (number, rest, is_sure, _) in found:
            title = _split(column)[0] or ("" if is_one else rest)
            groups.setdefault(title, []).append((number, is_sure, column))
        questions = list[_Question]()
        for title, group in groups.items():
            group.sort(key=itemgetter(0))
            ranks = [column for _, _, column in group]
            if [number for number, _, _ in group] != list(range(1, len(group) + 1)):
                if len(group) > 1 and group[0][1]:
                    titles = listing(column.title for column in ranks)
                    raise self._error(f"a rank is missing or repeated among the columns {titles}")
                continue
            is_alone = len(group) == 1 and not _has_names(ranks[0])
            if (is_alone and self._has_marks(columns, ranks[0])) or self._are_ticks_or_scores(
                ranks
            ):
                continue  # candidates, such as First Choice Ltd
            if not group[0][1] and not self._options.columns and not any(map(_has_names, ranks)):
                if self._cells.question.kind != "ranking" or title:
                    continue
                raise self._error(
                    f"the header must name the choices: {listing(c.title for c in ranks)} could be "
                    "candidates or ranks; say which with --columns candidates or --columns ranks"
                )
            questions.append(_Question(title or ranks[0].title, "ranks", ranks))
        return questions

    def _rank_of(self, column: Column) -> RankHeading | None:
        rank = rank_in_heading(_split(column)[1])
        if rank is None or not rank.is_weak or self._options.columns:
            return rank
        marks = sum(times for cell, times in column.cells.items() if self._cells[cell])
        names = column.cells.total() - self._readable(column)
        return rank if names > marks else None

    def _are_ticks_or_scores(self, columns: Sequence[Column]) -> bool:
        is_open = not self._options.columns and self._cells.question.kind != "ranking"
        return (
            is_open
            and len(columns) > 1
            and all(self._readable(c) == c.cells.total() for c in columns)
        )

    def _has_marks(self, columns: Iterable[Column], besides: Column) -> bool:
        others = (c for c in columns if c is not besides and c.cells)
        return any(self._readable(column) == column.cells.total() for column in others)

    def _candidate_groups(self, columns: Sequence[Column]) -> list[_Question]:
        """Return the questions whose headings have the form `Question [Candidate]`."""
        groups = dict[str, list[Column]]()
        for column in columns:
            if _GROUPED.fullmatch(column.heading):
                groups.setdefault(_split(column)[0], []).append(column)
        groups = {title: group for title, group in groups.items() if len(group) > 1}
        taken = {column for group in groups.values() for column in group}
        has_others = any(c not in taken and c.cells and not self._is_text(c) for c in columns)
        if has_others and not self.is_form and not any("!!" in c.heading for c in taken):
            return []  # the brackets are part of the names
        return [
            _Question(title, "candidates", group, tuple(_split(column)[1] for column in group))
            for title, group in groups.items()
        ]

    def _check_is_header(self, columns: Sequence[Column]) -> None:
        if any(c.heading in other.cells for c in columns[:3] for other in columns):
            raise self._error(
                "this line looks like a ballot, not a header; add a line above it that names the "
                "columns, such as: Rank 1,Rank 2,Rank 3"
            )

    def _check_candidates(self, question: _Question, ignored: int) -> None:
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
        if twice := [name for name, times in Counter(names).items() if name and times > 1]:
            raise self._error(f"two choices have the same name, {excerpt(twice[0])}")
        self._check_doubtful_columns(question, ignored)

    def _check_doubtful_columns(self, question: _Question, ignored: int) -> None:
        names = question.names
        if unlikely := _unlikely_names(question.columns):
            unlikely -= self._needed_for_ranks(question.columns)
        for column in question.columns:
            title = quote(column.title)
            if not column.heading:
                raise self._error(f"{column.title} has no name; add one, or add --ignore {title}")
            if column in self._kept:
                continue
            if doubt := self._doubt(column, len(names) + ignored):
                self._check_are_ranks(question.columns, len(names) + ignored)
                raise self._doubtful(column, doubt)
            if column in unlikely:
                self._check_unlikely(column, question.columns)
        if self._cells.question.kind == "ranking" and not self._options.columns:
            self._warnings += _numbered_headings_warning(names)
        if self._may_number_rows(question.columns):
            self._warnings.append(
                f"the column {excerpt(names[0])} may number the rows; if it is not a candidate, "
                "leave it out with --ignore"
            )

    def _check_are_ranks(self, columns: Sequence[Column], ranks: int) -> None:
        """Raise BallotFileError if most columns have numbers too high for ranks."""
        high = [cells[0] for column in columns if (cells := self._beyond(column, ranks))]
        if len(high) > 1 and 2 * len(high) > len(columns):
            raise self._error(
                f"there are numbers such as {high[0]}, but only {ranks} ranks; if they are points, "
                "add --best highest"
            )

    def _check_unlikely(self, column: Column, columns: Sequence[Column]) -> None:
        """Accept a column with an unlikely heading, with a warning, if its marks suit a candidate.

        Bookkeeping spoils ballots that are in order without it. Where any marks are in order, as
        with scores, only the heading can tell.
        """
        question = self._cells.question
        at = columns.index(column)
        is_limited = question.kind == "choosing" and not is_approval(question)

        def is_in_order(marks: list[int]) -> bool:
            if question.kind == "ranking":
                return is_regular(marks)
            return not is_limited or sum(marks) <= question.seats

        rows = self._ballots[:_SAMPLE_ROWS]
        sample = [[(self._cells[row[c.at]] or (0,))[0] for c in columns] for row in rows]
        marked = [marks for marks in sample if marks[at]]
        odd = [marks for marks in marked if not is_in_order(marks)]
        if _ALSO_A_NAME.fullmatch(column.key):
            is_cause = all(is_in_order(marks[:at] + marks[at + 1 :]) for marks in odd)
            fits = not (is_cause and len(odd) > 1 and 2 * len(odd) >= len(marked))
        else:
            fits = not odd and (question.kind == "ranking" or (is_limited and question.seats == 1))
        if not fits:
            raise self._doubtful(column, "may not be a candidate")
        self._warnings.append(_counted_as_candidate(column))

    def _may_number_rows(self, columns: Sequence[Column]) -> bool:
        """Return whether the first column runs 1, 2, 3 in a sheet that is too short to be sure."""
        first, *others = columns
        if first in self._kept or len(self._ballots) != _MIN_SERIAL_ROWS - 1:
            return False
        has_ties = any(row[first.at] == row[c.at] for row in self._ballots for c in others)
        is_ranked = self._cells.question.kind == "ranking"
        return self._numbers_the_rows(first) and (has_ties or not is_ranked)

    def _doubtful(self, column: Column, doubt: str, *, may_ignore: bool = True) -> BallotFileError:
        """Return the error that asks what a column is. It offers only what the cells allow."""
        title = quote(column.title)
        answers = list[str]()
        is_serial = len(self._ballots) >= _MIN_SERIAL_ROWS and self._numbers_the_rows(column)
        if any(map(_NUMERIC.fullmatch, column.cells)) and not (is_serial and may_ignore):
            answers.append(f"if it has the ballots' weights, add --weight {title}")
        if may_ignore:
            answers.append(f"if it has no part in the count, add --ignore {title}")
        has_marks = self._readable(column) == column.cells.total()
        if has_marks and not self._beyond(column, len(self._all)):
            answers.append(f"if it is a candidate, add --keep {title}")
        return self._error(f"the column {excerpt(column.title)} {doubt}; {'; '.join(answers)}")

    def _beyond(self, column: Column, ranks: int) -> list[str]:
        """Return the cells that are too high for a rank."""
        if self._cells.question.kind != "ranking" or self._cells.zero == (0,):
            return []
        numbers = (cell for cell in column.cells if not has_points(cell))
        return [cell for cell in numbers if max(self._cells[cell] or (0,)) > ranks]

    def _doubt(self, column: Column, ranks: int) -> str:
        """Return why a column may not be a candidate, or ""."""
        cells = column.cells
        total = column.cells.total()
        if total >= _MIN_SERIAL_ROWS and self._numbers_the_rows(column):
            return "seems to number the rows"
        if len(cells) == total == len(self._ballots) >= max(_MIN_DISTINCT_ROWS, ranks + 1):
            return "has another value in every row"
        beyond = self._beyond(column, ranks)
        if len(beyond) > 1 and 4 * sum(map(cells.__getitem__, beyond)) >= total:
            return f"has numbers such as {beyond[0]}, but there are only {ranks} ranks"
        return ""

    def _warn_left_out(self, columns: Iterable[Column]) -> None:
        if titles := listing(column.title for column in columns):
            self._warnings.append(
                f"not counted, as they seem to be no part of the ballot: the columns {titles}; see "
                "--ignore, --keep and --question"
            )

    def _error(self, text: str) -> BallotFileError:
        return refusal(self._line, text)


def is_identifier(heading: str) -> bool:
    """Return whether a heading is usual for the numbers of ballots or voters."""
    return heading in ("#", "No.", "N°", "Nº", "N.") or heading in _IDENTIFIER


def is_bookkeeping(heading: str) -> bool:
    """Return whether a heading is usual for a ballot's number, its time or its place."""
    key = heading_key(heading)
    return is_identifier(heading) or any(each.fullmatch(key) for each in (_TIME, _BOOKKEEPING))


def _counted_as_candidate(column: Column) -> str:
    return (
        f"the column {excerpt(column.title)} is counted as a candidate; if it is none, leave "
        f"it out with --ignore {quote(column.title)}"
    )


def _unlikely_names(columns: Sequence[Column]) -> set[Column]:
    """Return the columns whose heading is usual for bookkeeping, or is a question among names."""
    if all(meaning_of(column.heading) for column in columns):
        return set()
    asked = {column for column in columns if column.heading.endswith("?")}
    return (asked if 2 * len(asked) <= len(columns) else set[Column]()) | {
        column
        for column in columns
        if is_identifier(column.heading)
        or _MAYBE_BOOKKEEPING.fullmatch(column.key)
        or _UNLIKELY_NAME.fullmatch(column.key)
    }


def _numbered_headings_warning(names: Sequence[str]) -> Iterator[str]:
    """Warn of headings such as `1. Stimme` and `P1`, which may be ranks in unknown words."""
    found = [each for name in names if (each := _NUMBERED_HEADING.fullmatch(fold(name)))]
    are_counted = [int(each[1] or each[4]) for each in found] == list(range(1, len(names) + 1))
    are_alike = are_counted and len({each.group(2, 3) for each in found}) == 1
    ranks = [rank.number for name in names if (rank := rank_in_heading(name)) and rank.is_weak]
    if len(names) > 1 and (are_alike or ranks == list(range(1, len(names) + 1))):
        yield (
            f"{excerpt(names[0])} is counted as a candidate; if the columns are ranks, and the "
            "cells are the candidates' numbers, add --columns ranks"
        )


def _spoiling_cells(column: Column) -> set[str]:
    """Return the cells of a column beside the votes which say that the ballot is invalid."""
    key = column.key
    is_valid = _VALID.fullmatch(key)
    is_invalid = _INVALID.fullmatch(key)
    if not (is_valid or is_invalid or _STATUS.fullmatch(key) or _COMMENT.fullmatch(key)):
        return set()
    answers = {
        cell: plain_number(cell) if is_ticked(cell) is None else is_ticked(cell)
        for cell in column.cells
    }
    return {
        cell
        for cell, answer in answers.items()
        if cell in SPOILT or (is_valid and answer == 0) or (is_invalid and answer)
    }


def _split(column: Column) -> tuple[str, str]:
    """Return the question in a heading, which may be "", and the rest."""
    found = _GROUPED.fullmatch(column.heading)
    if found is None:
        return "", column.heading
    return found[1] or found[3] or "", (found[2] or found[4]).strip()


def _stem(column: Column) -> str:
    """Return a heading's last word, which `Val 1` and `Val 2` have in common."""
    words = re.findall(r"[^\W\d_]+", fold(column.heading))
    return words[-1] if words else ""


def _is_yes_or_no(cell: str) -> bool:
    return meaning_of(cell) in {"Yes", "No"}


def _has_lists(columns: Iterable[Column]) -> bool:
    return any(re.search("[;>]", cell) for column in columns for cell in column.cells)


def _has_names(column: Column) -> bool:
    return any(len(cell) > 1 and plain_number(cell) is None for cell in column.cells) or any(
        cell.isalpha() and fold(cell) != "x" for cell in column.cells
    )


def _has_answers(column: Column) -> bool:
    """Return whether a column has lists or repeated answers, unlike names and comments."""
    return any(times > 1 or re.search("[;>]", cell) for cell, times in column.cells.items())


def _identifies_ballots(column: Column) -> bool:
    is_address = "email" in column.key or column.heading in _ADDRESS
    is_person = column.heading in _PERSON
    return (
        bool(_IDENTIFIER.fullmatch(column.key))
        or is_person
        or (is_address and all("@" in cell for cell in column.cells))
    )
