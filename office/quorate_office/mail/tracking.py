"""Reports what has become of each voter's mail. It only reads the queue."""

from collections.abc import Iterable, Sequence
from pathlib import Path

from quorate_office import sharing
from quorate_office.mail.identity import batches_about
from quorate_office.mail.ledger import LEASE, QUEUE_FOLDER
from quorate_office.mail.locking import sender_lock
from quorate_office.mail.planner import Plan
from quorate_office.mail.planning import failed_addresses, stalled_addresses
from quorate_office.mail.queue import Batch, Delivery, Listing, MailQueue, Search, State
from quorate_office.roll.codes_file import Letter
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election


class Tracking:
    """The part of `Mailer` that reads the queue."""

    _folder: Path

    def batches(self, election: Vote | Election | str | None = None) -> list[Batch]:
        """Return the batches of one election or of all, oldest first.

        Given a whole election, it leaves out those of an earlier one with the same name.
        """
        if isinstance(election, Election):
            election = Vote.of_election(election)
        name = election.name if isinstance(election, Vote) else election
        with MailQueue.open(self._folder, create=False) as queue:
            is_abandoned = self._is_abandoned(queue, name)
            batches = queue.batches(name)
        for batch in batches:
            if is_abandoned and State.SENDING in batch.counts:
                batch.counts[State.UNKNOWN] += batch.counts.pop(State.SENDING)
        if isinstance(election, Vote):
            return batches_about(batches, election.identity.hex(), is_annulled=election.is_annulled)
        return batches

    def all_batches(self, election: str) -> list[Batch]:
        """Return an election's batches as they are stored, with those of single mails."""
        with MailQueue.open(self._folder, create=False) as queue:
            return queue.all_batches(election)

    def deliveries(self, batch: int) -> list[Delivery]:
        """Return the state of each voter's mail in a batch."""
        with MailQueue.open(self._folder, create=False) as queue:
            return self._with_abandoned_as_unknown(queue, queue.deliveries(batch))

    def listing(self, batch: int, search: Search, summary: Plan | None = None) -> Listing:
        """Return a page of a batch: as it is stored, or as its `summary` would change it."""
        with MailQueue.open(self._folder, create=False) as queue:
            replaced_voters = (summary.audience.only or ()) if summary else ()
            planned = summary.deliveries if summary else ()
            rows, total = queue.listing(batch, search, replaced_voters, planned)
            return Listing(self._with_abandoned_as_unknown(queue, rows), total)

    def missed(self, election: str | None) -> set[tuple[str, str]]:
        """Return the login ids and addresses that an election's mail, or any, does not reach."""
        with MailQueue.open(self._folder, create=False) as queue:
            deliveries = queue.troubled_deliveries(queue.batch_ids(election))
        return failed_addresses(deliveries).keys() | stalled_addresses(deliveries)

    def unreachable(self, election: str | None, letters: Iterable[Letter]) -> list[Letter]:
        """Return the voters who need paper: they have no address, or mail does not reach it."""
        missed = self.missed(election)
        return [
            letter
            for letter in letters
            if not letter.email or (letter.name, letter.email) in missed
        ]

    def _is_abandoned(self, queue: MailQueue, election: str | None = None) -> bool:
        """Return whether some mail is SENDING, although its sender has died.

        It then shows as UNKNOWN. Only the next sender stores that, so readers need no majority.
        """
        is_sending = any(batch.counts[State.SENDING] for batch in queue.all_batches(election))
        if not is_sending or sharing.is_leased_elsewhere(self._folder, LEASE):
            return False
        with sender_lock(self._folder / QUEUE_FOLDER, timeout_s=0) as is_free:
            return is_free

    def _with_abandoned_as_unknown(
        self, queue: MailQueue, deliveries: Sequence[Delivery]
    ) -> list[Delivery]:
        is_sending = any(delivery.state == State.SENDING for delivery in deliveries)
        if not is_sending or not self._is_abandoned(queue):
            return list(deliveries)
        return [
            delivery._replace(state=State.UNKNOWN) if delivery.state == State.SENDING else delivery
            for delivery in deliveries
        ]
