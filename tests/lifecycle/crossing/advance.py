"""The kinds "advance" and "secret-advance": an election that opens with a meeting's notice.

Once it is open, it takes the verbs of any election. Only the steps that belong to its meeting
differ. Its run-off and its copy are ordinary elections.
"""

import csv
import io
from datetime import timedelta

from lifecycle.crossing import votes
from lifecycle.crossing.at_desk import AtDesk
from lifecycle.crossing.at_terminal import AtTerminal
from lifecycle.crossing.mailbox import Mailbox
from lifecycle.model import Meeting
from lifecycle.officers.command_line import toml

ITEM = "assembly-1"


def in_advance(year, kind, *, weighted):
    """Return the vote, with a meeting that has it on its agenda."""
    vote = votes.election(year.world.now, year.members, kind, weighted=weighted)
    vote.is_in_advance = True
    vote.paper_days = 1
    vote.officers_see_voters = not vote.is_sealed
    officer_class = _AtDesk if isinstance(year.officer, AtDesk) else _AtTerminal
    year.officer = officer_class(year.world, year.look_at)
    year.officer.advance = vote
    year.officer.meeting = Meeting("assembly", vote.groups, weighted)
    year.officer.meeting.takes_paper = True
    year.mailbox = _NoticeReader(year.world.post.server)
    year.draft(vote)
    return vote


class _NoticeReader(Mailbox):
    """Of a notice's links, members follow only the last one with a code: the election's."""

    def read(self, kind, members):
        mails = super().read(kind, members)
        return {member: _without_meetings_link(mail) for member, mail in mails.items()}


def _without_meetings_link(mail):
    lines = [line for line in mail.text.splitlines() if "meeting=" not in line]
    return mail._replace(text="\n".join(lines))


class _InAdvance:
    """What both officers do otherwise for the vote `advance` of their `meeting`."""

    advance = None
    meeting = None

    @property
    def _starts(self):
        return self.advance.ends - timedelta(days=1)

    @property
    def _item(self):
        [item] = self.world.installation.client.get_meeting(self.meeting.name).advance_votes
        return item

    def open(self, vote):
        if vote is not self.advance:
            super().open(vote)
            return
        self._send_notice()
        vote.name = self._item.election

    def print_letter(self, vote, member):
        """Return the meeting's letter, with the election's link as that of its table."""
        vote.meeting = self.meeting
        try:
            table, pages = super().print_letter(vote, member)
        finally:
            vote.meeting = None
        [row] = csv.DictReader(io.StringIO(table.removeprefix("\ufeff")))
        return f"link\n{row['item_1_link']}\n", pages

    def close(self, vote):
        if vote is not self.advance:
            super().close(vote)
            return
        self.begin_meeting(self.meeting)
        self._close_item()

    def confirm(self, vote):
        if vote is self.advance:
            self.end_meeting(self.meeting)
        else:
            super().confirm(vote)


class _AtDesk(_InAdvance, AtDesk):
    def draft(self, vote):
        self._open("/meeting/settings")
        terms = {
            "title": self.meeting.name,
            "groups": list(vote.groups),
            "starts": f"{self._starts:%Y-%m-%dT%H:%M}",
            "paper": "yes",
            "weighted": "yes" if vote.weighted else "no",
        }
        self._send("/meeting/settings", terms)
        self._open("/meeting/vote", name=self.meeting.name, kind="election", options="all")
        item = {
            "q0.text": vote.question,
            "q0.choices": "\n".join(vote.choices),
            "q0.ties": "none",
            "secret": ["yes"] if vote.is_sealed else [],
            "in_advance": "yes",
        }
        self._send("/meeting/vote", item, button={"do": "save"})

    def preview(self, vote):
        if vote is not self.advance:
            return super().preview(vote)
        self._open("/meeting", name=self.meeting.name)
        return self._text

    def _send_notice(self):
        self.mail(self.meeting, "invitation")
        if self.advance.is_sealed:
            [backup_form] = self._forms("/meeting/secret/backup")
            self._browser.post(backup_form.action, data=backup_form.filled({})).raise_for_status()
            self._send("/mail/write")

    def invite(self, vote):
        if vote is not self.advance:
            super().invite(vote)

    def begin_meeting(self, meeting):
        super().begin_meeting(meeting)
        self._send("/meeting/begin")  # its planned start is days away

    def _close_item(self):
        self._open("/meeting", name=self.meeting.name)
        self._send("/meeting/close")
        self._send("/meeting/close")  # Hugo has not voted

    def count_in_meeting(self, _vote):
        self._open("/meeting", name=self.meeting.name)


class _AtTerminal(_InAdvance, AtTerminal):
    def draft(self, vote):
        if vote is not self.advance:
            super().draft(vote)
            return
        terms = toml(name=self.meeting.name, groups=vote.groups, weighted=vote.weighted, paper=True)
        item = toml(text=vote.question, choices=vote.choices, ties="none", secret=vote.is_sealed)
        starts = f"starts = {self._starts.isoformat()}\n"
        file = self.world.installation.folder / "assembly.toml"
        file.write_text(f"{terms}{starts}[[questions]]\n{item}{toml(in_advance=True)}")
        self._run("meeting", "create", file)

    def preview(self, vote):
        if vote is not self.advance:
            return super().preview(vote)
        return self._read("mail", "invite", self.meeting.name, "--dry-run")

    def _send_notice(self):
        self.mail(self.meeting, "invitation")

    def invite(self, vote):
        if vote is not self.advance:
            super().invite(vote)

    def admit(self, vote, member):
        super().admit(vote, member)
        self._send_notice()

    def replace_code(self, vote, member):
        super().replace_code(vote, member)
        self.resend(self.meeting, member)

    def begin_meeting(self, meeting):
        self._run("meeting", "begin", meeting.name, "--yes")

    def _close_item(self):
        self._run("meeting", "close", self.meeting.name, ITEM, "--yes")

    def count_in_meeting(self, _vote):
        self._close_item()

    def copy(self, _vote, copy):
        """It has no file of its own to copy."""
        self.draft(copy)
