"""Quorums, majorities and the other rules of statutes, on worked examples."""

from dataclasses import replace

import pytest

from quorate_counting import Context, Headcount, Question, QuestionError, Result, count, pack
from quorate_counting.decision import runoff_candidates, runoff_question, with_casting_vote
from quorate_counting.slate import why_cannot_withdraw

TWO_THIRDS = {"at_least": "2/3"}
HALF = {"more_than": "1/2"}


def ask(method, choices="", **options):
    fields = {"id": "q", "text": "?", "method": method, **options}
    question = Question.from_json(fields | ({"choices": list(choices)} if choices else {}))
    assert Question.from_json(question.as_json()) == question
    return question


def counted(question, answers, **context):
    profile = {pack(question, answer): weight for answer, weight in answers.items()}
    result = count(question, profile, b"lot", Context(**context))
    assert Result.from_json(question, result.as_json(question)) == result
    return result


def chosen(*votes, blank=0):
    return {(choice,): got for choice, got in enumerate(votes)} | {(): blank}


def ranked(question, **ballots):
    """`AB=3` is three ballots that rank A and then B."""
    ranks = lambda order: tuple((question.choices.index(name),) for name in order)  # noqa: E731
    return {ranks(order): weight for order, weight in ballots.items()}


def names(question, choices):
    return "".join(question.choices[choice] for choice in choices)


@pytest.mark.parametrize(
    ("majority", "votes", "decision", "needed"),
    [
        (TWO_THIRDS, (30, 15, 15), "adopted", 30),
        (TWO_THIRDS | {"of": "ballots"}, (30, 15, 15), "rejected", 40),
        (TWO_THIRDS | {"of": "entitled"}, (30, 15, 15), "rejected", 67),
        (HALF | {"of": "ballots"}, (30, 15, 15), "rejected", 31),
        (TWO_THIRDS, (66, 33, 0), "adopted", 66),
        ({"more_than": "2/3"}, (66, 33, 0), "rejected", 67),
        (TWO_THIRDS, (66, 34, 0), "rejected", 67),
        ({"more_than": "2/3"}, (66, 34, 0), "rejected", 67),
        (HALF, (10, 10, 0), "rejected", 11),
        (HALF, (0, 0, 20), "rejected", 1),
        (TWO_THIRDS, (0, 0, 20), "rejected", 1),
        (HALF, (1, 0, 19), "adopted", 1),
        (HALF, (0, 0, 0), "rejected", 1),
        ({"at_least": "1/1"}, (9, 0, 1), "adopted", 9),
        (TWO_THIRDS, (2 * 10**30 - 1, 10**30, 0), "rejected", 2 * 10**30),
    ],
)
def test_a_motion_needs_its_majority(majority, votes, decision, needed):
    result = counted(ask("motion", majority=majority), chosen(*votes), entitled=Headcount(100, 100))
    assert (result.decision, result.needed) == (decision, needed)
    assert result.elected == result.ties == ()


@pytest.mark.parametrize(("yes", "decision"), [(True, "adopted"), (False, "rejected")])
def test_a_tied_motion_waits_for_the_casting_vote(yes, decision):
    question = ask("motion", casting_vote=True)
    tied = counted(question, chosen(10, 10, 3))
    assert tied.decision == "tied"

    decided = with_casting_vote(question, tied, yes=yes)

    assert (decided.decision, decided.counts) == (decision, (10, 10, 3))
    with pytest.raises(ValueError, match="does not await"):
        with_casting_vote(question, decided, yes=yes)


@pytest.mark.parametrize(
    ("votes", "of"), [((0, 0, 20), "yes+no"), ((9, 10, 0), "yes+no"), ((10, 10, 5), "ballots")]
)
def test_a_motion_is_tied_only_if_one_more_yes_would_adopt_it(votes, of):
    question = ask("motion", casting_vote=True, majority={"of": of})
    assert counted(question, chosen(*votes)).decision == "rejected"


@pytest.mark.parametrize(
    ("entitled", "blank", "decision"),
    [(999, 0, "adopted"), (1000, 0, "no-quorum"), (1000, 1, "adopted")],
)
def test_a_quorum_of_a_third_counts_blank_ballots(entitled, blank, decision):
    question = ask("motion", quorum={"at_least": "1/3"})
    result = counted(question, chosen(333, blank=blank), entitled=Headcount(entitled, entitled))
    assert result.decision == decision


def test_a_rule_about_the_electorate_is_refused_if_its_size_is_unknown():
    with pytest.raises(QuestionError, match="entitled"):
        counted(ask("motion", quorum={"at_least": "1/3"}), chosen(5))


