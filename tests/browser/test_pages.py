"""The voters' pages in a real browser: by keyboard alone, and with a code that never leaves it."""

import re
from collections.abc import Callable, Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from quorate_office.roll.codes_file import Letter
from quorate_office.roll.links import personal_link
from quorate_proto.signing.codes import make_code
from support.browsers.booth import WITHOUT_CURVES
from support.browsers.tweetnacl import ADDRESS, needs_library
from support.nodes.cluster import eventually
from support.pages import Council
from support.pages.accessibility import barriers
from support.pages.chromium import FULL_BROWSER
from support.pages.faults import DEATHS
from support.pages.window import Window, next_page
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

_FOCUSED = """() => {
  const each = document.activeElement;
  const { outlineStyle, outlineWidth } = getComputedStyle(each);
  const isSeen = outlineStyle !== "none" && parseFloat(outlineWidth) >= 2;
  return { isSeen, words: `${each.ariaLabel ?? each.textContent.trim()} ${each.name ?? ""}` };
}"""
MOST_KEYS = 80


@pytest.fixture
def window(council: Council, chromium: Browser) -> Iterator[Window]:
    """Whatever a test does there, the browser has nothing to complain of: no rule of ours (CSP)."""
    window = Window(chromium, council.site_urls[0])
    yield window
    window.context.close()
    assert not window.complaints


def go_to(page: Page, words: str) -> None:
    """Press Tab until something is focused that is called so; it can be seen all the way."""
    for _ in range(MOST_KEYS):
        page.keyboard.press("Tab")
        focused = page.evaluate(_FOCUSED)
        assert focused["isSeen"], focused
        if words in focused["words"]:
            return
    raise AssertionError(f"not reached by keyboard: {words}")


def type_keys(page: Page, *keys: str) -> None:
    for key in keys:
        page.keyboard.press(key)


def enter(page: Page) -> str:
    """Press Enter, wait for the next page, and return what is focused there."""
    with next_page(page):
        page.keyboard.press("Enter")
    # A browser applies `autofocus` when it next draws the page, which may be after the load.
    page.wait_for_function("() => new Promise((done) => requestAnimationFrame(() => done(true)))")
    words: str = page.evaluate("document.activeElement.textContent.trim()")
    return words


def told(page: Page) -> list[str]:
    """Return what a screen reader has said last of each ranking."""
    return [words for words in page.locator("[role=status]").all_text_contents() if words]


def test_a_keyboard_is_enough_and_every_step_is_told(council: Council, window: Window) -> None:
    election = council.announce(close_by_hand=True)
    voter = council.someone()
    page = window.open(f"/?next={election}")
    go_to(page, "code")
    page.keyboard.type(voter.code)
    enter(page)
    go_to(page, "Check my ballot")
    assert enter(page).startswith("Something is missing or wrong")
    go_to(page, "Question 1: Please answer")
    type_keys(page, "Enter", "Tab", "ArrowDown")  # to that question, and its second choice
    go_to(page, "q1")
    type_keys(page, "Space")
    go_to(page, "Next rank: boats")
    type_keys(page, "Enter")
    assert told(page) == ["boats is number 1"]
    go_to(page, "Next rank: jetty")
    type_keys(page, "Enter")
    assert told(page) == ["jetty is number 2"]
    type_keys(page, "Enter")  # the focus went on to "Rank higher: jetty"
    assert told(page) == ["jetty is number 1"]
    go_to(page, "q4.1")
    type_keys(page, "ArrowRight", "ArrowRight")
    go_to(page, "Check my ballot")
    assert enter(page) == "Not cast yet: check your ballot"
    for said in ("Ben Bold", "Monday", "jetty boats", "swan: fair"):
        assert said in " ".join(page.inner_text("main").split())
    go_to(page, "Cast my ballot")
    assert "Your ballot is counted" in enter(page)
    council.close(election)
    assert council.results(election)[2].elected == (2,)


def in_clear(code: str, sent: str) -> bool:
    """Tell whether a code is in what was sent, however it is written."""
    return code[:20] in re.sub(r"[^0-9A-Z]", "", sent.upper())


