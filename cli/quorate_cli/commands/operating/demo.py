"""`quorate demo`: an election that loses its leader."""

import secrets
import sys
from typing import Annotated

import typer

from quorate_cli.asking.folders import JsonOption, wants_json
from quorate_cli.showing import output
from quorate_cli.showing.operating.demo import Screen, show
from quorate_cli.showing.operating.sealed_demo import document_of, show_sealed
from quorate_client.errors import QuorateError
from quorate_client.fields.arguments import MAX_SECONDS
from quorate_client.transport import loops
from quorate_operations.demo import Options, in_a_folder
from quorate_operations.demo import demo as run_demo
from quorate_operations.demo.report import document
from quorate_operations.demo.sealed.rehearsal import rehearse as lay_out
from quorate_operations.demo.sealed.run import run_sealed

VOTERS, SEALED_VOTERS = 300, 60


def demo(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    *,
    voters: Annotated[
        int | None,
        typer.Option(
            "--voters", min=1, max=20_000, help="How many: 300, or 60 with sealed ballots."
        ),
    ] = None,
    sealed: Annotated[
        bool,
        typer.Option(
            "--sealed", help="Ballots are sealed, and opened by three trustees; then all cheat."
        ),
    ] = False,
    seconds: Annotated[
        float | None,
        typer.Option(
            "--seconds",
            min=5.0,
            max=MAX_SECONDS,
            help="How long the election is open; else enough.",
        ),
    ] = None,
    rehearse: Annotated[
        bool,
        typer.Option(
            "--rehearse", help="With --sealed: only the cluster and an officer's desk, for you."
        ),
    ] = False,
    seed: Annotated[int | None, typer.Option("--seed", help="What the voters choose.")] = None,
    keep: Annotated[bool, typer.Option("--keep", help="Keep the cluster's folder.")] = False,
    as_json: JsonOption = False,
) -> None:
    """Kill the leader in the middle of an election, and count.

    Makes a cluster of three nodes on this machine, lets everyone vote at once, and compares what
    the voters were told with what each node says. Exits with 1 if anything differs.

    With --sealed a trustee loses her key as well; every voter looks for her ballot; and of seven
    ways to cheat each is shown with who did it. With --rehearse you do it all yourself, as officer,
    trustees and voters, and nothing waits for days.

    Example: quorate demo --voters 1000

    Example: quorate demo --sealed
    """
    in_json = wants_json(ctx, as_json)
    screen = Screen(sys.stderr if in_json else sys.stdout)
    dice = secrets.randbelow(2**32) if seed is None else seed
    if rehearse and (in_json or not sealed):
        raise typer.BadParameter("--rehearse goes with --sealed, and with no --json")
    if rehearse:
        _rehearse(screen, keep=keep)
        return
    if sealed:
        if seconds is not None:
            raise typer.BadParameter("--seconds is for the demo without --sealed")
        _sealed(voters or SEALED_VOTERS, dice, screen, keep=keep, in_json=in_json)
        return
    options = Options(voters or VOTERS, seconds, dice)
    report = loops.run(run_demo(options, screen, keep=keep))
    if in_json:
        output.emit(document(report))
    else:
        show(report, screen.console)
    if not report.passed:
        raise typer.Exit(QuorateError.exit_code)


def _sealed(voters: int, seed: int, screen: Screen, *, keep: bool, in_json: bool) -> None:
    """Hold a sealed election, and show how cheating in it is found out."""
    held = in_a_folder(lambda folder: run_sealed(folder, voters, seed, screen), screen, keep=keep)
    report = loops.run(held)
    if in_json:
        output.emit(document_of(report))
    else:
        show_sealed(report, screen.console)
    if not report.passed:
        raise typer.Exit(QuorateError.exit_code)


def _rehearse(screen: Screen, *, keep: bool) -> None:
    """Run a cluster for people who try everything themselves, until Ctrl-C."""
    try:
        loops.run(in_a_folder(lambda folder: lay_out(folder, screen), screen, keep=keep))
    except KeyboardInterrupt:
        screen.say("The rehearsal is over, and the cluster has gone.")
