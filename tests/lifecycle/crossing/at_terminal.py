"""The lifecycle's officer at the command line, with the commands that sets and run-offs need."""

import json
import re

from lifecycle.crossing.at_desk import AtDesk
from lifecycle.crossing.votes import CONFLICT
from lifecycle.installation import quorate
from lifecycle.model import ANNULMENT_REASON, LATECOMERS, MIN_BALLOTS, MOTION
from lifecycle.officers.command_line import TRUSTEES, CommandLine, toml
from lifecycle.results import words_of

_TABLE_LINES = re.compile("[\u2500-\u259f]")
"""The characters that draw a table's frame and bars."""


def _settings(vote):
    settings = {"name": vote.name, "weighted": vote.weighted, "latecomers": LATECOMERS}
    settings["close_by_hand"] = True
    settings["officers_see_voters"] = vote.officers_see_voters
    if vote.is_decision:
        settings["voters"] = [member.number for member in vote.fixed]
        settings["roll_call"] = True
        settings["close_when_all_voted"] = True
    else:
        settings["groups"] = vote.groups
        settings["paper"] = f"{vote.paper_days}d"
    if vote.kind == "plain":
        settings |= {"sealed": False, "title": vote.name}
    elif vote.kind == "secret":
        settings["key_holder"] = "officer"
    else:
        settings |= {"trustees": TRUSTEES, "min_class": MIN_BALLOTS}
        settings |= {"wait_board": 0, "wait_last": 0, "complaints": 0}
    return settings


def _question(part):
    if part.choices == MOTION:
        return toml(text=part.question, method="motion")
    return toml(text=part.question, choices=part.choices, ties="none")


def _election_file(vote):
    text = f"{toml(**_settings(vote))}ends = {vote.ends.isoformat()}\n"
    for part in vote.drafted:
        text += f"[[questions]]\n{_question(part)}"
        if part.groups != vote.groups:
            text += toml(groups=part.groups)
    return text


def _meeting_file(vote):
    meeting = vote.meeting
    terms = toml(name=meeting.name, groups=meeting.groups, weighted=meeting.weighted, paper=True)
    return f"{terms}[[questions]]\n{_question(vote)}{toml(secret=vote.is_sealed)}"


