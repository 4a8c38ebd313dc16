"""A union branch's five offices: one unopposed, one vacant, two for one person, one declined."""

import json

import pytest

from support.clubs.electorates import codes_of
from support.clubs.nominating import MEMBERS, NominatingClub, in_days
from support.nodes.cluster import LocalCluster
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]
ANN, BEN, CYN, DAN, EVE, _ = MEMBERS
NOMINEES = {
    "Chair": (ANN, BEN),
    "Treasurer": (ANN, CYN, DAN),
    "Secretary": (EVE,),
    "Auditor": (),
    "Shop steward": (DAN, BEN, EVE),
}


@pytest.fixture
def club(tmp_path):
    with (
        LocalCluster(tmp_path / "cluster", nodes=1),
        NominatingClub(tmp_path / "cluster", tmp_path) as running,
    ):
        running.import_members()
        yield running


def quorate(club, *words):
    done = programs.run("quorate", *words, cwd=club.folder)
    assert done.returncode == 0, done.stderr
    return done.stdout


def elect(club, name, *winners):
    """Let one member vote for the winners, and end the voting."""
    questions = club.client.get_election_details(name).definition.questions
    answers = {question.id: winner for question, winner in zip(questions, winners, strict=True)}
    (club.folder / "answers.json").write_text(json.dumps(answers))
    (club.folder / "code.txt").write_text(codes_of(club.client, club.folder, name)[ANN])
    quorate(club, "vote", name, "--answers=answers.json", "--code-from=code.txt", "--yes")
    club.close_election(name)


def nominate(club):
    """Draft the election, and take it through its nominations. Return the draft's words."""
    officer = club.officer
    officer.open("/draft/new?template=person")
    fields = {"title": "branch", "groups": "members", "sealed": "no", "ends": in_days(30)}
    for index, office in enumerate(NOMINEES):
        fields |= {f"q{index}.text": office, f"q{index}.nominated": "yes"}
        if index:
            officer.press("Add a question")
    officer.press("Save and check", fields)
    club.call()
    for index, nominees in enumerate(NOMINEES.values()):
        for nominee in nominees:
            club.phone(nominee).stand(index)
    club.close_call()
    officer.press("Declare elected unopposed")
    officer.press("Leave vacant")
    club.fill()
    return officer.open("/draft?name=branch")


def fill_again(club, seat, added=""):
    """Open a seat's new vote with the suggested candidates, and return its question."""
    club.officer.open(f"/election/seat?name=branch&seat={seat}")
    club.officer.press("Open the new vote", {"added": added, "sure": "yes"})
    definition = club.client.get_election_details(f"branch-refill-{seat}").definition
    assert "unopposed" not in definition.description
    [question] = definition.questions
    return question


def test_branch_fills_its_offices(club):
    draft = nominate(club)
    assert f"{ANN} (1. Chair, 2. Treasurer)" in draft
    assert f"also standing in another question: {EVE}" in draft
    club.officer.press("Open the election", {"sure": "yes"})
    elect(club, "branch", ANN, ANN, EVE)

    documents = [club.read(path, "branch") for path in ("/election", "/result", "/certificate")]
    for text in (*documents, quorate(club, "election", "result", "branch")):
        assert f"{ANN} has won more than one office: “Chair” and “Treasurer”." in text
        assert f"{EVE} has won more than one office: “Shop steward” and “Secretary”." in text
        assert "Vacant" in text

    assert set(fill_again(club, 2).choices) == {CYN, DAN}
    elect(club, "branch-refill-2", DAN)
    steward = fill_again(club, 3)  # the new treasurer is not suggested
    assert (steward.choices, steward.method) == ((BEN,), "yes-no-abstain")
    secretary = fill_again(club, 4, added=f"{CYN}\nZoe Park")
    assert (secretary.text, secretary.choices) == ("Secretary", (CYN, "Zoe Park"))

    certificate = club.read("/certificate", "branch")
    for seat, leaver in ((2, ANN), (3, EVE), (4, EVE)):
        assert f"in the vote “branch: new vote on seat {seat}”" in certificate
        assert f"{leaver} does not take the seat" in certificate
    assert f"Treasurer Elected {ANN}" in certificate
