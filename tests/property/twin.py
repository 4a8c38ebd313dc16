"""One life of a replica: a snapshot and log entries in, outcomes, digests and a snapshot out.

Standard input, in hexadecimal: a line with the snapshot to begin from (empty: from nothing),
then a line for each log entry. Standard output: for each entry the state's digest and the
outcomes, then a line with the snapshot at the end.
"""

import sys
from importlib import import_module

from quorate_replication.state.snapshot import digest, dump, load

try:
    machine = import_module("quorate_replication.state.machine")
except ModuleNotFoundError:  # this script also runs with older versions of the package
    machine = import_module("quorate_replication.state.elections")


def live(snapshot: bytes, entries: list[bytes]) -> list[str]:
    """Return the lines that this life writes."""
    state = load([snapshot]) if snapshot else machine.Elections()
    lines: list[str] = []
    for entry in entries:
        batch = machine.decode_batch(entry)
        outcomes = [] if batch is None else state.apply(batch)
        lines.append(" ".join([digest(state).hex(), *(outcome.name for outcome in outcomes)]))
    return [*lines, b"".join(dump(state)).hex()]


def main() -> None:
    """Live once."""
    snapshot, *entries = (bytes.fromhex(line) for line in sys.stdin.read().split("\n"))
    sys.stdout.write("\n".join(live(snapshot, entries)))


if __name__ == "__main__":
    main()
