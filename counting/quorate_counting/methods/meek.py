"""`meek/1`: the single transferable vote, by Meek's method.

This is the reference rule of the Proportional Representation Foundation, with its step numbers.
Amounts have nine decimals. Every hopeful candidate has a keep factor of 1, an excluded one of 0.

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
from quorate_counting.methods.transfers import contenders, survivors, truncated_rankings, unopposed
from quorate_counting.questions import Question
from quorate_counting.registry import MEEK_UNIT
from quorate_counting.result import Result, Round, Tie, sort_by_votes
from quorate_counting.tie_break import Lot

_SURPLUS_LIMIT = MEEK_UNIT // 1_000_000


@dataclass(slots=True)
class _Path:
    """The ballots that pass through the same elected candidates in the same order.

    They all have the same remaining value, so an iteration handles them at once.
    """

    parent: int
    elected: int
    ballots: int = 0
    children: dict[int, int] = field(default_factory=dict[int, int])
    ends: dict[int, int] = field(default_factory=dict[int, int])
    """By hopeful candidate, the ballots that go there next."""


class _Ballots:
    """All ballots, as a tree of paths. Parents come before their children."""

    def __init__(self, question: Question, profile: Profile) -> None:
        self.hopeful = list(range(len(question.choices)))
        self.keep = [MEEK_UNIT for _ in self.hopeful]
        self._elected: set[int] = set()
        self._paths = [_Path(0, -1)]
        self._piles: dict[int, list[tuple[int, Sequence[int], int]]] = {c: [] for c in self.hopeful}
        self.valid = 0
        for ranking, weight in truncated_rankings(question, profile):
            self.valid += weight if ranking else 0
            self._route(0, ranking, weight)

    def distribute(self) -> list[int]:
        """Return each candidate's votes (B.2.a)."""
        votes = [0] * len(self.keep)
        keep = self.keep
        remaining: list[int] = []
        for path in self._paths:
            value = MEEK_UNIT
            if remaining:
                value = remaining[path.parent]
                kept = _divide_up(value * keep[path.elected], MEEK_UNIT)
                votes[path.elected] += kept * path.ballots
                value -= kept
            remaining.append(value)
            for candidate, ballots in path.ends.items():
                votes[candidate] += value * ballots
        return votes

    def remove(self, candidates: Sequence[int], *, elected: bool) -> None:
        """Elect or exclude hopeful candidates, and send their ballots on."""
        self.hopeful = [each for each in self.hopeful if each not in candidates]
        piles = [(each, self._piles.pop(each)) for each in candidates]
        for candidate in candidates:
            if elected:
                self._elected.add(candidate)
            else:
                self.keep[candidate] = 0
        for candidate, pile in piles:
            for at, ranking, weight in pile:
                self._paths[at].ends.pop(candidate, None)
                self._route(at, ranking, weight)

    def _route(self, at: int, ranking: Sequence[int], weight: int) -> None:
        """Follow a ranking from a path to its next hopeful candidate."""
        for place, candidate in enumerate(ranking):
            path = self._paths[at]
            if candidate in self._piles:
                path.ends[candidate] = path.ends.get(candidate, 0) + weight
                self._piles[candidate].append((at, ranking[place:], weight))
                return
            if candidate in self._elected:
                if candidate not in path.children:
                    path.children[candidate] = len(self._paths)
                    self._paths.append(_Path(at, candidate))
                at = path.children[candidate]
                self._paths[at].ballots += weight


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Count round by round."""
    ballots = _Ballots(question, profile)
    first = tuple(votes // MEEK_UNIT for votes in ballots.distribute())
    elected: list[int] = []
    rounds: list[Round] = []
    ties: list[Tie] = []
    step = "first"
    loser = -1
    while len(elected) < question.seats and ballots.hopeful:
        vacancies = question.seats - len(elected)
        if rest := unopposed(question, ballots.hopeful, vacancies):
            elected += _fill(question, ballots, rounds, rest, loser)
            break
        totals, surplus = _iterate(question, ballots, elected)
        rounds.append(replace(totals, step=step, of=loser))
        if totals.elected:
            elected += totals.elected
            ballots.remove(totals.elected, elected=True)
            step = "surplus"
            loser = -1
            continue
        among = contenders(question, ballots.hopeful)
        fewest = min(totals.votes[each] for each in among)
        tied = tuple(each for each in among if totals.votes[each] <= fewest + surplus)
        step = "exclude"
        loser = lot.order(tied)[-1] if tied[1:] else tied[0]
        if tied[1:]:
            ties.append(Tie(step, tied, (loser,) if lot.breaks_ties else (), lot.name, len(rounds)))
            if not lot.breaks_ties:
                break
        left = survivors(question, ballots.hopeful, loser)
        ballots.remove([each for each in ballots.hopeful if each not in left], elected=False)
    return Result(
        blank=0,
        valid=ballots.valid,
        void=sum(profile.values()) - ballots.valid,
        elected=tuple(elected),
        counts=first,
        rounds=tuple(rounds),
        ties=tuple(ties),
        unit=MEEK_UNIT,
    )


def _iterate(question: Question, ballots: _Ballots, elected: Sequence[int]) -> tuple[Round, int]:
    """Run step B.2. Return the final totals and the total surplus."""
    before: int | None = None
    while True:
        totals = _totals(question, ballots)
        votes = totals.votes
        quota = totals.quota
        winners = sort_by_votes(votes, (each for each in ballots.hopeful if votes[each] >= quota))
        surplus = max(0, sum(votes[each] - quota for each in elected))
        if winners or surplus < _SURPLUS_LIMIT or (before is not None and surplus >= before):
            return replace(totals, elected=tuple(winners)), surplus
        before = surplus
        for each in elected:
            share = _divide_up(ballots.keep[each] * quota, MEEK_UNIT)
            ballots.keep[each] = min(MEEK_UNIT, _divide_up(share * MEEK_UNIT, votes[each] or 1))


def _totals(question: Question, ballots: _Ballots) -> Round:
    votes = tuple(ballots.distribute())
    lost = ballots.valid * MEEK_UNIT - sum(votes)
    quota = sum(votes) // (question.seats + 1) + 1
    return Round("first", -1, votes, lost, quota=quota, keep=tuple(ballots.keep))


def _fill(
    question: Question, ballots: _Ballots, rounds: list[Round], rest: list[int], loser: int
) -> list[int]:
    """Record that the remaining candidates are elected (B.1), and return them in order."""
    if not rounds:
        rounds.append(_totals(question, ballots))
    elif loser >= 0:  # the rule transfers nothing after the last exclusion
        last = rounds[-1]
        votes = tuple(0 if each == loser else got for each, got in enumerate(last.votes))
        lost = last.lost + last.votes[loser]
        keep = tuple(ballots.keep)
        rounds.append(Round("fill", loser, votes, lost, quota=last.quota, keep=keep))
    rest = sort_by_votes(rounds[-1].votes, rest)
    rounds[-1] = replace(rounds[-1], elected=(*rounds[-1].elected, *rest))
    return rest


def _divide_up(dividend: int, divisor: int) -> int:
    return -(-dividend // divisor)
