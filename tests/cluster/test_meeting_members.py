"""Finding a meeting's members by name or QR code, without reading the whole roll."""

import pytest

from quorate_client import Client, LocalError
from quorate_office.meetings.members import MeetingMembers, door_code, is_scanned
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.links import personal_link
from quorate_office.roll.members import add_member
from quorate_proto.signing.codes import format_code
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster

pytestmark = [pytest.mark.cluster, pytest.mark.long]

PEOPLE = {"7": "Ann Lee", "77": "Ann Leeds", "30": "Jö Park", "31": "Jö Park", "9": "Al (Jr)"}
GUESTS = {"50": "Ann Lee", "51": "Gus"}


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    folder = tmp_path_factory.mktemp("members")
    with LocalCluster(folder / "cluster", nodes=1), Client(folder / "cluster") as client:
        letters = open_codes(folder / "letters.csv")
        for own, name in (PEOPLE | GUESTS).items():
            group = "guests" if own in GUESTS else "full"
            add_member(client, letters, name, group=group, member_number=own, namesake=True)
        yield Directory(client, letters)


@pytest.fixture
def members(directory):
    return MeetingMembers(directory, MeetingTerms(bytes(16), "Spring", ("full",)))


@pytest.mark.parametrize(
    ("text", "found"), [("ann lee", "7"), ("leeds", "77"), ("7", "7"), ("Jö Park (31)", "31")]
)
def test_a_whole_name_or_number_wins_over_a_part(members, text, found):
    assert members.find(text).member_number == found


def test_every_offered_name_finds_its_member(directory, members):
    names = members.names(each.number for each in directory.search().members)
    assert sorted(names.values()) == members.suggest("")
    assert members.suggest("") == [
        "Al (Jr)",
        "Ann Lee",
        "Ann Leeds",
        "Jö Park (30)",
        "Jö Park (31)",
    ]
    assert [members.find(name).number for name in names.values()] == list(names)


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("Jö Park", r"Jö Park \(30\), Jö Park \(31\)"),
        ("Zed", "no member"),
        ("Gus", "no member"),
        (" ", "no member"),
    ],
)
def test_text_that_fits_no_member_or_several_is_refused(members, text, error):
    with pytest.raises(LocalError, match=error):
        members.find(text)


def test_a_search_pages_through_those_who_are_present_or_absent(members):
    present = {members.find(each).number for each in ("77", "9")}
    [second], total = members.search(among=present, offset=1, limit=1)
    assert (second.display_name, total) == ("Ann Leeds", 2)
    [first], total = members.search(without=present, limit=1)
    assert (first.display_name, total) == ("Ann Lee", 3)
    assert members.search(among=(), limit=1) == ([], 0)


def test_a_scan_finds_its_member_also_through_another_keyboard_layout(directory, members):
    jo = members.find("30")
    letter = directory.codes[jo.login_id]
    link = personal_link("https://vote.example.org", letter)
    german = str.maketrans(":/=#&?-", "Ö-´§/_ß")  # noqa: RUF001 - what those keys type there
    for text in (link, door_code(jo.number)):
        for typed in (text, text.translate(german)):
            assert is_scanned(typed)
            assert members.scanned(typed) == jo
    assert members.scanned(format_code(letter.code).lower()) == jo
    assert members.scanned(directory.codes["Gus"].code) is None
    assert members.scanned(door_code(10**19)) is None
    assert not is_scanned("Jö Park")
