"""The questions' `groups` in an election's file, which divide it into the parts of a set."""

import pytest

from quorate_common.files.parsing import parse_toml
from quorate_office.election_toml import (
    ElectionFileError,
    format_election_file,
    parse_election_table,
)
from quorate_office.elections.set_drafts import join_definitions, named_parts
from quorate_record.election_sets import MAX_PARTS

CONGRESS = {
    "name": "Congress",
    "groups": ["North", "South", "West"],
    "ends": "2040-01-01T00:00:00Z",
    "key_holder": "officer",
}


def question(*groups):
    asked = {"text": "Who?", "choices": ["Ann", "Ben"]}
    return asked | {"groups": list(groups)} if groups else asked


def parse(*questions, **settings):
    table = CONGRESS | {"questions": list(questions)} | settings
    return parse_election_table({key: value for key, value in table.items() if value is not None})


def refusal(*questions, **settings):
    with pytest.raises(ElectionFileError) as raised:
        parse(*questions, **settings)
    return str(raised.value)


def layout(written):
    return [
        (part.definition.groups, [asked.id for asked in part.definition.questions])
        for part in written.parts
    ]


def test_questions_with_the_same_groups_share_a_part_whatever_their_order():
    written = parse(
        question(),
        question("South", "North"),
        question("West", "South", "North"),
        question("North", "South"),
    )
    assert layout(written) == [
        (("North", "South", "West"), ["q1", "q3"]),
        (("North", "South"), ["q2", "q4"]),
    ]


def test_one_list_of_groups_for_all_questions_is_an_ordinary_election_for_those():
    written = parse(question("North"), question("North"))
    assert not written.is_set
    assert written.definition.groups == ("North",)


def test_parts_are_named_in_the_organisations_language():
    written = parse(question(), question("North"))
    names = [part.name for part in named_parts(written, "en")]
    assert names == ["Congress (common questions)", "Congress (North)"]
    assert named_parts(written, "de")[0].name != names[0]


def test_set_is_read_back_from_the_file_of_its_joined_parts():
    written = parse(question(), question("North"), question("South", "West"))
    joined = join_definitions("Congress", [part.definition for part in written.parts])
    text = format_election_file(
        "Congress", joined.definition, written.sealed, question_groups=joined.question_groups
    )
    assert parse_election_table(parse_toml(text)).parts == written.parts


@pytest.mark.parametrize(
    ("settings", "advice"),
    [
        ({"key_holder": None, "trustees": ["Fay", "Gus"]}, 'key_holder = "officer"'),
        ({"key_holder": None, "sealed": False, "roll_call": True}, "one election for each group"),
        ({"close_when_all_voted": True}, "remove that setting"),
        ({"codes": "lasting"}, 'codes = "election"'),
        ({"groups": None, "voters": ["Ann"]}, "use groups in place of voters"),
    ],
)
def test_setting_that_a_set_cannot_have_is_refused_with_the_alternative(settings, advice):
    assert advice in refusal(question("North"), question("South"), **settings)


def test_mistyped_group_is_refused_with_the_similar_one():
    assert "(perhaps 'North')" in refusal(question(), question("Nort"))


@pytest.mark.parametrize("groups", [[], "North", [1], ["North", "North"]])
def test_groups_must_be_a_list_of_different_names(groups):
    with pytest.raises(ElectionFileError) as raised:
        parse(question(), question() | {"groups": groups})
    assert raised.value.place[:3] == ("questions", 1, "groups")


def test_member_gets_at_most_four_ballots():
    four = [question(), question("North"), question("North", "South"), question("North", "West")]
    assert len(parse(*four).parts) == 4
    fifth = question("North", "East")
    groups = [*CONGRESS["groups"], "East"]
    assert "'North' would get 5 ballots" in refusal(*four, fifth, groups=groups)


def test_set_has_at_most_fifty_parts():
    groups = [f"District {number}" for number in range(MAX_PARTS + 1)]
    assert len(parse(*map(question, groups[:-1]), groups=groups).parts) == MAX_PARTS
    assert "51 different ballots" in refusal(*map(question, groups), groups=groups)


def test_error_in_a_part_names_the_questions_place_in_the_file():
    with pytest.raises(ElectionFileError) as raised:
        parse(question(), question(), question("North") | {"seats": 0})
    assert raised.value.place[:2] == ("questions", 2)
