"""Officers and voters on a simulated Windows and macOS, with a real node on Linux."""

import csv
import json
import os
import re
import signal
import subprocess
from datetime import UTC, datetime, timedelta

import httpx2
import pytest

from quorate_cli.linux_only import INSTEAD
from support.nodes.cluster import LocalCluster
from support.other_systems import MACOS, WINDOWS, ZONE, computer, environment
from support.processes import programs
from support.services.mail_server import MailServer
from support.suite import cheap_hashing

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

NAMES = ["Łucja Żak", "Søren Ø", "李娜"]
ELECTION = """\
name = "{name}"
groups = ["members"]
close_by_hand = true
ends = {ends}
{more}

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Łukasz"]
"""
MEETING = """\
name = "agm"
title = "General meeting: 2040"
groups = ["members"]
starts = 2040-03-14T19:00:00Z

[[questions]]
text = "Approve the accounts?"
method = "motion"
"""
IMPORT_ALL = """
import importlib, pkgutil
packages = "common proto counting record client office operations cli web".split()
names = "__main__", "site.server", "server.connections", "server.workers"
server = {f"quorate_web.{name}" for name in names}
for package in map(importlib.import_module, map("quorate_{}".format, packages)):
    for found in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
        if found.name not in server and ".desk.hosted." not in found.name:
            print(importlib.import_module(found.name).__name__)
print(quorate_common.system.WINDOWS, quorate_common.system.MACOS)
"""
on_windows = pytest.mark.parametrize("pc", [WINDOWS], indirect=True)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("systems") / "cluster", nodes=1) as running:
        yield running


@pytest.fixture(scope="module")
def computers(cluster, tmp_path_factory):
    """The Windows computer imports the members, and the Mac gets a copy of their codes."""
    with (
        computer(WINDOWS, tmp_path_factory.mktemp("pc"), cluster.folder) as pc,
        computer(MACOS, tmp_path_factory.mktemp("mac"), cluster.folder) as mac,
    ):
        rows = [f"{name},members,m{n}@example.org" for n, name in enumerate(NAMES)]
        (pc.folder / "members.csv").write_bytes("\r\n".join(["name,group,email", *rows]).encode())
        pc.type("roll import members.csv --codes letters.csv")
        (mac.folder / "letters.csv").write_bytes((pc.folder / "letters.csv").read_bytes())
        club = f"--name Club --contact Ada --zone {ZONE} --url https://vote.example.org"
        for each in (pc, mac):
            each.type(f"organisation set {club}")
        yield {WINDOWS: pc, MACOS: mac}


@pytest.fixture(params=[WINDOWS, MACOS])
def pc(request, computers):
    return computers[request.param]


def write_election(pc, name, more):
    ends = (datetime.now(UTC) + timedelta(days=1)).replace(microsecond=0).isoformat()
    text = ELECTION.format(name=name, ends=ends, more=more)
    (pc.folder / "election.toml").write_text(text, encoding="utf-8", newline="\r\n")


def write_codes(pc, election):
    """Put each member's code for the election into a file: code0, code1 and so on."""
    pc.type(f"election codes {election} --output codes.csv")
    with (pc.folder / "codes.csv").open(newline="", encoding="utf-8-sig") as letters:
        for number, row in enumerate(csv.DictReader(letters)):
            (pc.folder / f"code{number}").write_bytes(f"{row['code']}\r\n".encode())
    (pc.folder / "codes.csv").unlink()


def test_every_module_but_those_of_the_servers_imports(pc):
    *modules, systems = pc.python(f"import quorate_common.system\n{IMPORT_ALL}").splitlines()
    assert {"quorate_web.desk.__main__", "quorate_cli.commands.start"} <= set(modules)
    assert systems == f"{pc.system == WINDOWS} {pc.system == MACOS}"
    assert "Commands for operators" in pc.type("help --all")


def test_a_plain_election_runs_from_its_invitations_to_its_certificate(pc):
    name = f"plain-{pc.system}"
    assert "李娜" in pc.type("roll list")
    write_election(pc, name, 'sealed = false\ntitle = "Chair: who?"')
    pc.type("election draft election.toml")
    pc.type(f"election announce {name} --yes")
    pc.type(f"letters letters.csv --election {name}")
    with MailServer() as mail:
        account = f"--smtp {mail.url} --from vote@example.org"
        pc.type(f"mail invite {name} --codes letters.csv {account} --yes")
        assert len(mail.mails) == len(NAMES)

    write_codes(pc, name)
    for _ in range(2):
        assert "counted" in pc.type(f"vote {name} Łukasz --code-from code0 --ballot one.ballot")
    assert "choice" not in json.loads((pc.folder / "one.ballot").read_bytes())
    pc.type(f"vote {name} Ann --code-from code0 --ballot two.ballot", 3)
    assert not (pc.folder / "two.ballot").exists()

    pc.type(f"election close {name} --yes")
    assert "Łukasz" in pc.type(f"election result {name} --wait")
    pc.type(f"election certificate {name} --output result.html")
    assert "Łukasz" in (pc.folder / "result.html").read_text("utf-8")
    for line in ("key new own.pem", "status", "log", "node list", "backup monday.backup"):
        pc.type(line)
    assert not list(pc.folder.rglob(".*.lock")) + list(pc.folder.rglob(".*.tmp"))


