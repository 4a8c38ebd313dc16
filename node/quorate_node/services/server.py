"""A node's gRPC servers: one for each listener, with the same services and separate limits.

A listener is one port: the voters', or the officers', which demands a client certificate. It gets a
new server whenever the TLS files change, and keeps its admission control.
"""

import asyncio
import socket
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Any, cast
from weakref import WeakSet

import grpc
from google.protobuf import descriptor_pool
from grpc_health.v1 import health_pb2, health_pb2_grpc
from grpc_reflection.v1alpha import reflection

from quorate_common.address import format_address, split_address
from quorate_common.batching import BATCHED_METHODS
from quorate_common.connection_limiter import ConnectionLimits
from quorate_node.admission import limits
from quorate_node.admission.call_log import CallObserver
from quorate_node.admission.connections import ConnectionMonitor, fit_limits, hard_limit
from quorate_node.admission.interceptor import AdmissionInterceptor, UnaryMethod
from quorate_node.application.voting import Application
from quorate_node.auth.tls import CertificateReloader
from quorate_node.cluster.membership import MembershipAdmin
from quorate_node.cluster.peers import PeerMonitor
from quorate_node.cluster.status import StatusReporter
from quorate_node.config import NodeConfig
from quorate_node.errors import TransientSetupError, setup_errors
from quorate_node.sealed.service import SealedServices
from quorate_node.services import LIVENESS, READINESS
from quorate_node.services.admin import OfficeService
from quorate_node.services.attachments import AttachmentService
from quorate_node.services.auth import AuthService
from quorate_node.services.ballots import BallotService, SealedBallotService
from quorate_node.services.cluster import BackupService, ClusterService, MemberService
from quorate_node.services.common import OfficerAuthorizer
from quorate_node.services.course import CourseService
from quorate_node.services.elections import ElectionService
from quorate_node.services.health import Health, HealthService
from quorate_node.services.meetings import MeetingService
from quorate_node.services.records import RecordService
from quorate_node.services.relay import RelayService
from quorate_node.services.roll import RollService
from quorate_node.services.store import StoreService
from quorate_proto import voting_pb2, voting_pb2_grpc
from quorate_proto.v1 import (
    attachment_pb2_grpc,
    auth_pb2_grpc,
    backup_pb2_grpc,
    ballot_pb2_grpc,
    cluster_pb2_grpc,
    election_pb2_grpc,
    meeting_pb2_grpc,
    members_pb2_grpc,
    office_pb2_grpc,
    record_pb2_grpc,
    relay_pb2_grpc,
    roll_pb2_grpc,
    sealed_pb2_grpc,
    store_pb2_grpc,
)

SERVICE_NAMES = (
    "voting.eVoting",
    "quorate.v1.AuthService",
    "quorate.v1.BallotService",
    "quorate.v1.SealedBallotService",
    "quorate.v1.BatchService",
    "quorate.v1.ElectionService",
    "quorate.v1.OfficeService",
    "quorate.v1.RollService",
    "quorate.v1.ClusterService",
    "quorate.v1.MemberService",
    "quorate.v1.RecordService",
    "quorate.v1.AttachmentService",
    "quorate.v1.RelayService",
    "quorate.v1.MeetingService",
    "quorate.v1.BackupService",
    "quorate.v1.StoreService",
    "grpc.health.v1.Health",
)


