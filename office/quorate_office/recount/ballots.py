"""Turns the rows of a declared sheet into ballots that can be counted.

1. A row with an undeclared name, or another cell without meaning, stops the count. Only the user's
   --unreadable void makes such a ballot void.
2. A ballot that breaks a rule is treated as in any other file: see `rank_rules` and `load`. The
   rules of an election file, such as the fewest choices, make it void.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from shlex import quote
from typing import cast

from quorate_counting.answer_words import describe_unsure, unsure
from quorate_counting.answers import SPOILT, Answer, check, pack
from quorate_counting.formats.load import build_question, fit_to_question, read_every_way
from quorate_counting.formats.model import (
    MAX_ERRORS,
    VOID,
    WHOLE_FILE,
    BallotFileError,
    BallotSet,
    Candidate,
    FileContent,
    LineError,
    ReadOptions,
    UnheadedColumns,
    Weight,
    excerpt,
    refusal,
)
from quorate_counting.formats.rank_rules import LineReport, Rank, RankRules
from quorate_counting.formats.readings import ReadAs
from quorate_counting.formats.sheet import find_ambiguous_weight, parse_sheet_weight
from quorate_counting.formats.sheet_cells import NO_OPINION
from quorate_counting.formats.table import fold
from quorate_counting.formats.unheaded import UnheadedColumnError
from quorate_counting.formats.vote_limits import pack_votes
from quorate_counting.questions import Question
from quorate_counting.written_names import split_answer
from quorate_office.paper.sheet_reader import SheetBallots
from quorate_office.paper.typed import Given
from quorate_office.recount.declaration import Declaration
from quorate_office.recount.sheet import read_declared_sheet, unknown_words

_PAPER_ADVICE = "; for totals, use --total"
"""The reader's hint at an option that only `quorate paper enter` has."""
_UNREADABLE_ADVICE = (
    "declare any candidate who is missing, correct the row or delete it if it is no ballot, or add "
    "--unreadable void"
)


def read_declared(
    data: bytes,
    declaration: Declaration,
    encoding: str | None = None,
    how: ReadOptions | None = None,
) -> BallotSet:
    """Return a sheet's ballots for a declared question. Raises BallotFileError."""
    given_options = how or ReadOptions()

    def read_once(options: ReadOptions) -> BallotSet:
        if options.unheaded != given_options.unheaded:  # the other reading, for comparison
            return _read(
                data, _with_strangers(data, declaration, encoding, options), encoding, options
            )
        try:
            return _read(data, declaration, encoding, options)
        except UnheadedColumnError as error:
            ballots = _read(data, declaration, encoding, replace(options, unheaded="ignore"))
            return replace(ballots, unheaded=UnheadedColumns(error.line, error.places))

    return read_every_way(read_once, given_options)


def _with_strangers(
    data: bytes, declaration: Declaration, encoding: str | None, options: ReadOptions
) -> Declaration:
    """Return the question with the unknown words of doubtful columns as further candidates."""
    question = declaration.question
    sheet = read_declared_sheet(data, declaration, encoding, replace(options, unheaded="ignore"))
    words = {fold(word) for column in sheet.doubtful for word in unknown_words(column)}
    return replace(
        declaration, question=replace(question, choices=(*question.choices, *sorted(words)))
    )


def _read(
    data: bytes, declaration: Declaration, encoding: str | None, options: ReadOptions
) -> BallotSet:
    read_question, sheet, notes, doubtful = read_declared_sheet(
        data, declaration, encoding, options
    )
    if not sheet.ballots:
        raise refusal(sheet.header.line, "this was read as the header, but no ballot follows")
    question = declaration.question
    content = FileContent(
        tuple(map(Candidate, question.choices)),
        read_question.kind,
        notes=notes,
        warnings=sheet.warnings,
        readings=sheet.readings,
    )
    if doubtful:
        places = tuple(column.index for column in doubtful)
        content.unheaded = UnheadedColumns(sheet.header.line, places)
    _check_no_opinion(sheet, question, options)
    _BallotCollector(declaration, read_question, options, content).add_all(sheet)
    if declaration.options is None:
        content.title = question.text
    else:
        question = build_question(content, declaration.options)
        if question.counting_method.is_motion and unsure(question):
            content.warnings.append(f"{describe_unsure(question)}; check the order of --candidate")
    return fit_to_question(content, question, options)


def _check_no_opinion(sheet: SheetBallots, question: Question, options: ReadOptions) -> None:
    """Raise BallotFileError if "No opinion" could keep a candidate out of comparisons."""
    is_settled = options.no_opinion or question.no_opinion
    if is_settled or "no_opinion" not in question.counting_method.options:
        return
    for reading in sheet.readings:
        if reading.read_as is ReadAs.BLANK and reading.value in NO_OPINION:
            raise refusal(
                WHOLE_FILE,
                f"if {excerpt(reading.value)} and empty cells keep a candidate out of that "
                "ballot's comparisons, add --no-opinion; if they are the last rank, name the text "
                "with --empty",
            )


