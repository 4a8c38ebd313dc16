"""Which scheduled backups to delete once a new one is verified.

A plain election is one that is not sealed. A predecessor is a cluster from whose backup this one
was restored. `StoredBackup` explains the forgetting counter.

Rule 1: the new backup always stays.
Rule 2: a backup that was made while a plain election was open goes as soon as the forgetting
counter has risen, or the same cluster has none open. Together with any other, it could reveal a
vote.
Rule 3: the latest RECENT backups stay, and the first of each of the last DAILY days, and the first
of each week. Those that rule 2 will take are counted apart, so a close leaves the others' history.
Rule 4: no backup stays longer than `keep`.
Rule 5: off-site, an interim backup goes as soon as there is a newer one, and so does one with an
open plain election.
Rule 6: a restored cluster may be a trial, so it leaves its predecessor's backups alone. They count
as its own once officers have dealt with the restore, and the predecessor has added none for SILENCE
of the restored cluster's life. For those with an open plain election, two missed backups are
enough. If no officer does that, they stay until the predecessor has been silent for `keep`.
"""

from collections.abc import Collection, Iterator
from datetime import datetime, timedelta

from quorate_office.checks.backup_status import max_age
from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.schedule import Schedule

RECENT = 24
DAILY = timedelta(days=7)
SILENCE = timedelta(days=7)
MIN_SILENCE = timedelta(hours=2)
"""The shortest silence after which a predecessor counts as stopped, whatever the schedule."""


def expired(
    backups: Collection[StoredBackup], new: StoredBackup, keep: timedelta
) -> list[StoredBackup]:
    """Return those of a cluster's backups that `new` makes unnecessary, the oldest first."""
    allowed = sorted(
        backup
        for backup in backups
        if new.made - backup.made <= keep and not _could_reveal_a_vote(backup, new)
    )
    first_of_period: dict[object, StoredBackup] = {}
    for backup in allowed:
        year, week, _ = backup.made.isocalendar()
        first_of_period.setdefault((year, week, backup.plain_election_open), backup)
        if new.made - backup.made <= DAILY:
            first_of_period.setdefault((backup.made.date(), backup.plain_election_open), backup)
    past = [backup for backup in allowed if backup <= new]  # the clock may have been set back
    staying = {new, *allowed[-RECENT:], *past[-RECENT:], *first_of_period.values()}
    return sorted(set(backups) - staying)


def expired_off_site(
    backups: Collection[StoredBackup], new: StoredBackup, keep: timedelta
) -> list[StoredBackup]:
    """Return the backups that `new` makes unnecessary off-site, where rule 5 holds as well."""
    replaced = set()
    for backup in backups:
        are_both_open = backup.plain_election_open and new.plain_election_open
        if backup != new and (backup.is_interim or are_both_open):
            replaced.add(backup)
    remaining = set(backups) - replaced
    return sorted([*replaced, *expired(remaining, new, keep)])


def inherited(
    predecessors: Collection[StoredBackup],
    since: datetime,
    now: datetime,
    schedule: Schedule,
    *,
    is_settled: bool,
) -> Iterator[StoredBackup]:
    """Yield the predecessors' backups that count as the restored cluster's own (rule 6).

    The restored cluster has run from `since`.
    """
    wait_if_open = max(max_age(schedule.every), MIN_SILENCE)
    wait_if_closed = max(min(SILENCE, schedule.keep), wait_if_open)
    if not is_settled:
        wait_if_open = max(schedule.keep, SILENCE, wait_if_open)
        wait_if_closed = wait_if_open
    last_made = {backup.cluster: backup.made for backup in sorted(predecessors)}
    for backup in predecessors:
        silence = now - max(last_made[backup.cluster], since)
        wait = wait_if_open if backup.plain_election_open else wait_if_closed
        if silence >= wait:
            yield backup


def _could_reveal_a_vote(old: StoredBackup, new: StoredBackup) -> bool:
    """Return whether `old` must go by rule 2."""
    # A restored cluster may lack the election. So between clusters, only the counter decides.
    all_closed = old.cluster == new.cluster and not new.plain_election_open
    return old.plain_election_open and (old.forgotten < new.forgotten or all_closed)
