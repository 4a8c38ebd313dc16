"""`quorate-node examine DIR...`: check whether nodes could start, for `quorate doctor`.

One process checks all folders, since starting it costs the most. It prints a line of JSON as soon
as it has a result. It checks every folder's settings first, which is quick, and then the data.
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
    """Print the problems of each folder, and return the exit status."""
    parser = argparse.ArgumentParser(
        prog="quorate-node examine",
        description="Check the settings, the certificates and the data of nodes. Changes nothing; "
        "they may run. Each line is a JSON object: the folder, what was looked at, and the "
        "problems.",
    )
    parser.add_argument("folders", metavar="DIR", type=Path, nargs="+", help="a node's folder")
    folders: list[Path] = parser.parse_args(arguments).folders
    checks: dict[str, Callable[[Path], list[str]]] = {
        "settings": _check_settings,
        "data": _check_data,
    }
    for subject, check in checks.items():
        for folder in folders:
            try:
                problems = check(folder)
            except SetupError as error:
                problems = [str(error)]
            entry = {"folder": str(folder), "subject": subject, "problems": problems}
            streams.print_result(json.dumps(entry) + "\n")
    return 0


def _check_settings(folder: Path) -> list[str]:
    """Return no problems, or raise SetupError if the settings would prevent a start."""
    check_setup(load_config(folder / CONFIG, {}))
    return []


def _check_data(folder: Path) -> list[str]:
    """Return the problems in the data. Raises SetupError if there is no data."""
    return inspect_data_dir(folder).problems
