"""Which voters a roll call shows with their login id.

An officer can give a member any name, but a login id never changes, and no two members have the
same. It is the name with which the member was first entered.

Rule 1. A login id is shown if it is not the member's name. That is the case after a change of name,
        and for a second member of one name.
Rule 2. It is also shown if another member, present or removed, has that name or login id, or one
        that looks like it; see `_variants`.
Rule 3. A login id may be an e-mail address. Other voters read a roll call, so its domain is cut.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable
from functools import cached_property
from pathlib import Path
from typing import Self

from quorate_client import Client
from quorate_common.recent import Recent
from quorate_counting.display import isolated
from quorate_counting.publishing.sentences import Translate
from quorate_office.roll.credentials import CodeList, codes_in
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.similarity import typo_variants
from quorate_office.store.database import STORE_FILE
from quorate_proto.signing.folding import fold
from quorate_record.meetings import guest_name

_WORD_START_CHARS = 3
_SAME_SHAPE = str.maketrans(
    "10АВЕКМНОРСТХаеорсухіјΑΒΕΗΙΚΜΝΟΡΤΧο",  # noqa: RUF001 - digits, Cyrillic and Greek
    "loABEKMHOPCTXaeopcyxijABEHIKMNOPTXo",
)
_answers = Recent[dict[str, bool]](4)


class LoginIdFinder:
    """Judges voters by the member list. Its answers are kept until that list changes.

    Without `codes` it lists the cluster's whole roll, and knows no removed members.
    """

    def __init__(self, client: Client, codes: CodeList | None) -> None:
        self._client = client
        self.codes = codes

    @classmethod
    def in_folder(cls, client: Client, folder: Path) -> Self:
        """Return a finder with the code list of an officer's folder, if that has a store."""
        has_store = (folder / STORE_FILE).exists()
        return cls(client, codes_in(folder) if has_store else None)

    def find(self, voters: Collection[tuple[str, str]]) -> dict[str, str]:
        """Return what to show, by login id. Each voter is a login id with a name."""
        unchanged = {login for login, name in voters if login == name}
        if unjudged := {login for login in unchanged if login not in self._is_shared}:
            in_list = _find_shared(unjudged, self._members)
            self._is_shared.update((login, login in in_list) for login in unjudged)
        # A roll call has the names of its time, which the member list may no longer have.
        renamed = [(login, name) for login, name in voters if login != name]
        taken = _find_shared(unchanged, renamed) if renamed else set[str]()
        return {
            login: _without_domain(login)
            for login, name in voters
            if login != name or login in taken or self._is_shared[login]
        }

    def find_by_number(self, members: Iterable[Member]) -> dict[int, str]:
        """Like `find`, for a meeting. A guest has no login id of their own."""
        voters = [member for member in members if member.login_id != guest_name(member.number)]
        shown = self.find([(member.login_id, member.display_name) for member in voters])
        return {
            member.number: shown[member.login_id] for member in voters if member.login_id in shown
        }

    @cached_property
    def _directory(self) -> Directory:
        return Directory(self._client, self.codes)

    @cached_property
    def _is_shared(self) -> dict[str, bool]:
        """The answers so far, by login id. Each new one takes a look at every member."""
        codes = self._directory.codes
        head = self._directory.head
        key = (codes.path.resolve(), codes.rows.status.revision, head.root, head.checksum)
        return _answers.get(key, dict)

    @cached_property
    def _members(self) -> list[tuple[str, str]]:
        directory = self._directory
        sql = "SELECT login, display_name FROM members WHERE +list = ?"
        rows = directory.store.query(sql, (directory.list,))
        return [(login, name) for login, name in rows]


def describe_login_id(login_id: str, gettext: Translate, quote: Translate = isolated) -> str:
    """Return the remark that follows a name."""
    return gettext("login id {}").format(quote(login_id))


def _find_shared(logins: Collection[str], members: Iterable[tuple[str, str]]) -> set[str]:
    """Return those of these login ids that another member's name or login id resembles (rule 2)."""
    logins_by_variant = defaultdict[str, list[str]](list)
    word_starts = set[str]()
    for login in logins:
        word_starts |= _word_starts(login)
        for variant in _variants(login):
            logins_by_variant[variant].append(login)
    # One letter changes one word, so two names of several words have another in common. That test
    # spares making the variants of most members.
    has_single_word = any(len(fold(login).split()) == 1 for login in logins)

    shared = set[str]()
    for other_login, other_name in members:
        for name in {other_login, other_name}:
            if not has_single_word and word_starts.isdisjoint(_word_starts(name)):
                continue
            for variant in _variants(name) & logins_by_variant.keys():
                shared.update(set(logins_by_variant[variant]) - {other_login})
    return shared


def _variants(name: str) -> set[str]:
    """Return texts of which two names share one if they look alike.

    A long name may differ in any letter. In a short one that makes another name, unless the two
    letters have the same shape.
    """
    return typo_variants(name) | {_by_shape(name)}


def _by_shape(name: str) -> str:
    """Return a name's `fold`, in which letters of one shape are equal, such as "I" and "l"."""
    return fold(fold(name.translate(_SAME_SHAPE)).replace("i", "l"))


def _word_starts(name: str) -> set[str]:
    return {word[:_WORD_START_CHARS] for word in _by_shape(name).split()}


def _without_domain(login_id: str) -> str:
    local_part, at_sign, _ = login_id.partition("@")
    return f"{local_part}@…" if at_sign else login_id
