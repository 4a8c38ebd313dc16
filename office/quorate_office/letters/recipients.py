"""Finds the voters who get a letter or a mail, in the store's copy of the roll.

Since the codes were issued, voters may have been removed, or have new weights, their own keys or a
code on another list. A letter with an invalid code would cost somebody their vote. So an entry of
the code list is returned only while the copy says that the roll accepts it.
"""

import json
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from quorate_client import Client
from quorate_office.letters.mailing import LetterElection, Recipients, reasons_for
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.directory import Directory
from quorate_office.roll.languages import language_of
from quorate_office.roll.roll_copy import PAGE_SIZE, trait_hashes

# ruff: noqa: S608 - only constants are put into statements

_LETTER = """m.number, m.login, m.group_name, m.weight, iif(code_state = 'valid', code, ''), salt,
    c.email, shown_as, c.member_number"""
_ENTRY = "codes c ON (c.login, c.list, c.number) = (m.login, m.list, m.number)"
_IN_GROUPS = "(:groups = '[]' OR m.group_name IN (SELECT value FROM json_each(:groups)))"
_IS_SERVED = """code_state IN ('valid', 'not_needed')
    AND NOT EXISTS (SELECT 1 FROM stale_members s WHERE (s.list, s.login) = (m.list, m.login))"""
_CHOSEN = "json_each(:only) CROSS JOIN members m ON m.login = value"

Only = Collection[str] | None
"""The login ids that a query is about, and so what it costs. None is everybody."""


class AddressBook:
    """The voters of an election, or without one all. Making one catches up with the roll."""

    def __init__(self, client: Client, codes: CodeList, election: LetterElection | None) -> None:
        self.directory = Directory(client, codes)
        self._client = client
        self._election = election
        self.store, self.groups = self.directory.store, election.groups if election else ()

    def recipients(self, only: Only = None) -> Recipients:
        """Return the letters of those whom the nodes let vote, and who else is left out."""
        excluded = self.excluded(only)
        letters = [each for each in self.letters(only) if each.name not in excluded]
        return Recipients(letters, self.skipped(excluded, only))

    def letters(self, only: Only = None) -> list[Letter]:
        """Return the valid entries in the list's order, also those of `excluded` voters."""
        sql = f"""SELECT {_LETTER} FROM {_rows(only)} CROSS JOIN {_ENTRY}
            WHERE +m.list = :list AND {_IN_GROUPS} AND {_IS_SERVED} ORDER BY c.rowid"""
        return [*map(Letter._make, self._query(sql, only))]

    def is_current(self, letter: Letter) -> bool:
        """Return whether a letter has not changed, as far as the store knows."""
        return self.letters([letter.name]) == [letter]

    def addressee(self, letter: Letter) -> str:
        """Return a name that tells a voter from others with the same address, or "" if none has."""
        sharing = self.with_address(address_hash(letter.email))
        others = [each for each in sharing if each[0] != letter.name]
        if not others:
            return ""
        is_unique = all(name != letter.display_name for _, name in others)
        return letter.display_name if is_unique else letter.name

    def language(self, letter: Letter) -> str:
        """Return a voter's own language, or ""."""
        return language_of(self.directory.codes, letter.name)

    def with_address(self, hashed: int | None) -> list[tuple[str, str]]:
        """Return the login ids and names of the present and former members, by `address_hash`."""
        sql = "SELECT login, display_name FROM members WHERE email_hash = ? AND +list = ?"
        return self.store.query(sql, (hashed, self.directory.list))

    def excluded(self, only: Only = None) -> frozenset[str]:
        """Return the login ids that the election refuses despite their group."""
        if self._election is None or (numbers := self._numbers(only)) is None:
            return frozenset()
        excluded = self._client.who_is_excluded(self._election.name, numbers=numbers)
        return excluded if only is None else excluded.intersection(only)

    def voted(self, only: Only = None) -> frozenset[str] | None:
        """Return the login ids of those who have voted, or None if the nodes do not tell."""
        if self._election is None or (numbers := self._numbers(only)) is None:
            return frozenset()
        return self._client.who_has_voted(self._election.name, numbers=numbers)

    def skipped(self, excluded: Collection[str], only: Only = None) -> Mapping[str, Sequence[str]]:
        """Return the login ids of those who get nothing, by reason."""
        sql = f"""SELECT m.login, code_state FROM {_rows(only)} LEFT JOIN {_ENTRY}
            WHERE +m.list = :list AND (voter IS NULL OR {_IN_GROUPS} AND m.number
            AND (code_state = 'replaced' OR c.login IS NULL)) ORDER BY 1"""
        return _by_reason(self._query(sql, only), excluded)

    def without_code(self, excluded: Collection[str]) -> Mapping[str, Sequence[str]]:
        """Like `skipped`, by index: it lacks former members, and voters with their own keys."""
        sql = f"SELECT login, code_state {_WITHOUT_CODE} ORDER BY sort_key"
        return _by_reason(self._query(sql), excluded)

    def logins(self) -> list[str]:
        """Return every login id that the roll or the code list has."""
        return [login for (login,) in self._query("SELECT login FROM members WHERE +list = :list")]

    def without_email(self) -> list[str]:
        """Return the login ids of the voters who have no address."""
        sql = f"""SELECT login FROM members m INDEXED BY members_without_email
            WHERE list = :list AND voter IS NOT NULL AND email = '' AND {_IN_GROUPS}"""
        return [login for (login,) in self._query(sql)]

    def counts(self) -> tuple[int, int]:
        """Return how many `letters` have an address, and how many have none."""
        counts = self.directory.counts(self.groups or None)
        [(unserved,)] = self._query(f"SELECT count(*) {_WITHOUT_CODE} AND email != ''")
        with_email = counts.total - counts.without_email - unserved
        return with_email, counts.total - counts.without_code - with_email

    def catch_up(self) -> None:
        """Log for `mail.marks` the voters' changes that are not changes of `members`."""

    def _numbers(self, only: Only) -> list[int] | None:
        """Return the filter for a call to the cluster. Empty is everybody, and None is nobody."""
        if only is None or len(only) > PAGE_SIZE:
            return []
        sql = f"SELECT number FROM {_CHOSEN} WHERE list = :list AND number AND voter IS NOT NULL"
        return [number for (number,) in self._query(sql, only)] or None

    def _query(self, sql: str, only: Only = None) -> list[Any]:
        groups = json.dumps(self.groups)
        chosen = json.dumps([*set(only or ())])
        return self.store.query(
            sql, {"list": self.directory.list, "groups": groups, "only": chosen}
        )


_WITHOUT_CODE = f"""FROM members m INDEXED BY members_without_code
    WHERE list = :list AND code_state IN ('unlisted', 'replaced') AND {_IN_GROUPS}"""


def address_hash(address: str) -> int | None:
    """Return the key by which the store's copy of the roll finds an address."""
    return trait_hashes("", address, "", "")[1]


def _rows(only: Only) -> str:
    return "members m" if only is None else _CHOSEN


def _by_reason(
    rows: Sequence[tuple[str, str]], excluded: Collection[str]
) -> Mapping[str, Sequence[str]]:
    found = {state: list[str]() for state in ("former", "replaced", "unlisted")}
    for login, state in rows:
        if login not in excluded:
            found.get(state, found["unlisted"]).append(login)
    return reasons_for(found["former"], found["replaced"], found["unlisted"], sorted(excluded))
