"""Cumulative votes and a limit on yes votes in the booth: its rules, its form and a whole vote."""

import json
from itertools import product
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from quorate_counting import Question
from quorate_counting.answers import check
from quorate_counting.paper import complete, offered
from quorate_record.formats.definition import format_fingerprint
from quorate_record.voters.ballot_file import BallotFile
from quorate_web.server.ballot_form import instructions
from support.browsers.booth import Booth, serving
from support.browsers.booth_voter import Visitor
from support.pages.accessibility import barriers
from support.sealed.on_nodes import hold

pytestmark = pytest.mark.long

BOOTH = Path(__file__).parents[2] / "web/quorate_web/booth"
ASKED = {"id": "board", "text": "Who joins the board?", "choices": ["Ann", "Ben", "Cyn"]}
CUMULATIVE = ASKED | {"method": "cumulative", "seats": 2, "votes": 3, "max_per_candidate": 2}
LIMITED = ASKED | {"id": "audit", "text": "Who audits?", "method": "yes-no-abstain", "max_yes": 1}
QUESTIONS = [
    Question.from_json(fields)
    for fields in (
        CUMULATIVE,
        CUMULATIVE | {"min": 3, "blank": False},
        CUMULATIVE | {"max": 1},
        ASKED | {"method": "cumulative"},
        ASKED | {"method": "cumulative", "seats": 3, "min": 2},
        LIMITED,
        LIMITED | {"max_yes": 2, "min": 2},
    )
]
WITHDRAWALS = [[], [2], [1, 2], [0, 1, 2]]
SHOW_FORM = """async (question) => {
  const { loadCatalogues } = await import("/ui/i18n.js");
  const { questionFieldset } = await import("/form/question.js");
  const { readVote } = await import("/form/answers.js");
  await loadCatalogues();
  const form = document.createElement("form");
  form.append(questionFieldset(question, 0, 1, { order: [0, 1, 2], withdrawn: [] }));
  document.body.replaceChildren(form);
  globalThis.read = () => readVote([question], new FormData(form), [[]]);
}"""


@pytest.fixture(scope="module")
def page(chromium):
    with serving(BOOTH) as address, chromium.new_page(bypass_csp=True) as page:
        page.goto(f"{address}/blank")
        yield page


def press(page: Page, *buttons: str) -> None:
    for button in buttons:
        page.get_by_role("button", name=button).press("Enter")


def test_answers_are_checked_and_completed_as_in_python(booth: Booth) -> None:
    answers = [(), (1, 1), *product(range(-1, 4), repeat=3)]
    cases = list(product(QUESTIONS, WITHDRAWALS))
    found = booth.run(
        """const { complete, offered } = await import("/form/offer.js");
        const [cases, answers] = JSON.parse(given.all);
        return JSON.stringify(cases.map(([question, withdrawn]) => answers.map((answer) =>
          t.isAnswer(offered(question, withdrawn), answer) && complete(question, answer, withdrawn),
        )));""",
        all=json.dumps([[(question.as_json(), gone) for question, gone in cases], answers]),
    )
    for (question, withdrawn), completions in zip(cases, json.loads(found), strict=True):
        shown = offered(question, withdrawn)
        for answer, completion in zip(answers, completions, strict=True):
            expected = not check(shown, answer) and list(complete(question, answer, withdrawn))
            assert completion == expected, (question, withdrawn, answer)


def test_the_instructions_are_those_of_the_ordinary_ballot(booth: Booth) -> None:
    fields = ASKED | {"method": "plurality", "write_ins": True}
    written = [Question.from_json(fields | {"seats": seats}) for seats in (1, 4)]
    cases = list(product([*QUESTIONS, *written], WITHDRAWALS))
    found = booth.run(
        """await (await import("/ui/i18n.js")).loadCatalogues();
        const { questionFieldset } = await import("/form/question.js");
        return given.cases.map(([question, withdrawn]) =>
          questionFieldset(question, 0, 1, { order: [0, 1, 2], withdrawn, restore() {} })
            .querySelector(".hint").textContent);""",
        cases=[(question.as_json(), withdrawn) for question, withdrawn in cases],
    )
    for (question, withdrawn), text in zip(cases, found, strict=True):
        sentences = instructions(offered(question, withdrawn), withdrawn)
        assert text == " ".join(sentence.text % sentence.values for sentence in sentences)


