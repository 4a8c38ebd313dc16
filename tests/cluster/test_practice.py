"""The practice election and a meeting's rehearsal on a real node, beside real members."""

import re
from dataclasses import replace

import pytest

from quorate_client import Client, ElectionState, InvalidRequest, MeetingState
from quorate_office.elections import practice
from quorate_office.roll import members
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions, read_member_list
from quorate_office.roll.plan import compare
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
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
    RollUpdater(client, CodeList(codes), lambda _: None).apply(plan)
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


@pytest.mark.extended
def test_early_beginning_asks_and_a_rehearsal_leaves_the_meeting_as_it_is(client, tmp_path):
    members.add_member(client, CodeList(tmp_path / "letters.csv"), "Grace Hopper")
    settings = {"title": "AGM", "starts": "2099-03-14T19:00", "quorum": "20", "max_proxies": "2"}
    with officer_at_desk(tmp_path) as desk:
        desk.open("/meeting/settings")
        desk.press("Create the meeting", settings | {"proxies": "yes"})
        for text in ("Paint the hall?", "Sell the barn?"):
            desk.follow("Add a motion")
            desk.press("Save", {"q0.text": text, "excluded": "Grace Hopper"})
        planned = client.get_meeting("agm")

        for page in ("/meeting/door", "/meeting"):
            desk.open(f"{page}?name=agm")
            assert "The form “I cannot come” closes." in desk.press("Begin the meeting")
        assert "Rehearsal: AGM" in desk.press("Rehearse with a copy", times=2)
        [copy] = [meeting.name for meeting in client.list_meetings() if meeting.name != "agm"]
        desk.press("Begin the meeting")
        for name in practice.SAMPLE_MEMBERS[:3]:
            desk.open(f"/meeting/door?name={copy}")
            desk.press(f"Check in: {name}")
        assert client.get_meeting(copy).quorum.met
        desk.open(f"/meeting?name={copy}")
        assert "Paint the hall?" in desk.press("Open the vote")

        desk.open("/meeting?name=agm")
        desk.press("Rehearse with a copy")
        desk.follow("End the practice")
        desk.press("End the practice")
        assert not practice.is_running(tmp_path)
        assert "Rehearsal" not in desk.open("/") + desk.open("/meetings")
        assert client.get_meeting("agm") == planned

        desk.open("/meeting?name=agm")
        desk.press("Begin the meeting")
        desk.press("Begin now anyway")
        assert client.get_meeting("agm").state == MeetingState.OPEN

        desk.follow("Add an amendment")
        desk.press("Save", {"q0.text": "Paint it blue?"}, times=2)
        minutes = desk.open("/meeting/minutes?name=agm")
    assert re.findall(r"\d\w?\. [\w :]+\?", minutes) == 2 * [  # the outcomes, and the votes
        "1a. Amendment to item 1: Paint it blue?",
        "1. Paint the hall?",
        "2. Sell the barn?",
    ]
