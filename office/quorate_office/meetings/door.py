"""Checking members and guests in and out, their codes, and proxies. Each step is safe to repeat.

Everything here raises MeetingRefused.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from quorate_client import ActionOutcome, Client, LocalError, Meeting, VoteState
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_office.letters.mailing import check_against_roll
from quorate_office.meetings.codes import follow_members, require_entry
from quorate_office.meetings.guests import add_guest, find_guest, remove_guest
from quorate_office.meetings.members import MeetingMembers, is_guest
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.roll.cards import end_proxies
from quorate_office.roll.credentials import Letter
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import Electorate, guests_of
from quorate_office.roll.roll_copy import voters_by_number


class Movement(NamedTuple):
    """A member's arrival or departure. `notes` say what follows for proxies and the open vote."""

    name: str
    is_new: bool
    notes: list[Message]


class GivenProxy(NamedTuple):
    """The number of a proxy's voting card, and a warning if it cannot vote in secret."""

    card: int
    warning: Message | None


def set_attendance(directory: Directory, meeting: str, number: int, *, present: bool) -> Movement:
    """Check a member in or out."""
    before = directory.client.get_meeting(meeting, numbers=True)
    members = MeetingMembers(directory, before.terms)
    if present and (member := members.get(number)):
        require_entry(directory, before, member)
    require(directory.client.set_attendance(meeting, number, present=present))
    proxies = [each for each in before.proxies if number in {each.member, each.holder}]
    involved = {number, *(each.member for each in proxies), *(each.holder for each in proxies)}
    names = members.names(involved)
    is_new = present != (number in before.present)
    notes = (_on_arrival if present else _on_leaving)(before, names, number) if is_new else ()
    return Movement(names.get(number, str(number)), is_new, list(notes))


def check_in_scanned(directory: Directory, meeting: str, text: str) -> Movement:
    """Check in the member whose QR code has this text. Raises LocalError if there is none."""
    found = directory.client.get_meeting(meeting)
    follow_members(directory.client, directory.codes, found)
    if (member := MeetingMembers(directory, found.terms, guests=True).scanned(text)) is None:
        raise local_error(
            "this code belongs to no member of the meeting, or is from another invitation; search "
            "by name",
            code="scan-unknown",
        )
    return set_attendance(directory, meeting, member.number, present=True)


def _represented(meeting: Meeting, names: Mapping[int, str], holder: int) -> str:
    held = {each.member for each in meeting.proxies if each.holder == holder} - meeting.present
    return ", ".join(sorted(names[each] for each in held if each in names))


def _holder(meeting: Meeting, member: int) -> int:
    return next((each.holder for each in meeting.proxies if each.member == member), 0)


def _on_arrival(before: Meeting, names: Mapping[int, str], number: int) -> Iterator[Message]:
    if holder := names.get(_holder(before, number)):
        yield Message(f"their proxy for {holder} has ended", code="proxy-ended", name=holder)
    if held := _represented(before, names, number):
        yield Message(f"they also vote for: {held}", code="proxies-count", names=held)
    is_voting = before.current is not None and before.current.state == VoteState.OPEN
    if is_voting and before.entitled and number not in before.entitled.present:
        yield Message(
            "a vote is open already; they can vote from the next one on", code="arrived-late"
        )


def _on_leaving(before: Meeting, names: Mapping[int, str], number: int) -> Iterator[Message]:
    if held := _represented(before, names, number):
        text = f"until they return, nobody represents: {held}"
        yield Message(text, code="proxies-rest", names=held)
    if (holder := _holder(before, number)) in before.present and (name := names.get(holder)):
        text = f"{name} votes for them from the next vote on"
        yield Message(text, code="proxy-counts", name=name)


def valid_letter(directory: Directory, meeting: Meeting, member: Member) -> Letter:
    """Return the entry for a member's link. Raises LocalError unless its code is accepted."""
    client = directory.client
    codes = directory.codes
    require_entry(directory, meeting, member)
    if electorate := Electorate.of(client, codes, meeting.name):
        letters = electorate.letters([member.login_id])
    else:
        own = filter(None, [codes.get(member.login_id)])
        voter = client.get_voter(member.login_id)
        letters = [*check_against_roll(list(own), [voter], directory.head.cluster, ()).letters]
    for letter in letters:
        if letter.code:
            return letter
    text = f"no valid code of {member.display_name} is here; give --codes"
    raise local_error(text, code="door-no-code", name=member.display_name)


