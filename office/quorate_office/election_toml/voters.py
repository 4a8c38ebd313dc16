"""Reads and writes the settings `voters`, `roll_call` and `close_when_all_voted`.

A definition with any of them is valid only with `codes`, so they imply that.
"""

from collections.abc import Iterable
from typing import cast

from quorate_client import LoginId
from quorate_common.messages import Message
from quorate_counting.definition import ELECTION_CODES
from quorate_office.election_toml.errors import ElectionFileError, Table
from quorate_proto.signing.confusables import name_key

MAX_NAMED_VOTERS = 1000
_MAX_NAME_CHARS = 320
"""An e-mail address may be that long."""
_ORDINARY_ONLY = {
    "roll_call": Message(
        "a secret ballot cannot be a roll call; choose one of them", code="roll-call-sealed"
    ),
    "close_when_all_voted": Message(
        "a secret ballot cannot close when all have voted; choose one of them",
        code="all-voted-sealed",
    ),
}


def _settings_in(table: Table, keys: Iterable[str]) -> list[str]:
    return [key for key in keys if table.get(key, False) is not False]


def require_ordinary_ballot(table: Table) -> None:
    """Raise ElectionFileError if a setting needs an ordinary ballot, and the table states none.

    It comes before the checks of a secret ballot, whose advice would lead to this refusal.
    """
    settings = _settings_in(table, _ORDINARY_ONLY)
    if not settings or table.get("sealed") is False:
        return
    if table.get("sealed") is True or "trustees" in table or "key_holder" in table:
        raise ElectionFileError((settings[0],), _ORDINARY_ONLY[settings[0]])
    if "sealed" not in table:
        reason = (
            f"is missing. Write sealed = false, since {settings[0]} is not for secret ballots. "
            "A node's operator can then read the ballots"
        )
        raise ElectionFileError(("sealed",), reason)


def implied_fields(table: Table) -> Table:
    """Return the definition's fields that follow from the settings."""
    settings = _settings_in(table, ("voters", *_ORDINARY_ONLY))
    if not settings:
        return {}
    fields: Table = {"codes": ELECTION_CODES}
    if "voters" in settings:
        fields["named_voters"] = True
    return fields


def read_voters(table: Table) -> tuple[str | LoginId, ...]:
    """Return the voters as they are written. Raises ElectionFileError."""
    if "voters" not in table:
        return ()
    if "groups" in table:
        reason = Message("cannot be used with groups; remove one of them", code="voters-and-groups")
        raise ElectionFileError(("voters",), reason)
    if not isinstance(table["voters"], list):
        raise ElectionFileError(("voters",), 'must be a list: ["Ann Archer", "ben@example.org"]')
    values = cast("list[object]", table["voters"])
    if not values:
        reason = Message("nobody is named as a voter; name at least one", code="voters-empty")
        raise ElectionFileError(("voters",), reason)
    if len(values) > MAX_NAMED_VOTERS:
        reason = Message(
            f"there are {len(values)}, {MAX_NAMED_VOTERS} are allowed",
            code="list-too-long",
            count=len(values),
            most=MAX_NAMED_VOTERS,
        )
        raise ElectionFileError(("voters",), reason)

    voters = list[str | LoginId]()
    for index, value in enumerate(values):
        voter = _read_voter(value, index)
        if voter in voters:
            raise ElectionFileError(("voters", index), Message("appears twice", code="duplicate"))
        voters.append(voter)
    return tuple(voters)


def _read_voter(value: object, index: int) -> str | LoginId:
    match value:
        case str() if _is_name(value):
            return value
        case {"login": str() as login, **others} if _is_name(login) and not others:
            return LoginId(login)
        case _:
            reason = "must be a member's name, e-mail address or member number, in quotes"
            raise ElectionFileError(("voters", index), reason)


def _is_name(text: str) -> bool:
    return len(text) <= _MAX_NAME_CHARS and bool(name_key(text).strip())


def written_voter(voter: str | LoginId) -> object:
    """Return the value from which `read_voters` reads this voter."""
    return {"login": voter.login} if isinstance(voter, LoginId) else voter
