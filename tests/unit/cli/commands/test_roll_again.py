"""The next import: it knows the last one's options, and what was corrected by hand since."""

import io
import json
import re
import sys
from pathlib import Path

import pytest

from quorate_cli.options import prompts
from quorate_client import NotDone
from quorate_office.erasure.stores import StoredPeople
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.eligibility import Filter
from quorate_office.roll.import_settings import ImportSettings

FILE = Path("letters.csv")
FIRST = "Who,Paid\nAl,yes\nBo,yes\nCy,no\nDi,yes\n"
NEXT = "Who,Paid\nAl,yes\nBo,no\nCy,no\nEd,yes\n"
OPTIONS = ("--map", "name=Who", "--where", "Paid=yes")
ANN = "ID,Name,Email\n7,Ann Lee,ann@example.org\n"


def run(terminal, *words, exit_code=0):
    return "".join(terminal.ask("roll", *words, "--codes", str(FILE), exit_code=exit_code))


def imported(terminal, text, *options, exit_code=0):
    Path("members.csv").write_text(text)
    return run(terminal, "import", "members.csv", *options, exit_code=exit_code)


def voters(terminal):
    return sorted(terminal.cluster.state.roll.everybody())


def details():
    return [(each.member_number, each.display_name, each.email) for each in CodeList(FILE)]


def test_the_last_options_are_used_only_on_request(terminal):
    imported(terminal, FIRST, *OPTIONS)
    told = imported(terminal, NEXT, "--map", "name=Who", "--dry-run")
    assert "not used: the last import's --where Paid=yes; add --reuse" in told
    assert "+ Cy" in told
    assert "last import" not in imported(terminal, NEXT, *OPTIONS, "--dry-run")
    told = imported(terminal, NEXT, "--reuse")
    assert "as in the last import: --map name=Who --where Paid=yes" in told
    assert "leaves out voters who are on the roll: Bo;" in told
    assert voters(terminal) == ["Al", "Bo", "Di", "Ed"]
    imported(terminal, NEXT, "--reuse", "--remove-left-out")
    assert voters(terminal) == ["Al", "Di", "Ed"]


@pytest.mark.long
def test_a_terminal_asks_about_the_options_and_those_who_drop_out(terminal, monkeypatch):
    imported(terminal, FIRST, *OPTIONS)
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(sys, "stdin", io.StringIO("y\ny\n"))
    imported(terminal, NEXT)
    assert voters(terminal) == ["Al", "Di", "Ed"]


def test_a_filter_removes_most_of_the_roll_only_when_confirmed(terminal):
    imported(terminal, FIRST, *OPTIONS)
    unpaid = "Who,Paid\nAl,yes\nBo,no\nDi,no\n"
    assert "2 of 3 voters" in imported(terminal, unpaid, *OPTIONS, "--remove-left-out", exit_code=6)
    assert voters(terminal) == ["Al", "Bo", "Di"]


@pytest.mark.long
def test_a_list_of_latecomers_does_not_displace_the_yearly_options(terminal):
    imported(terminal, "Name,Paid\nAl,yes\nBo,no\n", "--where", "Paid=yes")
    assert "the last import used 'Paid'" in imported(terminal, "Name\nCy\n")
    imported(terminal, "Name,Paid,Town\nAl,yes,Ulm\nBo,no,Ulm\n", "--reuse")
    assert voters(terminal) == ["Al", "Cy"]


@pytest.mark.long
def test_a_correction_stays_until_the_list_changes(terminal):
    imported(terminal, ANN)
    run(terminal, "edit", "Ann Lee", "--name", "Zoe King", "--email", "zoe@example.org")
    run(terminal, "edit", "Ann Lee", "--member-number", "8")
    assert "Zoe King: 'zoe@example.org', not 'ann@example.org'" in imported(terminal, ANN)
    assert details() == [("8", "Zoe King", "zoe@example.org")]
    imported(terminal, ANN.replace("ann@", "new@"))
    assert details() == [("8", "Zoe King", "new@example.org")]
    imported(terminal, ANN)
    assert details() == [("8", "Zoe King", "ann@example.org")]
    imported(terminal, ANN, "--undo-corrections")
    assert details() == [("7", "Ann Lee", "ann@example.org")]
    assert "by hand" not in imported(terminal, ANN)


def test_a_deleted_address_does_not_return(terminal):
    imported(terminal, ANN)
    run(terminal, "edit", "Ann Lee", "--email", "")
    Path("members.csv").write_text(ANN)
    out, _ = terminal.ask("roll", "import", "members.csv", "--codes", str(FILE), "--json")
    assert [each["field"] for each in json.loads(out)["corrected_by_hand"]] == ["email"]
    assert details() == [("7", "Ann Lee", "")]


