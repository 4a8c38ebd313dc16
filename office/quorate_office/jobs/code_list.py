"""The desk's jobs for its code list: write the file, and finish what a crash has left open."""

from collections.abc import Callable
from pathlib import Path
from threading import Event

from quorate_client import Client, LocalError, QuorateError
from quorate_common.logs import once_a_minute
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

    def catch_up() -> None:
        if (letters := CodeList(path, live=True, background=True)).store.is_on_disk:
            try:
                with letters.locked(timeout_s=0):
                    pass
            except LocalError as error:
                if getattr(error.args[0], "code", "") == "code-list-busy":
                    return  # or an import's members would be copied twice
                raise
            with connect() as client:
                Directory(client, letters)

    runner.start("codes file", lambda stop: _write_file(path, stop))
    runner.every("copy of the roll", CATCH_UP_EVERY_S, catch_up)


def _write_file(path: Path, stop: Event) -> None:
    seen, polls, warnings = 0, 0, once_a_minute(__name__)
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
