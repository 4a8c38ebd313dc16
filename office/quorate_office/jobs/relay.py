"""The job that fetches trustees' files, and mails each trustee in their turn."""

from collections.abc import Callable
from pathlib import Path

from quorate_client import Client, QuorateError
from quorate_common.logs import once_a_minute
from quorate_office.jobs.runner import Job, Runner
from quorate_office.mail import Mailer
from quorate_office.relay.officer import POLL_S, TrusteeRelay


def schedule(
    runner: Runner, folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]
) -> Job:
    """Start the job that advances each relay of a folder. One that fails holds up no other."""
    warnings = once_a_minute(__name__)

    def advance(relay: TrusteeRelay) -> None:
        # A finished relay is advanced once more when its file is gone, to delete its links.
        if relay.contacts().finished and relay.setup.file.exists():
            return
        sender = mailer()
        can_mail = sender.organisation.mail.is_set_up
        with connect() as client:
            relay.advance(client, sender if can_mail else None, polling=True)

    def poll() -> None:
        for relay in TrusteeRelay.all_in(folder):
            try:
                advance(relay)
            except QuorateError as error:
                warnings.warning(f"the trustees' files were not exchanged: {error}")

    return runner.every("trustees", POLL_S, poll, exclusive=True)
