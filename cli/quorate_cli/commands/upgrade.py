"""`quorate upgrade`: hold the nodes at their data format, and release them."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import JsonOption, file_argument, folder_of
from quorate_cli.output import console
from quorate_cli.output.upgrade_hold import held_line, released_line
from quorate_common.upgrade_hold import HOLD_FILE
from quorate_operations.upgrade_hold import local_node_folders, release_hold, set_hold

app = typer.Typer(help="Try a new version while you can still go back.")

DirectoryArgument = Annotated[
    Path, file_argument("DIR", "The cluster's folder, or one node's folder on its machine.")
]


@app.command()
def hold(directory: DirectoryArgument, *, as_json: JsonOption = False) -> None:
    """Keep the nodes at their data format, so that the previous version can still run them.

    Run this after you install the new version, and before you restart any node. Features that
    need the new format stay off until you release the hold, and the officers' store keeps its
    version.

    Example: quorate upgrade hold cluster
    """
    folders, elsewhere = local_node_folders(folder_of(directory))
    max_format = set_hold(folders)
    files = [str(folder / HOLD_FILE) for folder in folders]
    document = {"max_format": max_format, "files": files, "elsewhere": elsewhere}
    lines = [f"written: {file}" for file in files]
    console.print_result(document, *lines, held_line(max_format), as_json=as_json)
    _warn_of_other_machines(elsewhere)


@app.command()
def release(directory: DirectoryArgument, *, as_json: JsonOption = False) -> None:
    """Release the hold. After that, you cannot go back to the previous version.

    The new data format begins within seconds, once every node runs the new version and none has a
    hold. No node needs a restart.

    Example: quorate upgrade release cluster
    """
    folders, elsewhere = local_node_folders(folder_of(directory))
    files = [str(file) for file in release_hold(folders)]
    document = {"files": files, "elsewhere": elsewhere}
    lines = [f"removed: {file}" for file in files]
    console.print_result(document, *lines, released_line(was_held=bool(files)), as_json=as_json)
    _warn_of_other_machines(elsewhere)


def _warn_of_other_machines(names: list[str]) -> None:
    if names:
        console.warn(f"not changed: {', '.join(names)}; run this on their machines too")
