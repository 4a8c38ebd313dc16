"""`quorate election result`: a result as a table or a file, or the ballots themselves."""

from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import (
    NameArgument,
    Settings,
    file_option,
    with_settings,
)
from quorate_cli.output import console
from quorate_cli.output.outcomes import Deleted
from quorate_cli.output.results import require_available, result_lines
from quorate_client import NotFound
from quorate_client.files.io import write_file
from quorate_counting.display import visible
from quorate_counting.publishing.data_export import write_csv, write_json
from quorate_counting.publishing.publication import Publication
from quorate_office.refusal import describe_awaited_paper
from quorate_office.results import fetch_publication


class Format(StrEnum):
    """How a result is written."""

    TABLE = "table"
    JSON = "json"
    CSV = "csv"
    HTML = "html"
    BLT = "blt"
    ABIF = "abif"


_WRITERS = {Format.JSON: write_json, Format.CSV: write_csv}


@with_settings
def result(  # noqa: PLR0913 - as many ways to write it
    settings: Settings,
    name: NameArgument,
    *,
    wait: Annotated[
        bool, typer.Option("--wait", help="Wait until the result is available.")
    ] = False,
    form: Annotated[
        Format | None,
        typer.Option(
            "--format",
            metavar="FORMAT",
            help="table (default), json, csv for spreadsheets or html for browsers. blt and abif "
            "give the ballots themselves, if they are published.",
            show_default=False,
        ),
    ] = None,
    question: Annotated[
        str | None,
        typer.Option(
            "--question",
            metavar="ID",
            help="With blt or abif: the question whose ballots you want.",
        ),
    ] = None,
    to: Annotated[Path | None, file_option("--output", "Write the result to this file.")] = None,
) -> None:
    """Show the result of an election: who is elected, and the full count.

    Every node gives everyone exactly the same result.

    Example: quorate election result lunch --wait

    Example: quorate election result board --format html --output board.html
    """
    if settings.json and form not in {None, Format.JSON}:
        raise typer.BadParameter(f"give --json or --format {form}, not both")
    if form is None:
        form = Format.JSON if settings.json else Format.TABLE
    with settings.client() as client:
        if wait:
            with suppress(NotFound):  # the result's outcome reports it
                election = client.get_election(name)
                if election.paper.awaited:
                    console.print_note(f"note: {describe_awaited_paper(election)}")
        results = client.wait_results(name) if wait else client.get_results(name)
        require_available(results)
        publication = fetch_publication(client, name, results)
        if form is Format.BLT or form is Format.ABIF:
            if client.get_election(name).HasField("delete_time"):
                raise Deleted("For the result itself, leave out --format")
            from quorate_office.publishing import write_ballots  # noqa: PLC0415 - it loads the audit

            question_id = _question_id(publication, question)
            content = write_ballots(client, publication, question_id, in_abif=form is Format.ABIF)
        elif form is Format.TABLE:
            content = "".join(f"{visible(line)}\n" for line in result_lines(publication)).encode()
        elif form is Format.HTML:
            from quorate_counting.publishing.export import write_page  # noqa: PLC0415 - loads Jinja

            content = write_page(publication)
        else:
            content = _WRITERS[form](publication)
    if to is None:
        console.print_bytes(content)
    else:
        write_file(to, content, mode=None)
        console.print_note(f"written: {to}")


def _question_id(publication: Publication, question_id: str | None) -> str:
    """Return the question whose ballots are wanted. With several, --question must name one."""
    known = [question.id for question in publication.definition.questions]
    if question_id is None and len(known) == 1:
        return known[0]
    if question_id not in known:
        raise typer.BadParameter(f"choose a question: --question {', '.join(known)}")
    return question_id
