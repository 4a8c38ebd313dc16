"""The bar charts of a result: one for the totals, and one for each round.

A chart is data: every figure is text, and the bars only repeat it. Lengths are percentages of the
chart's width, so a page can draw them as SVG attributes, without scripts or inline styles.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate, pairwise

from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.rule_wording import of_base
from quorate_counting.publishing.sentences import (
    CountWording,
    capitalized,
    counts_label,
    round_step,
)
from quorate_counting.questions import ABSTAIN, YES
from quorate_counting.result import Round, sort_by_votes
from quorate_counting.rules import MORE_THAN_HALF, Majority


@dataclass(frozen=True, slots=True)
class Segment:
    """A part of a bar. `kind` is its CSS class."""

    kind: str
    start: str
    length: str
    opacity: str = "1"


@dataclass(frozen=True, slots=True)
class Row:
    """One choice in a chart.

    Attributes:
        figure: its votes, place or grade.
        aside: its percentage, or its change since the previous round.
        marks: words such as "elected".
        note: further figures.
        threshold: where the line for the votes needed is; "" for none.
    """

    name: str
    figure: str = ""
    aside: str = ""
    marks: Sequence[str] = ()
    note: str = ""
    is_winner: bool = False
    segments: Sequence[Segment] = ()
    threshold: str = ""


@dataclass(frozen=True, slots=True)
class Chart:
    """A chart. `threshold` says what its line marks, and `key` what its figures mean."""

    title: str
    rows: Sequence[Row]
    threshold: str = ""
    key: str = ""


def totals_chart(words: CountWording) -> Chart:
    """Return the chart that sums up a count, with the best choice first."""
    result = words.result
    if words.question.counting_method.yes_or_no and result.grades:
        chart = _yes_votes_chart(words)
    elif result.pairs:
        chart = _head_to_head_chart(words)
    elif result.grades:
        chart = _grades_chart(words)
    else:
        chart = _counts_chart(words)
    rows = [
        Row(words.names[choice], marks=marks(words, choice))
        if choice in result.withdrawn
        else replace(chart.rows[choice], marks=marks(words, choice), is_winner=_won(words, choice))
        for choice in best_first(words)
    ]
    return replace(chart, rows=rows)


def best_first(words: CountWording) -> list[int]:
    """Return all choices in the order of the result; a motion's in ballot order."""
    result = words.result
    choices = range(len(words.names))
    if words.question.counting_method.is_motion:
        return list(choices)
    order = [choice for level in result.order for choice in level]
    if result.rounds:
        order += result.elected
        # Who stayed longest in the count is ahead.
        order += sorted(choices, key=lambda n: ([-r.votes[n] for r in result.rounds[::-1]], n))
    order += sort_by_votes(result.counts, choices) if result.counts else choices
    return [n for n in dict.fromkeys(order) if n not in result.withdrawn] + list(result.withdrawn)


def marks(words: CountWording, choice: int) -> list[str]:
    """Return the words that say what became of a choice."""
    question = words.question
    result = words.result
    gettext = words.gettext
    won = gettext("adopted") if question.default_option else words.winners_mark()
    dropped = gettext("dropped")
    if question.counting_method.lists:
        won = words.seats(result.elected.count(choice))
        dropped = gettext("below the threshold")
    cases = (
        (won, result.elected if choice in question.candidates else ()),
        (gettext("run-off"), result.runoff),
        (dropped, result.dropped),
        (gettext("withdrawn"), result.withdrawn),
    )
    return [mark for mark, choices in cases if choice in choices]


