"""A condominium's door at a hosted desk, on a real node: codes, guests, and the door role."""

import re
from dataclasses import replace
from urllib.parse import urlsplit

import pytest

from quorate_client import Client, LocalError, Profile, Unauthenticated
from quorate_client.pool import POOL
from quorate_counting.shares import WeightUnit
from quorate_office.accounts.model import Rights, Role
from quorate_office.letters.mailing import LetterElection
from quorate_office.mail.entries import address_book
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.meetings.members import MeetingMembers
from quorate_office.organisation.settings import change_settings
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import lock_code_list, open_codes
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates import upkeep
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.plan import Plan
from quorate_office.roll.shares.units import ShareSettings
from quorate_office.store.schema.electorates import NOTE_MISDIRECTED
from quorate_record.meetings import MeetingTerms
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.browsers.passkeys import DeskBrowser, signed_in_client
from support.browsers.qr_codes import seen_in
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import Officer
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

OWNERS = [
    "Hans Müller",
    "Eva Strauß",
    "Ute Bäuerle",
    "Jo Mueller",
    "John Doe",
    "Ann Lee",
    "Ann Lee",
]


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("door")
    with LocalCluster(folder / "cluster", nodes=1):
        yield folder


@pytest.fixture(scope="module")
def client(folder):
    with Client(folder / "cluster") as client:
        yield client


@pytest.fixture(scope="module")
def letters(folder, client):
    letters = open_codes(folder / "letters.csv")
    entries = [
        Entry(0, name, "owners", 12550, email=f"box{at}@secret.example")
        for at, name in enumerate(OWNERS)
    ]
    entries[-1] = entries[-1].with_login_id("box6@secret.example")
    RollUpdater(client, letters).apply(Plan(new=entries))
    ShareSettings(WeightUnit("0.01")).save(letters)
    change_settings(folder, lambda it: replace(it, site="https://vote.example.org"))
    return letters


@pytest.fixture(scope="module")
def ada(folder, letters):
    """An administrator."""
    profile, settings = Profile.load(folder / "cluster"), Settings(cluster=folder / "cluster")
    desk = DeskSite(
        settings=settings,
        client=ClusterClient(profile),
        renderer=Renderer(settings),
        folder=letters.path.parent,
        connect=lambda: POOL.client(profile),
        hosted=True,
    )
    with signed_in_client(make_hosted_desk(desk, "https://desk.example.org"), "Ada") as browser:
        yield Officer(browser)
        browser.portal.call(desk.client.close)


def stranger(ada):
    browser = DeskBrowser(ada.browser.app)
    browser.portal = ada.browser.portal  # the desk's client belongs to one event loop
    return browser


def at_door(ada, name, **rights):
    browser = stranger(ada)
    with browser.app.state.access.store.changing() as accounts:
        _, token = accounts.invite(name, None, Rights(Role.DOOR, **rights))
    browser.enrol(token).raise_for_status()
    return Officer(browser)


def begin(client, letters, name, codes="election"):
    terms = MeetingTerms(name.encode().ljust(16), name, ("owners",), max_proxies=2, codes=codes)
    with creating(client, letters, terms):
        assert client.put_meeting(name, terms)
    assert follow_members(client, letters, client.get_meeting(name)) is None
    assert client.begin_meeting(name)
    return terms


def shown_code(officer, meeting, name):
    """Press "Show code", and return the code in the picture."""
    officer.open(f"/meeting/door?name={meeting}")
    _, form, own = next(it for it in officer.page.buttons if it[0] == f"Show code: {name}")
    page = officer.browser.post(form.action, data=form.filled({}) | own, follow_redirects=False)
    assert (page.status_code, page.headers["cache-control"]) == (200, "no-store")
    link = seen_in(re.search('role="img".*', page.text)[0])
    return re.search(r"code=(\w+)", link)[1]


@pytest.mark.parametrize(
    ("typed", "found"),
    [
        ("mueller", ["Hans Müller", "Jo Mueller"]),
        ("MÜLLER", ["Hans Müller", "Jo Mueller"]),
        ("muller, hans", ["Hans Müller"]),
        ("strauss", ["Eva Strauß"]),
        ("baeuerle", ["Ute Bäuerle"]),
        ("joe", []),
    ],
)
def test_umlauts_are_found_in_either_spelling(client, letters, typed, found):
    for addresses in (True, False):
        directory = Directory(client, letters, shows_addresses=addresses)
        assert [each.display_name for each in directory.search(typed).members] == found


