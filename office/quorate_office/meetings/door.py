"""The door of a meeting: checking people in and out, showing their codes, and recording proxies.

Each step is safe to repeat, and raises MeetingRefused if the cluster refuses it.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from quorate_client import ActionOutcome, Client, LocalError, Meeting, VoteState
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.publishing.code_count import Way
from quorate_office.letters.mailing import check_against_roll
from quorate_office.meetings.codes import follow_members, require_entry
from quorate_office.meetings.guests import add_guest, find_guest, remove_guest
from quorate_office.meetings.members import MeetingMembers, is_guest
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.results.code_count import record_shown
from quorate_office.roll.cards import end_proxies
from quorate_office.roll.codes_file import Letter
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
    """Check a member or guest in or out, and return what follows from it."""
    before = directory.client.get_meeting(meeting, numbers=True)
    members = MeetingMembers(directory, before.terms)
    if present and (member := members.get(number)):
        require_entry(directory, before, member)
    require(directory.client.set_attendance(meeting, number, present=present))

    involved = {number}
    for proxy in before.proxies:
        if number in {proxy.member, proxy.holder}:
            involved |= {proxy.member, proxy.holder}
    names = members.names(involved)
    name = names.get(number, str(number))
    was_present = number in before.present
    if present == was_present:
        return Movement(name, is_new=False, notes=[])
    describe = _notes_on_arrival if present else _notes_on_leaving
    return Movement(name, is_new=True, notes=list(describe(before, names, number)))


def check_in_scanned(directory: Directory, meeting: str, text: str) -> Movement:
    """Check in the member whose QR code has this text. Raises LocalError if there is none."""
    current = directory.client.get_meeting(meeting)
    follow_members(directory.client, directory.codes, current)
    member = MeetingMembers(directory, current.terms, guests=True).scanned(text)
    if member is None:
        raise local_error(
            "this code belongs to no member of the meeting, or is from another invitation; search "
            "by name",
            code="scan-unknown",
        )
    return set_attendance(directory, meeting, member.number, present=True)


def describe_proxies(directory: Directory, meeting: str, holder: int) -> Message | None:
    """Return the note on whom a person's code also votes for, if they hold any proxy."""
    current = directory.client.get_meeting(meeting, numbers=True)
    members = [proxy.member for proxy in current.proxies if proxy.holder == holder]
    if not members:
        return None
    names = MeetingMembers(directory, current.terms).names(members)
    represented = _names_represented_by(current, names, holder)
    text = f"this code also votes for: {represented}"
    return Message(text, code="code-holds-proxies", names=represented) if represented else None


def _names_represented_by(meeting: Meeting, names: Mapping[int, str], holder: int) -> str:
    """Return the names of the absent members whose proxies somebody holds, on one line."""
    members = {proxy.member for proxy in meeting.proxies if proxy.holder == holder}
    absent = members - meeting.present
    return ", ".join(sorted(names[number] for number in absent if number in names))


def _holder_of(meeting: Meeting, member: int) -> int:
    """Return the number of the person who holds a member's proxy, or 0."""
    return next((proxy.holder for proxy in meeting.proxies if proxy.member == member), 0)


def _notes_on_arrival(before: Meeting, names: Mapping[int, str], number: int) -> Iterator[Message]:
    if holder := names.get(_holder_of(before, number)):
        yield Message(f"their proxy for {holder} has ended", code="proxy-ended", name=holder)
    if represented := _names_represented_by(before, names, number):
        yield Message(f"they also vote for: {represented}", code="proxies-count", names=represented)
    is_vote_open = before.current is not None and before.current.state == VoteState.OPEN
    if is_vote_open and before.entitled and number not in before.entitled.present:
        yield Message(
            "a vote is open already; they can vote from the next one on", code="arrived-late"
        )


def _notes_on_leaving(before: Meeting, names: Mapping[int, str], number: int) -> Iterator[Message]:
    if represented := _names_represented_by(before, names, number):
        text = f"until they return, nobody represents: {represented}"
        yield Message(text, code="proxies-rest", names=represented)
    holder = _holder_of(before, number)
    name = names.get(holder)
    if name and holder in before.present:
        text = f"{name} votes for them from the next vote on"
        yield Message(text, code="proxy-counts", name=name)


