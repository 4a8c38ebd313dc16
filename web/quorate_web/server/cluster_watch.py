"""Background tasks that keep a web server connected while its cluster changes.

Rule 1. A changed cluster.toml or ca.pem is used within RELOAD_S. Calls under way finish with the
        former ones. Files that cannot be used, such as half a copy, change nothing.
Rule 2. The nodes are asked every PROBE_S, even without requests: their answers list all nodes.
        While their feed reports no change, they are asked only every QUIET_PROBE_S.
Rule 3. The log says why no node answers, and when one does again.
Rule 4. Once the nodes differ from cluster.toml, their addresses are saved, so that a restart finds
        the cluster. A node at a saved address must still prove itself by its certificate.
"""

import asyncio
import logging
import os
import time
from collections.abc import AsyncGenerator, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path

from pydantic import BaseModel, field_validator

from quorate_client import LocalError, Profile, QuorateError
from quorate_client.files.io import read_file, write_file
from quorate_client.transport.routes import Routes
from quorate_common.address import parse_address
from quorate_common.logs import once_a_minute
from quorate_web.server.cluster import ClusterClient, load_without_officers
from quorate_web.server.settings import Settings

_LOGGER = "quorate_web.server.cluster"
"""The name under which operators find these messages in the log."""
log = logging.getLogger(_LOGGER)

FILE_NAME = "web-members.json"
RELOAD_S = 1.0
PROBE_S = 2.0
QUIET_PROBE_S = 20.0
REPEAT_WARNING_S = 60.0
DRAIN_S = 300.0
"""How long the connections of a former profile stay open: a record's download may take minutes."""


class _SavedEndpoints(BaseModel):
    """The content of FILE_NAME."""

    cluster_id: str
    endpoints: list[str]

    @field_validator("endpoints")
    @classmethod
    def _are_addresses(cls, value: list[str]) -> list[str]:
        for endpoint in value:
            parse_address(endpoint)
        return value


class EndpointCache:
    """The file with the nodes' addresses (rule 4).

    It is in systemd's `CacheDirectory=` if there is one, or else beside cluster.toml.
    """

    def __init__(self, settings: Settings) -> None:
        cluster_folder = settings.cluster if settings.cluster.is_dir() else settings.cluster.parent
        self._path = Path(os.environ.get("CACHE_DIRECTORY") or cluster_folder) / FILE_NAME
        self._saved: _SavedEndpoints | None = None

    def load(self, profile: Profile) -> list[str]:
        """Return the addresses that were saved for this cluster, if any."""
        if not os.path.exists(self._path):  # noqa: PTH110 - Path.exists raises PermissionError
            return []
        try:
            self._saved = _SavedEndpoints.model_validate_json(read_file(self._path))
        except (LocalError, ValueError):
            log.warning("%s cannot be read, and is ignored", self._path)
            return []
        return self._saved.endpoints if self._saved.cluster_id == profile.cluster_id else []

    def save(self, profile: Profile, endpoints: frozenset[str]) -> None:
        """Save the addresses if they have changed. A failure is logged, once for each change."""
        content = _SavedEndpoints(cluster_id=profile.cluster_id, endpoints=sorted(endpoints))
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


@asynccontextmanager
async def watch_cluster(client: ClusterClient, settings: Settings) -> AsyncGenerator[None]:
    """Run the background tasks while the context lasts. Raises LocalError for an unusable CA."""
    cache = EndpointCache(settings)
    client.add_endpoints(cache.load(client.profile))
    tasks = [
        asyncio.create_task(client.follow_feed()),
        asyncio.create_task(reload_profile(client, settings.cluster, load_without_officers)),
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
    warnings = once_a_minute(_LOGGER)
    certificate = b""
    with suppress(LocalError):
        certificate = _registrar_certificate(client.profile)
    async with asyncio.TaskGroup() as draining:
        while True:
            await asyncio.sleep(RELOAD_S)
            former_profile = client.profile
            endpoints = frozenset[str]()
            with suppress(LocalError):  # the CA had expired at the start
                endpoints = client.endpoints
            try:
                profile = load(cluster)
                new_certificate = _registrar_certificate(profile)
                if profile == former_profile and new_certificate == certificate:
                    continue
                former_routes = client.use(profile)
                certificate = new_certificate
            except LocalError as error:
                warnings.warning(f"the cluster's former files stay in use: {error}")
                continue
            if profile.cluster_id == former_profile.cluster_id:
                client.add_endpoints(endpoints)
            draining.create_task(_close_later(former_routes))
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
    """Ask the nodes now and then, and save their addresses, until cancelled (rules 2 to 4)."""
    warned_at: float | None = None
    while True:
        profile = client.profile
        version = client.feed_version
        try:
            await client.get_roll_head(cached=False)
        except QuorateError as error:
            is_due = warned_at is None or time.monotonic() - warned_at >= REPEAT_WARNING_S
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
            is_quiet = version is not None and version == client.feed_version
            if not is_quiet or warned_at is not None:
                break
