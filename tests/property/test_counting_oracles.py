"""Other people's counters find the same winners, where their rules are ours.

They are installed for these tests alone (dependency group `oracles`); their licences and their rng
are no matter here. Without them the tests are skipped by name.

These differences are by design:

- interregnum differs in ties that the lot or an earlier round decides.
- stvpoll transfers several surpluses in one stage.
- schulze-condorcet differs after first place: it computes the chains again without the winner.
- starvote adds up preferences among three or more tied choices, as `star/1` does.
- VoteKit is not used. It elects one candidate at a time, and lets others who have the quota receive
  more votes. The Scottish Order does not.

No program has `meek`, "no opinion" or the wide ties of `star/2`, so models count those.
"""

import random
from collections import Counter
from typing import Any

import pytest

from quorate_counting import Question, Result, Threshold, count, pack

from . import counting_models as models

pytestmark = pytest.mark.long

ELECTIONS = 1000


@pytest.fixture
def rng() -> random.Random:
    return random.Random(2011399)  # noqa: S311 - no secret


def ranked(
    rng: random.Random, method: str, seats: int = 1, ties: str = "lot"
) -> tuple[Result, dict[Any, int]]:
    """Count random papers; many of them are equal, few elections are close."""
    choices = rng.randint(seats + 1, 7)
    asked = Question(
        "q", "?", tuple(map(str, range(choices))), method, 1, choices, seats, ties=ties
    )
    papers = Counter[tuple[int, ...]]()
    for _ in range(rng.randint(5, 40)):
        ranking = rng.sample(range(choices), rng.randint(1, choices))
        papers[tuple(ranking)] += rng.randint(1, 50)
    return count(asked, {bytes(each): votes for each, votes in papers.items()}, b""), papers


def test_interregnum_finds_the_same_winners_by_irv(rng: random.Random) -> None:
    rule = pytest.importorskip("interregnum.methods.preferential.transferable_vote")
    preference = pytest.importorskip("interregnum.methods.types.preference").Preference
    compared = 0
    for _ in range(ELECTIONS):
        result, papers = ranked(rng, "irv")
        if result.ties:
            continue  # it breaks them by the first round that differs
        ballots = [preference(votes, tuple(map(str, each))) for each, votes in papers.items()]
        found = rule.InstantRunOffAllocator().calc(ballots)
        assert [int(winner.name) for winner in found.allocation] == list(result.elected)
        compared += 1
    assert compared > ELECTIONS // 2


def test_stvpoll_finds_the_same_councillors_by_scottish_stv(rng: random.Random) -> None:
    rule = pytest.importorskip("stvpoll.scottish_stv")
    compared = 0
    for _ in range(ELECTIONS):
        result, papers = ranked(rng, "scottish-stv", rng.randint(1, 4))
        if result.ties or any(len(each.elected) > 1 for each in result.rounds[:-1]):
            continue  # it hands on all surpluses of a stage at once, where the Order takes one
        # "0" is nobody to it.
        names: list[str] = [str(choice + 1) for choice in range(len(result.counts))]
        ballots: list[tuple[list[str], int]] = [
            ([names[choice] for choice in each], votes) for each, votes in papers.items()
        ]
        found = rule.calculate_scottish_stv(names, ballots, len(result.elected))
        assert set(found.elected_as_tuple()) == {names[choice] for choice in result.elected}
        compared += 1
    assert compared > ELECTIONS // 2


def test_schulze_condorcet_finds_the_same_leaders(rng: random.Random) -> None:
    """Further down it differs: it counts again without the leaders, the paper has one order."""
    rule = pytest.importorskip("schulze_condorcet")
    for _ in range(ELECTIONS):
        choices = rng.randint(1, 6)
        names = tuple(map(str, range(choices)))
        asked = Question("q", "?", names, "schulze", 1, choices)
        profile, votes = Counter[bytes](), list[str]()
        for _ in range(rng.randint(1, 15)):
            numbers = [rng.randint(0, choices) for _ in names]
            ranks = [[c for c in range(choices) if numbers[c] == rank] for rank in range(choices)]
            ranks = [rank for rank in ranks if rank] or [[0]]
            rest = [choice for choice in range(choices) if not any(choice in r for r in ranks)]
            profile[pack(asked, ranks)] += 1
            levels = [*ranks, rest] if rest else ranks
            votes.append(">".join("=".join(map(str, level)) for level in levels))
        leaders = rule.schulze_evaluate(votes, names).split(">")[0]
        found = tuple(sorted(map(int, leaders.split("="))))
        assert found == count(asked, profile, b"").order[0]


