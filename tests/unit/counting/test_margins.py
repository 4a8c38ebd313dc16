"""Whether further votes could change an outcome, on cases just either side of the line."""

import pytest

from quorate_counting import Question, count, pack
from quorate_counting.decision import with_casting_vote
from quorate_counting.margins import Further, could_add_up, could_turn, lower_bound, margin


def count_rankings(method, ballots, **options):
    """Count ballots such as `{"AB": 3}`: three that rank A and then B."""
    fields = {"id": "q", "text": "?", "choices": ["A", "B", "C"], "method": method}
    question = Question.from_json(fields | options)
    profile = {}
    for order, weight in ballots.items():
        profile[pack(question, [[question.choices.index(name)] for name in order])] = weight
    return question, count(question, profile, b"lot")


def could_change(question, result, votes):
    return could_add_up(question, result, Further(absent=votes), Further())


@pytest.mark.parametrize(
    ("ballots", "options", "safe_votes"),
    [
        # None of the above keeps the second seat vacant, by 4 votes against B.
        ({"ACB": 7, "ABC": 3}, {"seats": 2, "none_of_the_above": "C"}, 3),
        # A has 10 to 2 against the default option, and needs 2 to 1.
        ({"ACB": 10, "CAB": 2}, {"default_option": "C", "ratios": {"A": "2:1"}}, 3),
        # B is dropped, since 10 votes rank it above the default option and 13 must.
        ({"BAC": 10, "ACB": 9}, {"default_option": "C", "option_quorum": 13}, 2),
    ],
)
def test_schulze_is_safe_up_to_the_votes_that_could_break_a_rule(ballots, options, safe_votes):
    question, result = count_rankings("schulze", ballots, **options)
    assert result.elected == (0,)
    assert could_change(question, result, safe_votes) is False
    assert could_change(question, result, safe_votes + 1) is None


def test_a_seat_that_a_standing_tie_leaves_open_is_not_safe():
    question, result = count_rankings("schulze", {"ABC": 9, "ACB": 9}, seats=2, ties="none")
    assert result.elected == (0,)
    assert could_change(question, result, 1) is None


def test_a_seat_stays_at_stake_if_none_of_the_above_is_not_safely_ahead():
    ballots = {"ACB": 6, "ABC": 5}
    question, result = count_rankings("schulze", ballots, seats=2, none_of_the_above="C")
    assert could_change(question, result, 1) is None


def test_any_vote_could_change_a_count_without_a_valid_one():
    question, result = count_rankings("irv", {"": 4})
    assert could_change(question, result, 1) is True


def test_no_votes_change_a_transfer_count_with_seats_for_all():
    question, result = count_rankings("scottish-stv", {"AB": 1}, seats=3)
    assert could_change(question, result, 100) is False


def test_irv_is_safe_if_the_exclusions_and_the_final_majority_are():
    question, result = count_rankings("irv", {"A": 40, "B": 42, "CA": 12})
    assert result.elected == (0,)
    assert could_change(question, result, 9) is False
    assert could_change(question, result, 10) is None


def test_star_is_safe_up_to_the_lead_in_its_runoff():
    question = Question("q", "?", ("A", "B", "C"), "star", max=3)
    profile = {pack(question, (5, 4, 0)): 13, pack(question, (4, 5, 0)): 10}
    result = count(question, profile, b"lot")
    assert could_change(question, result, 2) is False
    assert could_change(question, result, 3) is None


def test_blank_papers_could_cost_a_majority_of_all_ballots():
    majority = {"more_than": "1/2", "of": "ballots"}
    fields = {"id": "q", "text": "?", "choices": ["A"], "method": "plurality"}
    question = Question.from_json(fields | {"majority": majority})
    result = count(question, {pack(question, (0,)): 5, b"": 3}, b"lot")
    assert could_change(question, result, 1) is False
    assert could_change(question, result, 2) is True


def test_an_adopted_motion_could_turn_only_with_more_doubtful_votes_than_its_lead():
    question = Question.from_json({"id": "q", "text": "?", "method": "motion"})
    result = count(question, {pack(question, (0,)): 8, pack(question, (1,)): 3}, b"lot")
    assert result.needed == 6
    assert not could_turn(question, (result, 2))
    assert could_turn(question, (result, 3))


@pytest.mark.parametrize(
    ("options", "bound"),
    [({}, 5), ({"seats": 2}, 0), ({"default_option": "C"}, 0)],
)
def test_a_lower_bound_is_known_only_for_one_seat_without_a_default_option(options, bound):
    question, result = count_rankings("schulze", {"ABC": 10}, **options)
    assert lower_bound(question, result) == bound


def count_totals(method, votes, **options):
    """Count a question whose choices have these votes."""
    fields = {"id": "q", "text": "?", "method": method, **options}
    if method != "motion":
        fields["choices"] = list("ABC"[: len(votes)])
    question = Question.from_json(fields)
    profile = {pack(question, (choice,)): total for choice, total in enumerate(votes)}
    return question, count(question, profile, b"lot")


def test_a_winner_by_yes_votes_is_safe_until_no_votes_could_cost_the_majority():
    fields = {"id": "q", "text": "?", "choices": ["A"], "method": "yes-no-abstain"}
    question = Question.from_json(fields)
    result = count(question, {pack(question, (2,)): 5, pack(question, (0,)): 2}, b"lot")
    assert could_change(question, result, 2) is False
    assert could_change(question, result, 3) is True


def test_further_votes_could_bring_about_a_runoff_only_for_a_vacant_seat():
    majority = {"at_least": "2/3"}
    question, elected = count_totals("plurality", (20, 1), majority=majority)
    assert could_change(question, elected, 1) is False
    question, vacant = count_totals("plurality", (10, 10), majority=majority, runoff=False)
    assert vacant.decision == "vacant"
    assert could_change(question, vacant, 1) is False


def test_one_of_several_absent_papers_could_make_a_tie_for_the_chair():
    # One more yes makes 4 to 4, with 5 needed. Two make 5 to 4, with 6 needed.
    majority = {"more_than": "1/2", "of": "ballots"}
    question, result = count_totals("motion", (3, 4, 1), majority=majority, casting_vote=True)
    assert result.decision == "rejected"
    assert could_change(question, result, 2) is True


def test_star_is_not_safe_while_a_third_candidate_could_reach_the_runoff():
    question = Question("q", "?", ("A", "B", "C"), "star", max=3)
    result = count(question, {pack(question, (5, 4, 4)): 9, pack(question, (5, 4, 3)): 1}, b"lot")
    assert could_change(question, result, 1) is None


def test_star_is_not_safe_if_its_runoff_is_tied():
    question = Question("q", "?", ("A", "B"), "star", max=2, ties="none")
    result = count(question, {pack(question, (3, 3)): 2}, b"lot")
    assert could_change(question, result, 1) is None


def test_the_default_option_is_safe_while_no_option_could_pass_it():
    question, result = count_rankings("schulze", {"CAB": 5}, default_option="C")
    assert could_change(question, result, 4) is False
    assert could_change(question, result, 6) is None


def test_a_motion_that_the_chair_has_adopted_has_a_margin_of_one():
    question, tied = count_totals("motion", (4, 4), casting_vote=True)
    assert margin(question, with_casting_vote(question, tied, yes=True)) == 1
