"""The desk, files, `election create` and Python announce the same terms when told the least.

Each table has a row for every setting: the value that all doors give it. A new setting fails
`test_every_setting_has_a_row` until it has one.
"""

from dataclasses import dataclass, fields
from datetime import UTC, datetime, timedelta
from pathlib import Path
from secrets import token_bytes

import pytest

from quorate_client import Client, SealedTerms, WrittenElection
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_counting.rules import Quorum, Threshold
from quorate_office.elections import drafting
from quorate_office.elections.runoff import sealed_terms
from quorate_office.meetings.changes import create_meeting
from quorate_office.roll.credentials import codes_in
from quorate_office.sealed import announcing
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.setups import find_sealed
from quorate_record.meetings import MeetingTerms
from support.clubs.electorates import import_members
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk

OWN = object()
"""The row of a setting that names or dates one election, and so differs from door to door."""


@dataclass(frozen=True)
class Ticked:
    """The row of a box that the desk's form shows ticked. No other door grants it unasked."""


ENDS = (datetime.now(UTC) + timedelta(days=3)).replace(microsecond=0)
CHAIR = "Who shall chair?"
ELECTION = {
    "title": OWN,
    "ends_us": OWN,
    "questions": OWN,
    "groups": ("members",),
    "opens_us": 0,
    "turnout": "everyone",
    "close_by_hand": Ticked,
    "export": False,
    "publish_by_hand": False,
    "revote": False,
    "weighted": False,
    "description": "",
    "codes": "election",
    "audience": "members",
    "latecomers": None,
    "officers_see_voters": Ticked,
    "paper_s": 0,
    "weight_unit": "",
    "roll_call": False,
    "by_hands": False,
    "named_voters": False,
    "close_when_all_voted": False,
}
SECRET_ELECTION = ELECTION | {"opens_us": OWN, "turnout": "officers", "latecomers": 10}
SECRET_TERMS = {
    "trustees": (),
    "auditors": (),
    "complaints": 0,
    "late_roll": False,
    "min_cast": 3,
    "min_class": 3,
    "opening_days": 7,
    "page": b"",
    "reissues": None,
    "small": "withhold",
    "wait_board": 0,
    "wait_last": 0,
    "key_holder": "officer",
}
MEETING = {
    "meeting_id": OWN,
    "title": OWN,
    "groups": ("members",),
    "quorum": Quorum(Threshold(1, 3), counts="represented"),
    "max_proxies": 0,
    "self_check_in": True,
    "starts_us": 0,
    "description": "",
    "charter": b"",
    "weighted": None,
    "codes": "election",
    "audience": "members",
    "officers_see_voters": False,
    "paper": False,
    "weight_unit": "",
    "roll_call": False,
}


@pytest.mark.parametrize(
    ("kind", "rows"), [(Definition, ELECTION), (SealedTerms, SECRET_TERMS), (MeetingTerms, MEETING)]
)
def test_every_setting_has_a_row(kind, rows):
    assert {field.name for field in fields(kind)} == rows.keys()


def assert_as_in_table(rows, by_door):
    for door, announced in by_door.items():
        wanted = {name: row for name, row in rows.items() if row is not OWN}
        wanted |= {name: door == "desk" for name, row in rows.items() if row is Ticked}
        assert {name: getattr(announced, name) for name in wanted} == wanted, door


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("club")
    with LocalCluster(folder / "cluster", nodes=1) as cluster:
        with Client(cluster.folder) as client:
            import_members(client, folder, ["Ada", "Bob", "Cyd"])
        yield folder


@pytest.fixture
def client(folder, monkeypatch):
    monkeypatch.chdir(folder)
    with Client("cluster") as client:
        yield client


@pytest.fixture
def terminal(capsys):
    return Desk(capsys)


@pytest.fixture(scope="module")
def desk(folder):
    with officer_at_desk(folder) as officer:
        yield officer


def write_election(name, kind):
    file = Path(f"{name}.toml")
    file.write_text(
        f'name = "{name}"\ngroups = ["members"]\nends = {ENDS.isoformat()}\n{kind}\n'
        f'[[questions]]\ntext = "{CHAIR}"\nchoices = ["Ann", "Ben"]\n'
    )
    return file.name


def save_at_desk(desk, title, sealed):
    desk.open("/draft/new?template=person")
    given = {"title": title, "sealed": sealed, "q0.text": CHAIR, "q0.choices": "Ann\nBen"}
    desk.press("Save and check", given | {"groups": "members"})


@pytest.mark.cluster
@pytest.mark.long
def test_every_door_announces_the_same_ordinary_election(client, terminal, desk):
    save_at_desk(desk, "desk", "no")
    desk.press("Open the election", {"sure": "yes"})
    terminal.type("election", "draft", write_election("file", 'title = "file"\nsealed = false'))
    terminal.type("election", "announce", "file", "--yes")
    choices = ("--choice=Ann", "--choice=Ben")
    terminal.type("election", "create", "command", "--group=members", *choices, "--for=3d")
    question = Question("q1", CHAIR, ("Ann", "Ben"), "plurality")
    definition = Definition("python", (question,), ("members",), int(ENDS.timestamp()) * 10**6)
    drafting.create(client, WrittenElection("python", definition), codes=codes_in(Path()))

    doors = ("desk", "file", "command", "python")
    details = {door: client.get_election_details(door) for door in doors}
    assert_as_in_table(ELECTION, {door: details[door].definition for door in doors})
    for door in doors:
        assert details[door].election.electorate, door
        assert details[door].election.members_only, door


@pytest.mark.cluster
@pytest.mark.long
def test_every_door_announces_the_same_secret_ballot(client, terminal, desk):
    save_at_desk(desk, "desk secret", "officer")
    announcing.announce(client, SetupFolder(Path("desk-secret.toml")), makes_key=True)
    file = write_election("file secret", 'key_holder = "officer"')
    terminal.type("election", "announce", file, "--yes")

    names = {door: f"{door} secret" for door in ("desk", "file")}
    plain = {door: client.get_election_details(name).definition for door, name in names.items()}
    assert_as_in_table(SECRET_ELECTION, plain)
    sealed = {door: find_sealed(client, name).definition for door, name in names.items()}
    assert_as_in_table(SECRET_TERMS, {door: sealed_terms(sealed[door]) for door in sealed})


@pytest.mark.cluster
@pytest.mark.long
def test_every_door_creates_the_same_meeting(client, terminal, desk):
    desk.open("/meeting/settings")
    given = {"title": "desk agm", "groups": "members", "quorum": "1/3", "proxies": "no"}
    desk.press("Create the meeting", given)
    file = Path("agm.toml")
    file.write_text('name = "file-agm"\ngroups = ["members"]\nquorum = { at_least = "1/3" }\n')
    terminal.type("meeting", "create", file.name)
    terms = MeetingTerms(token_bytes(16), "Python", ("members",), Quorum(Threshold(1, 3)))
    create_meeting(client, codes_in(Path()), terms, ["python-agm"])

    doors = ("desk", "file", "python")
    assert_as_in_table(MEETING, {door: client.get_meeting(f"{door}-agm").terms for door in doors})
