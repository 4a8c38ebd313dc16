"""`quorate secret rotate`: replace the secret with which the nodes sign login tokens."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import FolderArgument, JsonOption, end_time, file_option
from quorate_cli.output import console
from quorate_cli.output.times import format_time
from quorate_operations.secret_rotation import rotate_secret

MIN_DELAY = timedelta(seconds=5)

app = typer.Typer(help="Rotate the secret that signs login tokens.")


@app.command()
def rotate(
    directory: FolderArgument,
    *,
    stolen: Annotated[
        bool,
        typer.Option(
            "--stolen",
            help="The old secret may have leaked: its tokens expire at once, not after an hour. "
            "Voters' programs log in again automatically.",
        ),
    ] = False,
    after: Annotated[
        str,
        typer.Option(
            "--in",
            metavar="DURATION",
            help="Delay before the new secret is used, such as 10s, 5m or 2h. Every node must "
            "have it by then.",
        ),
    ] = "10s",
    also: Annotated[
        list[Path] | None,
        file_option(
            "--also",
            "Include a node's folder that is mounted elsewhere, such as a container volume. "
            "Repeatable.",
            "FOLDER",
        ),
    ] = None,
    as_json: JsonOption = False,
) -> None:
    """Give the nodes a new secret, without a restart.

    Anyone who has a node's cluster.secret can vote in any voter's name. Run this with --stolen if a
    node's folder, or a copy of it, was lost.

    Example: quorate secret rotate cluster --stolen
    """
    rotation = rotate_secret(directory, _parse_start(after), stolen=stolen, also=also or ())
    files = [str(file) for file in rotation.files]
    document = {
        "begins": rotation.begins.isoformat(),
        "old_end": rotation.old_end.isoformat(),
        "files": files,
        "elsewhere": list(rotation.elsewhere),
    }
    lines = [
        *(f"changed: {file}" for file in files),
        f"in use from {format_time(rotation.begins)} on",
        f"tokens made with the old secret expire at {format_time(rotation.old_end)}",
    ]
    if not rotation.elsewhere:
        lines.append("a node that runs from another folder needs a copy of the file before that")
    console.print_result(document, *lines, as_json=as_json)
    if rotation.elsewhere and not as_json:
        names = ", ".join(rotation.elsewhere)
        console.warn(f"{names} run elsewhere: give each a copy of the file before that")


def _parse_start(delay: str) -> datetime:
    """Return the time from which the new secret is used, given the value of `--in`."""
    now = datetime.now(UTC)
    try:
        begins_at = end_time(None, delay, now)
    except typer.BadParameter as error:
        raise typer.BadParameter(error.message, param_hint="--in") from None
    if begins_at - now < MIN_DELAY:
        problem = (
            f"must be at least {MIN_DELAY.seconds}s: the nodes reload their files once a second"
        )
        raise typer.BadParameter(problem, param_hint="--in")
    return begins_at