class ServiceSet:
    """The services of one node."""

    def __init__(  # noqa: PLR0913, PLR0917 - the whole node
        self,
        config: NodeConfig,
        is_revoked: Callable[[bytes], bool],
        application: Application,
        reporter: StatusReporter,
        peers: PeerMonitor,
        sealed: SealedServices,
    ) -> None:
        officers = OfficerAuthorizer(lab=config.lab, is_revoked=is_revoked)
        self.health = Health()
        # These have stream limits, so each listener gets its own instance.
        self._new_election_service = partial(ElectionService, application, officers)
        self._election_services = WeakSet[ElectionService]()
        self._new_record_service = partial(
            RecordService, application.now_us, sealed.record_store, officers
        )
        self._course = CourseService(application, officers)
        self._auth = AuthService(application, officers)
        self._ballots = BallotService(application, officers)
        self._sealed_ballots = SealedBallotService(application, sealed.collector)
        self._office = OfficeService(application, officers, sealed.record_store)
        self._new_attachment_service = partial(
            AttachmentService, sealed.record_store.attachments, officers
        )
        self._relay = RelayService(application.relay, officers)
        self._store = StoreService(config.cluster_id, application.store, officers)
        self._meetings = MeetingService(application, officers)
        self._roll = RollService(application, officers)
        self._cluster = ClusterService(config.cluster_id, officers, reporter, peers, sealed.backups)
        self._members = MemberService(MembershipAdmin(reporter, peers), officers)
        self._backups = BackupService(
            config.cluster_id, officers, reporter, sealed.record_store, sealed.backups
        )

    def batched_methods(self) -> list[UnaryMethod]:
        """Return the methods that clients may batch: those that are called for each voter."""
        servicers = {
            "AuthService": self._auth,
            "BallotService": self._ballots,
            "ElectionService": self._new_election_service(),
            "MeetingService": self._meetings,
            "SealedBallotService": self._sealed_ballots,
        }
        methods = list[UnaryMethod]()
        for service_name, method_names in BATCHED_METHODS.items():
            descriptor = descriptor_pool.Default().FindServiceByName(f"quorate.v1.{service_name}")
            servicer = servicers[service_name]
            methods += [UnaryMethod.of(descriptor, servicer, name) for name in method_names]
        return methods

    def add_to(self, server: grpc.aio.Server, *, reflection_enabled: bool) -> None:
        """Add the services to a server, and optionally gRPC reflection."""
        election_service = self._new_election_service()
        self._election_services.add(election_service)

        voting_pb2_grpc.add_eVotingServicer_to_server(self._course, server)
        auth_pb2_grpc.add_AuthServiceServicer_to_server(self._auth, server)
        ballot_pb2_grpc.add_BallotServiceServicer_to_server(self._ballots, server)
        sealed_pb2_grpc.add_SealedBallotServiceServicer_to_server(self._sealed_ballots, server)
        election_pb2_grpc.add_ElectionServiceServicer_to_server(election_service, server)
        office_pb2_grpc.add_OfficeServiceServicer_to_server(self._office, server)
        roll_pb2_grpc.add_RollServiceServicer_to_server(self._roll, server)
        cluster_pb2_grpc.add_ClusterServiceServicer_to_server(self._cluster, server)
        members_pb2_grpc.add_MemberServiceServicer_to_server(self._members, server)
        record_pb2_grpc.add_RecordServiceServicer_to_server(self._new_record_service(), server)
        attachment_pb2_grpc.add_AttachmentServiceServicer_to_server(
            self._new_attachment_service(), server
        )
        relay_pb2_grpc.add_RelayServiceServicer_to_server(self._relay, server)
        store_pb2_grpc.add_StoreServiceServicer_to_server(self._store, server)
        meeting_pb2_grpc.add_MeetingServiceServicer_to_server(self._meetings, server)
        backup_pb2_grpc.add_BackupServiceServicer_to_server(self._backups, server)
        add_health = cast(Any, health_pb2_grpc).add_HealthServicer_to_server  # half-typed stubs
        add_health(HealthService(self.health), server)
        if reflection_enabled:
            reflection.enable_server_reflection((*SERVICE_NAMES, reflection.SERVICE_NAME), server)

    def end_watches(self) -> None:
        """End the watches of elections on every server."""
        for election_service in self._election_services:
            election_service.end_watches()


RENEWAL_GRACE_S = 10.0  # for calls in progress during a TLS reload

# The listeners' names in metrics.
VOTERS = "voters"
OFFICERS = "officers"
_COURSE_SERVICE = voting_pb2.DESCRIPTOR.services_by_name["eVoting"].full_name


