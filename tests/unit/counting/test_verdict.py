"""Every kind of outcome is worded with its rule, and reads the same in every form."""

import csv
import io
import json
import re
from dataclasses import replace
from fractions import Fraction
from html import unescape
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_cli.output.results import result_lines
from quorate_counting import Threshold
from quorate_counting.publishing.charts import round_charts, totals_chart
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.rule_wording import describe_withdrawal
from quorate_counting.publishing.sections import sections
from quorate_counting.publishing.sentences import CountWording
from quorate_counting.publishing.turnout import describe_turnout
from quorate_counting.publishing.verdict import grounds, verdict
from quorate_office.i18n import translations
from quorate_office.publishing import write_certificate
from support.samples.result_mail import result_mail
from support.samples.results import EXAMPLES, counted, published

MORE_THAN_HALF = "More than half of yes and no votes were needed, that is 11."
VERDICTS = {
    "adopted": "Adopted: 30 yes, 15 no. Two thirds of yes and no votes were needed, that is 30.",
    "rejected": "Rejected: 30 yes, 15 no. Two thirds of all votes cast were needed, that is "
    "40 of 60.",
    "tie rejects": f"Rejected: 10 yes, 10 no. {MORE_THAN_HALF} A tied motion is rejected.",
    "tied": f"Tied: 10 yes, 10 no. {MORE_THAN_HALF} The chair's casting vote will decide.",
    "no quorum": "No quorum: nothing is decided. The quorum was a third of 100 voters, that is 34; "
    "33 voted.",
    "quorum": "Ann is elected. The most votes win. The quorum was 50 voters; 54 voted.",
    "run-off": "Nobody is elected; Ann and Ben go to a run-off. More than half of the valid "
    "ballots were needed, that is 51 of 100.",
    "tied run-off": "Nobody is elected; Ann, Ben and Cyn go to a run-off. More than half of the "
    "valid ballots were needed, that is 51 of 100.",
    "none of the above": "Nobody is elected; the seat stays vacant. A candidate had to be ahead of "
    "“None of the above”.",
    "too few": "Ann, Ben, Cyn and Dan are elected; 1 of 5 seats stays vacant. The most approvals "
    "win. There were fewer candidates than seats.",
    "withdrawn": "Ann is elected. More than half of the 94 votes still in the count were needed, "
    "that is 48; Ann had 56 in round 1. Ben withdrew, and is left out of the count.",
    "yes or no": "Ann, Ben and Dan are elected; 1 of 4 seats stays vacant. Each candidate needed "
    "more than half of yes and no votes.",
    "re-open": "Ann is elected; 2 of 3 seats stay vacant. The quota for a seat was 26. Elected "
    "below the quota, as no other candidate was left: Ann. “RON” won 2 seats, which stay vacant.",
    "ratio": "Adopted: “Cooperate”. “Cooperate” beat “No change” by 100 to 0. “Merge” is dropped: "
    "it had 70 to 30 against “No change”, and needed 3:1.",
    "lists": "Seats: Red 4, Green 2, Blue 1. A list needed 5% of the valid votes, that is 5. Below "
    "this threshold: Grey.",
    "plurality": "Ann is elected; the lot decided a tie between Ann and Ben. The most votes win.",
    "irv": "Ann is elected. More than half of the 90 votes still in the count were needed, that is "
    "46; Ann had 56 in round 3.",
    "meek": "Ann and Ben are elected. The quota for a seat was 31.333333334.",
    "schulze": "Ben is elected. Ben beat every other choice head to head.",
    "star": "Ben is elected. Ben won the runoff of the two with the most points by 30 to 25.",
    "grades": "Cyn is elected. The middle grade of Cyn is “good”.",
    "no votes": "Nobody is elected. There was no valid vote.",
}


def wording(example):
    question, result = EXAMPLES[example]
    return CountWording(question, result, question.choices)


def sentences_of(said):
    """Return a verdict's sentences as pages have them. Plurality's is the name of its method."""
    sentences = (*said.explanation, *said.reasons)
    return [sentence.replace("The most votes win.", "Most votes win,") for sentence in sentences]


def text_of(page):
    body = re.sub(r"</?(bdi|span)[^>]*>", "", page.decode().partition("<body>")[2])
    return " ".join(unescape(re.sub("<[^>]*>", " ", body)).split())


@pytest.mark.parametrize("example", EXAMPLES)
def test_the_verdict_is_the_same_in_every_form(example):
    publication, said = published(EXAMPLES[example]), verdict(wording(example))
    assert str(said) == VERDICTS[example]
    [section] = sections(publication, name=str)
    for write in (write_page, write_certificate):
        page = text_of(write(publication))
        assert " ".join([section.headline.word, *section.headline.names]) in page
        assert all(page.count(sentence) == 1 for sentence in sentences_of(said))
    rows = csv.DictReader(io.StringIO(write_csv(publication).decode("utf-8-sig")))
    assert f"outcome: {said}" in [row["what"] for row in rows]
    first, *table = result_lines(publication)
    assert first.endswith(" ".join(said.reasons))
    assert first.lower().startswith(said.headline.lower().removesuffix("."))
    assert max(len(line) for line in table if not line.startswith("Tie")) <= 80
    if said.reasons:
        assert json.loads(write_json(publication))["outcomes"][0]["sentence"] == str(said)


