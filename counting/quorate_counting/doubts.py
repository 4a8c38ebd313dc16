"""Whether write-ins, or withheld, uncounted, missing or disputed ballots could change an outcome.

The nodes sign the count of the ballots that they could read. Some ballots may be outside that
count, or wrongly in it. Every published form of a result, and the audit, calls `assess` to learn
whether those matter. For example, a motion with 30 yes and 20 no stays adopted beside 5 uncounted
paper ballots, and is undecided beside 15. `margins.py` does the arithmetic.

1. In a secret election, a ballot is *withheld* if it stays sealed because too few ballots have its
   weight: opening it could show how its voter voted. A paper *mark* records that a member votes on
   paper. If no ballot was entered for a mark, that paper is *missing* once the tellers have
   finished the count, and otherwise *uncounted*. A ballot or a mark is *disputed* if its member
   says that it is not theirs.
2. A question is undecided if withheld and uncounted ballots could change its decision, who is
   elected, or who goes to a run-off. It then has no winner, no run-off and no casting vote.
3. Withheld ballots already count towards a quorum. Uncounted ones could still reach it.
4. Withheld ballots always leave a question undecided, unless it is a motion or by plurality.
5. Missing and disputed ballots never take a decision away, or a loser would have a veto. The result
   only says whether they could have changed it.
6. Nobody knows what a disputed ballot says, what its member would have said, or whether they would
   have voted. So a quorum of ballots must be met without it.
7. The signed result never changes. `assess` derives the one that people are shown.
8. Until their review, written names count for nobody. Like uncounted ballots, they leave a question
   undecided if they could change its outcome. They already count towards a quorum.
9. Votes that the review has voided never take a decision away. The result only says whether they
   are enough to change it.
10. If an officer publishes an election that a restore has held, everybody without a ballot may have
    cast one that was *lost*. Those count like uncounted ballots, and include the absent papers.

"Votes" are what ballots count for in a question: their weight, or their number. "Heads" are always
their number. A weighted motion may need a second majority, with one vote for each voter. Only then
does its result have that second count, in `Result.heads`.

The booth has the same rules in `booth/counting/doubts.js`, except rule 10: it checks only secret
elections, which are never held in that way.
"""

from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate_counting import margins
from quorate_counting.decision import without_winners
from quorate_counting.margins import Further
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_counting.result import AbsentPapers, LostBallots, Result, WriteIns
from quorate_counting.rules import Headcount

_NOBODY = Headcount()


@dataclass(frozen=True, slots=True, kw_only=True)
class Doubts:
    """The ballots of an election that its count lacks, or may have wrongly.

    Attributes:
        withheld: the ballots that stay sealed.
        withheld_at_most: `withheld` is an upper bound, as the exact figures are not known.
        papers: the paper marks for which no ballot was entered.
        papers_at_most: the weight of `papers` is an upper bound.
        is_paper_done: the tellers have finished, so `papers` are missing and not just uncounted.
        disputed: the ballots and paper marks that their members disown.
        disputed_marks: how many of `disputed` are paper marks.
        lost: the ballots that a restore may have lost.
    """

    withheld: Headcount = _NOBODY
    withheld_at_most: bool = False
    papers: Headcount = _NOBODY
    papers_at_most: bool = False
    is_paper_done: bool = False
    disputed: Headcount = _NOBODY
    disputed_marks: int = 0
    lost: Headcount = _NOBODY


class Effect(NamedTuple):
    """The effect of disputed ballots on one question.

    Attributes:
        could_change: whether they could change the outcome; None if the totals do not tell.
        margin: the fewest votes that must differ for another outcome; 0 if that is not known.
    """

    could_change: bool | None
    margin: int = 0


class Assessment(NamedTuple):
    """The result to show, and what the disputed ballots mean for it."""

    result: Result
    disputes: Effect


