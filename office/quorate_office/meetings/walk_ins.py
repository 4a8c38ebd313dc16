"""Walk-ins: members who come to the door, and are missing from the member list.

A person who is listed under another spelling must not get a second vote. So the officer first has
to rule out the *look-alikes*: members, also removed ones, with a similar name or the same number.
"""

from collections.abc import Collection
from typing import NamedTuple

from quorate_client import Meeting, MeetingState
from quorate_client.errors import local_error
from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_office.meetings.attendance import unnamed_member
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.entries import member_number_key
from quorate_office.roll.matching import Matcher, known_people
from quorate_office.roll.members import MemberError, add_member
from quorate_office.roll.similarity import look_alike
from quorate_proto.signing.confusables import tidy

MAX_LOOK_ALIKES = 10


class WalkIn(NamedTuple):
    """The details that the door enters for a missing member."""

    name: str
    group: str
    member_number: str = ""
    weight: int = 1


def look_alikes(directory: Directory, name: str, member_number: str = "") -> list[Member]:
    """Return the members of any group who have a similar name, or this member number."""
    exact = [
        directory.get(person.login_id) for person in directory.similar(name, "", member_number)
    ]
    near, _ = directory.near(name)
    candidates = dict.fromkeys(member for member in (*exact, *near) if member)
    alike = [member for member in candidates if _is_alike(name, member_number, member)]
    return alike[:MAX_LOOK_ALIKES]


def _removed_look_alikes(directory: Directory, new: WalkIn) -> list[Member]:
    """Like `look_alikes`, for removed members. Empty if the walk-in is clearly one of them."""
    exact = directory.similar(new.name, "", new.member_number)
    removed = [directory.codes[person.login_id] for person in exact if not person.voter]
    entry = Entry(0, tidy(new.name), new.group, new.weight, member_number=tidy(new.member_number))
    if Matcher([entry], known_people((), removed)).found:
        return []
    _, near = directory.near(new.name)
    alike = list[Member]()
    for letter in dict.fromkeys([*removed, *near]):
        if letter.group == sample_members.GROUP:
            continue
        member = unnamed_member(letter.number)._replace(
            display_name=letter.display_name, member_number=letter.member_number
        )
        if _is_alike(new.name, new.member_number, member):
            alike.append(member)
    return alike[:MAX_LOOK_ALIKES]


def _is_alike(name: str, member_number: str, member: Member) -> bool:
    number = member_number_key(member_number)
    has_number = bool(number) and number == member_number_key(member.member_number)
    return has_number or look_alike(name, member.display_name)


def add_walk_in(
    directory: Directory, meeting: Meeting, new: WalkIn, *, is_none_of: Collection[int] = ()
) -> Member | list[Member]:
    """Put a member on the list, or return the `look_alikes` if they may be on it.

    Look-alikes without a group were removed, and may have voted before that.
    `is_none_of` has the numbers of those whom the officer has ruled out. So a repeat adds nobody:
    the member whom it has added is a new look-alike. Raises LocalError and RollRefused.
    """
    if meeting.state != MeetingState.OPEN:
        text = "the meeting is not in progress, so nobody can check in"
        raise local_error(text, code="door-shut")
    if new.group not in meeting.terms.groups:
        text = "choose one of the meeting's groups"
        raise MemberError(Message(text, code="door-group"), "group")
    client = directory.client
    codes = directory.codes
    with codes.locked():
        current = Directory(client, codes, shows_addresses=directory.shows_addresses)
        alike = look_alikes(current, new.name, new.member_number) + _removed_look_alikes(
            current, new
        )
        if any(member.number not in is_none_of for member in alike):
            return alike
        return add_member(
            client,
            codes,
            new.name,
            group=new.group,
            weight=new.weight,
            member_number=new.member_number,
            namesake=True,
        )
