"""Finds and counts members in the store's copy of the roll. A query costs what it returns."""

import json
import os
import re
import unicodedata
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from functools import reduce
from pathlib import Path
from typing import Any, NamedTuple, Self

from quorate_client import Client
from quorate_office.roll.accounts import account_key
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.intents import settle_if_idle
from quorate_office.roll.matching import LoginIds, Person
from quorate_office.roll.roll_copy import PAGE_SIZE, CodeState, RollCopy, trait_hashes
from quorate_office.roll.similarity import UMLAUTS, spell_out, variant_searches
from quorate_office.roll.stored_codes import ENTRY
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.folding import fold
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, Voter

# ruff: noqa: S608 - only constants are put into statements

MAX_SEARCH_WORDS = 20
_MEMBER = "display_name, email, member_number, code_state, voter"
_IN_LIST = "IN (SELECT value FROM json_each(?))"
_NAME_WITHOUT_UMLAUTS = reduce(
    lambda sql, pair: "replace({}, '{}', '{}')".format(sql, *pair),
    UMLAUTS.items(),
    "lower(display_name)",
)
_BEFORE_UMLAUT = re.compile("(.*?[aou])e")


class Member(NamedTuple):
    """A voter. `number` is that on the signed roll, or 0. `has_code`: the code list has one."""

    login_id: str
    display_name: str
    group: str
    weight: int
    number: int
    email: str
    member_number: str
    own_keys: bool
    key_pairs: int
    has_code: bool


class Counts(NamedTuple):
    """Numbers of members. `without_code`: they need a code, and the list has no valid one."""

    total: int
    by_group: dict[str, int]
    without_email: int
    without_code: int
    is_weighted: bool


class Found(NamedTuple):
    """One page of a search, by display name, and how many match in all."""

    members: list[Member]
    total: int


