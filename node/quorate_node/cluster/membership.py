"""Membership changes that operators request: add, move, replace and remove.

Rule 1: `put`, `remove` and `check_majority` are pure functions of the cluster configuration.
Rule 2: a change that is already in effect does nothing, so requests are idempotent.
Rule 3: a member that is added or gets a new disk has a new `since`. A disk with the old one is
refused from then on.
"""

import asyncio
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from time import monotonic

from quorate_common.address import split_address
from quorate_common.resolver import resolve
from quorate_node.cluster.peers import PeerMonitor
from quorate_node.cluster.status import StatusReporter
from quorate_proto.v1 import members_pb2 as pb
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_replication import NotCommitted
from quorate_replication.cluster_config import MAX_MEMBERS, ClusterConfig, ClusterMember


class ChangeRefused(Exception):  # noqa: N818 - a response, not a failure
    """A membership change was refused, and nothing changed.

    `outcome` is a `PutMemberOutcome` or `RemoveMemberOutcome`, and `reason` a line for the
    operator.
    """

    def __init__(self, outcome: int, reason: str) -> None:
        super().__init__(reason)
        self.outcome = outcome


def put(
    config: ClusterConfig, requested: ClusterMember, purpose: "pb.PutMemberPurpose.ValueType"
) -> ClusterConfig:
    """Return the configuration with a member added, moved or replaced. Raises ChangeRefused."""
    known = config.get(requested.name)
    if purpose == pb.PUT_MEMBER_PURPOSE_ADD:
        return _add(config, known, requested)
    if known is None:
        raise ChangeRefused(
            pb.PUT_MEMBER_OUTCOME_MEMBER_NOT_FOUND, _unknown(config, requested.name)
        )
    moved = replace(requested, votes=known.votes, since=known.since).with_defaults(known)
    _check_addresses(config, moved)
    if purpose == pb.PUT_MEMBER_PURPOSE_REPLACE:
        return config.with_member(replace(moved, since=config.number + 1))
    return config if moved == known else config.with_member(moved)


def _add(
    config: ClusterConfig, known: ClusterMember | None, requested: ClusterMember
) -> ClusterConfig:
    if known is not None:
        if _addresses(known) == _addresses(requested):
            return config
        raise ChangeRefused(
            pb.PUT_MEMBER_OUTCOME_ELSEWHERE,
            f"{requested.name} is a member already, at {known.client}; move it instead",
        )
    _check_addresses(config, requested)
    if len(config.members) >= MAX_MEMBERS:
        raise ChangeRefused(
            pb.PUT_MEMBER_OUTCOME_TOO_MANY_MEMBERS,
            f"a cluster has at most {MAX_MEMBERS} members; remove one first",
        )
    return config.with_member(replace(requested, votes=False, since=config.number + 1))


def remove(config: ClusterConfig, name: str) -> ClusterConfig:
    """Return the configuration without a member. Raises ChangeRefused."""
    if config.get(name) is None:
        raise ChangeRefused(pb.REMOVE_MEMBER_OUTCOME_MEMBER_NOT_FOUND, _unknown(config, name))
    if config.voters == (name,):
        raise ChangeRefused(
            pb.REMOVE_MEMBER_OUTCOME_LAST_MEMBER,
            f"{name} is the last member that votes: without it there is no cluster; stop its node"
            " if that is meant",
        )
    return config.without(name)


def check_majority(config: ClusterConfig, name: str, counting: Collection[str]) -> None:
    """Raise ChangeRefused if the members in `counting` would be no majority without `name`."""
    left = [voter for voter in config.voters if voter != name]
    there = [voter for voter in left if voter in counting]
    if name not in config.voters or not left or 2 * len(there) > len(left):
        return
    missing = [voter for voter in left if voter not in counting]
    raise ChangeRefused(
        pb.REMOVE_MEMBER_OUTCOME_NO_MAJORITY,
        f"without {name} there are {_listed(left)}, and {_listed(missing)}"
        f" {'does' if len(missing) == 1 else 'do'} not answer or still"
        f" {'catches' if len(missing) == 1 else 'catch'} up: no ballot would be taken until that is"
        " fixed",
    )


def _addresses(member: ClusterMember) -> tuple[str, str, str]:
    return member.peer, member.client, member.officer


def _check_addresses(config: ClusterConfig, requested: ClusterMember) -> None:
    wanted = set(_addresses(requested)) - {""}
    for member in config.members:
        taken = wanted.intersection(_addresses(member))
        if member.name != requested.name and taken:
            raise ChangeRefused(
                pb.PUT_MEMBER_OUTCOME_ADDRESS_TAKEN,
                f"{min(taken)} is the address of {member.name}; give {requested.name} another one",
            )


def _unknown(config: ClusterConfig, name: str) -> str:
    return f"there is no member {name}; the members are {_listed(config.names)}"


def _listed(names: Collection[str]) -> str:
    *others, last = names
    return f"{', '.join(others)} and {last}" if others else last


