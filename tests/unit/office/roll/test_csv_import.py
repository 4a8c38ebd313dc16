"""A roll is read as any spreadsheet saves it, and every error is reported by line."""

from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_client.keys import read_public_keys, write_key_files
from quorate_counting.formats.table import Row
from quorate_office.roll.csv_import import Entries, Entry
from quorate_office.roll.csv_table import escape_formulas
from quorate_office.roll.plan import Plan, compare
from quorate_proto.v1.roll_pb2 import Voter
from support.samples.member_lists import find_entries, read_rows

PLAIN = [Row(1, ["name", "group"]), Row(2, ["Zoë", "staff"]), Row(3, ["Bob", "board"])]


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "members.csv"


def entries(file: Path, text: str, **options: dict[str, str]) -> Entries:
    file.write_text(text)
    return find_entries(read_rows(file), file, **options)


def wrong(file: Path, text: str) -> list[str]:
    return [str(finding) for finding in entries(file, text).findings if finding.wrong]


@pytest.mark.parametrize(
    "saved",
    [
        "name,group\nZoë,staff\nBob,board\n".encode(),
        "name;group\r\nZoë;staff\r\nBob;board".encode("utf-8-sig"),
        "name\tgroup\r\nZoë\tstaff\r\nBob\tboard\r\n".encode("utf-16"),
        'name,group\n"Zoë","staff"\n Bob , board \n'.encode(),
        "name,group\nZoe\u0308,staff\nBob,board".encode(),
        "name,group\n'Zoë,'staff\n'Bob,'board\n".encode(),
    ],
    ids=["plain", "excel", "unicode text", "quoted", "from a Mac", "with apostrophes"],
)
def test_a_file_is_read_however_it_was_saved(file: Path, saved: bytes) -> None:
    file.write_bytes(saved)
    assert read_rows(file) == PLAIN


def test_rows_keep_the_line_numbers_of_the_file(file: Path) -> None:
    file.write_bytes(b'sep=;\r\nname;group\r\n\r\n;\r\n"O\r\nX";a\r\nBob;b\r\n')
    assert [row.line for row in read_rows(file)] == [2, 5, 7]


def test_file_in_another_encoding_is_read_only_if_the_encoding_is_named(file: Path) -> None:
    file.write_bytes("name,group\nBob,b\nIñes,staff\n".encode("cp1252"))
    with pytest.raises(LocalError, match="line 3: not UTF-8 text; name its --encoding"):
        read_rows(file)
    assert read_rows(file, "cp1252")[2].cells == ["Iñes", "staff"]
    with pytest.raises(LocalError, match="unknown encoding 'excel'"):
        read_rows(file, "excel")


def test_file_that_is_not_csv_is_refused_with_the_place_of_the_error(file: Path) -> None:
    file.write_text('name,group\nBob,b\n"Ann,a\nEve,e\n')
    with pytest.raises(LocalError, match="line 3: not CSV"):
        read_rows(file)
    with pytest.raises(LocalError, match="cannot be read"):
        read_rows(file.with_name("missing.csv"))
    file.write_bytes(b"a\0b")
    with pytest.raises(LocalError, match="line 1: not UTF-8 text"):
        read_rows(file)


