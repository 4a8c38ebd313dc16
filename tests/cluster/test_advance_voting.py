"""Owners elect directors from home, in an election that opens with their meeting's notice."""

import csv
import json
import re
import shlex
from dataclasses import replace
from datetime import UTC, datetime
from email import message_from_bytes, policy
from pathlib import Path
from urllib.parse import urlencode

import pytest

from quorate_cli.main import main
from quorate_client import Client, NotDone, VoteState
from quorate_office.elections import drafting
from quorate_office.meetings import advance
from quorate_office.meetings.copying import copy_meeting
from quorate_office.meetings.rehearsal import end_practice, rehearse
from quorate_office.results.invitations import count_invitations
from quorate_office.roll.credentials import codes_in
from quorate_office.sealed import announcing
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.encoding import to_base64
from support.nodes.cluster import LocalCluster, eventually
from support.pages.parsing import Reader
from support.pages.scriptless_officer import officer_at_desk
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

OWNERS = """\
name,group,email,weight
Ann,owners,ann@house.test,120
Ben,owners,ben@house.test,95
Cyn,owners,cyn@house.test,60
Dee,owners,,85
"""
MAILED = ["ann", "ben", "cyn"]
MEETING = """\
name = "{name}"
title = "Meeting {name}"
groups = ["owners"]
weighted = true
max_proxies = 2
quorum = {{ at_least = 3 }}
starts = 2040-03-{day}T19:00:00Z
{terms}

[[questions]]
text = "Paint the hall?"
method = "motion"

[[questions]]
text = "Elect a director"
choices = {choices}
in_advance = true
{election}
"""
CANDIDATES = '["Gus Gale", "Hal Hart", "Ivy Ince"]'
GUS, HAL, IVY = range(3)
SEALED = "secret = true"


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
        assert main(["roll", "import", "owners.csv", "--codes", "letters.csv", "--yes"]) == 0
        account = f"--smtp {server.url} --from manager@house.test --rate 10000"
        settings = f"organisation set --url https://vote.house.test --zone UTC {account}"
        assert main(f"{settings} --name House".split()) == 0
        yield folder, server


class Manager:
    """Holds one meeting in the terminal. Its second item opens with the notice."""

    def __init__(self, client, folder, server, capsys, name):
        self.client = client
        self.folder = folder
        self.server = server
        self.name = name
        self.warnings = ""
        self._capsys = capsys

    def run(self, line, exit_code=0):
        code = main(shlex.split(line.replace("AGM", self.name)))
        out, self.warnings = self._capsys.readouterr()
        assert code == exit_code, out + self.warnings
        return out

    def refusal(self, line):
        assert main(shlex.split(line.replace("AGM", self.name))) != 0
        return self._capsys.readouterr().err

    def write(self, election="", *, terms="", day=14, choices=CANDIDATES):
        fields = {"election": election, "terms": terms, "day": day, "choices": choices}
        Path("meeting.toml").write_text(MEETING.format(name=self.name, **fields))

    def plan(self, election="", **fields):
        self.write(election, **fields)
        self.run("meeting create meeting.toml --replace")

    def mail(self, command):
        self.server.mails.clear()
        self.run(f"mail {command} AGM --yes")
        return self.mails()

    def mails(self):
        """Return each reader's only mail about this meeting, by their first name."""
        texts = {}
        for address, content in self.server.mails:
            reader, _, _ = address.partition("@")
            text = text_of(message_from_bytes(content, policy=policy.default))
            if self.name in text:  # a replaced code is also mailed for the other tests' meetings
                assert reader not in texts
                texts[reader] = text
        return texts

    @property
    def item(self):
        return self.client.get_meeting(self.name).item(f"{self.name}-2")

    def cast(self, notice, choice):
        """Vote with the second code of a notice, and return whether the ballot counts."""
        [code] = re.findall(r"Your code for item 2:?\s+([-0-9A-Z ]{26,}[0-9A-Z])", notice)
        key = self.client.voter_by_code(code=code)
        name = self.item.election
        if not self.item.sealed:
            return self.client.cast_vote(name, [[choice]], by=key).outcome.name == "COUNTED"
        file = self.folder / f"{self.name}-{key.name}-{choice}.ballot"
        self.client.seal_vote(self.client.get_sealed_election(name), [[choice]], file, by=key)
        return self.client.cast_sealed(file).is_cast

    def invited(self):
        """Return how many voters of the election have had a mail, a letter, and neither."""
        election = look_up(self.client, self.item.election, as_officer=True)
        with Store(self.folder) as store:
            counts = count_invitations(self.client, store, election, election.parts)
        return counts.mailed, counts.printed, counts.neither


