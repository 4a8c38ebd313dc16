"""A node's life: start, say when it is ready, stop gracefully."""

import asyncio
import logging
import signal
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import replace as changed

from quorate_node.application.application import Application
from quorate_node.beat import next_beat
from quorate_node.errors import DiskError, NotYetError, RemovedNodeError, SetupError, setup_error
from quorate_node.identity.certificates import Certificates
from quorate_node.identity.credentials import Credentials, load_credentials
from quorate_node.identity.identity import Identity
from quorate_node.identity.renewal import compare_secrets, keep_secrets
from quorate_node.members.asking import Questions
from quorate_node.members.closer import announce_members, close_on_time
from quorate_node.members.formats import mention_formats
from quorate_node.members.founding import settle_creators
from quorate_node.members.own_seat import keep_own_seat, listed_members, own_seat
from quorate_node.members.own_status import OwnStatus
from quorate_node.members.peers import Peers
from quorate_node.sealed.announced import Own
from quorate_node.sealed.record.keeping import Keeper
from quorate_node.sealed.work import SealedWork
from quorate_node.services.server import Servers, check_address
from quorate_node.settings.config import NodeConfig
from quorate_node.settings.data_folder import open_data_folder
from quorate_node.settings.secrets_file import ClusterSecret, read_secrets
from quorate_node.watching.being_watched import be_watched
from quorate_node.watching.metrics import Metrics
from quorate_proto.running.own_process import prepare_process
from quorate_replication import Replica
from quorate_replication.errors import DiskFailure, EngineStartError, RemovedError, Shortage
from quorate_replication.raft.running.inquiries import Inquiries
from quorate_replication.raft.running.thread import RaftEngine
from quorate_replication.roster import Seat
from quorate_replication.runtime.memory import calm_collector, paused_collector
from quorate_replication.runtime.options import PeerTls, RaftOptions
from quorate_replication.state.sealed.cast import Brought

log = logging.getLogger(__name__)

GRACE_S = 5.0  # for calls under way when the node is told to stop
DRAIN_S = 0.5  # before that, new calls are sent elsewhere: closed connections tell callers less
READINESS_S = 0.1  # how often readiness is looked at


def clock_us() -> int:
    """Return this machine's clock, microseconds since 1970 UTC."""
    return time.time_ns() // 1000


# Operators send it by habit; and systemd would not start a node again that has died of it.
_NO_RELOAD = (
    "SIGHUP changes nothing: new certificates and secrets are taken without it, new settings at the"
    " next start"
)


def check(config: NodeConfig) -> tuple[tuple[ClusterSecret, ...], Credentials]:
    """Return the cluster's secrets and this node's credentials. Raises SetupError."""
    if config.tls.key.exists() and config.tls.key.stat().st_mode & 0o077:
        raise SetupError(f"others can read this node's private key: run chmod 600 {config.tls.key}")
    return read_secrets(config.secret_file), load_credentials(config.tls, config.name)


async def serve(config: NodeConfig, *, replace: bool = False) -> None:
    """Run a node until SIGTERM or SIGINT.

    Args:
        config: the node's settings.
        replace: its disk was lost, and its data folder is empty: it catches up before it votes.

    Raises:
        SetupError: a file, certificate, setting or port is wrong; nothing was started.
    """
    stop = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, log.info, _NO_RELOAD)
    secrets, credentials = check(config)
    certificates = Certificates(config.tls, config.name, credentials)
    options = _raft_options(config, certificates, replace=replace)
    prepare_process()
    with open_data_folder(config.data_dir):
        async with AsyncExitStack() as stack:
            await _run(config, options, (secrets, certificates), stop, stack)
    log.info("stopped")


