"""The bar charts of a result: one for the totals, and one for each round.

A chart is data: every figure is text, and the bars only repeat it. Lengths are percentages of the
chart's width, so a page can draw them as SVG attributes, without scripts or inline styles.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.rule_wording import describe_with_base
from quorate_counting.publishing.sentences import (
    CountWording,
    capitalized,
    counts_label,
    round_step,
)
from quorate_counting.questions import ABSTAIN, YES, Question
from quorate_counting.result import Result, Round, sort_by_votes
from quorate_counting.rules import MORE_THAN_HALF, Majority, Threshold

_GRADE_FADE_PERCENT = 85
"""The bar of the best grade is opaque, and that of the worst is so much lighter."""
_MAX_TRACK_TO_LEADER = 3
"""If all votes are more than so many times the leader's, the leader's bar gets the whole width."""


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
        figure: its votes, its head-to-head wins or its middle grade.
        aside: its percentage, its place, or its change since the previous round.
        marks: words such as "elected".
        note: further figures.
        segments: the parts of its bar, end to end.
        threshold: where the line for the votes needed is; "" for none.
        choice: its number on the ballot; None for a row such as the exhausted votes.
        round_index: the round from which its figure is, if any.
        photo: the hash of the choice's photo on the ballot, if any.
    """

    name: str
    figure: str = ""
    aside: str = ""
    marks: Sequence[str] = ()
    note: str = ""
    is_winner: bool = False
    segments: Sequence[Segment] = ()
    threshold: str = ""
    choice: int | None = None
    round_index: int | None = None
    photo: str = ""


@dataclass(frozen=True, slots=True)
class Chart:
    """A chart.

    Attributes:
        threshold: what its line marks.
        key: what its figures mean.
        legend: a sample of each kind of segment, with its meaning.
        source: which figures of the result it shows: "counts", "heads", "wins", "grades",
            "transfers" or "round". A voter's browser checks the chart against them.
        is_stacked: the segments of all rows share one bar.
        has_track: the full width stands for something, such as all votes, and is drawn.
        is_plain: the figures are votes, one for each voter, of the usual base. They need no title.
    """

    title: str
    rows: Sequence[Row]
    threshold: str = ""
    key: str = ""
    legend: Sequence[tuple[Segment, str]] = ()
    source: str = "counts"
    is_stacked: bool = False
    has_track: bool = True
    is_plain: bool = False


def totals_chart(words: CountWording) -> Chart:
    """Return the chart that sums up a count, with the best choice first."""
    result = words.result
    if words.question.counting_method.yes_or_no and result.grades:
        chart = _build_yes_votes_chart(words)
    elif result.pairs:
        chart = _build_head_to_head_chart(words)
    elif result.grades:
        chart = _build_grades_chart(words)
    else:
        chart = _build_counts_chart(words)

    # The chart has its rows in ballot order. Sort them, and mark what became of each choice.
    rows = list[Row]()
    for choice in best_first(words):
        if choice in result.withdrawn:
            row = Row(words.names[choice])
        else:
            row = replace(chart.rows[choice], is_winner=_has_won(words, choice))
        rows.append(replace(row, marks=marks(words, choice), choice=choice))
    other_rows = chart.rows[len(words.names) :]
    return replace(chart, rows=[*rows, *other_rows])


def best_first(words: CountWording) -> list[int]:
    """Return all choices in the order of the result; a motion's in ballot order."""
    result = words.result
    choices = range(len(words.names))
    if words.question.counting_method.is_motion:
        return list(choices)

    # Several orders are joined, the most telling first: the method's own, that of the rounds, and
    # that of the totals. A choice takes the place of its first occurrence.
    order = [choice for level in result.order for choice in level]
    if result.rounds:
        order += result.elected
        order += sorted(choices, key=lambda choice: (_staying_power(result, choice), choice))
    order += sort_by_votes(result.counts, choices) if result.counts else choices
    standing = [choice for choice in dict.fromkeys(order) if choice not in result.withdrawn]
    return standing + list(result.withdrawn)


def _staying_power(result: Result, choice: int) -> list[int]:
    """Return a sort key that puts first the choices that stayed longest in the count.

    It compares the votes of the last round, then those of the round before, and so on.
    """
    return [-count_round.votes[choice] for count_round in reversed(result.rounds)]


