"""Election results as text, in 80 columns: the winners first, then every round and tie.

Rounds are shown as returning officers publish them: each candidate's transfer and new total.
Nothing is left out. A long name gets its own line, and a wide matrix is split.
"""

from collections.abc import Iterator, Mapping, Sequence

from rich.cells import cell_len, chop_cells, set_cell_size

from quorate_cli.output import console
from quorate_cli.output.outcomes import require_outcome
from quorate_client import GetResultsOutcome, Results
from quorate_counting import Question, Result, Round
from quorate_counting.display import visible
from quorate_counting.publishing.charts import best_first, marks, totals_chart
from quorate_counting.publishing.corrections import describe_corrections, describe_dispute
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import wording
from quorate_counting.publishing.sentences import CountWording, Translate, counts_label, round_step
from quorate_counting.publishing.turnout import describe_counting, describe_turnout
from quorate_counting.publishing.verdict import brief_verdict

_WIDTH = 80
_NAME = 40
_RULED_NAME = 30  # leaves room for a percentage and the votes needed
_SHORT_NAME = 24
_FIGURE = 15
_COLUMN = 7  # the narrowest


class CountTable:
    """A count in lines.

    `names`: the choices as they are to be shown. `decimals`: how many of the digits of votes are
    decimals, where weights had some. `words`: the count's wording with these names, if it has more
    to say than question and result do.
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
        """Yield everything: ballots, what each choice has, rounds, and ties."""
        yield self._ballots()
        if self._result.rounds:
            yield from self._rounds()
        elif self._result.order:
            yield from self._order()
        else:
            yield from self._counts(self._words, self._words.measured(counts_label(self._question)))
        if by_heads := self._words.by_heads():
            yield from self._counts(by_heads, "votes by heads")
        if self._result.grades:
            columns = [row[::-1] for row in self._result.grades]
            title = "votes" if self._question.counting_method.yes_or_no else "grades"
            yield from self._matrix(title, self._question.grades[::-1], columns)
        if self._result.pairs:
            numbers = [f"{number}" for number in range(1, len(self._names) + 1)]
            yield from self._matrix("preferred to", numbers, self._result.pairs)
        if self._result.ties:
            yield ""
            yield from map(self._words.tie, self._result.ties)

    def _ballots(self) -> str:
        question = self._question
        words = self._words
        seats = "" if question.counting_method.is_motion else f", {words.seats(question.seats)}"
        return f"{question.method}{seats}: {words.counted_by(words.ballots())}"

    def _counts(self, words: CountWording, label: str) -> Iterator[str]:
        """Yield each choice's total, and its share where a rule depends on that."""
        result = words.result
        chart = totals_chart(words)
        has_shares = bool(result.decision or self._question.counting_method.lists)
        yield ""
        width = _RULED_NAME if has_shares else _NAME
        yield from _row("", label, width=width)
        for choice, row in zip(best_first(self._words), chart.rows, strict=True):
            share = f"{row.aside:>7}  " if has_shares else ""
            notes = [*row.marks]
            if result.needed_by_choice and not result.needed and row.figure:
                notes.insert(0, f"needed {self._words.figure(result.needed_by_choice[choice])}")
            yield from _row(row.name, row.figure, mark=share + ", ".join(notes), width=width)
        if has_shares and chart.key:
            yield f"{chart.key}."

    def _order(self) -> Iterator[str]:
        yield ""
        for choice in best_first(self._words):
            place = f"{place}." if (place := self._result.place(choice)) else ""
            mark = ", ".join(marks(self._words, choice))
            yield from _row(f"{place:>5} {self._names[choice]}", mark=mark)

    def _rounds(self) -> Iterator[str]:
        before: Round | None = None
        heads = ("", "")
        for number, each in enumerate(self._result.rounds, 1):
            yield ""
            yield self._words.round(number, each, truncate(self._names[each.of], _NAME - 2))
            step = round_step(self._question, each)
            moved_from = before if step.moves_votes else None
            if heads != (heads := ("transferred" if moved_from else "", step.heading)):
                yield from _row("", *heads)
            yield from self._round(each, moved_from)
            yield from self._quota(each)
            before = each

    def _round(self, now: Round, before: Round | None) -> Iterator[str]:
        """Yield what each choice has, and what it got since `before`, if votes were moved."""
        unit = self._result.unit
        then = before or now
        for choice, (votes, got) in enumerate(zip(now.votes, now.transfers(then), strict=True)):
            mark = self._words.round_mark(now, choice)
            mark = (
                "vacant" if choice in now.elected and choice not in self._result.elected else mark
            )
            if (votes or got or mark or before is None) and choice not in self._result.withdrawn:
                moved = self._words.figure(got, unit, "+") if got else ""
                yield from _row(
                    self._names[choice], moved, self._words.figure(votes, unit), mark=mark
                )
        left = round_step(self._question, now).remainder
        rest = ((left, now.lost, then.lost), ("(decimals cut off)", now.cut, then.cut))
        for name, amount, earlier in rest:
            if amount:
                moved = self._words.figure(amount - earlier, unit, "+") if amount > earlier else ""
                yield from _row(name, moved, self._words.figure(amount, unit))

    def _quota(self, each: Round) -> Iterator[str]:
        """Yield a round's own quota, and the keep factors of those who pass votes on."""
        if each.quota:
            yield from _row("(quota)", "", self._words.figure(each.quota, self._result.unit))
        for name, keep in zip(self._names, each.keep, strict=False):
            if 0 < keep < self._result.unit:
                yield from _row(f"(keep factor of {name})", "", self._words.factor(keep))

    def _matrix(
        self, title: str, heads: Sequence[str], rows: Sequence[Sequence[int]]
    ) -> Iterator[str]:
        """Yield a column for each head, in as many parts as the width requires."""
        heads = [visible(head) for head in heads]
        figures = [[self._words.figure(votes) for votes in row] for row in rows]
        needed = 1 + max(cell_len(cell) for row in (heads, *figures) for cell in row)
        room = _WIDTH - _SHORT_NAME
        width = max(needed, _COLUMN, min(room // len(heads), 2 * _COLUMN))
        most = max(room // width, 1)
        for start in range(0, len(heads), most):
            yield ""
            yield from _labelled(title, _SHORT_NAME, _columns(heads[start : start + most], width))
            for number, (name, row) in enumerate(zip(self._names, figures, strict=True), 1):
                label = f"{number}. {name}" if self._result.pairs else name
                yield from _labelled(label, _SHORT_NAME, _columns(row[start : start + most], width))


def _row(name: str, *figures: str, mark: str = "", width: int = _NAME) -> Iterator[str]:
    cells = _columns(figures, _FIGURE)
    overflow = len(cells) - _FIGURE * len(figures)  # very large figures take room from the name
    return _labelled(name, width - overflow, f"{cells}  {mark}")


def _columns(cells: Sequence[str], width: int) -> str:
    return "".join(" " * max(width - cell_len(cell), 1) + cell for cell in cells)


def _labelled(label: str, width: int, rest: str) -> Iterator[str]:
    """Yield a row; a label that is wider than its column stands on a line of its own."""
    if cell_len(label) >= width:
        yield from chop_cells(label, _WIDTH)
        label = ""
    if line := f"{label}{' ' * (width - cell_len(label))}{rest}".rstrip():
        yield line


def truncate(text: str, width: int) -> str:
    """Return a text that is not wider than `width` cells."""
    return text if cell_len(text) <= width else f"{set_cell_size(text, width - 3).rstrip()}..."


def fit_width(text: str, width: int) -> str:
    """Truncate or pad a text to `width` cells, ending with a space."""
    return set_cell_size(truncate(text, width - 1), width)


def result_lines(publication: Publication) -> Iterator[str]:
    """Yield a whole result as lines of text."""
    counted = publication.counted

    def words(question: Question, result: Result, name: Translate = str) -> CountWording:
        return wording(publication, question, result, name=name, neutral=False)

    if len(counted) > 1:
        yield publication.title
        for number, (question, result) in enumerate(counted, 1):
            asked = _one_line(question.text)
            summary = words(question, result).outcome()
            yield f"{number:>3}. {asked}{'' if asked.endswith(('?', '.', '!')) else ':'} {summary}"
    for number, (question, result) in enumerate(counted, 1):
        if len(counted) > 1:
            yield ""
            yield from f"{number}. {question.text}".splitlines()
        yield brief_verdict(words(question, result))
        if dispute := describe_dispute(publication, question, result):
            yield dispute
        shown = words(question, result, visible)
        yield from CountTable(question, result, question.choices, words=shown).lines()
    yield ""
    yield from _election_lines(publication)


def _election_lines(publication: Publication) -> Iterator[str]:
    counted = publication.counted
    if len(counted) == 1:  # the outcome came first; what was asked comes here
        if publication.title != _one_line(counted[0][0].text):
            yield publication.title
        yield from counted[0][0].text.splitlines()
    if not publication.definition.by_hands:
        yield f"{publication.voted} {'ballot' if publication.voted == 1 else 'ballots'}"
    has_electorate = publication.electorate and publication.electorate.voters
    yield from (describe_turnout if has_electorate else describe_counting)(publication)
    yield from describe_corrections(publication, name=str)
    yield from publication.about_sealed
    if publication.digest:
        yield f"SHA-256 {publication.digest}"
        yield publication.vouched


def _one_line(text: str) -> str:
    return " ".join(text.split())


def require_available(results: Results) -> None:
    """Raise Rejected if there is no result yet."""
    reason = results.annulled_because or results.waits_for
    require_outcome(results.outcome, GetResultsOutcome.AVAILABLE, reason=reason)


def counts_of(results: Results) -> list[dict[str, object]]:
    """Return the counts, in ballot order; Rejected if there are none yet."""
    require_available(results)
    return [{"choice": tally.choice, "count": tally.count} for tally in results.counts]


def show_counts(counts: Sequence[Mapping[str, object]]) -> None:
    """Print them as a table."""
    rows = [(str(tally["choice"]), str(tally["count"])) for tally in counts]
    console.print_table(("choice", "count"), rows, numbers=("count",))