@pytest.mark.parametrize("method", ["plurality", "scottish-stv", "dhondt"])
def test_without_a_quorum_nobody_is_elected(method):
    question = ask(method, "AB", quorum={"at_least": 4})
    answers = ranked(question, A=2, B=1) if question.kind == "ranking" else chosen(2, 1)
    result = counted(question, answers)
    assert (result.decision, result.elected, result.counts) == ("no-quorum", (), (2, 1))
    assert not any(each.elected for each in result.rounds)


@pytest.mark.parametrize(
    ("of", "needed", "elected"),
    [("valid", 49, (0,)), ("valid+invalid", 50, ()), ("ballots", 52, ())],
)
def test_invalid_ballots_are_in_the_base_only_if_the_rule_says_so(of, needed, elected):
    question = ask("plurality", "AB", majority=HALF | {"of": of})
    result = counted(question, chosen(49, 48, blank=3), invalid=2)
    assert (result.needed, result.elected) == (needed, elected)


@pytest.mark.parametrize(("by", "is_met"), [("weight", True), ("heads", False), ("both", False)])
def test_a_quorum_is_measured_in_heads_or_weight_as_its_rule_says(by, is_met):
    question = ask("motion", quorum={"at_least": "1/2", "by": by})
    result = counted(
        question, chosen(30, 12), voted=Headcount(42, 62), entitled=Headcount(100, 120)
    )
    assert result.quorum.met is is_met


def test_the_same_ballots_reach_three_quarters_by_weight_but_not_by_heads():
    question = ask("motion", majority={"at_least": "3/4"})
    assert counted(question, chosen(50, 12), weighted=True).decision == "adopted"
    assert counted(question, chosen(30, 12)).decision == "rejected"


@pytest.mark.parametrize(("weighted", "needed"), [(True, 61), (False, 51)])
def test_a_majority_of_the_entitled_uses_weights_only_in_a_weighted_count(weighted, needed):
    question = ask("motion", majority={"of": "entitled"})
    result = counted(question, chosen(55), entitled=Headcount(100, 120), weighted=weighted)
    assert result.needed == needed


def test_without_a_majority_the_first_two_go_to_a_runoff():
    question = ask("plurality", "ABC", majority=HALF)
    result = counted(question, chosen(45, 30, 25, blank=10))
    assert (result.decision, result.needed, result.elected) == ("run-off", 51, ())
    assert runoff_question(question, result) == ask("plurality", "AB")


def test_a_tie_for_the_runoff_is_shown_and_no_lot_is_drawn():
    result = counted(ask("plurality", "ABC", majority=HALF), chosen(50, 25, 25))
    assert (result.elected, result.runoff) == ((), (0, 1, 2))
    assert [(tie.step, tie.among) for tie in result.ties] == [("runoff", (1, 2))]


def test_a_runoff_is_only_for_the_open_seats():
    question = ask("plurality", "ABCD", seats=2, majority=HALF)
    result = counted(question, {(0, 1): 4, (0, 2): 3, (0, 3): 2, (1,): 1})
    assert (result.elected, result.runoff) == ((0,), (1, 2))
    assert runoff_question(question, result) == ask("plurality", "BC")


@pytest.mark.parametrize(("choices", "options"), [("AB", {"runoff": False}), ("A", {})])
def test_without_a_runoff_or_a_rival_the_seat_is_vacant(choices, options):
    question = ask("plurality", choices, majority={"of": "ballots"}, **options)
    assert counted(question, chosen(*[4, 3][: len(choices)], blank=5)).decision == "vacant"


@pytest.mark.parametrize(
    ("of", "elected", "decision"), [("yes+no", "ABD", "elected"), ("ballots", "AB", "vacant")]
)
def test_yes_no_abstain_elects_the_candidates_who_reach_the_majority(of, elected, decision):
    question = ask("yes-no-abstain", "ABCD", seats=3, majority={"of": of})
    votes = [(30, 10, 10), (26, 24, 0), (20, 20, 10), (12, 5, 33)]
    columns = [[2] * yes + [0] * no + [-1] * abstain for yes, no, abstain in votes]
    ballots = list(zip(*columns, strict=True))
    result = counted(question, {ballot: ballots.count(ballot) for ballot in ballots})
    assert (names(question, result.elected), result.decision) == (elected, decision)
    assert result.grades[3] == (5, 33, 12)


