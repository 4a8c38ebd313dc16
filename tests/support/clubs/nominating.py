"""A club that calls for nominations at a hosted desk, and its members at the portal."""

import re
from datetime import UTC, datetime, timedelta
from functools import partial
from urllib.parse import parse_qsl, urlsplit

from starlette.testclient import TestClient

from quorate_office.elections import drafting
from quorate_office.jobs.nominations import NominationJob
from quorate_office.jobs.single_mail import SingleMailJob
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.portal.app import close_portal, make_portal
from support.pages.counting_desk import HostedOffice
from support.pages.scriptless_officer import Officer
from support.services.mail_server import text_of

PORTAL = "https://members.example.org"
CHAIR = "Who shall chair?"
TREASURER = "Who shall keep the books?"
MEMBERS = ("Ann Archer", "Ben Bold", "Cyn Cole", "Dan Dunn", "Eve East", "Otto Post")
"""The last one has no address."""


def address_of(name):
    return "" if name.endswith("Post") else f"{name.split()[0].lower()}@example.org"


def in_days(days):
    return f"{datetime.now(UTC) + timedelta(days=days):%Y-%m-%dT%H:%M}"


def link_in(mail):
    return re.search(r"https://\S+", text_of(mail))[0]


class Phone(Officer):
    """A member's browser without scripts."""

    def name(self, written, office=0):
        return self.press("Nominate this person", {"office": str(office), "written": written})

    def stand(self, office=0):
        return self.press("Nominate myself", {"office": str(office)})

    def send_entry(self, statement, photo=b""):
        """Send the nominee's form, which is open."""
        [form] = self.page.forms
        fields = {"seen": form.fields["seen"], "statement": statement}
        files = {"photo": ("photo.jpg", photo)}
        return self._show(self.browser.post(form.action, data=fields, files=files))


class NominatingClub(HostedOffice):
    """`officer` is at the desk. The desk's job runs only in `deliver`."""

    def __init__(self, cluster, folder):
        super().__init__(cluster, folder)
        self.officer = Officer(self.ada)
        portal = make_portal(self.desk, PORTAL)
        self.portal = TestClient(portal, PORTAL, headers={"Origin": PORTAL})
        self.portal.portal = self.ada.portal
        self.callback(self.ada.portal.call, close_portal, portal)
        self.list_url = ""

    def import_members(self):
        lines = [f"{name},{address_of(name)},members," for name in MEMBERS]
        self.import_list(*lines, "Gus Guest,gus@example.org,guests,")

    def save_draft(self, name, changes=None):
        """Save a draft with two questions that await their candidates. Return the page's words."""
        self.officer.open("/draft/new?template=person")
        self.officer.press("Add a question")
        fields = {"title": name, "groups": "members", "sealed": "no", "ends": in_days(30)}
        fields |= {"q0.text": CHAIR, "q0.nominated": "yes"}
        fields |= {"q1.text": TREASURER, "q1.nominated": "yes"}
        return self.officer.press("Save and check", fields | (changes or {}))

    def call(self, changes=None):
        """Send the call for the draft or meeting whose page is open."""
        self.officer.follow("Nominations")
        self.officer.press("Send the call", changes)
        self.list_url = self.officer.url
        self.deliver()

    def deliver(self):
        """Run the jobs of a desk that has just started."""
        mailer = partial(mailer_for, self.desk)
        NominationJob(self.folder, self.desk.connect, mailer, PORTAL).follow_up()
        SingleMailJob(self.folder, self.desk.connect, mailer, PORTAL).send_due()

    def mails(self, name):
        return self.mail_server.to(address_of(name))

    def phone(self, name):
        """Open the link in a member's latest mail."""
        phone = Phone(self.portal)
        phone.open(link_in(self.mails(name)[-1]))
        return phone

    def show_list(self):
        return self.officer.open(self.list_url)

    def show_nominee(self, name):
        self.show_list()
        return self.officer.follow(name)

    def fill(self, button="Put on the ballot"):
        self.show_list()
        return self.officer.press(button)

    def close_call(self):
        query = dict(parse_qsl(urlsplit(self.list_url).query))
        self.ada.post("/nominations/close", data=query).raise_for_status()
        return self.show_list()

    def edit_draft(self, name, changes):
        self.officer.open(f"/draft/edit?name={name}")
        page = self.officer.press("Save and check", {"groups": "members"} | changes)
        assert "Is everything right?" in page, page
        return page

    def questions(self, name):
        return drafting.definition_of(self.client.get_draft(name)).questions

    def rows(self):
        """Return the number of rows that nominations and their mail have in the store."""
        tables = ("nomination_calls", "nominations", "nomination_proposals", "nomination_photos")
        store = self.codes.store
        counts = [len(store.query(f"SELECT 1 FROM {table}")) for table in tables]  # noqa: S608
        mail = store.query("SELECT 1 FROM mail_batches WHERE election LIKE 'nominations:%'")
        return sum(counts) + len(mail)


def token_in(url):
    return re.search(r"code=(\w+)", urlsplit(url).query)[1]
