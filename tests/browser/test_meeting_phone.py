"""A member's evening on a phone, with web servers under unrelated host names."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlencode

import pytest
from playwright.sync_api import Browser, Page, expect

from quorate_client import RollChange
from quorate_counting import Question
from quorate_office.meetings import secret
from quorate_proto.signing.roll import Change
from support.browsers.booth import WITHOUT_CURVES
from support.browsers.tweetnacl import ADDRESS, needs_library
from support.nodes.cluster import eventually
from support.pages import Council, Visitor
from support.pages.accessibility import barriers
from support.pages.council import KINDS
from support.pages.faults import DEATHS
from support.pages.https import THREE_SITES
from support.pages.meeting import ROOF, Assembly
from support.pages.officer import open_desk
from support.pages.pictures import save_picture
from support.pages.window import DESKTOP, Window
from support.samples.informed import VERBATIM

pytestmark = [pytest.mark.cluster, pytest.mark.long]
MARKS_BEATS_AS_BUSY = """
    globalThis.isBusy = true;
    globalThis.busyBeats = 0;
    const decode = TextDecoder.prototype.decode;
    TextDecoder.prototype.decode = function (...values) {
        const text = decode.apply(this, values);
        if (!isBusy || !text.includes("event: beat")) return text;
        busyBeats++;
        return text.replaceAll("beat\\ndata: {}", 'beat\\ndata: {"busy": true}');
    };
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Council]:
    with Council(tmp_path_factory.mktemp("site"), 30, hosts=THREE_SITES) as council:
        yield council


def follow_link(page: Page, meeting: Assembly, member: Visitor, fingerprint: str = "") -> None:
    fragment = urlencode({"code": member.code} | ({"m": fingerprint} if fingerprint else {}))
    page.goto(f"{member.site_url}/?{urlencode({'link': 1, 'meeting': meeting.name})}#{fragment}")
    page.wait_for_selector("#meeting[data-state]")


def test_a_holder_votes_through_a_dead_server_and_a_lost_network(
    chromium: Browser, site: Council
) -> None:
    meeting, holder, away = Assembly(site), site.someone(), site.someone()
    window = Window(chromium, holder.site_url)
    page = window.page
    follow_link(page, meeting, holder)
    page.click("button:text-is('Check in')")
    expect(page.locator("h2")).to_have_text("You are checked in")
    meeting.give_proxy(away, holder)
    vote = meeting.open()
    card = page.locator(".ballot")
    own, proxy = card.locator(".row").first, card.locator(".proxy")
    expect(proxy.locator("h3")).to_contain_text(f"For {away.name}")
    assert not barriers(page, "meeting-ballot", "dark", "phone")
    proxy.get_by_label("No", exact=True).check()
    card.get_by_role("button", name="Cast 2 ballots").click()
    expect(own).to_contain_text("Choose your answer first.")
    assert site.cast(vote) == 0
    assert not window.complaints

    own.get_by_label("Yes").check()
    with DEATHS["this web server is killed"](site):
        window.context.set_offline(True)
        expect(page.locator("#offline")).to_be_visible()
        card.get_by_role("button").click()
        expect(card).to_contain_text("Not confirmed yet")
        window.context.set_offline(False)
        expect(page.locator(".total.done")).to_have_text("Ballots cast: 2 of 2.")
        expect(page.locator("#offline")).to_be_hidden()

        site.close(vote)
        expect(page.locator(".verdict")).to_contain_text("Rejected")
        assert site.results(vote)[0].counts[:2] == (1, 1)
        assert not barriers(page, "meeting-result", "phone")

        vote = meeting.open(KINDS[2])
        card.get_by_text("The same answer for all").click()
        card.locator(".for-all").get_by_label("Next rank: jetty").click()
        card.get_by_role("button", name="Cast 2 ballots").click()
        expect(page.locator(".total.done")).to_have_text("Ballots cast: 2 of 2.")
        assert site.cast(vote) == 2
    window.context.close()


@pytest.mark.extended
def test_a_slow_ballot_says_so_and_its_first_try_still_counts(
    chromium: Browser, site: Council
) -> None:
    meeting, member = Assembly(site), site.someone()
    meeting.admit(member)
    window = Window(chromium, member.site_url)
    page, held = window.page, []
    page.clock.install()
    follow_link(page, meeting, member)
    with page.expect_request("**/ready"):  # it opens a connection for the ballot
        vote = meeting.open()
    page.route("**/meeting/cast?*", lambda route: held.append(route))  # noqa: PLW0108 - no builtin
    page.get_by_label("Yes").check()
    page.get_by_text("Cast my ballot").click()
    page.clock.run_for(4000)
    expect(page.locator(".ballot [role=status]")).to_contain_text("Still sending")
    with page.expect_request("**/meeting/cast?*"):
        page.clock.run_for(4500)
    held[0].continue_()
    expect(page.locator(".ballot")).to_contain_text("The ballot is counted.")
    assert site.cast(vote) == 1
    window.context.close()


