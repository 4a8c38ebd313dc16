"""A hosted desk says how many codes it showed or redirected, and gives no number that it doubts."""

import sqlite3
from contextlib import closing
from dataclasses import replace
from functools import partial

import pytest

from quorate_counting.publishing.code_count import NoCount
from quorate_counting.questions import Question
from quorate_office import sharing
from quorate_office.folder_backup import backup_files
from quorate_office.organisation.settings import change_settings
from quorate_office.results import code_count
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up
from quorate_record.meetings import VoteDraft
from support.nodes.cluster import LocalCluster, eventually
from support.pages.counting_desk import PROVIDER, HostedOffice, words_in
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

HOLDERS = "the server, the office key or the mailbox that sends the invitations could know all"
NUMBER = "The officers' desk showed or redirected"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("code-count") / "cluster"
    with LocalCluster(folder, nodes=1):
        yield folder


@pytest.fixture
def office(cluster, tmp_path):
    with HostedOffice(cluster, tmp_path) as office:
        yield office


def enrol(office, group, size=5):
    """Import a group whose members are called after it, and return their login ids."""
    logins = [f"{group} {name}" for name in ("Ann", "Benedict", "Cyrus", "Dorothea", "Emil")[:size]]
    office.import_list(*(line_of(login, group) for login in logins))
    return logins


def line_of(login, group, email="", account=""):
    handle = login.replace(" ", ".").lower()
    return f"{login},{email or handle + '@club.example'},{group},{account or handle}"


def test_certificate_counts_each_member_once_and_names_the_officers(
    office, cluster, monkeypatch, capsys
):
    ann, ben, cyrus, dorothea, _ = enrol(office, "rowers")
    [outsider] = enrol(office, "guests", size=1)
    office.edit(ann, email="ada@example.org")  # before the election exists
    office.edit(outsider, email="ada2@example.org")
    office.announce("boat", "rowers")
    assert f"{NUMBER} 1 code." in office.read("/election", "boat")

    mallory = office.colleague("Mallory")
    batch = office.prepare_letters("boat", ben, mallory)
    assert f"{NUMBER} 1 code." in office.read("/election", "boat")  # nothing was opened yet
    for path in ("/letters/print", "/letters/table"):
        mallory.get(path, params={"batch": batch}).raise_for_status()
    office.ada.get("/letters/table", params={"batch": office.prepare_letters("boat", ann)})
    office.import_list(
        line_of(cyrus, "rowers", email="ada3@example.org"),
        line_of(dorothea, "rowers", account="ada"),
    )
    assert f"{ann}, {cyrus}" in office.read("/election", "boat")
    office.close_election("boat")
    office.edit("rowers Emil", email="too.late@example.org")

    expected = (
        f"{NUMBER} 4 codes. Redirected by Ada to another e-mail address: 2. "
        "Given to Mallory as letters or a mail merge: 1. "
        "Given to Ada as letters or a mail merge: 1. "
        "Redirected by Ada to another account for signing in: 1."
    )
    certificate = office.read("/certificate", "boat")
    assert expected in certificate
    assert f"Anybody who holds {HOLDERS}" in certificate
    assert ben not in certificate
    assert "4 Codes" in office.read("/certificate", "boat", language="de")
    change_settings(office.folder, lambda stored: replace(stored, language="pl"))
    assert "4 kody" in office.read("/certificate", "boat")

    command = ("election", "certificate", "boat", "--language=en", f"--cluster={cluster}")
    monkeypatch.chdir(office.folder)
    assert expected in words_in(Desk(capsys).type(*command))
    monkeypatch.chdir(cluster)
    elsewhere = words_in(Desk(capsys).type(*command))
    assert NUMBER not in elsewhere
    assert "could know all codes" in elsewhere


