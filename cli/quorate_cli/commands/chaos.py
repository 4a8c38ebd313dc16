"""`quorate chaos`: fault injection into a running cluster.

The options that select the cluster may come before or after the subcommand.
"""

import functools
import os
import shlex
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated, Concatenate, ParamSpec

import typer

from quorate_cli.commands import chaos_run
from quorate_cli.options.common import (
    CLUSTER_VARIABLE,
    DEFAULT_FOLDER,
    Settings,
    add_options,
    check_timeout,
    file_name,
    folder_of,
    non_empty,
    outer_settings,
    with_defaults,
)
from quorate_cli.output import console
from quorate_cli.output.times import event_timestamp, with_event_time
from quorate_client import LocalError, NotDone, Profile
from quorate_client.profile import FILE_NAME
from quorate_operations.chaos.docker import ComposeTarget, Project
from quorate_operations.chaos.local import LocalTarget
from quorate_operations.chaos.model import (
    ChaosTarget,
    Fault,
    NodeState,
    Repair,
    find_leader,
)

P = ParamSpec("P")
_ELECTION_TIMEOUT_S = 10.0
_ROUND_S = 2.0  # a node that is down holds a round up for this long
_POLL_S = 0.1
_option = functools.partial(typer.Option, rich_help_panel="Which cluster")


@dataclass(frozen=True, slots=True)
class ChaosOptions:
    """The options that select the cluster; None or False if not given."""

    cluster: Path | None = None
    compose: bool = False
    project: str | None = None
    file: Path | None = None
    json: bool = False

    @property
    def flags(self) -> list[str]:
        """The flags that select the same cluster in another command."""
        given = {"--cluster": self.cluster, "--project": self.project, "--file": self.file}
        flags = [part for flag, value in given.items() if value for part in (flag, str(value))]
        return ["--compose", *flags] if self.compose else flags


class Target:
    """The selected cluster and the output settings."""

    def __init__(self, given: ChaosOptions, outer: Settings) -> None:
        if outer.endpoints is not None:
            raise typer.BadParameter("chaos takes --cluster or --compose, not --endpoints")
        if given.compose and given.cluster is not None:
            raise typer.BadParameter("give --cluster or --compose, not both")
        if not given.compose and (given.project is not None or given.file is not None):
            raise typer.BadParameter("--project and --file need --compose")
        heal_command = shlex.join(["quorate", "chaos", *given.flags, "heal"])
        self.start_command = shlex.join(["quorate", "chaos", *given.flags, "start"])
        self.json = given.json
        self.timeout_s = outer.timeout_s
        self.cluster: ChaosTarget
        self.profile: Callable[[], Profile]
        if given.compose:
            project = Project(given.project, given.file)
            compose = ComposeTarget(project, heal_command)
            self.cluster, self.profile = compose, compose.profile
        else:
            folder = _folder(given.cluster)
            profile = Profile.load(folder)
            self.cluster = LocalTarget(folder, profile, heal_command)
            self.profile = lambda: profile

    def node(self, name: str) -> str:
        """Return `name` if the cluster has such a node."""
        if name not in self.cluster.names:
            known = ", ".join(self.cluster.names)
            raise typer.BadParameter(f"there is no node {name!r}; there are {known}")
        return name

    def nodes(self, names: Sequence[str]) -> list[str]:
        """Return `names` without repetitions, if the cluster has all these nodes."""
        return [self.node(name) for name in dict.fromkeys(names)]


def _folder(given: Path | None) -> Path:
    folder = given or Path(os.environ.get(CLUSTER_VARIABLE) or DEFAULT_FOLDER)
    if given is None and folder == DEFAULT_FOLDER and not (folder / FILE_NAME).exists():
        raise LocalError(
            f"which cluster? give --cluster DIR or --compose, or set {CLUSTER_VARIABLE}"
        )
    return folder_of(folder)


_OPTIONS: dict[str, object] = {
    "cluster": Annotated[
        Path | None,
        _option(
            "--cluster",
            metavar="DIR",
            parser=file_name,
            help=f"Folder of a cluster run by `quorate up`. Default: ${CLUSTER_VARIABLE} or "
            "./cluster.",
        ),
    ],
    "compose": Annotated[
        bool, _option("--compose", help="Use the cluster that Docker Compose runs on this machine.")
    ],
    "project": Annotated[
        str | None,
        _option(
            "--project",
            metavar="NAME",
            parser=non_empty,
            help="With --compose: the project name. Default: that of the Compose file.",
        ),
    ],
    "file": Annotated[
        Path | None,
        _option(
            "--file",
            metavar="FILE",
            parser=file_name,
            help="With --compose: the Compose file. Default: ./docker-compose.yml.",
        ),
    ],
    "json": Annotated[bool, typer.Option("--json", help="Print the result as JSON.")],
}