@pytest.fixture
def manager(office, capsys, request):
    folder, server = office
    name = re.sub(r"\W|_", "", request.node.name)[4:][-24:].lower()
    with Client(folder / "cluster") as client:
        yield Manager(client, folder, server, capsys, name)


def words_of(page):
    return " ".join(Reader(page).text.split())


@pytest.mark.parametrize("kind", [SEALED, pytest.param("", marks=pytest.mark.extended)])
def test_owners_vote_from_home_and_in_the_hall(manager, kind):
    manager.plan(kind)
    assert "has not gone out" in manager.refusal("meeting begin AGM --yes")
    assert "Vote now on item 2" in manager.run("mail invite AGM --dry-run")
    assert manager.item.state == VoteState.PREPARED

    notices = manager.mail("invite")
    assert sorted(notices) == MAILED
    election = manager.client.get_election_details(manager.item.election)
    assert election.election.end_time.ToDatetime(UTC) == datetime(2040, 3, 15, 19, tzinfo=UTC)
    assert election.definition.questions[0].quorum.counts == "ballots"
    assert manager.invited() == (3, 0, 1)
    assert manager.mail("invite") == {}
    own_invitation = f"mail invite {shlex.quote(manager.item.election)} --yes"
    assert "goes out with the notice" in manager.refusal(own_invitation)
    manager.run("letters letters.csv --election AGM --not-mailed -o AGM")
    letter = words_of(Path(manager.name, "letters.html").read_text())
    assert "A proxy does not cover this election" in letter
    assert manager.invited() == (3, 1, 0)
    [row] = csv.DictReader(Path(manager.name, "merge.csv").read_text("utf-8-sig").splitlines(True))
    assert row["item_2_code"] in letter
    assert row["item_2_code"] != row["code"]

    assert manager.cast(notices["ann"], GUS)
    assert manager.cast(notices["ben"], HAL)
    manager.run("meeting begin AGM --yes")
    manager.run("meeting check-in AGM Cyn")
    assert manager.client.get_meeting(manager.name).presence.attending.voters == 1
    assert "takes no vote" in manager.refusal("meeting open AGM 2")
    at_door = json.loads(manager.run("meeting link AGM Cyn --json"))
    assert at_door["item_links"]["2"] in notices["cyn"]
    assert manager.cast(notices["cyn"], HAL)
    assert not manager.cast(notices["ann"], HAL)
    assert "close it before you end" in manager.refusal("meeting end AGM --yes")

    assert "Hal Hart" in manager.run("meeting close AGM 2 --yes")
    assert manager.client.get_meeting(manager.name).shown.name == manager.item.name
    manager.run("meeting end AGM --yes")
    assert not list(manager.folder.glob("keys/*.secret"))
    minutes = words_of(manager.run("meeting minutes AGM"))
    assert minutes.count("2. Elect a director") == 2  # among the outcomes, and on the agenda
    assert "Elected: Hal Hart" in minutes
    assert "Voting opened with the notice, and closed" in minutes
    assert "Entitled to vote 4 (weight 360)" in minutes
    assert "ended the voting early" not in minutes
    results = manager.mail("results")["ann"]
    assert "Elected: Hal Hart" in results
    assert "ended the voting early" not in results
    token = manager.client.get_read_token(manager.item.election)
    assert f"#t={to_base64(token)}" in results


@pytest.mark.extended
def test_notice_fixes_the_election_until_it_is_annulled(manager):
    manager.plan()
    first = manager.mail("invite")["ann"]
    manager.plan()  # the same file still fits
    manager.write(choices='["Gus Gale", "Joe Judd"]')
    for change in (
        "meeting create meeting.toml --replace",
        "meeting reword AGM 2 --in-meeting",
        "meeting remove AGM 2 --yes",
    ):
        assert "the notice has fixed this election" in manager.refusal(change)

    manager.run("meeting annul AGM 2 --reason Typo --yes")  # without ballots, it is unopened again
    manager.run("meeting create meeting.toml --replace")
    correction = manager.mail("correction")["ann"]
    assert "Its earlier link and code no longer work" in correction
    assert manager.cast(correction, 1)
    assert re.findall("Your code for item 2.*", first)[0] not in correction


