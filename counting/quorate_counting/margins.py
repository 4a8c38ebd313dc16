"""Margins: how far a result is from another outcome, judged by its published totals alone.

`doubts.py` is the only caller, and asks two things:

- Could *further* votes, which the count lacks, change the outcome? `could_add_up` answers that.
- Could *doubtful* votes change it, which may be in the count but should have been different?
  `margin`, `lower_bound` and `could_turn` answer that.

The functions err on one side only: if they say that some votes could not change an outcome, that is
true. An outcome *holds* if it stays the same whatever the further votes say. The *base* of a
majority is the number of votes that it is a share of. Further votes are judged by three rules:

1. Where totals decide, the question is counted again for each choice, with all further votes given
   to that choice. That is exact, except that a run-off is assumed to be at stake where votes for
   several choices could alter it.
2. With yes and no votes or with grades, each winner must hold against the worst case.
3. The totals of the other methods (rankings and STAR) do not tell what further votes would do.
   Their winners need a lead that is certainly enough.

If a question takes write-ins, further votes can also go to *unlisted* candidates. A recount needs
only one of them: if several could take a seat or a place in a run-off, one with all the votes can.

The booth has the same rules in `booth/counting/margins.js`.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import NamedTuple

from quorate_counting.answers import Profile, pack
from quorate_counting.counter import count
from quorate_counting.decision import Context, missed_majorities, with_further_choices
from quorate_counting.methods.majority_judgment import order_by_grades
from quorate_counting.methods.schulze import beats_default
from quorate_counting.questions import YES, Question
from quorate_counting.result import HeadsCount, Result
from quorate_counting.rules import Headcount, Majority

_BASES_WITH_VOID = ("yes+no+invalid", "ballots")
"""The bases of a majority that include invalid ballots."""
_NO_CHOICE = -1
"""The recipient of the further votes in a recount where they are all blank or spoilt."""


class Further(NamedTuple):
    """The votes that a count lacks. The kinds differ in what they add to a majority's base.

    Attributes:
        void: the votes of ballots that the count got but could not read, and so has as void.
            These are the withheld ballots.
        absent: the votes of ballots that the count never got. These are paper ballots.
        written: the most that one choice can gain from written names that count for nobody yet.
            Their answers are in every base already.
    """

    void: int = 0
    absent: int = 0
    written: int = 0

    @property
    def total(self) -> int:
        """The votes of all kinds."""
        return self.void + self.absent + self.written

    def base(self, majority: Majority | None, counted: int) -> int:
        """Return a majority's base with these votes. `counted` is the base without them."""
        if majority is None:
            return counted
        if majority.of == "yes+no":
            return counted + self.void + self.absent
        if majority.of in _BASES_WITH_VOID:
            return counted + self.absent  # the void ones are in it already
        return counted  # those present or entitled are the same, however many of them vote


def could_add_up(question: Question, result: Result, votes: Further, heads: Further) -> bool | None:
    """Return whether further votes could change an outcome, or None if the totals do not tell.

    `votes` are the further ballots as the question counts them. `heads` are the same ballots with
    one vote each, for a motion that also needs a majority by heads. The quorum is not considered.
    """
    method = question.counting_method
    if method.counter in _LEAD_CHECKS:
        if not result.valid:
            return True
        outcome_holds = _LEAD_CHECKS[method.counter](question, result, votes.total)
        # These checks can only prove that an outcome holds. Where one fails, nothing is known.
        return False if outcome_holds else None
    if method.yes_or_no and not method.is_motion:
        return not _yes_votes_hold(question, result, votes)
    if _spread_could_change(question, result, votes):
        return True
    if question.write_ins:
        question, result = _with_unlisted(question, result)
    return _recount_could_change(question, result, votes, heads)


