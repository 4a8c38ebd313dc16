"""All nodes share one wall clock, and it is wrong for a while."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_client import Client, ElectionState, NotDone
from quorate_operations.chaos.run.cluster import clocks
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.skipif(bool(clocks.why_not()), reason=clocks.why_not()),
]

DOCTOR_FOUND_A_PROBLEM = 1
MONTH_S = 30 * 86_400
ELECTION = """
name = "{name}"
title = "{name}"
groups = ["members"]
ends = {ends:%Y-%m-%dT%H:%M:00Z}
sealed = false
[[questions]]
text = "Who shall chair?"
choices = ["Ann", "Ben"]
"""
MEETING = """
name = "agm"
groups = ["members"]
[[questions]]
text = "Approve the accounts?"
method = "motion"
"""
UNSYNCHRONISED = """
from quorate_common import system_clock
system_clock.is_synchronised = lambda: False
"""
"""Whatever this machine says: a test cannot change the kernel's state."""


class Machine:
    """Nodes on one machine, and an officer who has opened the election "board" for five days."""

    def __init__(self, cluster, officer):
        self.cluster = cluster
        self.officer = officer
        self.codes = {}
        self._clocks = clocks.Clocks(Path("clocks").absolute())

    def start(self, *names, **settings):
        Path("sitecustomize.py").write_text(UNSYNCHRONISED)
        environment = {**self._clocks.environment("shared"), "PYTHONPATH": Path.cwd()}
        for setting, value in settings.items():
            environment[f"QUORATE_NODE_{setting.upper()}"] = value
        assignments = [f"{name}={value}" for name, value in environment.items()]
        for name in names:
            self.cluster.start(name, prefix=("env", *assignments))
        self.cluster.wait_ready()

    def set_clock(self, ahead_s):
        self._clocks.set("shared", ahead_s)

    def open_board(self):
        Path("members.csv").write_text("Name\nAda\nBo\n")
        self.officer.type("roll", "import", "members.csv", "--codes", "letters.csv", "--yes")
        self.draft("board")
        self.announce("board")

    def announce(self, name):
        self.officer.type("election", "announce", name, "--yes")
        with Client(self.cluster.folder) as client:
            self.codes[name] = codes_of(client, Path(), name)

    def draft(self, name):
        ends = datetime.now(UTC) + timedelta(days=5)
        Path(f"{name}.toml").write_text(ELECTION.format(name=name, ends=ends))
        self.officer.type("election", "draft", f"{name}.toml")

    def vote(self, name, election="board", timeout_s=30):
        with Client(self.cluster.folder, timeout_s=timeout_s) as client:
            voter = client.voter_by_code(code=self.codes[election][name])
            return client.cast_vote(election, [[0]], by=voter).outcome.name

    def nodes(self):
        """Return the status of the nodes that run, once all of them are ready."""
        with Client(self.cluster.folder) as client:
            running = [node for node in client.cluster_status().nodes if node.reachable]
        return running if all(node.ready for node in running) else []

    def await_all(self, condition, what):
        eventually(lambda: (nodes := self.nodes()) and all(map(condition, nodes)), what)

    def state(self):
        with Client(self.cluster.folder) as client:
            return ElectionState(client.get_election("board").state)


def is_waiting(node):
    return node.HasField("clock_wait")


@pytest.fixture
def machine(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    cluster = LocalCluster(tmp_path / "cluster")
    yield Machine(cluster, Desk(capsys))
    for name, process in list(cluster.processes.items()):
        cluster.kill(name)
        clocks.remove_leftovers(process.pid)


def test_a_leap_that_is_corrected_in_time_closes_nothing(machine):
    machine.start("n1", "n2")
    machine.open_board()

    machine.set_clock(MONTH_S)
    machine.await_all(is_waiting, "the nodes wait")
    assert "its clock has leapt 30 days ahead" in machine.officer.type("status")
    with pytest.raises(NotDone, match="clock has leapt"):
        machine.vote("Ada", timeout_s=2)

    machine.set_clock(0)
    machine.await_all(lambda node: not is_waiting(node), "the nodes believe their clock")
    assert machine.vote("Ada") == "COUNTED"
    assert not any(node.HasField("cluster_clock_ahead") for node in machine.nodes())


@pytest.mark.extended
def test_a_start_with_a_wrong_clock_closes_nothing_until_it_is_corrected(machine):
    machine.start("n1", "n2")
    machine.open_board()
    machine.cluster.stop("n1")
    machine.cluster.stop("n2")

    machine.set_clock(MONTH_S)
    machine.start("n1", "n2")
    machine.await_all(lambda node: node.clock_wait.at_start, "the nodes wait")
    assert machine.state() is ElectionState.OPEN

    machine.set_clock(0)
    machine.await_all(lambda node: not is_waiting(node), "the nodes believe their clock")
    assert machine.vote("Ada") == "COUNTED"


@pytest.mark.extended
def test_after_a_leap_was_believed_every_tool_names_the_cure_and_it_works(machine):
    officer = machine.officer
    machine.start("n1", "n2", "n3", clock_leap_wait_s=1)
    machine.open_board()
    assert machine.vote("Ada") == "COUNTED"
    machine.set_clock(MONTH_S)
    eventually(lambda: machine.state() is ElectionState.PUBLISHED, "the election ends")
    machine.cluster.kill("n3")
    machine.set_clock(0)
    machine.await_all(lambda node: node.HasField("cluster_clock_ahead"), "the nodes notice")

    machine.draft("again")
    cure = "quorate clock set-back"
    assert cure in officer.type("election", "announce", "again", "--yes", exit_code=3)
    Path("agm.toml").write_text(MEETING)
    for words in (["create", "agm.toml"], ["begin", "agm"], ["check-in", "agm", "Ada"]):
        officer.type("meeting", *words)
    assert cure in officer.type("meeting", "open", "agm", exit_code=3)
    assert cure in officer.type("status")
    assert cure in officer.type("doctor", "cluster", exit_code=DOCTOR_FOUND_A_PROBLEM)
    with officer_at_desk(Path.cwd()) as desk:
        assert "The election clock is ahead" in desk.open("/")
        assert "These ended too early" in desk.follow("Set the election clock back")

    assert officer.ask("clock", "set-back", "--yes")["ended_early"] == ["board"]
    machine.announce("again")
    assert machine.vote("Bo", "again") == "COUNTED"
    assert machine.vote("Bo", "board") == "ELECTION_CLOSED"
    assert "a wrong clock has ended it early" in officer.type("election", "show", "board")
    officer.type("meeting", "hands", "agm", "1", "--for", "1", "--against", "0", "--yes")
    assert "not ahead" in officer.type("clock", "set-back", "--yes", exit_code=3)

    machine.start("n3")
    machine.await_all(lambda node: not node.HasField("cluster_clock_ahead"), "n3 has caught up")
    assert machine.state() is ElectionState.PUBLISHED
