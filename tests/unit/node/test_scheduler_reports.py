"""How a node merges the reports of several backup schedulers."""

from quorate_node.sealed import scheduled_backups
from quorate_node.sealed.receipt_key import receipts_dir, was_exported
from quorate_node.sealed.scheduled_backups import ScheduledBackups, is_valid_report
from quorate_proto.v1.cluster_pb2 import OffSiteCopy, ReportSchedulerRequest

WORKS = OffSiteCopy(copier="1-a", time={"seconds": 100})
FAILS, WAITS = OffSiteCopy(problem="it is full"), OffSiteCopy()


def test_copying_fails_only_if_it_works_for_no_scheduler_that_still_reports(tmp_path, monkeypatch):
    node = ScheduledBackups(tmp_path, tmp_path / "backup.pub")

    def tell(scheduler, copy):
        node.take_report(ReportSchedulerRequest(scheduler=scheduler, off_site=copy))
        return node.last.off_site

    assert [tell("a", WORKS), tell("b", FAILS), tell("c", WAITS)] == [WORKS] * 3
    failed = OffSiteCopy(time=WORKS.time, interval={}, problem=FAILS.problem)
    assert [tell("a", FAILS), tell("a", WAITS), tell("b", WAITS)] == [failed] * 3
    assert tell("a", WORKS) == WORKS

    monkeypatch.setattr(scheduled_backups, "REPORT_LIFE_S", 0)
    assert tell("c", WAITS) == OffSiteCopy(time=WORKS.time, interval={})
    tell("c", None)
    assert not node.last.HasField("off_site")
    assert not node.last.HasField("time")


def test_a_report_that_readers_could_not_use_is_invalid():
    assert is_valid_report(ReportSchedulerRequest(off_site=WORKS))
    assert not is_valid_report(ReportSchedulerRequest(problem="x" * 3000))
    assert not is_valid_report(ReportSchedulerRequest(off_site={"time": {"seconds": 2**60}}))


def test_a_report_with_an_interval_beyond_any_date_is_invalid():
    assert not is_valid_report(ReportSchedulerRequest(off_site={"interval": {"seconds": 2**60}}))


def test_only_the_newest_schedulers_reports_count(tmp_path, monkeypatch):
    monkeypatch.setattr(scheduled_backups, "MAX_SCHEDULERS", 2)
    node = ScheduledBackups(tmp_path, tmp_path / "backup.pub")
    node.take_report(ReportSchedulerRequest(scheduler="a", problem="it is full"))
    node.take_report(ReportSchedulerRequest(scheduler="b"))
    assert node.last.problem == "it is full"
    node.take_report(ReportSchedulerRequest(scheduler="c"))
    assert node.last.problem == ""


def test_a_missing_or_unusable_file_names_no_recipient(tmp_path):
    node = ScheduledBackups(tmp_path, tmp_path / "backup.pub")
    assert node.recipient() is None
    (tmp_path / "backup.pub").write_text("no key")
    assert node.recipient() is None


def test_the_receipt_key_counts_as_exported_only_once_a_backup_has_it(tmp_path):
    receipts_dir(tmp_path)
    public_key = bytes(32)
    node = ScheduledBackups(tmp_path, tmp_path / "backup.pub")
    node.record(3600, None)
    assert not was_exported(tmp_path, public_key)
    node.record(3600, public_key)
    assert was_exported(tmp_path, public_key)
    assert ScheduledBackups(tmp_path, tmp_path / "backup.pub").last.interval.seconds == 3600
