"""The scenes. Each does what an officer or a member would, and saves pictures on the way."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from playwright.sync_api import Page, ViewportSize

from quorate_client import Client
from quorate_office.accounts.portal import RUNNING_FILE
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.proposals import find_member, propose
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.directory import Directory
from quorate_operations.recovery.recover import restore
from screenshots.club import (
    BY_MAIL,
    BY_POST,
    DESK,
    PUBLIC_SITE,
    SECRETARY,
    Club,
    address_of,
    desk_in,
    quorate,
    serving,
)
from screenshots.pictures import save, save_screen
from support.clubs.districts import Union
from support.clubs.electorates import codes_of
from support.clubs.paper_club import vote_online
from support.nodes.cluster import LocalCluster, free_ports
from support.pages.hosted_desk import enrol
from support.pages.trustee import BrowserTrustee
from support.pages.window import Window

HEADER = ".page-header"
COLUMN = ViewportSize(width=760, height=300)
CHAIR = {"q0.text": "Who shall chair the club?", "q0.choices": "Ann Archer\nBen Bold\nCyn Cole"}
DINGHY = "Shall we buy a new dinghy?"
STATUTES = "Shall the statutes allow members to vote by post?"


def _card(heading_id: str) -> str:
    return f"section[aria-labelledby={heading_id}]"


def _fill(page: Page, fields: Mapping[str, str]) -> None:
    for name, text in fields.items():
        page.fill(f"[name='{name}']", text)


def _confirm(desk: Window, action: str) -> None:
    desk.page.check(f"form[action='{action}'] [name=sure]")
    desk.press(f"form[action='{action}'] button")


def _name_on(page: Page) -> str:
    """Return the name of the election or meeting whose page this is."""
    return parse_qs(urlsplit(page.url).query)["name"][0]


def _end_voting(desk: Window, name: str) -> None:
    desk.open(f"/election?name={name}").click("summary:has-text('End voting now')")
    _confirm(desk, "/election/close")
    anyway = "button:text-is('End voting anyway')"
    if desk.page.locator(anyway).count():  # the scene has invited nobody
        desk.press(anyway)


def _open_ordinary(desk: Window) -> str:
    """Go from a filled form to an open election with ordinary ballots, and return its name."""
    desk.page.check("[name=sealed][value=no]")
    desk.press("#election .save button")
    _confirm(desk, "/draft/announce")
    desk.press("#opened")
    return _name_on(desk.page)


def _code_of(club: Club, name: str, member: str) -> str:
    return str(club.call(lambda client: codes_of(client, Path(), name))[member])


def _upload(desk: Window, members: Sequence[tuple[int, str, str]]) -> None:
    rows = (
        f"{number},{name.replace(' ', ',')},{address},{'no' if name == 'Marco Silva' else 'yes'}\n"
        for number, name, address in members
    )
    file = Path("Members.csv")
    file.write_text("Member number,First name,Last name,E-mail,Fee paid\n" + "".join(rows))
    desk.open("/roll/import").set_input_files("#file", file)
    desk.press("form[action='/roll/upload'] button")


def first_steps(club: Club) -> None:
    """An empty desk, its settings, this year's member list and next year's."""
    desk, page = club.desk, club.desk.page
    page.set_viewport_size({"width": 1000, "height": 400})
    save(page, "desk-home")
    page.set_viewport_size(DESK)
    desk.open("/settings/mail").check("[name=provider][value=other]")
    _fill(page, {"sender": SECRETARY, "server": "smtp.example.org:587", "user": SECRETARY})
    save(page, "desk-mail-settings", ".card:has(#account)")

    club.set_up()
    listed = [(101 + at, name, address_of(name)) for at, name in enumerate(BY_MAIL + BY_POST)]
    _upload(desk, listed)
    desk.open("/roll/columns")
    page.uncheck("#filters label:has-text('no') input")
    save(page, "desk-import", HEADER, "#columns")
    desk.press("#columns button")
    desk.press("form[action='/roll/begin'] button")
    page.wait_for_selector("main a[href='/roll']")
    save(desk.open("/roll"), "desk-members", HEADER, down_to="tbody tr:nth-child(6) > *")

    moved, joined = (101, "Ada Lang", "ada.lang@example.org"), "Tara Singh"
    _upload(desk, [moved, *listed[1:8], *listed[9:], (119, joined, address_of(joined))])
    page.check("[name=absent][value=remove]")
    save(page, "desk-list-changes", HEADER, ".card:has(.fold)")

    desk.open("/settings/sharing")
    desk.press("form[action='/settings/sharing'] button")
    save(page, "desk-sharing", ".measure")


def secret_ballot(club: Club) -> None:
    """The desk's usual election, from its form to the deletion of its ballots."""
    club.import_members()
    desk, name = club.desk, "Chair 2027"
    page = desk.open("/draft/new?template=person")
    _fill(page, {"title": name, **CHAIR})
    page.wait_for_selector("#ballot-preview >> text=Cyn Cole")
    save(page, "desk-form", HEADER, down_to=".card.question")
    desk.press("#election .save button")
    words = page.inner_text("#suggested")
    save(page, "desk-secret-key", _card("announce"))
    with page.expect_download():
        page.click("form[action='/secret/backup'] button")
    desk.press("#written-down")
    page.fill("#passphrase", words)
    desk.press("form[action='/secret/announce'] button")
    save(page, "desk-invitations", HEADER, ".columns")
    desk.press("button[value=send]")

    club.vote(name, BY_MAIL[:11], "01002010210")
    desk.open(f"/election?name={name}")
    save(page, "desk-election", HEADER, ".columns", down_to=".cures")
    save(page, "desk-mishaps", ".cures")
    page.fill("#q", "Nora")
    desk.press("button:has-text('Find the member')")
    save(page, "desk-member-cure", ".page-header > div > *", ".measure")

    _end_voting(desk, name)
    page.fill("#passphrase", words)
    save(page, "desk-secret-count", ".card.next")
    desk.press("form[action='/secret/open'] button")
    page.wait_for_selector(".result")
    save(page, "desk-result", HEADER, ".card.result", _card("exports"))
    page.click("summary:has-text('Confirm the result')")
    _confirm(desk, "/election/confirm")

    auditor = club.visit(page.locator("#auditors-link").input_value(), COLUMN)
    auditor.get_by_role("link", name="Verify this election").click()
    auditor.wait_for_selector(".looks")
    save(auditor, "verify", "main", down_to=".looks")

    page.reload()
    page.click("summary:has-text('Delete the ballots')")
    save(page, "desk-delete", _card("manage"))
    save(desk.open("/draft/templates"), "desk-copy", HEADER, "main > :last-child")


