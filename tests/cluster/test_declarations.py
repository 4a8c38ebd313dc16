"""Offices that are filled without a vote or left vacant, at the desk on a real node."""

import secrets
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from quorate_client import LocalError
from quorate_office.elections import drafting, refilling, set_drafts
from quorate_office.erasure import Eraser
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.meetings.copying import copy_meeting
from quorate_office.results.seats import read_seats
from quorate_office.roll.electorates import writing
from quorate_office.votes.lookup import look_up, read_details
from quorate_record.meetings import MeetingTerms
from quorate_web.server.middleware.rate_limit import RateLimiter
from support.clubs.nominating import CHAIR, MEMBERS, TREASURER, NominatingClub
from support.nodes.cluster import LocalCluster, eventually
from support.processes import programs
from support.services.mail_server import text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]
extended = pytest.mark.extended
ANN, BEN, CYN, DAN, EVE, OTTO = MEMBERS
GUS = "Gus Guest"
DISTRICTS = {"groups": ["members", "guests"], "q0.groups": "members", "q1.groups": "guests"}


@pytest.fixture(scope="module")
def shared_club(tmp_path_factory):
    folder = tmp_path_factory.mktemp("desk")
    with (
        LocalCluster(folder / "cluster", nodes=1),
        NominatingClub(folder / "cluster", folder) as club,
    ):
        club.import_members()
        yield club


@pytest.fixture
def club(shared_club, monkeypatch):
    shared_club.codes.store.query("DELETE FROM nomination_calls")
    shared_club.codes.store.query("DELETE FROM mail_batches")
    shared_club.mail_server.mails.clear()
    monkeypatch.setattr(shared_club.desk.rate_limiter, "allow", RateLimiter().allow)
    return shared_club


@pytest.fixture
def name():
    return f"board{secrets.token_hex(3)}"


def draft_with_groups(club, name, settings):
    """Save the club's draft, and then give its questions their groups."""
    club.save_draft(name, {"groups": settings["groups"]})
    club.officer.open(f"/draft/edit?name={name}")
    club.officer.press("Save and check", settings)


def contest_the_chair(club, treasurer=CYN):
    """Call, let two stand for the chair and one for the treasurer, and declare that one."""
    draft_url = club.officer.url
    club.call()
    club.phone(ANN).stand(0)
    club.phone(BEN).stand(0)
    club.phone(treasurer).stand(1)
    club.close_call()
    club.officer.press("Declare elected unopposed")
    club.fill()
    return draft_url


def ballots_of(club, name):
    vote = look_up(club.client, name)
    return [read_details(club.client, vote, part).definition for part in vote.parts]


def test_unopposed_office_is_on_the_ballots_description_and_in_the_certificate(club, name):
    club.save_draft(name, {"description": "Please vote."})
    club.call()
    club.phone(ANN).stand(0)
    club.phone(BEN).stand(0)
    club.phone(ANN).stand(1)
    club.phone(DAN).stand(1)
    assert "Nominees: 4." in club.officer.open("/")
    assert "Next step Members are nominating" in club.officer.open(f"/draft?name={name}")
    assert f"Standing in several questions {ANN}: {CHAIR} · {TREASURER}" in club.show_list()

    club.show_nominee(DAN)
    club.officer.press("They withdraw")
    club.deliver()
    assert "have entered that you withdraw" in text_of(club.mails(DAN)[-1])
    assert "Declare elected" not in club.show_list()
    club.close_call()
    club.officer.press("Declare elected unopposed", times=2)
    club.fill()
    club.edit_draft(name, {"title": "Our board"})
    assert f"Not on the ballot {TREASURER} Elected unopposed: {ANN}" in club.officer.text
    club.officer.press("Open the election", {"sure": "yes"})

    [ballot] = ballots_of(club, name)
    assert [question.text for question in ballot.questions] == [CHAIR]
    assert ballot.description.startswith("Please vote.\n\n")
    assert f"Elected unopposed: {ANN}. Nominees refused: 0. Withdrawn: 1." in ballot.description
    copy = set_drafts.copy_vote(club.client, club.folder, look_up(club.client, name))
    assert copy.definition.description == "Please vote."
    assert [question.text for question in copy.definition.questions] == [CHAIR, TREASURER]
    form = {"kind": "draft", "name": name, "office": "1"}
    assert "The ballot is fixed" in club.ada.post("/nominations/undeclare", data=form).text
    club.show_list()
    record = club.officer.follow("Print the record")
    assert "Withdrawal entered: Ada" in record
    assert "First deadline" in record

    club.close_election(name)
    club.ada.post("/election/delete", data={"name": name, "sure": "yes"})
    assert club.rows() == 0
    declared = f"{TREASURER} Elected unopposed {ANN} Declared without a vote."
    assert declared in club.read("/certificate", name)


