"""Mail and letters of elections and meetings that have their own voters and codes."""

import re
import time
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from threading import Event
from unittest.mock import Mock

import pytest

from quorate_cli.main import main
from quorate_client import Client, NotFound, Profile, reading_with
from quorate_office.elections.corrections import post_notice, replace_code
from quorate_office.letters.describing import election_from_cluster
from quorate_office.mail import Kind, Mailer, Request, entries, link_requests
from quorate_office.mail.runs import Runs
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.members import add_member, remove_member
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.encoding import from_base64
from support.nodes.cluster import LocalCluster, eventually
from support.processes.cli_user import Desk
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CODES = Path("letters.csv")
ELECTION = """\
name = "board"
groups = ["members"]
codes = "{codes}"
audience = "members"
close_by_hand = true
ends = {ends}
{more}
[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Bo"]
"""


@pytest.fixture
def server():
    with MailServer() as running:
        yield running


@pytest.fixture
def officer(tmp_path, monkeypatch, capsys, server):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(entries, "LOOK_EVERY_S", 0)
    rows = [f"{name},members,{name.lower()}@example.org" for name in ("Ada", "Ben", "Cyn", "Dan")]
    Path("members.csv").write_text("\n".join(("name,group,email", *rows, "Eve,members,")))
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster:
        monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
        assert main(["roll", "import", "members.csv", f"--codes={CODES}"]) == 0
        account = MailAccount(server.url, sender="vote@example.org")
        Organisation("Club", site="https://vote.example.org", mail=account).save(tmp_path)
        yield Desk(capsys)


@pytest.fixture
def client(officer):  # noqa: ARG001 - it starts the cluster
    with Client("cluster") as connected:
        yield connected


def write(codes="election", more='sealed = false\ntitle = "The board"'):
    ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    Path("board.toml").write_text(ELECTION.format(codes=codes, ends=ends.isoformat(), more=more))


def last_text(server, name):
    return text_of(server.to(f"{name.lower()}@example.org")[-1])


def key_in_mail(client, server, name):
    return client.voter_by_code(code=re.search(r"code=(\w+)", last_text(server, name))[1])


def newly_mailed(server, officer, *words):
    before = len(server.mails)
    officer.type("mail", *words, "--yes")
    return [address.partition("@")[0] for address in server.recipients[before:]]


def check_summaries(client, name="board", kinds=(Kind.INVITATION, Kind.REMINDER)):
    mailer = Mailer(Path())
    for request in (Request(name, kind) for kind in kinds):
        plan, summary = mailer.plan(client, request), mailer.summary(client, request)
        assert (summary.counts, summary.to_send) == (plan.counts, len(plan.pending))
        assert summary.audience.skipped == plan.audience.skipped


def add(client, name):
    email = f"{name.lower()}@example.org"
    add_member(client, open_codes(CODES), name, email=email, group="members")


@pytest.mark.parametrize("codes", ["election", pytest.param("lasting", marks=pytest.mark.extended)])
def test_mail_follows_changes_to_the_electorate(officer, client, server, codes):
    write(codes)
    officer.type("election", "draft", "board.toml")
    officer.type("election", "announce", "board", "--yes")
    electorate = Electorate.of(client, open_codes(CODES), "board")
    check_summaries(client)
    remove_member(client, "Dan")
    add(client, "Fay")
    check_summaries(client)

    def replace_a_waiting_code(progress):
        if progress.sent == 1:
            replace_code(client, open_codes(CODES), look_up(client, "board"), "Ben", replaces=1)

    Mailer(Path()).send(client, Request("board"), progress=replace_a_waiting_code)
    assert server.recipients == [f"{name}@example.org" for name in ("ada", "ben", "cyn", "dan")]
    for name in ("Ben", "Dan"):
        assert client.cast_vote("board", [[0]], by=key_in_mail(client, server, name)).receipt
    assert electorate.voted() == {"Ben", "Dan"}
    check_summaries(client)
    electorate.admit(["Fay"])
    replace_code(client, open_codes(CODES), look_up(client, "board"), "Cyn")
    check_summaries(client)
    assert newly_mailed(server, officer, "invite", "board") == ["cyn", "fay"]
    assert newly_mailed(server, officer, "remind", "board") == ["ada", "cyn", "fay"]
    assert newly_mailed(server, officer, "resend", "board", "dan@example.org") == ["dan"]
    check_summaries(client)

    assert "has not moved" in officer.type("mail", "extension", "board", exit_code=6)
    for days in (2, 3):
        client.extend_as_officer("board", end_time=datetime.now(UTC) + timedelta(days=days))
        assert len(newly_mailed(server, officer, "extension", "board")) == 5
        assert newly_mailed(server, officer, "extension", "board") == []
    assert f"{datetime.now(UTC) + timedelta(days=3):%A, %-d %B}" in last_text(server, "Ada")
    check_corrections(officer, client, server)
    link_requests.take_request(Path(), "dan@example.org", "", time.time())
    link_requests.send_requested(Path(), partial(Client, "cluster"), partial(Mailer, Path()))
    letters = {each.name: each.code for each in electorate.letters()}
    assert f"code={letters['Dan']}" in last_text(server, "Dan")
    assert "Somebody entered your address" in last_text(server, "Dan")
    officer.type("letters", str(CODES), "--election", "board", "--not-mailed")
    assert re.findall(r"code=(\w+)", Path("letters/merge.csv").read_text()) == [letters["Eve"]]
    stored = b"".join(each.read_bytes() for each in Path().glob("office.*")) + CODES.read_bytes()
    assert (letters["Ada"].encode() in stored) == (codes == "lasting")
    assert "give --election its name" in officer.type(
        "letters", str(CODES), "--election", "board.toml", "-o", "more", exit_code=6
    )

    client.close_election("board")
    assert len(newly_mailed(server, officer, "results", "board")) == 5
    token = re.search(r"/result\?name=board#t=(\S+)", last_text(server, "Dan"))[1]
    with Client(replace(Profile.load("cluster"), officers={})) as reader:
        with pytest.raises(NotFound):
            reader.get_election("board")
        with reading_with(from_base64(token)):
            assert reader.get_election("board").turnout.voted == 2


