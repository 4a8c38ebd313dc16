"""Named sets of members, such as a board. An election can take its voters from one.

Rule 1. A set is no group. A member can be in several, and imports change none.
Rule 2. A set has its members by roll number, which a new name or group does not change. A removed
        member's number is never used again. So they leave every set, and stay out if they return.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from quorate_client import ActionOutcome, LocalError
from quorate_client.errors import local_error
from quorate_common.data_format import DataFormat
from quorate_office.roll.directory import Directory, Member
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.folding import fold


class MemberSet(NamedTuple):
    """A set, with those who are in it now, by display name."""

    id: str
    name: str
    members: Sequence[Member]


class MemberSets:
    """The sets of one member list. `committees.membership` changes them. Raises LocalError."""

    def __init__(self, directory: Directory) -> None:
        self._directory = directory
        self._store = directory.store

    def all(self) -> list[MemberSet]:
        """Return the sets, by name."""
        rows = self._store.query("SELECT id, name FROM member_sets")
        member_sets = [MemberSet(set_id, name, self._members(set_id)) for set_id, name in rows]
        return sorted(member_sets, key=lambda member_set: fold(member_set.name))

    def get(self, set_id: str) -> MemberSet:
        """Return one set."""
        return MemberSet(set_id, self._name(set_id), self._members(set_id))

    def find(self, name: str) -> MemberSet:
        """Return the set with this name, whatever its case and accents."""
        member_sets = self.all()
        for member_set in member_sets:
            if fold(member_set.name) == fold(name):
                return member_set
        names = ", ".join(member_set.name for member_set in member_sets) or "none"
        raise LocalError(
            f"there is no committee named {name} (there are: {names}); make it at the desk, under "
            "Members, Boards and committees"
        )

    def log_decision(
        self, draft: str, electorate_id: bytes, logins: Collection[str], committee: str
    ) -> None:
        """Note a decision's committee in the audit log, just before the announcement.

        Without a `committee`, the voters' login ids find it.
        """
        committee = committee or self._name_of(logins)
        if committee:
            fields = {"committee": committee, "electorate": to_base64(electorate_id), "name": draft}
            log_action(self._directory, "committee-decides", fields)

    def _name_of(self, logins: Collection[str]) -> str:
        """Return the name of the only set that has exactly these members, or ""."""
        names = [
            member_set.name
            for member_set in self.all()
            if {member.login_id for member in member_set.members} == set(logins)
        ]
        return names[0] if len(names) == 1 else ""

    def _name(self, set_id: str) -> str:
        rows = self._store.query("SELECT name FROM member_sets WHERE id = ?", (set_id,))
        if not rows:
            raise local_error(
                "this committee does not exist; choose another one", code="set-unknown"
            )
        return str(rows[0][0])

    def _members(self, set_id: str) -> list[Member]:
        rows = self._store.query("SELECT number FROM set_members WHERE member_set = ?", (set_id,))
        members = self._directory.by_numbers(number for (number,) in rows).values()
        return sorted(members, key=lambda member: (fold(member.display_name), member.login_id))


def log_action(
    directory: Directory, what: str, fields: Mapping[str, object], action_id: bytes | None = None
) -> None:
    """Write an action about a committee to the audit log. Raises QuorateError.

    Until an upgrade has enabled data format 10, the nodes know none, and nothing is written.
    """
    if directory.head.data_format < DataFormat.V10:
        return
    outcome = directory.client.submit_action(what, fields, act_id=action_id).outcome
    # Without its draft, a decision's announcement fails too, and says why.
    if outcome not in {ActionOutcome.DONE, ActionOutcome.DRAFT_NOT_FOUND}:
        problem = "the audit log did not take this change, so it was not made"
        raise local_error(problem, code="set-not-logged")
