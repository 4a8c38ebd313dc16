"""A node that breaks one promise on purpose: the chaos run must find it out.

    python -m chaos.broken_node MUTATION --config node.toml

Everything else is the real node. `BROKEN` tells which promises can be broken, and how.
"""

import asyncio
import os
import socket
import sys
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import replace
from typing import TypeVar
from unittest import mock

from quorate_common.address import split_address
from quorate_common.resolver import ResolvedAddress
from quorate_node.__main__ import main
from quorate_node.sealed.comparison import BoardComparer
from quorate_node.sealed.record import documents
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.v1.store_pb2 import CommitRecordsRequest
from quorate_replication import Elections, Outcome, Replica
from quorate_replication.state.collections import SortedMap
from quorate_replication.state.commands import voting as ballots
from quorate_replication.state.office_store import OfficeStore
from quorate_replication.state.roll import voters
from quorate_replication.state.roll.voters import Voter
from quorate_replication.storage import disk
from quorate_replication.transport.dialer import Dialer

T = TypeVar("T")
RESOLVE_S = 3.0


def acknowledge_before_commit() -> None:
    """Say that a ballot was counted when it is only on its way."""
    propose = Replica.propose_all
    under_way: set[asyncio.Task[Sequence[Outcome]]] = set()

    async def at_once(
        self: Replica, commands: Sequence[pb.Command], timeout_s: float
    ) -> Sequence[Outcome]:
        if not all(command.HasField("cast_ballot") for command in commands):
            return await propose(self, commands, timeout_s)
        task = asyncio.create_task(propose(self, commands, timeout_s))
        under_way.add(task)
        task.add_done_callback(under_way.discard)
        return [Outcome.ACCEPTED] * len(commands)

    Replica.propose_all = at_once  # type: ignore[method-assign]


def no_dedup() -> None:
    """Count a ballot again when it comes again, or another one of the same voter; and a commit."""
    cast = Elections.apply

    def apply(self: Elections, batch: pb.Batch) -> list[Outcome]:
        for command in batch.commands:
            if command.WhichOneof("kind") == "cast_ballot":
                _forget(self, command.cast_ballot)
        return cast(self, batch)

    commit = OfficeStore.commit

    def commit_again(self: OfficeStore, command: CommitRecordsRequest) -> Outcome:
        if self.has_committed(command.request_id):
            command.request_id, command.revision = command.request_id[::-1], self.summary.revision
            if command.parts:  # which are gone
                command.parts, command.changes = 0, b""
        return commit(self, command)

    Elections.apply = apply  # type: ignore[method-assign]
    OfficeStore.commit = commit_again  # type: ignore[method-assign]


def _forget(state: Elections, ballot: pb.CastBallot) -> None:
    election = state.elections.get(ballot.election_name)
    if election is None or ballot.bearer.voter_name not in election.participation:
        return
    forgetful = replace(election.copy(), participation=SortedMap[bytes]())
    state.elections[election.name] = forgetful


def stale_reads() -> None:
    """Answer from what this node has, however far it is behind."""

    async def read_latest(self: Replica, query: Callable[[Elections], T], timeout_s: float) -> T:
        del timeout_s
        return await self.read(query)

    Replica.read_latest = read_latest  # type: ignore[method-assign]


def no_sync() -> None:
    """Call bytes durable that the disk may still forget."""
    setattr(disk, "os", _Careless())  # noqa: B010 - a module attribute that has a type


class _Careless:
    """The module os, but for what takes long."""

    def __getattr__(self, name: str) -> object:
        return getattr(os, name)

    def fdatasync(self, _: int) -> None: ...

    def fsync(self, _: int) -> None: ...


def forgetful_board() -> None:
    """Leave every second voter off the board of a sealed election, despite their receipts."""

    def unpack(packed: bytes) -> Voter:
        voter = voters.unpack(packed)
        return voter if voter.number % 2 else voter._replace(number=0)

    async def nothing_missing(*_: object, **__: object) -> list[pb.PutNote] | None:
        return []

    setattr(documents, "unpack", unpack)  # noqa: B010 - as below
    setattr(BoardComparer, "missing", nothing_missing)  # noqa: B010


def everybody_entitled() -> None:
    """Take every member's and every card's ballot in a meeting, whoever is entitled."""
    weight_of = ballots._weight_of  # noqa: SLF001

    def of_anybody(election, voter, card) -> int:
        return 1 if election.entitled else weight_of(election, voter, card)

    ballots._weight_of = of_anybody  # noqa: SLF001


def no_fencing() -> None:
    """Take anybody for the holder of a lease."""
    OfficeStore._holds = lambda *_: True  # noqa: SLF001


def shared_resolver() -> None:
    """Look all peers up in the event loop's few threads, which an unanswered name uses up."""

    async def resolve(self: Dialer) -> list[ResolvedAddress]:
        host, port = split_address(self._address)
        async with asyncio.timeout(RESOLVE_S):
            records = await self._loop.getaddrinfo(host, port, type=socket.SOCK_STREAM)
        return [(family, address) for family, _, _, _, address in records]

    assert hasattr(Dialer, "_resolve")
    Dialer._resolve = resolve  # noqa: SLF001


def unchecked_files() -> None:
    """Go on writing to open files, whether or not a path still names them."""

    def check_nothing(_: object) -> None: ...

    for check in ("PinnedDisk.check", "PinnedDisk.check_names", "_PinnedFile.check"):
        mock.patch(f"quorate_replication.storage.pinned_disk.{check}", check_nothing).start()


def blocking_log() -> None:
    """Let every thread write its own log lines, and wait until somebody reads them."""
    mock.patch("quorate_node.__main__.queue_output", nullcontext).start()


BROKEN: dict[str, Callable[[], None]] = {
    "acknowledge-before-commit": acknowledge_before_commit,
    "no-dedup": no_dedup,
    "stale-reads": stale_reads,
    "no-sync": no_sync,
    "forgetful-board": forgetful_board,
    "everybody-entitled": everybody_entitled,
    "no-fencing": no_fencing,
    "shared-resolver": shared_resolver,
    "unchecked-files": unchecked_files,
    "blocking-log": blocking_log,
}


if __name__ == "__main__":
    BROKEN[sys.argv.pop(1)]()
    sys.exit(main())