PROBE_TIMEOUT_S = 2.0
"""The timeout for the read barrier of a listing, and for probing a new address."""


class MembershipAdmin:
    """Lists and changes the members."""

    def __init__(self, own: StatusReporter, peers: PeerMonitor) -> None:
        self._name = own.name
        self._replica = own.replica
        self._own = own
        self._peers = peers

    async def members(self, config: ClusterConfig | None = None) -> Sequence[pb.Member]:
        """Return all members. Without a majority the list may be stale."""
        if config is None:
            with suppress(NotCommitted):
                await self._replica.barrier(PROBE_TIMEOUT_S)
        statuses = {status.name: status for status in await self._peers.poll()}
        statuses[self._name] = await self._own.report()
        return [
            pb.Member(
                name=member.name,
                client_endpoint=member.client,
                officer_endpoint=member.officer,
                peer_endpoint=member.peer,
                learner=not member.votes,
                reachable=member.name in statuses and statuses[member.name].reachable,
                counts=member.votes and member.name in statuses and _counts(statuses[member.name]),
            )
            for member in (config or self._replica.status.configuration).members
        ]

    async def put(
        self,
        requested: ClusterMember,
        purpose: "pb.PutMemberPurpose.ValueType",
        accepted: Collection[int],
        timeout_s: float,
    ) -> tuple[bool, ClusterConfig]:
        """Add, move or replace a member. Raises ChangeRefused and ClusterError.

        Returns whether anything changed, and the new configuration.
        """
        end = monotonic() + timeout_s
        before = await self._latest(timeout_s)
        wanted = put(before, requested, purpose)
        if purpose == pb.PUT_MEMBER_PURPOSE_REPLACE:
            await self._check_stopped(requested.name)
        addresses = {member.peer for member in before.members}
        if (
            requested.peer
            and requested.peer not in addresses
            and pb.RISK_UNREACHABLE not in accepted
        ):
            await _check_reachable(requested.peer)
        after = await self._replica.change_members(
            lambda now: put(now, requested, purpose), end - monotonic()
        )
        return wanted != before, after

    async def remove(self, name: str, accepted: Collection[int], timeout_s: float) -> ClusterConfig:
        """Remove a member and return the configuration. Raises ChangeRefused and ClusterError."""
        end = monotonic() + timeout_s
        before = await self._latest(timeout_s)
        remove(before, name)
        if pb.RISK_NO_MAJORITY not in accepted:
            counting = [member.name for member in await self.members(before) if member.counts]
            check_majority(before, name, counting)
        if name == self._name:  # it would not see the change commit
            raise NotCommitted("this is the member that is to be removed: ask another one")
        return await self._replica.change_members(
            lambda now: now if now.get(name) is None else remove(now, name),
            end - monotonic(),
            forced=pb.RISK_NO_MAJORITY in accepted,
        )

    async def _latest(self, timeout_s: float) -> ClusterConfig:
        try:
            config = await self._replica.read_latest(
                lambda state: state.cluster_config, timeout_s / 2
            )
        except NotCommitted:
            raise NotCommitted(
                "no majority of the members answers, so they can't be changed: start their nodes"
                " again; if their disks are lost for good, see `quorate recover`"
            ) from None
        if config is None:
            raise NotCommitted(
                "the members are not in the log yet: every node has to run this version first; one"
                " whose disk is lost, on an empty folder with `quorate-node --replace`"
            )
        return config

    async def _check_stopped(self, name: str) -> None:
        """Raise ChangeRefused if the member whose disk is to be replaced is running."""
        answers = any(
            status.reachable for status in await self._peers.poll() if status.name == name
        )
        if answers or name == self._name:
            raise ChangeRefused(
                pb.PUT_MEMBER_OUTCOME_STILL_RUNNING,
                f"{name} is running with its disk: there is nothing to replace; stop it first if"
                " it must start with a new disk",
            )


def _counts(status: NodeStatus) -> bool:
    """Return whether a member's vote counts. Version 0.1 reports only readiness."""
    return status.counts or status.ready


async def _check_reachable(address: str) -> None:
    """Raise ChangeRefused if the host is unreachable. A closed port is acceptable."""
    why = "the host name cannot be resolved"
    with suppress(OSError):  # a timeout too
        async with asyncio.timeout(PROBE_TIMEOUT_S):
            host, port = split_address(address)
            resolved = await resolve(host, port)
            why = "no machine answers there"
            for _, socket_address in resolved:
                if await _machine_answers(str(socket_address[0]), port):
                    return
    raise ChangeRefused(
        pb.PUT_MEMBER_OUTCOME_UNREACHABLE,
        f"{address} can't be reached from the other members: {why}",
    )


async def _machine_answers(ip_address: str, port: int) -> bool:
    try:
        _, writer = await asyncio.open_connection(ip_address, port)
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    writer.close()
    return True
