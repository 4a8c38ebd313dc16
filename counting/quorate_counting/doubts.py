"""Whether withheld, uncounted, missing or disputed ballots could change a question's outcome.

Every form of a result, and the audit, asks `assess`.

1. A ballot is withheld if it stays sealed because too few have its weight. A mark for paper that
   has no ballot is missing if the tellers have finished the count, and otherwise uncounted.
2. A question is undecided if withheld and uncounted ballots could change its decision, who is
   elected, or who goes to a run-off. It then has no winner, no run-off and no casting vote.
3. Withheld ballots already count towards a quorum. Uncounted ones could still reach it.
4. Withheld ballots always leave a question undecided, unless it is a motion or by plurality.
5. Missing and disputed ballots never take a decision away, or a loser would have a veto. The result
   only says whether they could have changed it.
6. Nobody knows what a disputed ballot says, what its member would have said, or whether they would
   have voted. So a quorum of ballots must be met without it.
7. The signed result never changes. `assess` derives the one that people are shown.

The booth has the same rules in `booth/counting/doubts.js`.
"""

from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate_counting import margins
from quorate_counting.decision import without_winners
from quorate_counting.margins import Further
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_counting.result import AbsentPapers, Result
from quorate_counting.rules import Headcount

_NOBODY = Headcount()


@dataclass(frozen=True, slots=True, kw_only=True)
class Doubts:
    """The ballots of an election that its count lacks, or may have wrongly.

    Attributes:
        withheld: the ballots that stay sealed. With `withheld_at_most`, an upper bound.
        papers: the marks without a ballot. With `papers_at_most`, their weight is an upper bound.
        is_paper_done: the tellers have confirmed that those papers are missing.
        disputed: the ballots and marks that their members disown.
        disputed_marks: how many of them are marks.
    """

    withheld: Headcount = _NOBODY
    withheld_at_most: bool = False
    papers: Headcount = _NOBODY
    papers_at_most: bool = False
    is_paper_done: bool = False
    disputed: Headcount = _NOBODY
    disputed_marks: int = 0


class Effect(NamedTuple):
    """`could_change` is None if the totals do not tell. `margin` is 0 if there is none."""

    could_change: bool | None
    margin: int = 0


class Assessment(NamedTuple):
    """The result to show, and what the disputed ballots mean for it."""

    result: Result
    disputes: Effect


def assess(question: Question, result: Result, doubts: Doubts, *, weighted: bool) -> Assessment:
    """Return what an election's doubts mean for one question, which may count by weight.

    Disputes may be assessed later, on the result that this has returned for the other doubts.
    """
    withheld, absent = (
        it.weight if weighted else it.voters for it in (doubts.withheld, doubts.papers)
    )
    heads = min(result.heads.void, doubts.withheld.voters) if result.heads else 0
    shown = _showing_withheld(result, withheld, heads, at_most=doubts.withheld_at_most)
    is_undecided = _could_withheld_change(question, result, withheld, heads)
    if marks := doubts.papers.voters:
        if is_undecided:
            could_change = None
        elif result.decision == "no-quorum":
            could_change = _meets_quorum(question, result, doubts.papers)
        else:
            further = Further(withheld, absent), Further(heads, marks)
            could_change = margins.could_add_up(question, result, *further)
        if not (is_undecided or doubts.is_paper_done):
            is_undecided = could_change = could_change is not False
        papers = AbsentPapers(
            doubts.papers, absent, doubts.papers_at_most, doubts.is_paper_done, could_change
        )
        shown = replace(shown, papers=papers)
    if is_undecided:
        shown = replace(without_winners(shown), decision="undecided", dropped=())
    return Assessment(shown, _effect_of_disputes(question, shown, doubts, weighted=weighted))


def _showing_withheld(result: Result, votes: int, heads: int, *, at_most: bool) -> Result:
    if not votes:
        return result
    void = max(0, result.void - votes) if result.decision else result.void  # see `Result.void`
    by_heads = result.heads and replace(
        result.heads, void=result.heads.void - heads, withheld=heads
    )
    return replace(result, void=void, withheld=votes, withheld_at_most=at_most, heads=by_heads)


def _could_withheld_change(question: Question, result: Result, votes: int, heads: int) -> bool:
    if not votes or result.decision == "no-quorum":
        return False
    if not (question.counting_method.is_motion or question.counting_method is PLURALITY):
        return True
    return margins.could_add_up(question, result, Further(votes), Further(heads)) is not False


def _meets_quorum(question: Question, result: Result, more: Headcount) -> bool:
    """Return whether the quorum would be met with these ballots. Attendance stays as it was."""
    counts_ballots = question.quorum and question.quorum.counts == "ballots"
    return not result.quorum or result.quorum.is_met_with(more if counts_ballots else _NOBODY)


def _effect_of_disputes(
    question: Question, result: Result, doubts: Doubts, *, weighted: bool
) -> Effect:
    disputed = doubts.disputed
    papers = result.papers
    if result.decision == "no-quorum":  # a false mark may have kept its member from voting
        absent = papers.marks if papers and doubts.disputed_marks else _NOBODY
        kept = Headcount(*map(min, absent, (doubts.disputed_marks, disputed.weight)))
        return Effect(_meets_quorum(question, result, kept))
    without = Headcount(-disputed.voters, -disputed.weight)
    if _meets_quorum(question, result, _NOBODY) and not _meets_quorum(question, result, without):
        return Effect(could_change=True)
    if result.decision == "undecided":
        return Effect(could_change=None)
    votes = (disputed.weight if weighted else disputed.voters) + result.withheld
    ballots = disputed.voters
    if papers and not papers.is_confirmed:
        votes = votes + papers.votes
        ballots = ballots + papers.marks.voters
    if heads := result.heads:
        counts = (result, votes), (heads, ballots + heads.withheld)
        return Effect(margins.could_turn(question, *counts))
    if margin := margins.margin(question, result):
        return Effect(votes >= margin, margin)
    bound = margins.lower_bound(question, result)
    return Effect(could_change=False, margin=bound) if votes < bound else Effect(could_change=None)
