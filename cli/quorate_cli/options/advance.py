"""Opens the elections that wait for a meeting's notice, before a command mails or prints it."""

from quorate_cli.options.common import Settings
from quorate_cli.output import console
from quorate_client import Client
from quorate_office.mail import Kind
from quorate_office.meetings import advance
from quorate_office.roll.credentials import CodeList


def open_with_notice(
    settings: Settings, client: Client, codes: CodeList, name: str, kind: Kind
) -> None:
    """Open them, and say how to back up each new key. It does nothing for an election's mail."""
    if not kind.has_code:
        return
    for vote in advance.open_with_notice(client, codes, name):
        console.print_note(f"opened with the notice: {vote.election}")
        if vote.sealed:
            file = advance.setup_of(codes, client.get_meeting(name), vote).file
            words = ["announce", str(file), "--backup", f"{vote.name}.key", *settings.flags()]
            command = console.command_line("quorate", "election", *words)
            console.warn(f"only this folder has its key; save a backup now: {command}")
