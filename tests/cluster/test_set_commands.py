"""A set of elections as its officer meets it in a terminal: commands, mail, letters and paper."""

import csv
import json
import re
import shlex
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client, NotDone
from quorate_office.checks.on_demand import check_folder
from quorate_office.mail import entries
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.sealed import actions
from support.clubs.districts import KINDS, MEMBERS, PASSPHRASE, USUAL, Union, part_names
from support.clubs.electorates import HELD, PLAIN
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]
both_kinds = pytest.mark.parametrize("kind", KINDS.values(), ids=KINDS)

NAME = "Congress"
COMMON, NORTH, SOUTH = part_names(NAME)
WORDS = ("--words-from", "words.txt")
TELLERS = ("--teller", "Tia", "--teller", "Tom")
REJECTED = 3
LOCAL_ERROR = 6


@pytest.fixture
def server():
    with MailServer() as running:
        yield running


@pytest.fixture
def officer(capsys):
    return Desk(capsys)


@pytest.fixture
def union(tmp_path, monkeypatch, capsys, server):
    """All members have an address, except Hal."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(entries, "LOOK_EVERY_S", 0)
    rows = [
        f"{name},{district},{'' if name == 'Hal' else address(name)}"
        for district, names in MEMBERS.items()
        for name in names
    ]
    Path("members.csv").write_text("\n".join(("name,group,email", *rows)))
    Path("words.txt").write_text(PASSPHRASE)
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
        assert main(["roll", "import", "members.csv", "--codes=letters.csv"]) == 0
        account = MailAccount(server.url, sender="vote@example.org")
        Organisation("Union", site="https://vote.example.org", mail=account).save(tmp_path)
        capsys.readouterr()
        yield Union(client, Path())


def address(name):
    return f"{name.lower()}@example.org"


def last_text(server, name):
    return " ".join(text_of(server.to(address(name))[-1]).split())


def mailed_code(server, name):
    return re.search(r"code=(\w+)", last_text(server, name))[1]


def newly_mailed(server, officer, *words):
    before = len(server.mails)
    officer.type("mail", *words, "--yes")
    return [recipient.partition("@")[0].title() for recipient in server.recipients[before:]]


def follow(officer, output, start, *more):
    """Run the command that an output gives, and return its output."""
    command = re.search(rf"quorate {start}.*?(?=\)?$)", output, re.MULTILINE)[0]
    return officer.type(*shlex.split(command)[1:], *more)


def counts_of(officer):
    parts = officer.ask("election", "result", NAME, "--wait")["parts"]
    return {part["election"]: [row["count"] for row in part.get("counts", ())] for part in parts}


def test_secret_set_from_its_file_to_its_audits(union, officer, server):
    union.draft(NAME, HELD, f'{USUAL}\npaper = "7d"')
    summary = officer.type("election", "draft", "Congress.toml")
    assert re.search(r"Congress \(North\)\n +for +North\n +voters +4\n", summary)
    assert "Congress (South): only 4 may vote, which is too few for secrecy" in summary
    follow(officer, summary, "election announce", "--yes", "--sheet=key.html", *WORDS)
    fingerprint = officer.ask("election", "status", NAME)["e"]

    everybody = [*MEMBERS["North"], *MEMBERS["South"]]
    assert newly_mailed(server, officer, "invite", NAME) == everybody[:-1]
    assert fingerprint in last_text(server, "Ada")
    assert "part of Congress" in officer.type("mail", "invite", NORTH, exit_code=LOCAL_ERROR)
    officer.type("letters", "letters.csv", f"--election={NAME}", "--only=Hal", "--output=post")
    [letter] = Path("post").glob("*.html")
    assert letter.read_text().count(union.code_of(NAME, "Hal")[:4]) > 0

    for member in ("Ada", "Bo", "Cal"):
        for part in (COMMON, NORTH):
            union.vote(part, member, code=mailed_code(server, member))
    union.vote_everywhere(NAME, ["Eli", "Flo"], choice=1)
    union.vote(COMMON, "Gus", choice=1)
    officer.type("paper", "mark", NAME, "Hal")
    assert newly_mailed(server, officer, "remind", NAME) == ["Di", "Gus"]
    assert "Still open for you: Congress (South)" in last_text(server, "Gus")
    voters = officer.type("election", "voters", NAME)
    assert re.search(r"Gus .* in part\n.*Hal .* on paper", voters)

    officer.type("election", "extend", NAME, "--end", "2040-03-20T19:00:00Z")
    assert len(newly_mailed(server, officer, "extension", NAME)) == 7
    assert "paper" in officer.type("election", "close", NAME, "--yes")
    assert "paper" in officer.type("election", "open", NAME, "--yes", *WORDS, exit_code=REJECTED)
    officer.type("paper", "enter", COMMON, "--total=Ben=1", *TELLERS, "--yes")
    officer.type("paper", "enter", SOUTH, "--total=Sal=1", *TELLERS, "--yes")
    officer.type("paper", "finish", NAME, "--yes")
    opened = officer.type("election", "open", NAME, "--yes", *WORDS)
    assert counts_of(officer) == {COMMON: [3, 4], NORTH: [3, 0], SOUTH: [1, 2]}
    follow(officer, opened, "mail results", "--yes")
    assert len(server.to(address("Ada"))) == 3
    assert all(winner in last_text(server, "Ada") for winner in ("Ben", "Nia", "Sam"))

    assert "Keep the key" in officer.type("election", "confirm", NORTH, "--yes")
    status = officer.type("election", "status", NAME)
    assert "Deleted the key" in follow(officer, status, "election confirm", "--yes")
    assert officer.ask("election", "status", NAME)["stage"] == "FINAL"
    officer.type("election", "remark", NAME, "Sam has declined.", "--yes")

    wrong = (
        "record",
        "fetch",
        NAME,
        "--fingerprint",
        officer.ask("election", "status", NORTH)["e"],
    )
    assert "another fingerprint" in officer.type(*wrong, exit_code=LOCAL_ERROR)
    fetched = officer.type("record", "fetch", NAME, "--fingerprint", fingerprint)
    audits = re.findall(r"quorate audit .*", fetched)
    assert len(audits) == 3
    for command in audits:
        assert command.endswith(fingerprint)
        officer.type(*shlex.split(command)[1:])
    fetched = officer.type("record", "fetch", NORTH, "--fingerprint", fingerprint, "-o", "north")
    assert "north.qparts" in fetched
    officer.type("election", "delete", NAME, "--yes")
    assert all(part["delete_time"] for part in officer.ask("election", "show", NAME)["parts"])


@both_kinds
def test_interrupted_announcement_is_shown_and_finished_by_name(
    union, officer, server, kind, monkeypatch
):
    union.draft(NAME, kind)
    method = "announce_election" if kind == PLAIN else "announce_sealed"
    real = getattr(Client, method)

    def die_after_one(client, *arguments, **options):
        if client.find_set(NAME).parts:
            raise NotDone("killed")
        return real(client, *arguments, **options)

    with monkeypatch.context() as patch:
        patch.setattr(Client, method, die_after_one)
        assert main(["election", "announce", NAME, "--yes", *WORDS]) != 0
    Path("Congress.toml").unlink()

    shown = officer.type("election", "show", NAME)
    assert re.search(r"not announced +Congress \(South\)", shown)
    advice = "2 of its 3 ballots are missing; finish it first: quorate election announce Congress"
    assert advice in officer.type("election", "list")
    report = check_folder(Path(), lambda: Client(Path("cluster")))
    assert [advice in problem for problem in report.problems] == [True]
    assert report.repairable == []
    refused = officer.type("mail", "invite", NAME, "--yes", exit_code=REJECTED)
    assert server.mails == []
    assert "announced: Congress" in follow(officer, refused, "election announce", *WORDS)
    assert officer.ask("election", "announce", NAME)["outcome"] == "UNCHANGED"
    assert len(newly_mailed(server, officer, "invite", NAME)) == 7


def test_mishaps_of_a_plain_set(union, officer, server):
    union.announce(NAME)
    newly_mailed(server, officer, "invite", NAME)

    officer.type("roll", "edit", "Ada", "--group=South", "--codes=letters.csv")
    admitted = officer.type("election", "admit", SOUTH, "Ada", "--yes")
    assert "Ada can no longer vote in 'Congress (North)'" in admitted
    union.vote(SOUTH, "Ada", code=mailed_code(server, "Ada"))

    new = ("--new", "--email=ivy@example.org", "--group=North", "--yes")
    follow(officer, officer.type("election", "admit", NAME, "Ivy", *new), "mail invite", "--yes")
    union.vote(NORTH, "Ivy", code=mailed_code(server, "Ivy"))

    replaced = officer.type("election", "replace-code", NAME, "Ivy")
    assert re.search(r"Congress \(North\).* has voted, and that ballot stays", replaced)
    follow(officer, replaced, "mail invite", "--yes")
    union.vote(COMMON, "Ivy", code=mailed_code(server, "Ivy"))

    officer.type("election", "annul", SOUTH, "--reason=Sal is not eligible", "--yes")
    assert newly_mailed(server, officer, "cancellation", SOUTH) == ["Ada", "Eli", "Flo", "Gus"]
    assert "This concerns only this ballot" in last_text(server, "Eli")
    officer.type("election", "close", NAME, "--yes")
    assert counts_of(officer) == {COMMON: [1, 0], NORTH: [1, 0], SOUTH: []}
    table = officer.type("election", "result", NAME)
    assert "Sal is not eligible" in table
    assert f"=== {NORTH} ===\nNia is elected" in table
    officer.type("election", "result", NAME, "--format=csv", "--output=result.csv")
    rows = list(csv.DictReader(Path("result.csv").read_text("utf-8-sig").splitlines()))
    assert [row["choice"] for row in rows if row["elected"]] == ["Ann", "Nia"]


def test_command_for_one_election_names_the_parts(union, officer):
    union.announce(NAME)
    runoff = ("election", "runoff", NAME, "--for=3d")
    assert "'Congress (North)'" in officer.type(*runoff, exit_code=REJECTED)
    assert "perhaps 'Congress'" in officer.type("election", "show", "Congres", exit_code=REJECTED)
    listed = json.loads(officer.type("election", "list", "--json"))
    assert [election["part_of"] for election in listed] == [NAME] * 3


def test_file_of_a_running_set_never_costs_its_key(union, officer):
    union.announce(NAME, HELD)
    [key] = Path("keys").glob("*.secret")
    thaw = ("election", "thaw", "Congress.toml", "--yes")
    assert "it is announced" in officer.type(*thaw, exit_code=REJECTED)

    file = Path("Congress.toml")
    common_only = file.read_text().partition('\n[[questions]]\ntext = "Who shall be')[0]
    file.write_text(common_only.replace("Congress", "Chair"))
    assert Path(officer.ask("election", "announce", str(file), "--yes")["key"]).name != key.name
    officer.type("election", "annul", "Chair", "--reason=A trial", "--yes")
    assert key.exists()


def test_district_with_too_few_ballots_holds_up_no_other(union, officer, server):
    union.announce(NAME, HELD)
    officer.type("mail", "invite", NAME, "--yes")
    union.vote_everywhere(NAME, ["Ada", "Bo", "Cal", "Eli"])
    closed = officer.type("election", "close", NAME, "--yes")
    assert f"{SOUTH}: fewer than 3 ballots are cast" in closed
    opened = officer.type("election", "open", NAME, "--yes", *WORDS)
    assert f"{SOUTH}: Fewer than 3 ballots were cast" in opened

    follow(officer, opened, "mail results", "--yes")
    mail = last_text(server, "Eli")
    assert "Elected: Nia" in mail
    assert "Votes withheld: 1. They are too few to keep them secret" in mail
    assert "weight" not in mail
    assert "Deleted the key" in follow(officer, opened, "election confirm", "--yes")


@both_kinds
def test_half_done_extension_and_close_are_shown_with_their_command(union, officer, kind):
    union.announce(NAME, kind)
    view = ("election", "show" if kind == PLAIN else "status", NAME)
    later = datetime(2040, 3, 20, 12, 0, 30, tzinfo=UTC)
    if kind == PLAIN:
        union.client.extend_as_officer(NORTH, end_time=later)
    else:
        election_hash = union.client.get_election(NORTH).sealed
        union.client.submit_action_once(*actions.extension(election_hash, later))
    output = officer.type(*view)
    assert "the end has moved for only 1 of 3 ballots" in output
    follow(officer, output, "election extend")

    union.client.close_election(COMMON)
    output = officer.type(*view)
    assert "voting has ended for only 1 of 3 ballots" in output
    follow(officer, output, "election close", "--yes")
    assert "only 1 of 3" not in officer.type(*view)


@both_kinds
def test_page_of_the_set_asks_to_tell_an_annulled_district(union, officer, kind):
    union.announce(NAME, kind)
    officer.type("mail", "invite", NAME, "--yes")
    officer.type("election", "annul", NORTH, "--reason", "A name was missing.", "--yes")
    with officer_at_desk(Path.cwd()) as at_desk:
        assert "4 invited members have not been told" in at_desk.open(f"/election?name={NAME}")
        officer.type("mail", "cancellation", NORTH, "--yes")
        assert "not been told" not in at_desk.open(f"/election?name={NAME}")


@both_kinds
def test_moved_member_is_marked_only_once_they_have_their_districts_ballot(union, officer, kind):
    union.announce(NAME, kind, f'{USUAL}\npaper = "7d"')
    officer.type("roll", "edit", "Ada", "--group=South", "--codes=letters.csv")
    refused = officer.type("paper", "mark", NAME, "Ada", exit_code=REJECTED)
    with officer_at_desk(Path.cwd()) as at_desk:
        at_desk.open(f"/paper?name={NAME}&q=Ada")
        assert "lacks a ballot of their present group" in at_desk.press("Mark for paper")
    assert marks_in_parts(union) == [0, 0, 0]

    follow(officer, refused, "election admit", "--yes")
    officer.type("paper", "mark", NAME, "Ada")
    assert marks_in_parts(union) == [1, 0, 1]


def marks_in_parts(union):
    return [len(list(union.client.list_paper_marks(part))) for part in (COMMON, NORTH, SOUTH)]


def test_member_who_is_moved_after_their_mark_can_be_marked_for_the_new_ballot(union, officer):
    union.announce(NAME, PLAIN, f'{USUAL}\npaper = "7d"')
    officer.type("paper", "mark", NAME, "Eli")
    officer.type("roll", "edit", "Eli", "--group=North", "--codes=letters.csv")
    officer.type("election", "admit", NAME, "Eli", "--yes")
    with officer_at_desk(Path.cwd()) as at_desk:
        assert "not marked for paper" in at_desk.open(f"/election/member?name={NAME}&member=Eli")
        at_desk.open(f"/paper?name={NAME}&q=Eli")
        assert "Marked for only some ballots" in at_desk.press("Mark for paper")
        assert "Mark for paper" not in at_desk.open(f"/paper?name={NAME}&q=Eli")
    assert marks_in_parts(union) == [1, 1, 1]


def test_result_mail_has_a_district_that_was_annulled_without_a_ballot(union, officer, server):
    union.announce(NAME)
    officer.type("election", "annul", SOUTH, "--reason=Sal is not eligible", "--yes")
    officer.type("election", "close", NAME, "--yes")
    counts_of(officer)
    officer.type("mail", "results", NAME, "--yes")
    assert re.search(r"South Annulled.*Sal is not eligible", last_text(server, "Eli"))
