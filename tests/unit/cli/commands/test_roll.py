"""`quorate roll`: imports of whole files, and no code lost to an interruption."""

import csv
import io
import json
import stat
import sys
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_cli.options import prompts
from quorate_client.tokens import VoterKey
from quorate_office.roll.credentials import CodeList
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import hash_name
from quorate_proto.v1 import auth_pb2, roll_pb2
from support.fakes.client_fakes import Fault
from support.fakes.fake_roll import CLUSTER
from support.processes.terminal import AS_ALICE, Terminal

EXACT_DIGITS = 11
"""Of a number that spreadsheets show, and save, as it is."""
MEMBERS = "name,group,weight\nAda,staff,1\nBob,board,3\n"


def put(text: str, name: str = "members.csv") -> None:
    Path(name).write_text(text)


def imported(terminal: Terminal, *options: str, exit_code: int = 0) -> str:
    """Import members.csv, and return what is printed."""
    out, err = terminal.ask(
        "roll", "import", "members.csv", "--codes", "letters.csv", *options, exit_code=exit_code
    )
    return out + err


def lose_the_store() -> None:
    for path in Path().glob("office.sqlite*"):
        path.unlink()


def voters(terminal: Terminal) -> dict[str, roll_pb2.Voter]:
    return terminal.cluster.state.roll.everybody()


def test_import_puts_voters_on_the_roll_and_their_codes_in_the_code_list(
    terminal: Terminal,
) -> None:
    put(MEMBERS)
    assert "2 new" in imported(terminal)
    letters = CodeList(Path("letters.csv"))
    log = b"\n".join(terminal.cluster.state.roll.state.signed.log.rows)
    for name, group, weight in (("Ada", "staff", 1), ("Bob", "board", 3)):
        voter, letter = voters(terminal)[name], letters.get(name)
        assert letter is not None
        assert (voter.group, voter.weight, voter.number) == (group, weight, letter.number)
        keys = VoterKey.from_code(name, letter.code, CLUSTER).public_pair
        assert keys == (voter.public_key, voter.ballot_key)
        hashed = hash_name(name, letter.number, bytes.fromhex(letter.salt))
        assert to_base64(hashed).encode() in log
    assert stat.S_IMODE(Path("letters.csv").stat().st_mode) == 0o600


def test_preview_has_the_total_and_the_command_for_the_lists_own_word(terminal: Terminal) -> None:
    put("Name,Shares\nAda,315\nBob,1000\n")
    preview = imported(terminal, "--dry-run")
    assert "total of 'Shares': 1,315 in the file" in preview
    assert "quorate organisation set --shares-word=shares" in preview
    assert main(["organisation", "set", "--shares-word=shares"]) == 0
    assert "--shares-word" not in imported(terminal, "--dry-run")


@pytest.mark.long
def test_addresses_reach_the_code_list_and_no_node(terminal: Terminal) -> None:
    put("Member,First name,Last name,Email,Paid\n1,Ada,Lee,ada@example.org,yes\n2,Bob,Ray,,no\n")
    told = imported(terminal, "--where", "Paid=yes")
    assert "read: name from 'First name' + 'Last name', email from 'Email', member number" in told
    (before,) = CodeList(Path("letters.csv"))
    assert (before.name, before.group, before.email) == ("Ada Lee", "members", "ada@example.org")
    put("Name,Email\nAda Lee,lee@example.org\n")
    assert "1 with another address" in imported(terminal)
    terminal.ask("code", "reissue", "Ada Lee", "--codes", "letters.csv")
    (after,) = CodeList(Path("letters.csv"))
    assert (after.number, after.email) == (before.number, "lee@example.org")
    sent = [
        each.SerializeToString() for each in terminal.cluster.asked(roll_pb2.PutRollBatchRequest)
    ]
    assert any(b"Ada Lee" in each for each in sent)
    assert not any(b"example.org" in each for each in sent)


