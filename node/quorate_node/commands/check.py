"""`quorate-node check DIR`: verify a data folder and show its contents.

It opens no port and changes nothing, so the node may be running.
"""

import json
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path
from typing import Self

from quorate_common.files.parsing import parse_toml
from quorate_common.files.reading import read_bytes
from quorate_node.commands import streams
from quorate_node.errors import SetupError
from quorate_replication.storage.check import FolderReport, as_dict, inspect_folder, render
from quorate_replication.storage.data_dir import BOOTSTRAP_MARKER
from quorate_replication.storage.disk import OsDisk

EXIT_INTACT = 0
EXIT_DAMAGED = 1
EXIT_NO_DATA_FOLDER = 6
CONFIG = "node.toml"
DEFAULT_DATA = "data"
MAX_NODES = 15  # of a cluster

_EPILOG = """\
DIR is a node's folder (with node.toml in it) or the data folder itself, or a copy of one. The
node may be down or run. Nothing is changed.

exit status:
  0  intact: a node can start from it
  1  damaged, or another node's: the report says where, and what to do
  6  not a data folder, or it can't be read
"""


def main(arguments: list[str]) -> int:
    """Check a data folder; return the exit status."""
    description = (
        "Verify every record and snapshot in a node's data folder, and show what is there."
    )
    parser = streams.make_parser("quorate-node check", description, _EPILOG)
    parser.add_argument("directory", metavar="DIR", type=Path, help="the folder")
    parser.add_argument("--json", action="store_true", help="print one JSON document")
    args = parser.parse_args(arguments)
    try:
        report = inspect_data_dir(args.directory)
    except SetupError as error:
        _print_error(str(error), as_json=args.json)
        return EXIT_NO_DATA_FOLDER
    text = json.dumps(as_dict(report), indent=2) if args.json else render(report)
    streams.print_result(f"{text}\n")
    return EXIT_INTACT if report.ok else EXIT_DAMAGED


def inspect_data_dir(directory: Path) -> FolderReport:
    """Inspect a data folder. `directory` is that folder, or its node's. Raises SetupError."""
    config = _Config.find(directory)
    report = _inspect(config.data_dir or directory)
    return _check_identity(report, config)


@dataclass(frozen=True, slots=True)
class _Config:
    """The few settings that the check needs, read leniently. Missing ones are None."""

    path: Path
    data_dir: Path | None = None
    name: str | None = None
    cluster_id: str | None = None

    @classmethod
    def find(cls, directory: Path) -> Self:
        """Read the settings in a node's folder, or in the parent of a data folder.

        If there are none for this folder, the result has no `data_dir`.
        """
        inside = cls._read(directory / CONFIG)
        if inside.data_dir is not None:
            return inside

        above = cls._read(directory.absolute().parent / CONFIG)
        # The parent's settings count only if they name this very folder, and not for a copy.
        if above.data_dir is not None and above.data_dir.resolve() == directory.resolve():
            return replace(above, data_dir=directory)
        return cls(directory / CONFIG)

    @classmethod
    def _read(cls, path: Path) -> Self:
        """Read a file of settings. If it is unreadable, assume the default data folder."""
        if not path.exists():
            return cls(path)
        try:
            settings = parse_toml(read_bytes(path))
        except (OSError, ValueError):
            settings = {}
        text_settings = {key: value for key, value in settings.items() if isinstance(value, str)}
        data_dir = path.parent / text_settings.get("data_dir", DEFAULT_DATA)
        return cls(path, data_dir, text_settings.get("name"), text_settings.get("cluster_id"))


def _inspect(folder: Path) -> FolderReport:
    """Inspect a data folder. Raises SetupError if it is not one, or is unreadable."""
    try:
        disk = OsDisk(folder)
        file_names = disk.names()
        report = inspect_folder(disk)
    except OSError as error:
        raise SetupError(f"cannot read {error.filename or folder}: {error.strerror}") from None
    is_empty = report.member is None and report.snapshot is None and report.journal is None
    # The folder of a new cluster's node holds only the marker until its first start.
    if is_empty and report.ok and BOOTSTRAP_MARKER not in file_names:
        raise _no_data_folder_error(folder)
    return report


def _no_data_folder_error(folder: Path) -> SetupError:
    """Return the error, listing the nodes' folders if this is a cluster's folder."""
    config_files = islice(folder.glob(f"nodes/*/{CONFIG}"), MAX_NODES)
    nodes = [config_file.parent for config_file in config_files]
    if not nodes:
        return SetupError(f"{folder} is not a data folder: it contains no node data")
    names = ", ".join(str(node) for node in sorted(nodes))
    return SetupError(f"{folder} is not a data folder; its nodes are in {names}")


def _check_identity(report: FolderReport, config: _Config) -> FolderReport:
    """Add a problem if the data belongs to a different node than the settings."""
    member = report.member
    if member is None:
        return report
    name = config.name or member.name
    cluster_id = config.cluster_id or member.cluster_id
    if name == member.name and cluster_id == member.cluster_id:
        return report
    problem = (
        f"{report.path} belongs to {member.name} of cluster {member.cluster_id}, but {config.path}"
        f" says {name} of cluster {cluster_id}. Put the right folder there."
    )
    return replace(report, problems=[*report.problems, problem])


def _print_error(problem: str, *, as_json: bool) -> None:
    if as_json:
        document = {"error": {"code": "local", "message": problem, "outcome": None}}
        streams.print_result(json.dumps(document, indent=2) + "\n")
    else:
        streams.print_error(f"error: {problem}\n")
