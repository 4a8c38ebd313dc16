"""What follows when members' codes were replaced: their invitations again, and a report."""

import asyncio
from collections.abc import Collection, Mapping

from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.members import Edited
from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text


async def send_new_codes(desk: DeskSite, logins: Collection[str]) -> bool:
    """Start to resend the current invitations that are out. Returns whether there are any."""
    return await asyncio.to_thread(sender_of(desk).send_new_codes, logins)


def elections_with(replaced: Mapping[str, Replaced], outcome: Replaced) -> list[str]:
    """Return the names of the elections in which replacing a code had this outcome."""
    return [name for name, each in replaced.items() if each == outcome]


def unreplaced_texts(edited: Edited) -> list[Text]:
    """Return, for each election in which a code could not be replaced, why."""
    return [
        Text("%(text)s: %(error)s", {"text": name, "error": error_text(problem)})
        for name, problem in edited.unreplaced.items()
    ]
