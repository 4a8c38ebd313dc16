"""Random ballots: every rule counts as its wording does, and keeps its promises."""

import json
from collections import Counter
from itertools import product

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from quorate_counting import Answer, Question, check, count, pack
from quorate_counting.registry import METHODS, find_method
from quorate_record.audit.without_votes import read_result

from . import counting_models as models

OFTEN = settings(max_examples=2 * settings().max_examples)
Election = tuple[Question, list[tuple[Answer, int]]]
TIES = ("lot", "ballot-order", "none")
GRADES = ("bad", "fair", "good", "best")


def ask(method: str, choices: int, seats: int = 1, **members: str) -> Question:
    names = tuple(map(str, range(choices)))
    grades = GRADES if find_method(method).scale == "grades" else ()
    grades = grades[:3] if find_method(method).yes_or_no else grades
    seats = 1 if find_method(method).single_seat else seats
    return Question("q", "?", names, method, 1, choices, seats, grades=grades, **members)  # type: ignore[arg-type]


@st.composite
def rankings(draw: st.DrawFn) -> tuple[int, list[tuple[int, ...]]]:
    """Give a number of choices, and papers that rank some of them: few kinds, for many ties."""
    choices = draw(st.integers(1, 6))
    one = st.permutations(range(choices)).flatmap(
        lambda order: st.integers(1, choices).map(lambda length: tuple(order[:length]))
    )
    kinds = draw(st.lists(one, min_size=1, max_size=8))
    papers = [kind for kind in kinds for _ in range(draw(st.integers(1, 9)))]
    return choices, papers


@st.composite
def elections(draw: st.DrawFn) -> Election:
    """Give a question by any rule, and answers with weights; ranks may be shared in all of them."""
    choices = draw(st.integers(1, 5))
    method, ties = (
        draw(st.sampled_from([each.short_name for each in METHODS.values()])),
        draw(st.sampled_from(TIES)),
    )
    choices = 3 if find_method(method).is_motion else choices
    asked = ask(method, choices, draw(st.integers(1, choices)), ties=ties)
    one = st.lists(st.integers(-1, asked.best), min_size=choices, max_size=choices)
    numbers = draw(st.lists(one, max_size=8))
    return asked, [(as_answer(asked, each), draw(st.integers(1, 1_000_000))) for each in numbers]


def as_answer(asked: Question, numbers: list[int]) -> Answer:
    """Make an answer of a number for each choice: a score, a rank, or whether it is chosen."""
    if max(numbers) < 0:
        return ()
    if asked.counting_method.cumulative:
        return tuple(max(0, number) for number in numbers) if max(numbers) else ()
    if asked.kind == "scoring":
        return tuple(numbers)
    if asked.kind == "choosing":
        return tuple(choice for choice, number in enumerate(numbers) if number > 0)
    ranks = [tuple(c for c, n in enumerate(numbers) if n == rank) for rank in range(6)]
    return tuple(filter(None, ranks))


def profile_of(election: Election, *, times: int = 1) -> Counter[bytes]:
    asked, answers = election
    profile = Counter[bytes]()
    for answer, weight in answers:
        profile[pack(asked, answer)] += weight * times
    return profile


@pytest.mark.long
@OFTEN
@given(rankings(), st.integers(1, 4))
def test_scottish_stv_agrees_with_a_model_of_the_order_at_every_stage(
    papers: tuple[int, list[tuple[int, ...]]], seats: int
) -> None:
    choices, ballots = papers
    result = count(ask("scottish-stv", choices, seats), Counter(map(bytes, ballots)), b"")
    try:
        elected, stages = models.scottish(ballots, choices, seats)
    except models.Lot:
        assert "lot" in {tie.by for tie in result.ties}
        return
    assert [[votes * 100_000 for votes in stage] for stage in stages] == [
        list(each.votes) for each in result.rounds
    ]
    assert result.elected == tuple(elected)
    for each in result.rounds:
        assert sum(each.votes) + each.lost + each.cut == len(ballots) * 100_000
        assert min(each.lost, each.cut) >= 0


@pytest.mark.long
@OFTEN
@given(rankings())
def test_irv_agrees_with_a_model_that_excludes_one_choice_at_a_time(
    papers: tuple[int, list[tuple[int, ...]]],
) -> None:
    choices, ballots = papers
    result = count(ask("irv", choices), Counter(map(bytes, ballots)), b"")
    try:
        assert result.elected == (models.instant_runoff(ballots, choices),)
    except models.Lot:
        assert "lot" in {tie.by for tie in result.ties}