@pytest.mark.extended
def test_postponing_extends_the_election_and_cancelling_annuls_it(manager):
    manager.plan()
    assert manager.cast(manager.mail("invite")["ann"], GUS)
    name = manager.item.election
    for day in (21, 17):  # an earlier start cannot shorten it
        manager.plan(day=day)
        assert look_up(manager.client, name).ends == datetime(2040, 3, 22, 19, tzinfo=UTC)
    manager.run("meeting delete AGM --yes")
    assert look_up(manager.client, name).annulled_because == "The meeting was cancelled."
    assert "cast in advance do not count" in manager.mail("cancellation")["ann"]


@pytest.mark.extended
@pytest.mark.parametrize(
    ("kind", "module", "step"),
    [
        ("", drafting, "save_draft"),
        ("", drafting, "announce"),
        (SEALED, announcing, "review"),
        (SEALED, announcing, "_submit"),
    ],
    ids=["draft", "announce", "review", "submit"],
)
def test_interrupted_notice_sends_nothing_and_can_be_repeated(manager, kind, module, step):
    def fail(*_arguments, **_options):
        raise NotDone("no node answers")

    manager.plan(kind)
    manager.server.mails.clear()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(module, step, fail)
        manager.refusal("mail invite AGM --yes")
    assert not manager.server.mails
    assert not manager.item.has_own_election

    manager.plan(kind, choices='["Gus Gale", "Joe Judd"]')
    assert manager.cast(manager.mail("invite")["ann"], 1)
    [question] = manager.client.get_election_details(manager.item.election).definition.questions
    assert question.choices == ("Gus Gale", "Joe Judd")
    assert not list(manager.client.list_drafts())
    manager.run("meeting delete AGM --yes")


@pytest.mark.extended
def test_withdrawal_paper_and_a_run_off_in_the_hall(manager):
    manager.plan('majority = { more_than = "3/4" }', terms="paper = true")
    notices = manager.mail("invite")
    name = manager.item.election
    manager.run(f"election withdraw-candidate {name} 'Ivy Ince' --yes")
    assert "Candidates: Gus Gale, Hal Hart\n" in manager.mail("remind")["ann"]
    for reader, choice in zip(MAILED, (GUS, HAL, HAL), strict=True):
        assert manager.cast(notices[reader], choice)
    manager.run("meeting begin AGM --yes")
    manager.run("meeting check-in AGM Ann Ben Cyn")
    assert f"paper enter {name}" in manager.run("meeting close AGM 2 --yes")
    manager.run(f"paper finish {name} --yes")
    manager.run("meeting close AGM 2 --yes")

    assert "Run-off" in manager.run("meeting runoff AGM 2 --yes")
    runoff = manager.client.get_meeting(manager.name).current
    assert runoff.presence.voting.voters == 3
    assert runoff.draft.questions[0].choices == ("Gus Gale", "Hal Hart")
    assert re.search(r"2a +\S+-runoff", manager.run("meeting show AGM"))


@pytest.mark.extended
def test_tellers_and_a_secret_election_in_advance_exclude_each_other(manager):
    invite_tellers = "meeting key AGM --teller Tom --teller Tia"
    manager.plan(SEALED)
    assert "would bypass the tellers" in manager.refusal(invite_tellers)
    manager.plan()
    manager.run(invite_tellers)
    manager.plan(SEALED)
    assert "would bypass the tellers" in manager.refusal("mail invite AGM --yes")
    assert not manager.item.has_own_election


@pytest.mark.extended
def test_meeting_without_a_date_sends_no_notice(manager):
    manager.write()
    file = Path("meeting.toml")
    file.write_text(re.sub("starts.*", "", file.read_text()))
    manager.run("meeting create meeting.toml")
    assert "give the meeting a date" in manager.refusal("mail invite AGM --yes")
    manager.plan()
    assert sorted(manager.mail("invite")) == MAILED


