"""The numbers of a meeting's agenda. They follow from the items' names, so every server agrees.

Rule 1. The invitation's votes, and those that are added at the end, count from 1.
Rule 2. A vote that is inserted later has the number before it and a letter. Its name ends in both.
Rule 3. A run-off, a repeat, or a show of hands in place of a vote gets the next letter that is free
        for that vote's number, in the order in which they are held. So does a new vote on a seat.
Rule 4. An item without a vote is numbered like a vote.
Rule 5. An amendment stands before its motion, since it is voted on first, and has that motion's
        number and a letter. Its name begins with the motion's, and ends in the letter.
"""

import re
from collections.abc import Collection, Iterator
from itertools import count, product
from math import inf
from string import ascii_lowercase, digits

from quorate_client import Meeting, MeetingVote

_INSERTED = re.compile(r"-[0-9a-f]{6}-([0-9]+[a-z]+)")
_AMENDMENT = re.compile(r"(?P<motion>.+)-[0-9a-f]{6}-amendment-(?P<letter>[a-z]+)")
_FOLLOW_UP = re.compile(r"(?:-(?:runoff|repeat|hands|refill(?:-[0-9]+){1,2})){1,100}$")


def vote_numbers(meeting: Meeting) -> dict[str, str]:
    """Return each item's number, such as "2" or "2a", by its name."""
    numbers = dict[str, str]()
    whole_numbers = count(1)
    for item in main_items(meeting):
        inserted = _INSERTED.fullmatch(item.name.removeprefix(meeting.name))
        numbers[item.name] = inserted[1] if inserted else str(next(whole_numbers))

    # An amendment can be amended too. The shorter name then needs its number first.
    for name in sorted((vote.name for vote in meeting.votes), key=len):
        if amendment := _as_amendment(meeting, name):
            whole_number = numbers[amendment["motion"]].rstrip(ascii_lowercase)
            numbers[name] = whole_number + amendment["letter"]

    # Only the follow-ups are left. They come last, so that they take no inserted vote's letter.
    for vote in sorted(meeting.votes, key=_order_of_holding):
        if vote.name not in numbers:
            original_number = numbers[_original_name(vote.name)]
            numbers[vote.name] = _with_free_letter(original_number, numbers.values())
    return numbers


def amended_number(meeting: Meeting, name: str) -> str:
    """Return the number of the motion that a vote amends, or "" if it is no amendment."""
    amendment = _as_amendment(meeting, _original_name(name))
    return vote_numbers(meeting)[amendment["motion"]] if amendment else ""


def amendments_to(meeting: Meeting, name: str) -> list[MeetingVote]:
    """Return the amendments to a vote, or to the vote that it repeats, without their follow-ups."""
    motion = _original_name(name) if _is_follow_up(meeting, name) else name
    amendments = list[MeetingVote]()
    for vote in meeting.votes:
        parts = _as_amendment(meeting, vote.name)
        if parts and parts["motion"] == motion:
            amendments.append(vote)
    return amendments


def amended_motion(meeting: Meeting, name: str) -> MeetingVote | None:
    """Return the motion that a vote amends, or its latest follow-up. None for no amendment."""
    amendment = _as_amendment(meeting, _original_name(name))
    return holdings_of(meeting, amendment["motion"])[-1] if amendment else None


def holdings_of(meeting: Meeting, name: str) -> list[MeetingVote]:
    """Return a vote's original and all its follow-ups, in the order in which they are held."""
    original = _original_name(name) if _is_follow_up(meeting, name) else name
    votes = [vote for vote in meeting.votes if original in {vote.name, _original_name(vote.name)}]
    return sorted(votes, key=_order_of_holding)


def main_items(meeting: Meeting) -> list[MeetingVote]:
    """Return the agenda without its amendments and follow-ups."""
    return [
        item
        for item in meeting.agenda
        if not (_is_follow_up(meeting, item.name) or _as_amendment(meeting, item.name))
    ]