def assess(question: Question, result: Result, doubts: Doubts, *, weighted: bool) -> Assessment:
    """Return what an election's doubts mean for one question.

    `weighted` says whether the question counts by weight. A caller may assess in two steps: first
    the withheld ballots and the papers, and later the disputes, on the result of the first step.
    """
    withheld_votes = _votes_of(doubts.withheld, weighted=weighted)
    withheld_heads = 0
    if result.heads:
        # The count by heads has the withheld ballots among its void ones. So there cannot be more
        # of them than that, even where `doubts` has only an upper bound.
        withheld_heads = min(result.heads.void, doubts.withheld.voters)
    shown_result = _separate_withheld(
        result, withheld_votes, withheld_heads, at_most=doubts.withheld_at_most
    )
    is_undecided = _could_withheld_change(question, result, withheld_votes, withheld_heads)
    could_write_ins_change = _could_write_ins_change(question, result)
    is_undecided = is_undecided or could_write_ins_change

    withheld = Headcount(withheld_heads, withheld_votes)
    if doubts.lost.voters:
        lost_votes = _votes_of(doubts.lost, weighted=weighted)
        effect = _could_absent_change(question, result, withheld, doubts.lost, lost_votes)
        could_lost_change = effect is not False  # None means unknown, which is no decision either
        is_undecided = is_undecided or could_lost_change
        lost = LostBallots(doubts.lost, lost_votes, could_lost_change)
        shown_result = replace(shown_result, lost=lost)
    elif doubts.papers.voters:
        absent_votes = _votes_of(doubts.papers, weighted=weighted)
        could_change = None  # without a decision, there is no outcome left to change
        if not is_undecided:
            could_change = _could_absent_change(
                question, result, withheld, doubts.papers, absent_votes
            )

        # Missing papers never take a decision away (rule 5). Uncounted ones do, unless they
        # certainly change nothing.
        are_uncounted = not doubts.is_paper_done
        if are_uncounted and not is_undecided:
            if could_change is None:
                could_change = True
            is_undecided = could_change
        papers = AbsentPapers(
            marks=doubts.papers,
            votes=absent_votes,
            at_most=doubts.papers_at_most,
            is_confirmed=doubts.is_paper_done,
            could_change=could_change,
        )
        shown_result = replace(shown_result, papers=papers)

    if is_undecided:
        shown_result = replace(without_winners(shown_result), decision="undecided", dropped=())
    if is_undecided and result.write_ins and result.unreviewed:
        write_ins = replace(
            result.write_ins, could_change=True, could_change_alone=could_write_ins_change
        )
        shown_result = replace(shown_result, write_ins=write_ins)
    elif result.write_ins and _could_voided_change(question, result, result.write_ins):
        write_ins = replace(result.write_ins, void_could_change=True)
        shown_result = replace(shown_result, write_ins=write_ins)
    disputes = _assess_disputes(question, shown_result, doubts, weighted=weighted)
    return Assessment(shown_result, disputes)


def _votes_of(ballots: Headcount, *, weighted: bool) -> int:
    """Return what these ballots count for in a question: their weight, or their number."""
    return ballots.weight if weighted else ballots.voters


def _separate_withheld(result: Result, votes: int, heads: int, *, at_most: bool) -> Result:
    """Return a result that shows the withheld ballots as such, and no longer as void."""
    if not votes:
        return result
    void = result.void
    # `decision.decide` adds the unread ballots to `void`, but only for a question that has decision
    # rules. The result of any other question has no `decision`, and nothing to subtract.
    if result.decision:
        void = max(0, void - votes)
    by_heads = None
    if result.heads:
        by_heads = replace(result.heads, void=result.heads.void - heads, withheld=heads)
    return replace(result, void=void, withheld=votes, withheld_at_most=at_most, heads=by_heads)


def _could_withheld_change(question: Question, result: Result, votes: int, heads: int) -> bool:
    """Return whether withheld ballots leave it undecided, without any paper (rules 3 and 4)."""
    if not votes or result.decision == "no-quorum":
        return False
    if not (question.counting_method.is_motion or question.counting_method is PLURALITY):
        return True
    further_votes = Further(void=votes, written=result.unreviewed)
    could_change = margins.could_add_up(question, result, further_votes, Further(void=heads))
    return could_change is not False  # None means unknown, which is no decision either