def show_code(directory: Directory, meeting: Meeting, member: Member) -> Letter:
    """Return `valid_letter`, once the audit log says that the door shows it. Raises LocalError."""
    if member.own_keys:
        text = f"{member.display_name} has keys of their own, and no code"
        raise local_error(text, code="meeting-own-keys", name=member.display_name)
    letter = valid_letter(directory, meeting, member)
    require(directory.client.record_shown_code(meeting.name, member.number))
    if "@" in letter.name and not directory.shows_addresses:
        return letter._replace(name="")  # a link works without the login id
    return letter


def give_proxy(
    directory: Directory, meeting: str, member: Member, holder: Member, *, replace: bool = False
) -> GivenProxy:
    """Record that `holder` represents `member`, and make the voting card.

    The card's code derives from the holder's. If the code list lacks that, the holder's phone can
    use the card only in votes that are not secret. With `replace`, another holder's proxy ends.
    """
    if member.number == holder.number:
        because = Message("choose two different members", code="proxy-to-self")
        raise MeetingRefused(ActionOutcome.PROXY_CHAIN, because)
    _require_member(member)
    client = directory.client
    end_stale_proxies(client, meeting)
    found = client.get_meeting(meeting, numbers=replace)
    code = ""
    for each in (member, holder):
        require_entry(directory, found, each)
    with suppress(LocalError):
        code = valid_letter(directory, found, holder).code
    if replace and _holder(found, member.number) not in {0, holder.number}:
        _require_free_holder(found, holder.number)
        revoke_proxy(client, meeting, member.number)
    require(given := client.give_proxy(meeting, member.number, holder.number, holder_code=code))
    warning = Message(
        f"the code of {holder.display_name} is not here, so their phone cannot use this proxy in a "
        "secret vote; revoke it, and record it where the codes file is",
        code="proxy-not-secret",
    )
    return GivenProxy(given.card, None if given.derived else warning)


def _require_free_holder(meeting: Meeting, holder: int) -> None:
    """Refuse what the nodes would refuse only after the former proxy has ended."""
    if _holder(meeting, holder):
        raise MeetingRefused(ActionOutcome.PROXY_CHAIN)
    if sum(each.holder == holder for each in meeting.proxies) >= meeting.terms.max_proxies:
        raise MeetingRefused(ActionOutcome.PROXY_LIMIT)
    if any(it.sealed and it.state in {VoteState.OPEN, VoteState.CLOSED} for it in meeting.votes):
        raise MeetingRefused(ActionOutcome.ANOTHER_VOTE_OPEN)  # no card can be added


def give_proxy_to_guest(
    directory: Directory, meeting: str, member: Member, name: str, *, replace: bool = False
) -> tuple[Member, GivenProxy]:
    """Like `give_proxy`, for the guest of this name. A new one stays only if the proxy is given."""
    _require_member(member)
    found = directory.client.get_meeting(meeting)
    follow_members(directory.client, directory.codes, found)
    with directory.codes.locked():
        is_new = find_guest(directory, found, name) is None
        guest = add_guest(directory, found, name)
        try:
            return guest, give_proxy(directory, meeting, member, guest, replace=replace)
        except MeetingRefused:
            if is_new:
                remove_guest(directory.client, found, guest)
            raise


def _require_member(member: Member) -> None:
    if is_guest(member):
        name = member.display_name
        text = f"{name} is a guest, and has no vote to give away"
        raise MeetingRefused(
            ActionOutcome.PROXY_CHAIN, Message(text, code="guest-gives", name=name)
        )


def revoke_proxy(client: Client, meeting: str, member: int) -> None:
    """End the proxy that a member has given. Its holder keeps the ballot of an open vote."""
    require(client.revoke_proxy(meeting, member))


def end_stale_proxies(client: Client, meeting: str) -> None:
    """Finish a removal that was interrupted before it had ended the member's proxies.

    The nodes do not count such a proxy, but refuse others because of it.
    """
    found = client.get_meeting(meeting, numbers=True)
    numbers = {number for each in found.proxies for number in (each.member, each.holder)}
    numbers -= {each.number for each in voters_by_number(client, numbers)}
    if numbers and found.terms.has_electorate:
        numbers -= {each.number for each in guests_of(client, found.terms.meeting_id)}
    end_proxies(client, numbers)
