"""The members' mailboxes. Codes, fingerprints and links to results come from nowhere else."""

import re
from email import message_from_bytes, policy
from typing import NamedTuple

from lifecycle.installation import wait_until
from lifecycle.post import english_subject, parameters_of
from support.services.mail_server import text_of

_SUBJECTS = {
    "invitation": ("Please vote: ", "Invitation: "),
    "left-out": ("You are left out of a decision: ",),
    "reminder": ("Reminder: ",),
    "extension": ("More time to vote: ",),
    "results": ("Result: ", "Results: "),
    "cancellation": ("Annulled: ",),
}
"""By kind of mail, how its subject begins in English."""


class Mail(NamedTuple):
    """One mail, with its plain text."""

    address: str
    language: str
    subject: str
    text: str

    def link_with(self, parameter, value=None):
        """Return its first link to the voting site that has a parameter, or that value in it."""
        for link in re.findall(r"https://vote\.club\.test/\S+", self.text):
            given = parameters_of(link).get(parameter)
            if given and value in {None, given}:
                return link
        raise AssertionError(f"no link has {parameter} {value or ''}: {self.text}")


class Mailbox:
    """All mail that nobody has read yet."""

    def __init__(self, server):
        self._server = server
        self._unread = []

    def read(self, kind, members):
        """Wait for one mail of a kind to each of these members alone. Return them by member."""
        addresses = sorted(member.email for member in members)

        def describe():
            unread = [(mail.address, mail.subject) for mail in self._unread]
            return f"{addresses} have the mail {kind!r}, and not only {unread}"

        wait_until(lambda: len(self._fetch(kind)) >= len(addresses), describe)
        mails = self._fetch(kind)
        self._unread = [mail for mail in self._unread if mail not in mails]
        recipients = sorted(mail.address for mail in mails)
        assert recipients == addresses, f"the mail {kind!r} goes to {recipients}"
        by_address = {mail.address: mail for mail in mails}
        for member in members:
            mail = by_address[member.email]
            assert member.name in mail.text, f"the mail {kind!r} does not greet {member}"
            assert mail.language == (member.language or "en"), f"{member} cannot read {mail}"
        return {member: by_address[member.email] for member in members}

    def _fetch(self, kind):
        while self._server.mails:
            address, content = self._server.mails.pop(0)
            message = message_from_bytes(content, policy=policy.default)
            language = message["Content-Language"]
            subject = english_subject(message)
            self._unread.append(Mail(address, language, subject, text_of(message)))
        return [mail for mail in self._unread if mail.subject.startswith(_SUBJECTS[kind])]