class Servers:
    """The gRPC servers of a node: one for voters and, if it is configured, one for officers.

    Raises:
        SetupError: an address can't be listened on.
    """

    def __init__(  # noqa: PLR0913, PLR0917 - the whole node
        self,
        config: NodeConfig,
        certificates: CertificateReloader,
        application: Application,
        reporter: StatusReporter,
        peers: PeerMonitor,
        sealed: SealedServices,
        observer_for: Callable[[str], CallObserver],
    ) -> None:
        self._reporter = reporter
        self._observer_for = observer_for
        self._monitor = ConnectionMonitor()
        self._monitor_task: asyncio.Task[None] | None = None
        self._services = ServiceSet(
            config, certificates.is_revoked, application, reporter, peers, sealed
        )
        self._factories: list[Callable[[bool], grpc.aio.Server]] = []
        """For each listener, a function that creates its server. It takes `is_reload`."""
        self._draining: set[asyncio.Task[None]] = set()
        """The tasks that stop the servers which a TLS reload has replaced."""
        self._stopped = False

        settings = config.limits
        self._listen(
            VOTERS,
            config.listen.client,
            None if config.lab else certificates.for_voters,
            fit_limits(settings.connections, settings.connections_per_address),
            reflection_enabled=config.lab or settings.reflection,
        )
        if config.listen.officer is not None:
            self._listen(
                OFFICERS,
                config.listen.officer,
                certificates.for_officers,
                fit_limits(limits.MAX_OFFICER_CONNECTIONS, limits.MAX_OFFICER_CONNECTIONS),
                reflection_enabled=True,
            )
        is_reload = False
        self._servers = [create_server(is_reload) for create_server in self._factories]

    async def start(self) -> None:
        """Start serving, as alive but not ready."""
        self.set_ready(ready=False)
        self._services.health.set(LIVENESS, health_pb2.HealthCheckResponse.SERVING)
        for server in self._servers:
            await server.start()
        self._monitor_task = asyncio.create_task(self._monitor.run(), name="connection monitor")

    def set_ready(self, *, ready: bool) -> None:
        """Set whether this node should get ballots now."""
        response = health_pb2.HealthCheckResponse
        status = response.SERVING if ready else response.NOT_SERVING
        for name in (READINESS, _COURSE_SERVICE):
            self._services.health.set(name, status)

    def is_serving(self, service: str) -> bool:
        """Return whether the health service reports a service as serving."""
        return self._services.health.statuses.get(service) == health_pb2.HealthCheckResponse.SERVING

    @property
    def connections(self) -> Mapping[str, tuple[int, int]]:
        """The number of open and of evicted connections, by listener."""
        return self._monitor.connections

    async def reload_tls(self) -> None:
        """Start new servers with the current certificates, then drain the old ones.

        Clients reconnect once their calls finish. gRPC could instead ask for the certificates on
        every handshake, but then a flood of connections would keep Python busy. That callback can
        also crash the process when a certificate changes.
        """
        is_reload = True
        for index, create_server in enumerate(self._factories):
            if self._stopped:
                return
            previous = self._servers[index]
            self._servers[index] = create_server(is_reload)
            await self._servers[index].start()
            draining = asyncio.create_task(previous.stop(RENEWAL_GRACE_S), name="former listener")
            self._draining.add(draining)
            draining.add_done_callback(self._draining.discard)

    async def stop(self, grace_s: float) -> None:
        """Stop accepting calls, and give those in progress `grace_s` seconds."""
        self._stopped = True
        self._services.end_watches()
        stopping = [server.stop(grace_s) for server in self._servers]
        await asyncio.gather(*stopping, *self._draining)
        if self._monitor_task is not None:
            self._monitor_task.cancel()
            with suppress(asyncio.CancelledError):
                await self._monitor_task
        self._monitor.close()

    def _listen(
        self,
        name: str,
        address: str,
        tls: Callable[[], grpc.ServerCredentials] | None,
        connection_limits: ConnectionLimits,
        *,
        reflection_enabled: bool,
    ) -> None:
        """Add the factory for a listener's server, used at startup and on each TLS reload."""
        _, port = split_address(address)
        view = _ListenerView(self._reporter, name)
        interceptor = AdmissionInterceptor(
            view,
            self._monitor.admission(port, connection_limits, name),
            self._observer_for(name),
            self._services.batched_methods(),
        )

        def create_server(is_reload: bool) -> grpc.aio.Server:
            if is_reload:
                self._monitor.allow_reuse(port)
            else:
                check_bindable(address, "clients")
            server = grpc.aio.server(
                interceptors=[interceptor],
                options=(
                    *limits.GRPC_OPTIONS,
                    # A port in use is an error, unless it is this process that uses it.
                    ("grpc.so_reuseport", int(is_reload)),
                    ("grpc.max_allowed_incoming_connections", hard_limit(connection_limits)),
                ),
                maximum_concurrent_rpcs=limits.MAX_CALLS,
            )
            self._services.add_to(server, reflection_enabled=reflection_enabled)
            credentials = None if tls is None else tls()
            _bind(server, address, credentials)
            return server

        self._factories.append(create_server)


@dataclass(frozen=True, slots=True)
class _ListenerView:
    """The `NodeView` of one listener."""

    reporter: StatusReporter
    listener: str

    @property
    def stopping(self) -> bool:
        return self.reporter.stopping

    @property
    def leader_name(self) -> str:
        return self.reporter.leader_name

    @property
    def members(self) -> str:
        return self.reporter.member_endpoints("officer" if self.listener == OFFICERS else "client")


def check_bindable(address: str, purpose: str) -> None:
    """Raise SetupError if an address cannot be bound, with a better message than gRPC's."""
    with setup_errors(f"cannot listen for {purpose} on {address}"):
        records = socket.getaddrinfo(*split_address(address), type=socket.SOCK_STREAM)
        family, kind, protocol, _, socket_address = records[0]
        with socket.socket(family, kind, protocol) as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind(socket_address)


def _numeric_addresses(address: str) -> list[str]:
    """Ask the system for a name's addresses, since gRPC's own resolver lacks `.local`."""
    try:
        records = socket.getaddrinfo(*split_address(address), type=socket.SOCK_STREAM)
    except OSError as error:
        raise TransientSetupError(f"cannot listen for clients on {address}: {error}") from None
    addresses: set[str] = set()
    for *_, socket_address in records:
        host, port = socket.getnameinfo(
            socket_address, socket.NI_NUMERICHOST | socket.NI_NUMERICSERV
        )
        addresses.add(format_address(host, int(port)))
    return sorted(addresses)


def _bind(server: grpc.aio.Server, address: str, tls: grpc.ServerCredentials | None) -> None:
    """Listen on every address that a name has. Raises TransientSetupError if none can be bound."""
    is_bound = False
    for numeric_address in _numeric_addresses(address):
        with suppress(RuntimeError):  # a name may also have addresses that this machine lacks
            if tls is None:
                port = server.add_insecure_port(numeric_address)
            else:
                port = server.add_secure_port(numeric_address, tls)
            if port != 0:
                is_bound = True
    if not is_bound:
        raise TransientSetupError(f"cannot listen for clients on {address}: is the port in use?")
