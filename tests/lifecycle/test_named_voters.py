"""An officer names an election's voters in its file, with real nodes, commands and pages."""

import csv
from contextlib import closing
from datetime import timedelta

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from lifecycle.installation import RefusedError, wait_until
from lifecycle.officers.secretary import Secretary
from lifecycle.results import words_of
from lifecycle.world import World
from quorate_client import ActionOutcome, Client, NotDone
from quorate_office.elections import drafting
from quorate_office.mail import Mailer
from quorate_office.mail.automatic import has_waiting_mail, note_due_mail
from quorate_office.roll.credentials import codes_in
from support.pages.scriptless_officer import DeskPage

pytestmark = pytest.mark.long

MEMBERS = """\
Name,Email,Group
Ann Archer,ann@members.test,north
Ann Archer,ann2@members.test,south
Ben Bold,ben@members.test,north
Cyn Cole,cyn@members.test,south
Dee Dunn,dee@members.test,south
"""
CHAIR = """\
[[questions]]
text = "Who shall chair?"
choices = ["Oak", "Elm", "Fir"]
majority = { more_than = "1/2" }
"""


class Office:
    def __init__(self, world):
        self.world = world
        self.installation = world.installation
        self.folder = world.installation.folder
        self.run = world.installation.run
        members = self.folder / "members.csv"
        members.write_text(MEMBERS)
        self.run("roll", "import", members, "--codes=letters.csv", "--yes")

    def draft(self, voters, settings=""):
        ends = (self.world.now + timedelta(days=3)).isoformat()
        head = f'name = "chair"\ntitle = "Chair"\nsealed = false\nends = {ends}\n'
        file = self.folder / "chair.toml"
        file.write_text(f"{head}voters = {voters}\n{settings}\n{CHAIR}")
        return self.installation.run_json("election", "draft", file)

    def voters_of(self, name):
        return self.installation.run_json("election", "show", name)["voters"]

    def kept_voters(self):
        return codes_in(self.folder).store.query("SELECT login FROM draft_voters ORDER BY 1")

    def vote(self, name, choices):
        self.run("election", "codes", name, f"--output={name}.csv")
        with (self.folder / f"{name}.csv").open(encoding="utf-8-sig", newline="") as file:
            codes = [row["code"] for row in csv.DictReader(file)]
        client = self.installation.client
        for code, choice in zip(codes, choices, strict=True):
            assert client.cast_ballot(name, choice, by=client.voter_by_code(code=code))


@pytest.fixture
def office():
    with closing(World()) as world:
        world.start(lambda _: None)
        yield Office(world)


def test_draft_takes_only_clear_names_and_loses_members_who_leave(office):
    client = office.installation.client
    for voters, reason in (
        (["Zed Zorn"], "not on the member list; correct the name"),
        (["Ben Blod"], "perhaps you mean 'Ben Bold'"),
        (["Ann Archer"], "fits several members; write { login = "),
        (["Ben Bold", "ben@members.test"], "among the voters twice"),
    ):
        with pytest.raises(RefusedError, match=reason):
            office.draft(voters)
    assert list(client.list_drafts()) == []

    office.draft(["Dee Dunn"])
    office.run("roll", "remove", "Dee Dunn")
    with pytest.raises(RefusedError, match="has no voters"):
        office.run("election", "announce", "chair", "--yes")

    assert office.draft('[{ login = "Ann Archer" }, "Ben Bold", "Cyn Cole"]')["outcome"] == "DONE"
    seen = client.get_draft("chair").definition_hash
    codes = codes_in(office.folder)
    unseen = drafting.announce(client, "chair", seen, codes=codes, seen_voters=["Dee Dunn"])
    assert unseen.outcome == ActionOutcome.DRAFT_CHANGED

    office.run("roll", "erase", "Cyn Cole", "--codes=letters.csv", "--yes")
    assert office.kept_voters() == [("Ann Archer",), ("Ben Bold",)]
    office.run("election", "announce", "chair", "--yes")
    assert office.voters_of("chair") == ["Ann Archer", "Ben Bold"]
    assert office.kept_voters() == []
    assert "Archer" not in str(client.read_audit_log().actions)


def test_draft_warns_of_a_missing_address_and_an_unreachable_quorum(office):
    office.run("roll", "add", "Eve Ebb", "--group=north", "--codes=letters.csv")
    drafted = office.draft(["Ben Bold", "Eve Ebb"], "quorum = { at_least = 3 }")
    quorum_warning, address_warning = drafted["warnings"]
    assert "quorum" in quorum_warning
    assert "no e-mail address for Eve Ebb" in address_warning

    page = words_of(office.installation.browser.get("/draft?name=chair").text)
    assert "There is no e-mail address for" in page
    assert "The quorum cannot be reached" in page


