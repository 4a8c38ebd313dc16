"""Links lead only to the operator's voting site: a hosted desk's process, a node and real mail."""

import json
import re
import secrets
import subprocess
import sys
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from threading import Event

import pytest

from quorate_client import Client
from quorate_counting.definition import Definition
from quorate_office import sharing
from quorate_office.accounts.store import AccountStore
from quorate_office.mail import Mailer, Request
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.operator_site import operator_sites
from quorate_office.organisation.settings import Organisation
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.roll.credentials import open_codes
from quorate_office.sign_in.ballots import read_target
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.scriptless_officer import officer_at_desk, officer_at_hosted_desk
from support.processes import programs
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

TRUSTEES_ELECTION = """\
name = "{name}"
groups = ["members"]
ends = {ends}
trustees = ["Tom"]
min_class = 1

[[questions]]
id = "chair"
text = "Who chairs?"
choices = ["Ann", "Bo"]
"""
FIXED = "Only the person who runs your server can change it."
each_role = pytest.mark.parametrize(
    "role", ["administrator", pytest.param("officer", marks=pytest.mark.extended)]
)


class Club(ExitStack):
    """An office whose settings, trustees, tellers and queued mail name `other` at first.

    Its hosted desk then gets the addresses `site` and `second`.
    """

    def __init__(self, folder):
        super().__init__()
        self.folder = folder
        self._port = free_ports(4)
        self.site = f"http://127.0.0.1:{self._port + 1}"
        self.second = f"http://127.0.0.1:{self._port + 2}"
        self.other = f"http://localhost:{self._port + 3}"
        self.officers = {}

    def start(self):
        self.mail = self.enter_context(MailServer())
        self.enter_context(LocalCluster(self.folder / "cluster", nodes=1))
        self.client = self.enter_context(Client(self.folder / "cluster"))
        members = "name,group,email\nAnn,members,ann@example.org\n"
        (self.folder / "members.csv").write_text(members)
        self.run("roll", "import", "members.csv", "--codes=letters.csv")
        account = MailAccount(self.mail.url, sender="vote@example.org")
        Organisation("Club", site=self.other, contact="Ida", mail=account).save(self.folder)
        self.write_trustees_election("earlier")
        self.run("election", "trustees", "earlier.toml", "--email=Tom=earlier@example.org")
        self.plan_meeting("earlier-agm")
        self.run("meeting", "key", "earlier-agm", "--teller=Tess")
        self.announce("queued")
        stopped = Event()
        stopped.set()
        Mailer(self.folder).send(self.client, Request("queued"), stop=stopped)
        sharing.share(self.folder, self.folder / "cluster")

        url = f"--public-url=http://localhost:{self._port}"
        sites = (f"--site={self.site}", f"--site={self.second}")
        listen = f"--listen=127.0.0.1:{self._port}"
        self.enter_context(programs.desk(url, listen, *sites, cwd=self.folder))
        for role in ("administrator", "officer"):
            link = json.loads(self.run("desk", "invite", role, f"--role={role}", "--json"))["link"]
            self.officers[role] = self.enter_context(officer_at_hosted_desk(link))
        return self

    def run(self, *words, exit_code=0):
        done = programs.run("quorate", *words, cwd=self.folder)
        assert done.returncode == exit_code, done.stderr
        return done.stderr if exit_code else done.stdout

    def write_trustees_election(self, name):
        ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=9)
        written = TRUSTEES_ELECTION.format(name=name, ends=ends.isoformat())
        (self.folder / f"{name}.toml").write_text(written)

    def announce(self, name):
        ends_us = int((self.client.cluster_clock() + timedelta(days=9)).timestamp()) * 10**6
        question = {"id": "1", "text": "Who?", "choices": ["Ann", "Bo"], "method": "plurality"}
        fields = {"title": name, "groups": ["members"], "ends": ends_us, "questions": [question]}
        definition = Definition.from_json({"version": 1, **fields})
        self.client.put_draft(name, definition)
        self.client.announce_election(name, definition)

    def plan_meeting(self, name):
        terms = MeetingTerms(secrets.token_bytes(16), name, ("members",))
        assert self.client.put_meeting(name, terms)

    def invite(self, officer, name):
        """Send an election's invitation from a desk, and return its text."""
        officer.browser.post("/mail/write", data={"election": name, "do": "send", "sure": "yes"})

        def invitations():
            mails = self.mail.to("ann@example.org")
            return [text_of(mail) for mail in mails if name in mail["Subject"]] or None

        return eventually(invitations, "the invitation arrives")[0]

    def sites_in(self, text):
        """Return those of the three addresses that a text names."""
        return [site for site in (self.site, self.second, self.other) if site in text]

    def assert_shows_the_site_without_a_field(self, officer, path):
        page = officer.browser.get(path).raise_for_status().text
        assert FIXED in page
        assert self.sites_in(page) == [self.site, self.second]
        assert not re.search('name="(site|entrances)"', page)


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    with Club(tmp_path_factory.mktemp("operator-site")) as starting:
        yield starting.start()