def test_the_door_role_meets_no_address_and_no_dead_link(ada, client, letters):
    begin(client, letters, "plain")
    ben = at_door(ada, "Ben")
    assert "box0@secret.example" in ada.open("/meeting/door?name=plain")
    ben.open("/meeting/proxies?name=plain")
    for typed in ("box0@secret.example", "box6@secret.example", "secret"):
        assert "No member of" in ben.press("Save", {"member": typed, "holder": "Hans"})
        assert ben.browser.get(f"/meeting/members?name=plain&q={typed}").json() == {"names": []}
    said = [ben.press("Save", {"member": "Ann Lee", "holder": "Hans"})]
    namesake = ben.browser.get("/meeting/members?name=plain&q=lee").json()["names"][0]
    said += [namesake, ben.press("Save", {"member": namesake, "holder": "Hans"})]
    ben.open("/meeting/door?name=plain")
    said.append(ben.press("Check in: Hans"))
    assert "They also vote for: Ann Lee" in said[-1]
    assert "Share 125.50" in said[-1]
    paths, seen = ["/"], set()
    while paths:
        seen.add(path := paths.pop())
        page = ben.browser.get(path)
        assert page.status_code == 200, path
        said.append(page.text)
        links = re.findall(r'(?:href|data-refresh-from)="(/[^"]*)"', page.text)
        paths += {it.replace("&amp;", "&") for it in links if "language=" not in it} - seen
        for action in set(re.findall(r'<form[^>]* action="([^"]*)"', page.text)) - {"/sign-out"}:
            assert ben.browser.post(action).status_code != 403, action
    assert {"/meeting/proxies?name=plain", "/settings/officers"} <= seen
    assert not [each for each in said if "secret.example" in each]


def test_a_missing_member_is_added_once_and_gets_their_code(ada, client, letters):
    begin(client, letters, "walk")
    cy = at_door(ada, "Cy", shows_codes=True, adds_members=True)
    cy.open("/meeting/door?name=walk")
    cy.follow("Add a missing member")
    assert "is missing or wrong" in cy.press("Add and", {"display_name": "Zed", "weight": "1.234"})
    typo = {"display_name": "Eva Straus", "weight": "80,5"}
    assert re.search("Is this one of them.*Eva Strauß", cy.press("Add and", typo))
    assert "secret.example" not in cy.text
    assert "Eva Straus is on the member list now" in cy.press("Add as another", times=2)
    [new] = [it for it in client.list_voters() if it.name.startswith("Eva Straus")]
    assert (new.weight, client.get_meeting("walk", numbers=True).present) == (8050, {new.number})
    assert "Code of Eva Straus" in cy.press("Show their code")
    code = shown_code(cy, "walk", "Eva Straus")
    assert client.voter_by_code(code=code).name == new.name
    rows = [each for each in client.read_audit_log().actions if each.what == "meeting-code"]
    assert [(each.officer, each.object["member"]) for each in rows[-2:]] == [("Cy", new.number)] * 2
    odd = {"name": "walk", "member": client.get_voter("box6@secret.example").number}
    assert re.search("#code=", cy.browser.post("/meeting/code", data=odd).text)  # and no login id
    cy.open("/meeting/door?name=walk")
    assert client.end_meeting("walk")
    assert "That was not done" in cy.press("Show code")


@pytest.mark.parametrize("codes", ["election", "lasting"])
def test_a_guest_holds_proxies_and_gets_a_code(ada, client, letters, codes):
    terms, guest = begin(client, letters, codes, codes), f"Jörg {codes.title()}"

    def proxy(member, holder, **box):
        ada.open(f"/meeting/proxies?name={codes}")
        return ada.press("Save", {"member": member, "holder": holder, **box})

    def guests():
        return MeetingMembers(Directory(client, letters), terms).guests

    invitation = LetterElection.of_meeting(codes, terms)
    invited = address_book(client, letters, invitation).counts()
    assert "No member of the meeting" in proxy("Hans", guest)
    assert "is a member, so clear" in proxy("Hans", "john doe", guest="yes")
    assert f"{guest} holds the proxy of Hans" in proxy("Hans", guest, guest="yes")
    assert "holds the proxy of Ute" in proxy("Ute", "joerg")
    assert "as many proxies" in proxy("John", guest, guest="yes")
    assert "is missing or wrong" in proxy("Hans", "Somebody Else", guest="yes")
    assert "no vote to give away" in proxy(guest, "John")
    Electorate.of(client, letters, codes).sync()
    [number] = guests()
    old = shown_code(ada, codes, guest)
    ada.open(f"/meeting/codes?name={codes}")
    assert "has a new code" in ada.press("Replace the code", {"misdirected": guest}, times=2)
    with pytest.raises(Unauthenticated):
        client.voter_by_code(code=old)
    code = shown_code(ada, codes, guest)
    assert "They also vote for: Hans Müller, Ute Bäuerle" in ada.press("Search", {"q": code})
    meeting = client.get_meeting(codes, numbers=True)
    assert meeting.present == {number}
    assert (meeting.presence.present.voters, meeting.presence.represented.voters) == (0, 2)
    assert address_book(client, letters, invitation).counts() == invited
    assert "is checked out" in ada.press(f"Check out: {guest}")


