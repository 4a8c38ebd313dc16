"""A result says which winners are tied, under every method that lists them in an order."""

import json
import re

import pytest

from quorate_cli.output.results import result_lines
from quorate_counting import Question, count, pack
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.sections import sections
from quorate_office.publishing import write_certificate
from support.samples.result_mail import result_mail
from support.samples.results import published

NAMES = ["Ann", "Ben", "Cyn", "Dan"]
SECOND_PLACE = "Tie among the winners: Ben and Cyn share place 2."
SAME_YES_VOTES = "Tie among the winners: Ben and Cyn have the same number of yes votes."
CHOSEN = {(0,): 9, (1,): 7, (2,): 7, (3,): 1}
FIRST_PREFERENCES = {((0,),): 9, ((1,),): 7, ((2,),): 7, ((3,),): 1}
SCORES = {(3, 1, 1, 0): 5}
GRADES = ["Poor", "Fair", "Good", "Very good"]


def publication_of(method, votes_by_answer, **fields):
    asked = {"id": "q0", "text": "Who?", "choices": NAMES, "method": method, "seats": 3}
    question = Question.from_json(asked | fields)
    profile = {pack(question, answer): votes for answer, votes in votes_by_answer.items()}
    return published((question, count(question, profile, b"lot")))


def notes_of(publication):
    [section] = sections(publication, name=str)
    return re.findall(r"Tie among the winners.*?\.", " ".join(section.caveats))


@pytest.mark.parametrize(
    ("method", "votes", "fields", "expected"),
    [
        ("plurality", CHOSEN, {}, SECOND_PLACE),
        ("approval", CHOSEN, {}, SECOND_PLACE),
        ("score", SCORES, {"top": 5}, SECOND_PLACE),
        ("cumulative", {(1, 1, 1, 0): 5, (1, 0, 0, 0): 1}, {}, SECOND_PLACE),
        ("majority-judgment", SCORES, {"grades": GRADES}, SECOND_PLACE),
        ("schulze", {((0,), (1, 2), (3,)): 5}, {}, SECOND_PLACE),
        ("scottish-stv", FIRST_PREFERENCES, {}, SECOND_PLACE),
        ("meek", FIRST_PREFERENCES, {}, SECOND_PLACE),
        ("yes-no-abstain", {(2, 2, 2, 0): 5, (2, 1, 0, 0): 1}, {}, SAME_YES_VOTES),
    ],
)
def test_second_and_third_winner_with_equal_standing_are_noted(method, votes, fields, expected):
    assert notes_of(publication_of(method, votes, **fields)) == [expected]


def test_star_notes_winners_who_fill_the_last_seats_with_equal_points():
    publication = publication_of("star/2", {(5, 3, 3, 1): 5}, seats=4)
    assert notes_of(publication) == [SECOND_PLACE]


def test_each_group_of_tied_winners_has_its_place():
    publication = publication_of("plurality", {(0,): 2, (1,): 5, (2,): 2, (3,): 5}, seats=4)
    assert notes_of(publication) == [
        "Tie among the winners: Ben and Dan share place 1.",
        "Tie among the winners: Ann and Cyn share place 3.",
    ]


@pytest.mark.parametrize(
    ("method", "votes", "seats"),
    [
        ("plurality", {(0,): 9, (1,): 7, (2,): 1, (3,): 1}, 2),  # only losers are tied
        ("plurality", {(0,): 9, (1,): 7, (2,): 7}, 2),  # the lot leaves one of them
        ("dhondt", CHOSEN, 3),
        # Ben and Cyn begin alike, but Ann's surplus elects Ben first.
        ("scottish-stv", {((0,), (1,)): 12, ((1,),): 5, ((2,),): 5, ((3,),): 2}, 3),
    ],
)
def test_winners_whom_the_count_ranks_get_no_note(method, votes, seats):
    publication = publication_of(method, votes, seats=seats)
    assert notes_of(publication) == []
    assert "tied_winners" not in json.loads(write_json(publication))


def test_every_form_of_a_result_has_the_note_once():
    publication = publication_of("plurality", CHOSEN)
    forms = [write(publication).decode() for write in (write_page, write_certificate, write_csv)]
    forms.append(" ".join(result_mail(publication, "en")))
    forms.append(" ".join(result_lines(publication)))
    for form in forms:
        text = form.replace('<bdi translate="no">', "").replace("</bdi>", "")
        assert text.count(SECOND_PLACE) == 1


def test_programs_get_the_tied_winners_beside_an_unchanged_first_line():
    publication = publication_of("plurality", CHOSEN)
    assert json.loads(write_json(publication))["tied_winners"] == {"q0": [["Ben", "Cyn"]]}
    assert next(result_lines(publication)) == "Ann, Ben and Cyn are elected"
