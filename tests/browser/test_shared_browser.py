"""Two people use one browser. Neither can cast for the other, or see anything of the other's."""

from collections.abc import Iterator
from urllib.parse import quote

import pytest
from playwright.sync_api import Browser, Error, Page, expect

from quorate_counting import Question
from support.pages import Council, Visitor
from support.pages.chromium import FULL_BROWSER
from support.pages.window import Window, next_page

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
_VALUES = "[...document.querySelectorAll('input')].map((each) => each.value).join(' ')"


@pytest.fixture(params=[True, False], ids=["scripts", "no scripts"])
def has_scripts(request: pytest.FixtureRequest) -> bool:
    return request.param


@pytest.fixture
def window(https_council: Council, chromium: Browser, has_scripts: bool) -> Iterator[Window]:
    window = Window(chromium, https_council.site_urls[0], java_script_enabled=has_scripts)
    with window.context:
        yield window


@pytest.fixture
def full_window(https_council: Council, launch, has_scripts: bool) -> Iterator[Window]:
    """Only the full browser offers to send a form from its history again."""
    browser = launch(FULL_BROWSER)
    window = Window(browser, https_council.site_urls[0], java_script_enabled=has_scripts)
    with window.context:
        yield window


def fill_in(window: Window, voter: Visitor, election: str) -> Page:
    page = window.open(f"/?next={election}")
    window.log_in(voter)
    page.check("text=Ben")
    window.press("text=Check my ballot")
    return page


def assert_nothing_of(voter: Visitor, page: Page) -> None:
    everything = page.url + page.content() + page.evaluate(_VALUES)
    assert voter.name not in everything
    assert voter.code not in everything
    assert not page.locator("input:checked, input[type=hidden][name=q0], .answer").count()


def go_back_through_history(page: Page) -> Iterator[None]:
    """Yield at each earlier page. Forms are sent again where the browser offers that."""
    session = page.context.new_cdp_session(page)
    for entry in reversed(session.send("Page.getNavigationHistory")["entries"][1:-1]):
        try:
            with next_page(page), page.expect_navigation():  # the latter raises the page's error
                session.send("Page.navigateToHistoryEntry", {"entryId": entry["id"]})
        except Error as error:
            if "ERR_CACHE_MISS" not in error.message:
                raise
            page.wait_for_selector("body.neterror", state="attached")
            with next_page(page):
                session.send("Page.reload")
        page.wait_for_selector("h1")
        yield


def test_a_ballot_is_refused_under_another_login(https_council: Council, window: Window) -> None:
    election = https_council.announce(CHAIR)
    mia, tom = https_council.someone(), https_council.someone()
    her_tab = fill_in(window, mia, election)
    window.page = window.context.new_page()
    window.open("/")
    window.log_in(tom)
    window.page = her_tab
    window.press("text=Cast my ballot")
    expect(her_tab.locator("#entrance")).to_be_visible()
    assert_nothing_of(mia, her_tab)
    assert_nothing_of(tom, her_tab)
    assert https_council.cast(election) == 0


def test_a_kept_ballot_does_not_pass_to_the_next_login(
    https_council: Council, window: Window
) -> None:
    mia, tom = https_council.someone(), https_council.someone()
    page = fill_in(window, mia, https_council.announce(CHAIR))
    window.context.clear_cookies(name="__Host-quorate")
    window.press("text=Cast my ballot")
    window.log_in(tom)
    expect(page.locator("h1")).to_have_text("That ballot belongs to another voter")
    assert_nothing_of(mia, page)


@pytest.mark.extended
@pytest.mark.parametrize("next_user", ["nobody", "another voter"])
def test_back_and_reload_bring_nothing_back_after_a_log_out(
    https_council: Council, full_window: Window, next_user: str
) -> None:
    window, election = full_window, https_council.announce(CHAIR)
    mia, tom = https_council.someone(), https_council.someone()
    page = fill_in(window, mia, election)
    window.context.clear_cookies(name="__Host-quorate")  # so a login form stays in the history
    window.press("text=Cast my ballot")
    window.log_in(mia)
    window.press("text=Cast my ballot")
    window.press(".who > button")
    if next_user == "another voter":
        window.log_in(tom)
    seen = 0
    for _ in go_back_through_history(page):
        assert_nothing_of(mia, page)
        seen += 1
    assert seen >= 3
    stored = page.evaluate("Object.keys({ ...localStorage, ...sessionStorage })")
    assert set(stored) <= (set() if next_user == "nobody" else {"quorate-login"})  # his, encrypted
    assert_nothing_of(mia, window.open("/receipt"))


def test_an_old_tab_is_emptied_when_it_comes_into_view(
    https_council: Council, chromium: Browser
) -> None:
    window, mia = Window(chromium, https_council.site_urls[0]), https_council.someone()
    old_tab = fill_in(window, mia, https_council.announce(CHAIR))
    old_tab.evaluate("dispatchEvent(new Event('focus'))")
    expect(old_tab.locator(".answer")).to_be_visible()
    window.page = window.context.new_page()
    window.open("/elections")
    window.press(".who > button")
    old_tab.evaluate("dispatchEvent(new Event('focus'))")  # headless tabs never lose the focus
    expect(old_tab.locator("#entrance")).to_be_visible()
    window.context.close()


def test_a_second_link_replaces_the_first_and_neither_stays_in_the_history(
    https_council: Council, chromium: Browser
) -> None:
    window = Window(chromium, https_council.site_urls[0])
    mia, tom = https_council.someone(), https_council.someone()
    for voter in (mia, tom):
        page = window.open(f"/#name={quote(voter.name)}&code={voter.code}")
        expect(page.locator("#code")).to_have_value(voter.code)
    window.press("#entrance button")
    expect(page.locator(".who")).to_contain_text(tom.name)
    history = window.context.new_cdp_session(page).send("Page.getNavigationHistory")
    assert not [each for each in history["entries"] if "code=" in each["url"]]
    window.context.close()
