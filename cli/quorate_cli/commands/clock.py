"""`quorate clock set-back`: correct a cluster clock that is ahead of the real time."""

from datetime import UTC

import typer

from quorate_cli.options.actions import action_id, interrupt_hint, require_done
from quorate_cli.options.common import RequestIdOption, Settings, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.times import format_time
from quorate_office.checks.clocks import ClockAhead, describe_span, ended_early

app = typer.Typer(help="Set the cluster's clock back after a wrong time.")


@app.command("set-back")
@with_settings
def set_back(
    settings: Settings, yes: YesOption = False, request_id_hex: RequestIdOption = None
) -> None:
    """Set the cluster's clock back to what a majority of the nodes reads now.

    For the registrar. Elections open and end by the cluster's clock, which stays ahead after the
    nodes have believed a wrong time. Correct their clocks first. Elections that the wrong time has
    opened or closed stay so.

    Example: quorate clock set-back --yes
    """
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        ahead = ClockAhead.of(client.cluster_status().nodes)
        closed_early = [] if ahead is None else ended_early(client, ahead.nodes_time)
        if ahead is not None and not (yes or repeated_id):
            console.print_note(
                f"The nodes' clocks read {format_time(ahead.nodes_time)}. "
                f"The cluster's clock is {describe_span(ahead.by)} ahead of them."
            )
            confirm("Is the nodes' time right, and shall the cluster's go back to it?", yes=False)
        with interrupt_hint(["status", *settings.flags()]):
            outcome = require_done(client.set_clock_back(act_id=repeated_id))
    lines = ["the cluster's clock is set back"]
    if closed_early:
        lines.append("These ended too early, and stay closed; annul and repeat them if necessary:")
    for election in closed_early:
        planned_end = format_time(election.end_time.ToDatetime(UTC))
        lines.append(f"  {election.name} was to end {planned_end}")
    document = {"outcome": outcome, "ended_early": [election.name for election in closed_early]}
    console.print_result(document, *lines, as_json=settings.json)
