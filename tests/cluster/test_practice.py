"""The practice election on a real node, beside real members."""

from dataclasses import replace

import pytest

from quorate_client import Client, ElectionState, InvalidRequest
from quorate_office.elections import practice
from quorate_office.roll import members
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions, read_member_list
from quorate_office.roll.plan import compare
from support.nodes.cluster import LocalCluster
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def client(tmp_path):
    with (
        LocalCluster(tmp_path / "cluster", nodes=1, voters_create=False) as cluster,
        Client(cluster.folder) as client,
    ):
        yield client


def test_a_practice_stays_apart_from_real_elections_and_can_be_left_behind(
    client, tmp_path, monkeypatch, capsys
):
    codes = tmp_path / "letters.csv"
    name = practice.begin(client, tmp_path, language="de")
    assert practice.begin(client, tmp_path) == name
    assert practice.is_running(tmp_path)
    assert client.get_definition(name).title == "Probewahl"
    samples = list(CodeList(codes))
    assert len(samples) == len(client.list_voters()) == 5
    assert all(each.email.endswith("@example.org") for each in samples)
    client.cast_vote(name, [[1]], by=client.voter_by_code(samples[0].name, samples[0].code))

    entries = read_member_list(b"name\nAda Lovelace\n", tmp_path / "real.csv", ListOptions())
    plan = compare(entries, client.list_voters())
    assert not plan.wrong
    assert not plan.absent
    RollUpdater(client, CodeList(codes), lambda _: None).apply(plan, strike=False)
    members.add_member(client, CodeList(codes), "Grace Hopper")
    for login, group in ((samples[0].name, "members"), ("Ada Lovelace", practice.GROUP)):
        with pytest.raises(members.MemberError, match="nobody can join or leave"):
            members.edit_member(client, CodeList(codes), login, group=group)
    real = replace(client.get_definition(name), title="Chair", groups=("members",))
    with pytest.raises(InvalidRequest, match="sample members cannot vote with real ones"):
        client.put_draft("chair", replace(real, groups=(practice.GROUP, "members")))
    client.put_draft("chair", real)
    client.announce_election("chair", real)
    assert client.get_election("chair", as_officer=True).turnout.eligible == 2
    for draft in ("my own", "practice-2"):
        client.put_draft(draft, replace(real, groups=(practice.GROUP,)))

    for _ in range(2):
        practice.end(client, tmp_path)
    assert not practice.is_running(tmp_path)
    assert [voter.name for voter in client.list_voters()] == ["Ada Lovelace", "Grace Hopper"]
    assert [letter.name for letter in CodeList(codes)] == ["Ada Lovelace", "Grace Hopper"]
    assert [draft.name for draft in client.list_drafts()] == ["my own"]
    states = {election.name: election.state for election in client.list_elections()}
    assert states == {"chair": ElectionState.OPEN, name: ElectionState.ANNULLED}

    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("QUORATE_CLUSTER", raising=False)
    officer = Desk(capsys)
    assert officer.ask("practice", "begin")["election"] == "practice-2"
    assert len(client.list_voters()) == 7
    officer.type("practice", "end")
    assert len(client.list_voters()) == 2
