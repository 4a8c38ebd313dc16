"""The desk's jobs for its code list: write the file, and finish what a crash has left open."""

import time
from collections.abc import Callable
from pathlib import Path
from threading import Event

from quorate_client import Client, LocalError, QuorateError
from quorate_common.logs import once_a_minute
from quorate_office import sharing
from quorate_office.jobs.runner import Runner
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.store.database import STORE_FILE

POLL_INTERVAL_S = 1.0
MAX_POLLS_UNWRITTEN = 3
"""The file waits for a pause between changes, but for no longer than this."""
CATCH_UP_EVERY_S = 30.0


def schedule(runner: Runner, path: Path, connect: Callable[[], Client]) -> None:
    """Start both jobs. The file is also written when the runner is closed."""

    def catch_up() -> bool:
        if (letters := CodeList(path, live=True, background=True)).store.is_on_disk:
            try:
                with letters.locked(timeout_s=0):
                    pass
            except LocalError as error:
                if getattr(error.args[0], "code", "") == "code-list-busy":
                    return False  # or an import's members would be copied twice
                raise
            with connect() as client:
                Directory(client, letters)
        return True

    seen = 0
    due_at = 0.0

    def catch_up_if_due() -> None:
        """A shared desk shows its copy without a majority, so that follows each change soon."""
        nonlocal seen, due_at
        is_shared = sharing.is_shared(path.parent)
        revision = (
            CodeList(path, live=True, background=True).rows.status.revision if is_shared else 0
        )
        if (revision != seen or time.monotonic() >= due_at) and not (
            is_shared and sharing.is_leased_elsewhere(path.parent, "codes")
        ):
            due_at = time.monotonic() + CATCH_UP_EVERY_S
            seen = revision if catch_up() else seen

    runner.start("codes file", lambda stop: _write_file(path, stop))
    runner.every("copy of the roll", POLL_INTERVAL_S, catch_up_if_due)


def _write_file(path: Path, stop: Event) -> None:
    seen = 0
    polls = 0
    warnings = once_a_minute(__name__)
    letters: CodeList | None = None
    while True:
        is_last = stop.wait(POLL_INTERVAL_S)
        try:
            if letters is None or not letters.store.is_on_disk:
                letters = CodeList(path, live=True) if (path.parent / STORE_FILE).exists() else None
            if letters is not None:
                status = letters.rows.status
                polls = polls + 1 if status.written < status.revision else 0
                if is_last or status.revision == seen or polls >= MAX_POLLS_UNWRITTEN:
                    letters.flush()
                seen = status.revision
        except QuorateError as error:
            letters = None
            warnings.warning(f"codes file: {error}")
        if is_last:
            return