@pytest.mark.extended
def test_a_ballot_waits_for_a_busy_server_before_it_is_repeated(
    chromium: Browser, site: Council
) -> None:
    meeting, member = Assembly(site), site.someone()
    meeting.admit(member)
    window = Window(chromium, member.site_url)
    page, held = window.page, []
    page.add_init_script(MARKS_BEATS_AS_BUSY)
    follow_link(page, meeting, member)
    meeting.open()
    page.route("**/meeting/cast?*", lambda route: held.append(route))  # noqa: PLW0108 - no builtin
    page.get_by_label("Yes").check()
    page.get_by_text("Cast my ballot").click()
    page.evaluate("busyBeats = 0")
    page.wait_for_function("() => busyBeats >= 5", timeout=60_000)  # they are 3 seconds apart
    assert len(held) == 1
    with page.expect_request("**/meeting/cast?*"):
        page.evaluate("isBusy = false")
    held[0].continue_()
    expect(page.locator(".ballot")).to_contain_text("The ballot is counted.")
    window.context.close()


@pytest.mark.extended
def test_a_ranking_that_comes_with_the_page_has_its_buttons_once(
    chromium: Browser, site: Council
) -> None:
    meeting, member = Assembly(site), site.someone()
    meeting.admit(member)
    meeting.open(KINDS[2])
    window = Window(chromium, member.site_url)
    follow_link(window.page, meeting, member)
    expect(window.page.get_by_label("Next rank: jetty")).to_have_count(1)
    window.context.close()


def test_a_tab_of_the_previous_user_casts_nothing(chromium: Browser, site: Council) -> None:
    meeting, first, second = Assembly(site), site.someone(), site.someone()
    meeting.admit(first, second)
    vote = meeting.open()
    window = Window(chromium, first.site_url)
    follow_link(window.page, meeting, first)
    window.page.get_by_label("Yes").check()
    follow_link(window.context.new_page(), meeting, second)
    window.page.evaluate("document.querySelector('.ballot button')?.click()")
    expect(window.page.locator("#entrance")).to_be_visible()
    assert site.cast(vote) == 0
    window.context.close()


@needs_library
def test_a_holder_casts_secret_ballots_only_under_the_links_fingerprint(
    chromium: Browser, site: Council, tmp_path: Path
) -> None:
    meeting, (holder, misled, *away) = Assembly(site), (site.someone() for _ in range(4))
    charter = site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    meeting.admit(holder, misled, site.someone())
    for member in away:
        meeting.give_proxy(member, holder)
    window, other = (Window(chromium, holder.site_url) for _ in range(2))
    page = window.page
    page.add_init_script(WITHOUT_CURVES)
    follow_link(page, meeting, holder, charter.fingerprint.replace("-", ""))
    follow_link(other.page, meeting, misled, "A" * 32)
    page.evaluate("localStorage.removeItem('quorate-login')")  # the page must ask for the code
    page.reload()
    vote = meeting.prepare(secret=True)
    assert site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, vote))

    expect(other.page.locator(".ballot .flaw")).to_contain_text("fingerprint")
    expect(other.page.get_by_text("Cast my ballot")).to_be_hidden()
    other.context.close()
    expect(page.get_by_label("Yes")).to_have_count(3)
    expect(page.locator(".browser-warning")).to_be_hidden()
    assert not barriers(page, "meeting-secret", "phone")
    card = page.locator(".ballot")
    for answer in page.get_by_label("Yes").all():
        answer.check()
    card.get_by_label("Your code").fill(misled.code)
    card.get_by_role("button", name="Cast 3 ballots").click()
    expect(card).to_contain_text("That is not your code")
    card.get_by_label("Your code").fill(holder.code)
    card.get_by_role("button", name="Cast 3 ballots").click()
    expect(card.get_by_text("The secret ballot is cast.")).to_have_count(3)
    sent = " ".join(request.post_data or "" for request in window.sent)
    assert "q0=" not in sent
    assert holder.code not in sent

    site.close(vote)
    step = secret.advance_secret_vote
    eventually(
        lambda: site.office(lambda client: step(client, tmp_path, meeting.name, vote)).done,
        "the vote is opened",
    )
    expect(page.locator(".outcome, .sides li:first-child .amount")).to_have_text(["Adopted", "3"])
    expect(page.get_by_text("Your vote is in the count")).to_be_visible()
    expect(page.get_by_text("The 2 votes that you cast as a proxy are in")).to_be_visible()
    assert not window.complaints
    window.context.close()


