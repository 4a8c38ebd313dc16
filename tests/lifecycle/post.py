"""Mail, letters and sign-ins bring people their links. Nobody learns a code in any other way."""

import csv
import io
import re
from collections import defaultdict
from email import message_from_bytes, policy
from urllib.parse import parse_qsl, urlsplit

from lifecycle.model import CANDIDATES, GUESTS, MOTION
from lifecycle.results import words_of
from lifecycle.voters import Voter
from quorate_common.commands import command_output
from quorate_office.i18n import keyed_form, translate_keyed, translations
from quorate_office.letters.wording import TEXTS, Wording
from quorate_office.mail import Mailer
from support.clubs.single_mail import follow_up_paper
from support.services.mail_server import text_of

_DESK_SUBJECTS = (
    "%(name)s votes on paper: %(title)s",
    "Your proxy: %(title)s",
    "Proxies that you hold: %(title)s",
    "Call for nominations: %(title)s",
    "Your nomination: %(title)s",
    "Nominations are closed: %(title)s",
)
"""Subjects that gettext translates. The others have keys in the letters' `TEXTS`."""
_SUBJECT_KEY = re.compile(r"(mail\.\w+|meeting\.\w+|meeting|repeat)\.subject")
_PAPER_ALERTS = "Count the paper", "Paper ballots were not counted"
_NO_INVITATION = re.compile("Reminder|More time|Changes? to the|check your vote")
"""The subjects of mails that have a link, and may follow an invitation."""


def is_site_alert(address, text):
    """Recognise a true alert that a slow story gets: nothing serves the address of the links."""
    return address == "vote@club.test" and text.startswith("The voting site does not answer")


def parameters_of(link):
    """Return the parameters in a link's query and in its fragment."""
    parts = urlsplit(link)
    return dict(parse_qsl(f"{parts.query}&{parts.fragment}"))


def english_subject(mail):
    """Return a mail's subject, translated back into English."""
    subject = " ".join(mail["Subject"].split())
    language = mail["Content-Language"]
    if language == "en":
        return subject
    templates = _english_templates(language)
    for translated in sorted(templates, key=len, reverse=True):  # the most specific comes first
        escaped = re.escape(" ".join(translated.split()))
        pattern = re.sub(r"\\{(\w+)\\}", r"(?P<\1>.*)", escaped)  # each {name} becomes a group
        match = re.search(pattern, subject)
        if match:
            return templates[translated].format_map(match.groupdict())
    return subject


def _english_templates(language):
    """Return the English template of each subject, by its translation."""
    templates = {}
    for english in _DESK_SUBJECTS:
        translated = translations(language).gettext(english)
        templates[keyed_form(translated)] = keyed_form(english)
    for key, english in TEXTS.items():
        if _SUBJECT_KEY.fullmatch(key):
            templates[translate_keyed(language, f"letter:{key}", english)] = english
    return templates


def _notice_of(election, member):
    """Identify the mail about a mark. A meeting has one mail about all of a member's papers."""
    title = election.meeting.title if election.meeting else election.id
    return title, member.id


