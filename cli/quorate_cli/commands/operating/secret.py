"""`quorate secret`: what the nodes' tokens are made with."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.asking.folders import FolderArgument, JsonOption, wants_json
from quorate_cli.asking.options import file_name
from quorate_cli.asking.times import end_time
from quorate_cli.showing import output
from quorate_cli.showing.moments import when
from quorate_operations.certificates import old_copies
from quorate_operations.provision.rotation import rotate_secret

SOONEST = timedelta(seconds=5)

app = typer.Typer(help="Replace the secret that the nodes' tokens are made with.")


@app.callback()
def secret() -> None:
    """Keep `rotate` a command of its own, though it is the only one."""


@app.command()
def rotate(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    directory: FolderArgument,
    *,
    stolen: Annotated[
        bool,
        typer.Option(
            "--stolen",
            help="Somebody may have read the old one: what was made with it ends at once, not "
            "after an hour. Voters' programs log in again by themselves.",
        ),
    ] = False,
    after: Annotated[
        str,
        typer.Option(
            "--in",
            metavar="DURATION",
            help="When the new one comes into use: 10s, 5m, 2h. By then every node must have it.",
        ),
    ] = "10s",
    also: Annotated[
        list[Path] | None,
        typer.Option(
            "--also",
            metavar="FOLDER",
            parser=file_name,
            help="The folder of a node that is mounted elsewhere, such as a container's volume. "
            "Repeatable.",
        ),
    ] = None,
    as_json: JsonOption = False,
) -> None:
    """Give a cluster's nodes a new secret while they run.

    Nobody is interrupted, and no node is started again. Whoever reads one node's cluster.secret
    can vote for everybody: do this, with --stolen, when a node's folder or a backup of it was lost.

    Example: quorate secret rotate cluster --stolen
    """
    now = datetime.now(UTC)
    try:
        begins_at = end_time(None, after, now)
    except typer.BadParameter as flaw:
        raise typer.BadParameter(flaw.message, param_hint="--in") from None
    if begins_at - now < SOONEST:
        soonest = f"at least {SOONEST.seconds}s: the nodes look at their files once a second"
        raise typer.BadParameter(soonest, param_hint="--in")
    old_copies.check_current(directory, old_copies.secret, old_copies.members, also=also or ())
    begins_at += datetime.now(UTC) - now  # a node that is down has been waited for
    done = rotate_secret(directory, begins_at, stolen=stolen, also=also or ())
    begins, old_end = done.begins.isoformat(), done.old_end.isoformat()
    elsewhere, files = list(done.elsewhere), [str(file) for file in done.files]
    told = [
        *(f"changed: {file}" for file in files),
        f"in use from {when(done.begins)} on",
        f"what was made with the old one ends at {when(done.old_end)}",
    ]
    if not elsewhere:
        told.append("a node that runs from another folder needs a copy of the file before that")
    document = {"begins": begins, "old_end": old_end, "files": files, "elsewhere": elsewhere}
    in_json = wants_json(ctx, as_json)
    output.tell(document, *told, as_json=in_json)
    if elsewhere and not in_json:
        names = ", ".join(elsewhere)
        output.note(f"warning: {names} run elsewhere: give each a copy of the file before that")