@pytest.mark.extended
def test_desk_sends_a_secret_election_once_its_key_is_saved(manager):
    manager.plan(SEALED)
    manager.server.mails.clear()
    page = f"/meeting?name={manager.name}"
    with officer_at_desk(manager.folder) as desk:
        desk.open(page)
        desk.follow("Send invitations")
        assert "Write this passphrase" in desk.press("Send 3 e-mails")
        assert "Save the backup first" in desk.press("Continue")
        assert not manager.server.mails
        [backup_form] = [form for label, form, _ in desk.page.buttons if label == "Save the backup"]
        backup = desk.browser.post(backup_form.action, data=backup_form.filled({})).content
        desk.press("Continue")
        eventually(lambda: len(manager.server.mails) == len(MAILED), "the notices")
        notices = manager.mails()
        election_page = f"/election?{urlencode({'name': manager.item.election})}"
        assert "Not sent" not in desk.open(election_page)
        assert "Send invitations" not in desk.open(election_page)
        assert "Ann" in desk.follow("See the invitations")
        proxy_form = desk.open(f"/meeting/request?name={manager.name}")
        assert "A proxy does not cover this election" in proxy_form

        manager.server.mails.clear()
        desk.open(f"/meeting/codes?name={manager.name}")
        desk.press("Replace", {"misdirected": "Ann"})
        eventually(manager.mails, "the new codes")
        for reader, notice in (notices | manager.mails()).items():
            assert manager.cast(notice, HAL), reader
        assert list(manager.mails()) == ["ann"]

        manager.run("meeting begin AGM --yes")
        desk.open(f"/meeting/door?name={manager.name}&q=Dee")
        assert "Code for item 2" in desk.press("Show code")
        assert "Ballots cast: 3 of 4" in desk.open(page)
        desk.press("Put on the screen: Elect")
        assert "Use the link for item 2" in desk.open(f"/meeting/projector?name={manager.name}")

        for file in manager.folder.glob("keys/*"):  # the desk is lost
            file.unlink()
        desk.open(page)
        desk.close_vote()
        eventually(lambda: "waits for the chair" in desk.open(page), "the count to stop")
        words = backup_form.filled({})["words"]
        fields = {"name": manager.item.election, "passphrase": words}
        desk.browser.post("/secret/restore", data=fields, files={"backup": backup})
        desk.open(election_page)
        desk.press("Count the votes", {"passphrase": words, "sure": "yes"})
        eventually(lambda: manager.item.state == VoteState.PUBLISHED, "the result")
        assert "Hal Hart is elected" in desk.open(page)
        assert "Hal Hart" in desk.open(f"/meeting/projector?name={manager.name}")
        token = manager.client.get_read_token(manager.item.election)
        assert f"#t={to_base64(token)}" in desk.open(f"/meeting/settings?name={manager.name}")


@pytest.mark.extended
def test_copy_and_rehearsal_open_elections_of_their_own(manager):
    manager.plan(SEALED)
    manager.mail("invite")
    client = manager.client
    original = client.get_meeting(manager.name)
    codes = codes_in(manager.folder)
    terms = replace(original.terms, meeting_id=bytes(range(16)))
    copy, _ = copy_meeting(client, codes, terms, ["copy"], bytes(16), original=original)
    rehearsal = rehearse(client, manager.folder, manager.name, b"r" * 16)
    opened = [advance.open_with_notice(client, codes, name) for name in (copy, rehearsal)]
    names = {vote.election for [vote] in opened}
    assert len(names | {manager.item.election}) == 3
    end_practice(client, manager.folder)
    assert manager.item.state == VoteState.OPEN
    for name in (copy, manager.name):
        manager.run(f"meeting delete {name} --yes")


@pytest.mark.extended
def test_late_member_gets_the_link_once_they_are_admitted(manager):
    manager.plan()
    manager.mail("invite")
    manager.run(
        "roll add Eve --group owners --email eve@house.test --weight 70 --codes letters.csv"
    )
    assert "Ask us to add you" in manager.mail("invite")["eve"]
    manager.run(f"election admit {manager.item.election} Eve --yes")
    manager.server.mails.clear()
    manager.run("mail resend AGM Eve --yes")
    assert manager.cast(manager.mails()["eve"], IVY)
