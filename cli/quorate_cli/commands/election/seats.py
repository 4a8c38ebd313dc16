"""`quorate election fill-seat`: a new vote on a seat whose winner declines or must choose."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.decisions import Again, hold_further_vote
from quorate_cli.options.codes import CodesOption
from quorate_cli.options.common import (
    EndOption,
    ForOption,
    NameArgument,
    Settings,
    file_option,
    future_end_time,
    with_settings,
)
from quorate_cli.options.locale import document_language
from quorate_cli.options.meeting import officer_folder
from quorate_cli.options.prompts import YesOption
from quorate_cli.options.seats import (
    AddOption,
    SeatQuestionOption,
    WinnerArgument,
    WithoutOption,
    choose_candidates,
    choose_seat,
)
from quorate_cli.output import console
from quorate_office.elections import refilling
from quorate_office.results.seats import note_new_vote
from quorate_office.sealed.election_files import file_for
from quorate_office.votes.lookup import look_up


@with_settings
def fill_seat(  # noqa: PLR0913 - an election has that many properties
    settings: Settings,
    name: NameArgument,
    winner: WinnerArgument,
    *,
    question_id: SeatQuestionOption = None,
    added: AddOption = None,
    without: WithoutOption = None,
    duration: ForOption = None,
    end: EndOption = None,
    output: Annotated[
        Path | None,
        file_option(
            "--output",
            "Write the new vote's file here, and announce nothing. A sealed one is always written "
            "to a file.",
            "FILE.toml",
        ),
    ] = None,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Hold a new vote on one seat, whose winner declines or must choose.

    For the registrar. The same voters choose among the losers, without those who have won another
    office. A lone candidate faces yes or no. Once the new vote is announced, the first result gets
    a remark that names it. If the election was sealed, this writes the new vote's file, and the
    setup continues as usual.

    Example: quorate election fill-seat board "Ben Okri" --add "Zoe Park" --for 3d
    """
    folder = officer_folder(codes)
    with settings.client() as client:
        vote = look_up(client, name)
        if vote.meeting:
            raise typer.BadParameter(f"{name} is a meeting's vote; use `quorate meeting fill-seat`")
        seat = choose_seat(client, folder, vote, winner, question_id)
        if under_way := seat.under_way:
            note_new_vote(client, folder, under_way.name)
            document = {"election": under_way.name, "outcome": "UNCHANGED"}
            message = f"already announced: {under_way.name}"
            console.print_result(document, message, as_json=settings.json)
            return

        refill = refilling.prepare(client, folder, seat, document_language(folder))
        names = choose_candidates(refill, added, without)
        ends = future_end_time(client, end, duration)
        planned = refilling.plan_refill(client, folder, refill, names, ends)
        options = [f"--question={seat.question.id}"]
        options += [f"--add={candidate}" for candidate in added or ()]
        options += [f"--without={candidate}" for candidate in without or ()]
        if planned.sealed is not None:
            output = output or file_for(folder, planned.name)
        hold_further_vote(
            settings,
            client,
            planned,
            again=Again("fill-seat", options, (name, winner)),
            file=output,
            codes=codes,
            yes=yes,
        )
