"""Child processes: starting and stopping them, their exit statuses and their log files.

Each child gets its own session. Ctrl-C in the terminal therefore reaches only the parent, which
stops its children in order.

A problem with a log file never stops a node:

Rule 1: a node appends directly to its log file (O_APPEND). A pipe through the supervisor would kill
or block the node together with the supervisor.
Rule 2: a large log is therefore rotated by copying and truncating. A line written between the two
steps is lost.
Rule 3: only the owner can read a log, whatever the umask is.
"""

import asyncio
import contextlib
import errno
import json
import os
import re
import shutil
import signal
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate_client import LocalError
from quorate_common.watchdog import EXIT_STUCK

MAX_LOG_BYTES = 10 * 2**20  # for the log and for its rotated copy
_TAIL_BYTES = 8192  # searched for the last line
_MAX_LINE_LENGTH = 1000  # enough for a node's error and its hint
_DISK_ERRORS = {errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EIO}


def open_log(log: Path) -> int:
    """Open `log` for appending, and return the descriptor. Raises OSError.

    If the disk is full or failing, it opens /dev/null so that the node can still run.
    """
    try:
        log.parent.mkdir(mode=0o700, exist_ok=True)
        return os.open(log, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
    except OSError as error:
        if error.errno not in _DISK_ERRORS:
            raise
        return os.open(os.devnull, os.O_WRONLY)


def rotated_path(log: Path) -> Path:
    """Return the path to which `log` is rotated."""
    return log.with_name(f"{log.name}.1")


def rotate_log(log: Path, max_bytes: int = MAX_LOG_BYTES) -> None:
    """Rotate `log` if it exceeds `max_bytes`. Its writer may keep writing.

    Nothing changes if there is no space for the copy. The log cannot grow then either.
    """
    rotated = rotated_path(log)
    try:
        if log.stat().st_size <= max_bytes:
            return
        rotated.unlink(missing_ok=True)
        private = os.open(rotated, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        with log.open("r+b") as stream, open(private, "wb") as copy:  # noqa: PTH123  a descriptor
            shutil.copyfileobj(stream, copy)
            copy.flush()
            stream.truncate(0)
    except OSError:
        return


def last_line(log: Path, start: int = 0) -> str:
    """Return the last non-empty line of `log` after byte `start`, or "".

    A JSON log record is converted to the text format.
    """
    try:
        with log.open("rb") as stream:
            size = stream.seek(0, os.SEEK_END)
            begin = start if start <= size else 0  # it was rotated meanwhile
            stream.seek(max(begin, size - _TAIL_BYTES))
            text = stream.read(_TAIL_BYTES).decode(errors="replace")
    except OSError:
        return ""
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    if not lines:
        return ""
    line = _as_text(lines[-1])[:_MAX_LINE_LENGTH]
    return "".join(char if char.isprintable() else " " for char in line)


def _as_text(line: str) -> str:
    """Return a JSON log record in the text format, and any other line as it is."""
    try:
        record = json.loads(line)
        timestamp = record["time"].replace("T", " ")
        level = record["level"].upper()
        return f"{timestamp} {level} {record['logger']}: {record['message']}"
    except (ValueError, TypeError, KeyError, AttributeError):
        return line


EXIT_CONFIG = 6  # a restart would fail the same way; see `quorate-node --help`
EXIT_REMOVED = 72  # the node was removed from the cluster
EXIT_TEMPORARY = 75  # the node could not start, but a later attempt may succeed
_MEANINGS = {  # of a node's exit statuses
    70: "it stopped itself rather than go on with a state that may be wrong",
    74: "its disk refused to write: full, or failing",
    EXIT_TEMPORARY: "it can't start yet",
    EXIT_STUCK: "it was stuck for a minute, and ended itself",
}
CLEAN_EXIT = "exit status 0"  # `ProcessExit.how` of a node that was stopped on request
_LOG_PREFIX = re.compile(r"(error: |\S+ \S+ CRITICAL \S+: )(?P<stops>this node stops: )?")
"""The words before the reason, in the last line of a node that has failed."""


@dataclass(frozen=True, slots=True)
class ProcessExit:
    """A process's exit status (negative for a signal) and the last line of its log."""

    returncode: int
    last_line: str

    @property
    def reason(self) -> str:
        """The last line without its log prefix, or `how` if the log is empty."""
        prefix = _LOG_PREFIX.match(self.last_line)
        reason = self.last_line[prefix.end() :] if prefix else self.last_line
        return reason or self.how

    @property
    def has_stopped_itself(self) -> bool:
        """Whether the last line is that of a node which had started, and then had to stop."""
        prefix = _LOG_PREFIX.match(self.last_line)
        return prefix is not None and prefix["stops"] is not None

    @property
    def error_line(self) -> str:
        """The last line if the process exited with an error, else ""."""
        return self.last_line if self.returncode > 0 else ""

    @property
    def how(self) -> str:
        """The exit status in words, such as `exit status 2` or `SIGKILL`."""
        if self.returncode >= 0:
            status = f"exit status {self.returncode}"
            meaning = _MEANINGS.get(self.returncode)
            return f"{status} ({meaning})" if meaning else status
        try:
            return signal.Signals(-self.returncode).name
        except ValueError:
            return f"signal {-self.returncode}"


GRACE_S = 10.0  # between SIGTERM and SIGKILL
_UMASK = 0o077  # all of a node's files are private


class ChildProcess:
    """A process that `start_process` started."""

    def __init__(self, process: asyncio.subprocess.Process, log: Path, log_start: int) -> None:
        self._process = process
        self._log = log
        self._log_start = log_start

    @property
    def pid(self) -> int:
        """Its process id, and the id of its process group."""
        return self._process.pid

    @property
    def running(self) -> bool:
        """Whether its exit has not been observed yet."""
        return self._process.returncode is None

    async def wait(self) -> ProcessExit:
        """Wait for the process to exit."""
        returncode = await self._process.wait()
        return ProcessExit(returncode, last_line(self._log, self._log_start))

    def kill(self) -> None:
        """Send SIGKILL to its process group, unless it has exited."""
        if self.running:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.pid, signal.SIGKILL)

    async def stop(self, *, grace_s: float = GRACE_S) -> None:
        """Send SIGTERM, and SIGKILL after `grace_s` seconds or on cancellation."""
        if not self.running:
            return
        with contextlib.suppress(ProcessLookupError):
            # `send_signal` polls, and could take the exit status from asyncio's watcher.
            os.kill(self.pid, signal.SIGTERM)
            os.kill(self.pid, signal.SIGCONT)  # a paused process would not handle SIGTERM
        try:
            async with asyncio.timeout(grace_s):
                await self._process.wait()
        except TimeoutError:
            self.kill()
            await self._process.wait()
        except asyncio.CancelledError:
            self.kill()
            raise


async def start_process(command: Sequence[str], log: Path) -> ChildProcess:
    """Start `command`, its output appended to `log`. Raises LocalError if it cannot be started."""
    try:
        descriptor = open_log(log)
        try:
            log_start = os.fstat(descriptor).st_size
            process = await asyncio.create_subprocess_exec(
                *command,
                stdin=asyncio.subprocess.DEVNULL,
                stdout=descriptor,
                stderr=descriptor,
                start_new_session=True,
                umask=_UMASK,
            )
        finally:
            os.close(descriptor)
    except OSError as error:
        raise LocalError(f"{error.filename or command[0]}: {error.strerror}") from error
    return ChildProcess(process, log, log_start)
