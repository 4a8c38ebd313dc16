"""Shows how `quorate count` read a table, and how to declare the names that it guessed."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from quorate_cli.output import console
from quorate_cli.output.readings import readings_table
from quorate_counting.answer_words import meaning_of
from quorate_counting.formats.model import BallotSet, excerpt
from quorate_counting.formats.readings import ReadAs, Reading, rare_first
from quorate_counting.formats.sheet_answers import UNREADABLE
from quorate_counting.questions import MOTION_CHOICES

_MAX_VOTE_LINES = 24
"""With more lines than this about the columns with votes, these columns are added up."""
_MAX_SHOWN_NAMES = 30
_NOT_REPEATED = ("--keep", "--write-blt")
"""Declared names need no --keep, and the BLT file has been written."""


def reading_lines(file: Path, ballots: BallotSet, command: str) -> list[str]:
    """Return the table of readings, and any guessed names with the `command` that declares them."""
    lines = list[str]()
    if ballots.readings:
        lines.append(f"note: {file}: the values were read like this:")
        lines += [f"  {line}" for line in readings_table(_shortened(ballots.readings))]
    if ballots.guessed_names:
        names = _list_names(ballots.guessed_names)
        lines.append(f"note: {file}: the names are guessed, with the cells for each: {names}")
    if command:
        lines += [f"note: {file}: to be sure, check these names and declare them:", f"  {command}"]
    return lines


def declaring_command(file: Path, ballots: BallotSet, options: Mapping[str, Sequence[str]]) -> str:
    """Return the command line that counts a file again with its guessed names declared, or "".

    `options` are the words of the user's options, by flag.
    """
    if not ballots.guessed_names or ballots.has_points:
        return ""  # a sheet of points cannot be read with declared candidates
    words = list[str]()
    for flag, option_words in options.items():
        if flag not in _NOT_REPEATED:
            words += option_words
    weights = [reading for reading in ballots.readings if reading.read_as is ReadAs.WEIGHT]
    if weights and "--weight" not in options:
        words += ["--weight", weights[0].column]
    has_unreadable = any(
        reading.read_as is ReadAs.SPOILT and reading.detail == UNREADABLE
        for reading in ballots.readings
    )
    if has_unreadable and "--unreadable" not in options:
        words += ["--unreadable", "void"]

    names = [" ".join(name.split()) for name, _ in ballots.guessed_names]
    if ballots.question.counting_method.is_motion:
        name_by_meaning = {meaning_of(name): name for name in names}
        names = [name_by_meaning.get(meaning, meaning) for meaning in MOTION_CHOICES]
    for name in names:
        words += ["--candidate", name]
    return console.command_line("quorate", "count", *console.with_names(words, str(file)))


def _list_names(names: Sequence[tuple[str, int]]) -> str:
    """Return the names with their counts, the rarest first, since a misread name is often rare."""
    rarest = sorted(names, key=lambda name_and_times: name_and_times[1])[:_MAX_SHOWN_NAMES]
    listed = ", ".join(f"{excerpt(name)} {times:,}" for name, times in rarest)
    more = len(names) - len(rarest)
    return f"{listed} and {more:,} more" if more else listed


def _shortened(readings: Sequence[Reading]) -> Sequence[Reading]:
    """Return the readings with the columns of votes added up, if they would fill the screen."""
    vote_columns = {
        reading.column
        for reading in readings
        if reading.read_as in {ReadAs.ANSWER, ReadAs.BLANK, ReadAs.WRITE_IN}
    }
    vote_lines = sum(reading.column in vote_columns for reading in readings)
    if len(vote_columns) <= 1 or vote_lines <= _MAX_VOTE_LINES:
        return readings
    heading = f"{len(vote_columns):,} columns of votes"
    return rare_first(
        reading._replace(column=heading) if reading.column in vote_columns else reading
        for reading in readings
    )
