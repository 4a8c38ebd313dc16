"""Everyday commands load only what they use. `benchmarks/commands.py` measures their CPU time."""

import subprocess
import sys
from pathlib import Path

import pytest

from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_proto.v1.election_pb2 import Election
from support.processes.terminal import AS_ALICE, Terminal

pytestmark = pytest.mark.long

PROGRAM = (
    "import sys; from quorate_cli.main import main; status = main();"
    "print(*sys.modules, file=sys.stderr); sys.exit(status)"
)
NEVER_NEEDED = {
    "babel",
    "jinja2",
    "rich.console",
    "sqlite3",
    "quorate_counting.formats",
    "quorate_record.action_types",
    "quorate_record.audit.reader",
    "quorate_cli.commands.election.create",
}


@pytest.mark.parametrize(
    ("words", "most_of_ours"),
    [
        (("status", "--timeout=30"), 235),
        (("vote", "lunch", "soup", *AS_ALICE), 235),
        (("election", "result", "lunch", "--format=json"), 230),
    ],
    ids=["status", "vote", "result"],
)
def test_a_command_in_a_shared_folder_loads_few_modules(
    terminal: Terminal, words: tuple[str, ...], most_of_ours: int
) -> None:
    Path(KEY_FILE).touch()
    terminal.cluster.state.elections["lunch"] = Election(name="lunch", choices=["soup"])
    command = [sys.executable, "-c", PROGRAM, *words, *terminal.cluster.flags]
    ran = subprocess.run(command, capture_output=True, text=True, check=True)
    modules = set(ran.stderr.splitlines()[-1].split())
    assert "grpc" in modules
    assert modules & NEVER_NEEDED == set()
    # The limits leave room for a few new modules, but not for another package's worth.
    assert sum(name.startswith("quorate_") for name in modules) <= most_of_ours
