"""A shared name and the servers' own. The machine behind the first two addresses goes silent."""

from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode

import pytest
from playwright.sync_api import Browser, expect

from quorate_office.meetings import secret
from quorate_record.formats.definition import format_fingerprint
from support.pages import Council
from support.pages.https import DOMAIN
from support.pages.meeting import ROOF, Assembly
from support.pages.window import Window
from support.sealed.on_nodes import hold

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]

# These requests never end, so a page that waits for a timeout never finishes.
SILENCE = """(dead) => {
  const usual = fetch;
  globalThis.unanswered = [];
  globalThis.fetch = (url, options) => {
    if (!dead.includes(new URL(url, location).origin)) return usual(url, options);
    if (url.includes("/cast")) unanswered.push([url, String(options.body)]);
    return new Promise(() => {});
  };
}"""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Council]:
    hosts = (DOMAIN, f"n1.{DOMAIN}", f"n2.{DOMAIN}")
    with Council(tmp_path_factory.mktemp("site"), 12, hosts=hosts) as council:
        yield council


@pytest.fixture
def window(site: Council, chromium: Browser) -> Iterator[Window]:
    made = Window(chromium, site.site_urls[0])
    yield made
    made.context.close()


@pytest.mark.parametrize("dies_before", ["Check my ballot", "Cast my ballot"])
def test_an_ordinary_ballot_needs_no_second_login_and_leaves_none_behind(
    site: Council, window: Window, dies_before: str
) -> None:
    election = site.announce(ROOF, audience="members")
    page = window.open(f"/?link=1&next={election}#code={site.someone().code}")
    page.get_by_label("Yes").check()
    for button in ("Check my ballot", "Cast my ballot"):
        for dead in site.site_urls[:2] if button == dies_before else ():
            page.route(f"{dead}/**", lambda _: None)
        window.press(f"text={button}")
    expect(page.locator("h1")).to_have_text("Your ballot is counted")
    assert page.url == f"{site.site_urls[2]}/receipt"
    assert site.cast(election) == 1
    assert not window.context.cookies(f"https://desk.{DOMAIN}")
    assert not any(each.url == f"{site.site_urls[1]}/cast" for each in window.sent)

    window.press(".who > button")
    again = window.context.new_page()
    for url in site.site_urls:
        again.goto(f"{url}/elections")
        expect(again.locator("#entrance")).to_be_visible()


def test_a_login_moves_only_from_our_pages_and_not_after_a_log_out(
    site: Council, window: Window
) -> None:
    page = window.open(f"/?link=1&next={site.announce(ROOF)}#code={site.someone().code}")
    page.get_by_label("Yes").check()
    fields = {name: page.get_attribute("body", f"data-{name}") for name in ("session", "shown")}

    def resume(origin: str, cookie: str = "", **changed: str) -> int:
        url = site.site_urls[2].replace(f"n2.{DOMAIN}", "127.0.0.1")
        headers = {"Origin": origin, "Cookie": cookie}
        return page.request.post(f"{url}/resume", form=fields | changed, headers=headers).status

    assert resume(f"https://desk.{DOMAIN}") == 403
    assert resume(site.site_urls[0], session="x") == 403
    assert resume(site.site_urls[0], f"__Host-handover={fields['shown']}0") == 409
    assert resume(site.site_urls[0]) == 204


def assert_same_bytes_reached_the_living(site: Council, window: Window, dead: str) -> None:
    [(url, body)] = window.page.evaluate("unanswered")
    [sent] = (each for each in window.sent if "/cast" in each.url and each.method == "POST")
    assert (sent.url, sent.post_data) == (url.replace(dead, site.site_urls[2]), body)
    assert "cookie" not in sent.all_headers()
    assert window.page.url.startswith(site.site_urls[0])


def test_a_secret_ballot_stays_on_its_origin(site: Council, window: Window) -> None:
    held = site.office(lambda client: hold(client, "Roof", {}, {}, seconds=3600, questions=[ROOF]))
    letter = {"code": site.someone().code, "e": format_fingerprint(held.definition.e)}
    page = window.open(f"/booth/?link=1#{urlencode(letter)}")
    page.get_by_label("Yes").check()
    page.evaluate(SILENCE, site.site_urls[:2])
    page.click("text=Check my ballot")
    page.click("button:has-text('Cast my ballot')")
    page.wait_for_selector("text=Your ballot is cast")
    assert_same_bytes_reached_the_living(site, window, site.site_urls[0])


def open_meeting(site: Council, window: Window, name: str, code: str) -> None:
    """Open a meeting's page, and wait until its stream has moved to n1, which is about to die."""
    stream = f"{site.site_urls[1]}/meeting/events"
    window.page.route(f"{site.site_urls[2]}/ready", lambda route: route.abort())
    with window.page.expect_response(lambda response: response.url.startswith(stream)):
        window.open(f"/?link=1&meeting={name}#code={code}")
    window.page.unroute(f"{site.site_urls[2]}/ready")
    window.page.wait_for_selector("#meeting[data-state]")


@pytest.mark.parametrize("is_secret", [False, True])
def test_a_meetings_ballot_passes_over_the_dead_machines_own_name(
    site: Council, window: Window, tmp_path: Path, is_secret: bool
) -> None:
    meeting, member = Assembly(site), site.someone()
    site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    meeting.admit(member, site.someone(), site.someone())
    if is_secret:
        vote = meeting.prepare(secret=True)
        site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, vote))
    else:
        meeting.open()
    open_meeting(site, window, meeting.name, member.code)
    page = window.page
    page.get_by_label("Yes").check()
    page.evaluate(SILENCE, site.site_urls[:2])
    page.click("text=Cast my ballot")
    page.wait_for_selector("[data-outcome=COUNTED]")
    assert_same_bytes_reached_the_living(site, window, site.site_urls[1])
