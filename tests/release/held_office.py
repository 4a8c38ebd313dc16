"""An office during a held upgrade: what the release sets up, and today's commands on its store."""

import json
import shlex
from collections.abc import Callable
from subprocess import CompletedProcess
from textwrap import dedent

from support.nodes.cluster import eventually
from support.pages.scriptless_officer import Officer
from support.processes.former_program import REPOSITORY
from support.services.mail_server import MailServer, text_of

Quorate = Callable[..., CompletedProcess[str]]
"""Runs a command in the officers' folder, whatever its exit status."""

RELEASED_STORE = 16
"""The version of the newest release's store."""
LOCAL_ERROR = 6
OPTION = "--migrate-store"
ADDRESSES = ["ada@example.org", "ben@example.org", "cyn@example.org"]
_TERMS = """\
groups = ["club"]
codes = "election"
audience = "members"
"""
_ELECTION = f"""\
{_TERMS}ends = 2100-01-01T00:00:00Z
close_by_hand = true
questions = [{{text = "Who?", choices = ["Uma", "Vic"]}}]
"""
_PLAIN = f'title = "Office"\nsealed = false\n{_ELECTION}'
_MOTION = 'questions = [{text = "Paint the shed?", method = "motion"}]\n'
FILES = {
    "members.csv": "name,email\nAda,ada@example.org\nBen,ben@example.org\nCyn,cyn@example.org\n",
    "chair.toml": f'name = "chair"\npaper = true\n{_PLAIN}',
    "past.toml": f'name = "past"\n{_PLAIN}',
    "next.toml": f'name = "next"\n{_PLAIN}',
    "secret.toml": f'name = "secret"\nkey_holder = "officer"\n{_ELECTION}',
    "second.toml": f'name = "second"\nkey_holder = "officer"\n{_ELECTION}',
    "spring.toml": f'name = "spring"\n{_TERMS}{_MOTION}',
    "autumn.toml": f'name = "autumn"\n{_TERMS}{_MOTION}',
    "winter.toml": f'name = "winter"\n{_TERMS}{_MOTION}',
}
SET_UP = """
organisation set --name Rowers --url https://vote.example.org --from vote@example.org --smtp {smtp}
roll import members.csv --group club --codes letters.csv
roll add Eva --group friends --codes letters.csv
election draft chair.toml
election announce chair --yes
election draft past.toml
election announce past --yes
election close past --yes
election result past --wait
election announce secret.toml --yes
election draft next.toml
meeting create spring.toml
meeting begin spring
meeting check-in spring Ada
meeting create autumn.toml
"""
READING = """
doctor
status
desk status
organisation show
log
backup {scratch}/by-hand.backup
backups run {scratch}/scheduled --once --desk-folder .
election list
election drafts
election freezes
election show chair
election status secret
election result past
election certificate past --output past.html
election voters chair
election codes chair --output chair-codes.csv
election electorate chair --output chair-voters.json
election link chair
mail status chair
mail schedule chair
mail invite chair --dry-run
meeting list
meeting show spring
meeting attendance spring
meeting link spring Ada
meeting minutes spring --output spring.html
paper marks chair
roll list --codes letters.csv
roll export export.csv
roll import members.csv --group club --codes letters.csv --dry-run
roll erase Eva --codes letters.csv --dry-run
voter list
"""
CHANGING = """
organisation set --name Scullers
desk invite Jo --public-url https://desk.example.org
desk share --output office.handover
practice begin
roll import members.csv --group club --codes letters.csv --yes
roll add Dan --group club --codes letters.csv
roll edit Ben --email new@example.org --codes letters.csv
roll erase Eva --codes letters.csv --yes
roll sync --codes letters.csv
code reissue Ben --codes letters.csv
letters letters.csv --output letters.html
election create quick --group club --choice Uma --choice Vic --for 1h --yes
election announce next --yes
election announce second.toml --yes
election admit chair Dan --new --yes
election replace-code chair Ben
election delete past --yes
election annul chair --reason mistake --yes
paper mark chair Ben
mail invite chair --yes
mail remind chair --yes
mail schedule chair --at 2099-01-01T00:00:00Z
mail forget chair --yes
meeting create winter.toml
meeting reword spring 1 Paint?
meeting check-in spring Ben
meeting replace-code spring Ben --yes
meeting delete autumn --yes
meeting end spring --yes
"""
WITHOUT_STORE = """
meeting key spring
election notice chair Welcome --yes
election extend chair --end 2100-02-01T00:00:00Z
"""
"""These do not change the store, so they work during a hold."""


def manual_block(*words: str) -> str:
    """Return the one block of commands on the hold's page that has all these words."""
    page = (REPOSITORY / "docs/operations/trying-an-upgrade.md").read_text()
    blocks = page.split("```")[1::2]
    [block] = [block for block in blocks if all(word in block for word in words)]
    return dedent(block).lstrip()


def commands(lines: str, **values: str) -> list[list[str]]:
    return [shlex.split(line) for line in lines.format(**values).splitlines() if line]


def run_all(quorate: Quorate, lines: str, **values: str) -> None:
    """Run commands that must succeed."""
    for command in commands(lines, **values):
        ended = quorate(*command)
        assert ended.returncode == 0, f"{command}: {ended.stdout}{ended.stderr}"


def try_every_command(quorate: Quorate, store_version: Callable[[], int], scratch: str) -> None:
    """Check that readers work, and that changes are refused whole. `scratch` takes the backups."""
    faults = []
    for command in commands(READING + WITHOUT_STORE, scratch=scratch):
        ended = quorate(*command)
        if ended.returncode != 0 or OPTION in ended.stdout + ended.stderr:
            faults.append(f"{command} has failed: {ended.stdout}{ended.stderr}")
    assert store_version() == RELEASED_STORE

    log_before = json.loads(quorate("log", "--json").stdout)
    for command in commands(CHANGING):
        ended = quorate(*command)
        is_explained = OPTION in ended.stderr and "cannot go back" in ended.stderr
        if ended.returncode != LOCAL_ERROR or not is_explained:
            faults.append(f"{command} was not refused: {ended.stdout}{ended.stderr}")
    assert not faults, "\n".join(faults)
    assert json.loads(quorate("log", "--json").stdout) == log_before
    assert store_version() == RELEASED_STORE


def send_invitations(officer: Officer, server: MailServer) -> None:
    """Invite the members to the open election, at the desk."""
    form = {"election": "chair", "do": "send", "sure": "yes"}
    officer.browser.post("/mail/write", data=form).raise_for_status()

    def invited() -> list[str]:
        return sorted(address for address in server.recipients if address in ADDRESSES)

    eventually(lambda: invited() == ADDRESSES, "each member has one invitation")
    [invitation] = server.to(ADDRESSES[0])
    assert "code=" in text_of(invitation)
