"""Finds and counts members in the store's copy of the roll.

A query's cost follows the size of its result, and not that of the roll. So the statements name
their indexes. In SQLite, a `+` before a column keeps the planner from using an index on it.
"""

import json
import os
import re
import unicodedata
from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple, Self

from quorate_client import Client
from quorate_common import sample_members
from quorate_common.recent import Recent
from quorate_office.roll.accounts import account_key
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.intents import settle_if_idle
from quorate_office.roll.matching import LoginIds, Person
from quorate_office.roll.roll_copy import PAGE_SIZE, CodeState, RollCopy, trait_hashes
from quorate_office.roll.similarity import variant_searches
from quorate_office.roll.stored_codes import ENTRY
from quorate_office.store.database import Store
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.folding import UMLAUTS, fold, spell_out
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, Voter

# ruff: noqa: S608 - only constants are put into statements

MAX_SEARCH_WORDS = 20
_MEMBER = "display_name, email, member_number, code_state, voter"
"""The columns from which a `Member` is made."""
_IN_LIST = "IN (SELECT value FROM json_each(?))"
_BEFORE_UMLAUT = re.compile("(.*?[aou])e")
"""The start of a word up to its first possible umlaut: `mu` of `mueller`."""
_counts_by_weight = Recent[list[tuple[str, int, int]]](4)


def _sql_spelling_out_umlauts(expression: str) -> str:
    for umlaut, spelling in UMLAUTS.items():
        expression = f"replace({expression}, '{umlaut}', '{spelling}')"
    return expression


_NAME_WITHOUT_UMLAUTS = _sql_spelling_out_umlauts("lower(display_name)")


class Member(NamedTuple):
    """A voter on the roll, with their details from the code list.

    Attributes:
        number: their number on the signed roll. It is 0 for a voter registered with only a key.
        member_number: the organisation's own number.
        own_keys: whether they have replaced their code by keys of their own.
        key_pairs: how many key pairs they have had. Each new code adds one.
        has_code: whether the code list has a code for them.
    """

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

    @property
    def real_groups(self) -> list[str]:
        """The groups, without that of the practice election's sample members."""
        return [group for group in self.by_group if group != sample_members.GROUP]


class Found(NamedTuple):
    """One page of a search, by display name, and how many match in all."""

    members: list[Member]
    total: int


def members_version(store: Store) -> Hashable:
    """Return a value that changes with the roll, and with every member's details."""
    queries = (
        "SELECT list, revision FROM code_lists",
        "SELECT * FROM member_counts",
        "SELECT count(*) FROM stale_members",
    )
    with store.reading():
        return store.path.resolve(), *(tuple(store.query(sql)) for sql in queries)


