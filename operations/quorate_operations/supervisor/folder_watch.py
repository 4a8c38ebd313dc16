"""Notices that a cluster's folder was moved, deleted or replaced under its supervisor."""

from pathlib import Path

from quorate_client import LocalError
from quorate_common.files.pinning import DisplacedError, Pin
from quorate_operations.cluster_folder import NODES, file_errors


class FolderWatch:
    """Watches the folder that holds the nodes' folders. Raises LocalError if there is none.

    That one also goes when the cluster's folder is only emptied.
    """

    def __init__(self, directory: Path) -> None:
        nodes = directory / NODES
        with file_errors(directory):
            self._pin = Pin(nodes if nodes.is_dir() else directory)
        self._problem = ""

    def is_in_place(self) -> bool:
        """Return whether the folder has been at its path at every look so far."""
        try:
            self._pin.check()
        except DisplacedError as error:
            self._problem = self._problem or f"{error.path} {error.what_happened}"
        except OSError:
            pass  # a failing disk is for the nodes to judge
        return not self._problem

    def check(self) -> None:
        """Raise LocalError unless the folder is in place."""
        if not self.is_in_place():
            raise LocalError(
                f"{self._problem} while the nodes ran, so they were stopped. If you moved the"
                " folder, start Quorate again in its new place. If you copied it while they ran,"
                " use the original, since the copy may lack ballots. If it is lost, use"
                " `quorate restore` with a backup"
            )

    def close(self) -> None:
        """Stop watching."""
        self._pin.close()
