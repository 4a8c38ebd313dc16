"""Withdrawals, none of the above and the other rules, on random ballots by every method."""

from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st

from quorate_cli.output.results import result_lines
from quorate_counting import Context, Headcount, Question, count, pack
from quorate_counting.publishing.export import write_csv
from quorate_counting.publishing.sections import sections
from quorate_counting.registry import METHODS
from quorate_office.i18n import translations
from quorate_record.audit.without_votes import read_result
from support.samples.results import published

from .test_counting import OFTEN, as_answer

NAMES = ["Ann", "Ben", "Cyn", "Dan"]
FOR_PEOPLE = [each for each in METHODS.values() if not each.is_motion]
WITH_NONE = [each for each in METHODS.values() if "none_of_the_above" in each.options]
MAJORITIES = st.fixed_dictionaries(
    {
        "at_least": st.sampled_from(["1/3", "1/2", "2/3", "1/1"]),
        "of": st.sampled_from(["yes+no", "yes+no+invalid", "ballots", "entitled"]),
    }
)
RULES = {
    "majority": MAJORITIES,
    "none_of_the_above": st.just(value=True),
    "no_opinion": st.booleans(),
    "threshold": st.just({"at_least": "1/4"}),
    "list_sizes": st.just([1, 2, 1, 3]),
}


def ask(method, seats, **fields):
    if method.scale == "grades" and not method.yes_or_no:
        fields["grades"] = ["poor", "fair", "good"]
    if not method.is_motion:
        fields |= {"choices": NAMES, "seats": 1 if method.single_seat else seats}
    return Question.from_json({"id": "q", "text": "?", "method": method.rule, **fields})


def draw_marks(data, question):
    """Return weighted ballots, each with a number for every choice; -1 leaves one out."""
    size = len(question.choices)
    marks = st.lists(st.integers(-1, question.best), min_size=size, max_size=size)
    return data.draw(st.lists(st.tuples(marks, st.integers(1, 9)), max_size=8))


def profile_of(question, ballots):
    profile = Counter()
    for marks, weight in ballots:
        profile[pack(question, as_answer(question, marks))] += weight
    return profile


@OFTEN
@given(st.sampled_from(FOR_PEOPLE), st.integers(1, 3), st.integers(0, 3), st.data())
def test_a_withdrawal_counts_as_if_the_candidate_had_never_stood(method, seats, gone, data):
    question = ask(method, seats, ties="ballot-order")
    ballots = draw_marks(data, question)
    result = count(question, profile_of(question, ballots), b"", Context(withdrawn=[gone]))
    without = replace(question, choices=question.choices[:gone] + question.choices[gone + 1 :])
    struck = [(marks[:gone] + marks[gone + 1 :], weight) for marks, weight in ballots]
    expected = count(without, profile_of(without, struck), b"")
    assert [question.choices[each] for each in result.elected] == [
        without.choices[each] for each in expected.elected
    ]
    assert result.valid == expected.valid
    assert result.void + result.blank == expected.void + expected.blank


@OFTEN
@given(st.sampled_from(WITH_NONE), st.integers(1, 5), st.data())
def test_none_of_the_above_is_never_elected_and_nobody_twice(method, seats, data):
    question = ask(method, seats, none_of_the_above=True)
    result = count(question, profile_of(question, draw_marks(data, question)), b"")
    assert len(set(result.elected)) == len(result.elected) <= question.seats
    assert set(result.elected) <= set(question.candidates)
    assert result.decision == ("elected" if len(result.elected) == question.seats else "vacant")


@given(st.sampled_from(WITH_NONE), st.integers(1, 5))
def test_voters_who_all_want_none_of_the_above_elect_nobody(method, seats):
    question = ask(method, seats, none_of_the_above=True)
    marks = [-1, -1, -1, -1, question.best]
    assert count(question, profile_of(question, [(marks, 100)]), b"").elected == ()


@pytest.mark.long
@OFTEN
@given(st.sampled_from(["meek/1", "scottish-stv/1"]), st.integers(1, 4), st.data())
def test_each_quota_that_re_opens_nominations_leaves_a_seat_vacant(rule, seats, data):
    question = ask(METHODS[rule], seats, none_of_the_above=True)
    against = data.draw(st.integers(1, 100))
    ballots = [*draw_marks(data, question), ([-1, -1, -1, -1, 0], against)]
    result = count(question, profile_of(question, ballots), b"")
    quota = result.valid // (seats + 1) + 1
    # One vote is spare for the decimals that transfers cut off.
    assert seats - len(result.elected) >= (against - 1) // quota


@pytest.mark.long
@OFTEN
@given(st.sampled_from(list(METHODS.values())), st.integers(1, 5), st.data())
def test_every_result_reads_back_and_can_be_published(method, seats, data):
    options = {name: rule for name, rule in RULES.items() if name in method.options}
    options["quorum"] = st.sampled_from([{"at_least": 9}, {"more_than": "1/5", "by": "both"}])
    if not method.is_motion:
        options["ties"] = st.just("none")
    fields = data.draw(st.fixed_dictionaries({}, optional=options))
    if "default_option" in method.options and data.draw(st.booleans()):
        assume("none_of_the_above" not in fields)
        seats, fields = 1, fields | {"default_option": "No change", "ratios": {"Ann": "2:1"}}
    question = ask(method, seats, **fields)
    withdrawn = data.draw(st.sets(st.integers(0, 3)))
    context = Context(entitled=Headcount(80, 80), withdrawn=withdrawn)
    result = count(question, profile_of(question, draw_marks(data, question)), b"", context)
    assert read_result(question, result.as_json(question)) == result
    publication = published((question, result))
    [section] = sections(publication, translations("de").gettext, str)
    assert len(section.chart.rows) == len(question.choices)
    assert sum(row.is_winner for row in section.chart.rows) == (
        result.decision == "adopted" or len(set(result.elected))
    )
    for chart in (section.chart, *section.rounds):
        lengths = [each.length for row in chart.rows for each in row.segments]
        assert all(0 <= float(each.removesuffix("%")) <= 100 for each in lengths)
    assert b"outcome: " in write_csv(publication)
    assert next(result_lines(publication))
    assert publication.digest in list(result_lines(publication))[-2]
