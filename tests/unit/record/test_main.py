"""The offline verifier refuses unusable arguments with one line and the exit status 2."""

import sys
from pathlib import Path

import pytest

from quorate_record.__main__ import main
from quorate_record.formats.definition import Definition
from quorate_record.voters.ballot_file import BallotFile
from support import trust
from support.forgery.tampering import packed


@pytest.fixture(autouse=True)
def _in_a_folder_with_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "path", list(sys.path))  # `main` extends it
    monkeypatch.chdir(tmp_path)
    definition = Definition.read(trust.member("definition.json"))
    vector = trust.vectors()["ballots"][0]
    ballot = BallotFile(
        definition,
        number=vector["number"],
        weight=vector["weight"],
        key=bytes.fromhex(vector["key"]),
        answers=tuple(vector["vote"]),
        seed=bytes.fromhex(vector["seed"]),
        signature=bytes.fromhex(vector["signature"]),
    )
    Path("my.ballot").write_bytes(ballot.written)
    Path("empty.qrecord").write_bytes(packed({}, definition.e))


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        (["audit", "empty.qrecord", "--ca", "AAAA"], "error: --ca: 43 characters"),
        (["audit", "missing.qrecord"], "error: missing.qrecord: "),
        (
            ["verify", "my.ballot", "--number", "1", "empty.qrecord"],
            "error: empty.qrecord: nothing can be read in this record",
        ),
    ],
)
def test_unusable_argument_is_a_usage_error(capsys, arguments: list[str], error: str) -> None:
    assert main(arguments) == 2
    assert capsys.readouterr().err.startswith(error)
