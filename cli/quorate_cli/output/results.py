"""Election results as text, in 80 columns: the winners first, then every round and tie.

Rounds are shown as returning officers publish them: each candidate's transfer and new total.
Nothing is left out. A long name gets its own line, and a wide matrix is split.
"""

from collections.abc import Iterator, Mapping, Sequence

from rich.cells import cell_len, chop_cells

from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import require_available
from quorate_cli.output.widths import truncate
from quorate_client import Results
from quorate_counting import Question, Result, Round
from quorate_counting.display import visible
from quorate_counting.publishing.charts import best_first, marks, totals_chart
from quorate_counting.publishing.corrections import (
    describe_corrections,
    describe_dispute,
    describe_remarks,
)
from quorate_counting.publishing.desk_facts import Declaration
from quorate_counting.publishing.other_rounds import describe_rounds
from quorate_counting.publishing.parts import Phrasing, label_parts
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.report import describe_several_winners
from quorate_counting.publishing.sentences import CountWording, Translate, counts_label, round_step
from quorate_counting.publishing.turnout import describe_counting, describe_turnout
from quorate_counting.publishing.verdict import brief_verdict, describe_tied_winners

# Widths, in cells of the terminal.
_LINE_WIDTH = 80
_NAME_WIDTH = 40
_NAME_WIDTH_BESIDE_SHARE = 30  # leaves room for a percentage and the votes needed
_FIGURE_WIDTH = 15
_MATRIX_NAME_WIDTH = 24
_MIN_MATRIX_COLUMN = 7
_ROOMY_MATRIX_COLUMN = 14


