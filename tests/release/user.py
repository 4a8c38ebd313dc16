"""Runs `quorate` as a user does: a process in a folder, known only by its documented interface."""

import csv
import fcntl
import json
import os
import socket
import sqlite3
import subprocess
import tarfile
import tempfile
from collections.abc import Generator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from support.nodes.cluster import eventually
from support.pages.scriptless_officer import Officer, officer_at_desk, officer_at_hosted_desk
from support.processes import programs
from support.processes.former_program import NEWEST_RELEASE, FormerProgram

RELEASES = ("bf226af", "dc8bcef", "18a21604", "5f69ddb1", "1f3a1feb", NEWEST_RELEASE)
TIMEOUT_S = 120
REJECTED, NOT_PERMITTED = 3, 7

KEPT_PORT = 19401
"""A cluster's data holds its nodes' addresses, so kept clusters have fixed ports.

They are below the range of `support.nodes.cluster.free_ports`.
"""


def repetition(*values: object) -> Any:
    """Return a test's parameters, marked to run only in the named suites."""
    return pytest.param(*values, marks=pytest.mark.extended)


def newest_in_gate(commits: Sequence[str], *values: object) -> list[Any]:
    """Return parameters for each commit, after `values`. All but the last are repetitions."""
    *earlier, newest = commits
    return [*(repetition(*values, each) for each in earlier), pytest.param(*values, newest)]


def skipping_0_4_and_0_5_in_gate(commits: Sequence[str]) -> list[Any]:
    """Return parameters for each commit. The data of 0.6 has their layout, and more."""
    skipped = ("18a21604", "5f69ddb1")
    return [repetition(commit) if commit in skipped else commit for commit in commits]


class User:
    """Somebody who types commands in `folder`, with today's program or a `former` one."""

    def __init__(self, folder: Path, former: FormerProgram | None = None) -> None:
        self.folder = folder
        self._former = former
        self._environment = {k: v for k, v in os.environ.items() if k != "QUORATE_CLUSTER"}
        self._environment |= former.environment if former else {}

    def at(self, subfolder: str) -> "User":
        """Return a user of the same program in a subfolder, which is made if it is missing."""
        (self.folder / subfolder).mkdir(exist_ok=True)
        return User(self.folder / subfolder, self._former)

    def run(
        self, *words: str, status: int = 0, typed: str = ""
    ) -> subprocess.CompletedProcess[str]:
        """Run a command, and check its exit status."""
        ended = self.attempt(*words, typed=typed)
        assert ended.returncode == status, f"{words}: {ended.stdout}{ended.stderr}"
        return ended

    def attempt(self, *words: str, typed: str = "") -> subprocess.CompletedProcess[str]:
        """Run a command, whatever its exit status."""
        given = {"cwd": self.folder, "env": self._environment}
        return programs.run("quorate", *words, stdin=typed, timeout_s=TIMEOUT_S, **given)

    def store_version(self) -> int:
        """Return the version of the folder's store."""
        with closing(sqlite3.connect(self.folder / "office.sqlite")) as store:
            [(version,)] = store.execute("PRAGMA user_version")
        return version

    def ask(self, *words: str, status: int = 0, typed: str = "") -> Any:
        """Run a command with `--json`, and return what it prints."""
        return json.loads(self.run(*words, "--json", status=status, typed=typed).stdout)

    @contextmanager
    def cluster(self, name: str = "cluster") -> Generator[None]:
        """Run the cluster in the folder `name` until the block ends."""
        program = self._former.quorate if self._former else [programs.installed("quorate")]
        with (self.folder / "up.log").open("ab") as log:
            up = subprocess.Popen(
                [*program, "up", name],
                cwd=self.folder,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        try:
            self.run("status", "--wait", "--cluster", name, "--timeout", "90")
            yield
        finally:
            up.terminate()
            up.wait(TIMEOUT_S)

    @contextmanager
    def desk(self) -> Generator[Officer]:
        """Open the desk in this folder until the block ends."""
        with (
            patch.dict(os.environ, self._environment, clear=True),
            officer_at_desk(self.folder) as officer,
        ):
            yield officer

    @contextmanager
    def hosted_desk(self, port: int, portal_port: int) -> Generator[Officer]:
        """Run a hosted desk and its portal in this folder, with a newly invited officer."""
        url = f"http://localhost:{port}"
        options = (
            f"--public-url={url}",
            f"--listen=127.0.0.1:{port}",
            f"--portal-url=http://127.0.0.1:{portal_port}",
            f"--portal-listen=127.0.0.1:{portal_port}",
        )
        with (
            patch.dict(os.environ, self._environment, clear=True),
            programs.desk(*options, cwd=self.folder),
            officer_at_hosted_desk(self.ask("desk", "invite", "Ines")["link"]) as officer,
        ):
            yield officer

    def table(self, name: str) -> list[dict[str, str]]:
        """Return the rows of a CSV file."""
        with (self.folder / name).open(encoding="utf-8-sig") as table:
            return list(csv.DictReader(table))

    def letter(self, voter: str) -> dict[str, str]:
        """Return a voter's row in `codes.csv`."""
        return next(row for row in self.table("codes.csv") if row["name"] == voter)

    def vote(
        self, election: str, voter: str, answers: object, *options: str, status: int = 0
    ) -> Any:
        """Vote with the voter's code. The ballot file is ELECTION-VOTER.ballot."""
        (self.folder / "answers.json").write_text(json.dumps(answers))
        login = ("--as", voter, "--code-from", "-")
        files = ("--answers", "answers.json", "--ballot", f"{election}-{voter}.ballot")
        code = self.letter(voter)["code"]
        return self.ask("vote", election, *login, *files, *options, status=status, typed=code)

    def trustee(self, election: str, name: str, *words: str) -> None:
        """Run a `trustee` command in that trustee's folder, with their passphrase."""
        self.at(f"{election}-{name}").run("trustee", *words, "--words-from", "words.txt")

    def open_sealed(self, election: str, trustees: Sequence[str]) -> None:
        """Take a sealed election from its end to its final record, ELECTION.qrecord."""
        for layer, name in enumerate(trustees):
            self.fetch_record(election, f"layer-{layer}/" if layer else "board.json")
            self.trustee(election, name, "open", f"../{election}.qrecord", "--yes")
            self.run("election", "hand-in", f"{election}-{name}/{name}.qopening")
        eventually(
            lambda: self.ask("election", "status", election)["stage"] == "COUNTED",
            f"{election} is counted",
            TIMEOUT_S,
        )
        self.run("election", "publish", election)
        self.run("election", "confirm", election, "--yes")
        self.fetch_record(election, "final.json")

    def fetch_record(self, election: str, part: str) -> None:
        """Fetch ELECTION.qrecord until it has a file whose name begins with `part`."""
        record = self.folder / f"{election}.qrecord"
        with_votes = () if self._former else ("--full",)

        def has_part() -> bool:
            self.run("record", "fetch", election, "-o", record.name, *with_votes)
            with tarfile.open(record) as archive:
                return any(name.startswith(part) for name in archive.getnames())

        eventually(has_part, f"the record of {election} has {part}", TIMEOUT_S)


@contextmanager
def kept_ports() -> Generator[None]:
    """Hold the ports of kept clusters: test runs on one machine take turns."""
    with Path(tempfile.gettempdir(), f"quorate-kept-ports-{os.getuid()}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        socket.create_server(("127.0.0.1", KEPT_PORT)).close()  # fails if another program has it
        yield
