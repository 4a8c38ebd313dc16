"""Elections with their own codes, for members only: for members, auditors and strangers."""

import os
import re
import secrets
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import urlencode, urlsplit

import pytest
from playwright.sync_api import expect
from starlette.routing import Mount

from quorate_client import Profile, SealedStage
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.links import personal_link
from quorate_office.roll.members import add_member
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.definition import format_fingerprint
from quorate_record.voters.ballot_file import BallotFile
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.browsers.web_app import web_app
from support.fakes.fake_voter_cluster import StandIn
from support.nodes.cluster import eventually
from support.pages import scriptless_voter
from support.pages.accessibility import barriers
from support.pages.chromium import FULL_BROWSER
from support.pages.council import Council
from support.pages.https import connect
from support.pages.window import Window
from support.processes import programs
from support.samples.documents import pdf
from support.samples.photos import portrait
from support.sealed.on_nodes import set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

FILE = """\
name = "{name}"
groups = ["members"]
{kind}
codes = "election"
audience = "members"
officers_see_voters = true
close_by_hand = true
ends = {ends}

[[questions]]
text = "Who shall replace Xaver?"
choices = ["Annika", "Benedikt"]
details.Annika.photo = "{name}.jpg"
"""
KINDS = {
    "expulsion": 'sealed = false\ntitle = "After the theft"',
    "dismissal": 'key_holder = "officer"',
}
PLAIN, SECRET = KINDS
MEETING, MOTION = "tribunal", "tribunal-1"
AGENDA = f"""\
name = "{MEETING}"
title = "Hearing on the theft"
groups = ["members"]
codes = "election"
audience = "members"

[[questions]]
text = "Expel Xaver?"
method = "motion"
"""
HIDDEN = re.compile(f"{PLAIN}|{SECRET}|{MEETING}|theft|Xaver|Annika|Benedikt|misspelt")
JARGON = re.compile(
    r"\b(trustee|registrar|provisional|complain|roll|seal|record|hash|fingerprint|json)",
    re.IGNORECASE,
)
MEMBERS = ("ada", "bob", "cyn", "dan", "eve", "fay", "gil")
OTHER_CODE = "The code that you used does not work here"


class Club:
    """A council with two open elections and a meeting, and its officer's folder."""

    def __init__(self, council, folder):
        self.council, self.site, self.folder = council, council.site_urls[0], folder
        self.office = council.office
        for name in MEMBERS:
            self.office(lambda c, name=name: add_member(c, codes_in(folder), name, group="members"))
        ends = (datetime.now(UTC) + timedelta(days=1)).isoformat(timespec="seconds")
        for (name, kind), colour in zip(KINDS.items(), ("teal", "olive"), strict=True):
            (folder / f"{name}.jpg").write_bytes(portrait(colour))
            (folder / f"{name}.toml").write_text(FILE.format(name=name, kind=kind, ends=ends))
        self.command("draft", f"{PLAIN}.toml")
        self.command("announce", PLAIN, "--yes")
        self.command("announce", f"{SECRET}.toml", "--yes")
        (folder / "agenda.toml").write_text(AGENDA)
        self.command("create", "agenda.toml", of="meeting")
        self.command("begin", MEETING, of="meeting")
        number = self.letter(MEETING, "ada").number
        assert self.office(lambda client: client.set_attendance(MEETING, number))
        assert self.office(lambda client: client.open_vote(MEETING, MOTION))
        self.office(lambda client: set_peers(client, SECRET, SealedStage.OPEN))
        self.e = self.office(lambda client: client.get_election(SECRET).sealed)

    def command(self, *words, of="election"):
        env = os.environ | {
            "QUORATE_CLUSTER": str(self.council.cluster.folder),
            "XDG_STATE_HOME": str(self.folder / "state"),
        }
        done = programs.run("quorate", of, *words, cwd=self.folder, env=env)
        assert done.returncode == 0, done.stdout + done.stderr

    def electorate(self, name, task):
        return self.office(lambda client: task(Electorate.of(client, codes_in(self.folder), name)))

    def letter(self, name, member):
        return self.electorate(name, lambda electorate: electorate.letters([member]))[0]

    def link(self, name, member):
        fingerprint = format_fingerprint(self.e) if name == SECRET else ""
        letter = self.letter(name, member)
        return personal_link(self.site, letter, election=name, fingerprint=fingerprint)

    def token(self, name):
        return to_base64(self.office(lambda client: client.get_read_token(name)))

    def photo(self, name):
        details = self.office(lambda client: client.get_election_details(name))
        return details.definition.questions[0].details[0].photo


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    folder = tmp_path_factory.mktemp("club")
    with Council(folder, 1) as council:
        yield Club(council, folder)


