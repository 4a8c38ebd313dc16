"""`quorate` whose chaos run starts broken nodes, for which the shipped command has no option.

python -m chaos.broken_command BREAK ARGUMENT...
"""

import sys
from pathlib import Path
from unittest import mock

from quorate_cli.main import main
from quorate_operations.chaos.run.cluster import processes

if __name__ == "__main__":
    _, broken, *arguments = sys.argv

    def broken_node_command(config: Path) -> list[str]:
        return [sys.executable, "-m", "chaos.broken_node", broken, "--config", str(config)]

    with mock.patch.object(processes, "node_command", broken_node_command):
        sys.exit(main(arguments))
