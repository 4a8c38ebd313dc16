"""`meek/1`: the single transferable vote, by Meek's method.

This is the reference rule of the Proportional Representation Foundation, with its step numbers.
Amounts have nine decimals, so `MEEK_UNIT` stands for 1.

A candidate is *hopeful* until elected or excluded. A candidate's *keep factor* is the share that
they keep of each vote that reaches them; the rest goes on to the ballot's next preference. It is 1
for a hopeful candidate and 0 for an excluded one. For an elected candidate it is lowered step by
step, until they keep just the quota. Their votes above the quota are their *surplus*.

B.1. The count ends when all seats are filled, or the hopeful candidates just fill them.
B.2. A round iterates:
    a. Each candidate on a ballot keeps its keep factor times the ballot's remaining value, rounded
       up, and passes on the rest.
    b. The quota is the sum of all votes / (seats + 1), rounded down, plus 0.000000001.
    c. Hopeful candidates who reach the quota are elected, which ends the round.
    d-e. If the total surplus is below 0.000001, or has stopped falling, the round goes to B.3.
    f. Each elected candidate's keep factor is multiplied by quota / votes, rounded up twice.
B.3. The hopeful candidate with the fewest votes is excluded, one in a round. Candidates within the
    total surplus of that one are tied, and the lot decides.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from quorate_counting.answers import Profile
from quorate_counting.methods.transfers import (
    find_excludable,
    find_survivors,
    find_unopposed,
    truncated_rankings,
)
from quorate_counting.questions import Question
from quorate_counting.registry import MEEK_UNIT
from quorate_counting.result import NO_CHOICE, Result, Round, Tie, sort_by_votes
from quorate_counting.tie_break import Lot

_SURPLUS_LIMIT = MEEK_UNIT // 1_000_000
"""The surplus of 0.000001 votes below which a round stops iterating (B.2.d)."""

_PileEntry = tuple[int, Sequence[int], int]
"""Equal ballots in a hopeful candidate's pile: their path's index, remaining ranking and weight."""


@dataclass(slots=True)
class _Path:
    """The ballots that pass through the same elected candidates in the same order.

    They all have the same remaining value, so an iteration handles them at once. If A and B are
    elected, the ballots A > B > C and A > B > D share the path A, B, and end at C and at D.
    """

    parent: int
    """The index of the path that this one continues."""
    elected: int
    """The elected candidate that it adds; `NO_CHOICE` for the root, where every ballot begins."""
    ballots: int = 0
    """The ballots that reach that candidate by this path."""
    children: dict[int, int] = field(default_factory=dict[int, int])
    """For each elected candidate that ballots reach next, the index of the longer path."""
    ends: dict[int, int] = field(default_factory=dict[int, int])
    """For each hopeful candidate, the ballots that go there next."""


class _Ballots:
    """All ballots, as a tree of paths. Parents come before their children."""

    def __init__(self, question: Question, profile: Profile) -> None:
        self.hopeful = list(range(len(question.choices)))
        self.keep = [MEEK_UNIT for _ in self.hopeful]
        self._elected: set[int] = set()
        self._paths = [_Path(parent=0, elected=NO_CHOICE)]
        self._piles: dict[int, list[_PileEntry]] = {candidate: [] for candidate in self.hopeful}
        """The ballots that rest with each hopeful candidate. No other candidate has a pile."""
        self.valid = 0
        for ranking, weight in truncated_rankings(question, profile):
            if ranking:
                self.valid += weight
                self._route(0, ranking, weight)

    def distribute(self) -> list[int]:
        """Return each candidate's votes (B.2.a)."""
        votes = [0] * len(self.keep)
        keep = self.keep
        remaining_values: list[int] = []  # by path: what a ballot is still worth at its end
        for path in self._paths:
            value = MEEK_UNIT
            if remaining_values:  # every path but the root
                value = remaining_values[path.parent]
                kept_value = _divide_up(value * keep[path.elected], MEEK_UNIT)
                votes[path.elected] += kept_value * path.ballots
                value -= kept_value
            remaining_values.append(value)
            for candidate, ballots in path.ends.items():
                votes[candidate] += value * ballots
        return votes

    def remove(self, candidates: Sequence[int], *, elected: bool) -> None:
        """Elect or exclude hopeful candidates, and send their ballots on."""
        self.hopeful = [candidate for candidate in self.hopeful if candidate not in candidates]
        piles = [(candidate, self._piles.pop(candidate)) for candidate in candidates]
        for candidate in candidates:
            if elected:
                self._elected.add(candidate)
            else:
                self.keep[candidate] = 0
        for candidate, pile in piles:
            for path_index, ranking, weight in pile:
                self._paths[path_index].ends.pop(candidate, None)
                self._route(path_index, ranking, weight)

    def _route(self, path_index: int, ranking: Sequence[int], weight: int) -> None:
        """Follow a ranking from a path to its next hopeful candidate.

        Each elected candidate on the way makes the path longer. Excluded ones are skipped.
        """
        for place, candidate in enumerate(ranking):
            path = self._paths[path_index]
            if candidate in self._piles:
                path.ends[candidate] = path.ends.get(candidate, 0) + weight
                self._piles[candidate].append((path_index, ranking[place:], weight))
                return
            if candidate in self._elected:
                if candidate not in path.children:
                    path.children[candidate] = len(self._paths)
                    self._paths.append(_Path(path_index, candidate))
                path_index = path.children[candidate]
                self._paths[path_index].ballots += weight


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Count round by round."""
    ballots = _Ballots(question, profile)
    first_preferences = tuple(votes // MEEK_UNIT for votes in ballots.distribute())
    elected: list[int] = []
    rounds: list[Round] = []
    ties: list[Tie] = []
    # A round is recorded with the step that led to it.
    step = "first"
    loser = NO_CHOICE
    while len(elected) < question.seats and ballots.hopeful:
        vacancies = question.seats - len(elected)
        last_winners = find_unopposed(question, ballots.hopeful, vacancies)
        if last_winners:
            elected += _fill_last_seats(question, ballots, rounds, last_winners, loser)
            break

        totals, surplus = _iterate(question, ballots, elected)
        rounds.append(replace(totals, step=step, of=loser))
        if totals.elected:
            elected += totals.elected
            ballots.remove(totals.elected, elected=True)
            step = "surplus"
            loser = NO_CHOICE
            continue

        # Nobody has reached the quota, so the weakest candidate is excluded (B.3).
        step = "exclude"
        excludable = find_excludable(question, ballots.hopeful)
        fewest_votes = min(totals.votes[choice] for choice in excludable)
        tied = tuple(
            choice for choice in excludable if totals.votes[choice] <= fewest_votes + surplus
        )
        if len(tied) == 1:
            loser = tied[0]
        elif lot.breaks_ties:
            loser = lot.order(tied)[-1]
            ties.append(Tie(step, tied, chosen=(loser,), by=lot.name, round=len(rounds)))
        else:
            ties.append(Tie(step, tied, chosen=(), by=lot.name, round=len(rounds)))
            break
        continuing = find_survivors(question, ballots.hopeful, loser)
        excluded = [choice for choice in ballots.hopeful if choice not in continuing]
        ballots.remove(excluded, elected=False)
    return Result(
        blank=0,
        valid=ballots.valid,
        void=sum(profile.values()) - ballots.valid,
        elected=tuple(elected),
        counts=first_preferences,
        rounds=tuple(rounds),
        ties=tuple(ties),
        unit=MEEK_UNIT,
    )


def _iterate(question: Question, ballots: _Ballots, elected: Sequence[int]) -> tuple[Round, int]:
    """Run step B.2. Return the final totals and the total surplus."""
    previous_surplus: int | None = None
    while True:
        totals = _compute_totals(question, ballots)
        votes = totals.votes
        quota = totals.quota
        at_quota = [choice for choice in ballots.hopeful if votes[choice] >= quota]
        winners = sort_by_votes(votes, at_quota)
        surplus = max(0, sum(votes[choice] - quota for choice in elected))
        has_stopped_falling = previous_surplus is not None and surplus >= previous_surplus
        if winners or surplus < _SURPLUS_LIMIT or has_stopped_falling:
            return replace(totals, elected=tuple(winners)), surplus

        previous_surplus = surplus
        for choice in elected:  # B.2.f
            keep_times_quota = _divide_up(ballots.keep[choice] * quota, MEEK_UNIT)
            keep_factor = _divide_up(keep_times_quota * MEEK_UNIT, votes[choice] or 1)
            ballots.keep[choice] = min(MEEK_UNIT, keep_factor)


def _compute_totals(question: Question, ballots: _Ballots) -> Round:
    """Return the votes and the quota under the current keep factors (B.2.a and B.2.b).

    They come as a first round. For a later round, `count` replaces its `step` and `of`.
    """
    votes = tuple(ballots.distribute())
    lost = ballots.valid * MEEK_UNIT - sum(votes)
    quota = sum(votes) // (question.seats + 1) + 1
    return Round("first", NO_CHOICE, votes, lost, quota=quota, keep=tuple(ballots.keep))


def _fill_last_seats(
    question: Question, ballots: _Ballots, rounds: list[Round], winners: list[int], loser: int
) -> list[int]:
    """Record that the remaining candidates are elected (B.1), and return them in order.

    `loser` is the candidate who has just been excluded, or `NO_CHOICE`.
    """
    if not rounds:
        rounds.append(_compute_totals(question, ballots))
    elif loser != NO_CHOICE:  # the reference rule transfers nothing after the last exclusion
        last_round = rounds[-1]
        votes = list(last_round.votes)
        votes[loser] = 0
        lost = last_round.lost + last_round.votes[loser]
        keep = tuple(ballots.keep)
        rounds.append(Round("fill", loser, tuple(votes), lost, quota=last_round.quota, keep=keep))
    winners = sort_by_votes(rounds[-1].votes, winners)
    rounds[-1] = replace(rounds[-1], elected=(*rounds[-1].elected, *winners))
    return winners


def _divide_up(dividend: int, divisor: int) -> int:
    """Divide, and round up."""
    return -(-dividend // divisor)