def test_a_letters_link_fills_the_form_and_the_code_stays_in_the_browser(
    council: Council, window: Window
) -> None:
    voter = council.someone()
    code = "-".join(re.findall(".{1,5}", voter.code))
    page = window.open(f"/#name={voter.name.replace(' ', '%20')}&code={code}")
    assert page.url == f"{council.site_urls[0]}/"
    assert page.input_value("#name") == voter.name
    window.press("form[action='/login'] button")
    assert page.title().startswith("My elections")
    everything = [
        " ".join((each.url, each.post_data or "", *each.all_headers().values()))
        for each in window.sent
    ]
    assert any("signature=" in each for each in everything)
    assert not any(in_clear(voter.code, each) for each in everything)


@pytest.mark.long
@pytest.mark.parametrize("has_library", [pytest.param(True, marks=needs_library), False])
def test_browser_without_the_curves_sends_its_code_only_if_the_library_is_missing(
    council: Council, chromium: Browser, has_library: bool
) -> None:
    voter = council.someone()
    window = Window(chromium, council.site_urls[0])
    window.page.add_init_script(WITHOUT_CURVES)
    if not has_library:
        window.page.route(ADDRESS, lambda route: route.fulfill(status=404))
    with window.page.expect_request(ADDRESS):  # before the voter has pressed anything
        page = window.open(f"/#name={voter.name.replace(' ', '%20')}&code={voter.code}")
    window.press("form[action='/login'] button")
    assert page.title().startswith("My elections")
    is_code_sent = any(in_clear(voter.code, request.post_data or "") for request in window.sent)
    assert is_code_sent != has_library
    window.context.close()


def test_a_personal_link_opens_the_ballot_however_often_and_even_if_damaged(
    council: Council, window: Window
) -> None:
    election, first, second = council.announce(), council.someone(), council.someone()
    links = [
        personal_link("", Letter(1, each.name, "", 1, each.code, ""), election=election)
        for each in (first, second)
    ]
    for voter, link in ((first, links[0]), (first, links[0]), (second, links[1])):
        page = window.open(link)
        page.wait_for_url("**/ballot?*")
        assert voter.name in page.text_content("body")
    assert not any(in_clear(first.code, f"{each.url} {each.post_data}") for each in window.sent)
    window.open(links[0].replace("#", "%23")).wait_for_url("**/ballot?*")
    assert first.name in page.text_content("body")
    window.open(links[1].partition("#")[0]).wait_for_selector("#link-incomplete")
    page.fill("#code", second.code.lower())
    page.click("form[action='/login'] button")
    page.wait_for_url("**/ballot?*")
    assert second.name in page.text_content("body")


def test_who_mistypes_types_only_that_again(council: Council, window: Window) -> None:
    voter, other = council.someone(), council.someone()
    page = window.open("/")
    assert not page.is_visible("#name")
    page.fill("#code", make_code(bytes(16)))
    page.click("form[action='/login'] button")
    page.wait_for_selector(".problem:focus:has-text('was not found')")
    assert page.is_visible("#name")  # an older letter needs it
    for name, code, flaw in (
        (voter.name, voter.code[:-1], "a typo in this code"),
        (other.name, voter.code, "do not match"),
    ):
        page.fill("#name", name)
        page.fill("#code", code)
        page.click("form[action='/login'] button")
        page.wait_for_selector(f".problem:focus:has-text('{flaw}')")
        assert (page.input_value("#name"), page.input_value("#code")) == (name, code)
    page.fill("#name", voter.name.replace(" ", " \u00a0"))  # a blank too many does no harm
    page.route("**/challenge", lambda route: route.fulfill(status=429))
    page.click("form[action='/login'] button")
    page.wait_for_selector(".problem:focus:has-text('Too many tries')")
    page.unroute("**/challenge")
    window.press("form[action='/login'] button")
    assert page.title().startswith("My elections")


def test_a_login_that_ended_on_the_way_takes_the_ballot_along(
    council: Council, window: Window
) -> None:
    election = council.announce()
    voter = council.someone()
    page = window.open(f"/?next={election}")
    window.log_in(voter)
    page.check("[name=q0][value='1']")
    window.context.clear_cookies()
    window.press("text=Check my ballot")
    assert "your ballot is kept" in page.inner_text(".problem")
    window.log_in(voter)
    assert "Ben Bold" in page.inner_text("main")
    window.press("text=Cast my ballot")
    assert page.title().startswith("Your ballot is counted")


