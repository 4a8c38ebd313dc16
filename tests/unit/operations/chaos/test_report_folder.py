"""The report's folder replaces an earlier report, and never anything else."""

from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_operations.chaos.run.report.folder import ReportFolder


def test_folder_with_other_content_is_refused_and_unchanged(tmp_path: Path) -> None:
    log = tmp_path / "logs" / "n1.log"
    log.parent.mkdir()
    log.write_text("of a real cluster")
    with pytest.raises(LocalError, match="is not empty, and holds no earlier report"):
        ReportFolder(tmp_path).prepare()
    assert list(tmp_path.rglob("*")) == [log.parent, log]


def test_file_in_place_of_the_folder_is_refused(tmp_path: Path) -> None:
    (tmp_path / "out").touch()
    with pytest.raises(LocalError, match="cannot be used for the report"):
        ReportFolder(tmp_path / "out").prepare()


def test_earlier_verdict_and_logs_are_removed_before_a_run(tmp_path: Path) -> None:
    folder = ReportFolder(tmp_path / "new" / "out")
    folder.prepare()
    notes = folder.path / "notes.txt"
    for file in (folder.page, folder.document, folder.history, folder.logs / "n5.log", notes):
        file.write_text("old")
    folder.prepare()
    assert set(folder.path.rglob("*")) == {folder.history, folder.logs, notes}
    assert folder.history.read_text() == ""
