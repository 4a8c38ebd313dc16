"""A node's part in scheduled backups: its encrypted receipt key, and how the schedulers are doing.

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

from cryptography.hazmat.primitives.serialization import NoEncryption
from google.protobuf.message import DecodeError

from quorate_common import age
from quorate_common.files.reading import KIB, read_bytes
from quorate_common.files.writing import atomic_write
from quorate_node.sealed import receipt_key
from quorate_proto.v1.cluster_pb2 import LastBackup, OffSiteCopy, ReportSchedulerRequest

LAST_BACKUP = "last-backup"
MAX_FILE_BYTES = 8 * KIB
MAX_REPORT_BYTES = 2 * KIB
MAX_SCHEDULERS = 32
REPORT_LIFE_S = 75.0


class ScheduledBackups:
    """The backup settings and records of the node with the folder `data`."""

    def __init__(self, data: Path, recipient_file: Path) -> None:
        self._data = data
        self._recipient_file = recipient_file
        self._last_file = data / receipt_key.FOLDER / LAST_BACKUP
        self._lock = Lock()
        self._reports: dict[str, tuple[float, ReportSchedulerRequest]] = {}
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
        key = receipt_key.load_or_create_key(self._data)
        return age.encrypt(recipient, receipt_key.to_pem(key, NoEncryption()))

    def record(self, interval_s: int, copied_key: bytes | None) -> None:
        """Remember a backup, and the receipt key of which it has a copy. Raises OSError."""
        with self._lock:
            last = LastBackup()
            last.CopyFrom(self.last or last)
            last.time.GetCurrentTime()
            last.interval.FromSeconds(interval_s)
            self.last = last
            atomic_write(self._last_file, last.SerializeToString())
        if copied_key is not None:
            receipt_key.mark_exported(self._data, copied_key)

    def take_report(self, report: ReportSchedulerRequest) -> None:
        """Merge a scheduler's report into `last`."""
        with self._lock:
            now = time.monotonic()
            before = self.last or LastBackup()
            self._reports.pop(report.scheduler, None)
            self._reports[report.scheduler] = now, report
            latest = list(self._reports.items())[-MAX_SCHEDULERS:]
            self._reports = {name: it for name, it in latest if now - it[0] <= REPORT_LIFE_S}
            self.last = last = _merge(before, [each for _, each in self._reports.values()])
            if (last.off_site, last.problem) != (before.off_site, before.problem):
                with suppress(OSError):  # the next report restores it after a restart
                    atomic_write(self._last_file, last.SerializeToString())


def is_valid_report(report: ReportSchedulerRequest) -> bool:
    """Return whether a report is small, and every reader can convert its times."""
    try:
        report.off_site.time.ToDatetime()
        report.off_site.interval.ToTimedelta()
    except (ValueError, OverflowError):
        return False
    return report.ByteSize() <= MAX_REPORT_BYTES


def _merge(before: LastBackup, reports: Sequence[ReportSchedulerRequest]) -> LastBackup:
    disks = [each.disk for each in reports if each.disk.total_bytes]
    copies = [each.off_site for each in reports if each.HasField("off_site")]
    last = LastBackup(
        time=before.time if before.HasField("time") else None,
        interval=before.interval,
        problem=max(each.problem for each in reports),
        disk=min(disks, key=lambda disk: disk.free_bytes / disk.total_bytes, default=None),
        off_site=_best_copy(before.off_site, copies) if copies else None,
    )
    last.report_time.GetCurrentTime()
    return last


def _best_copy(before: OffSiteCopy, copies: Sequence[OffSiteCopy]) -> OffSiteCopy:
    best = max(copies, key=lambda each: (each.copier, each.problem))
    if best.copier:
        return best
    known = before.time if before.HasField("time") else None
    return OffSiteCopy(time=known, interval=before.interval, problem=best.problem or before.problem)
