"""`quorate ballots`: each ballot is cast once despite crashes, and errors name their line."""

import json
import stat
from pathlib import Path

import pytest

from quorate_client.tokens import VoterKey
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1 import ballot_pb2 as pb
from support.fakes.client_fakes import Fault
from support.processes.terminal import Terminal

LOG = Path("station.jsonl.cast")


def put(*ballots: dict[str, object]) -> None:
    Path("station.jsonl").write_text("".join(json.dumps(ballot) + "\n" for ballot in ballots))


def plain(number: int, **more: object) -> dict[str, object]:
    ballot: dict[str, object] = {"election": "lunch", "voter": f"v{number}", "choice": "pizza"}
    ballot.update(more or {"token": to_base64(b"token %d" % number)})
    return ballot


def cast(terminal: Terminal, exit_code: int = 0) -> str:
    out, err = terminal.ask("ballots", "cast", "station.jsonl", exit_code=exit_code)
    return out + err


def test_every_ballot_of_a_bundle_is_counted_and_the_log_has_no_choice(terminal: Terminal) -> None:
    put(*map(plain, range(5)), plain(5, key="alice.pem"))
    assert "6  counted" in cast(terminal)
    assert len(terminal.cluster.state.ballots) == 6
    assert "pizza" not in LOG.read_text()
    assert stat.S_IMODE(LOG.stat().st_mode) == 0o600


def test_after_a_crash_the_same_command_resumes_under_the_same_ids(
    terminal: Terminal,
) -> None:
    put(*map(plain, range(20)))
    for node in terminal.cluster.nodes:
        node.faults.extend([Fault.PASS] * 3 + [Fault.MAYBE] * 1000)
    said = terminal.ask("ballots", "cast", "station.jsonl", "--timeout", "0.5", exit_code=5)
    assert "quorate ballots cast station.jsonl" in "".join(said)
    begun = set(terminal.cluster.state.ballots)
    for node in terminal.cluster.nodes:
        node.faults.clear()
        node.seen.clear()
    assert "20  counted" in cast(terminal)
    asked = [r for node in terminal.cluster.nodes for r in node.asked(pb.CastBallotRequest)]
    assert len(asked) < 20, "what had an answer was sent again"
    assert len(terminal.cluster.state.ballots) == 20
    assert begun <= set(terminal.cluster.state.ballots)


def test_rejected_ballots_are_counted_separately(terminal: Terminal) -> None:
    terminal.cluster.state.cast_outcome = pb.CAST_BALLOT_OUTCOME_ELECTION_CLOSED
    put(plain(1))
    assert "1  the election is closed" in cast(terminal, exit_code=3)
    assert "1 of 1" in cast(terminal, exit_code=3), "the second time it is known"


@pytest.mark.parametrize(
    ("ballot", "words"),
    [
        ({}, "line 2: choice: give either a choice or a vote"),
        (plain(1) | {"key": "a.pem"}, "line 2: key: give exactly one of key, code and token"),
        (plain(1) | {"colour": "red"}, "line 2: colour"),
        (plain(1) | {"election": 7}, "line 2: election: must be a string"),
        ({"ballot": "", "election": "x"}, "line 2: election: must"),
        (plain(1, code="7H3K"), "line 2: code: a code has 26 letters"),
        (plain(1, key="lost.pem"), "line 2: key: lost.pem"),
        (
            {"election": "board", "voter": "v", "code": "7H3K", "vote": [1.5]},
            "line 2: vote: must be lists of whole numbers",
        ),
    ],
)
def test_a_mistake_is_reported_by_its_line_and_nothing_is_cast(
    terminal: Terminal, ballot: dict[str, object], words: str
) -> None:
    put(plain(1), ballot)
    assert words in cast(terminal, exit_code=6)
    assert not terminal.cluster.state.ballots
    put(plain(1))
    assert "1  counted" in cast(terminal), "the mistake can't be mended"


def test_a_bundle_that_was_changed_in_between_is_refused(terminal: Terminal) -> None:
    put(plain(1))
    cast(terminal)
    put(plain(1), plain(2))
    assert "the bundle was changed" in cast(terminal, exit_code=6)


def test_ballot_with_a_torn_log_line_is_requested_again(terminal: Terminal) -> None:
    put(plain(1), plain(2))
    cast(terminal)
    LOG.write_bytes(LOG.read_bytes()[:-20])
    assert "2  counted" in cast(terminal)
    assert len(terminal.cluster.state.ballots) == 2


def test_a_voters_key_file_is_found_beside_the_bundle(terminal: Terminal) -> None:
    Path("station").mkdir()
    Path("alice.pem").rename("station/alice.pem")
    ballot = json.dumps(plain(1, key="alice.pem"))
    Path("station/b.jsonl").write_text(ballot)
    terminal.ask("ballots", "cast", "station/b.jsonl")
    assert VoterKey.load("v1", "station/alice.pem")


def test_while_nothing_was_cast_the_bundle_may_be_changed(terminal: Terminal) -> None:
    put(plain(1))
    terminal.run(
        *("ballots", "cast", "station.jsonl", "--plaintext", "--endpoints", "127.0.0.1:1"),
        *("--timeout", "0.5"),
        exit_code=4,
    )
    put(plain(2))
    assert "1  counted" in cast(terminal)


def test_log_with_a_torn_header_is_recreated_durably(terminal: Terminal) -> None:
    put(plain(1), plain(2))
    LOG.write_bytes(b'{"bundle": "torn')
    cast(terminal)
    assert "2  counted" in cast(terminal)
    assert len(terminal.cluster.state.ballots) == 2


def test_a_ballot_that_counted_while_its_token_was_good_stays_counted(terminal: Terminal) -> None:
    put(plain(1))
    for node in terminal.cluster.nodes:
        node.lose_ballots = True
    terminal.ask("ballots", "cast", "station.jsonl", "--timeout", "0.5", exit_code=5)
    for node in terminal.cluster.nodes:
        node.lose_ballots = False
    terminal.cluster.state.refused_tokens.add(b"token 1")
    assert "1  counted" in cast(terminal)


def test_json_is_one_document_even_if_some_are_rejected(terminal: Terminal) -> None:
    terminal.cluster.state.cast_outcome = pb.CAST_BALLOT_OUTCOME_ELECTION_CLOSED
    put(plain(1))
    out, _ = terminal.ask("ballots", "cast", "station.jsonl", "--json", exit_code=3)
    assert json.loads(out)["outcomes"] == {"ELECTION_CLOSED": 1}
