"""`quorate election result`: a result as a table or a file, or the ballots themselves."""

import json
from collections.abc import Callable, Iterable, Sequence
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
from quorate_cli.options.prompts import ReaderOption, VoterKeyOption, read_as_voter
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import Deleted, rejected, require_available
from quorate_client import Client, ElectionSet, GetResultsOutcome, NotFound, Results
from quorate_client.files.output import BALLOTS, RESULT, check_output, write_output
from quorate_counting.display import visible
from quorate_counting.publishing.data_export import write_csv, write_json
from quorate_counting.publishing.publication import Publication
from quorate_office.refusal import describe_awaited_paper
from quorate_office.results.fetching import fetch_publication


class Format(StrEnum):
    """How a result is written."""

    TABLE = "table"
    JSON = "json"
    CSV = "csv"
    HTML = "html"
    BLT = "blt"
    ABIF = "abif"


_BALLOT_FORMATS = {Format.BLT, Format.ABIF}
_WRITERS: dict[Format, Callable[[Publication], bytes]] = {
    Format.JSON: write_json,
    Format.CSV: write_csv,
}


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
    voter: ReaderOption = None,
    key: VoterKeyOption = None,
) -> None:
    """Show the result of an election: who is elected, and the full count.

    Every node gives everyone exactly the same result. After a roll call, an officer's table and
    JSON also say who voted how.

    Example: quorate election result lunch --wait

    Example: quorate election result board --format html --output board.html
    """
    if settings.json and form not in {None, Format.JSON}:
        raise typer.BadParameter(f"give --json or --format {form}, not both")
    if form is None:
        form = Format.JSON if settings.json else Format.TABLE
    read_as_voter(settings, voter, key)
    kind = BALLOTS if form in _BALLOT_FORMATS else RESULT
    if to is not None:
        check_output(to, kind)  # now, since --wait may take days
    with settings.client() as client:
        results = _get_results(client, name, wait=wait)
        is_missing = results.outcome == GetResultsOutcome.ELECTION_NOT_FOUND
        if is_missing and (election_set := client.find_set(name)):
            content = _of_set(client, election_set, form, question, wait=wait)
        else:
            publication = _publication(client, name, results, form)
            if form in _BALLOT_FORMATS:
                content = _ballots(client, [publication], form, question)
            elif form in {Format.TABLE, Format.JSON} and _may_see_names(settings, publication):
                content = _with_names(client, publication, form)
            else:
                content = _totals(publication, form)
    if to is None:
        console.print_bytes(content)
    else:
        write_output(to, content, kind)
        console.print_note(f"written: {to}")


def _get_results(client: Client, name: str, *, wait: bool) -> Results:
    if not wait:
        return client.get_results(name)
    with suppress(NotFound):  # the result's outcome reports it
        election = client.get_election(name)
        if election.paper.awaited:
            console.print_note(f"note: {describe_awaited_paper(election)}")
    return client.wait_results(name)


def _publication(client: Client, name: str, results: Results, form: Format) -> Publication:
    require_available(results)
    publication = fetch_publication(client, name, results)
    if form is Format.TABLE or form is Format.HTML:  # the others are the signed result alone
        from quorate_office.results.rounds import with_rounds  # noqa: PLC0415 - only they need it

        return with_rounds(client, publication)
    return publication


def _of_set(
    client: Client, election_set: ElectionSet, form: Format, question_id: str | None, *, wait: bool
) -> bytes:
    """Return the results of all parts. Raises Rejected until each that stands has one."""
    from quorate_office.election_sets import require_announced  # noqa: PLC0415 - only sets need it

    require_announced(election_set)
    if form is Format.HTML:
        words = with_names([], election_set.name)
        command = command_line("quorate", "election", "certificate", *words)
        raise typer.BadParameter(f"for one page with all its ballots: {command}")
    publications = [
        _publication(client, part.name, _get_results(client, part.name, wait=wait), form)
        for part in election_set.standing or election_set.parts
    ]
    if form in _BALLOT_FORMATS:
        return _ballots(client, publications, form, question_id)
    if form is Format.CSV:
        return write_csv(*publications)
    reasons = {
        part.name: part.annulled_because for part in election_set.parts if part.annulled_because
    }
    if form is Format.TABLE:
        annulled = [f"{visible(f'{name}: annulled: {why}')}\n" for name, why in reasons.items()]
        return b"\n".join([*map(_part_table, publications), *map(str.encode, annulled)])
    parts = [json.loads(write_json(publication)) for publication in publications]
    parts += [
        {"election": name, "outcome": "ELECTION_ANNULLED", "annulled_because": why}
        for name, why in reasons.items()
    ]
    document = {"election": election_set.name, "outcome": "AVAILABLE", "parts": parts}
    return (json.dumps(document, indent=2) + "\n").encode()


def _totals(publication: Publication, form: Format) -> bytes:
    """Return the result as everybody gets it."""
    if form is Format.TABLE:
        return _table(publication)
    if form is Format.HTML:
        from quorate_counting.publishing.export import write_page  # noqa: PLC0415 - loads Jinja

        return write_page(publication)
    return _WRITERS[form](publication)


def _table(publication: Publication, further_lines: Iterable[str] = ()) -> bytes:
    from quorate_cli.output.results import result_lines  # noqa: PLC0415 - scripts need no table

    lines = [*result_lines(publication), *further_lines]
    return "".join(f"{visible(line)}\n" for line in lines).encode()


def _part_table(publication: Publication) -> bytes:
    """Return a table below its part's name. One election's table has the name only at its end."""
    return f"=== {visible(publication.name)} ===\n".encode() + _table(publication)


def _may_see_names(settings: Settings, publication: Publication) -> bool:
    """Return whether an officer asks for a roll call. A meeting's is in its minutes."""
    is_meeting_vote = bool(publication.heading)
    if not publication.definition.roll_call or is_meeting_vote:
        return False
    return settings.profile().has_officer_key()


def _with_names(client: Client, publication: Publication, form: Format) -> bytes:
    """Return the table or the JSON of a roll call, with who voted how."""
    from quorate_cli.output import roll_call as output  # noqa: PLC0415 - few results need these
    from quorate_office.results.roll_call import read_roll_call  # noqa: PLC0415

    roll_call = read_roll_call(client, publication.name)
    if roll_call is None:
        raise rejected("ELECTION_ANNULLED")  # since its result was read
    if form is Format.TABLE:
        return _table(publication, output.roll_call_lines(roll_call, publication))
    document = json.loads(write_json(publication))
    document["roll_call"] = output.roll_call_json(roll_call, publication)
    return (json.dumps(document, indent=2) + "\n").encode()


def _ballots(
    client: Client, publications: Sequence[Publication], form: Format, question_id: str | None
) -> bytes:
    """Return the ballots of one question. With several, --question must name one."""
    from quorate_office.publishing import write_ballots  # noqa: PLC0415 - it loads the audit

    if client.get_election(publications[0].name).HasField("delete_time"):
        raise Deleted("For the result itself, leave out --format")
    by_question = {
        question.id: publication
        for publication in publications
        for question in publication.definition.questions
    }
    if question_id is None and len(by_question) == 1:
        [question_id] = by_question
    if question_id not in by_question:
        raise typer.BadParameter(f"choose a question: --question {', '.join(by_question)}")
    return write_ballots(client, by_question[question_id], question_id, in_abif=form is Format.ABIF)
