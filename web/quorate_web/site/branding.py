"""The organisation's name, logo, colour, contact and time zone, from the file that the desk keeps.

What the file sets overrides `web.toml`, and takes effect while the server runs. A file that cannot
be used never stops the voting: the pages keep their last good settings. A server on another
machine than its hosted desk copies the public settings from there.
"""

import asyncio
import logging
import tempfile
from dataclasses import replace
from http.client import HTTPException
from pathlib import Path
from urllib.request import urlopen

from starlette.applications import Starlette

from quorate_client import LocalError
from quorate_common.logs import once_a_minute
from quorate_office.organisation import FILE_NAME, MAX_LOGO_BYTES, Organisation
from quorate_office.tls import system_context
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings

log = logging.getLogger(__name__)

POLL_S = 1.0
COPY_EVERY_S = 10.0
COPY_TIMEOUT_S = 3.0


def with_organisation(settings: Settings, folder: Path) -> Settings:
    """Return `settings` with what the organisation in `folder` has set. Raises LocalError."""
    organisation = Organisation.load(folder)
    logo = folder / organisation.logo
    given = {
        "organisation": organisation.name,
        "contact": organisation.contact,
        "colour": organisation.colour,
        "time_zone": organisation.time_zone,
        "logo": logo if logo.is_file() else None,
        "language": organisation.name and organisation.language,
    }
    return settings.model_copy(update={name: value for name, value in given.items() if value})


async def follow_organisation(app: Starlette) -> None:
    """Keep the site of `app` in step with its `desk_folder`, from now until cancelled."""
    configured: Settings = app.state.site.settings
    folder, applied = configured.desk_folder, None
    while folder is not None:
        if (version := _version_of(folder / FILE_NAME)) != applied:
            applied = version
            try:
                settings = with_organisation(configured, folder)
            except LocalError as error:
                log.warning("the organisation's settings are not used: %s", error)
            else:
                renderer = Renderer(settings)
                app.state.site = replace(app.state.site, settings=settings, renderer=renderer)
        await asyncio.sleep(POLL_S)


async def copy_organisation(settings: Settings) -> None:
    """Keep `desk_folder` in step with the desk at `desk_url`, from now until cancelled."""
    warnings = once_a_minute(__name__)
    while settings.desk_url and settings.desk_folder is not None:
        try:
            await asyncio.to_thread(copy_from_desk, settings.desk_url, settings.desk_folder)
        except (OSError, HTTPException, LocalError) as error:
            warnings.warning(f"the organisation's settings were not copied from the desk: {error}")
        await asyncio.sleep(COPY_EVERY_S)


def copy_from_desk(url: str, folder: Path) -> None:
    """Fetch a desk's public settings and logo. What is invalid leaves `folder` as it was."""
    context = system_context() if url.startswith("https:") else None

    def fetch(name: str) -> bytes:
        address = f"{url.rstrip('/')}/looks/{name}"
        with urlopen(address, timeout=COPY_TIMEOUT_S, context=context) as response:  # noqa: S310 - Settings checks it
            content: bytes = response.read(MAX_LOGO_BYTES)
        return content

    with tempfile.TemporaryDirectory(prefix="quorate-") as fetched:
        Path(fetched, FILE_NAME).write_bytes(fetch(FILE_NAME))
        organisation = Organisation.load(Path(fetched))
    logo = fetch("logo") if organisation.logo else b""
    folder.mkdir(parents=True, exist_ok=True)
    organisation.save_public(folder, logo)


def _version_of(file: Path) -> tuple[int, int] | None:
    try:
        status = file.stat()
    except OSError:
        return None
    return status.st_ino, status.st_mtime_ns