def test_erasing_a_member_and_deleting_the_ballots_lower_no_count(office):
    ann, ben = enrol(office, "divers", size=2)
    office.announce("pool", "divers")
    office.edit(ann, email="ada@example.org")
    office.ada.get("/letters/print", params={"batch": office.prepare_letters("pool", ben)})
    office.close_election("pool")
    for login in (ann, ben):
        office.ada.post("/voter/strike", data={"name": login, "sure": "yes"})
        office.ada.post("/voter/erase", data={"name": login, "sure": "yes"})
        assert office.codes.get(login) is None
    assert f"{NUMBER} 2 codes" in office.read("/certificate", "pool")
    office.ada.post("/election/delete", data={"name": "pool", "sure": "yes"})
    assert office.client.get_election("pool").HasField("delete_time")
    assert f"{NUMBER} 2 codes" in office.read("/certificate", "pool")


def test_a_member_who_is_added_again_with_another_address_counts_once_and_by_name(office):
    ann, _ = enrol(office, "archers", size=2)
    enrol(office, "fencers", size=1)
    for email in ("ada@example.org", "ada2@example.org"):
        office.ada.post("/voter/strike", data={"name": ann, "sure": "yes"})
        form = {"display_name": ann, "email": email, "group": "archers", "weight": "1"}
        office.ada.post("/voter/save", data=form).raise_for_status()
    office.announce("range", "archers")
    office.ada.get("/letters/table", params={"batch": office.prepare_letters("range", ann)})
    office.announce("foils", "fencers")
    office.begin_meeting("archery", "archers")
    draft = VoteDraft("Bows", (Question("bows", "Which?", ("Yew", "Ash"), "plurality"),))
    vote = office.client.put_vote("archery", draft).name
    assert office.client.set_attendance("archery", office.codes[ann].number)
    assert office.client.open_vote("archery", vote)

    expected = f"{NUMBER} 1 code. Redirected by Ada to another e-mail address: 1. {ann}"
    assert expected in office.read("/election", vote)
    assert expected in office.read("/election", "range")
    assert f"{NUMBER} 0 codes." in office.read("/election", "foils")


def change_mail_account(office):
    form = {"provider": "other", "server": office.mail_server.url, "sender": "ada@example.org"}
    office.ada.post("/settings/mail", data=form).raise_for_status()


def change_site(office):
    office.ada.post("/settings", data={"name": "Club", "site": "ada.example", "language": "en"})


def connect_provider(office):
    office.ada.post("/settings/sign-in", data=PROVIDER)


def save_office_key(office):
    sharing.share(office.folder, office.desk.settings.cluster, replace=True)
    path = "/settings/sharing/handover"
    office.ada.post(path, data=office.confirmed(path)).raise_for_status()


@pytest.mark.parametrize(
    ("step", "sentence"),
    [
        (change_mail_account, "Redirected by Ada through another mail account: 3."),
        (change_site, "Redirected by Ada to another voting site: 3."),
        (connect_provider, "Redirected by Ada to a new sign-in provider: 3."),
        (save_office_key, "Given to Ada with the office key: 3."),
    ],
)
def test_a_way_to_every_code_counts_them_all(office, step, sentence):
    name = step.__name__
    enrol(office, name, size=3)
    office.announce(name, name)
    assert f"{NUMBER} 0 codes." in office.read("/election", name)
    step(office)
    assert f"{NUMBER} 3 codes. {sentence}" in office.read("/election", name)


def test_an_account_that_an_officer_links_counts_and_an_old_change_does_not(office):
    ann, ben = enrol(office, "anglers", size=2)
    connect_provider(office)
    office.edit(ben, email="moved@example.org")
    store = office.codes.store
    long_ago_us = (code_count.LOOK_BACK_DAYS + 1) * 86_400_000_000
    store.query("UPDATE disclosures SET at_us = at_us - ?", (long_ago_us,))
    office.announce("pond", "anglers")
    assert f"{NUMBER} 0 codes." in office.read("/election", "pond")

    attempt_id = office.refuse_sign_in("ada")
    office.ada.post("/roll/attempt/link", data={"attempt": attempt_id, "member": ann})
    assert "another account for signing in: 1." in office.read("/election", "pond")


