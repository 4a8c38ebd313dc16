"""`quorate recover`: rebuild a cluster that has lost most of its disks."""

from collections.abc import Iterator, Sequence
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.backups import (
    BackupsOption,
    ClusterKeyOption,
    receipt_keys_for,
    restored_key_lines,
)
from quorate_cli.options.common import FolderArgument, JsonOption
from quorate_cli.options.prompts import ask, in_terminal
from quorate_cli.output import console
from quorate_cli.output.backups import RESUME_ADVICE
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.recovery import disk_json, membership_lines, survey_lines
from quorate_client import NotDone
from quorate_operations.backups.receipt_keys import data_folders, install_keys
from quorate_operations.recovery.inspect import Survey
from quorate_operations.recovery.inspect import survey as survey_disks
from quorate_operations.recovery.recover import Recovered, recover_cluster


class Risk(StrEnum):
    """The risk that `--force` accepts."""

    NOT_OURS = "not-ours"


def recover(  # noqa: PLR0913  one argument per option
    directory: FolderArgument,
    *,
    yes: Annotated[
        bool,
        typer.Option(
            "--yes", help="Do not ask for confirmation. Possible data loss is still shown."
        ),
    ] = False,
    force: Annotated[
        Risk | None,
        typer.Option(
            "--force",
            help="`not-ours`: confirm that the program listening at a lost node's address is not "
            "a node of this cluster. If it is one, you may end up with two clusters.",
        ),
    ] = None,
    backups: BackupsOption = None,
    key: ClusterKeyOption = None,
    as_json: JsonOption = False,
) -> None:
    """Rebuild a cluster that has lost most of its disks for good.

    Uses the most up-to-date remaining disk. Shows what remains and what may be lost, and asks you
    to confirm. If the nodes ran on several machines, first copy their remaining folders to
    DIR/nodes/NAME. The old folders are moved aside, not deleted. Voters keep their keys and need no
    new files.

    If the nodes are only down, do not recover: start them.

    Example: quorate recover cluster
    """
    if in_terminal():
        console.print_note("reading the remaining disks")
    survey = survey_disks(directory, even_in_doubt=force is not None)
    node_names = [disk.name for disk in survey.initial_members]
    # The backups are read first, so that a problem with them stops the command before any change.
    receipt_keys = receipt_keys_for(directory, node_names, backups, key)
    console.print_note(*survey_lines(survey), *membership_lines(survey))
    if not yes:
        _confirm(survey, as_json=as_json)

    recovered = recover_cluster(directory, survey)
    nodes_with_keys = install_keys(receipt_keys, data_folders(directory, receipt_keys))
    document = {
        "cluster_id": recovered.cluster_id,
        "former_cluster_id": survey.cluster_id,
        "from": survey.best.name,
        "members": node_names,
        "receipt_keys": nodes_with_keys,
        "left_out": list(survey.left_out),
        "lost": list(survey.lost),
        "may_lack": survey.may_lose_data,
        "aside": str(recovered.aside),
        "officers": [str(path) for path in recovered.officers],
        "disks": [disk_json(disk) for disk in survey.disks],
    }
    lines = _recovered_lines(directory, survey, recovered, nodes_with_keys)
    console.print_result(document, *lines, as_json=as_json)


def _confirm(survey: Survey, *, as_json: bool) -> None:
    """Make the operator type "yes" in full. Raises NotDone for any other answer."""
    if as_json or not in_terminal():
        raise typer.BadParameter("this cannot be undone; confirm it with --yes")
    answer = ask(f"recover from {survey.best.name}? (yes or no): ")
    if answer.lower() != "yes":
        raise NotDone("nothing was changed")


def _recovered_lines(
    directory: Path, survey: Survey, recovered: Recovered, nodes_with_keys: Sequence[str]
) -> Iterator[str]:
    """Yield what was done, and the operator's next steps."""
    yield f"recovered as cluster {recovered.cluster_id}, with the data of {survey.best.name}"
    yield f"the nodes' old folders: {recovered.aside}"
    yield from restored_key_lines(nodes_with_keys)
    yield "next, if all nodes run on this machine:"
    yield f"  {command_line('quorate', 'up', *with_names([], str(directory)))}"
    yield "otherwise copy each folder in nodes/ to its machine, replacing the one there"
    if recovered.officers:
        yield "officers now sign with the new cluster id; copy these to their own folders:"
        for path in recovered.officers:
            yield f"  {path}"
    contents = survey.best.contents
    if contents and contents.office_revision:
        yield RESUME_ADVICE
