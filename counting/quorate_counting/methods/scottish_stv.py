"""`scottish-stv/1`: the single transferable vote, by the weighted inclusive Gregory method.

The rules are those of the Scottish Local Government Elections Order 2011 (SSI 2011/399), schedule
1. Their numbers there are one higher than in the Order of 2007.

46-47. At stage 1, each valid ballot is a vote for its first preference. The (Droop) quota is valid
    ballots / (seats + 1), rounded down, plus one.
48. A candidate who reaches the quota at any stage is elected.
49. A surplus goes to the next available preferences on all of the candidate's ballots. The transfer
    value is surplus x the ballot's current value / the candidate's votes, truncated to five
    decimals.
50. One surplus is transferred in a stage, the largest first. A tie is broken by the latest earlier
    stage at which the votes differed, then by the lot.
51-52. If there is no surplus, the candidate with the fewest votes is excluded, one in a stage, and
    the ballots are transferred at their current value. Ties are broken as above.
53. When the continuing candidates equal the vacancies, they are elected and transfers stop.
"""

from quorate_counting.answers import Profile
from quorate_counting.methods.transfers import (
    TransferCount,
    find_excludable,
    find_survivors,
    find_unopposed,
)
from quorate_counting.questions import Question
from quorate_counting.registry import FRACTIONAL_UNIT
from quorate_counting.result import NO_CHOICE, Result, sort_by_votes
from quorate_counting.tie_break import Lot, UnbrokenTie


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Count by the rules of the Order."""
    state = TransferCount(question, profile, lot, FRACTIONAL_UNIT)
    first_preferences = tuple(votes // FRACTIONAL_UNIT for votes in state.votes)
    quota = (state.valid // (question.seats + 1) + 1) * FRACTIONAL_UNIT
    _end_stage(state, "first", NO_CHOICE, quota, question)
    try:
        while state.continuing and len(state.elected) < question.seats:
            _run_stage(state, quota, question)
    except UnbrokenTie:
        pass  # the result shows the tie and the stages before it
    return Result(
        blank=0,
        valid=state.valid,
        void=state.void,
        elected=tuple(state.elected),
        counts=first_preferences,
        quota=quota,
        rounds=tuple(state.rounds),
        ties=tuple(state.ties),
        unit=FRACTIONAL_UNIT,
    )


def _run_stage(state: TransferCount, quota: int, question: Question) -> None:
    """Transfer the largest surplus, or exclude the candidate with the fewest votes."""
    with_surplus = [choice for choice in state.elected if state.votes[choice] > quota]
    if with_surplus:
        source = state.pick("surplus", with_surplus, most=True)
        state.transfer(source, state.votes[source] - quota)
        _end_stage(state, "surplus", source, quota, question)
    else:
        loser = state.pick("exclude", find_excludable(question, state.continuing), most=False)
        state.continuing = find_survivors(question, state.continuing, loser)
        state.transfer(loser, state.votes[loser])
        _end_stage(state, "exclude", loser, quota, question)


def _end_stage(
    state: TransferCount, step: str, source: int, quota: int, question: Question
) -> None:
    """Elect the candidates who have the quota, and the rest too if they just fill the seats."""
    winners = [choice for choice in state.continuing if state.votes[choice] >= quota]
    others = [choice for choice in state.continuing if choice not in winners]
    vacancies = question.seats - len(state.elected) - len(winners)
    winners += find_unopposed(question, others, vacancies)
    state.end_round(step, source, sort_by_votes(state.votes, winners))
