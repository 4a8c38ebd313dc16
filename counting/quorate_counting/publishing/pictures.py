"""The pictures that stand directly below an outcome. Each shows the figures that decided.

Totals are not always those figures. First preferences can be highest for a loser, and so can the
points of STAR voting, so a count in rounds gets a picture of its own.
"""

from collections.abc import Sequence
from dataclasses import replace

from quorate_counting.publishing.charts import (
    Chart,
    Row,
    Segment,
    best_first,
    build_segments,
    format_length,
    label_threshold,
    marks,
    round_charts,
    totals_chart,
    votes_needed_in,
)
from quorate_counting.publishing.sentences import CountWording, capitalized, counts_label
from quorate_counting.questions import ABSTAIN, NO, YES, Question
from quorate_counting.rules import Majority

_HUNDREDTHS = 100
"""Transferred votes are shown with two decimals. The charts of the rounds have them all."""


def pictures(words: CountWording) -> list[Chart]:
    """Return the pictures of a count: usually one, and more for two majorities or STAR voting."""
    return [_with_photos(words.question, picture) for picture in _draw_pictures(words)]


def _with_photos(question: Question, picture: Chart) -> Chart:
    if not question.details:
        return picture
    rows = list[Row]()
    for row in picture.rows:
        photo = "" if row.choice is None else question.details[row.choice].photo
        rows.append(replace(row, photo=photo))
    return replace(picture, rows=rows)


def _draw_pictures(words: CountWording) -> list[Chart]:
    question = words.question
    result = words.result
    if question.counting_method.is_motion:
        return _draw_majorities(words)
    if question.kind == "ranking" and len(result.rounds) > 1:
        return [_draw_transfers(words)]

    totals = totals_chart(words)
    # A winner by lot has no more votes than the loser, and still belongs above them.
    winners = [row for row in totals.rows if row.is_winner]
    others = [row for row in totals.rows if not row.is_winner]
    totals = replace(totals, rows=winners + others)
    if not result.pairs:  # head-to-head wins are not votes, so they have no measure
        totals = replace(totals, title=words.measured(totals.title))
    ends_with_runoff = bool(result.rounds) and result.rounds[-1].step == "runoff"
    if ends_with_runoff and question.seats == 1:
        title = words.measured(capitalized(words.describe_step(result.rounds[-1])))
        return [replace(round_charts(words)[-1], title=title), totals]
    return [totals, *_draw_upsets(words)]


def _draw_upsets(words: CountWording) -> list[Chart]:
    """Return the runoffs of STAR voting whose winner has fewer points than somebody not elected."""
    result = words.result
    steps = [count_round.step for count_round in result.rounds]
    runoffs = [index for index, step in enumerate(steps) if step == "runoff"]
    if not runoffs:
        return []
    losers = [choice for choice in best_first(words) if choice not in result.elected]
    most_points = max((result.counts[loser] for loser in losers), default=0)
    charts = round_charts(words)
    upsets = list[Chart]()
    for index in runoffs:
        if any(result.counts[winner] < most_points for winner in result.rounds[index].elected):
            upsets.append(replace(charts[index], title=words.measured(charts[index].title)))
    return upsets


def _draw_majorities(words: CountWording) -> list[Chart]:
    """Return a motion's bar, and a second one if it needs a majority by heads too."""
    bar = _draw_motion(words)
    by_heads = words.by_heads()
    if by_heads is None:
        return [bar]
    title = words.gettext("Votes by heads")
    return [bar, replace(_draw_motion(by_heads), title=title, source="heads", is_plain=False)]


def _draw_motion(words: CountWording) -> Chart:
    """Return one bar, with yes from the left and no from the right.

    The whole bar is the base of the majority. So abstentions are in it only if they count, and
    members who did not vote leave a gap only if the majority is one of all members or all present.
    """
    result = words.result
    chart = totals_chart(words)
    majority = words.question.required_majority or Majority()
    in_bar = {YES: "yes", NO: "no"}
    if not majority.of.startswith("yes") and len(result.counts) > ABSTAIN:
        in_bar[ABSTAIN] = "abstain"
    drawn_votes = sum(result.counts[choice] for choice in in_bar)
    scale = max(result.base, result.needed, drawn_votes)
    starts = {YES: 0, ABSTAIN: result.counts[YES], NO: scale - result.counts[NO]}

    rows = list[Row]()
    for choice, row in enumerate(chart.rows):
        segments = list[Segment]()
        if choice in in_bar and result.counts[choice]:
            start = format_length(starts[choice], scale)
            length = format_length(result.counts[choice], scale)
            segments.append(Segment(in_bar[choice], start, length))
        threshold = format_length(result.needed, scale) if row.threshold else ""
        rows.append(replace(row, segments=segments, threshold=threshold))
    return replace(chart, title=words.measured(chart.title), rows=rows, is_stacked=True)


