"""The background job for nominations: it queues their mail, and deletes those that are spent."""

import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path

from quorate_client import Client, LocalError, NotFound
from quorate_common.messages import message_of
from quorate_office import sharing
from quorate_office.accounts.portal import portal_address
from quorate_office.jobs.runner import Runner
from quorate_office.mail import Batch, Mail, Mailer
from quorate_office.mail.dispatch import Source
from quorate_office.mail.ledger import TRANSIENT, BusyError, only_sender
from quorate_office.mail.packing import make_room
from quorate_office.mail.queue import Delivery, Kind, MailQueue
from quorate_office.mail.runs import Runs
from quorate_office.nominating import mailing
from quorate_office.nominating.calls import LiveCall, follow_ballot
from quorate_office.nominating.notices import Ending, Notice, address_of, news_by_login
from quorate_office.nominations.records import Call, read_calls
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory

POLL_S = 2
REST_S = 30
"""A call is looked at only this often once its ballot is settled."""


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
        self._invited: dict[str, object] = {}  # by call: what its last plan was made from
        self._rests: dict[Call, float] = {}
        self.lacks_portal = False
        """Whether mail waits for a desk that knows the portal. This one should offer its lease."""

    def schedule(self, runner: Runner) -> None:
        """Start the job. It needs `Runner.compete`."""
        runner.every("nominations", POLL_S, self.follow_up, exclusive=True)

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
                if portal and not live.ballot.is_removed and mailer.organisation.mail.is_set_up:
                    self._queue_mail(live, mailer, portal)
                if live.ballot.is_settled:
                    self._rests[call] = now + REST_S

    def _queue_mail(self, live: LiveCall, mailer: Mailer, portal: str) -> None:
        directory = live.directory
        queue = MailQueue(directory.store)
        members = (directory.head, directory.codes.rows.status)
        basis = (live.call, live.is_open, live.ballot, Ending(live).basis, portal, members)
        try:
            sharing.retrying(partial(_queue_news, queue, live, portal))
            # This plan reads the whole member list, so it waits for a change.
            if self._invited.get(live.call.id) != basis:
                _queue_invitations(queue, live, mailer, portal)
                self._invited[live.call.id] = basis
        except (BusyError, sharing.LeaseLostError, *TRANSIENT):
            return  # the next turn tries again, here or at another desk
        except LocalError as error:  # such as a store without room; the desk shows it
            set_problem = Runs(queue.store).set_problem
            name = live.call.mail_name
            sharing.retrying(partial(set_problem, name, Kind.INVITATION, message_of(error)))


def _is_stored(planned: list[Delivery], stored: Mapping[str, Delivery]) -> bool:
    return set(planned) == set(stored.values())


def _queue_news(queue: MailQueue, live: LiveCall, portal: str) -> None:
    """Store the plan in one transaction, since news does not wait for the sender's lock."""
    plan = partial(mailing.plan_news, live, portal, news_by_login(live))
    stored = mailing.stored_deliveries(queue, live.call, Kind.NOTICE)
    if _is_stored(plan(stored), stored):
        return
    with queue.store.transaction():
        planned = plan(mailing.stored_deliveries(queue, live.call, Kind.NOTICE))
        mailing.save_plan(queue, live.call, Kind.NOTICE, planned)


def _queue_invitations(queue: MailQueue, live: LiveCall, mailer: Mailer, portal: str) -> None:
    """Store the plan under the sender's lock, since a long list takes several transactions."""
    plan = partial(mailing.plan_invitations, live, portal)
    stored = mailing.stored_deliveries(queue, live.call, Kind.INVITATION)
    if _is_stored(plan(stored), stored):
        return
    batch = mailing.batch_of(queue, live.call, Kind.INVITATION)
    room = partial(make_room, live.directory.client, queue, mailer.organisation.zone, spared=batch)

    def save() -> None:
        planned = plan(mailing.stored_deliveries(queue, live.call, Kind.INVITATION))
        mailing.save_plan(queue, live.call, Kind.INVITATION, planned, room)

    with only_sender(queue.store.folder):
        sharing.retrying(save)


def call_mails(client: Client, mailer: Mailer, portal_url: str, batch: Batch) -> Source | None:
    """Return the source of a call's mails, or None if this desk cannot write them now.

    A mail that its plan no longer describes is outdated. The next plan replaces it.
    """
    portal = portal_url or portal_address(mailer.folder, mailer.organisation.site)
    calls = [call for call in read_calls(mailer.folder) if call.mail_name == batch.election]
    if not calls:
        raise NotFound("there is no such call for nominations")
    directory = Directory(client, open_codes(mailer.codes, background=True))
    live = follow_ballot(directory, calls[0])
    if live is None or not portal:
        return None
    is_news = batch.kind == Kind.NOTICE
    all_news = news_by_login(live) if is_news else {}
    ending = Ending(live)

    def compose(delivery: Delivery) -> Mail | None:
        member = directory.get(delivery.voter)
        if member is None or live.ballot.is_removed:
            return None
        news = all_news.get(delivery.voter, ())
        if is_news and not mailing.has_news(delivery, news):
            return None
        notice = Notice(live, mailer.organisation, portal, member)
        if is_news or mailing.has_call(delivery, live, member):
            mail = notice.mail(news, is_changed=mailing.tells_of_change(delivery))
        elif mailing.has_ending(delivery, live, ending, member):
            mail = notice.ending_mail(ending.declarations(member))
        else:
            return None
        return mail._replace(to=address_of(member))

    return Source(compose)