def districts(club: Club) -> None:
    """Three districts each elect a delegate, and all elect the chair."""
    club.set_up()
    names = ("North", "Harbour", "Lake")
    members = {name: BY_MAIL[index::3] for index, name in enumerate(names)}
    club.call(lambda client: Union(client, Path()).enroll(members))
    desk, title = club.desk, "Congress 2027"
    page = desk.open("/draft/new?template=person&options=all")
    _fill(page, {"title": title, **CHAIR})
    for index, district in enumerate(names, 1):
        page.check(f"#groups [value={district}]")
        page.click("button[value=add]")
        question = {"text": f"Who shall speak for {district}?", "choices": "Dee Dunn\nEd Ellis"}
        _fill(page, {f"q{index}.{field}": text for field, text in question.items()})
        page.locator(".only-for summary").nth(index).click()
        page.check(f"[name='q{index}.groups'][value={district}]")
    page.check("[name=sealed][value=no]")
    desk.press("#election .save button")
    _confirm(desk, "/districts/announce")
    page.wait_for_selector("button[value=send]")
    desk.press("button[value=send]")

    name = "congress-2027"
    voters = [*members["North"][:4], *members["Harbour"][:2], *members["Lake"][:3]]
    club.call(lambda client: Union(client, Path()).vote_everywhere(name, voters))
    save(desk.open(f"/election?name={name}"), "desk-districts", HEADER, down_to=".districts")


def ordinary_ballot(club: Club) -> None:
    """A member's ballot and the result on a phone, and a motion's rules."""
    club.import_members()
    desk = club.desk
    page = desk.open("/draft/new?template=motion")
    _fill(page, {"title": "Statutes", "q0.text": STATUTES, "q0.majority": "2/3"})
    save(page, "desk-motion", ".card.question")

    _fill(desk.open("/draft/new?template=person"), {"title": "Board", **CHAIR})
    name = _open_ordinary(desk)
    code = _code_of(club, name, BY_MAIL[0])
    phone = club.visit(f"{club.site}/?link=1&next={name}#code={code}")
    phone.check("[name=q0][value='0']")
    save_screen(phone, "ballot")
    club.vote(name, BY_MAIL, "01002010210010")
    _end_voting(desk, name)
    page.wait_for_selector(".result")
    phone.goto(f"{club.site}/result?name={name}")
    save_screen(phone, "result")


