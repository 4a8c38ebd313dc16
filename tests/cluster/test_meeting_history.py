"""What the chair and the minutes say of exclusions, proxies, rewordings and late totals."""

import json
import shlex
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client, VoteState
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SHARES = {"Alma": 200, "Bruno": 150, "Carl": 250, "Dora": 400, "Emil": 100, "Fay": 50}
FILE = """\
name = "{name}"
title = "Owners' meeting"
groups = ["members"]
max_proxies = 3
codes = "election"
weighted = true
"""
DORA = "has no vote"


class Hall:
    """Alma, Bruno and Carl are present, and Carl represents Dora."""

    def __init__(self, client, desk, capsys):
        self.name = f"agm{len(client.list_meetings())}"
        self.client, self.desk, self._capsys = client, desk, capsys
        self.create()
        for line in ("begin", "check-in Alma Bruno Carl", "proxy Dora --to Carl"):
            self.run(line)

    def create(self, more="", *flags):
        Path("agm.toml").write_text(FILE.format(name=self.name) + more)
        assert main(["meeting", "create", "agm.toml", *flags]) == 0

    def run(self, line, exit_code=0):
        command, *words = shlex.split(line)
        self._capsys.readouterr()
        code = main(["meeting", command, self.name, *words])
        out, err = self._capsys.readouterr()
        assert code == exit_code, out + err
        return json.loads(out) if "--json" in words else " ".join((out + err).split())

    def page(self, path="", query=""):
        text = self.desk.open(f"/meeting{path}?name={self.name}{query}")
        return text.replace("\u2068", "").replace("\u2069", "")

    def states(self):
        return [each.state for each in self.client.get_meeting(self.name).votes]


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    folder = tmp_path_factory.mktemp("history")
    rows = (f"{name},members,{share}" for name, share in SHARES.items())
    (folder / "members.csv").write_text("\n".join(("name,group,weight", *rows)))
    with LocalCluster(folder / "cluster", nodes=1), pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))
        assert main(["roll", "import", "members.csv", "--codes", "letters.csv"]) == 0
        with Client(folder / "cluster") as client, officer_at_desk(folder) as desk:
            yield client, desk


@pytest.fixture
def hall(office, capsys):
    return Hall(*office, capsys)


def test_commands_and_the_minutes_name_the_member_whose_proxy_is_excluded(hall):
    assert f"Dora {DORA}" in hall.run("add Contract? --exclude Carl")
    assert DORA not in hall.run("add Both? --exclude Carl --exclude Dora")
    assert f"Dora {DORA}" in hall.run("open", 2)
    hall.run("open --yes")
    hall.run("close --yes")
    assert "because their proxy was excluded Dora (Carl)" in hall.page("/minutes")
    lost = [each["lost_proxies"] for each in hall.run("minutes --json")["votes"]]
    assert lost == [[{"member": "Dora", "holder": "Carl"}], []]


def test_deleting_a_vote_keeps_its_lost_proxies_and_annulled_totals_in_the_minutes(hall):
    for line in (
        "add Contract? --exclude Carl",
        "add Build?",
        "add Paint?",
        "open --yes",
        "close --yes",
        "proxy Emil --to Carl",  # too late for the first vote
        "hands 2 --for 250 --against 850 --yes",
        "annul 2 --reason Swapped --yes",
        "hands 3 --for 1100 --yes",
        "end --yes",
    ):
        hall.run(line)
    before = hall.page("/minutes")
    assert "because their proxy was excluded Dora (Carl) Entitled" in before
    assert "The annulled totals by weight: Yes 250, No 850" in before
    for number in (1, 2):
        assert main(["election", "delete", f"{hall.name}-{number}", "--yes"]) == 0
    assert hall.page("/minutes") == before
    assert main(["election", "delete", f"{hall.name}-3", "--yes"]) == 0
    assert "Dora" not in hall.page("/minutes")  # proxies go with the last vote


def test_deleting_a_vote_keeps_its_tellers_in_the_minutes(hall):
    hall.create("paper = true\n", "--replace")
    for line in ("add Build?", "add Paint?", "open"):
        hall.run(line)
    vote = f"{hall.name}-1"
    assert main(["paper", "mark", vote, "Alma", "Bruno"]) == 0
    hall.run("close")
    totals = ["--total=Yes=1@200", "--total=No=1@150"]
    assert main(["paper", "enter", vote, *totals, "--teller=Ines", "--teller=Jo", "--yes"]) == 0
    for line in ("hands 2 --for 1000 --yes", "end --yes"):
        hall.run(line)
    before = hall.page("/minutes")
    assert "The papers were counted by Ines and Jo." in before
    assert main(["election", "delete", vote, "--yes"]) == 0
    assert hall.page("/minutes") == before


def test_a_suspended_proxy_is_not_among_the_lost_ones(hall):
    terms = 'groups = ["members"]\nmax_proxies = 2\nweighted = false\ncodes = "lasting"\n'
    Path("plain.toml").write_text(f'name = "plain"\n{terms}')
    assert main(["meeting", "create", "plain.toml"]) == 0
    hall.name = "plain"
    for line in ("begin", "check-in Alma Carl", "proxy Dora --to Carl", "proxy Fay --to Carl"):
        hall.run(line)
    move = ["roll", "edit", "Fay", "--codes", "letters.csv", "--group"]
    assert main([*move, "friends"]) == 0
    for line in ("add Contract? --exclude Carl", "open --yes", "close --yes", "end --yes"):
        hall.run(line)
    assert main([*move, "members"]) == 0
    [vote] = hall.run("minutes --json")["votes"]
    assert vote["lost_proxies"] == [{"member": "Dora", "holder": "Carl"}]


