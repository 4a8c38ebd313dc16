"""The commands of the officers' store. Each is a serialized request of `StoreService`.

This file decodes them. `state/office_store.py` explains the store, and has its rules.
"""

from google.protobuf.message import DecodeError

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.v1.store_pb2 import CommitRecordsRequest, PutCommitPartRequest, PutLeaseRequest
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore

COMMANDS = frozenset(("commit_records", "put_commit_part", "put_lease"))


def apply(state: StateStore, command: pb.Command, batch: pb.Batch) -> Outcome:
    """Apply one of `COMMANDS`."""
    if batch.version < DataFormat.V6:
        return Outcome.MALFORMED
    now_us = state.clock.now_us
    # A lease or an upload lasts from this time. The proposer's clock counts too, because the
    # cluster clock stands still while the cluster is idle.
    start_us = max(now_us, batch.clock_us) if limits.is_time(batch.clock_us) else now_us
    try:
        if command.HasField("put_lease"):
            lease = PutLeaseRequest.FromString(command.put_lease)
            return state.office.put_lease(lease, now_us, start_us)
        if command.HasField("put_commit_part"):
            part = PutCommitPartRequest.FromString(command.put_commit_part)
            return state.office.put_part(part, start_us)
        commit = CommitRecordsRequest.FromString(command.commit_records)
    except DecodeError:
        return Outcome.MALFORMED

    is_repeated = state.office.has_committed(commit.request_id)
    outcome = state.office.commit(commit)
    if commit.purge and outcome is Outcome.ACCEPTED and not is_repeated:
        state.forgetting.record()  # makes the nodes remove the earlier values from their disks
    return outcome
