"""How far a result is from another outcome, by its published totals alone.

`doubts.py` is the only caller. An answer that votes could not change an outcome is always true.

1. Where totals decide, the question is counted again for each choice, with all further votes given
   to that choice. That is exact, except that a run-off is assumed to be at stake where votes for
   several choices could alter it.
2. With yes and no votes or with grades, each winner must hold against the worst case.
3. The totals of the other methods do not tell. Their winners need a lead that is certainly enough.

The booth has the same rules in `booth/counting/margins.js`.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import NamedTuple

from quorate_counting.answers import Profile, pack
from quorate_counting.counter import count
from quorate_counting.decision import Context
from quorate_counting.methods.majority_judgment import order_by_grades
from quorate_counting.questions import YES, Question
from quorate_counting.result import HeadsCount, Result
from quorate_counting.rules import Headcount, Majority

_BASES_WITH_VOID = ("yes+no+invalid", "ballots")


class Further(NamedTuple):
    """Votes that a count lacks: of ballots that it has as void, and of those that it never got."""

    void: int = 0
    absent: int = 0

    def base(self, majority: Majority | None, counted: int) -> int:
        """Return a majority's base with these votes."""
        if majority and majority.of == "yes+no":
            return counted + sum(self)
        return counted + (self.absent if majority and majority.of in _BASES_WITH_VOID else 0)


def could_add_up(question: Question, result: Result, votes: Further, heads: Further) -> bool | None:
    """Return whether further votes could change an outcome, or None if the totals do not tell.

    `heads` are the same ballots, for a majority by heads. The quorum is not considered.
    """
    method = question.counting_method
    if method.counter in _LEADS:
        if result.valid and _LEADS[method.counter](question, result, sum(votes)):
            return False
        return None if result.valid else True
    if method.yes_or_no and not method.is_motion:
        return not _yes_votes_hold(question, result, votes)
    if _spread_could_change(question, result, votes):
        return True
    trials = _standing(question, result)
    if not method.is_motion and question.majority and question.majority.of in _BASES_WITH_VOID:
        trials.append(-1)  # blank and spoilt papers raise the number needed
    counted = _outcome(question, result)
    # Only some of the absent ballots may exist, and make a tie that all of them would not.
    may_tie = question.casting_vote and votes.absent and counted == "rejected"
    for trial in (_recount(question, result, each, votes, heads) for each in trials):
        is_one_short = all(it.counts[YES] + 1 >= it.needed for it in (trial, trial.heads) if it)
        if _outcome(question, trial) != counted or (may_tie and is_one_short):
            return True
    return False


def _standing(question: Question, result: Result) -> list[int]:
    return [each for each in range(len(question.choices)) if each not in result.withdrawn]


def _losers(question: Question, result: Result) -> list[int]:
    return [each for each in _standing(question, result) if each not in result.elected]


def _spread_could_change(question: Question, result: Result, votes: Further) -> bool:
    """Return whether a run-off could arise or change by votes that go to several choices.

    They could break a tie for its last place, or give enough candidates their first vote.
    """
    if any(tie.by == "all" for tie in result.ties):
        return True
    if result.decision != "vacant" or not question.majority or not question.runoff:
        return False
    against = sum(result.counts) - sum(result.counts[each] for each in question.candidates)
    standing = len(question.candidates) - len(result.withdrawn)
    needed = question.majority.threshold.needed(votes.base(question.majority, result.base))
    return standing > question.seats and against < needed


def _recount(
    question: Question, result: Result, choice: int, votes: Further, heads: Further
) -> Result:
    """Count the totals again, with the further votes for one choice."""
    majority = question.required_majority
    by_heads = question.heads_majority
    is_score = question.kind == "scoring"
    rules = replace(
        question,
        method="approval" if is_score else question.method,
        quorum=None,
        majority=majority and replace(majority, of="entitled"),  # which fixes the base
        heads_majority=by_heads and replace(by_heads, of="entitled"),
        ties="none" if question.ties == "lot" else question.ties,  # other ballots, another lot
    )

    def profile(counts: tuple[int, ...], more: int) -> Profile:
        return {pack(rules, (n,)): got + more * (n == choice) for n, got in enumerate(counts)}

    heads_base = heads.base(by_heads, result.heads.base) if result.heads else 0
    context = Context(
        entitled=Headcount(heads_base, votes.base(majority, result.base)),
        weighted=True,
        heads=profile(result.heads.counts, sum(heads)) if result.heads else None,
    )
    more = sum(votes) * (question.best if is_score else 1)
    return count(rules, profile(result.counts, more), b"", context)


def _outcome(question: Question, result: Result) -> object:
    if question.counting_method.is_motion:
        return "tied" if result.casting_vote else result.decision
    return sorted(result.elected), result.runoff


def _yes_votes_hold(question: Question, result: Result, votes: Further) -> bool:
    majority = question.majority or Majority()
    more = sum(votes)

    def passes(choice: int, more_yes: int) -> bool:
        no, _, yes = result.grades[choice]
        bases = {"yes+no": yes + no, "yes+no+invalid": yes + no + result.void}
        base = votes.base(majority, bases.get(majority.of, result.base))
        return yes + more_yes >= majority.threshold.needed(base)

    is_full = len(result.elected) == question.seats
    last = min(result.counts[each] for each in result.elected) if is_full else 0
    rivals = (each for each in _losers(question, result) if passes(each, more))
    return all(passes(each, 0) for each in result.elected) and all(
        result.counts[each] + more < last for each in rivals
    )


