"""Nobody takes a director's place unnoticed, and a decision names its committee."""

from datetime import UTC, datetime
from email import message_from_bytes, policy

import pytest

from quorate_office.committees.membership import Committees
from quorate_office.jobs import committees
from quorate_office.jobs.single_mail import SingleMailJob
from quorate_office.mail import Kind, Mailer, Request
from quorate_office.organisation.settings import Organisation
from quorate_office.results.decisions import describe_decision
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.directory import Directory
from quorate_office.roll.members import add_member, edit_member, remove_member
from support.clubs.board import YES, Board
from support.clubs.electorates import import_members
from support.clubs.invited import USUAL, invited_club
from support.nodes.cluster import LocalCluster
from support.pages.counting_desk import HostedOffice, words_in
from support.pages.scriptless_officer import officer_at_desk
from support.services.mail_server import text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

DIRECTORS = ["Ada Ash", "Bo Birch", "Cal Cole"]
LONG_WORDING = "Sell the boathouse to the highest bidder, " * 3 + "and keep the boats."


class Office(HostedOffice):
    """A hosted desk whose club has the committee "Hardship fund", and Fay, who is not in it."""

    def __init__(self, cluster, folder):
        super().__init__(cluster, folder)
        import_members(self.client, folder, [*DIRECTORS, "Fay Fox"])
        page = self.ada.post("/roll/set/create", data={"name": "Hardship fund"})
        self.set_id = page.url.params["set"]
        self.change("add", member=DIRECTORS)

    def change(self, verb, **fields):
        self.ada.post(f"/roll/set/{verb}", data={"set": self.set_id, **fields}).raise_for_status()

    def page(self, path):
        return words_in(self.ada.get(path).raise_for_status().text)

    def mailer(self):
        return Mailer(self.folder, Organisation.load(self.folder))

    def take_mails(self):
        """Return the subject and text of the mails since the last call, each with its address."""
        mails = []
        for address, content in self.mail_server.mails:
            mail = message_from_bytes(content, policy=policy.default)
            mails.append((address, " ".join(f"{mail['Subject']} {text_of(mail)}".split())))
        self.mail_server.mails.clear()
        return mails

    def send(self, name, kind):
        """Send an election's mail, and return its first reader's text."""
        self.mailer().send(self.client, Request(name, kind))
        _, text = self.take_mails()[0]
        return text

    def run_jobs(self):
        """Do what a desk does in the background, and return the mails."""
        committees.follow_member_list(self.folder, self.desk.connect, self.mailer)
        SingleMailJob(self.folder, self.desk.connect, self.mailer).send_due()
        return self.take_mails()


@pytest.fixture
def office(tmp_path):
    cluster = tmp_path / "cluster"
    folder = tmp_path / "desk"
    folder.mkdir()
    with LocalCluster(cluster, nodes=1), Office(cluster, folder) as hosted:
        yield hosted


def test_stand_in_for_one_decision_is_shown_mailed_and_logged(office):
    cals_address = office.codes["Cal Cole"].email
    office.edit("Fay Fox", display_name="Cal Cole")
    office.change("remove", member="Cal Cole")
    office.change("add", member="Fay Fox")
    board = Board(office.client, office.folder, ["Ada Ash", "Bo Birch", {"login": "Fay Fox"}])
    board.open("pay", "Pay the treasurer.")
    office.edit("Fay Fox", display_name="Fay Fox")
    office.change("remove", member="Fay Fox")
    office.change("add", member="Cal Cole")
    board.vote("pay", dict.fromkeys(["Ada Ash", "Bo Birch", "Fay Fox"], YES))
    board.finish("pay")

    assert "took you out of “Hardship fund”" in dict(office.run_jobs())[cals_address]
    names = "Ada Ash, Bo Birch, Cal Cole (login id Fay Fox)"
    assert names in office.send("pay", Kind.RESULTS)
    for path in ("/election?name=pay", "/certificate?name=pay", "/decisions", "/decisions.csv"):
        assert names in office.page(path), path
    log = office.page("/log")
    assert "Ada via registrar took Cal Cole out of the committee Hardship fund" in log
    assert "added Fay Fox to the committee Hardship fund" in log