@pytest.mark.parametrize("method", ["star", "star/2"])
def test_starvote_finds_the_same_winners_by_star(rng: random.Random, method: str) -> None:
    rule = pytest.importorskip("starvote")
    compared = 0
    for _ in range(ELECTIONS):
        choices = rng.randint(1, 6)
        seats = rng.randint(1, max(1, choices - 1))
        names = tuple(map(str, range(choices)))
        asked = Question("q", "?", names, method, 1, choices, seats)
        ballots = [[rng.randint(0, 5) for _ in names] for _ in range(rng.randint(1, 12))]
        result = count(asked, Counter(pack(asked, each) for each in ballots), b"")
        if "lot" in {tie.by for tie in result.ties}:
            continue
        if method == "star/2" and any(tie.among[2:] for tie in result.ties):
            continue  # it adds up preferences among three or more, as star/1 does
        found = rule.election(
            rule.STAR_Voting if seats == 1 else rule.Bloc_STAR_Voting,
            [dict(zip(names, ballot, strict=True)) for ballot in ballots],
            seats=seats,
            tiebreaker=None,
        )
        assert sorted(map(int, found)) == sorted(result.elected)
        compared += 1
    assert compared > ELECTIONS // 2


def test_the_model_finds_the_same_winner_by_star_2_through_every_tie(rng: random.Random) -> None:
    wide_ties = 0
    for _ in range(ELECTIONS):
        names = tuple(map(str, range(rng.randint(2, 7))))
        asked = Question("q", "?", names, "star/2", 1, len(names), ties="ballot-order")
        ballots = [[rng.choice((3, 4, 5)) for _ in names] for _ in range(rng.randint(1, 5))]
        result = count(asked, Counter(pack(asked, each) for each in ballots), b"")
        assert result.elected == (models.official_star(ballots),)
        wide_ties += any(tie.among[2:] for tie in result.ties)
    assert wide_ties > ELECTIONS // 20


def test_the_model_has_the_same_rounds_by_meek(rng: random.Random) -> None:
    for _ in range(ELECTIONS // 4):
        seats = rng.randint(1, 4)
        result, papers = ranked(rng, "meek", seats, "reverse-ballot-order")
        elected, rounds = models.meek(papers, len(result.counts), seats)
        assert set(result.elected) == elected
        assert [([n * 10**9 for n in votes], quota * 10**9) for votes, quota in rounds] == [
            (list(each.votes), each.quota) for each in result.rounds if each.step != "fill"
        ]


@pytest.mark.parametrize("method", ["dhondt", "sainte-lague"])
def test_interregnum_gives_lists_the_same_seats(rng: random.Random, method: str) -> None:
    rule = pytest.importorskip("interregnum.methods.singlevote.highest_averages")
    compared = 0
    for _ in range(ELECTIONS):
        votes = [rng.randint(1, 2000) for _ in range(rng.randint(1, 8))]
        names, seats = tuple(map(str, range(len(votes)))), rng.randint(1, 30)
        percent = rng.choice((0, 5, 10))
        threshold = Threshold(percent, 100) if percent else None
        asked = Question("q", "?", names, method, seats=seats, threshold=threshold)
        result = count(asked, {bytes([at]): got for at, got in enumerate(votes)}, b"")
        if result.ties:
            continue
        admitted = [(str(at), n) for at, n in enumerate(votes) if n * 100 >= sum(votes) * percent]
        found = rule.HighestAveragesAllocator(method).calc(admitted, seats)
        won = {each.name: each.seats for each in found.allocation}
        assert result.seats_by_choice == tuple(won.get(name, 0) for name in names)
        compared += 1
    assert compared > ELECTIONS // 2


def test_the_model_finds_the_same_leaders_by_schulze_with_no_opinion(rng: random.Random) -> None:
    for _ in range(ELECTIONS // 4):
        choices = range(rng.randint(2, 5))
        names = tuple(map(str, choices))
        asked = Question("q", "?", names, "schulze", 1, len(names), no_opinion=True)
        papers = [
            {each: rng.randint(0, 3) for each in rng.sample(choices, rng.randint(1, len(names)))}
            for _ in range(rng.randint(1, 15))
        ]
        answers = (
            [sorted(c for c in paper if paper[c] == rank) for rank in sorted(set(paper.values()))]
            for paper in papers
        )
        result = count(asked, Counter(pack(asked, each) for each in answers), b"")
        pairs = tuple(
            tuple(sum(a in p and b in p and p[a] < p[b] for p in papers) for b in choices)
            for a in choices
        )
        ahead = models.schulze(pairs)
        assert result.pairs == pairs
        assert result.order[0] == tuple(b for b in choices if not any(row[b] for row in ahead))
