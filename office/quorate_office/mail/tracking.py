"""What has become of each voter's mail."""

from collections.abc import Iterable, Sequence
from pathlib import Path

from quorate_office import sharing
from quorate_office.mail.audience import (
    identity_of,
)
from quorate_office.mail.ledger import (
    LEASE,
    QUEUE_FOLDER,
)
from quorate_office.mail.planner import Plan
from quorate_office.mail.planning import failed_addresses, stalled_addresses
from quorate_office.mail.queue import (
    Batch,
    Delivery,
    Listing,
    MailQueue,
    Search,
    State,
    sender_lock,
)
from quorate_office.roll.credentials import Letter
from quorate_proto.v1.election_pb2 import Election


class Tracking:
    """The part of `Mailer` that reads the queue."""

    _folder: Path

    def batches(self, election: Election | str | None = None) -> list[Batch]:
        """Return the batches of one election or of all, oldest first.

        Given a whole election, it leaves out those of an earlier one with the same name.
        """
        name = election.name if isinstance(election, Election) else election
        with MailQueue.open(self._folder, create=False) as queue:
            is_abandoned = self._is_abandoned(queue, name)
            found = queue.batches(name)
        for batch in found:
            if is_abandoned and State.SENDING in batch.counts:
                batch.counts[State.UNKNOWN] += batch.counts.pop(State.SENDING)
        if isinstance(election, Election):
            return [batch for batch in found if batch.is_about(identity_of(election))]
        return found

    def deliveries(self, batch: int) -> list[Delivery]:
        """Return the state of each voter's mail in a batch."""
        with MailQueue.open(self._folder, create=False) as queue:
            return self._as_shown(queue, queue.deliveries(batch))

    def listing(self, batch: int, search: Search, summary: Plan | None = None) -> Listing:
        """Return a page of a batch: as it is stored, or as its `summary` would change it."""
        with MailQueue.open(self._folder, create=False) as queue:
            changes = (summary.audience.only or (), summary.deliveries) if summary else ((), ())
            rows, total = queue.listing(batch, search, *changes)
            return Listing(self._as_shown(queue, rows), total)

    def missed(self, election: str | None) -> set[tuple[str, str]]:
        """Return the login ids and addresses that an election's mail, or any, does not reach."""
        with MailQueue.open(self._folder, create=False) as queue:
            rows = queue.of_the_troubled([each.id for each in queue.batches(election)])
        return failed_addresses(rows).keys() | stalled_addresses(rows)

    def unreachable(self, election: str | None, letters: Iterable[Letter]) -> list[Letter]:
        """Return the voters who need paper: they have no address, or mail does not reach it."""
        missed = self.missed(election)
        return [each for each in letters if not each.email or (each.name, each.email) in missed]

    def _is_abandoned(self, queue: MailQueue, election: str | None = None) -> bool:
        """Return whether some mail is SENDING, although its sender has died.

        It then shows as UNKNOWN. Only the next sender stores that, so readers need no majority.
        """
        is_sending = any(batch.counts[State.SENDING] for batch in queue.batches(election))
        if not is_sending or sharing.is_leased_elsewhere(self._folder, LEASE):
            return False
        with sender_lock(self._folder / QUEUE_FOLDER, timeout_s=0) as is_free:
            return is_free

    def _as_shown(self, queue: MailQueue, rows: Sequence[Delivery]) -> list[Delivery]:
        if all(each.state != State.SENDING for each in rows) or not self._is_abandoned(queue):
            return [*rows]
        return [
            of._replace(state=State.UNKNOWN) if of.state == State.SENDING else of for of in rows
        ]
