"""Console output: text and tables for people, and one JSON document for programs.

Rule 1. Lines are never wrapped or cut, so copied text is complete.
Rule 2. Names are shown exactly. Control characters, and characters that the output's encoding
lacks, are escaped.
Rule 3. A completed change is always reported. If standard output fails, `print_result` writes the
text to standard error, and the exit status still reflects the change.
Rule 4. For all other output, a failed write is an error, unless the reader has gone (`| head -1`)
or the output was closed.
Rule 5. An error may contain a ballot's id, so it goes to standard output if standard error fails.

Tables fit 80 columns where the names allow. A very wide cell shifts only its own row, and no line
has trailing spaces.

Commands that users paste are quoted for the shell. A word with characters that rule 2 would escape
is written byte by byte as $'...', which bash, zsh, ksh and busybox read.
"""

import json
import os
import sys
from collections.abc import Generator, Iterable, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar

from rich.cells import cell_len

from quorate_cli import streams
from quorate_client import LocalError
from quorate_common.system import quote_word
from quorate_counting.display import visible

MAX_PADDING = 24  # a cell that is wider than this does not widen its column
_GAP = "  "
_GATHERED = ContextVar[list[Mapping[str, object]] | None]("gathered", default=None)


def format_table(
    columns: Sequence[str],
    rows: Sequence[Sequence[str]],
    *,
    numbers: Sequence[str] = (),
    header: bool = True,
) -> list[str]:
    """Return a table's lines. The columns named in `numbers` are aligned to the right."""
    all_rows = list(rows)
    if header:
        all_rows.insert(0, [name.upper() for name in columns])
    widths = [_column_width(all_rows, index) for index in range(len(columns))]
    lines = []
    for row in all_rows:
        cells = [
            _pad(cell, width, align_right=column in numbers)
            for cell, width, column in zip(row, widths, columns, strict=False)
        ]
        lines.append(_GAP.join(cells).rstrip())
    return lines


def _column_width(rows: Sequence[Sequence[str]], index: int) -> int:
    cell_widths = (cell_len(row[index]) for row in rows)
    return max((width for width in cell_widths if width <= MAX_PADDING), default=0)


def _pad(cell: str, width: int, *, align_right: bool) -> str:
    spaces = " " * (width - cell_len(cell))
    return spaces + cell if align_right else cell + spaces


def print_result(document: Mapping[str, object], *lines: str, as_json: bool) -> None:
    """Report a completed change: `document` as JSON, or `lines` as text."""
    if as_json and (gathered := _GATHERED.get()) is not None:
        gathered.append(document)
        print_note(*lines)  # rule 3 holds even if a later step fails
        return
    text = _as_text(lines)
    was_discarded = streams.is_discarded(sys.stdout)
    error = _write_output(_as_json(document) if as_json else text)
    if error is not None or was_discarded:  # rule 3
        _write_error(text)


@contextmanager
def gathering_results() -> Generator[list[Mapping[str, object]]]:
    """Collect the JSON of the block's results, for a command whose one document has them all."""
    documents = list[Mapping[str, object]]()
    before = _GATHERED.set(documents)
    try:
        yield documents
    finally:
        _GATHERED.reset(before)


def print_preview(*lines: str, as_json: bool) -> None:
    """Print lines and a blank one; on standard error if standard output carries JSON."""
    if as_json:
        print_note(*lines, "")
    else:
        print_line(*lines, "")


def print_json(document: Mapping[str, object] | Sequence[object]) -> None:
    """Print the one JSON document on standard output."""
    print_text(_as_json(document))


def print_line(*lines: str) -> None:
    """Print lines for people on standard output."""
    print_text(_as_text(lines))


def print_table(
    columns: Sequence[str],
    rows: Iterable[Sequence[str]],
    *,
    numbers: Sequence[str] = (),
    header: bool = True,
) -> None:
    """Print rows for people; the columns named in `numbers` are aligned to the right."""
    cells = [[escape_for_output(cell) for cell in row] for row in rows]
    lines = format_table(columns, cells, numbers=numbers, header=header)
    print_text("".join(f"{line}\n" for line in lines))


