"""Members who are at the door, and missing from the member list."""

from collections.abc import Collection
from typing import NamedTuple

from quorate_client import Meeting, MeetingState
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_office.roll.csv_import import member_number_key
from quorate_office.roll.directory import Directory, Member, spell_out, split_words
from quorate_office.roll.members import MemberError, add_member
from quorate_office.roll.similarity import are_similar

MAX_LOOK_ALIKES = 10
_MAX_WORDS, _MAX_COMPARED, _PREFIX_CHARS = 4, 200, 3


class WalkIn(NamedTuple):
    """What the door knows of a missing member."""

    name: str
    group: str
    member_number: str = ""
    weight: int = 1


def look_alikes(directory: Directory, name: str, member_number: str = "") -> list[Member]:
    """Return the members of any group who have a similar name, or this member number."""
    words = split_words(name)[:_MAX_WORDS]
    beginnings = " ".join(word[:_PREFIX_CHARS] for word in words)
    same = directory.similar(name, "", member_number)
    near = list(filter(None, (directory.get(each.login_id) for each in same)))
    for text in [beginnings, *words] if words else ():
        near += directory.search(text, limit=_MAX_COMPARED).members
    number = member_number_key(member_number)
    return [
        each
        for each in dict.fromkeys(near)
        if are_similar(name, each.display_name)
        or spell_out(name) == spell_out(each.display_name)
        or (number and number == member_number_key(each.member_number))
    ][:MAX_LOOK_ALIKES]


def add_walk_in(
    directory: Directory, meeting: Meeting, new: WalkIn, *, is_none_of: Collection[int] = ()
) -> Member | list[Member]:
    """Put a member on the list, or return the `look_alikes` if they may be on it.

    `is_none_of` has the numbers of those whom the officer has ruled out. So a repeat adds nobody:
    it returns the member whom it has added among them. Raises LocalError and RollRefused.
    """
    if meeting.state != MeetingState.OPEN:
        text = "the meeting is not in progress, so nobody can check in"
        raise local_error(text, code="door-shut")
    if new.group not in meeting.terms.groups:
        text = "choose one of the meeting's groups"
        raise MemberError(Message(text, code="door-group"), "group")
    client, letters = directory.client, directory.letters
    with letters.locked():
        now = Directory(client, letters, shows_addresses=directory.shows_addresses)
        alike = look_alikes(now, new.name, new.member_number)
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
