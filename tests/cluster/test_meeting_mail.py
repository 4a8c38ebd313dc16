"""A meeting's members learn of its changes, results and cancellation, by mail or by letter."""

import html
import json
import re
import shlex
import time
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from email import message_from_bytes, policy
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client
from quorate_office.instructions.instruction import Instruction
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.mail import Mailer, Request
from quorate_office.mail.meeting_mail import find_untold, find_untold_cancellations
from quorate_office.mail.queue import MailQueue, State
from quorate_office.mail.writer import Writer
from quorate_office.meetings.proxy_requests import change_requests
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.store.database import Store
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

OWNERS = """\
name,group,email,weight,language
Ann,owners,ann@house.test,120,
Ben,owners,ben@house.test,95,de
Cyn,owners,cyn@house.test,60,
Dee,owners,,85,
"""
MAILED = ["ann", "ben", "cyn"]
TERMS = """\
name = "{name}"
title = "Owners' meeting"
groups = ["owners"]
codes = "election"
audience = "members"
weighted = true
max_proxies = 2
starts = 2040-03-{day}T19:00:00Z
description = "{place}"
"""
MOTIONS = ("Paint the hall?", "Mend the roof?")


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    """An officer's folder with four owners and a mail account, and the account's server."""
    folder = tmp_path_factory.mktemp("house")
    (folder / "owners.csv").write_text(OWNERS)
    with (
        LocalCluster(folder / "cluster", nodes=1),
        MailServer() as server,
        pytest.MonkeyPatch.context() as patch,
    ):
        patch.chdir(folder)
        patch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))
        files = "owners.csv --codes letters.csv --map language=language"
        assert main(f"roll import {files} --yes".split()) == 0
        account = f"--smtp {server.url} --from manager@house.test --rate 10000"
        settings = f"organisation set --url https://vote.house.test --zone UTC {account}"
        assert main(settings.split()) == 0
        yield folder, server


class Manager:
    """Plans one meeting in the terminal, and reads what the owners get."""

    def __init__(self, client, server, capsys, name):
        self.client = client
        self.server = server
        self.name = name
        self.warnings = ""
        self._capsys = capsys
        self._prints = 0

    def run(self, line, exit_code=0):
        code = main(shlex.split(line))
        out, err = self._capsys.readouterr()
        assert code == exit_code, out + err
        self.warnings = err
        return err if exit_code else out

    def plan(self, day=14, place="In the yard", motions=MOTIONS):
        text = TERMS.format(name=self.name, day=day, place=place)
        for motion in motions:
            text += f'\n[[questions]]\ntext = "{motion}"\nmethod = "motion"\n'
        Path("meeting.toml").write_text(text)
        self.run("meeting create meeting.toml --replace")

    def mail(self, command, options=""):
        """Send a mail, and return its subject and text by each reader's first name."""
        self.server.mails.clear()
        self.run(f"mail {command} {self.name} {options} --yes")
        texts = {}
        for address, content in self.server.mails:
            mail = message_from_bytes(content, policy=policy.default)
            reader, _, _ = address.partition("@")
            assert reader not in texts
            texts[reader] = f"{mail['Subject']}\n{text_of(mail)}"
        return texts

    def letters(self, kind, options="--not-mailed"):
        """Print letters, and return their words."""
        self._prints += 1
        folder = f"{self.name}-{self._prints}"
        self.run(f"letters letters.csv --election {self.name} --kind {kind} {options} -o {folder}")
        return words_of(Path(folder, "letters.html").read_text())

    def invite(self):
        self.plan()
        assert sorted(self.mail("invite")) == MAILED
        assert "Hello Dee" in self.letters("invitation")

    @property
    def directory(self):
        return Directory(self.client, open_codes(Path("letters.csv")))

    @property
    def untold(self):
        """How many owners lack a mail with the changes, and how many a letter."""
        untold = find_untold(self.directory, self.client.get_meeting(self.name))
        return (untold.by_mail, untold.by_letter) if untold else None

    def mailings_in_minutes(self):
        minutes = words_of(self.run(f"meeting minutes {self.name}"))
        label = "Invitation|Notice of changes|Reminder|Notice of the results"
        counts = r"(?: (?:E-mails sent|Letters printed): \d+\.)*"
        return re.findall(rf"({label}) \w+day, \d+ \w+ \d{{4}}, [\d:]+ UTC\.({counts})", minutes)