@pytest.mark.parametrize("begins", [b"PK\x03\x04\xff\0", b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"])
@pytest.mark.parametrize("encoding", [None, "cp1252"])
def test_damaged_workbook_is_reported_as_a_workbook(
    file: Path, begins: bytes, encoding: str | None
) -> None:
    file.write_bytes(begins)
    with pytest.raises(LocalError, match="a damaged workbook"):
        read_rows(file, encoding)


def test_names_with_apostrophes_keep_them(file: Path) -> None:
    file.write_text("name\n't Hooft\nO'Brien\n")
    assert [row.cells for row in read_rows(file)[1:]] == [["'t Hooft"], ["O'Brien"]]


@pytest.mark.parametrize("cell", ["=1+1", "+49 30", "-", "@home", "'t Hooft", "Ada"])
def test_exported_cells_are_escaped_against_formulas_and_read_back_unchanged(
    file: Path, cell: str
) -> None:
    (safe,) = escape_formulas([cell])
    assert safe[0] not in "=+-@"
    file.write_text(f"name\n{safe}\nAda\n")
    assert read_rows(file)[1].cells == [cell]


def test_columns_come_in_any_order_under_many_names(file: Path) -> None:
    text = "Members 2027,,,\nMail,SHARES,Full_Name,Group\na@example.org,3,Ada,staff\n"
    assert entries(file, text).voters == [Entry(3, "Ada", "staff", 3, email="a@example.org")]
    text = "Last name,First name,group\nLovelace,Ada,staff\n"
    assert entries(file, text).voters == [Entry(2, "Ada Lovelace", "staff")]
    named = {"name": "Vorname+Nachname", "weight": "Stimmen"}
    text = "Nachname,Stimmen,Vorname\nLovelace,2,Ada\n"
    assert entries(file, text, named=named).voters == [Entry(2, "Ada Lovelace", "", 2)]


def test_error_for_a_file_without_names_lists_its_headings(file: Path) -> None:
    with pytest.raises(LocalError, match=r"has 'Person', 'Gruppe'; say which one by --map"):
        entries(file, "Person,Gruppe\nAda,a\n")
    with pytest.raises(LocalError, match="two columns are named 'name'"):
        entries(file, "name,name\nAda,a\n")
    with pytest.raises(LocalError, match="no field 'age'"):
        entries(file, "name\nAda\n", named={"age": "name"})
    with pytest.raises(LocalError, match="has nothing"):
        entries(file, "\n")


def test_spaces_in_a_name_are_reduced_to_one_plain_space(file: Path) -> None:
    for blanks in ("  ", "\u00a0", " \u2009"):
        text = f'name,group\nAda{blanks}Lovelace,the{blanks}staff\n"Bob\nHope",a\n'
        ada, bob = entries(file, text).voters
        assert (ada.name, ada.group, bob.name) == ("Ada Lovelace", "the staff", "Bob Hope")


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("First name,Name,Group\nAda,Lovelace,m\n", "Ada Lovelace"),
        ("Name;Given name;Group\nLovelace;Ada;m\n;Bob;m\n", "Ada Lovelace"),
        ("Name,Surname,Group\nAda,Lovelace,m\n", "Ada Lovelace"),
        ('Name,First name,Group\n"Lovelace, Ada",Ada,m\n', "Lovelace, Ada"),
        ("Full name,First name,Group\nAda Lovelace,Ada,m\n", "Ada Lovelace"),
    ],
)
def test_first_and_last_name_columns_are_both_read(file: Path, text: str, name: str) -> None:
    assert entries(file, text).voters[0].name == name


def test_column_that_mixes_full_and_partial_names_is_refused(file: Path) -> None:
    text = "First name,Name,Group\nAda,Ada Lovelace,m\nAlan,Turing,m\n"
    with pytest.raises(LocalError, match="a full name on line 2 and part of a name on line 3"):
        entries(file, text)
    names = [each.name for each in entries(file, text, named={"name": "Name"}).voters]
    assert names == ["Ada Lovelace", "Turing"]


@pytest.mark.parametrize(
    "cell", ["#N/A", "#NV", "#REF!", "#BEZUG!", "#NAME?", "#DIV/0!", "Err:502", "=A1&B1"]
)
def test_spreadsheet_error_is_refused_as_a_name_or_a_group(file: Path, cell: str) -> None:
    told = wrong(file, f"name,group\n{cell},m\nAda,{cell}\nAda {cell},m\n#1 Fan!,m\n")
    assert [each.partition(": ")[0] for each in told] == ["line 2", "line 3", "line 4"]
    assert all("a spreadsheet error or formula" in each for each in told)


def test_every_mistake_is_reported_at_once_by_line(file: Path) -> None:
    text = (
        "name,group,weight\n"
        "Ada,staff,1\n"
        ",staff,1\n"
        "Bob,staff,1.5\n"
        "Cyd,staff,0\n"
        "Dan,staff,1000001\n"
        "Ada,staff,2\n"
        "Smith, Eve,staff,1\n"
        "a\u3164b,staff,1\n"
        f"{'x' * 257},staff,1\n"
        "Ada  ,board,1\n"
    )
    told = wrong(file, text)
    assert [line.split(":")[0] for line in told] == [
        f"line {n}" for n in (3, 4, 5, 6, 8, 9, 10, 7, 11)
    ]
    assert "the name is missing" in told[0]
    assert "'1.5' is not a whole number" in told[1]
    assert "contain a comma in quotation marks" in told[4]
    assert "invisible character" in told[5]
    assert "257 bytes" in told[6]
    assert "'Ada' is already on line 2" in told[7]


