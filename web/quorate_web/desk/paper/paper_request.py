"""Helpers for all views of paper ballots. A poll is an election, or a meeting's vote."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar

from quorate_office.paper import Poll
from quorate_web.desk.request import DeskContext
from quorate_web.server.page import Page

T = TypeVar("T")
MAX_SEARCH_CHARS = 1000


@dataclass(frozen=True, kw_only=True)
class PollPage(Page):
    """A page in the frame of `paper/base.html`."""

    poll: Poll
    """Its client is closed by now, so the template must not ask the cluster through it."""

    def variables(self) -> dict[str, object]:
        """Return the fields, and the entry of the navigation that the poll belongs to."""
        section = "meetings" if self.poll.election.meeting else "elections"
        return super().variables() | {"section": section}


def poll_name(ctx: DeskContext) -> str:
    """Return the name of the poll that the form or the address is about."""
    return ctx.form.value("name") or ctx.query("name")


async def with_poll(ctx: DeskContext, work: Callable[[Poll], T]) -> T:
    """Run `work` with the request's poll in a thread. Its client is closed afterwards."""
    name = poll_name(ctx)
    return await ctx.desk.run(lambda client: work(Poll.of(client, ctx.desk.codes(), name)))


async def with_whole_poll(ctx: DeskContext, work: Callable[[Poll], T]) -> T:
    """Like `with_poll`, but a part of a set stands for the whole."""
    name = poll_name(ctx)
    return await ctx.desk.run(lambda client: work(Poll.whole(client, ctx.desk.codes(), name)))
