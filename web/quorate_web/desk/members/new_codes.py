"""Sends members their invitations again after their codes were replaced."""

import asyncio
from collections.abc import Collection

from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.state import DeskSite


async def send_new_codes(desk: DeskSite, logins: Collection[str]) -> bool:
    """Start to resend the current invitations that are out. Returns whether there are any."""
    return await asyncio.to_thread(sender_of(desk).send_new_codes, logins)
