"""`quorate election write-ins`: list the names that voters wrote in, and review them."""

import json
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.options.actions import action_id, interrupt_hint, require_done
from quorate_cli.options.common import (
    NameArgument,
    RequestIdOption,
    Settings,
    file_option,
    with_settings,
)
from quorate_cli.options.write_in_decisions import ask_decisions, read_decisions, suggestion
from quorate_cli.output import console
from quorate_cli.output.results import result_lines
from quorate_cli.output.times import format_time
from quorate_client import Client, NotDone
from quorate_client.files.output import write_output
from quorate_office.elections import manage
from quorate_office.elections.status import read_status
from quorate_office.votes.lookup import look_up
from quorate_office.write_ins import review as write_in_review
from quorate_office.write_ins.review import DecisionsById, Preview, Review


@with_settings
def write_ins(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: NameArgument,
    *,
    decide: Annotated[
        bool, typer.Option("--decide", help="Ask whom each spelling counts for.")
    ] = False,
    output: Annotated[
        Path | None,
        file_option("--output", "Write a file to fill in for --decisions.", "FILE.json"),
    ] = None,
    decisions_from: Annotated[
        Path | None,
        file_option(
            "--decisions",
            "Read the name for each spelling from this file, by question id. null is invalid: "
            '{"q1": {"zoe park": "Zoe Park", "Mickey Mouse": null}}.',
            "FILE.json",
        ),
    ] = None,
    rest_invalid: Annotated[
        bool, typer.Option("--rest-invalid", help="Every spelling without a decision is invalid.")
    ] = False,
    yes: prompts.YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """List the names that voters wrote in, or record whom they count for.

    For the registrar, once the result is published, and before `confirm`. Each spelling counts for
    a listed candidate, for a new name, or for nobody. You see the result before you sign. There is
    one review for the whole election, and it cannot be undone.

    Example: quorate election write-ins board --decide
    """
    _check_options(output, decisions_from, decide=decide, rest_invalid=rest_invalid)
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        review = write_in_review.read_review(client, name)
        if output is not None:
            _write_blank_file(settings, review, output)
            return
        if not (decide or decisions_from or rest_invalid):
            _list(settings, review)
            return

        if repeated_id is None:
            write_in_review.require_open(review)
        decisions: DecisionsById = {}
        if decide:
            decisions = ask_decisions(review)
        elif decisions_from is not None:
            decisions = read_decisions(review, decisions_from)
        if rest_invalid:
            decisions = write_in_review.with_rest_invalid(review, decisions)
        if repeated_id is None:
            _show_preview(settings, client, review, decisions)
            prompts.confirm(f"Sign this review of {name}? This cannot be undone.", yes=yes)
        with interrupt_hint(settings.election_command("result", name)):
            result = write_in_review.sign(client, review, decisions, action_id=repeated_id)
        document = {"election": name, "outcome": require_done(result)}
        with suppress(NotDone):  # the review stands, whether or not a node answers this
            status = read_status(client, look_up(client, name))
            if until := manage.open_to_complaints_until(client, status):
                console.print_note(f"note: complaints may come until {format_time(until)}")
    console.print_result(document, f"reviewed: the write-ins of {name}", as_json=settings.json)


def _check_options(
    output: Path | None, decisions_from: Path | None, *, decide: bool, rest_invalid: bool
) -> None:
    if sum([decide, output is not None, decisions_from is not None]) > 1:
        raise typer.BadParameter("give --decide, --output or --decisions: one of them")
    if output is not None and rest_invalid:
        raise typer.BadParameter("--output signs nothing; leave out --rest-invalid")
    if decide and not prompts.in_terminal():
        raise typer.BadParameter("cannot ask without a terminal; use --decisions")


def _list(settings: Settings, review: Review) -> None:
    spellings = list[dict[str, object]]()
    for written in review.questions:
        for spelling in written.spellings:
            entry: dict[str, object] = {
                "question": written.question.id,
                "spelling": spelling.text,
                "votes": spelling.votes,
                "like_choices": list(spelling.like_choices),
                "like_withdrawn": list(spelling.like_withdrawn),
                "like_spelling": spelling.like_spelling or None,
            }
            spellings.append(entry)
    document = {
        "election": review.name,
        "reviewed": review.is_signed,
        "awaits_review": review.publication.awaits_review,
        "write_ins": spellings,
    }
    lines = [*_spelling_lines(review), _state_line(settings, review)]
    console.print_result(document, *lines, as_json=settings.json)


def _spelling_lines(review: Review) -> Iterator[str]:
    for written in review.questions:
        question = written.question
        words = review.wording_of(question.id)
        rows = [
            (words.figure(spelling.votes), spelling.text, suggestion(spelling))
            for spelling in written.spellings
        ]
        yield f"{question.id}: {' '.join(question.text.split())}"
        yield from console.format_table(("votes", "spelling", "note"), rows, numbers=("votes",))
        yield ""


def _state_line(settings: Settings, review: Review) -> str:
    if not review.questions:
        return "Nobody has written in a name."
    if review.is_signed:
        return "The write-ins have been reviewed."
    if review.is_final:
        return "The result was confirmed without a review."
    words = settings.election_command("write-ins", review.name)
    command = console.command_line("quorate", *words[:2], "--decide", *words[2:])
    if review.publication.awaits_review:
        return f"There is no decision until you review them: {command}"
    return f"They cannot change who is elected. To add their votes to the result: {command}"


def _write_blank_file(settings: Settings, review: Review, file: Path) -> None:
    write_in_review.require_open(review)
    blanks = dict[str, dict[str, str]]()
    for written in review.questions:
        blanks[written.question.id] = {spelling.text: "" for spelling in written.spellings}
    write_output(file, f"{json.dumps(blanks, ensure_ascii=False, indent=2)}\n".encode())
    console.print_result(
        {"election": review.name, "file": str(file)},
        f"written: {file}",
        'Replace each "" with a name, or with null for invalid. Then give it as --decisions.',
        as_json=settings.json,
    )


def _show_preview(
    settings: Settings, client: Client, review: Review, decisions: DecisionsById
) -> None:
    preview = write_in_review.preview(client, review, decisions)
    lines = [*_decision_lines(preview), "The result will be:", *result_lines(preview.publication)]
    console.print_preview(*lines, as_json=settings.json)
    console.warn(*preview.warnings)


def _decision_lines(preview: Preview) -> Iterator[str]:
    for question_id in preview.decisions:
        yield f"{question_id}:"
        for name, spellings in preview.spellings_by_name(question_id).items():
            target = "invalid" if name is None else f"for {name}"
            yield f"  {target}: {', '.join(map(repr, spellings))}"
        yield ""
