"""A reader for ballots in a table, with one ballot in each row.

`sheet_layout` finds out what the columns are, and `sheet_answers` reads each ballot. This module
handles the rows: titles, footers, totals, empty rows, weights and ballots that cannot be read.

A few unreadable ballots are void, since one spoilt paper must not stop a count. Many of them mean
that the sheet is misread, so the file is refused.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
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
    BallotFileError,
    CountOptions,
    FileContent,
    LineError,
    ReadOptions,
    WeightedBallots,
    excerpt,
    listing,
    parse_weight,
    refusal,
)
from quorate_counting.formats.number_formats import NumberCell
from quorate_counting.formats.rank_rules import LineReport, name_lines
from quorate_counting.formats.sheet_advice import advise, empty_option
from quorate_counting.formats.sheet_answers import (
    Answers,
    MarkedAnswers,
    NamedAnswers,
    UnreadableError,
    ranked_namesakes,
)
from quorate_counting.formats.sheet_cells import (
    NO_MARK,
    SPOILT,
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
from quorate_counting.formats.sheet_transposed import check_upright, transposed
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
from quorate_counting.vocabulary import Headings, Words

_MAX_COLUMNS = 2 * MAX_CANDIDATES
_UNREADABLE_ONE_IN = 20
"""More than one unreadable ballot, and more than one in so many, are not the voters' fault."""
_THOUSANDS = re.compile(r"[1-9][0-9]{0,2}\.[0-9]{3}")
_MIN_SENTENCE_WORDS = 3
_SUMMARY = Words("(?:%|<results.summary>) ?[.:]?")
"""The labels of rows that have figures about the ballots."""
_ALSO_OPTIONS = Words("<results.statistic_or_option>")
"""Alone, these label a figure only directly below another."""
_STATISTIC = Words(
    "(?:<results.before> )?(?:<results.statistic>|<results.statistic_or_option>)"
    r"(?: <results.after>)?(?: ?\(.*\)| ?%| ?:)?"
)
"""The labels of rows that stand among the votes in a table of results."""
_SUM_OR_NAME = Words("<results.sum_or_name>")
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
_SUBMITTED = Headings("<ballot_headings.submitted>")
"""Headings of the column in which a survey says whether, or when, a row was submitted."""
_STATUS = Headings("<ballot_headings.status>")
_UNFINISHED = Words("<marks.unfinished>")
_SEATS = Words(r"\b<results.seats>(?: ?[:=])? ([0-9]{1,3})\b|\b([0-9]{1,3}) <results.seats>\b")


def read_sheets(tables: Sequence[Table], options: CountOptions, how: ReadOptions) -> FileContent:
    """Return the ballots of the one table that has some. Raises BallotFileError."""
    wide = [table for table in tables if any(len(row.filled) > 1 for row in table.rows)]
    found = dict[str, FileContent]()
    errors = list[tuple[Table, BallotFileError]]()
    for table in wide or tables:
        try:
            found[table.sheet] = _SheetReader(table, options, how).read()
        except BallotFileError as error:
            errors.append((table, error))
    if len(tables) == 1:
        if errors:
            raise errors[0][1]
        return found[tables[0].sheet]
    longest = max(wide or tables, key=lambda table: len(table.rows)).sheet
    if list(found) != [longest]:  # a summary must not stand in for ballots that have an error
        names = listing(table.sheet for table in tables)
        raise refusal(0, f"choose the sheet with the ballots with --sheet NAME: there are {names}")
    others = listing(table.sheet for table in tables if table.sheet != longest)
    found[longest].notes.insert(0, f"read the sheet {excerpt(longest)}, not {others} (see --sheet)")
    return found[longest]


def _refuse_survey_export(table: Table) -> None:
    """Name an export whose headings take several rows, which would be misread as ballots."""
    headings = {heading_key(cell) for cell in table.rows[0].cells}
    for tool, own_columns in _SURVEY_TOOLS.items():
        if own_columns <= headings:
            raise refusal(
                0,
                f"it is an export of {tool}, which is not read; copy one question's columns to a "
                "new sheet, with a single row of headings",
            )


