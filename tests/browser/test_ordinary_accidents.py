"""Phone keyboards, blocked cookies, older browsers, translators and the last minute."""

import json
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

from quorate_counting import Question
from support.nodes.cluster import eventually
from support.pages import Council, Visitor
from support.pages.chromium import FULL_BROWSER, launch_options
from support.pages.https import ONE_SITE
from support.pages.window import Window
from support.samples.confusables import TYPED_AND_ENROLLED

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
_TRANSLATE = """() => {
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const text = texts.currentNode;
    if (text.parentElement.translate) text.data = text.data.replace(/\\S/g, "x");
  }
}"""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Council]:
    names = [enrolled for _, enrolled in TYPED_AND_ENROLLED]
    with Council(tmp_path_factory.mktemp("site"), 20, hosts=ONE_SITE, names=names) as council:
        yield council


@pytest.fixture
def window(site: Council, chromium: Browser) -> Iterator[Window]:
    window = Window(chromium, site.site_urls[0])
    yield window
    window.context.close()


def test_a_name_that_looks_the_same_logs_in_with_the_right_code_only(
    site: Council, window: Window
) -> None:
    for typed, enrolled in TYPED_AND_ENROLLED:
        voter = Visitor(site.site_urls[1], typed, site.codes[enrolled])
        assert f"{enrolled} Add another person" in voter.log_in().text
        page = window.open("/")
        window.log_in(voter)
        expect(page.locator(".who bdi")).to_have_text(enrolled)
    code = site.someone().code
    known, unknown = (
        Visitor(site.site_urls[1], name, code).log_in() for name in ("Orla O'Dowd", "No O'Body")
    )
    assert (known.status, known.text) == (403, unknown.text)


def test_a_ballot_is_checked_by_the_title_and_a_name_that_looks_the_same(site: Council) -> None:
    election, (typed, enrolled) = site.announce(CHAIR), TYPED_AND_ENROLLED[0]
    voter = Visitor(site.site_urls[2], enrolled, site.codes[enrolled])
    number = voter.cast(election, {"q0": "0"}).text.partition("of the ballot ")[2][:39]
    given = {"election": f"the\u00a0{election}", "voter": typed, "ballot": number}
    assert voter.press(voter.get("/check"), "Check", given).title == "Your ballot is counted"


@pytest.mark.parametrize("has_scripts", [True, False])
def test_blocked_cookies_are_named_as_the_cause(
    site: Council, chromium: Browser, tmp_path: Path, *, has_scripts: bool
) -> None:
    (tmp_path / "Default").mkdir()
    blocked = {"profile": {"default_content_setting_values": {"cookies": 2}}}
    (tmp_path / "Default/Preferences").write_text(json.dumps(blocked))
    with chromium.browser_type.launch_persistent_context(
        tmp_path,
        **launch_options(FULL_BROWSER),
        ignore_https_errors=True,
        java_script_enabled=has_scripts,
        locale="en-GB",
    ) as context:
        page, voter = context.new_page(), site.someone()
        page.goto(site.site_urls[0])
        page.click("#older-letter summary")
        page.fill("#name", voter.name)
        page.fill("#code", voter.code)
        page.click("#entrance button")
        expect(page.locator(".problem")).to_contain_text("your browser blocks cookies")


@pytest.mark.parametrize(
    "missing",
    [
        "AbortSignal.timeout",
        "Array.prototype.at; delete String.prototype.at; delete SubmitEvent.prototype.submitter",
        "Crypto.prototype.subtle",
        "window.fetch",
    ],
)
def test_an_older_browser_can_vote(site: Council, window: Window, missing: str) -> None:
    election = site.announce(CHAIR)
    window.context.add_init_script(f"delete {missing}")
    page = window.open(f"/?next={election}")
    window.log_in(site.someone())
    page.check("text=Ben")
    for button in ("Check my ballot", "Change it", "Check my ballot", "Cast my ballot"):
        assert site.cast(election) == 0
        window.press(f"text={button}")
    expect(page.locator("h1")).to_contain_text("Your ballot is counted")


def test_a_translator_changes_no_name_and_no_vote(site: Council, window: Window) -> None:
    order = Question("order", "In which order?", ("Rose", "Will"), "schulze", max=2)
    election, voter = site.announce(CHAIR, order, close_by_hand=True), site.someone()
    page = window.open("/")
    window.log_in(voter)

    def assert_kept(*names: str) -> None:
        page.evaluate(_TRANSLATE)
        text = page.inner_text("body")
        assert "xxx" in text
        assert not [name for name in (voter.name, *names) if name not in text]

    assert_kept(election, "Rowing Club Rheintal")
    window.open(f"/ballot?name={election}")
    assert_kept(election, "Ann", "Ben", "Rose", "Will")
    page.check("text=Ben")
    page.select_option("[name='q1.1']", index=1)
    window.press("#ballot > button")
    assert_kept("Ben", "Will")
    window.press("#cast button")
    page.click("summary:text-is('Receipt')")
    assert_kept(election, page.inner_text(".code"))
    site.close(election)
    assert [each.elected for each in site.results(election)] == [(1,), (1,)]


def test_the_time_left_is_true_and_cast_is_withdrawn_at_the_end(
    site: Council, window: Window
) -> None:
    election = site.announce(CHAIR, seconds=600, close_by_hand=True)
    window.context.clock.install()
    page = window.open(f"/?next={election}")
    window.log_in(site.someone())
    notice, cast = page.locator("#deadline"), page.get_by_role("button", name="Cast my ballot")
    expect(notice).to_have_text("Voting ends in less than 10 minutes.")
    ballot = window.context.new_page()
    ballot.goto(page.url)
    page.check("text=Ben")
    window.press("text=Check my ballot")

    page.route("**/time-left?*", lambda route: route.abort())  # the page counts by itself
    page.clock.fast_forward("10:01")
    expect(notice).to_contain_text("Voting has ended")
    expect(cast).to_have_count(0)
    page.unroute("**/time-left?*")

    def left_ms() -> int:
        return page.evaluate(
            "(name) => fetch(`/time-left?${new URLSearchParams({name})}`).then((r) => r.json())",
            election,
        )["left_ms"]

    later = datetime.now(UTC) + timedelta(days=2)
    site.office(lambda client: client.extend_as_officer(election, end_time=later))
    eventually(lambda: left_ms() > 600_000, "the web server knows the new end")
    page.clock.fast_forward("00:31")
    expect(cast).to_be_visible()
    expect(notice).to_be_hidden()
    expect(ballot.locator("#ends time")).to_have_attribute(
        "datetime", later.isoformat(timespec="seconds")
    )

    site.close(election)
    eventually(lambda: left_ms() <= 0, "the web server knows that voting has ended")
    page.clock.fast_forward("00:31")
    expect(cast).to_have_count(0)
