"""How a result shows cumulative votes, and a limit on yes votes."""

import csv
import io

import pytest

from quorate_counting.publishing.export import write_csv, write_page
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.sections import sections
from support.samples.results import counted, published

MINORITY = {"1110": 7, "0003": 3}


def test_cumulative_percentages_are_of_the_votes_and_the_valid_ones_are_ballots():
    [section] = sections(published(counted("cumulative", MINORITY, seats=3)), name=str)
    shown = [(row.name, row.figure, row.aside) for row in section.chart.rows]
    assert shown[:2] == [("Dan", "9", "30.0%"), ("Ann", "7", "23.3%")]
    assert section.chart.key == "Percentages of the votes given (30 in all)"
    assert section.ballots == "10 valid ballots, 0 blank"


def test_cumulative_result_of_blank_ballots_has_no_percentages():
    [section] = sections(published(counted("cumulative", {"": 2}, seats=3)))
    assert {row.aside for row in section.chart.rows} == {""}


@pytest.mark.parametrize(
    ("example", "sentence", "rows"),
    [
        (
            counted("cumulative", MINORITY, seats=4, max_per_candidate=3),
            "Votes on each ballot: 4, and at most 3 for one candidate.",
            {"votes on each ballot": "4", "most votes for one candidate": "3"},
        ),
        (
            counted("yes-no-abstain", {"2201": 3}, seats=2, max_yes=2),
            "Yes votes on each ballot: at most 2.",
            {"most yes votes on each ballot": "2"},
        ),
    ],
)
def test_exports_state_the_limits(example, sentence, rows):
    publication = published(example)
    assert sentence in write_page(publication).decode()
    table = csv.DictReader(io.StringIO(write_csv(publication).decode("utf-8-sig")))
    assert rows.items() <= {row["what"]: row["amount"] for row in table}.items()


def test_cumulative_question_by_heads_does_not_say_that_a_voter_has_one_vote():
    question, _ = counted("cumulative", MINORITY, seats=3, weighted=False)
    assert describe_rules(question) == ["All ballots count equally."]