@pytest.mark.parametrize("method", ["irv", "scottish-stv", "meek"])
def test_reopened_nominations_leave_the_seat_vacant(method):
    question = ask(method, "AB", none_of_the_above="R")
    result = counted(question, ranked(question, A=40, R=35, BR=20, BA=5))
    assert (result.decision, result.elected) == ("vacant", ())


@pytest.mark.parametrize("method", ["scottish-stv", "meek"])
def test_none_of_the_above_passes_its_surplus_to_its_next_copy(method):
    question = ask(method, "AB", seats=3, none_of_the_above="R")
    result = counted(question, ranked(question, R=60, A=25, B=15))
    assert (result.decision, result.elected) == ("vacant", (0,))
    assert sum(each.elected.count(2) for each in result.rounds) == 2
    assert {sum(each.votes) + each.lost + each.cut for each in result.rounds} == {100 * result.unit}


@pytest.mark.parametrize("method", ["scottish-stv", "meek"])
@pytest.mark.parametrize(
    ("ballots", "elected"),
    [({"A": 50, "B": 40, "R": 10}, "AB"), ({"A": 50, "B": 10, "R": 40}, "A")],
)
def test_unopposed_candidates_must_still_beat_none_of_the_above(method, ballots, elected):
    question = ask(method, "AB", seats=2, none_of_the_above="R")
    assert names(question, counted(question, ranked(question, **ballots)).elected) == elected


@pytest.mark.parametrize("method", ["approval", "schulze", "score", "star", "star/2"])
def test_only_candidates_ahead_of_none_of_the_above_are_elected(method):
    question = ask(method, "AB", seats=2, none_of_the_above=True)
    answers = {
        "choosing": {(0, 2): 2, (0, 1): 1},
        "ranking": {((0,), (2,), (1,)): 3},
        "scoring": {(5, 1, 3): 3},
    }[question.kind]
    result = counted(question, answers)
    assert (result.decision, result.elected) == ("vacant", (0,))


def test_a_tie_with_none_of_the_above_elects_nobody():
    result = counted(ask("plurality", "A", none_of_the_above=True), chosen(5, 5))
    assert (result.decision, result.elected, result.ties) == ("vacant", (), ())


@pytest.mark.parametrize(
    ("options", "dropped", "winner", "decision"),
    [
        ({}, "", "A", "adopted"),
        ({"ratios": {"A": "3:1"}, "option_quorum": 48}, "A", "B", "adopted"),
        ({"ratios": {"A": "7:3"}}, "", "A", "adopted"),
        ({"option_quorum": 71}, "A", "B", "adopted"),
        ({"option_quorum": 101}, "AB", "D", "rejected"),
    ],
)
def test_options_must_beat_the_default_by_their_ratio(options, dropped, winner, decision):
    question = ask("schulze", "AB", default_option="D", **options)
    result = counted(question, ranked(question, ABD=60, BAD=10, BDA=30))
    assert names(question, result.dropped) == dropped
    assert (names(question, result.elected), result.decision) == (winner, decision)


@pytest.mark.parametrize(("no_opinion", "winner"), [(True, "A"), (False, "B")])
def test_with_no_opinion_an_unranked_choice_is_not_ranked_last(no_opinion, winner):
    question = ask("schulze", "ABC", no_opinion=no_opinion)
    result = counted(question, ranked(question, ABC=3, BAC=1, BC=3))
    assert names(question, result.elected) == winner


@pytest.mark.parametrize("method", ["plurality", "scottish-stv", "meek", "schulze", "star/2"])
def test_with_fewer_candidates_than_seats_the_rest_is_vacant(method):
    question = ask(method, "AB", seats=3)
    answer = {"choosing": (0, 1), "ranking": ((0,), (1,)), "scoring": (5, 4)}[question.kind]
    result = counted(question, {answer: 3})
    assert (result.decision, result.elected) == ("vacant", (0, 1))


@pytest.mark.parametrize("method", ["irv", "scottish-stv", "meek", "schulze"])
def test_preferences_move_up_when_a_candidate_withdraws(method):
    question = ask(method, "ABC")
    result = counted(question, ranked(question, AC=5, B=4, C=1, A=2), withdrawn={0})
    assert (result.elected, result.withdrawn, result.valid, result.void) == ((2,), (0,), 10, 2)


@pytest.mark.parametrize("method", ["score", "star", "majority-judgment", "yes-no-abstain"])
def test_a_withdrawn_candidate_gets_no_score(method):
    grades = {"grades": ["bad", "fair", "good"]} if method == "majority-judgment" else {}
    result = counted(ask(method, "ABC", **grades), {(2, 0, 2): 3, (2, -1, -1): 1}, withdrawn={0})
    assert (result.elected, result.valid, result.void) == ((2,), 3, 1)


