"""Decides whether a page does work that grows with the club, or leaves it to a button."""

from quorate_web.desk.request import DeskContext

MAX_UNASKED = 100
"""The most decisions, or mailings, that a page reads only because it was opened."""


def reads_all(ctx: DeskContext, count: int, limit: int = MAX_UNASKED) -> bool:
    """Return whether a page reads all of `count` things. Its button adds `all=1` to the address."""
    return count <= limit or ctx.query("all") == "1"
