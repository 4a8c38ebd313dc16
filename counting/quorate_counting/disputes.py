"""Whether disputed ballots could have changed an outcome. They are in the count, and stay there.

Nobody knows what a disputed ballot says, what its member would have said, or whether they would
have voted. So the answer "no" must hold for every case:

1. A quorum of ballots must be met without them. A quorum that was missed stays missed.
2. The margin is a number of votes: with fewer changed or removed, the outcome is the same.
3. Motions, and seats that went to the most votes or approvals, have an exact enough margin.
4. A winner of every head-to-head, or of an absolute majority of first preferences, has a lower
   bound. Nothing follows if that is not enough, nor for any other method.
5. A motion with two majorities has no single margin. It falls with either, and needs both to pass.
"""

from typing import NamedTuple

from quorate_counting.questions import YES, Question
from quorate_counting.result import HeadsCount, Result
from quorate_counting.rules import Headcount


class Effect(NamedTuple):
    """`could_change` is None if the totals do not tell. `margin` is 0 if there is none."""

    could_change: bool | None
    margin: int = 0


def effect_of(question: Question, result: Result, disputed: Headcount, *, weighted: bool) -> Effect:
    """Return what the disputed ballots mean for one question."""
    if result.decision == "no-quorum":
        return Effect(could_change=False)
    if question.quorum and question.quorum.counts == "ballots" and (quorum := result.quorum):
        for check, lost in zip((quorum.heads, quorum.weight), disputed, strict=True):
            if check and check.voted - lost < check.needed:
                return Effect(could_change=True)
    if result.decision == "undecided":
        return Effect(could_change=None)
    votes = (disputed.weight if weighted else disputed.voters) + result.withheld
    if heads := result.heads:
        return Effect(
            _could_turn(question, (result, votes), (heads, disputed.voters + heads.withheld))
        )
    if margin := _margin(question, result):
        return Effect(votes >= margin, margin)
    bound = _lower_bound(question, result)
    return Effect(could_change=False, margin=bound) if votes < bound else Effect(could_change=None)


def _could_turn(question: Question, *counts: tuple[Result | HeadsCount, int]) -> bool:
    """Return whether a motion's majorities, each with its doubtful votes, could end otherwise."""
    spare = [(each.counts[YES] - each.needed, doubtful) for each, doubtful in counts]
    if all(lead >= 0 for lead, _ in spare):
        return any(doubtful > lead for lead, doubtful in spare)
    return all(lead + doubtful + question.casting_vote >= 0 for lead, doubtful in spare)


def _margin(question: Question, result: Result) -> int:
    method = question.counting_method
    if method.is_motion:
        yes = result.counts[YES]
        if result.casting_vote or result.decision == "tied":
            return 1
        if result.decision == "adopted":
            return yes - result.needed + 1
        return max(1, result.needed - yes - question.casting_vote)
    is_by_totals = method.counter == "plurality" and question.kind == "choosing"
    if not is_by_totals or len(result.elected) != question.seats:
        return 0
    last = min(result.counts[each] for each in result.elected)
    others = [got for each, got in enumerate(result.counts) if each not in result.elected]
    margins = [last - max(result.needed, 1) + 1, *(_half(last - got) for got in others)]
    return max(1, min(margins))


def _lower_bound(question: Question, result: Result) -> int:
    if question.seats != 1 or len(result.elected) != 1 or question.default_option:
        return 0
    [winner], counter = result.elected, question.counting_method.counter
    if counter == "irv" and result.counts:
        return _half(2 * result.counts[winner] - result.valid)
    if counter == "schulze":
        others = set(range(len(result.pairs))) - {winner, *result.withdrawn}
        leads = (result.pairs[winner][each] - result.pairs[each][winner] for each in others)
        return _half(min(leads, default=0))
    return 0


def _half(lead: int) -> int:
    """Return the votes that close a lead by changing sides."""
    return max(0, (lead + 1) // 2)
