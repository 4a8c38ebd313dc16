"""Backups are consistent, run one at a time, and are for operators only."""

import asyncio
from collections.abc import AsyncGenerator
from contextlib import asynccontextmanager
from typing import cast

import grpc
import pytest

from quorate_node.cluster.state_export import StateCopy
from quorate_node.cluster.status import StatusReporter
from quorate_node.sealed.record.record_store import RecordStore
from quorate_node.sealed.scheduled_backups import ScheduledBackups
from quorate_node.services import cluster as cluster_service
from quorate_node.services.cluster import BackupService
from quorate_node.services.common import Context, OfficerAuthorizer
from quorate_proto.v1.backup_pb2 import GetBackupRequest, GetBackupResponse
from quorate_replication.state.snapshot import digest, load
from support.state.state_commands import MEMBERS, NOON, Machine, register


class Node:
    """A node's view of itself, as far as a backup needs it."""

    name = "n1"

    def __init__(self) -> None:
        self.machine = Machine()
        self.machine.given(*(register(f"voter {number:04}") for number in range(2000)))
        self.machine.read(NOON)

    def is_upgrade_held(self) -> bool:
        return False

    @asynccontextmanager
    async def copy(self, _timeout_s: float) -> AsyncGenerator[StateCopy]:
        yield StateCopy(7, 2, NOON, self.machine.state.freeze())


class Caller:
    """A client that reads one part at a time, on request."""

    def __init__(self, role: str = "operator") -> None:
        self.parts: list[GetBackupResponse] = []
        self.takes = asyncio.Event()
        self.reached = asyncio.Event()
        self.status: grpc.StatusCode | None = None
        self.told = ""
        self._role = role

    def auth_context(self) -> dict[str, list[bytes]]:
        return {"peer_uri": [f"urn:quorate:officer:{self._role}".encode()]}

    def time_remaining(self) -> None:
        """No deadline."""

    def trailing_metadata(self) -> None:
        """Nothing yet."""

    async def write(self, part: GetBackupResponse) -> None:
        self.reached.set()
        await self.takes.wait()
        self.parts.append(part)

    async def abort(self, code: grpc.StatusCode, details: str, **_: object) -> None:
        self.status, self.told = code, details
        raise grpc.aio.AbortError(details)


def ask(service: BackupService, caller: Caller) -> asyncio.Task[None]:
    call = service.GetBackup(GetBackupRequest(), cast(Context, caller))
    return asyncio.create_task(call)


@pytest.fixture(scope="module")
def node() -> Node:
    return Node()


@pytest.fixture
def service(node: Node) -> BackupService:
    return BackupService(
        "c",
        OfficerAuthorizer(lab=False, is_revoked=lambda _: False),
        cast(StatusReporter, node),
        cast(RecordStore, None),  # nobody asks for files here
        cast(ScheduledBackups, None),
    )


async def test_a_backup_is_consistent_despite_concurrent_writes(
    node: Node, service: BackupService
) -> None:
    before = digest(node.machine.state)
    caller = Caller()
    call = ask(service, caller)
    await caller.reached.wait()
    node.machine.given(register("a latecomer"))
    caller.takes.set()
    await call
    header, *pieces, end = caller.parts
    assert (header.header.index, tuple(header.header.members)) == (7, MEMBERS)
    assert len(pieces) > 1, "all of it came in one message"
    state = b"".join(piece.state for piece in pieces)
    assert end.end.state_bytes == len(state)
    assert digest(load([state])) == before


async def test_backups_run_one_at_a_time(service: BackupService) -> None:
    first, second, third = Caller(), Caller(), Caller()
    making = ask(service, first)
    await first.reached.wait()
    with pytest.raises(grpc.aio.AbortError):
        await ask(service, second)
    assert second.status is grpc.StatusCode.RESOURCE_EXHAUSTED
    assert "ask another" in second.told
    making.cancel()  # she has gone
    with pytest.raises(asyncio.CancelledError):
        await making
    third.takes.set()
    await ask(service, third)
    assert third.parts[-1].HasField("end")


async def test_a_stalled_client_does_not_block_backups(
    service: BackupService, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cluster_service, "WRITE_TIMEOUT_S", 0.05)
    caller = Caller()
    with pytest.raises(grpc.aio.AbortError):
        await ask(service, caller)
    assert "read nothing" in caller.told


async def test_the_registrar_may_not_make_a_backup(service: BackupService) -> None:
    caller = Caller("registrar")
    with pytest.raises(grpc.aio.AbortError):
        await ask(service, caller)
    assert caller.status is grpc.StatusCode.PERMISSION_DENIED