@pytest.mark.parametrize("example", EXAMPLES)
def test_a_page_of_several_questions_has_each_sentence_once(example):
    other = EXAMPLES["star" if example == "schulze" else "schulze"]
    said, text = verdict(wording(example)), text_of(write_page(published(EXAMPLES[example], other)))
    assert all(text.count(each) == 1 for each in sentences_of(said))


def test_a_missed_majority_is_shown_beside_its_outcome():
    missed = [
        each
        for each in map(wording, EXAMPLES)
        if each.question.majority and each.result.decision in {"rejected", "run-off"}
    ]
    assert missed
    for each in missed:
        assert re.search("needed|was missed|were missed", str(grounds(each)))


def test_a_quorum_that_all_questions_miss_is_shown_once_after_the_first_outcome():
    text = text_of(write_page(published(*[EXAMPLES["no quorum"]] * 2)))
    assert text.count("The quorum was") == text.count("Nothing is decided. The quorum was") == 1


def test_a_casting_vote_is_in_the_outcome_and_not_in_the_committed_result():
    publication = published(EXAMPLES["tied"], casting_votes={"q0": True})
    document = json.loads(write_json(publication))
    [outcome] = document["outcomes"]
    assert (outcome["decision"], outcome["casting_vote"]) == ("adopted", "yes")
    assert outcome["sentence"].startswith("Adopted by the chair's casting vote: 10 yes, 10 no.")
    [motion] = document["result"]["questions"]
    assert (motion["decision"], motion["casting_vote"]) == ("adopted", "yes")
    assert document["committed_result"] == json.loads(publication.content)
    assert document["committed_result"]["questions"][0]["decision"] == "tied"
    assert "committed_result" not in json.loads(write_json(published(EXAMPLES["tied"])))


def test_german_has_its_own_words_and_decimal_comma():
    [motion, meek] = sections(
        published(EXAMPLES["adopted"], EXAMPLES["meek"]), translations("de").gettext, str
    )
    assert motion.verdict.headline == "Angenommen: 30 Ja, 15 Nein."
    assert (motion.chart.rows[0].name, motion.chart.rows[0].aside) == ("Ja", "66,7\u00a0%")
    assert str(meek.verdict).endswith("31,333333334.")


def test_the_sentences_about_a_sealed_election_are_translated():
    assert translations("de").gettext("Trustees: {}.") != "Trustees: {}."


def test_a_motions_chart_marks_the_threshold_and_leaves_abstentions_out_of_the_base():
    chart = totals_chart(wording("adopted"))
    assert [(row.figure, row.aside) for row in chart.rows] == [
        ("30", "66.7%"),
        ("15", "33.3%"),
        ("15", ""),
    ]
    assert chart.rows[0].threshold == chart.rows[0].segments[0].length == "66.66%"
    assert chart.key == "Percentages of yes and no votes (45 in all)"


def test_a_weighted_chart_does_not_give_a_weight_as_the_number_of_ballots():
    question, result = EXAMPLES["adopted"]
    chart = totals_chart(CountWording(question, result, question.choices, weighted=True))
    assert chart.key == "Percentages of yes and no votes by weight (45 in all)"


def test_a_round_shows_where_the_votes_went():
    first, second = round_charts(wording("meek"))
    ann, ben, *_ = second.rows
    assert (first.threshold, ann.note) == ("Quota: 31.333333334", "Keep factor 0.712121213")
    assert (ann.aside, ben.aside) == ("-12.666666628", "+12.666666628")
    assert [part.kind for part in (*ann.segments, *ben.segments)] == [
        *("votes", "lost"),
        *("votes", "gained"),
    ]


@pytest.mark.parametrize(
    ("part", "whole", "threshold", "shown"),
    [
        (5001, 10_000, Threshold(1, 2, more_than=True), "50.01%"),
        (19_999, 30_000, Threshold(2, 3), "66.66%"),
        (333, 1000, Threshold(1, 3), "33.30%"),
        (333, 999, Threshold(1, 3), "33⅓%"),
        (66, 99, Threshold(2, 3, more_than=True), "66⅔%"),
        (9999, 10_000, Threshold(20), "99.99%"),
        (1, 100_000, Threshold(20), "0.001%"),
    ],
)
def test_a_close_percentage_gets_the_decimals_that_it_needs(part, whole, threshold, shown):
    assert percentage(part, whole, [threshold]) == shown


