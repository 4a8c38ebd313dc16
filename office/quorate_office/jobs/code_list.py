"""The desk's two jobs for its code list: write the file, and keep the copy of the roll current."""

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
    runner.start("codes file", lambda stop: _write_file(path, stop))
    runner.every("copy of the roll", POLL_INTERVAL_S, _RollFollower(path, connect).poll)


class _RollFollower:
    """Updates the store's copy of the roll, and finishes the changes that a crash has left open."""

    def __init__(self, path: Path, connect: Callable[[], Client]) -> None:
        self._path = path
        self._connect = connect
        self._followed_revision = 0
        self._due_at = 0.0

    def poll(self) -> None:
        """Catch up, if that is due."""
        folder = self._path.parent
        is_shared = sharing.is_shared(folder)
        # A shared desk shows its copy while it has no majority, so that follows each change soon.
        revision = self._open_codes().rows.status.revision if is_shared else 0
        if revision == self._followed_revision and time.monotonic() < self._due_at:
            return
        if is_shared and sharing.is_leased_elsewhere(folder, "codes"):
            return
        self._due_at = time.monotonic() + CATCH_UP_EVERY_S
        codes = self._open_codes()
        if codes.store.is_on_disk:
            if _is_busy(codes):  # an import's members would be copied twice
                return
            with self._connect() as client:
                Directory(client, codes)  # making one settles intents, and catches up
        self._followed_revision = revision

    def _open_codes(self) -> CodeList:
        return CodeList(self._path, live=True, background=True)


def _is_busy(codes: CodeList) -> bool:
    try:
        with codes.locked(timeout_s=0):
            return False
    except LocalError as error:
        if getattr(error.args[0], "code", "") == "code-list-busy":
            return True
        raise


def _write_file(path: Path, stop: Event) -> None:
    """Write the file after each pause between changes, and a last time when `stop` is set."""
    last_revision = 0
    polls_unwritten = 0
    warnings = once_a_minute(__name__)
    codes: CodeList | None = None
    is_stopping = False
    while not is_stopping:
        is_stopping = stop.wait(POLL_INTERVAL_S)
        try:
            if codes is None or not codes.store.is_on_disk:
                has_store = (path.parent / STORE_FILE).exists()
                codes = CodeList(path, live=True) if has_store else None
            if codes is None:
                continue
            status = codes.rows.status
            polls_unwritten = polls_unwritten + 1 if status.written < status.revision else 0
            has_paused = status.revision == last_revision
            if is_stopping or has_paused or polls_unwritten >= MAX_POLLS_UNWRITTEN:
                codes.flush()
                polls_unwritten = 0  # or steady changes would have a long file written at each poll
            last_revision = status.revision
        except QuorateError as error:
            codes = None
            warnings.warning(f"codes file: {error}")