def test_desk_opens_no_vote_before_it_has_named_the_lost_proxies(hall):
    hall.run("add Contract? --exclude Carl")
    assert f"Dora {DORA}" in hall.page()
    hall.run("proxy Emil --to Carl")  # at the door, after the chair's page was loaded
    assert "Not yet" in hall.desk.press("Open the vote")
    assert ("Emil" in hall.desk.text, hall.states()) == (True, [VoteState.PREPARED])
    hall.desk.press("Open the vote anyway")
    assert hall.states() == [VoteState.OPEN]


def test_the_minutes_count_each_member_once(hall):
    for line in ("proxy Emil --to Alma", "check-in Emil", "proxy Fay --to Alma"):
        hall.run(line)
    assert "Attended in person 4 Only by proxy 2" in hall.page("/minutes")


def test_the_minutes_keep_a_motions_earlier_wordings(hall):
    for text in ("Buy the field?", "Buy half the field?"):
        hall.create(f'[[questions]]\ntext = "{text}"\nmethod = "motion"\n', "--replace")
    hall.run("reword 1 'Rent the field?'")
    hall.run("reword 1 --majority 'at least 2/3'")
    earlier = "First wording: Buy the field? Later wording: Buy half the field?"
    assert earlier in hall.page("/minutes")
    hall.page("/notes")
    hall.desk.press("Save and show", {f"earlier-{hall.name}-1": "Buy the field?"})
    assert hall.run("minutes --json")["votes"][0]["earlier_wordings"] == ["Buy the field?"]


def test_rewording_in_a_folder_without_members_creates_no_store(
    hall, tmp_path, monkeypatch, caplog
):
    hall.run("add Build?")
    monkeypatch.chdir(tmp_path)
    hall.run("reword 1 Rent?")
    assert "will lack the earlier wording" in caplog.text
    assert list(tmp_path.iterdir()) == []


def test_walk_in_who_resembles_a_removed_member_needs_confirming(hall):
    codes = "--codes", "letters.csv"
    assert main(["roll", "add", "Hal Holm", "--member-number=7", "--group=members", *codes]) == 0
    assert main(["roll", "remove", "Hal Holm"]) == 0
    for name, number in (("Hal Zorn", "7"), ("Hal Holms", "")):
        hall.page("/add")
        said = hall.desk.press(
            "Add and", {"display_name": name, "member_number": number, "weight": "1"}
        )
        assert ("Hal Holm" in said, "They were removed" in said) == (True, True)
    hall.desk.press("Add as another", {"display_name": "Hal Holm", "member_number": "7"})
    assert [it.name for it in hall.client.list_voters() if "Hal" in it.name] == ["Hal Holm"]
    hall.page("/add")
    assert main(["roll", "remove", "Hal Holm"]) == 0
    hall.desk.press("Add and", {"display_name": "Hal Holms", "weight": "1"})
    assert "is on the member list now" in hall.desk.press("Add as another")


def test_an_annulled_show_of_hands_is_entered_again_after_the_end(hall):
    hall.run("add Build?")
    hall.run("hands 1 --for 250 --against 750 --yes")
    for line in ("check-out Carl", "end --yes", "annul 1 --reason Swapped --yes"):
        hall.run(line)
    assert "Rejected" in hall.run("hands 1 --for 350 --against 650 --yes")  # Carl was there then
    hall.run("annul 2 --reason Again --yes")
    hall.page()
    hall.desk.follow(next(each for each in hall.desk.page.links if "Enter it again" in each))
    assert "Adopted" in hall.desk.press("Show the outcome", {"weights0": "750", "weights1": "250"})
    hall.desk.press("Enter the result", times=2)
    assert hall.run("hands 1 --for 750 --against 250 --yes --json")["outcome"] == "UNCHANGED"
    assert hall.states() == [VoteState.ANNULLED, VoteState.ANNULLED, VoteState.PUBLISHED]
    minutes = hall.page("/minutes")
    for text in ("Swapped", "by weight: Yes 250, No 750, Abstain 0.", "It replaces vote 1a"):
        assert text in minutes
    hall.run("audit")


def test_late_entry_of_hands_names_what_has_changed_since_they_were_raised(hall):
    hall.run("add Build? --exclude Carl")
    line = f"hands 1 --for 350 --held {datetime.now(UTC).isoformat()}"
    said = hall.run(line, 2)  # it asks
    assert (f"Dora {DORA}" in said, "since" in said) == (True, False)
    hall.create('quorum = { at_least = "2/3", counts = "present" }\n', "--replace")
    hall.run("reword 1 --majority 'at least 2/3'")
    for words in ("edit Fay --weight 60", "add Gil --group members --weight 5"):
        assert main(["roll", *words.split(), "--codes", "letters.csv"]) == 0
    said = hall.run(line, 2)
    for text in (
        "settings have changed",
        "has been edited",
        "Fay had 50, and now has 60",
        "Gil was",
    ):
        assert text in said
    line = f"hands 1 --for 350 --held {datetime.now(UTC).isoformat()}"
    assert main(["roll", "remove", "Gil"]) == 0
    assert "Gil was removed" in hall.run(line, 2)


def test_totals_that_no_longer_fit_are_refused_with_the_cause(hall):
    hall.run("add Build?")
    line = f"hands 1 --for 750 --against 250 --yes --held {datetime.now(UTC).isoformat()}"
    edit = ["roll", "edit", "Alma", "--codes", "letters.csv", "--weight"]
    assert main([*edit, "20"]) == 0
    said = hall.run(line, 3)
    assert main([*edit, "200"]) == 0
    assert "have changed since" in said
    assert "Adopted" in hall.run(line)
