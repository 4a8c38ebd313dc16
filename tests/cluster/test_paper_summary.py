"""The summary that tellers confirm at the desk."""

import pytest

from quorate_cli.main import main
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ELECTION = """
name = "plans"
title = "Plans"
groups = ["members"]
ends = 2099-01-01T00:00:00Z
sealed = false
paper = true
close_by_hand = true

[[questions]]
text = "Which plan?"
method = "majority-judgment"
grades = ["Poor", "Fair", "Good", "Excellent"]
choices = ["Build", "Repair"]

[[questions]]
text = "Who shall sit on the board?"
method = "cumulative"
seats = 2
votes = 4
choices = ["Ben", "Cy"]
write_ins = true

[[questions]]
text = "Who shall audit?"
write_ins = true
"""


def test_the_summary_has_many_grades_in_one_cell_and_each_written_name(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_CLUSTER", str(tmp_path / "cluster"))
    (tmp_path / "members.csv").write_text("name\nAnn\n")
    (tmp_path / "plans.toml").write_text(ELECTION)
    with LocalCluster(tmp_path / "cluster", nodes=1):
        for line in (
            "roll import members.csv --codes letters.csv",
            "election draft plans.toml",
            "election announce plans --yes",
            "paper mark plans Ann",
            "election close plans --yes",
        ):
            assert main(line.split()) == 0
        with officer_at_desk(tmp_path) as desk:
            desk.open("/paper/count?name=plans")
            answers = {"answer0": "4 1", "answer1": "1 - + Zoe Park = 3", "answer2": "Al Ito"}
            entered = " ".join(desk.press("Add this paper", answers).split())
            assert "Ben: 1, + Zoe Park: 3" in entered
            summary = " ".join(desk.follow("Check the summary").split())
            assert "Poor: 0, Fair: 0, Good: 0, Excellent: 1" in summary
            assert "+ Zoe Park 3" in summary
            assert "+ Al Ito 1" in summary
