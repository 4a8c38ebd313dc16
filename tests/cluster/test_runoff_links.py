"""A first round names its run-off's state or outcome, and the run-off points back."""

import json
import re

import pytest

from support.clubs.invited import CHAIR, USUAL, Club, invited_club

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MAJORITY = CHAIR + '\nmajority = { more_than = "1/2" }\nties = "none"'
SPLIT_VOTE = {"Ada": "Ann", "Bo": "Ann", "Cal": "Ben", "Di": "Ben", "Eli": "Cyn"}


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    with invited_club(tmp_path_factory.mktemp("club")) as running:
        yield running


def hold(club: Club, name: str, votes: dict[str, str]) -> None:
    club.invite(name)
    for member, answer in votes.items():
        club.vote(name, member, answer)
    club.finish(name)


def hold_first_round(club: Club, name: str) -> None:
    club.announce(name, USUAL, MAJORITY.replace("chair", f"chair the {name}"))
    hold(club, name, SPLIT_VOTE)


def without_marks(text: str) -> str:
    """Drop the invisible marks that isolate names."""
    return re.sub("[\u2068\u2069]", "", text)


def test_first_round_follows_its_runoffs_to_the_end(club):
    hold_first_round(club, "board")
    signed = json.loads(club.run("election result board --json"))
    ada = club.visitor("board", "Ada")
    club.open_link(ada, "board")

    def first_page() -> str:
        return without_marks(ada.get("/result?name=board").text)

    assert "Ann and Ben go to a run-off" in first_page()
    club.run("election runoff board --for 1d --name oops --title Oops --yes")
    club.run("election annul oops --reason 'Wrong end' --yes")
    assert "The run-off “Oops” was annulled: “Wrong end”" in first_page()

    club.run("election runoff board --for 1d --name second --title Second --yes")
    assert "Voting in the run-off “Second” is open." in first_page()
    hold(club, "second", {"Ada": "Ann", "Bo": "Ben"})
    club.run("election runoff second --for 1d --name third --yes")
    hold(club, "third", {"Ada": "Ben"})
    club.run("election delete third --yes")

    certificate = without_marks(ada.get("/certificate?name=board").text)
    for text in (first_page(), certificate, club.run("election result board")):
        assert re.search("Result of the run-off “Second: run-off”: Ben is elected", text)
        assert "Ann and Ben go to a run-off" not in text
    mail = club.mail("results", "board")["Ada"]
    assert "Ben is elected" in mail
    assert "https://vote.club.test/result?name=third#t=" in mail
    assert json.loads(club.run("election result board --json")) == signed

    # Ada has only the code of the first round.
    last_round = ada.follow(ada.get("/result?name=board"), "See the run-off")
    assert "This is the run-off of “Second”." in without_marks(last_round.text)
    assert club.outsider().get("/result?name=third").status == 404


@pytest.mark.extended
def test_unrelated_election_with_the_suggested_name_is_no_runoff(club):
    hold_first_round(club, "jury")
    club.announce("jury-runoff", question='text = "Who shall cook?"\nchoices = ["Ann", "Ben"]')
    assert not club.client.get_rounds("jury").later
    assert not club.client.get_rounds("jury-runoff").HasField("earlier")


@pytest.mark.extended
def test_public_first_round_reveals_no_runoff_that_is_for_members(club):
    hold_first_round(club, "fleet")
    club.run("election runoff fleet --for 1d --title Hidden --yes")
    club.run("election disclose fleet --yes")
    page = club.outsider().get("/result?name=fleet")
    assert page.status == 200
    assert "Hidden" not in page.text
