"""A trustee's working folder, and helpers shared by the trustee commands.

`ada.secret` is the key, and `ada.signed` its signing log: the record of what the key has signed
and opened, which keeps it from doing so for two different inputs. Both stay in the folder.

All other files are for other people, and repeating a command writes them again. If the folder has
the trustee's link, commands send these files through the relay, a mailbox that the link opens.
"""

import sys
import time
from collections.abc import Callable, Generator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, TypeVar

import typer

from quorate_cli.options import prompts
from quorate_cli.options.common import file_argument, file_option
from quorate_cli.output import console
from quorate_cli.output.times import format_iso, format_time
from quorate_client import LocalError, NotDone, QuorateError
from quorate_client.files.io import read_file_or_pipe
from quorate_client.files.output import EXCHANGED, write_output
from quorate_client.sealed.files import read_record
from quorate_client.validation import from_microseconds
from quorate_common.files.pinning import DisplacedError
from quorate_office.folder.pins import FolderDisplacedError, pins_of
from quorate_office.relay.trustee import RelayLink
from quorate_record.crypto.trustee_keys import TrusteeKeys
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.trustees.decrypt import AuditedRecord
from quorate_record.trustees.files import MAX_BYTES
from quorate_record.trustees.keystore import KeyFile
from quorate_record.trustees.session import (
    RefusedError,
    SigningLog,
    TooEarlyError,
    TrusteeSession,
    open_signing_log,
)

KEY_SUFFIX = ".secret"
SIGNING_LOG_SUFFIX = ".signed"
LINK_FILE = "trustee.link"
MAX_TRIES = 3
_PROGRESS_INTERVAL = 200  # ballots between updates of the progress bar

Parsed = TypeVar("Parsed")

RecordArgument = Annotated[
    Path, file_argument("RECORD", "The record, from `quorate record fetch`.")
]
KeyOption = Annotated[
    Path | None,
    file_option("--key", f"Your key file. Default: the only {KEY_SUFFIX} file in this folder."),
]
WordsOption = Annotated[
    Path | None,
    file_option(
        "--words-from", "Read your six words from this file, or from standard input with -."
    ),
]


class Refused(QuorateError):  # noqa: N818 - an outcome, shown as one
    """The rules for trustees forbid this step. The message names the rule."""

    exit_code = 3
    code = "refused"


@dataclass(frozen=True, slots=True)
class Workdir:
    """A trustee's key, and the folder that it is in."""

    secret: Path
    """The path of the key file."""
    file: KeyFile
    """The content of the key file. Its private keys are still encrypted."""

    @classmethod
    def find(cls, key: Path | None) -> "Workdir":
        """Load `key`, or the only key in the current folder. Raises LocalError."""
        if key is None:
            key_files = sorted(Path().glob(f"*{KEY_SUFFIX}"))
            if len(key_files) != 1:
                names = ", ".join(map(str, key_files)) or "none is here"
                raise LocalError(f"which key? {names}; give --key FILE, or go to its folder")
            key = key_files[0]
        workdir = cls(key, parse_file(key, KeyFile.read))
        workdir.check_in_place()
        return workdir

    def check_in_place(self) -> None:
        """Pin the key and its folder. Raises LocalError if either was displaced since then."""
        pins = pins_of(self.secret.parent)
        pins.check()
        pins.check(self.secret.name)

    @property
    def signed(self) -> Path:
        """The path of the key's signing log."""
        return self.secret.with_suffix(SIGNING_LOG_SUFFIX)

    def write_output(self, ending: str, content: bytes) -> Path:
        """Write a file for others beside the key."""
        path = self.beside(ending)
        write_output(path, content, EXCHANGED)
        return path

    def deliver(self, path: Path, by_hand: str) -> str:
        """Send a file through the relay, and return the line that reports it.

        Without a link, the line is `by_hand`, which tells the trustee who gets the file.
        """
        try:
            link = stored_link(self.secret.parent)
            if link is None:
                return by_hand
            link.send(read_record(path))
        except QuorateError as error:  # the command's result must still be shown
            console.warn(str(error))
            return f"{path} is not sent yet; run: quorate trustee next"
        return f"{path} is sent."

    def beside(self, ending: str) -> Path:
        """Return the path of an output file beside the key."""
        return self.secret.with_name(f"{self.secret.stem}{ending}")

    def unlock(self, words_from: Path | None) -> TrusteeKeys:
        """Decrypt the private keys with the trustee's six words."""
        if words_from is not None:
            try:
                return self.file.unlock(prompts.read_line(words_from, "your six words"))
            except ValueError as error:
                raise LocalError(f"{words_from}: {error}") from None
        if not prompts.in_terminal():
            raise typer.BadParameter(
                "cannot ask for your six words without a terminal; use --words-from"
            )
        for _ in range(MAX_TRIES):
            try:
                return self.file.unlock(prompts.ask_secret("Your six words (hidden): "))
            except ValueError as error:
                console.print_note(str(error))
        raise LocalError(
            f"{self.secret}: wrong words. You can restore the key from the 53 characters on your "
            "paper: quorate trustee new FILE --paper"
        )


