"""The desk counts who was invited, claims no zero that it doubts, and asks before an early end."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from itertools import count
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate_cli.options import prompts
from quorate_client import ElectionState, LocalError
from quorate_counting.publishing.code_count import NoCount
from quorate_counting.publishing.desk_facts import NO_FACTS
from quorate_office.elections import manage
from quorate_office.elections.uninvited import count_uninvited
from quorate_office.folder_backup import backup_files
from quorate_office.mail import Kind, Mailer, State, link_requests, printed
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.runs import Runs
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.roll import code_log
from quorate_office.roll.accounts import set_account
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up, running_votes
from support.clubs.districts import KINDS, MEMBERS, Union
from support.clubs.invited import CHAIR, LASTING, invited_club
from support.nodes.cluster import eventually
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]
extended = pytest.mark.extended

SURE = {"sure": "yes"}
NO_SUCH_USER = "550 5.1.1 No such user"
_serials = count()


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    with invited_club(tmp_path_factory.mktemp("club")) as running:
        yield running


@pytest.fixture(scope="module")
def union(club):
    """Two districts in the club's folder. Their members have no addresses."""
    union = Union(club.client, Path.cwd())
    union.enroll({district: in_district(district) for district in MEMBERS})
    return union


@pytest.fixture(scope="module")
def officer(union):
    with officer_at_desk(union.folder) as officer:
        yield officer


@pytest.fixture
def name(club):
    """A new name. All that still runs is annulled afterwards."""
    yield f"vote{next(_serials)}"
    for vote in running_votes(club.client):
        manage.annul(club.client, Path(), vote, "The test is over")


def in_district(district):
    return [f"{district}-{member}" for member in MEMBERS[district]]


def facts_of(club, name, folder=Path()):
    return read_desk_facts(club.client, folder, look_up(club.client, name, meetings=True))


def figures(club, name):
    """Return how many were mailed, had a letter printed, and had neither."""
    return facts_of(club, name).invitations[:3]


def mail_only(club, name, *members):
    for member in members:
        club.run(f"mail resend {name} {member} --yes")


def print_letters(club, name, *members, exit_code=0):
    only = " ".join(f"--only {member}" for member in members)
    output = f"--output letters-{next(_serials)}"
    club.run(f"letters letters.csv --election {name} {only} {output}", exit_code)


def bounce(name, member):
    with MailQueue.open(Path()) as queue:
        [mail] = queue.deliveries(queue.batch_ids(name)[-1], [member])
        assert queue.mark_bounced(mail.token, State.BOUNCED, NO_SUCH_USER, time.time())


def test_only_mail_that_was_taken_and_printed_letters_count(club, name):
    club.announce(name)
    assert facts_of(club, name).invitations[:4] == (0, 0, 5, 0)
    club.server.script["RCPT", "eli@club.test"].append(NO_SUCH_USER)
    began_s = int(time.time())
    club.invite(name)
    assert figures(club, name) == (4, 0, 1)
    bounce(name, "Di")
    assert figures(club, name) == (3, 0, 2)
    print_letters(club, name, "Ada", "Di")
    invitations = facts_of(club, name).invitations
    assert invitations[:3] == (3, 1, 1)
    assert began_s <= invitations.last_first_us / 1e6 <= time.time()


def test_mail_that_is_still_queued_is_no_invitation(club, name):
    club.announce(name)
    mail_only(club, name, "Ada")
    [batch] = Mailer(Path()).batches(name)
    assert batch.counts[State.WAITING] == 4
    assert figures(club, name) == (1, 0, 4)


def test_later_mail_does_not_move_the_time_of_the_first_invitation(club, name):
    club.announce(name)
    club.invite(name)
    an_hour_ago = int(time.time()) - 3600
    with MailQueue.open(Path()) as queue:
        [batch] = queue.batch_ids(name)
        update = "UPDATE mail_deliveries SET changed = ? WHERE batch = ?"
        queue.store.query(update, (an_hour_ago, batch))
    mail_only(club, name, "Ada")
    club.mail("remind", name)
    assert facts_of(club, name).invitations[:4] == (5, 0, 0, an_hour_ago * 1_000_000)