@on_windows
def test_a_secret_ballot_is_cast_opened_and_audited(pc):
    pc.python(f"exec(open({cheap_hashing.__file__!r}, 'rb').read()); set_cost()")
    write_election(pc, "Chair: who?", 'key_holder = "officer"')
    name = "'Chair: who?'"  # no file can have it
    [e] = re.findall('"e": "(.+?)"', pc.type("election announce election.toml --yes --json"))
    write_codes(pc, name)
    for n in range(len(NAMES)):
        pc.type(f"vote {name} Ann --code-from code{n} --ballot s{n}.ballot --fingerprint '{e}'")
    pc.type(f"election close {name} --yes")
    pc.type(f"election open {name} --yes")
    assert "Deleted the key" in pc.type(f"election confirm {name} --yes")
    pc.type(f"record fetch {name}")
    [record] = pc.folder.glob("*.qrecord")
    pc.type(f"audit {record.name} --fingerprint '{e}'")


@on_windows
def test_a_meeting_ends_in_its_minutes(pc):
    (pc.folder / "meeting.toml").write_text(MEETING)
    lines = ["create meeting.toml", "begin agm --yes", "check-in agm 李娜"]
    for line in (*lines, "open agm", "close agm --yes"):
        pc.type(f"meeting {line}")
    pc.type("meeting minutes agm --output minutes.html")
    assert "李娜" in (pc.folder / "minutes.html").read_text("utf-8")


def test_a_ballot_file_stays_locked_even_while_it_is_replaced(pc):
    pc.python(
        "from pathlib import Path; from quorate_common.files.locking import LockedFile\n"
        "held = LockedFile(Path('held.ballot'))\n"
        "held.allow_replacing()"
    )
    line = f"vote plain-{pc.system} Ann --code-from code1 --ballot held.ballot"
    assert "another `quorate vote` is using it" in pc.type(line, 6)
    pc.python("held.close(); LockedFile(Path('held.ballot')).close()")


@on_windows
def test_a_file_that_another_program_has_open_is_left_as_it_is(pc):
    pc.type("backup open.backup")
    before = (pc.folder / "open.backup").read_bytes()
    pc.python("held = open('open.backup', 'rb')")
    assert "open in another program; close it there" in pc.type("backup open.backup", 6)
    pc.python("held.close()")
    assert (pc.folder / "open.backup").read_bytes() == before


@on_windows
def test_commands_are_split_and_quoted_as_on_windows(pc):
    printed = pc.python(
        "from quorate_common.system import quote_word, split_command\n"
        r"""print(*split_command(r'"C:\My Tools\token" C:\key'), quote_word("O'Neil"), sep="|")"""
    )
    assert printed == "C:\\My Tools\\token|C:\\key|'O''Neil'\n"


def test_a_command_that_needs_linux_says_so_in_one_line_and_does_nothing(pc):
    before = set(pc.folder.iterdir())
    side_files = set(pc.folder.glob("office.sqlite-*"))  # an earlier test's store may yet close
    inner = {
        "secret": "rotate",
        "compose": "init",
        "chaos": "heal",
        "backups": "run",
        "deploy": "order",
        "server": "renew",
        "upgrade": "hold",
    }
    for command in [*INSTEAD, "backup --check"]:
        line = f"{command} {inner.get(command, '')}".replace("--check", "--check FILE")
        assert re.fullmatch(rf"error: `quorate {command}.*` needs Linux; .+\n", pc.type(line, 6))
    assert set(pc.folder.iterdir()) | side_files == before
    assert "Example" in pc.type("start --help")


@pytest.mark.parametrize(("program", "system"), [("quorate-node", WINDOWS), ("quorate-web", MACOS)])
def test_the_servers_say_that_they_need_linux(program, system):
    command = [programs.installed(program)]
    ran = subprocess.run(command, env=environment(system), capture_output=True, check=False)
    assert ran.returncode == 6
    assert re.fullmatch(rf"error: `{program}` needs Linux; .+\n", ran.stderr.decode())


def test_the_desk_runs_on_windows_until_ctrl_c(cluster, tmp_path):
    command = [programs.installed("quorate"), "desk", "--no-browser", "--json"]
    with subprocess.Popen(
        [*command, "--cluster", cluster.folder],
        cwd=tmp_path,
        env=environment(WINDOWS),
        stdout=subprocess.PIPE,
        start_new_session=True,
    ) as desk:
        try:
            address, _, secret = json.loads(desk.stdout.readline())["link"].partition("/#")
            options = {"headers": {"Origin": address}, "follow_redirects": True, "timeout": 60}
            with httpx2.Client(base_url=address, trust_env=False, **options) as browser:
                assert browser.get("/").status_code == 403
                assert browser.post("/open", data={"secret": secret}).status_code == 200
                assert re.search(
                    f'"{ZONE}"[^>]* selected|value="{ZONE}"', browser.get("/settings").text
                )
                assert browser.post("/practice/begin").status_code == 200
                assert (tmp_path / "letters.csv").exists()
        finally:
            os.killpg(desk.pid, signal.SIGINT)  # a console sends Ctrl-C to all its processes
        assert desk.wait(30) == 0
