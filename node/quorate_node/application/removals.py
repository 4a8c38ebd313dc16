"""Finds the removal of an election or a meeting, for a caller who could read it before."""

from typing import NamedTuple

from quorate_node.application.election_sets import find_set
from quorate_node.auth.audience import Reader
from quorate_node.auth.tokens import Bearer
from quorate_replication import Elections
from quorate_replication.state.removals import Removal


class Inquirer(NamedTuple):
    """The caller of GetRemoval: a reader, perhaps with a login or the lookup key of a code."""

    reader: Reader
    bearer: Bearer | None = None
    code_lookup: bytes = b""


def find_removal(state: Elections, name: str, inquirer: Inquirer) -> Removal | None:
    """Return the removal of a name. Without one, return the latest that had the caller's code."""
    if not name:
        latest_first = reversed(list(state.removals))
        return next((removal for removal in latest_first if _was_on_list(removal, inquirer)), None)
    removal = state.removals.get(name)
    # A meeting's vote can take the name without an election being added.
    if removal is None or state.has_name(name):
        return None
    if may_read(removal, inquirer.reader) or _was_on_list(removal, inquirer):
        return removal
    if removal.part_of and find_set(state, removal.part_of, inquirer.reader) is not None:
        return removal  # the set's result says why this part has none
    return removal if _is_member(state, removal, inquirer) else None


def may_read(removal: Removal, reader: Reader) -> bool:
    """Return whether the election or meeting was not hidden from this reader."""
    return reader.sees_all or not removal.read_token or reader.has(removal.read_token)


def _was_on_list(removal: Removal, inquirer: Inquirer) -> bool:
    """Return whether the caller's login or code belongs to the electorate that is gone."""
    if not removal.electorate_id:
        return False
    if inquirer.bearer is not None and inquirer.bearer.electorate == removal.electorate_id:
        return True
    return removal.has_code(inquirer.code_lookup)


def _is_member(state: Elections, removal: Removal, inquirer: Inquirer) -> bool:
    """Return whether a lasting login or code is that of a member who could vote."""
    bearer = inquirer.bearer
    if bearer is not None and not bearer.electorate:
        voter = state.login(bearer.message)
    else:
        voter = state.roll.get(state.roll.name_by_code(inquirer.code_lookup))
    if voter is None:
        return False
    return voter.group in removal.groups or removal.has_code(voter.code_lookup)