def test_a_code_shown_at_the_door_counts_for_the_votes_that_had_not_ended(office):
    ann, ben = enrol(office, "owners", size=2)
    office.begin_meeting("agm", "owners")
    client = office.client
    votes = []
    for login in (ann, ben):
        number = office.codes[login].number
        office.ada.post("/meeting/code", data={"name": "agm", "member": number}).raise_for_status()
        assert client.set_attendance("agm", number)
        draft = VoteDraft("Roof", (Question("roof", "Mend it?", ("Tiles", "Slate"), "plurality"),))
        vote = client.put_vote("agm", draft).name
        eventually(partial(client.open_vote, "agm", vote), "the last vote is counted")
        client.close_election(vote)
        votes.append(vote)
    for count, vote in enumerate(votes, 1):
        assert f"Shown to Ada on the screen: {count}." in office.read("/election", vote)


def test_a_secret_ballots_codes_are_counted_in_a_shared_office(office, cluster, tmp_path_factory):
    ann, ben, _ = enrol(office, "singers", size=3)
    sharing.share(office.folder, cluster, replace=True)
    office.edit(ann, email="ada@example.org")
    office.announce_secret_ballot("choir", "singers")
    office.ada.get("/letters/print", params={"batch": office.prepare_letters("choir", ben)})
    assert f"{NUMBER} 2 codes." in office.read("/election", "choir")
    second_desk = tmp_path_factory.mktemp("second-desk")
    sharing.join(second_desk, cluster, sharing.handover(office.folder))
    assert total_in(office, second_desk, "choir") == 2


def test_no_code_leaves_if_it_cannot_be_recorded(office):
    [ann] = enrol(office, "cyclists", size=1)
    office.announce("tour", "cyclists")
    batch = office.prepare_letters("tour")
    with closing(sqlite3.connect(office.folder / "office.sqlite")) as database:
        database.execute(
            "CREATE TRIGGER broken BEFORE INSERT ON disclosures BEGIN SELECT raise(FAIL, 'x'); END"
        )
    assert office.ada.get("/letters/table", params={"batch": batch}).status_code == 422
    form = {"name": ann, "display_name": ann, "email": "ada@example.org", "group": "cyclists"}
    assert office.ada.post("/voter/save", data=form | {"weight": "1"}).status_code == 422
    assert office.codes[ann].email == "cyclists.ann@club.example"


def test_set_counts_a_member_once_however_many_ballots_their_code_opens(office):
    [climber] = enrol(office, "climbers", size=1)
    hiker, _ = enrol(office, "hikers", size=2)
    office.announce_set("hut", "climbers", "hikers")
    office.edit(climber, email="ada@example.org")
    office.ada.get("/letters/print", params={"batch": office.prepare_letters("hut", climber)})
    office.ada.get("/letters/table", params={"batch": office.prepare_letters("hut", hiker)})
    facts = read_desk_facts(office.client, office.folder, look_up(office.client, "hut"))
    assert facts.code_count.total == 2
    assert (facts.invitations.printed, facts.invitations.exported) == (1, 1)


def total_in(office, folder, name, *, is_hosted=True):
    disclosed = code_count.count_at_desk(office.client, folder, name, is_hosted=is_hosted)
    return disclosed.code_count.total


def test_a_desk_that_cannot_count_gives_no_number(office, tmp_path_factory):
    enrol(office, "skaters", size=2)
    office.announce("lasting", "skaters", codes="lasting")
    assert total_in(office, office.folder, "lasting") == NoCount.LASTING_CODES
    assert NUMBER not in office.read("/election", "lasting")

    office.announce("ended", "skaters")
    office.close_election("ended")
    office.announce("running", "skaters")
    assert total_in(office, office.folder, "running", is_hosted=False) == NoCount.OWN_COMPUTER
    restored = tmp_path_factory.mktemp("restored")
    for name, content in backup_files(office.folder):
        (restored / name).write_bytes(content)
    assert total_in(office, restored, "ended") == 0
    assert total_in(office, restored, "running") == NoCount.RESTORED
    assert total_in(office, office.folder, "running") == 0

    with Store(office.folder) as store:  # as an earlier version has left it
        store.query("DELETE FROM code_counts")
    certificate = office.read("/certificate", "ended")
    assert "it kept no count when the vote was announced" in certificate
    assert "could know all codes" in certificate
    assert NUMBER not in certificate