def test_a_note_does_not_block_the_import(file: Path) -> None:
    found = entries(file, "name\nAnne Smith\nBo Birch\nname\n\u0410nne\n")
    assert len(found.voters) == 3
    assert [str(finding) for finding in found.findings] == [
        "line 4: note: this line repeats the headings and is skipped",
        "line 5: note: '\u0410nne' has letters of Latin and Cyrillic, which may look alike",
    ]


def test_name_that_is_repeated_in_another_case_is_an_error(file: Path) -> None:
    (error,) = entries(file, "name\nAnne Smith\nanne smith\n").findings
    assert (error.line, error.code, error.wrong) == (3, "name-duplicate", True)


@pytest.mark.parametrize("word", ["Total", "SUMME:", "Grand total"])
def test_a_row_of_sums_is_reported(file: Path, word: str) -> None:
    (found,) = entries(file, f"name,weight\nAda,2\nBob,3\n{word},5\n").findings
    assert str(found) == f"line 4: note: '{word}, 5' is not a member and is skipped"


def test_a_column_that_is_not_used_is_reported(file: Path) -> None:
    (told,) = entries(file, "name,Alter,Ort\nAda,36,Wien\n").findings
    assert "columns that are not used: 'Alter', 'Ort'; use --map" in told.text


@pytest.mark.parametrize(
    "text",
    [
        "Name;Gruppe;Stimmen\nAda Lovelace;Vorstand;2\n",
        "Nachname;Vorname;Gruppe;Gewicht\nLovelace;Ada;Vorstand;2\n",
        "Gruppe;Name;Vorname;Stimmgewicht\nVorstand;Lovelace;Ada;2\n",
        "Mitglied;Wählergruppe;Anteile\nAda Lovelace;Vorstand;2\n",
        "Name;Vorname;Nachname;Gruppe;Stimmen\nAda Lovelace;Ada;Lovelace;Vorstand;2\n",
    ],
)
def test_german_headings_are_understood(file: Path, text: str) -> None:
    found = entries(file, text)
    assert found.voters == [Entry(2, "Ada Lovelace", "Vorstand", 2)]
    assert not [finding for finding in found.findings if finding.wrong]


def test_mapped_column_is_read_whatever_other_columns_the_file_has(file: Path) -> None:
    found = entries(file, "Name;Vorname\nAda Lovelace;Ada\n", named={"name": "Name"})
    assert found.voters[0].name == "Ada Lovelace"


def test_own_keys_are_read_from_key_files_beside_the_list_or_from_an_export(file: Path) -> None:
    write_key_files(file.with_name("ada.pem"))
    (login, ballot), _ = read_public_keys(file.with_name("ada.pem.pub"))
    assert ballot is not None
    keys = login.public_bytes_raw(), ballot.public_bytes_raw()
    in_file = entries(file, "name,key\nAda,ada.pem.pub\n")
    written_out = entries(file, f"name,login key,ballot key\nAda,{keys[0].hex()},{keys[1].hex()}\n")
    assert in_file.voters[0].keys == written_out.voters[0].keys == keys
    (told,) = wrong(file, "name,key\nAda,ada.pem.pub\nBob,ada.pem.pub\n")
    assert told == "line 3: a key of 'Bob' is already on line 2"
    (missing, digits) = wrong(file, "name,key,login key\nAda,eve.pub,\nBob,,12\n")
    assert "no such key file" in missing
    assert "64 hexadecimal digits" in digits


ADA = Voter(name="Ada", group="staff", weight=1, number=7, public_key=b"a", ballot_key=b"b")
BOB = Voter(name="Bob", group="staff", weight=2, number=8, public_key=b"c", ballot_key=b"d")
EVE = Voter(name="Eve", group="staff", weight=1, public_key=b"e")


