"""A club whose members are invited by mail, and read what their links and mails say."""

import re
import shlex
from collections.abc import Generator
from contextlib import contextmanager
from dataclasses import dataclass, field
from email import message_from_bytes, policy
from io import StringIO
from pathlib import Path
from urllib.parse import urlencode

import pytest

from quorate_cli.main import main
from quorate_client import ActionOutcome, Client, ElectionState, Profile
from quorate_office.election_toml import read_election_file
from support.browsers.web_app import web_app
from support.clubs.electorates import announce_file
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_voter import Shown, Visitor
from support.services.mail_server import MailServer, text_of

MEMBERS = ("Ada", "Bo", "Cal", "Di", "Eli")
USUAL = 'codes = "election"\naudience = "members"'
LASTING = 'codes = "lasting"'
LASTING_AND_PUBLIC = f'{LASTING}\naudience = "public"'
CHAIR = 'text = "Who shall chair?"\nchoices = ["Ann", "Ben", "Cyn"]'
MOTION = 'text = "Buy a boat?"\nmethod = "motion"'
_ELECTION = """\
name = "{name}"
title = "{title}"
groups = ["members"]
ends = {ends}
close_by_hand = true
{settings}

[[questions]]
{question}
"""
_MEETING = """\
name = "{name}"
title = "General meeting"
groups = ["members"]
starts = 2040-03-{day}T19:00:00Z
{settings}

[[questions]]
{question}
"""


@dataclass
class Club:
    """The officer's terminal in the current directory, the mail server and the voting site."""

    client: Client
    server: MailServer
    site: str
    codes: dict[tuple[str, str], str] = field(default_factory=dict)
    """The code in each first invitation, by election and member."""

    def run(self, line: str, exit_code: int = 0, stdin: str = "") -> str:
        """Run a command, and return all that it prints."""
        output = Path("output.txt")
        with output.open("w") as stream, pytest.MonkeyPatch.context() as patch:
            patch.setattr("sys.stdin", StringIO(stdin))
            patch.setattr("sys.stdout", stream)
            patch.setattr("sys.stderr", stream)
            code = main(shlex.split(line))
        assert code == exit_code, f"{line}: {output.read_text()}"
        return output.read_text()

    def announce(
        self, name: str, settings: str = USUAL, question: str = CHAIR, title: str = "Board"
    ) -> None:
        """Announce an election that ends in 2040. `settings` and `question` are its file's."""
        announce_file(self.client, self._write(name, settings, question, title))

    def announce_without_electorate(self, name: str) -> None:
        """Announce a public election that follows the roll, as versions up to 0.7 did."""
        definition = read_election_file(self._write(name, "", CHAIR, "Board")).definition
        self.client.put_draft(name, definition)
        assert self.client.announce_election(name, definition).outcome == ActionOutcome.DONE

    def _write(self, name: str, settings: str, question: str, title: str) -> Path:
        if "key_holder" not in settings:
            settings += "\nsealed = false"
        ends = "2040-03-14T19:00:00Z"
        text = _ELECTION.format(
            name=name, title=title, ends=ends, settings=settings, question=question
        )
        Path(f"{name}.toml").write_text(text)
        return Path(f"{name}.toml").absolute()

    def plan(self, name: str, settings: str = USUAL, question: str = MOTION, day: int = 14) -> None:
        """Create a meeting with one vote, or replace its terms."""
        text = _MEETING.format(name=name, day=day, settings=settings, question=question)
        Path(f"{name}.toml").write_text(text)
        self.run(f"meeting create {name}.toml --replace")

    def mail(self, kind: str, name: str) -> dict[str, str]:
        """Send a mail, and return its subject and text by each reader's name."""
        self.server.mails.clear()
        self.run(f"mail {kind} {name} --yes")
        texts = {}
        for address, content in self.server.mails:
            mail = message_from_bytes(content, policy=policy.default)
            reader = address.partition("@")[0].title()
            texts[reader] = " ".join(f"{mail['Subject']} {text_of(mail)}".split())
        return texts

    def invite(self, name: str) -> None:
        """Send the invitations, and keep the members' codes."""
        for member, text in self.mail("invite", name).items():
            self.codes[name, member] = re.findall(r"code=(\w+)", text)[0]

    def vote(
        self, name: str, member: str, answer: str, exit_code: int = 0, *, in_vote: str = ""
    ) -> str:
        """Cast a ballot in the terminal, with the code of the member's invitation."""
        Path("code.txt").write_text(self.codes[name, member])
        return self.run(f"vote {in_vote or name} {answer} --code-from code.txt --yes", exit_code)

    def finish(self, name: str) -> None:
        """End the voting, and wait for the result."""
        self.run(f"election close {name} --yes")
        self.await_result(name)

    def await_result(self, name: str) -> None:
        """Wait until a closed election's result is published."""

        def is_published() -> bool:
            return self.client.get_election(name).state == ElectionState.PUBLISHED

        eventually(is_published, f"the result of {name}")

    def visitor(self, name: str, member: str) -> Visitor:
        """Return a new browser of the member who has this election's invitation."""
        return Visitor(self.site, "", self.codes[name, member])

    def outsider(self) -> Visitor:
        """Return a browser without any code."""
        return Visitor(self.site, "", "")

    def open_link(self, visitor: Visitor, name: str, *, is_meeting: bool = False) -> Shown:
        """Log in as the invitation's link does, and return the page that follows."""
        if not is_meeting:
            return visitor.log_in(name)
        login_page = visitor.get(f"/?{urlencode({'meeting': name})}")
        return visitor.press(login_page, "Go to the meeting", visitor.letter)


@contextmanager
def invited_club(folder: Path) -> Generator[Club]:
    """Run one node, a mail server and the voting site for the `MEMBERS`, in `folder`."""
    rows = "".join(f"{member},{member.lower()}@club.test\n" for member in MEMBERS)
    (folder / "members.csv").write_text(f"name,email\n{rows}")
    with (
        LocalCluster(folder / "cluster", nodes=1),
        MailServer() as server,
        web_app(Profile.load(folder / "cluster")) as site,
        Client(folder / "cluster") as client,
        pytest.MonkeyPatch.context() as patch,
    ):
        patch.chdir(folder)
        patch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))
        club = Club(client, server, site)
        club.run("roll import members.csv --codes letters.csv --yes")
        account = f"--smtp {server.url} --from vote@club.test --rate 10000"
        club.run(f"organisation set --name Club --url https://vote.club.test --zone UTC {account}")
        yield club