def test_a_first_time_voter_makes_seven_requests_from_the_link_to_the_receipt(
    council: Council, launch: Callable[[str | None], Browser]
) -> None:
    election, voter = council.announce(), council.someone()
    log = council.log(council.site_urls[0])
    before = len(log.read_text())
    window = Window(launch(FULL_BROWSER), council.site_urls[0])  # only this one asks for icons
    page = window.open(f"/?link=1&next={election}#code={voter.code}")
    page.check("[name=q0][value='1']")
    window.press("text=Check my ballot")
    window.press("text=Cast my ballot")
    expect(page.locator("h1:focus")).to_have_text("Your ballot is counted")
    assert page.evaluate("getComputedStyle(document.querySelector('.who')).display") == "flex"
    assert 'name="q0"' not in page.content()
    eventually(lambda: "POST cast" in log.read_text()[before:], "the last request is logged")
    served = re.findall(r"(?:GET|POST) (\w+): ", log.read_text()[before:])
    probes = [each for each in window.sent if each.url.endswith("/ready")]  # they are not logged
    assert served == ["login_form", "file", "challenge", "log_in", "check_ballot", "cast"]
    assert len(probes) == 1

    receipt = page.inner_text("main")
    reloaded = page.reload()
    assert reloaded is not None
    assert (reloaded.request.method, reloaded.request.redirected_from) == ("GET", None)
    assert (page.url, page.inner_text("main")) == (f"{council.site_urls[0]}/receipt", receipt)
    page.go_back()
    assert page.title().startswith("You have voted")
    window.context.close()
    assert not window.complaints


@pytest.mark.parametrize("status", first_in_gate([429, 503, None]))
def test_one_click_repeats_a_links_failed_login_and_the_history_holds_none(
    council: Council, window: Window, status: int | None
) -> None:
    election, voter, page = council.announce(), council.someone(), window.page
    page.route("**/login", lambda it: it.fulfill(status=status) if status else it.abort(), times=1)
    window.open(f"/?link=1&next={election}#code={voter.code}")
    problem = page.locator(".problem:focus")
    expect(problem).to_contain_text("Too many" if status == 429 else "does not answer")
    window.complaints.clear()
    page.click("text=Go to my ballot")
    page.locator("main:has(#ballot) h1:focus").wait_for()
    assert not barriers(page, "ballot-by-link", "phone")
    shown = page.title(), page.inner_text("main"), page.evaluate("history.state")
    page.reload()
    assert (page.title(), page.inner_text("main"), page.evaluate("history.state")) == shown
    assert {each.method for each in window.sent if each.is_navigation_request()} == {"GET"}


def test_a_ballot_that_came_with_the_login_follows_the_end_and_a_log_out(
    council: Council, window: Window
) -> None:
    election = council.announce(close_by_hand=True)
    window.page.clock.install()
    page = window.open(f"/?link=1&next={election}#code={council.someone().code}")
    page.check("[name=q0][value='1']")
    with page.expect_response("**/time-left?*"):
        page.clock.fast_forward(31_000)
    page.evaluate("dispatchEvent(new Event('focus'))")
    assert page.is_checked("[name=q0][value='1']")
    page.evaluate("fetch('/logout', {method: 'POST'}).then(() => {})")
    page.evaluate("dispatchEvent(new Event('focus'))")
    page.locator("#entrance").wait_for()


@pytest.mark.parametrize("by_link", first_in_gate([False, True]))
def test_back_leads_to_a_ballot_that_is_filled_in_as_it_was(
    council: Council, window: Window, by_link: bool
) -> None:
    voter = council.someone()
    page = window.open(f"/?next={council.announce()}" + f"&link=1#code={voter.code}" * by_link)
    if not by_link:
        window.log_in(voter)
    page.check("[name=q0][value='1']")
    page.click("[aria-label='Next rank: boats']")
    window.press("text=Check my ballot")
    page.go_back()
    assert page.is_checked("[name=q0][value='1']")
    assert page.inner_text("li:has([name='q2.1']) .rank") == "1"


