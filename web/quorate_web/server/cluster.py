"""A web server's client of the cluster, its readiness check, and the reload of the cluster's files.

Background tasks keep the server connected while its cluster changes:

Rule 1. A changed cluster.toml or ca.pem is used within RELOAD_S. Calls under way finish with the
        former ones. Files that cannot be used, such as half a copy, change nothing.
Rule 2. The nodes are asked every PROBE_S, even without requests: their answers name the members.
        While their feed reports no change, they are asked only every QUIET_PROBE_S.
Rule 3. The log says why no node answers, and when one does again.

Rule 4. Once the members differ from cluster.toml, their addresses are saved, so that a restart
        finds the cluster. A node at a saved address must still prove itself by its certificate.

A crowd costs the nodes no more calls than it must:

Rule 5. Visitors who read the same election with the same read token share a call. It begins after
        each of them has asked, so none sees an older state than with a call of their own.
Rule 6. A repeated ballot joins its first try, if that is still under way.
"""

import asyncio
import logging
import os
import time
from collections.abc import AsyncGenerator, Callable, Iterable, Mapping
from contextlib import asynccontextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TypeVar

from pydantic import BaseModel, field_validator

from quorate_client import (
    AsyncClient,
    CastBallot,
    Envelope,
    LocalError,
    NotDone,
    NotFound,
    Profile,
    QuorateError,
    Unauthenticated,
    VoterKey,
)
from quorate_client.api.elections import ElectionFeedApi
from quorate_client.api.voting import Login, LoginApi
from quorate_client.files.io import read_file, write_file
from quorate_client.sealed.ballots import SealedRelayApi
from quorate_client.tokens import Credential, TokenCache
from quorate_client.transport.call import Call, Method
from quorate_client.transport.routes import Routes
from quorate_common.address import parse_address
from quorate_common.logs import once_a_minute
from quorate_proto.signing.codes import derive_lookup, normalize_name, read_code
from quorate_proto.signing.login import login_message
from quorate_proto.v1.ballot_pb2 import CastBallotRequest
from quorate_proto.v1.election_pb2 import GetElectionRequest, GetResultsRequest
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse
from quorate_proto.v1.sealed_pb2 import CastSealedBallotResponse
from quorate_web.server.batch_window import BatchWindow
from quorate_web.server.reader import current_reader, read_token_for
from quorate_web.server.settings import Settings
from quorate_web.server.shared_calls import SharedCalls

TIMEOUT_S = 20.0
"""The timeout of a whole call, including failover. Browsers wait about a minute at most."""
FEED_TRUST_S = 3.0
"""The feed sends a message at least every two seconds, each after a linearizable read."""
FEED_RETRY_S = 10.0
R = TypeVar("R")
B = TypeVar("B")


