"""Applies a question's decision rules to its count.

1. Without a quorum nothing is decided and nobody is elected. The votes are still shown.
2. A motion is adopted if its yes votes reach the majority. It is tied only if the chair has a
   casting vote, yes equals no, and one more yes would adopt it. No lot ever decides a motion.
3. A candidate must reach the required majority, and be ahead of none of the above. The seats that
   stay open go to a run-off, or are vacant.
4. The run-off has the best of the other candidates. All who tie for its last place are in it.
5. A question that has none of these rules keeps the result of its counter, without a `decision`.
6. In a meeting a quorum of attendance is a share of all members, and excluded ones count towards
   it if they attend. They are not in the base of a quorum of ballots, nor of any majority.
7. A tie that stands can go to a run-off too. That changes no result.
8. A motion with `heads_majority` must reach both majorities. It is tied if the casting vote would
   reach every majority that it lacks.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile

from quorate_counting.answers import Profile, pack
from quorate_counting.methods.common import TieBreaker, fill_seats, group_by_value
from quorate_counting.questions import NO, YES, Question, QuestionError
from quorate_counting.result import Attendance, Decision, HeadsCount, QuorumCheck, Result, Tie
from quorate_counting.rules import Headcount, Majority, Presence, Quorum
from quorate_counting.tie_break import Lot


@dataclass(frozen=True, slots=True, kw_only=True)
class Context:
    """The facts of an election that a count needs besides the answers.

    Attributes:
        entitled: the electorate, if it is known.
        voted: the voters who returned a ballot, even a blank or invalid one. By default, every
            unit of weight that was counted is one voter.
        weighted: the profile holds the voters' weights, not their number.
        invalid: the ballots that are not in the profile, in its measure.
        withdrawn: the candidates who withdrew.
        presence: the attendance, if the election is a meeting's vote.
        heads: the profile with one vote for each voter, if the question has `heads_majority`.
        invalid_heads: the number of ballots that are not in that profile.
    """

    entitled: Headcount | None = None
    voted: Headcount | None = None
    weighted: bool = False
    invalid: int = 0
    withdrawn: Collection[int] = ()
    presence: Presence | None = None
    heads: Profile | None = None
    invalid_heads: int = 0


def has_rules(question: Question) -> bool:
    """Return whether the question's result has a `decision`."""
    return bool(
        question.quorum
        or question.required_majority
        or question.none_of_the_above
        or question.default_option
        or (question.seats > len(question.choices) and not question.counting_method.lists)
    )


def needs_electorate(question: Question) -> bool:
    """Return whether a rule of the question is a share of everybody entitled."""
    return bool(
        (question.quorum and question.quorum.threshold.denominator)
        or any(each.of == "entitled" for each in question.stated_majorities)
    )


def needs_meeting(question: Question) -> bool:
    """Return whether a rule of the question depends on who is present."""
    return bool(
        (question.quorum and question.quorum.counts != "ballots")
        or any(each.of == "present" for each in question.stated_majorities)
    )


def check_quorum(
    quorum: Quorum, voted: Headcount, entitled: Headcount, presence: Presence | None = None
) -> QuorumCheck:
    """Compare a turnout with a quorum. This also serves while voting is open."""
    if presence is not None:
        counted = {"ballots": voted, "present": presence.present, "represented": presence.attending}
        voted = counted[quorum.counts]
        entitled = presence.entitled if quorum.counts == "ballots" else presence.members
    heads, weight = (
        Attendance(returned, quorum.threshold.needed(of), of)
        for returned, of in zip(voted, entitled, strict=True)
    )
    return QuorumCheck(
        heads if quorum.by != "weight" else None, weight if quorum.by != "heads" else None
    )


def decide(question: Question, result: Result, lot: Lot, context: Context) -> Result:
    """Return a counter's result with the question's rules applied."""
    if not has_rules(question):
        return result
    if context.presence is None and needs_meeting(question):
        raise QuestionError("present: only a meeting's vote can have a rule about those present")
    if context.entitled is None and context.presence is None and needs_electorate(question):
        raise QuestionError("entitled: the rule needs the number of voters who were entitled")
    result = replace(result, void=result.void + context.invalid)
    if question.counting_method.is_motion:
        result = _decide_motion(question, result, context)
    elif question.default_option:
        is_adopted = any(choice in question.candidates for choice in result.elected)
        fails: Decision = "tied" if _standing_tie(result) else "rejected"
        result = replace(result, decision="adopted" if is_adopted else fails)
    else:
        result = _decide_seats(question, result, lot, context)
    if question.quorum is None:
        return result
    returned = result.valid + result.blank + result.void
    voted = context.voted or Headcount(returned, returned)
    quorum = check_quorum(question.quorum, voted, context.entitled or Headcount(), context.presence)
    if quorum.met:
        return replace(result, quorum=quorum)
    return replace(without_winners(result), quorum=quorum, decision="no-quorum")


