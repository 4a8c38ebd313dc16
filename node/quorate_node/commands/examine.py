"""`quorate-node examine DIR...`: check whether nodes could start, for `quorate doctor`.

One process checks all folders, since startup dominates the cost. It prints a line of JSON for each
result at once: first for all settings, which is quick, then for the data.
"""

import argparse
import json
from collections.abc import Callable
from pathlib import Path

from quorate_node.commands import streams
from quorate_node.commands.check import CONFIG, inspect_data_dir
from quorate_node.config import load_config
from quorate_node.errors import SetupError
from quorate_node.process import check_setup


def main(arguments: list[str]) -> int:
    """Print what is wrong with each folder; return the exit status."""
    parser = argparse.ArgumentParser(
        prog="quorate-node examine",
        description="Check the settings, the certificates and the data of nodes. Changes nothing; "
        "they may run. Each line is a JSON object: the folder, what was looked at, and the "
        "problems.",
    )
    parser.add_argument("folders", metavar="DIR", type=Path, nargs="+", help="a node's folder")
    folders: list[Path] = parser.parse_args(arguments).folders
    checks: dict[str, Callable[[Path], list[str]]] = {"settings": _settings, "data": _data}
    for subject, check in checks.items():
        for folder in folders:
            try:
                problems = check(folder)
            except SetupError as error:
                problems = [str(error)]
            entry = {"folder": str(folder), "subject": subject, "problems": problems}
            streams.print_result(json.dumps(entry) + "\n")
    return 0


def _settings(folder: Path) -> list[str]:
    """Raise SetupError if the settings would prevent a start."""
    check_setup(load_config(folder / CONFIG, {}))
    return []


def _data(folder: Path) -> list[str]:
    """Return the problems in the data. Raises SetupError if there is no data."""
    return inspect_data_dir(folder).problems
