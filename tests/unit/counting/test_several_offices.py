"""A result says when somebody has won more than one office."""

from dataclasses import replace

import pytest

from quorate_cli.output.results import several_office_lines
from quorate_counting.publishing.export import write_page
from quorate_counting.publishing.parts import Part, Phrasing, label_parts
from quorate_counting.publishing.publication import OtherRound
from quorate_counting.publishing.several_offices import FilledOffice, describe_several_offices
from quorate_counting.result import WriteIns
from quorate_office.publishing import write_certificate
from support.pages.counting_desk import words_in
from support.samples.result_mail import result_mail
from support.samples.results import counted, published

CHAIR = counted("plurality", {"0": 3, "1": 1}, text="Chair")
TREASURER = counted("plurality", {"0": 3, "2": 1}, text="Treasurer")
TWICE = "Ann has won more than one office: “Chair” and “Treasurer”."


def describe(*parts, declared=()):
    return describe_several_offices(parts, Phrasing(name=str), declared)[:-1]


def alone(*pairs, **fields):
    return Part(publication=replace(published(*pairs), **fields))


def item(number, name, title, pair):
    return Part(f"Item {number}", publication=replace(published(pair, title=title), name=name))


def test_every_document_names_the_winner_of_two_offices():
    publication = published(CHAIR, TREASURER)
    documents = (
        write_page(publication).decode(),
        write_certificate(publication).decode(),
        " ".join(result_mail(publication)),
        " ".join(several_office_lines([publication])),
    )
    for document in documents:
        assert TWICE in words_in(document)


def test_districts_with_one_question_are_told_apart():
    districts = []
    for group in ("North", "South"):
        publication = published(CHAIR, title=f"Congress ({group})")
        definition = replace(publication.definition, groups=(group,))
        districts.append(replace(publication, definition=definition))
    assert describe(*label_parts(districts, "Congress", str)) == [
        "Ann has won more than one office: “Chair” (North) and “Chair” (South)."
    ]


def test_office_that_was_declared_counts_too():
    assert describe(alone(CHAIR), declared=[FilledOffice("Treasurer", ["ann"])]) == [TWICE]


def test_office_that_was_won_in_the_runoff_counts_too():
    runoff = OtherRound(name="second", title="", stage="over", publication=published(TREASURER))
    assert describe(alone(CHAIR, later_rounds=(runoff,))) == [TWICE]


def test_office_that_was_won_by_write_ins_counts_too():
    question, result = counted("plurality", {"0": 1}, text="Treasurer", choices=["Zoe"])
    result = replace(result, elected=(1,), write_ins=WriteIns(answers=2, votes=2, names=("Ann",)))
    publication = published(CHAIR, (question, replace(result, elected=(0,), write_ins=None)))
    publication = replace(publication, results=(publication.results[0], result))
    assert describe(Part(publication=publication)) == [TWICE]


@pytest.mark.parametrize(
    "other",
    [
        counted("plurality", {"1": 3, "0": 1}, text="Treasurer"),
        counted("plurality", {"0": 3}, text="Treasurer", quorum={"at_least": 50}),
        counted("plurality", {"0": 3}, text="The boat's name", elects_people=False),
        counted("dhondt", {"0": 3}, text="Council", seats=3),
    ],
    ids=["loser", "no quorum", "thing", "list"],
)
def test_one_office_gets_no_sentence(other):
    assert describe_several_offices([alone(CHAIR, other)], Phrasing()) == []


def test_meeting_has_two_offices_in_two_votes_but_not_in_a_repeat():
    chair = item(1, "agm-1", "Chair", CHAIR)
    assert describe(chair, item(2, "agm-2", "Treasurer", TREASURER)) == [
        "Ann has won more than one office: “Chair” (Item 1) and “Treasurer” (Item 2)."
    ]
    assert describe(chair, item("1a", "agm-1-repeat", "Repeat: Chair", CHAIR)) == []
