"""`quorate-node contents`: what a state holds, in numbers; for `quorate restore` and `recover`.

The state is a backup's, from standard input, or that of a node that is down. It is read from its
first to its last byte as a node would read it, so what this takes a node takes.
"""

import argparse
import json
import os
import sys
from collections.abc import Iterator
from dataclasses import asdict
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from pathlib import Path
from typing import BinaryIO

from quorate_node.commands import outputs
from quorate_node.errors import SetupError
from quorate_node.settings.data_folder import open_data_folder
from quorate_replication.errors import EngineStartError
from quorate_replication.raft.running.remains import remains_of
from quorate_replication.roster import NOBODY, Seat
from quorate_replication.state import snapshot
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.election import Election
from quorate_replication.state.elections import Elections
from quorate_replication.storage.os_disk import OsDisk

READ_BYTES = 1 << 20
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_EPILOG = """\
exit status:
  0   here it is
  6   it is damaged, newer than this program, or can't be read
  75  the node still runs
"""


def main(arguments: list[str]) -> int:
    """Print one JSON document, and return the exit status."""
    parser = argparse.ArgumentParser(
        prog="quorate-node contents",
        description="Tell as JSON what a state holds. Nothing is changed.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "--of", metavar="DIR", type=Path, help="a stopped node's data; else standard input"
    )
    parser.add_argument("--to", metavar="FILE", type=Path, help="with --of: write the state there")
    given = parser.parse_args(arguments)
    try:
        told = _read(sys.stdin.buffer) if given.of is None else _remains(given.of, given.to)
    except SetupError as flaw:
        outputs.complain(f"error: {flaw}\n")
        return flaw.exit_status
    outputs.tell(json.dumps(told) + "\n")
    return 0


def _read(stream: BinaryIO) -> dict[str, object]:
    try:
        return _summary(snapshot.load(iter(lambda: stream.read(READ_BYTES), b"")))
    except snapshot.SnapshotError as flaw:
        raise SetupError(str(flaw)) from None


def _remains(data: Path, target: Path | None) -> dict[str, object]:
    if not data.is_dir():
        raise SetupError(f"{data} is not a folder")
    with open_data_folder(data):
        try:
            found = remains_of(OsDisk(data))
        except EngineStartError as flaw:
            raise SetupError(str(flaw)) from None
        if target is not None:
            _write(target, snapshot.dump(found.state))
    member = found.member
    return {
        "cluster_id": member.cluster_id,
        "name": member.name,
        "counts": found.counts,
        "index": found.index,
        "term": found.term,
        "damage": found.damage,
        "since": (member.roster.get(member.name) or Seat(member.name)).since,
        "incarnation": None if member.standing.is_new_disk else member.incarnation.hex(),
        "met": {name: known.incarnation.hex() for name, known in member.known.items()},
        "seats": [asdict(seat) for seat in (found.state.roster or NOBODY).seats],
        **_summary(found.state),
    }


def _write(target: Path, stream: Iterator[bytes]) -> None:
    try:
        descriptor = os.open(target, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        with os.fdopen(descriptor, "wb") as file:
            for piece in stream:
                file.write(piece)
            file.flush()
            os.fsync(descriptor)
    except OSError as flaw:
        raise SetupError(f"cannot write {target}: {flaw.strerror}") from None


def _summary(state: Elections) -> dict[str, object]:
    clock = state.clock
    return {
        "members": clock.members,
        "cluster_time": _time(clock.now_us),
        "newest_time": _time(max(clock.readings.values(), default=NEVER_US)),
        "voters": sum(voter.registered for voter in state.roll),
        "names": sum(1 for _ in state.roll),
        "rights": _rights(state).hex(),
        "elections": [_election(state, election) for election in state.in_order()],
    }


def _rights(state: Elections) -> bytes:
    """Return a hash of who may vote, with which key and weight, and who may create elections."""
    hashed = sha256(repr((state.creators.groups, state.creators.officers_alone)).encode())
    for voter in state.roll:
        rights = (voter.name, voter.group, voter.key_version, voter.registered, voter.weight)
        hashed.update(repr(rights).encode())
    return hashed.digest()


def _election(state: Elections, election: Election) -> dict[str, object]:
    closed = "closed" if state.is_closed(election) else "open"
    return {
        "name": election.name,
        "state": "annulled" if election.annulled_because else closed,
        "end_time": _time(election.end_us),
        "ballots": len(election.participation),
    }


def _time(moment_us: int) -> str | None:
    """Write a time as ISO 8601; None for none."""
    if moment_us == NEVER_US:
        return None
    return (_EPOCH + timedelta(microseconds=moment_us)).isoformat()
