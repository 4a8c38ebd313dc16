"""A result's mail has the totals that its page shows."""

from dataclasses import replace

import pytest

from quorate_counting import Headcount
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.sections import sections
from quorate_counting.publishing.totals import MAX_LISTED_CHOICES
from support.samples.result_mail import result_mail
from support.samples.results import EXAMPLES, counted, published


def lines_of(publication):
    [figures] = [text for text in result_mail(publication) if text.startswith("The figures")]
    return figures.splitlines()[2:]


def test_mail_lists_the_winner_first_and_the_blank_votes_last():
    example = counted("plurality", {"0": 2, "1": 1200, "": 3}, choices=["Ann", "Ben"])
    assert result_mail(published(example))[0].endswith("\nElected: Ben")
    assert lines_of(published(example))[:3] == ["Ben: 1,200", "Ann: 2", "3 blank"]


@pytest.mark.parametrize("name", EXAMPLES)
def test_mail_has_every_figure_of_the_pictures(name):
    publication = published(EXAMPLES[name])
    [section] = sections(publication, name=str)
    lines = lines_of(publication)
    for picture in section.pictures:
        for row in picture.rows:
            expected = f"{row.name}: {row.figure}"
            assert not row.figure or any(line.startswith(expected) for line in lines)


def test_weighted_totals_name_their_measure():
    publication = published(counted("plurality", {"0": 85, "1": 15}, choices=["Ann", "Ben"]))
    definition = replace(publication.definition, weighted=True, weight_unit="1/1000")
    lines = lines_of(replace(publication, definition=definition))
    assert lines[:3] == ["Votes by shares", "Ann: 85/1000", "Ben: 15/1000"]


def test_withheld_ballots_are_only_a_total():
    publication = published(counted("plurality", {"0": 9, "1": 2}, choices=["Ann", "Ben"]))
    lines = lines_of(publication.doubting(Doubts(withheld=Headcount(2, 2))))
    assert lines[:3] == ["Ann: 9", "Ben: 2", "2 withheld"]


def test_long_list_is_cut_after_the_best():
    choices = [f"Name{number}" for number in range(MAX_LISTED_CHOICES + 5)]
    lines = lines_of(published(counted("plurality", {"9": 3}, choices=choices)))
    assert lines[0] == "Name9: 3"
    assert lines[MAX_LISTED_CHOICES] == "Further choices, in the full result: 5"
