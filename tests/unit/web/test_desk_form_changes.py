"""A change on the election form changes nothing else, and details go with their candidate."""

from dataclasses import replace

import pytest

from quorate_client import SealedTerms
from quorate_counting.definition import Definition
from quorate_counting.details import ChoiceDetails
from quorate_counting.questions import Question
from quorate_web.desk.elections import election_form
from quorate_web.desk.fields import FormError

ENDS_US = 1_900_000_020_000_000
ANN = ChoiceDetails("Vote for Ann.", photo="a" * 64)
BEN = ChoiceDetails("Vote for Ben.")
NONE = ChoiceDetails()
CHAIR = Question("q1", "Who?", ("Ann Alder", "Ben Birch", "Cy"), "plurality")
CHAIR = replace(CHAIR, details=(ANN, BEN, NONE))
BOARD = Definition("Board", (CHAIR, replace(CHAIR, id="q2")), ("members",), ENDS_US)
FORM = dict(election_form.fields_of("board", BOARD, "UTC"))


def saved(filled):
    filled = election_form.without_hidden(filled)
    election_form.require_placed_details(filled)
    written, _ = election_form.read_form(filled)
    return written.definition


@pytest.mark.parametrize("updates_list", [False, True])
@pytest.mark.parametrize(
    ("choices", "details"),
    [
        ("Cy\nBen Birch\nAnn Alder", (NONE, BEN, ANN)),
        ("Ben Birch\nCy", (BEN, NONE)),
        ("Ben Brich\nDr. Ann Alder\nDee", (BEN, ANN, NONE)),
        ("Dee\nEve", ()),
    ],
    ids=["reordered", "removed", "respelt", "all new"],
)
def test_details_go_with_their_candidate(choices, details, updates_list):
    filled = FORM | {"q0.choices": [choices]}
    if updates_list:
        filled, _ = election_form.apply_command(filled, "details-0")
    assert saved(filled).questions[0].details == details


def test_form_asks_once_about_all_candidates_who_may_have_a_new_name():
    filled = FORM | {"q0.choices": ["Ann Winter\nDee\nCy"], "q1.choices": ["Eve\nBen Birch"]}
    with pytest.raises(FormError) as refusal:
        saved(filled)
    fields = [error.field for error in refusal.value.errors]
    assert fields == ["q0.c0_choice", "q0.c1_choice", "q1.c0_choice"]

    asked = {field.replace("choice", "asked"): ["yes"] for field in fields}
    first, second = saved(filled | asked | {"q0.c0_choice": ["Ann Winter"]}).questions
    assert first.details == (ANN, NONE, NONE)
    assert second.details == (NONE, BEN)


def test_details_do_not_follow_a_name_that_two_candidates_resemble():
    with pytest.raises(FormError):
        saved(FORM | {"q0.choices": ["Ann B. Alder\nAnn C. Alder\nBen Birch"]})


def test_hidden_fields_do_not_count():
    tried = {"trustees": ["Tia"], "q0.default_option": ["Further discussion"]}
    marks = {f"{name}_hidden": ["yes"] for name in tried}
    assert saved(FORM | tried | marks) == saved(FORM)


def test_draft_that_gives_up_its_trustees_gets_the_usual_rules():
    filled = election_form.fields_of("board", BOARD, "UTC", SealedTerms(("Tia",)))
    assert not saved(filled).close_by_hand
    fields = ("trustees", *election_form.SEALED_NUMBERS, *election_form.WAITS)
    marks = {f"{name}_hidden": ["yes"] for name in fields}
    definition = saved({**filled, **marks, "sealed": ["officer"]})
    assert definition.close_by_hand
    assert definition.officers_see_voters
