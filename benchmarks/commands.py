"""CPU time of everyday commands against three nodes, over that of a Python that only imports gRPC.

    PYTHONPATH=tests .venv/bin/python -P benchmarks/commands.py [--rounds 5]

Each run of a command follows one of the bare import, so that a busy machine slows both alike. The
figures are medians, after a round that is not counted. Results are read in a voter's folder, in an
officer's, and in an officer's that is shared with other desks.
"""

import argparse
import csv
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from statistics import median
from typing import NamedTuple

from support.nodes.cluster import LocalCluster, eventually

QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]
BARE_IMPORT = [sys.executable, "-c", "import grpc"]
MEMBERS = 200
COUNTED_BALLOTS = 3
MAX_ROUNDS = 40
PLAIN = 'title = "Board"\nsealed = false'
SEALED = 'key_holder = "officer"'


class Case(NamedTuple):
    """A command, and the folder in which it is typed."""

    title: str
    folder: Path
    words: list[str]


class Club:
    """The folders of a voter and two officers, with open and counted elections of both kinds."""

    def __init__(self, folder: Path) -> None:
        self.voter = folder / "voter"
        self.officer = folder / "officer"
        self.shared = folder / "shared"
        self._fingerprints: dict[str, str] = {}
        self._codes: dict[str, Iterator[str]] = {}

    def set_up(self) -> None:
        """Hold the elections. The cluster's folder must be in the officer's."""
        (self.voter / "cluster").mkdir(parents=True)
        for name in ("cluster.toml", "ca.pem"):
            shutil.copy(self.officer / "cluster" / name, self.voter / "cluster")
        rows = [f"Member {number},m{number}@example.org,members" for number in range(MEMBERS)]
        (self.officer / "members.csv").write_text("\n".join(["name,email,group", *rows]))
        self._as_officer("roll", "import", "members.csv", "--codes=letters.csv", "--yes")

        self._as_officer("practice", "begin")
        for name in ("ordinary", "ordinary-counted"):
            self._as_officer("election", "draft", self._write_election(name, PLAIN))
            self._as_officer("election", "announce", name, "--yes")
        for name in ("secret", "secret-counted"):
            file = self._write_election(name, SEALED)
            announced = self._as_officer("election", "announce", file, "--yes", "--json")
            self._fingerprints[name] = json.loads(announced)["e"]
            self._await_stage(name, "open")
        for name in ("ordinary", "ordinary-counted", "secret", "secret-counted"):
            self._as_officer("election", "codes", name, f"--output={name}.csv")
            with (self.officer / f"{name}.csv").open(encoding="utf-8-sig") as codes:
                self._codes[name] = iter([row["code"] for row in csv.DictReader(codes)])
        for name in ("ordinary-counted", "secret-counted"):
            for _ in range(COUNTED_BALLOTS):
                cpu_s([*QUORATE, *self._vote(name)], self.voter)
            self._as_officer("election", "close", name, "--yes")
        self._await_stage("secret-counted", "opening")
        self._as_officer("election", "open", "secret-counted", "--yes")

        shutil.copytree(self.officer, self.shared, ignore=shutil.ignore_patterns("nodes"))
        cpu_s([*QUORATE, "desk", "share", "--output=handover"], self.shared)

    def _as_officer(self, *words: str) -> bytes:
        ran = subprocess.run([*QUORATE, *words], cwd=self.officer, capture_output=True, check=False)
        if ran.returncode:
            sys.exit(f"{words} has failed: {(ran.stdout + ran.stderr).decode()}")
        return ran.stdout

    def _write_election(self, name: str, kind: str) -> str:
        ends = (datetime.now(UTC) + timedelta(days=7)).isoformat(timespec="seconds")
        (self.officer / f"{name}.toml").write_text(
            f'name = "{name}"\ngroups = ["members"]\nends = {ends}\nclose_by_hand = true\n{kind}\n'
            '[[questions]]\ntext = "Who?"\nchoices = ["Ann", "Ben"]\n'
        )
        return f"{name}.toml"

    def _await_stage(self, name: str, stage: str) -> None:
        def is_reached() -> bool:
            status = json.loads(self._as_officer("election", "status", name, "--json"))
            return status["stage"].lower() == stage

        eventually(is_reached, f"{name} is {stage}", timeout_s=120)

    def _vote(self, election: str) -> list[str]:
        """Return the words with which the next member votes."""
        code = self.voter / f"{os.urandom(8).hex()}.code"
        code.write_text(next(self._codes[election]))
        shutil.copy(code, self.voter / f"{election}.code")  # to read the result with
        words = ["vote", election, "Ann", f"--code-from={code}", "--yes"]
        words.append(f"--ballot={code.with_suffix('.ballot')}")
        if election in self._fingerprints:
            words.append(f"--fingerprint={self._fingerprints[election]}")
        return words

    def cases(self) -> Iterator[Case]:
        """Yield the commands of one round, each for text and for JSON."""
        practice = json.loads(self._as_officer("practice", "begin", "--json"))["election"]
        for form, sample_member in (([], "alex"), (["--json"], "billie")):
            suffix = ", JSON" if form else ""
            yield Case(f"status{suffix}", self.officer, ["status", *form])
            # Only a sample member's vote reads the officer's folder.
            words = ["vote", practice, "2", f"--as={sample_member}", *form]
            yield Case(f"vote, practice{suffix}", self.officer, words)
            for kind in ("ordinary", "secret"):
                yield Case(f"vote, {kind}{suffix}", self.voter, [*self._vote(kind), *form])
                for folder in (self.voter, self.officer, self.shared):
                    words = ["election", "result", f"{kind}-counted", *form]
                    if folder == self.voter:
                        words.append(f"--read-with={kind}-counted.code")
                    yield Case(f"result, {kind}, {folder.name}{suffix}", folder, words)
        self._as_officer("election", "close", practice, "--yes")


def cpu_s(command: list[str], folder: Path) -> float:
    """Run a command, which must succeed, and return the CPU time of all its threads."""
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(command, cwd=folder, stdout=output, stderr=output)
        _, process.returncode, usage = os.wait4(process.pid, 0)
        if process.returncode:
            output.seek(0)
            sys.exit(f"{command} has failed: {output.read().decode()}")
    return usage.ru_utime + usage.ru_stime


def main() -> None:
    """Measure, and print a line for each command."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args().rounds
    if not 1 <= rounds <= MAX_ROUNDS:
        parser.error(f"it needs 1 to {MAX_ROUNDS} rounds")
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # an installed program is compiled
    runs: dict[str, list[tuple[float, float]]] = {}
    with tempfile.TemporaryDirectory() as scratch:
        club = Club(Path(scratch))
        club.officer.mkdir()
        with LocalCluster(club.officer / "cluster"):
            club.set_up()
            for _ in range(1 + rounds):
                for case in club.cases():
                    bare_s = cpu_s(BARE_IMPORT, case.folder)
                    command_s = cpu_s([*QUORATE, *case.words], case.folder)
                    runs.setdefault(case.title, []).append((command_s, bare_s))
    for title, (_, *counted) in sorted(runs.items()):
        command_ms = median(command_s for command_s, _ in counted) * 1000
        ratio = median(command_s / bare_s for command_s, bare_s in counted)
        print(f"{title:<34}{command_ms:6.0f} ms, {ratio:5.2f} times `import grpc`")


if __name__ == "__main__":
    main()