def paper(club: Club) -> None:
    """Members are marked for paper, and a teller types their ballots."""
    club.import_members()
    desk = club.desk
    page = desk.open("/draft/new?template=person")
    _fill(page, {"title": "Board", **CHAIR})
    page.check("[name=paper]")
    name = _open_ordinary(desk)
    club.vote(name, BY_MAIL[:5], "01002")
    for member in BY_POST:
        desk.open(f"/paper?name={name}").fill("#q", member)
        desk.press("#find [type=submit]")
        desk.press(".people button")
    save(page, "desk-paper-marks", HEADER, ".card:has(#find)")
    _end_voting(desk, name)
    desk.open(f"/paper/count?name={name}")
    for count, answer in enumerate("12", 1):
        page.keyboard.type(f"{answer}\n")
        page.wait_for_selector(f".entries li:nth-child({count})")
    save(page, "desk-paper-count", HEADER, ".columns")


def write_ins(club: Club) -> None:
    """Members write one name in three spellings, and an officer reviews them."""
    club.import_members()
    desk = club.desk
    page = desk.open("/draft/new?template=person")
    _fill(page, {"title": "Board", **CHAIR})
    desk.press("button[formaction$='options=all']")
    page.check("[name='q0.write_ins']")
    name = _open_ordinary(desk)
    club.vote(name, BY_MAIL[:4], "0102")
    written = ("Zoe Park", "Zoe Park", "Zoe Park", "zoe park", "Z. Park", "Ann Archr", "Santa")
    for member, spelling in zip(BY_MAIL[4:], written, strict=False):
        club.call(partial(vote_online, name=name, login=member, vote=[[spelling]]))
    _end_voting(desk, name)
    desk.press("a[href^='/election/write-ins']")
    for row, decision in enumerate(("new", "same-0", "same-0", "choice-0", "invalid")):
        page.select_option(f"[name='w0.{row}']", decision)
    save(page, "desk-write-ins", HEADER, _card("question-1"))


def decision(club: Club) -> None:
    """A board is named, and asked for a decision."""
    club.import_members()
    desk = club.desk
    page = desk.open("/roll/sets")
    _fill(page, {"name": "Board"})
    desk.press("form[action='/roll/set/create'] button")
    for director in BY_MAIL[:7]:
        page.check(f"[name=member][value='{director}']")
    desk.press("form[action='/roll/set/add'] .buttons button")
    desk.open("/decision/new")
    _fill(page, {"wording": "We buy a second-hand dinghy for at most 2,000 euros."})
    save(page, "desk-decision", HEADER, ".measure")


def trustees(club: Club) -> None:
    """Three trustees are invited, and the first makes a key."""
    club.import_members()
    desk, people = club.desk, BY_MAIL[1:4]
    page = desk.open("/draft/new?template=person")
    page.check("[name=sealed][value=yes]")
    _fill(page, {"title": "Chair 2027", **CHAIR, "trustees": "\n".join(people), "min_class": "5"})
    desk.press("#election .save button")
    _fill(page, {f"email{at}": address_of(each) for at, each in enumerate(people)})
    desk.press("form[action='/trustees/invite'] button")
    link = page.locator("form[action='/trustees/new-link'] .code").first.text_content() or ""
    trustee = BrowserTrustee(club.browser, link.replace(PUBLIC_SITE, club.site))
    trustee.visit("Make your key")
    trustee.page.set_viewport_size(COLUMN)
    save(trustee.page, "trustee")
    trustee.make_key()
    page.wait_for_selector("#trustee-states >> text=Done")
    save(page, "desk-trustees", ".card.next", _card("trustees"))