def print_text(text: str) -> None:
    """Print text unescaped on standard output, such as a file for programs."""
    error = _write_output(text)
    if error is not None and not isinstance(error, BrokenPipeError):
        raise LocalError(f"standard output: {error.strerror or error}") from error


def print_bytes(content: bytes) -> None:
    """Print bytes as they are on standard output, whatever its encoding."""
    flush()  # earlier text must come first
    try:
        sys.stdout.buffer.write(content)
        sys.stdout.buffer.flush()
    except OSError as error:
        sys.stdout = streams.abandon(sys.stdout)
        if not isinstance(error, BrokenPipeError):
            raise LocalError(f"standard output: {error.strerror or error}") from error


def print_note(*lines: str) -> None:
    """Print lines on standard error, ignoring write errors."""
    _write_error(_as_text(lines))


def warn(*warnings: str) -> None:
    """Print warnings on standard error."""
    print_note(*(f"warning: {warning}" for warning in warnings))


def print_error(line: str) -> None:
    """Print an error on standard error; where that fails, on standard output."""
    text = _as_text([line])
    was_discarded = streams.is_discarded(sys.stderr)
    is_written = _write_error(text)
    if not is_written or was_discarded:  # rule 5
        _write_output(text)


def print_prompt(question: str) -> None:
    """Print a question on standard error; the answer is typed behind it."""
    _write_error(escape_for_output(question))


def flush() -> None:
    """Flush standard output, so that a full disk is reported as an error."""
    print_text("")


def discard_unwritten() -> None:
    """Drop output that cannot be written, so that Python does not retry it at exit."""
    _write_output("")


def escape_for_output(text: str) -> str:
    """Escape what is not printable, and what standard output or error has no characters for."""
    escaped = visible(text)
    for stream in (sys.stdout, sys.stderr):
        encoding = getattr(stream, "encoding", None) or "utf-8"
        escaped = escaped.encode(encoding, "backslashreplace").decode(encoding)
    return escaped


def _as_text(lines: Iterable[str]) -> str:
    return "".join(f"{escape_for_output(line)}\n" for line in lines)


def _as_json(document: object) -> str:
    return json.dumps(document, indent=2) + "\n"


def _write_output(text: str) -> OSError | None:
    """Write and flush. On failure, abandon the stream and return the error."""
    try:
        sys.stdout.write(text)
        sys.stdout.flush()
    except OSError as error:
        sys.stdout = streams.abandon(sys.stdout)
        return error
    return None


def _write_error(text: str) -> bool:
    """Write to standard error, and return whether that worked. A failed stream is abandoned."""
    try:
        sys.stderr.write(text)
        sys.stderr.flush()
    except OSError:
        sys.stderr = streams.abandon(sys.stderr)
        return False
    return True


def command_line(*words: str) -> str:
    """Join words into a quoted shell command."""
    return " ".join(map(_quote, words))


def with_names(options: Sequence[str], *names: str) -> list[str]:
    """Return a command's names and options as words. A name like `-x` puts all behind `--`."""
    if any(name.startswith("-") for name in names):
        return [*options, "--", *names]
    return [*names, *options]


def _quote(word: str) -> str:
    if escape_for_output(word) == word:
        return quote_word(word)
    return "$'" + "".join(map(_escape_for_shell, word)) + "'"


def _escape_for_shell(char: str) -> str:
    """Return a character as it is written inside $'...'."""
    if char in "\\'":
        return "\\" + char
    if char.isascii() and char.isprintable():
        return char
    try:
        raw = os.fsencode(char)  # as the shell hands it on
    except UnicodeEncodeError:  # the file system's encoding lacks the character
        raw = char.encode()
    # Always three digits: a digit that follows is a character of its own.
    return "".join(f"\\{byte:03o}" for byte in raw)


def counted(number: int, noun: str) -> str:
    """Return a number with its noun, such as `1 voter` or `2 voters`."""
    ending = "" if number == 1 else "s"
    return f"{number:,} {noun}{ending}"