def words_of(page):
    body = re.sub(r"(?s)<style.*?</style>|</?bdi[^>]*>|[\u2068\u2069]", "", page)
    return " ".join(html.unescape(re.sub(r"<[^>]+>", " ", body)).split())


@pytest.fixture
def manager(office, capsys, monkeypatch, request):
    folder, server = office
    monkeypatch.chdir(folder)
    monkeypatch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))
    with Client(folder / "cluster") as client:
        yield Manager(client, server, capsys, request.node.name[5:35].replace("_", "-"))


def test_each_owner_is_told_once_what_is_new_to_them(manager):
    manager.invite()
    assert manager.untold is None
    assert "has changed" in manager.run(f"mail correction {manager.name} --yes", 6)

    manager.plan(day=21, motions=[*MOTIONS, "Buy a bike shed?"])
    assert "not been told: 4; run quorate mail correction" in manager.warnings
    assert manager.untold == (3, 1)
    first = manager.mail("correction")
    assert sorted(first) == MAILED
    moved = "Before: Wednesday, 14 March 2040, 19:00 UTC\nNow: Wednesday, 21 March 2040, 19:00 UTC"
    assert moved in first["ann"]
    assert "New on the agenda: item 3\nBuy a bike shed?" in first["ann"]
    assert "Bisher: Mittwoch, 14. März 2040" in first["ben"]
    assert manager.untold == (0, 1)
    assert not manager.mail("correction")

    manager.plan(day=21, place="In the cellar", motions=[*MOTIONS, "Buy a bike shed?"])
    second = manager.mail("correction")
    assert "Before: In the yard\nNow: In the cellar" in second["ann"]
    assert "14 March" not in second["ann"]
    assert "bike shed" not in second["ann"]
    # Dee had no letter in between, and a second print says the same.
    for letter in (manager.letters("correction"), manager.letters("correction")):
        assert "Before: Wednesday, 14 March" in letter
        assert "Now: In the cellar" in letter
    assert manager.untold is None

    assert "Please note these changes" not in manager.mail("remind")["ann"]
    assert manager.mailings_in_minutes() == [
        ("Invitation", ""),
        ("Notice of changes", " E-mails sent: 3."),
        ("Notice of changes", " E-mails sent: 3. Letters printed: 1."),
        ("Reminder", " E-mails sent: 3."),
    ]
    minutes = words_of(manager.run(f"meeting minutes {manager.name}"))
    assert "every member was invited. By e-mail: 3. By printed letter: 1." in minutes


@pytest.mark.extended
def test_results_list_every_item_and_the_minutes_outlast_the_mail_records(manager):
    name = manager.name
    manager.invite()
    assert "has not ended" in manager.run(f"mail results {name} --yes", 6)
    for line in (
        f"add {name} 'Report of the board' --no-vote",
        f"add {name} 'Sell the attic?'",
        f"begin {name} --yes",
        f"check-in {name} Ann Ben Dee",
        f"hands {name} 1 --for 215 --against 85 --yes",
        f"hands {name} 2 --for 300 --against 0 --yes",
        f"annul {name} 2 --reason 'Miscounted' --yes",
        f"end {name} --yes",
    ):
        manager.run(f"meeting {line}")
    mails = manager.mail("results")
    assert sorted(mails) == MAILED
    letter = manager.letters("results")
    for text in (" ".join(mails["ann"].split()), letter):
        outcome = r"1\. Paint the hall\? Adopted .* yes and no votes were needed, that is 151\."
        assert re.search(rf"{outcome}.*The figures.*Yes: 215 No: 85.*show of hands", text)
        assert "2. Mend the roof? Annulled An election officer gave this reason: Miscounted" in text
        assert "3. Report of the board Item without a vote" in text
        assert "4. Sell the attic? Not put to the vote" in text
        assert "code" not in text.partition("How the vote was run")[0]
        assert not re.search(r"code=|[A-Z0-9]{4}-[A-Z0-9]{4}", text)
    assert f"/result?name={name}-1#t=" in mails["ann"]

    recorded = manager.mailings_in_minutes()
    assert recorded[-1] == ("Notice of the results", " E-mails sent: 3. Letters printed: 1.")
    manager.run(f"mail forget {name} --yes")
    for vote in (1, 2):
        manager.run(f"election delete {name}-{vote} --yes")
    assert manager.mailings_in_minutes() == recorded