@each_role
def test_settings_neither_ask_for_a_site_nor_store_one(club, role):
    officer = club.officers[role]
    club.assert_shows_the_site_without_a_field(officer, "/settings")
    form = {"name": f"Club of the {role}", "language": "en", "site": club.second}
    officer.browser.post("/settings", data=form).raise_for_status()
    stored = Organisation.load(club.folder)
    assert (stored.name, stored.site) == (form["name"], club.other)


@each_role
def test_invitation_ignores_the_stored_site(club, role):
    club.announce(f"mail-{role}")
    assert club.sites_in(club.invite(club.officers[role], f"mail-{role}")) == [club.site]


def test_mail_that_was_queued_with_another_site_leads_to_the_operators(club):
    [batch] = Mailer(club.folder).batches("queued")
    assert batch.pending == 1
    assert club.sites_in(club.invite(club.officers["officer"], "queued")) == [club.site]


@each_role
@pytest.mark.parametrize("is_posted", [True, False])
def test_letters_have_the_operators_addresses_whatever_is_posted(club, role, is_posted):
    officer = club.officers[role]
    club.assert_shows_the_site_without_a_field(officer, "/letters")
    form = {"organisation": "Club", "who": "everybody"}
    if is_posted:
        form["entrances"] = club.other
    page = officer.browser.post("/letters", data=form).text
    batch = {"batch": re.search(r"batch=([\w-]+)", page)[1]}
    table = officer.browser.get("/letters/table", params=batch).text
    assert club.sites_in(table) == [club.site, club.second]
    assert f"{club.site}/?link=" in table
    assert "localhost" not in officer.browser.get("/letters/print", params=batch).text


@each_role
def test_trustees_links_ignore_a_posted_site(club, role):
    officer = club.officers[role]
    file = f"trustees-{role}.toml"
    address = f"{role}@example.org"
    club.write_trustees_election(f"trustees-{role}")
    club.assert_shows_the_site_without_a_field(officer, f"/sealed?file={file}")
    form = {"file": file, "trustee": "Tom", "email0": address, "site": club.other}
    officer.browser.post("/trustees/invite", data=form).raise_for_status()
    [mail] = eventually(lambda: club.mail.to(address) or None, "the trustee has a link")
    assert club.sites_in(text_of(mail)) == [club.site]
    stored = TrusteeRelay(club.folder / file).setup.links()
    assert club.sites_in(stored.decode()) == [club.site]
    club.assert_shows_the_site_without_a_field(officer, f"/sealed?file={file}")


def test_trustee_who_had_a_link_to_another_site_is_mailed_a_new_one(club):
    eventually(lambda: club.mail.to("earlier@example.org")[1:] or None, "the link is mailed again")
    former, latest = club.mail.to("earlier@example.org")
    assert club.sites_in(text_of(former)) == [club.other]
    assert club.sites_in(text_of(latest)) == [club.site]


