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
        if len(chosen := unpack_numbers(question, packed)) == 1:
            votes[chosen[0]] += weight
    valid = sum(votes)
    needed = question.threshold.needed(valid) if question.threshold else 0
    sizes = question.list_sizes or (question.seats,) * len(votes)
    step = _DIVISOR_STEPS[question.counting_method.name]
    divisors = {choice: 1 for choice, got in enumerate(votes) if got >= max(needed, 1)}
    elected: list[int] = []
    ties: tuple[Tie, ...] = ()
    while divisors and not ties and len(elected) < question.seats:
        winners, ties = fill_seats([_highest(votes, divisors)], question.seats - len(elected), lot)
        elected += winners
        for choice in winners:
            divisors[choice] += step
            if divisors[choice] > sizes[choice] * step:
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
        dropped=tuple(choice for choice, got in enumerate(votes) if got < needed),
    )


def _highest(votes: list[int], divisors: dict[int, int]) -> tuple[int, ...]:
    """Return the lists with the highest average."""
    best: list[int] = []
    for choice, divisor in divisors.items():
        lead = votes[choice] * divisors[best[0]] - votes[best[0]] * divisor if best else 1
        if lead > 0:
            best = [choice]
        elif lead == 0:
            best.append(choice)
    return tuple(best)
