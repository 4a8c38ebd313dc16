"""What a stage's cluster is made and started with: the real program, or what a run puts for it."""

import sys
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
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
        yield Origin(
            program.make_cluster, command, lambda file: [*program.prefix, *node_command(file)]
        )


def _module(name: str, *arguments: str) -> Command:
    program = [sys.executable, "-m", name, *arguments, "--config"]
    return lambda config: [*program, str(config)]
