"""`dhondt/1` and `sainte-lague/1`: seats for party lists, by highest averages.

1. A ballot is a vote for one list. A ballot from a file that names several is void.
2. A list with fewer votes than the `threshold`, or with none, gets no seat.
3. Each seat goes to the list with the highest average: its votes divided by 1, 2, 3, ... (D'Hondt)
   or by 1, 3, 5, ... (Sainte-Laguë) for its first, second, third seat. Averages are compared
   exactly. The lot decides only a tie for the last seats.
4. A list whose candidates are all elected gets no more seats, so they go to the other lists.
"""

from quorate_counting.answers import Profile, unpack_numbers
from quorate_counting.methods.common import fill_seats
from quorate_counting.questions import Question
from quorate_counting.result import Result, Tie
from quorate_counting.tie_break import Lot

_DIVISOR_STEPS = {"dhondt": 1, "sainte-lague": 2}


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Give out the seats one by one."""
    votes = [0] * len(question.choices)
    for packed, weight in profile.items():
        chosen = unpack_numbers(question, packed)
        if len(chosen) == 1:
            votes[chosen[0]] += weight
    valid = sum(votes)
    needed = question.threshold.needed(valid) if question.threshold else 0

    sizes = question.list_sizes or (question.seats,) * len(votes)
    step = _DIVISOR_STEPS[question.counting_method.name]
    # The next divisor of each list that can still win a seat.
    divisors = {
        choice: 1 for choice, list_votes in enumerate(votes) if list_votes >= max(needed, 1)
    }
    elected: list[int] = []
    ties: tuple[Tie, ...] = ()
    while divisors and not ties and len(elected) < question.seats:
        vacancies = question.seats - len(elected)
        winners, ties = fill_seats([_find_highest(votes, divisors)], vacancies, lot)
        elected += winners
        for choice in winners:
            divisors[choice] += step
            if divisors[choice] > sizes[choice] * step:  # the list has no candidate left (rule 4)
                del divisors[choice]
    return Result(
        blank=0,
        valid=valid,
        void=sum(profile.values()) - valid,
        elected=tuple(elected),
        counts=tuple(votes),
        ties=ties,
        base=valid if needed else 0,
        needed=needed,
        dropped=tuple(choice for choice, list_votes in enumerate(votes) if list_votes < needed),
    )


def _find_highest(votes: list[int], divisors: dict[int, int]) -> tuple[int, ...]:
    """Return the lists with the highest average."""
    best: list[int] = []
    for choice, divisor in divisors.items():
        if not best:
            best = [choice]
            continue
        # Multiplying crosswise compares the two averages exactly.
        lead = votes[choice] * divisors[best[0]] - votes[best[0]] * divisor
        if lead > 0:
            best = [choice]
        elif lead == 0:
            best.append(choice)
    return tuple(best)