def most_written(question: Question, result: Result) -> int:
    """Return the most votes that a review of the written names could give to one choice."""
    if result.write_ins is None or not question.counting_method.cumulative:
        return result.unreviewed
    return min(result.write_ins.votes, result.unreviewed * question.best)


def _with_unlisted(question: Question, result: Result) -> tuple[Question, Result]:
    """Return a question and its result with one more candidate, who has no votes."""
    return with_further_choices(question, [""]), replace(result, counts=(*result.counts, 0))


def _recount_could_change(
    question: Question, result: Result, votes: Further, heads: Further
) -> bool:
    """Return whether the outcome changes if all further votes go to any one choice (rule 1)."""
    choices = _list_standing(question, result)
    is_motion = question.counting_method.is_motion
    if not is_motion and question.majority and question.majority.of in _BASES_WITH_VOID:
        choices.append(_NO_CHOICE)  # blank and spoilt papers raise the number needed

    outcome = _outcome_of(question, result)
    # The recount adds all absent ballots, but perhaps only some of them were cast. Those could tie
    # a rejected motion, which the chair would then decide.
    may_tie = question.casting_vote and votes.absent > 0 and outcome == "rejected"
    for choice in choices:
        recounted = _recount(question, result, choice, votes, heads)
        if _outcome_of(question, recounted) != outcome:
            return True
        if may_tie and _lacks_at_most_one_yes(recounted):
            return True
    return False


def _lacks_at_most_one_yes(result: Result) -> bool:
    """Return whether one more yes vote would give a motion every majority that it needs."""
    return all(tally.counts[YES] + 1 >= tally.needed for tally in missed_majorities(result))


def _list_standing(question: Question, result: Result) -> list[int]:
    """Return the choices that have not withdrawn."""
    return [choice for choice in range(len(question.choices)) if choice not in result.withdrawn]


def _list_losers(question: Question, result: Result) -> list[int]:
    """Return the choices that stood and were not elected."""
    return [choice for choice in _list_standing(question, result) if choice not in result.elected]


def _spread_could_change(question: Question, result: Result, votes: Further) -> bool:
    """Return whether a run-off could arise or change by votes that go to several choices.

    They could break a tie for its last place, or give enough candidates their first vote.
    """
    if any(tie.by == "all" for tie in result.ties):  # all tied candidates went to the run-off
        return True
    if result.decision != "vacant" or not question.majority or not question.runoff:
        return False

    # A seat stays vacant although the question allows a run-off. A run-off could still arise if
    # there are enough candidates for a contest, and none of the above could lack the majority.
    candidate_votes = sum(result.counts[choice] for choice in question.candidates)
    votes_for_none = sum(result.counts) - candidate_votes
    standing_count = len(question.candidates) - len(result.withdrawn)
    needed = question.majority.threshold.needed(votes.base(question.majority, result.base))
    could_be_contested = question.write_ins or standing_count > question.seats
    return could_be_contested and votes_for_none < needed


def _recount(
    question: Question, result: Result, choice: int, votes: Further, heads: Further
) -> Result:
    """Count the totals again, with the further votes for one choice."""
    majority = question.required_majority
    heads_majority = question.heads_majority
    is_score = question.kind == "scoring"
    # The ballots are not known, so the trial has one ballot for each choice, weighing its total.
    # - Points are therefore counted as approvals.
    # - These ballots do not show a majority's base. So the majority becomes one of those
    #   "entitled", whose number the context below sets to the base that is wanted.
    # - Other ballots would draw another lot, so a tie that the lot would break stands.
    trial_question = replace(
        question,
        method="approval" if is_score else question.method,
        quorum=None,
        majority=replace(majority, of="entitled") if majority else None,
        heads_majority=replace(heads_majority, of="entitled") if heads_majority else None,
        ties="none" if question.ties == "lot" else question.ties,
    )

    def build_profile(counts: tuple[int, ...], added_votes: int) -> Profile:
        """Return one single-choice answer for each total, with `added_votes` for `choice`."""
        profile: dict[bytes, int] = {}
        for number, total in enumerate(counts):
            weight = total + added_votes if number == choice else total
            profile[pack(trial_question, (number,))] = weight
        return profile

    heads_base = 0
    heads_profile = None
    if result.heads:
        heads_base = heads.base(heads_majority, result.heads.base)
        heads_profile = build_profile(result.heads.counts, heads.total)
    entitled = Headcount(voters=heads_base, weight=votes.base(majority, result.base))
    context = Context(entitled=entitled, weighted=True, heads=heads_profile)

    most_per_ballot = question.best if is_score else 1
    added_votes = (votes.void + votes.absent) * most_per_ballot + votes.written
    return count(trial_question, build_profile(result.counts, added_votes), b"", context)


