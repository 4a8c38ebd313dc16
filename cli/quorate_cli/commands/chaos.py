"""`quorate chaos`: fault injection into a running cluster.

The options that select the cluster may come before or after the subcommand.
"""

import functools
import os
import shlex
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Annotated, Concatenate, ParamSpec

import typer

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
from quorate_client import LocalError, NotDone, Profile
from quorate_client.profile import FILE_NAME
from quorate_operations.chaos.docker import ComposeTarget, Project
from quorate_operations.chaos.local import LocalTarget
from quorate_operations.chaos.model import ChaosTarget, Fault, NodeState, Repair, find_leader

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
        self.json = given.json
        self.timeout_s = outer.timeout_s
        self.cluster: ChaosTarget
        self.profile: Callable[[], Profile]
        self.start_command: list[str]
        """The command that starts a node, without the node's name at its end."""
        if given.compose:
            project = Project(given.project, given.file)
            compose = ComposeTarget(project, heal_command)
            self.start_command = ["docker", "compose", *project.flags, "start"]
            self.cluster, self.profile = compose, compose.profile
        else:
            folder = _folder(given.cluster)
            profile = Profile.load(folder)
            self.cluster = LocalTarget(folder, profile, heal_command)
            self.profile = lambda: profile
            self.start_command = ["quorate", "node", "run", "--cluster", str(folder), "--name"]

    def node(self, name: str) -> str:
        """Return `name` if the cluster has such a node."""
        if name not in self.cluster.names:
            known = ", ".join(self.cluster.names)
            raise typer.BadParameter(f"there is no node {name!r}; there are {known}")
        return name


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
    Compose runs. `quorate chaos heal` undoes the faults.

    Example: quorate chaos kill-leader

    Example: quorate chaos --compose partition n1
    """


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
        console.print_note(_await_successor(profile, leader))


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
def kill(target: Target, node: NodeArgument) -> None:
    """Kill a node (SIGKILL).

    Example: quorate chaos kill n2
    """
    _print_fault(target, target.cluster.kill(target.node(node)))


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
def heal(target: Target) -> None:
    """Undo all faults: resume paused nodes and end partitions.

    With --compose, it also starts killed nodes. It names any node that is still down. Safe to
    repeat.

    Example: quorate chaos heal
    """
    healed = target.cluster.heal()
    down = [each.name for each in target.cluster.states() if each.state == "down"]
    lines, is_stopped = _lines(healed), len(down) == len(target.cluster.names)
    for name in () if is_stopped else down:
        lines.append(
            f"{name} is still down; to start it: {shlex.join([*target.start_command, name])}"
        )
    document = asdict(healed) | {"down": down}
    console.print_result(document, *(lines or ["nothing was broken"]), as_json=target.json)
    if is_stopped and not target.json:
        console.print_note(f"note: no node runs; {', '.join(down)} are still down")
    if healed.unknown is not None and not target.json:
        console.print_note(f"note: {healed.unknown}")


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


def _print_fault(target: Target, broken: Fault) -> None:
    console.print_result(asdict(broken), broken.what, broken.follows, as_json=target.json)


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
