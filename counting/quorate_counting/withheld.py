"""Ballots that stay sealed because too few have their weight. They never decide.

1. A question is undecided if its withheld ballots could change its decision, who is elected, or
   who goes to a run-off. It then has no winner, no run-off and no casting vote.
2. Withheld ballots count towards a quorum, so a missed quorum stands.
3. A motion or a plurality question is counted again for each choice, with all withheld votes given
   to that choice. Every other method is undecided.
4. The signed result never changes. `with_withheld` derives the one that people are shown.

The booth has the same rules in `booth/counting/withheld.js`.
"""

from dataclasses import replace

from quorate_counting.answers import Profile, pack
from quorate_counting.counter import count
from quorate_counting.decision import Context, without_winners
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_counting.result import HeadsCount, Result
from quorate_counting.rules import Headcount, Majority


def with_withheld(
    question: Question,
    result: Result,
    votes: int,
    *,
    at_most: bool = False,
    ballots: int | None = None,
) -> Result:
    """Return a result with its withheld votes, and without an outcome that they could change.

    `votes` is the weight of the withheld ballots, or their number if the question counts heads.
    `at_most` says that it is an upper bound. `ballots` is their number, for a majority by heads; by
    default, any ballot that is void by heads may be a withheld one.
    """
    if not votes:
        return result
    void = max(0, result.void - votes) if result.decision else result.void  # see `Result.void`
    shown = replace(result, void=void, withheld=votes, withheld_at_most=at_most)
    if heads := result.heads:
        ballots = _withheld_heads(heads, votes, ballots)
        shown = replace(shown, heads=replace(heads, void=heads.void - ballots, withheld=ballots))
    if could_change(question, result, votes, ballots):
        return replace(without_winners(shown), decision="undecided", dropped=())
    return shown


def could_change(
    question: Question, result: Result, votes: int, ballots: int | None = None
) -> bool:
    """Return whether this many withheld votes could change a question's outcome."""
    if not votes or result.decision == "no-quorum":
        return False
    method = question.counting_method
    if not (method.is_motion or method is PLURALITY) or _spread_could_change(
        question, result, votes
    ):
        return True
    counted = _outcome(question, result)
    return any(
        _outcome(question, _recount(question, result, choice, votes, ballots)) != counted
        for choice in range(len(question.choices))
        if choice not in result.withdrawn
    )


def _withheld_heads(heads: HeadsCount, votes: int, ballots: int | None) -> int:
    return min(heads.void, votes if ballots is None else ballots)


def _spread_could_change(question: Question, result: Result, votes: int) -> bool:
    """Return whether a run-off could arise or change by votes that go to several choices.

    They could break a tie for its last place, or give enough candidates their first vote.
    """
    if any(tie.by == "all" for tie in result.ties):
        return True
    if result.decision != "vacant" or not question.majority or not question.runoff:
        return False
    against = sum(result.counts) - sum(result.counts[each] for each in question.candidates)
    standing = len(question.candidates) - len(result.withdrawn)
    needed = question.majority.threshold.needed(_base_with(question.majority, result.base, votes))
    return standing > question.seats and against < needed


def _base_with(majority: Majority | None, base: int, votes: int) -> int:
    """Return the majority's base with the withheld votes. All but `yes+no` have them already."""
    return base + (votes if majority and majority.of == "yes+no" else 0)


def _recount(
    question: Question, result: Result, choice: int, votes: int, ballots: int | None
) -> Result:
    """Count the totals again, with more votes for one choice."""

    def profile(counts: tuple[int, ...], more: int) -> Profile:
        return {pack(question, (n,)): got + more * (n == choice) for n, got in enumerate(counts)}

    majority, by_heads = question.required_majority, question.heads_majority
    heads, heads_base = None, 0
    if result.heads:
        ballots = _withheld_heads(result.heads, votes, ballots)
        heads = profile(result.heads.counts, ballots)
        heads_base = _base_with(by_heads, result.heads.base, ballots)
    rules = replace(
        question,
        quorum=None,
        majority=majority and replace(majority, of="entitled"),  # which fixes the base
        heads_majority=by_heads and replace(by_heads, of="entitled"),
        ties="none" if question.ties == "lot" else question.ties,  # other ballots, another lot
    )
    bases = Headcount(heads_base, _base_with(majority, result.base, votes))
    context = Context(entitled=bases, weighted=True, heads=heads)
    return count(rules, profile(result.counts, votes), b"", context)


def _outcome(question: Question, result: Result) -> object:
    if question.counting_method.is_motion:
        return result.decision
    return set(result.elected), result.runoff