def test_when_everybody_withdraws_nobody_is_elected():
    result = counted(ask("plurality", "AB"), chosen(2, 1), withdrawn={0, 1})
    assert (result.elected, result.counts, result.void) == ((), (0, 0), 3)


def test_only_a_standing_candidate_can_withdraw():
    question = ask("plurality", "AB", none_of_the_above=True)
    assert [bool(why_cannot_withdraw(question, n, {1})) for n in range(4)] == [0, 1, 1, 1]
    assert why_cannot_withdraw(ask("motion"), 0)


@pytest.mark.parametrize(
    ("method", "options", "seats"),
    [
        ("dhondt", {}, (4, 2, 1)),
        ("sainte-lague", {}, (3, 2, 2)),
        ("dhondt", {"threshold": {"at_least": "24/100"}}, (5, 2, 0)),
        ("dhondt", {"list_sizes": [2, 9, 9]}, (2, 3, 2)),
        ("sainte-lague", {"list_sizes": [1, 1, 1]}, (1, 1, 1)),
    ],
)
def test_lists_get_seats_by_highest_averages(method, options, seats):
    result = counted(ask(method, "ABC", seats=7, **options), chosen(53, 24, 23))
    assert result.seats_by_choice == seats


@pytest.mark.parametrize(("seats", "given", "ties"), [(2, (1, 0), 1), (3, (2, 1), 0)])
def test_equal_averages_are_a_tie_only_for_the_last_seat(seats, given, ties):
    result = counted(ask("dhondt", "AB", seats=seats, ties="none"), chosen(20, 10))
    assert (result.seats_by_choice, len(result.ties)) == (given, ties)


@pytest.mark.parametrize(("method", "winner"), [("star", "C"), ("star/2", "B")])
def test_star_2_breaks_a_three_way_tie_by_fives(method, winner):
    question = ask(method, "ABCD")
    ballots = [(0, 5, 3, 3), (1, 1, 4, 5), (0, 1, 3, 4), (1, 5, 1, 0), (3, 1, 2, 1)]
    assert names(question, counted(question, dict.fromkeys(ballots, 1)).elected) == winner


def test_tied_candidates_are_all_elected_if_there_are_seats_for_all():
    assert counted(ask("star/2", "AB", seats=2, ties="none"), {(3, 3): 2}).elected == (0, 1)


def test_meek_passes_a_share_of_every_ballot_through_the_elected():
    question = ask("meek", "ABCD", seats=2)
    result = counted(question, ranked(question, A=26, AC=21, BA=8, D=12))
    assert names(question, result.elected) == "AC"
    assert result.figure(result.rounds[0].quota) == "22.333333334"


@pytest.mark.parametrize(
    ("method", "options", "field"),
    [
        ("motion", {"majority": {"at_least": "3/2"}}, "majority.at_least"),
        ("motion", {"majority": {"at_least": "0/2"}}, "majority.at_least"),
        ("motion", {"majority": {"at_least": "1/0"}}, "majority.at_least"),
        ("motion", {"majority": {"at_least": 0.667}}, "majority.at_least"),
        ("motion", {"majority": {"at_least": "66%"}}, "majority.at_least"),
        ("motion", {"majority": {"more_than": "1/1"}}, "majority.more_than"),
        ("motion", {"majority": HALF | TWO_THIRDS}, "majority"),
        ("motion", {"majority": "2/3"}, "majority"),
        ("motion", {"majority": {"of": "valid"}}, "majority.of"),
        ("motion", {"majority": TWO_THIRDS, "casting_vote": True}, "casting_vote"),
        ("motion", {"quorum": {"at_least": 0}}, "quorum.at_least"),
        ("motion", {"quorum": {"at_least": True}}, "quorum.at_least"),
        ("motion", {"quorum": {"at_least": 5, "by": "both"}}, "quorum.by"),
        ("motion", {"quorum": {"by": "heads"}}, "quorum"),
        ("motion", {"choices": ["No", "Yes"]}, "choices"),
        ("motion", {"choices": ["Yes", "Abstain"]}, "choices"),
        ("motion", {"choices": list("ABCD")}, "choices"),
        ("motion", {"seats": 2}, "seats"),
        ("motion", {"max": 2}, "max"),
        ("motion", {"ties": "ballot-order"}, "ties"),
        ("motion", {"shuffle": True}, "shuffle"),
        ("yes-no-abstain", {"grades": ["Yes", "No", "Abstain"]}, "grades"),
        ("irv", {"majority": HALF}, "majority"),
        ("plurality", {"runoff": 3}, "runoff"),
        ("plurality", {"details": {"C": {"statement": "x"}}}, "details"),
        ("plurality", {"details": {"A": {"link": "javascript:alert(1)"}}}, "details.A.link"),
        ("plurality", {"details": {"A": {"photo": "../a.jpg"}}}, "details.A.photo"),
        ("schulze", {"ratios": {"A": "3:1"}}, "ratios"),
        ("schulze", {"default_option": "D", "ratios": {"A": "1:3"}}, "ratios.A"),
        ("schulze", {"default_option": "D", "seats": 2}, "default_option"),
        ("dhondt", {"list_sizes": [3]}, "list_sizes"),
    ],
)
def test_an_invalid_rule_is_refused_with_its_field(method, options, field):
    choices = {} if method == "motion" else {"choices": ["A", "B"]}
    with pytest.raises(QuestionError, match=f"^{field}: "):
        Question.from_json({"id": "q", "text": "?", "method": method} | choices | options)


