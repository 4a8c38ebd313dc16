"""`irv/1`: instant-runoff voting, for one seat.

1. A ballot counts for its highest-ranked continuing choice.
2. A choice with more than half of the continuing votes is elected.
3. Otherwise the choice with the fewest votes is excluded, one at a time. A tie is broken by the
   latest earlier round in which the votes differed, then by the lot.
4. For the report, the rounds continue until two choices remain.
"""

from dataclasses import replace

from quorate_counting.answers import Profile
from quorate_counting.methods.transfers import TransferCount
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.tie_break import Lot, UnbrokenTie


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Count round by round."""
    state = TransferCount(question, profile, lot, 1)
    first = tuple(state.votes)
    state.end_round("first", -1, [])
    try:
        while len(state.continuing) > 2:  # noqa: PLR2004 - two are left
            loser = state.pick("exclude", state.continuing, most=False)
            state.continuing.remove(loser)
            state.transfer(loser, state.votes[loser])
            state.end_round("exclude", loser, [])
        state.elected.append(state.pick("elect", state.continuing, most=True))
    except UnbrokenTie:
        state.elected += [choice for choice in state.continuing if _has_majority(state, choice, -1)]
    for winner in state.elected:
        _mark_winning_round(state, winner)
    return Result(
        blank=0,
        valid=state.valid,
        void=state.void,
        elected=tuple(state.elected),
        counts=first,
        rounds=tuple(state.rounds),
        ties=tuple(state.ties),
    )


def _has_majority(state: TransferCount, choice: int, number: int) -> bool:
    """Return whether a choice has more than half of the continuing votes in a round."""
    votes = state.rounds[number].votes
    return votes[choice] * 2 > sum(votes)


def _mark_winning_round(state: TransferCount, winner: int) -> None:
    """Record the winner in the first round with a majority, or else in the last."""
    last = len(state.rounds) - 1
    decided = next((n for n in range(last) if _has_majority(state, winner, n)), last)
    state.rounds[decided] = replace(state.rounds[decided], elected=(winner,))
