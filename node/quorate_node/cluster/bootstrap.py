"""Copies a node's settings into the replicated state: who may create elections, and its addresses.

`quorate init` writes who may create elections into every initial member's settings, and each
proposes it. The state accepts it once, and only if no officer has set it before.

Configured addresses apply only to the first start; later those in the log count. Each node
adds the addresses that its entry lacks, as after an upgrade from a version that stored none.
"""

import asyncio
import logging
from contextlib import suppress
from dataclasses import replace

from quorate_common.address import format_address, split_address
from quorate_common.data_format import DataFormat
from quorate_node.config import MemberConfig, NodeConfig
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import ClusterError, Elections, Replica
from quorate_replication.cluster_config import ClusterConfig, ClusterMember

REQUEST_ID = b"quorate init"
TIMEOUT_S = 5.0
CREATORS_RETRY_S = 0.05
ADDRESSES_RETRY_S = 0.5


async def init_creators(replica: Replica, *, voters_create: bool) -> None:
    """Return once the state restricts creation to officers, unless `voters_create`."""
    if voters_create:
        return
    command = pb.SetCreators(request_id=REQUEST_ID, officers_alone=True, at_first=True)
    while not await replica.read(_is_set):
        with suppress(ClusterError):
            await replica.barrier(TIMEOUT_S)
            if replica.status.configuration.format >= DataFormat.V4 and not await replica.read(
                _is_set
            ):
                await replica.propose(pb.Command(set_creators=command), TIMEOUT_S)
        await asyncio.sleep(CREATORS_RETRY_S)


def _is_set(state: Elections) -> bool:
    return bool(state.creators.request_ids)


log = logging.getLogger(__name__)


_WILDCARD_HOSTS = {"0.0.0.0", "::"}  # noqa: S104 - compared, not bound


def listed_members(config: NodeConfig) -> ClusterConfig:
    """Return the members in the settings."""
    return ClusterConfig(
        tuple(_from_config(member) for member in sorted(config.members, key=lambda m: m.name))
    )


def own_member(config: NodeConfig) -> ClusterMember:
    """Return this node's addresses according to its settings."""
    own = next(member for member in config.members if member.name == config.name)
    member = _from_config(own)
    if member.officer or config.listen.officer is None:
        return member
    host, port = split_address(config.listen.officer)
    if host in _WILDCARD_HOSTS:
        host, _ = split_address(own.client)
    return replace(member, officer=format_address(host, port))


async def publish_own_addresses(replica: Replica, own: ClusterMember) -> None:
    """Add this node's missing addresses to the configuration, and warn about differing ones."""
    while True:
        config = await replica.read(lambda state: state.cluster_config)
        known = None if config is None else config.get(own.name)
        # Otherwise the configuration may be stale.
        if known is not None and replica.status.caught_up:
            if known.with_defaults(own) == known:
                _warn_of_mismatch(known, own)
                return
            with suppress(ClusterError):
                await replica.change_members(lambda now: _add_addresses(now, own), TIMEOUT_S)
        await asyncio.sleep(ADDRESSES_RETRY_S)


def _add_addresses(config: ClusterConfig, own: ClusterMember) -> ClusterConfig:
    known = config.get(own.name)
    if known is None or known.with_defaults(own) == known:
        return config
    return config.with_member(known.with_defaults(own))


def _warn_of_mismatch(known: ClusterMember, own: ClusterMember) -> None:
    for kind in ("peer", "client", "officer"):
        listed = getattr(known, kind)
        here = getattr(own, kind)
        if listed != here:
            log.warning(
                "the members' list has %s for this node's %s address, its settings say %s: if it"
                " has moved, tell the others with `quorate member move %s`",
                listed or "none",
                kind,
                here or "none",
                own.name,
            )


def _from_config(member: MemberConfig) -> ClusterMember:
    return ClusterMember(member.name, member.peer, member.client, member.officer or "")
