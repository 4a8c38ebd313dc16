"""Reads a poll's paper ballots from a CSV file or a workbook, with a row for each paper.

`sheet_reader` reads the rows. This module adds what only the poll knows: the members of a roll
call, the weights of the marks, and whether an empty row is a blank paper.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from quorate_client import LocalError, NotFound
from quorate_counting.formats.model import WHOLE_FILE, BallotFileError, listing, refusal
from quorate_counting.formats.rank_rules import name_lines
from quorate_counting.formats.readings import ReadAs, Reading
from quorate_office.paper import marking, typed
from quorate_office.paper.poll import Poll
from quorate_office.paper.sheet_columns import SheetOptions, Unheaded, column_title
from quorate_office.paper.sheet_reader import Ballot, SheetBallots, read_ballots
from quorate_proto.signing.encoding import to_json
from quorate_record.offline_votes import MAX_MARKS, Papers

MAX_FILE_BYTES = 16 << 20


class Sheet(NamedTuple):
    """A file's papers, and what the tellers should check."""

    papers: list[Papers]
    warnings: list[str]


def read_papers(  # noqa: PLR0913 - the file, and the tellers' options
    poll: Poll,
    content: bytes,
    file: str,
    *,
    sheet: str = "",
    encoding: str | None = None,
    missing: int = 0,
    unheaded: Unheaded | None = None,
) -> tuple[Sheet, tuple[Reading, ...]]:
    """Return a file's papers, and how its cells were read. Raises LocalError, with the line.

    `missing` is the number of marks that the tellers know to have no paper.
    """
    questions = poll.printed_questions
    withdrawn = {question.id: poll.withdrawn(question.id) for question in questions}
    options = SheetOptions(
        sheet=sheet,
        encoding=encoding,
        unheaded=unheaded,
        withdrawn=withdrawn,
        max_rows=2 * MAX_MARKS,
    )
    try:
        return _as_papers(poll, read_ballots(questions, content, options), missing)
    except BallotFileError as error:
        problem = error.problems[0]
        where = f"{file}, line {problem.line}" if problem.line else file
        raise LocalError(f"{where}: {problem.text}") from None


def _as_papers(poll: Poll, sheet: SheetBallots, missing: int) -> tuple[Sheet, tuple[Reading, ...]]:
    if poll.definition.roll_call != ("member" in sheet.roles):
        problem = "a roll call needs a column `member`, and other papers must have no names"
        raise refusal(sheet.header.line, problem)
    papers = [_papers_of(poll, ballot) for ballot in sheet.ballots]
    uncounted_marks = sum(not mark.counted for mark in poll.marks)
    lacking_papers = uncounted_marks - missing - sum(paper.ballots for paper in papers)
    blank_lines, doubtful_lines = _judge_empty_lines(poll, sheet, lacking_papers)
    papers += [_blank_paper(poll, line) for line in blank_lines]
    papers = [paper for paper in papers if paper.ballots]
    if not papers:
        raise refusal(WHOLE_FILE, "has no papers below its header")

    warnings = [*_empty_row_warnings(blank_lines, doubtful_lines), *sheet.warnings]
    readings = list(sheet.readings)
    if sheet.has_weights and (poll.definition.roll_call or not poll.uses_weights):
        title = column_title(sheet.header, sheet.roles["weight"])
        warnings.append(f"not read: {listing([title])}")
        for index, reading in enumerate(readings):
            if reading.read_as == ReadAs.WEIGHT:
                readings[index] = reading._replace(read_as=ReadAs.IGNORED)
    return Sheet(papers, warnings), tuple(readings)


def _papers_of(poll: Poll, ballot: Ballot) -> Papers:
    """Return a row's paper, or as many equal ones as its column `count` says."""
    vote = to_json(ballot.answers)
    try:
        if poll.definition.roll_call:
            person = marking.find(poll, ballot.member)
            return Papers(vote, ballot.copies, person.weight, person.member)
        return Papers(vote, ballot.copies, typed.read_weight(poll, ballot.weight))
    except (LocalError, NotFound) as error:
        raise refusal(ballot.line, str(error)) from None


def _blank_paper(poll: Poll, line: int) -> Papers:
    answers: list[typed.Given] = []
    for question in poll.definition.questions:
        try:
            answers.append(typed.checked(question, (), poll.withdrawn(question.id)))
        except LocalError as error:
            raise refusal(line, f"{question.id}: {error}") from None
    return _papers_of(poll, Ballot(line, tuple(answers)))


def _judge_empty_lines(
    poll: Poll, sheet: SheetBallots, lacking_papers: int
) -> tuple[list[int], list[int]]:
    """Return the empty rows that are blank papers, and those that may be.

    People also leave rows empty for the look of it. So they are papers only while marks lack one,
    and only if no other cell would have shown a paper.
    """
    if lacking_papers <= 0 or not sheet.ballots:
        return [], []
    empty = set(sheet.empty_lines)
    needs_weight = len({mark.weight for mark in poll.marks}) > 1
    if needs_weight or sheet.is_numbered or "member" in sheet.roles or "count" in sheet.roles:
        return [], sorted(empty)

    between_papers = {line for line in empty if line < sheet.ballots[-1].line}
    if len(empty) == lacking_papers:
        blank = empty
    elif len(between_papers) <= lacking_papers:
        blank = between_papers
    else:
        blank = set()
    return sorted(blank), sorted(empty - blank)


def _empty_row_warnings(blank: Sequence[int], doubtful: Sequence[int]) -> Iterator[str]:
    if blank:
        yield f"{name_lines(blank)}: an empty row is counted as a blank paper"
    if doubtful:
        yield f"{name_lines(doubtful)}: an empty row is not counted; if it is a paper, write blank"
