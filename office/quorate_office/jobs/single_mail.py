"""The job that sends all queued single mail, and the source of each kind.

Features queue their mail with `mail.singles.post`. `mail.dispatch` has the rules of sending.
"""

import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path

from quorate_client import Client
from quorate_office import sharing
from quorate_office.jobs import committees, left_out, nominations, proxies, proxy_holders, relay
from quorate_office.jobs.runner import Runner
from quorate_office.mail import Batch, Mailer
from quorate_office.mail.deliveries import SingleKind
from quorate_office.mail.dispatch import Dispatcher, Source
from quorate_office.mail.ledger import TRANSIENT, BusyError
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.singles import is_dispatched, send_again
from quorate_office.paper import notices
from quorate_office.relay.officer import Progress, TrusteeRelay

POLL_S = 2
LOCK_WAIT_S = 15
"""How long a command waits for another sender. A mailing gives way sooner, unless it is slow."""

SOURCES: Mapping[SingleKind, Callable[[Client, Mailer, str], Source]] = {
    SingleKind.PAPER_MARK: notices.mark_mails,
    SingleKind.PAPER_COUNT: notices.officer_mails,
    SingleKind.PROXY_REQUEST: proxies.request_mails,
    SingleKind.PROXY_HOLDER: proxy_holders.holder_mails,
    SingleKind.COMMITTEE_LEFT: partial(committees.notice_mails, SingleKind.COMMITTEE_LEFT),
    SingleKind.COMMITTEE_ADDRESS: partial(committees.notice_mails, SingleKind.COMMITTEE_ADDRESS),
    SingleKind.LEFT_OUT: left_out.director_mails,
    SingleKind.TRUSTEE_TURN: relay.trustee_mails,
    SingleKind.OFFICER_TURN: relay.officer_mails,
}
"""Each gets the name that its mail was posted under."""


class SingleMailJob:
    """The job of one desk. `portal_url` is that of its portal, if that has a host name."""

    def __init__(
        self,
        folder: Path,
        connect: Callable[[], Client],
        mailer: Callable[[], Mailer],
        portal_url: str = "",
    ) -> None:
        self._folder = folder
        self._connect = connect
        self._mailer = mailer
        self._portal_url = portal_url
        self._dispatcher = Dispatcher()

    def schedule(self, runner: Runner) -> None:
        """Start the job. It needs `Runner.compete`."""
        job = runner.every("single mail", POLL_S, self.send_due, exclusive=True)
        self._dispatcher.stop = job.stop

    def send_due(self) -> None:
        """Send what is due. Raises QuorateError."""
        with MailQueue.open(self._folder, create=False) as queue:
            if not queue.pending_batches():
                return
            mailer = self._mailer()
            if not self._dispatcher.due_batches(queue, mailer):
                return
            # After these errors the next turn tries again, here or at another desk.
            with self._connect() as client, suppress(BusyError, sharing.LeaseLostError, *TRANSIENT):
                find_source = partial(_find_source, client, mailer, self._portal_url)
                self._dispatcher.send(queue, mailer, find_source)


def send_now(
    client: Client, mailer: Mailer, election: str, dispatcher: Dispatcher | None = None
) -> int:
    """Send an election's single mail that is due, for a command. Returns how much still waits.

    A desk sends the rest. A command that polls keeps one `dispatcher`, which knows the pauses after
    failures. Raises QuorateError.
    """
    dispatcher = dispatcher or Dispatcher()
    deadline = time.monotonic() + LOCK_WAIT_S
    with MailQueue.open(mailer.folder, create=False) as queue:
        while dispatcher.due_batches(queue, mailer, election) and time.monotonic() < deadline:
            with suppress(BusyError):
                dispatcher.send(queue, mailer, partial(_find_source, client, mailer, ""), election)
                break
            time.sleep(0.2)
        batches = [batch for batch in queue.all_batches(election) if is_dispatched(batch)]
    return sum(batch.pending for batch in batches)


def advance_relay(
    client: Client, mailer: Mailer, trustees: TrusteeRelay, poller: Dispatcher | None = None
) -> Progress:
    """Advance a relay for a command, and send its mail at once.

    A command that keeps running passes its `poller`. Any other tries failed mail again.
    """
    polling = poller is not None
    progress = trustees.advance(client, mailer, polling=polling)
    draft = trustees.setup.draft()
    if draft is None:
        return progress
    if not polling and any(contact.problem for contact in progress.contacts.trustees.values()):
        send_again(mailer.folder, draft.title, SingleKind.TRUSTEE_TURN)
    send_now(client, mailer, draft.title, poller)
    return trustees.advance(client, mailer, polling=polling)  # this notes what has become of it


def _find_source(client: Client, mailer: Mailer, portal_url: str, batch: Batch) -> Source | None:
    if isinstance(batch.kind, SingleKind):
        return SOURCES[batch.kind](client, mailer, batch.election)
    return nominations.call_mails(client, mailer, portal_url, batch)
