"""The background job for nominations: it sends their mail, and deletes those that are spent."""

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from threading import Event

from quorate_client import Client, LocalError
from quorate_common.messages import message_of
from quorate_office import sharing
from quorate_office.jobs.runner import Runner
from quorate_office.mail import Ending, Mail, Mailer, describe_reason
from quorate_office.mail.ledger import TRANSIENT, BusyError, only_sender
from quorate_office.mail.queue import PENDING, Delivery, Kind, MailQueue, State
from quorate_office.mail.runs import Runs
from quorate_office.nomination_records import Call, read_calls
from quorate_office.nominations import mailing
from quorate_office.nominations.calls import LiveCall, follow_ballot
from quorate_office.nominations.notices import News, Notice, address_of, news_by_login
from quorate_office.portal import portal_address
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory

POLL_S = 2
REST_S = 30
"""A call is looked at only this often once its ballot is settled."""
ROUND_S = 60
"""The call's own mail is planned again after this long, so that news does not wait for it."""
RETRY_PAUSES_S = (30, 120, 600, 1800)
MAX_UNKNOWN_ATTEMPTS = 4
"""A server that keeps every mail and then hangs up must not fill a member's inbox."""


@dataclass
class _Pause:
    """The wait after a failure, or at the daily limit. It ends when the account is changed."""

    failures: int = 0
    until: float = 0
    account: object = None


class NominationJob:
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
        self._stop = Event()
        self._pause = _Pause()
        self._invited: dict[str, object] = {}  # by call: what its last finished plan was made from
        self._rests: dict[Call, float] = {}
        self.lacks_portal = False
        """Whether mail waits for a desk that knows the portal. This one should offer its lease."""

    def schedule(self, runner: Runner) -> None:
        """Start the job. It needs `Runner.compete`."""
        self._stop = runner.every("nominations", POLL_S, self.follow_up, exclusive=True).stop

    def follow_up(self) -> None:
        """Do what is due. One desk at a time calls this."""
        now = time.monotonic()
        calls = [call for call in read_calls(self._folder) if self._rests.get(call, 0) <= now]
        if not calls:
            self.lacks_portal = False
            return
        mailer = self._mailer()
        portal = self._portal_url or portal_address(self._folder, mailer.organisation.site)
        self.lacks_portal = not portal and any(call not in self._rests for call in calls)
        with self._connect() as client:
            directory = Directory(client, open_codes(mailer.codes, background=True))
            for call in calls:
                live = follow_ballot(directory, call)
                if live is None:
                    continue
                # A removed election has no news, so a plan would forget who has been told.
                if portal and not live.ballot.is_removed and self._can_send(mailer):
                    self._send_due_mail(live, mailer, portal)
                if live.ballot.is_settled:
                    self._rests[call] = now + REST_S

    def _can_send(self, mailer: Mailer) -> bool:
        account = mailer.organisation.mail
        is_paused = self._pause.account == account and time.monotonic() < self._pause.until
        return account.is_set_up and not is_paused and not mailer.lacks_login()

    def _send_due_mail(self, live: LiveCall, mailer: Mailer, portal: str) -> None:
        news = news_by_login(live)
        compose = partial(_compose, live, mailer, portal)
        directory = live.directory
        members = (directory.head, directory.codes.rows.status)
        basis = (live.call, live.is_open, live.ballot, portal, members)
        try:
            plan = partial(mailing.plan_news, live, portal, news)
            self._send_batch(live, mailer, Kind.NOTICE, plan, partial(compose, news))
            # This plan reads the whole member list, so it waits for a change once its mail is out.
            if self._invited.get(live.call.id) != basis:
                plan = partial(mailing.plan_invitations, live, portal)
                if self._send_batch(live, mailer, Kind.INVITATION, plan, partial(compose, {})):
                    self._invited[live.call.id] = basis
        except (BusyError, sharing.LeaseLostError, *TRANSIENT):
            return  # the next turn tries again, here or at another desk
        except LocalError as error:
            self._note_failure(live.call, mailer, message_of(error))

    def _send_batch(
        self,
        live: LiveCall,
        mailer: Mailer,
        kind: Kind,
        plan: Callable[[Mapping[str, Delivery]], list[Delivery]],
        compose: Callable[[Delivery], Mail | None],
    ) -> bool:
        """Store a batch's plan, and send for a round. Returns whether all its mail is out."""
        call = live.call
        with MailQueue.open(self._folder) as queue:
            stored = mailing.stored_deliveries(queue, call, kind)
            planned = plan(stored)
            if set(planned) == set(stored.values()) and not any(map(_is_due, planned)):
                return True
            with only_sender(self._folder):

                def save() -> tuple[int, list[Delivery]]:
                    queue.recover(time.time())
                    deliveries = plan(mailing.stored_deliveries(queue, call, kind))
                    zone = mailer.organisation.zone
                    return mailing.save_plan(queue, live, kind, deliveries, zone), deliveries

                batch, planned = sharing.retrying(save)
                pending = list(filter(_is_due, planned))
                ending, progress = mailer.send_deliveries(
                    queue, batch, pending, compose, self._stop, time.time() + ROUND_S
                )
            if ending in {Ending.BLOCKED, Ending.DEFERRED}:
                raise LocalError(describe_reason(progress.reason))
            if ending == Ending.DAILY_LIMIT:
                self._pause = _Pause(0, time.monotonic() + ROUND_S, mailer.organisation.mail)
            elif pending:
                self._pause = _Pause()
                _set_problem(queue, call, "")
        return ending == Ending.DONE

    def _note_failure(self, call: Call, mailer: Mailer, problem: str) -> None:
        """Pause, and let the desk show why. A reply may quote an address, so it is not logged."""
        failures = self._pause.failures
        pause_s = RETRY_PAUSES_S[min(failures, len(RETRY_PAUSES_S) - 1)]
        self._pause = _Pause(failures + 1, time.monotonic() + pause_s, mailer.organisation.mail)
        with MailQueue.open(self._folder) as queue:
            _set_problem(queue, call, problem)


def _set_problem(queue: MailQueue, call: Call, problem: str) -> None:
    sharing.retrying(
        partial(Runs(queue.store).set_problem, call.mail_name, Kind.INVITATION, problem)
    )


def _is_due(delivery: Delivery) -> bool:
    if delivery.state == State.UNKNOWN:
        return delivery.attempts < MAX_UNKNOWN_ATTEMPTS
    return delivery.state in PENDING


def _compose(
    live: LiveCall,
    mailer: Mailer,
    portal: str,
    news: Mapping[str, Sequence[News]],
    delivery: Delivery,
) -> Mail | None:
    """Return a delivery's mail, or None if the call or the member has changed since the plan."""
    member = live.directory.get(delivery.voter)
    if member is None or address_of(member) != delivery.address:
        return None
    if live.records.call(live.call.source) != live.call:
        return None
    notice = Notice(live, mailer.organisation, portal, member)
    return notice.mail(news.get(delivery.voter, ()), is_changed=mailing.tells_of_change(delivery))