def plan(*voters: Entry, group: str = "", only_new: bool = False) -> Plan:
    return compare(Entries(list(voters), []), [ADA, BOB, EVE], group=group, only_new=only_new)


def test_the_same_file_again_changes_nothing() -> None:
    again = plan(Entry(2, "Ada", "staff", 1), Entry(3, "Bob"))
    assert (len(again.same), again.new, again.changed, again.absent) == (2, [], [], [])


def test_plan_lists_the_differences_between_the_file_and_the_roll() -> None:
    new, heavier = Entry(2, "Fay", "staff"), Entry(3, "Ada", "staff", 5)
    found = plan(new, heavier)
    assert (found.new, found.changed, found.absent) == ([new], [(ADA, heavier)], [BOB])
    assert plan(Entry(2, "Fay"), group="board").new[0].group == "board"
    assert plan(Entry(2, "Ada"), group="board").changed == []


@pytest.mark.parametrize(
    ("entry", "why"),
    [
        (Entry(2, "Fay"), "is new, and has no group"),
        (Entry(2, "E\u200dve", "staff"), "looks the same as 'Eve'"),
        (Entry(2, "Ada", number=9), "has the number 7 on the roll; is this another person"),
        (Entry(2, "Eve", "staff"), "was registered by `quorate voter register`"),
        (Entry(2, "Fay", "staff", keys=(b"f", b"d")), "a key of 'Fay' belongs to 'Bob'"),
    ],
)
def test_line_that_conflicts_with_a_voter_is_an_error(entry: Entry, why: str) -> None:
    (told,) = plan(entry).wrong
    assert why in told.text


def test_names_and_groups_stay_as_the_roll_has_them() -> None:
    old = Voter(name="Ada\u00a0Lovelace", group="the  staff", weight=1, number=7)
    again = [Entry(2, "Ada Lovelace", "the staff", 1), Entry(3, "Alan Turing")]
    found = compare(Entries(again, []), [old], group="the staff")
    assert ([each.name for each in found.same], found.changed, found.absent) == ([old.name], [], [])
    assert [(each.name, each.group) for each in found.new] == [("Alan Turing", "the  staff")]
    assert found.findings == []


LOVELASE = Voter(name="Ada Lovelase", group="staff", weight=1, number=7, public_key=b"a")


def test_corrected_typo_in_a_list_of_bare_names_is_a_doubt() -> None:
    (doubt,) = compare(Entries([Entry(2, "Ada Lovelace", "staff")], []), [LOVELASE]).doubts
    assert [person.login_id for person in doubt.candidates] == ["Ada Lovelase"]


def test_people_with_names_of_their_own_are_not_taken_for_renamed() -> None:
    roll = [LOVELASE, Voter(name="member 1001", group="staff", number=8), ADA]
    new = [
        Entry(line, name, "staff") for line, name in enumerate(("Ada Love", "member 1002", "Ida"))
    ]
    assert compare(Entries(new, []), roll).findings == []


@pytest.mark.parametrize("group", ["Staff", "staff.", "\uff53taff"])
def test_group_that_is_nearly_one_of_the_roll_is_that_group(group: str) -> None:
    assert [entry.group for entry in plan(Entry(2, "Cyn", group)).new] == ["staff"]


def test_new_groups_that_are_nearly_the_same_get_the_commoner_spelling() -> None:
    groups = ["Guild", "guild", "guild", "guild 2", "+", "-"]
    new = plan(*(Entry(line, f"v{line}", group) for line, group in enumerate(groups, 2))).new
    assert [entry.group for entry in new] == ["guild", *groups[1:]]


def test_import_of_only_new_members_refuses_a_known_one() -> None:
    (told,) = plan(Entry(2, "Ada"), Entry(3, "Fay", "staff"), only_new=True).wrong
    assert told.text == "'Ada' is on the roll already (staff)"


def test_a_voter_with_own_keys_keeps_them() -> None:
    own = Voter(name="Ada", group="staff", weight=1, number=7, own_keys=True)
    found = compare(Entries([Entry(2, "Ada", keys=(b"x", b"y"))], []), [own])
    assert (found.rekeyed, found.wrong, len(found.same)) == ([], [], 1)
    other = Entry(2, "Ada", keys=(b"x", b"y"))
    assert plan(other).rekeyed == [(ADA, other)]
