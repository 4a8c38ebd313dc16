"""`quorate count`: count ballot files from elections held elsewhere."""

import sys
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Annotated, Literal

import typer

from quorate_cli import streams
from quorate_cli.options.common import JsonOption, file_name
from quorate_cli.options.count_rules import usage_error, with_rules
from quorate_cli.output import console
from quorate_cli.output.results import CountTable
from quorate_client import LocalError
from quorate_client.files.io import write_file
from quorate_common.files.reading import read_bytes
from quorate_counting import Question, QuestionError, Result
from quorate_counting.formats import (
    MAX_BYTES,
    BallotFileError,
    BallotSet,
    CountOptions,
    LineError,
    ReadOptions,
    error_line,
    read,
    report_line,
    write_blt,
)
from quorate_counting.formats.rule_options import CountRules
from quorate_counting.publishing.sentences import CountWording, tie_subject
from quorate_counting.publishing.verdict import brief_verdict
from quorate_counting.questions import MAX_LIST_SEATS
from quorate_counting.registry import method_names


def _encoding(value: str | None) -> str | None:
    try:
        "".encode(value or "utf-8")
    except LookupError as error:
        raise typer.BadParameter("there is no text encoding of that name") from error
    return value


_BY_CHANCE = {
    "lot": "by lot",
    "ballot-order": "by ballot order",
    "reverse-ballot-order": "by reverse ballot order",
    "none": "a tie stands",
}

FilesArgument = Annotated[
    list[Path],
    typer.Argument(
        metavar="FILE",
        parser=file_name,
        help="Ballot files: CSV, workbooks, BLT, ABIF, PrefLib or Debian's tally sheets.",
    ),
]
MethodOption = Annotated[
    str,
    typer.Option("--method", metavar="METHOD", help=f"Counting method: {method_names()}."),
]
SeatsOption = Annotated[
    int | None,
    typer.Option(
        "--seats",
        metavar="N",
        min=1,
        max=MAX_LIST_SEATS,
        help="Number of seats. Default: as in the file, or else 1.",
    ),
]
TiesOption = Annotated[
    str,
    typer.Option(
        "--ties",
        metavar="HOW",
        help="How to break ties: lot, ballot-order, reverse-ballot-order or none.",
    ),
]
LotOption = Annotated[
    str,
    typer.Option(
        "--lot",
        metavar="TEXT",
        help="Text that seeds the drawing of lots, together with the ballots.",
    ),
]
TopOption = Annotated[
    int, typer.Option("--top", metavar="N", help="Highest score allowed by the score method.")
]
GradesOption = Annotated[
    str,
    typer.Option(
        "--grades", metavar="A,B,...", help="The grades for majority-judgment, worst first."
    ),
]
EncodingOption = Annotated[
    str | None,
    typer.Option(
        "--encoding",
        metavar="NAME",
        callback=_encoding,
        help="Text encoding of the files. Default: UTF-8, or else Latin-1 with a warning.",
    ),
]
RoundsOption = Annotated[
    bool, typer.Option("--rounds", help="Show every round, even when you count several files.")
]
BltOption = Annotated[
    Path | None,
    typer.Option(
        "--write-blt",
        metavar="NEW",
        parser=file_name,
        help="Also write the ballots to this new file, in BLT format.",
    ),
]
SheetOption = Annotated[
    str, typer.Option("--sheet", metavar="NAME", help="The sheet of a workbook that has several.")
]
QuestionOption = Annotated[
    str,
    typer.Option(
        "--question",
        metavar="TEXT",
        help="The question to count, if a form has several. A part of its text is enough.",
    ),
]
IgnoreOption = Annotated[
    list[str] | None,
    typer.Option("--ignore", metavar="COLUMN", help="Leave out this column. Repeatable."),
]
KeepOption = Annotated[
    list[str] | None,
    typer.Option(
        "--keep",
        metavar="COLUMN",
        help="Count this column or row as a candidate, whatever it looks like. Repeatable.",
    ),
]
EmptyOption = Annotated[
    list[str] | None,
    typer.Option(
        "--empty", metavar="TEXT", help="Read this sign or word as an empty cell. Repeatable."
    ),
]
WeightOption = Annotated[
    str,
    typer.Option(
        "--weight",
        metavar="COLUMN",
        help="The column with each ballot's weight. Default: the column called weight, if any.",
    ),
]
ColumnsOption = Annotated[
    Literal["candidates", "ranks", "voters"] | None,
    typer.Option(
        "--columns",
        metavar="WHAT",
        help="What the columns stand for, if the headings do not say: candidates, ranks or voters.",
    ),
]
BestOption = Annotated[
    Literal["lowest", "highest"] | None,
    typer.Option(
        "--best",
        metavar="END",
        help="Which number is the best rank: lowest or highest. Default: lowest, unless the cells "
        "say points or stars.",
    ),
]
NoOpinionOption = Annotated[
    bool,
    typer.Option(
        "--no-opinion",
        help="For schulze: a candidate whom a ballot does not rank takes no part in its "
        "comparisons. Default: unranked candidates come last.",
    ),
]
OvervoteOption = Annotated[
    Literal["skip", "stop", "void"] | None,
    typer.Option(
        "--overvote",
        metavar="RULE",
        help="If several candidates have one rank: skip the rank, stop before it, or void the "
        "ballot. Default: as the method treats equal ranks.",
    ),
]
RepeatedRankOption = Annotated[
    Literal["skip", "stop", "void"] | None,
    typer.Option(
        "--repeated-rank",
        metavar="RULE",
        help="If a candidate is ranked again: skip, stop or void. Default: skip in tables; other "
        "files are refused.",
    ),
]
SkippedRankOption = Annotated[
    Literal["skip", "stop", "stop-at-two", "void"] | None,
    typer.Option(
        "--skipped-rank",
        metavar="RULE",
        help="If a rank is left out: skip, stop, stop-at-two (in a row) or void. Default: skip.",
    ),
]
DecimalMarkOption = Annotated[
    Literal["point", "comma"] | None,
    typer.Option(
        "--decimal-mark",
        metavar="SIGN",
        help="In a table's weights: with point, 1.200 is 1.2; with comma, it is 1200.",
    ),
]
UnreadableOption = Annotated[
    Literal["void", "refuse"] | None,
    typer.Option(
        "--unreadable",
        metavar="RULE",
        help="If a cell has no meaning: void the ballot, or refuse the file. Default: void for a "
        "few ballots, otherwise refuse.",
    ),
]


