"""The quickstart, typed line by line into a terminal."""

import json
import re
from pathlib import Path

import pytest

from quorate_operations.processes.process_table import running_nodes
from support.nodes.cluster import free_ports
from support.processes.quickstart import BY_HAND, Session, assert_counted

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def session(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("QUORATE_CLUSTER", raising=False)
    with Session(tmp_path) as session:
        try:
            yield session
        finally:
            session.run("quorate down cluster")
    assert running_nodes(tmp_path / "cluster") == {}


def on_free_ports(init):
    first = free_ports(12)
    kinds = enumerate(("client", "officer", "peer", "metrics"))
    return " ".join([init, *(f"--{kind}-port {first + 3 * place}" for place, kind in kinds)])


def test_eight_commands_lead_past_a_dead_leader_to_the_result(session):
    init, up, begin, alex, kill, billie, close, result = BY_HAND
    session.run(on_free_ports(init))
    assert "ready: " in session.run(up)
    assert f"next: {alex}" in session.run(begin)
    assert re.search(r"answered by n\d", session.run(alex))
    dead, leader = re.findall(r"(?s)killed (n\d).*(n\d) leads now", session.run(kill))[0]
    assert dead != leader
    voted = session.run(billie.replace("n2", dead))
    assert re.search(rf"gave up on {dead}: .*\nanswered by (?!{dead})n\d", voted), voted
    session.run(close)
    assert_counted(session.run(result))
    assert f"{dead} died" in Path("cluster/logs/up.log").read_text()


@pytest.mark.extended
def test_mistakes_along_the_way_get_advice(session):
    init, up, begin, alex, *_ = BY_HAND
    assert "`quorate init` makes a cluster" in session.run(up, status=6)
    session.run(on_free_ports(init))
    events = session.run(f"{up} --json | cat").splitlines()  # it lets go of the pipe
    assert "ready" in [json.loads(line)["event"] for line in events if line.startswith("{")]
    assert "another `quorate up` runs this cluster" in session.run(up, status=6)
    session.run(begin)
    for words in ("election show", "election result", "election close --yes", "vote --as alex"):
        answer = session.run(f"quorate {words} practise", status=3)
        assert "there is no election 'practise'; perhaps 'practice'" in answer
    answer = session.run("quorate election show lunch", status=3)
    assert "quorate election list" in answer
    assert "0.4" not in answer + session.run("quorate meeting show agm", status=3)
    assert "alex, billie" in session.run("quorate vote practice --as bob", status=2)
    assert "there are n1, n2, n3" in session.run(f"{alex} --node n4", status=2)
    assert "answered by n2" in session.run(f"{alex} --node n2 --ballot alex.ballot")
    assert "counted" in session.run(f"{alex} --ballot alex.ballot")
    assert "already cast" in session.run(alex, status=3)
    assert "answered" not in session.run("quorate vote practice 'The lake' --as eli 2>&1 | cat")
    session.run("quorate chaos pause n3")
    assert "gave up on n3" in session.run("quorate vote practice --as dana --node n3")
    session.run("quorate chaos kill n1")
    healed = session.run("quorate chaos heal")
    assert "resumed n3\nn1 is still down; to start it: quorate chaos start n1" in healed
    assert re.search(r"\d\d:\d\d:\d\d started n1", session.run("quorate chaos start n1"))
    assert session.run("quorate node list").count("127.0.0.1") >= 3
