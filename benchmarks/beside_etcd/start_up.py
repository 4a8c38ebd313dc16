"""How long `quorate --version` takes, beside a Python that only imports gRPC."""

import subprocess
import sys
import time
from pathlib import Path

VERSION, IMPORT = "quorate --version", "import grpc"
COMMANDS = {
    VERSION: [str(Path(sys.executable).with_name("quorate")), "--version"],
    IMPORT: [sys.executable, "-c", IMPORT],
}


def rounds(count: int) -> list[dict[str, float]]:
    """Return the seconds of each command, in so many rounds after one that warms the caches."""
    return [{name: _seconds(each) for name, each in COMMANDS.items()} for _ in range(count + 1)][1:]


def _seconds(command: list[str]) -> float:
    began = time.perf_counter()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return time.perf_counter() - began