def test_deleted_meeting_is_called_off(manager):
    manager.invite()
    assert "not a deleted meeting" in manager.run(f"mail cancellation {manager.name} --yes", 6)
    manager.run(f"mail schedule {manager.name} --at 2040-03-13T00:00Z")
    manager.run(f"meeting delete {manager.name} --yes")
    assert not Mailer(Path()).reminders(manager.name)
    assert "run quorate mail cancellation" in manager.warnings
    [untold] = find_untold_cancellations(manager.directory)
    assert (untold.by_mail, untold.by_letter) == (3, 1)
    mails = manager.mail("cancellation")
    assert sorted(mails) == MAILED
    for text in (mails["ann"], manager.letters("cancellation")):
        assert "It will not take place on Wednesday, 14 March 2040" in text
        assert "https://" not in text
    assert not find_untold_cancellations(manager.directory)


@pytest.mark.extended
def test_undone_change_is_news_only_to_those_who_were_told_of_it(manager):
    manager.plan()
    manager.mail("resend", "Ann")
    manager.plan(day=21)
    assert sorted(manager.mail("invite")) == ["ben", "cyn"]
    assert manager.untold == (1, 0)
    manager.plan()
    assert sorted(manager.mail("correction")) == ["ben", "cyn"]
    manager.plan(day=21)
    assert "Please note these changes" in manager.mail("remind")["ann"]
    manager.plan()
    assert sorted(manager.mail("correction")) == MAILED


@pytest.mark.extended
def test_owner_whose_instruction_lapsed_is_asked_again(manager):
    manager.invite()
    meeting = manager.client.get_meeting(manager.name)
    ann = open_codes(Path("letters.csv"))["Ann"]
    instructions = {
        vote.name: Instruction(wording_digest(vote.draft), [[0]], ["Yes"]) for vote in meeting.votes
    }
    ask = {ann.number: lambda request: request._replace(state="waiting", instructions=instructions)}
    change_requests(manager.client, Path(), meeting, ask, login="Ann")
    vote = meeting.votes[1]
    reworded = replace(vote.draft, description="For up to 90,000 euros.")
    assert manager.client.put_vote(
        manager.name, reworded, name=vote.name, replaces=vote.draft.digest
    )
    mails = manager.mail("correction")
    assert "no longer hold:\n2. Mend the roof?\n" in mails["ann"]
    assert "instructions" not in mails["cyn"]


@pytest.mark.extended
def test_owner_whose_mail_came_back_needs_a_letter(manager):
    manager.invite()
    manager.plan(day=21)
    manager.mail("correction")
    with MailQueue.open(Path()) as queue:
        [delivery] = queue.deliveries(queue.batches(manager.name)[-1].id, ["Cyn"])
        queue.mark_bounced(delivery.token, State.RETURNED, "mailbox full", time.time())
    assert manager.untold == (0, 2)
    assert "Hello Cyn" in manager.letters("correction")
    assert manager.untold is None


@pytest.mark.extended
def test_sender_that_dies_leaves_a_true_record(manager):
    def die(progress):
        if progress.sent == 2:
            raise KeyboardInterrupt

    manager.plan()
    with pytest.raises(KeyboardInterrupt):
        Mailer(Path()).send(manager.client, Request(manager.name), progress=die)
    manager.plan(day=21)
    assert manager.untold == (2, 0)
    assert list(manager.mail("invite")) == ["cyn"]
    assert sorted(manager.mail("correction")) == ["ann", "ben"]


@pytest.mark.extended
@pytest.mark.parametrize("is_seen_first", [True, False])
def test_invitation_of_an_earlier_release_is_followed_up(manager, is_seen_first):
    manager.name += f"-{is_seen_first:d}"
    manager.invite()
    with Store(Path()) as store:
        for table in ("meeting_mailings", "meeting_editions"):
            store.query(f"DELETE FROM {table} WHERE name = ?", (manager.name,))  # noqa: S608
    if is_seen_first:
        assert manager.untold is None
    meeting = manager.client.get_meeting(manager.name)
    moved = replace(meeting.terms, starts_us=meeting.terms.starts_us + 7 * 86_400 * 10**6)
    assert manager.client.put_meeting(manager.name, moved, replaces=meeting.terms.digest)
    assert manager.untold == (3, 1)
    mail = manager.mail("correction")["ann"]
    assert "Wednesday, 21 March 2040" in mail
    assert ("Before: Wednesday, 14 March" in mail) == is_seen_first


