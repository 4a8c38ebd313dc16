"""A member with one code casts all their ballots of a set of elections, on a phone."""

from urllib.parse import urlencode

import pytest
from playwright.sync_api import expect

from quorate_office.elections import corrections
from quorate_office.roll.links import checking_link
from quorate_office.sign_in import ballots as sign_in
from quorate_proto.signing.codes import derive_part_code
from quorate_record.formats.definition import format_fingerprint
from support.clubs.districts import KINDS, MEMBERS, USUAL, Union
from support.clubs.electorates import HELD, PLAIN
from support.pages.accessibility import barriers
from support.pages.congress import Congress
from support.pages.council import Council
from support.pages.https import DOMAIN
from support.pages.window import Window

pytestmark = [pytest.mark.cluster, pytest.mark.long]
extended = pytest.mark.extended
both_kinds = pytest.mark.parametrize("kind", KINDS.values(), ids=KINDS)
ALL_CAST = "All your ballots are cast"


@pytest.fixture(scope="module")
def council(tmp_path_factory):
    hosts = (DOMAIN, f"n1.{DOMAIN}", f"n2.{DOMAIN}")
    with Council(tmp_path_factory.mktemp("site"), 1, hosts=hosts) as running:
        yield running


@pytest.fixture(scope="module")
def union(council, tmp_path_factory):
    folder = tmp_path_factory.mktemp("office")
    union = council.office(lambda client: Union(client, folder))
    council.office(lambda _: union.enroll())
    return union


@pytest.fixture
def congress(council, union, kind):
    return Congress(council, union, kind)


@pytest.fixture
def phone(chromium, council):
    """Opens an address on a new device."""
    windows = []

    def open_on_new_device(address, **shape):
        windows.append(Window(chromium, council.site_urls[0], **shape))
        return windows[-1].open(address)

    yield open_on_new_device
    for window in windows:
        window.context.close()


def sees(page, text, picture=""):
    expect(page.locator("main")).to_contain_text(text, use_inner_text=True)
    if picture:
        assert barriers(page, f"set/{picture}", "phone") == []


def review(page, choice):
    page.get_by_role("radio", name=choice).check()
    page.get_by_role("button", name="Check my ballot", exact=True).click()


def vote(page, choice):
    review(page, choice)
    page.get_by_role("button", name="Cast my ballot", exact=True).click()


def label(kind):
    return "plain" if kind == PLAIN else "secret"


@both_kinds
def test_one_link_leads_through_both_ballots(congress, phone, kind):
    page = phone(congress.link("Ada"))
    sees(page, "Ballot 1 of 2", f"{label(kind)} first")
    vote(page, "Ann")
    sees(page, "Ballot 1 of 2 is cast", f"{label(kind)} between")
    page.click("#next")
    sees(page, "Who shall be the North's delegate?", f"{label(kind)} second")
    sees(page, "Ballot 2 of 2")
    expect(page.locator("main")).not_to_contain_text("cast earlier")
    vote(page, "Ned")
    sees(page, ALL_CAST, f"{label(kind)} last")
    expect(page.locator("#next")).to_have_count(0)
    assert congress.cast_counts() == [1, 1, 0]

    again = phone(congress.link("Ada"))
    sees(again, ALL_CAST, f"{label(kind)} again")


@extended
@both_kinds
def test_member_who_stopped_goes_on_with_a_typed_code_on_another_device(congress, phone, kind):
    congress.do(congress.union.vote, congress.common, "Eli")
    page = phone("/")
    page.fill("#code", congress.code("Eli").lower())
    page.click("#entrance [type=submit]")
    expect(page.locator(".cards h3")).to_have_text([congress.name])
    sees(page, "Ballots cast: 1 of 2", f"{label(kind)} list")
    page.click(".cards .button")
    sees(page, "Ballot 2 of 2", f"{label(kind)} resumed")
    sees(page, "You go on after a ballot that was cast earlier.")
    vote(page, "Sam")
    sees(page, ALL_CAST)
    assert congress.cast_counts() == [1, 0, 1]


