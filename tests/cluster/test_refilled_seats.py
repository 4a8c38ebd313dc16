"""A winner declines, and a new vote fills the seat: at the desk and by command."""

import json
from pathlib import Path

import pytest

from quorate_client import Client, LocalError, NotDone
from support.clubs.invited import MEMBERS, USUAL, invited_club
from support.pages.counting_desk import words_in
from support.pages.scriptless_officer import Officer, officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CHAIR = 'text = "Chair"\nchoices = ["Ann", "Ben", "Cyn"]'
TWO_OFFICES = f'{CHAIR}\n[[questions]]\ntext = "Treasurer"\nchoices = ["Ann", "Dan"]'
SECRET = USUAL + '\nkey_holder = "officer"'
MAX_CLICKS = 5


class CountingOfficer(Officer):
    """Counts each link, button and ticked box as a click."""

    clicks = 0

    def follow(self, link):
        self.clicks += 1
        return super().follow(link)

    def press(self, button, given=None, *, times=1):
        self.clicks += 1 + ("sure" in (given or {}))
        return super().press(button, given, times=times)


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    with invited_club(tmp_path_factory.mktemp("club")) as running:
        yield running


@pytest.fixture(scope="module")
def desk(club):  # noqa: ARG001 - it has made the current folder
    with officer_at_desk(Path.cwd()) as officer:
        yield officer.browser


def hold(club, name, answers):
    club.invite(name)
    club.vote(name, "Ada", answers)
    club.finish(name)


def question_of(club, name):
    [question] = club.client.get_election_details(name).definition.questions
    return question


def remarks_on(club, name):
    return [remark.text for remark in club.client.get_election(name).corrections.remarks]


def test_winner_of_two_offices_gives_one_up_at_the_desk(club, desk):
    club.announce("board", question=TWO_OFFICES)
    Path("answers.json").write_text(json.dumps({"q1": "Ann", "q2": "Ann"}))
    hold(club, "board", "--answers answers.json")
    signed = json.loads(club.run("election result board --json"))
    officer = CountingOfficer(desk)
    twice = "Ann has won more than one office: “Chair” and “Treasurer”."
    assert twice in officer.open("/election?name=board")
    assert twice in club.run("election result board")

    officer.follow("Ann")  # the last link with her name, so the treasurer's
    assert "Voting is open" in officer.press("Open the new vote", {"sure": "yes"}, times=2)
    assert officer.clicks <= MAX_CLICKS

    asked = question_of(club, "board-refill-2")
    assert (asked.text, asked.choices, asked.method) == ("Treasurer", ("Dan",), "yes-no-abstain")
    remark = (
        "Ann does not take the seat in “Treasurer”. It is filled again in the vote "
        "“Board: new vote on seat 2”."
    )
    assert remarks_on(club, "board") == [remark]
    assert remark in words_in(club.run("election certificate board"))
    now = json.loads(club.run("election result board --json"))
    assert now | {"corrections": None} == signed | {"corrections": None}
    assert "has no result yet" in officer.open("/election/seat?name=board&seat=2")


def test_second_winner_declines_too_and_nobody_is_left(club):
    club.announce("jury", question=CHAIR, title="Jury")
    hold(club, "jury", "Ann")
    fill = "election fill-seat jury {} --for 1d --yes"
    assert "not among the losers" in club.run(fill.format("Ann --without Zoe"), 2)
    club.run(fill.format("ann --without Cyn --add Eve"))
    assert "already announced: jury-refill-1" in club.run(fill.format("Ann"))
    assert question_of(club, "jury-refill-1").choices == ("Ben", "Eve")
    hold(club, "jury-refill-1", "Ben")

    assert "Ben has won that seat" in club.run(fill.format("Ann"), 3)
    assert "add a name" in club.run(fill.format("Ben --without Eve"), LocalError.exit_code)
    assert "cannot stand" in club.run(fill.format("Ben --add Ann"), LocalError.exit_code)
    club.run(fill.format("Ben --without Eve --add 'Zoe Park'"))
    assert question_of(club, "jury-refill-1-2").choices == ("Zoe Park",)
    [_, second] = remarks_on(club, "jury")
    assert second.startswith("Ben does not take")
    assert "“Jury: new vote on seat 1 (2)”" in second
    assert remarks_on(club, "jury-refill-1") == [second]


@pytest.mark.extended
@pytest.mark.parametrize("repair", ["desk", "command"])
def test_remark_is_added_after_a_crash(club, desk, monkeypatch, repair):
    def crash(*_):
        raise NotDone("the connection is lost")

    club.announce(repair, question=CHAIR)
    hold(club, repair, "Ann")
    command = f"election fill-seat {repair} Ann --for 1d --yes"
    with monkeypatch.context() as patch:
        patch.setattr(Client, "add_remark", crash)
        assert "no remark on it yet" in club.run(command, LocalError.exit_code)
    assert remarks_on(club, repair) == []

    officer = Officer(desk)
    for name in (f"{repair}-refill-1", repair):
        assert "does not name the new vote yet" in officer.open(f"/election?name={name}")
    if repair == "desk":
        officer.press("Show the remark with the result")
    else:
        club.run(command)
    assert len(remarks_on(club, repair)) == 1
    assert "does not name the new vote yet" not in officer.open(f"/election?name={repair}")