@pytest.mark.extended
def test_scheduled_reminder_goes_out_only_before_the_meeting(manager):
    name = manager.name
    manager.invite()
    assert "meeting begins" in manager.run(f"mail schedule {name} --at 2040-03-15T00:00Z", 2)
    scheduled = manager.run(f"mail schedule {name} --at 2040-03-13T00:00Z --json")
    assert len(json.loads(scheduled)["reminders"]) == 1
    mailer = Mailer(Path())
    mailer.set_reminders(name, [datetime.now(UTC)])
    manager.server.mails.clear()
    manager.run(f"mail schedule {name} --run")
    assert len(manager.server.mails) == 3
    manager.run(f"meeting begin {name} --yes")
    mailer.set_reminders(name, [datetime.now(UTC)])
    assert not mailer.due_reminders(manager.client)
    assert not mailer.reminders(name)


@pytest.mark.extended
def test_results_have_the_outcome_of_a_secret_vote(manager):
    name = manager.name
    manager.plan(motions=())
    for line in (
        f"key {name}",
        f"add {name} 'Dismiss the manager?' --secret --one-vote-each",
        f"begin {name} --yes",
        f"check-in {name} Ann Ben Cyn",
        f"open {name}",
    ):
        manager.run(f"meeting {line}")
    vote = manager.client.get_meeting(name).current.name
    fingerprint = manager.client.get_sealed_election(vote).fingerprint
    choices = {"Ann": "Yes", "Ben": "No", "Cyn": "No"}
    electorate = Electorate.of(manager.client, open_codes(Path("letters.csv")), name)
    for letter in electorate.letters(choices):
        Path("code").write_text(letter.code)
        options = f"--code-from code --fingerprint {fingerprint} --ballot {letter.name}.ballot"
        manager.run(f"vote {vote} {choices[letter.name]} {options} --yes")
    manager.run(f"meeting close {name} --yes")
    manager.run(f"meeting end {name} --yes")
    text = manager.mail("results")["ann"]
    assert re.search(r"\nRejected\n.*Secret vote\.\nYes: 1\nNo: 2\nAbstain: 0\n", text, re.DOTALL)
    assert "To see whether a secret ballot was cast in your name" in text


def test_results_name_the_items_with_a_ballot_of_the_reader_or_their_proxy(manager):
    name = manager.name
    manager.plan()
    for line in (
        f"begin {name} --yes",
        f"check-in {name} Ann Dee",
        f"proxy {name} Cyn --to Dee",
        f"open {name}",
    ):
        manager.run(f"meeting {line}")
    client = manager.client
    vote = client.get_meeting(name).current.name
    electorate = Electorate.of(client, open_codes(Path("letters.csv")), name)
    ann, dee = (
        client.voter_by_code(code=letter.code) for letter in electorate.letters(["Ann", "Dee"])
    )
    [proxy] = client.get_entitled(name, vote).proxies
    assert client.cast_vote(vote, [[0]], by=ann).receipt
    assert client.cast_vote(vote, [[1]], card=proxy.card, by=dee).receipt
    manager.run(f"meeting close {name} --yes")
    manager.run(f"meeting end {name} --yes")
    mails = manager.mail("results")
    assert "A ballot was cast in your name in these items: 1." in mails["ann"]
    assert "A ballot was cast in your name in these items: 1." in mails["cyn"]
    assert "In Ihrem Namen wurde keine Stimme abgegeben." in mails["ben"]


@pytest.mark.extended
def test_desk_offers_letters_to_owners_who_were_invited_by_letter(manager):
    manager.plan()
    manager.letters("invitation", options="")
    manager.plan(day=21)
    with officer_at_desk(Path.cwd()) as desk:
        page = f"/meeting?name={manager.name}"
        assert "4 invited members have not been told" in desk.open(page)
        desk.follow("Print 4 letters")
        assert "4 letters are ready" in desk.press("Prepare the letters", {"organisation": "Elm"})
        assert "Now: Wednesday, 21 March" in desk.follow("Open the letters")
        assert "not been told" not in desk.open(page)

        manager.run(f"meeting delete {manager.name} --yes")
        assert "4 invited members have not been told" in desk.open("/meetings")
        assert "is cancelled" in desk.follow("Tell the members by e-mail")
        desk.open("/meetings")
        assert "not been told" in desk.press("Do not tell them")
        assert "not been told" not in desk.press("Do not tell them", {"sure": "yes"})


def attached_minutes(server):
    """Return the words of each mail's attachment, by its reader's first name."""
    attached = {}
    for address, content in server.mails:
        [attachment] = message_from_bytes(content, policy=policy.default).iter_attachments()
        assert attachment.get_filename() == "minutes.html"
        attached[address.partition("@")[0]] = words_of(attachment.get_content())
    return attached


