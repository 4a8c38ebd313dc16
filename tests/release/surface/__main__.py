"""Add today's public surface to the snapshot. Refuses while anything released is broken."""

import sys
import tempfile
from pathlib import Path

from release.surface import commands, library, python_api, returns, servers, snapshot
from support.nodes.cluster import LocalCluster
from support.processes.former_program import REPOSITORY


def main() -> None:
    """Write the snapshot, or exit with the list of breaks."""
    released = snapshot.load()
    with tempfile.TemporaryDirectory() as scratch, LocalCluster(Path(scratch, "nodes")) as cluster:
        today = {
            "commands": commands.describe(),
            "python": library.describe(released["python"]),
            "returns": returns.describe(released["returns"]),
            "grpc": servers.grpc(),
            "settings": servers.settings(),
            "routes": servers.routes(),
            "metrics": servers.metrics(cluster),
        }
    if breaks := [line for name in today for line in snapshot.breaks(released[name], today[name])]:
        sys.exit("\n".join(["not written; these released items are broken:", *breaks]))
    # Earlier releases recorded inner paths too. Those stay, and get no further members.
    for name, offered in python_api.describe(REPOSITORY).items():
        today[name] = released[name] | offered
    snapshot.save(today)


main()
