"""Failover between web servers that have distinct host names and use HTTPS.

The first web server is killed once, while a voter waits at each step of voting.
"""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from quorate_counting import Question
from support.pages import Council, Visitor
from support.pages.faults import DEATHS
from support.pages.https import DOMAIN, ONE_SITE, THREE_SITES
from support.pages.window import Window
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
DEPLOYMENTS = {
    "shared cookies": (ONE_SITE, DOMAIN),
    "one site": (ONE_SITE, ""),
    "three sites": (THREE_SITES, ""),
}
STEPS = ("log in", "open the ballot", "check", "change", "cast", "save the receipt")
POSTED_BY_SCRIPT = ("log in", "cast")
"""Only at these steps does one site without shared cookies differ from three sites."""


@pytest.fixture(scope="module", params=first_in_gate(DEPLOYMENTS))
def site(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Council]:
    hosts, domain = DEPLOYMENTS[request.param]
    with Council(tmp_path_factory.mktemp("site"), 20, hosts=hosts, cookie_domain=domain) as council:
        yield council


def vote(
    window: Window, voter: Visitor, election: str, *, is_shared: bool, changes: bool
) -> Iterator[str]:
    """Vote and log out. Yield the name of each step before it is taken.

    Any button may lead to another web server: the page also leaves one that is merely slow.
    """
    page = window.open("/")

    def press(button: str) -> None:
        before = page.url.split("/")[2]
        window.press(button)
        if not is_shared and page.url.split("/")[2] != before:
            window.log_in(voter)

    yield "log in"
    window.log_in(voter)
    page.wait_for_url("**/elections")
    yield "open the ballot"
    press(f"a:has-text('{election}')")
    page.check("text=Ben")
    yield "check"
    press("text=Check my ballot")
    if changes:
        yield "change"
        press("text=Change it")
        if page.title().startswith("Fill in"):  # a second login leads straight to the review
            press("text=Check my ballot")
    expect(page.locator(".answer")).to_contain_text("Ben")
    yield "cast"
    press("text=Cast my ballot")
    for _ in range(0 if is_shared else 2):  # once for each other web server
        if page.title().startswith("Not cast yet"):
            press("text=Cast my ballot")
    expect(page.locator("h1")).to_contain_text("Your ballot is counted")
    yield "save the receipt"
    with page.expect_download() as saved:
        page.click("text=Save the receipt")
    assert election in saved.value.path().read_text()
    window.press(".who > button")
    expect(page.locator("#entrance")).to_be_visible()


def test_a_voter_finishes_at_whichever_step_the_web_server_dies(
    site: Council, chromium: Browser
) -> None:
    election = site.announce(CHAIR, close_by_hand=True)
    is_shared = bool(site.cookie_domain)
    steps = POSTED_BY_SCRIPT if ONE_SITE[0] in site.site_urls[0] and not is_shared else STEPS
    windows = [Window(chromium, site.site_urls[0]) for _ in steps]
    walks = [
        vote(window, site.someone(), election, is_shared=is_shared, changes=step == "change")
        for window, step in zip(windows, steps, strict=True)
    ]
    for step, walk in zip(steps, walks, strict=True):
        assert step in walk  # goes that far, and no further
    with DEATHS["this web server is killed"](site):
        for walk, window in zip(walks, windows, strict=True):
            list(walk)
            assert window.page.url.startswith(tuple(site.site_urls[1:]))  # a slow one is skipped
    for window in windows:  # the log-out also holds at the server that was dead
        expect(window.open("/elections").locator("#entrance")).to_be_visible()
        assert window.open("/receipt").url.endswith("/check")
        window.context.close()
    site.close(election)
    assert site.results(election)[0].counts == (0, len(steps))


def test_forms_name_their_origin_for_browsers_without_fetch_metadata(
    site: Council, chromium: Browser
) -> None:
    window = Window(chromium, site.site_urls[0], java_script_enabled=False)
    window.open("/")
    window.log_in(site.someone())
    (form,) = (each for each in window.sent if each.method == "POST")
    assert form.all_headers()["origin"] == site.site_urls[0]
    window.context.close()
