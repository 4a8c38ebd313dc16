"""The desk's memory of imports: each officer's upload and preview, and the one running job."""

from dataclasses import dataclass, field

from quorate_office.jobs.roll_import import ImportJob
from quorate_office.roll.importing import Preview
from quorate_web.desk.members.import_form import UploadedList
from quorate_web.desk.request import DeskContext

MAX_SHOWN = 200
"""The most lines of one kind that an import's pages list. The rest are counted."""


@dataclass(slots=True)
class OfficerImport:
    """One officer's import, from the upload to its result."""

    file: UploadedList | None = None
    previews: dict[str, Preview] = field(default_factory=dict[str, Preview])
    """The preview that can be started, if any, by the random key that its form has."""
    started_key: str = ""
    """The key of the preview that this officer started last."""
    job: ImportJob | None = None
    """The last job that this officer has started or watched."""


@dataclass(slots=True)
class DeskImport:
    """The last import that any officer has started at this desk."""

    job: ImportJob | None = None


def officer_import(ctx: DeskContext) -> OfficerImport:
    """Return the import of the officer who is signed in."""
    return ctx.officer_state.of(OfficerImport)


def running_job(ctx: DeskContext) -> ImportJob | None:
    """Return the import that any officer is running. The desk runs only one at a time."""
    job = ctx.desk.state.of(DeskImport).job
    if job is None or job.ended.is_set():
        return None
    return job
