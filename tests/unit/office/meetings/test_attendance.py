"""Finding a meeting's members by name or QR code, and replaying its attendance."""

import pytest

from quorate_client import AttendanceEvent, AttendanceKind, LocalError
from quorate_office.meetings.attendance import (
    Representation,
    Stay,
    attendees,
    door_code,
    find_member,
    is_scanned,
    scanned_member,
    unique_names,
)
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.links import personal_link
from quorate_office.roll.members import Member
from quorate_proto.signing.codes import format_code
from quorate_record.meetings import MeetingTerms


def member(number, name, member_number="", group="full"):
    return Member(f"login {number}", name, group, 1, number, "", member_number, False, 1, True)


ANN, ANNA = member(1, "Ann Lee", "7"), member(2, "Ann Leeds", "77")
JO, OTHER_JO = member(3, "Jö Park", "30"), member(4, "Jö Park", "31")
MEMBERS = [ANN, ANNA, JO, OTHER_JO]


@pytest.mark.parametrize(
    ("text", "found"), [("ann lee", ANN), ("leeds", ANNA), ("7", ANN), ("Jö Park (31)", OTHER_JO)]
)
def test_a_whole_name_or_number_wins_over_a_part(text, found):
    assert find_member(MEMBERS, text) == found


def test_every_offered_name_finds_its_member():
    names = unique_names(MEMBERS)
    assert [find_member(MEMBERS, names[each.number]) for each in MEMBERS] == MEMBERS


@pytest.mark.parametrize(
    ("text", "error"),
    [("Jö Park", r"Jö Park \(30\), Jö Park \(31\)"), ("Zed", "no member"), ("", "no member")],
)
def test_nobody_is_guessed(text, error):
    with pytest.raises(LocalError, match=error):
        find_member(MEMBERS, text)


def test_a_scan_finds_its_member_also_through_another_keyboard_layout(tmp_path):
    letters = CodeList(tmp_path / "letters.csv")
    letter = letters.issue(JO.login_id, "full", 1, with_code=True)
    link = personal_link("https://vote.example.org", letter)
    german = str.maketrans(":/=#&?-", "Ö-´§/_ß")  # noqa: RUF001 - what those keys type there
    for text in (link, door_code(JO.number)):
        for typed in (text, text.translate(german)):
            assert is_scanned(typed)
            assert scanned_member(None, letters, MEMBERS, typed) == JO
    assert scanned_member(None, letters, MEMBERS, format_code(letter.code).lower()) == JO
    assert not is_scanned("Jö Park")


def test_the_journal_gives_stays_and_proxies():
    def event(kind, who, at_us, holder=0):
        return AttendanceEvent(AttendanceKind[kind], who, holder, 0, at_us, at_door=False)

    events = [
        event("PROXY_GIVEN", 2, 10, holder=1),
        event("PROXY_GIVEN", 3, 11, holder=1),
        event("ARRIVED", 1, 20),
        event("LEFT", 1, 30),
        event("ARRIVED", 1, 40),
        event("ARRIVED", 2, 50),
        event("ARRIVED", 99, 60),
    ]
    roll = [*MEMBERS, member(5, "Guest", group="guests")]
    terms = MeetingTerms(bytes(16), "Spring", ("full",))
    ann, anna, jo, absent, removed = attendees(roll, terms, events)
    assert ann.stays == (Stay(20, 30), Stay(40))
    assert (anna.present, anna.holder, anna.proxies) == (True, None, (Representation(ANN, 10, 50),))
    assert (jo.present, jo.holder) == (False, ANN)
    assert (absent.member, absent.stays) == (OTHER_JO, ())
    assert (removed.member.display_name, removed.present) == ("99", True)