@with_rules
def count(  # noqa: PLR0913 - one argument per option
    rules: CountRules,
    files: FilesArgument,
    *,
    method: MethodOption,
    seats: SeatsOption = None,
    ties: TiesOption = "lot",
    lot: LotOption = "",
    top: TopOption = 5,
    grades: GradesOption = "",
    encoding: EncodingOption = None,
    sheet: SheetOption = "",
    question: QuestionOption = "",
    ignore: IgnoreOption = None,
    keep: KeepOption = None,
    empty: EmptyOption = None,
    decimal_mark: DecimalMarkOption = None,
    weight: WeightOption = "",
    columns: ColumnsOption = None,
    best: BestOption = None,
    no_opinion: NoOpinionOption = False,
    overvote: OvervoteOption = None,
    repeated_rank: RepeatedRankOption = None,
    skipped_rank: SkippedRankOption = None,
    unreadable: UnreadableOption = None,
    rounds: RoundsOption = False,
    blt: BltOption = None,
    as_json: JsonOption = False,
) -> None:
    """Count ballot files from another election. Needs no cluster.

    Notes say how a table was read: check them. A file with errors is not counted: its errors are
    listed by line, and the other files are still counted. With --json, each file gives one line of
    output.

    Exits with 0 if every file was counted, otherwise with 6.

    Example: quorate count ward1.blt ward2.blt --method scottish-stv

    Example: quorate count fee.csv --method motion --majority "at least 2/3" --quorum 20
    """
    try:
        named = tuple(grade.strip() for grade in grades.split(",") if grade.strip())
        terms = CountOptions(method, seats, top, named, ties)
    except QuestionError as error:
        raise typer.BadParameter(str(error)) from error
    try:
        rules.check(terms.question())
    except QuestionError as error:
        raise usage_error(error) from error
    if blt is not None and len(files) > 1:
        raise typer.BadParameter("works with one ballot file only", param_hint="--write-blt")
    how = ReadOptions(
        sheet=sheet,
        question=question,
        ignore=tuple(ignore or ()),
        keep=tuple(keep or ()),
        empty=tuple(empty or ()),
        weight=weight,
        columns=columns,
        best=best,
        no_opinion=no_opinion,
        overvote=overvote,
        repeated_rank=repeated_rank,
        skipped_rank=skipped_rank,
        unreadable=unreadable,
        decimal_mark=decimal_mark,
    )
    alone = len(files) == 1
    counted = 0
    refused = 0
    for file in _watched(files):
        try:
            held = read(_content(file), terms, encoding, how)
            held, result = rules.count(held, lot.encode(errors="surrogateescape"))
        except BallotFileError as error:
            refused += 1
            _refuse(file, error, as_json=as_json)
            continue
        counted += 1
        _print_reading(file, held, as_json=as_json)
        if as_json:
            console.print_text(report_line(str(file), held, result).decode())
        else:
            _show(held, result, "" if alone else f"{file}: ", whole=alone or rounds)
        _suggest_star_2(file, held.question, result, len(set(rules.withdrawn)))
        if blt is not None:
            _save(blt, held)
    if refused and not alone:
        console.print_error(f"error: {refused} of {refused + counted} files were not counted")
    if refused:
        raise typer.Exit(LocalError.exit_code)


