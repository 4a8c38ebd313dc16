"""Finds a meeting's members by name, number or QR code.

Every lookup is an indexed query of the `Directory`, so none reads the whole member list.
"""

import json
import re
from collections import Counter
from collections.abc import Collection, Iterable
from functools import cached_property
from urllib.parse import parse_qs

from quorate_client import Unauthenticated
from quorate_client.errors import local_error
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.directory import Directory, Found, Member, split_words
from quorate_office.roll.electorates.announced import guests_of
from quorate_office.roll.entries import NUMBER_SEPARATOR
from quorate_proto.signing.codes import read_code
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.folding import fold, spell_out
from quorate_proto.v1.roll_pb2 import Voter
from quorate_record.meetings import MeetingTerms, guest_name

MAX_NAMED_MATCHES = 5
MAX_SUGGESTIONS = 20
_DOOR_PREFIX = "quorate-member:"
# A scanner that types with another keyboard layout changes the punctuation.
_DOOR_CODE = re.compile(r"quorate.member.([0-9]{1,20})", re.IGNORECASE)
_CODE_IN_LINK = re.compile(r"\bcode.([0-9a-z]{26})\b", re.IGNORECASE)
_HAVE_NAMESAKES = """
    SELECT number FROM json_each(:numbers) CROSS JOIN members AS one ON number = value
    WHERE +list = :list AND EXISTS (
        SELECT 1 FROM members AS other INDEXED BY members_name
        WHERE other.name_hash = one.name_hash AND other.list = :list AND other.login != one.login
            AND other.voter IS NOT NULL AND other.number
            AND other.group_name IN (SELECT value FROM json_each(:groups))
    )"""


class MeetingMembers:
    """Those on the signed roll who are in one of a meeting's groups.

    With `guests`, the meeting's guests are found too. `names` always knows them.
    """

    def __init__(self, directory: Directory, terms: MeetingTerms, *, guests: bool = False) -> None:
        self._directory = directory
        self._terms = terms
        self._groups = terms.groups
        # The electorate whose codes vote here. It is empty if members use their lasting codes.
        self._electorate = terms.meeting_id if terms.codes == ELECTION_CODES else b""
        self._finds_guests = guests

    @cached_property
    def guests(self) -> dict[int, Member]:
        """The people who hold proxies and are no members, by number, sorted by name."""
        if not self._terms.has_electorate:
            return {}
        entries = guests_of(self._directory.client, self._terms.meeting_id)
        entries.sort(key=lambda entry: entry.display_name.casefold())
        return {entry.number: as_guest(entry) for entry in entries}

    def search(
        self,
        text: str = "",
        *,
        among: Collection[int] | None = None,
        without: Collection[int] = (),
        offset: int = 0,
        limit: int,
    ) -> Found:
        """Return one page of the matches, sorted by name, with the guests first.

        `among` and `without` are members' numbers. A negative `limit` means all.
        """
        guests = [
            guest
            for guest in self._findable_guests().values()
            if (among is None or guest.number in among) and guest.number not in without
            if _has_words(guest, text)
        ]
        guests_on_page = guests[offset : offset + limit] if limit >= 0 else guests[offset:]
        members, total = self._directory.search(
            text,
            groups=self._groups,
            numbers=among,
            without_numbers=without,
            offset=max(0, offset - len(guests)),
            limit=limit - len(guests_on_page),
        )
        in_meeting = self._in_meeting(members)
        dropped = len(members) - len(in_meeting)
        return Found(guests_on_page + in_meeting, len(guests) + total - dropped)

    def get(self, number: int) -> Member | None:
        """Return the member who has a number."""
        members = self._in_meeting(self._directory.by_numbers([number]).values())
        return members[0] if members else self._findable_guests().get(number)

    def names(self, numbers: Iterable[int]) -> dict[int, str]:
        """Return a name that `find` accepts for each member or guest. Namesakes get an addition."""
        wanted = set(numbers)
        members = self._in_meeting(self._directory.by_numbers(wanted).values())
        others = wanted - {member.number for member in members}
        guests = [self.guests[number] for number in others if number in self.guests]
        return self._distinct_names(members + guests)

    def suggest(self, text: str) -> list[str]:
        """Return the first few `names` that match what has been typed."""
        matches = self.search(text, limit=MAX_SUGGESTIONS).members
        return list(self._distinct_names(matches).values())

    def find(self, text: str) -> Member:
        """Return the one member whom a name, a part of it, a number or an address means.

        Raises LocalError if it fits nobody, or several.
        """
        matches = self._best_matches(text.strip()) if name_key(text).strip() else []
        if not matches:
            problem = f"no member of the meeting matches {text!r}"
            raise local_error(problem, code="member-unknown", text=text)
        if len(matches) > 1:
            listed = ", ".join(self._distinct_names(matches[:MAX_NAMED_MATCHES]).values())
            raise local_error(
                f"{text!r} matches several members, such as {listed}; write one of them in full",
                code="member-ambiguous",
                names=listed,
                text=text,
            )
        return matches[0]

    def scanned(self, text: str) -> Member | None:
        """Return the member whose door code, personal link or voting code this is.

        A code counts only if it votes in this meeting.
        """
        if door := _DOOR_CODE.search(text):
            return self.get(int(door[1]))
        code = code_in(text)
        if not code:
            return None
        logins = self._logins_in_code_list(code)
        if not logins:
            try:
                key = self._directory.client.voter_by_code(code=code)
            except Unauthenticated:
                return None
            for guest in self._findable_guests().values():
                if key.electorate == self._terms.meeting_id and key.name == guest.login_id:
                    return guest
            logins = [key.name] if key.electorate == self._electorate else []
        members = self._in_meeting(map(self._directory.get, logins))
        return members[0] if members else None

    def _logins_in_code_list(self, code: str) -> list[str]:
        """Return who has this lasting code. The list has no codes that are for one meeting."""
        if self._electorate:
            return []
        sql = "SELECT login FROM codes WHERE code = ? AND +list = ?"
        rows = self._directory.store.query(sql, (code, self._directory.list))
        return [login for (login,) in rows]

    def _best_matches(self, text: str) -> list[Member]:
        """Return the matches of the best kind. A whole name or number wins over a part."""
        key = name_key(text)
        candidates = self._candidates(text)
        return (
            [member for member in candidates if key == name_key(_with_addition(member))]
            or [member for member in candidates if key == name_key(member.display_name)]
            or [member for member in candidates if fold(text) == fold(member.display_name)]
            or [member for member in candidates if key in self._identifiers(member)]
            or self._by_further_member_number(text)
            or self.search(text, limit=MAX_SUGGESTIONS).members
        )

    def _candidates(self, text: str) -> list[Member]:
        """Return the guests, and the members whose name, address or number is like the text."""
        people = self._directory.similar(text, text, text)
        for bracket in re.finditer(r" \(", text):  # the text may end in a namesake's addition
            people += self._directory.similar(text[: bracket.start()])
        logins = dict.fromkeys(person.login_id for person in people)
        members = self._in_meeting(map(self._directory.get, logins))
        return [*members, *self._findable_guests().values()]

    def _by_further_member_number(self, text: str) -> list[Member]:
        """Find members with several member numbers by any of them. The index has only the first."""
        key = name_key(text)
        members = self._in_meeting(self._directory.search(text + NUMBER_SEPARATOR).members)
        return [member for member in members if key in self._identifiers(member)]

    def _findable_guests(self) -> dict[int, Member]:
        return self.guests if self._finds_guests else {}

    def _identifiers(self, member: Member) -> set[str]:
        # A login id may be a mail address, which not every officer may see.
        login = member.login_id if self._directory.shows_addresses else ""
        single_numbers = member.member_number.split(NUMBER_SEPARATOR)
        identifiers = [login, member.email, member.member_number, *single_numbers]
        return {name_key(identifier) for identifier in identifiers}

    def _in_meeting(self, members: Iterable[Member | None]) -> list[Member]:
        """Return those who are on the signed roll, and in one of the meeting's groups."""
        return [
            member
            for member in members
            if member and member.number and member.group in self._groups
        ]

    def _distinct_names(self, members: Collection[Member]) -> dict[int, str]:
        values = {
            "groups": json.dumps(self._groups),
            "list": self._directory.list,
            "numbers": json.dumps([member.number for member in members]),
        }
        namesakes = {number for (number,) in self._directory.store.query(_HAVE_NAMESAKES, values)}
        if any(map(is_guest, members)):  # the store does not know the guests
            uses = Counter(name_key(member.display_name) for member in members)
            for member in members:
                if uses[name_key(member.display_name)] > 1:
                    namesakes.add(member.number)
        return {
            member.number: _with_addition(member)
            if member.number in namesakes
            else member.display_name
            for member in members
        }


