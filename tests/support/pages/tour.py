"""A tour of the voters' pages in every state, in a browser."""

import time
from collections.abc import Iterator
from typing import NamedTuple

from support.pages.council import Council
from support.pages.window import Window

DAY_S = 86_400


class Elections(NamedTuple):
    """The names of four elections, one in each state."""

    open: str
    coming: str
    over: str
    annulled: str


def hold_elections(council: Council) -> Elections:
    """Create an election in each state. The finished and the annulled one have ballots."""
    opens_us = int((time.time() + DAY_S) * 1e6)
    held = Elections(
        open=council.announce(),
        coming=council.announce(seconds=2 * DAY_S, opens_us=opens_us),
        over=council.announce(close_by_hand=True),
        annulled=council.announce(),
    )
    for number in range(3):
        answers: dict[str, str | list[str]] = {
            "q0": str(number % 2),
            "q1": ["0", "2"],
            "q2.0": "1",
            "q2.1": "2",
            "q3.1": "1",
            "q4.0": "1",
            "q4.1": "2",
            "q5.0": str(number),
        }
        council.someone().cast(held.over, answers)
    council.someone().cast(held.annulled, {"q0": "0"})
    council.close(held.over)
    council.results(held.over)
    reason = "A name was missing on the ballot."
    council.office(lambda client: client.annul_election(held.annulled, reason=reason))
    return held


def tour(council: Council, window: Window, held: Elections) -> Iterator[str]:
    """Visit every page, and yield its name while the window shows it."""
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
    states_by_path = {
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
    }
    for path, state in states_by_path.items():
        counts = window.open(path).locator(".count")
        counts.evaluate_all("counts => counts.map(details => details.open = true)")
        yield state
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
