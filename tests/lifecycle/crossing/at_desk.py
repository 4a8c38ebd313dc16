"""The lifecycle's officer at the desk, with the forms that sets, trustees and copies need."""

import re

from lifecycle.crossing.pages import Browser
from lifecycle.crossing.votes import CONFLICT
from lifecycle.installation import RefusedError
from lifecycle.model import ANNULMENT_REASON, LATECOMERS, MIN_BALLOTS
from lifecycle.officers.command_line import TRUSTEES
from lifecycle.officers.secretary import Secretary

_SECRECY = {"plain": "no", "secret": "officer", "trustees": "yes"}
_WAITING_TIMES = "wait_board", "wait_last", "complaints"


def _typed_time(moment):
    return f"{moment:%Y-%m-%dT%H:%M}"


def _settings(vote):
    """Return the fields of the election's form, without those of its questions."""
    fields = {
        "title": vote.name,
        "name": vote.name,
        "groups": list(vote.groups),
        "ends": _typed_time(vote.ends),
        "sealed": _SECRECY[vote.kind],
        "weighted": "yes" if vote.weighted else "no",
        "paper": "yes",
        "paper_days": str(vote.paper_days),
        "latecomers": str(LATECOMERS),
        "officers_see_voters": ["yes"] if vote.officers_see_voters else [],
    }
    if vote.kind == "trustees":
        fields |= dict.fromkeys(_WAITING_TIMES, "0")
        fields["trustees"] = "\n".join(TRUSTEES)
        fields["min_class"] = str(MIN_BALLOTS)
        fields["trustees_close_by_hand"] = "yes"
    return fields


def _question(part, index=0):
    return {
        f"q{index}.text": part.question,
        f"q{index}.choices": "\n".join(part.choices),
        f"q{index}.ties": "none",
    }


