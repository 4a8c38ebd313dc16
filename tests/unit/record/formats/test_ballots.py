"""A ballot's plaintext and its row on the board have one valid encoding."""

from dataclasses import replace

import pytest

from quorate_record.formats import ballots
from quorate_record.formats.ballots import BoardRow
from support.trust.stages import DEFINITION_READ

TRACKER = b"A" * 32
ROW = BoardRow(number=1, key=bytes(32), ballot=b"ballot", signature=bytes(64), weight=1)


@pytest.mark.parametrize(
    ("plaintext", "problem"),
    [
        (b'{"tracker":"%b","vote":[[-0]]}' % TRACKER, "it is not canonical JSON"),
        (b"[]", "it is not a ballot"),
        (b'{"tracker":"%b","vote":0}' % TRACKER, "it is not a ballot"),
        (b'{"more":1,"tracker":"%b","vote":[[0]]}' % TRACKER, "it is not a ballot"),
        (b'{"tracker":1,"vote":[[0]]}', "its tracker is malformed"),
        (b'{"tracker":"A","vote":[[0]]}', "its tracker is malformed"),
        (b'{"tracker":"%b","vote":[[0],[0]]}' % TRACKER, "it answers 2 questions, not 1"),
        (b'{"tracker":"%b","vote":[[2]]}' % TRACKER, "question chair: "),
    ],
)
def test_invalid_plaintext_gives_its_reason(plaintext: bytes, problem: str) -> None:
    assert ballots.read(DEFINITION_READ, plaintext).startswith(problem)


def test_only_read_vote_returns_a_written_name() -> None:
    [question] = DEFINITION_READ.questions
    definition = replace(DEFINITION_READ, questions=(replace(question, write_ins=True),))
    plaintext = b'{"tracker":"%b","vote":[["Zoe"]]}' % TRACKER

    assert ballots.read_vote(definition, plaintext).answers == (("Zoe",),)
    with pytest.raises(ValueError, match="use read_vote"):
        ballots.read(definition, plaintext)


def test_vote_that_is_longer_than_the_padding_is_not_written() -> None:
    with pytest.raises(ValueError, match="the ballot has 59 bytes, and there is room for 58"):
        ballots.write(TRACKER.decode(), [[0]], padded=58)


@pytest.mark.parametrize(
    "written",
    [
        ROW._replace(number=0).written,
        ROW._replace(number=2**53).written,
        ROW._replace(weight=0).written,
        ROW._replace(weight=2**53).written,
        ROW._replace(key=bytes(31)).written,
        ROW._replace(signature=bytes(63)).written,
        ROW.written.replace(b'"number":1', b'"number":01'),
    ],
)
def test_board_row_that_is_not_canonical_is_refused(written: bytes) -> None:
    with pytest.raises(ValueError, match="not in canonical form"):
        BoardRow.read(written)


def test_other_json_is_no_board_row() -> None:
    assert BoardRow.read(ROW.written) == ROW
    with pytest.raises(ValueError, match="no row of a board"):
        BoardRow.read(ROW.written + b" ")