class _BallotCollector:
    """Adds a sheet's ballots to `content`. `question` is the one that they were read for."""

    def __init__(
        self,
        declaration: Declaration,
        question: Question,
        options: ReadOptions,
        content: FileContent,
    ) -> None:
        self._declaration = declaration
        self._question = question
        self._options = options
        self._content = content
        self._report = LineReport()
        equal_ranks = declaration.question.counting_method.equal_ranks
        self._rank_rules = RankRules(options, equal_ranks=equal_ranks)
        self._broken_rules = Counter[str]()
        self._is_advice_given = False

    def add_all(self, sheet: SheetBallots) -> None:
        """Add the ballots, notes and warnings. Raises BallotFileError."""
        has_weights = self._uses_weights(sheet)
        lines_by_ballot = dict[tuple[tuple[Given, ...], str, str, int], list[int]]()
        for ballot in sheet.ballots:
            key = (ballot.answers, ballot.problem, ballot.weight, ballot.copies)
            lines_by_ballot.setdefault(key, []).append(ballot.line)

        errors = list[LineError]()
        for (answers, problem, weight_cell, copies), lines in lines_by_ballot.items():
            try:
                weight = Weight(1)
                if has_weights:
                    weight = parse_sheet_weight(weight_cell, self._options.decimal_mark)
                packed = self._void(problem, lines) if problem else self._pack(answers[0], lines)
            except ValueError as error:
                errors.append(LineError(lines[0], str(error)))
                continue
            if copies:
                votes = weight.digits * copies * len(lines)
                self._content.weighted.add(packed, votes, weight.decimals)
                self._content.lines_by_answer.setdefault(packed, []).extend(lines)
        if errors:
            raise BallotFileError(*errors[:MAX_ERRORS])

        self._check_most_are_valid(len(sheet.ballots))
        if has_weights and not self._options.decimal_mark:
            weights = {ballot.weight for ballot in sheet.ballots}
            self._content.ambiguous_weight = find_ambiguous_weight(sorted(weights))
        self._add_empty_rows(sheet)
        self._rank_rules.report_to(self._content)
        self._content.warnings += self._report.messages()

    def _uses_weights(self, sheet: SheetBallots) -> bool:
        """Return whether the rows count with their weights. Raises BallotFileError."""
        declaration = self._declaration
        if not sheet.has_weights:
            if declaration.is_weighted:
                reason = "the election counts with weights; name their column with --weight COLUMN"
                raise refusal(sheet.header.line, reason)
            return False
        title = sheet.header.text([sheet.roles["weight"]]) or self._options.weight
        is_by_heads = declaration.is_from_election and not declaration.is_weighted
        if is_by_heads and not self._options.weight:
            raise refusal(
                sheet.header.line,
                f"the election gives each voter one vote; add --ignore {quote(title)}, or "
                f"--weight {quote(title)} if that column has each row's number of ballots",
            )
        self._content.notes.append(f"the column {excerpt(title)} has the weights")
        return True

    def _void(self, problem: str, lines: Sequence[int]) -> bytes:
        """Return VOID for unreadable rows, if the user wants that. Raises ValueError."""
        problem = problem.removesuffix(_PAPER_ADVICE)
        if self._options.unreadable != "void":
            times = f" ({len(lines):,} times)" if len(lines) > 1 else ""
            advice = "" if self._is_advice_given else f"; {_UNREADABLE_ADVICE}"
            self._is_advice_given = True
            raise ValueError(f"{problem}{times}{advice}")
        self._report.add(f"{problem}; the ballot is void (see --unreadable)", lines)
        return VOID

    def _pack(self, marks: Given, lines: Sequence[int]) -> bytes:
        """Return the packed answer that a row's marks make, or VOID."""
        question = self._question
        if marks == SPOILT:
            self._report.add("the ballot is marked as spoilt, and is void", lines)
            return VOID
        answer: Answer = marks
        if question.kind == "ranking":
            ranks = self._rank_rules.apply(cast("Sequence[Rank]", marks), lines)
            if ranks is None:
                return VOID
            answer = tuple(ranks)
        elif question.kind == "choosing":
            chosen, names = split_answer(marks)
            if len(set(chosen)) < len(chosen):
                self._report.add("a candidate is named twice, and gets one vote", lines)
            entries: tuple[int | str, ...] = (*sorted(set(chosen)), *names)
            answer = entries

        if self._declaration.is_from_election:
            if problem := check(question, answer):
                self._broken_rules[problem] += len(lines)
                self._report.add(f"the ballot breaks a rule, and is void: {problem}", lines)
                return VOID
        elif question.counting_method.cumulative:
            return pack_votes(question, cast("Sequence[int]", answer))
        return pack(question, answer)

    def _check_most_are_valid(self, row_count: int) -> None:
        """Raise BallotFileError if so many ballots break a rule that the question must be wrong."""
        if 2 * self._broken_rules.total() > row_count and not self._options.overvote:
            [(problem, _)] = self._broken_rules.most_common(1)
            raise refusal(
                WHOLE_FILE,
                f"most ballots break a rule of the election ({problem}); check the election "
                "file, or add --overvote void if those ballots are really invalid",
            )

    def _add_empty_rows(self, sheet: SheetBallots) -> None:
        """Count the empty rows between ballots as blank, unless every ballot has a side cell."""
        if sheet.is_numbered or sheet.roles.keys() & {"weight", "count", "member"}:
            return
        last_line = sheet.ballots[-1].line
        between = [line for line in sheet.empty_lines if line < last_line]
        if between:
            self._content.weighted.add(self._pack((), between), len(between))
            self._report.add("the row is empty, and is counted as a blank ballot", between)
        if after := len(sheet.empty_lines) - len(between):
            self._content.warnings.append(
                f"empty lines at the end ({after}) are not counted, not even as blank"
            )
