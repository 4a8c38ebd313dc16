"""A node's part in scheduled backups: its encrypted receipt key, and the schedulers' reports.

A scheduler is the process that makes backups at intervals and may copy them off-site. It fetches
each node's receipt key for the backup, and reports to the nodes, which show that in their status.
The recipient is the public key to which a node encrypts its receipt key.

Rule 1: the key is encrypted only to the recipient in the node's own folder, never to one that a
caller names. Otherwise an operator's certificate would be enough to sign for a majority.
Rule 2: the recipient's file is read at each use, so adding it needs no restart.
Rule 3: several schedulers may report. Each counts until it has been silent for REPORT_LIFE_S while
others report. Off-site copying works if it works for any of them.
"""

import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from threading import Lock
from typing import NamedTuple

from cryptography.hazmat.primitives.serialization import NoEncryption
from google.protobuf.message import DecodeError

from quorate_common import age
from quorate_common.files.reading import KIB, read_bytes
from quorate_common.files.writing import atomic_write
from quorate_node.sealed import receipt_key
from quorate_proto.v1.cluster_pb2 import LastBackup, OffSiteCopy, ReportSchedulerRequest

LAST_BACKUP = "last-backup"
"""The name of the file that keeps `ScheduledBackups.last` across restarts."""
MAX_FILE_BYTES = 8 * KIB
MAX_REPORT_BYTES = 2 * KIB
MAX_SCHEDULERS = 32
REPORT_LIFE_S = 75.0


class _ReceivedReport(NamedTuple):
    """A scheduler's latest report, and when it arrived by the monotonic clock."""

    received_at: float
    report: ReportSchedulerRequest


class ScheduledBackups:
    """The backup settings and records of the node whose data folder is `data_dir`.

    `settings` are the node's own as JSON, which backups keep for a restore.
    """

    def __init__(self, data_dir: Path, recipient_file: Path, settings: bytes = b"") -> None:
        self.settings = settings
        self._data_dir = data_dir
        self._recipient_file = recipient_file
        self._last_file = data_dir / receipt_key.FOLDER / LAST_BACKUP
        self._lock = Lock()
        self._reports: dict[str, _ReceivedReport] = {}  # by scheduler, the oldest first
        self.last: LastBackup | None = None
        """The last verified backup that this node was told of, and the schedulers' reports."""
        with suppress(OSError, DecodeError):
            self.last = LastBackup.FromString(read_bytes(self._last_file, MAX_FILE_BYTES))

    def recipient(self) -> age.Recipient | None:
        """Return the public key for backups, or None if its file is missing or unusable."""
        try:
            content = read_bytes(self._recipient_file, MAX_FILE_BYTES, regular_only=True)
            return age.Recipient.parse(content)
        except (OSError, age.AgeError):
            return None

    def encrypted_key(self, recipient: age.Recipient) -> bytes:
        """Return the receipt key as encrypted PEM. Raises SetupError and AgeError."""
        key = receipt_key.load_key(self._data_dir)
        return age.encrypt(recipient, receipt_key.to_pem(key, NoEncryption()))

    def record(self, interval_s: int, copied_key: bytes | None) -> None:
        """Record a backup. Raises OSError.

        `copied_key` is this node's public receipt key, if the backup has a copy of the private one.
        """
        with self._lock:
            last = LastBackup()
            if self.last is not None:
                last.CopyFrom(self.last)
            last.time.GetCurrentTime()
            last.interval.FromSeconds(interval_s)
            self.last = last
            atomic_write(self._last_file, last.SerializeToString())
        if copied_key is not None:
            receipt_key.mark_exported(self._data_dir, copied_key)

    def take_report(self, report: ReportSchedulerRequest) -> None:
        """Merge a scheduler's report into `last`."""
        with self._lock:
            previous = self.last or LastBackup()
            last = _merge_reports(previous, self._update_reports(report))
            self.last = last
            if last.off_site != previous.off_site or last.problem != previous.problem:
                with suppress(OSError):  # the next report restores it after a restart
                    atomic_write(self._last_file, last.SerializeToString())

    def _update_reports(self, report: ReportSchedulerRequest) -> list[ReportSchedulerRequest]:
        """Store a report, drop those that no longer count (rule 3), and return the rest."""
        now = time.monotonic()
        self._reports.pop(report.scheduler, None)  # so that the new report goes to the end
        self._reports[report.scheduler] = _ReceivedReport(now, report)

        newest_reports = list(self._reports.items())[-MAX_SCHEDULERS:]
        self._reports = {
            scheduler: received
            for scheduler, received in newest_reports
            if now - received.received_at <= REPORT_LIFE_S
        }
        return [received.report for received in self._reports.values()]


def is_valid_report(report: ReportSchedulerRequest) -> bool:
    """Return whether a report is small, and every reader can convert its times."""
    try:
        report.off_site.time.ToDatetime()
        report.off_site.interval.ToTimedelta()
    except (ValueError, OverflowError):
        return False
    return report.ByteSize() <= MAX_REPORT_BYTES


def _merge_reports(previous: LastBackup, reports: Sequence[ReportSchedulerRequest]) -> LastBackup:
    """Combine the reports: any scheduler's problem, the fullest disk and the best off-site copy."""
    disks = [report.disk for report in reports if report.disk.total_bytes]
    fullest_disk = min(disks, key=lambda disk: disk.free_bytes / disk.total_bytes, default=None)
    copies = [report.off_site for report in reports if report.HasField("off_site")]
    last = LastBackup(
        time=previous.time if previous.HasField("time") else None,
        interval=previous.interval,
        problem=max(report.problem for report in reports),  # any text is greater than ""
        disk=fullest_disk,
        off_site=_choose_best_copy(previous.off_site, copies) if copies else None,
    )
    last.report_time.GetCurrentTime()
    return last


def _choose_best_copy(previous: OffSiteCopy, copies: Sequence[OffSiteCopy]) -> OffSiteCopy:
    """Return the report of a scheduler whose off-site copying works.

    If there is none, keep the time of the previous copy, with the problem that is reported now.
    """
    # `copier` is the name of a scheduler whose copying works, or "". Any name is greater than "".
    best = max(copies, key=lambda copy: (copy.copier, copy.problem))
    if best.copier:
        return best
    return OffSiteCopy(
        time=previous.time if previous.HasField("time") else None,
        interval=previous.interval,
        problem=best.problem or previous.problem,
    )
