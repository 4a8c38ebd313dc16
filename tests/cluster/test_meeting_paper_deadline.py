"""A meeting's votes whose papers miss their deadline, and the wordings that its minutes keep."""

import re
import shutil
from datetime import UTC
from pathlib import Path

import pytest

from quorate_cli.output.times import format_time
from quorate_client import Client
from quorate_office.roll.credentials import CodeList
from support.clubs import paper_club as club
from support.clubs.paper_club import ADA, BEN, GUS
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NO_DECISION = "No decision: uncounted paper ballots could change the outcome."
ON_PAGES = re.compile(
    r"No decision\b.*?[Uu]ncounted paper ballots could change the outcome", re.DOTALL
)
"""The same as a sentence, or as a headline with its note."""
FILE = 'name = "agm"\ngroups = ["members"]\npaper = true\nweighted = true\nmax_proxies = 1\n'


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    with LocalCluster(tmp_path / "cluster", nodes=1) as running:
        club.import_club()
        yield running


def create(officer, *motions):
    questions = (f'[[questions]]\ntext = "{each}"\nmethod = "motion"\n' for each in motions)
    Path("agm.toml").write_text(FILE + "".join(questions))
    officer.type("meeting", "create", "agm.toml", "--replace")


@pytest.mark.skipif(shutil.which("faketime") is None, reason="needs Debian's package faketime")
def test_the_chair_is_told_the_deadline_and_missing_it_leaves_no_decision(cluster, capsys):
    officer = Desk(capsys)
    create(officer, "Renew the roof?")
    for words in (["begin"], ["check-in", ADA, BEN], ["proxy", GUS, "--to", ADA], ["open"]):
        officer.type("meeting", words[0], "agm", *words[1:])
    with Client(cluster.folder) as client, officer_at_desk(Path.cwd()) as her:
        voter = client.voter_by_code(code=CodeList(Path("letters.csv"))[BEN].code)
        client.cast_vote("agm-1", [[0]], by=voter)
        officer.type("paper", "mark", "agm-1", GUS)
        said = officer.type("meeting", "close", "agm")
        deadline = client.get_election("agm-1").paper.deadline.ToDatetime(UTC)
        assert f"Enter the papers by {format_time(deadline)}" in said
        page = her.open("/meeting?name=agm")
        assert f"{deadline.day} {deadline:%B %Y}" in page.partition("paper ballots until")[2]
        page = her.follow("Enter the paper ballots")
        assert f"{deadline.day} {deadline:%B %Y}" in page.partition("Finish before")[2]
    cluster.stop("n1")
    cluster.start(
        "n1", prefix=("env", "QUORATE_NODE_CLOCK_START_WAIT_S=0", "faketime", "-f", "+25h")
    )
    cluster.wait_ready()
    with Client(cluster.folder) as client, officer_at_desk(Path.cwd()) as her:
        eventually(lambda: client.get_undecided("agm-1") or None, "the deadline")
        assert NO_DECISION in officer.type("meeting", "close", "agm")
        for page in ("", "/projector", "/minutes"):
            assert ON_PAGES.search(her.open(f"/meeting{page}?name=agm"))
            assert "Adopted" not in her.text


@pytest.mark.usefixtures("cluster")
def test_the_minutes_give_no_motion_a_wording_that_it_never_had_first(capsys):
    officer = Desk(capsys)
    create(officer, "Buy the field?", "Sell the boat?")
    create(officer, "Approve the accounts?", "Buy the field?", "Sell the boat?")
    for amended in ("Sell both boats?", "Sell the boat?"):
        officer.type("meeting", "reword", "agm", "3", amended)
    votes = officer.ask("meeting", "minutes", "agm")["votes"]
    earlier = [each["earlier_wordings"] for each in votes]
    assert earlier == [[], [], ["Sell the boat?", "Sell both boats?"]]
