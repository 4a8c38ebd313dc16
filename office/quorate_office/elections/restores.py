"""What officers learn of a restore: when it was, and which elections may have lost ballots."""

from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionResult, Client, ElectionState
from quorate_common.data_format import DataFormat
from quorate_office.elections.repeating import RUNNING, Repeat, find_repeat, is_stranded
from quorate_office.mail.audience import identity_of
from quorate_office.mail.queue import Kind, MailQueue, State
from quorate_office.sealed.restored import REASON
from quorate_proto.v1.election_pb2 import Election, Restore


class Affected(NamedTuple):
    """An election that may have lost ballots, and what officers have done about it.

    Attributes:
        is_running: members can cast lost ballots again.
        is_void: it is a secret ballot that has no result, and never will.
        is_told: the mail about its restore has gone out, at least in part.
        repeat: the election that takes its place, if there is one.
    """

    election: Election
    is_running: bool
    is_void: bool
    is_told: bool
    repeat: Repeat | None

    @property
    def restored_to(self) -> datetime:
        """The time after which ballots are lost."""
        return self.election.restore.data_time.ToDatetime(UTC)

    @property
    def is_annulled_by_restore(self) -> bool:
        """Whether its reason for annulment is the restore's, and not an officer's own words."""
        return self.election.annulled_because == REASON

    @property
    def lost_only_paper(self) -> bool:
        """Whether online voting had ended by then, so that only marks and papers can be missing."""
        is_gone = self.is_void or self.election.state == ElectionState.ANNULLED
        return not is_gone and self.election.end_time.ToDatetime(UTC) <= self.restored_to


def open_restores(client: Client) -> list[Restore]:
    """Return the restores that no officer has dealt with, oldest first. Older nodes have none."""
    is_known = client.get_roll_head().data_format >= DataFormat.V6
    return client.list_restores() if is_known else []


def settle(client: Client, restored_us: int, *, act_id: bytes | None = None) -> ActionResult:
    """State that the restore with this `restore_time`, and any before it, are dealt with."""
    return client.submit_action("restore-done", {"restored": restored_us}, act_id=act_id)


def affected_by(client: Client, restores: Sequence[Restore]) -> list[Election]:
    """Return the elections that these restores have hit, by their end. Meetings' votes are not."""
    hit = (each for each in client.list_elections() if each.restore in restores)
    return sorted((each for each in hit if not each.meeting), key=lambda it: it.end_time.seconds)


def describe(client: Client, folder: Path, election: Election) -> Affected:
    """Return where an election stands that has a `restore`. Raises LocalError."""
    is_void = bool(election.sealed) and (  # it goes on only after a recovery
        election.state == ElectionState.ANNULLED
        or is_stranded(client.get_sealed_election(election.name, e=election.sealed))
    )
    is_running = election.state in RUNNING and not is_void
    occasion = f"{identity_of(election)} {election.restore.restore_time.ToMicroseconds()}"
    with MailQueue.open(folder, create=False) as queue:
        is_told = any(
            (each.kind, each.identity) == (Kind.RESTORE, occasion) and each.counts[State.SENT]
            for each in queue.batches(election.name)
        )
    repeat = None if is_running else find_repeat(client, folder, election)
    return Affected(election, is_running, is_void, is_told, repeat)
