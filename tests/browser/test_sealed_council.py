"""A sealed election as voters see it, from the link on a letter to the last word."""

from functools import partial
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

from quorate_client import Client, VoterKey
from quorate_record.formats.definition import format_fingerprint
from support.browsers.booth_voter import Visitor
from support.pages.council import KINDS, Council
from support.samples.informed import QUESTIONS
from support.sealed.on_nodes import Announced, finish, hold

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAME = "Board 2027"
BY_ITSELF_MS = 120_000  # a page asks every half minute, and machines may be busy


def announce(codes: dict[str, str], client: Client) -> Announced:
    """Hold the election for who has these codes, numbered as the council does."""
    cluster = client.get_roll_head().cluster
    voters = {name: VoterKey.from_code(name, code, cluster) for name, code in codes.items()}
    numbers = {name: number for number, name in enumerate(voters, 1)}
    questions = (*KINDS, QUESTIONS[0])  # with a motion, the definition and outcome have version 3
    return hold(
        client, NAME, voters, numbers, seconds=3600, questions=questions, close_by_hand=True
    )


def fill_in(visitor: Visitor, chair: str) -> None:
    """Answer a question of each kind, and look at it once more."""
    for choice in (chair, "Monday", "Sunday", "Abstain"):
        visitor.page.get_by_label(choice, exact=True).check()
    for button in ("Next rank: boats", "Next rank: roof", "Rank higher: roof"):
        visitor.press(button)
    for choice, rank in (("song", "1"), ("tea", "1"), ("cake", "2")):
        visitor.page.get_by_label(choice, exact=True).select_option(rank)
    for choice, said in (("oar", "good"), ("blue", "5"), ("green", "0")):
        scored = visitor.page.get_by_role("group", name=choice, exact=True)
        scored.get_by_label(said, exact=True).check()
    visitor.press("Check my ballot")
    reads(visitor, chair)


def reads(visitor: Visitor, chair: str) -> None:
    """See that the page has the answers of `fill_in`."""
    answers = [chair, "MondaySunday", "roofboats", "tea = songcake", "oar: good", "blue: 5green: 0"]
    expect(visitor.page.locator("main .answer")).to_contain_text([*answers, "Abstain"])


@pytest.mark.extended
def test_votes_of_every_kind_are_cast_in_browsers_and_each_open_page_finds_its_own_at_the_end(
    chromium: Browser, tmp_path: Path
) -> None:
    with Council(tmp_path, 3) as council:
        held = council.office(partial(announce, council.codes))
        letter = {"e": format_fingerprint(held.definition.e)}
        pages = list[Visitor]()
        for (name, code), site_url in zip(council.codes.items(), council.site_urls, strict=True):
            number = str(held.numbers[name])
            page = Visitor(chromium, site_url, name=name, code=code, number=number, **letter)
            page.press("Go to my ballot")
            fill_in(page, "Ben Bold" if pages else "Ann Archer")
            page.press("Cast my ballot")
            page.sees("Your ballot is cast")
            pages.append(page)
        council.office(partial(finish, held, tmp_path))
        for page, choice in zip(pages, ("Ann Archer", "Ben Bold", "Ben Bold"), strict=True):
            main = page.page.locator("main")
            expect(main).to_contain_text("Your vote was counted", timeout=BY_ITSELF_MS)
            reads(page, choice)
        page.page.get_by_role("link", name="See the result").click()
        expect(page.page.locator("[data-result]")).to_have_text("Your vote is in the count")
        page.page.get_by_text("Download and check").click()
        page.page.get_by_role("link", name="Verify this election").click()
        page.sees("The result is verified")
        page.sees("Each of the 3 ballots is signed")
        for page in pages:
            page.page.context.close()
            assert not page.complaints