@pytest.mark.extended
def test_a_holder_spreads_secret_votes_for_all_and_finds_them_in_the_count(
    chromium: Browser, site: Council, tmp_path: Path
) -> None:
    meeting, (holder, *away) = Assembly(site), (site.someone() for _ in range(3))
    charter = site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    meeting.admit(holder, site.someone(), site.someone())
    for member in away:
        meeting.give_proxy(member, holder)
    window = Window(chromium, holder.site_url)
    page = window.page
    follow_link(page, meeting, holder, charter.fingerprint.replace("-", ""))
    asked = {"id": "board", "text": "Who?", "choices": ["Ann", "Ben", "Cyn"], "seats": 2}
    board = Question.from_json(asked | {"method": "cumulative", "votes": 3})
    vote = meeting.prepare(board, secret=True)
    assert site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, vote))

    for_all = page.locator(".for-all")
    for_all.get_by_text("The same answer for all").click()
    for_all.get_by_label("No answer (blank)").check()
    for name in ("Cyn", "Cyn", "Ann"):
        for_all.get_by_role("button", name=f"One vote more: {name}").click()
    expect(for_all).to_contain_text("Votes left: 0 of 3")
    assert not barriers(page, "meeting-secret-cumulative", "phone")
    page.get_by_role("button", name="Cast 3 ballots").click()
    expect(page.get_by_text("cast: 3 of 3")).to_be_visible()

    site.close(vote)
    step = secret.advance_secret_vote
    eventually(
        lambda: site.office(lambda client: step(client, tmp_path, meeting.name, vote)).done,
        "the vote is opened",
    )
    expect(page.locator(".winners li")).to_have_text(["Cyn", "Ann"])
    expect(page.get_by_text("Your vote is in the count")).to_be_visible()
    expect(page.get_by_text("The 2 votes that you cast as a proxy are in")).to_be_visible()
    assert not window.complaints
    window.context.close()


@pytest.mark.extended
def test_a_phone_casts_a_written_name_in_secret_and_checks_its_review(
    chromium: Browser, site: Council, tmp_path: Path
) -> None:
    meeting, (holder, *away) = Assembly(site), (site.someone() for _ in range(3))
    charter = site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    meeting.admit(holder, site.someone(), site.someone())
    for member in away:
        meeting.give_proxy(member, holder)
    window = Window(chromium, holder.site_url)
    page = window.page
    follow_link(page, meeting, holder, charter.fingerprint.replace("-", ""))
    asked = {"id": "chair", "text": "Who?", "choices": ["Ann"], "method": "plurality"}
    vote = meeting.prepare(Question.from_json(asked | {"write_ins": True}), secret=True)
    assert site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, vote))

    page.get_by_text("The same answer for all").click()
    page.locator(".for-all").get_by_label("Another person's name").fill("zoe park")
    assert not barriers(page, "meeting-secret-write-in", "phone")
    page.get_by_role("button", name="Cast 3 ballots").click()
    expect(page.get_by_text("cast: 3 of 3")).to_be_visible()
    assert "zoe" not in " ".join(request.post_data or "" for request in window.sent)

    def is_counted() -> bool:
        site.office(lambda client: secret.advance_secret_vote(client, tmp_path, meeting.name, vote))
        return page.get_by_text("No decision").first.is_visible()

    site.close(vote)
    eventually(is_counted, "the phone shows the signed result")
    site.office(lambda client: client.review_write_ins(vote, {"chair": {"zoe park": "Zoe Park"}}))
    expect(page.locator(".winners li")).to_have_text(["Zoe Park"])
    expect(page.locator(".vote-check")).to_contain_text("“zoe park” counts for Zoe Park.")
    assert not window.complaints
    window.context.close()


@pytest.mark.extended
@pytest.mark.parametrize("lacks", ["Array.prototype.findLast", "SubtleCrypto.prototype.encrypt"])
def test_a_browser_that_cannot_seal_is_told_so_at_check_in(
    chromium: Browser, site: Council, tmp_path: Path, lacks: str
) -> None:
    meeting, member = Assembly(site), site.someone()
    site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    window = Window(chromium, member.site_url)
    window.page.add_init_script(f"delete {lacks}")
    follow_link(window.page, meeting, member)
    expect(window.page.get_by_role("alert")).to_contain_text("cannot cast secret votes")
    assert not barriers(window.page, "meeting-old-browser", "phone")
    window.page.click("button:text-is('Check in')")
    expect(window.page.locator("h2")).to_have_text("You are checked in")
    expect(window.page.get_by_role("alert")).to_be_visible()
    window.context.close()