def _as_amendment(meeting: Meeting, name: str) -> re.Match[str] | None:
    """Return the parts of an amendment's name, if its motion is still on the agenda (rule 5)."""
    parts = _AMENDMENT.fullmatch(name)
    if parts and meeting.vote(parts["motion"]) and not _is_follow_up(meeting, parts["motion"]):
        return parts
    return None


def _original_name(name: str) -> str:
    return _FOLLOW_UP.sub("", name)


def _is_follow_up(meeting: Meeting, name: str) -> bool:
    """Return whether a vote is a run-off, repeat or show of hands of another vote (rule 3)."""
    original = _original_name(name)
    # An original that has opened in advance is on the agenda, and not among the `votes`.
    return original != name and meeting.item(original) is not None


def _order_of_holding(vote: MeetingVote) -> float:
    """Return a sort key: the time at which a vote was entered or opened. Unopened ones go last."""
    return vote.hands_us or vote.opened_us or inf


def renumbering_warning(before: Meeting, after: Meeting) -> str:
    """Return a warning if a change has given items other numbers, or else ""."""
    if not _is_renumbered(before, after):
        return ""
    warning = "other votes have new numbers now; rewording or skipping a vote keeps them"
    if after.began_us:
        return warning
    return warning + "; if the members are invited, tell them: see `quorate mail correction`"


def _is_renumbered(before: Meeting, after: Meeting) -> bool:
    old_titles = {item.name: item.draft.title for item in before.agenda}
    new_titles = {item.name: item.draft.title for item in after.agenda}
    old_numbers = vote_numbers(before)
    new_numbers = vote_numbers(after)
    for name in old_titles.keys() & new_titles.keys():
        if old_numbers[name] != new_numbers[name]:
            return True
        # A meeting's file names its votes by position. Moving one there keeps every name and
        # number, and shifts the titles from name to name.
        old_title = old_titles[name]
        new_title = new_titles[name]
        is_elsewhere = old_title in new_titles.values() or new_title in old_titles.values()
        if old_title != new_title and is_elsewhere:
            return True
    return False


def new_vote_name(meeting: Meeting, action_id: bytes, position: int) -> str:
    """Return a name with which a vote at this position, from 1, leaves the others their numbers.

    One `action_id` always gets the same name. With `position` 0, the vote gets a whole number.
    """
    name = f"{meeting.name}-{action_id.hex()[:6]}"
    numbers = vote_numbers(meeting)
    existing = [other for other in numbers if other.startswith(name)]
    if existing:
        return min(existing)  # the others are its follow-ups
    if not 0 < position <= len(meeting.agenda):
        return name
    previous_number = "0"
    if position > 1:
        previous_number = numbers[meeting.agenda[position - 2].name]
    return f"{name}-{_with_free_letter(previous_number, numbers.values())}"


def amendment_name(meeting: Meeting, action_id: bytes, motion: str) -> str:
    """Return the name for an amendment to a motion. One `action_id` always gets the same name."""
    if _is_follow_up(meeting, motion):  # a repeat has no whole number of its own
        motion = _original_name(motion)
    stem = f"{motion}-{action_id.hex()[:6]}-amendment-"
    numbers = vote_numbers(meeting)
    existing = [other for other in numbers if other.startswith(stem)]
    if existing:
        return min(existing)  # the others are its follow-ups and amendments
    number = _with_free_letter(numbers[motion], numbers.values())
    return stem + number.lstrip(digits)


def _with_free_letter(number: str, taken: Collection[str]) -> str:
    """Return the first of "2a", "2b", …, "2z", "2aa", … that is not taken."""
    whole_number = number.rstrip(ascii_lowercase)
    candidates = (whole_number + suffix for suffix in _letter_suffixes())
    return next(candidate for candidate in candidates if candidate not in taken)


def _letter_suffixes() -> Iterator[str]:
    for length in count(1):
        for letters in product(ascii_lowercase, repeat=length):
            yield "".join(letters)
