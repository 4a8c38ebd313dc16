"""A walk through every page in every state, as one voter sees them."""

import time
from collections.abc import Iterator
from typing import NamedTuple

from support.pages.council import Council
from support.pages.window import Window

DAY_S = 86_400


class Elections(NamedTuple):
    """One of each kind, by name."""

    open: str
    coming: str
    over: str
    annulled: str


def hold_elections(council: Council) -> Elections:
    """Hold them; some have voted in those that are over."""
    opens_us = int((time.time() + DAY_S) * 1e6)
    held = Elections(
        council.announce(),
        council.announce(seconds=2 * DAY_S, opens_us=opens_us),
        council.announce(close_by_hand=True),
        council.announce(),
    )
    for number in range(3):
        answers: dict[str, str | list[str]] = {
            "q0": str(number % 2),
            "q1": ["0", "2"],
            "q2.0": "1",
            "q2.1": "2",
        }
        answers |= {"q3.1": "1", "q4.0": "1", "q4.1": "2", "q5.0": str(number)}
        council.someone().cast(held.over, answers)
    council.someone().cast(held.annulled, {"q0": "0"})
    council.close(held.over)
    council.results(held.over)
    reason = "A name was missing on the ballot."
    council.office(lambda client: client.annul_election(held.annulled, reason=reason))
    return held


def tour(council: Council, window: Window, held: Elections) -> Iterator[str]:
    """Go from page to page; yield what each is while the window shows it."""
    voter = council.someone()
    page = window.page
    window.open("/")
    yield "entrance"
    page.fill("#code", "ABC")
    page.click("#entrance button")
    page.wait_for_selector(".problem:focus")
    yield "entrance, wrong"
    window.log_in(voter)
    yield "elections"
    window.open(f"/ballot?name={held.open}")
    yield "ballot"
    page.click("[data-what=add] >> nth=1")
    page.click("[data-what=add]:visible >> nth=0")
    page.check("[name='q4.1'][value='2']")
    window.press("#ballot > button")
    yield "ballot, wrong"
    page.check("[name=q0][value='1']")
    window.press("#ballot > button")
    yield "review"
    window.press("#cast button")
    page.click("main > details > summary")
    yield "receipt"
    for path, name in {
        "/elections": "elections, voted",
        f"/ballot?name={held.open}": "voted already",
        f"/ballot?name={held.coming}": "not open yet",
        f"/ballot?name={held.annulled}": "annulled",
        f"/result?name={held.over}": "result",
        f"/certificate?name={held.over}": "certificate",
        f"/result?name={held.open}": "result, too early",
        "/about": "about",
        f"/small-print?name={held.open}": "small print",
        "/nothing": "no such page",
        "/check": "check",
    }.items():
        window.open(path).locator(".count").evaluate_all("all => all.map(it => it.open = true)")
        yield name
    for field, text in {"election": held.open, "voter": voter.name, "ballot": "12"}.items():
        page.fill(f"#{field}", text)
    window.press("main form[action='/check'] button")
    yield "check, wrong"
    page.fill("#ballot", "0" * 32)
    window.press("main form[action='/check'] button")
    yield "check, not counted"
    window.context.clear_cookies()
    window.open(f"/ballot?name={held.open}")
    yield "entrance, to a ballot"
