"""The desk's page for a hall: the voting site's address on the local network, as a QR code."""

from starlette.responses import Response

from quorate_office.lan import lan_url
from quorate_office.qr_code import qr_svg
from quorate_web.desk.request import DeskContext, offline_page


@offline_page
async def hall(ctx: DeskContext) -> Response:
    """Show the address, to print or for a projector. Without one, explain how to get it."""
    url = lan_url(ctx.desk.folder)
    return ctx.render_desk("elections/hall.html", picture=url and qr_svg(url))
