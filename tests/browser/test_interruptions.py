"""Back, a reload and each link interrupt every step of a voter's way, and cost no answer."""

import pytest

from quorate_counting import Question
from support.browsers import webdriver
from support.browsers.tweetnacl import needs_library
from support.pages.ballots import BOARD, Poll
from support.pages.council import KINDS, Council
from support.pages.https import LOCALHOST

pytestmark = [pytest.mark.cluster, pytest.mark.extended, needs_library]

_FUNDS = {"id": "funds", "text": "Who gets funds?", "choices": ["youth", "choir"], "seats": 1}
FUNDS = Question.from_json(_FUNDS | {"method": "cumulative", "votes": 3})
CHAIR, _, REPAIRS, _, LOGO, _ = KINDS
QUESTIONS = (CHAIR, BOARD, REPAIRS, LOGO, FUNDS)
LOST = "Open the link in your invitation again"
SHOWN_ANSWERS = """
const form = document.querySelector("main form:has(.question)");
const fields = [...new FormData(form)].filter(([name, value]) => /^q\\d/.test(name) && value);
const derived = [...form.querySelectorAll(".rank, .votes-left > :last-child")];
return [...fields.map((field) => field.join("=")), ...derived.map((part) => part.innerText)].join();
"""
WITHOUT_CHAIR = "q1=2,q1.w=Zoe Park,q2.0=2,q2.2=1,q3.1=2,q4.1=2,2,\N{EN DASH},1,Votes left: 1 of 3"
REVIEWED = ("Ben Bold", "Cyn", "Zoe Park", "jetty\nroof", "swan: good", "choir: 2")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with Council(tmp_path_factory.mktemp("site"), 8, hosts=LOCALHOST) as council:
        yield council


@pytest.fixture(params=[webdriver.chromium, webdriver.webkit], ids=["chromium", "webkit"])
def phone(request, tmp_path_factory):
    with request.param(tmp_path_factory.mktemp("home")) as started:
        yield started


def fill_in_all_but_the_chair(phone):
    phone.press("Cyn")
    phone.type("[name='q1.w']", "Zoe Park")
    for words in ("Next rank: jetty", "Next rank: roof", *["One vote more: choir"] * 2):
        phone.press(words)
    phone.find("label:has([name='q3.1'])", "good").click()


def has_answers(phone, expected):
    phone.wait_for(f"return (() => {{ {SHOWN_ANSWERS} }})() === arguments[0]", expected)


def is_at_review(phone):
    phone.sees("Not cast yet")
    for answer in REVIEWED:
        phone.sees(answer)


def follow_each_link(phone):
    links = phone.visible_links()
    assert len(links) >= 3
    for link in links:
        phone.run("arguments[0].scrollIntoView({ block: 'center' })", link)
        link.click()
        with phone.new_tab():
            phone.find("h1")
            assert not phone.run("return sessionStorage.getItem('quorate-answers')")


def interrupt_the_ballot(phone, answers):
    follow_each_link(phone)
    has_answers(phone, answers)
    phone.move("reload")
    has_answers(phone, answers)


def interrupt_the_review(phone, answers):
    """Come back to the ballot in each way, and end at the review."""
    for movements in (["back"], ["reload", "back"], ["change"], ["back", "forward", "back"]):
        phone.press("Check my ballot")
        is_at_review(phone)
        for movement in movements:
            if movement == "change":
                phone.press("Change it")
            else:
                phone.move(movement)
            phone.find("h1")
        has_answers(phone, answers)
    phone.move("reload")
    has_answers(phone, answers)
    phone.press("Check my ballot")
    is_at_review(phone)
    follow_each_link(phone)
    is_at_review(phone)


@pytest.mark.parametrize("is_secret", [False, True], ids=["ordinary", "secret"])
def test_the_ballot_that_is_cast_is_the_one_that_was_filled_in(
    site, phone, webmail, tmp_path, is_secret
):
    poll = Poll(site, QUESTIONS, is_secret=is_secret)
    link = poll.link(site.someone())
    phone.follow(link, webmail)
    phone.sees(CHAIR.text)
    phone.move("reload")
    fill_in_all_but_the_chair(phone)
    phone.driver.get(webmail)
    phone.move("back")
    if is_secret:  # Leaving the booth logs out.
        phone.sees(LOST)
        phone.follow(link, webmail)
        phone.sees(CHAIR.text)
        assert not phone.run("return document.querySelector('[type=checkbox]:checked')")
        fill_in_all_but_the_chair(phone)
    has_answers(phone, WITHOUT_CHAIR)
    interrupt_the_ballot(phone, WITHOUT_CHAIR)

    phone.press("Check my ballot")
    phone.sees("Something is missing or wrong")
    interrupt_the_ballot(phone, WITHOUT_CHAIR)

    # Forward must not offer to cast an answer that the voter has changed.
    phone.press("Ann Archer")
    phone.press("Check my ballot")
    phone.sees("Not cast yet")
    phone.move("back")
    has_answers(phone, f"q0=0,{WITHOUT_CHAIR}")
    phone.press("Ben Bold")
    phone.move("forward")
    phone.wait_for("return !document.querySelector('.answer')")
    if not phone.run("return document.querySelector('main')"):  # Chromium will not resend a form
        phone.move("back")
    answers = f"q0=1,{WITHOUT_CHAIR}"
    has_answers(phone, answers)

    interrupt_the_review(phone, answers)
    phone.press("Cast my ballot")
    phone.sees("Your ballot is cast" if is_secret else "Your ballot is counted")
    phone.wait_for("return !sessionStorage.getItem('quorate-answers')")
    phone.move("reload")
    phone.sees("You have voted" if is_secret else "Your ballot is counted")
    phone.move("back")
    phone.sees("You have voted")

    chair, board, repairs, logo, funds = poll.count(tmp_path)
    assert chair.counts == (0, 1)
    assert board.counts == (0, 0, 1)
    assert board.write_ins.answers == 1
    assert repairs.elected == (2,)
    assert logo.elected == (1,)
    assert funds.counts == (0, 2)