def meeting(club: Club) -> None:
    """A meeting is planned and begins. It has a vote on phones, and a show of hands."""
    club.import_members()
    desk, present = club.desk, (*BY_MAIL[:2], *BY_MAIL[3:12])
    page = desk.open("/meeting/settings")
    page.check("[name='proxies'][value='yes']")
    _fill(page, {"title": "Annual meeting", "quorum": "1/2", "max_proxies": "2"})
    page.select_option("[name=quorum_is]", "more_than")
    desk.press("#save")
    name = _name_on(page)
    for motion in (DINGHY, "Shall the accounts for 2026 be approved?"):
        desk.open(f"/meeting/vote?name={name}&kind=motion").fill("[name='q0.text']", motion)
        page.uncheck("#secret")
        desk.press("#save")
    save(page, "desk-meeting", _card("preparation"))
    desk.press("form[action='/meeting/begin'] button")
    for member in present:
        desk.open(f"/meeting/door?name={name}")
        desk.press(f"[name=arrives]:has-text('{member}')")
    desk.open(f"/meeting/door?name={name}")
    save(page, "desk-door", HEADER, down_to=".people li:nth-child(4) > div")

    desk.open(f"/meeting?name={name}")
    desk.press("#upcoming form[action='/meeting/open'] button")

    def cast(client: Client) -> str:
        vote, codes = client.get_meeting(name).votes[0].name, codes_of(client, Path(), name)
        for member, choice in zip(present[1:], "0010002", strict=False):
            client.cast_vote(vote, [[int(choice)]], by=client.voter_by_code(code=codes[member]))
        return str(codes[present[0]])

    phone = club.visit(f"{club.site}/?link=1&meeting={name}#code={club.call(cast)}")
    phone.get_by_label("Yes", exact=True).check()
    save(phone, "meeting-vote", "body", down_to="button:text-is('Cast my ballot')")
    page.reload()
    save(page, "desk-chair", HEADER, "#current")
    phone.get_by_role("button", name="Cast my ballot").click()
    phone.get_by_text("The ballot is counted").wait_for()
    club.call(lambda client: client.close_election(client.get_meeting(name).votes[0].name))
    page.wait_for_selector(".verdict")
    desk.press("#upcoming a[href^='/meeting/hands']")
    _fill(page, {"heads0": "8", "heads1": "1", "heads2": "2"})
    desk.press(".hands button")
    save(page, "desk-hands", ".hands", _card("outcome"))


def hosted(club: Club) -> None:
    """A hosted desk's officers, and the members' sign-in."""
    club.import_members()
    port = free_ports(2)
    url = f"http://localhost:{port}"
    options = ("--public-url", url, "--listen", f"127.0.0.1:{port}", "--site", PUBLIC_SITE)
    portal = ("--portal-url=https://members.example.org", f"--portal-listen=127.0.0.1:{port + 1}")
    program = "from quorate_cli.main import main; main()"
    with serving(url, "-c", program, "desk", *options, *portal):
        link = quorate("desk", "invite", "Grace Holt").strip()
        page = club.visit("about:blank", DESK)
        enrol(page, link)
        page.goto(f"{url}/settings/officers")
        save(page, "hosted-officers", _card("officers"), _card("invite"), _card("changes"))
        page.goto(f"{url}/settings/sign-in")
        page.check("[name=provider][value=google]")
        save(page, "desk-sign-in", ".card:has(#sign-in-settings)")


def nominations(club: Club) -> None:
    """The list of a call: one nominee has accepted, one is asked, and one name is misspelt."""
    club.import_members()
    Path(RUNNING_FILE).touch()  # as `quorate start` does for its portal
    desk = club.desk
    page = desk.open("/draft/new?template=person&options=all")
    _fill(page, {"title": "Board", "q0.text": CHAIR["q0.text"]})
    page.check("[name='q0.nominated']")
    desk.press("#election .save button")
    desk.press("a:has-text('Nominations')")
    desk.press("form[action='/nominations/call'] button")

    def nominate(client: Client) -> None:
        directory = Directory(client, codes_in(Path()))
        live = LiveCall.read(directory, Source(SourceKind.FILE, "Board.toml"))
        named = {
            "Ada Lang": None,
            "Carla Diaz": "Bruno Keller",
            "Ivan Novak": "Bruno Keller",
            "Nora Quinn": "Elena Rosi",
        }
        for member, written in named.items():
            propose(live, find_member(directory, member), 0, written)

    club.call(nominate)
    page.reload()
    save(page, "desk-nominations", _card("office-0"), _card("ballot"))


def restored(club: Club) -> None:
    """The desk's first page, after the servers were restored during an election."""
    club.import_members()
    _fill(club.desk.open("/draft/new?template=person"), {"title": "Board", **CHAIR})
    club.vote(_open_ordinary(club.desk), BY_MAIL[:5], "01002")
    backup = club.call(lambda client: client.backup(Path("backup")).path)
    folder = Path("restored").absolute()
    folder.mkdir()
    with (
        LocalCluster(folder / "cluster", nodes=1, make=partial(restore, backup)),
        desk_in(folder, club.browser) as desk,
    ):
        save(desk.page, "desk-restored", ".notice:has(a[href='/restored'])")


SCENES: Mapping[str, Callable[[Club], None]] = {
    scene.__name__.replace("_", "-"): scene
    for scene in (
        *(first_steps, secret_ballot, ordinary_ballot, paper, write_ins),
        *(districts, decision, nominations, trustees, meeting, hosted, restored),
    )
}