class Directory:
    """The members as they are now. Making one finishes open intents, and catches up with the roll.

    Without a code list it has no addresses, and lists the whole roll first. Raises QuorateError.

    Unless it `shows_addresses`, a `Member` has none, and nobody is found by theirs.
    """

    shows_addresses = True

    def __init__(
        self, client: Client, codes: CodeList | None, *, shows_addresses: bool = True
    ) -> None:
        self.client = client
        self.shows_addresses = shows_addresses
        self.codes = CodeList(Path(os.devnull), live=True) if codes is None else codes
        settle_if_idle(client, self.codes)
        self.head = client.get_roll_head()
        self.store, self.list = self.codes.store, self.codes.rows.name
        RollCopy(client, self.codes.rows, self.head).catch_up()

    @classmethod
    def offline(cls, client: Client, codes: CodeList) -> Self:
        """Return the members as the store last saw them, without asking the cluster."""
        directory = cls.__new__(cls)
        directory.client, directory.codes, directory.head = client, codes, GetRollHeadResponse()
        directory.store, directory.list = codes.store, codes.rows.name
        return directory

    def rebuild(self) -> None:
        """Make the copy of the roll again from nothing."""
        RollCopy(self.client, self.codes.rows, self.client.get_roll_head()).rebuild()

    def counts(self, groups: Collection[str] | None = None) -> Counts:
        """Count the members of some groups, or of all."""
        sql = """SELECT group_name, members, members - with_email, without_code, weighted
            FROM member_counts WHERE list = ? AND members ORDER BY 1"""
        rows = [r for r in self.store.query(sql, (self.list,)) if groups is None or r[0] in groups]
        total, no_email, no_code, weighted = (sum(row[at] for row in rows) for at in range(1, 5))
        return Counts(total, {row[0]: row[1] for row in rows}, no_email, no_code, weighted > 0)

    def count_signed(self, *, unsigned_too: bool = False) -> Counter[tuple[str, int]]:
        """Count the voters of the signed roll, by group and weight."""
        sql = """SELECT group_name, max(weight, 1), count(*) FROM members {}
            AND +list = ? AND voter IS NOT NULL GROUP BY 1, 2"""

        def count(rows: str) -> Counter[tuple[str, int]]:
            found = self.store.query(sql.format(rows), (self.list,))
            return Counter({(group, weight): members for group, weight, members in found})

        if (counts := self.counts()).is_weighted:
            return count("WHERE true" if unsigned_too else "WHERE +number > 0")
        everybody = Counter({(group, 1): members for group, members in counts.by_group.items()})
        if unsigned_too:
            return everybody
        return everybody - count("INDEXED BY members_number WHERE number = 0")

    def search(  # noqa: PLR0913 - filters
        self,
        text: str = "",
        *,
        group: str = "",
        groups: Collection[str] | None = None,
        without_email: bool = False,
        without_code: bool = False,
        numbers: Collection[int] | None = None,
        without_numbers: Collection[int] = (),
        offset: int = 0,
        limit: int = -1,
    ) -> Found:
        """Find those who have every word of `text` in a name, number or address, in any case.

        Accents do not matter, and an umlaut matches its spelling with an e. An account
        matches as a whole.
        """
        groups = {group}.intersection(groups or [group]) if group else groups
        where, values = _matching(text, addresses=self.shows_addresses)
        if groups is not None:
            where += f" AND group_name {_IN_LIST}"
            values.append(json.dumps([*groups]))
        if numbers is not None:
            where += f" AND number {_IN_LIST}"
            values.append(json.dumps([*numbers]))
        if without_numbers:
            where += f" AND number NOT {_IN_LIST}"
            values.append(json.dumps([*without_numbers]))
        index = "members_order"
        if without_email:
            where = f"{where} AND email = ''"
            index = "members_without_email"
        if without_code:
            where += " AND code_state IN ('unlisted', 'replaced')"
            index = "members_without_code"
        rows = f"FROM members INDEXED BY {index} WHERE list = ? AND voter IS NOT NULL{where}"
        sql = f"SELECT {_MEMBER} {rows} ORDER BY sort_key, login LIMIT ? OFFSET ?"
        members = self._members(sql, (self.list, *values, limit, offset))
        if len(members) != limit and (members or not offset):
            return Found(members, offset + len(members))
        if text or numbers is not None or without_numbers or without_code:
            [(total,)] = self.store.query(f"SELECT count(*) {rows}", (self.list, *values))
            return Found(members, total)
        counts = self.counts(groups)
        return Found(members, counts.without_email if without_email else counts.total)

    def former(self, text: str = "", *, limit: int = -1) -> list[Letter]:
        """Return the code list's entries of those who are not on the roll, as `search` would."""
        where, values = _matching(text, addresses=self.shows_addresses)
        sql = f"""SELECT login FROM members INDEXED BY members_former
            WHERE list = ? AND voter IS NULL{where} ORDER BY sort_key, login LIMIT ?"""
        rows = self.store.query(sql, (self.list, *values, limit))
        return [letter for (login,) in rows if (letter := self.codes.rows.get(login))]

    def near(self, name: str, *, limit: int = 200) -> tuple[list[Member], list[Letter]]:
        """Return present and former members who have a part of this name, to compare it with."""
        texts = dict.fromkeys(variant_searches(name))
        members = (each for text in texts for each in self.search(text, limit=limit).members)
        former = (each for text in texts for each in self.former(text, limit=limit))
        return [*dict.fromkeys(members)], [*dict.fromkeys(former)]

    def get(self, login: str) -> Member | None:
        """Return the member who has exactly this login id."""
        sql = f"SELECT {_MEMBER} FROM members WHERE login = ? AND list = ? AND voter IS NOT NULL"
        return next(iter(self._members(sql, (login, self.list))), None)

    def by_numbers(self, numbers: Iterable[int]) -> dict[int, Member]:
        """Return the members who have one of these numbers."""
        sql = f"""SELECT {_MEMBER} FROM members INDEXED BY members_number
            WHERE number {_IN_LIST} AND list = ? AND voter IS NOT NULL"""
        found = self._members(sql, (json.dumps([each for each in numbers if each]), self.list))
        return {each.number: each for each in found}

    def voters(self, groups: Collection[str] | None = None) -> Iterator[Voter]:
        """Yield the voters of some groups, or of all, by login id."""
        return (voter for voter, _, _ in self.entries(groups))

    def entries(
        self, groups: Collection[str] | None = None
    ) -> Iterator[tuple[Voter, Letter | None, CodeState]]:
        """Like `voters`, with what the code list has of each."""
        letter = ", ".join(f"codes.{column}" for column in ENTRY.split(", "))
        sql = f"""SELECT members.login, members.group_name, voter, code_state, {letter}
            FROM members LEFT JOIN codes USING (login, list)
            WHERE members.login > ? AND +members.list = ? AND voter IS NOT NULL
            ORDER BY 1 LIMIT ?"""
        after = ""
        while rows := self.store.query(sql, (after, self.list, PAGE_SIZE)):
            for _, group, voter, state, *entry in rows:
                if groups is None or group in groups:
                    listed = None if entry[0] is None else Letter(*entry)
                    yield Voter.FromString(voter), listed, CodeState(state)
            after = rows[-1][0]

    def similar(self, name: str, email: str = "", member_number: str = "") -> list[Person]:
        """Return present and former members who may have this name, address or member number."""
        sql = """SELECT login, display_name, email, member_number, voter FROM members
            WHERE (name_hash = ? OR email_hash = ? OR number_hash = ? OR login_hash = ?)
            AND +list = ? ORDER BY +login"""
        rows = self.store.query(sql, (*trait_hashes(name, email, member_number, name), self.list))
        return [
            Person(login, shown, at, number, raw and Voter.FromString(raw))
            for login, shown, at, number, raw in rows
        ]

    def unused_login_id(self, name: str) -> str:
        """Return a login id for a new member."""
        sql = "SELECT 1 FROM members WHERE login_hash = ? AND +list = ?"
        ids = LoginIds(())
        while True:
            login = ids.make(name)
            if not self.store.query(sql, (trait_hashes("", "", "", login)[-1], self.list)):
                return login

    def _members(self, sql: str, values: tuple[object, ...]) -> list[Member]:
        return [
            _member(name, email if self.shows_addresses else "", *rest)
            for name, email, *rest in self.store.query(sql, values)
        ]


