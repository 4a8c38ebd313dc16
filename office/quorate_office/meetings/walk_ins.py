"""Members who are at the door, and missing from the member list."""

from collections.abc import Collection
from typing import NamedTuple

from quorate_client import Meeting, MeetingState
from quorate_client.errors import local_error
from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_office.meetings.attendance import unnamed_member
from quorate_office.roll.csv_import import Entry, member_number_key
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.matching import Matcher, known_people
from quorate_office.roll.members import MemberError, add_member
from quorate_office.roll.similarity import look_alike
from quorate_proto.signing.confusables import tidy

MAX_LOOK_ALIKES = 10


class WalkIn(NamedTuple):
    """What the door knows of a missing member."""

    name: str
    group: str
    member_number: str = ""
    weight: int = 1


def look_alikes(directory: Directory, name: str, member_number: str = "") -> list[Member]:
    """Return the members of any group who have a similar name, or this member number."""
    same = directory.similar(name, "", member_number)
    near = list(filter(None, (directory.get(each.login_id) for each in same)))
    near += directory.near(name)[0]
    alike = (each for each in dict.fromkeys(near) if _is_alike(name, member_number, each))
    return list(alike)[:MAX_LOOK_ALIKES]


def _removed_look_alikes(directory: Directory, new: WalkIn) -> list[Member]:
    """Like `look_alikes`, for removed members. None if the walk-in is known to be one of them."""
    same = directory.similar(new.name, "", new.member_number)
    removed = [directory.codes[each.login_id] for each in same if not each.voter]
    entry = Entry(0, tidy(new.name), new.group, new.weight, member_number=tidy(new.member_number))
    if Matcher([entry], known_people((), removed)).found:
        return []
    removed += directory.near(new.name)[1]
    near = (
        unnamed_member(it.number)._replace(
            display_name=it.display_name, member_number=it.member_number, group=""
        )
        for it in dict.fromkeys(removed)
        if it.group != sample_members.GROUP
    )
    return [it for it in near if _is_alike(new.name, new.member_number, it)][:MAX_LOOK_ALIKES]


def _is_alike(name: str, member_number: str, member: Member) -> bool:
    number = member_number_key(member_number)
    has_number = bool(number) and number == member_number_key(member.member_number)
    return has_number or look_alike(name, member.display_name)


def add_walk_in(
    directory: Directory, meeting: Meeting, new: WalkIn, *, is_none_of: Collection[int] = ()
) -> Member | list[Member]:
    """Put a member on the list, or return the `look_alikes` if they may be on it.

    Those without a group were removed, and may have voted before that.
    `is_none_of` has the numbers of those whom the officer has ruled out. So a repeat adds nobody:
    it returns the member whom it has added among them. Raises LocalError and RollRefused.
    """
    if meeting.state != MeetingState.OPEN:
        text = "the meeting is not in progress, so nobody can check in"
        raise local_error(text, code="door-shut")
    if new.group not in meeting.terms.groups:
        text = "choose one of the meeting's groups"
        raise MemberError(Message(text, code="door-group"), "group")
    client = directory.client
    letters = directory.codes
    with letters.locked():
        now = Directory(client, letters, shows_addresses=directory.shows_addresses)
        alike = look_alikes(now, new.name, new.member_number) + _removed_look_alikes(now, new)
        if any(each.number not in is_none_of for each in alike):
            return alike
        return add_member(
            client,
            letters,
            new.name,
            group=new.group,
            weight=new.weight,
            member_number=new.member_number,
            namesake=True,
        )