def test_the_result_is_mailed_with_one_listing_each_of_entries_and_voters_and_no_polling(
    officer, client, monkeypatch
):
    write()
    officer.type("election", "draft", "board.toml")
    officer.type("election", "announce", "board", "--yes")
    client.close_election("board")
    request = Request("board", Kind.RESULTS)
    Mailer(Path()).summary(client, request)  # as the form's page does
    for name in ("list_entries", "get_roll_log"):
        monkeypatch.setattr(client, name, Mock(wraps=getattr(client, name)))
    assert Mailer(Path()).send(client, request).progress.sent == 4
    filters = [call.kwargs.get("voted_in", "") for call in client.list_entries.call_args_list]
    assert sorted(filters) == ["", "board"]
    assert client.get_roll_log.call_count == 0


def test_result_mail_says_whether_a_ballot_stands_in_the_readers_name(officer, client, server):
    write(more='sealed = false\ntitle = "The board"\npaper = "1d"')
    officer.type("election", "draft", "board.toml")
    officer.type("election", "announce", "board", "--yes")
    newly_mailed(server, officer, "invite", "board")
    assert client.cast_vote("board", [[0]], by=key_in_mail(client, server, "Ada")).receipt
    officer.type("paper", "mark", "board", "Ben")
    client.close_election("board")
    Path("papers.csv").write_text("q1\nBo\n")
    officer.type("paper", "enter", "board", "papers.csv", "--teller=Tia", "--teller=Tom", "--yes")
    eventually(lambda: client.get_results("board").result, "the result")
    newly_mailed(server, officer, "results", "board")
    assert "A ballot was cast in your name. If you did not vote, tell" in last_text(server, "Ada")
    assert "An officer has noted that you voted on paper" in last_text(server, "Ben")
    assert "No ballot was cast in your name." in last_text(server, "Cyn")


@pytest.mark.extended
@pytest.mark.parametrize("sees_voters", [True, False])
def test_result_mail_of_a_secret_ballot_tells_only_what_officers_may_see(
    officer, client, server, sees_voters
):
    write(more=f'key_holder = "officer"\nofficers_see_voters = {str(sees_voters).lower()}')
    officer.type("election", "announce", "board.toml", "--yes")
    newly_mailed(server, officer, "invite", "board")
    election = client.get_sealed_election("board")
    for name in ("Ada", "Ben", "Cyn"):
        ballot = Path(f"{name}.ballot")
        client.seal_vote(election, [[0]], ballot, by=key_in_mail(client, server, name))
        assert client.cast_sealed(ballot).is_cast
    officer.type("election", "close", "board", "--yes")
    officer.type("election", "open", "board", "--yes")
    newly_mailed(server, officer, "results", "board")
    look = "To see whether a secret ballot was cast in your name"
    assert ("A ballot was cast in your name" if sees_voters else look) in last_text(server, "Ada")
    assert ("No ballot was cast in your name" if sees_voters else look) in last_text(server, "Dan")


