"""The organisation's name, logo, colour, contact and time zone, as officers set them at the desk.

They override `web.toml`, and take effect while the server runs. Settings that cannot be used never
stop the voting: the pages keep their last good ones.

A shared desk publishes them in the cluster's public record, which the server keeps only in memory.
Until there is one, they come from `desk_folder`. A server on another machine than its hosted desk
copies them there from `desk_url`.
"""

import asyncio
import logging
import tempfile
from collections.abc import AsyncIterator
from dataclasses import replace
from hashlib import sha256
from http import HTTPStatus
from pathlib import Path

from google.protobuf.message import DecodeError
from starlette.applications import Starlette

from quorate_client import LocalError, QuorateError
from quorate_common.logs import once_a_minute
from quorate_office.network import http_client
from quorate_office.network.tls import system_context
from quorate_office.organisation.settings import FILE_NAME, MAX_LOGO_BYTES, Organisation
from quorate_proto.v1.store_pb2 import Branding
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings

log = logging.getLogger(__name__)

POLL_S = 1.0
RECORD_POLL_S = 2.0
COPY_EVERY_S = 10.0
COPY_TIMEOUT_S = 3.0
COPY_DEADLINE_S = 30.0
_STORE_FILE = "office.sqlite"
"""Only a desk's own folder has this file. A public copy of its settings does not."""


def with_organisation(settings: Settings, folder: Path) -> Settings:
    """Return `settings` with what the organisation in `folder` has set. Raises LocalError."""
    organisation = Organisation.load(folder)
    is_desks_own = (folder / _STORE_FILE).exists()
    if is_desks_own and not organisation.mail.is_set_up:  # a public copy omits the mail account
        settings = settings.model_copy(update={"portal_mails": False})
    logo = folder / organisation.logo
    return _overridden(settings, organisation, logo if logo.is_file() else None)


def _overridden(settings: Settings, organisation: Organisation, logo: Path | None) -> Settings:
    """Return `settings` with the values that the organisation has set. Empty ones are not set."""
    overrides = {
        "organisation": organisation.name,
        "contact": organisation.contact,
        "colour": organisation.colour,
        "time_zone": organisation.time_zone,
        "region": organisation.region,
        "shares_word": organisation.shares_word,
        "logo": logo,
        # Members sign in only at a portal that has a host name of its own.
        "sign_in": "" if settings.portal_upstream else organisation.sign_in,
        # The language has a default, so it counts only once the officers have filled in the form.
        "language": organisation.language if organisation.name else "",
    }
    return settings.model_copy(update={name: value for name, value in overrides.items() if value})


async def follow_branding(app: Starlette) -> None:
    """Keep the site of `app` in step with the officers' settings, from now until cancelled."""
    configured: Settings = app.state.site.settings
    async with asyncio.TaskGroup() as group:
        fallbacks = (
            group.create_task(follow_organisation(app)),
            group.create_task(copy_organisation(configured)),
        )
        async for record in _public_records(app.state.site.client):
            try:
                settings, logo = _with_record(configured, record)
                _apply(app, settings, logo)
            except (DecodeError, LocalError, OSError) as error:
                log.warning("the organisation's settings in the cluster are not used: %s", error)
            else:
                for task in fallbacks:  # from now on, the record is the only source
                    task.cancel()


async def _public_records(client: ClusterClient) -> AsyncIterator[bytes]:
    """Yield the cluster's public record whenever it has changed."""
    known_hash = b""
    while True:
        try:
            record = await client.get_public_record(known_hash)
        except QuorateError:  # the cluster is down, which `watch_cluster` logs
            record = None
        if record is not None:
            known_hash = sha256(record).digest()
            yield record
        await asyncio.sleep(RECORD_POLL_S)


def _with_record(settings: Settings, record: bytes) -> tuple[Settings, bytes]:
    """Return `settings` with what a public record sets, and the content of its logo."""
    branding = Branding.FromString(record)
    organisation = _parse_organisation(branding.settings)
    if branding.lacks_mail:
        settings = settings.model_copy(update={"portal_mails": False})
    if organisation.logo and branding.logo:
        return _overridden(settings, organisation, Path(organisation.logo)), branding.logo
    return _overridden(settings, organisation, None), b""


def _apply(app: Starlette, settings: Settings, logo: bytes = b"") -> None:
    renderer = Renderer(settings, logo=logo)
    app.state.site = replace(app.state.site, settings=settings, renderer=renderer, logo=logo)


async def follow_organisation(app: Starlette) -> None:
    """Keep the site of `app` in step with its `desk_folder`, from now until cancelled."""
    configured: Settings = app.state.site.settings
    folder = configured.desk_folder
    if folder is None:
        return
    applied_version = None
    while True:
        # A new desk may make its store after this server has started.
        version = (_version_of(folder / FILE_NAME), (folder / _STORE_FILE).exists())
        if version != applied_version:
            applied_version = version
            try:
                settings = with_organisation(configured, folder)
            except LocalError as error:
                log.warning("the organisation's settings are not used: %s", error)
            else:
                _apply(app, settings)
        await asyncio.sleep(POLL_S)


async def copy_organisation(settings: Settings) -> None:
    """Keep `desk_folder` in step with the desk at `desk_url`, from now until cancelled."""
    warnings = once_a_minute(__name__)
    while settings.desk_url and settings.desk_folder is not None:
        try:
            await asyncio.to_thread(copy_from_desk, settings.desk_url, settings.desk_folder)
        except (OSError, http_client.ProtocolError, LocalError) as error:
            warnings.warning(f"the organisation's settings were not copied from the desk: {error}")
        await asyncio.sleep(COPY_EVERY_S)


def copy_from_desk(url: str, folder: Path) -> None:
    """Fetch a desk's public settings and logo. What is invalid leaves `folder` as it was."""
    if (folder / _STORE_FILE).exists():
        raise LocalError(f"{folder} is a desk's own folder: remove desk_url, or name another one")
    organisation = _parse_organisation(_fetch_from_desk(url, FILE_NAME))
    logo = _fetch_from_desk(url, "logo") if organisation.logo else b""
    folder.mkdir(parents=True, exist_ok=True)
    organisation.save_public(folder, logo)


def _fetch_from_desk(url: str, name: str) -> bytes:
    address = f"{url.rstrip('/')}/looks/{name}"
    with http_client.connect(
        url, deadline_s=COPY_DEADLINE_S, timeout_s=COPY_TIMEOUT_S, tls=system_context
    ) as desk:
        response = desk.request(address, max_bytes=MAX_LOGO_BYTES)
    if response.status != HTTPStatus.OK:
        raise LocalError(f"{address} answers with HTTP {response.status}; check desk_url")
    if response.is_too_long:
        raise LocalError(f"{address} is longer than {MAX_LOGO_BYTES} bytes")
    return response.body


def _parse_organisation(content: bytes) -> Organisation:
    """Parse the content of an `organisation.toml`. `Organisation` loads only from a folder."""
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        Path(folder, FILE_NAME).write_bytes(content)
        return Organisation.load(Path(folder))


def _version_of(file: Path) -> tuple[int, int] | None:
    """Return a value that changes when a file is edited or replaced; None if it is missing."""
    try:
        status = file.stat()
    except OSError:
        return None
    return status.st_ino, status.st_mtime_ns
