"""Finds a meeting's members by name, number or QR code. A query costs what it returns."""

import json
import re
from collections import Counter
from collections.abc import Collection, Iterable
from functools import cached_property
from urllib.parse import parse_qs

from quorate_client import Unauthenticated
from quorate_client.errors import local_error
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.csv_import import NUMBER_SEPARATOR
from quorate_office.roll.directory import Directory, Found, Member, split_words
from quorate_office.roll.electorates.announced import guests_of
from quorate_office.roll.similarity import spell_out
from quorate_proto.signing.codes import read_code
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.folding import fold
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
        self._directory, self._terms, self._groups = directory, terms, terms.groups
        self._electorate = terms.meeting_id if terms.codes == ELECTION_CODES else b""
        self._finds_guests = guests

    @cached_property
    def guests(self) -> dict[int, Member]:
        """Those who hold proxies and are no members, by number, in the order of their names."""
        if not self._terms.has_electorate:
            return {}
        entries = guests_of(self._directory.client, self._terms.meeting_id)
        entries.sort(key=lambda each: each.display_name.casefold())
        return {each.number: as_guest(each) for each in entries}

    def search(
        self,
        text: str = "",
        *,
        among: Collection[int] | None = None,
        without: Collection[int] = (),
        offset: int = 0,
        limit: int,
    ) -> Found:
        """Return one page of those who match, by name. `among` and `without` have numbers.

        Guests come first.
        """
        guests = [
            each
            for each in self._found_guests().values()
            if (among is None or each.number in among) and each.number not in without
            if _has_words(each, text)
        ]
        shown = guests[offset : offset + limit] if limit >= 0 else guests[offset:]
        members, total = self._directory.search(
            text,
            groups=self._groups,
            numbers=among,
            without_numbers=without,
            offset=max(0, offset - len(guests)),
            limit=limit - len(shown),
        )
        signed = self._belonging(members)
        return Found(shown + signed, len(guests) + total - len(members) + len(signed))

    def get(self, number: int) -> Member | None:
        """Return the member who has a number."""
        found = self._belonging(self._directory.by_numbers([number]).values())
        return found[0] if found else self._found_guests().get(number)

    def names(self, numbers: Iterable[int]) -> dict[int, str]:
        """Return a name that `find` accepts for each member or guest. Namesakes get an addition."""
        wanted = set(numbers)
        found = self._belonging(self._directory.by_numbers(wanted).values())
        others = wanted - {each.number for each in found}
        return self._names(found + [self.guests[each] for each in others if each in self.guests])

    def suggest(self, text: str) -> list[str]:
        """Return the first few `names` that match what has been typed."""
        return list(self._names(self.search(text, limit=MAX_SUGGESTIONS).members).values())

    def find(self, text: str) -> Member:
        """Return the one member whom a name, a part of it, a number or an address means.

        Raises LocalError if it fits nobody, or several.
        """
        found = self._matching(text.strip()) if name_key(text).strip() else []
        if not found:
            problem = f"no member of the meeting matches {text!r}"
            raise local_error(problem, code="member-unknown", text=text)
        if len(found) > 1:
            listed = ", ".join(self._names(found[:MAX_NAMED_MATCHES]).values())
            raise local_error(
                f"{text!r} matches several members, such as {listed}; write one of them in full",
                code="member-ambiguous",
                names=listed,
                text=text,
            )
        return found[0]

    def scanned(self, text: str) -> Member | None:
        """Return the member whose door code, personal link or voting code this is.

        A code counts only if it votes in this meeting.
        """
        if door := _DOOR_CODE.search(text):
            return self.get(int(door[1]))
        if not (code := code_in(text)):
            return None
        directory = self._directory
        sql = "SELECT login FROM codes WHERE code = ? AND +list = ?"
        listed = () if self._electorate else directory.store.query(sql, (code, directory.list))
        if not (logins := [login for (login,) in listed]):
            try:
                key = directory.client.voter_by_code(code=code)
            except Unauthenticated:
                return None
            for guest in self._found_guests().values():
                if (key.electorate, key.name) == (self._terms.meeting_id, guest.login_id):
                    return guest
            logins = [key.name] if key.electorate == self._electorate else []
        return next(iter(self._belonging(map(directory.get, logins))), None)

    def _matching(self, text: str) -> list[Member]:
        """Return those of the best kind of match. A whole name or number wins over a part."""
        directory = self._directory
        key = name_key(text)
        people = directory.similar(text, text, text)
        for bracket in re.finditer(r" \(", text):
            people += directory.similar(text[: bracket.start()])
        near = self._belonging(map(directory.get, dict.fromkeys(each.login_id for each in people)))
        near += self._found_guests().values()
        return (
            [each for each in near if key == name_key(_with_addition(each))]
            or [each for each in near if key == name_key(each.display_name)]
            or [each for each in near if fold(text) == fold(each.display_name)]
            or [each for each in near if key in self._identifiers(each)]
            or [each for each in self._owners_of_several(text) if key in self._identifiers(each)]
            or self.search(text, limit=MAX_SUGGESTIONS).members
        )

    def _owners_of_several(self, text: str) -> list[Member]:
        """Return those who match and have several member numbers. The index has only the first."""
        return self._belonging(self._directory.search(text + NUMBER_SEPARATOR).members)

    def _found_guests(self) -> dict[int, Member]:
        return self.guests if self._finds_guests else {}

    def _identifiers(self, member: Member) -> set[str]:
        login = member.login_id if self._directory.shows_addresses else ""  # it may be one
        numbers = member.member_number, *member.member_number.split(NUMBER_SEPARATOR)
        return set(map(name_key, (login, *numbers, member.email)))

    def _belonging(self, members: Iterable[Member | None]) -> list[Member]:
        return [each for each in members if each and each.number and each.group in self._groups]

    def _names(self, members: Collection[Member]) -> dict[int, str]:
        values = {
            "groups": json.dumps(self._groups),
            "list": self._directory.list,
            "numbers": json.dumps([each.number for each in members]),
        }
        shared = {number for (number,) in self._directory.store.query(_HAVE_NAMESAKES, values)}
        if any(map(is_guest, members)):
            uses = Counter(name_key(each.display_name) for each in members)
            shared.update(each.number for each in members if uses[name_key(each.display_name)] > 1)
        return {
            each.number: _with_addition(each) if each.number in shared else each.display_name
            for each in members
        }


def _with_addition(member: Member) -> str:
    return f"{member.display_name} ({member.member_number or member.email or member.number})"


def _has_words(guest: Member, text: str) -> bool:
    known = f"{fold(guest.display_name)} {spell_out(guest.display_name)}"
    return all(fold(word) in known or spell_out(word) in known for word in split_words(text))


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
