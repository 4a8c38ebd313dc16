"""A node's lifecycle: startup, background tasks and graceful shutdown."""

import asyncio
import logging
import signal
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack

from quorate_common.process import prepare_process
from quorate_node.application.voting import Application
from quorate_node.auth.secrets import ClusterSecret, compare_secrets, read_secrets, reload_secrets
from quorate_node.auth.tls import CertificateReloader, Credentials, load_credentials
from quorate_node.auth.tokens import TokenIssuer
from quorate_node.cluster.bootstrap import (
    init_creators,
    listed_members,
    own_member,
    publish_own_addresses,
)
from quorate_node.cluster.node_clock import NodeClock
from quorate_node.cluster.peer_keys import PeerKeys
from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.cluster.peers import PeerMonitor, log_format_upgrades
from quorate_node.cluster.status import StatusReporter
from quorate_node.config import NodeConfig, lock_data_dir
from quorate_node.errors import (
    DiskError,
    RemovedNodeError,
    SetupError,
    TransientSetupError,
    setup_error,
)
from quorate_node.monitoring.http import serve_monitoring
from quorate_node.monitoring.metrics import Metrics
from quorate_node.retention import RetentionTask
from quorate_node.sealed.attestation import NodeInfo
from quorate_node.sealed.receipt_key import FOLDER as RECEIPTS
from quorate_node.sealed.receipt_key import was_exported
from quorate_node.sealed.record.sync_task import RecordStore
from quorate_node.sealed.scheduled_backups import ScheduledBackups
from quorate_node.sealed.service import SealedServices
from quorate_node.services.server import Servers, check_bindable
from quorate_node.timers import announce_members, close_on_time, hand_over_if_stuck, next_tick
from quorate_replication import Replica
from quorate_replication.cluster_config import ClusterMember
from quorate_replication.errors import (
    DiskFailure,
    EngineStartError,
    RemovedError,
    ResourceExhausted,
)
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft.peer_rpc import RpcChannel
from quorate_replication.raft.thread import RaftEngine
from quorate_replication.runtime import PeerTls, RaftOptions, freeze_gc, gc_paused
from quorate_replication.state.ballot_box.sealed import CastBatch

log = logging.getLogger(__name__)

GRACE_S = 5.0  # for calls in progress at shutdown
DRAIN_S = 0.5  # new calls are redirected first: a closed connection tells clients less
READINESS_POLL_S = 0.1


def clock_us() -> int:
    """Return this machine's clock, microseconds since 1970 UTC."""
    return time.time_ns() // 1000


# Operators send SIGHUP out of habit, and systemd would not restart a node that it killed.
_NO_RELOAD = (
    "SIGHUP changes nothing: new certificates and secrets are taken without it, new settings at the"
    " next start"
)


def check_setup(config: NodeConfig) -> tuple[tuple[ClusterSecret, ...], Credentials]:
    """Return the cluster's secrets and this node's credentials. Raises SetupError."""
    if config.tls.key.exists() and config.tls.key.stat().st_mode & 0o077:
        raise SetupError(f"others can read this node's private key: run chmod 600 {config.tls.key}")
    return read_secrets(config.secret_file), load_credentials(config.tls, config.name)


async def serve(config: NodeConfig, *, replace: bool = False) -> None:
    """Run a node until SIGTERM or SIGINT.

    With `replace`, the empty data folder replaces a lost disk: the node catches up before it votes.

    Raises:
        SetupError: a file, certificate, setting or port is wrong; nothing was started.
    """
    stop = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, log.info, _NO_RELOAD)
    secrets, credentials = check_setup(config)
    certificates = CertificateReloader(config.tls, config.name, credentials)
    options = _raft_options(config, certificates, replace=replace)
    prepare_process()
    with lock_data_dir(config.data_dir):
        async with AsyncExitStack() as stack:
            await _run(config, options, (secrets, certificates), stop, stack)
    log.info("stopped")


