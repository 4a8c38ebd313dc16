"""The rules once more, paper by paper and as naively as their wording: what counting is held to.

Fractions and lists where the product has whole numbers and piles. Slow, and that is all right.
Where a tie would have to be broken by lot they raise `Lot`.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import ROUND_DOWN, ROUND_UP, Decimal
from fractions import Fraction
from itertools import permutations

Votes = list[Fraction]


class Lot(Exception):  # noqa: N818 - no error: the model's answer
    """The rule leaves it to the lot."""


@dataclass
class Paper:
    ranking: tuple[int, ...]
    holder: int
    value: Fraction = Fraction(1)

    def pass_on(self, continuing: Sequence[int], value: Fraction) -> None:
        """Go to the next available preference, -1 if there is none."""
        self.holder = next((choice for choice in self.ranking if choice in continuing), -1)
        self.value = value


def pick(among: Sequence[int], stages: Sequence[Votes], *, most: bool) -> int:
    """Return the highest or lowest candidate; level ones by the latest stage where they differ."""
    left = list(among)
    for votes in reversed(stages):
        wanted = (max if most else min)(votes[choice] for choice in left)
        left = [choice for choice in left if votes[choice] == wanted]
    if len(left) > 1:
        raise Lot
    return left[0]


def scottish(
    rankings: Sequence[tuple[int, ...]], choices: int, seats: int
) -> tuple[list[int], list[Votes]]:
    """Count by rules 46 to 53 of the Order: who is elected, and all votes after each stage."""
    papers = [Paper(ranking, ranking[0]) for ranking in rankings]
    quota = len(papers) // (seats + 1) + 1
    votes = [Fraction(0)] * choices
    for paper in papers:
        votes[paper.holder] += 1
    continuing: list[int] = list(range(choices))
    elected: list[int] = []
    stages: list[Votes] = []

    def ahead(choice: int) -> tuple[Fraction, int]:
        return -votes[choice], choice

    while True:
        stages.append(list(votes))
        reached = [choice for choice in continuing if votes[choice] >= quota]
        elected += sorted(reached, key=ahead)
        continuing = [choice for choice in continuing if choice not in elected]
        if len(continuing) <= seats - len(elected):
            elected += sorted(continuing, key=ahead)
            continuing.clear()
        if len(elected) >= seats or not continuing:
            return elected, stages
        if above := [choice for choice in elected if votes[choice] > quota]:
            giver = pick(above, stages, most=True)
            share = (votes[giver] - quota) / votes[giver]
            votes[giver] = Fraction(quota)
        else:
            giver = pick(continuing, stages, most=False)
            continuing.remove(giver)
            share = Fraction(1)
            votes[giver] = Fraction(0)
        for paper in papers:
            if paper.holder == giver:
                paper.pass_on(continuing, Fraction(int(paper.value * share * 100_000), 100_000))
                if paper.holder >= 0:
                    votes[paper.holder] += paper.value


def instant_runoff(rankings: Sequence[tuple[int, ...]], choices: int) -> int:
    """Drop the lowest until one has more than half of what still counts."""
    left, stages = list(range(choices)), list[Votes]()
    while True:
        votes = [Fraction(0)] * choices
        for ranking in rankings:
            if best := [choice for choice in ranking if choice in left]:
                votes[best[0]] += 1
        stages.append(votes)
        for choice in left:
            if votes[choice] * 2 > sum(votes) or len(left) == 1:
                return choice
        left.remove(pick(left, stages, most=False))


def schulze(preferred: Sequence[Sequence[int]]) -> list[list[bool]]:
    """Tell for each two choices whether the first is ahead, by trying all chains between them."""
    choices = range(len(preferred))

    def link(a: int, b: int) -> tuple[int, int]:
        won = preferred[a][b] > preferred[b][a]
        return (preferred[a][b], -preferred[b][a]) if won else (0, 0)

    def strongest(a: int, b: int) -> tuple[int, int]:
        others = [choice for choice in choices if choice not in {a, b}]
        chains = [(a, *middle, b) for length in choices for middle in permutations(others, length)]
        return max(min(map(link, chain, chain[1:])) for chain in chains)

    return [[a != b and strongest(a, b) > strongest(b, a) for b in choices] for a in choices]


def middle_grades(grades: Sequence[int]) -> list[int]:
    """Take away one lower middle grade after the other, and list them."""
    left, taken = sorted(grades), list[int]()
    while left:
        taken.append(left.pop((len(left) - 1) // 2))
    return taken


NINE_DECIMALS = Decimal("1e-9")


def meek_totals(papers: dict[tuple[int, ...], int], keep: list[Decimal]) -> list[Decimal]:
    """Redistribute every paper by the keep factors."""
    votes = [Decimal(0)] * len(keep)
    for ranking, times in papers.items():
        left = Decimal(1)
        for choice in ranking:
            kept = (left * keep[choice]).quantize(NINE_DECIMALS, ROUND_UP)
            votes[choice] += kept * times
            left -= kept
    return votes


def meek(
    papers: dict[tuple[int, ...], int], choices: int, seats: int
) -> tuple[set[int], list[tuple[list[Decimal], Decimal]]]:
    """Count by the PR Foundation's rule: who is elected, and each round's votes and quota.

    Of tied candidates, the first on the ballot is excluded.
    """
    keep, hopeful, elected = [Decimal(1)] * choices, set(range(choices)), set[int]()
    rounds: list[tuple[list[Decimal], Decimal]] = []
    while len(elected) < seats < len(elected) + len(hopeful):
        before = None
        while True:
            votes = meek_totals(papers, keep)
            quota = (sum(votes, Decimal(0)) / (seats + 1)).quantize(NINE_DECIMALS, ROUND_DOWN)
            quota += NINE_DECIMALS
            winners = {choice for choice in hopeful if votes[choice] >= quota}
            surplus = max(sum((votes[each] - quota for each in elected), Decimal(0)), Decimal(0))
            if winners or surplus < Decimal("1e-6") or (before is not None and surplus >= before):
                break
            before = surplus
            for each in elected:
                product = (keep[each] * quota).quantize(NINE_DECIMALS, ROUND_UP)
                keep[each] = (product / votes[each]).quantize(NINE_DECIMALS, ROUND_UP)
        rounds.append((votes, quota))
        elected |= winners
        hopeful -= winners
        if not winners:
            fewest = min(votes[each] for each in hopeful)
            loser = min(each for each in hopeful if votes[each] <= fewest + surplus)
            hopeful.remove(loser)
            keep[loser] = Decimal(0)
    return elected | (hopeful if len(elected) < seats else set()), rounds


def official_star(ballots: Sequence[Sequence[int]]) -> int:
    """Return the winner of `star/2`. Of two who stay level, the first on the ballot wins."""
    choices = range(len(ballots[0]))
    points = [sum(ballot[choice] for ballot in ballots) for choice in choices]
    fives = [sum(ballot[choice] == 5 for ballot in ballots) for choice in choices]

    def preferred(choice: int, among: Sequence[int]) -> int:
        return sum(ballot[choice] > ballot[other] for ballot in ballots for other in among)

    def standing(choice: int) -> tuple[int, ...]:
        level = [other for other in choices if points[other] == points[choice]]
        duel = preferred(choice, level) if len(level) == 2 else 0
        return points[choice], duel, fives[choice], -choice

    two = sorted(choices, key=standing)[-2:]
    return max(two, key=lambda each: (preferred(each, two), points[each], fives[each], -each))