def test_a_question_has_version_2_only_if_version_1_cannot_express_it():
    assert ask("scottish-stv", "ABC", seats=2, ties="none").version == 1
    new = [ask("meek", "AB"), ask("approval", "AB", seats=3), ask("irv", "AB", shuffle=True)]
    assert {question.version for question in new} == {2}


def test_a_question_whose_seats_are_filled_has_no_runoff():
    question = ask("plurality", "AB", majority=HALF)
    with pytest.raises(ValueError, match="question q needs no run-off"):
        runoff_question(question, counted(question, chosen(3, 1)))


@pytest.mark.parametrize(
    ("changes", "candidates"),
    [
        ({}, (0, 1)),
        ({"decision": "no-quorum"}, ()),
        ({"decision": "undecided"}, ()),
        ({"elected": (2,)}, ()),
    ],
)
def test_a_standing_tie_goes_to_a_runoff_only_while_a_seat_is_open(changes, candidates):
    question = ask("plurality", "ABC", ties="none")
    result = replace(counted(question, chosen(3, 3, 1)), **changes)
    assert runoff_candidates(question, result) == candidates


def test_a_quorum_of_those_present_is_refused_outside_a_meeting():
    question = ask("motion", quorum={"at_least": 2, "counts": "present"})
    with pytest.raises(QuestionError, match=r"^present: only a meeting's vote"):
        counted(question, chosen(3, 1))


def test_options_that_tie_above_the_default_go_to_a_runoff_by_the_same_method():
    question = ask("schulze", "ABC", default_option="C", ties="none")
    result = counted(question, ranked(question, ABC=2, BAC=2))
    assert result.decision == "tied"
    assert runoff_question(question, result).method == "schulze"


def test_a_count_that_a_tie_stopped_goes_to_a_runoff_by_the_same_method():
    question = ask("irv", "ABC", ties="none")
    result = counted(question, ranked(question, A=3, B=2, C=2))
    assert runoff_question(question, result).method == "irv"


def test_yes_votes_have_one_base_for_all_candidates_if_it_is_the_ballots():
    question = ask("yes-no-abstain", "AB", majority=HALF | {"of": "ballots"})
    result = counted(question, {(2, 0): 5, (1, 2): 2})
    assert (result.base, result.needed) == (7, 4)


def test_a_tie_between_candidates_with_a_majority_gives_the_others_no_runoff():
    question = ask("approval", "ABCD", majority=HALF, ties="none")
    result = counted(question, {(0, 1): 5, (2,): 2, (3,): 1})
    assert (result.decision, result.runoff) == ("tied", ())


def test_a_majority_for_none_of_the_above_leaves_no_runoff():
    question = ask("plurality", "ABN", majority=HALF, none_of_the_above="N")
    result = counted(question, chosen(2, 1, 4))
    assert (result.decision, result.runoff) == ("vacant", ())


def test_no_tie_break_puts_a_candidate_ahead_of_none_of_the_above():
    question = ask("schulze", "AN", none_of_the_above="N", ties="ballot-order")
    assert counted(question, ranked(question, AN=2, NA=2)).elected == ()


def test_star_shows_no_rounds_after_none_of_the_above_has_won_a_seat():
    question = ask("star", "ABN", none_of_the_above="N", seats=2)
    result = counted(question, {(3, 1, 5): 4})
    assert (result.elected, len(result.rounds)) == ((), 2)


def test_nobody_can_withdraw_from_a_motion():
    assert why_cannot_withdraw(ask("motion"), 0) == "a motion has no candidates"