def marks(words: CountWording, choice: int) -> list[str]:
    """Return the words that say what became of a choice."""
    question = words.question
    result = words.result
    gettext = words.gettext
    is_list = question.counting_method.lists

    choice_marks = list[str]()
    if choice in result.elected and choice in question.candidates:
        if is_list:
            choice_marks.append(words.seats(result.elected.count(choice)))
        elif question.default_option:
            choice_marks.append(gettext("adopted"))
        else:
            choice_marks.append(words.winners_mark())
    if choice in result.runoff:
        choice_marks.append(gettext("run-off"))
    if choice in result.dropped:
        choice_marks.append(gettext("below the threshold") if is_list else gettext("dropped"))
    if choice in result.withdrawn:
        choice_marks.append(gettext("withdrawn"))
    return choice_marks


def round_charts(words: CountWording) -> list[Chart]:
    """Return a chart for each round, all on one scale for each kind of figure."""
    question = words.question
    result = words.result
    scales: dict[str, int] = {}  # the largest figure under each heading
    for count_round in result.rounds:
        heading = round_step(question, count_round).heading
        largest = max(*count_round.votes, votes_needed_in(words, count_round), count_round.lost)
        scales[heading] = max(scales.get(heading, 1), largest)

    order = best_first(words)
    charts = list[Chart]()
    for index, count_round in enumerate(result.rounds):
        step = round_step(question, count_round)
        # A round that moves no votes is compared with itself, so that it shows no changes.
        previous_round = result.rounds[index - 1] if step.moves_votes else count_round
        rows = _build_round_rows(words, order, count_round, previous_round, scales[step.heading])
        chart = Chart(
            title=words.round(index + 1, count_round),
            rows=[replace(row, round_index=index) for row in rows],
            threshold=_label_needed(words, votes_needed_in(words, count_round)),
            source="round",
            has_track=False,
        )
        charts.append(chart)

    has_copies = question.counting_method.transfers_surplus and question.seats > 1
    if charts and question.none_of_the_above and has_copies:
        key = words.gettext("“{}” stands once for each seat; its row is the sum")
        none_name = words.names[question.choices.index(question.none_of_the_above)]
        charts[0] = replace(charts[0], key=key.format(none_name))
    return charts


def _has_won(words: CountWording, choice: int) -> bool:
    if words.question.counting_method.is_motion:
        return choice == YES and words.result.decision == "adopted"
    return choice in words.result.elected


def format_length(amount: int, scale: int) -> str:
    """Return an amount as a percentage of the chart's width, which stands for `scale`."""
    hundredths = amount * 10_000 // max(scale, 1)
    return f"{hundredths // 100}.{hundredths % 100:02}%"


def build_segments(scale: int, *parts: tuple[str, int]) -> list[Segment]:
    """Return the segments of a bar, end to end. Each part is a segment's kind and its amount."""
    segments = list[Segment]()
    start = 0
    for kind, amount in parts:
        if amount:
            length = format_length(amount, scale)
            segments.append(Segment(kind, format_length(start, scale), length))
        start += amount
    return segments