@pytest.mark.extended
def test_desk_keeps_the_form_after_an_error(club, desk):
    club.announce("fleet", question='text = "Captain"\nchoices = ["Ann"]')
    hold(club, "fleet", "Ann")
    officer = Officer(desk)
    assert "No other candidate is left" in officer.open("/election/seat?name=fleet&seat=1")
    assert "Add a name" in officer.press("Open the new vote", {"sure": "yes"})
    past = {"added": "<b>Zoe</b>", "ends": "2020-01-01T12:00", "sure": "yes"}
    assert "has passed" in officer.press("Open the new vote", past)
    officer.press("Open the new vote", {"ends": "2040-01-01T12:00"})  # not confirmed
    assert remarks_on(club, "fleet") == []
    officer.press("Open the new vote", {"sure": "yes"})
    assert question_of(club, "fleet-refill-1").choices == ("<b>Zoe</b>",)
    assert desk.get("/election/seat?name=fleet&seat=2").status_code == 404


@pytest.mark.extended
def test_seat_won_in_a_runoff_has_one_new_vote_from_either_page(club, desk):
    club.announce("crew", question=CHAIR + '\nties = "none"')
    club.invite("crew")
    club.vote("crew", "Ada", "Ann")
    club.vote("crew", "Bo", "Ben")
    club.finish("crew")
    club.run("election runoff crew --for 1d --yes")
    hold(club, "crew-runoff", "Ben")

    officer = Officer(desk)
    officer.open("/election?name=crew-runoff")
    officer.follow("Ben")
    officer.press("Open the new vote", {"sure": "yes"})
    assert question_of(club, "crew-refill-1").choices == ("Ann", "Cyn")
    assert remarks_on(club, "crew") == remarks_on(club, "crew-runoff") != []
    assert "already announced" in club.run("election fill-seat crew Ben --for 1d --yes")


@pytest.mark.extended
def test_secret_ballot_opens_in_five_clicks_and_only_then_gets_its_remark(club, desk):
    club.announce("Council", SECRET, CHAIR, title="Council")
    club.invite("Council")
    fingerprint = club.client.get_sealed_election("Council").fingerprint
    for member in MEMBERS:
        club.vote("Council", member, f"Ann --fingerprint {fingerprint} --ballot {member}.ballot")
    club.run("election close Council --yes")
    club.run("election open Council --yes")
    club.run("election publish Council")
    officer = CountingOfficer(desk)
    assert "Confirm the result of “Council” first" in officer.open(
        "/election/seat?name=Council&seat=1"
    )
    club.run("election confirm Council --yes")

    officer.open("/election?name=Council")
    officer.follow("Ann")
    officer.press("Prepare the new vote")
    draft = officer.page
    assert remarks_on(club, "Council") == []
    [backup] = [form for form in draft.forms if form.action == "/secret/backup"]
    desk.post(backup.action, data=backup.fields).raise_for_status()
    officer.clicks += 1
    officer.follow("Continue")
    officer.press("Open the election", {"passphrase": backup.fields["suggested"]})
    assert officer.clicks <= MAX_CLICKS
    assert club.client.get_election("Council: new vote on seat 1").sealed
    assert "“Council: new vote on seat 1”" in remarks_on(club, "Council")[0]


@pytest.mark.extended
def test_meeting_fills_a_seat_in_the_hall(club, desk):
    club.plan("agm", question=TWO_OFFICES)
    assert "Ann (1. Chair, 2. Treasurer)" in club.run("meeting create agm.toml --replace")
    club.invite("agm")
    club.run("meeting begin agm --yes")
    club.run("meeting check-in agm Ada")
    for vote in ("agm-1", "agm-2"):
        club.run(f"meeting open agm {vote} --yes")
        club.vote("agm", "Ada", "Ann", in_vote=vote)
        club.run("meeting close agm --yes")
        club.await_result(vote)

    officer = CountingOfficer(desk)
    officer.open("/election?name=agm-1")
    officer.clicks += 1  # "Details" on the agenda
    officer.follow("Ann")
    assert "Close the vote" in officer.press("Open the new vote", {"sure": "yes"})
    assert officer.clicks <= MAX_CLICKS
    assert "already open" in club.run("meeting fill-seat agm 1 Ann --yes")
    club.vote("agm", "Ada", "Ben", in_vote="agm-1-refill-1")
    club.run("meeting close agm --yes")
    club.run("meeting end agm --yes")

    minutes = words_in(desk.get("/meeting/minutes?name=agm").text)
    assert "Ann has won more than one office: “Chair” (Item 1) and “Treasurer” (Item 2)" in minutes
    assert "Ann does not take the seat in “Chair”" in minutes
    assert "1a. Chair: new vote on seat 1" in minutes
    assert "the meeting has ended" in club.run("meeting fill-seat agm agm-2 Ann --yes", 3)
