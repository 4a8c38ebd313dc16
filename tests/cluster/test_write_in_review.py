"""An officer reviews write-ins at the desk and in the terminal, on a real node."""

import io
import json
import re
import shlex
import sys
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_cli.options import prompts
from quorate_client import Client
from quorate_office.results.fetching import find_publication
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MARKUP = '<b>"Mickey"</b>'
SPELLINGS = ["Zoe Park", "Zoe Park", "zoe park", "Z. Park", "Ann Archr", MARKUP]
FILE = """\
name = "{name}"
title = "Chair"
groups = ["members"]
ends = 2100-01-01T00:00:00Z
sealed = false
close_by_hand = true

[[questions]]
text = "Who shall chair?"
choices = ["Ann Archer"]
write_ins = true
"""


class Chair:
    """An election in which one member has chosen Ann, and the others have written `SPELLINGS`."""

    def __init__(self, name, client, capsys):
        self.name = name
        self.client = client
        self._capsys = capsys

    def run(self, line, exit_code=0):
        command, *words = shlex.split(line)
        code = main(["election", command, self.name, *words])
        out, err = self._capsys.readouterr()
        assert code == exit_code, out + err
        return out + err

    @property
    def votes(self):
        [(question, result)] = find_publication(self.client, self.name).counted
        return dict(zip(question.choices, result.counts, strict=True))


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    folder = tmp_path_factory.mktemp("write-ins")
    rows = [f"Member {number},members" for number in range(len(SPELLINGS) + 1)]
    (folder / "members.csv").write_text("\n".join(["name,group", *rows]))
    with LocalCluster(folder / "cluster", nodes=1), pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))
        assert main(["roll", "import", "members.csv", "--codes", "letters.csv"]) == 0
        with Client(folder / "cluster") as client:
            yield client


@pytest.fixture
def chair(office, capsys):
    chair = Chair(f"chair{len(list(office.list_elections()))}", office, capsys)
    Path("chair.toml").write_text(FILE.format(name=chair.name))
    assert main(["election", "draft", "chair.toml"]) == 0
    chair.run("announce --yes")
    codes = codes_of(office, Path(), chair.name)
    answers = [["Ann Archer"], *(["--write-in", spelling] for spelling in SPELLINGS)]
    for number, answer in enumerate(answers):
        Path("code").write_text(codes[f"Member {number}"])
        assert main(["vote", chair.name, *answer, "--code-from", "code"]) == 0
    assert "only once the result is published" in chair.run("write-ins", 3)
    chair.run("close --yes")
    assert "No decision" in chair.run("result --wait")
    return chair


def test_desk_keeps_decisions_through_errors_and_signs_what_it_has_previewed(chair):
    # The rows are: Zoe Park, Z. Park, zoe park, MARKUP, Ann Archr.
    with officer_at_desk(Path.cwd()) as desk:
        assert "Repeat this vote" not in desk.open(f"/election?name={chair.name}")
        assert "Looks like Ann Archer on the ballot" in desk.follow("Review the write-ins")
        page = desk.browser.get(f"/election/write-ins?name={chair.name}").text
        assert MARKUP not in page
        assert not re.search(r"<option[^>]* selected", page)

        typed = {"w0.0": "new", "w0.0.name": "Zoë Park", "w0.1": "same-0", "w0.2": "new"}
        refusal = desk.press("Preview the result", typed)
        assert "Spellings without a decision: 2" in refusal
        assert "only another spelling" in refusal
        conflict = {"w0.2": "same-0", "w0.2.name": "Zoe"}
        assert "or clear the name" in desk.press("Preview the result", conflict)
        preview = desk.press("Preview the result", {"w0.2.name": "", "rest_invalid": "yes"})
        assert "does not count for" in preview
        assert chair.votes == {"Ann Archer": 1}

        desk.press("Change my decisions")
        desk.press("Preview the result", {"w0.4": "choice-0"})
        shown = desk.press("Sign the review", {"sure": "yes"}, times=2)
        assert "Zoë Park" in shown
        assert "Mickey" not in shown
        assert chair.votes == {"Ann Archer": 2, "Zoë Park": 4}
        assert "have been reviewed" in desk.open(f"/election/write-ins?name={chair.name}")


def test_terminal_signs_only_complete_decisions(chair, monkeypatch):
    listed = json.loads(chair.run("write-ins --json"))
    assert listed["awaits_review"]
    assert (listed["write_ins"][0]["spelling"], listed["write_ins"][0]["votes"]) == ("Zoe Park", 2)
    chair.run("write-ins --output blank.json")
    assert "already exists" in chair.run("write-ins --output blank.json", 6)
    assert "without a decision: 5" in chair.run("write-ins --decisions blank.json --yes", 6)
    for content, error in [
        ("{", "not JSON"),
        ("[]", "must look like"),
        ('{"q2": {}}', "not the id of a question"),
        ('{"q1": {"Zoe": null}}', "no ballot has this spelling"),
        ('{"q1": {"Z. Park": 1}}', "or null"),
        ('{"q1": {"Z. Park": null, "Z. Park": "Zoe"}}', "appears twice"),
    ]:
        Path("wrong.json").write_text(content)
        assert error in chair.run("write-ins --decisions wrong.json --rest-invalid --yes", 6)

    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    answers = ["+", "9", "yes", "2", "+", "2", "--", "y"]
    monkeypatch.setattr(sys, "stdin", io.StringIO("\n".join(answers) + "\n"))
    dialogue = chair.run("write-ins --decide")
    assert "only another spelling" in dialogue
    assert "Zoe Park is elected" in dialogue
    assert chair.votes == {"Ann Archer": 1, "Zoe Park": 4}
    assert "have been reviewed" in chair.run("write-ins --rest-invalid --yes", 3)
