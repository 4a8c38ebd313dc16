"""A meeting's secret vote that a name on paper wins, and that is reviewed after the end."""

from pathlib import Path

import pytest

from quorate_client import Client, SealedStage
from quorate_counting.formats import CountOptions, read
from support.clubs import paper_club as club
from support.clubs.paper_club import ADA, BEN, CYN, DEE, ELI
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MEETING = """\
name = "agm"
groups = ["members"]
paper = true
weighted = false

[[questions]]
text = "Who shall chair?"
choices = ["Ann"]
write_ins = true
secret = true
"""
TOTALS = ("Ann=2", "+zoe park=1", "+Z. Park=1", "+ZOE=1")
SPELLINGS = ("zoe park", "Z. Park", "ZOE")


def test_the_confirmation_waits_for_the_review_and_then_follows(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    officer = Desk(capsys)
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster:
        club.import_club()
        Path("agm.toml").write_text(MEETING)
        officer.type("meeting", "create", "agm.toml")
        officer.type("meeting", "begin", "agm")
        officer.type("meeting", "check-in", "agm", ADA, BEN, CYN, DEE, ELI)
        officer.type("meeting", "open", "agm")
        officer.type("paper", "mark", "agm-1", ADA, BEN, CYN, DEE, ELI)
        officer.type("meeting", "close", "agm", "--yes")
        totals = [f"--total={total}" for total in TOTALS]
        officer.type("paper", "enter", "agm-1", *totals, "--teller=Tia", "--teller=Tom", "--yes")
        assert "quorate election write-ins agm-1" in officer.type("meeting", "close", "agm")
        officer.type("meeting", "end", "agm", "--yes")

        with Client(cluster.folder) as client, officer_at_desk(tmp_path) as chair:
            assert client.get_sealed_election("agm-1").stage is SealedStage.PROVISIONAL
            assert "Review the write-ins" in chair.open("/meeting?name=agm")
            [question] = client.get_election_details("agm-1").definition.questions
            client.review_write_ins("agm-1", {question.id: dict.fromkeys(SPELLINGS, "Zoe Park")})
            page = chair.open("/meeting?name=agm")
            assert "Zoe Park" in page
            assert "Review the write-ins" not in page
            eventually(
                lambda: client.get_sealed_election("agm-1").stage is SealedStage.FINAL, "confirmed"
            )
        officer.type("election", "result", "agm-1", "--format", "abif", "--output", "agm.abif")

    exported = Path("agm.abif").read_text()
    assert not any(spelling in exported for spelling in SPELLINGS)
    ballots = read(exported.encode(), CountOptions("plurality"))
    assert (ballots.question.choices, ballots.count(b"").counts) == (("Ann", "Zoe Park"), (2, 3))
