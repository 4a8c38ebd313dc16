"""A released command does today what it did then, with the same ordinary file.

Each case names the releases that got it right. Both programs run, and their effects are compared.
"""

import csv

import pytest

from quorate_client import Client
from release.archives import losses
from release.user import RELEASES, User, newest_in_gate
from support.nodes.cluster import LocalCluster
from support.processes.former_program import FormerProgram, why_not

MISSING = next(filter(None, map(why_not, RELEASES)), "")
pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(MISSING), reason=MISSING)]

NOT_0_3, SINCE_0_3 = (RELEASES[0], *RELEASES[2:]), RELEASES[1:]

# A member list, and the one that is imported after it.
LISTS = {
    "a new weight and a newcomer": (
        RELEASES,
        "name;weight\r\nÅse Vik;2\r\nOmar Said;1\r\n",
        "name;weight\r\nÅse Vik;3\r\nOmar Said;1\r\nLi Na;1\r\n",
    ),
    "a spouse with the same address": (
        NOT_0_3,
        "name,email\nOmar Said,said@example.org\nLi Na,li@example.org\n",
        "name,email\nLeyla Said,said@example.org\n",
    ),
    "a relative with a similar name": (
        NOT_0_3,
        "name\nDaniel Rossi\nLi Na\n",
        "name\nDaniela Rossi\n",
    ),
    "a number that passes on": (
        NOT_0_3,
        "member number,name\n7,Omar Said\n8,Li Na\n",
        "member number,name\n7,Greta Holt\n8,Li Na\n",
    ),
    "a married name": (
        SINCE_0_3,
        "member number,name,email\n7,Åse Vik,ase@example.org\n",
        "member number,name,email\n7,Åse Dahl,ase@example.org\n",
    ),
}
# The changelog's upgrade step for the lists that today's program asks about.
ANSWERS = {
    "a spouse with the same address": ("--new-people",),
    "a number that passes on": ("--new-people",),
}
SHEETS = {
    "names.csv": (SINCE_0_3, "plurality", "Vote\nUma\nVic\nUma\n"),
    "marks.csv": (RELEASES, "approval", "Uma;Vic;Wyn\r\nx;x;\r\n;x;\r\n;x;x\r\n"),
    "ranks.csv": (RELEASES, "irv", "Uma,Vic,Wyn\n1,2,3\n1,3,2\n2,1,\n,1,2\n3,2,1\n"),
    "surnames.csv": (NOT_0_3, "plurality", "Ward,Uma,Vic\nx,,\nx,,\n,x,\n,,x\n"),
    "ranks.blt": (RELEASES, "schulze", '2 1\n3 1 2 0\n2 2 0\n0\n"Uma"\n"Vic"\n"Captain"\n'),
}


def cases(table):
    return [case for name, (commits, *_) in table.items() for case in newest_in_gate(commits, name)]


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    folder = tmp_path_factory.mktemp("programs")
    return {commit: FormerProgram(folder / commit, commit) for commit in RELEASES}


def roll_after(*imports):
    """Let each user import a list into one new cluster. Return whom each code then logs in."""
    folder, codes = imports[0][0].folder, {}
    with LocalCluster(folder / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        for step, (user, members, *answers) in enumerate(imports):
            (folder / "list.csv").write_bytes(members.encode())
            user.run("roll", "import", "list.csv", "--group=members", "--codes=codes.csv", *answers)
            with (folder / "codes.csv").open(encoding="utf-8-sig") as table:
                for row in csv.DictReader(table):
                    codes.setdefault(row["code"], (step, row["name"]))
        entries = {
            given: client.get_my_entry(by=client.voter_by_code(given[1], code))
            for code, given in codes.items()
        }
    return {given: (entry.group, entry.weight) for given, entry in entries.items()}


@pytest.mark.extended
@pytest.mark.cluster
@pytest.mark.parametrize(("name", "commit"), cases(LISTS))
def test_two_imports_give_the_same_people_a_vote(released, tmp_path, name, commit):
    _, first, second = LISTS[name]
    old, new = User(tmp_path, released[commit]), User(tmp_path)
    was = roll_after((old.at("then"), first), (old.at("then"), second))
    answered = (second, *ANSWERS.get(name, ()))
    assert roll_after((new.at("now"), first), (new.at("now"), *answered)) == was
    assert roll_after((old.at("upgraded"), first), (new.at("upgraded"), *answered)) == was


@pytest.mark.cluster
@pytest.mark.parametrize("commit", newest_in_gate(RELEASES))
def test_the_same_list_adds_nobody_after_an_upgrade(released, tmp_path, commit):
    members = "Member,First name,Last name\n0041,Åse,Vik\n0042,Omar,Said\n"
    roll = roll_after((User(tmp_path, released[commit]), members), (User(tmp_path), members))
    assert [step for step, _ in roll] == [0, 0]


@pytest.mark.parametrize(("name", "commit"), cases(SHEETS))
def test_a_ballot_file_gives_the_same_result(released, tmp_path, name, commit):
    _, method, ballots = SHEETS[name]
    (tmp_path / name).write_bytes(ballots.encode())
    old, new = User(tmp_path, released[commit]), User(tmp_path)
    was, now = (user.ask("count", name, "--method", method) for user in (old, new))
    assert list(losses(was["result"], now["result"])) == []