def without_winners(result: Result) -> Result:
    """Return a result that shows its votes, and elects nobody."""
    return replace(
        result,
        elected=(),
        runoff=(),
        ties=tuple(tie for tie in result.ties if tie.round and tie.step != "elect"),
        rounds=tuple(replace(each, elected=()) for each in result.rounds),
    )


def awaits_casting_vote(question: Question, result: Result) -> bool:
    """Return whether the chair can decide this result."""
    return question.casting_vote and result.decision == "tied"


def with_casting_vote(question: Question, result: Result, *, yes: bool) -> Result:
    """Return a tied motion's result after the chair's casting vote. Raises ValueError if untied."""
    if not awaits_casting_vote(question, result):
        raise ValueError(f"question {question.id} does not await a casting vote")
    if yes:
        return replace(result, decision="adopted", casting_vote="yes")
    return replace(result, decision="rejected", casting_vote="no")


def runoff_candidates(question: Question, result: Result) -> tuple[int, ...]:
    """Return who goes to a run-off after a missed majority or a standing tie; often nobody."""
    tie = _standing_tie(result)
    if tie is None:
        return result.runoff
    if result.decision in {"no-quorum", "undecided"} or len(result.elected) >= question.seats:
        return ()
    if tie.step == "elect":
        return tuple(each for each in question.candidates if each in tie.among)
    # The tie stopped the count on its way, so everybody who was still in it goes on.
    out = {*result.elected, *result.withdrawn, *(each.of for each in result.rounds)}
    return tuple(each for each in question.candidates if each not in out)


def runoff_question(question: Question, result: Result) -> Question:
    """Return the run-off for the open seats. Raises ValueError if there is none.

    Most votes win. Only a count that a tie stopped on its way, or that has a default option, keeps
    its method.
    """
    candidates = runoff_candidates(question, result)
    tie = _standing_tie(result)
    if not candidates:
        raise ValueError(f"question {question.id} needs no run-off")
    seats = question.seats - len(result.elected)
    narrowed = replace(with_candidates(question, candidates), seats=seats, min=1)
    if question.default_option or (tie and tie.step != "elect"):
        return narrowed
    return replace(
        narrowed,
        method="plurality",
        max=min(seats, len(narrowed.choices)),
        majority=None,
        runoff=2,
        top=5,
        grades=(),
        no_opinion=False,
        threshold=None,
        list_sizes=(),
    )


def with_candidates(question: Question, candidates: Sequence[int]) -> Question:
    """Return a question with only these candidates, followed by its other choices."""
    others = [at for at in range(len(question.choices)) if at not in question.candidates]
    choices = [*candidates, *others]
    names = tuple(question.choices[at] for at in choices)
    details = tuple(question.details[at] for at in choices) if question.details else ()
    return replace(
        question,
        choices=names,
        details=details if any(each.as_json() for each in details) else (),
        min=min(question.min, len(names)),
        max=min(question.max, len(names)),
        ratios=tuple(each for each in question.ratios if each[0] in names),
        list_sizes=tuple(question.list_sizes[at] for at in choices) if question.list_sizes else (),
    )


def _base(majority: Majority, for_or_against: int, result: Result, context: Context) -> int:
    entitled = present = context.entitled or Headcount()
    if context.presence is not None:
        entitled = context.presence.entitled
        present = context.presence.voting
    return {
        "yes+no": for_or_against,
        "yes+no+invalid": for_or_against + result.void,
        "ballots": result.valid + result.blank + result.void,
        "present": present.weight if context.weighted else present.voters,
        "entitled": entitled.weight if context.weighted else entitled.voters,
    }[majority.of]


def _decide_motion(question: Question, result: Result, context: Context) -> Result:
    majority = question.majority or Majority()
    base = _base(majority, result.counts[YES] + result.counts[NO], result, context)
    by_heads = question.heads_majority
    heads = _count_heads(question, by_heads, context) if by_heads else None
    result = replace(result, base=base, needed=majority.threshold.needed(base), heads=heads)
    missed = missed_majorities(result)
    if question.casting_vote and missed and all(map(_is_tied, missed)):
        return replace(result, decision="tied")
    return replace(result, decision="rejected" if missed else "adopted")


def missed_majorities(result: Result) -> list[Result | HeadsCount]:
    """Return the counts in which a motion has too few yes votes: the result, or its `heads`."""
    return [each for each in (result, result.heads) if each and each.counts[YES] < each.needed]


def _is_tied(counted: Result | HeadsCount) -> bool:
    return 0 < counted.counts[YES] == counted.counts[NO] == counted.needed - 1


