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
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from operator import itemgetter
from shlex import quote
from typing import Literal, NamedTuple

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
    ANSWER_WORDS,
    CHOSEN,
    SPOILT,
    CellReader,
    is_regular,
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
from quorate_counting.questions import meaning_of

# Headings, as `heading_key` writes them.
_WEIGHT = re.compile(r"(?:ballot|vote|voting)?weight|(?:stimm)?gewicht")
_IDENTIFIER = re.compile(
    r"(?:ballot(?:paper)?|paper|voter|response|respondent|submission|record|row|member(?:ship)?"
    r"|cvr|castvoterecord|serial|stimmzettel|zettel|wähler|mitglieds?|lfd)(?:id|no|nr|number|nummer)?"
    r"|id|nr|voteid|index|uuid|token|receipt"
)
_TIME = re.compile(
    r"timestamp|zeitstempel|(?:start|completion|lastmodified|vote|end)time|startzeit"
    r"|fertigstellungszeit|zeitpunktderletztenänderung|(?:date)?submitted(?:at|on)?"
    r"|submitdate(?:utc)?|datumabgeschickt"
)
_BOOKKEEPING = re.compile(
    r"precinct(?:id|name|portion)?|pollid|ballot(?:style|type)|overvoterank|hasduplicaterank"
    r"|totalpoints|quizfeedback|unnamed[0-9]+|pollingstation|wahllokal"
)
_MAYBE_BOOKKEEPING = re.compile(
    r"(?:your|voter|full|first|last|user)?name|(?:your)?email(?:address|adresse)?|date|time|datum"
    r"|comments?|remarks?|notes?|bemerkung(?:en)?|kommentar|ward|district|batch|box|pile|station"
    r"|table|group|region|branch|class|age|year|round|total|sum|score|valid|status|bezirk|urne"
    r"|finished|completed"
)
_MAYBE_WEIGHT = re.compile(
    r"count|votes|voters|ballots|number|num|frequency|freq|shares|copies|anzahl|stimmen|anteile"
    r"|qty|quantity|papers|units|multiplicity|occurrences|voting(?:power|rights|strength)"
    r"|(?:(?:number|no)of|howmany|anzahl(?:der)?)(?:ballot|paper|vote|share|stimm|anteil).*"
    r"|(?:ballot|vote)count|sharesheld|weight(?:s|ing)|stimm(?:rechte|enzahl)"
)
_UNLIKELY_NAME = re.compile(
    r"teller|counter|clerk|booth|slip|sheet|envelope|seq(?:uence)?|unit|bundle|paid"
    r"|checked|verified|counted|entered|signed|voted|eligible|present|proxy|bezahlt"
    r"|geprüft|anwesend|.+(?:number|nummer)|yearsof.+|membersince"
)
"""Headings that are doubted only where they would be counted as a candidate."""
_ALSO_A_NAME = re.compile(
    r"ward|booth|teller|clerk|counter|branch|box|batch|pile|round|station|table|paper|region|class"
    r"|district|group|time"
)
"""Those of the headings above that people and options are also called."""
_VALID = re.compile(r"(?:is)?valid|gültig")
_INVALID = re.compile(r"(?:is)?(?:invalid|spoil(?:t|ed)|void)|ungültig")
_STATUS = re.compile(r"status|validity")
_COMMENT = re.compile(r"comments?|remarks?|notes?|bemerkung(?:en)?|kommentar")
_NUMBERED_BALLOT = re.compile(r"(?:ballot|paper|voter?|stimmzettel|wähler)(?:no)?[0-9]+")
_NUMBERED_HEADING = re.compile(r"([0-9]{1,3})(?:[a-zè]{1,3}|\.)? (.+)|([pr]) ?([0-9]{1,3})")
_QUIZ = re.compile(r"(?:Points|Feedback) - ")  # Microsoft Forms adds both for each question
# Google Forms, BetterVoting
_GROUPED = re.compile(r"([^\[]*[^\[\s]|)\s*\[(.+)\]|(.+)!!(.+)", re.DOTALL)
_NUMERIC = re.compile(r"[-+]?[0-9][0-9.,]*(?:[eE][-+][0-9]+)?")
_MAX_SIGN_CHARS = 2
_SAMPLE_ROWS = 1000
_MIN_SERIAL_ROWS, _MIN_DISTINCT_ROWS = 4, 12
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
        header, row = head[found], head[at]
        if _has_known_headings(header):
            break
        width, filled, marks_follow = len(header.filled), row.filled, has_marks(head[at + 1])
        if _has_known_headings(row) and (is_remark(header) or (len(filled) > width)):
            return at
        if has_marks(row) and not is_remark(row):
            break
        is_better = len(filled) > width or (len(filled) == width and marks_follow)
        are_names = len(set(filled)) > 1 and all(cells[cell] is None for cell in filled)
        if are_names and (is_better or (is_remark(header) and not is_remark(row))):
            found = at
    return found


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
        self._line, self._ballots = header.line, ballots
        self._cells, self._options = cells, options
        self._all = [
            Column(at, heading, Counter(filter(None, map(itemgetter(at), ballots))))
            for at, heading in enumerate(header.cells)
        ]
        self._kept = self._named("--keep", filter(self._is_no_row, options.keep))
        self._is_form = any(_TIME.fullmatch(column.key) for column in self._all)
        self._warnings = list[str]()

    def find(self) -> Layout:
        """Return the layout. Raises BallotFileError."""
        ignored = self._named("--ignore", self._options.ignore)
        columns = [c for c in self._all if (c.heading or c.cells) and c not in ignored]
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

    def _check_unclaimed_weights(self, columns: Iterable[Column]) -> None:
        for column in columns:
            is_open = column not in self._kept and _MAYBE_WEIGHT.fullmatch(column.key)
            is_asked = fold(column.title) == fold(self._options.question)
            if is_open and not is_asked and any(map(_NUMERIC.fullmatch, column.cells)):
                raise self._doubtful(column, "may say how many voters cast each ballot")

    def _is_bookkeeping(self, column: Column) -> bool:
        """Return whether a column surely holds no votes."""
        if column in self._kept or fold(column.title) == fold(self._options.question):
            return False
        key = column.key
        if is_identifier(column.heading):
            return not self._has_repeated_marks(column)
        if any(pattern.fullmatch(key) for pattern in (_TIME, _BOOKKEEPING, _VALID, _INVALID)):
            return True
        if self._is_form and _QUIZ.match(column.heading):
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
        gaps, irregular = Counter[Column](), 0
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
                or fold(cell) in SPOILT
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
            if len(groups) == 1 and not self._is_form:
                self._warn_left_out(c for c in plain if c.cells)
            return self._only(groups, groups)
        if self._options.columns == "ranks" and plain:
            return _Question("", "ranks", plain)
        marked = [c for c in plain if c in self._kept or not self._is_text(c)]
        if self._are_candidates(marked, plain):
            # A column of signs such as `o` is more likely a candidate with unknown marks.
            marked = [c for c in plain if c in marked or max(map(len, c.cells)) <= _MAX_SIGN_CHARS]
            self._warn_left_out(c for c in plain if c not in marked)
            return _Question("", "candidates", marked, tuple(c.heading for c in marked))
        return self._choose_list(lists)

    def _are_candidates(self, marked: Sequence[Column], plain: Sequence[Column]) -> bool:
        """Return whether the columns with marks are the ballot, and no list in another column."""
        if self._options.columns == "candidates" or not marked:
            return bool(marked)
        if self._cells.question.counting_method.is_motion:
            return any(meaning_of(column.heading) for column in marked)
        if self._cells.question.kind == "scoring":
            return any(column.cells for column in marked) or len(marked) == len(plain)
        filled = [column for column in marked if column.cells]
        if len(filled) == 1 and (self._is_form or len(marked) == 1):
            is_answer = any(
                fold(cell) in ANSWER_WORDS or not (self._cells[cell] or _NUMERIC.fullmatch(cell))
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
        self._check_is_header([each.columns[0] for each in lists])
        if self._is_form and (len(lists) == 1 or len(answers) == 1):
            chosen = (answers or lists)[0]
            self._warn_left_out(each.columns[0] for each in lists if each is not chosen)
            return chosen
        if len(lists) == 1 and (answers or self._options.weight):
            return lists[0]
        if self._is_form:
            return self._only(lists, lists)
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
        found = [(c, rank) for c in columns if (rank := rank_in_heading(_split(c)[1]))]
        if len(found) == 1 and any(re.search("[;>]", cell) for cell in found[0][0].cells):
            return []  # a list, under a question such as "Put your first choice at the top"
        is_one = len({rank[0] for _, rank in found}) == len(found)
        groups = dict[str, list[tuple[int, bool, Column]]]()
        for column, (number, rest, is_sure) in found:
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
        if has_others and not self._is_form and not any("!!" in c.heading for c in taken):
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
        if all(_NUMBERED_BALLOT.fullmatch(heading_key(name)) for name in names):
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

    def _check_unlikely(self, column: Column, columns: Sequence[Column]) -> None:
        """Accept a column with an unlikely heading, with a warning, if its marks suit a candidate.

        Bookkeeping spoils ballots that are in order without it. Where any marks are in order, as
        with scores, only the heading can tell.
        """
        question, at = self._cells.question, columns.index(column)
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
        self._warnings.append(
            f"the column {excerpt(column.title)} is counted as a candidate; if it is none, leave "
            f"it out with --ignore {quote(column.title)}"
        )

    def _may_number_rows(self, columns: Sequence[Column]) -> bool:
        """Return whether the first column runs 1, 2, 3 in a sheet that is too short to be sure."""
        first, *others = columns
        if first in self._kept or len(self._ballots) != _MIN_SERIAL_ROWS - 1:
            return False
        has_ties = any(row[first.at] == row[c.at] for row in self._ballots for c in others)
        is_ranked = self._cells.question.kind == "ranking"
        return self._numbers_the_rows(first) and (has_ties or not is_ranked)

    def _doubtful(self, column: Column, doubt: str) -> BallotFileError:
        title = quote(column.title)
        return self._error(
            f"the column {excerpt(column.title)} {doubt}; leave it out with --ignore {title}, take "
            f"it as the ballots' weight with --weight {title}, or count it as a candidate with "
            f"--keep {title}"
        )

    def _doubt(self, column: Column, ranks: int) -> str:
        """Return why a column may not be a candidate, or ""."""
        cells, total = column.cells, column.cells.total()
        if total >= _MIN_SERIAL_ROWS and self._numbers_the_rows(column):
            return "seems to number the rows"
        if len(cells) == total == len(self._ballots) >= max(_MIN_DISTINCT_ROWS, ranks + 1):
            return "has another value in every row"
        is_ranked = self._cells.question.kind == "ranking" and self._cells.zero != (0,)
        beyond = [cell for cell in cells if is_ranked and max(self._cells[cell] or (0,)) > ranks]
        if len(beyond) > 1 and 4 * sum(map(cells.__getitem__, beyond)) >= total:
            return (
                f"has numbers such as {beyond[0]}, but there are only {ranks} ranks (for points, "
                "add --best highest)"
            )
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
    return heading in ("#", "No.") or _IDENTIFIER.fullmatch(heading_key(heading)) is not None


def is_bookkeeping(heading: str) -> bool:
    """Return whether a heading is usual for a ballot's number, its time or its place."""
    key = heading_key(heading)
    return is_identifier(heading) or any(each.fullmatch(key) for each in (_TIME, _BOOKKEEPING))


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
    if len(names) > 1 and are_counted and len({each.group(2, 3) for each in found}) == 1:
        yield (
            f"{excerpt(names[0])} is counted as a candidate; if the columns are ranks, and the "
            "cells are the candidates' numbers, add --columns ranks"
        )


def _spoiling_cells(column: Column) -> set[str]:
    """Return the cells of a column beside the votes which say that the ballot is invalid."""
    key = column.key
    is_valid, is_invalid = _VALID.fullmatch(key), _INVALID.fullmatch(key)
    if not (is_valid or is_invalid or _STATUS.fullmatch(key) or _COMMENT.fullmatch(key)):
        return set()
    answers = {cell: CHOSEN.get(fold(cell), plain_number(cell)) for cell in column.cells}
    return {
        cell
        for cell, answer in answers.items()
        if fold(cell) in SPOILT or (is_valid and answer == 0) or (is_invalid and answer)
    }


def _split(column: Column) -> tuple[str, str]:
    """Return the question in a heading, which may be "", and the rest."""
    found = _GROUPED.fullmatch(column.heading)
    if found is None:
        return "", column.heading
    return found[1] or found[3] or "", (found[2] or found[4]).strip()


def _has_names(column: Column) -> bool:
    return any(len(cell) > 1 and plain_number(cell) is None for cell in column.cells) or any(
        cell.isalpha() and fold(cell) != "x" for cell in column.cells
    )


def _has_answers(column: Column) -> bool:
    """Return whether a column has lists or repeated answers, unlike names and comments."""
    return any(times > 1 or re.search("[;>]", cell) for cell, times in column.cells.items())


def _identifies_ballots(column: Column) -> bool:
    is_address = "email" in column.key or column.key == "username"
    is_person = column.key in ("name", "yourname", "fullname", "votername")
    return (
        bool(_IDENTIFIER.fullmatch(column.key))
        or is_person
        or (is_address and all("@" in cell for cell in column.cells))
    )
