"""Remembers when a meeting's electorate was last in step with the roll, and finds who has changed.

The check-in page brings the two in step every second, so that must not read every member.
"""

from collections.abc import Collection
from typing import NamedTuple, Self

from quorate_client import Client
from quorate_client.api.meetings import FIRST_CARD
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.log_rows import LoggedChange, changes_in
from quorate_proto.signing.electorate import GUEST

_MAX_FOLLOWED_ROWS = 50
"""Each row may have 500 changes. With more rows, comparing everybody is as quick."""


class LogHead(NamedTuple):
    """The end of the roll's log, or with an `electorate_id` of that electorate's."""

    electorate_id: bytes
    root: bytes
    rows: int
    last_row: bytes

    @classmethod
    def read(cls, client: Client, electorate_id: bytes, earlier: Self | None) -> Self:
        """Return the present head. That takes only one call if it is still the `earlier` one."""
        head = client.get_roll_head(electorate=electorate_id)
        if earlier is not None and earlier.root == head.root:
            return earlier
        rows = client.get_roll_log(after=max(head.rows - 1, 0), electorate=electorate_id)
        return cls(electorate_id, head.root, head.rows, rows[0] if rows else b"")

    def changes_since(self, client: Client, earlier: Self) -> list[LoggedChange] | None:
        """Return the changes after an earlier head. None if they are many, or it is not known."""
        if self == earlier:
            return []
        if not earlier.rows or not 0 < self.rows - earlier.rows <= _MAX_FOLLOWED_ROWS:
            return None
        rows = client.get_roll_log(after=earlier.rows - 1, electorate=self.electorate_id)
        # After a restore, the log may have taken another course. A signature covers its history.
        return changes_in(rows[1:]) if rows[:1] == [earlier.last_row] else None


class SyncPoint(NamedTuple):
    """The heads of the roll and of a meeting's electorate, and the meeting's groups."""

    roll: LogHead
    electorate: LogHead
    groups: Collection[str]

    @classmethod
    def read(cls, client: Client, electorate_id: bytes, groups: Collection[str]) -> Self:
        """Return the present point."""
        last = _in_step.get(electorate_id)
        roll = LogHead.read(client, b"", last.roll if last else None)
        electorate = LogHead.read(client, electorate_id, last.electorate if last else None)
        return cls(roll, electorate, groups)

    def note_in_step(self) -> None:
        """Remember that the electorate has followed every change before this point."""
        _in_step[self.electorate.electorate_id] = self

    def changed_members(self, client: Client, codes: CodeList) -> set[str] | None:
        """Return the login ids that have changed since the two were in step. None is everybody."""
        last = _in_step.get(self.electorate.electorate_id)
        if last == self:
            return set()
        if last is None or last.groups != self.groups:
            return None
        of_roll = self.roll.changes_since(client, last.roll)
        of_entries = self.electorate.changes_since(client, last.electorate)
        if of_roll is None or of_entries is None:
            return None

        changes = [*of_roll, *filter(_is_of_member, of_entries)]
        numbers = {change["number"] for change in changes}
        members = Directory(client, codes).by_numbers(numbers)
        # Somebody who has left has no login id to ask for.
        if len(members) < len(numbers) or any(change["act"] == "strike" for change in changes):
            return None
        return {member.login_id for member in members.values()}


_in_step = dict[bytes, SyncPoint]()
"""The point of each meeting's last complete `Electorate.sync` in this process."""


def _is_of_member(change: LoggedChange) -> bool:
    """Return false for the changes of an electorate that follow no member: cards and new guests."""
    return bool(change["number"] < FIRST_CARD and change.get("group") != GUEST)