@pytest.fixture
def window(chromium, club):
    window = Window(chromium, club.site)
    yield window
    window.context.close()
    assert not window.complaints


def sees(page, text):
    expect(page.locator("main")).to_contain_text(text, use_inner_text=True)


def sees_plain_words(page, text, picture):
    sees(page, text)
    assert not JARGON.findall(page.inner_text("body"))
    assert not barriers(page, f"members only/{picture}", "phone")


def press(page, *buttons):
    for button in buttons:
        page.get_by_role("button", name=button, exact=True).click()


def vote(page, choice="Annika"):
    page.get_by_role("radio", name=choice).check()
    press(page, "Check my ballot", "Cast my ballot")


def type_code(page, code):
    page.locator("[name=code]").fill(code)
    page.locator("form:has([name=code]) [type=submit]").click()


@pytest.mark.extended
@pytest.mark.parametrize("name", KINDS)
def test_ballot_leads_a_member_to_the_documents(club, window, name):
    content = pdf(name)
    assert club.office(lambda client: client.attach_document(name, "Report.pdf", content))
    page = window.context.new_page()
    page.goto(club.link(name, "gil"))
    with window.context.expect_page() as opened:
        page.get_by_role("link", name="Documents").click()
    with opened.value.expect_download() as download:
        opened.value.get_by_role("link", name="Report.pdf").click()
    assert Path(download.value.path()).read_bytes() == content


def routes():
    """Yield the method and the path of every route of the voting site."""
    app = make_app(Settings(cluster=Path("cluster.toml")), StandIn(("a", "b"), "?").client)
    for route in app.routes:
        prefix, inner = (route.path, route.routes) if isinstance(route, Mount) else ("", [route])
        for each in inner:
            yield from ((method, prefix + each.path) for method in sorted(each.methods - {"HEAD"}))
    yield from (("GET", f"/trustee/relay/{name}") for name in ("files", "record"))


def ask(site, method, path, fields, headers):
    """Return a response's status, headers and body as one text."""
    encoded = urlencode(fields)
    sent = {"Host": urlsplit(site).netloc, "Origin": site, **headers}
    sent["Content-Type"] = "application/x-www-form-urlencoded"
    with closing(connect(site, 30)) as connection:
        connection.request(method, f"{path}?{encoded}", encoded if method == "POST" else None, sent)
        answer = connection.getresponse()
        lines = [f"{name}: {value}" for name, value in answer.getheaders() if name != "date"]
        return "\n".join([str(answer.status), *lines, answer.read().decode(errors="replace")])


