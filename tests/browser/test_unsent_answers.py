"""A tab keeps a voter's unsent answers for that voter alone, and no longer than their login."""

import pytest
from playwright.sync_api import expect

from quorate_proto.signing.encoding import from_base64
from support.nodes.cluster import eventually
from support.pages.ballots import BOARD, Poll
from support.pages.council import KINDS
from support.pages.meeting import Assembly
from support.pages.window import Window

pytestmark = [pytest.mark.cluster, pytest.mark.extended]
both_kinds = pytest.mark.parametrize("is_secret", [False, True], ids=["ordinary", "secret"])

LOST = "Open the link in your invitation again"
KEPT = "() => sessionStorage.getItem('quorate-answers')"
RESTORES_A_DISCARDED_TAB = """
    addEventListener("pagehide", (event) => event.stopImmediatePropagation());
    performance.getEntriesByType = () => [{ type: "back_forward" }];
"""


@pytest.fixture
def page(chromium, council):
    window = Window(chromium, council.site_urls[0])
    window.page.on("dialog", lambda dialog: dialog.accept())
    with window.context:
        yield window.page


def written_name(page):
    return page.locator("[name='q0.w']").first


def fill_in(page):
    page.get_by_label("Cyn").check()
    written_name(page).fill("Zoe Park")
    page.wait_for_function(KEPT)


def is_filled_in(page):
    expect(page.get_by_label("Cyn")).to_be_checked()
    expect(written_name(page)).to_have_value("Zoe Park")


def is_empty(page, voter):
    expect(page.locator(".who")).to_contain_text(voter.name)
    written_name(page).wait_for()
    page.wait_for_load_state("networkidle")
    expect(page.get_by_label("Cyn")).not_to_be_checked()
    expect(written_name(page)).to_have_value("")


def press(page, button):
    page.get_by_role("button", name=button).click()


@both_kinds
def test_answers_are_encrypted_and_end_with_a_log_out(council, page, is_secret):
    voter = council.someone()
    link = Poll(council, [BOARD], is_secret=is_secret).link(voter)
    page.goto(link)
    fill_in(page)
    kept = page.evaluate(KEPT)
    assert b"Zoe Park" not in from_base64(kept)
    press(page, "Log out")
    expect(page.locator("[name=code]")).to_be_visible()
    assert page.evaluate(KEPT) is None

    page.goto(link)
    written_name(page).wait_for()
    page.evaluate("(kept) => sessionStorage.setItem('quorate-answers', kept)", kept)
    page.reload()
    is_empty(page, voter)


@both_kinds
def test_the_next_member_at_the_tab_finds_no_answers(council, page, is_secret):
    poll = Poll(council, [BOARD], is_secret=is_secret)
    mia = council.someone()
    tom = council.someone()
    page.goto(poll.link(mia))
    fill_in(page)
    page.goto(poll.link(tom))
    is_empty(page, tom)
    page.reload()
    is_empty(page, tom)


@both_kinds
def test_a_switch_to_a_member_shows_none_of_their_answers(council, page, is_secret):
    poll = Poll(council, [BOARD], is_secret=is_secret)
    mia = council.someone()
    tom = council.someone()
    page.goto(poll.link(mia))
    fill_in(page)
    page.click(".who summary")
    press(page, "Add another person")
    expect(page.locator("[name=code]")).to_be_visible()
    page.goto(poll.link(tom))
    is_empty(page, tom)
    fill_in(page)
    page.reload()
    is_filled_in(page)
    for voter in (mia, tom):
        press(page, f"Switch to {voter.name}")
        is_empty(page, voter)


def test_a_shared_device_keeps_no_secret_answers(council, page):
    page.goto(Poll(council, [BOARD], is_secret=True).link(council.someone()))
    fill_in(page)
    press(page, "Check my ballot")
    page.get_by_label("This is a shared device").check()
    assert page.evaluate(KEPT) is None
    press(page, "Change it")
    page.get_by_label("Cyn").uncheck()
    press(page, "Check my ballot")
    expect(page.get_by_label("This is a shared device")).to_be_checked()
    assert page.evaluate(KEPT) is None
    page.get_by_label("This is a shared device").uncheck()
    page.wait_for_function(KEPT)


def test_a_tab_that_the_browser_restores_keeps_its_login_and_its_answers(council, page):
    page.add_init_script(RESTORES_A_DISCARDED_TAB)
    page.goto(Poll(council, [BOARD], is_secret=True).link(council.someone()))
    fill_in(page)
    page.reload()
    is_filled_in(page)


