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
from quorate_counting.result import NO_CHOICE, Result, Round
from quorate_counting.tie_break import Lot, UnbrokenTie

_FINALISTS = 2


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Count round by round."""
    state = TransferCount(question, profile, lot, unit=1)
    first_preferences = tuple(state.votes)
    state.end_round("first", source=NO_CHOICE, elected=[])
    try:
        while len(state.continuing) > _FINALISTS:
            loser = state.pick("exclude", state.continuing, most=False)
            state.continuing.remove(loser)
            state.transfer(loser, state.votes[loser])
            state.end_round("exclude", source=loser, elected=[])
        state.elected.append(state.pick("elect", state.continuing, most=True))
    except UnbrokenTie:
        # A tie among weaker choices does not stop a choice that has a majority already.
        last_round = state.rounds[-1]
        state.elected += [
            choice for choice in state.continuing if _has_majority(last_round, choice)
        ]
    for winner in state.elected:
        _mark_winning_round(state, winner)
    return Result(
        blank=0,
        valid=state.valid,
        void=state.void,
        elected=tuple(state.elected),
        counts=first_preferences,
        rounds=tuple(state.rounds),
        ties=tuple(state.ties),
    )


def _has_majority(count_round: Round, choice: int) -> bool:
    """Return whether a choice has more than half of the continuing votes in a round."""
    return count_round.votes[choice] * 2 > sum(count_round.votes)


def _mark_winning_round(state: TransferCount, winner: int) -> None:
    """Record the winner in the first round with a majority, or else in the last."""
    last_index = len(state.rounds) - 1
    for index, count_round in enumerate(state.rounds):
        if index == last_index or _has_majority(count_round, winner):
            state.rounds[index] = replace(count_round, elected=(winner,))
            return