def _order_holds(question: Question, result: Result, beats: Callable[[int, int], bool]) -> bool:
    """Return whether the winners beat all others, and none of the above keeps open seats open."""
    losers = _losers(question, result)
    rivals = [each for each in losers if each in question.candidates]
    if len(result.elected) < question.seats and rivals:
        none = question.none_of_the_above
        if not none or not all(beats(question.choices.index(none), each) for each in rivals):
            return False
    return all(beats(winner, loser) for winner in result.elected for loser in losers)


def _grades_hold(question: Question, result: Result, more: int) -> bool:
    def beats(one: int, other: int) -> bool:
        (worst, *better), (*worse, best) = result.grades[one], result.grades[other]
        rows = [worst + more, *better], [*worse, best + more]
        return order_by_grades(rows, result.valid + more) == ((0,), (1,))

    return _order_holds(question, result, beats)


def _pairs_hold(question: Question, result: Result, more: int) -> bool:
    pairs = result.pairs

    def passes(option: int, more_pro: int, more_con: int) -> bool:
        if not question.default_option or option not in question.candidates:
            return True
        default = question.choices.index(question.default_option)
        pro = pairs[option][default] + more_pro
        con = pairs[default][option] + more_con
        high, low = dict(question.ratios).get(question.choices[option], (1, 1))
        return pro > con and pro * low >= con * high and pro >= question.option_quorum

    def beats(one: int, other: int) -> bool:
        return pairs[one][other] > pairs[other][one] + more or not passes(other, more, 0)

    stay = all(passes(each, 0, more) for each in result.elected)
    return stay and _order_holds(question, result, beats)


def _transfers_hold(question: Question, result: Result, more: int) -> bool:
    if not _losers(question, result):
        return True
    if question.seats == 1 and question.ties != "none":  # a tie that stands would stop the count
        return _exclusions_hold(question, result, more)
    first, *later = result.rounds
    shares = question.seats + 1
    safe = {n for n, got in enumerate(result.counts) if got * shares > result.valid + more}
    if later and later[0].step == "surplus" and safe.issuperset(first.elected):
        enough = (result.quota or later[0].quota) + question.seats * more * result.unit
        safe.update(each for each in later[0].elected if later[0].votes[each] > enough)
    return len(result.elected) == question.seats and safe.issuperset(result.elected)


def _exclusions_hold(question: Question, result: Result, more: int) -> bool:
    """Return whether somebody has a safe majority in a round that any count would reach."""
    more *= result.unit
    left = set(_standing(question, result))
    certain = result.rounds[0].votes
    for each in result.rounds:
        left.discard(each.of)
        excluded = sum(certain) - sum(certain[choice] for choice in left)
        if excluded + more < min(certain[choice] for choice in left):
            certain = each.votes
        if 2 * max(certain) > sum(certain) + more:
            return True
    return False


def _runoffs_hold(question: Question, result: Result, more: int) -> bool:
    """Return whether each winner of STAR is a finalist, and beats whoever else could be one."""
    points = result.counts
    gain = question.best * more
    # With points from 0 to 5, this lead in points implies one of more than `more` voters.
    far = max(2 * result.valid + 3 * more, gain)
    if question.ties != "none" and _order_holds(
        question, result, lambda one, other: points[one] - points[other] > far
    ):
        return True
    left = _standing(question, result)
    for runoff in (each for each in result.rounds if each.step == "runoff" and each.elected):
        [winner] = runoff.elected
        left.remove(winner)
        second = min(points[winner], max((points[each] for each in left), default=0))
        rivals = [each for each in left if points[each] + gain >= second]
        if rivals[1:] or (rivals and 2 * runoff.votes[winner] - sum(runoff.votes) <= more):
            return False
    return all(tie.chosen for tie in result.ties)


_LEADS: Mapping[str, Callable[[Question, Result, int], bool]] = {
    "irv": _transfers_hold,
    "scottish_stv": _transfers_hold,
    "meek": _transfers_hold,
    "schulze": _pairs_hold,
    "star": _runoffs_hold,
    "majority_judgment": _grades_hold,
}
"""By counter, whether the outcome certainly stays the same with that many more votes."""


def could_turn(question: Question, *counts: tuple[Result | HeadsCount, int]) -> bool:
    """Return whether a motion's majorities, each with its doubtful votes, could end otherwise."""
    spare = [(each.counts[YES] - each.needed, doubtful) for each, doubtful in counts]
    if all(lead >= 0 for lead, _ in spare):
        return any(doubtful > lead for lead, doubtful in spare)
    return all(lead + doubtful + question.casting_vote >= 0 for lead, doubtful in spare)


def margin(question: Question, result: Result) -> int:
    """Return the fewest votes that must differ for another outcome; 0 if that is not known."""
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


def lower_bound(question: Question, result: Result) -> int:
    """Return a number that the margin is known to reach, for a method that has no exact one."""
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
