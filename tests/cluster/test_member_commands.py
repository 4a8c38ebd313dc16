"""A member's commands in elections with their own codes, with no officer's certificate at hand."""

import json
import shutil
from pathlib import Path

import pytest

from quorate_client import Client, SealedStage
from quorate_office.roll.electorates.upkeep import follow_roll
from quorate_proto.signing.encoding import to_base64
from support.clubs.electorates import HELD, USUAL, announce, import_members
from support.nodes.cluster import LocalCluster
from support.processes.cli_user import Desk
from support.sealed.on_nodes import set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

HERE = Path()
NAMES = ("Ada", "Ben", "Cyn", "Dee")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("members") / "cluster", nodes=1) as cluster:
        yield cluster


@pytest.fixture
def client(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copy(cluster.folder / "ca.pem", HERE)
    profile = (cluster.folder / "cluster.toml").read_text().partition("[officers")[0]
    Path("cluster.toml").write_text(profile)
    monkeypatch.setenv("QUORATE_CLUSTER", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    with Client(cluster.folder) as client:
        yield client


@pytest.fixture
def member(capsys):
    return Desk(capsys)


def saved(text, name="code", encoding="utf-8"):
    Path(name).write_text(f"{text}\r\n", encoding)
    return name


def test_a_code_votes_and_reads_in_its_own_election_alone(client, member):
    lasting = import_members(client, HERE, NAMES, "club")
    old = announce(client, HERE, "2029", group="club")
    new = announce(
        client, HERE, "2030", settings=f"{USUAL}\nofficers_see_voters = true", group="club"
    )
    client.post_notice("2030", "Ben is spelt Benn.")

    for code in (old["Ada"], lasting["Ada"].code):
        told = member.type("vote", "2030", "Ann", "--code-from", saved(code), exit_code=3)
        assert "this code is not for this election" in told
    told = member.type("vote", "2030", "Ann", "--code-from", saved(new["Ada"]), "--ballot=a")
    assert "Notice from the officers: Ben is spelt Benn." in told
    assert "officers can see whether you have voted" in told
    assert "counted" in member.type("vote", "--check", "--ballot=a")
    assert "one election" in member.type("key", "from-code", "k", "--code-from=code", exit_code=6)

    line = {"election": "2030", "voter": "Ben", "code": new["Ben"], "choice": "Ann"}
    member.type("ballots", "cast", saved(json.dumps(line), "station.jsonl"))
    client.close_election("2030")
    result, token = ("election", "result", "2030", "--wait"), client.get_read_token("2030")
    assert "--read-with" in member.type(*result, exit_code=3)
    member.type(*result, "--read-with", saved(old["Ada"]), exit_code=3)
    assert "must hold your code" in member.type(*result, "--read-with", saved("?"), exit_code=6)
    for file in (
        saved(new["Cyn"], "wide", "utf-16"),
        saved(f"https://vote.example/?link=1#name=Cyn&code={new['Cyn']}", "own", "utf-8-sig"),
        saved(f"https://vote.example/result?name=2030#t={to_base64(token)}", "auditor"),
        "a",
    ):
        assert member.ask(*result, "--read-with", file)["counts"][0] == {
            "choice": "Ann",
            "count": 2,
        }


def test_new_keys_come_with_a_warning_where_only_the_former_ones_vote(client, member):
    lasting = import_members(client, HERE, ["Ada Choir"], "choir")
    announce(client, HERE, "choir", settings='codes = "lasting"', group="choir")
    code = saved(lasting["Ada Choir"].code)
    told = member.type("key", "replace", "own.pem", "--code-from", code)
    assert "keep your former code or key: only that votes in 'choir'" in told
    follow_roll(client, lasting)  # as after any import
    member.type("vote", "choir", "Ann", "--as=Ada Choir", "--key=own.pem", exit_code=3)
    member.type("vote", "choir", "Ann", "--code-from", code)


def test_a_sealed_ballot_file_needs_no_login_to_be_cast_and_verified(client, member, cluster):
    import_members(client, HERE, [f"{each} Guild" for each in NAMES], "guild")
    codes = announce(client, HERE, "guild", HELD, group="guild")
    fingerprint = client.get_sealed_election("guild").fingerprint
    for at, code in enumerate(codes.values()):
        words = "--code-from", saved(code), f"--ballot={at}", f"--fingerprint={fingerprint}"
        member.type("vote", "guild", "Ben", *words)
    member.type("ballots", "collect", "station.jsonl", "0", "1")
    assert member.ask("ballots", "cast", "station.jsonl")["outcomes"] == {"ACCEPTED": 2}

    client.close_election("guild")
    set_peers(client, "guild", SealedStage.OPENING)
    member.type("election", "open", "guild", "--yes", "--cluster", str(cluster.folder))
    number = str(json.loads(Path("0").read_text())["number"])
    assert "Ben" in member.type("verify", "0", "--number", number).splitlines()[-1]
    member.type("record", "fetch", "guild", "-o", "guild.qrecord", exit_code=3)
    member.type("record", "fetch", "guild", "-o", "guild.qrecord", "--read-with=0")
    assert member.ask("audit", "guild.qrecord", f"--fingerprint={fingerprint}")["good"]