class Directory:
    """The members as they are now. Making one finishes open intents, and catches up with the roll.

    Without a code list it has no addresses, and lists the whole roll first. Raises QuorateError.
    Without `shows_addresses`, a `Member` has no address, and nobody is found by theirs.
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
        self.store = self.codes.store
        self.list = self.codes.rows.name
        RollCopy(client, self.codes.rows, self.head).catch_up()

    @classmethod
    def offline(cls, client: Client, codes: CodeList) -> Self:
        """Return the members as the store last saw them, without asking the cluster."""
        directory = cls.__new__(cls)  # `__init__` would ask it
        directory.client = client
        directory.codes = codes
        directory.head = GetRollHeadResponse()
        directory.store = codes.store
        directory.list = codes.rows.name
        return directory

    def rebuild(self) -> None:
        """Make the copy of the roll again from nothing."""
        RollCopy(self.client, self.codes.rows, self.client.get_roll_head()).rebuild()

    def counts(self, groups: Collection[str] | None = None) -> Counts:
        """Count the members of some groups, or of all."""
        sql = """SELECT group_name, members, members - with_email, without_code, weighted
            FROM member_counts WHERE list = ? AND members ORDER BY 1"""
        by_group = dict[str, int]()
        without_email = 0
        without_code = 0
        is_weighted = False
        for group, size, no_email, no_code, weighted in self.store.query(sql, (self.list,)):
            if groups is None or group in groups:
                by_group[group] = size
                without_email += no_email
                without_code += no_code
                is_weighted = is_weighted or weighted > 0
        return Counts(sum(by_group.values()), by_group, without_email, without_code, is_weighted)

    def count_signed(self, *, unsigned_too: bool = False) -> Counter[tuple[str, int]]:
        """Count the voters of the signed roll, by group and weight."""
        counts = self.counts()
        if counts.is_weighted:
            return self._count_by_weight("WHERE true" if unsigned_too else "WHERE +number > 0")
        # Without weights, the stored counts spare reading every member.
        everybody = Counter({(group, 1): size for group, size in counts.by_group.items()})
        if unsigned_too:
            return everybody
        return everybody - self._count_by_weight("INDEXED BY members_number WHERE number = 0")

    def _count_by_weight(self, selection: str) -> Counter[tuple[str, int]]:
        sql = f"""SELECT group_name, max(weight, 1), count(*) FROM members {selection}
            AND +list = ? AND voter IS NOT NULL GROUP BY 1, 2"""
        with self.store.reading():
            # The checksums cover each voter's group, weight and number.
            sql_of_key = "SELECT group_name, members, checksum FROM member_counts WHERE list = ?"
            key = (self.codes.path, selection, *self.store.query(sql_of_key, (self.list,)))
            rows = _counts_by_weight.get(key, lambda: self.store.query(sql, (self.list,)))
        return Counter({(group, weight): size for group, weight, size in rows})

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
        """Find the members who have every word of `text` in a name, number or address.

        Case and accents do not matter, and an umlaut matches its spelling with an e. An account
        matches as a whole. A `limit` of -1 means none.
        """
        if group:
            groups = {group} if not groups or group in groups else set()
        where, values = _search_conditions(text, addresses=self.shows_addresses)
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
            where += " AND email = ''"
            index = "members_without_email"
        if without_code:
            where += " AND code_state IN ('unlisted', 'replaced')"
            index = "members_without_code"
        rows = f"FROM members INDEXED BY {index} WHERE list = ? AND voter IS NOT NULL{where}"
        sql = f"SELECT {_MEMBER} {rows} ORDER BY sort_key, login LIMIT ? OFFSET ?"
        members = self._members(sql, (self.list, *values, limit, offset))
        is_last_page = len(members) != limit and (members or not offset)
        if is_last_page:
            return Found(members, offset + len(members))
        if text or numbers is not None or without_code or (without_numbers and without_email):
            [(total,)] = self.store.query(f"SELECT count(*) {rows}", (self.list, *values))
            return Found(members, total)
        counts = self.counts(groups)  # the stored counts know the other filters
        total = counts.without_email if without_email else counts.total
        return Found(members, total - self._count_among(without_numbers, counts.by_group))

    def _count_among(self, numbers: Collection[int], groups: Collection[str]) -> int:
        """Count the members of some groups who have one of these numbers."""
        sql = f"""SELECT count(*) FROM members INDEXED BY members_number
            WHERE number {_IN_LIST} AND group_name {_IN_LIST} AND list = ? AND voter IS NOT NULL"""
        values = (json.dumps([*numbers]), json.dumps([*groups]), self.list)
        [(count,)] = self.store.query(sql, values)
        return int(count)

    def former(self, text: str = "", *, limit: int = -1) -> list[Letter]:
        """Return the code list's entries of removed members. `text` is as in `search`."""
        where, values = _search_conditions(text, addresses=self.shows_addresses)
        sql = f"""SELECT login FROM members INDEXED BY members_former
            WHERE list = ? AND voter IS NULL{where} ORDER BY sort_key, login LIMIT ?"""
        rows = self.store.query(sql, (self.list, *values, limit))
        letters = [self.codes.rows.get(login) for (login,) in rows]
        return [letter for letter in letters if letter is not None]

    def near(self, name: str, *, limit: int = 200) -> tuple[list[Member], list[Letter]]:
        """Return present and former members who have a part of this name, to compare it with."""
        texts = list(dict.fromkeys(variant_searches(name)))
        # A search reads the whole index. So the short texts come first, and a longer one is looked
        # for only among their members, unless the limit has cut those off.
        found = dict[str, list[Member]]()
        for text in sorted(texts, key=len):
            candidates = None
            for earlier_text, earlier_members in found.items():
                if len(earlier_members) != limit and _narrows(text, earlier_text):
                    candidates = earlier_members
            found[text] = self._search_among(candidates, text, limit)

        members = list[Member]()
        former_members = list[Letter]()
        for text in texts:
            members += found[text]
            former_members += self.former(text, limit=limit)
        return list(dict.fromkeys(members)), list(dict.fromkeys(former_members))

    def _search_among(self, candidates: list[Member] | None, text: str, limit: int) -> list[Member]:
        """Like `search`, among some members or else all, and without counting the matches."""
        where, values = _search_conditions(text, addresses=self.shows_addresses)
        if candidates is None:
            rows = "members INDEXED BY members_order WHERE list = ?"
        else:
            rows = "members WHERE +list = ?"
            where += f" AND login {_IN_LIST}"
            values.append(json.dumps([member.login_id for member in candidates]))
        sql = f"""SELECT {_MEMBER} FROM {rows} AND voter IS NOT NULL{where}
            ORDER BY sort_key, login LIMIT ?"""
        return self._members(sql, (self.list, *values, limit))

    def get(self, login: str) -> Member | None:
        """Return the member who has exactly this login id."""
        sql = f"SELECT {_MEMBER} FROM members WHERE login = ? AND list = ? AND voter IS NOT NULL"
        members = self._members(sql, (login, self.list))
        return members[0] if members else None

    def by_numbers(self, numbers: Iterable[int]) -> dict[int, Member]:
        """Return the members who have one of these numbers."""
        sql = f"""SELECT {_MEMBER} FROM members INDEXED BY members_number
            WHERE number {_IN_LIST} AND list = ? AND voter IS NOT NULL"""
        signed_numbers = [number for number in numbers if number]
        members = self._members(sql, (json.dumps(signed_numbers), self.list))
        return {member.number: member for member in members}

    def voters(self, groups: Collection[str] | None = None) -> Iterator[Voter]:
        """Yield the voters of some groups, or of all, by login id."""
        return (voter for voter, _, _ in self.entries(groups))

    def entries(
        self, groups: Collection[str] | None = None
    ) -> Iterator[tuple[Voter, Letter | None, CodeState]]:
        """Like `voters`, with each voter's entry in the code list and the state of their code."""
        letter_columns = ", ".join(f"codes.{column}" for column in ENTRY.split(", "))
        sql = f"""SELECT members.login, members.group_name, voter, code_state, {letter_columns}
            FROM members LEFT JOIN codes USING (login, list)
            WHERE members.login > ? AND +members.list = ? AND voter IS NOT NULL
            ORDER BY 1 LIMIT ?"""
        last_login = ""
        while rows := self.store.query(sql, (last_login, self.list, PAGE_SIZE)):
            for login, group, serialized, state, *letter_values in rows:
                last_login = login
                if groups is None or group in groups:
                    letter = None if letter_values[0] is None else Letter(*letter_values)
                    yield Voter.FromString(serialized), letter, CodeState(state)

    def similar(self, name: str, email: str = "", member_number: str = "") -> list[Person]:
        """Return present and former members who may have this name, address or member number."""
        sql = """SELECT login, display_name, email, member_number, voter FROM members
            WHERE (name_hash = ? OR email_hash = ? OR number_hash = ? OR login_hash = ?)
            AND +list = ? ORDER BY +login"""
        hashes = trait_hashes(name, email, member_number, name)
        people = list[Person]()
        for *details, serialized in self.store.query(sql, (*hashes, self.list)):
            login, display_name, address, number = details
            voter = None if serialized is None else Voter.FromString(serialized)
            people.append(Person(login, display_name, address, number, voter))
        return people

    def unused_login_id(self, name: str) -> str:
        """Return a login id for a new member."""
        sql = "SELECT 1 FROM members WHERE login_hash = ? AND +list = ?"
        ids = LoginIds(())
        while True:
            login = ids.make(name)
            *_, login_hash = trait_hashes("", "", "", login)
            if not self.store.query(sql, (login_hash, self.list)):
                return login

    def _members(self, sql: str, values: tuple[object, ...]) -> list[Member]:
        return [
            _member(name, email if self.shows_addresses else "", *rest)
            for name, email, *rest in self.store.query(sql, values)
        ]