def round_charts(words: CountWording) -> list[Chart]:
    """Return a chart for each round, all on one scale for each kind of figure."""
    question = words.question
    result = words.result
    scales: dict[str, int] = {}
    for each in result.rounds:
        heading = round_step(question, each).heading
        scales[heading] = max(scales.get(heading, 1), *each.votes, _needed(words, each), each.lost)
    order = best_first(words)
    charts = list[Chart]()
    for number, each in enumerate(result.rounds, 1):
        step = round_step(question, each)
        needed = _needed(words, each)
        before = result.rounds[number - 2] if step.moves_votes else each
        rows = list(_round_rows(words, order, each, before, scales[step.heading]))
        charts.append(Chart(words.round(number, each), rows, _label(words, needed)))
    if charts and question.none_of_the_above and question.counting_method.transfers_surplus:
        key = words.gettext("“{}” stands once for each seat; its row is the sum")
        none = words.names[question.choices.index(question.none_of_the_above)]
        charts[0] = replace(charts[0], key=key.format(none) if question.seats > 1 else "")
    return charts


def _won(words: CountWording, choice: int) -> bool:
    if words.question.counting_method.is_motion:
        return choice == YES and words.result.decision == "adopted"
    return choice in words.result.elected


def _length(amount: int, scale: int) -> str:
    hundredths = amount * 10_000 // max(scale, 1)
    return f"{hundredths // 100}.{hundredths % 100:02}%"


def _segments(scale: int, *parts: tuple[str, int]) -> list[Segment]:
    """Return amounts of some kinds, laid end to end."""
    starts = accumulate((amount for _, amount in parts), initial=0)
    return [
        Segment(kind, _length(start, scale), _length(amount, scale))
        for (kind, amount), start in zip(parts, starts, strict=False)
        if amount
    ]


def _counts_chart(words: CountWording) -> Chart:
    question = words.question
    result = words.result
    gettext = words.gettext
    is_motion = question.counting_method.is_motion
    majority = question.required_majority
    is_scored = question.kind == "scoring"
    base = 0 if is_scored else result.base if majority else result.valid
    rule = majority.threshold if majority else question.threshold
    rule = rule or (MORE_THAN_HALF if question.seats == 1 else None)
    scale = max(*result.counts, result.needed, base or result.valid * question.best * is_scored)
    needed, label = _first_threshold(words)
    of = (majority or Majority()).of
    rows = list[Row]()
    for choice, votes in enumerate(result.counts):
        is_in_base = not (is_motion and choice == ABSTAIN and of.startswith("yes"))
        can_win = choice == YES if is_motion else choice in question.candidates
        rows.append(
            Row(
                words.names[choice],
                words.figure(votes),
                percentage(votes, base * is_in_base, filter(None, [rule]), gettext),
                segments=_segments(scale, ("votes" if can_win else "against", votes)),
                threshold=_length(needed, scale * result.unit) if needed and can_win else "",
            )
        )
    percentages = words.measured(of_base(question, of, gettext("Percentages"), gettext))
    return Chart(
        capitalized(counts_label(question, gettext)),
        rows,
        label,
        gettext("{} ({} in all)").format(percentages, words.figure(base)) if base else "",
    )


def _first_threshold(words: CountWording) -> tuple[int, str]:
    """Return the line for the totals: a majority, a list's threshold or the first quota."""
    result = words.result
    needed = _needed(words, result.rounds[0]) if result.rounds else result.needed
    is_moot = result.decision in {"no-quorum", "undecided"}
    return (0, "") if is_moot else (needed, _label(words, needed))