def _matching(text: str, *, addresses: bool) -> tuple[str, list[Any]]:
    """Return the conditions of a search, and their values."""
    where = ""
    values = list[Any]()
    for word in split_words(text):
        tests = list(_tests(word, addresses=addresses))
        where += f" AND ({' OR '.join(sql for sql, _ in tests)})"
        values += [value for _, own in tests for value in own]
    return where, values


def _tests(word: str, *, addresses: bool) -> Iterator[tuple[str, list[str]]]:
    """Yield the ways in which a word may match. Each tries the index's columns first."""
    key = fold(word)
    for each in dict.fromkeys((key, spell_out(word))):
        if addresses:
            yield "instr(search_text, ?)", [each]
        else:  # a login id may be an address too
            own = "instr(sort_key, ?) OR instr(lower(member_number), ?)"
            yield f"instr(search_text, ?) AND ({own})", [each] * 3
    if addresses:
        yield (
            "+login IN (SELECT login FROM member_accounts WHERE account_key = ?)",
            [account_key(word)],
        )
    if stem := _BEFORE_UMLAUT.match(key):
        yield f"instr(sort_key, ?) AND instr({_NAME_WITHOUT_UMLAUTS}, ?)", [stem[1], key]
    if (digits := key.replace("-", "")).isdecimal():
        yield "+number = CAST(? AS INTEGER)", [digits if digits.isascii() else "-1"]


def split_words(text: str) -> list[str]:
    """Return the words that a search looks for."""
    words = unicodedata.normalize("NFKC", text).replace(",", " ").split()
    return list(filter(name_key, words))[:MAX_SEARCH_WORDS]


def _member(name: str, email: str, member_number: str, state: str, written: bytes) -> Member:
    voter = Voter.FromString(written)
    return Member(
        login_id=voter.name,
        display_name=name,
        group=voter.group,
        weight=voter.weight or 1,
        number=voter.number,
        email=email,
        member_number=member_number,
        own_keys=voter.own_keys,
        key_pairs=voter.key_pairs,
        has_code=state in {CodeState.VALID, CodeState.REPLACED},
    )
