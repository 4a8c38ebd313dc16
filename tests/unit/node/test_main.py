"""The command line of a node: what its flags do, and how it ends."""

import errno
import os
import shlex
import socket
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate_node import __main__ as command
from quorate_node.config import NodeConfig, load_config
from quorate_node.errors import DiskError, SetupError, TransientSetupError, setup_error
from quorate_operations.provision import plan_cluster, provision
from support.suite.levels import first_in_gate


@pytest.fixture
def config(tmp_path: Path) -> str:
    provision(tmp_path / "c", plan_cluster(nodes=1, client_port=7401, lab=True))
    return str(tmp_path / "c/nodes/n1/node.toml")


@pytest.mark.parametrize("replace", [True, False])
def test_a_node_replaces_its_disk_only_with_the_flag(
    config: str, monkeypatch: pytest.MonkeyPatch, replace: bool
) -> None:
    reported: list[tuple[str, bool]] = []

    async def serve(settings: NodeConfig, *, replace: bool) -> None:
        reported.append((settings.name, replace))

    monkeypatch.setattr(command, "serve", serve)
    assert command.main(["--config", config, *(["--replace"] if replace else [])]) == 0
    assert reported == [("n1", replace)]


@pytest.mark.parametrize(
    ("error", "status"),
    [
        (SetupError("no such file"), 6),
        (DiskError("no room"), 74),
        (TransientSetupError("no such name"), 75),
        (setup_error("why", OSError(errno.ENOENT, "")), 6),
        (setup_error("why", OSError(errno.EACCES, "")), 6),
        (setup_error("why", OSError(errno.ENOSPC, "")), 74),
        (setup_error("why", OSError(errno.EADDRINUSE, "")), 75),
        (setup_error("why", OSError(errno.EADDRNOTAVAIL, "")), 75),
        (setup_error("why", socket.gaierror(socket.EAI_AGAIN, "")), 75),
        (setup_error("why", ValueError()), 6),
        (setup_error("why", None), 6),
    ],
)
def test_a_startup_error_is_one_line_and_an_exit_status(
    config: str,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    error: SetupError,
    status: int,
) -> None:
    async def serve(settings: NodeConfig, *, replace: bool) -> None:
        del settings, replace
        raise error

    monkeypatch.setattr(command, "serve", serve)
    assert command.main(["--config", config]) == status
    assert capsys.readouterr().err == f"error: {error}\n"


@pytest.mark.long
def test_a_setup_error_keeps_its_exit_status_if_standard_error_is_full(config: str) -> None:
    Path(config).unlink()
    command = [sys.executable, "-m", "quorate_node", "--config", config]
    with Path("/dev/full").open("w") as full:
        assert subprocess.run(command, stderr=full, check=False).returncode == 6


def test_the_help_lists_every_exit_status_and_the_check_command(
    capsys: pytest.CaptureFixture[str],
) -> None:
    with pytest.raises(SystemExit):
        command.main(["--help"])
    output = capsys.readouterr().out
    for status in (0, 1, 2, 6, 70, 74, 75):
        assert f"\n  {status:<3} " in output
    assert "quorate-node check DIR" in output
    assert "--replace" in output


@pytest.mark.parametrize(("given", "then"), [(None, "NONE"), ("debug", "debug")])
def test_grpc_core_logging_is_off_before_grpc_is_imported_unless_configured(
    given: str | None, then: str
) -> None:
    look = """
import os, sys
import quorate_node
assert "grpc" not in sys.modules
print(os.environ["GRPC_VERBOSITY"])
"""
    environment = {name: value for name, value in os.environ.items() if name != "GRPC_VERBOSITY"}
    if given is not None:
        environment["GRPC_VERBOSITY"] = given
    ran = subprocess.run(
        [sys.executable, "-c", look], env=environment, capture_output=True, text=True, check=True
    )
    assert ran.stdout == f"{then}\n"


@pytest.mark.long
@pytest.mark.parametrize(
    "outputs", first_in_gate([">/dev/full", ">/dev/full 2>&1", "| true", ">&- 2>&- <&-"])
)
def test_a_failure_to_print_does_not_change_the_exit_status(config: str, outputs: str) -> None:
    """A whole data folder is no damaged one because the report found no room."""
    node = shlex.join([sys.executable, "-P", "-m", "quorate_node"])
    ran = subprocess.run(
        ["bash", "-o", "pipefail", "-c", f"{node} check '{Path(config).parent}' {outputs}"],
        capture_output=True,
        check=False,
    )
    assert ran.returncode == 0, ran.stderr
    assert ran.stdout == b""
    assert b"Traceback" not in ran.stderr
    assert (b"Data folder" in ran.stderr) == (outputs in {">/dev/full", "| true"})


def test_no_file_gets_the_descriptor_of_a_closed_standard_stream() -> None:
    program = (
        "from quorate_node.commands import streams; streams.prepare(); "
        "open('/dev/zero').fileno() > 2 or 1/0"
    )
    ran = subprocess.run(
        ["bash", "-c", f"'{sys.executable}' -c \"{program}\" <&- >&- 2>&-"], check=False
    )
    assert ran.returncode == 0


def test_an_internal_error_is_one_line_and_exit_status_1(config, monkeypatch, capsys) -> None:
    monkeypatch.delenv("QUORATE_DEBUG", raising=False)
    monkeypatch.setattr(command, "load_config", Mock(side_effect=KeyError("a bug")))
    assert command.main(["--config", config]) == 1
    assert capsys.readouterr().err == "error: internal: KeyError: 'a bug'\n"
    monkeypatch.setenv("QUORATE_DEBUG", "1")
    with pytest.raises(KeyError):
        command.main(["--config", config])


def test_the_check_flag_verifies_the_setup_and_starts_no_node(config, monkeypatch, capsys) -> None:
    monkeypatch.setattr(command, "serve", lambda *_, **__: pytest.fail("a node was started"))
    assert command.main(["--config", config, "--check"]) == 0
    assert capsys.readouterr().out == f"{config}: ok\n"
    load_config(Path(config), {}).secret_file.unlink()
    assert command.main(["--config", config, "--check"]) == 6