def _label(words: CountWording, needed: int) -> str:
    is_quota = words.question.counting_method.transfers_surplus
    label = words.gettext("Quota: {}") if is_quota else words.gettext("Needed: {}")
    is_whole = needed % words.result.unit == 0
    amount = (needed // words.result.unit, 1) if is_whole else (needed, words.result.unit)
    return label.format(words.figure(*amount)) if needed else ""


def _yes_votes_chart(words: CountWording) -> Chart:
    question = words.question
    result = words.result
    gettext = words.gettext
    majority = question.majority or Majority()
    invalid = result.void + result.withheld if majority.of == "yes+no+invalid" else 0
    scale = max(result.valid, result.base, *result.needed_by_choice)
    note = gettext("{yes} yes, {no} no, {abstain} abstained; {needed} needed")
    rows = list[Row]()
    for choice, (no, abstain, yes) in enumerate(result.grades):
        needed = result.needed_by_choice[choice]
        figures = {"yes": yes, "no": no, "abstain": abstain, "needed": needed}
        rows.append(
            Row(
                words.names[choice],
                words.figure(yes),
                percentage(yes, result.base or yes + no + invalid, [majority.threshold], gettext),
                note=note.format(**{key: words.figure(n) for key, n in figures.items()}),
                segments=_segments(scale, ("votes", yes), ("against", no)),
                threshold=_length(needed, scale),
            )
        )
    return Chart(
        capitalized(counts_label(question, gettext)),
        rows,
        gettext("Yes votes needed"),
        of_base(question, majority.of, gettext("Percentages"), gettext),
    )


def _places(words: CountWording) -> list[str]:
    """Return each choice's place in words; "" for one that has none."""
    places = map(words.result.place, range(len(words.names)))
    return [words.gettext("Place {}").format(place) if place else "" for place in places]


def _head_to_head_chart(words: CountWording) -> Chart:
    pairs = words.result.pairs
    gettext = words.gettext
    others = len(pairs) - len(words.result.withdrawn) - 1
    rows = list[Row]()
    for choice, place in enumerate(_places(words)):
        wins = sum(pairs[choice][other] > pairs[other][choice] for other in range(len(pairs)))
        figure = gettext("{} of {}").format(wins, others)
        segments = _segments(others, ("votes" if place else "against", wins))
        rows.append(Row(words.names[choice], figure, place, segments=segments))
    return Chart(gettext("Head-to-head wins"), rows)


def _grades_chart(words: CountWording) -> Chart:
    result = words.result
    gettext = words.gettext
    rows = list[Row]()
    for choice, place in enumerate(_places(words)):
        given = result.grades[choice]
        segments = [
            Segment(
                "votes grade",
                _length(start, result.valid),
                _length(end - start, result.valid),
                f"{100 - 85 * step // (len(given) - 1)}%",
            )
            for step, (start, end) in enumerate(pairwise(accumulate(given[::-1], initial=0)))
            if end > start
        ]
        grade = words.grades[result.middle_grade(choice)]
        rows.append(Row(words.names[choice], grade, place, segments=segments, threshold="50%"))
    key = gettext("Each bar runs from the best grade to the worst")
    return Chart(gettext("Middle grades"), rows, gettext("Half of the votes"), key)


def _needed(words: CountWording, each: Round) -> int:
    """Return the votes that win in a round; 0 if no number does."""
    if words.question.counting_method.transfers_surplus:
        return each.quota or words.result.quota
    return sum(each.votes) // 2 + 1 if words.question.kind == "ranking" else 0


def _round_rows(
    words: CountWording, order: Sequence[int], now: Round, before: Round, scale: int
) -> Iterator[Row]:
    gettext = words.gettext
    unit = words.result.unit
    needed = _needed(words, now)

    def row(name: str, votes: int, then: int, kind: str) -> Row:
        moved = ("gained", votes - then) if votes > then else ("lost", then - votes)
        return Row(
            name,
            words.figure(votes, unit),
            words.figure(votes - then, unit, "+") if votes != then else "",
            segments=_segments(scale, (kind, min(votes, then)), moved),
        )

    for choice in order:
        mark = words.round_mark(now, choice)
        keep = now.keep[choice] if now.keep else 0
        if now.votes[choice] or before.votes[choice] or mark:
            factor = gettext("Keep factor {}").format(words.factor(keep))
            yield replace(
                row(words.names[choice], now.votes[choice], before.votes[choice], "votes"),
                marks=[mark] if mark else [],
                note=factor if 0 < keep < unit else "",
                is_winner=choice in now.elected,
                threshold=_length(needed, scale) if needed else "",
            )
    if now.lost:
        remainder = gettext(round_step(words.question, now).remainder)
        yield row(remainder, now.lost, before.lost, "against")
    if now.cut:
        yield replace(row(gettext("(decimals cut off)"), now.cut, before.cut, ""), segments=())
