"""How a shared store grows over ten elections with their mailings, before and after packing.

    PYTHONPATH=tests:benchmarks python -P benchmarks/ten_elections.py [--members 600]

Each election mails an invitation, a reminder to the 40% who have not voted, and the result. One
member in twenty has no address. The table has the store's records after each election, and again
after `quorate mail pack`. Exits with 1 if a goal is missed, or if packing changes a batch's counts.
"""

import argparse
import sqlite3
import subprocess
import sys
import tempfile
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

from quorate_client import Ballot, Client, VoterKey
from quorate_office.mail import Mailer, State
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.announced import Electorate
from support.nodes.cluster import LocalCluster
from support.processes import programs
from whole_election import TURNOUT, Sink

ELECTIONS = 10
WITHOUT_ADDRESS_EVERY = 20
MAX_GROWTH = 1.5
MAX_MAIL_BYTES = 16
DEFINITION = """name = "{name}"
title = "{name}"
groups = ["members"]
ends = {ends}
sealed = false
codes = "election"
close_by_hand = true
officers_see_voters = true

[[questions]]
text = "Who?"
choices = ["Ann", "Ben"]
"""


class Size(NamedTuple):
    """The store's records, and what they take of the cluster's limit."""

    records: int
    used_bytes: int


class Union:
    """An organisation with a shared folder, whose officer uses commands."""

    def __init__(self, folder: Path, client: Client) -> None:
        self._folder = folder
        self._client = client

    def command(self, *words: str) -> None:
        """Run `quorate`, which must succeed."""
        command = [programs.installed("quorate"), *words]
        ran = subprocess.run(command, cwd=self._folder, capture_output=True, text=True, check=False)
        if ran.returncode:
            sys.exit(f"quorate {' '.join(words)}: {ran.stderr}")

    def found(self, members: int, smtp_url: str) -> None:
        """Import the members, and share the folder."""
        rows = ["name,email"]
        for number in range(members):
            address = f"m{number}@example.org" if number % WITHOUT_ADDRESS_EVERY else ""
            rows.append(f"Member {number},{address}")
        (self._folder / "members.csv").write_text("\n".join(rows), "utf-8")
        self.command("roll", "import", "members.csv", "--codes=letters.csv")
        mail = ("--from=vote@example.org", f"--smtp={smtp_url}", "--url=https://vote.example.org")
        self.command("organisation", "set", "--name=Union", *mail)
        self.command("desk", "share", "--output=handover")

    def elect(self, name: str) -> None:
        """Hold an election with its three mailings."""
        ends = (datetime.now(UTC) + timedelta(days=1)).isoformat(timespec="seconds")
        (self._folder / f"{name}.toml").write_text(DEFINITION.format(name=name, ends=ends), "utf-8")
        self.command("election", "draft", f"{name}.toml")
        self.command("election", "announce", name, "--yes")
        self.command("mail", "invite", name, "--yes")
        self._vote(name)
        self.command("mail", "remind", name, "--yes")
        self.command("election", "close", name, "--yes")
        self._client.wait_results(name)
        self.command("mail", "results", name, "--yes")

    def _vote(self, name: str) -> None:
        letters = Electorate.of(self._client, codes_in(self._folder), name).letters()
        ballots = list[Ballot]()
        for letter in letters[: round(len(letters) * TURNOUT)]:
            key: VoterKey = self._client.voter_by_code(code=letter.code)
            ballots.append(Ballot(name, key, vote=[[0]]))
        self._client.cast_ballots(ballots)

    def pack(self, name: str) -> int:
        """Pack an election's mail, and return how many mails were delivered."""
        mailer = Mailer(self._folder)
        batches = mailer.batches(name)
        self.command("mail", "pack", name)
        if mailer.batches(name) != batches:
            sys.exit(f"packing has changed the counts of {name}")
        return sum(batch.counts[State.SENT] for batch in batches)

    def size(self) -> Size:
        """Return the store's present size."""
        with closing(sqlite3.connect(self._folder / "office.sqlite")) as copy:
            [(records,)] = copy.execute("SELECT count(*) - 1 FROM office_records")
        return Size(records, self._client.read_records(2**63).used_bytes)


def main() -> None:
    """Hold the elections, and print the table and the two goals."""
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--members", type=int, default=600)
    options = parser.parse_args()
    packed_sizes = list[Size]()
    delivered = 0
    with (
        tempfile.TemporaryDirectory(prefix="ten-elections-") as scratch,
        LocalCluster(Path(scratch) / "cluster", nodes=1) as cluster,
        Client(cluster.folder) as client,
        Sink() as sink,
    ):
        union = Union(Path(scratch), client)
        union.found(options.members, sink.url)
        before = union.size()
        print("| Election | Records | Records once packed | KiB once packed |")
        for number in range(1, ELECTIONS + 1):
            union.elect(f"board-{number}")
            whole = union.size()
            delivered += union.pack(f"board-{number}")
            packed = union.size()
            packed_sizes.append(packed)
            cells = (number, whole.records, packed.records, packed.used_bytes // 1024)
            print("|", " | ".join(f"{cell:,}" for cell in cells), "|", flush=True)
        sink.shutdown()

    growth = packed_sizes[-1].records / packed_sizes[0].records
    mail_bytes = (packed_sizes[-1].used_bytes - before.used_bytes) / delivered
    print(f"Records after ten elections over those after one: {growth:.2f} (goal {MAX_GROWTH})")
    print(f"Bytes that the store grew by for each mail: {mail_bytes:.1f} (goal {MAX_MAIL_BYTES})")
    if growth > MAX_GROWTH or mail_bytes > MAX_MAIL_BYTES:
        sys.exit(1)


if __name__ == "__main__":
    main()
