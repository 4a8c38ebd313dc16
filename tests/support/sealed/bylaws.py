"""Validly signed records of version 5: cumulative votes, and a limit on yes votes.

`HONEST` lists records that keep the rules. See `insiders` for steps and deviations.
"""

from typing import Any

from quorate_counting import Question
from quorate_counting.answers import SPOILT
from quorate_record.meetings import card_name
from support.sealed.electorates import each_of
from support.sealed.insiders import Deviation, forge, signs
from support.sealed.paper import HALS_CARD, LATE, NOT_DONE, Condominium, WithPaper, marks


def ask(name: str, method: str, **fields: object) -> Question:
    choices = ["Ann", "Ben", "Cyn", "Dee"]
    return Question.from_json(
        {"id": name, "text": "?", "method": method, "choices": choices, **fields}
    )


QUESTIONS = (
    ask("board", "cumulative", seats=3),
    ask("council", "cumulative", seats=2, votes=5, max_per_candidate=3),
    ask("auditors", "yes-no-abstain", seats=2, max_yes=2),
)
SMALL_OWNER = [1, 1, 1, 0], [3, 2, 0, 0], [2, 2, 0, -1]
LARGE_OWNER = [0, 0, 0, 3], [1, 2, 1, 0], [2, 0, 2, 1]
"""Dee joins the board, and the other three tie for two seats. Large owners leave a vote unused."""


def ballots(answers: dict[str, Any]) -> Deviation:
    """Put exactly these voters' ballots on the board."""

    def deviate(election: WithPaper) -> None:
        election.board_rows = [election.ballot_of(name, *vote) for name, vote in answers.items()]

    return deviate


class Owners(WithPaper):
    """An election with weights and paper. Ada does not vote."""

    def ballot_of(self, name: str, *answers: object) -> Any:
        usual = LARGE_OWNER if self.voters[name] > 1 else SMALL_OWNER
        return super().ballot_of(name, *(answers or usual))


class OwnersMeeting(Condominium):
    """A meeting's vote on the same questions, in which a tie for the board stands."""

    def settings(self) -> dict[str, Any]:
        board = ask("board", "cumulative", seats=3, ties="none")
        return super().settings() | {"questions": (board, *QUESTIONS[1:])}


OWNERS = {"by": Owners, "questions": QUESTIONS}
BY_POST = each_of(
    marks("ada", [0, 0, 0, 2], SPOILT, [0, 0, 2, 2]),
    marks("bob", [3, 1, 0, 0], *SMALL_OWNER[1:], at_us=LATE),  # one vote too many
    marks("cyd", at_us=LATE),
    marks("dan", SMALL_OWNER[0], [4, 0, 0, 0], SMALL_OWNER[2], at_us=LATE),  # too many for Ann
    marks("eve", *SMALL_OWNER[:2], [2, 2, 2, 0], at_us=LATE),  # one yes too many
    signs("withdraw-candidate", question="auditors", withdrawn="Dee"),
)
IN_THE_HALL = each_of(
    ballots(
        dict.fromkeys(("bob", "cyd", card_name(99)), SMALL_OWNER)
        | dict.fromkeys(("flo", "gil"), LARGE_OWNER)
    ),
    marks(HALS_CARD, [0, 0, 0, 1], [0, 0, 0, 3], SPOILT),
    signs("withdraw-candidate", question="council", withdrawn="Dee"),
)
HONEST: dict[str, tuple[dict[str | int, Deviation], dict[str, Any]]] = {
    "owners vote by post": ({"announcement": BY_POST}, OWNERS),
    "an owner's paper is not counted": ({"announcement": each_of(BY_POST, NOT_DONE)}, OWNERS),
    "owners vote in the hall": ({"announcement": IN_THE_HALL}, {"by": OwnersMeeting}),
}
"""The arguments of `forge` for records that keep the rules."""


def honest_record(name: str) -> bytes:
    after, options = HONEST[name]
    return forge(after, **options)