class Post:
    """Reads all mail and letters, checks them, and gives each link to its person.

    `voters` has a browser for every code that ever reached somebody. A restore leaves them.
    `nomination_links` has each member's link to a call, by the election's title.
    A *notice* here is the mail that tells a member that they are marked for paper.
    """

    def __init__(self, world, server):
        self._world = world
        self.server = server
        self.voters = {}
        self.nomination_links = defaultdict(dict)
        self._guests = {}
        self._closed = {""}  # a person without an address gets no mail either
        self._message_ids = set()
        self._allowed_copies = 0
        self._expected_notices = set()
        self._received_notices = set()

    def allow_copies(self, mails):
        """Let so many mails come twice. A killed sender cannot know if its last ones have left."""
        self._allowed_copies += mails

    def close_mailbox(self, address):
        self._closed.add(address)
        self.server.script["RCPT", address] = [f"550 5.1.1 <{address}>: no such user"] * 1000

    def reaches(self, person):
        return person.email not in self._closed

    def online_voters(self, election):
        """Return the people who have a ballot, are not marked for paper, and get mail."""
        return [
            person
            for person in self._world.club.people
            if election.rights(person) and person not in election.marks and self.reaches(person)
        ]

    def voter(self, person, occasion=None):
        """Return the browser with a person's valid code and a link to this occasion, or None."""
        if person.group == GUESTS:
            return self._guests[person.id]
        issue = self._world.code_of(person, occasion)
        for voter in self.voters.values():
            has_valid_code = voter.owner == person.id and voter.issue == issue
            if has_valid_code and (occasion is None or occasion.name in voter.links):
                return voter
        return None

    def voter_in(self, person, election):
        """Like `voter`. A lasting code needs no invitation to this election or meeting's vote."""
        if not election.has_electorate:
            return self.voter(person)
        return self.voter(person, election.meeting or election)

    def hand_to_guest(self, guest, meeting, link):
        parameters = parameters_of(link)
        voter = Voter(self._world, parameters["code"], guest, guest.code)
        voter.links[meeting.name] = parameters
        self._guests[guest.id] = voter

    def expect_notice(self, election, member, *, allowed):
        """Only those who are marked for paper may get a mail that says so."""
        if allowed:
            self._expected_notices.add(_notice_of(election, member))

    def has_notice(self, election, member):
        """Do what the desk does every ten seconds, and return whether that mail has come."""
        self.deliver()
        if _notice_of(election, member) not in self._received_notices:
            installation = self._world.installation
            mailer = Mailer(installation.folder, run_command=command_output)
            follow_up_paper(installation.client, installation.folder, lambda: mailer)
            self.deliver()
        return _notice_of(election, member) in self._received_notices

    def _read_notice(self, address, name, title):
        notices = {
            (title, person.id)
            for person in self._world.club.people
            if person.name == name and person.email == address
        }
        assert notices & self._expected_notices, (
            f"{name} is told of a mark in {title}, and has none"
        )
        self._received_notices |= notices

    def _addressees(self):
        """Return who may get mail. Somebody who leaves keeps their place in an electorate."""
        club = self._world.club
        if club.has_electorates:
            return [person for person in club.people if person.code or not person.is_erased]
        return club.members

    def deliver(self):
        """Hand each new mail to the member at that address whom it greets. Return those pairs."""
        delivered = []
        while self.server.mails:
            address, content = self.server.mails.pop(0)
            mail = message_from_bytes(content, policy=policy.default)
            if self._allowed_copies and mail["Message-ID"] in self._message_ids:
                self._allowed_copies -= 1
                continue
            self._message_ids.add(mail["Message-ID"])
            subject = english_subject(mail)
            if self._read_if_notification(address, subject, text_of(mail)):
                continue
            person = self.reader_of(address, mail)
            if subject.startswith(("Call for nominations: ", "Your nomination: ")):
                self._keep_nomination_link(person, subject, mail)
                continue
            self._follow_link(person, subject, mail)
            delivered.append((person, mail))
        self._allowed_copies = 0
        return delivered

    def _read_if_notification(self, address, subject, text):
        """Check a mail about a mark or a proxy, or an alert. Return whether it is one of those."""
        notice = re.fullmatch("(.*) votes on paper: (.*)", subject)
        if notice:
            self._read_notice(address, *notice.groups())
            return True
        if subject.startswith(("Your proxy:", "Proxies that you hold:")):
            choices = "|".join(MOTION + CANDIDATES)
            assert not re.search(rf"\b({choices})\b", text), "a mail has a choice"
            return True
        if subject.startswith("Nominations are closed: "):
            assert "https://" not in text, "the mail about an early close has a link"
            return True
        return is_site_alert(address, text) or subject.startswith(_PAPER_ALERTS)

    def reader_of(self, address, mail):
        """Return the one person at an address whom a mail greets."""
        text = text_of(mail)
        language = mail["Content-Language"]
        wording = Wording(language)
        readers = [
            person
            for person in self._addressees()
            if person.email == address and wording.plain("mail.greeting", name=person.name) in text
        ]
        assert len(readers) == 1, f"no member reads {text.splitlines()[0]!r} at {address}"
        [person] = readers
        assert language == (person.language or "en"), f"{person} cannot read it"
        return person

    def _keep_nomination_link(self, person, subject, mail):
        """A member has one link for a call, which nobody else has."""
        links = self.nomination_links[subject.partition(": ")[2]]
        link = re.search(r"https://\S+/nominate\?code=\w+", text_of(mail))[0]
        others = [other for other in links if other is not person and links[other] == link]
        assert not others, f"{person} is sent the link of {others}"
        links[person] = link

    def _follow_link(self, person, subject, mail):
        """Give a person the link in their mail, if it has one. No invitation may come twice."""
        club = self._world.club
        text = text_of(mail)
        link = re.search(r"https://\S+#\S*code=\S+", text)
        if not link:
            return
        with_title = subject.replace("Please vote again: ", "Repeat: ")
        # The title of a new vote on a seat begins with the first vote's.
        [occasion] = [
            occasion
            for occasion in club.occasions
            if re.search(f"{re.escape(occasion.title)}(?!: new vote)", with_title)
        ]
        self.hand_over(person, occasion, link[0], text, words_of(text_of(mail, "html")))
        if not _NO_INVITATION.search(subject):
            invitation = occasion.name, self._world.code_of(person, occasion), person.email
            assert invitation not in club.mailed, f"{person} is invited to {occasion} twice"
            club.mailed.add(invitation)

    def deliver_letters(self, occasion, table, pages):
        """Hand out printed letters. `table` is their mail-merge file, and `pages` their HTML."""
        members = {(person.name, person.email): person for person in self._addressees()}
        for row in csv.DictReader(io.StringIO(table.removeprefix("\ufeff"))):
            person = members.get((row["display_name"], row["email"]))
            assert person, f"the letter for {row['display_name']} is for no member"
            assert row.get("language", "en") == (person.language or "en"), f"{person} cannot read"
            self.hand_over(person, occasion, row["link"], words_of(pages))

    def hand_over(self, person, occasion, link, *texts):
        """Give a person a link, which must be theirs. The texts must have its code."""
        assert occasion.rights(person), f"{person} is invited to {occasion}, and may not vote"
        parts = urlsplit(link)
        parameters = parameters_of(link)
        if occasion is self._world.club.meeting:
            leads_there = (parts.path, parameters.get("meeting")) == ("/", occasion.name)
        elif occasion.is_sealed:  # the fingerprint names it, which `Voter` compares
            leads_there = parts.path == "/booth/"
        else:
            leads_there = (parts.path, parameters.get("next")) == ("/", occasion.name)
        assert leads_there, f"the link of {person} does not lead to {occasion}"
        for text in texts:
            printed = re.sub(r"https://\S+|[-\s]", "", text)
            assert parameters["code"] in printed, f"{person} reads another code than their link has"
        club = self._world.club
        issue = self._world.code_of(person, occasion)
        voter = self.voters.setdefault(
            parameters["code"], Voter(self._world, parameters["code"], person, issue)
        )
        if club.has_electorates and voter.issue not in club.replaced:
            assert voter.links.keys() <= {occasion.name}, f"{person} gets one code for two things"
            voter.issue = issue  # after a restore, a lost replacement is made again
        assert voter.owner == person.id, f"{person} is sent somebody else's code"
        assert voter.issue == issue, f"{person} is sent a code that was replaced"
        voter.links[occasion.name] = parameters
