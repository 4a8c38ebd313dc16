"""Annulled elections, likely typos, duplicate keys and announcing."""

import io
import json
import sys
from pathlib import Path

import pytest

from quorate_cli.options import prompts
from quorate_cli.options.actions import require_done
from quorate_cli.output.outcomes import Rejected
from quorate_client import ActionOutcome, ActionResult, Client, NotFound
from quorate_client.models import ElectionDetails
from quorate_proto.v1 import ballot_pb2, election_pb2, roll_pb2
from support.processes.terminal import AS_ALICE, Terminal


def test_an_annulled_election_is_reported_with_its_reason(terminal: Terminal) -> None:
    state = terminal.cluster.state
    state.elections["lunch"] = election_pb2.Election(
        name="lunch",
        state=election_pb2.ELECTION_STATE_ANNULLED,
        annulled_because="the wrong list",
    )
    state.cast_outcome = ballot_pb2.CAST_BALLOT_OUTCOME_ELECTION_ANNULLED
    _, err = terminal.ask("vote", "lunch", "soup", *AS_ALICE, exit_code=3)
    assert "annulled the election" in err
    assert "the wrong list" in err
    out, _ = terminal.ask("election", "show", "lunch")
    assert "annulled" in out
    assert "the wrong list" in out
    assert "annulled" in terminal.ask("election", "list")[0]
    [listed] = json.loads(terminal.ask("election", "list", "--json")[0])
    assert listed["annulled_because"] == "the wrong list"


def test_a_pending_result_is_not_reported_as_an_open_election() -> None:
    with pytest.raises(Rejected, match="being counted; try again"):
        require_done(ActionResult(ActionOutcome.ELECTION_OPEN))


def test_a_likely_typo_needs_confirmation_before_creating(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    terminal.cluster.state.slips = ["nobody on the roll is in the group stafff"]
    create = ("election", "create", "lunch", "--group", "stafff", "--choice", "a", "--choice", "b")
    asked = (*create, "--for", "1h", *AS_ALICE)
    _, err = terminal.ask(*asked, exit_code=2)
    assert "in the group stafff" in err
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(sys, "stdin", io.StringIO("no\nyes\n"))
    terminal.ask(*asked, exit_code=130)
    assert not terminal.cluster.asked(election_pb2.CreateElectionRequest)
    terminal.ask(*asked)
    terminal.ask(*asked, "--yes")
    assert len(terminal.cluster.asked(election_pb2.CreateElectionRequest)) == 2


def test_a_key_that_another_voter_has_must_be_meant(terminal: Terminal) -> None:
    register = ("voter", "register", "bob", "--group", "g", "--key", "alice.pem.pub")
    terminal.ask(*register)
    terminal.ask(*register, "--same-key")
    asked = terminal.cluster.asked(roll_pb2.RegisterVoterRequest)
    meant = {request.request_id: request.same_key for request in asked}  # one may be sent twice
    assert sorted(meant.values()) == [False, True]


def test_announce_shows_eligible_voters_even_if_turnout_is_hidden(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    look_at = Client.get_election_details

    def with_turnout(client: Client, name: str, *, as_officer: bool = False) -> ElectionDetails:
        now = look_at(client, name)
        if as_officer:
            now.election.turnout.eligible = 35
        return now

    def no_draft(*_: object) -> None:
        raise NotFound("there is no such draft")

    terminal.cluster.state.elections["board"] = election_pb2.Election(
        name="board", choices=["a"], definition_hash=b"hash"
    )
    monkeypatch.setattr(Client, "get_election_details", with_turnout)
    monkeypatch.setattr(Client, "get_draft", no_draft)
    assert terminal.ask("election", "announce", "board")[0].endswith("; 35 may vote\n")


def test_announcing_a_plain_elections_file_suggests_its_name(terminal: Terminal) -> None:
    Path("mine.toml").write_text(terminal.ask("election", "draft", "--example")[0])
    _, err = terminal.ask("election", "announce", "mine.toml", exit_code=6)
    assert "mine.toml names no trustees" in err
    assert "by name: quorate election announce board " in err