@given(st.integers(1, 5), st.data())
def test_schulze_agrees_with_a_model_that_tries_every_path(
    choices: int, data: st.DataObject
) -> None:
    """Ranks may be shared, and who has none is behind all that have one."""
    asked = ask("schulze", choices)
    ranks = st.lists(st.integers(0, 5), min_size=choices, max_size=choices)
    papers = data.draw(st.lists(ranks, min_size=1, max_size=12))
    answers = [as_answer(asked, [-1 if rank == 5 else rank for rank in each]) for each in papers]
    assume(any(answers))
    result = count(asked, Counter(pack(asked, each) for each in answers), b"")
    for a, b in product(range(choices), repeat=2):
        assert result.pairs[a][b] == sum(each[a] < each[b] for each in papers if set(each) != {5})
    ahead = models.schulze(result.pairs)
    left = set(range(choices))
    for level in result.order:
        assert set(level) == {b for b in left if not any(ahead[a][b] for a in left)}
        left -= set(level)
    assert not left


@OFTEN
@given(st.lists(st.lists(st.integers(-1, 3), min_size=3, max_size=3), min_size=1, max_size=9))
def test_majority_judgment_agrees_with_a_model_that_removes_medians_one_by_one(
    answers: list[list[int]],
) -> None:
    judged = ask("majority-judgment", 3)
    assume(all(check(judged, answer) == "" for answer in answers))
    result = count(judged, Counter(pack(judged, answer) for answer in answers), b"")
    merits = [
        models.middle_grades([max(answer[choice], 0) for answer in answers]) for choice in range(3)
    ]
    for level, after in zip(result.order, result.order[1:], strict=False):
        assert merits[level[0]] > merits[after[0]]
    assert all(merits[choice] == merits[level[0]] for level in result.order for choice in level)


@pytest.mark.long
@OFTEN
@given(elections())
def test_every_profile_has_a_result_that_reads_back_what_it_writes(election: Election) -> None:
    asked, _ = election
    profile = profile_of(election)
    result = count(asked, profile, b"seed")
    assert read_result(asked, json.loads(result.canonical(asked))) == result
    assert result.blank + result.valid + result.void == sum(profile.values())
    assert len(result.elected) <= asked.seats
    assert asked.counting_method.lists or len(set(result.elected)) == len(result.elected)
    if asked.kind == "ranking" and result.valid and asked.ties != "none":
        assert len(result.elected) == asked.seats


@pytest.mark.long
@OFTEN
@given(elections(), st.integers(2, 1_000_000))
def test_a_weighted_ballot_counts_like_that_many_equal_ballots(
    election: Election, weight: int
) -> None:
    """But for rounded quotas and transfers, which do not grow evenly, and for the lot."""
    asked, _ = election
    assume(not asked.counting_method.transfers_surplus)
    once = count(asked, profile_of(election), b"")
    more = count(asked, profile_of(election, times=weight), b"")
    assume(not any(tie.by in TIES for tie in once.ties))
    assert (once.elected, once.order) == (more.elected, more.order)


@pytest.mark.long
@OFTEN
@given(elections(), st.permutations(range(5)))
def test_renumbering_the_choices_renumbers_the_result(election: Election, order: list[int]) -> None:
    asked, answers = election
    numbers = [number for number in order if number < len(asked.choices)]
    once = count(asked, profile_of(election), b"")
    assume(not any(tie.by in TIES for tie in once.ties))

    def renumber(answer: Answer) -> Answer:
        if asked.kind == "scoring":
            return tuple(answer[numbers.index(place)] for place in range(len(answer)))  # type: ignore[return-value]
        if asked.kind == "choosing":
            return tuple(sorted(numbers[choice] for choice in answer))  # type: ignore[index]
        return tuple(tuple(sorted(numbers[choice] for choice in rank)) for rank in answer)  # type: ignore[union-attr]

    again = count(asked, profile_of((asked, [(renumber(a), w) for a, w in answers])), b"")
    assert {numbers[choice] for choice in once.elected} == set(again.elected)


@given(rankings())
def test_schulze_elects_a_condorcet_winner_and_irv_a_majority_winner(
    papers: tuple[int, list[tuple[int, ...]]],
) -> None:
    choices, ballots = papers
    profile = Counter(map(bytes, ballots))
    result = count(ask("schulze", choices), profile, b"")
    for a in range(choices):
        if all(result.pairs[a][b] > result.pairs[b][a] for b in range(choices) if a != b):
            assert result.elected == (a,)
    first = Counter(ballot[0] for ballot in ballots)
    for choice, votes in first.items():
        if votes * 2 > len(ballots):
            assert count(ask("irv", choices), profile, b"").elected == (choice,)
            assert result.elected == (choice,)