def hold_meeting(manager):
    name = manager.name
    manager.run(f"meeting begin {name} --yes")
    manager.run(f"meeting check-in {name} Ann Ben Dee")
    manager.run(f"meeting hands {name} 1 --for 215 --against 85 --yes")
    manager.run(f"meeting end {name} --yes")


def test_minutes_reach_each_owner_once_without_the_attendance(manager, monkeypatch):
    name = manager.name
    manager.plan()
    assert "has not ended" in manager.run(f"mail minutes {name} --yes", 6)
    hold_meeting(manager)
    signed = manager.run(f"meeting minutes {name} --chair 'Zoë Park'")

    take = Writer.take

    def die_before_the_last(writer, delivery):
        if len(manager.server.mails) == len(MAILED) - 1:
            raise SystemError
        return take(writer, delivery)

    with monkeypatch.context() as patch, suppress(SystemError, AssertionError):
        patch.setattr(Writer, "take", die_before_the_last)
        manager.mail("minutes")
    first = attached_minutes(manager.server)
    [text] = manager.mail("minutes").values()
    attached = first | attached_minutes(manager.server)
    assert len(first) == 2
    assert sorted(attached) == MAILED
    assert text.startswith("Minutes: Owners' meeting\n")
    [minutes] = set(attached.values())
    assert "1. Paint the hall? Adopted" in minutes
    assert "Chair of the meeting Zoë Park" in minutes
    assert "Dee" in signed
    assert "Dee" not in minutes
    assert minutes == words_of(manager.run(f"meeting minutes {name} --for-members"))
    assert "Hello Dee, The minutes of the meeting" in manager.letters("minutes")
    assert manager.run(f"meeting minutes {name}") == signed

    manager.run(f"meeting minutes {name} --note 'The roof leaks.'")
    assert not manager.mail("minutes")
    assert sorted(manager.mail("minutes", "--again")) == MAILED
    assert "The roof leaks." in attached_minutes(manager.server)["ann"]


@pytest.mark.extended
def test_desk_sends_the_minutes_and_then_corrected_ones(manager):
    manager.plan()
    hold_meeting(manager)
    manager.server.mails.clear()
    with officer_at_desk(Path.cwd()) as desk:
        desk.open(f"/meeting?name={manager.name}")
        assert "1 member has no e-mail address" in desk.follow("Send the minutes")
        page = desk.url
        desk.press("Send 3 e-mails", times=2)
        eventually(lambda: "The minutes are sent" in desk.open(page), "the mails")
        assert len(manager.server.mails) == len(attached_minutes(manager.server)) == 3
        desk.follow("Print 1 letter")
        order = {"who": "not-mailed", "organisation": "The house"}
        assert "enclose a copy" in desk.press("Prepare the letters", order)
        desk.open(page)
        desk.follow("Send corrected minutes")
        desk.press("Send 3 e-mails", times=2)
        eventually(lambda: "The minutes are sent" in desk.open(page), "the mails")
        assert len(manager.server.mails) == 6


def test_minutes_name_the_candidates_who_left_the_ballot_after_the_invitation(manager):
    name = manager.name

    def ballot(*candidates):
        return " ".join(f"--candidate '{candidate}'" for candidate in candidates)

    manager.plan(motions=())
    everybody = ("Gus Gale", "Hal Hrat", "Ivy Ince", "Jo Jones")
    manager.run(f"meeting add {name} 'Who shall chair?' {ballot(*everybody, 'Dummy')}")
    manager.run(f"meeting reword {name} 1 {ballot(*everybody)}")
    manager.mail("invite")
    assert "withdrawn: Jo Jones" in manager.run(f"meeting withdraw {name} 1 'Jo Jones'")
    assert "run quorate mail correction" in manager.warnings
    manager.run(f"meeting reword {name} 1 {ballot('Gus Gale', 'Hal Hart')}")

    minutes = words_of(manager.run(f"meeting minutes {name}"))
    assert "Withdrawn before the vote: Jo Jones, Ivy Ince Not put" in minutes
    assert "First wording: Who shall chair? (Gus Gale, Hal Hrat, Ivy Ince)" in minutes
    assert "Dummy" not in minutes
    manager.run(f"meeting reword {name} 1 {ballot('Gus Gale', 'Hal Hart', 'Jo Jones')}")
    [vote] = json.loads(manager.run(f"meeting minutes {name} --json"))["votes"]
    assert vote["withdrawn"] == ["Ivy Ince"]
