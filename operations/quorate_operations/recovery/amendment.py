"""Commands that a restore or a recovery applies to the new cluster's initial state."""

import time
from datetime import UTC, datetime, timedelta

from quorate_common.data_format import LATEST_FORMAT
from quorate_operations.processes.process_table import apply_command
from quorate_operations.recovery.inspect import node_command_output
from quorate_proto.internal import command_pb2 as pb

_EPOCH = datetime.fromtimestamp(0, UTC)


def new_batch() -> pb.Batch:
    """Return a batch without commands. It has no proposer, so the cluster clock stands still."""
    return pb.Batch(version=LATEST_FORMAT, clock_us=time.time_ns() // 1000)


def note_restore(batch: pb.Batch, data_time: datetime, open_until: datetime | None = None) -> None:
    """Add the command from which desks and members learn that later changes are lost."""
    to_us, until_us = (
        (each - _EPOCH) // timedelta(microseconds=1) for each in (data_time, open_until or _EPOCH)
    )
    note = pb.NoteRestore(to_us=to_us, at_us=batch.clock_us, open_until_us=until_us)
    batch.commands.add(note_restore=note)


def applied(batch: pb.Batch, state: bytes) -> bytes:
    """Return the state after a batch. Raises LocalError."""
    if not batch.commands:
        return state
    packed = batch.SerializeToString()
    return node_command_output(apply_command(), (len(packed).to_bytes(4), packed, state))