def walk(site, name, e, photo, headers):
    """Ask every route about an election. The answers lack what they merely repeat, and times."""
    fields = dict.fromkeys(("name", "election", "meeting", "next", "result", "vote"), name)
    fields |= {"voter": "ada", "ballot": "ab" * 16, "number": "1", "card": "0", "id": "ab" * 16}
    asked, repeated = {"name": fields}, [name, photo]
    if e:
        asked["hash"] = {"e": to_base64(e), "election": to_base64(e), "number": "1"}
        asked["printed"] = {"e": format_fingerprint(e)}
        repeated += [to_base64(e), format_fingerprint(e)]
    varying = "|".join([*repeated, r'\d{13}|(expires=|content-length: ).*|"challenge":"[^"]*"'])
    answers = {}
    for method, route in routes():
        path = route.replace("{digest}", photo).replace("{form:str}", "json")
        if path.startswith("/trustee/") and "relay" not in path:
            continue  # one large file, the same for everybody
        for kind, sent in asked.items():
            is_login = path.endswith(("/login", "/challenge"))  # its `name` is a voter's
            answer = ask(site, method, path, sent | ({"name": ""} if is_login else {}), headers)
            answers[method, route, kind] = re.sub(varying, "_", answer)
    return answers


def assert_hidden(club, site, headers):
    unknown = walk(site, "xyzzy", secrets.token_bytes(32), secrets.token_hex(32), headers)
    for name in (*KINDS, MEETING, MOTION):
        e, photo = club.e if name == SECRET else b"", club.photo(name if name in KINDS else PLAIN)
        hidden = walk(site, name, e, photo, headers)
        assert len(hidden) > 35
        for route, answer in hidden.items():
            assert answer == unknown[route], route
            assert not HIDDEN.findall(answer), route


def assert_members_only(club):
    """Read everything with the token, which fills the caches, and then as several strangers."""
    for name in KINDS:
        bearer = {"Authorization": f"Bearer {club.token(name)}"}
        answers = walk(club.site, name, club.e, club.photo(name), bearer)
        routes_read = ["/attachments/{digest}", "/time-left", "/result", "/small-print"]
        for route in routes_read:
            assert answers["GET", route, "name"].startswith("200"), route
        record = answers["GET", "/sealed/record", "hash"]
        assert record.startswith("200" if name == SECRET else "404")
        for answer in (record, *(answers["GET", route, "name"] for route in routes_read)):
            assert re.search(
                "^cache-control: (no-store|private)", answer, re.MULTILINE | re.IGNORECASE
            )
    member = scriptless_voter.Visitor(club.site, "", club.letter(MEETING, "ada").code)
    assert "Hearing on the theft" in member.log_in().text
    assert "Expel Xaver?" in member.get(f"/meeting?name={MEETING}").text
    assert member.get(f"/result?name={MOTION}").status == 200
    assert member.get(f"/result?name={PLAIN}").status == 404
    outsider = club.council.someone()
    assert not HIDDEN.findall(outsider.log_in().text)
    assert_hidden(club, club.site, {})
    wrong = {"Authorization": f"Bearer {to_base64(bytes(32))}", "If-None-Match": "*"}
    assert_hidden(club, club.site, wrong | {"Cookie": f"quorate={outsider.cookies['quorate']}"})


@pytest.mark.extended
def test_one_browser_votes_in_two_elections_by_their_links(club, window):
    first, second = window.page, window.context.new_page()
    first.clock.install()
    first.goto(club.link(PLAIN, "ada"))
    first.click(".caveats > summary")
    sees(first, "The election officers can see who has voted")
    first.get_by_role("radio", name="Benedikt").check()
    first.wait_for_function("() => document.querySelector('img.photo').naturalWidth > 0")
    second.goto(club.link(SECRET, "ada"))
    second.click(".caveats > summary")
    sees(second, "The election officers can see who has voted")
    second.wait_for_function("() => document.querySelector('img.photo')?.naturalWidth > 0")

    for name, page in ((PLAIN, first), (SECRET, second)):
        assert club.office(lambda c, name=name: c.post_notice(name, "<b>Annika</b> is misspelt"))
        page.bring_to_front()
        for _ in range(20):
            page.clock.fast_forward(31_000)
            if page.locator(".announcement").is_visible():
                break
            page.wait_for_timeout(250)
        sees_plain_words(page, "<b>Annika</b> is misspelt", f"notice {name}")

    vote(second)
    second.get_by_text("Receipt", exact=True).click()
    sees_plain_words(second, "Your ballot is safely stored", "cast")
    second.get_by_text("What this browser keeps").click()
    with second.expect_download() as saved:
        press(second, "Save my ballot file")
    file = BallotFile.read(Path(saved.value.path()).read_bytes())
    assert to_base64(file.read_token) == club.token(SECRET)
    assert file.number == club.letter(SECRET, "ada").number

    second.get_by_text("Help", exact=True).click()
    second.get_by_role("link", name="My elections").click()  # replaces the first tab's login
    sees(second, "Your code is for one election")
    assert "theft" not in second.content()
    press(first, "Check my ballot")
    sees(first, "your ballot is kept")
    type_code(first, club.letter(PLAIN, "ada").code)
    sees(first, "Not cast yet")
    sees(first, "Benedikt")
    press(first, "Cast my ballot")
    sees(first, "Your ballot is counted")