def test_announced_decision_names_the_command_for_its_mail(office):
    office.draft(["Ben Bold"], "roll_call = true")
    messages = []
    office.run("election", "announce", "chair", "--yes", messages=messages)
    assert "quorate mail invite chair" in messages[0]
    assert "a running desk sends one reminder and the result" in messages[0]


@pytest.fixture
def _quick_jobs(monkeypatch):
    for name in ("POLL_S", "AUTOMATIC_POLL_S", "WATCH_S"):
        monkeypatch.setattr(f"quorate_office.jobs.mail.{name}", 0.05)


def announce_decision(office):
    """Announce a roll call of Ben and Cyn, who have three days."""
    office.draft(["Ben Bold", "Cyn Cole"], "roll_call = true\nclose_by_hand = true")
    office.run("election", "announce", "chair", "--yes")


def invite(office):
    office.run("mail", "invite", "chair", "--yes")
    Secretary(office.world).await_mail(2)


def await_subjects(office):
    """Wait for one mail to each of the two, and return the first words of their subjects."""
    return {mail["Subject"].partition(":")[0] for _, mail in Secretary(office.world).await_mail(2)}


def days_to_reminders(office):
    note_due_mail(office.installation.client, office.folder)
    reminders = Mailer(office.folder).reminders("chair")
    return [round((due - office.world.now) / timedelta(days=1)) for due in reminders]


@pytest.mark.extended
@pytest.mark.usefixtures("_quick_jobs")
def test_decision_from_a_file_gets_one_reminder_and_its_result(office):
    office.installation.start_desk()
    announce_decision(office)
    invite(office)
    office.world.clock.shift(timedelta(days=2, hours=1))
    assert await_subjects(office) == {"Reminder"}

    office.run("election", "extend", "chair", "--for=5d")
    assert days_to_reminders(office) == []
    office.run("election", "close", "chair", "--yes")
    assert await_subjects(office) == {"Result"}
    assert not has_waiting_mail(office.folder)


@pytest.mark.extended
@pytest.mark.usefixtures("_quick_jobs")
def test_result_goes_out_once_the_mail_server_can_be_reached_again(office, monkeypatch):
    office.installation.start_desk()
    announce_decision(office)
    invite(office)
    browser = office.installation.browser

    def refuse(*_):
        raise ConnectionRefusedError

    def is_explained():
        return "cannot be reached" in browser.get("/election?name=chair").text

    with monkeypatch.context() as outage:
        outage.setattr("smtplib.SMTP.connect", refuse)
        outage.setattr("quorate_office.jobs.mail.resume_unreachable", lambda *_: False)
        office.run("election", "close", "chair", "--yes")
        wait_until(is_explained, "the decision's page says why its mail has stopped")
    assert await_subjects(office) == {"Result"}
    assert not is_explained()


@pytest.mark.extended
def test_later_deadline_moves_the_waiting_reminder_but_not_an_officers_own(office):
    announce_decision(office)
    invite(office)
    tomorrow = office.world.now + timedelta(days=1)
    Mailer(office.folder).add_reminders(office.installation.client, "chair", [tomorrow])
    assert days_to_reminders(office) == [1, 2]
    office.run("election", "extend", "chair", "--for=10d")
    assert days_to_reminders(office) == [1, 9]

    office.run("election", "close", "chair", "--yes")
    page = office.installation.browser.get("/election?name=chair").text
    assert "Next reminder" not in page


@pytest.mark.extended
def test_reminder_scheduled_before_the_invitation_is_the_only_one(office):
    announce_decision(office)
    tomorrow = office.world.now + timedelta(days=1)
    Mailer(office.folder).add_reminders(office.installation.client, "chair", [tomorrow])
    invite(office)
    assert days_to_reminders(office) == [1]
    assert has_waiting_mail(office.folder)


