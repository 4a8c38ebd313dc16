"""A tab keeps a voter's unsent answers for that voter alone, and no longer than their login."""

import pytest
from playwright.sync_api import expect

from quorate_proto.signing.encoding import from_base64
from release.user import User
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
DECISION = """
name = "boat"
title = "A boat"
voters = ["{director}"]
roll_call = true
sealed = false
codes = "lasting"
ends = 2090-01-01T00:00:00Z

[[questions]]
text = "Shall we buy a boat?"
method = "motion"
"""
LEAVES_AND_RETURNS_FROM_THE_CACHE = """() => {
    dispatchEvent(new PageTransitionEvent("pagehide", { persisted: true }));
    dispatchEvent(new PageTransitionEvent("pageshow", { persisted: true }));
}"""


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


def keeps_nothing(page):
    page.wait_for_function(f"() => !({KEPT})()")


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


def test_under_a_login_to_the_plain_pages_secret_answers_end_with_leaving(council, page):
    voter = council.someone()
    poll = Poll(council, [BOARD], is_secret=True)
    page.goto(council.site_urls[0])
    page.fill("#code", voter.code)
    page.keyboard.press("Enter")
    page.locator(".cards li", has_text=poll.name).locator(".button").click()
    fill_in(page)
    page.reload()
    is_filled_in(page)
    page.go_back()
    page.go_forward()
    is_empty(page, voter)


@pytest.mark.parametrize("is_cached", [False, True], ids=["loaded again", "from the cache"])
def test_back_into_the_booth_after_my_elections_shows_no_answers(council, page, is_cached):
    voter = council.someone()
    page.goto(Poll(council, [BOARD], is_secret=True).link(voter))
    fill_in(page)
    page.get_by_text("Help", exact=True).click()
    with page.context.expect_page() as opened:
        page.get_by_role("link", name="My elections").click()
    opened.value.wait_for_url("**/elections")
    opened.value.close()
    if is_cached:
        with page.expect_event("load"):
            page.evaluate(LEAVES_AND_RETURNS_FROM_THE_CACHE)
    else:
        page.goto("about:blank")
        page.go_back()
    is_empty(page, voter)


def test_the_page_after_the_booth_deletes_its_answers(council, page):
    voter = council.someone()
    page.goto(Poll(council, [BOARD], is_secret=True).link(voter))
    fill_in(page)
    page.goto(f"{voter.site_url}/about")
    keeps_nothing(page)


def mark_for_paper(route):
    answer = route.fetch().json()
    for election in answer["entry"]["elections"]:
        election["on_paper"] = True
    route.fulfill(json=answer)


@pytest.mark.parametrize("end", ["cast in another tab", "closed", "marked for paper"])
def test_secret_answers_end_when_the_booth_no_longer_shows_their_ballot(council, page, end):
    voter = council.someone()
    poll = Poll(council, [BOARD], is_secret=True)
    page.goto(poll.link(voter))
    fill_in(page)
    if end == "closed":
        council.close(poll.name)
    elif end == "marked for paper":
        page.route("**/sealed/login", mark_for_paper)
    else:
        other_tab = page.context.new_page()
        other_tab.goto(poll.link(voter))
        other_tab.get_by_label("Ann").check()
        press(other_tab, "Check my ballot")
        press(other_tab, "Cast my ballot")
        expect(other_tab.locator("h1")).to_contain_text("Your ballot is cast")

    def shows_no_ballot():
        page.reload()
        page.locator(".banner ~ * h1").wait_for()
        return written_name(page).count() == 0

    eventually(shows_no_ballot, "the booth knows of the end")
    keeps_nothing(page)


@both_kinds
def test_a_members_own_link_in_a_second_tab_costs_no_answers(council, page, is_secret):
    link = Poll(council, [BOARD], is_secret=is_secret).link(council.someone())
    page.goto(link)
    fill_in(page)
    other_tab = page.context.new_page()
    other_tab.goto(link)
    written_name(other_tab).wait_for()
    page.reload()
    is_filled_in(page)


def test_another_members_link_in_a_second_tab_ends_the_key_to_the_answers(council, page):
    poll = Poll(council, [BOARD], is_secret=False)
    tom = council.someone()
    page.goto(poll.link(council.someone()))
    fill_in(page)
    other_tab = page.context.new_page()
    other_tab.goto(poll.link(tom))
    is_empty(other_tab, tom)
    assert "booth" not in [cookie["name"] for cookie in page.context.cookies()]
    page.goto(page.url)
    is_empty(page, tom)


def test_a_meetings_page_leaves_the_answers_on_another_ballot_alone(council, page):
    voter = council.someone()
    meeting = Assembly(council)
    meeting.admit(voter)
    page.goto(Poll(council, [BOARD], is_secret=False).link(voter))
    fill_in(page)
    ballot_url = page.url
    page.goto(voter.site_url + meeting.page)
    vote = meeting.open()
    page.get_by_label("Yes").check()
    council.close(vote)
    page.locator("#meeting .result").wait_for()
    page.goto(ballot_url)
    is_filled_in(page)


def test_a_meetings_answers_end_when_their_ballot_comes_back_as_cast(chromium, council, page):
    voter = council.someone()
    meeting = Assembly(council)
    meeting.admit(voter, council.someone())
    meeting.open()
    link = f"{voter.site_url}/?link=1&meeting={meeting.name}#code={voter.code}"
    page.goto(link)
    page.get_by_label("Yes").check()
    page.wait_for_function(KEPT)
    other_device = Window(chromium, "")
    with other_device.context:
        other_device.open(link).get_by_label("Yes").check()
        press(other_device.page, "Cast my ballot")
        other_device.page.locator(".cast.done").wait_for()
    page.reload()
    page.locator(".cast.done").wait_for()
    keeps_nothing(page)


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
    own = page.locator(".row").first
    proxy = page.locator(".row.proxy")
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
    expect(page.get_by_role("button", name="Cast 2 ballots")).to_be_visible()

    council.close(vote)
    keeps_nothing(page)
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


def test_the_review_of_a_changed_decision_survives_a_reload(council, page):
    director = council.someone()
    folder = council.cluster.folder.parent
    (folder / "boat.toml").write_text(DECISION.format(director=director.name))
    officer = User(folder)
    officer.run("election", "draft", "boat.toml")
    officer.run("election", "announce", "boat", "--yes")
    page.goto(f"{director.site_url}/?link=1&next=boat#code={director.code}")
    press(page, "Yes")
    press(page, "Change it")
    press(page, "Abstain")
    expect(page.locator(".answer")).to_contain_text("Abstain")
    page.reload(wait_until="networkidle")
    expect(page.locator(".answer")).to_contain_text("Abstain")