class ClusterClient(AsyncClient, LoginApi, SealedRelayApi, ElectionFeedApi):
    """A client that can also relay logins and sealed ballots. Its profile can be replaced.

    Without `reads_as_officer` it reads as the current visitor, and keeps no token: see `reader`.
    """

    def __init__(self, profile: Profile, *, timeout_s: float = TIMEOUT_S) -> None:
        super().__init__(profile, timeout_s=timeout_s)
        self._pace = BatchWindow().wait
        self._shared = SharedCalls()
        self._feed: tuple[Profile, float] | None = None
        self._changes = 0
        self._check_ins = 0
        self._roll_head: tuple[int, GetRollHeadResponse] | None = None

    @property
    def feed_version(self) -> int | None:
        """A number that grows whenever the nodes report a change to an election or the roll.

        It is None unless the feed is current: its last message is at most FEED_TRUST_S old, and
        came through the present profile. Nodes before 0.3.0 have no feed.
        """
        if self._feed is None:
            return None
        profile, heard_at = self._feed
        is_current = profile is self._profile and time.monotonic() - heard_at <= FEED_TRUST_S
        return self._changes if is_current else None

    @property
    def attendance_version(self) -> int:
        """A number that grows whenever the feed reports a change of attendance at a meeting."""
        return self._check_ins

    def _read_token(self, subject: str | bytes) -> bytes:
        return super()._read_token(subject) if self.reads_as_officer else read_token_for(subject)

    async def _learn_read_token(self, subject: str | bytes) -> bool:
        if self.reads_as_officer:
            return await super()._learn_read_token(subject)
        reader = current_reader()
        if reader is None or not reader.login:
            return False
        name, e = (subject, b"") if isinstance(subject, str) else ("", subject)
        sent = reader.token(subject)
        with suppress(NotFound, Unauthenticated, LocalError):  # the last if the nodes are too old
            reader.add(subject, await self.get_read_token(name, e=e, by=reader.login))
        return reader.token(subject) != sent

    async def _query(self, method: Method[R, B], request: R, *, as_officer: bool = False) -> B:
        ask = partial(super()._query, method, request, as_officer=as_officer)
        is_visitor = not self.reads_as_officer and not as_officer
        if is_visitor and isinstance(request, GetElectionRequest | GetResultsRequest):
            key = request.DESCRIPTOR.full_name, request.SerializeToString()
            return await self._shared.join_next(key, ask)
        return await ask()

    async def _cast(self, by: Credential, call: Call, request: CastBallotRequest) -> CastBallot:
        key = by, call.request_id, request.SerializeToString()
        return await self._shared.join(key, partial(super()._cast, by, call, request))

    async def relay_sealed(self, ballot: Envelope) -> Mapping[str, CastSealedBallotResponse]:
        """Send an envelope until a majority of the nodes has signed for it."""
        key = ballot.request.SerializeToString()
        return await self._shared.join(key, partial(super().relay_sealed, ballot))

    async def follow_feed(self) -> None:
        """Keep `feed_version` current, until cancelled."""
        while True:
            profile = self._profile
            with suppress(QuorateError):  # no node answers, or none has a feed
                async for message in self.watch_elections():
                    if profile is not self._profile:
                        break
                    if message.changed or self.feed_version is None:
                        self._changes += 1
                    self._check_ins += message.attendance_changed
                    self._feed = profile, time.monotonic()
            self._feed = None
            if profile is self._profile:
                await asyncio.sleep(FEED_RETRY_S)

    async def get_roll_head(
        self, *, electorate: bytes = b"", cached: bool = True
    ) -> GetRollHeadResponse:
        """Return the roll's head. Logins need only its `cluster`, which stays the same for ever.

        With `cached`, an answer is used until `feed_version` changes.
        """
        if electorate:
            return await super().get_roll_head(electorate=electorate)
        version = self.feed_version
        if cached and self._roll_head is not None and self._roll_head[0] == version:
            return self._roll_head[1]
        head = await super().get_roll_head()
        if version is not None:
            self._roll_head = version, head
        return head

    async def log_in_by_code(self, voter: str, code: str) -> tuple[VoterKey, Login]:
        """Do as `voter_by_code` and `log_in` do, with the challenge that came with the lookup."""
        name = normalize_name(voter)
        typed = read_code(code)
        issued, found = await self.get_challenge_by_code(name, derive_lookup(typed))
        key = await self._derive_keys(name, typed, found)
        if key.name != (found.voter_name or name):  # the challenge is for another spelling
            return key, await self.log_in(key)
        try:
            message = login_message(issued.authority, key.name, issued.challenge)
        except ValueError as error:
            raise NotDone(f"a node sent an invalid login challenge ({error})") from None
        signature = key.key.sign(message)
        return key, await self.log_in_signed(key.name, issued, signature, electorate=key.electorate)

    @property
    def profile(self) -> Profile:
        """The profile that new calls use."""
        return self._profile

    @property
    def endpoints(self) -> frozenset[str]:
        """The nodes' addresses, from the profile and from endpoint discovery."""
        return frozenset(self._routes.clients().health.endpoints)

    def add_endpoints(self, endpoints: Iterable[str]) -> None:
        """Also try these addresses, until a node reports the members."""
        health = self._routes.clients().health
        health.endpoints = tuple(dict.fromkeys([*health.endpoints, *endpoints]))
        self.share_endpoints()

    def share_endpoints(self) -> None:
        """Update the routes for logins, which are separate ones while two CAs are trusted."""
        for route in self._routes.logins().values():
            route.health.endpoints = self._routes.clients().health.endpoints

    def use(self, profile: Profile) -> Routes:
        """Use another profile from now on. Raises LocalError, and then changes nothing.

        Returns the former routes. Close them once the calls under way have ended.
        """
        routes = Routes(profile)
        former = self._routes
        routes.clients()  # checks the CA's certificate
        if "registrar" in profile.officers:
            routes.officers("registrar")  # and a desk's own
        self._profile, self._routes, self._tokens = profile, routes, TokenCache(routes.logins)
        return former


def load_profile(settings: Settings) -> Profile:
    """Read the cluster's files, leaving out any officers' certificates. Raises LocalError."""
    return _load_without_officers(settings.cluster)


def _load_without_officers(cluster: Path) -> Profile:
    return replace(Profile.load(cluster), officers={})


def make_client(settings: Settings) -> ClusterClient:
    """Return a client of the cluster that the settings name. Raises LocalError."""
    return ClusterClient(load_profile(settings), timeout_s=TIMEOUT_S)


READY_CACHE_S = 1.0
READY_TIMEOUT_S = 3.0
"""Shorter than the timeouts of the callers: the voter's script, a proxy, a health check."""


class Readiness:
    """Whether ballots can be cast. The nodes are asked at most once in READY_CACHE_S."""

    def __init__(self, client: ClusterClient) -> None:
        self._client = client
        self._lock = asyncio.Lock()
        self._checked_s = float("-inf")
        self._ready = False
        self.cluster = b""
        """The id by which the roll names its cluster, once a node has answered."""

    async def is_ready(self) -> bool:
        """Return whether the cluster answers."""
        async with self._lock:
            if time.monotonic() - self._checked_s > READY_CACHE_S:
                self._ready = await self._ask()
                self._checked_s = time.monotonic()
            return self._ready

    async def _ask(self) -> bool:
        try:
            async with asyncio.timeout(READY_TIMEOUT_S):
                self.cluster = (await self._client.get_roll_head(cached=False)).cluster
        except (QuorateError, TimeoutError):
            return False
        return True


