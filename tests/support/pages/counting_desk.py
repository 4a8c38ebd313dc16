"""A club at a hosted desk on a real node, whose officers get at members' codes in every way."""

import re
import secrets
from contextlib import ExitStack
from dataclasses import replace
from html import unescape
from unittest.mock import patch

from quorate_client import Client, Profile, acting_for
from quorate_client.pool import POOL
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import change_settings
from quorate_office.roll.credentials import open_codes
from quorate_office.sign_in.attempts import note_attempt
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.pins import Match, Reason
from quorate_record.meetings import MeetingTerms
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.browsers.passkeys import OFFICERS, signed_in_client
from support.nodes.cluster import eventually
from support.pages.scriptless_officer import DeskPage
from support.services.mail_server import MailServer

SITE = "https://vote.example.org"
PROVIDER = {
    "provider": "oidc",
    "name": "Ours",
    "issuer": "https://login.example.org",
    "client_id": "quorate",
    "client_secret": "secret",
}
"""The form of a sign-in provider."""


def words_in(page: str) -> str:
    """Return a page's text, without the marks around names."""
    text = re.sub(r"</?bdi[^>]*>|[\u2068\u2069]", "", page)
    return " ".join(unescape(re.sub("<[^>]*>", " ", text)).split())


class HostedOffice(ExitStack):
    """A hosted desk in this process. `ada` is the browser of its administrator."""

    def __init__(self, cluster, folder, officer="Ada"):
        super().__init__()
        # The voting site, the portal and the provider do not exist, so nothing may call them.
        self.enter_context(patch("quorate_office.sign_in.check_provider"))
        probes = "quorate_web.desk.hosting.before_opening._choose_probes"
        self.enter_context(patch(probes, return_value={}))
        portal_check = "quorate_web.desk.mail.portal_state.check_portal"
        self.enter_context(patch(portal_check, return_value=None))
        self.mail_server = self.enter_context(MailServer())
        self.folder = folder
        self.client = self.enter_context(Client(cluster))
        profile = Profile.load(cluster)
        settings = Settings(cluster=cluster)
        self.desk = DeskSite(
            settings=settings,
            client=ClusterClient(profile),
            renderer=Renderer(settings),
            folder=folder,
            connect=lambda: POOL.client(profile),
            hosted=True,
            portal_url="https://members.example.org",
        )
        self.app = make_hosted_desk(self.desk, "https://desk.example.org")
        self.ada = self.enter_context(signed_in_client(self.app, officer))
        self.callback(self.ada.portal.call, self.desk.client.close)
        self.callback(self.desk.state.jobs.close)
        self._set_up()

    @property
    def codes(self):
        return open_codes(self.folder / "letters.csv")

    def _set_up(self):
        """Give the office its first settings, as its administrator does."""
        account = MailAccount(server=self.mail_server.url, sender="vote@club.example")
        with acting_for("Ada"):
            change_settings(
                self.folder,
                lambda stored: replace(stored, name="Club", contact="Ada", site=SITE, mail=account),
            )

    def refuse_sign_in(self, account):
        """Let a stranger fail to sign in, and return the id of their attempt."""
        stranger = Identity(PROVIDER["issuer"], account, (account,))
        note_attempt(self.codes.store, stranger, Match(refusal=Reason.UNLISTED), "")
        return stranger.id

    def colleague(self, name):
        browser = signed_in_client(self.app, name)
        browser.portal = self.ada.portal  # the desk's client belongs to one event loop
        return browser

    def import_list(self, *lines):
        """Import members, each as "name,email,group,account"."""
        content = "\n".join(("name,email,group,account", *lines)).encode()
        self.ada.post("/roll/upload", files={"file": ("members.csv", content)})
        page = self.ada.get("/roll/columns")
        page = self._send(page, "/roll/look")
        page = self._send(page, "/roll/begin", {"sure": "yes", "new-people": "yes"})
        eventually(lambda: "progress/now" not in self.ada.get(page.url).text, "it is imported")

    def _send(self, page, action, changes=None):
        """Send a page's last form for an action, with its defaults and these changes."""
        [*_, form] = [form for form in DeskPage(page.text).forms if form.action == action]
        return self.ada.post(action, data=form.filled({}) | (changes or {}))

    def announce(self, name, group, **settings):
        """Announce a motion with the form's defaults."""
        page = self._draft(name, group, {"sealed": "no"} | settings)
        self._send(page, "/draft/announce", {"sure": "yes"})
        eventually(lambda: name in self._election_names(), "it is announced")

    def announce_set(self, name, group, other_group):
        """Announce a motion for two groups, and another for the first alone."""
        own_motion = {"q1.text": "Paint it?", "q1.method": "motion", "q1.groups": group}
        page = self._draft(name, [group, other_group], {"sealed": "no"} | own_motion)
        self._send(page, "/districts/announce", {"sure": "yes"})
        eventually(lambda: "See the ballots" in self.ada.get(f"/election?name={name}").text, "open")

    def announce_secret_ballot(self, name, group, **settings):
        """Announce a secret motion, and return its spare."""
        page = self._draft(name, group, {"sealed": "officer"} | settings)
        spare = self._send(page, "/secret/backup", self.confirmed("/secret/backup"))
        spare.raise_for_status()
        self._send(page, "/secret/announce").raise_for_status()

        def is_announced():
            if election_set := self.client.find_set(name):
                return not election_set.unannounced
            return name in self._election_names()

        eventually(is_announced, "it is open")
        return spare.content

    def _draft(self, name, group, settings):
        page = self.ada.get("/draft/new?template=motion&options=all")
        given = {"title": name, "name": name, "q0.text": "Buy a boat?", "groups": group}
        return self._send(page, "/draft/write", given | {"do": "save"} | settings)

    def _election_names(self):
        return [election.name for election in self.client.list_elections()]

    def begin_meeting(self, name, group):
        terms = MeetingTerms(secrets.token_bytes(16), name, (group,), codes="election")
        with creating(self.client, self.codes, terms):
            assert self.client.put_meeting(name, terms)
        assert follow_members(self.client, self.codes, self.client.get_meeting(name)) is None
        assert self.client.begin_meeting(name)

    def prepare_letters(self, election, only="", browser=None):
        """Fill in the form for letters, and return the key of their batch."""
        form = {"organisation": "Club", "entrances": SITE, "election": election, "only": only}
        page = (browser or self.ada).post("/letters", data=form)
        return re.search(r"batch=([\w-]+)", page.text)[1]

    def edit(self, login, **changes):
        """Change fields of a member's form."""
        letter = self.codes[login]
        form = {"name": login, "display_name": login, "email": letter.email, "group": letter.group}
        self.ada.post("/voter/save", data=form | {"weight": "1"} | changes).raise_for_status()

    def confirmed(self, path):
        """Return the field with which Ada's passkey confirms a form."""
        options = self.ada.post(f"{OFFICERS}/options", data={"path": path}).json()
        return {"credential": self.ada.passkey.get(options)}

    def close_election(self, name):
        form = {"name": name, "sure": "yes", "anyway": "yes"}  # nobody is invited
        self.ada.post("/election/close", data=form).raise_for_status()

        def has_certificate():
            self.ada.post("/election/publish", data={"name": name, "sure": "yes"})
            return self.ada.get("/certificate", params={"name": name}).url.path == "/certificate"

        eventually(has_certificate, "the result is published")

    def read(self, path, name, **query):
        """Return the words of an election's page or certificate."""
        return words_in(self.ada.get(path, params={"name": name, **query}).raise_for_status().text)
