"""The effects of restoring the cluster from a backup: which elections may have lost ballots.

Such an election is *held* if it ends before an officer has dealt with the restore.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionResult, Client, LocalError
from quorate_office.elections.repeating import Repeat, find_repeat, is_stranded
from quorate_office.mail import Request
from quorate_office.mail.audience import require_restored
from quorate_office.mail.queue import Kind, MailQueue, State
from quorate_office.results.code_count import keep_backup_time
from quorate_office.sealed.restored import REASON
from quorate_office.store.database import Store
from quorate_office.votes.lookup import as_votes, read_sealed
from quorate_office.votes.steps import for_each_part, require_whole
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election, Restore


class Affected(NamedTuple):
    """An election that may have lost ballots, and what officers have done about it.

    Attributes:
        is_running: members can cast lost ballots again.
        is_void: it is a secret ballot that has no result, and never will.
        is_told: the mail about its restore has gone out, at least in part.
        repeat: the election that takes its place, if there is one.
    """

    election: Vote
    is_running: bool
    is_void: bool
    is_told: bool
    repeat: Repeat | None

    @property
    def restored_to(self) -> datetime:
        """The time after which ballots are lost."""
        return require_restored(self.election).data_time.ToDatetime(UTC)

    @property
    def is_annulled_by_restore(self) -> bool:
        """Whether its reason for annulment is the restore's, and not an officer's own words."""
        return self.election.annulled_because == REASON

    @property
    def lost_only_paper(self) -> bool:
        """Whether online voting had ended by then, so that only marks and papers can be missing."""
        is_gone = self.is_void or self.election.is_annulled
        return not is_gone and self.election.ends <= self.restored_to

    def suggest_end(self, now: datetime) -> datetime:
        """Return the end that makes up for the time since the backup, in whole days."""
        ends = self.election.ends
        days = (now - self.restored_to).days + 1
        if self.election.held:  # the members need a day at least
            days = max(days, (now - ends).days + 2)
        with suppress(OverflowError):
            ends += timedelta(days=days)
        return ends


class Reopened(NamedTuple):
    """The outcome of reopening, and the mail that the caller must send if it is DONE."""

    act: ActionResult
    mail: Request


@dataclass(frozen=True, slots=True)
class Aftermath:
    """Everything that officers still have to deal with after restores.

    Attributes:
        restores: the restores that nobody has dealt with, oldest first.
        on_hold: the names of the sealed elections that wait to be resumed.
        affected: the first of the elections that may have lost ballots, the held ones first.
        more_affected: the number of further such elections.
    """

    restores: Sequence[Restore]
    on_hold: Sequence[str]
    affected: Sequence[Affected]
    more_affected: int


def read_aftermath(client: Client, folder: Path, *, limit: int) -> Aftermath | None:
    """Return what is left to do, with at most `limit` elections. None if nothing is."""
    on_hold = client.list_held_elections()
    restores = client.list_restores()
    elections = affected_by(client, restores)
    if not (on_hold or restores or elections):
        return None
    affected = [describe(client, folder, election) for election in elections[:limit]]
    return Aftermath(restores, on_hold, affected, more_affected=len(elections) - len(affected))


def settle(
    client: Client, folder: Path, restored_us: int, *, action_id: bytes | None = None
) -> ActionResult:
    """State that the restore with this `restore_time`, and any before it, are dealt with."""
    # If the store cannot be written, its results only say that they have no count.
    with suppress(LocalError), Store(folder, create=False) as store:
        keep_backup_time(client, store)
    return client.submit_action("restore-done", {"restored": restored_us}, act_id=action_id)


def affected_by(client: Client, restores: Sequence[Restore]) -> list[Vote]:
    """Return the held elections, and then the others that these restores affect, by their end.

    A meeting's vote is listed only while it is held.
    """
    elections = [
        election
        for election in client.list_elections(past_decisions=False)
        if election.held or (election.restore in restores and not election.meeting)
    ]
    return sorted(
        as_votes(client, elections), key=lambda vote: (not vote.held, vote.leading.end_time.seconds)
    )


def reopen(
    client: Client, vote: Vote, ends: datetime, *, action_id: bytes | None = None
) -> Reopened:
    """Let a held election or set take ballots again. Raises Refused for a part."""
    require_whole(vote)

    def reopen_part(part: Election, own_id: bytes | None) -> ActionResult:
        return client.reopen_election(part.name, end_time=ends, act_id=own_id)

    held = [part for part in vote.parts if part.held]
    result = for_each_part(vote, held, reopen_part, action_id)
    # Members who were told of the restore before the end need the new end too. A repeated request
    # finds nothing held, and writes to nobody twice.
    return Reopened(result, Request(vote.name, Kind.RESTORE, again=vote.held))


def describe(client: Client, folder: Path, vote: Vote) -> Affected:
    """Return the state of a whole vote that a restore has affected. Raises LocalError."""
    is_void = _is_void(client, vote)
    is_running = vote.is_running and not is_void
    is_told = _is_restore_mailed(folder, vote)
    repeat = None if is_running or vote.held else find_repeat(client, folder, vote)
    return Affected(vote, is_running, is_void, is_told, repeat)


def _is_void(client: Client, vote: Vote) -> bool:
    """Return whether this is a secret ballot that is annulled, or can only be annulled."""
    if vote.is_sealed and vote.is_annulled:
        return True
    return any(is_stranded(read_sealed(client, part)) for part in vote.standing)


def _is_restore_mailed(folder: Path, election: Vote) -> bool:
    """Return whether any member has been sent the mail about this very restore."""
    restored_us = require_restored(election).restore_time.ToMicroseconds()
    occasion = f"{election.identity.hex()} {restored_us}"
    with MailQueue.open(folder, create=False) as queue:
        for batch in queue.batches(election.name):
            is_about_restore = batch.kind == Kind.RESTORE and batch.identity == occasion
            if is_about_restore and batch.counts[State.SENT]:
                return True
    return False