def test_decision_keeps_the_name_that_its_committee_had(office):
    board = Board(office.client, office.folder, DIRECTORS)
    board.open("sale", LONG_WORDING, title=LONG_WORDING[:50] + "…")
    Board(office.client, office.folder, DIRECTORS[:2]).open("private", "Meet for lunch.")
    office.change("rename", name="Social fund")
    office.change("delete", sure="yes")
    assert describe_decision(office.client, "private", "").committee == ""

    named = "Board or committee: Hardship fund"
    invitation = office.send("sale", Kind.INVITATION)
    assert named in invitation
    assert invitation.count(LONG_WORDING[:50]) == 2, "once in the subject, and once in the text"
    assert named in office.send("sale", Kind.REMINDER)
    board.vote("sale", dict.fromkeys(DIRECTORS, YES))
    board.finish("sale")
    result = office.send("sale", Kind.RESULTS)
    assert named in result
    assert result.count(LONG_WORDING[:50]) == 2
    year = datetime.now(UTC).year
    certificate = office.page("/certificate?name=sale")
    assert f"Board or committee Hardship fund Number {year}/1" in certificate
    for path in ("/decisions", "/decisions/print", "/decisions.csv"):
        assert "Hardship fund" in office.page(path), path
    assert "Adopted" in office.page("/")
    assert "Result published" not in office.page("/")
    for path in ("/election?name=sale", "/ballot?name=sale"):
        assert office.page(path).count(LONG_WORDING[:50]) == 2, "once in the window's title"
    office.client.annul_election("sale", reason="A mistake")
    assert named in office.send("sale", Kind.CANCELLATION)


@pytest.mark.extended
def test_deleting_a_committee_tells_every_member_once(office):
    office.change("delete", sure="yes")
    addresses = [address for address, _ in office.run_jobs()]
    assert sorted(addresses) == sorted(office.codes[name].email for name in DIRECTORS)
    assert office.run_jobs() == []
    assert "deleted the committee Hardship fund" in office.page("/log")


@pytest.mark.extended
def test_director_who_is_removed_from_the_member_list_is_told(office):
    cals_address = office.codes["Cal Cole"].email
    remove_member(office.client, "Cal Cole")
    [(address, text)] = office.run_jobs()
    assert address == cals_address
    assert "took you out of “Hardship fund”" in text
    assert "took Cal Cole out of the committee Hardship fund, after their" in office.page("/log")


@pytest.mark.extended
def test_new_address_does_not_keep_a_director_from_hearing(office):
    cals_address = office.codes["Cal Cole"].email
    edit_member(office.client, office.codes, "Cal Cole", email="otto@club.example")
    office.change("remove", member="Cal Cole")
    office.change("add", member="Cal Cole")
    assert "no longer come to this address" in dict(office.run_jobs())[cals_address]


@pytest.mark.extended
def test_committee_of_an_earlier_release_gets_its_addresses_without_any_mail(office):
    office.codes.store.query("DELETE FROM set_addresses")
    assert office.run_jobs() == []
    edit_member(office.client, office.codes, "Cal Cole", email="otto@club.example")
    assert len(office.run_jobs()) == 1


@pytest.mark.extended
def test_change_that_changes_nothing_leaves_no_row(office):
    before = len(office.client.read_audit_log().actions)
    changes = Committees(Directory(office.client, office.codes))
    changes.add(office.set_id, DIRECTORS)
    changes.remove(office.set_id, "Fay Fox")
    changes.rename(office.set_id, "Hardship fund")
    assert len(office.client.read_audit_log().actions) == before


@pytest.mark.extended
def test_new_member_who_looks_like_a_removed_director_has_a_login_id(office):
    look_alike = "CaI Cole"
    remove_member(office.client, "Cal Cole")
    add_member(office.client, office.codes, look_alike, namesake=True)
    voters = [{"login": "Ada Ash"}, {"login": look_alike}]
    Board(office.client, office.folder, voters).decide("pay", "Pay the treasurer.", {})
    assert f"Ada Ash, {look_alike} (login id {look_alike})" in office.send("pay", Kind.RESULTS)


@pytest.mark.extended
def test_meetings_roll_call_and_the_commands_show_a_borrowed_name(tmp_path):
    with invited_club(tmp_path) as club:
        club.plan("agm", f"{USUAL}\nroll_call = true")
        club.invite("agm")
        club.run("roll edit Eli --name Cal --codes letters.csv")
        club.run("meeting begin agm --yes")
        club.run("meeting check-in agm Ada eli@club.test")
        club.run("meeting open agm 1")
        [vote] = club.client.get_meeting("agm").votes
        club.vote("agm", "Eli", "Yes", in_vote=vote.name)
        club.run("meeting close agm")
        club.await_result(vote.name)
        assert "Cal (login id Eli)" in words_in(club.run("meeting minutes agm"))
        with officer_at_desk(tmp_path) as desk:
            assert "(login id Eli)" in desk.open("/meeting?name=agm")

        changes = Committees(Directory(club.client, codes_in(tmp_path)))
        changes.add(changes.create("Board"), ["Ada", "Eli"])
        Board(club.client, tmp_path, ["Ada", {"login": "Eli"}]).decide("pay", "Pay.", {})
        assert "Cal (login id Eli)" in club.run("election result pay")
        certificate = words_in(club.run("election certificate pay"))
        assert "Cal (login id Eli)" in certificate
        assert f"Board or committee Board Number {datetime.now(UTC).year}/1" in certificate