@pytest.mark.long
def test_the_same_file_again_changes_nothing(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    kept, seq = Path("letters.csv").read_bytes(), terminal.cluster.state.roll.state.signed.log.seq
    assert "2 as before\ntotal of 'weight': 4 in the file\ndone: 0 changes" in imported(terminal)
    assert Path("letters.csv").read_bytes() == kept
    assert terminal.cluster.state.roll.state.signed.log.seq == seq


def test_errors_are_reported_by_line_and_nothing_is_done(terminal: Terminal) -> None:
    put("name,group\nAda,staff\nAda,board\n,staff\n")
    told = imported(terminal, exit_code=6)
    assert "line 3: 'Ada' is already on line 2" in told
    assert "line 4: the name is missing" in told
    assert "error: members.csv: 2 mistakes; nothing was done" in told
    assert not voters(terminal)
    assert not Path("letters.csv").exists()


@pytest.mark.long
def test_a_dry_run_shows_the_difference_and_does_nothing(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    put("name,group,weight\nAda,staff,2\nEve,staff,1\n")
    told = imported(terminal, "--dry-run")
    assert "+ Eve (staff, weight 1)\n~ Ada: staff, weight 1 -> staff, weight 2\n" in told
    assert "= Bob (board)\n" in told
    assert "1 not in the file, and left as they are\ntotal of 'weight': " in told
    assert " in the file\nnothing was done" in told
    assert sorted(voters(terminal)) == ["Ada", "Bob"]
    document = json.loads(imported(terminal, "--dry-run", "--json"))
    assert (document["new"], document["changed"], document["done"]) == (["Eve"], ["Ada"], 0)


@pytest.mark.long
def test_importing_again_changes_weights_and_removes_only_on_request(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    put("name,group,weight\nAda,staff,2\n")
    imported(terminal)
    assert (voters(terminal)["Ada"].weight, "Bob" in voters(terminal)) == (2, True)
    assert "1 removed" in imported(terminal, "--remove-absent")
    assert sorted(voters(terminal)) == ["Ada"]


@pytest.mark.long
def test_truncated_file_removes_nobody(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    put("name,group\nEve,staff\n")
    told = imported(terminal, "--remove-absent", exit_code=6)
    assert "2 of 2 voters are not in the file and would be removed" in told
    assert sorted(voters(terminal)) == ["Ada", "Bob"]
    imported(terminal, "--remove-absent", "--allow-mass-removal")
    assert sorted(voters(terminal)) == ["Eve"]


def test_removal_of_several_voters_names_the_misspelt_one(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    _, err = terminal.ask("roll", "remove", "Ada", "Bop", exit_code=3)
    assert err == "error: the roll has no voter 'Bop'; nobody was removed\n"
    assert sorted(voters(terminal)) == ["Ada", "Bob"]


def test_a_returning_voter_gets_another_number_and_code(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    before = CodeList(Path("letters.csv")).get("Bob")
    terminal.ask("roll", "remove", "Bob")
    imported(terminal)
    after = CodeList(Path("letters.csv")).get("Bob")
    assert before is not None
    assert after is not None
    assert (before.number, before.code) != (after.number, after.code)
    assert voters(terminal)["Bob"].number == after.number


BEFORE_THE_BATCH = 4  # requests: the roll, and where its log stands, for each step


def test_a_lost_answer_adds_nobody_twice(terminal: Terminal) -> None:
    put(MEMBERS)
    terminal.cluster.everywhere(*[Fault.PASS] * BEFORE_THE_BATCH, Fault.LOSE_REPLY)
    imported(terminal)
    assert terminal.cluster.state.roll.state.signed.log.seq == 1
    assert len(terminal.cluster.asked(roll_pb2.PutRollBatchRequest)) == 2


def test_an_import_that_was_interrupted_resumes_with_the_same_letters(terminal: Terminal) -> None:
    put(MEMBERS)
    terminal.cluster.everywhere(*[Fault.PASS] * BEFORE_THE_BATCH, Fault.DENY)
    imported(terminal, exit_code=7)
    assert not voters(terminal)
    kept = Path("letters.csv").read_bytes()
    for node in terminal.cluster.nodes:
        node.faults.clear()
    imported(terminal)
    assert sorted(voters(terminal)) == ["Ada", "Bob"]
    assert Path("letters.csv").read_bytes() == kept


@pytest.mark.long
def test_changing_groups_during_an_election_warns(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    terminal.ask(
        "election",
        "create",
        "lunch",
        "--group",
        "board",
        "--choice",
        "soup",
        "--for",
        "1h",
        *AS_ALICE,
    )
    put("name,group\nAda,board\n")
    assert "note: the election 'lunch' is open" in imported(terminal, "--dry-run")
    put("name,weight\nAda,2\n")
    assert "lunch" not in imported(terminal, "--dry-run")


def test_import_of_new_voters_needs_a_codes_file(terminal: Terminal) -> None:
    put(MEMBERS)
    _, err = terminal.ask("roll", "import", "members.csv", exit_code=6)
    assert "2 new voters: give --codes FILE.csv" in err


@pytest.mark.long
def test_an_export_is_imported_as_it_is(terminal: Terminal) -> None:
    put("name,group\n+1,staff\nAda,staff\n")
    imported(terminal)
    terminal.ask("roll", "export", "members.csv", exit_code=6)  # it never takes a file's place
    terminal.ask("roll", "export", "roll.csv")
    Path("roll.csv").replace("members.csv")
    with Path("members.csv").open(encoding="utf-8-sig", newline="") as file:
        assert [row[0] for row in csv.reader(file)] == ["name", "'+1", "Ada"]
    assert "2 as before" in imported(terminal)


def test_code_list_still_works_after_a_spreadsheet_has_saved_it(terminal: Terminal) -> None:
    put(MEMBERS.replace("Bob", "Zoë"))
    imported(terminal)
    file = Path("letters.csv")
    kept, before = file.read_text("utf-8-sig"), list(CodeList(file))
    assert file.read_bytes().startswith(b"\xef\xbb\xbf")  # else Excel reads names wrongly
    rows = list(csv.reader(kept.splitlines()))
    assert not any(cell.isdecimal() and len(cell) > EXACT_DIGITS for row in rows for cell in row)
    roll, _ = terminal.ask("roll", "export")
    assert {row[3] for row in csv.reader(roll.splitlines())} == {row[0] for row in rows} - {
        "number"
    } | {"roll number"}
    numbers = [str(letter.number) for letter in before]
    for shown, number in zip([row[0] for row in rows[1:]], numbers, strict=True):
        kept = kept.replace(shown, number)  # as earlier versions wrote it
    put(kept, "letters.csv")
    assert list(CodeList(file)) == before
    put(kept.replace(numbers[1], "6.36727E+11"), "letters.csv")
    assert list(CodeList(file)) == before
    lose_the_store()
    put(kept.replace(numbers[1], "6.36727E+11"), "letters.csv")
    _, err = terminal.ask("code", "reissue", "Ada", "--codes", "letters.csv", exit_code=6)
    assert "line 3: was changed: a spreadsheet has rounded the number to 6.36727E+11" in err


@pytest.mark.long
def test_reissue_gives_a_voter_another_code(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    old = CodeList(Path("letters.csv")).get("Ada")
    terminal.ask("code", "reissue", "Ada", "--codes", "letters.csv")
    new = CodeList(Path("letters.csv")).get("Ada")
    assert old is not None
    assert new is not None
    assert (old.number, old.salt) == (new.number, new.salt)
    keys = VoterKey.from_code("Ada", new.code, CLUSTER).public_pair
    ada = voters(terminal)["Ada"]
    assert (keys, ada.key_pairs) == ((ada.public_key, ada.ballot_key), 2)


def test_a_name_is_found_however_a_keyboard_writes_its_accents(terminal: Terminal) -> None:
    node, *_ = terminal.cluster.nodes
    vote = ["vote", "lunch", "soup", "--as", "Zoe\u0308", "--key", "alice.pem"]
    vote += ["--plaintext", "--endpoints", node.endpoint]
    terminal.run(*vote)  # some rolls have her so
    node.faults.extend([Fault.PASS, Fault.UNAUTHENTICATED])
    terminal.run(*vote)
    names = [r.voter_name for r in node.asked(auth_pb2.GetChallengeRequest)]
    assert (names[0], names[-1]) == ("Zoe\u0308", "Zo\u00eb")


@pytest.mark.parametrize("is_old", [False, True])
def test_voter_with_an_extra_space_in_their_name_can_log_in(
    terminal: Terminal, *, is_old: bool
) -> None:
    put("name,group\nAda\u00a0 Lovelace,staff\n")
    imported(terminal)
    assert list(voters(terminal)) == ["Ada Lovelace"]
    letter = CodeList(Path("letters.csv")).get("Ada Lovelace")
    assert letter is not None
    put(letter.code, "code.txt")
    node, *_ = terminal.cluster.nodes
    if not is_old:  # names of earlier versions may have such blanks: hers is looked for first
        node.faults.extend([Fault.PASS, Fault.PASS, Fault.UNAUTHENTICATED])
    vote = ["vote", "lunch", "soup", "--as", "Ada  Lovelace", "--code-from", "code.txt"]
    terminal.run(*vote, "--plaintext", "--endpoints", node.endpoint)
    names = [r.voter_name for r in node.asked(auth_pb2.GetChallengeRequest)]
    assert (names[0], names[-1]) == ("Ada  Lovelace", "Ada  Lovelace" if is_old else "Ada Lovelace")


def test_officers_find_a_voter_whatever_spaces_they_type(terminal: Terminal) -> None:
    put("name,group\nAda Lovelace,staff\nAlan Turing,staff\n")
    imported(terminal)
    typed = "Ada \u00a0Lovelace"
    terminal.ask("code", "reissue", typed, "--codes", "letters.csv")
    terminal.ask("roll", "remove", typed)
    terminal.ask("voter", "register", typed, "--group", "staff", "--key", "alice.pem")
    assert list(voters(terminal)) == ["Ada Lovelace", "Alan Turing"]
    terminal.ask("voter", "unregister", typed)
    assert list(voters(terminal)) == ["Alan Turing"]


@pytest.mark.long
def test_a_name_that_may_be_a_correction_needs_an_answer_during_an_election(terminal, monkeypatch):
    put(MEMBERS)
    imported(terminal)
    put(MEMBERS.replace("Bob", "Rob"))
    assert "second ballot" not in imported(terminal, "--dry-run")
    lunch = ("lunch", "--group", "board", "--choice", "soup", "--for", "1h")
    terminal.ask("election", "create", *lunch, *AS_ALICE)
    assert '"maybe_known":["Rob"]' in "".join(imported(terminal, "--dry-run", "--json").split())
    with monkeypatch.context() as patch:
        patch.setattr(prompts, "in_terminal", lambda: True)
        patch.setattr(sys, "stdin", io.StringIO("no\n"))
        assert "new names (Rob) while others are missing (Bob)" in imported(terminal, exit_code=130)
        assert "Rob" not in voters(terminal)
        for options in (("--yes",), ("--yes", "--remove-absent")):
            assert "--new-people" in imported(terminal, *options, exit_code=6)
        assert set(voters(terminal)) == {"Ada", "Bob"}
        imported(terminal, "--new-people")
        assert "Rob" in voters(terminal)
    put(MEMBERS.replace("Bob", "Rob").replace("Ada,staff", "Ida,board") + "Bob,board,3\n")
    assert "second ballot" in imported(terminal, exit_code=6)
    assert "Ida" not in voters(terminal)


def test_a_code_is_never_an_argument_nor_printed(terminal: Terminal) -> None:
    put(MEMBERS)
    imported(terminal)
    letter = CodeList(Path("letters.csv")).get("Ada")
    assert letter is not None
    put(letter.code, "code.txt")
    out, err = terminal.ask("vote", "lunch", "soup", "--as", "Ada", "--code-from", "code.txt")
    assert letter.code not in out + err
    assert "--code-from code.txt" not in out  # checking needs none
    terminal.ask("key", "from-code", "ada.pem", "--as", "Ada", "--code-from", "code.txt")
    keys = VoterKey.load("Ada", "ada.pem").public_pair
    assert keys == VoterKey.from_code("Ada", letter.code, CLUSTER).public_pair
    put("1234", "code.txt")
    _, err = terminal.ask(
        "vote", "lunch", "soup", "--as", "Ada", "--code-from", "code.txt", exit_code=2
    )
    assert "a code has 26 letters and digits, and this has 4" in err


def test_a_damaged_code_list_without_a_store_is_refused_by_line_and_column(terminal):
    put(MEMBERS)
    imported(terminal)
    lose_the_store()
    codes = Path("letters.csv")
    codes.write_bytes(codes.read_bytes().replace(b",board,3,", b",board,n/a,"))
    assert "line 3: was changed: the column 'weight' does not" in imported(terminal, exit_code=6)


@pytest.mark.long
@pytest.mark.parametrize("corrected", ["Kathrine Meier", "Catherine Mayer"])
def test_a_script_cannot_import_a_corrected_spelling_during_an_election(terminal, corrected):
    put(f"{MEMBERS}Katherine Meier,board,1\n")
    imported(terminal)
    lunch = ("lunch", "--group", "board", "--choice", "soup", "--for", "1h")
    terminal.ask("election", "create", *lunch, *AS_ALICE)
    put(f"{MEMBERS}{corrected},board,1\n")
    for options in ((), ("--yes",), ("--remove-absent",)):
        assert "--new-people" in imported(terminal, *options, exit_code=6)
    assert corrected not in voters(terminal)
    imported(terminal, "--new-people")
    assert corrected in voters(terminal)


@pytest.mark.long
@pytest.mark.parametrize(
    ("others", "relative"),
    [(MEMBERS, "Paula Meier"), (MEMBERS, "Karl Meier"), ("name,group,weight\n", "Raul Meier")],
)
def test_a_script_adds_a_relative_during_an_election_only_with_an_answer(
    terminal, others, relative
):
    put(f"{MEMBERS}Paul Meier,board,1\n")
    imported(terminal)
    lunch = ("lunch", "--group", "board", "--choice", "soup", "--for", "1h")
    terminal.ask("election", "create", *lunch, *AS_ALICE)
    put(f"{others}{relative},board,1\n")
    is_whole = others == MEMBERS  # and lacks Paul, so this may be his new name
    before = Path("letters.csv").read_bytes(), voters(terminal)
    for options in ((), ("--yes",), ("--yes", "--remove-absent")) if is_whole else ():
        assert "are missing (Paul Meier)" in imported(terminal, *options, exit_code=6)
    assert (Path("letters.csv").read_bytes(), voters(terminal)) == before
    assert "second ballot" in imported(terminal, exit_code=6)
    imported(terminal, "--new-people")
    assert relative in voters(terminal)


@pytest.mark.long
@pytest.mark.parametrize("answer", ["edit", "new people"])
def test_a_script_cannot_import_a_new_surname_during_an_election(terminal, answer):
    put("ID,name\n101,Ann Alder\n102,Ben Birch\n")
    imported(terminal)
    lunch = ("lunch", "--group", "members", "--choice", "soup", "--for", "1h")
    terminal.ask("election", "create", *lunch, *AS_ALICE)
    put("ID,name\n101,Ann Zeller\n102,Ben Birch\n103,Cy Cedar\n")
    before = Path("letters.csv").read_bytes(), voters(terminal)
    assert "--person '2=Ann Alder'" in imported(terminal, "--dry-run")
    for options in ((), ("--yes", "--remove-absent")):
        assert "--new-people" in imported(terminal, *options, exit_code=6)
    assert (Path("letters.csv").read_bytes(), voters(terminal)) == before
    if answer == "edit":
        terminal.ask("roll", "edit", "Ann Alder", "--name", "Ann Zeller", "--codes", "letters.csv")
    imported(terminal, *["--new-people"] * (answer != "edit"))
    assert ("Ann Zeller" in voters(terminal)) == (answer != "edit")
    assert CodeList(Path("letters.csv"))["Ann Alder"].display_name == (
        "Ann Zeller" if answer == "edit" else "Ann Alder"
    )


@pytest.mark.long
@pytest.mark.parametrize(
    ("detail", "is_removed"),
    [
        ("--member-number=101", True),
        ("--email=a@example.org", True),
        ("--email=a@example.org", False),
    ],
)
def test_a_half_match_that_is_added_by_hand_needs_an_answer_too(terminal, detail, is_removed):
    put("ID,name,email\n101,Ann Alder,a@example.org\n102,Ben Birch,\n")
    imported(terminal)
    lunch = ("lunch", "--group", "members", "--choice", "soup", "--for", "1h")
    terminal.ask("election", "create", *lunch, *AS_ALICE)
    if is_removed:
        terminal.ask("roll", "remove", "Ann Alder")
    add = "roll", "add", "Ann Zeller", detail, "--codes", "letters.csv"
    assert "--namesake" in terminal.ask(*add, exit_code=6)[1]
    terminal.ask(*add, "--namesake")
    assert "Ann Zeller" in voters(terminal)


@pytest.mark.long
@pytest.mark.parametrize(
    "name",
    [
        "Juergen Mueller",
        "Dr Ann Zeller Roy",
        "Ann Alder",
        "Jürgen K. Müller",
        "J. Müller",
        "Jürgen Müler",
    ],
)
def test_a_retyped_or_former_name_that_is_added_by_hand_needs_an_answer(terminal, name):
    put("name\nAnn Alder\nJürgen Müller\n")
    imported(terminal)
    lunch = ("lunch", "--group", "members", "--choice", "soup", "--for", "1h")
    terminal.ask("election", "create", *lunch, *AS_ALICE)
    terminal.ask("roll", "edit", "Ann Alder", "--name", "Ann Zeller-Roy", "--codes", "letters.csv")
    add, before = ("roll", "add", name, "--codes", "letters.csv"), voters(terminal)
    assert "--namesake" in terminal.ask(*add, exit_code=6)[1]
    assert voters(terminal) == before
    terminal.ask(*add, "--namesake")
    assert len(voters(terminal)) == len(before) + 1


def test_only_a_chosen_column_of_accounts_renames_a_member(terminal):
    put("Name,Username\nJohn Smith,jsmith\n")
    imported(terminal)
    put("Name,Username\nJoan Smith,jsmith\n")
    assert "1 new" in imported(terminal, "--dry-run")
    assert "1 renamed" in imported(terminal, "--dry-run", "--map", "account=Username")


def test_an_export_as_json_writes_its_file_too(terminal):
    put(MEMBERS)
    imported(terminal)
    assert len(json.loads(terminal.ask("roll", "export", "roll.csv", "--json")[0])) == 2
    assert "Ada,staff" in Path("roll.csv").read_text(encoding="utf-8-sig")


@pytest.mark.long
def test_rows_that_return_to_a_deleted_codes_file_get_a_warning(terminal, caplog):
    put(MEMBERS)
    imported(terminal)
    put("name,group\nCy,staff\n")
    assert not caplog.text
    Path("letters.csv").unlink()
    imported(terminal)
    assert "letters.csv: 2 of the earlier voters' rows were deleted" in caplog.text


def test_a_list_whose_numbers_were_once_read_as_names_needs_no_codes_file(terminal):
    put("name\n1001\n")
    imported(terminal)
    put("Member,First name,Last name\n1001,Ada,Lee\n")
    assert "1 as before" in terminal.ask("roll", "import", "members.csv")[0]


def test_decimal_mark_that_is_no_point_or_comma_is_a_usage_error(terminal: Terminal) -> None:
    put(MEMBERS)
    assert "must be a point or a comma" in imported(terminal, "--decimal-mark", ";", exit_code=2)
    assert not voters(terminal)
