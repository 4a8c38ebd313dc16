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

from collections.abc import Sequence
from dataclasses import replace

from quorate_counting.answers import Profile
from quorate_counting.methods.common import (
    TieBreaker,
    fill_seats,
    group_by_value,
    head_to_head,
    score_distribution,
    sum_points,
)
from quorate_counting.questions import Question
from quorate_counting.result import NO_CHOICE, Result, Round, Tie, sort_by_votes
from quorate_counting.tie_break import Lot

_FINALISTS = 2


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Elect seat by seat."""
    valid = sum(profile.values())
    is_version_2 = question.counting_method.version > 1
    table = score_distribution(question, profile)
    points = {choice: sum_points(row) for choice, row in enumerate(table)}

    def compare_head_to_head(among: Sequence[int]) -> dict[int, int]:
        if is_version_2 and len(among) > _FINALISTS:
            return dict.fromkeys(among, 0)  # rule 4: they stay tied
        return head_to_head(profile, among)

    by_preference: TieBreaker = ("head-to-head", compare_head_to_head)
    by_points: TieBreaker = ("points", lambda among: {choice: points[choice] for choice in among})
    by_fives: TieBreaker = ("fives", lambda among: {choice: table[choice][-1] for choice in among})

    unelected = dict(points)
    elected: list[int] = []
    rounds: list[Round] = []
    ties: list[Tie] = []
    while unelected and len(elected) < question.seats:
        scores = tuple(unelected.get(choice, 0) for choice in points)
        vacancies = question.seats - len(elected)
        if is_version_2 and len(unelected) <= vacancies and not question.none_of_the_above:
            last_winners = sort_by_votes(scores, unelected)  # rule 5
            elected += last_winners
            rounds.append(Round("score", NO_CHOICE, scores, elected=tuple(last_winners)))
            break

        # The two choices with the most points enter the runoff (rule 1).
        finalists, new_ties = fill_seats(
            group_by_value(unelected), _FINALISTS, lot, (by_preference, by_fives), "runoff"
        )
        rounds.append(Round("score", NO_CHOICE, scores))
        ties += [replace(tie, round=len(rounds)) for tie in new_ties]
        if len(finalists) < min(_FINALISTS, len(unelected)):
            break  # the tie stands

        # The finalist that more voters prefer wins the seat (rule 2).
        preferences = head_to_head(profile, finalists)
        winners, new_ties = fill_seats(group_by_value(preferences), 1, lot, (by_points, by_fives))
        votes = tuple(preferences.get(choice, 0) for choice in points)
        no_preference = valid - sum(votes)
        rounds.append(Round("runoff", NO_CHOICE, votes, lost=no_preference, elected=winners))
        ties += [replace(tie, round=len(rounds)) for tie in new_ties]
        if not winners:
            break  # the tie stands
        elected += winners
        del unelected[winners[0]]
    return Result(
        blank=0,
        valid=valid,
        elected=tuple(elected),
        counts=tuple(points.values()),
        rounds=tuple(rounds),
        ties=tuple(ties),
    )
