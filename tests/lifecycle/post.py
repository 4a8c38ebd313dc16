"""Mail, letters and sign-ins bring people their links. Nobody learns a code in any other way."""

import csv
import io
import re
from email import message_from_bytes, policy
from urllib.parse import parse_qsl, urlsplit

from lifecycle.model import CANDIDATES, GUESTS, MOTION
from lifecycle.results import words_of
from lifecycle.voters import Voter
from quorate_common.commands import command_output
from quorate_office.i18n import keyed_form, translate_keyed, translations
from quorate_office.jobs.paper import follow_up
from quorate_office.letters.wording import TEXTS, Wording
from quorate_office.mail import Mailer
from support.services.mail_server import text_of


def _said_by(link):
    parts = urlsplit(link)
    return dict(parse_qsl(f"{parts.query}&{parts.fragment}"))


def _english_subject(mail):
    subject = " ".join(mail["Subject"].split())
    language = mail["Content-Language"]
    notes = "%(name)s votes on paper: %(title)s", "Your proxy: %(title)s"
    forms = {keyed_form(translations(language).gettext(it)): keyed_form(it) for it in notes}
    for key in filter(re.compile(r"(mail\.\w+|repeat)\.subject").fullmatch, TEXTS):
        forms[translate_keyed(language, f"letter:{key}", TEXTS[key])] = TEXTS[key]
    for form in sorted(forms, key=len, reverse=True) if language != "en" else ():
        pattern = re.sub(r"\\{(\w+)\\}", r"(?P<\1>.*)", re.escape(" ".join(form.split())))
        if found := re.search(pattern, subject):
            return forms[form].format_map(found.groupdict())
    return subject


def _notice_of(election, member):
    """A meeting has one mail about all of a member's papers."""
    return election.meeting.title if election.meeting else election.id, member.id