@extended
@pytest.mark.parametrize("kind", [PLAIN])
def test_both_ballots_need_no_script_even_if_the_login_ends_between(congress, phone):
    page = phone("/", java_script_enabled=False)
    page.fill("#code", congress.code("Bo"))
    page.click("#entrance [type=submit]")
    page.click(".cards .button")
    vote(page, "Ann")
    page.click("#next")
    page.get_by_role("radio", name="Nia").check()
    page.context.clear_cookies()
    page.get_by_role("button", name="Check my ballot").click()
    page.fill("#code", congress.code("Bo"))
    page.click("#entrance [type=submit]")
    page.get_by_role("button", name="Cast my ballot").click()
    sees(page, ALL_CAST)
    assert congress.cast_counts() == [1, 1, 0]


@extended
@both_kinds
def test_replaced_code_casts_the_rest_and_the_old_one_says_so(congress, phone, kind):
    union = congress.union
    old_link = congress.link("Cal")
    congress.do(union.vote, congress.common, "Cal")
    congress.do(
        corrections.replace_code,
        union.client,
        union.codes,
        congress.look_up(congress.name),
        "Cal",
    )
    sees(phone(old_link), "Your code was replaced.", f"{label(kind)} replaced")

    page = phone(congress.link("Cal"))
    sees(page, "Ballot 2 of 2")
    vote(page, "Nia")
    sees(page, ALL_CAST)
    sees(phone(old_link), ALL_CAST)


@extended
@both_kinds
def test_annulled_ballot_leads_on_to_the_other_and_is_then_left_out(congress, phone):
    congress.do(congress.union.vote, congress.common, "Ada")
    page = phone(congress.link("Di"))
    review(page, "Ann")
    page.get_by_role("button", name="Cast my ballot").wait_for()
    congress.annul(congress.common)
    page.get_by_role("button", name="Cast my ballot").click()
    sees(page, "annulled")
    page.click("#next")
    vote(page, "Ned")
    expect(page.locator(".success h1")).to_contain_text("Your ballot is")

    later = phone(congress.link("Gus"))
    sees(later, "Who shall be the South's delegate?")
    expect(later.locator(".step")).to_have_count(0)
    sees(later, f"“{congress.common}” is annulled.")


@extended
@pytest.mark.parametrize("revote", ["true", "false"])
def test_last_page_offers_to_vote_again_only_if_that_is_allowed(council, union, phone, revote):
    congress = Congress(council, union, PLAIN, f"{USUAL}\nrevote = {revote}")
    congress.do(union.vote_everywhere, congress.name, ["Ada"])
    page = phone(congress.link("Ada"))
    sees(page, ALL_CAST)
    expect(page.get_by_text("If you cast another ballot")).to_have_count(int(revote == "true"))


@extended
@pytest.mark.parametrize("kind", [HELD])
def test_link_gives_the_reason_once_if_all_ballots_are_annulled(congress, phone):
    link = congress.link("Ada")
    congress.annul(congress.name)
    page = phone(link)
    sees(page, "This election was annulled")
    assert page.inner_text("main").count("A name was missing.") == 1


@extended
@both_kinds
def test_link_says_why_only_the_members_own_district_is_annulled(congress, phone, kind):
    north = congress.north
    congress.do(congress.union.vote, congress.common, "Ada")
    congress.annul(north)  # a plain one has no ballot, so it is removed
    note = f"“{north}” is annulled. An election officer gave this reason: A name was missing."
    sees(phone(congress.link("Ada")), note, f"{label(kind)} annulled after voting")
    sees(phone(congress.link("Bo")), note, f"{label(kind)} annulled before voting")

    other = phone(congress.link("Gus"))
    sees(other, "Ballot 1 of 2")
    expect(other.get_by_text("is annulled")).to_have_count(0)


@extended
@both_kinds
def test_second_ballot_needs_no_login_after_the_web_server_has_died(council, congress, phone):
    page = phone(congress.link("Flo"))
    vote(page, "Ben")
    sees(page, "Ballot 1 of 2 is cast")
    for dead in council.site_urls[:2]:
        page.route(f"{dead}/**", lambda route: route.abort())
    page.click("#next")
    vote(page, "Sal")
    sees(page, ALL_CAST)
    assert congress.cast_counts() == [1, 0, 1]


