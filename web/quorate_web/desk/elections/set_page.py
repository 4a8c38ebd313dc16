"""What the page of an announced set has besides an election's: each part's turnout and result."""

from collections.abc import Sequence
from typing import NamedTuple

from quorate_counting.publishing.percentages import percentage
from quorate_office.elections.status import PartStatus
from quorate_web.desk.request import DeskContext


class PartRow(NamedTuple):
    """One part of a set.

    Attributes:
        share: its turnout as a percentage.
        has_quorum: whether all its quorums are reached. None if it has none.
    """

    status: PartStatus
    share: str
    has_quorum: bool | None


def part_rows(ctx: DeskContext, parts: Sequence[PartStatus]) -> list[PartRow]:
    """Return a row for each part of a set."""
    rows = list[PartRow]()
    for part in parts:
        turnout = part.election.turnout
        quorums = part.details.quorums.values()
        row = PartRow(
            status=part,
            share=percentage(turnout.voted, turnout.eligible, gettext=ctx.gettext),
            has_quorum=all(check.met for check in quorums) if quorums else None,
        )
        rows.append(row)
    return rows