@pytest.mark.long
def test_a_name_that_was_corrected_twice_is_no_new_member(terminal):
    imported(terminal, "Name\nAnn Lee\n")
    for name in ("Ann King", "Zoe Ray"):
        run(terminal, "edit", "Ann Lee", "--name", name)
    imported(terminal, "Name\nAnn King\n")
    assert details() == [("", "Zoe Ray", "")]


@pytest.mark.long
def test_erasure_leaves_nothing_of_corrections_and_filters(terminal):
    imported(terminal, f"{ANN}8,Bo,bo@example.org\n")
    imported(terminal, f"{ANN}8,Bo,bo@example.org\n", "--where", "Name!=Ann Lee")
    run(terminal, "edit", "Ann Lee", "--email", "zoe@example.org")
    store = CodeList(FILE).store
    assert store.query("SELECT former FROM corrections") == [("ann@example.org",)]
    StoredPeople(Path(), [FILE.name], ()).erase("Ann Lee")
    content = store.path.read_bytes()
    assert (b"ann@example" in content, b"Ann Lee" in content) == (False, False)


@pytest.mark.long
@pytest.mark.parametrize("options", [(), ("--replace-readdressed-codes",)])
def test_an_import_that_stops_before_the_new_codes_offers_them_again(
    terminal, monkeypatch, options
):
    def fail(*_):
        raise NotDone("no leader")

    imported(terminal, ANN)
    moved, before = ANN.replace("ann@", "new@"), CodeList(FILE)["Ann Lee"].code
    with monkeypatch.context() as patch:
        patch.setattr(RollUpdater, "replace_after", fail)
        told = imported(terminal, moved, "--replace-readdressed-codes", exit_code=5)
    assert "run the same command" in told
    assert ("still work" in imported(terminal, moved, *options)) == (not options)
    assert (CodeList(FILE)["Ann Lee"].code == before) == (not options)
    assert "still work" not in imported(terminal, moved)


def test_values_are_shown_before_the_question_and_in_json(terminal, monkeypatch):
    listed = "Name,Order\nAl,Valid\nBo,Valid\nCy,Refunded\n"
    for option in ("--dry-run", "--yes"):
        assert re.search(r"Order +'Refunded' +ignored +1", imported(terminal, listed, option))
    output, _ = terminal.ask("roll", "import", "members.csv", "--dry-run", "--json")
    assert json.loads(output)["readings"] == [
        {"column": "Order", "value": "Refunded", "read_as": "ignored", "detail": "", "count": 1},
        {"column": "Order", "value": "Valid", "read_as": "ignored", "detail": "", "count": 2},
    ]

    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(sys, "stdin", io.StringIO("y\n"))
    told = imported(terminal, listed, "--where", "Order!=Refunded")
    assert re.search(r"(?s)'Refunded' +left out +1.*Remove them", told)


def test_list_of_names_and_addresses_prints_no_table(terminal):
    assert "READ AS" not in imported(terminal, ANN)


def test_list_without_headings_is_imported_whole_and_its_columns_are_reused(terminal):
    listed = "Uma Ash <uma@example.org>\nVic Bay <vic@example.org>\n"
    assert "such as --map 'name=column 1'" in imported(terminal, listed, exit_code=6)
    imported(terminal, listed, "--map", "name=column 1")
    imported(terminal, f"Al Oak <al@example.org>\n{listed}", "--reuse")
    imported(terminal, "Wil Cox\n", "--map", "name=column 1", "--no-headings")
    assert voters(terminal) == ["Al Oak", "Uma Ash", "Vic Bay", "Wil Cox"]


def test_member_whose_number_was_stored_with_a_mark_keeps_their_code(terminal, monkeypatch):
    listed = "ID,Name,Email\n\ufeff7,Ann Lee,\u200eann@example.org\n"
    with monkeypatch.context() as earlier_release:
        earlier_release.setattr("quorate_counting.formats.table.clean", str)
        earlier_release.setattr("quorate_counting.formats.table.trim", str.strip)
        imported(terminal, listed)
        [before] = CodeList(FILE)
    assert (before.member_number, before.email) == ("\ufeff7", "")
    assert "only in part" not in imported(terminal, listed)
    [after] = CodeList(FILE)
    assert (after.member_number, after.email, after.code) == ("7", "ann@example.org", before.code)


def test_filter_with_a_mark_still_leaves_its_members_out(terminal):
    listed = "Name,Status\nAl,in\nBo,out\u200e\n"
    imported(terminal, listed, "--where", "Status!=out\u200e")
    stored = ImportSettings(["Name", "Status"], {}, [Filter("Status", "out\u200e", negated=True)])
    stored.save(CodeList(FILE))
    imported(terminal, listed, "--reuse")
    assert voters(terminal) == ["Al"]