@extended
def test_seat_of_an_unopposed_winner_who_declines_is_filled_again(club, name):
    club.save_draft(name)
    club.officer.open(contest_the_chair(club))
    club.officer.press("Open the election", {"sure": "yes"})
    club.close_election(name)
    [seat] = read_seats(club.client, club.folder, look_up(club.client, name))
    assert (seat.question.text, seat.winners) == (TREASURER, [CYN])
    refill = refilling.prepare(club.client, club.folder, seat, "en")
    ends = datetime.now(UTC) + timedelta(days=7)
    planned = refilling.plan_refill(club.client, club.folder, refill, [DAN], ends)
    [question] = planned.definition.questions
    assert (question.choices, question.method) == ((DAN,), "yes-no-abstain")
    assert "unopposed" not in planned.definition.description


@extended
def test_draft_keeps_its_declared_question_if_it_fails_to_open(club, name, monkeypatch):
    club.save_draft(name)
    contest_the_chair(club)
    stored = club.client.get_draft(name)
    seen = drafting.settled_draft(club.client, club.folder, stored).definition_hash

    def fail(*_):
        raise LocalError("the disk is full")

    monkeypatch.setattr(writing, "write", fail)
    with pytest.raises(LocalError, match="the disk is full"):
        drafting.announce(club.client, name, seen, codes=club.codes)
    assert club.client.get_draft(name).definition == stored.definition


@extended
def test_question_that_is_edited_after_its_declaration_keeps_the_draft_shut(club, name):
    club.save_draft(name)
    contest_the_chair(club)
    club.edit_draft(name, {"q1.choices": "Hal Hand\nIda Ink", "q1.nominated": []})
    assert "have changed since it was declared" in club.officer.press(
        "Open the election", {"sure": "yes"}
    )
    club.show_list()
    club.officer.press("Take back the declaration")
    club.fill()
    done = programs.run("quorate", "election", "announce", name, "--yes", cwd=club.folder)
    assert done.returncode == 0, done.stderr
    [ballot] = ballots_of(club, name)
    assert ballot.questions[1].choices == ("Hal Hand", "Ida Ink", CYN)
    assert not ballot.description


@extended
@pytest.mark.parametrize("sealed", ["no", "officer"])
def test_only_district_with_a_contest_votes_and_the_other_is_mailed(club, name, sealed):
    draft_with_groups(club, name, DISTRICTS | {"sealed": sealed})
    club.officer.open(contest_the_chair(club, treasurer=GUS))
    if sealed == "no":
        club.officer.press("Open the election", {"sure": "yes"})
    else:
        form = {"file": f"{name}.toml", **club.confirmed("/secret/backup")}
        club.ada.post("/secret/backup", data=form).raise_for_status()
        club.officer.open(f"/secret?file={name}.toml")
        club.officer.press("Open the election")
    eventually(lambda: name in [vote.name for vote in club.client.list_elections()], "it opens")
    [ballot] = ballots_of(club, name)
    assert (ballot.groups, ballot.description) == (("members",), "")

    club.deliver()
    club.deliver()
    [mail] = [mail for mail in club.mails(GUS) if "Elected unopposed" in text_of(mail)]
    assert f"{TREASURER} (guests) – Elected unopposed: {GUS}." in text_of(mail)  # noqa: RUF001
    assert not any("unopposed" in text_of(mail) for mail in club.mails(ANN))
    if sealed == "no":
        club.close_election(name)
        assert f"guests {TREASURER} Elected unopposed {GUS}" in club.read("/certificate", name)


@extended
def test_set_states_a_declaration_only_on_the_ballots_of_its_groups(club, name):
    club.save_draft(name, {"groups": DISTRICTS["groups"]})
    club.officer.open(f"/draft/edit?name={name}")
    club.officer.press("Add a question")
    club.officer.press("Add a question")
    others = {"q2.text": "Host?", "q2.choices": "A\nB", "q2.groups": "guests"}
    others |= {"q3.text": "Auditor?", "q3.choices": "C\nD"}
    club.officer.press("Save and check", DISTRICTS | others)
    club.officer.open(contest_the_chair(club, treasurer=GUS))
    done = programs.run("quorate", "election", "announce", name, "--yes", cwd=club.folder)
    assert done.returncode == 0, done.stderr
    stated = {ballot.groups: GUS in ballot.description for ballot in ballots_of(club, name)}
    assert stated == {("members",): False, ("guests",): True, ("guests", "members"): False}
    club.close_election(name)
    assert f"Elected unopposed {GUS}" in club.read("/certificate", name)
    assert GUS in club.read("/certificate", f"{name} (guests)")
    assert GUS not in club.read("/certificate", f"{name} (members)")