def _narrows(text: str, broader_text: str) -> bool:
    """Return whether a name that matches `text` must also match `broader_text`."""
    words = text.split()
    return all(any(word.startswith(start) for word in words) for start in broader_text.split())


def _search_conditions(text: str, *, addresses: bool) -> tuple[str, list[Any]]:
    """Return the SQL that requires every word of a search, and the values for its placeholders."""
    where = ""
    values = list[Any]()
    for word in split_words(text):
        alternatives = list[str]()
        for condition, condition_values in _word_conditions(word, addresses=addresses):
            alternatives.append(condition)
            values += condition_values
        where += f" AND ({' OR '.join(alternatives)})"
    return where, values


def _word_conditions(word: str, *, addresses: bool) -> Iterator[tuple[str, list[str]]]:
    """Yield the ways in which a word may match. Each tries the index's columns first."""
    key = fold(word)
    for spelling in dict.fromkeys((key, spell_out(word))):
        if addresses:
            yield "instr(search_text, ?)", [spelling]
        else:  # a login id may be an address too
            in_name_or_number = "instr(sort_key, ?) OR instr(lower(member_number), ?)"
            yield f"instr(search_text, ?) AND ({in_name_or_number})", [spelling] * 3
    if addresses:
        yield (
            "+login IN (SELECT login FROM member_accounts WHERE account_key = ?)",
            [account_key(word)],
        )
    if stem := _BEFORE_UMLAUT.match(key):
        yield f"instr(sort_key, ?) AND instr({_NAME_WITHOUT_UMLAUTS}, ?)", [stem[1], key]
    digits = key.replace("-", "")
    if digits.isdecimal():
        # SQLite casts other scripts' digits to 0, which is the number of every unsigned voter.
        yield "+number = CAST(? AS INTEGER)", [digits if digits.isascii() else "-1"]


def split_words(text: str) -> list[str]:
    """Return the words that a search looks for."""
    words = unicodedata.normalize("NFKC", text).replace(",", " ").split()
    return [word for word in words if name_key(word)][:MAX_SEARCH_WORDS]


def _member(name: str, email: str, member_number: str, state: str, serialized: bytes) -> Member:
    voter = Voter.FromString(serialized)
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
