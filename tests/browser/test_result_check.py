"""Reading a secret ballot's result checks the reader's vote: from the mail, and in a meeting."""

import json
import re
from contextlib import chdir
from functools import partial
from pathlib import Path
from urllib.parse import parse_qsl, urlencode

import pytest
from playwright.sync_api import expect

from quorate_office.meetings import secret
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.sealed.key_holder import open_and_publish
from quorate_office.votes.lookup import look_up
from quorate_record.crypto.onion import open_layer
from quorate_record.trustees import decrypt
from release.user import User
from support.clubs.paper_club import import_club, mark_and_close, vote_online
from support.nodes.cluster import eventually
from support.pages.accessibility import barriers
from support.pages.council import Council
from support.pages.meeting import Assembly
from support.pages.window import Window
from support.services.mail_server import MailServer, text_of
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

COUNTED, RECORD = "Your vote is in the count", "**/sealed/record?*"
SMALL = {"width": 375, "height": 667}
DESK = 'codes = "election"\naudience = "members"\nweighted = false\nmin_cast = 1'
FILE = """\
name = "{name}"
groups = ["members"]
ends = 2090-01-01T00:00:00Z
close_by_hand = true
key_holder = "officer"
{terms}

[[questions]]
{question}
"""
FEE = 'text = "Shall the fee rise to 60 euros?"\nmethod = "motion"'
CHAIR = 'id = "chair"\ntext = "Who?"\nchoices = ["Ann"]\nwrite_ins = true'


def replacing(*given, **more):
    """Open the ballots, and turn the one "No" into a "Yes"."""
    opened = open_layer(*given, **more)
    return opened._replace(entries=tuple(of.replace(b"[[1]]", b"[[0]]") for of in opened.entries))


def leaving_unopened(*given, **_):
    """Open the ballots, and book the one "No" as unopened."""
    *layer, inputs = given
    [no] = [each for each in inputs if b"[[1]]" in open_layer(*layer, [each]).entries[0]]
    return open_layer(*layer, [each for each in inputs if each != no])._replace(unopened=(no.box,))


class Club:
    """Eight members, of whom the first four have a weight of 2."""

    def __init__(self, chromium, council, server):
        self.chromium, self.council, self.server = chromium, council, server
        self.run = User(Path.cwd()).run
        mail = MailAccount(server=server.url, sender="vote@example.org", rate=0)
        Organisation("Club", contact="Ida", site=council.site_urls[0], mail=mail).save(Path())
        rows = (f"Member {n},members,m{n}@example.org,{2 - n // 4}\n" for n in range(8))
        import_club("name,group,email,weight\n" + "".join(rows))

    def invite(self, name, terms=DESK, question=FEE):
        Path(f"{name}.toml").write_text(FILE.format(name=name, terms=terms, question=question))
        self.run("election", "announce", f"{name}.toml", "--yes")
        self.run("mail", "invite", name, "--yes")

    def link(self, member):
        return re.search(r"http\S+", text_of(self.server.to(f"m{member}@example.org")[-1]))[0]

    def vote(self, member, choice, written=""):
        window = Window(self.chromium, "", viewport=SMALL)
        page = window.open(self.link(member))
        page.get_by_label(choice, exact=True).check()
        if written:
            page.get_by_label("Another person's name").fill(written)
        for button in ("Check my ballot", "Cast my ballot"):
            page.get_by_role("button", name=button).click()
        page.get_by_role("heading", name="Your ballot is cast").wait_for()
        page.goto("about:blank")
        window.context.clear_cookies()
        window.sent.clear()
        return window

    def count(self, name):
        self.run("election", "close", name, "--yes")
        self.publish(name)

    def publish(self, name):
        self.council.office(
            lambda of: open_and_publish(of, Path(), look_up(of, name), "", never_opened=False)
        )
        self.run("mail", "results", name, "--yes")


@pytest.fixture(scope="module")
def club(chromium, tmp_path_factory):
    folder = tmp_path_factory.mktemp("club")
    with chdir(folder), Council(folder, 0) as council, MailServer() as server:
        yield Club(chromium, council, server)


@pytest.fixture(scope="module")
def honest(club):
    club.invite("Fees")
    invitation, window = club.link(0), club.vote(0, "No")
    club.count("Fees")
    return window, club.link(0), invitation


@pytest.fixture
def voter(honest):
    """The browser that voted in an honest election, its result link, and its invitation."""
    honest[0].open("about:blank").unroute_all()
    honest[0].sent.clear()
    return honest


