"""Which scheduled backups to delete once a new one is verified.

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

from quorate_office.checks.continuous.backup_status import max_age
from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.schedule import Schedule

RECENT = 24
DAILY = timedelta(days=7)
SILENCE = timedelta(days=7)
MIN_SILENCE = timedelta(hours=2)


def expired(
    backups: Collection[StoredBackup], new: StoredBackup, keep: timedelta
) -> list[StoredBackup]:
    """Return those of a cluster's backups that `new` makes unnecessary, the oldest first."""
    allowed = sorted(
        each for each in backups if new.made - each.made <= keep and not _is_replaced(each, new)
    )
    firsts: dict[object, StoredBackup] = {}
    for each in allowed:
        firsts.setdefault((each.made.isocalendar()[:2], each.plain_election_open), each)
        if new.made - each.made <= DAILY:
            firsts.setdefault((each.made.date(), each.plain_election_open), each)
    past = [each for each in allowed if each <= new]  # the clock may have been set back
    kept = {new, *allowed[-RECENT:], *past[-RECENT:], *firsts.values()}
    return sorted(set(backups) - kept)


def expired_off_site(
    backups: Collection[StoredBackup], new: StoredBackup, keep: timedelta
) -> list[StoredBackup]:
    """Like `expired`, with rule 5."""
    replaced = {
        each
        for each in backups
        if each != new
        and (each.is_interim or (each.plain_election_open and new.plain_election_open))
    }
    return sorted([*replaced, *expired(set(backups) - replaced, new, keep)])


def inherited(
    predecessors: Collection[StoredBackup],
    since: datetime,
    now: datetime,
    schedule: Schedule,
    *,
    is_settled: bool,
) -> Iterator[StoredBackup]:
    """Apply rule 6 to the predecessors' backups. The restored cluster has run from `since`."""
    if_open = max(max_age(schedule.every), MIN_SILENCE)
    otherwise = max(min(SILENCE, schedule.keep), if_open)
    if not is_settled:
        if_open = otherwise = max(schedule.keep, SILENCE, if_open)
    latest = {each.cluster: each.made for each in sorted(predecessors)}
    for each in predecessors:
        silence = now - max(latest[each.cluster], since)
        if silence >= (if_open if each.plain_election_open else otherwise):
            yield each


def _is_replaced(old: StoredBackup, new: StoredBackup) -> bool:
    """Apply rule 2. A restored cluster may lack the election, so its counter alone decides."""
    all_closed = old.cluster == new.cluster and not new.plain_election_open
    return old.plain_election_open and (old.forgotten < new.forgotten or all_closed)
