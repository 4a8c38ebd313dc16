"""A live region that was there before speaks each step.

`benchmarks/screen_reader.py` listens to it with Orca.
"""

import re
from dataclasses import replace

import pytest
from playwright.sync_api import expect

from quorate_office.meetings import secret
from support.nodes.cluster import eventually
from support.pages.ballots import Poll
from support.pages.council import KINDS
from support.pages.meeting import ROOF, Assembly
from support.pages.window import Window

pytestmark = [pytest.mark.cluster, pytest.mark.extended]
both_kinds = pytest.mark.parametrize("is_secret", [False, True], ids=["ordinary", "secret"])
CHAIR, _, REPAIRS, *_ = KINDS


@pytest.fixture
def page(chromium, council):
    window = Window(chromium, council.site_urls[0])
    with window.context:
        yield window.page


def hears(page, *phrases):
    pattern = ".*".join(map(re.escape, phrases))
    expect(page.locator("#announcement[aria-live]")).to_have_text(re.compile(pattern))


def press(page, button):
    page.get_by_role("button", name=button).click()


@both_kinds
def test_each_step_of_a_ballot_is_spoken(council, page, is_secret):
    poll = Poll(council, [CHAIR, REPAIRS], is_secret=is_secret)
    page.goto(poll.link(council.someone()))
    hears(page, poll.name, CHAIR.text)
    expect(page.get_by_role("heading", name=REPAIRS.text)).to_be_visible()
    expect(page.locator("main")).to_contain_text("Put your first choice first")
    press(page, "Check my ballot")
    hears(page, "Something is missing or wrong", "Question 1")

    page.get_by_label("Ben Bold").check()
    for button in ("Next rank: roof", "Next rank: jetty", "Remove from the ranking: roof"):
        press(page, button)
    press(page, "Check my ballot")
    hears(page, "Not cast yet", CHAIR.text, "Ben Bold", REPAIRS.text, "jetty")
    region = page.locator("#announcement").element_handle()
    press(page, "Cast my ballot")
    hears(page, "Your ballot is cast" if is_secret else "Your ballot is counted")
    assert region.evaluate("(region) => region.isConnected")


def test_an_answer_that_two_questions_share_is_spoken_for_each(council, page):
    questions = [ROOF, replace(ROOF, id="lift", text="Shall we build a lift?")]
    page.goto(Poll(council, questions, is_secret=True).link(council.someone()))
    for question in questions:
        page.get_by_role("group", name=question.text).get_by_label("Yes").check()
    press(page, "Check my ballot")
    hears(page, ROOF.text, "Yes", "a lift?", "Yes")


@both_kinds
def test_a_meetings_question_and_outcome_are_spoken(council, page, tmp_path, is_secret):
    meeting = Assembly(council)
    member, *others = (council.someone() for _ in range(3))
    charter = council.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    meeting.admit(member, *others)
    fragment = f"code={member.code}&m={charter.fingerprint.replace('-', '')}"
    with page.expect_response("**/meeting/events?*"):
        page.goto(f"{member.site_url}/?link=1&meeting={meeting.name}#{fragment}")
    vote = meeting.prepare(secret=is_secret)

    def do(step):
        return council.office(lambda client: step(client, tmp_path, meeting.name, vote))

    if is_secret:
        assert do(secret.open_secret_vote)
    else:
        assert council.office(lambda client: client.open_vote(meeting.name, vote))
    hears(page, "is open", ROOF.text)
    expect(page.get_by_role("heading", name=ROOF.text)).to_be_visible()
    page.get_by_role("group", name=ROOF.text).get_by_label("Yes").check()
    press(page, "Cast my ballot")
    hears(page, "The secret ballot is cast." if is_secret else "The ballot is counted.")

    if is_secret:
        for other in others:
            meeting.vote_yes_in_secret(vote, other, tmp_path)
    council.office(lambda client: client.close_election(vote))
    if is_secret:
        eventually(lambda: do(secret.advance_secret_vote).done, "the vote is opened")
    hears(page, "Result", ROOF.text, "Adopted")