class _SheetReader:
    """Reads one table."""

    def __init__(self, table: Table, options: CountOptions, how: ReadOptions) -> None:
        if not table.rows:
            raise refusal(0, "it is empty")
        _refuse_survey_export(table)
        self._table = table
        self._how = how
        self._options = options
        question = options.question()
        start = find_header(table.rows, CellReader(question, empty=how.empty))
        self._header = header = table.rows[start]
        self._cells = CellReader(question, _meaning_of_zero(header, how), how.empty)
        self._titles = table.rows[:start]
        self._remarks = list(self._titles)
        self._rows = self._without_remarks(table.rows[start + 1 :])
        if not self._rows:
            wrong = "this was read as the header of a table, but no ballot follows"
            raise refusal(header.line, f"{excerpt(', '.join(header.filled))}: {wrong}")

    def read(self, *, is_upright: bool = False) -> FileContent:
        """Return the ballots, which surely are the rows if `is_upright`. Raises BallotFileError."""
        if self._how.columns == "voters":
            return self._read_transposed()
        header = self._header
        rows = self._rows
        width = max(at for at, cell in enumerate(header.cells, 1) if cell)
        if width > _MAX_COLUMNS:
            raise refusal(header.line, f"there may be at most {_MAX_COLUMNS:,} columns")
        ballots = [
            row.cells if len(row.cells) >= width else row.cells + [""] * (width - len(row.cells))
            for row in rows
        ]
        header = header._replace(cells=header.cells[:width])
        finder = LayoutFinder(header, ballots, self._cells, self._how)
        is_settled = self._how.columns == "candidates" or self._how.weight or finder.is_form
        doubts = list[str]()
        if not is_upright and not is_settled:
            doubts = check_upright(header, ballots, self._cells, self._how.ignore)
        layout = finder.find()
        layout.warnings += doubts
        if self._has_points(layout):
            self._cells = CellReader(self._cells.question, (0,), self._how.empty)
        answers = self._answers(layout, ballots)
        content = answers.content
        self._add_ballots(layout, answers, ballots, width)
        answers.finish()
        content.warnings += self._check_sum_rows(layout)
        content.warnings[:0] = layout.warnings
        if layout.weight:
            content.notes.append(f"the column {excerpt(layout.weight.title)} has the weights")
        if layout.left_out:
            content.notes.append(f"columns left out: {listing(c.title for c in layout.left_out)}")
        content.notes += self._remark_notes()
        content.warnings += self._add_empty_rows(layout, content.weighted)
        content.warnings += self._check_titles(layout)
        if layout.weight and not self._how.decimal_mark:
            content.ambiguous_weight = _ambiguous_weight(layout.weight)
        content.warnings += self._check_stated_totals(layout, ballots, content.weighted)
        content.warnings += self._repeated_identifiers(layout.identifiers, ballots)
        content.warnings += self._unsubmitted_rows(layout)
        if self._table.hides_rows:
            content.warnings.append("the workbook has hidden rows, which are read like the others")
        return content

    def _read_transposed(self) -> FileContent:
        table = transposed(self._header, self._rows)
        reader = _SheetReader(table, self._options, replace(self._how, columns=None))
        content = reader.read(is_upright=True)
        turned = "the table is transposed: below, a column is one of its rows, and a line a column"
        content.notes[:0] = [*self._remark_notes(), turned]
        return content

    def _remark_notes(self) -> Iterator[str]:
        for row in sorted(self._remarks)[:MAX_ERRORS]:
            yield f"line {row.line} is not a ballot: {excerpt(', '.join(row.filled))}"
        if len(self._remarks) > MAX_ERRORS:
            yield f"{len(self._remarks) - MAX_ERRORS:,} more lines are not ballots"

    def _has_points(self, layout: Layout) -> bool:
        """Return whether cells such as `3 points` make the highest number the best rank."""
        if self._how.best or layout.shape != "candidates" or self._cells.question.kind != "ranking":
            return False
        texts = {cell for column in layout.columns for cell in column.cells}
        labels = [*texts, *(column.heading for column in layout.columns)]
        labels += (" ".join(row.filled) for row in self._titles)
        return any(map(has_points, texts)) and "lowest" not in map(stated_best, labels)

    def _without_remarks(self, rows: list[Row]) -> list[Row]:
        """Return the rows that are ballots. The others join `_remarks`."""
        end = len(rows)
        while len(rows) - end < MAX_HEADER_ROW and end:
            if not is_remark(rows[end - 1]) and not self._is_sentence(rows, end - 1):
                break
            end -= 1
        if end and self._is_unlabelled_total(rows[end - 1], rows[: end - 1]):
            end -= 1
        self._remarks += rows[end:]
        header = self._header.cells
        ballots = list[Row]()
        labels = Counter(row.cells[0] for row in rows[:end])
        totals = {cell for cell in labels if is_total(Row(0, [cell])) and not self._is_kept(cell)}
        totals |= {
            row.cells[0]
            for row in rows[:1] + rows[max(end - MAX_HEADER_ROW, 0) : end]
            if labels[row.cells[0]] == 1 and self._is_summary(row, rows)
        }
        ends = rows[:MAX_HEADER_ROW] + rows[max(end - MAX_HEADER_ROW, 0) : end]
        statistics = {row.line for row in ends if self._is_statistic(row, rows)}
        is_other = False
        for row in rows[:end]:
            if row.line in statistics and self._how.weight and not is_other and _may_be_option(row):
                statistics.remove(row.line)
            is_other = row.cells[0] in totals or (row.cells == header and any(header[1:]))
            is_other = is_other or row.line in statistics or _is_ruler(row)
            (self._remarks if is_other else ballots).append(row)
        return ballots

    def _is_summary(self, row: Row, rows: Sequence[Row]) -> bool:
        """Return whether a row has a label such as `Average`, and a figure for each candidate."""
        if row.cells[0] in _SUM_OR_NAME and not self._may_be_sum(row, rows):
            return False
        figures = row.filled[1:]
        are_figures = all(_FIGURE.fullmatch(c) or self._cells[c] for c in figures)
        return len(figures) > 1 and are_figures and row.cells[0] in _SUMMARY

    def _is_statistic(self, row: Row, rows: Sequence[Row]) -> bool:
        """Return whether a row has figures and a label such as `Valid votes`, as no other."""
        texts = [cell for cell in row.filled if not _FIGURE.fullmatch(cell)]
        if not 0 < len(texts) < len(row.filled) or self._is_kept(label := texts[0]):
            return False
        is_abstention = _ABSTENTIONS.search(label)
        if is_abstention and self._cells.question.counting_method.is_motion:
            return False
        if texts != row.filled[:1] and not self._how.weight:  # a remark or an answer on a ballot
            return False
        if label in _SUM_OR_NAME and not self._may_be_sum(row, rows):
            return False
        is_label = label in _STATISTIC or is_total(Row(0, [label]))
        return is_label and sum(label in other.cells for other in rows) == 1

    def _may_be_sum(self, row: Row, rows: Sequence[Row]) -> bool:
        """Return whether each whole number in a row adds up the first rows, or those above it."""
        others = [other for other in rows if other is not row]
        for place, total in enumerate(map(_whole_number, row.cells)):
            if total is None:
                continue
            cells = [other.text([place]) for other in others]
            if any(map(_DECIMALS.search, cells)):
                continue  # they can be read in two ways
            figures = [_whole_number(cell) or self._cells.first_mark(cell) for cell in cells]
            above = figures[: rows.index(row)]
            from_top = list(accumulate(figures))
            upwards = list(accumulate(reversed(above)))
            if total not in from_top[1:] + upwards[1:]:  # a sum has two parts or more
                return False
        return True

    def _is_kept(self, name: str) -> bool:
        return fold(name) in map(fold, self._how.keep)

    def _check_sum_rows(self, layout: Layout) -> Iterator[str]:
        """Look for a sum with an unknown label, where each row has one candidate's votes.

        Raises BallotFileError for a sum below the last candidate. Elsewhere it only gets a
        warning, since a winner can have exactly half.
        """
        column = layout.columns[0]
        if not layout.weight or layout.shape != "list" or len(column.cells) < column.cells.total():
            return
        if self._cells.question.kind == "ranking":
            return
        mark = self._how.decimal_mark
        parsed = [_parse_weight(row.text([layout.weight.at]), mark) for row in self._rows]
        weights = [Fraction(digits, 10**decimals) for digits, decimals in parsed]
        sums = list(accumulate(weights))
        for at, (row, weight) in enumerate(zip(self._rows, weights, strict=True)):
            name = row.text([column.at])
            is_sum = at > 1 and 2 * weight == sums[at]
            is_half = not at and 2 * weight in sums[2:]
            if not (is_sum or is_half) or self._is_kept(name) or meaning_of(name):
                continue
            doubt = (
                f"{excerpt(name)} has as many votes as the rows {'above' if at else 'below'} "
                f"together; delete the row if it is their sum, or else add --keep {quote(name)}"
            )
            below = [each.text([column.at]) for each in self._rows[at + 1 :]]
            is_last = all(label in NO_MARK or label in SPOILT for label in below)
            if at >= _MIN_TELLING_ROWS and weight >= _MIN_TELLING_SUM and is_last:
                raise refusal(row.line, doubt)
            yield f"line {row.line}: {doubt}"

    def _is_sentence(self, rows: Sequence[Row], at: int) -> bool:
        """Return whether a row is one new text of several words, unlike the ballots above it."""
        row = rows[at]
        text = rows[at].cells[0]
        if not at or len(row.filled) > 1 or len(self._header.filled) == 1:
            return False
        if len(text.split()) < _MIN_SENTENCE_WORDS or self._cells[text] is not None:
            return False
        is_apart = row.line > rows[at - 1].line + 1
        are_marks = any(map(self._cells.__getitem__, rows[0].cells))
        return (is_apart or are_marks) and all(text not in other.cells for other in rows[:at])

    def _is_unlabelled_total(self, last: Row, rows: Sequence[Row]) -> bool:
        """Return whether the last row has the sums of the columns, and cannot be a ballot."""
        label = last.cells[0]
        is_text = not _FIGURE.fullmatch(label) and self._cells[label] is None
        if is_text and not any(re.match(r"\D\D", row.cells[0]) for row in rows):
            last = last._replace(cells=["", *last.cells[1:]])  # in a word that we do not know
        if len(rows) <= 1 or not all(re.fullmatch("[0-9]{0,9}", cell) for cell in last.cells):
            return False
        is_ranked = self._cells.question.kind == "ranking"
        most = len(last.cells) if is_ranked else MAX_CANDIDATES
        fits = all(self._cells[cell] is not None and int(cell or 0) <= most for cell in last.cells)
        if fits and (last.cells[0] or not is_identifier(self._header.cells[0])):
            return False
        totals = [(at, int(cell)) for at, cell in enumerate(last.cells) if cell]
        return len(totals) > 1 and all(self._adds_up(rows, at, total) for at, total in totals)

    def _adds_up(self, rows: Sequence[Row], at: int, total: int) -> bool:
        """Return whether a column's marks add up to `total`."""
        for row in rows:
            total -= sum(self._cells[row.text([at])] or ())
            if total < 0:
                return False
        return total == 0

    def _answers(self, layout: Layout, ballots: Sequence[list[str]]) -> Answers:
        line = self._header.line
        how = self._how
        has_numbers = layout.shape == "candidates" and self._cells.question.kind == "ranking"
        if how.best and not has_numbers:
            raise refusal(0, "--best is for ranks that are numbers in a column for each candidate")
        if layout.shape != "candidates":
            kept = (*how.keep, *ranked_namesakes(layout, ballots))
            return NamedAnswers(layout, self._cells, replace(how, keep=kept), line)
        answers = MarkedAnswers(layout, self._cells, how)
        step = len(ballots) // 1000 + 1
        sample = [[row[c.at] for c in layout.columns] for row in ballots[::step]]
        labels = [" ".join(row.filled) for row in self._remarks]
        answers.check_sample(sample, [*labels, *(c.heading for c in layout.columns)], line)
        return answers

    def _add_ballots(
        self, layout: Layout, answers: Answers, ballots: Sequence[list[str]], width: int
    ) -> None:
        """Parse each different ballot once. Raises BallotFileError."""
        places = [column.at for column in layout.columns]
        if layout.overvote_rank and layout.shape == "candidates":
            places.append(layout.overvote_rank.at)
        key = itemgetter(*places, layout.weight.at if layout.weight else places[0])
        equal = dict[tuple[str, ...], list[int]]()
        unreadable = dict[str, list[int]]()
        for row, cells in zip(self._rows, ballots, strict=True):
            texts = key(cells)
            if layout.spoiling and any(cells[at] in each for at, each in layout.spoiling.items()):
                texts = ("spoilt",) * len(places) + texts[-1:]
            equal.setdefault(texts, []).append(row.line)
        mark = self._how.decimal_mark
        problems = self._check_widths(layout, width, answers.report)
        for texts, lines in equal.items():
            try:
                digits, decimals = _parse_weight(texts[-1], mark) if layout.weight else (1, 0)
                try:
                    packed = answers.parse(texts[:-1], lines)
                except UnreadableError as error:
                    packed = VOID
                    unreadable.setdefault(str(error), []).extend(lines)
            except ValueError as error:
                problems.append(LineError(lines[0], str(error)))
            else:
                answers.content.weighted.add(packed, digits * len(lines), decimals)
        problems += self._judge_unreadable(unreadable, layout, ballots, answers.report)
        if problems:
            raise BallotFileError(*sorted(problems, key=attrgetter("line"))[:MAX_ERRORS])

    def _check_widths(self, layout: Layout, width: int, report: LineReport) -> list[LineError]:
        """Return errors for rows whose cells may have slipped into other columns.

        Several short rows are a habit of the file: CIVS writes them before a write-in is added.
        """
        least = layout.columns[-1].at + 1 if layout.shape == "candidates" else 0
        odd = [row for row in self._rows if len(row.cells) != width]
        short = [row for row in odd if len(row.cells) < least]
        if len(short) > 1:
            report.add("the last cells are missing, and are read as empty", (r.line for r in short))
            short = []
        wrong = f"there should be {width} cells, as in the header on line {self._header.line}"
        return [
            LineError(row.line, f"{excerpt(', '.join(row.cells))}: {wrong}")
            for row in short + [row for row in odd if any(row.cells[width:])][:MAX_ERRORS]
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
            offer = empty_option(layout.columns, ballots, self._cells)
            outcome = "the ballot is void (see --unreadable)" + (f"; {offer}" if offer else "")
            for at, (text, lines) in enumerate(unreadable.items()):
                reason = text if at < MAX_ERRORS else "another cell cannot be read"
                report.add(f"{reason}; {outcome}", lines)
            return []
        errors = [
            LineError(lines[0], text + f" ({len(lines):,} times)" * (len(lines) > 1))
            for text, lines in islice(unreadable.items(), MAX_ERRORS)
        ]
        hint = f"; {advise(layout.columns, ballots, self._cells)}"
        return [LineError(each.line, each.text + hint) for each in errors[:1]] + errors[1:]

    def _may_void(self, unreadable: int) -> bool:
        if self._how.unreadable:
            return self._how.unreadable == "void"
        ballots = len(self._rows)
        return 2 * unreadable < ballots and unreadable <= max(1, ballots // _UNREADABLE_ONE_IN)

    def _add_empty_rows(self, layout: Layout, weighted: WeightedBallots) -> Iterator[str]:
        """Count an empty row between ballots as blank, if nothing else could show a blank one."""
        if layout.weight or any(
            column.cells.total() == len(self._rows) for column in layout.left_out
        ):
            return
        empty = self._table.empty_lines
        last = self._rows[-1].line
        if between := [line for line in empty if self._header.line < line < last]:
            weighted.add(b"", len(between))
            yield f"{name_lines(between)}: the row is empty, and is counted as a blank ballot"
        if after := sum(line > last for line in empty):
            yield f"empty lines at the end ({after}) are not counted, not even as blank"

    def _check_titles(self, layout: Layout) -> Iterator[str]:
        """Warn of lines above the header that may matter to the count."""
        for row in self._titles:
            found = _SEATS.search(" ".join(row.filled))
            if found and (seats := int(found[1] or found[2])) > 1 and not self._options.seats:
                yield f"line {row.line} speaks of {seats} seats, but 1 is filled; add --seats N"
        if not self._titles or layout.shape != "candidates":
            return
        above = self._titles[-1]
        cells = [above.text([column.at]) for column in layout.columns]
        words = [cell for cell in cells if cell and not re.search("[0-9]|:$", cell)]
        is_spread = all(cells) or "" in cells[: cells.index(words[-1]) if words else 0]
        if above.line + 1 == self._header.line and len(words) > 1 and is_spread:
            yield (
                f"line {above.line} also has headings, which are not read; keep one line of names, "
                "and leave out the candidates of another question with --ignore"
            )

    def _check_stated_totals(
        self, layout: Layout, ballots: Sequence[list[str]], weighted: WeightedBallots
    ) -> Iterator[str]:
        """Compare what titles and footers say with the ballots."""
        counts = {len(ballots), sum(weighted.whole.values())}
        totals = [row for row in self._remarks if is_total(row) and stated_count(row) is None]
        for row in self._remarks:
            if (stated := stated_count(row)) is not None and stated not in counts:
                yield (
                    f"line {row.line} says {stated:,}, but there are {len(ballots):,} rows of "
                    "ballots; check that the file is complete"
                )
        if len(totals) != 1 or layout.weight or layout.shape != "candidates":
            return
        for column in layout.columns:
            cell = totals[0].text([column.at])
            found = sum(sum(self._cells[c] or ()) * times for c, times in column.cells.items())
            if re.fullmatch("[0-9]{1,9}", cell) and int(cell) != found:
                yield (
                    f"line {totals[0].line} gives {excerpt(column.title)} a total of {cell}, but "
                    f"the column adds up to {found}; check that the file is complete"
                )
                return

    def _unsubmitted_rows(self, layout: Layout) -> Iterator[str]:
        """Warn of the rows that a survey exports although their voters never sent them."""
        for column in layout.left_out:
            signs = _signs_of_unsubmitted(column)
            if signs and (lines := [r.line for r in self._rows if r.text([column.at]) in signs]):
                yield (
                    f"{name_lines(lines)}: by the column {excerpt(column.title)}, the response was "
                    "never submitted, but it is counted; delete such rows unless they are votes"
                )

    def _repeated_identifiers(
        self, columns: Sequence[Column], ballots: Sequence[list[str]]
    ) -> Iterator[str]:
        for column in columns:
            times = Counter(map(str.casefold, column.cells.elements()))
            if len(times) < times.total():
                lines = [
                    row.line
                    for row, cells in zip(self._rows, ballots, strict=True)
                    if times[cells[column.at].casefold()] > 1
                ]
                yield (
                    f"{name_lines(lines)}: the same {excerpt(column.title)} is on several ballots, "
                    "and all are counted; check that nobody voted twice"
                )


def _meaning_of_zero(header: Row, how: ReadOptions) -> Marks | None:
    """Return what 0 is among ranks. It is the lowest mark if, and only if, the highest is best."""
    keys = set(map(heading_key, header.cells))
    if how.best:
        return (0,) if how.best == "highest" else ()
    if {"voterid", "votetime", "pollid"} <= keys:  # star.vote has only scores
        return (0,)
    return () if {"ballotid", "precinct"} <= keys else None  # BetterVoting fills gaps with 0


def _may_be_option(row: Row) -> bool:
    return any(cell in _ALSO_OPTIONS for cell in row.cells)


def _whole_number(cell: str) -> int | None:
    digits = plain_digits(cell)
    return int(digits) if re.fullmatch("[0-9]{1,15}", digits) else None


def _is_ruler(row: Row) -> bool:
    return len(row.cells) > 1 and all(map(_RULER.fullmatch, row.cells))


def _signs_of_unsubmitted(column: Column) -> set[str]:
    """Return the cells of a column beside the votes which say that a response was never sent."""
    if column.heading in _SUBMITTED and column.cells:
        return {""} | {
            cell
            for cell in column.cells
            if cell in _UNFINISHED or fold(cell) in {"0", "n/a"} or is_ticked(cell) is False
        }
    if column.heading in _STATUS:
        return {cell for cell in column.cells if cell in _UNFINISHED}
    return set()


def _parse_weight(cell: str, decimal_mark: str | None) -> tuple[int, int]:
    """Parse a weight as a spreadsheet writes it. Raises ValueError."""
    text = plain_digits(cell)
    if isinstance(cell, NumberCell):
        decimal_mark = "point"
    if decimal_mark:
        grouping = "," if decimal_mark == "point" else "."
        text = re.sub(rf"(?<=[0-9])(?<!^0)[{grouping}](?=[0-9]{{3}}\b)", "", text)
        if grouping in text:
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


def _ambiguous_weight(weights: Column) -> str:
    """Return a weight such as 1.200 if every point could mark thousands, or else ""."""
    pointed = [cell for cell in weights.cells if "." in cell and type(cell) is str]
    if not pointed or not all(map(_THOUSANDS.fullmatch, pointed)):
        return ""
    if any("," in cell for cell in weights.cells):
        reason = f"the weights have decimal commas, so write {pointed[0]} without its point"
        raise refusal(0, f"{reason}, or add --decimal-mark comma")
    return pointed[0]
