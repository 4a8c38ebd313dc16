"""The names of the directors whom a decision leaves out, because they have a conflict of interest.

Rule 1. The definition has only their number; see `Recusal`. The store has their names, as they
        were at the opening, and nothing adds one later.
Rule 2. They are the members of the decision's committee who are not its voters. So a draft that
        repeats such a decision needs no list of its own.
Rule 3. The names belong to the decision's electorate, and are deleted with its secret. Erasing a
        member deletes their name, and leaves the number.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from quorate_client.errors import local_error
from quorate_counting.definition import Definition
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.member_sets import MemberSets
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying


class Conflict(NamedTuple):
    """A decision's committee, and those of its members who do not vote."""

    committee: str
    left_out: Sequence[Member]


def find_conflict(
    directory: Directory, definition: Definition, voters: Collection[str], committee: str
) -> Conflict:
    """Apply rule 2 to a definition with a recusal. Raises LocalError unless one committee fits.

    `voters` are login ids. `committee` is its name, if that is known.
    """
    conflicts = list[Conflict]()
    for member_set in MemberSets(directory).all():
        members = member_set.members
        left_out = [member for member in members if member.login_id not in voters]
        has_all_voters = len(members) - len(left_out) == len(voters)
        has_stated_sizes = definition.recusal == (len(voters), len(members))
        if has_all_voters and has_stated_sizes and committee in {"", member_set.name}:
            conflicts.append(Conflict(member_set.name, left_out))
    if len(conflicts) != 1 or not _is_short_form(definition):
        problem = (
            "this decision leaves directors out, but its committee, its voters or its rules have "
            "changed; ask for a new decision instead"
        )
        raise local_error(problem, code="left-out-changed")
    return conflicts[0]


def _is_short_form(definition: Definition) -> bool:
    """Return whether it is a roll call on one motion, with one vote each and no latecomers."""
    motion, *other_questions = definition.questions
    if other_questions or not motion.counting_method.is_motion or motion.quorum:
        return False
    return definition.is_decision and not definition.uses_weights and definition.latecomers == 0


def keep_left_out(codes: CodeList, electorate_id: bytes, members: Sequence[Member]) -> None:
    """Store the names, once the electorate has its secret (rule 3). Raises LocalError."""
    rows = [(electorate_id, member.login_id, member.display_name) for member in members]

    def insert() -> None:
        with codes.store.transaction() as database:
            database.executemany("REPLACE INTO left_out VALUES (?, ?, ?)", rows)

    retrying(insert)


def read_left_out(store: Store, electorate_id: bytes) -> dict[str, str]:
    """Return the names of those who are not erased, by login id."""
    sql = "SELECT login, display_name FROM left_out WHERE electorate = ?"
    return dict(store.query(sql, (electorate_id,)))