def _could_absent_change(
    question: Question, result: Result, withheld: Headcount, absent: Headcount, absent_votes: int
) -> bool | None:
    """Return whether ballots that the count never got could change it, or None if that is unknown.

    `withheld` has the heads and the votes of the withheld ballots, which could go the same way.
    """
    if result.decision == "no-quorum":
        return _meets_quorum(question, result, absent)
    further_votes = Further(withheld.weight, absent_votes, margins.most_written(question, result))
    further_heads = Further(void=withheld.voters, absent=absent.voters)
    return margins.could_add_up(question, result, further_votes, further_heads)


def _could_write_ins_change(question: Question, result: Result) -> bool:
    """Return whether the written names alone leave the question undecided (rule 8)."""
    if not result.unreviewed or result.decision == "no-quorum":
        return False
    further_votes = Further(written=margins.most_written(question, result))
    return margins.could_add_up(question, result, further_votes, Further()) is not False


def _could_voided_change(question: Question, result: Result, write_ins: WriteIns) -> bool:
    """Return whether the votes that a review has voided could change the outcome (rule 9)."""
    if not write_ins.void or result.decision in {"no-quorum", "undecided"}:
        return False
    if question.counting_method.cumulative:
        votes = Further(written=min(write_ins.void, write_ins.answers * question.best))
    else:  # a void answer is in no base, unlike one that waits for the review
        votes = Further(void=min(write_ins.void, write_ins.answers))
    return margins.could_add_up(question, result, votes, Further()) is not False


def _meets_quorum(question: Question, result: Result, added_ballots: Headcount) -> bool:
    """Return whether the quorum would be met with these ballots added, or removed if negative.

    A quorum of the members at a meeting does not depend on ballots, and stays as it was.
    """
    if not result.quorum:
        return True
    if question.quorum and question.quorum.counts == "ballots":
        return result.quorum.is_met_with(added_ballots)
    return result.quorum.met


def _assess_disputes(
    question: Question, result: Result, doubts: Doubts, *, weighted: bool
) -> Effect:
    """Return whether the disputed ballots could have changed the outcome (rules 5 and 6)."""
    disputed = doubts.disputed
    papers = result.papers
    if result.decision == "no-quorum":
        # A member who is falsely marked for paper cannot vote online. So each disputed mark that
        # has no ballot may have cost the quorum one voter.
        absent = papers.marks if papers and doubts.disputed_marks else _NOBODY
        kept_from_voting = Headcount(
            voters=min(absent.voters, doubts.disputed_marks),
            weight=min(absent.weight, disputed.weight),
        )
        return Effect(could_change=_meets_quorum(question, result, kept_from_voting))

    minus_disputed = Headcount(-disputed.voters, -disputed.weight)
    has_quorum = _meets_quorum(question, result, _NOBODY)
    if has_quorum and not _meets_quorum(question, result, minus_disputed):
        return Effect(could_change=True)
    if result.decision == "undecided":
        return Effect(could_change=None)

    # Withheld and uncounted ballots, and written names, could go the same way as the disputed ones.
    doubtful_votes = _votes_of(disputed, weighted=weighted) + result.withheld + result.unreviewed
    doubtful_heads = disputed.voters
    if papers and not papers.is_confirmed:
        doubtful_votes += papers.votes
        doubtful_heads += papers.marks.voters
    if result.lost:
        doubtful_votes += result.lost.votes
        doubtful_heads += result.lost.voters.voters

    if result.heads:
        by_weight = (result, doubtful_votes)
        by_heads = (result.heads, doubtful_heads + result.heads.withheld)
        return Effect(could_change=margins.could_turn(question, by_weight, by_heads))

    # Use the exact margin if the method has one. A lower bound can only rule a change out.
    margin = margins.margin(question, result)
    if margin:
        return Effect(could_change=doubtful_votes >= margin, margin=margin)
    lower_bound = margins.lower_bound(question, result)
    if doubtful_votes < lower_bound:
        return Effect(could_change=False, margin=lower_bound)
    return Effect(could_change=None)
