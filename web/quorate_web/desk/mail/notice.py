"""What must happen before a meeting's notice is sent or printed."""

from starlette.responses import Response

from quorate_office.mail import Kind
from quorate_web.desk.request import DeskContext


async def open_with_notice(ctx: DeskContext, name: str, kind: Kind) -> Response | None:
    """Call `desk.meetings.advance.open_with_notice`, which this package cannot import."""
    page: Response | None = await ctx.request.app.state.open_with_notice(ctx, name, kind)
    return page