def electorate_id(terms: MeetingTerms) -> bytes:
    """Return the id of a meeting's own list of members, or b"" if it uses the cluster's roll."""
    return terms.meeting_id if terms.has_electorate else b""


def _with_addition(member: Member) -> str:
    """Return a name with something in brackets that tells namesakes apart."""
    return f"{member.display_name} ({member.member_number or member.email or member.number})"


def _has_words(guest: Member, text: str) -> bool:
    spellings = f"{fold(guest.display_name)} {spell_out(guest.display_name)}"
    return all(
        fold(word) in spellings or spell_out(word) in spellings for word in split_words(text)
    )


def as_guest(entry: Voter) -> Member:
    """Return a guest's entry as a `Member`, who is in no group."""
    return Member(
        login_id=entry.name,
        display_name=entry.display_name,
        group="",
        weight=1,
        number=entry.number,
        email="",
        member_number="",
        own_keys=False,
        key_pairs=entry.key_pairs,
        has_code=True,
    )


def is_guest(member: Member) -> bool:
    """Return whether somebody only holds proxies."""
    return member.login_id == guest_name(member.number)


def door_code(number: int) -> str:
    """Return the text of the QR code that a member shows at the door. It is no secret."""
    return f"{_DOOR_PREFIX}{number}"


def is_scanned(text: str) -> bool:
    """Return whether a text comes from a QR code, and not from a search. It may be secret."""
    return bool(_DOOR_CODE.search(text) or code_in(text) or "://" in text)


def code_in(text: str) -> str:
    """Return the voting code in a personal link, or the text if it is a code. Else ""."""
    linked = parse_qs(text.partition("#")[2]).get("code") or _CODE_IN_LINK.findall(text)
    try:
        return read_code(linked[0] if linked else text)
    except ValueError:
        return ""