def says(page, text, *, alarm=False):
    expect(page.locator(".vote-check")).to_contain_text(text)
    assert (COUNTED in page.inner_text("main")) == (text == COUNTED)
    assert page.locator(".problem:visible").count() == alarm


def enlarge(route):
    if route.request.method != "HEAD":
        return route.fallback()
    size = int(route.fetch().headers["content-length"])
    return route.fulfill(headers={"Content-Length": str(5_000_000 + size)})


def is_download(request):
    return "/sealed/record" in request.url and request.method == "GET"


def downloads(window):
    return sum(map(is_download, window.sent))


def test_the_result_mail_checks_the_vote_and_tells_no_server(voter):
    window, link, invitation = voter
    page = window.open(link)
    says(page, COUNTED)
    expect(page.locator(".vote-check")).to_have_text(COUNTED)
    expect(page.locator(".outcome")).to_be_in_viewport(ratio=1)
    number = dict(parse_qsl(invitation.partition("#")[2]))["number"]
    expect(page.locator(".vote-check + p")).to_have_text(f"You are voter number {number}")
    assert not barriers(page, "check/counted", "phone")
    fields = dict(parse_qsl(link.partition("#")[2]))
    assert list(fields) == ["t", "e", "ballot", "key"]
    told = [(each.url.partition("#")[0], each.post_data, each.headers) for each in window.sent]
    assert fields["ballot"] not in str(told)
    assert fields["key"] not in str(told) + str(window.context.storage_state())
    page.evaluate("document.querySelector('[hreflang=de]').click()")
    expect(page.locator(".vote-check")).to_have_text("Ihre Stimme ist mitgezählt")
    window.context.clear_cookies()

    says(window.open(invitation), COUNTED)
    page.get_by_role("link", name="See the result").click()
    page.locator(".outcome").wait_for()
    says(page, COUNTED)
    assert not window.complaints


@pytest.mark.extended
def test_another_browser_or_a_changed_link_points_to_the_invitation(chromium, voter):
    window, link, _ = voter
    other = Window(chromium, "", viewport=SMALL)
    says(other.open(link), "This browser cannot check")
    expect(other.page.locator(".outcome")).to_be_in_viewport(ratio=1)
    assert not barriers(other.page, "check/elsewhere", "phone")
    for changed, text in {
        link.partition("&e=")[0]: "open your invitation",
        link[:-2]: "This browser cannot check",
        link.replace("&e=", "&e=A"): "another election",
    }.items():
        window.open("about:blank")
        says(window.open(changed), text)
    assert downloads(window) == downloads(other) == 0


@pytest.mark.extended
def test_another_address_leads_to_the_one_that_has_the_ballot(club, voter):
    window, link, _ = voter
    used, other, _ = club.council.site_urls
    says(window.open(link.replace(used, other)), "If you voted at another address")
    window.context.clear_cookies()  # as under another host name
    window.page.locator(".vote-check").get_by_text(used.removeprefix("http://")).click()
    says(window.page, COUNTED)


def test_a_pasted_link_checks_the_vote_and_sends_only_its_token(voter):
    window, link, _ = voter
    address, _, fragment = link.partition("#")
    window.context.clear_cookies()
    page = window.open(address)
    page.get_by_text("I was sent a link to this page").click()
    page.get_by_label("Paste the whole link").fill(f" {link} ")
    page.get_by_role("button", name="Go on").click()
    says(page, COUNTED)
    posted = [dict(parse_qsl(each.post_data))["link"] for each in window.sent if each.post_data]
    assert posted == [dict(parse_qsl(fragment))["t"]]


def test_a_flawed_record_is_an_alarm_through_the_invitation_too(voter):
    def falsify(route):
        route.fulfill(body=route.fetch().body().replace(b"[0,1,0]", b"[1,0,0]"))

    window, _, invitation = voter
    window.page.route(RECORD, falsify)
    alarm = window.open(invitation).locator(".problem[role=alert]")
    with window.page.expect_download() as saved:
        alarm.get_by_role("button").click()
    assert b"[1,0,0]" in saved.value.path().read_bytes()
    expect(alarm).to_contain_text("Something in the published election is not right")
    assert not barriers(window.page, "check/doubt", "phone")


