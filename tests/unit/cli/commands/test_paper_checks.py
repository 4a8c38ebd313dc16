"""What trustees and marked voters are told about paper in the terminal."""

import json
from pathlib import Path

from quorate_record.crypto.trustee_keys import encode_backup_code
from quorate_record.formats import signed_messages
from quorate_record.voters.ballot_file import BallotFile
from support.sealed.paper import VOTE, at_the_board
from support.sealed.people import public, seed


def test_trustee_sees_the_paper_numbers_and_their_warning(terminal, monkeypatch):
    election, record = at_the_board()
    Path("d.json").write_bytes(election.definition.written)
    Path("board.qrecord").write_bytes(record)
    Path("paper").write_text(encode_backup_code(election.trustees[0].seed) + "\n")
    with Path("paper").open() as typed, monkeypatch.context() as patch:
        patch.setattr("sys.stdin", typed)
        out, _ = terminal.run("trustee", "new", "d.json", "--as", "t1", "--paper", "--json")
    Path("words").write_text(json.loads(out)["words"])
    agrees = "--words-from", "words", "--yes"
    terminal.run("trustee", "accept", "d.json", *agrees)
    out, err = terminal.run("trustee", "open", "board.qrecord", "--never-opened", *agrees, "--json")
    assert "voters marked 3 (after online voting had ended: 2)" in " ".join(err.split())
    assert "warning: Few voted online" in err
    assert json.loads(out)["paper"]["missing"] == 1


def test_a_marked_voter_is_told_why_their_ballot_does_not_count(terminal):
    election, record = at_the_board()
    election.marked.clear()
    d, key = election.definition, election.ballot_key("ada")
    signature = key.sign(signed_messages.ballot(d.e, public(key), election.seal("ada", *VOTE).cast))
    ballot = BallotFile(d, 1, 1, public(key), VOTE, seed("ballot", "ada", VOTE), signature)
    Path("ada.ballot").write_bytes(ballot.written)
    Path("board.qrecord").write_bytes(record)
    command = "verify", "ada.ballot", "board.qrecord", "--number", "1"
    out, _ = terminal.run(*command, exit_code=1)
    assert "Number 1 is marked for a paper ballot" in " ".join(out.split())
    assert "Another ballot was cast" not in out
    assert json.loads(terminal.run(*command, "--json", exit_code=1)[0])["on_paper"] is True
