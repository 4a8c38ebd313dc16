"""The arguments that `election fill-seat` and `meeting fill-seat` share."""

from collections.abc import Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import name_argument, name_option
from quorate_cli.output import console
from quorate_client import Client
from quorate_counting.same_person import spelling_key
from quorate_office.elections import refilling
from quorate_office.elections.refilling import Refill
from quorate_office.results.seats import Seat, read_seats
from quorate_office.votes.vote import Vote

WinnerArgument = Annotated[str, name_argument("WINNER", "The winner who does not take the seat.")]
SeatQuestionOption = Annotated[
    str | None, name_option("--question", "ID", "The question's id, if they have won several.")
]
AddOption = Annotated[
    list[str] | None, typer.Option("--add", metavar="NAME", help="A further candidate. Repeatable.")
]
WithoutOption = Annotated[
    list[str] | None,
    typer.Option("--without", metavar="NAME", help="A loser who does not stand. Repeatable."),
]


def choose_seat(
    client: Client, folder: Path, vote: Vote, winner: str, question_id: str | None
) -> Seat:
    """Return the one seat that the officer means. Raises Refused."""
    seat, *others = refilling.find_seats(read_seats(client, folder, vote), winner, question_id)
    if others:
        ids = ", ".join(won.question.id for won in (seat, *others))
        raise typer.BadParameter(f"{winner} has won several seats; say which: --question {ids}")
    refilling.require_leaver(seat, winner)
    return seat


def choose_candidates(
    refill: Refill, added: Sequence[str] | None, without: Sequence[str] | None
) -> list[str]:
    """Return the names for the ballot, and print who is left out unasked."""
    candidates = refill.field.candidates
    known = {spelling_key(candidate.name) for candidate in candidates}
    for name in without or ():
        if spelling_key(name) not in known:
            raise typer.BadParameter(f"--without: {name} is not among the losers")
    left_out = set(map(spelling_key, without or ()))
    named = left_out.union(map(spelling_key, added or ()))
    for candidate in candidates:
        if not candidate.is_suggested and spelling_key(candidate.name) not in named:
            reason = "has won another office" if candidate.holds else "was only written in"
            console.print_note(f"note: {candidate.name} {reason}, and stands only with --add")
    standing = [name for name in refill.field.suggested if spelling_key(name) not in left_out]
    return [*standing, *(added or ())]
