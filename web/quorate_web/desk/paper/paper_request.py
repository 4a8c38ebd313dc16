"""What the desk's views of paper ballots share."""

from collections.abc import Callable
from typing import TypeVar

from starlette.responses import Response

from quorate_office.paper import Poll
from quorate_web.desk.request import DeskContext

T = TypeVar("T")


def poll_name(ctx: DeskContext) -> str:
    """Return the name of the election or the vote that the form or the address is about."""
    return ctx.form.value("name") or ctx.query("name")


async def with_poll(ctx: DeskContext, work: Callable[[Poll], T]) -> T:
    """Run `work` with the request's poll in a thread. Its client is closed afterwards."""
    name = poll_name(ctx)
    return await ctx.desk.run(lambda client: work(Poll.of(client, ctx.desk.codes(), name)))


def show(
    ctx: DeskContext, template: str, poll: Poll, status: int = 200, **variables: object
) -> Response:
    """Respond with a page about a poll. The template must not ask the cluster through it."""
    section = "meetings" if poll.election.meeting else "elections"
    return ctx.render_desk(f"paper/{template}", status, poll=poll, section=section, **variables)