def valid_letter(directory: Directory, meeting: Meeting, member: Member) -> Letter:
    """Return a member's code for this meeting. Raises LocalError if no valid one is known here."""
    client = directory.client
    codes = directory.codes
    require_entry(directory, meeting, member)
    if electorate := Electorate.of(client, codes, meeting.name):
        letters = electorate.letters([member.login_id])
    else:
        stored = codes.get(member.login_id)
        voter = client.get_voter(member.login_id)
        checked = check_against_roll(
            [stored] if stored else [], [voter], directory.head.cluster, ()
        )
        letters = list(checked.letters)
    for letter in letters:
        if letter.code:
            return letter
    text = f"no valid code of {member.display_name} is here; give --codes"
    raise local_error(text, code="door-no-code", name=member.display_name)


def show_code(directory: Directory, meeting: Meeting, member: Member) -> Letter:
    """Return a member's code, and note in the audit log that it was shown. Raises LocalError."""
    if member.own_keys:
        text = f"{member.display_name} has keys of their own, and no code"
        raise local_error(text, code="meeting-own-keys", name=member.display_name)
    letter = valid_letter(directory, meeting, member)
    require(directory.client.record_shown_code(meeting.name, member.number))
    record_shown(directory.client, directory.codes, meeting.name, Way.SCREEN, [letter])
    # The login id may be a mail address, which not every officer may see.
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
    current = client.get_meeting(meeting, numbers=replace)
    require_entry(directory, current, member)
    require_entry(directory, current, holder)
    holder_code = ""
    with suppress(LocalError):
        holder_code = valid_letter(directory, current, holder).code
    has_other_holder = _holder_of(current, member.number) not in {0, holder.number}
    if replace and has_other_holder:
        _require_free_holder(current, holder.number)
        revoke_proxy(client, meeting, member.number)
    given = client.give_proxy(meeting, member.number, holder.number, holder_code=holder_code)
    require(given)
    warning = Message(
        f"the code of {holder.display_name} is not here, so their phone cannot use this proxy in a "
        "secret vote; revoke it, and record it where the codes file is",
        code="proxy-not-secret",
    )
    return GivenProxy(given.card, None if given.derived else warning)


def _require_free_holder(meeting: Meeting, holder: int) -> None:
    """Raise the nodes' refusals of a new proxy early, before the former proxy is revoked."""
    if _holder_of(meeting, holder):
        raise MeetingRefused(ActionOutcome.PROXY_CHAIN)
    proxies_held = [proxy for proxy in meeting.proxies if proxy.holder == holder]
    if len(proxies_held) >= meeting.terms.max_proxies:
        raise MeetingRefused(ActionOutcome.PROXY_LIMIT)
    for vote in meeting.votes:
        if vote.sealed and vote.state in {VoteState.OPEN, VoteState.CLOSED}:
            # No voting card can be added until a secret vote is counted.
            raise MeetingRefused(ActionOutcome.ANOTHER_VOTE_OPEN)


def give_proxy_to_guest(  # noqa: PLR0913 - a proxy, and the officer's two answers
    directory: Directory,
    meeting: str,
    member: Member,
    name: str,
    *,
    replace: bool = False,
    despite_look_alikes: bool = False,
) -> tuple[Member, GivenProxy]:
    """Like `give_proxy`, for the guest of this name. A new one stays only if the proxy is given.

    A misspelt member would become a guest who never checks in, and the proxy would not count. So a
    new name that is like a member's raises LocalError, unless `despite_look_alikes`.
    """
    _require_member(member)
    current = directory.client.get_meeting(meeting)
    follow_members(directory.client, directory.codes, current)
    with directory.codes.locked():
        is_new = find_guest(directory, current, name) is None
        guest = add_guest(directory, current, name, despite_look_alikes=despite_look_alikes)
        try:
            return guest, give_proxy(directory, meeting, member, guest, replace=replace)
        except MeetingRefused:
            if is_new:
                remove_guest(directory.client, current, guest)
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
    """End the proxies of people who are no longer on the roll.

    A member's removal leaves them behind if it is interrupted. The nodes do not count such a proxy,
    but refuse others because of it.
    """
    current = client.get_meeting(meeting, numbers=True)
    people = {proxy.member for proxy in current.proxies}
    people |= {proxy.holder for proxy in current.proxies}
    removed = people - {voter.number for voter in voters_by_number(client, people)}
    if removed and current.terms.has_electorate:
        removed -= {guest.number for guest in guests_of(client, current.terms.meeting_id)}
    end_proxies(client, removed)