def _suggest_star_2(file: Path, question: Question, result: Result, withdrawn: int) -> None:
    """Warn if `star/1` stopped at a tie that `star/2` does not need to break."""
    is_short = len(result.elected) < len(question.choices) - withdrawn <= question.seats
    is_tied = any(tie.by == "none" for tie in result.ties) and not question.none_of_the_above
    if question.method == "star" and is_short and is_tied:
        console.warn(
            f"{file}: a tie leaves seats empty, although there is one for every candidate; "
            "--method star/2 fills them"
        )


def _watched(files: Sequence[Path]) -> Iterator[Path]:
    """Yield the files until the output is closed, and show progress."""
    nobody = streams.is_discarded(sys.stdout)
    shown = len(files) > 1 and sys.stderr.isatty() and streams.is_file(sys.stdout)
    for file in _with_bar(files) if shown else files:
        if streams.is_discarded(sys.stdout) and not nobody:
            return  # `| head`
        yield file


def _with_bar(files: Sequence[Path]) -> Iterator[Path]:
    # Only here, as this import takes longer than most counts.
    from rich.console import Console  # noqa: PLC0415
    from rich.progress import BarColumn, MofNCompleteColumn, Progress  # noqa: PLC0415

    with Progress(
        BarColumn(),
        MofNCompleteColumn(),
        console=Console(stderr=True),
        transient=True,
        redirect_stdout=False,  # what is printed there belongs there
    ) as progress:
        yield from progress.track(files)


def _content(file: Path) -> bytes:
    """Read a file. Raises BallotFileError."""
    try:
        return read_bytes(file, MAX_BYTES)
    except OSError as error:
        raise BallotFileError(LineError(0, error.strerror or str(error))) from error


def _print_reading(file: Path, held: BallotSet, *, as_json: bool) -> None:
    for note in () if as_json else held.notes:
        console.print_note(f"note: {file}: {note}")
    for warning in held.warnings:
        console.warn(f"{file}: {warning}")


def _refuse(file: Path, error: BallotFileError, *, as_json: bool) -> None:
    for problem in error.problems:
        console.print_error(f"error: {file}: {problem}")
    if as_json:
        console.print_text(error_line(str(file), error).decode())


def _show(held: BallotSet, result: Result, start: str, *, whole: bool) -> None:
    title = f"{held.title}: " if held.title else ""
    ties = "" if whole else _by_chance(held.question, result)
    summed_up = result if whole else replace(result, ties=())  # `ties` has said it
    words = CountWording(held.question, summed_up, held.question.choices, held.decimals)
    console.print_line(f"{start}{title}{brief_verdict(words)}{ties}")
    if whole:
        standing = [each for each in held.candidates if not each.withdrawn]
        names = [
            f"{name} ({each.party})" if each.party and each.party not in name else name
            for name, each in zip(held.question.choices, standing, strict=True)
        ]
        for line in CountTable(held.question, result, names, held.decimals).lines():
            console.print_line(line)


def _by_chance(question: Question, result: Result) -> str:
    """Describe ties that the method left open, so the reader knows about any lot."""
    left = [tie for tie in result.ties if tie.by in _BY_CHANCE]
    about = ", ".join(dict.fromkeys(tie_subject(question, tie) for tie in left))
    return f" ({_BY_CHANCE[left[0].by]}: {about})" if left else ""


def _save(file: Path, held: BallotSet) -> None:
    """Write the ballots to a new BLT file."""
    try:
        written = write_blt(held)
    except ValueError as error:
        raise LocalError(f"{file}: {error}") from error
    write_file(file, written, mode=None, replace=False)
    if held.void:
        console.warn(f"{file}: BLT cannot hold void ballots, so they are left out")