@pytest.mark.extended
def test_a_weighted_ballot_among_equal_weights_names_only_the_key_holder_as_a_risk(
    chromium: Browser, site: Council, tmp_path: Path
) -> None:
    meeting, member = Assembly(site), site.someone()
    charter = site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    meeting.admit(member, site.someone(), site.someone())
    window = Window(chromium, member.site_url)
    page = window.page
    follow_link(page, meeting, member, charter.fingerprint.replace("-", ""))
    vote = meeting.prepare(secret=True, weighted=True, count_every_ballot=True)
    assert site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, vote))
    expect(page.get_by_text("an officer or whoever runs the servers could")).to_be_visible()
    expect(page.get_by_text("Votes count by shares")).to_have_count(0)
    page.click(".caveats > summary")
    expect(page.get_by_text("If fewer than 3 ballots are cast")).to_be_visible()
    page.get_by_label("Yes").check()
    page.get_by_role("button", name="Cast my ballot").click()
    expect(page.get_by_text("The secret ballot is cast")).to_be_visible()
    window.context.close()


@pytest.mark.extended
def test_phone_chair_projector_and_minutes_have_one_wording(
    chromium: Browser, site: Council
) -> None:
    meeting, member, wording = Assembly(site), site.someone(), f"{VERBATIM[0]}\n\n+ 2*40, not 3*20"
    meeting.admit(member)
    meeting.open(replace(ROOF, description=wording.replace("Fees", "**Fees**")))

    def check(page: Page, picture: str) -> None:
        shown = page.inner_text(".prose").splitlines()
        assert list(filter(None, shown)) == list(filter(None, wording.splitlines()))
        expect(page.locator(".prose li").first).to_have_css("list-style-type", "none")
        save_picture(page, f"wording/{picture}")

    phone = Window(chromium, member.site_url)
    follow_link(phone.page, meeting, member)
    check(phone.page, "phone")
    with open_desk(site.cluster.folder.parent) as link:
        desk = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        desk.page.goto(link)
        desk.page.wait_for_selector(".sidebar")
        for path in ("meeting", "meeting/projector", "meeting/minutes"):
            check(desk.open(f"/{path}?{urlencode({'name': meeting.name})}"), path)
        desk.context.close()
    phone.context.close()


@pytest.mark.extended
def test_the_form_for_a_proxy_suggests_members(chromium: Browser, site: Council) -> None:
    meeting, member = Assembly(site), site.someone()
    with open_desk(site.cluster.folder.parent) as link:
        desk = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        desk.page.goto(link)
        desk.page.wait_for_selector(".sidebar")
        page = desk.open(f"/meeting/proxies?{urlencode({'name': meeting.name})}")
        expect(page.locator("#members option")).to_have_count(0)
        page.fill("#holder", member.name)
        expect(page.locator(f"#members option[value='{member.name}']")).to_have_count(1)
        assert not desk.complaints
        desk.context.close()


@needs_library
def test_warning_of_a_missing_library_goes_once_it_has_arrived(
    chromium: Browser, site: Council, tmp_path: Path
) -> None:
    meeting, member = Assembly(site), site.someone()
    charter = site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
    meeting.admit(member, site.someone(), site.someone())
    window = Window(chromium, member.site_url)
    page = window.page
    page.add_init_script(WITHOUT_CURVES)
    follow_link(page, meeting, member, charter.fingerprint.replace("-", ""))
    page.route(ADDRESS, lambda route: route.abort())
    page.reload()
    warning = page.locator(".browser-warning").first
    expect(warning).to_contain_text("needs an extra file")
    expect(warning).to_be_visible()

    page.unroute(ADDRESS)
    vote = meeting.prepare(secret=True)
    assert site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, vote))
    expect(page.get_by_label("Yes")).to_be_visible()
    expect(warning).to_be_hidden()
    window.context.close()


@pytest.mark.extended
def test_a_secret_vote_has_the_organisations_word_for_shares(
    chromium: Browser, tmp_path: Path
) -> None:
    with Council(tmp_path, 3, settings='shares_word = "tantièmes"\n') as site:
        site.office(lambda client: client.change_roll([RollChange(Change(1, "staff", 40), "")]))
        meeting = Assembly(site)
        charter = site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
        owner = site.someone()
        meeting.admit(owner, site.someone(), site.someone())
        vote = meeting.prepare(secret=True, weighted=True, count_every_ballot=True)
        site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, vote))
        window = Window(chromium, owner.site_url)
        follow_link(window.page, meeting, owner, charter.fingerprint.replace("-", ""))
        expect(window.page.locator(".ballot")).to_contain_text("Votes count by tantièmes")
        window.context.close()