def _outcome_of(question: Question, result: Result) -> object:
    """Return a value that is equal for two results exactly if they have the same outcome.

    A motion that the chair has decided counts as tied, because a recount has no casting vote.
    """
    if question.counting_method.is_motion:
        return "tied" if result.casting_vote else result.decision
    return sorted(result.elected), result.runoff


def _yes_votes_hold(question: Question, result: Result, votes: Further) -> bool:
    """Return whether the winners of `yes-no-abstain` stay the same in the worst case.

    In that case, every further vote is a no for each winner and a yes for each loser.
    """
    majority = question.majority or Majority()

    def reaches_majority(choice: int, added_yes: int) -> bool:
        no, _, yes = result.grades[choice]
        # These bases differ by candidate. Any other is the same for all, and is `result.base`.
        candidate_bases = {"yes+no": yes + no, "yes+no+invalid": yes + no + result.void}
        base = votes.base(majority, candidate_bases.get(majority.of, result.base))
        return yes + added_yes >= majority.threshold.needed(base)

    if not all(reaches_majority(winner, 0) for winner in result.elected):
        return False

    votes_for_last_seat = 0  # an open seat goes to anybody who reaches the majority
    if len(result.elected) == question.seats:
        votes_for_last_seat = min(result.counts[winner] for winner in result.elected)
    rivals = [
        loser for loser in _list_losers(question, result) if reaches_majority(loser, votes.total)
    ]
    return all(result.counts[rival] + votes.total < votes_for_last_seat for rival in rivals)


def _order_holds(question: Question, result: Result, beats: Callable[[int, int], bool]) -> bool:
    """Return whether the winners beat all others, and none of the above keeps open seats open.

    `beats(choice, rival)` says whether a choice stays ahead of a rival, whatever votes are added.
    """
    losers = _list_losers(question, result)
    rivals = [loser for loser in losers if loser in question.candidates]
    if len(result.elected) < question.seats and rivals:
        if not question.none_of_the_above:
            return False
        none_choice = question.choices.index(question.none_of_the_above)
        if not all(beats(none_choice, rival) for rival in rivals):
            return False
    return all(beats(winner, loser) for winner in result.elected for loser in losers)


def _grades_hold(question: Question, result: Result, added_votes: int) -> bool:
    """Return whether the winners by majority judgment stay ahead in the worst case."""

    def beats(choice: int, rival: int) -> bool:
        # Every added vote gives the choice the worst grade, and its rival the best.
        grades = list(result.grades[choice])
        grades[0] += added_votes
        rival_grades = list(result.grades[rival])
        rival_grades[-1] += added_votes
        order = order_by_grades([grades, rival_grades], result.valid + added_votes)
        return order == ((0,), (1,))  # the choice comes first, and is not tied with the rival

    return _order_holds(question, result, beats)