def test_reminder_and_requested_link_count_as_a_first_mail(club, name):
    club.announce(name)
    link_requests.take_request(Path(), "bo@club.test", "192.0.2.1", time.time())
    link_requests.send_requested(Path(), lambda: nullcontext(club.client), lambda: Mailer(Path()))
    assert figures(club, name) == (1, 0, 4)
    club.mail("remind", name)
    assert figures(club, name) == (5, 0, 0)


def test_invitation_with_a_replaced_code_counts_again_once_the_new_code_is_out(club, name):
    club.announce(name)
    club.invite(name)
    club.run(f"election replace-code {name} Ada")
    assert figures(club, name) == (4, 0, 1)
    print_letters(club, name, "Ada")
    assert figures(club, name) == (4, 1, 0)


def test_mail_that_leaves_after_the_end_does_not_count(club, name):
    club.announce(name)

    def end_voting():
        club.client.close_election(name)
        ended_s = club.client.get_election(name).end_time.seconds
        eventually(lambda: time.time() > ended_s + 1, "the second of the end has passed")

    def end_voting_meanwhile():
        with ThreadPoolExecutor() as pool:  # the mail server's thread runs an event loop
            pool.submit(end_voting).result()

    club.server.script["DATA", "ada@club.test"].append(end_voting_meanwhile)
    club.run(f"mail resend {name} Ada --yes")
    assert Mailer(Path()).batches(name)[0].counts[State.SENT] == 1
    assert figures(club, name) == (0, 0, 5)


def test_codes_for_a_mail_merge_are_neither_invitations_nor_their_lack(club, name):
    club.announce(name)
    mail_only(club, name, "Ada")
    club.run(f"election codes {name} --output {name}.csv")
    invitations = facts_of(club, name).invitations
    assert (*invitations[:3], invitations.exported) == (1, 0, 0, 4)


def test_figures_outlast_erasure_packing_forgetting_and_deletion(club, name):
    club.announce(name)
    for latecomer in ("Fay", "Gil"):
        address = f"{latecomer.lower()}@club.test"
        club.run(f"election admit {name} {latecomer} --new --email {address} --group members --yes")
    mail_only(club, name, "Ada", "Bo", "Fay")
    print_letters(club, name, "Cal")
    club.finish(name)
    facts = facts_of(club, name)
    assert facts.invitations[:3] == (3, 1, 3)
    for step in (
        "roll erase Fay --codes letters.csv --yes",
        "roll erase Gil --codes letters.csv --yes",
        f"mail pack {name}",
        f"mail forget {name} --yes",
        f"election delete {name} --yes",
    ):
        club.run(step)
        assert facts_of(club, name) == facts, step


def test_figures_outlast_forgetting_mail_that_was_never_packed(club, name):
    club.announce(name)
    club.invite(name)
    club.run(f"mail forget {name} --yes")
    assert figures(club, name) == (5, 0, 0)


def test_runoff_and_a_name_that_is_used_again_have_their_own_invitations(club, name):
    club.announce(name)
    club.invite(name)
    club.run(f"election annul {name} --reason 'A typo' --yes")
    club.announce(name, question=f'{CHAIR}\nmajority = {{ more_than = "1/2" }}')
    assert figures(club, name) == (0, 0, 5)
    club.invite(name)
    for member, choice in (("Ada", "Ann"), ("Bo", "Ben"), ("Cal", "Cyn")):
        club.vote(name, member, choice)
    club.finish(name)
    club.run(f"election runoff {name} --for 3d --yes")
    assert figures(club, name) == (5, 0, 0)
    assert figures(club, f"{name}-runoff") == (0, 0, 5)


