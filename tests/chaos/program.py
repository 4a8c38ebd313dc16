"""What a stage's cluster is made and started with: the real program, or what a run puts for it."""

import sys
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from chaos.broken_node import BROKEN
from quorate_operations.processes.process_table import node_command
from quorate_operations.provision import Plan, provision
from support.processes.former_program import NEWEST_RELEASE, FormerProgram

Command = Callable[[Path], Sequence[str]]
"""What starts a node with its configuration file."""


@dataclass(frozen=True, slots=True)
class Origin:
    """Makes the cluster's folder, and starts its nodes.

    `former`: starts those that were not upgraded yet; None: all begin with `command`.
    """

    make: Callable[[Path, Plan], object] = provision
    command: Command = node_command
    former: Command | None = None


@contextmanager
def origin_of(broken: str, *, former: bool, impatient: bool) -> Generator[Origin]:
    """Yield the origin of nodes that break a promise (see `broken_node`); of `former` ones, too.

    Nodes that break none may be `impatient`; see `impatient_node`.
    """
    command = node_command
    if broken in BROKEN:
        command = _module("chaos.broken_node", broken)
    elif impatient:
        command = _module("chaos.impatient_node")
    if not former:
        yield Origin(command=command)
        return
    with TemporaryDirectory() as scratch:
        program = FormerProgram(Path(scratch) / "former", NEWEST_RELEASE)
        make = partial(_make_former_cluster, program)
        yield Origin(make, command, lambda file: [*program.prefix, *node_command(file)])


def _make_former_cluster(program: FormerProgram, folder: Path, plan: Plan) -> None:
    """Lay out a release's cluster in which voters create elections, as the workload's do."""
    program.make_cluster(folder, plan)
    for settings in folder.glob("nodes/*/node.toml"):
        settings.write_text(settings.read_text().replace("voters_create = false\n", ""))


def _module(name: str, *arguments: str) -> Command:
    program = [sys.executable, "-m", name, *arguments, "--config"]
    return lambda config: [*program, str(config)]
