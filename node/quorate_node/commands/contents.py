"""`quorate-node contents`: summarize a state, for `quorate restore` and `quorate recover`.

The state comes from a backup on standard input, or from a stopped node. It is loaded in full, as a
node would load it, so a node accepts whatever this command accepts.

`quorate_operations.recovery.summary` reads the summary.
"""

import json
import re
import sys
from collections.abc import Iterator
from dataclasses import asdict
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from pathlib import Path
from typing import BinaryIO

from quorate_common.files.writing import atomic_write
from quorate_node.commands import streams
from quorate_node.config import lock_data_dir
from quorate_node.errors import SetupError
from quorate_proto.internal.command_pb2 import Attest
from quorate_replication.cluster_config import EMPTY_CONFIG, ClusterMember
from quorate_replication.errors import EngineStartError
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft.bootstrap import salvage_node
from quorate_replication.state import snapshot
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.election import Election, holds
from quorate_replication.state.limits import SnapshotError
from quorate_replication.state.machine import Elections
from quorate_replication.storage.disk import OsDisk

READ_BYTES = 1 << 20
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
# Matches the messages for data that a newer version has written.
_TOO_NEW = re.compile(r"\bupdate (it|Quorate)\b|\bnewer (than|version)\b|\bit is too old\b")
_EPILOG = """\
exit status:
  0   the summary was printed
  6   it is newer than this program, can't be read, or is damaged (--of then prints
      {"damaged": true})
  75  the node still runs
"""


def main(arguments: list[str]) -> int:
    """Print one JSON document, and return the exit status."""
    description = "Summarize a backup's or a stopped node's state as JSON. Changes nothing."
    parser = streams.make_parser("quorate-node contents", description, _EPILOG)
    parser.add_argument(
        "--of", metavar="DIR", type=Path, help="a stopped node's data folder (default: stdin)"
    )
    parser.add_argument("--to", metavar="FILE", type=Path, help="with --of: write the state there")
    args = parser.parse_args(arguments)
    if args.of is None:
        summary = _summarize(load_state(sys.stdin.buffer))
    else:
        summary = _read_data_dir(args.of, args.to)
    streams.print_result(json.dumps(summary) + "\n")
    return 0


def load_state(stream: BinaryIO) -> Elections:
    """Load a backup's state. Raises SetupError."""
    chunks = iter(lambda: stream.read(READ_BYTES), b"")
    try:
        return snapshot.load(chunks)
    except SnapshotError as error:
        raise SetupError(str(error)) from None


def _read_data_dir(data_dir: Path, target: Path | None) -> dict[str, object]:
    """Summarize a stopped node's data folder, and write its state to `target` if that is given."""
    if not data_dir.is_dir():
        raise SetupError(f"{data_dir} is not a folder")
    machine = ElectionMachine()
    with lock_data_dir(data_dir):
        try:
            salvaged = salvage_node(OsDisk(data_dir), machine)
        except EngineStartError as error:
            if _is_damage(error):
                streams.print_result(json.dumps({"damaged": True}) + "\n")
            raise SetupError(str(error)) from None
        if target is not None:
            _write_state(target, snapshot.dump(machine.state))

    member = salvaged.member
    own_entry = member.config.get(member.name) or ClusterMember(member.name)
    cluster_config = machine.state.cluster_config or EMPTY_CONFIG
    return {
        "cluster_id": member.cluster_id,
        "name": member.name,
        "counts": salvaged.counts,  # whether its vote counted, and it was not still catching up
        "index": salvaged.index,
        "term": salvaged.term,
        "damage": salvaged.damage,  # why the data may be incomplete, or ""
        "since": own_entry.since,  # the number of the configuration that added it or its disk
        # An incarnation is the random id of one data folder. `met` has those of the other members.
        "incarnation": None if member.standing.is_new_disk else member.incarnation.hex(),
        "met": {name: peer.incarnation.hex() for name, peer in member.known.items()},
        "seats": [asdict(entry) for entry in cluster_config.members],  # the members in the log
        **_summarize(machine.state),
    }


def _is_damage(error: EngineStartError) -> bool:
    """Return whether the data is at fault, rather than access to it or this program's age."""
    cause = error.__cause__
    if isinstance(cause, OSError):
        return isinstance(cause, FileNotFoundError)
    return not _TOO_NEW.search(str(error))


def _write_state(target: Path, stream: Iterator[bytes]) -> None:
    try:
        atomic_write(target, stream, replace=False)
    except OSError as error:
        raise SetupError(f"cannot write {target}: {error.strerror}") from None


def _summarize(state: Elections) -> dict[str, object]:
    """Return the fields that a backup's and a data folder's summary have in common."""
    clock = state.clock
    office = state.office.summary
    config = state.cluster_config
    sealed_boxes = [election.box for election in state.all_sealed()]
    return {
        "data_format": 0 if config is None else config.format,
        "members": clock.members,
        "cluster_time": _format_time(clock.now_us),
        "newest_time": _format_time(max(clock.readings.values(), default=NEVER_US)),
        "voters": state.roll.groups.of(state.roll.groups.names).voters,
        "names": sum(1 for _ in state.roll),
        "rights": _hash_rights(state).hex(),
        "elections": [_summarize_election(state, election) for election in state.in_order()],
        "signing_id": state.signed.log.cluster.hex(),
        "office": {"revision": office.revision, "recovery_key": office.recovery_key.hex()},
        # The sealed elections that officers have neither confirmed nor annulled, with their hashes.
        "unfinished_sealed": {
            election.name: election.box.e.hex()
            for election in state.in_order()
            if holds(election, SealedBox) and election.box.last_actions is None
        },
        "unattested": [
            _summarize_unattested(box)
            for box in sealed_boxes
            if Attest.KIND_FINAL not in box.attested
        ],
    }


def _summarize_unattested(box: SealedBox) -> dict[str, object]:
    """Summarize a sealed election whose final statement the nodes have not signed yet."""
    return {
        "definition": box.definition.decode(),
        "has_board": box.ballots is not None,
        "has_outcome": bool(box.outcome),
        # After a restore: the old nodes' receipt keys, encrypted, for another restore.
        "escrow": box.restored.escrow.hex() if box.restored else "",
    }


def _hash_rights(state: Elections) -> bytes:
    """Return a hash of who may vote, with which key and weight, and who may create elections."""
    creators = (state.creators.groups, state.creators.officers_alone)
    hasher = sha256(repr(creators).encode())
    for voter in state.roll:
        rights = (voter.name, voter.group, voter.key_version, voter.registered, voter.weight)
        hasher.update(repr(rights).encode())
    for electorate in state.electorates:
        hasher.update(electorate.id + electorate.log.root)
    return hasher.digest()


def _summarize_election(state: Elections, election: Election) -> dict[str, object]:
    if election.annulled_because:
        stage = "annulled"
    elif state.is_closed(election):
        stage = "closed"
    else:
        stage = "open"
    return {
        "name": election.name,
        "state": stage,
        "end_time": _format_time(election.end_us),
        "ballots": election.voted.voters,
        "is_meetings": bool(election.entitled),  # whether it is a vote of a meeting
    }


def _format_time(time_us: int) -> str | None:
    """Format a time as ISO 8601, or return None if it is not set."""
    if time_us == NEVER_US:
        return None
    return (_EPOCH + timedelta(microseconds=time_us)).isoformat()
