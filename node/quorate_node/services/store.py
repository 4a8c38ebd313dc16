"""`quorate.v1.StoreService`: the officers' encrypted records, and their desks' leases."""

from quorate_node.application.office_store import StoreApplication
from quorate_node.auth.officers import REGISTRAR
from quorate_node.services.common import (
    Context,
    OfficerAuthorizer,
    call_timeout,
    outcome_table,
    unary_rpc,
)
from quorate_proto.v1 import store_pb2 as pb
from quorate_proto.v1 import store_pb2_grpc

_OUTCOMES = outcome_table(
    pb.CommitOutcome,
    ACCEPTED="DONE",
    LEASE_NOT_HELD="FENCED",
    REVISION_DIFFERS="CONFLICT",
    STORE_FULL="FULL",
)


class StoreService(store_pb2_grpc.StoreServiceServicer):
    """Serves registrars, and the public record to anybody."""

    def __init__(
        self, cluster_id: str, store: StoreApplication, officers: OfficerAuthorizer
    ) -> None:
        self._cluster_id = cluster_id
        self._store = store
        self._officers = officers

    @unary_rpc
    async def ReadRecords(
        self, request: pb.ReadRecordsRequest, context: Context
    ) -> pb.ReadRecordsResponse:
        """Return a page of the changes since a revision."""
        self._officers.check(context, REGISTRAR)
        response = await self._store.read(request.after, call_timeout(context))
        response.cluster_id = self._cluster_id
        return response

    @unary_rpc
    async def CommitRecords(
        self, request: pb.CommitRecordsRequest, context: Context
    ) -> pb.CommitRecordsResponse:
        """Apply changes atomically."""
        self._officers.check(context, REGISTRAR)
        outcome = await self._store.commit(request, call_timeout(context))
        return pb.CommitRecordsResponse(outcome=_OUTCOMES[outcome])

    @unary_rpc
    async def PutCommitPart(
        self, request: pb.PutCommitPartRequest, context: Context
    ) -> pb.PutCommitPartResponse:
        """Store one part of a large commit."""
        self._officers.check(context, REGISTRAR)
        stored = await self._store.put_part(request, call_timeout(context))
        return pb.PutCommitPartResponse(full=not stored)

    @unary_rpc
    async def PutLease(self, request: pb.PutLeaseRequest, context: Context) -> pb.PutLeaseResponse:
        """Take, renew or release a lease."""
        self._officers.check(context, REGISTRAR)
        is_held = await self._store.put_lease(request, call_timeout(context))
        return pb.PutLeaseResponse(held=is_held)

    @unary_rpc
    async def GetPublicRecord(
        self, request: pb.GetPublicRecordRequest, context: Context
    ) -> pb.GetPublicRecordResponse:
        """Return the public record, unless the caller has it."""
        content = await self._store.get_public_record(request.known_hash, call_timeout(context))
        return pb.GetPublicRecordResponse(content=content)