def test_the_buttons_stop_at_both_limits_and_keep_the_focus(page: Page) -> None:
    page.evaluate(SHOW_FORM, Question.from_json(CUMULATIVE).as_json())
    status = page.get_by_role("status")
    expect(status).to_have_text("Votes left: 3 of 3")
    assert page.evaluate("read()") == {"vote": [[]], "errors": []}

    press(page, *["One vote more: Ann"] * 3, "One vote fewer: Ben")
    expect(status).to_have_text("Ann: 2. Votes left: 1 of 3")
    press(page, *["One vote more: Cyn"] * 2)
    expect(status).to_have_text("Cyn: 1. Votes left: 0 of 3")
    expect(page.get_by_role("button", name="One vote more: Cyn")).to_be_focused()
    assert page.evaluate("read()") == {"vote": [[2, 0, 1]], "errors": []}


@pytest.mark.parametrize(
    ("typed", "status", "code"),
    [
        ("2", "Too many votes: 4 of 3", "answer-votes"),
        ("3", "Too many votes: 5 of 3", "answer-score"),
        ("-1", "Votes left: 1 of 3", "answer-score"),
        ("0.5", "Votes left: 1 of 3", "answer-score"),
    ],
)
def test_typed_votes_beyond_a_limit_are_refused(page: Page, typed, status, code) -> None:
    page.evaluate(SHOW_FORM, Question.from_json(CUMULATIVE).as_json())
    page.get_by_label("Ann", exact=True).fill("2")
    page.get_by_label("Ben", exact=True).fill(typed)
    expect(page.get_by_role("status")).to_have_text(status)
    assert page.evaluate("read().errors.map(({ code }) => code)") == [code]


def test_a_yes_vote_beyond_the_limit_is_refused(page: Page) -> None:
    page.evaluate(SHOW_FORM, Question.from_json(LIMITED).as_json())
    page.check("[name='q0.0'][value='2']")
    page.check("[name='q0.1'][value='0']")
    expect(page.get_by_role("status")).to_have_text("Yes votes left: 0 of 1")
    assert page.evaluate("read()") == {"vote": [[2, 0, -1]], "errors": []}
    page.check("[name='q0.2'][value='2']")
    expect(page.get_by_role("status")).to_have_text("Too many yes votes: 2 of 1")
    assert page.evaluate("read().errors.map(({ code }) => code)") == ["answer-yes"]


@pytest.mark.cluster
@pytest.mark.extended
def test_a_voter_corrects_and_casts_a_secret_ballot_with_all(council, chromium, tmp_path) -> None:
    written = ASKED | {"method": "plurality", "write_ins": True}
    asked = [CUMULATIVE, LIMITED, written | {"id": "chair"}, written | {"id": "jury", "seats": 3}]
    questions = [Question.from_json(fields) for fields in asked]
    terms = {"questions": questions, "seconds": 3600}
    e = council.office(lambda client: hold(client, "Board", {}, {}, **terms).definition.e)
    name, code = next(iter(council.codes.items()))
    letter = {"name": name, "code": code, "number": "1", "e": format_fingerprint(e)}
    voter = Visitor(chromium, council.site_urls[0], **letter)
    page = voter.page
    voter.press("Go to my ballot")
    press(page, "One vote more: Ben", "One vote more: Ben")
    page.get_by_role("spinbutton", name="Ann").fill("2")
    for choice in (0, 1):
        page.check(f"[name='q1.{choice}'][value='2']")
    page.locator("[name='q2.w']").fill("Zoë <b>Park")
    for field, name in zip(page.locator("[name='q3.w']").all(), ("cyn", "Max"), strict=False):
        field.fill(name)
    voter.press("Check my ballot")
    voter.sees("You gave 4 votes. Give at most 3.")
    voter.sees("You voted yes 2 times.")
    assert not barriers(page, "too many votes")

    page.get_by_role("spinbutton", name="Ann").fill("")
    page.check("[name='q1.1'][value='0']")
    voter.choose_language("Deutsch")
    voter.sees("Verbleibende Stimmen: 1 von 3")
    expect(page.get_by_role("button", name="Eine Stimme mehr: Ann")).to_be_enabled()
    assert not barriers(page, "cumulative votes, German")
    voter.choose_language("English")
    voter.press("Check my ballot")
    voter.sees("Ben: 2Unused votes: 1 of 3")
    voter.sees("Zoë <b>Park written in")
    voter.sees("Cyn is already on the ballot.")
    assert not barriers(page, "review of cumulative votes")
    voter.press("Cast my ballot")
    voter.sees("Your ballot is cast")
    saved = BallotFile.read(voter.save_ballot(tmp_path / "ballot").read_bytes())
    assert saved.answers == ([0, 2, 0], [2, 0, -1], ["Zoë <b>Park"], ["Max", "cyn"])
    assert not voter.complaints
    page.context.close()
