"""Pages of long tables, and of the cluster's lists."""

from collections.abc import Sequence
from typing import Generic, NamedTuple, TypeVar

from quorate_client import ElectionState
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.request import DeskContext

T = TypeVar("T")
PAGE_SIZE = 1000
"""Rows in one call to the cluster."""
ROWS_SHOWN = 50
CURRENT = frozenset({ElectionState.OPEN, ElectionState.ANNOUNCED})


class TablePage(NamedTuple, Generic[T]):
    """One page of a table. `number` counts from 1, and `total` is the rows of all pages."""

    rows: Sequence[T]
    number: int
    last: int
    total: int


def paginate(ctx: DeskContext, rows: Sequence[T]) -> TablePage[T]:
    """Return the page that the query asks for, or the nearest one."""
    asked, last = ctx.query("page")[:9], max(1, -(-len(rows) // ROWS_SHOWN))
    number = min(max(1, int(asked) if asked.isdecimal() else 1), last)
    start = (number - 1) * ROWS_SHOWN
    return TablePage(rows[start : start + ROWS_SHOWN], number, last, len(rows))


async def current_elections(ctx: DeskContext) -> list[Election]:
    """Return the elections that are open or will open."""
    return [e async for e in ctx.client.list_elections(page_size=PAGE_SIZE) if e.state in CURRENT]
