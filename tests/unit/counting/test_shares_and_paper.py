"""How results read with shares, two majorities, paper ballots and hands."""

import csv
import io
import json
from dataclasses import replace

import pytest

from quorate_cli.output.results import result_lines
from quorate_counting import Context, Headcount, count
from quorate_counting.answers import SPOILT_PACKED
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.publication import PaperCount
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.sections import sections
from quorate_counting.publishing.turnout import describe_turnout
from quorate_office.i18n import translations
from quorate_office.publishing import write_certificate
from support.samples.double_majority import ABSTAIN, HALF, NO, YES, count_both, motion
from support.samples.results import EXAMPLES, published

OWNERS = Headcount(6, 100_000)
BALLOTS = [(YES, 41_250), (NO, 10_000), (NO, 12_550), (ABSTAIN, 2_500), (SPOILT_PACKED, 5)]


def with_terms(publication, **terms):
    return replace(publication, definition=replace(publication.definition, **terms))


def roof(ballots=BALLOTS, unit="0.01", **rules):
    question = motion(**rules)
    result = count_both(question, ballots, OWNERS)
    found = with_terms(published((question, result)), weighted=True, weight_unit=unit)
    weight = sum(each for _, each in ballots)
    return replace(found, voted=len(ballots), voted_weight=weight, electorate=OWNERS)


def forms(publication):
    """Return the result as people read it: page, certificate and terminal."""
    pages = write_page(publication), write_certificate(publication)
    return [*(each.decode() for each in pages), "\n".join(result_lines(publication))]


def test_every_form_has_both_majorities_in_shares_and_names_the_missed_one():
    both = roof(majority=HALF | {"by": "both"}, quorum=HALF | {"by": "both"})
    for text, total in zip(forms(both), ("1,000", "1,000", "1000.00"), strict=True):
        for words in (
            "Rejected",
            "412.50",
            "225.50",
            "The majority by heads was missed.",
            "By shares: More than half of yes and no votes were needed, that is 319.01.",
            "By heads: More than half of yes and no votes were needed, that is 2.",
            "more than half of 6 voters, that is 4; 5 voted.",
            f"more than half of all {total} shares, that is 500.01. Shares that voted: 663.05.",
            f"663.05 of {total} shares voted (66.3%).",
            "otes by heads",
        ):
            assert words in text
        assert "41250" not in text
    assert str(sections(both)[0].verdict).startswith(
        "Rejected: 412.50 yes, 225.50 no by shares; 1 yes, 2 no by heads. "
        "The majority by heads was missed."
    )
    assert sections(both)[0].figures == (
        "By shares: 412.50 yes, 225.50 no, 25.00 abstained, 0.05 void. "
        "By heads: 1 yes, 2 no, 1 abstained, 1 void."
    )


@pytest.mark.parametrize(
    ("ballots", "unit", "words"),
    [
        ([(YES, 1), (YES, 1), (NO, 5)], "", "The majority by weight was missed."),
        ([(YES, 1), (YES, 1), (NO, 5)], "1/1000", "2/1000 yes, 5/1000 no by shares; 2 yes, 1 no"),
        ([(NO, 5)], "", "Both majorities were missed."),
    ],
)
def test_the_verdict_names_the_majority_that_was_missed(ballots, unit, words):
    assert words in str(sections(roof(ballots, unit, heads_majority=HALF))[0].verdict)


def test_json_and_csv_have_whole_weights_and_their_unit():
    both = replace(roof(heads_majority=HALF), paper=PaperCount(ballots=2, marks=3))
    document = json.loads(write_json(both))
    assert (document["weight_unit"], document["counts"][0]["count"]) == ("0.01", 41_250)
    assert document["paper"] == {"ballots": 2, "marks": 3, "late_marks": 0, "missing": 1}
    rows = csv.DictReader(io.StringIO(write_csv(both).decode("utf-8-sig")))
    amounts = {(row["what"], row["choice"]): row["amount"] for row in rows}
    assert (amounts["votes", "Yes"], amounts["by heads: votes", "No"]) == ("41250", "2")
    assert (amounts["paper ballots", ""], amounts["weight unit: 0.01", ""]) == ("2", "0")


def test_rounds_have_the_decimals_of_the_unit_and_the_mark_of_the_language():
    shares = with_terms(published(EXAMPLES["re-open"]), weighted=True, weight_unit="0.1")
    [section] = sections(shares, translations("de").gettext)
    assert section.chart.threshold.endswith(" 2,6")
    assert section.rounds[0].rows[0].figure == "2,500000"


def test_a_question_by_heads_has_shares_only_in_its_quorum():
    question = motion(weighted=False, quorum={"at_least": 50_000, "by": "weight"})
    context = Context(entitled=OWNERS, voted=Headcount(3, 60_000))
    found = published((question, count(question, {YES: 2, NO: 1}, b"", context)))
    [section] = sections(with_terms(found, weight_unit="0.01"))
    assert section.verdict.headline == "Adopted: 2 yes, 1 no."
    assert "The quorum was 500.00 shares. Shares that voted: 600.00." in section.verdict.reasons
    assert "Quorum: at least 500.00 shares must vote." in section.rules


def test_pages_say_that_figures_are_weights():
    [section] = sections(roof(unit=""))
    assert "Votes are counted by weight." in section.verdict.reasons
    assert section.chart.title == "Votes by weight"


def test_the_ballot_states_both_majorities():
    question = motion(heads_majority={"at_least": "2/3"}, majority=HALF | {"of": "entitled"})
    assert " ".join(describe_rules(question, weighted=True, weight_unit="0.1")) == (
        "To be adopted, the motion needs two majorities. "
        "By shares: more than half of the votes of everybody entitled. "
        "Abstaining or not voting has the same effect as a no. "
        "By heads: at least two thirds of yes and no votes. "
        "Abstentions do not count for or against."
    )


def test_every_form_counts_papers_late_marks_and_missing_papers():
    for text in forms(replace(roof(), paper=PaperCount(ballots=3, marks=5, late_marks=1))):
        assert "3 ballots were on paper." in text
        assert "1 voter was marked for paper after online voting had ended." in text
        assert "2 voters were marked for paper, but their papers are missing." in text
        assert "0.05 spoilt" in text


def test_a_show_of_hands_has_only_the_numbers_that_were_counted():
    shares = replace(with_terms(roof(), by_hands=True), voted=0)
    by_hands = "The vote was taken by show of hands."
    assert describe_turnout(shares) == ["663.05 of 1000.00 shares voted (66.3%).", by_hands]
    for text in forms(shares):
        assert by_hands in text
        assert "0 ballots" not in text
        assert "voters voted" not in text
    assert b",ballots," not in write_csv(shares)
    assert "This was a roll call" in forms(with_terms(roof(), roll_call=True))[0]


@pytest.mark.parametrize(
    ("example", "figures"),
    [
        ("quorum", "Ann 30, Ben 20, Cyn 0, Dan 0, 4 blank."),
        ("irv", "First preferences: Ann 44, Cyn 16, Ben 19, Dan 15."),
        ("schulze", "Head-to-head wins: Ben 3 of 3, Ann 2 of 3, Cyn 1 of 3, Dan 0 of 3."),
    ],
)
def test_the_line_of_figures_has_every_choice(example, figures):
    assert sections(published(EXAMPLES[example]), name=str)[0].figures == figures