@extended
@pytest.mark.parametrize("kind", [HELD])
def test_shared_device_keeps_neither_ballot(congress, phone):
    page = phone(congress.link("Hal"))
    review(page, "Ann")
    page.check("[name=shared]")
    page.get_by_role("button", name="Cast my ballot").click()
    sees(page, "Save my ballot file", "shared")
    page.click("#next")
    review(page, "Sal")
    expect(page.locator("[name=shared]")).to_be_checked()
    page.get_by_role("button", name="Cast my ballot").click()
    sees(page, ALL_CAST)
    assert page.evaluate("Object.keys(localStorage)") == []


@extended
@pytest.mark.parametrize("kind", [HELD])
def test_booth_shows_no_ballot_that_the_fingerprint_does_not_cover(council, union, congress, phone):
    other = Congress(council, union, HELD)
    _, _, other_fingerprint = other.link("Ada").partition("&e=")
    link, _, _ = congress.link("Ada").partition("&e=")
    sees(phone(f"{link}&e={other_fingerprint}"), "This is not the election on your letter")

    # A server answers with the hashes that fit the fingerprint, and then offers other ballots.
    def with_other_hashes(route):
        answer = route.fetch(url=route.request.url.replace(DOMAIN, "127.0.0.1")).json()
        parts = other.do(union.client.find_set, other.name).terms.parts
        answer["set"]["hashes"] = [part.as_json()["definition"] for part in parts]
        route.fulfill(json=answer)

    page = phone("/about")
    page.route(f"{council.site_urls[0]}/sealed/challenge", with_other_hashes)
    page.goto(f"{council.site_urls[0]}{link}&e={other_fingerprint}")
    sees(page, "This is not the election on your letter")


def downloaded(page, role):
    with page.expect_download() as download:
        page.get_by_role(role, name="Download the list of fingerprints").click()
    return download.value.path().read_bytes()


def open_own_page(page, index):
    part = page.locator(".set-part").nth(index)
    part.locator("summary").click()
    part.locator(".hint a").click()


@extended
@pytest.mark.parametrize("kind", [HELD])
def test_result_has_all_districts_and_checks_both_votes(council, union, congress, phone):
    site = council.site_urls[0]
    page = phone(congress.link("Eli"))
    vote(page, "Ben")
    page.click("#next")
    vote(page, "Sam")
    sees(page, ALL_CAST)
    congress.do(union.vote_everywhere, congress.name, [*MEMBERS["North"], *MEMBERS["South"][1:]])
    sees(phone(congress.page_link("/result")), "This election is still open")
    congress.count()

    mailed = congress.page_link("/result")
    for part in congress.do(union.client.find_set, congress.name).parts:
        if part.name != congress.north:
            part_code = derive_part_code(congress.code("Eli"), part.electorate)
            mailed = checking_link(mailed, part_code, part.sealed)
    counted = page.locator("#own-votes .done")
    page.context.clear_cookies()
    page.goto(site + mailed)
    expect(counted).to_have_text(["Your vote is in the count"] * 2)
    expect(page.locator(".set-part summary")).to_have_text(["Common questions", "South", "North"])
    expect(page.locator(".outcome-list .district-tag")).to_have_text(["South", "North"])
    expect(page.locator(".card:has(.outcome-list) + #own-votes")).to_be_visible()
    sees(page, "Who shall be the North's delegate?", "result")

    page.goto(site + congress.link("Eli"))
    sees(page, ALL_CAST, "after the count")
    page.get_by_role("link", name="See the result").click()
    expect(counted).to_have_count(2)

    page.goto(f"{site}/?{urlencode({'result': congress.name, 'language': 'de'})}")
    page.fill("#code", congress.code("Eli"))
    page.click("#entrance [type=submit]")
    expect(counted).to_have_count(2)
    sees(page, "Ihre Stimme", "result in German")
    open_own_page(page, 1)
    expect(page.locator(".vote-check .done")).to_have_count(1)

    def with_other_winner(route):
        """Change only the list of outcomes, and leave the figures as they are."""
        response = route.fetch(url=route.request.url.replace(DOMAIN, "127.0.0.1"))
        route.fulfill(response=response, body=response.text().replace(">Sal<", ">Sam<", 1))

    page.route(f"{site}/result?*", with_other_winner)
    page.goto(f"{site}/result?{urlencode({'name': congress.name})}")
    expect(page.locator("h1 + #own-votes .disproved")).to_have_count(1)
    expect(counted).to_have_count(1)
    expect(page.locator(".outcome-list .struck .district-tag")).to_have_text("South")
    sees(page, "South", "result disproved")

    check_on_another_phone(phone(mailed), congress.do(union.client.find_set, congress.name).terms)