def _count_heads(question: Question, majority: Majority, context: Context) -> HeadsCount:
    if context.heads is None:
        raise QuestionError("heads_majority: the rule needs the number of voters for each answer")
    answers = (pack(question, (choice,)) for choice in range(len(question.choices)))
    counts = tuple(context.heads.get(answer, 0) for answer in answers)
    blank = context.heads.get(b"", 0)
    void = sum(context.heads.values()) - sum(counts) - blank + context.invalid_heads
    totals = Result(blank=blank, valid=sum(counts), void=void, elected=())
    base = _base(majority, counts[YES] + counts[NO], totals, replace(context, weighted=False))
    return HeadsCount(counts, blank, void, base, majority.threshold.needed(base))


def _decide_seats(question: Question, result: Result, lot: Lot, context: Context) -> Result:
    if question.counting_method.yes_or_no:
        result = _elect_by_yes_votes(question, result, lot, context)
    elif question.counting_method.counter == "plurality":
        result = _elect_by_totals(question, result, lot, context)
    elif question.none_of_the_above:
        result = _elect_ahead_of_none(question, result, lot)
    decision: Decision = "vacant"
    if len(result.elected) == question.seats:
        decision = "elected"
    elif _standing_tie(result):
        decision = "tied"
    elif result.runoff:
        decision = "run-off"
    return replace(result, decision=decision)


def _standing_tie(result: Result) -> Tie | None:
    return next((tie for tie in result.ties if not tie.chosen), None)


def _elect_by_yes_votes(question: Question, result: Result, lot: Lot, context: Context) -> Result:
    majority = question.majority or Majority()
    votes = result.grades or ((0, 0, 0),) * len(question.choices)
    bases = [_base(majority, yes + no, result, context) for no, _, yes in votes]
    needed = tuple(map(majority.threshold.needed, bases))
    passed = {choice: yes for choice, yes in enumerate(result.counts) if yes >= needed[choice]}
    fewer_no: TieBreaker = ("no-votes", lambda among: {each: -votes[each][0] for each in among})
    elected, ties = fill_seats(group_by_value(passed), question.seats, lot, [fewer_no])
    result = replace(result, elected=elected, ties=ties, grades=votes, needed_by_choice=needed)
    if majority.of in {"ballots", "present", "entitled"}:
        return replace(result, base=bases[0], needed=needed[0])
    return result


def _elect_by_totals(question: Question, result: Result, lot: Lot, context: Context) -> Result:
    if question.majority:
        base = _base(question.majority, result.valid, result, context)
        result = replace(result, base=base, needed=question.majority.threshold.needed(base))
    candidates = question.candidates
    to_beat = sum(got for choice, got in enumerate(result.counts) if choice not in candidates)
    ahead = {each: result.counts[each] for each in candidates if result.counts[each] > to_beat}
    passed = {choice: got for choice, got in ahead.items() if got >= result.needed}
    elected, ties = fill_seats(group_by_value(passed), question.seats, lot)
    result = replace(result, elected=elected, ties=ties)
    if not question.majority or len(passed) >= question.seats or to_beat >= result.needed:
        return result
    # Without a majority for none of the above, the candidates behind it stay in the race too.
    others = {n: result.counts[n] for n in candidates if n not in passed and result.counts[n]}
    return _with_runoff(result, group_by_value(others), question.seats - len(elected), question)


def _with_runoff(
    result: Result, order: Sequence[tuple[int, ...]], vacancies: int, question: Question
) -> Result:
    places = vacancies * question.runoff
    runoff: tuple[int, ...] = ()
    ties: tuple[Tie, ...] = ()
    for level in order:
        if len(runoff) >= places:
            break
        runoff += level
        if len(runoff) > places:
            ties = (Tie("runoff", level, level, "all"),)
    if len(runoff) <= vacancies:  # a run-off without a contest would only waive the majority
        return result
    return replace(result, runoff=tuple(sorted(runoff)), ties=ties)


def _elect_ahead_of_none(question: Question, result: Result, lot: Lot) -> Result:
    none = question.choices.index(question.none_of_the_above)
    if result.order:
        ahead = takewhile(lambda level: none not in level, result.order)
        elected, ties = fill_seats(ahead, question.seats, lot)
        return replace(result, elected=elected, ties=ties)
    if question.counting_method.transfers_surplus:
        return replace(result, elected=tuple(each for each in result.elected if each != none))
    # Seat by seat: once none of the above wins one, the later rounds decide nothing.
    last = next((n for n, each in enumerate(result.rounds, 1) if none in each.elected), 0)
    if last and question.seats > 1:
        ties = tuple(tie for tie in result.ties if tie.round <= last)
        result = replace(result, rounds=result.rounds[:last], ties=ties)
    return replace(result, elected=tuple(takewhile(lambda each: each != none, result.elected)))