class AtTerminal(CommandLine):
    """Does every verb by its commands. Only ballot papers are printed at the desk."""

    def __init__(self, world, on_page):
        super().__init__(world)
        self._desk = AtDesk(world, on_page)
        self._drafts = {}

    def _read(self, *words):
        """Return the words that a command prints."""
        printed = _TABLE_LINES.sub(" ", self._run(*words))
        return " ".join(printed.split())

    def _written(self, vote, *words):
        """Return the content of the file that a command writes."""
        file = self.world.kept_file(vote, f"{next(self.world.serial)}.out")
        self._run(*words, f"--output={file}")
        return file.read_bytes()

    def _file_of(self, vote):
        return self.world.installation.folder / f"{vote.occasion.name}.toml"

    # Drafts

    def draft(self, vote):
        file = self._file_of(vote)
        if vote.meeting:
            file.write_text(_meeting_file(vote))
            self._run("meeting", "create", file)
        elif vote.left_out:
            self._decide(vote)
        else:
            file.write_text(_election_file(vote))
            self._drafts[vote] = file

    def _decide(self, vote):
        """Open a decision, which has no draft. Only the desk names its committee."""
        self._desk.draft(vote)
        options = ["--committee=Board", "--rule=voting", f"--end={vote.ends.isoformat()}"]
        options += [f"--leave-out={director.number}" for director in vote.left_out]
        self._run("election", "decide", vote.question, *options, f"--reason={CONFLICT}", "--yes")
        [decision] = self.world.installation.client.list_elections()
        vote.name = decision.name

    def preview(self, vote):
        if vote.meeting:
            return self._read("meeting", "show", vote.meeting.name, "--json")
        if vote in self._drafts:
            return self._read("election", "draft", self._drafts[vote])
        return self._read("election", "show", vote.name)

    def open(self, vote):
        if vote.meeting and vote.is_sealed:
            self._run("meeting", "key", vote.meeting.name)
        if vote not in self._drafts:
            return
        file = self._drafts.pop(vote)
        if vote.kind == "trustees":
            self._set_up_with_trustees(vote, file)
        if vote.is_sealed or vote.district_ballots:
            self._run("election", "announce", file, "--yes")
        else:
            self._run("election", "draft", file)
            self._run("election", "announce", vote.name, "--yes")

    def copy(self, vote, copy):
        """A copy is the election's file with another name and end."""
        if vote.is_decision:  # its file also needs the latecomer
            self.draft(copy)
            return
        text = self._file_of(vote).read_text()
        name = json.dumps(copy.occasion.name, ensure_ascii=False)
        text = re.sub(r"(?m)^(name|title) = .*", rf"\1 = {name}", text)
        text = re.sub(r"(?m)^ends = .*", f"ends = {copy.ends.isoformat()}", text)
        file = self._file_of(copy)
        file.write_text(text)
        if copy.meeting:
            self._run("meeting", "create", file)
        else:
            self._drafts[copy] = file

    def hold_runoff(self, first, runoff):
        if first.meeting:
            self._run("meeting", "runoff", first.meeting.name, first.name)
            meeting = self.world.installation.client.get_meeting(first.meeting.name)
            runoff.name = meeting.votes[-1].name
            return
        file = self._file_of(runoff)
        options = [f"--name={runoff.name}", f"--end={runoff.ends.isoformat()}", f"--output={file}"]
        if not runoff.is_sealed:
            options.append(f"--title={runoff.name}")
        self._run("election", "runoff", first.name, *options, "--yes")
        self._drafts[runoff] = file

    def fill_seat(self, first, winner, new_vote):
        if first.meeting:
            self._run("meeting", "fill-seat", first.meeting.name, first.name, winner, "--yes")
            return
        file = self._file_of(new_vote)
        super().fill_seat(first, winner, new_vote, f"--output={file}")
        self._drafts[new_vote] = file

    # While members vote

    def invite(self, vote):
        self.mail(vote.occasion, "invitation")

    def admit(self, vote, member):
        super().admit(vote.occasion, member)
        self.invite(vote)

    def replace_code(self, vote, member):
        self._run("election", "replace-code", vote.occasion.name, self._login(member))
        self.invite(vote)

    def print_letter(self, vote, member):
        folder = self.world.kept_file(vote, "letters")
        options = f"--election={vote.occasion.name}", f"--only={self._login(member)}"
        self._run("letters", "letters.csv", *options, "-o", folder)
        return (folder / "merge.csv").read_text(), (folder / "letters.html").read_text()

    def begin_meeting(self, meeting):
        self._run("meeting", "begin", meeting.name)

    def extend(self, vote, ends):
        super().extend(vote, ends)
        if not vote.meeting:
            self.mail(vote, "extension")

    def print_papers(self, vote):
        return self._desk.print_papers(vote)

    # The count

    def _write_sheet(self, part, papers):
        ending, content = self.world.notation.paper_sheet(part, part.question, papers, self._login)
        file = (self.world.scratch / "papers").with_suffix(ending)
        file.write_bytes(content)
        return file

    def finish_without_papers(self, vote):
        for part in vote.parts:
            if not part.marks:
                self.finish_paper(part, [])

    def count_in_meeting(self, vote):
        """Once the papers are entered, the same command goes on to the result."""
        if vote.marks:
            self.close_vote(vote)

    # The result

    def read_result(self, vote):
        return self._read("election", "result", vote.name)

    def export(self, vote, suffix):
        content = self._written(vote, "election", "result", vote.name, f"--format={suffix}")
        return {vote.name: content}

    def list_voters(self, vote):
        name = vote.occasion.name
        voters = self._read("election", "voters", name)
        codes = self._written(vote, "election", "codes", name)
        # A list for auditors goes with a record, of which a set has several.
        names = [part.occasion.name for part in vote.parts]
        lists = [self._written(vote, "election", "electorate", name) for name in names]
        return [voters, codes.decode(), b"".join(lists).decode()]

    def certificate(self, vote):
        return words_of(self._run("election", "certificate", vote.name))

    def save_records(self, vote, folder):
        cluster = f"--cluster={self.world.installation.cluster}"
        quorate(folder, cluster, "record", "fetch", vote.name, "--full")

    def read_log(self, vote):
        return self._read("log", f"--election={vote.name}")

    def export_ballots(self, part, file_format):
        return self._run("election", "result", part.name, f"--format={file_format}")

    def annul(self, vote):
        if vote.meeting:
            reason = f"--reason={ANNULMENT_REASON}"
            self._run("meeting", "annul", vote.meeting.name, vote.name, reason, "--yes")
        else:
            super().annul(vote)
