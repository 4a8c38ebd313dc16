"""The election form asks where its defaults could decide an outcome."""

import pytest
from starlette.testclient import TestClient

from quorate_counting.rules import Threshold
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.elections.election_form import read_questions
from quorate_web.desk.elections.question_form import question_fields
from quorate_web.desk.fields import FormError
from support.fakes.fake_admin_cluster import OfficeStandIn
from support.pages.election_form import shown

HERE = "http://127.0.0.1"
MOTION = {"text": "Raise the fee?", "method": "motion"}
CHAIR = {"text": "Who?", "choices": "Ann\nBen\nCyn\nDee\nEli"}
TYPED = {"title": "Vote", "groups": "g", "sealed": "no", "do": "save"}


@pytest.fixture
def cluster():
    return OfficeStandIn()


@pytest.fixture
def desk(cluster, tmp_path):
    key = DeskSecret()
    with TestClient(make_desk(cluster.office(tmp_path), key), HERE) as browser:
        browser.headers["Origin"] = HERE
        browser.post("/open", data={"secret": key.secret}, follow_redirects=False)
        yield browser


def refused_field(fields):
    with pytest.raises(FormError) as raised:
        read_questions([fields])
    [error] = raised.value.errors
    assert error.label is not None
    return error.field


@pytest.mark.parametrize("half", ["50%", "50 %", "1/2", " 1 / 2 ", "2/4"])
@pytest.mark.parametrize(
    ("question", "rule"),
    [
        (MOTION, "majority"),
        (MOTION | {"majority_of": "entitled"}, "majority"),
        (MOTION | {"heads": "yes"}, "heads_majority"),
        (CHAIR, "majority"),
        (CHAIR, "quorum"),
    ],
)
def test_exactly_half_needs_a_chosen_comparison(question, rule, half):
    assert refused_field(question | {rule: half}) == f"q0.{rule}_is"


def test_other_shares_mean_at_least_until_they_are_changed_to_half():
    [question] = read_questions([MOTION | {"majority": "2/3"}])
    assert question.majority.threshold == Threshold(2, 3)
    assert refused_field(question_fields(question, {}) | {"majority": "1/2"}) == "q0.majority_is"


@pytest.mark.long
@pytest.mark.parametrize(("answer", "needed"), [("more_than", 4), ("at_least", 3)])
def test_form_asks_once_about_half_and_keeps_the_answer(desk, cluster, answer, needed):
    filled = shown(desk.get("/draft/new?template=motion").text) | TYPED
    filled |= {"q0.text": "Raise the fee?", "q0.majority": "50%"}
    assert "Is exactly half enough?" not in desk.post("/draft/preview", data=filled).text
    asked = desk.post("/draft/write", data=filled).text
    assert "Is exactly half enough?" in asked
    assert desk.post("/draft/write", data=shown(asked) | TYPED).status_code == 422

    desk.post("/draft/write", data=shown(asked) | TYPED | {"q0.majority_is": answer})
    reopened = shown(desk.get("/draft/edit?name=vote").text)
    assert desk.post("/draft/write", data=reopened | TYPED).status_code == 200
    [question] = cluster.drafts["vote"].questions
    assert question.required_majority.threshold.needed(6) == needed


@pytest.mark.parametrize("choices", ["Yes\nNo", "Nein\nJa\nEnthaltung", "Ann\nAbstain"])
def test_answers_are_refused_as_candidates(choices):
    assert refused_field(CHAIR | {"choices": choices}) == "q0.choices"


@pytest.mark.long
@pytest.mark.parametrize("template", ["person", "board"])
@pytest.mark.parametrize("answer", [{"q0.seats": "4"}, {"q0.seats": "2", "q0.seats_meant": "yes"}])
def test_form_asks_if_the_wording_speaks_of_other_seats(desk, cluster, template, answer):
    new = desk.get(f"/draft/new?template={template}").text
    assert "seats_meant" not in new
    filled = shown(new) | TYPED | {"q0.text": "Elect four", "q0.choices": CHAIR["choices"]}
    asked = desk.post("/draft/write", data=filled).text
    assert 'name="q0.seats_meant"' in asked
    assert not cluster.drafts
    desk.post("/draft/write", data=shown(asked) | TYPED | answer)
    assert cluster.drafts["vote"].questions[0].seats == int(answer["q0.seats"])