@pytest.mark.parametrize(
    "change", [("[0,1,0]", "[1,0,0]"), ('"no">0<', '"no">2<')], ids=["data", "picture"]
)
def test_a_result_that_the_checked_list_does_not_give_is_an_alarm(voter, change):
    def falsify(route):
        true = route.fetch()
        route.fulfill(response=true, body=true.text().replace(*change))

    window, link, _ = voter
    says(window.open(link), COUNTED)
    verify = window.page.get_by_role("link", name="Verify this election")
    expect(window.page.locator(".plot")).to_be_in_viewport(ratio=1)
    expect(verify).to_be_hidden()
    window.page.route("**/result?*", falsify)
    window.page.reload()
    says(window.page, "not the one that the published ballots give", alarm=True)
    expect(window.page.locator(".plot")).to_be_hidden()
    for card in ("outcome-list", "figures"):
        struck = window.page.locator(f"h1 + .vote-check ~ .card:has(.{card})")
        expect(struck).to_have_css("text-decoration-line", "line-through")
    expect(verify).to_be_visible()
    assert not barriers(window.page, "check/false-result", "phone")


def test_a_failed_download_is_no_alarm_and_no_success(voter):
    window, link, _ = voter
    window.page.route(RECORD, lambda route: route.abort())
    says(window.open(link), "could not be checked yet")
    window.page.route(RECORD, lambda route: route.fulfill(body="Log in to this Wi-Fi"))
    window.page.get_by_role("button", name="Try again").click()
    says(window.page, "could not be checked yet")
    window.page.unroute_all()
    window.page.get_by_role("button", name="Try again").click()
    says(window.page, COUNTED)
    window.complaints.clear()


@pytest.mark.parametrize("mail", [1, 2], ids=["result", "invitation"])
def test_a_large_record_is_downloaded_only_on_request(voter, mail):
    window = voter[0]
    window.page.route(RECORD, enlarge)
    says(window.open(voter[mail]), "a download of 6 MB")
    assert downloads(window) == 0
    window.page.get_by_role("button", name="Check my vote").click()
    says(window.page, COUNTED)


@pytest.mark.parametrize(
    ("cheat", "terms"),
    first_in_gate([(replacing, DESK), (leaving_unopened, "weighted = false\nmin_cast = 1")]),
    ids=["replaced", "unopened, with lasting codes"],
)
def test_a_dishonest_key_holder_is_caught_by_the_voter(club, monkeypatch, cheat, terms):
    club.invite(cheat.__name__, terms)
    invitation, cheated, other = club.link(0), club.vote(0, "No"), club.vote(1, "Yes")
    monkeypatch.setattr(decrypt, "open_layer", cheat)
    club.count(cheat.__name__)
    says(other.open(club.link(1)), COUNTED)
    page = cheated.open(club.link(0))
    says(page, "your vote is missing", alarm=True)
    expect(page.get_by_role("alert")).to_contain_text("Tell the election officers at once")
    assert not barriers(page, "check/alarm", "phone")
    with page.expect_download() as saved:
        page.get_by_role("button", name="Save the evidence").click()
    assert json.loads(saved.value.path().read_bytes())["kind"] == "layer"
    expect(cheated.open(invitation).locator(".problem h3")).to_be_in_viewport()


@pytest.mark.extended
def test_a_voter_who_writes_a_name_learns_how_it_counts(club):
    club.invite("chair", question=CHAIR)
    spellings = ["Zoë Park", "park, zoe", "<b>Nobody"]
    writers = [club.vote(member, "Somebody else", name) for member, name in enumerate(spellings)]
    loyal = club.vote(3, "Ann")
    club.run("election", "close", "chair", "--yes")
    office = club.council.office
    office(
        lambda client: open_and_publish(
            client, Path(), look_up(client, "chair"), "", never_opened=False
        )
    )
    page = writers[1].open(club.link(1))
    page.get_by_role("link", name="See the result").click()
    expect(page.locator(".outcome")).to_have_text("No decision")
    says(page, COUNTED)
    unreviewed = page.url

    accepted = {"chair": dict.fromkeys(spellings[:2], "Zoë Park")}
    office(lambda client: client.review_write_ins("chair", accepted))
    eventually(lambda: "Zoë Park" in page.request.get(unreviewed).text(), "the site has the review")
    page.reload()
    first_sentence = ".vote-check p >> nth=0"
    expect(page.locator(first_sentence)).to_have_text(
        "Your vote for “park, zoe” counts for Zoë Park."
    )
    assert not barriers(page, "check/written", "phone")
    for member, window, text in (
        (2, writers[2], "Your vote for “<b>Nobody” was declared void"),
        (3, loyal, COUNTED),
    ):
        status = window.open(club.link(member))
        expect(status.locator(first_sentence)).to_contain_text(text)
        status.get_by_role("link", name="See the result").click()
        status.locator(".outcome").wait_for()
        expect(status.locator(first_sentence)).to_contain_text(text)
    assert COUNTED not in writers[2].page.locator(".vote-check").inner_text()

    def rename(route):
        true = route.fetch()
        route.fulfill(response=true, body=true.text().replace(" Park", " Lee"))

    page.route("**/result?*", rename)
    page.reload()
    says(page, "not the one that the published ballots give", alarm=True)
    page.get_by_role("link", name="Verify this election").click()
    main = page.locator("main")
    expect(main).to_contain_text("after the review: Zoë Park 2.Void write-in votes: 1.")
    expect(main).to_contain_text("Zoë Park wins")
    expect(page.locator(".spellings tr", has_text="<b>Nobody")).to_contain_text("Nobody: void")
    assert not barriers(page, "check/verify-write-ins", "phone")