async def _run(
    config: NodeConfig,
    options: RaftOptions,
    checked: tuple[tuple[ClusterSecret, ...], Certificates],
    stop: asyncio.Event,
    stack: AsyncExitStack,
) -> None:
    secrets, certificates = checked
    check_address(config.listen.peer, "peers")
    inquiries = Inquiries()

    def others() -> list[Seat]:
        return [seat for seat in replica.status.roster.seats if seat.name != config.name]

    peers = Peers(others, inquiries.ask, clock_us, int(config.max_clock_offset_s * 1e6))
    metrics = Metrics()

    def on_cast(brought: Brought, later: int) -> Sequence[str]:
        return sealed.notary.applied(brought, later)

    options = changed(options, on_cast=on_cast)
    replica = Replica(
        lambda applied: RaftEngine(options, applied, inquiries=inquiries, gauges=metrics),
        config.name,
        peers.reading_us,
        metrics,
    )
    own = OwnStatus(config, replica, peers, clock_us)
    questions = Questions(inquiries, own.answer)
    keeper = Keeper(
        config.name, config.data_dir, replica, questions, lambda: certificates.current.ca, clock_us
    )
    this = Own(config.name, lambda: certificates.current.authorities)
    sealed = SealedWork(replica, questions, keeper, this, peers.clock_is_sane)
    authorities = (None,) if config.lab else certificates.current.authorities
    identity = Identity(secrets, config.cluster_id, *authorities)
    own.secret_fingerprint = lambda: identity.fingerprint(clock_us())
    own.certificates, own.certificate_flaw = certificates.report, certificates.flaw

    application = Application(
        replica,
        identity,
        clock_us,
        peers.clock_is_sane,
        course_login=config.course_login,
    )
    application.on_outcome = metrics.rejected
    application.results.keeper = keeper
    servers = Servers(config, certificates, application, own, peers, sealed, metrics.ended)
    await _start(replica)
    stack.push_async_callback(replica.stop)
    sealed.open(config.data_dir)  # not before the folder is known to be this node's
    own.receipt_key = sealed.receipts.public_key
    await servers.start()
    calm_collector()
    _say_hello(config)

    async def renewed(former: Credentials) -> None:
        if not config.lab:
            identity.go_by(*certificates.current.authorities)
            if not former.shows_the_same_as(certificates.current):
                await servers.renew()

    async with asyncio.TaskGroup() as tasks:
        running = [
            tasks.create_task(announce_members(replica, peers), name="members"),
            tasks.create_task(
                settle_creators(replica, voters_create=config.voters_create), name="founding"
            ),
            tasks.create_task(keep_own_seat(replica, own_seat(config)), name="own seat"),
            tasks.create_task(mention_formats(replica, peers.last_told), name="formats"),
            tasks.create_task(close_on_time(replica, config.name, peers), name="closer"),
            tasks.create_task(application.results.counter.run(), name="counter"),
            tasks.create_task(sealed.run(), name="sealed elections"),
            tasks.create_task(peers.run(), name="peers"),
            tasks.create_task(keep_secrets(config.secret_file, secrets, identity), name="secrets"),
            tasks.create_task(certificates.keep(renewed), name="certificates"),
            tasks.create_task(compare_secrets(peers.ask, identity, clock_us), name="one secret"),
            tasks.create_task(_tell_readiness(own, servers), name="readiness"),
            tasks.create_task(
                be_watched(config, metrics, replica=replica, own=own, peers=peers, servers=servers),
                name="monitoring",
            ),
        ]
        await stop.wait()
        log.info("stopping: no new calls, %g s for those under way", GRACE_S)
        own.stopping = True
        servers.set_ready(ready=False)
        await asyncio.sleep(DRAIN_S)
        await servers.stop(GRACE_S)
        for task in running:
            task.cancel()


async def _start(replica: Replica) -> None:
    try:
        with paused_collector():
            await replica.start()
    except RemovedError as flaw:
        raise RemovedNodeError(str(flaw)) from None
    except EngineStartError as flaw:
        if isinstance(flaw.__cause__, DiskFailure):
            raise DiskError(str(flaw)) from None
        if isinstance(flaw.__cause__, Shortage):
            raise NotYetError(str(flaw)) from None
        raise setup_error(str(flaw), flaw.__cause__) from None


async def _tell_readiness(own: OwnStatus, servers: Servers) -> None:
    said: str | None = None
    while True:
        reason = own.not_ready_reason()
        if reason != said:
            log.info("ready" if not reason else f"not ready: {reason}")
            servers.set_ready(ready=not reason)
            said = reason
        await next_beat(READINESS_S)


def _raft_options(config: NodeConfig, certificates: Certificates, *, replace: bool) -> RaftOptions:
    return RaftOptions(
        cluster_id=config.cluster_id,
        name=config.name,
        members=listed_members(config),
        bind=config.listen.peer,
        data=config.data_dir,
        tls=PeerTls(
            ca=config.tls.ca,
            certificate=config.tls.certificate,
            key=config.tls.key,
            renewals=lambda: certificates.renewals,
            is_revoked=certificates.is_revoked,
        ),
        replace=replace,
        snapshot_entries=config.raft.snapshot_entries,
        election_timeout_s=(
            config.raft.election_timeout_min_s,
            config.raft.election_timeout_max_s,
        ),
        heartbeat_s=config.raft.heartbeat_s,
    )


def _say_hello(config: NodeConfig) -> None:
    log.info(
        "node %s of cluster %s: clients at %s, officers at %s, peers at %s",
        config.name,
        config.cluster_id,
        config.listen.client,
        config.listen.officer or "the same",
        config.listen.peer,
    )
    if config.lab:
        log.warning(
            "LAB MODE: clients in plaintext, and anyone may register voters. "
            "Never hold a real election here."
        )
