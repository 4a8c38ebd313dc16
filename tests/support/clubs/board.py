"""A board that takes decisions on real nodes."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path

from quorate_client import ActionOutcome, CastBallotOutcome, Client
from quorate_office.election_toml import parse_election_table
from quorate_office.elections import drafting
from quorate_office.roll.credentials import CODES_FILE, open_codes
from support.clubs.electorates import codes_of

YES = [0]
NO = [1]


class Board:
    """Some members of the list in `folder`, by their login ids."""

    def __init__(self, client: Client, folder: Path, directors: Sequence[str]) -> None:
        self.client = client
        self.folder = folder
        self.directors = directors

    def open(self, name: str, wording: str, **settings: object) -> None:
        """Open a decision, as from an election file. A setting of None is left out."""
        table = {
            "name": name,
            "title": wording.splitlines()[0],
            "voters": list(self.directors),
            "roll_call": True,
            "close_when_all_voted": True,
            "close_by_hand": True,
            "sealed": False,
            "ends": datetime.now(UTC).replace(microsecond=0) + timedelta(days=7),
            "questions": [{"text": wording, "method": "motion"}],
            **settings,
        }
        stated = {key: value for key, value in table.items() if value is not None}
        codes = open_codes(self.folder / CODES_FILE)
        result = drafting.create(self.client, parse_election_table(stated), codes=codes)
        assert result.outcome == ActionOutcome.DONE, result

    def vote(self, name: str, answers: Mapping[str, list[int]]) -> None:
        """Cast these directors' ballots."""
        codes = codes_of(self.client, self.folder, name)
        for director, answer in answers.items():
            voter = self.client.voter_by_code(code=codes[director])
            ballot = self.client.cast_vote(name, [answer], by=voter)
            assert ballot.outcome == CastBallotOutcome.COUNTED, ballot

    def decide(self, name: str, wording: str, answers: Mapping[str, list[int]]) -> None:
        """Take a decision. It is closed by hand if a director is silent."""
        self.open(name, wording)
        self.vote(name, answers)
        self.finish(name)

    def finish(self, name: str) -> None:
        """Close a decision unless it has closed itself, and wait for its result."""
        self.client.close_election(name)
        self.client.wait_results(name)
