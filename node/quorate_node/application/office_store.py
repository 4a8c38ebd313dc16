"""The officers' store: checks requests, and reads and writes it through the replica."""

from collections.abc import Callable
from typing import TypeVar

import grpc
from google.protobuf.message import Message

from quorate_common.data_format import STORE_NEEDS_FORMAT_6, DataFormat
from quorate_node.errors import Refusal, invalid
from quorate_proto import store_limits
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.store_limits import RECORD_ID_BYTES
from quorate_proto.v1 import store_pb2 as pb
from quorate_replication import Elections, Outcome, Replica
from quorate_replication.state.office_store import commit_error, lease_error, part_error

T = TypeVar("T")


class StoreApplication:
    """Reads and writes the store. Methods raise Refusal and ClusterError."""

    def __init__(self, replica: Replica, check_clock: Callable[[], None]) -> None:
        self._replica = replica
        self._check_clock = check_clock

    async def read(self, after: int, timeout_s: float) -> pb.ReadRecordsResponse:
        """Return a page of the changes after a revision."""
        summary, size, page, leases = await self._read(
            lambda state: (
                state.office.summary,
                state.office.size,
                state.office.page(after),
                state.office.running_leases(state.clock.now_us),
            ),
            timeout_s,
        )
        response = pb.ReadRecordsResponse(
            next=page.next_after,
            revision=summary.revision,
            head=summary.head,
            horizon=summary.horizon,
            used_bytes=size,
            recovery_key=b"" if after else summary.recovery_key,
            leases=[pb.StoreLease(name=name, holder=of.holder) for name, of in leases.items()],
        )
        for change in page.changes:
            response.records.add(id=change[:RECORD_ID_BYTES], value=change[RECORD_ID_BYTES:])
        return response

    async def public_record(self, known_hash: bytes, timeout_s: float) -> bytes | None:
        """Return the public record, unless it has this hash."""
        summary = await self._read(lambda state: state.office.summary, timeout_s)
        return None if summary.public_hash == known_hash else summary.public_record

    async def commit(self, request: pb.CommitRecordsRequest, timeout_s: float) -> Outcome:
        """Apply a commit."""
        command = commands.Command(commit_records=_serialize(request, commit_error(request)))
        outcome = await self._propose(command, timeout_s)
        if outcome is Outcome.MALFORMED:
            raise invalid(
                f"the changes must be a StoreChanges with different ids of {RECORD_ID_BYTES} bytes,"
                f" values of at most {store_limits.MAX_RECORD_BYTES} bytes, and a public record of"
                f" at most {store_limits.MAX_PUBLIC_RECORD_BYTES} bytes"
            )
        return outcome

    async def put_part(self, request: pb.PutCommitPartRequest, timeout_s: float) -> bool:
        """Store a part of a commit. Returns false if the quota forbids it."""
        command = commands.Command(put_commit_part=_serialize(request, part_error(request)))
        outcome = await self._propose(command, timeout_s)
        return outcome is Outcome.ACCEPTED

    async def put_lease(self, request: pb.PutLeaseRequest, timeout_s: float) -> bool:
        """Take, renew or release a lease. Returns whether the holder has it now."""
        command = commands.Command(put_lease=_serialize(request, lease_error(request)))
        outcome = await self._propose(command, timeout_s)
        return outcome is Outcome.ACCEPTED

    async def _read(self, query: Callable[[Elections], T], timeout_s: float) -> T:
        await self._check_format(timeout_s)
        return await self._replica.read_latest(query, timeout_s)

    async def _propose(self, command: commands.Command, timeout_s: float) -> Outcome:
        self._check_clock()  # every proposal carries a clock reading
        await self._check_format(timeout_s)
        return await self._replica.propose(command, timeout_s)

    async def _check_format(self, timeout_s: float) -> None:
        if self._replica.status.configuration.format >= DataFormat.V6:
            return
        await self._replica.barrier(timeout_s)  # this node may only be behind
        if self._replica.status.configuration.format < DataFormat.V6:
            raise Refusal(grpc.StatusCode.UNIMPLEMENTED, STORE_NEEDS_FORMAT_6)


def _serialize(request: Message, error: str) -> bytes:
    """Raise a request's error, or return it without unknown fields, which newer nodes may apply."""
    if error:
        raise invalid(error)
    request.DiscardUnknownFields()
    return request.SerializeToString()