def test_why_a_ballot_does_not_count_is_a_page(council: Council, window: Window) -> None:
    election = council.announce()
    voter = council.someone()
    page = window.open(f"/?next={election}")
    window.log_in(voter)
    page.check("[name=q0][value='1']")
    window.press("text=Check my ballot")
    voter.cast(election, {"q0": "0"})  # in another browser
    window.press("text=Cast my ballot")
    assert page.title().startswith("You have voted")


def test_while_no_entrance_answers_the_page_does_not_say_that_nothing_is_cast(
    council: Council, window: Window
) -> None:
    page = window.open(f"/?next={council.announce()}")
    window.log_in(council.someone())
    page.check("[name=q0][value='1']")
    window.press("text=Check my ballot")
    assert page.title().startswith("Not cast yet")
    page.route("**/cast", lambda route: route.abort())
    page.click("text=Cast my ballot")
    page.wait_for_selector("h1:has-text('We cannot tell yet whether your ballot counts')")
    assert "Not cast yet" not in page.title() + page.inner_text("main")
    window.complaints.clear()  # the browser notes that there was no answer
    page.unroute("**/cast")
    window.press("text=Cast my ballot")
    assert page.title().startswith("Your ballot is counted")


def test_when_an_entrance_dies_the_next_one_takes_the_ballot(
    council: Council, chromium: Browser
) -> None:
    election = council.announce()
    window = Window(chromium, council.site_urls[0])
    page = window.open(f"/?next={election}")
    window.log_in(council.someone())
    page.check("[name=q0][value='1']")
    window.press("text=Check my ballot")
    with DEATHS["this web server is killed"](council):
        window.press("text=Cast my ballot")
        assert page.title().startswith("Your ballot is counted")
        assert page.url in [f"{url}/receipt" for url in council.site_urls[1:]]
    assert council.cast(election) == 1
    window.context.close()


@pytest.mark.parametrize(
    ("browser", "shown"),
    first_in_gate(
        [
            ({"locale": "en-GB"}, "Friday, 1 January 2027, 23:30 UTC"),
            (
                {"locale": "en-US", "timezone_id": "America/New_York"},
                "Friday, 1 January 2027, 18:30 EST",
            ),
            (
                {"locale": "de-DE", "timezone_id": "Europe/Berlin"},
                "Samstag, 2. Januar 2027, 00:30 MEZ",
            ),
            ({"locale": "fr-FR"}, "vendredi 1er janvier 2027, 23:30 UTC"),
        ],
        2,
    ),
)
def test_times_are_written_in_the_voters_own_zone(
    council: Council, chromium: Browser, browser: dict[str, str], shown: str
) -> None:
    window = Window(chromium, council.site_urls[0], **{"timezone_id": "UTC"} | browser)
    page = window.open("/about")
    page.evaluate("""async () => {
      document.body.appendChild(document.createElement("time")).dateTime = "2027-01-01T23:30Z";
      await import("/booth/times.js");
    }""")
    assert " ".join(page.inner_text("time").split()) == shown
    window.context.close()


@pytest.mark.parametrize(("has_scripts", "zone"), [(True, "GMT+9"), (False, "UTC")])
def test_a_ballot_has_the_voters_time_and_names_other_servers_only_when_needed(
    council: Council, chromium: Browser, has_scripts: bool, zone: str
) -> None:
    window = Window(
        chromium, council.site_urls[0], java_script_enabled=has_scripts, timezone_id="Asia/Tokyo"
    )
    page = window.open(f"/?next={council.announce()}")
    window.log_in(council.someone())
    expect(page.locator("#ends time")).to_contain_text(zone)
    other = page.locator(f"footer a[href='{council.site_urls[1]}']")
    expect(other).to_be_hidden()
    if has_scripts:
        expect(page.locator("#servers")).to_be_hidden()
        page.route("**/ready", lambda route: route.abort())
        page.click("text=Check my ballot")
    else:
        page.click("text=If this page stops responding")
    expect(other).to_be_visible()
    window.context.close()
