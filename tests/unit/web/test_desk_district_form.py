"""The election form's "Only for", without a cluster."""

import pytest

from quorate_web.desk.elections.ballot_preview import preview_ballot
from quorate_web.desk.elections.election_form import (
    apply_command,
    fields_of,
    read_form,
    with_question_groups,
)
from quorate_web.desk.fields import FormError
from quorate_web.server.form import Form

GROUPS = ["East", "North", "South"]


def form_with(*groups_of_questions, groups=GROUPS):
    """Return a form as a browser sends it, with a motion for each list of ticked groups."""
    filled = {"name": ["agm"], "title": ["AGM"], "groups": groups, "sealed": ["no"]}
    filled |= {"ends": ["2040-01-01T20:00"], "zone": ["UTC"]}
    for index, ticked in enumerate(groups_of_questions):
        filled |= {f"q{index}.text": [f"Motion {index}?"], f"q{index}.method": ["motion"]}
        if ticked:
            filled[f"q{index}.groups"] = ticked
    return filled


def test_ticked_groups_survive_saving_and_editing():
    written, _ = read_form(form_with([], ["North", "South"], ["East"]))
    assert written.question_groups == {"q2": ("North", "South"), "q3": ("East",)}
    edited = with_question_groups(fields_of("agm", written.definition, "UTC"), written)
    assert read_form(edited)[0] == written


def test_groups_stay_with_their_question_when_another_is_removed():
    filled, _ = apply_command(form_with(["East"], [], ["North", "South"]), "drop-0")
    assert read_form(filled)[0].question_groups == {"q2": ("North", "South")}


def test_question_for_every_group_leaves_one_election():
    written, _ = read_form(form_with([], GROUPS))
    assert not written.is_set


def test_group_that_may_not_vote_is_an_error_at_its_question():
    with pytest.raises(FormError) as invalid:
        read_form(form_with([], ["West"]))
    assert invalid.value.errors[0].field == "q1.groups"


def test_fifth_ballot_of_a_member_is_an_error_at_its_question():
    lists = (["North"], ["North", "South"], ["North", "East"], ["North", "West"], ["South"])
    with pytest.raises(FormError) as invalid:
        read_form(form_with([], *lists, groups=[*GROUPS, "West"]))
    assert invalid.value.errors[0].field == "q4.groups"


def test_fifty_districts_are_read():
    districts = [f"District {number}" for number in range(50)]
    written, _ = read_form(form_with(*([name] for name in districts), groups=districts))
    assert len(written.parts) == 50


def test_preview_names_the_groups_of_a_valid_question():
    [_, question] = preview_ballot(Form(form_with([], ["North", "South"]))).questions
    assert (question.groups, question.error) == (["North", "South"], None)