@each_role
def test_tellers_links_ignore_a_posted_site(club, role):
    officer = club.officers[role]
    name = f"tellers-{role}"
    club.plan_meeting(name)
    club.assert_shows_the_site_without_a_field(officer, f"/meeting/secret?name={name}")
    for posted in ({}, {"site": club.other}):
        form = {"name": name, "tellers": "Tess", **posted}
        page = officer.browser.post("/meeting/secret/tellers", data=form).text
        assert f"{club.site}/trustee/#" in page
        assert club.other not in page


def test_tellers_stored_link_leads_to_the_operators_site(club):
    page = club.officers["officer"].open("/meeting/secret?name=earlier-agm")
    assert f"{club.site}/trustee/#" in page
    assert club.other not in page


def test_guide_to_going_public_does_not_send_officers_to_the_settings(club):
    page = club.officers["administrator"].open("/going-public")
    assert FIXED in page
    assert "in the settings" not in page
    assert club.other not in page


def test_door_shows_a_link_to_the_operators_site(club):
    club.plan_meeting("door")
    number = open_codes(club.folder / "letters.csv")["Ann"].number
    browser = club.officers["administrator"].browser
    page = browser.post("/meeting/code", data={"name": "door", "member": number})
    assert club.sites_in(page.text) == [club.site]


def test_sign_in_and_a_programs_mailer_ignore_the_stored_site(club):
    club.announce("sign-in")
    codes = open_codes(club.folder / "letters.csv")
    assert read_target(club.client, codes, "sign-in").site == club.site
    assert Mailer(club.folder).organisation.site == club.site


@pytest.mark.parametrize(
    "command",
    [
        "organisation set --url",
        "mail invite board --url",
        "letters letters.csv --site",
        "election link board --url",
        "election trustees earlier.toml --url",
        "meeting key agm --teller Tess --url",
    ],
)
def test_command_refuses_another_site(club, command):
    refusal = club.run(*command.split(), club.other, exit_code=2)
    assert f"links lead only to {club.site}" in " ".join(refusal.split())


def test_commands_take_and_show_the_operators_site(club):
    assert json.loads(club.run("organisation", "show", "--json"))["site"] == club.site
    for folder, given in (("plain", ()), ("named", (f"--site={club.second}/",))):
        club.run("letters", "letters.csv", f"--output={folder}", *given)
        table = (club.folder / folder / "merge.csv").read_text()
        assert club.sites_in(table) == [club.site, club.second]


def test_local_desk_that_shares_the_office_has_the_operators_site(club, tmp_path):
    (tmp_path / "cluster").symlink_to(club.folder / "cluster")
    (tmp_path / sharing.KEY_FILE).write_bytes(sharing.handover(club.folder))
    with officer_at_desk(tmp_path) as officer:
        eventually(lambda: FIXED in officer.open("/settings"), "the desk has the office")
        club.assert_shows_the_site_without_a_field(officer, "/letters")
        form = {"organisation": "Club", "who": "everybody", "entrances": club.other}
        officer.browser.post("/letters", data=form).raise_for_status()
    [table] = tmp_path.glob("letters-*/merge.csv")
    assert club.sites_in(table.read_text()) == [club.site, club.second]


def test_hosted_desk_keeps_its_site_when_the_accounts_name_another(club):
    club.announce("restored")
    with AccountStore(club.folder).changing() as accounts:
        accounts.site_url = club.other
    try:
        assert club.sites_in(club.invite(club.officers["officer"], "restored")) == [club.site]
    finally:
        with AccountStore(club.folder).changing() as accounts:
            accounts.site_url = club.site


def test_desk_that_serves_its_own_site_forgets_that_of_a_former_hosted_desk(club, tmp_path):
    with AccountStore(tmp_path).changing() as accounts:
        accounts.site_url = club.other
    options = (f"--cluster={club.folder / 'cluster'}", f"--folder={tmp_path}", "--no-browser")
    command = [sys.executable, "-m", "quorate_web.desk", *options, f"--site={club.site}"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as desk:  # as `quorate start` does
        try:
            eventually(lambda: not operator_sites(tmp_path), "the former site is forgotten")
        finally:
            desk.kill()
