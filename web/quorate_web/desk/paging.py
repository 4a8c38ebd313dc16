"""Pages of long tables, and of the cluster's lists."""

import math
from collections.abc import Callable, Sequence
from typing import Generic, NamedTuple, TypeVar

from quorate_web.desk.request import DeskContext

T = TypeVar("T")
PAGE_SIZE = 1000
"""Rows in one call to the cluster."""
ROWS_SHOWN = 50
"""Rows on one page of a table."""
_MAX_PAGE_DIGITS = 9


class TablePage(NamedTuple, Generic[T]):
    """One page of a table. `number` counts from 1, and `total` is the rows of all pages."""

    rows: Sequence[T]
    number: int
    last: int
    total: int


def paginate(ctx: DeskContext, rows: Sequence[T]) -> TablePage[T]:
    """Return the page that the query asks for, or the nearest one."""
    return fetch_page(ctx, lambda offset, limit: (rows[offset : offset + limit], len(rows)))


def fetch_page(
    ctx: DeskContext, fetch: Callable[[int, int], tuple[Sequence[T], int]], size: int = ROWS_SHOWN
) -> TablePage[T]:
    """Like `paginate`. `fetch` gets an offset and a limit, and returns those rows and the total."""
    requested = ctx.query("page")[:_MAX_PAGE_DIGITS]
    number = max(1, int(requested)) if requested.isdecimal() else 1
    rows, total = fetch((number - 1) * size, size)
    last = max(1, math.ceil(total / size))
    if number > last:
        number = last
        rows, total = fetch((last - 1) * size, size)
    return TablePage(rows, number, last, total)