def _build_counts_chart(words: CountWording) -> Chart:
    """Return the chart of `Result.counts`, in ballot order."""
    question = words.question
    result = words.result
    gettext = words.gettext
    is_motion = question.counting_method.is_motion
    majority = question.required_majority
    base_name = (majority or Majority()).of

    # `base` is what the percentages are of. It is 0 for points, which get no percentages.
    if question.counting_method.cumulative:
        base = sum(result.counts)
        full_bar = base
    elif question.kind == "scoring":
        base = 0
        full_bar = result.valid * question.best
    else:
        base = result.base if majority else result.valid
        full_bar = base
    needed, threshold_label = _find_first_threshold(words)
    unreviewed_votes = result.write_ins.votes if result.write_ins and result.unreviewed else 0
    longest = max(*result.counts, result.needed, unreviewed_votes)
    has_track = is_motion or bool(needed) or full_bar <= longest * _MAX_TRACK_TO_LEADER
    scale = max(longest, full_bar) if has_track else longest

    rows = list[Row]()
    for choice, votes in enumerate(result.counts):
        # A majority of yes and no votes ignores abstentions, so they get no percentage.
        is_outside_base = is_motion and choice == ABSTAIN and base_name.startswith("yes")
        share = ""
        if not is_outside_base:
            share = percentage(votes, base, _list_deciding_thresholds(question), gettext)
        can_win = choice == YES if is_motion else choice in question.candidates
        rows.append(
            Row(
                name=words.names[choice],
                figure=words.figure(votes),
                aside=share,
                segments=build_segments(scale, ("votes" if can_win else "against", votes)),
                threshold=format_length(needed, scale * result.unit) if needed and can_win else "",
            )
        )
    if unreviewed_votes:  # they may be for several people, so they get no percentage
        segments = build_segments(scale, ("against", unreviewed_votes))
        name = gettext("Write-ins (not reviewed)")
        rows.append(Row(name, words.figure(unreviewed_votes), segments=segments))

    key = ""
    if base:
        percentages = describe_with_base(question, base_name, gettext("Percentages"), gettext)
        if question.counting_method.cumulative:
            percentages = gettext("Percentages of the votes given")
        key = gettext("{} ({} in all)").format(words.measured(percentages), words.figure(base))
    return Chart(
        title=capitalized(counts_label(question, gettext)),
        rows=rows,
        threshold=threshold_label,
        key=key,
        has_track=has_track,
        is_plain=question.kind == "choosing" and base_name == "yes+no" and not words.weighted,
    )


def _list_deciding_thresholds(question: Question) -> list[Threshold]:
    """Return the threshold that decides the question, if any, for `percentage` to round safely."""
    if question.required_majority:
        return [question.required_majority.threshold]
    if question.threshold:
        return [question.threshold]
    return [MORE_THAN_HALF] if question.seats == 1 else []


def _find_first_threshold(words: CountWording) -> tuple[int, str]:
    """Return where the totals chart has its line, and the line's label; (0, "") for no line.

    The line is at the majority, the lists' threshold or the first round's quota, in `Result.unit`.
    """
    result = words.result
    if result.decision in {"no-quorum", "undecided"}:
        return 0, ""
    needed = votes_needed_in(words, result.rounds[0]) if result.rounds else result.needed
    return needed, _label_needed(words, needed)


def label_threshold(words: CountWording, figure: str) -> str:
    """Return the label of the line at the votes that win."""
    is_quota = words.question.counting_method.transfers_surplus
    label = words.gettext("Quota: {}") if is_quota else words.gettext("Needed: {}")
    return label.format(figure)


