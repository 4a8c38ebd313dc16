"""The outcome in large type, the picture below it, and the order in which a page has them."""

import re
from dataclasses import replace

import pytest

from quorate_counting import Headcount
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.export import write_page
from quorate_counting.publishing.publication import Corrections
from quorate_counting.publishing.sections import sections
from quorate_office.i18n import translations
from support.samples.results import EXAMPLES, HALF, counted, published

VOTES = {"0": 45, "1": 10, "2": 5}

HALF_NEEDED = "More than half of yes and no votes were needed, that is 11."


def section_of(publication):
    [section] = sections(publication, name=str)
    return section


def picture_of(example):
    [picture] = section_of(published(example)).pictures
    return picture


def segments_of(*rows):
    return [(part.kind, part.start, part.length) for row in rows for part in row.segments]


@pytest.mark.parametrize(
    ("example", "word", "names", "notes"),
    [
        ("adopted", "Adopted", [], "Two thirds of yes and no votes were needed, that is 30."),
        ("tie rejects", "Rejected", [], f"{HALF_NEEDED} A tied motion is rejected."),
        ("tied", "Tied", [], f"{HALF_NEEDED} The chair's casting vote will decide."),
        (
            "no quorum",
            "No quorum",
            [],
            (
                "Nothing is decided. The quorum was a third of 100 voters, that is 34; 33 voted. "
                "To reach a decision, the vote must be repeated."
            ),
        ),
        (
            "run-off",
            "Run-off",
            [],
            (
                "Ann and Ben go to a run-off. "
                "More than half of the valid ballots were needed, that is 51 of 100."
            ),
        ),
        (
            "none of the above",
            "Nobody is elected",
            [],
            "The seat stays vacant. A candidate had to be ahead of “None of the above”.",
        ),
        (
            "re-open",
            "Elected",
            ["Ann"],
            "2 of 3 seats stay vacant. “RON” won 2 seats, which stay vacant.",
        ),
        ("plurality", "Elected", ["Ann"], "The lot decided a tie between Ann and Ben."),
        (
            "ratio",
            "Adopted",
            ["Cooperate"],
            (
                "“Cooperate” beat “No change” by 100 to 0. "
                "“Merge” is dropped: it had 70 to 30 against “No change”, and needed 3:1."
            ),
        ),
        ("lists", "Seats", ["Red 4", "Green 2", "Blue 1"], ""),
    ],
)
def test_the_headline_has_one_word_the_winners_and_the_rule(example, word, names, notes):
    headline = section_of(published(EXAMPLES[example])).headline
    assert (headline.word, list(headline.names), " ".join(headline.notes)) == (word, names, notes)


def test_the_headline_names_a_casting_vote():
    headline = section_of(published(EXAMPLES["tied"], casting_votes={"q0": False})).headline
    assert headline.word == "Rejected"
    assert headline.notes == ["The chair's casting vote decided.", HALF_NEEDED]


def test_a_french_note_loses_the_space_before_its_semicolon():
    [section] = sections(published(EXAMPLES["none of the above"]), translations("fr").gettext)
    assert section.headline.notes[0] == "Le siège reste vacant."


@pytest.mark.parametrize(
    ("base", "segments", "line"),
    [
        ("yes+no", [("yes", "0.00%", "81.81%"), ("no", "81.81%", "18.18%")], "50.90%"),
        (
            "ballots",
            [
                ("yes", "0.00%", "75.00%"),
                ("no", "83.33%", "16.66%"),
                ("abstain", "75.00%", "8.33%"),
            ],
            "51.66%",
        ),
        (
            "entitled",
            [
                ("yes", "0.00%", "45.00%"),
                ("no", "90.00%", "10.00%"),
                ("abstain", "45.00%", "5.00%"),
            ],
            "51.00%",
        ),
    ],
)
def test_a_motions_bar_is_the_base_of_its_majority(base, segments, line):
    picture = picture_of(counted("motion", VOTES, majority=HALF | {"of": base}))
    assert (segments_of(*picture.rows), picture.rows[0].threshold) == (segments, line)


def test_votes_that_decide_nothing_have_no_line():
    undecided = published(counted("motion", {"0": 3, "1": 2})).doubting(
        Doubts(withheld=Headcount(4, 4))
    )
    ranked = counted("irv", {"0": 3, "10": 2, "2": 2}, quorum={"at_least": 50})
    for publication in (undecided, published(EXAMPLES["no quorum"]), published(ranked)):
        section = section_of(publication)
        [picture] = section.pictures
        assert section.headline.sign == "warning"
        assert re.search("The quorum was|Votes withheld", " ".join(section.headline.notes))
        assert not picture.threshold
        assert not any(row.threshold or row.is_winner for row in picture.rows)


def test_a_ranked_count_shows_the_votes_that_decided_and_not_only_first_preferences():
    picture = picture_of(counted("irv", {"0": 40, "1": 35, "21": 20, "31": 5}))
    assert [(row.name, row.figure, row.aside) for row in picture.rows] == [
        ("Ben", "60", "Round 3"),
        ("Ann", "40", "Round 3"),
        ("Cyn", "20", "Round 2"),
        ("Dan", "5", "Round 1"),
    ]
    assert [kind for kind, _, _ in segments_of(picture.rows[0])] == ["votes", "gained", "gained"]
    assert (picture.threshold, picture.rows[0].threshold) == ("Needed: 51", "85.00%")


def test_star_voting_shows_its_runoff_before_the_points():
    section = section_of(published(counted("star/2", {"5400": 3, "0500": 2})))
    runoff, points = section.pictures
    assert [(row.name, row.figure) for row in runoff.rows] == [("Ann", "3"), ("Ben", "2")]
    assert [(row.name, row.figure) for row in points.rows[:2]] == [("Ann", "15"), ("Ben", "22")]


def test_star_voting_for_several_seats_shows_the_runoff_that_beat_the_points():
    section = section_of(published(counted("star/2", {"1150": 3, "0304": 2}, seats=3)))
    points, runoff = section.pictures
    assert [(row.name, row.figure) for row in points.rows[2:]] == [("Ann", "3"), ("Dan", "8")]
    assert [(row.name, row.figure) for row in runoff.rows] == [("Ann", "3"), ("Dan", "2")]


def test_a_dispute_stands_before_the_outcome_only_if_it_could_change_the_outcome():
    corrections = Corrections(disputed=Headcount(2, 2), closed_early=True)
    landmarks = "Adopted</strong>|Disputed ballots|<figure|were needed|ended the voting"
    orders = []
    for no_votes in (10, 1):
        motion = published(counted("motion", {"0": 11, "1": no_votes}))
        page = write_page(replace(motion, corrections=corrections)).decode()
        orders.append(re.findall(landmarks, page))
    assert orders == [
        ["Disputed ballots", "Adopted</strong>", "were needed", "<figure", "ended the voting"],
        ["Adopted</strong>", "were needed", "<figure", "Disputed ballots", "ended the voting"],
    ]
