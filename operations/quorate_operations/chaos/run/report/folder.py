"""The folder that receives a run's report, its history and the nodes' logs."""

import json
import shutil
from collections.abc import Iterable
from dataclasses import asdict
from pathlib import Path

from quorate_client import LocalError
from quorate_operations.chaos.run.records import Op, Run, Verdict
from quorate_operations.chaos.run.report.document import build_document
from quorate_operations.chaos.run.report.page import render_page
from quorate_operations.cluster_folder import file_errors


class ReportFolder:
    """The report folder at `path`."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.page = path / "report.html"
        self.document = path / "report.json"
        self.history = path / "history.jsonl"
        self.logs = path / "logs"

    def prepare(self) -> None:
        """Create the folder, or remove an earlier run's report from it.

        Raises LocalError for any other folder that has content. It could be a real cluster's
        folder, which has `logs` too.
        """
        with file_errors(f"{self.path} cannot be used for the report"):
            self.path.mkdir(parents=True, exist_ok=True)
            if any(self.path.iterdir()) and not self.history.is_file():
                raise LocalError(
                    f"{self.path} is not empty, and holds no earlier report; name a new folder"
                    " with --out"
                )
            # An empty history marks the folder as a report's, even if this run is interrupted.
            self.history.write_text("")
            self.page.unlink(missing_ok=True)
            self.document.unlink(missing_ok=True)
            if self.logs.exists():
                shutil.rmtree(self.logs)
            self.logs.mkdir()

    def write(self, run: Run, verdict: Verdict) -> None:
        """Write the history and both reports. Raises LocalError."""
        with file_errors(f"the report cannot be written to {self.path}"):
            write_history(self.history, run.ops)
            document = json.dumps(build_document(run, verdict), indent=2)
            self.document.write_text(document + "\n")
            self.page.write_text(render_page(run, verdict), encoding="utf-8")


def write_history(path: Path, ops: Iterable[Op]) -> None:
    """Write calls as JSON, one on each line. Raises OSError."""
    with path.open("w") as stream:
        for op in ops:
            stream.write(json.dumps(asdict(op)) + "\n")