def check_on_another_phone(elsewhere, terms):
    expect(elsewhere.locator(".own-part")).to_have_count(0)
    not_here = "This browser cannot check your vote"
    expect(elsewhere.locator(".card:has(.outcome-list) + #own-votes")).to_contain_text(not_here)
    elsewhere.wait_for_load_state("networkidle")
    assert elsewhere.inner_text("main").count(not_here) == 1
    sees(elsewhere, not_here, "result elsewhere")

    open_own_page(elsewhere, 1)
    elsewhere.locator("summary", has_text="Download and check").click()
    sees(elsewhere, "Each ballot of this election has its own record", "downloads")
    assert downloaded(elsewhere, "link") == terms.part_list.written
    elsewhere.get_by_role("link", name="Verify this election").first.click()
    sees(elsewhere, f"--fingerprint {format_fingerprint(terms.hash)}", "verification")
    assert downloaded(elsewhere, "button") == terms.part_list.written


@extended
@both_kinds
def test_small_print_and_certificate_are_those_of_the_whole(union, congress, phone, kind):
    sees(phone(congress.page_link("/small-print")), "Several ballots", f"{label(kind)} small print")
    congress.do(union.vote_everywhere, congress.name, MEMBERS["North"])
    congress.annul(congress.south)
    congress.count()
    page = phone(congress.page_link("/result"))
    sees(page, "A name was missing.", f"{label(kind)} result")
    page.get_by_role("link", name="Certificate to print").click()
    expect(page.locator(".outcome-list .district-tag")).to_have_text(["North", "South"])
    expect(page.locator(".set-part h3")).to_have_text(["Common questions", "North"])
    expect(page.locator(".signers")).to_have_count(1)
    sees(page, "A name was missing.", f"{label(kind)} certificate")


@extended
@pytest.mark.parametrize("kind", [PLAIN])
def test_link_of_a_sign_in_opens_every_ballot_of_two_sets(council, union, congress, phone):
    secret = Congress(council, union, HELD)

    def link_for_all(client):
        logins = []
        for name in (secret.name, congress.name):
            target = sign_in.read_target(client, union.codes, name)
            letter = sign_in.read_ballots(client, union.codes, target, {"Ada"})["Ada"]
            logins.append((target, letter))
        _, first_letter = logins[0]
        return sign_in.Target("").link(first_letter) + "".join(
            target.extra_login(letter) for target, letter in logins
        )

    page = phone(council.office(link_for_all))
    expect(page.locator(".cards h3")).to_have_count(2)
    page.get_by_role("link", name=congress.name).click()
    for following in (secret.name, ""):
        vote(page, "Ann")
        page.get_by_text("Go on to ballot 2 of 2").click()
        vote(page, "Nia")
        sees(page, ALL_CAST)
        if following:
            page.get_by_role("link", name=f"Next: {following}").click()
    assert congress.cast_counts() == secret.cast_counts() == [1, 1, 0]


@extended
@pytest.mark.parametrize("kind", [HELD])
def test_unsent_answers_end_when_another_device_has_cast_their_ballot(congress, phone):
    page = phone(congress.link("Eli"))
    page.get_by_role("radio", name="Ben").check()
    page.wait_for_function("() => sessionStorage.getItem('quorate-answers')")
    other_device = phone(congress.link("Eli"))
    vote(other_device, "Ann")
    other_device.locator("#next").wait_for()
    page.on("dialog", lambda dialog: dialog.accept())
    page.reload()
    sees(page, "Ballot 2 of 2")
    page.wait_for_function("() => !sessionStorage.getItem('quorate-answers')")
