"""A board's secretary, who keeps its set and asks for decisions. Only the desk offers that."""

import re
from email import message_from_bytes, policy

from lifecycle.installation import wait_until
from lifecycle.officers.desk import Desk
from lifecycle.post import is_site_alert
from quorate_office.store.database import Store
from support.pages.parsing import Reader
from support.pages.scriptless_voter import CAST
from support.services.mail_server import text_of


class Secretary(Desk):
    """Sends the desk's forms for the set "Board", and reads the directors' mail."""

    def open_board(self, **query):
        """Open the board's page, and return the set's id. The first call makes the set."""
        self._open("/roll/sets")
        self._send("/roll/set/create", {"name": "Board"})
        [set_id] = self._forms("/roll/set/rename")[0].fields["set"]
        self._open("/roll/set", set=set_id, **query)
        return set_id

    def appoint(self, login):
        self.open_board(q=login)
        self._send("/roll/set/add", button={"member": login})

    def propose(self, wording, **fields):
        """Fill in the short form, and go on to its confirmation."""
        self._open("/decision/new")
        self._send("/decision/check", {"wording": wording, **fields}, submit={"repeatable": False})

    def confirm_decision(self):
        """Choose "Open and send", and return the election's name."""
        [name] = self._forms("/decision/open")[0].fields["name"]
        self._send("/decision/open")
        assert "Invite the members" not in self._text, "the desk asks for what it is doing"
        return name

    def await_mail(self, count):
        """Wait for exactly so many different mails, and return each with its address."""
        received = self.world.post.server.mails
        wait_until(lambda: len(_distinct(_parse(received))) >= count, f"{count} mails have come")
        wait_until(self._is_idle, "the desk has sent its mail")
        copies = _parse(received)
        mails = _distinct(copies)
        assert len(mails) == count, [mail["Subject"] for _, mail in mails]
        # A killed sender cannot know if its last mail has left, and repeats it under the same id.
        assert len(copies) == count or self.world.mishap == "killed", "a mail came twice"
        received.clear()
        return mails

    def _is_idle(self):
        with Store(self.world.installation.folder) as store:
            return not store.query("SELECT 1 FROM mail_runs")

    def answer(self, name, mail, choice):
        """Follow a director's link, and vote with two taps. `choice` 0 is yes."""
        [code] = set(re.findall(r"#\S*code=(\w+)", text_of(mail)))
        cookies = {}
        site = self.world.installation.site
        _, ballot = site.request("/login", {"code": code, "next": name}, cookies, {})
        [form] = [form for form in Reader(ballot).forms if form.action == "/review"]
        assert len(form.buttons) >= 3, "each answer is a button"
        _, review = site.request("/review", form.fields | {"q0": str(choice)}, cookies, {})
        [form] = [form for form in Reader(review).forms if CAST in form.buttons]
        _, receipt = site.request("/cast", form.filled({}), cookies, {})
        assert "Your ballot is counted" in receipt


def _parse(received):
    """Return each address with its mail, without alerts about the site."""
    mails = []
    for address, content in list(received):
        mail = message_from_bytes(content, policy=policy.default)
        if not is_site_alert(address, text_of(mail)):
            mails.append((address, mail))
    return mails


def _distinct(mails):
    """Leave out the second copy of a mail."""
    mails_by_id = {mail["Message-ID"]: (address, mail) for address, mail in mails}
    return list(mails_by_id.values())