def stored_link(folder: Path) -> RelayLink | None:
    """Return the link that `quorate trustee next` has stored in a folder. Raises LocalError."""
    path = folder / LINK_FILE
    if not path.exists():
        return None
    return RelayLink.parse(prompts.read_line(path, "your link"))


@contextmanager
def use_signing_log(workdir: Workdir) -> Generator[SigningLog]:
    """Open the key's signing log, and report rule violations as Refused."""
    workdir.check_in_place()  # the command may have waited long for the six words
    try:
        with open_signing_log(workdir.signed) as signing_log:
            yield signing_log
    except DisplacedError as error:
        raise FolderDisplacedError.of_entry(error) from None
    except RefusedError as refused:
        raise Refused(str(refused)) from None
    except BlockingIOError:
        raise LocalError(f"{workdir.signed}: another command is using this key") from None


@contextmanager
def unlocked_key(
    key: Path | None, words_from: Path | None, *, as_json: bool
) -> Generator[tuple[Workdir, TrusteeSession]]:
    """Unlock the trustee's key. If a step is too early, print when to try again."""
    workdir = Workdir.find(key)
    keys = workdir.unlock(words_from)
    with use_signing_log(workdir) as signing_log:
        check_log_matches_key(signing_log, workdir)
        try:
            yield workdir, TrusteeSession(keys, workdir.file.election_id, signing_log)
        except TooEarlyError as early:
            from_time = from_microseconds(early.from_us)
            console.print_result(
                {"not_before": format_iso(from_time)},
                f"Not yet: {early}.",
                f"Run the same command again after {format_time(from_time)}.",
                as_json=as_json,
            )
            raise typer.Exit(NotDone.exit_code) from None


def now_us() -> int:
    """Return the local clock in microseconds since 1970 UTC."""
    return time.time_ns() // 1000


def check_log_matches_key(signing_log: SigningLog, workdir: Workdir) -> None:
    """Raise LocalError if the signing log belongs to another key."""
    public_key = workdir.file.trustee.signing_key
    # The first use of a log stores the key in it. Later uses get that first value back.
    if signing_log.record_once("key", public_key) != public_key:
        raise LocalError(f"{workdir.signed}: belongs to a different key than {workdir.secret}")


def parse_file(path: Path, parse: Callable[[bytes], Parsed]) -> Parsed:
    """Read and parse a small file. Raises LocalError."""
    try:
        return parse(read_file_or_pipe(path, MAX_BYTES))
    except ValueError as error:
        raise LocalError(f"{path}: {error}; is it the right file?") from None


def read_audited_record(definition: Definition, path: Path, *others: Path) -> AuditedRecord:
    """Read and audit a record, with a progress bar in a terminal.

    `others` are copies from other nodes. Raises LocalError if they differ.
    """
    record = read_record(path)
    for other in others:
        if read_record(other) != record:
            raise LocalError(
                f"{other}: is not the same as {path}; fetch both again, and if they still "
                "differ, show them to an auditor and open nothing"
            )
    try:
        files = archive.read(record)
    except ValueError as error:
        raise LocalError(f"{path}: is not a record: {error}") from None
    with progress_bar("Checking the record", None):
        return AuditedRecord.read(files, definition)


@contextmanager
def progress_bar(title: str, total: int | None) -> Generator[Callable[[], object]]:
    """Show a bar in a terminal, and yield a callback for each of `total` steps."""
    if not sys.stderr.isatty():
        yield lambda: None
        return
    # Imported here, because that takes longer than many commands.
    from rich.console import Console  # noqa: PLC0415
    from rich.progress import BarColumn, Progress, TextColumn, TimeRemainingColumn  # noqa: PLC0415

    columns = (TextColumn("{task.description}"), BarColumn(), TimeRemainingColumn())
    with Progress(*columns, console=Console(stderr=True), transient=True) as progress:
        task = progress.add_task(title, total=total)
        completed = 0

        def step() -> None:
            nonlocal completed
            completed += 1
            if completed % _PROGRESS_INTERVAL == 0:
                progress.advance(task, _PROGRESS_INTERVAL)

        yield step