def test_commands_take_a_guest_until_the_name_is_erased(client, letters, capsys, monkeypatch):
    monkeypatch.chdir(letters.path.parent)
    terms, cli = begin(client, letters, "typed"), Desk(capsys)
    begin(client, letters, "open", codes="")
    proxy = ["meeting", "proxy", "typed", "Hans", "--to", "Gus Lawyer"]
    assert "no member of the meeting" in cli.type(*proxy, exit_code=6)
    assert "no list of members" in cli.type(*proxy[:2], "open", *proxy[3:], "--guest", exit_code=6)
    assert cli.ask(*proxy, "--guest")["card"] == cli.ask(*proxy, "--guest")["card"]
    assert "checked in: Gus Lawyer" in cli.type("meeting", "check-in", "typed", "gus")
    assert "Gus Lawyer" in cli.type("meeting", "attendance", "typed")
    link = cli.ask("meeting", "link", "typed", "gus")["link"]
    assert client.voter_by_code(code=re.search(r"code=(\w+)", link)[1]).electorate
    assert client.end_meeting("typed")
    cli.type("roll", "erase", "Gus Lawyer", "--yes")
    assert not MeetingMembers(Directory(client, letters), terms).guests


def test_the_projectors_link_shows_one_meeting_until_it_is_revoked(ada, client, letters, caplog):
    caplog.set_level("DEBUG")
    for name in ("shown", "hidden"):
        begin(client, letters, name)
    ada.open("/meeting?name=shown")
    link = urlsplit(re.search(r"https://\S+#[0-9a-f]{48}", ada.press("Make a link"))[0])
    hall = stranger(ada)
    assert hall.get("/projector?name=shown").status_code == 403
    assert hall.post(link.path, data={"token": link.fragment}).status_code == 204
    assert 'id="screen"' in hall.get(f"/projector?{link.query}").text
    for path in ("/projector?name=hidden", "/projector?name=none", "/meeting/projector?name=shown"):
        assert hall.get(path).status_code == 403
    assert link.fragment not in caplog.text
    ada.open("/meeting?name=shown")
    ada.press("Cancel the link")
    assert hall.get(f"/projector?{link.query}").status_code == 403


def test_no_mail_is_written_while_a_misdirected_code_works(client, letters, monkeypatch):
    monkeypatch.setattr(upkeep, "LOCK_WAIT_S", 0)
    terms = begin(client, letters, "astray")
    invitation, name = LetterElection.of_meeting("astray", terms), "John Doe"
    [old] = address_book(client, letters, invitation).letters([name])
    letters.store.query(NOTE_MISDIRECTED, (terms.meeting_id, name, 1))  # as a killed correction
    with lock_code_list(letters.path), pytest.raises(LocalError, match="somebody else"):
        address_book(client, letters, invitation)
    assert address_book(client, letters, invitation).letters([name])[0].code != old.code


def test_bad_input_at_the_door_gets_an_answer(ada, client, letters):
    begin(client, letters, "odd")
    fields = ["q", "added", "member", "holder", "guest", "arrives", "display_name", "none_of"]
    posts = ["find", "check", "code", "add", "proxy", "proxy/revoke"]
    for value in ("", "\0", "'\"<,%", "9" * 30, "\u00b2", "\u0308 \u202e", "ue " * 999):
        form = dict.fromkeys(fields, value) | {"name": "odd", "weight": "1"}
        pages = [ada.browser.get(f"/meeting/{it}", params=form) for it in ("door", "members")]
        pages += [ada.browser.post(f"/meeting/{it}", data=form) for it in posts]
        guest = ada.browser.post("/meeting/proxy", data=form | {"member": "Hans"})
        assert [each.url for each in (*pages, guest) if each.status_code >= 500] == [], value