def test_an_address_book_notices_changes_after_its_listing(officer, client):
    write()
    officer.type("election", "draft", "board.toml")
    officer.type("election", "announce", "board", "--yes")
    election, _ = election_from_cluster(client, look_up(client, "board", meetings=True))
    book = entries.address_book(client, open_codes(CODES), election)
    [ada, *_] = book.letters()
    replace_code(client, open_codes(CODES), look_up(client, "board"), "Ada")
    assert book.letters(["Ada"])[0].code != ada.code
    book.letters()
    codes = open_codes(CODES)
    codes.update("Ada", email="new@example.org")
    codes.save()
    assert book.letters(["Ada"])[0].email == "new@example.org"


def test_a_secret_ballots_reminder_skips_voters_whom_officers_see(officer, client, server):
    write(more='key_holder = "officer"\nofficers_see_voters = true')
    officer.type("election", "announce", "board.toml", "--yes")
    assert len(newly_mailed(server, officer, "invite", "board")) == 4
    text, entry = last_text(server, "Ada"), Electorate.of(client, open_codes(CODES), "board").entry
    assert f"Your number: {entry('Ada').number}" in text
    assert not re.search("(?i)trustee|weight|[0-9a-f]{32}", text)
    assert Mailer(Path()).summary(client, Request("board")).audience.is_verified
    election = client.get_sealed_election("board")
    client.seal_vote(election, [[0]], Path("ada.ballot"), by=key_in_mail(client, server, "Ada"))
    assert client.cast_sealed(Path("ada.ballot")).is_cast
    check_summaries(client)
    assert newly_mailed(server, officer, "remind", "board") == ["ben", "cyn", "dan"]
    assert "has not moved" in officer.type("mail", "extension", "board", exit_code=6)
    later = datetime.now(UTC) + timedelta(days=3)
    officer.type("election", "extend", "board", "--end", later.isoformat(timespec="seconds"))
    assert len(newly_mailed(server, officer, "extension", "board")) == 4
    assert f"{later:%A, %-d %B}" in last_text(server, "Ada")


def test_a_meetings_invitation_follows_the_member_list(officer, client, server):
    terms = 'name = "agm"\ntitle = "AGM"\ngroups = ["members"]\ncodes = "election"\n'
    Path("agm.toml").write_text(f'{terms}[[questions]]\ntext = "Pay?"\nmethod = "motion"\n')
    officer.type("meeting", "create", "agm.toml")
    check_summaries(client, "agm", [Kind.INVITATION])
    remove_member(client, "Dan")
    add(client, "Fay")
    check_summaries(client, "agm", [Kind.INVITATION])
    assert newly_mailed(server, officer, "invite", "agm") == ["ada", "ben", "cyn", "fay"]
    assert open_codes(CODES)["Fay"].code not in last_text(server, "Fay")
    assert client.my_meeting("agm", by=(fay := key_in_mail(client, server, "Fay"))).is_member

    officer.type("meeting", "begin", "agm")
    assert client.set_attendance("agm", open_codes(CODES)["Fay"].number)
    officer.type("meeting", "open", "agm")
    assert client.cast_vote(client.get_meeting("agm").current.name, [[0]], by=fay)
    edit = ("roll", "edit", "Fay", "--email", "f@example.org", f"--codes={CODES}")
    told = officer.type(*edit, exit_code=3)
    assert re.search("still works.*replace the code after the vote", told)


def check_corrections(officer, client, server):
    assert "has no notice" in officer.type("mail", "correction", "board", exit_code=6)
    gone = client.get_election_details("board").definition.questions[0].choices[1]
    for command, text in (("notice", "Vote {soon}."), ("withdraw-candidate", gone)):
        assert "quorate mail correction" in officer.type(
            "election", command, "board", text, "--yes"
        )
        assert len(newly_mailed(server, officer, "correction", "board")) == 5
        assert newly_mailed(server, officer, "correction", "board") == []
    news = f"{gone} has withdrawn and cannot be chosen.\n\nNotice on the ballot: “Vote {{soon}}.”"
    assert news in last_text(server, "Ben")
    assert "your ballot stands. You cannot vote again." in last_text(server, "Ben")

    post_notice(client, look_up(client, "board"), "Second.")
    stop, request = Event(), Request("board", Kind.CORRECTION)
    with Store(Path()) as store:
        run = Runs(store).add("board", Kind.CORRECTION)
    Mailer(Path()).send(client, request, stop=stop, progress=lambda _: stop.set(), run=run)
    post_notice(client, look_up(client, "board"), "Third.")
    Mailer(Path()).send(client, request, run=run)  # as a restarted desk does
    assert newly_mailed(server, officer, "correction", "board") == []
    assert all("Third." in last_text(server, each) for each in ("Ada", "Ben", "Fay"))
