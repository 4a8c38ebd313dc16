"""The commands of examples/README.md, typed into terminals."""

import re
import shutil
import socket
import sys
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest

from support.nodes.cluster import free_ports
from support.processes.terminal import Typist

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

EXAMPLES = Path(__file__).parents[2] / "examples"
README = (EXAMPLES / "README.md").read_text()
SERVER, CREATOR, VOTER, CODES, VENV, FAILOVER, KILL_NODES, GRPCURL = "".join(
    re.findall(r"(?ms)^```sh\n(.*?)^```$", README)
).splitlines()
[CREATOR_PRINTS] = re.findall(r"(?ms)^```text\n(.*?)^```$", README)
WAITING_VOTER = VOTER.removesuffix(" --no-wait")
VOTER_PRINTS = """\
RegisterVoter: 0 (successful registration)
CastVote: 0 (successful vote)
GetResult: 2 (the election is still ongoing)
Waiting for the end. Ctrl-C stops the wait, and your vote stays.
GetResult: 0 (the result is available)
  soup: 0
  pizza: 1
"""
[KILL] = re.findall(r"`(\S*quorate chaos kill n1[^`]*)`", README)


@pytest.fixture(autouse=True)
def first_port(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> int:
    """Change into a checkout that has no .venv yet. Its `make venv` links to this environment."""
    shutil.copytree(EXAMPLES, tmp_path / "examples")
    (tmp_path / "Makefile").write_text(f"venv:\n\tln -sfn '{sys.prefix}' .venv\n")
    (tmp_path / "tmp").mkdir()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))
    monkeypatch.setenv("FIRST_PORT", str(port := free_ports(303)))
    return port


def run(line: str) -> tuple[int, str]:
    with Typist(line) as typist:
        return typist.end(), typist.screen


@contextmanager
def server() -> Generator[None]:
    """Run the server, and stop it with Ctrl-C."""
    with Typist(SERVER) as typist:
        typist.until("ready: ")
        try:
            yield
        finally:
            status = typist.interrupt()
        assert status == 0, typist.screen


def test_the_exercise_takes_three_commands_and_survives_a_dead_node_and_a_restart(first_port):
    assert "--seconds 60" in CREATOR
    with server():
        status, screen = run(CREATOR.replace("--seconds 60 --wait", "--seconds 20"))
        assert (status, "CreateElection: 0" in screen) == (0, True), screen
        with Typist(WAITING_VOTER) as bob:
            bob.until("Waiting for the end")
            assert run(KILL)[0] == 0  # the node that Bob is asking
            assert bob.end() == 0, bob.screen
        assert f"127.0.0.1:{first_port}: UNAVAILABLE; trying the next node" in bob.screen
        assert re.sub(r"(?m)^.*trying the next node\n", "", bob.screen) == VOTER_PRINTS

    with server():
        status, screen = run(CREATOR)
        assert (status, "CreateElection: 3" in screen) == (1, True), screen
        status, screen = run(WAITING_VOTER)
        assert (status, "CastVote: 2" in screen) == (1, True), screen
        assert screen.endswith("  soup: 0\n  pizza: 1\n")
        assert "RegisterVoter" not in screen


def test_the_creator_prints_the_result_and_the_voter_only_votes():
    with server(), Typist(CREATOR.replace("--seconds 60", "--seconds 20")) as alice:
        alice.until("Waiting for the end")
        status, screen = run(VOTER)
        assert (status, screen.splitlines()[-1]) == (0, "CastVote: 0 (successful vote)")
        assert alice.end() == 0, alice.screen
    assert alice.screen.endswith(CREATOR_PRINTS)


def test_the_tour_shows_every_status_code_on_changing_nodes():
    with server():
        status, screen = run(CODES)
    assert status == 0, screen
    answers = re.findall(r"(?m)^(\S+)  (\w+): +(\d)  ", screen)
    highest_code = {
        "RegisterVoter": 2,
        "UnregisterVoter": 1,
        "CreateElection": 3,
        "CastVote": 5,
        "GetResult": 2,
    }
    assert {(call, int(code)) for _, call, code in answers} == {
        (call, code) for call, highest in highest_code.items() for code in range(highest + 1)
    }
    assert len({address for address, _, _ in answers}) == 3


def test_the_kill_node_script_passes_and_leaves_nothing_behind(tmp_path):
    status, screen = run(f"{VENV} && {KILL_NODES}")
    assert status == 0, screen
    assert "a new `quorate up` runs in the background" in screen
    assert "passed: " in screen
    assert list((tmp_path / "tmp").iterdir()) == []


def test_a_voter_without_a_server_is_told_how_to_start_it():
    status, screen = run(f"{VENV} >/dev/null && {VOTER}")
    assert (status, f"start {SERVER}" in screen) == (1, True), screen


def test_the_election_survives_its_killed_leader_and_leaves_nothing_behind(first_port, tmp_path):
    status, screen = run(f"{VENV} && {FAILOVER}")
    assert status == 0, screen
    [(killed, leader)] = re.findall(r"Killed the leader, (n\d),.*\nThe new leader is (n\d)", screen)
    assert killed != leader
    counts = re.findall(r"(\d+) acknowledged, (\d+) counted", screen)
    assert [acknowledged for acknowledged, _ in counts] == [counted for _, counted in counts]
    assert sum(int(counted) for _, counted in counts) == 100
    assert list((tmp_path / "tmp").iterdir()) == []
    for port in range(first_port, first_port + 3):
        with socket.socket() as probe:
            assert probe.connect_ex(("127.0.0.1", port)) != 0


@pytest.mark.skipif(not shutil.which("grpcurl"), reason="needs conda-forge's package grpcurl")
@pytest.mark.skipif(not shutil.which("jq"), reason="needs Debian's package jq")
def test_the_election_in_shell_survives_its_leader(tmp_path):
    (tmp_path / "proto").symlink_to(EXAMPLES.parent / "proto")
    status, screen = run(f"{VENV} && OPEN_SECONDS=30 {GRPCURL}")
    assert status == 0, screen
    assert re.search(r"(?s)ada votes: COUNTED\nkilled n\d.*soup: 1\n  pizza: 2\n$", screen), screen
    assert list((tmp_path / "tmp").iterdir()) == []