def with_target(command: Callable[Concatenate[Target, P], None]) -> Callable[..., None]:
    """Add the options to `command`, and pass the selected cluster as its first argument."""

    @functools.wraps(command)
    def wrapper(ctx: typer.Context, *args: P.args, **kwargs: P.kwargs) -> None:
        command(Target(*_given(ctx, kwargs)), *args, **kwargs)

    return add_options(wrapper, _OPTIONS, ChaosOptions())


def keep_options(callback: Callable[[], None]) -> Callable[..., None]:
    """Make `callback` the group's callback, which stores options given before a subcommand."""

    @functools.wraps(callback)
    def wrapper(ctx: typer.Context, **kwargs: object) -> None:
        ctx.obj, _ = _given(ctx, kwargs)
        callback()

    return add_options(wrapper, _OPTIONS, ChaosOptions())


def _given(ctx: typer.Context, options: dict[str, object]) -> tuple[ChaosOptions, Settings]:
    """Remove the options from `options`, and merge them with those given earlier."""
    own = ChaosOptions(**{name: options.pop(name) for name in _OPTIONS})  # type: ignore[arg-type]
    outer = outer_settings(ctx)
    if isinstance(ctx.obj, ChaosOptions):
        own = with_defaults(own, ctx.obj)
    return with_defaults(own, ChaosOptions(cluster=outer.cluster, json=outer.json)), outer


app = typer.Typer()
NodeArgument = Annotated[str, typer.Argument(metavar="NODE", help="The node's name, such as n1.")]


@app.callback()
@keep_options
def chaos() -> None:
    """Test fault tolerance: kill, pause or cut off nodes.

    Works on a cluster that `quorate up` runs on this machine or, with --compose, on one that Docker
    Compose runs. `quorate chaos start` undoes a kill, and `quorate chaos heal` the other faults.
    `quorate chaos run` is a whole judged test, on a cluster of its own.

    Example: quorate chaos kill-leader

    Example: quorate chaos --compose partition n1
    """


app.command("run")(chaos_run.run)


@app.command("kill-leader")
@with_target
def kill_leader(
    target: Target,
    timeout: Annotated[
        float | None,
        typer.Option(
            "--timeout",
            metavar="SECONDS",
            callback=check_timeout,
            help="How long to wait for a leader. Default: 30.",
        ),
    ] = None,
) -> None:
    """Kill the current leader (SIGKILL).

    In a terminal, it then waits for the new leader and names it.

    Example: quorate chaos kill-leader
    """
    target.cluster.check_running()
    profile = target.profile()
    leader = find_leader(profile, timeout or target.timeout_s)
    killed = target.cluster.kill(target.node(leader))
    what = f"{killed.what}, which led"
    _print_fault(
        target,
        replace(killed, what=what, follows=f"the others elect a new leader; {killed.follows}"),
    )
    if sys.stderr.isatty() and not target.json:
        news = _await_successor(profile, leader)
        console.print_note(with_event_time(news, datetime.now(UTC)))


def _await_successor(profile: Profile, killed: str) -> str:
    """Wait briefly for a new leader, and return a line that says how it went."""
    deadline = time.monotonic() + _ELECTION_TIMEOUT_S
    others = replace(profile, nodes=tuple(each for each in profile.nodes if each.name != killed))
    while others.nodes and time.monotonic() < deadline:
        with suppress(NotDone):
            if (leader := find_leader(others, _ROUND_S)) != killed:
                return f"{leader} leads now"
        time.sleep(_POLL_S)
    return "there is no new leader yet; more than half of the nodes must be running"


@app.command()
@with_target
def kill(
    target: Target,
    node: Annotated[
        list[str], typer.Argument(metavar="NODE...", help="The nodes' names, such as n1.")
    ],
) -> None:
    """Kill one node or several (SIGKILL).

    Example: quorate chaos kill n1 n2
    """
    _print_fault(target, target.cluster.kill(*target.nodes(node)))


