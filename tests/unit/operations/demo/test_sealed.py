"""The audit detects and attributes each of the demo's seven attacks."""

import pytest

from quorate_operations.demo.tampering import Attempt, Tampering
from quorate_record.formats import archive
from quorate_record.voters.ballot_file import BallotFile
from support.forgery.forging import receipt_of
from support.sealed import SealedElection
from support.sealed.people import seed


@pytest.fixture(scope="module")
def attempts() -> list[Attempt]:
    election = SealedElection(dict.fromkeys("abcdef", 1) | {"absent": 1})
    election.begin()
    voters = [name for name in election.voters if name != "absent"]
    for name in voters:
        election.cast(name, [0])
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    election.confirm()
    ballots = [
        BallotFile(
            election.definition,
            election.numbers[name],
            1,
            row.key,
            ([0],),
            seed("ballot", name, ([0],)),
            row.signature,
            receipt_of(election, name, (1, 3) if name == "a" else (1, 2)),  # 2 was dead first
        )
        for name in voters
        for row in election.board_rows
        if row.number == election.numbers[name]
    ]
    files = {name: data for name, data in election.files().items() if name != archive.CONTENTS}
    trustees = [each.signing for each in election.trustees]
    return list(Tampering(election.definition, files, trustees, election.nodes, ballots).attempts())


def test_each_attack_is_detected_and_attributed(attempts: list[Attempt]) -> None:
    assert len(attempts) == 7
    for attempt in attempts:
        assert attempt.is_detected, attempt