def test_store_that_cannot_know_gives_no_figures(club, name, tmp_path, monkeypatch):
    club.announce(f"{name}-lasting", LASTING)
    club.announce_without_electorate(f"{name}-earlier")
    for unknown in (f"{name}-lasting", f"{name}-earlier"):
        assert facts_of(club, unknown).invitations is None

    club.announce(name)
    assert facts_of(club, name, tmp_path) == NO_FACTS
    assert not any(tmp_path.iterdir())
    Store(tmp_path).close()
    elsewhere = facts_of(club, name, tmp_path)
    assert (elsewhere.invitations, elsewhere.code_count.total) == (None, NoCount.OWN_COMPUTER)

    monkeypatch.setattr(code_log, "_append", Mock(side_effect=LocalError("the disk is full")))
    club.run(f"election replace-code {name} Ada")
    assert facts_of(club, name).invitations is None


def test_backup_has_the_figures_of_the_elections_that_had_ended(club, name, tmp_path):
    club.announce(name)
    club.invite(name)
    club.finish(name)
    club.announce(f"{name}-running")
    for file_name, content in backup_files(Path()):
        (tmp_path / file_name).write_bytes(content)
    assert facts_of(club, name, tmp_path) == facts_of(club, name)
    assert facts_of(club, f"{name}-running", tmp_path).invitations is None


def test_meeting_counts_its_present_members_for_all_its_votes(club, name):
    club.run("roll add Hap --group members --codes letters.csv")
    club.plan(name)
    assert figures(club, name) == (0, 0, 6)
    club.run("roll remove Hap")
    club.invite(name)
    club.run(f"election replace-code {name} Ada")
    assert figures(club, name) == (5, 0, 0)

    club.run(f"meeting begin {name} --yes")
    club.run(f"meeting check-in {name} Ada")
    [vote] = club.client.get_meeting(name).votes
    assert club.client.open_vote(name, vote.name)
    assert figures(club, vote.name) == (5, 0, 0)
    assert club.client.close_election(vote.name)
    club.run(f"meeting end {name} --yes")
    club.await_result(vote.name)
    club.run(f"election delete {vote.name} --yes")
    assert figures(club, name) == (5, 0, 0)


@pytest.mark.parametrize("kind", [KINDS["plain"], pytest.param(KINDS["secret"], marks=extended)])
def test_set_counts_each_member_once_and_those_who_could_vote_twice(club, union, name, kind):
    common, north, south = union.announce(name, kind)
    has_voted, has_not_voted, stays, _ = in_district("North")
    print_letters(club, name, has_voted, has_not_voted, stays)
    union.vote(north, has_voted)
    union.vote(common, has_not_voted)
    for member in (has_voted, has_not_voted):
        club.run(f"roll edit {member} --group South --codes letters.csv")
        club.run(f"election admit {name} {member} --yes")
    try:
        whole = facts_of(club, name)
        assert (whole.invitations[:3], whole.in_two_districts) == ((0, 3, 5), 1)
        assert figures(club, north) == (0, 3, 1)
        assert figures(club, south) == (0, 2, 4)
        assert facts_of(club, south).in_two_districts == 1

        with Store(Path()) as store:  # as an earlier release has left it
            starts = store.query("SELECT * FROM code_logs")
            store.query("DELETE FROM code_logs")
            earlier = facts_of(club, name)
            for start in starts:
                store.query("INSERT INTO code_logs VALUES (?, ?, ?, ?)", start)
        assert (earlier.invitations, earlier.in_two_districts) == (None, 1)

        if kind == KINDS["plain"]:
            club.run(f"election close {name} --yes")
            for part in (common, north, south):
                club.await_result(part)
            club.run(f"election delete {name} --yes")
            assert facts_of(club, name) == whole
    finally:
        for member in (has_voted, has_not_voted):
            club.run(f"roll edit {member} --group North --codes letters.csv")


