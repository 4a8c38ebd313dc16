"""What an electorate costs: announcing beside importing, and a record after many elections.

    PYTHONPATH=tests .venv/bin/python -P benchmarks/electorate.py [--voters 100000] [--past 100]

The commands import a list into an empty cluster, and announce a plain election and a secret ballot
for all of it. Each time is shown with its ratio to the import's. CPU time is the command's. The
first announcement also indexes the new members.

On a second cluster, five members hold a secret ballot, then `--past` more, and then another. The
sizes of the first and the last record are compared, with `codes` and without. Half of the past
elections have `codes`.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

from quorate_client import Client
from quorate_client.sync import download_record
from quorate_office.elections import manage
from quorate_office.votes.lookup import look_up
from quorate_record.formats import archive
from support.clubs.electorates import (
    HELD,
    PLAIN,
    USUAL,
    announce_file,
    import_members,
    write_election,
)
from support.nodes.cluster import LocalCluster

QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]


def main() -> None:
    """Measure, and print two tables."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--voters", type=int, default=100_000)
    parser.add_argument("--past", type=int, default=100)
    parser.add_argument("--nodes", type=int, default=3)
    options = parser.parse_args()
    _print_row(f"{options.voters:,} members", "seconds", "ratio", "CPU seconds", "ratio")
    with _folder(options.nodes) as folder:
        _time_announcing(folder, options.voters)
    _print_row("record, bytes", "first", f"after {options.past}", "ratio")
    with _folder(nodes=1) as folder, Client(folder / "cluster") as client:
        _size_records(client, folder, options.past)


@contextmanager
def _folder(nodes: int) -> Generator[Path]:
    with tempfile.TemporaryDirectory() as scratch:
        os.environ["XDG_STATE_HOME"] = f"{scratch}/state"
        with LocalCluster(Path(scratch) / "cluster", nodes=nodes):
            yield Path(scratch)


def _time_announcing(folder: Path, voters: int) -> None:
    def run(*words: str) -> tuple[float, float]:
        began, used = time.monotonic(), sum(os.times()[2:4])
        command = [*QUORATE, *words, "--json"]
        done = subprocess.run(command, cwd=folder, check=False, capture_output=True, text=True)
        if done.returncode:
            sys.exit(done.stdout + done.stderr)
        return time.monotonic() - began, sum(os.times()[2:4]) - used

    rows = (f"Agnes Family{at},m{at}@example.org,{at + 1}" for at in range(voters))
    (folder / "members.csv").write_text("\n".join(["name,email,member number", *rows]))
    times = {"import": run("roll", "import", "members.csv", "--codes=letters.csv")}
    run("election", "draft", write_election(folder, "plain", PLAIN).name)
    secret = write_election(folder, "secret", HELD).name
    times["announce, plain"] = run("election", "announce", "plain", "--yes")
    times["announce, secret"] = run("election", "announce", secret, "--yes")
    for name, figures in times.items():
        pairs = zip(figures, times["import"], strict=True)
        _print_row(name, *(cell for one, of in pairs for cell in (f"{one:.1f}", f"{one / of:.2f}")))
    with Client(folder / "cluster") as client:
        if [each.entries for each in client.list_electorates()] != [voters, voters]:
            sys.exit("an electorate is incomplete")


def _size_records(client: Client, folder: Path, past: int) -> None:
    def hold(name: str, settings: str) -> int:
        announce_file(client, write_election(folder, name, HELD, settings))
        files = archive.read(download_record(client, client.get_election(name).sealed))
        manage.annul(client, folder, look_up(client, name), "a benchmark")
        return sum(map(len, files.values()))  # the archive pads them

    import_members(client, folder, [f"Member {at}" for at in range(5)])
    first = hold("own-a", USUAL), hold("roll-a", "")
    for at in range(past):
        hold(f"past-{at}", USUAL if at % 2 else "")
    last = hold("own-b", USUAL), hold("roll-b", "")
    for name, before, after in zip(("with codes", "without"), first, last, strict=True):
        _print_row(name, f"{before:,}", f"{after:,}", f"{after / before:.2f}")


def _print_row(name: str, *cells: str) -> None:
    print(f"{name:<20}", *(f"{each:>11}" for each in cells), flush=True)


if __name__ == "__main__":
    main()
