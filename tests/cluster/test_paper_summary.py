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
"""


def test_many_grades_are_listed_in_a_cell_since_their_columns_would_not_fit(tmp_path, monkeypatch):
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
            desk.press("Add this paper", {"answer0": "4 1"})
            assert "Poor: 0, Fair: 0, Good: 0, Excellent: 1" in desk.follow("Check the summary")