@extended
def test_without_a_contest_the_record_is_printed_and_mailed_and_nothing_opens(club, name):
    club.save_draft(name)
    club.call()
    club.phone(ANN).stand(0)
    club.close_call()
    club.officer.press("Declare elected unopposed")
    club.officer.press("Leave vacant")
    assert "This record is the declaration" in club.officer.follow("Print the declaration")
    club.officer.open(f"/draft?name={name}")
    assert "so no election opens" in club.officer.press("Open the election", {"sure": "yes"})

    club.show_list()
    club.officer.press("Mail the declaration", times=2)
    club.deliver()
    text = text_of(club.mails(BEN)[-1])
    assert f"Elected unopposed: {ANN}." in text
    assert "Vacant." in text
    assert not club.mails(GUS)
    club.show_list()
    letter = club.officer.follow("Print letters")
    assert OTTO in letter
    assert f"Elected unopposed: {ANN}." in letter


@extended
def test_meeting_lists_a_declared_office_in_its_minutes(club, name):
    terms = MeetingTerms(secrets.token_bytes(16), name, ("members",), codes="election")
    with creating(club.client, club.codes, terms):
        assert club.client.put_meeting(name, terms)
    follow_members(club.client, club.codes, club.client.get_meeting(name))
    club.officer.open(f"/meeting/vote?name={name}&kind=election")
    club.officer.press("Save", {"q0.text": CHAIR, "q0.nominated": "yes", "secret": "yes"})
    [before] = club.client.get_meeting(name).agenda
    club.call()
    club.phone(ANN).stand()
    club.close_call()
    club.officer.press("Declare elected unopposed", times=2)
    [item] = club.client.get_meeting(name).agenda
    assert not item.draft.questions
    assert f"Elected unopposed: {ANN}" in item.draft.description

    club.officer.press("Take back the declaration", times=2)
    assert club.client.get_meeting(name).agenda[0].draft == before.draft
    club.officer.press("Declare elected unopposed")
    assert club.client.begin_meeting(name)
    club.ada.post("/meeting/end", data={"name": name, "sure": "yes"}).raise_for_status()
    club.deliver()
    assert "Take back" not in club.show_list()
    outcome = f"Outcomes 1. {CHAIR} Elected unopposed {ANN} Declared without a vote."
    assert outcome in club.read("/meeting/minutes", name)

    next_terms = replace(terms, meeting_id=secrets.token_bytes(16))
    original = club.client.get_meeting(name)
    copy, _ = copy_meeting(
        club.client, club.codes, next_terms, [f"{name}-next"], bytes(16), original=original
    )
    assert club.client.get_meeting(copy).agenda[0].draft == before.draft


@extended
def test_nominee_of_another_district_needs_the_officers_confirmation(club, name):
    draft_with_groups(club, name, DISTRICTS)
    draft_url = club.officer.url
    club.call()
    club.phone(GUS).stand(1)
    club.phone(ANN).stand(0)
    club.phone(GUS).name(BEN, office=1)
    club.show_nominee(BEN)
    assert "In another group: members" in club.officer.press("They accept")
    club.fill()
    club.officer.open(draft_url)
    refusal = club.officer.press("Open the election", {"sure": "yes"})
    assert f"{BEN} is nominated, but may not vote on that question" in refusal
    club.show_list()
    club.officer.press("Confirm that they may stand")
    club.fill()
    assert f"{GUS} · {BEN}" in club.officer.open(draft_url)
    assert "may not vote" not in club.officer.text


@extended
def test_erasing_an_unopposed_winner_ends_the_declaration(club, name):
    newcomer = "Fay Fox"  # the others can vote in elections that are still open
    club.import_list(f"{newcomer},fay@example.org,members,")
    club.save_draft(name)
    draft_url = contest_the_chair(club, treasurer=newcomer)
    Eraser(club.client, [club.folder], [club.codes.path]).erase(newcomer, wait_s=None)
    assert "have changed since it was declared" in club.officer.open(draft_url)
    club.show_list()
    assert newcomer not in club.officer.press("Take back the declaration")
