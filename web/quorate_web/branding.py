"""The organisation's name, logo, contact and time zone, from the file that the desk keeps.

What the file sets overrides `web.toml`, and takes effect while the server runs. A file that cannot
be used never stops the voting: the pages keep their last good settings.
"""

import asyncio
import logging
from dataclasses import replace
from pathlib import Path

from starlette.applications import Starlette

from quorate_client import LocalError
from quorate_office.organisation import FILE_NAME, Organisation
from quorate_web.rendering import Renderer
from quorate_web.settings import Settings

log = logging.getLogger(__name__)

POLL_S = 1.0


def with_organisation(settings: Settings, folder: Path) -> Settings:
    """Return `settings` with what the organisation in `folder` has set. Raises LocalError."""
    organisation = Organisation.load(folder)
    logo = folder / organisation.logo
    given = {
        "organisation": organisation.name,
        "contact": organisation.contact,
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


def _version_of(file: Path) -> tuple[int, int] | None:
    try:
        status = file.stat()
    except OSError:
        return None
    return status.st_ino, status.st_mtime_ns
