"""Decides whether a page does work that grows with the club, or leaves it to a button."""

from quorate_office.elections.voters import MAX_UNASKED_MEMBERS
from quorate_web.desk.request import DeskContext

MAX_UNASKED = 100
"""The most decisions, or mailings, that a page reads only because it was opened."""


def reads_all(ctx: DeskContext, count: int) -> bool:
    """Return whether a page reads all of `count` things. Its button adds `all=1` to the address."""
    return count <= MAX_UNASKED or ctx.query("all") == "1"


def reads_all_members(ctx: DeskContext, count: int) -> bool:
    """Like `reads_all`, for members, who cost less each."""
    return count <= MAX_UNASKED_MEMBERS or ctx.query("all") == "1"