async def _run(
    config: NodeConfig,
    options: RaftOptions,
    checked: tuple[tuple[ClusterSecret, ...], CertificateReloader],
    stop: asyncio.Event,
    stack: AsyncExitStack,
) -> None:
    secrets, certificates = checked
    check_bindable(config.listen.peer, "peers")
    inquiries = RpcChannel()

    def others() -> list[ClusterMember]:
        return [
            member for member in replica.status.configuration.members if member.name != config.name
        ]

    peers = PeerMonitor(
        others,
        inquiries.ask,
        clock_us,
        int(config.max_clock_offset_s * 1e6),
        keys=PeerKeys(config.data_dir / RECEIPTS, config.cluster_id),
        silent_s=inquiries.silent_s,
    )
    clock = NodeClock(
        peers, leap_wait_s=config.clock_leap_wait_s, start_wait_s=config.clock_start_wait_s
    )
    metrics = Metrics()

    def on_cast(entry_ballots: CastBatch, later: int) -> Sequence[str]:
        return sealed.eager_signer.applied(entry_ballots, later)

    machine = ElectionMachine(on_cast=on_cast)
    replica = Replica(
        lambda applied: RaftEngine(options, machine, applied, rpc=inquiries, metrics=metrics),
        config.name,
        clock.batch_reading_us,
        metrics,
    )
    own = StatusReporter(config, replica, clock, clock_us)
    rpc = PeerRpc(inquiries, own.answer)
    record_store = RecordStore(
        config.name,
        config.data_dir,
        replica,
        rpc,
        lambda: certificates.current.ca,
        clock.reading_us,
    )
    node_info = NodeInfo(config.name, lambda: certificates.current.authorities)
    backups = ScheduledBackups(config.data_dir, config.backup_recipient)
    own.backup_recipient = lambda: str(backups.recipient() or "")
    own.last_backup = lambda: backups.last
    sealed = SealedServices(replica, rpc, record_store, node_info, peers.clock_is_sane, backups)
    authorities = (None,) if config.lab else certificates.current.authorities
    tokens = TokenIssuer(secrets, config.cluster_id, *authorities)
    own.secret_fingerprint = lambda: tokens.fingerprint(clock_us())
    own.certificates = certificates.report
    own.certificate_problem = certificates.problem

    application = Application(replica, tokens, clock, course_login=config.course_login)
    application.on_outcome = metrics.rejected
    application.results.record_store = record_store
    servers = Servers(config, certificates, application, own, peers, sealed, metrics.call_observer)
    await _start(replica)
    stack.push_async_callback(replica.stop)
    sealed.open(config.data_dir)  # only now is the folder known to be this node's
    own.receipt_key = sealed.receipts.public_key
    own.receipt_key_exported = lambda: was_exported(config.data_dir, own.receipt_key)
    await servers.start()
    freeze_gc()
    _log_startup(config)

    async def on_reload(previous: Credentials) -> None:
        if not config.lab:
            tokens.set_authorities(*certificates.current.authorities)
            if not previous.has_same_tls_files(certificates.current):
                await servers.reload_tls()

    async with asyncio.TaskGroup() as tasks:
        running = [
            tasks.create_task(task, name=getattr(task, "__qualname__", None))
            for task in (
                announce_members(replica, peers),
                init_creators(replica, voters_create=config.voters_create),
                publish_own_addresses(replica, own_member(config)),
                log_format_upgrades(replica, peers.last_statuses),
                close_on_time(replica, config.name, clock),
                hand_over_if_stuck(replica, config.name, clock),
                application.results.counter.run(),
                RetentionTask(replica, config.name, clock, application.results).run(),
                sealed.run(),
                peers.run(),
                clock.run(replica),
                reload_secrets(config.secret_file, secrets, tokens.set_secrets),
                certificates.run(on_reload),
                compare_secrets(peers.poll, lambda other: tokens.accepts(other, clock_us())),
                _publish_readiness(own, servers),
                serve_monitoring(
                    config, metrics, replica=replica, own=own, peers=peers, servers=servers
                ),
            )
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
        with gc_paused():
            await replica.start()
    except RemovedError as error:
        raise RemovedNodeError(str(error)) from None
    except EngineStartError as error:
        if isinstance(error.__cause__, DiskFailure):
            raise DiskError(str(error)) from None
        if isinstance(error.__cause__, ResourceExhausted):
            raise TransientSetupError(str(error)) from None
        raise setup_error(str(error), error.__cause__) from None


async def _publish_readiness(own: StatusReporter, servers: Servers) -> None:
    reported: str | None = None
    while True:
        reason = own.not_ready_reason()
        if reason != reported:
            log.info("ready" if not reason else f"not ready: {reason}")
            servers.set_ready(ready=not reason)
            reported = reason
        await next_tick(READINESS_POLL_S)


def _raft_options(
    config: NodeConfig, certificates: CertificateReloader, *, replace: bool
) -> RaftOptions:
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


def _log_startup(config: NodeConfig) -> None:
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