@given(st.integers(1, 10**7), st.integers(2, 12), st.integers(-2, 1), st.data())
def test_a_percentage_is_on_the_same_side_as_the_decision(whole, bottom, offset, data):
    threshold = Threshold(data.draw(st.integers(1, bottom - 1)), bottom, data.draw(st.booleans()))
    part = max(threshold.needed(whole) + offset, 0)
    shown = percentage(part, whole, [threshold]).removesuffix("%")
    value = Fraction({"33⅓": "100/3", "66⅔": "200/3"}.get(shown, shown)) / 100
    limit = Fraction(threshold.numerator, bottom)
    assert (value > limit if threshold.more_than else value >= limit) == (offset >= 0)


def test_the_turnout_has_its_weight_only_where_a_rule_uses_weights():
    plain = replace(published(EXAMPLES["adopted"]), voted_weight=62)
    weighted = replace(plain, definition=replace(plain.definition, weighted=True))
    assert describe_turnout(plain) == ["60 of 100 voters voted (60.0%)."]
    assert describe_turnout(weighted)[1] == "By weight, that is 62 of 120 (51.7%)."
    assert describe_turnout(replace(plain, electorate=None)) == ["60 ballots were cast."]


def test_the_certificate_has_everything_for_the_minutes():
    publication = published(EXAMPLES["adopted"])
    page = write_certificate(publication, organisation="<b>Hill", zone=ZoneInfo("Europe/Berlin"))
    assert b"<b>" not in page
    text = text_of(page)
    for fact in (
        "Organisation <b>Hill",
        "Voting opened Friday, 21 February 2031, 01:26 CET",
        "Voting closed Friday, 28 February 2031, 00:06 CET",
        "Entitled to vote members",
        "60 of 100 voters voted",
        "the motion needs at least two thirds of yes and no votes",
        f"Election hash {'00' * 32} Result hash {publication.digest}",
    ):
        assert fact in text
    assert text.count("Signature") == 2
    assert b'<dt>Organisation</dt><dd class="to-fill">' in write_certificate(publication)
    with pytest.raises(ValueError, match="at most 200"):
        write_certificate(publication, organisation="x" * 201)


def test_a_result_has_the_wording_of_the_ballot():
    question, result = EXAMPLES["adopted"]
    worded = replace(question, text="Fee:\n- 5 Euro", description="3. **Pay** 2*40\n7. Not 3*20")
    publication = published((worded, result))
    assert "3. Pay 2*40 7. Not 3*20" in text_of(write_certificate(publication))
    assert "Fee:\n- 5 Euro" in "\n".join(result_lines(publication))


def test_none_of_the_above_is_not_called_excluded_while_it_holds_seats():
    votes = {"4": 8, "0": 3, "1": 1}
    terms = {"seats": 3, "none_of_the_above": "RON", "ties": "ballot-order"}
    question, result = counted("scottish-stv", votes, **terms)
    words = CountWording(question, result, question.choices)
    [last_copy] = [each for each in result.rounds if (each.step, each.of) == ("exclude", 4)]
    assert words.describe_step(last_copy).startswith("RON wins no further seat")
    assert words.round_mark(last_copy, 4) == ""


@pytest.mark.parametrize("example", EXAMPLES)
def test_every_row_of_the_csv_has_a_number_as_its_amount(example):
    publication = replace(published(EXAMPLES[example]), about_sealed=("Trustees: Tess.",))
    rows = list(csv.DictReader(io.StringIO(write_csv(publication).decode("utf-8-sig"))))
    assert [row for row in rows if not re.fullmatch(r"[0-9.]+", row["amount"])] == []
    assert {"outcome", "method", "note", "SHA-256"} <= {row["what"].split(":")[0] for row in rows}


def test_json_names_the_fingerprint_as_it_was_released():
    about = ("Secret ballot ABCD", "Trustees: Tess.")
    document = json.loads(write_json(replace(published(EXAMPLES["adopted"]), about_sealed=about)))
    assert document["about_sealed"] == ["Sealed election ABCD", "Trustees: Tess."]


@pytest.mark.parametrize("method", ["plurality", "irv", "scottish-stv", "schulze"])
@pytest.mark.parametrize(("ties", "by"), [("lot", "lot"), ("ballot-order", "order on the ballot")])
def test_the_headline_names_what_broke_a_tie(method, ties, by):
    [section] = sections(published(counted(method, {"0": 3, "1": 3}, ties=ties)), name=str)
    assert section.verdict.headline.endswith(f"; the {by} decided a tie between Ann and Ben.")


def test_a_withdrawal_says_before_and_after_that_ballots_become_void():
    half = {"more_than": "1/2"}
    question, result = counted("plurality", {"0": 2, "1": 3, "2": 1}, withdrawn=[1], majority=half)
    void, minority = describe_withdrawal(question)
    assert void == "Ballots already cast for this candidate become void."
    assert "a minority of the voters may then elect" in minority
    assert "move up" in describe_withdrawal(EXAMPLES["withdrawn"][0])[-1]
    words = CountWording(question, result, question.choices)
    for said in (str(verdict(words)), " ".join(result_mail(published((question, result))))):
        assert "Void votes in all: 3 of 6. The majority is calculated without them." in said