@pytest.mark.extended
def test_secret_draft_shows_its_voters_and_is_corrected_after_one_has_left(office):
    office.run("roll", "add", "Eve Ebb", "--group=north", "--codes=letters.csv")
    logins = ("Ben Bold", "Cyn Cole", "Dee Dunn", "Eve Ebb")
    listed = ", ".join(f'{{ login = "{login}" }}' for login in logins)
    ends = (office.world.now + timedelta(days=3)).isoformat()
    head = f'name = "chair"\nkey_holder = "officer"\nends = {ends}\nvoters = [{listed}]\n'
    file = office.folder / "chair.toml"
    file.write_text(head + CHAIR)
    messages = []
    office.run("election", "draft", file, messages=messages)
    assert "no e-mail address for Eve Ebb" in messages[0]
    browser = office.installation.browser
    summary = words_of(browser.get("/secret?file=chair.toml").text)
    assert "4 members Ben Bold , Cyn Cole , Dee Dunn , Eve Ebb" in summary

    office.run("roll", "remove", "Eve Ebb")
    with pytest.raises(RefusedError, match=r"Eve Ebb.* is not on the member list"):
        office.run("election", "announce", file, "--yes")
    assert "is not on the member list" in browser.get("/secret?file=chair.toml").text
    editor = browser.get("/sealed/edit?file=chair.toml").text
    assert "is not on the member list" in editor
    [form] = [form for form in DeskPage(editor).forms if form.action == "/draft/write"]
    browser.post("/draft/write", data=form.filled({}) | {"do": "save"})

    office.run("election", "announce", file, "--yes")
    assert office.voters_of("chair") == ["Ben Bold", "Cyn Cole", "Dee Dunn"]
    client = office.installation.client
    assert client.get_sealed_election("chair").definition.groups == ()
    assert "Bold" not in str(client.read_audit_log().actions)


def write_secret_file(office, voters, settings=""):
    ends = (office.world.now + timedelta(days=3)).replace(
        hour=20, minute=0, second=0, microsecond=0
    )
    head = f'name = "chair"\nkey_holder = "officer"\nends = {ends.isoformat()}\n'
    file = office.folder / "chair.toml"
    file.write_text(f"{head}voters = {voters}\n{settings}\n{CHAIR}")
    return file


@pytest.mark.extended
def test_voters_changed_after_an_interrupted_announcement_are_not_ignored(office, monkeypatch):
    def lose_connection(*_arguments, **_options):
        raise NotDone("no node answers")

    file = write_secret_file(office, ["Ben Bold", "Cyn Cole", "Dee Dunn"])
    with monkeypatch.context() as patch:
        patch.setattr(Client, "announce_sealed", lose_connection)
        with pytest.raises(RefusedError, match="no node answers"):
            office.run("election", "announce", file, "--yes")

    write_secret_file(office, ["Ben Bold", "Cyn Cole", "ann@members.test"])
    with pytest.raises(RefusedError, match="quorate election thaw"):
        office.run("election", "announce", file, "--yes")
    office.run("election", "thaw", file, "--yes")
    office.run("election", "announce", file, "--yes")
    voters = office.voters_of("chair")
    assert len(voters) == 3
    assert "Dee Dunn" not in voters


@pytest.mark.extended
def test_named_voter_without_a_lasting_ballot_key_is_not_left_out(office):
    key = Ed25519PrivateKey.generate().public_key()
    office.installation.client.register_voter("Fay Fox", group="north", key=key)
    voters = ["Ben Bold", "Cyn Cole", "Dee Dunn", "Fay Fox"]
    file = write_secret_file(office, voters, 'codes = "lasting"')
    with pytest.raises(RefusedError, match="Fay Fox"):
        office.run("election", "announce", file, "--yes")

    write_secret_file(office, voters, 'codes = "election"')
    office.run("election", "announce", file, "--yes")
    assert office.voters_of("chair") == voters


@pytest.mark.extended
def test_run_off_keeps_the_voters_and_a_latecomer_from_any_group(office):
    office.draft(["ann2@members.test", "Ben Bold"], "roll_call = true\nclose_when_all_voted = true")
    office.run("election", "announce", "chair", "--yes")
    browser = office.installation.browser
    assert "Cyn Cole" not in words_of(browser.get("/election/voters?name=chair").text)
    assert "Cyn Cole" in words_of(browser.get("/election/voters?name=chair&q=cyn").text)
    office.run("election", "admit", "chair", "Cyn Cole", "--yes")
    office.vote("chair", ["Oak", "Elm", "Fir"])
    assert "Fir (1)\n    Cyn Cole" in office.run("election", "result", "chair", "--wait")

    office.run("election", "runoff", "chair", "--for=2d", "--yes")
    assert office.voters_of("chair-runoff") == ["Ann Archer (2)", "Ben Bold", "Cyn Cole"]

    office.run("election", "delete", "chair", "--yes")
    assert "The names were deleted" in office.run("election", "result", "chair")
    with pytest.raises(RefusedError, match="were deleted with its ballots"):
        office.run("election", "runoff", "chair", "--name=again", "--for=2d", "--yes")