def _pairs_hold(question: Question, result: Result, added_votes: int) -> bool:
    """Return whether the winners by Schulze win every comparison in the worst case."""
    pairs = result.pairs

    def passes_default(option: int, *, added_pro: int = 0, added_con: int = 0) -> bool:
        """Return whether an option would stay in the count against the default option, if any."""
        if not question.default_option or option not in question.candidates:
            return True
        default = question.choices.index(question.default_option)
        pro = pairs[option][default] + added_pro
        con = pairs[default][option] + added_con
        return beats_default(question, option, pro, con)

    def beats(choice: int, rival: int) -> bool:
        if pairs[choice][rival] > pairs[rival][choice] + added_votes:
            return True
        # Without a safe lead, the choice is still ahead of a rival that is certain to be dropped.
        return not passes_default(rival, added_pro=added_votes)

    if not all(passes_default(winner, added_con=added_votes) for winner in result.elected):
        return False
    return _order_holds(question, result, beats)


def _transfers_hold(question: Question, result: Result, added_votes: int) -> bool:
    """Return whether the winners of a count with transfers are certain to reach the quota."""
    if not _list_losers(question, result):
        return True
    if question.seats == 1 and question.ties != "none":  # a tie that stands would stop the count
        return _exclusions_hold(question, result, added_votes)

    # A candidate is safe whose first preferences exceed the quota of the larger count.
    first_round, *later_rounds = result.rounds
    safe_choices = {
        choice
        for choice, votes in enumerate(result.counts)
        if votes * (question.seats + 1) > result.valid + added_votes
    }
    # If the first round's winners are safe, a wide lead after their surplus is safe too.
    if later_rounds:
        second_round = later_rounds[0]
        if second_round.step == "surplus" and safe_choices.issuperset(first_round.elected):
            quota = result.quota or second_round.quota
            safe_total = quota + question.seats * added_votes * result.unit
            safe_choices.update(
                winner for winner in second_round.elected if second_round.votes[winner] > safe_total
            )
    return len(result.elected) == question.seats and safe_choices.issuperset(result.elected)


def _exclusions_hold(question: Question, result: Result, added_votes: int) -> bool:
    """Return whether somebody has a safe majority in a round that any count would reach.

    "Any count" is one with the added votes, whatever they say. It may exclude the candidates in
    another order. But if those excluded between two rounds, with all their votes and the added
    ones, stay behind every other candidate, they all go first, and the later round is reached.
    """
    added_units = added_votes * result.unit
    continuing = _list_standing(question, result)
    certain_votes = result.rounds[0].votes  # of the latest round that any count would reach
    for count_round in result.rounds:
        continuing = [choice for choice in continuing if choice != count_round.of]
        excluded_votes = sum(certain_votes) - sum(certain_votes[choice] for choice in continuing)
        if excluded_votes + added_units < min(certain_votes[choice] for choice in continuing):
            certain_votes = count_round.votes
        if 2 * max(certain_votes) > sum(certain_votes) + added_units:
            return True
    return False


def _runoffs_hold(question: Question, result: Result, added_votes: int) -> bool:
    """Return whether each winner of STAR is a finalist, and beats whoever else could be one."""
    points = result.counts
    added_points = question.best * added_votes
    # A voter who prefers a choice adds at most 5 points to its lead, and one who prefers the rival
    # takes at least 1 away. So a lead above the first term means that the choice is preferred by a
    # margin of more than `added_votes` voters. Above the second, it also stays ahead in points.
    safe_lead = max(2 * result.valid + 3 * added_votes, added_points)

    def beats(choice: int, rival: int) -> bool:
        return points[choice] - points[rival] > safe_lead

    if question.ties != "none" and _order_holds(question, result, beats):
        return True

    # Otherwise, check each seat's runoff: the added votes must change neither its two finalists
    # nor its winner.
    unelected = _list_standing(question, result)
    for count_round in result.rounds:
        if count_round.step != "runoff" or not count_round.elected:
            continue
        [winner] = count_round.elected
        unelected.remove(winner)
        best_other_points = max((points[choice] for choice in unelected), default=0)
        points_for_final = min(points[winner], best_other_points)
        rivals = [
            choice for choice in unelected if points[choice] + added_points >= points_for_final
        ]
        if len(rivals) > 1:  # the run-off could have other finalists
            return False
        opponent_votes = sum(count_round.votes) - count_round.votes[winner]
        runoff_lead = count_round.votes[winner] - opponent_votes
        if rivals and runoff_lead <= added_votes:
            return False
    return all(tie.chosen for tie in result.ties)  # a further vote could break a tie that stands