def test_no_other_code_reaches_a_ballot(club, window):
    page, lasting = window.page, club.office(lambda _: codes_in(club.folder)["bob"].code)
    for name, other in ((PLAIN, SECRET), (SECRET, PLAIN)):
        address = f"/booth/?name={name}" if name == SECRET else f"/?next={name}"
        for code in (lasting, club.letter(other, "bob").code):
            type_code(window.open(address), code)
            sees(page, OTHER_CODE)
            sees(page, "Ask the election officers to send it again. Ask Ann: 0123 456 789")
            window.context.clear_cookies()
        assert not barriers(page, f"members only/other code {name}", "phone")

        replaced = club.letter(name, "bob").code
        club.electorate(name, lambda electorate: electorate.replace_code("bob"))
        type_code(window.open(address), replaced)
        sees(page, "It may have been replaced")
        type_code(page, club.letter(name, "bob").code)
        vote(page)
        expect(page.locator(".success")).to_contain_text(re.compile("is (cast|counted)"))
        window.context.clear_cookies()

    page.goto(
        personal_link(
            club.site, club.letter(PLAIN, "bob"), fingerprint=format_fingerprint(bytes(32))
        )
    )
    sees(page, OTHER_CODE)
    type_code(page, club.letter(SECRET, "bob").code)
    sees(page, "You have voted")

    without_scripts = scriptless_voter.Visitor(club.site, "", lasting)
    assert "With its own code" in without_scripts.log_in().text
    assert OTHER_CODE in without_scripts.log_in(PLAIN).text
    without_scripts.code = club.letter(PLAIN, "cyn").code
    assert without_scripts.cast(PLAIN, {"q0": "0"}).title == "Your ballot is counted"


@pytest.mark.extended
def test_a_secret_ballot_takes_five_requests_and_one_for_each_photo(club, launch):
    log = club.council.log(site := club.council.site_urls[2])
    before = len(log.read_text())
    window = Window(launch(FULL_BROWSER), site, locale="de")  # only this one asks for icons
    page = window.open(club.link(SECRET, "gil").removeprefix(club.site))
    page.locator("img.photo[src^=blob]").wait_for()
    page.get_by_role("radio", name="Annika").check()
    press(page, "Stimmzettel prüfen", "Stimmzettel abgeben")
    expect(page.locator("#status + p")).not_to_be_empty()
    eventually(lambda: "POST cast" in log.read_text()[before:], "the last request is logged")
    served = re.findall(r"(?:GET|POST) (\w+): ", log.read_text()[before:])
    assert sorted(served) == ["attachment", "booth", "cast", "challenge", "log_in", "site"]
    sent = [each for each in window.sent if each.url.startswith("http")]
    assert len(sent) == len(served)
    assert not any("cookie" in each.all_headers() for each in sent)
    window.context.close()
    assert not window.complaints