def test_command_asks_again_while_members_are_uninvited(club, name, monkeypatch):
    club.announce(name)
    mail_only(club, name, "Ada", "Bo")
    answers = Mock(side_effect=[True, False])
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(prompts, "agrees", answers)
    assert "3 members have not been invited" in club.run(f"election close {name}", exit_code=130)
    assert club.client.get_election(name).state == ElectionState.OPEN

    club.invite(name)
    answers.side_effect = [True]
    assert "invited" not in club.run(f"election close {name}")


def test_mail_that_missed_a_member_with_a_lasting_code_leaves_them_uninvited(club, name):
    club.announce(name, LASTING)
    vote = look_up(club.client, name, as_officer=True)
    assert count_uninvited(club.client, Path(), vote) == 0  # they may have had their codes before
    club.mail("invite", name)
    bounce(name, "Di")
    assert count_uninvited(club.client, Path(), vote) == 1


def test_members_whom_mail_missed_are_found_again_only_after_a_change(club, name, monkeypatch):
    def count_due(*, signs_in=False):
        [invitation] = Mailer(Path()).batches(vote)
        return printed.count_letters(Path(), vote, invitation, signs_in=signs_in)[1]

    club.announce(name, LASTING)
    vote = look_up(club.client, name, as_officer=True)
    club.mail("invite", name)
    assert count_due() == 0
    bounce(name, "Di")
    assert count_due() == 1
    with monkeypatch.context() as patch:
        patch.setattr(printed, "_find_unreached", Mock(side_effect=AssertionError))
        assert count_due(signs_in=True) == 1
        club.run("roll list")  # as any page may, this brings the copy of the roll up to date
        assert count_due() == 1
    club.run("roll edit Di --email di@elsewhere.test --codes letters.csv")
    club.run("roll list")
    try:
        assert count_due() == 0
    finally:
        club.run("roll edit Di --email di@club.test --codes letters.csv")
    club.run("roll list")
    assert count_due() == 1
    codes = CodeList(Path("letters.csv"))
    set_account(codes, "Di", "di")
    try:
        assert (count_due(), count_due(signs_in=True)) == (1, 0)
    finally:
        set_account(codes, "Di", "")


def test_page_leads_with_the_uninvited_and_asks_again_before_the_end(club, officer, name):
    club.announce(name)
    club.invite(name)
    club.vote(name, "Ada", "Ann")
    page = f"/election?name={name}"
    assert "not invited" not in officer.open(page)

    club.run(f"election replace-code {name} Bo")
    assert "Next step 1 member is not invited" in officer.open(page)
    assert {"Send invitations", "Print letters"} <= officer.page.links.keys()
    assert "1 member is not invited" in officer.press("End voting now", SURE)
    assert club.client.get_election(name).state == ElectionState.OPEN
    officer.press("End voting anyway")
    assert club.client.get_election(name).state != ElectionState.OPEN


@extended
def test_page_leads_with_the_members_whose_mail_waits_for_the_daily_limit(club, officer, name):
    club.announce(name)
    mail_only(club, name, "Ada")
    club.run("organisation set --daily-limit 1")
    try:
        officer.open(f"/mail?election={name}&kind=invitation")
        officer.press("Send")
        page = f"/election?name={name}"
        eventually(lambda: "4 members are not invited" in officer.open(page), "the mail waits")
        with MailQueue.open(Path()) as queue:
            assert Runs(queue.store).for_everybody(name, Kind.INVITATION)
    finally:
        club.run("organisation set --daily-limit 0")


def test_desk_ends_voting_at_once_when_everybody_is_invited(club, officer, name):
    club.announce(name)
    club.invite(name)
    officer.open(f"/election?name={name}")
    officer.press("End voting now", SURE)
    assert club.client.get_election(name).state != ElectionState.OPEN


def test_page_of_a_set_leads_with_the_uninvited_although_somebody_has_voted(union, officer, name):
    common, *_ = union.announce(name)
    union.vote(common, in_district("North")[0])
    assert "Next step 8 members are not invited" in officer.open(f"/election?name={name}")
