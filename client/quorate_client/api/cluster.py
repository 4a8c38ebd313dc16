"""Operators' calls: membership changes and backups. A member here is a node of the cluster."""

import asyncio
import os
from collections.abc import Callable, Iterable, Sequence
from datetime import timedelta
from typing import Literal, TypeVar

from quorate_client import validation
from quorate_client.api.status import StatusApi
from quorate_client.files.backup import Backup, BackupEncoder, MemoryEncoder
from quorate_client.files.output import BACKUP, check_output
from quorate_client.models import (
    PutMember,
    PutMemberOutcome,
    RemovedMember,
    RemoveMemberOutcome,
    parse_outcome,
)
from quorate_client.survey import reaches_majority
from quorate_client.transport.call import Method
from quorate_client.transport.fan_out import ask_each
from quorate_client.transport.streams import InvalidResponse, download
from quorate_proto.v1 import members_pb2 as pb
from quorate_proto.v1.backup_pb2 import (
    GetBackupRequest,
    GetBackupResponse,
    GetReceiptKeyRequest,
    GetReceiptKeyResponse,
    RecordBackupRequest,
)
from quorate_proto.v1.backup_pb2_grpc import BackupServiceStub
from quorate_proto.v1.cluster_pb2 import ReportSchedulerRequest
from quorate_proto.v1.cluster_pb2_grpc import ClusterServiceStub
from quorate_proto.v1.members_pb2 import Member
from quorate_proto.v1.members_pb2_grpc import MemberServiceStub

Q = TypeVar("Q")
A = TypeVar("A")
Purpose = Literal["add", "move", "replace"]
_PURPOSES = {
    "add": pb.PUT_MEMBER_PURPOSE_ADD,
    "move": pb.PUT_MEMBER_PURPOSE_MOVE,
    "replace": pb.PUT_MEMBER_PURPOSE_REPLACE,
}
ATTEMPT_TIMEOUT_S = 10.0
HEDGE_DELAY_S = 4.0
"""A node first probes every member and any new address, so hedging early would waste work."""


