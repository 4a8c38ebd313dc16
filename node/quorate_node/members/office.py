"""Who the members are, for operators: shown, and changed through the log."""

import asyncio
import socket
from collections.abc import Collection, Sequence
from contextlib import suppress
from time import monotonic

from quorate_node.members import wishes
from quorate_node.members.own_status import OwnStatus
from quorate_node.members.peers import Peers
from quorate_proto.v1 import members_pb2 as pb
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_replication import NotCommitted
from quorate_replication.roster import Roster, Seat

LOOK_S = 2.0
"""How long a list waits to be current, and a machine may take to answer."""


class MemberOffice:
    """One node's answers to operators.

    Args:
        own: how this node is, and its replica, which has the list.
        peers: how the others are.
    """

    def __init__(self, own: OwnStatus, peers: Peers) -> None:
        self._name = own.name
        self._replica = own.replica
        self._own = own
        self._peers = peers

    async def members(self, roster: Roster | None = None) -> Sequence[pb.Member]:
        """Return them all; without a majority, as far as this node knows."""
        if roster is None:
            with suppress(NotCommitted):
                await self._replica.barrier(LOOK_S)
        told = {status.name: status for status in await self._peers.ask()}
        told[self._name] = await self._own.report()
        return [
            pb.Member(
                name=seat.name,
                client_endpoint=seat.client,
                officer_endpoint=seat.officer,
                peer_endpoint=seat.peer,
                learner=not seat.votes,
                reachable=seat.name in told and told[seat.name].reachable,
                counts=seat.votes and seat.name in told and _counts(told[seat.name]),
            )
            for seat in (roster or self._replica.status.roster).seats
        ]

    async def put(
        self,
        wish: Seat,
        purpose: "pb.PutMemberPurpose.ValueType",
        accepted: Collection[int],
        timeout_s: float,
    ) -> tuple[bool, Roster]:
        """Add, move or replace a member; return whether that changed anything, and the list.

        Raises NotWished and ClusterError.
        """
        end = monotonic() + timeout_s
        before = await self._latest(timeout_s)
        wanted = wishes.put(before, wish, purpose)
        if purpose == pb.PUT_MEMBER_PURPOSE_REPLACE:
            await self._check_silent(wish.name)
        places = {seat.peer for seat in before.seats}
        if wish.peer and wish.peer not in places and pb.RISK_UNREACHABLE not in accepted:
            await _check_reachable(wish.peer)
        after = await self._replica.change_members(
            lambda now: wishes.put(now, wish, purpose), end - monotonic()
        )
        return wanted != before, after

    async def remove(self, name: str, accepted: Collection[int], timeout_s: float) -> Roster:
        """Remove a member; return the list. Raises NotWished and ClusterError."""
        end = monotonic() + timeout_s
        before = await self._latest(timeout_s)
        wishes.remove(before, name)
        if pb.RISK_NO_MAJORITY not in accepted:
            counting = [member.name for member in await self.members(before) if member.counts]
            wishes.check_majority(before, name, counting)
        if name == self._name:  # it would not hear the end of it
            raise NotCommitted("this is the member that is to be removed: ask another one")
        return await self._replica.change_members(
            lambda now: now if now.get(name) is None else wishes.remove(now, name),
            end - monotonic(),
            forced=pb.RISK_NO_MAJORITY in accepted,
        )

    async def _latest(self, timeout_s: float) -> Roster:
        try:
            roster = await self._replica.read_latest(lambda state: state.roster, timeout_s / 2)
        except NotCommitted:
            raise NotCommitted(
                "no majority of the members answers, so they can't be changed: start their nodes"
                " again; if their disks are lost for good, see `quorate recover`"
            ) from None
        if roster is None:
            raise NotCommitted(
                "the members are not in the log yet: every node has to run this version first; one"
                " whose disk is lost, on an empty folder with `quorate-node --replace`"
            )
        return roster

    async def _check_silent(self, name: str) -> None:
        """Raise NotWished if a member runs whose disk is said to be lost."""
        answers = any(told.reachable for told in await self._peers.ask() if told.name == name)
        if answers or name == self._name:
            raise wishes.NotWished(
                pb.PUT_MEMBER_OUTCOME_STILL_RUNNING,
                f"{name} runs, and its disk with it: there is nothing to replace; stop it first if"
                " it is to begin anew",
            )


def _counts(told: NodeStatus) -> bool:
    """Version 0.1 does not say it; but whoever is ready does."""
    return told.counts or told.ready


async def _check_reachable(address: str) -> None:
    """Raise NotWished if no machine answers there. Its node may not run yet: that is an answer."""
    host, _, port = address.rpartition(":")
    why = "no machine answers there"
    try:
        async with asyncio.timeout(LOOK_S):
            _, writer = await asyncio.open_connection(host.strip("[]"), int(port))
        writer.close()
    except ConnectionRefusedError:
        return
    except socket.gaierror:
        why = "nobody knows that name here"
    except (OSError, TimeoutError):
        pass
    else:
        return
    raise wishes.NotWished(
        pb.PUT_MEMBER_OUTCOME_UNREACHABLE,
        f"{address} can't be reached from the other members: {why}",
    )
