"""Programs that were written for each release's `members` keep working."""

import re
from pathlib import Path

import pytest

from quorate_client import Client, NotDone, PutRollBatchOutcome
from quorate_office.roll import members
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.electorates.upkeep import Renewal, Renewals
from quorate_office.roll.links import personal_link
from support.processes.terminal import AS_ALICE

SITE = "https://vote.example.org"
FLAG = re.compile(r"--[a-z]")


@pytest.fixture(autouse=True)
def client(terminal):
    Path("list.csv").write_text("name\nDaniel Rossi\nLi Na\n")
    terminal.ask("roll", "import", "list.csv", "--group=members", "--codes=letters.csv")
    with Client(terminal.cluster.profile) as client:
        yield client


@pytest.fixture
def codes():
    return CodeList(Path("letters.csv"))


@pytest.fixture
def voting(terminal):
    ballot = ("--group=members", "--choice=soup", "--for=1h")
    terminal.ask("election", "create", "lunch", *ballot, *AS_ALICE)


def test_result_of_reissue_code_works_as_the_letter_that_0_4_returned(client, codes):
    old = codes["Li Na"]
    letter = members.reissue_code(client, codes, "Li Na")
    new = CodeList(Path("letters.csv"))["Li Na"]
    assert letter.code == new.code != old.code
    assert (letter._asdict(), letter.display_name) == (new._asdict(), "Li Na")
    assert new == letter != old
    assert personal_link(SITE, letter) == personal_link(SITE, new)
    assert new.code not in repr(letter)


def test_result_of_reissue_code_works_as_the_list_that_0_5_returned(client, codes):
    done = members.reissue_code(client, codes, "Li Na")
    assert isinstance(done, Renewals)
    assert done == [Renewal("", "Li Na", Replaced.REPLACED)]
    assert (done.logins, done.error) == ({"Li Na"}, None)
    assert (done.lasting.outcome, done.lasting.done) == (PutRollBatchOutcome.DONE, 1)


def test_a_lasting_code_that_was_not_replaced_does_not_pass_for_the_new_one(codes):
    renewals = Renewals([Renewal("board", "Li Na", Replaced.REPLACED)])
    renewals.error = NotDone("no leader")
    done = members.Reissued(renewals, codes["Li Na"])
    assert done.names(Replaced.REPLACED) == ["board"]
    with pytest.raises(NotDone):
        personal_link(SITE, done)


@pytest.mark.usefixtures("voting")
def test_a_similar_name_during_a_vote_is_refused_with_the_argument_that_adds_it(client, codes):
    with pytest.raises(members.MemberError, match=r"Daniel Rossi.*namesake=True"):
        members.add_member(client, codes, "D. Rossi")
    assert members.add_member(client, codes, "D. Rossi", namesake=True).login_id == "D. Rossi"


@pytest.mark.usefixtures("voting")
def test_a_removed_member_gets_no_second_ballot_under_a_similar_name(client, codes):
    members.remove_member(client, "Daniel Rossi")
    with pytest.raises(members.MemberError, match="second ballot") as refusal:
        members.add_member(client, codes, "Daniel Rosi")
    assert not FLAG.search(str(refusal.value))


@pytest.mark.parametrize(
    ("name", "group", "flag"),
    [
        ("li na", "members", "--namesake"),
        ("Omar Said", "", "--group"),
    ],
)
def test_errors_name_a_flag_in_the_command_and_not_in_the_library(
    terminal, client, name, group, flag
):
    codes = CodeList(Path("letters.csv"))
    members.add_member(client, codes, "Greta Holt", group="guests")
    with pytest.raises(members.MemberError) as refusal:
        members.add_member(client, codes, name, group=group, member_number="7")
    assert not FLAG.search(str(refusal.value))
    options = ["--member-number=7", "--codes=letters.csv"]
    options += ["--group", group] if group else []
    assert flag in terminal.ask("roll", "add", name, *options, exit_code=6)[1]