class ClusterApi(StatusApi):
    """Changes the cluster's membership, and takes backups."""

    async def list_members(self) -> Sequence[Member]:
        """Return the members in name order, and which of them are voting members (operator).

        The list comes from a node that reaches a majority, if there is one.
        """
        members = await self._list_members()
        if reaches_majority(members):
            return members
        # The node that answered may be cut off. This makes the next call go to a better one.
        view = await self._majority_view()
        if reaches_majority(view.nodes):
            return await self._list_members()
        return members

    async def _list_members(self) -> Sequence[Member]:
        response = await self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S).run(
            self._routes.officers("operator"),
            lambda channel: MemberServiceStub(channel).ListMembers,
            pb.ListMembersRequest(),
            mutates=False,
            hedge_delay_s=HEDGE_DELAY_S,
        )
        return tuple(response.members)

    async def put_member(  # noqa: PLR0913 - a member has that many addresses
        self,
        name: str,
        purpose: Purpose,
        *,
        client: str = "",
        officer: str = "",
        peer: str = "",
        even_unreachable: bool = False,
    ) -> PutMember:
        """Add a member, move it, or replace its disk (operator).

        `client`, `officer` and `peer` are its host:port addresses for voters, officers and other
        members. A moved or replaced member keeps any address that you omit. The change is refused
        if the members cannot reach `peer`, unless `even_unreachable` is set.
        """
        if purpose not in _PURPOSES:
            raise ValueError(f"purpose must be one of {', '.join(_PURPOSES)}, not {purpose!r}")
        member = pb.Member(
            name=validation.text(name, "name"),
            client_endpoint=client,
            officer_endpoint=officer,
            peer_endpoint=peer,
        )
        call = self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S)
        response = await call.run(
            self._routes.officers("operator"),
            lambda channel: MemberServiceStub(channel).PutMember,
            pb.PutMemberRequest(
                member=member,
                purpose=_PURPOSES[purpose],
                accepted=[pb.RISK_UNREACHABLE] if even_unreachable else [],
                request_id=call.request_id,
            ),
            mutates=True,
            hedge_delay_s=HEDGE_DELAY_S,
        )
        outcome = parse_outcome(PutMemberOutcome, response.outcome, call.request_id)
        return PutMember(outcome, response.members, response.reason)

    async def remove_member(
        self, name: str, *, even_without_majority: bool = False
    ) -> RemovedMember:
        """Remove a member, whose node then stops (operator).

        The change is refused unless a majority of the remaining members responds. If you override
        that with `even_without_majority`, no ballot is accepted until a majority is back.
        """
        call = self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S)
        response = await call.run(
            self._routes.officers("operator"),
            lambda channel: MemberServiceStub(channel).RemoveMember,
            pb.RemoveMemberRequest(
                name=validation.text(name, "name"),
                accepted=[pb.RISK_NO_MAJORITY] if even_without_majority else [],
                request_id=call.request_id,
            ),
            mutates=True,
            hedge_delay_s=HEDGE_DELAY_S,
        )
        outcome = parse_outcome(RemoveMemberOutcome, response.outcome, call.request_id)
        return RemovedMember(outcome, response.members, response.reason)

    async def backup(
        self,
        file: str | os.PathLike[str],
        *,
        progress: Callable[[int], None] | None = None,
        files: Iterable[tuple[str, bytes]] = (),
    ) -> Backup:
        """Write an encrypted backup of the whole cluster to a file, atomically (operator).

        Only the cluster's `backup.key` opens it. It has the nodes' receipt keys and settings, and
        the registrar's key if the profile has that. `files` are the names and contents of further
        members of the archive: `quorate backup` adds the desk's.

        `progress` receives the number of bytes so far, which drops if the download restarts at
        another node. The client's `timeout_s` limits the time without progress.
        """
        from quorate_client.backups.single import write_backup  # noqa: PLC0415 - loads pyrage

        path = validation.path(file, "file")
        self._check_open()
        check_output(path, BACKUP)
        encoder = MemoryEncoder()
        await self.stream_backup(encoder, progress=progress)
        offers = await self.get_receipt_keys()
        backup = encoder.finish(path)
        return await asyncio.to_thread(write_backup, backup, self._profile, offers, files)

    async def stream_backup(
        self, encoder: BackupEncoder, *, progress: Callable[[int], None] | None = None
    ) -> None:
        """Pass the cluster's state to `encoder`, in verified parts and unencrypted (operator)."""
        self._check_open()

        def on_part(part: GetBackupResponse) -> bool:
            """Pass a part to the encoder, and return whether it was the last."""
            match part.WhichOneof("part"):
                case "header":
                    part.header.authorities = self._profile.all_cas
                    encoder.begin(part.header)
                case "state":
                    encoder.add(part.state)
                case "files":
                    encoder.add_files(part.files)
                case "end" if encoder.is_complete(part.end):
                    return True
                case _:
                    raise InvalidResponse("the backup does not match the checksum that it sent")
            if progress is not None:
                progress(encoder.written_bytes)
            return False

        await download(
            self._routes.officers("operator"),
            lambda channel: BackupServiceStub(channel).GetBackup,
            GetBackupRequest(with_files=True),
            on_part,
            timeout_s=self._timeout_s,
        )

    async def get_receipt_keys(self) -> Sequence[GetReceiptKeyResponse]:
        """Return the receipt key and settings of each node that answers, in name order (operator).

        A node encrypts its key to the public key in its own `backup.pub`.
        """
        responses = await self._ask_each(
            lambda channel: BackupServiceStub(channel).GetReceiptKey, GetReceiptKeyRequest()
        )
        by_name = {response.node_name: response for response in responses}  # one for each node
        return [by_name[name] for name in sorted(by_name)]

    async def record_backup(self, interval: timedelta, receipt_keys: Sequence[bytes]) -> None:
        """Tell each node that answers of a verified backup with these receipt keys (operator).

        The nodes report it as old if no other follows within twice the `interval`.
        """
        request = RecordBackupRequest(receipt_keys=receipt_keys)
        request.interval.FromTimedelta(interval)
        await self._ask_each(lambda channel: BackupServiceStub(channel).RecordBackup, request)

    async def report_scheduler(self, report: ReportSchedulerRequest) -> None:
        """Tell each node that answers how a backup scheduler is doing (operator)."""
        await self._ask_each(lambda channel: ClusterServiceStub(channel).ReportScheduler, report)

    async def _ask_each(self, method: Method[Q, A], request: Q) -> list[A]:
        """Send a request once to every known endpoint, and return the responses that arrive."""
        self._check_open()
        route = self._routes.officers("operator")
        replies = await ask_each(route, method, request, timeout_s=ATTEMPT_TIMEOUT_S)
        return list(replies.answers.values())