@pytest.mark.extended
def test_a_changed_written_name_is_caught_by_its_voter(club, monkeypatch):
    def renaming(*given, **more):
        opened = open_layer(*given, **more)
        entries = tuple(entry.replace(b'["Zoe"]', b'["Max"]') for entry in opened.entries)
        return opened._replace(entries=entries)

    club.invite("renamed", question=CHAIR)
    invitation, cheated = club.link(0), club.vote(0, "Somebody else", "Zoe")
    monkeypatch.setattr(decrypt, "open_layer", renaming)
    club.run("election", "close", "renamed", "--yes")
    club.council.office(
        lambda of: open_and_publish(of, Path(), look_up(of, "renamed"), "", never_opened=False)
    )
    expect(cheated.open(invitation).locator(".problem")).to_contain_text("your vote is missing")


@pytest.mark.extended
def test_a_withheld_ballot_raises_no_alarm(club):
    limits = 'small = "withhold"\nmin_class = 2\nmin_cast = 2'
    club.invite("few", f'codes = "election"\nweighted = true\n{limits}')
    alone, other = club.vote(0, "No"), club.vote(4, "Yes")
    assert club.council.office(partial(vote_online, name="few", login="Member 5", vote=[[0]]))
    club.count("few")
    says(alone.open(club.link(0)), "they stay locked and do not count")
    says(other.open(club.link(4)), "Your ballot was opened unchanged.")


@pytest.mark.extended
def test_a_replaced_code_and_added_paper_raise_no_alarm(club):
    club.invite("paper", f"{DESK}\npaper = true")
    former = club.link(0)
    club.run("election", "replace-code", "paper", "Member 0")
    club.run("mail", "invite", "paper", "--yes")
    assert club.link(0) != former
    window = club.vote(0, "No")
    club.council.office(lambda client: mark_and_close(client, "paper", "Member 1"))
    tellers = ("--teller", "Tia", "--teller", "Tom")
    club.run("paper", "enter", "paper", "--total", "Yes=1", *tellers, "--yes")
    club.publish("paper")
    says(window.open(club.link(0)), COUNTED)
    expect(window.page.locator(".sides .amount")).to_have_text(["1", "1"])