REPEAT_S = 60.0

log = logging.getLogger(__name__)

FILE_NAME = "web-members.json"


class _Content(BaseModel):
    cluster_id: str
    endpoints: list[str]

    @field_validator("endpoints")
    @classmethod
    def _are_addresses(cls, value: list[str]) -> list[str]:
        for endpoint in value:
            parse_address(endpoint)
        return value


class EndpointCache:
    """The file: in systemd's `CacheDirectory=` if there is one, else beside cluster.toml."""

    def __init__(self, settings: Settings) -> None:
        beside = settings.cluster if settings.cluster.is_dir() else settings.cluster.parent
        self._path = Path(os.environ.get("CACHE_DIRECTORY") or beside) / FILE_NAME
        self._saved: _Content | None = None

    def load(self, profile: Profile) -> list[str]:
        """Return the addresses that were saved for this cluster, if any."""
        if not os.path.exists(self._path):  # noqa: PTH110 - Path.exists raises PermissionError
            return []
        try:
            self._saved = _Content.model_validate_json(read_file(self._path))
        except (LocalError, ValueError):
            log.warning("%s cannot be read, and is ignored", self._path)
            return []
        return self._saved.endpoints if self._saved.cluster_id == profile.cluster_id else []

    def save(self, profile: Profile, endpoints: frozenset[str]) -> None:
        """Save the addresses if they have changed. A failure is logged, once for each change."""
        content = _Content(cluster_id=profile.cluster_id, endpoints=sorted(endpoints))
        is_in_profile = endpoints <= {node.client for node in profile.nodes}
        if content == self._saved or (self._saved is None and is_in_profile):
            return
        self._saved = content
        try:
            write_file(self._path, content.model_dump_json().encode())
        except LocalError as error:
            log.warning(
                "the members have changed: bring the new cluster.toml before the next start (%s)",
                error,
            )


RELOAD_S = 1.0
PROBE_S = 2.0
QUIET_PROBE_S = 20.0
DRAIN_S = 300.0
"""How long the connections of a former profile stay open: a record's download may take minutes."""


@asynccontextmanager
async def watch_cluster(client: ClusterClient, settings: Settings) -> AsyncGenerator[None]:
    """Follow the rules above while the context lasts. Raises LocalError for an unusable CA."""
    cache = EndpointCache(settings)
    client.add_endpoints(cache.load(client.profile))
    tasks = [
        asyncio.create_task(client.follow_feed()),
        asyncio.create_task(reload_profile(client, settings.cluster, _load_without_officers)),
        asyncio.create_task(_probe(client, settings, cache)),
    ]
    try:
        yield
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks)
        cache.save(client.profile, client.endpoints)


async def reload_profile(
    client: ClusterClient, cluster: Path, load: Callable[[Path], Profile]
) -> None:
    """Give the client the profile that `load` reads, whenever it changes, until cancelled.

    A renewed registrar's certificate is a change too, although it keeps its path.
    """
    warnings = once_a_minute(__name__)
    certificate = b""
    with suppress(LocalError):
        certificate = _registrar_certificate(client.profile)
    async with asyncio.TaskGroup() as draining:
        while True:
            await asyncio.sleep(RELOAD_S)
            before = client.profile
            endpoints = frozenset[str]()
            with suppress(LocalError):  # the CA had expired at the start
                endpoints = client.endpoints
            try:
                profile = load(cluster)
                renewed = _registrar_certificate(profile)
                if (profile, renewed) == (before, certificate):
                    continue
                former = client.use(profile)
                certificate = renewed
            except LocalError as error:
                warnings.warning(f"the cluster's former files stay in use: {error}")
                continue
            if profile.cluster_id == before.cluster_id:
                client.add_endpoints(endpoints)
            draining.create_task(_close_later(former))
            log.info("reloaded %s and its CA", cluster)


def _registrar_certificate(profile: Profile) -> bytes:
    registrar = profile.officers.get("registrar")
    return read_file(registrar.certificate) if registrar else b""


async def _close_later(routes: Routes) -> None:
    try:
        await asyncio.sleep(DRAIN_S)
    finally:
        await routes.close()


async def _probe(client: ClusterClient, settings: Settings, cache: EndpointCache) -> None:
    warned_at: float | None = None
    while True:
        profile = client.profile
        version = client.feed_version
        try:
            await client.get_roll_head(cached=False)
        except QuorateError as error:
            is_due = warned_at is None or time.monotonic() - warned_at >= REPEAT_S
            if is_due and profile is client.profile:
                warned_at = time.monotonic()
                log.warning(
                    "no node answers: %s. If the cluster's CA or members have changed, replace %s"
                    " and its ca.pem",
                    error,
                    settings.cluster,
                )
        else:
            if warned_at is not None:
                log.info("the nodes answer again")
            warned_at = None
        client.share_endpoints()
        cache.save(client.profile, client.endpoints)
        for _ in range(round(QUIET_PROBE_S / PROBE_S)):
            await asyncio.sleep(PROBE_S)
            if version is None or version != client.feed_version or warned_at is not None:
                break