def test_secret_answers_last_as_long_as_a_login_to_the_plain_pages(council, page):
    poll = Poll(council, [BOARD], is_secret=True)
    page.goto(council.site_urls[0])
    page.fill("#code", council.someone().code)
    page.keyboard.press("Enter")
    page.locator(".cards li", has_text=poll.name).locator(".button").click()
    fill_in(page)
    page.go_back()
    page.go_forward()
    is_filled_in(page)


def test_a_booth_without_its_login_shows_no_other_election(council, page):
    voter = council.someone()
    other = Poll(council, KINDS[:1], is_secret=True)
    poll = Poll(council, [BOARD], is_secret=True)
    page.goto(Poll(council, KINDS[:1], is_secret=False).link(voter))
    page.locator("#ballot").wait_for()
    page.goto(poll.link(voter))
    written_name(page).wait_for()
    page.goto("about:blank")
    page.go_back()
    expect(page.locator("h1")).to_have_text(poll.name)  # the lasting code opens it too

    def hide_the_election(route):
        answer = route.fetch().json()
        listed = answer["entry"]["elections"]
        answer["entry"]["elections"] = [entry for entry in listed if entry["name"] == other.name]
        route.fulfill(json=answer)

    page.route("**/sealed/login", hide_the_election)
    page.goto("about:blank")
    page.go_back()
    expect(page.locator("main")).to_contain_text(LOST)
    expect(page.locator(".problem")).to_have_count(0)


def test_a_reload_during_a_links_login_asks_for_the_link(council, page):
    page.route("**/sealed/login", lambda _: None)
    page.goto(Poll(council, [BOARD], is_secret=True).link(council.someone()))
    page.locator("h1", has_text="One moment …").wait_for()
    page.reload()
    expect(page.locator("main")).to_contain_text(LOST)


@both_kinds
def test_a_ballot_whose_login_has_ended_asks_for_the_link(council, page, is_secret):
    page.goto(Poll(council, [BOARD], is_secret=is_secret).link(council.someone()))
    fill_in(page)
    page.context.clear_cookies()
    page.reload()
    expect(page.locator("main")).to_contain_text(LOST)


def test_a_reload_after_a_withdrawal_closes_the_gap_in_a_ranking(council, page):
    poll = Poll(council, [KINDS[2]], is_secret=False)
    page.goto(poll.link(council.someone()))
    for choice in ("jetty", "roof", "boats"):
        press(page, f"Next rank: {choice}")

    assert council.office(lambda client: client.withdraw_candidate(poll.name, "repairs", "roof"))

    def has_closed_ranks():
        page.reload()
        page.wait_for_load_state("networkidle")
        return page.locator(".rank").all_inner_texts() == ["2", "1"]

    eventually(has_closed_ranks, "the ballot lacks the candidate")


@pytest.mark.parametrize("has_webcrypto", [True, False], ids=["HTTPS", "plain HTTP"])
def test_a_holders_answers_stay_with_their_ballots_and_their_vote(council, page, has_webcrypto):
    meeting = Assembly(council)
    holder = council.someone()
    meeting.admit(holder)
    meeting.give_proxy(council.someone(), holder)
    vote = meeting.open()
    page.goto(f"{holder.site_url}/?link=1&meeting={meeting.name}#code={holder.code}")
    own = page.locator(".ballot").first
    proxy = page.locator(".ballot.proxy")
    own.wait_for()
    if not has_webcrypto:
        page.add_init_script("delete Crypto.prototype.subtle")
        page.reload()
    own.get_by_label("Yes").check()
    proxy.get_by_label("No", exact=True).check()
    page.wait_for_function(KEPT)
    page.reload()
    expect(own.get_by_label("Yes")).to_be_checked()
    expect(proxy.get_by_label("No", exact=True)).to_be_checked()
    expect(page.get_by_role("button", name="Cast these ballots")).to_be_visible()

    council.close(vote)
    page.wait_for_function(f"() => !({KEPT})()")
    meeting.open()
    own.get_by_label("Yes").wait_for()
    expect(page.locator("#meeting :checked")).to_have_count(0)


def test_the_booths_fields_are_not_corrected(council, page):
    corrected = page.locator("input:not([type=radio], [type=checkbox], [autocorrect=off])")
    page.goto(f"{council.site_urls[0]}/booth/")
    page.locator("[name=code]").wait_for()
    expect(corrected).to_have_count(0)
    page.goto(Poll(council, [BOARD], is_secret=True).link(council.someone()))
    written_name(page).wait_for()
    expect(corrected).to_have_count(0)