_LEAD_CHECKS: Mapping[str, Callable[[Question, Result, int], bool]] = {
    "irv": _transfers_hold,
    "scottish_stv": _transfers_hold,
    "meek": _transfers_hold,
    "schulze": _pairs_hold,
    "star": _runoffs_hold,
    "majority_judgment": _grades_hold,
}
"""For each counter, the check that its outcome certainly stays the same with so many more votes."""


def could_turn(question: Question, *counts: tuple[Result | HeadsCount, int]) -> bool:
    """Return whether doubtful votes could turn a motion from adopted to rejected, or the reverse.

    `counts` has a pair for each majority that the motion needs: the count, and its doubtful votes.
    """
    # A lead is the yes votes beyond those needed. It is negative if the majority was missed.
    leads = [(tally.counts[YES] - tally.needed, doubtful) for tally, doubtful in counts]
    is_adopted = all(lead >= 0 for lead, _ in leads)
    if is_adopted:  # it would fall with any one majority
        return any(doubtful > lead for lead, doubtful in leads)
    # A motion that is not adopted would have to reach every majority.
    chair_votes = 1 if question.casting_vote else 0
    return all(lead + doubtful + chair_votes >= 0 for lead, doubtful in leads)


def margin(question: Question, result: Result) -> int:
    """Return the fewest votes that must differ for another outcome; 0 if that is not known."""
    method = question.counting_method
    if method.is_motion:
        yes = result.counts[YES]
        if result.casting_vote or result.decision == "tied":
            return 1
        if result.decision == "adopted":
            return yes - result.needed + 1
        chair_votes = 1 if question.casting_vote else 0
        return max(1, result.needed - yes - chair_votes)

    # Only plurality and approval have an exact margin, and only if every seat is filled.
    is_by_totals = method.counter == "plurality" and question.kind == "choosing"
    if not is_by_totals or len(result.elected) != question.seats:
        return 0
    if question.write_ins:
        question, result = _with_unlisted(question, result)
    # The weakest winner loses the seat by falling below the votes needed, or to a loser.
    weakest_votes = min(result.counts[winner] for winner in result.elected)
    margins = [weakest_votes - max(result.needed, 1) + 1]
    for choice, votes in enumerate(result.counts):
        if choice not in result.elected:
            margins.append(_votes_to_close(weakest_votes - votes))
    return max(1, min(margins))


def lower_bound(question: Question, result: Result) -> int:
    """Return a number that the margin is known to reach, for a method that has no exact one.

    The number is 0 if nothing is known.
    """
    if question.seats != 1 or len(result.elected) != 1 or question.default_option:
        return 0
    [winner] = result.elected
    counter = question.counting_method.counter
    if counter == "irv" and result.counts:
        # A majority of the first preferences wins, whatever the transfers are.
        other_votes = result.valid - result.counts[winner]
        return _votes_to_close(result.counts[winner] - other_votes)
    if counter == "schulze":
        # A choice that wins every comparison is elected, whatever the paths are.
        standing = [choice for choice in range(len(result.pairs)) if choice not in result.withdrawn]
        rivals = [choice for choice in standing if choice != winner]
        leads = (result.pairs[winner][rival] - result.pairs[rival][winner] for rival in rivals)
        return _votes_to_close(min(leads, default=0))
    return 0


def _votes_to_close(lead: int) -> int:
    """Return the votes that close a lead by changing sides. Each of them narrows it by two."""
    return max(0, (lead + 1) // 2)