@pytest.mark.extended
def test_a_phone_checks_between_votes_and_keeps_its_alarm(chromium, council, tmp_path, monkeypatch):
    meeting, holder, away = Assembly(council), council.someone(), council.someone()

    def chair(step, *vote):
        return council.office(lambda client: step(client, tmp_path, meeting.name, *vote))

    chair(secret.prepare)
    neighbour = council.someone()
    meeting.admit(holder, neighbour, council.someone())
    meeting.give_proxy(away, holder)
    window, held = Window(chromium, holder.site_url, viewport=SMALL), []
    page = window.open(f"/?{urlencode({'link': 1, 'meeting': meeting.name})}#code={holder.code}")
    vote = meeting.prepare(secret=True, weighted=True, count_every_ballot=True)
    chair(secret.open_secret_vote, vote)
    meeting.vote_yes_in_secret(vote, neighbour, tmp_path)  # fewer than 3 ballots stay unopened
    for index, choice in enumerate(("Yes", "No")):
        page.locator(".row").nth(index).get_by_label(choice, exact=True).check()
    page.get_by_role("button", name="Cast 2 ballots").click()
    expect(page.get_by_text("The secret ballot is cast.")).to_have_count(2)
    council.close(vote)
    page.reload()
    page.route(RECORD, lambda of: held.append(of) if of.request.method == "GET" else of.continue_())
    monkeypatch.setattr(decrypt, "open_layer", replacing)
    with page.expect_request(is_download):
        eventually(lambda: chair(secret.advance_secret_vote, vote).done, "the vote is opened")
    assert not barriers(page, "check/meeting", "phone")
    with page.expect_event("requestfailed", lambda of: "/sealed/record" in of.url):
        following = meeting.open()
    page.unroute_all()
    for index in range(2):
        page.get_by_label("Yes").nth(index).check()
    page.get_by_role("button", name="Cast 2 ballots").click()
    expect(page.get_by_text("Ballots cast: 2 of 2")).to_be_visible()
    assert downloads(window) == 1
    with page.expect_worker():
        council.close(following)
    expect(page.locator("#alarms")).to_contain_text(re.compile(f"{COUNTED}.*as a proxy.*missing"))
    expect(page.locator("#alarms h3")).to_be_in_viewport()
    assert not barriers(page, "check/meeting-alarm", "phone")

    window.open(f"/result?{urlencode({'name': vote})}")  # as from the agenda
    expect(page.get_by_role("alert")).to_contain_text("Tell the chair now.")


def open_with_two_ballots(meeting, voters, folder):
    """Open a secret vote in which one more ballot reaches the 3 that a count needs."""
    name = meeting.prepare(secret=True, weighted=True, count_every_ballot=True)
    meeting.council.office(
        lambda client: secret.open_secret_vote(client, folder, meeting.name, name)
    )
    for voter in voters:
        meeting.vote_yes_in_secret(name, voter, folder)
    return name


@pytest.mark.extended
def test_earlier_checks_outlast_a_reload(chromium, council, tmp_path, monkeypatch):
    meeting = Assembly(council)
    member, partner, *neighbours = (council.someone() for _ in range(4))
    window = Window(chromium, member.site_url, viewport=SMALL)
    page, link = window.page, f"/?{urlencode({'link': 1, 'meeting': meeting.name})}#code="
    alarms, checks = page.locator("#alarms"), page.locator("#checks")

    def chair(step, *vote):
        return council.office(lambda client: step(client, tmp_path, meeting.name, *vote))

    def vote(choice):
        name = open_with_two_ballots(meeting, neighbours, tmp_path)
        page.get_by_label(choice, exact=True).check()
        page.locator(".ballot").get_by_role("button").click()
        page.get_by_text("The secret ballot is cast.").wait_for()
        council.close(name)
        eventually(lambda: chair(secret.advance_secret_vote, name).done, "the vote is opened")

    monkeypatch.setattr(decrypt, "open_layer", replacing)
    chair(secret.prepare)
    meeting.admit(member, partner, *neighbours)
    window.open(link + member.code)
    vote("Yes")
    page.get_by_text(COUNTED).wait_for()
    page.route(RECORD, lambda _: None)  # the download hangs
    page.route(RECORD, enlarge)
    vote("No")
    with page.expect_request(is_download):
        page.get_by_role("button", name="Check my vote").click()
    with page.expect_event("requestfailed", is_download):
        following = meeting.open()

    page.reload()
    council.close(following)
    checks.get_by_text("a download of 6 MB").wait_for()
    expect(page.locator(".vote-check")).to_have_count(1)  # the first vote has passed
    following = meeting.open()
    expect(page.locator(".ballot").get_by_role("button")).to_be_in_viewport()
    assert not barriers(page, "check/meeting-question", "phone")
    council.close(following)
    page.unroute_all()
    checks.get_by_role("button").click()
    alarms.get_by_role("button", name="Save the evidence").wait_for()

    page.click(".who summary")
    page.get_by_role("button", name="Add another person").click()
    page.get_by_text("The other person can now").wait_for()
    window.open(link + partner.code)
    page.locator("#meeting").wait_for()
    page.get_by_role("button", name="Switch to").click()
    alarms.get_by_text("Several people use this browser").wait_for()
    expect(alarms.get_by_role("button")).to_have_text(re.compile("record"))
    assert not barriers(page, "check/meeting-shared", "phone")
    page.locator(".who").get_by_role("button").click()
    page.locator("#entrance").wait_for()
    window.open(link + member.code)
    alarms.get_by_role("button", name="Save the evidence").wait_for()