class CountTable:
    """The count of one question, as lines of text.

    Args:
        question: the question that was counted.
        result: its result.
        names: the choices' names, as they are to be shown.
        decimals: the number of decimal places in votes, where weights had some.
        words: the count's wording with these names. By default it is built from the other
            arguments, and knows nothing of the election around the question.
    """

    def __init__(
        self,
        question: Question,
        result: Result,
        names: Sequence[str],
        decimals: int = 0,
        words: CountWording | None = None,
    ) -> None:
        self._question = question
        self._result = result
        self._names = [visible(name) for name in names]
        self._words = words or CountWording(question, result, self._names, decimals)

    def lines(self) -> Iterator[str]:
        """Yield the whole count: the ballots, each choice's votes or the rounds, and any ties."""
        yield self._ballots_line()
        if self._result.rounds:
            yield from self._rounds_lines()
        elif self._result.order:
            yield from self._order_lines()
        else:
            label = self._words.measured(counts_label(self._question))
            yield from self._totals_lines(self._words, label)
        if by_heads := self._words.by_heads():
            yield from self._totals_lines(by_heads, "votes by heads")
        if self._result.grades:
            # Grades are stored worst first, and shown best first.
            grades = self._question.grades[::-1]
            rows = [row[::-1] for row in self._result.grades]
            title = "votes" if self._question.counting_method.yes_or_no else "grades"
            yield from self._matrix_lines(title, grades, rows)
        if self._result.pairs:
            numbers = [f"{number}" for number in range(1, len(self._names) + 1)]
            yield from self._matrix_lines("preferred to", numbers, self._result.pairs)
        ties = [*map(self._words.tie, self._result.ties), *describe_tied_winners(self._words)]
        if ties:
            yield ""
            yield from ties

    def _ballots_line(self) -> str:
        question = self._question
        words = self._words
        seats = "" if question.counting_method.is_motion else f", {words.seats(question.seats)}"
        return f"{question.method}{seats}: {words.counted_by(words.ballots())}"

    def _totals_lines(self, words: CountWording, label: str) -> Iterator[str]:
        """Yield each choice's total, and its share where a rule depends on that."""
        result = words.result
        chart = totals_chart(words)
        has_shares = bool(result.decision or self._question.counting_method.lists)
        has_majority_per_choice = bool(result.needed_by_choice) and not result.needed
        width = _NAME_WIDTH_BESIDE_SHARE if has_shares else _NAME_WIDTH
        yield ""
        yield from _row("", label, width=width)
        for row in chart.rows:
            share = f"{row.aside:>7}  " if has_shares else ""
            notes = list(row.marks)
            if has_majority_per_choice and row.figure and row.choice is not None:
                needed = self._words.figure(result.needed_by_choice[row.choice])
                notes.insert(0, f"needed {needed}")
            yield from _row(row.name, row.figure, mark=share + ", ".join(notes), width=width)
        if has_shares and chart.key:
            yield f"{chart.key}."

    def _order_lines(self) -> Iterator[str]:
        """Yield the choices by their place, for a method that ranks them without totals."""
        yield ""
        for choice in best_first(self._words):
            place = self._result.place(choice)
            label = f"{place}." if place else ""
            mark = ", ".join(marks(self._words, choice))
            yield from _row(f"{label:>5} {self._names[choice]}", mark=mark)

    def _rounds_lines(self) -> Iterator[str]:
        """Yield every round. The columns' headings are repeated only when they change."""
        previous_round: Round | None = None
        previous_headings = ("", "")
        for number, round_ in enumerate(self._result.rounds, 1):
            subject = truncate(self._names[round_.of], _NAME_WIDTH - 2)
            yield ""
            yield self._words.round(number, round_, subject)
            step = round_step(self._question, round_)
            moved_from = previous_round if step.moves_votes else None
            headings = ("transferred" if moved_from else "", step.heading)
            if headings != previous_headings:
                yield from _row("", *headings)
            yield from self._choice_rows(round_, moved_from)
            yield from self._remainder_rows(round_, moved_from or round_)
            yield from self._quota_rows(round_)
            previous_round = round_
            previous_headings = headings

    def _choice_rows(self, round_: Round, moved_from: Round | None) -> Iterator[str]:
        """Yield each choice's total, and its gain since `moved_from` if votes were transferred."""
        transfers = round_.transfers(moved_from or round_)
        for choice, (votes, transfer) in enumerate(zip(round_.votes, transfers, strict=True)):
            if choice in self._result.withdrawn:
                continue
            mark = self._words.round_mark(round_, choice)
            if choice in round_.elected and choice not in self._result.elected:
                mark = "vacant"
            is_empty = not (votes or transfer or mark)
            if is_empty and moved_from is not None:
                continue
            yield from self._transfer_row(self._names[choice], transfer, votes, mark)

    def _remainder_rows(self, round_: Round, earlier: Round) -> Iterator[str]:
        """Yield the votes that no choice has: those that cannot be transferred, and decimals."""
        if round_.lost:
            label = round_step(self._question, round_).remainder
            yield from self._transfer_row(label, max(0, round_.lost - earlier.lost), round_.lost)
        if round_.cut:
            label = "(decimals cut off)"
            yield from self._transfer_row(label, max(0, round_.cut - earlier.cut), round_.cut)

    def _transfer_row(self, label: str, transfer: int, total: int, mark: str = "") -> Iterator[str]:
        unit = self._result.unit
        transfer_cell = self._words.figure(transfer, unit, "+") if transfer else ""
        return _row(label, transfer_cell, self._words.figure(total, unit), mark=mark)

    def _quota_rows(self, round_: Round) -> Iterator[str]:
        """Yield a round's own quota, and the keep factors of the choices that pass votes on."""
        if round_.quota:
            yield from _row("(quota)", "", self._words.figure(round_.quota, self._result.unit))
        for name, keep in zip(self._names, round_.keep, strict=False):
            if 0 < keep < self._result.unit:
                yield from _row(f"(keep factor of {name})", "", self._words.factor(keep))

    def _matrix_lines(
        self, title: str, headings: Sequence[str], rows: Sequence[Sequence[int]]
    ) -> Iterator[str]:
        """Yield a row for each choice and a column for each heading, in parts that fit a line."""
        headings = [visible(heading) for heading in headings]
        figures = [[self._words.figure(votes) for votes in row] for row in rows]
        widest_cell = max(cell_len(cell) for row in (headings, *figures) for cell in row)
        room = _LINE_WIDTH - _MATRIX_NAME_WIDTH
        preferred_width = min(room // len(headings), _ROOMY_MATRIX_COLUMN)
        width = max(widest_cell + 1, _MIN_MATRIX_COLUMN, preferred_width)
        columns_per_part = max(room // width, 1)
        for start in range(0, len(headings), columns_per_part):
            part = slice(start, start + columns_per_part)
            yield ""
            yield from _labelled(title, _MATRIX_NAME_WIDTH, _align_right(headings[part], width))
            for number, (name, row) in enumerate(zip(self._names, figures, strict=True), 1):
                label = f"{number}. {name}" if self._result.pairs else name
                yield from _labelled(label, _MATRIX_NAME_WIDTH, _align_right(row[part], width))


def _row(name: str, *figures: str, mark: str = "", width: int = _NAME_WIDTH) -> Iterator[str]:
    """Yield a name in a column of `width` cells, then its figures and a mark such as "elected"."""
    cells = _align_right(figures, _FIGURE_WIDTH)
    # Very large figures take room from the name.
    overflow = len(cells) - _FIGURE_WIDTH * len(figures)
    return _labelled(name, width - overflow, f"{cells}  {mark}")


def _align_right(cells: Sequence[str], width: int) -> str:
    """Join cells in columns of `width`, with at least one space before each."""
    line = ""
    for cell in cells:
        padding = max(width - cell_len(cell), 1)
        line += " " * padding + cell
    return line


def _labelled(label: str, width: int, rest: str) -> Iterator[str]:
    """Yield a row; a label that is wider than its column stands on a line of its own."""
    if cell_len(label) >= width:
        yield from chop_cells(label, _LINE_WIDTH)
        label = ""
    padding = " " * (width - cell_len(label))
    line = f"{label}{padding}{rest}".rstrip()
    if line:
        yield line


def result_lines(publication: Publication) -> Iterator[str]:
    """Yield a whole result as lines of text."""
    has_several_questions = len(publication.counted) > 1
    if has_several_questions:
        yield from _overview_lines(publication)
    for number, (question, result) in enumerate(publication.counted, 1):
        if has_several_questions:
            yield ""
            yield from f"{number}. {question.text}".splitlines()
        yield brief_verdict(_wording(publication, question, result))
        if dispute := describe_dispute(publication, question, result):
            yield dispute
        escaped_wording = _wording(publication, question, result, visible)
        yield from CountTable(question, result, question.choices, words=escaped_wording).lines()
    yield from _other_round_lines(publication)
    if remarks := describe_remarks(publication, name=visible):
        yield ""
        yield from remarks
    yield ""
    yield from _election_lines(publication)


def several_office_lines(
    publications: Sequence[Publication],
    set_title: str = "",
    declarations: Sequence[Declaration] = (),
) -> list[str]:
    """Return the lines on people who have won more than one office, after an empty one."""
    parts = label_parts(publications, set_title, str)
    sentences = describe_several_winners(parts, declarations, Phrasing(name=str))
    return ["", *sentences] if sentences else []


def _other_round_lines(publication: Publication) -> Iterator[str]:
    for note in describe_rounds(publication, name=visible):
        yield ""
        yield note.text
        if note.name:
            yield f"{note.label}: {command_line('quorate', 'election', 'result', note.name)}"


def _wording(
    publication: Publication, question: Question, result: Result, name: Translate = str
) -> CountWording:
    return wording(publication, question, result, name=name, neutral=False)


def _overview_lines(publication: Publication) -> Iterator[str]:
    """Yield the title, and one line with the outcome of each question."""
    yield publication.title
    for number, (question, result) in enumerate(publication.counted, 1):
        text = _one_line(question.text)
        if not text.endswith(("?", ".", "!")):
            text += ":"
        outcome = _wording(publication, question, result).outcome()
        yield f"{number:>3}. {text} {outcome}"


def _election_lines(publication: Publication) -> Iterator[str]:
    """Yield the closing lines about the whole election: turnout, corrections and digest."""
    if len(publication.counted) == 1:  # its outcome was the first line, so its text comes here
        question, _ = publication.counted[0]
        if publication.title != _one_line(question.text):
            yield publication.title
        yield from question.text.splitlines()
    if not publication.definition.by_hands:
        yield f"{publication.voted} {'ballot' if publication.voted == 1 else 'ballots'}"
    if publication.electorate and publication.electorate.voters:
        yield from describe_turnout(publication)
    else:
        yield from describe_counting(publication)
    yield from describe_corrections(publication, name=str)
    yield from publication.about_sealed
    if publication.digest:
        yield f"SHA-256 {publication.digest}"
        yield publication.vouched


def _one_line(text: str) -> str:
    return " ".join(text.split())


def counts_of(results: Results) -> list[dict[str, object]]:
    """Return the counts in ballot order. Raises Rejected if there are none yet."""
    require_available(results)
    return [{"choice": tally.choice, "count": tally.count} for tally in results.counts]


def show_counts(counts: Sequence[Mapping[str, object]]) -> None:
    """Print the result of `counts_of` as a table."""
    rows = [(str(tally["choice"]), str(tally["count"])) for tally in counts]
    console.print_table(("choice", "count"), rows, numbers=("count",))