@app.command()
@with_target
def start(
    target: Target,
    node: Annotated[
        list[str] | None,
        typer.Argument(metavar="[NODE]...", help="The nodes to start. Default: all killed ones."),
    ] = None,
) -> None:
    """Start killed nodes again, with the data that they had.

    Safe to repeat. To wait until the cluster has a leader, run `quorate status --wait`.

    Example: quorate chaos start

    Example: quorate chaos --compose start n2
    """
    restart = target.cluster.start(*target.nodes(node or []))
    lines = [f"started {name}" for name in restart.started]
    document = {"started": restart.started}
    _print_repair(target, document, lines, "nothing needed a start", restart.note)


@app.command()
@with_target
def pause(target: Target, node: NodeArgument) -> None:
    """Pause a node (SIGSTOP). It keeps its connections but does not answer.

    Example: quorate chaos pause n2
    """
    _print_fault(target, target.cluster.pause(target.node(node)))


@app.command()
@with_target
def partition(
    target: Target,
    node: NodeArgument,
    other: Annotated[
        str | None,
        typer.Argument(
            metavar="OTHER", help="The node to cut it off from. Default: all other nodes."
        ),
    ] = None,
) -> None:
    """Cut the network between two nodes, or between one node and the rest.

    Needs root and iptables. The exception is `--compose partition NODE`, which disconnects the node
    from the containers' network.

    Example: quorate chaos partition n1 n2
    """
    if other is None:
        _print_fault(target, target.cluster.cut_off(target.node(node)))
    elif node == other:
        raise typer.BadParameter("a node cannot be cut off from itself: name two nodes, or one")
    else:
        _print_fault(target, target.cluster.cut(target.node(node), target.node(other)))


@app.command()
@with_target
def heal(
    target: Target,
    *,
    also_start: Annotated[bool, typer.Option("--start", help="Also start killed nodes.")] = False,
) -> None:
    """Resume paused nodes, and end partitions.

    Killed nodes stay down without --start, except under Compose. It names any node that is still
    down. Safe to repeat.

    Example: quorate chaos heal --start
    """
    repair = target.cluster.heal()
    notes = [repair.unknown]
    if also_start:
        restart = target.cluster.start()
        repair = replace(repair, started=repair.started + restart.started)
        notes.append(restart.note)
    _print_repair(target, asdict(repair), _lines(repair), "nothing was broken", *notes)


@app.command()
@with_target
def show(target: Target) -> None:
    """Show which nodes are paused, down or cut off now.

    Example: quorate chaos show
    """
    states = target.cluster.states()
    if target.json:
        console.print_json({"nodes": [asdict(state) for state in states]})
        return
    rows = [(state.name, state.state, _cut_off_from(state)) for state in states]
    console.print_table(["node", "state", "cut off from"], rows)


def _print_fault(target: Target, fault: Fault) -> None:
    now = datetime.now(UTC)
    document = asdict(fault) | {"time": event_timestamp(now)}
    console.print_result(document, _timed(fault.what, now), fault.follows, as_json=target.json)


def _timed(line: str, now: datetime) -> str:
    """Add the time in a terminal. Scripts get the plain line, and the time with --json."""
    return with_event_time(line, now) if sys.stdout.isatty() else line


def _print_repair(
    target: Target, fields: Mapping[str, object], done: list[str], nothing: str, *notes: str | None
) -> None:
    """Print what was `done`, or the line `nothing`, and name the nodes that are still down."""
    now = datetime.now(UTC)
    lines = [_timed(line, now) for line in done]
    down = [node.name for node in target.cluster.states() if node.state == "down"]
    if len(down) == len(target.cluster.names):
        start_all = f"{target.start_command} {' '.join(down)}"
        notes = (f"no node runs; {', '.join(down)} are still down; to start: {start_all}", *notes)
    else:
        lines += [
            f"{name} is still down; to start it: {target.start_command} {name}" for name in down
        ]

    document = {**fields, "down": down, "time": event_timestamp(now)}
    console.print_result(document, *(lines or [nothing]), as_json=target.json)
    for note in notes:
        if note is not None and not target.json:
            console.print_note(f"note: {note}")


def _lines(healed: Repair) -> list[str]:
    return [
        *(f"resumed {name}" for name in healed.resumed),
        *(f"joined {' and '.join(each)}" for each in healed.joined),
        *(f"started {name}" for name in healed.started),
    ]


def _cut_off_from(state: NodeState) -> str:
    if state.cut_off_from is None:
        return "unknown (needs root)"
    return ", ".join(state.cut_off_from)