class AtDesk(Secretary):
    """Does every verb at the desk. `on_page` gets each page that the officer sees."""

    def __init__(self, world, on_page):
        super().__init__(world)
        self._on_page = on_page
        self._drafts = {}  # by vote, the address of its draft
        self._sent = set()  # the decisions whose short form has sent their invitations

    def _show(self, response):
        response = super()._show(response)
        if response.headers["Content-Type"].startswith("text/html"):
            self.page = Browser(self._browser).show(response)
            self._on_page(self.page)
        return response

    def _has_mailed(self, _occasions, _kind="invitation"):
        """Ask the store. Polling the page of a mailing would take a fifth of the test's time."""
        return self._is_idle()

    def _follow(self, path, **query):
        """Follow the current page's link to a path. Raises RefusedError if it has none."""
        self._show(self._browser.get(self._links(path, **query)[0].address))

    def _links(self, path, **query):
        links = [link for link in self.page.links_to(path) if query.items() <= link.query.items()]
        if not links:
            raise RefusedError(f"{path} {query} is not offered: {self._text}")
        return links

    def _save(self, path, file):
        """Save the current page's download in a file."""
        [link, *_] = self._links(path)
        file.write_bytes(self._browser.get(link.address).content)
        return file

    # Drafts

    def draft(self, vote):
        if vote.meeting:
            self._plan_meeting(vote)
        elif vote.is_decision:
            for director in vote.readers:
                self.appoint(self._login(director))
        else:
            self._write_election(vote)

    def _write_election(self, vote):
        self._open("/draft/new", template="person", options="all")
        for _ in vote.drafted[1:]:
            self._send("/draft/write", button={"do": "add"})
        given = _settings(vote)
        for index, part in enumerate(vote.drafted):
            given |= _question(part, index)
            if part.groups != vote.groups:
                given[f"q{index}.groups"] = list(part.groups)
        self._send("/draft/write", given, button={"do": "save"})
        self._drafts[vote] = self.page.address

    def _plan_meeting(self, vote):
        meeting = vote.meeting
        self._open("/meeting/settings")
        given = {
            "title": meeting.name,
            "groups": list(meeting.groups),
            "paper": "yes",
            "weighted": "yes" if meeting.weighted else "no",
        }
        self._send("/meeting/settings", given)
        self._open("/meeting/vote", name=meeting.name, kind="election", options="all")
        given = _question(vote) | {"secret": ["yes"] if vote.is_sealed else []}
        self._send("/meeting/vote", given, button={"do": "save"})
        vote.name = self._first_vote_of(meeting)

    def _first_vote_of(self, meeting):
        """Return the name that the desk has given to it."""
        return self.world.installation.client.get_meeting(meeting.name).votes[0].name

    def preview(self, vote):
        """Return the words of the pages that show the ballots before anybody is invited."""
        if vote.meeting:
            return self.print_papers(vote)
        if vote not in self._drafts and vote.is_decision:
            self._propose(vote)
            return self._text
        if vote in self._drafts:
            self._show(self._browser.get(self._drafts[vote]))
        else:  # an ordinary run-off opens at once
            self._open("/election", name=vote.name)
        texts = []
        for link in self._links("/ballot"):
            self._show(self._browser.get(link.address))
            texts.append(self._text)
        return " ".join(texts)

    def open(self, vote):
        """Announce a draft. For a meeting, set up what must precede the invitations."""
        if vote.meeting:
            if vote.is_sealed:
                self._open("/meeting/secret", name=vote.meeting.name)
                self._send("/meeting/secret")
        elif vote in self._drafts:
            self._show(self._browser.get(self._drafts.pop(vote)))
            self._announce_draft(vote)
        elif vote.is_decision:
            self._propose(vote)
            vote.name = self.confirm_decision()
            self._sent.add(vote)

    def _propose(self, vote):
        fields = {"rule": "voting", "ends": _typed_time(vote.ends)}
        if vote.left_out:
            fields["left_out"] = [self._login(director) for director in vote.left_out]
            fields["reason"] = CONFLICT
        self.propose(vote.question, **fields)

    def _announce_draft(self, vote):
        if vote.kind == "trustees":
            self._set_up_by_hand(vote)
        elif vote.district_ballots and not vote.is_sealed:
            self._send("/districts/announce")
        else:
            self._open_draft(vote)

    def _set_up_by_hand(self, vote):
        """Carry the files of the three rounds between the desk and the trustees."""
        rounds = (
            ("new", "draft", "keys", ()),
            ("accept", "definition", "accept", ("--yes",)),
            ("check", "accepts", "checked", ()),
        )
        for command, request, answer, options in rounds:
            self._send("/sealed/go-on")
            file = self._save("/sealed/paper", self.world.kept_file(vote, f"{request}.json"))
            for name in TRUSTEES:
                home = self._run_as_trustee(vote, name, command, file, *options)
                sent = home / f"{name}.{answer}.json"
                self._send("/sealed/take", files={"sent": (sent.name, sent.read_bytes())})
        self._send("/sealed/go-on")

    def copy(self, vote, copy):
        if vote.meeting:
            self._open("/meetings")
            self._follow("/meeting/settings", copy=vote.meeting.name)
            self._send("/meeting/settings", {"title": copy.meeting.name})
            copy.name = self._first_vote_of(copy.meeting)
            return
        self._open("/election", name=vote.name)
        self._follow("/draft/new", copy=vote.name)
        given = {"title": copy.name, "ends": _typed_time(copy.ends)}
        # The parser keeps only the text area of this name, which is for further groups.
        given["groups"] = re.findall(r'name="groups" value="(\w+)" checked', self._html)
        self._send("/draft/write", given, button={"do": "save"})
        self._drafts[copy] = self.page.address
        if not copy.is_sealed:
            copy.rename(copy.name.lower().replace(" ", "-"))  # the short name follows the title

    def hold_runoff(self, first, runoff):
        if first.meeting:
            self._open("/meeting", name=first.meeting.name)
            self._send("/meeting/runoff", vote=first.name)
            [runoff.name] = self._forms("/meeting/close")[0].fields["vote"]
            return
        self._open("/election", name=first.name)
        given = {"runoff_name": runoff.name, "runoff_ends": _typed_time(runoff.ends)}
        self._send("/election/runoff", given, if_asked={"runoff_title": runoff.name})
        if runoff.is_sealed:
            self._drafts[runoff] = self.page.address

    def fill_seat(self, first, winner, new_vote):
        super().fill_seat(first, winner, new_vote)
        if new_vote.is_sealed and not new_vote.meeting:
            self._drafts[new_vote] = self.page.address

    # While members vote

    def invite(self, vote):
        if vote not in self._sent:
            self.mail(vote.occasion, "invitation")

    def admit(self, vote, member):
        if vote.meeting:
            self._open("/meeting/codes", name=vote.meeting.name)
            self._send("/meeting/codes", {"member": member.number})
        else:
            super().admit(vote, member)

    def replace_code(self, vote, member):
        if vote.meeting:
            self._open("/meeting/codes", name=vote.meeting.name)
            self._send("/meeting/codes", {"misdirected": member.number}, do="replace")
        else:
            self._correct(vote, member, "replace")

    def print_letter(self, vote, member):
        """Return the table for a mail merge, and the pages."""
        self._open("/letters", election=vote.occasion.name, only=self._login(member))
        self._send("/letters")
        [table] = self._links("/letters/table")
        [pages] = self._links("/letters/print")
        return self._browser.get(table.address).text, self._browser.get(pages.address).text

    def begin_meeting(self, meeting):
        self._open("/meeting", name=meeting.name)
        self._send("/meeting/begin")

    def print_papers(self, vote):
        """Return the words on the ballot papers."""
        self._open("/paper/print", name=vote.name)
        [form, *_] = self._forms("/paper/ballots")
        self._open(form.action, **form.filled({}))
        return self._text

    # The count

    def finish_without_papers(self, vote):
        self._open("/election", name=vote.name)
        if vote.district_ballots:
            self._follow("/paper/count")
            self._send("/paper/finish-unmarked")
        else:
            self._send("/paper/finish")

    def carry_to_trustees(self, vote):
        for name in TRUSTEES:
            self._open("/election", name=vote.name)
            record = self._save("/record", self.world.kept_file(vote, "carried"))
            home = self._run_as_trustee(vote, name, "open", record, "--yes")
            opened = home / f"{name}.qopening"
            self._send("/hand-in", files={"opened": (opened.name, opened.read_bytes())})

    def count_in_meeting(self, vote):
        """The chair's page opens a secret vote's ballots by itself."""
        self._open("/meeting", name=vote.meeting.name)

    # The result

    def read_result(self, vote):
        self._open("/election", name=vote.name)
        self._follow("/result", name=vote.name)
        return self._text

    def export(self, vote, suffix):
        """Return the files that the election's page offers, by the name of what each is about."""
        self._open("/election", name=vote.name)
        links = self._links(f"/result.{suffix}")
        return {link.query["name"]: self._browser.get(link.address).content for link in links}

    def list_voters(self, vote):
        """Return the texts that list who was entitled."""
        if vote.meeting:
            self._open("/meeting/door", name=vote.meeting.name)
        else:
            self._open("/election", name=vote.name)
            self._follow("/election/voters", name=vote.name)
        return [self._text]

    def certificate(self, vote):
        self._open("/election", name=vote.name)
        self._follow("/certificate", name=vote.name)
        return self._text

    def save_records(self, vote, folder):
        self._open("/election", name=vote.name)
        self._links("/record")
        self.page.save_records(folder)

    def read_log(self, vote):
        self._open("/election", name=vote.name)
        self._follow("/log", election=vote.name)
        return self._text

    def annul(self, vote):
        if vote.meeting:
            self._open("/meeting", name=vote.meeting.name)
            self._send("/meeting/annul", {"reason": ANNULMENT_REASON})
        else:
            super().annul(vote)
