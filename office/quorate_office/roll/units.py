"""The unit of the member list's weights, and its way into drafts and meetings.

Rule 1. All weights of a list have one unit, which the store keeps.
Rule 2. An import that changes the unit marks the list before it changes any weight, and unmarks it
        after the last. Until then nothing else reads or writes a share.
Rule 3. A definition that uses weights states the list's unit. Without a list, it keeps its own.
"""

from dataclasses import replace
from typing import NamedTuple

from quorate_client.errors import local_error
from quorate_counting.definition import Definition
from quorate_counting.shares import WeightUnit
from quorate_office.roll.credentials import CodeList


class ShareSettings(NamedTuple):
    """A list's unit, whether imports add up an owner's lines, and the mark of rule 2."""

    unit: WeightUnit = WeightUnit()
    sums: bool = False
    is_changing: bool = False

    def save(self, letters: CodeList) -> None:
        """Keep them with the list."""
        if self != share_settings(letters):
            row = (letters.rows.name, self.unit.text, int(self.sums), int(self.is_changing))
            with letters.saving(), letters.store.transaction() as database:
                database.execute("REPLACE INTO share_settings VALUES (?, ?, ?, ?)", row)


def share_settings(letters: CodeList | None) -> ShareSettings:
    """Return what the store has for a list."""
    sql = "SELECT unit, sums, is_changing FROM share_settings WHERE list = ?"
    for unit, sums, mark in (
        () if letters is None else letters.store.query(sql, (letters.rows.name,))
    ):
        return ShareSettings(WeightUnit(unit), bool(sums), bool(mark))
    return ShareSettings()


def weight_unit(letters: CodeList | None) -> WeightUnit:
    """Return the unit in which to show a list's weights. It is false for whole weights."""
    return share_settings(letters).unit


def settled_unit(letters: CodeList | None) -> WeightUnit:
    """Return the unit, to store a share or to count by. Raises LocalError (rule 2)."""
    if (settings := share_settings(letters)).is_changing:
        raise local_error(
            "an import that changes the unit of the shares has not finished; import the whole "
            "member list again",
            code="weight-unit-changing",
        )
    return settings.unit


def with_unit(definition: Definition, letters: CodeList | None) -> Definition:
    """Return the definition as rule 3 has it. Raises LocalError."""
    if not definition.uses_weights:
        return replace(definition, weight_unit="")
    if letters is None or not letters.exists:
        return definition
    return replace(definition, weight_unit=settled_unit(letters).text)