def _draw_transfers(words: CountWording) -> Chart:
    """Return each candidate's votes at their election or exclusion, piled up round by round."""
    result = words.result
    gettext = words.gettext
    order = best_first(words)
    last_rounds = {choice: _find_deciding_round(words, choice) for choice in order}
    totals = {choice: result.rounds[last_rounds[choice]].votes[choice] for choice in order}
    # Meek's quota and a runoff's majority sink as ballots run out. A winner had to reach that of
    # their own round, and nobody else has reached even the last.
    final_needed = votes_needed_in(words, result.rounds[_find_final_round(words)])
    needed = dict.fromkeys(order, final_needed)
    for winner in result.elected:
        needed[winner] = votes_needed_in(words, result.rounds[last_rounds[winner]])
    scale = max(*totals.values(), *needed.values())
    has_line = result.decision not in {"no-quorum", "undecided"}

    rows = list[Row]()
    for choice in order:
        row = Row(words.names[choice], marks=marks(words, choice), choice=choice)
        if choice not in result.withdrawn:
            history = [count_round.votes[choice] for count_round in result.rounds]
            row = replace(
                row,
                figure=_format_briefly(words, totals[choice]),
                aside=words.round_name(last_rounds[choice] + 1),
                round_index=last_rounds[choice],
                is_winner=choice in result.elected,
                segments=_pile_up(history[: last_rounds[choice] + 1], scale),
                threshold=format_length(needed[choice], scale) if has_line else "",
            )
        rows.append(row)

    return Chart(
        title=words.measured(gettext("Votes at election or exclusion")),
        rows=rows,
        threshold=_label_quotas(words, sorted(set(needed.values()))) if has_line else "",
        legend=[
            (Segment("votes", "0", "100%"), capitalized(counts_label(words.question, gettext))),
            (Segment("gained", "0", "100%"), gettext("Votes gained")),
        ],
        source="transfers",
        has_track=False,
    )


def _find_final_round(words: CountWording) -> int:
    """Return the index of the round that ends the count.

    An instant runoff goes on after its winner is known, but only for the report.
    """
    rounds = words.result.rounds
    if not words.question.counting_method.transfers_surplus:
        for index, count_round in enumerate(rounds):
            if count_round.elected:
                return index
    return len(rounds) - 1


def _find_deciding_round(words: CountWording, choice: int) -> int:
    """Return the index of the round that elects a choice, or else of the last before it leaves."""
    rounds = words.result.rounds
    final_round = _find_final_round(words)
    for index, count_round in enumerate(rounds[: final_round + 1]):
        if choice in count_round.elected:
            return index
        if count_round.of == choice:
            return index - 1
    return final_round


def _pile_up(history: Sequence[int], scale: int) -> list[Segment]:
    """Return a segment for the first preferences, and one for each later round's gain."""
    total = history[-1]
    drawn = min(history[0], total)
    parts = [("votes", drawn)]
    for votes in history[1:]:
        gain = max(min(votes, total) - drawn, 0)
        parts.append(("gained", gain))
        drawn += gain
    return build_segments(scale, *parts)


def _format_briefly(words: CountWording, amount: int) -> str:
    """Format an amount of the rounds. It is rounded down, so that it never seems to reach more."""
    unit = words.result.unit
    if amount % unit == 0:
        return words.figure(amount // unit)
    return words.figure(amount * _HUNDREDTHS // unit, _HUNDREDTHS)


def _label_quotas(words: CountWording, quotas: Sequence[int]) -> str:
    """Return the label of the lines, with the range of the quotas if they differ."""
    lowest = _format_briefly(words, quotas[0])
    highest = _format_briefly(words, quotas[-1])
    return label_threshold(words, lowest if lowest == highest else f"{lowest}\N{EN DASH}{highest}")
