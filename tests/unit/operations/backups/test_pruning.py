"""Which scheduled backups stay."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.pruning import expired, expired_off_site, inherited
from quorate_operations.backups.schedule import Schedule

START, KEEP = datetime(2030, 1, 7, tzinfo=UTC), timedelta(days=35)


def backup(hours, forgotten=0, *, is_open=False):
    return StoredBackup(START + timedelta(hours=hours), "c", forgotten, is_open, "", Path())


def after(backups, rule=expired):
    """Return what is left after making these backups in turn."""
    kept = set()
    for new in backups:
        kept.add(new)
        kept -= set(rule(kept, new, KEEP))
    return sorted(kept)


def test_hourly_backups_thin_out_to_days_and_weeks_and_then_expire():
    last = 60 * 24 + 12
    kept = after(map(backup, range(last + 1)))
    hours = [(each.made - START) // timedelta(hours=1) for each in kept]
    weekly, daily = [24 * day for day in (28, 35, 42, 49)], [24 * day for day in range(54, 60)]
    assert hours == [*weekly, *daily, *range(last - 23, last + 1)]


def test_closing_an_election_deletes_only_the_backups_made_while_it_was_open():
    before, during = backup(0), [backup(hour, is_open=True) for hour in range(1, 100)]
    assert len(after([before, *during])) > 24
    assert after([before, *during, backup(100, 1)]) == [before, backup(100, 1)]


def test_open_backups_go_after_a_close_without_ballots_but_not_after_a_restore():
    during, restored = backup(0, is_open=True), replace(backup(1), cluster="d")
    assert after([during, backup(1)]) == [backup(1)]
    assert after([during, restored]) == [during, restored]


def test_an_erasure_leaves_earlier_backups_to_age_out():
    assert after([backup(0), backup(1, 1)]) == [backup(0), backup(1, 1)]


def test_the_latest_backups_stay_even_if_the_clock_was_set_back():
    future, since = [backup(1000 + hour) for hour in range(30)], list(map(backup, range(6)))
    assert after([*future, *since])[:6] == since


def test_off_site_only_the_latest_open_or_interim_backup_stays():
    during = [backup(hour, is_open=True) for hour in (1, 2, 3)]
    assert after([backup(0), *during], expired_off_site) == [backup(0), during[-1]]
    interim = [replace(backup(1 + minute / 60), is_interim=True) for minute in range(1, 60)]
    kept = after([backup(0), backup(1), *interim], expired_off_site)
    assert kept == [backup(0), backup(1), interim[-1]]


def test_a_restored_cluster_inherits_backups_only_after_its_predecessor_fell_silent():
    former = [backup(0), backup(1, is_open=True)]

    def taken(backups, *, since, now, is_settled=True):
        times = backup(since).made, backup(now).made
        return list(inherited(backups, *times, Schedule(), is_settled=is_settled))

    assert taken(former, since=1000, now=1000 + 34 * 24, is_settled=False) == []
    assert taken(former, since=1000, now=1000 + 35 * 24, is_settled=False) == former
    assert taken(former, since=1000, now=1002) == []
    assert taken(former, since=1000, now=1003) == former[1:]
    assert taken(former, since=1000, now=1000 + 7 * 24) == former
    assert taken([*former, backup(2000)], since=1000, now=2001) == []