class Post:
    """`voters` has a browser for every code that ever reached somebody. A restore leaves them."""

    def __init__(self, world, server):
        self._world = world
        self.server = server
        self.voters = {}
        self._closed, self._delivered, self._copies = {""}, set(), 0
        self._guests, self._marked, self._notices = {}, set(), set()

    def allow_copies(self, mails):
        """A sender that was killed cannot know whether its last mails have left."""
        self._copies += mails

    def close_mailbox(self, address):
        self._closed.add(address)
        self.server.script["RCPT", address] = [f"550 5.1.1 <{address}>: no such user"] * 1000

    def reaches(self, person):
        return person.email not in self._closed

    def voter(self, person, occasion=None):
        """Return the browser with a person's valid code, if they have it, and this invitation."""
        if person.group == GUESTS:
            return self._guests[person.id]
        issue = self._world.code_of(person, occasion)
        own = (it for it in self.voters.values() if (it.owner, it.issue) == (person.id, issue))
        return next((it for it in own if occasion is None or occasion.name in it.links), None)

    def voter_in(self, person, election):
        """Like `voter`. A lasting code needs no invitation to this election or meeting's vote."""
        return self.voter(person, election.meeting or election if election.has_electorate else None)

    def hand_to_guest(self, guest, meeting, link):
        said = _said_by(link)
        self._guests[guest.id] = voter = Voter(self._world, said["code"], guest, guest.code)
        voter.links[meeting.name] = said

    def expect_notice(self, election, member, *, allowed):
        """Only those who are marked for paper may get a mail that says so."""
        if allowed:
            self._marked.add(_notice_of(election, member))

    def has_notice(self, election, member):
        """Do what the desk does every ten seconds, and return whether that mail has come."""
        self.deliver()
        if _notice_of(election, member) not in self._notices:
            here = self._world.installation
            mailer = Mailer(here.folder, run_command=command_output)
            follow_up(here.client, here.folder, lambda: mailer)
            self.deliver()
        return _notice_of(election, member) in self._notices

    def _read_notice(self, address, name, title):
        people = self._world.club.people
        readers = {(title, it.id) for it in people if (it.name, it.email) == (name, address)}
        assert readers & self._marked, f"{name} is told of a mark in {title}, and has none"
        self._notices |= readers

    def _addressees(self):
        """Somebody who leaves keeps their place in an electorate."""
        club = self._world.club
        return [it for it in club.people if it.code or (club.has_electorates and not it.is_erased)]

    def deliver(self):
        """Hand each new mail to the member at that address whom it greets. Return both."""
        club = self._world.club
        delivered = []
        while self.server.mails:
            address, content = self.server.mails.pop(0)
            mail = message_from_bytes(content, policy=policy.default)
            if self._copies and mail["Message-ID"] in self._delivered:
                self._copies -= 1
                continue
            self._delivered.add(mail["Message-ID"])
            text = text_of(mail)
            subject = _english_subject(mail)
            say = Wording(mail["Content-Language"]).plain
            if notice := re.fullmatch("(.*) votes on paper: (.*)", subject):
                self._read_notice(address, *notice.groups())
            if notice or subject.startswith(("Count the paper", "Paper ballots were not counted")):
                continue
            if subject.startswith("Your proxy:"):
                assert not re.search(rf"\b({'|'.join(MOTION + CANDIDATES)})\b", text), (
                    "a mail has a choice"
                )
                continue
            if address == "vote@club.test" and text.startswith("The voting site does not answer"):
                continue  # a true alert to the officers: nothing serves the links' address
            readers = [
                it
                for it in self._addressees()
                if it.email == address and say("mail.greeting", name=it.name) in text
            ]
            assert len(readers) == 1, f"no member reads {text.splitlines()[0]!r} at {address}"
            [person] = readers
            assert mail["Content-Language"] == (person.language or "en"), f"{person} cannot read it"
            if link := re.search(r"https://\S+#\S*code=\S+", text):
                titled = subject.replace("Please vote again: ", "Repeat: ")
                [occasion] = [it for it in club.occasions if it.title in titled]
                self.hand_over(person, occasion, link[0], text, words_of(text_of(mail, "html")))
                if not re.search("Reminder|More time|Change to the|check your vote", subject):
                    sent = occasion.name, self._world.code_of(person, occasion), address
                    assert sent not in club.mailed, f"{person} is invited to {occasion} twice"
                    club.mailed.add(sent)
            delivered.append((person, mail))
        self._copies = 0
        return delivered

    def deliver_letters(self, occasion, table, pages):
        members = {(each.name, each.email): each for each in self._addressees()}
        for row in csv.DictReader(io.StringIO(table.removeprefix("\ufeff"))):
            person = members.get((row["display_name"], row["email"]))
            assert person, f"the letter for {row['display_name']} is for no member"
            assert row.get("language", "en") == (person.language or "en"), f"{person} cannot read"
            self.hand_over(person, occasion, row["link"], words_of(pages))

    def hand_over(self, person, occasion, link, *texts):
        """Give a person a link, which must be theirs. The texts must have its code."""
        assert occasion.rights(person), f"{person} is invited to {occasion}, and may not vote"
        parts = urlsplit(link)
        said = _said_by(link)
        if occasion is self._world.club.meeting:
            leads_there = (parts.path, said.get("meeting")) == ("/", occasion.name)
        elif occasion.is_sealed:  # the fingerprint names it, which `Voter` compares
            leads_there = parts.path == "/booth/"
        else:
            leads_there = (parts.path, said.get("next")) == ("/", occasion.name)
        assert leads_there, f"the link of {person} does not lead to {occasion}"
        for text in texts:
            printed = re.sub(r"https://\S+|[-\s]", "", text)
            assert said["code"] in printed, f"{person} reads another code than their link has"
        club = self._world.club
        issue = self._world.code_of(person, occasion)
        voter = self.voters.setdefault(
            said["code"], Voter(self._world, said["code"], person, issue)
        )
        if club.has_electorates and voter.issue not in club.replaced:
            assert voter.links.keys() <= {occasion.name}, f"{person} gets one code for two things"
            voter.issue = issue  # after a restore, a lost replacement is made again
        assert voter.owner == person.id, f"{person} is sent somebody else's code"
        assert voter.issue == issue, f"{person} is sent a code that was replaced"
        voter.links[occasion.name] = said
