"""`quorate election result`: a result as a table or a file, or the ballots themselves."""

import json
from collections.abc import Iterable, Sequence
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
from quorate_cli.output.outcomes import Deleted, annulled_count_lines, rejected, require_available
from quorate_client import Client
from quorate_client.files.output import BALLOTS, RESULT, check_output, write_output
from quorate_counting.display import visible
from quorate_counting.publishing.data_export import write_json
from quorate_counting.publishing.publication import Publication
from quorate_office.refusal import describe_awaited_paper
from quorate_office.results.fetching import fetch_publication
from quorate_office.results.files import write_result
from quorate_office.votes.lookup import look_up_or_none
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election


class Format(StrEnum):
    """How a result is written."""

    TABLE = "table"
    JSON = "json"
    CSV = "csv"
    HTML = "html"
    BLT = "blt"
    ABIF = "abif"


_BALLOT_FORMATS = {Format.BLT, Format.ABIF}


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
        vote = look_up_or_none(client, name)
        if vote is None:
            raise rejected("ELECTION_NOT_FOUND")
        if vote.unannounced:
            from quorate_office.votes.steps import require_announced  # noqa: PLC0415 - seldom

            require_announced(vote)
        publications = [_publication(client, part, form, wait=wait) for part in vote.standing]
        if form in _BALLOT_FORMATS:
            content = _ballots(client, publications, form, question)
        elif form in {Format.TABLE, Format.JSON} and _may_see_names(settings, publications[0]):
            content = _with_names(client, vote, publications[0], form)
        elif form is Format.TABLE:
            content = _tables(client, vote, publications)
        else:
            content = _file(client, vote, publications, form)
    if to is None:
        console.print_bytes(content)
    else:
        write_output(to, content, kind)
        console.print_note(f"written: {to}")


def _publication(client: Client, part: Election, form: Format, *, wait: bool) -> Publication:
    if wait and part.paper.awaited:
        console.print_note(f"note: {describe_awaited_paper(part.paper)}")
    results = client.wait_results(part.name) if wait else client.get_results(part.name)
    for line in annulled_count_lines(results):
        console.print_note(f"note: {line}")
    require_available(results)
    publication = fetch_publication(client, part.name, results)
    if form is Format.TABLE or form is Format.HTML:  # the others are the signed result alone
        from quorate_office.results.rounds import with_rounds  # noqa: PLC0415 - only they need it

        return with_rounds(client, publication)
    return publication


def _file(client: Client, vote: Vote, publications: Sequence[Publication], form: Format) -> bytes:
    """Return the result as a file. A page has the annulled parts in their places."""
    if form is not Format.HTML:
        return write_result(publications, form, vote)
    from quorate_office.results.parts import list_parts  # noqa: PLC0415 - only a page needs it

    by_name = {publication.name: publication for publication in publications}
    listed = list_parts(client, vote)
    results = [by_name[part] if isinstance(part, str) else part for part in listed]
    return write_result(results, form, vote)


def _tables(client: Client, vote: Vote, publications: Sequence[Publication]) -> bytes:
    """Return each part's table below its name. One election's has the name only at its end."""
    tables = list[bytes]()
    for publication in publications:
        heading = "" if publication.name == vote.name else f"=== {visible(publication.name)} ===\n"
        tables.append(heading.encode() + _table(publication))
    for part in vote.parts:
        if part.annulled_because:
            lines = [f"{part.name}: annulled: {part.annulled_because}"]
            lines += annulled_count_lines(client.get_results(part.name))
            tables.append(_encoded(lines))
    return b"\n".join(tables) + _encoded(_office_lines(client, vote, publications))


def _office_lines(client: Client, vote: Vote, publications: Sequence[Publication]) -> list[str]:
    """Return the offices that this folder has declared, and who has won several."""
    from quorate_cli.output.results import several_office_lines  # noqa: PLC0415 - as `_table`
    from quorate_office.roll.credentials import is_officers_folder  # noqa: PLC0415

    set_title = vote.title if vote.is_set else ""
    if not is_officers_folder(Path()):  # only officers need the modules below
        return several_office_lines(publications, set_title)
    from quorate_office.nominations.declarations import describe, heading  # noqa: PLC0415
    from quorate_office.results.declared import find_declarations  # noqa: PLC0415

    declarations = find_declarations(client, Path(), vote)
    lines = ["", heading(str)] if declarations else []
    lines += [describe(declaration, str) for declaration in declarations]
    return lines + several_office_lines(publications, set_title, declarations)


def _encoded(lines: Iterable[str]) -> bytes:
    return "".join(f"{visible(line)}\n" for line in lines).encode()


def _table(publication: Publication, further_lines: Iterable[str] = ()) -> bytes:
    from quorate_cli.output.results import result_lines  # noqa: PLC0415 - scripts need no table

    return _encoded([*result_lines(publication), *further_lines])


def _may_see_names(settings: Settings, publication: Publication) -> bool:
    """Return whether an officer asks for a roll call. A meeting's is in its minutes."""
    is_meeting_vote = bool(publication.heading)
    if not publication.definition.roll_call or is_meeting_vote:
        return False
    return settings.profile().has_officer_key()


def _with_names(client: Client, vote: Vote, publication: Publication, form: Format) -> bytes:
    """Return the table or the JSON of a roll call, with who voted how."""
    from quorate_cli.output import roll_call as output  # noqa: PLC0415 - few results need these
    from quorate_office.results.login_ids import LoginIdFinder  # noqa: PLC0415
    from quorate_office.results.roll_call import read_roll_call  # noqa: PLC0415

    roll_call = read_roll_call(client, publication.name, LoginIdFinder.in_folder(client, Path()))
    if roll_call is None:
        raise rejected("ELECTION_ANNULLED")  # since its result was read
    if form is Format.TABLE:
        names = output.roll_call_lines(roll_call, publication)
        return _table(publication, [*names, *_office_lines(client, vote, [publication])])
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
