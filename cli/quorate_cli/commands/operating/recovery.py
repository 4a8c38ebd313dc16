"""`quorate recover`: a cluster that has lost the majority of its disks begins anew."""

from enum import StrEnum
from typing import Annotated

import typer

from quorate_cli.asking.answers import ask, in_terminal
from quorate_cli.asking.folders import FolderArgument, JsonOption, wants_json
from quorate_cli.showing import output
from quorate_cli.showing.moments import exact, when
from quorate_cli.showing.operating import inside
from quorate_cli.showing.shell import command_line, with_names
from quorate_cli.showing.tables import laid_out
from quorate_client.errors import NotDone
from quorate_operations.recovery import Disk, Recovered, Survey, begin_anew, survey

YES = "yes"


class Risk(StrEnum):
    """What `--force` accepts."""

    NOT_OURS = "not-ours"


def recover(
    ctx: typer.Context,
    directory: FolderArgument,
    *,
    yes: Annotated[
        bool, typer.Option("--yes", help="Do it without asking; what may be lost is still told.")
    ] = False,
    force: Annotated[
        Risk | None,
        typer.Option(
            "--force",
            help="`not-ours`: what takes connections at a lost node's address is no node of this "
            "cluster. If it is one, there may be two clusters.",
        ),
    ] = None,
    as_json: JsonOption = False,
) -> None:
    """Begin anew from the best disk that is left, when a majority of them is lost for good.

    Shows what is left and what may be lost, and asks. With nodes on several machines, first bring
    here what is left of their folders, into DIR/nodes/NAME. Nothing is deleted: the old folders are
    put aside. Voters keep their keys, and need nothing new.

    A majority that is only down needs no recovery: start it.

    Example: quorate recover cluster
    """
    in_json = wants_json(ctx, as_json)
    if in_terminal():
        output.note("reading what is left of the disks")
    found = survey(directory, even_in_doubt=force is not None)
    for line in _found(found):
        output.note(line)
    if not yes:
        if in_json or not in_terminal():
            raise typer.BadParameter("this can't be taken back; to do it without a question: --yes")
        if ask(f"begin anew from {found.best.name}? ({YES} or no): ").lower() != YES:
            raise NotDone("nothing was changed")
    done = begin_anew(directory, found)
    folder = with_names([], str(directory))
    document = {
        "cluster_id": done.cluster_id,
        "former_cluster_id": found.cluster_id,
        "from": found.best.name,
        "members": [disk.name for disk in found.founders],
        "left_out": list(found.left_out),
        "lost": list(found.lost),
        "may_lack": found.may_lack,
        "aside": str(done.aside),
        "officers": [str(path) for path in done.officers],
        "disks": [_document(disk) for disk in found.disks],
    }
    output.tell(
        document,
        f"the cluster begins anew as {done.cluster_id}, with what {found.best.name} had",
        f"the nodes' folders as they were: {done.aside}",
        "next, where all nodes run here:",
        f"  {command_line('quorate', 'up', *folder)}",
        "else bring each folder below nodes/ to its machine, in place of the one there",
        *_for_officers(done),
        as_json=in_json,
    )


def _for_officers(done: Recovered) -> list[str]:
    if not done.officers:
        return []
    return [
        "officers sign for the new id: who has her folder elsewhere needs this in it:",
        *(f"  {path}" for path in done.officers),
    ]


def _found(found: Survey) -> list[str]:
    rows = [(disk.name, *_row(disk)) for disk in found.disks]
    absent = sorted(set(found.lost) - {disk.name for disk in found.disks})
    rows += [(name, "-", "-", "-", "lost: no folder here") for name in absent]
    lines = laid_out(("node", "last entry", "last written", "ballots", "state"), rows)
    if found.may_lack:
        newest = found.best.contents.newest_time if found.best.contents else None
        since = " last" if newest is None else f" after {when(newest)}"
        lines += [
            f"may be lost: what was acknowledged{since}",
            "and is on lost disks alone. A voter sees with `quorate vote --check` whether her",
            "ballot is there; if not, she can cast it again",
        ]
    else:
        lines += [
            "nothing that was acknowledged is lost: one of these disks has all of it,",
            f"unless the members have changed since they were {', '.join(found.members)}",
        ]
    lines.append("never start a node on a lost disk that turns up: it is of the old cluster")
    return [*lines, *_to_come(found)]


def _to_come(found: Survey) -> list[str]:
    """Say where the folder and the best disk differ: either may be the older one."""
    lines = [f"the members will be {', '.join(disk.name for disk in found.founders)}"]
    if found.left_out:
        lines += [
            f"left out, as not both this folder and {found.best.name}'s log have them as members:",
            f"  {', '.join(found.left_out)}; `quorate member add` takes them afterwards",
        ]
    for disk in found.moved:
        lines += [
            f"{disk.name} will be at {disk.addresses.get('client')}, as its settings here have it;",
            f"  {found.best.name}'s log has it elsewhere. `quorate member move` mends that",
        ]
    lines.append("if this folder is an old copy, revoke again what was revoked since")
    return lines


def _row(disk: Disk) -> tuple[str, str, str, str]:
    if disk.contents is None:
        return "-", "-", "-", f"lost: {disk.lost}"
    newest = disk.contents.newest_time
    return (
        f"{disk.index} of term {disk.term}",
        "-" if newest is None else exact(newest.replace(microsecond=0)),
        f"{disk.contents.ballots:,}",
        f"damaged, good up to there: {disk.damage}" if disk.damage else "whole",
    )


def _document(disk: Disk) -> dict[str, object]:
    held = None if disk.contents is None else inside.contents(disk.contents)
    return {
        "node": disk.name,
        "lost": disk.lost or None,
        "damage": disk.damage or None,
        "index": disk.index,
        "term": disk.term,
        "contents": held,
    }
