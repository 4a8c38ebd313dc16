"""The desk's page for a hall: the voting site's address on the local network, as a QR code."""

from dataclasses import dataclass

from starlette.responses import Response

from quorate_office.network.lan import lan_url
from quorate_office.printing.qr_code import qr_svg
from quorate_web.desk.request import DeskContext, offline_page
from quorate_web.server.page import Page


@dataclass(frozen=True, kw_only=True)
class HallPage(Page):
    """The poster for a hall."""

    template = "desk/elections/hall.html"

    qr_code: str
    """An SVG. Empty if the voting site has no address on the local network."""


@offline_page
async def hall(ctx: DeskContext) -> Response:
    """Show the address, to print or for a projector. Without one, explain how to get it."""
    url = lan_url(ctx.desk.folder)
    return ctx.render_page(HallPage(qr_code=qr_svg(url) if url else ""))
