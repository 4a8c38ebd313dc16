"""The numbers of a meeting's agenda. They follow from the items' names, so every server agrees.

Rule 1. The invitation's votes, and those that are added at the end, count from 1.
Rule 2. A vote that is inserted later has the number before it and a letter. Its name ends in both.
Rule 3. A run-off, a repeat, or a show of hands in place of a vote gets the next letter that is free
        for that vote's number, in the order in which they are held.
Rule 4. An item without a vote is numbered like a vote.
"""

import re
from collections.abc import Collection
from itertools import count, product
from math import inf
from string import ascii_lowercase

from quorate_client import Meeting

_INSERTED = re.compile(r"-[0-9a-f]{6}-([0-9]+[a-z]+)")
_FOLLOW_UP = re.compile(r"(?:-(?:runoff|repeat|hands)){1,100}$")


def vote_numbers(meeting: Meeting) -> dict[str, str]:
    """Return each item's number, such as "2" or "2a", by its name."""
    numbers = dict[str, str]()
    places = count(1)
    for vote in meeting.agenda:
        if (first := _FOLLOW_UP.sub("", vote.name)) == vote.name or not meeting.vote(first):
            inserted = _INSERTED.fullmatch(vote.name.removeprefix(meeting.name))
            numbers[vote.name] = inserted[1] if inserted else str(next(places))
    for vote in sorted(meeting.votes, key=lambda each: each.hands_us or each.opened_us or inf):
        if vote.name not in numbers:
            numbers[vote.name] = _lettered(numbers[_FOLLOW_UP.sub("", vote.name)], numbers.values())
    return numbers


def renumbering_warning(before: Meeting, after: Meeting) -> str:
    """Return a warning if numbers have shifted, or "". A file shifts titles from name to name."""
    old, new = ({it.name: it.draft.title for it in each.agenda} for each in (before, after))
    was = vote_numbers(before)
    now = vote_numbers(after)
    for name in old.keys() & new:
        is_elsewhere = old[name] in new.values() or new[name] in old.values()
        if was[name] != now[name] or (old[name] != new[name] and is_elsewhere):
            invite = "; if the members are invited, tell them: see `quorate mail invite --again`"
            warning = "other votes have new numbers now; rewording or skipping a vote keeps them"
            return warning if after.began_us else warning + invite
    return ""


def new_vote_name(meeting: Meeting, act_id: bytes, position: int) -> str:
    """Return a name with which a vote at this place, from 1, leaves the others their numbers.

    One `act_id` always gets the same vote. With `position` 0, the vote gets a whole number.
    """
    name = f"{meeting.name}-{act_id.hex()[:6]}"
    numbers = vote_numbers(meeting)
    known = min((each for each in numbers if each.startswith(name)), default="")
    if known or not 0 < position <= len(meeting.agenda):
        return known or name
    before = numbers[meeting.agenda[position - 2].name] if position > 1 else "0"
    return f"{name}-{_lettered(before, numbers.values())}"


def _lettered(number: str, taken: Collection[str]) -> str:
    whole = number.rstrip(ascii_lowercase)
    letters = ("".join(each) for size in count(1) for each in product(ascii_lowercase, repeat=size))
    return next(whole + each for each in letters if whole + each not in taken)
