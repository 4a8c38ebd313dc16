"""`star/1` and `star/2`: score, then automatic runoff.

1. The two choices with the most points (scores from 0 to 5) enter the runoff. A tie is broken by
   head-to-head preferences among the tied choices, then by the most fives, then by the lot.
2. The finalist that more voters scored higher is elected. A tie is broken by points, then by the
   most fives, then by the lot.
3. For several seats, this repeats among the remaining choices ("bloc STAR").

`star/2` follows Equal Vote's official tie-breaks (starvoting.org/ties), and differs in two ways:

4. Head-to-head preferences break a tie only between two choices. Three or more go by fives at once.
5. If there are seats for all the remaining choices, they are elected without a runoff.
"""

from dataclasses import replace

from quorate_counting.answers import Profile
from quorate_counting.methods.common import (
    TieBreaker,
    fill_seats,
    group_by_value,
    head_to_head,
    score_distribution,
)
from quorate_counting.questions import Question
from quorate_counting.result import Result, Round, Tie, sort_by_votes
from quorate_counting.tie_break import Lot


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Elect seat by seat."""
    valid = sum(profile.values())
    table = score_distribution(question, profile)
    points = {choice: sum(s * got for s, got in enumerate(row)) for choice, row in enumerate(table)}
    more_points: TieBreaker = ("points", lambda among: {choice: points[choice] for choice in among})
    more_fives: TieBreaker = (
        "fives",
        lambda among: {choice: table[choice][-1] for choice in among},
    )
    higher: TieBreaker = ("head-to-head", lambda among: head_to_head(profile, among))

    is_official = question.counting_method.version > 1
    if is_official:
        higher = (
            "head-to-head",
            lambda among: dict.fromkeys(among, 0) if among[2:] else head_to_head(profile, among),
        )

    left = dict(points)
    elected: list[int] = []
    rounds: list[Round] = []
    ties: list[Tie] = []
    while left and len(elected) < question.seats:
        scores = tuple(left.get(each, 0) for each in points)
        is_unopposed = len(left) <= question.seats - len(elected) and not question.none_of_the_above
        if is_official and is_unopposed:
            elected += (rest := sort_by_votes(scores, left))
            rounds.append(Round("score", -1, scores, elected=tuple(rest)))
            break
        finalists, unclear = fill_seats(
            group_by_value(left), 2, lot, (higher, more_fives), "runoff"
        )
        ties += [replace(tie, round=len(rounds) + 1) for tie in unclear]
        rounds.append(Round("score", -1, scores))
        if len(finalists) < min(2, len(left)):
            break  # the tie stands

        votes = head_to_head(profile, finalists)
        winners, unclear = fill_seats(group_by_value(votes), 1, lot, (more_points, more_fives))
        ties += [replace(tie, round=len(rounds) + 1) for tie in unclear]
        runoff = tuple(votes.get(each, 0) for each in points)
        rounds.append(Round("runoff", -1, runoff, valid - sum(runoff), elected=winners))
        if not winners:
            break
        elected += winners
        del left[winners[0]]
    return Result(
        blank=0,
        valid=valid,
        elected=tuple(elected),
        counts=tuple(points.values()),
        rounds=tuple(rounds),
        ties=tuple(ties),
    )