def _label_needed(words: CountWording, needed: int) -> str:
    """Return the label of the line at `needed` units; "" if that is 0."""
    if not needed:
        return ""
    unit = words.result.unit
    if needed % unit == 0:  # whole votes need no decimals
        return label_threshold(words, words.figure(needed // unit))
    return label_threshold(words, words.figure(needed, unit))


def _build_yes_votes_chart(words: CountWording) -> Chart:
    """Return the chart of each candidate's yes and no votes, in ballot order."""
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
        # `result.base` is 0 if the base differs by candidate.
        base = result.base or (yes + no + invalid)
        rows.append(
            Row(
                name=words.names[choice],
                figure=words.figure(yes),
                aside=percentage(yes, base, [majority.threshold], gettext),
                note=note.format(
                    yes=words.figure(yes),
                    no=words.figure(no),
                    abstain=words.figure(abstain),
                    needed=words.figure(needed),
                ),
                segments=build_segments(scale, ("votes", yes), ("no", no)),
                threshold=format_length(needed, scale),
            )
        )
    return Chart(
        title=capitalized(counts_label(question, gettext)),
        rows=rows,
        threshold=gettext("Yes votes needed"),
        key=describe_with_base(question, majority.of, gettext("Percentages"), gettext),
        legend=[
            (Segment("votes", "0", "100%"), gettext("Yes")),
            (Segment("no", "0", "100%"), gettext("No")),
        ],
    )


def _describe_places(words: CountWording) -> list[str]:
    """Return each choice's place in words; "" for one that has none."""
    places = map(words.result.place, range(len(words.names)))
    return [words.gettext("Place {}").format(place) if place else "" for place in places]


def _build_head_to_head_chart(words: CountWording) -> Chart:
    """Return the chart of how many pairwise comparisons each choice wins, in ballot order."""
    pairs = words.result.pairs
    gettext = words.gettext
    rival_count = len(pairs) - len(words.result.withdrawn) - 1
    rows = list[Row]()
    for choice, place in enumerate(_describe_places(words)):
        beaten = [
            rival for rival in range(len(pairs)) if pairs[choice][rival] > pairs[rival][choice]
        ]
        figure = gettext("{} of {}").format(len(beaten), rival_count)
        # A block for each win, so that the bar does not look like a number of votes.
        block = ("votes" if place else "against", 1)
        segments = build_segments(rival_count, *[block] * len(beaten))
        rows.append(Row(words.names[choice], figure, place, segments=segments))
    return Chart(gettext("Head-to-head wins"), rows, source="wins")


def _build_grades_chart(words: CountWording) -> Chart:
    """Return the chart of each choice's grades, in ballot order."""
    result = words.result
    gettext = words.gettext
    rows = list[Row]()
    for choice, place in enumerate(_describe_places(words)):
        segments = _build_grade_segments(result.grades[choice], result.valid)
        grade = words.grades[result.middle_grade(choice)]
        rows.append(Row(words.names[choice], grade, place, segments=segments, threshold="50%"))
    key = gettext("Each bar runs from the best grade to the worst")
    samples = _build_grade_segments([1] * len(words.grades), len(words.grades))
    return Chart(
        title=gettext("Middle grades"),
        rows=rows,
        threshold=gettext("Half of the votes"),
        key=key,
        legend=list(zip(samples, reversed(words.grades), strict=True)),
        source="grades",
    )


def _build_grade_segments(votes_by_grade: Sequence[int], valid: int) -> list[Segment]:
    """Return a segment for each grade that was given, from the best, each lighter than the last."""
    segments = list[Segment]()
    start = 0
    for step, votes in enumerate(reversed(votes_by_grade)):
        if votes:
            opacity = 100 - _GRADE_FADE_PERCENT * step // (len(votes_by_grade) - 1)
            segments.append(
                Segment(
                    kind="votes grade",
                    start=format_length(start, valid),
                    length=format_length(votes, valid),
                    opacity=f"{opacity}%",
                )
            )
        start += votes
    return segments


def votes_needed_in(words: CountWording, count_round: Round) -> int:
    """Return the votes that win in a round; 0 if no number does."""
    if words.question.counting_method.transfers_surplus:
        return count_round.quota or words.result.quota
    if words.question.kind == "ranking":  # an instant runoff
        return sum(count_round.votes) // 2 + 1
    return 0


def _build_round_rows(
    words: CountWording, order: Sequence[int], count_round: Round, previous_round: Round, scale: int
) -> Iterator[Row]:
    """Yield a row for each choice that is still in a round, then the exhausted and cut votes."""
    gettext = words.gettext
    unit = words.result.unit
    needed = votes_needed_in(words, count_round)

    def build_row(name: str, votes: int, previous_votes: int, kind: str) -> Row:
        change = votes - previous_votes
        unchanged_part = (kind, min(votes, previous_votes))
        changed_part = ("gained", change) if change > 0 else ("lost", -change)
        return Row(
            name=name,
            figure=words.figure(votes, unit),
            aside=words.figure(change, unit, sign="+") if change else "",
            segments=build_segments(scale, unchanged_part, changed_part),
        )

    for choice in order:
        votes = count_round.votes[choice]
        previous_votes = previous_round.votes[choice]
        mark = words.round_mark(count_round, choice)
        if not (votes or previous_votes or mark):
            continue
        keep = count_round.keep[choice] if count_round.keep else 0
        yield replace(
            build_row(words.names[choice], votes, previous_votes, "votes"),
            marks=[mark] if mark else [],
            note=gettext("Keep factor {}").format(words.factor(keep)) if 0 < keep < unit else "",
            is_winner=choice in count_round.elected,
            threshold=format_length(needed, scale) if needed else "",
            choice=choice,
        )

    if count_round.lost:
        remainder = gettext(round_step(words.question, count_round).remainder)
        yield build_row(remainder, count_round.lost, previous_round.lost, "against")
    if count_round.cut:
        row = build_row(gettext("(decimals cut off)"), count_round.cut, previous_round.cut, "")
        yield replace(row, segments=())