def test_the_booth_refuses_a_token_that_is_not_everybodys(club, window):
    token, personal = club.token(SECRET), to_base64(bytes(32))

    def lie(route):
        answer = route.fetch(
            headers=route.request.all_headers() | {"authorization": f"Bearer {token}"}
        )
        route.fulfill(response=answer, body=answer.text().replace(token, personal))

    window.page.route(re.compile("/sealed/(login|election)"), lie)
    window.page.goto(club.link(SECRET, "cyn"))
    sees(window.page, "another access key than the other members have")
    assert not [each for each in window.sent if re.search("/sealed/(now|record)", each.url)]


def test_the_booth_takes_its_token_to_another_web_server(club, window):
    page = window.page
    page.goto(club.link(SECRET, "cyn"))
    sees(page, "Who shall replace Xaver?")
    page.route(f"{club.site}/sealed/**", lambda route: route.fulfill(status=429))
    vote(page)
    page.get_by_text("Receipt", exact=True).click()
    sees(page, "Voting goes on until")


def test_strangers_learn_nothing_while_voting_goes_on(club):
    assert_members_only(club)


def test_a_web_server_with_an_officers_key_does_not_use_it(club):
    profile = Profile.load(club.council.cluster.folder)
    assert "registrar" in profile.officers
    with web_app(profile, portal_url="https://portal.example.org") as site:
        assert_hidden(club, site, {})
        login = scriptless_voter.Visitor(site, "", "").get("/")
        assert login.page.links["Send my link again"] == "https://portal.example.org/?language=en"


@pytest.mark.extended
def test_members_and_invited_auditors_read_the_result_and_strangers_do_not(club, window, chromium):
    page, link = window.page, club.link(SECRET, "dan")
    for address in (club.link(SECRET, "eve"), club.link(SECRET, "fay"), link):
        page.goto(address)
        vote(page)
        sees(page, "Your ballot is cast")
    for name in KINDS:
        club.command("close", name, "--yes")
    club.command("open", SECRET, "--yes")
    club.council.results(PLAIN)

    window.open("/about")
    page.goto(link)
    sees_plain_words(page, "Your vote was counted", "counted")
    sees(page, "Your code is for one election")
    fetched = [each for each in window.sent if "/sealed/record" in each.url]
    assert fetched
    for request in fetched:
        assert request.all_headers()["authorization"] == f"Bearer {club.token(SECRET)}"
        assert "cookie" not in request.all_headers()
    page.get_by_role("link", name="See the result").click()
    sees_plain_words(page, "Download and check", "result")

    page.goto(club.link(PLAIN, "dan"))
    sees(page, "Your code was only for “After the theft”")
    page.get_by_role("link", name="See the result").click()
    sees(page, "Who shall replace Xaver?")
    press(page, "Log out")
    sees(page, "who are you?")
    window.open(f"/result?name={PLAIN}")
    sees_plain_words(page, "There is no such election", "stranger")
    page.get_by_role("link", name="Log in").click()
    type_code(page, club.letter(PLAIN, "dan").code)
    sees(page, "Who shall replace Xaver?")

    auditor = Window(chromium, club.site)
    page = auditor.open(f"/certificate?name={SECRET}#t={club.token(SECRET)}")
    page.get_by_role("link", name="Back to the result").click()
    page.get_by_text("Download and check").click()
    with page.expect_download() as saved:
        page.get_by_role("link", name="Download the record").click()
    assert to_base64(club.e).encode() in Path(saved.value.path()).read_bytes()
    page.get_by_role("link", name="Verify this election").click()
    sees(page, "The result is verified")
    assert not re.findall("trustee|registrar|provisional", page.inner_text("main"), re.IGNORECASE)
    assert not [each for each in auditor.sent if club.token(SECRET) in each.url.partition("#")[0]]
    auditor.context.close()

    assert_members_only(club)
    for name in KINDS:
        assert club.office(lambda client, name=name: client.disclose(name))
        assert "Annika" in ask(club.site, "GET", "/result", {"name": name}, {})
    assert ask(club.site, "GET", "/sealed/record", {"e": to_base64(club.e)}, {}).startswith("200")
