"""`quorate chaos run`: what is refused before anything starts, and how a verdict is reported."""

import json
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from chaos.hand_made import GOOD, call, fault, run
from quorate_cli.main import main
from quorate_operations.chaos.run import command
from quorate_operations.chaos.run.cluster import disks, namespace
from quorate_operations.chaos.run.records import Violation


class FakeRun:
    """Takes the place of the run, and keeps the options that it was given."""

    def __init__(self) -> None:
        self.options: list[command.RunOptions] = []
        self.verdict = GOOD

    def __call__(self, options, show):
        self.options.append(options)
        show("a fault")
        return run([call(0, 1)], [fault(0, 1)]), self.verdict


@pytest.fixture(autouse=True)
def fake_run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeRun:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(namespace, "enter", lambda: None)  # it would replace pytest's process
    fake = FakeRun()
    monkeypatch.setattr(command, "run_chaos", fake)
    return fake


@pytest.mark.parametrize(
    ("words", "status", "complaint"),
    [
        ("--cluster real chaos run", 2, "never uses yours; leave out --cluster"),
        ("chaos --cluster real run", 2, "never uses yours; leave out --cluster"),
        ("--endpoints 127.0.0.1:1 chaos run", 2, "never uses yours; leave out --endpoints"),
        ("chaos --compose --project real run", 2, "never uses yours; leave out --project"),
        ("chaos run --nodes 4", 2, "--nodes must be 3 or 5, got 4"),
        ("chaos run --seconds 0", 2, "--seconds"),
        ("chaos run --kinds ,", 2, "--kinds needs names of faults"),
        ("chaos run --kinds latency,kill", 2, "no fault 'kill'; choose from kill-follower"),
        ("chaos run --kinds disconnect-leader", 2, "can be injected only with --compose"),
        ("chaos run --file f", 2, "--file and --image need --compose"),
        ("chaos run --image i", 2, "--file and --image need --compose"),
        ("chaos run --compose", 6, "there is no file docker-compose.yml"),
        ("chaos --compose --file other.yml run", 6, "there is no file other.yml"),
    ],
)
def test_invalid_options_are_refused(fake_run, capsys, words, status, complaint) -> None:
    assert main(words.split()) == status
    assert complaint in capsys.readouterr().err
    assert fake_run.options == []
    assert list(Path.cwd().iterdir()) == []


def test_kind_that_containers_lack_is_refused_until_compose_is_left_out(fake_run, capsys) -> None:
    Path("docker-compose.yml").touch()
    assert main(["chaos", "run", "--kinds=stalled-log", "--compose"]) == 2
    assert "stalled-log can be injected only without --compose" in capsys.readouterr().err
    assert main(["chaos", "run", "--kinds=stalled-log"]) == 0
    assert fake_run.options[0].kinds == ("stalled-log",)


def test_kind_that_the_machine_lacks_is_refused_and_the_last_report_stays(
    capsys, monkeypatch
) -> None:
    monkeypatch.setattr(disks, "why_not", lambda: "needs root")
    assert main(["chaos", "run"]) == 0
    assert main(["chaos", "run", "--kinds=kill-all,full-disk"]) == 6
    assert "cannot inject full-disk (needs root)" in capsys.readouterr().err
    assert Path("chaos-report/report.html").exists()


def test_kinds_may_be_given_in_several_options(fake_run) -> None:
    assert main(["chaos", "run", "--kinds", "latency, kill-all", "--kinds", "latency"]) == 0
    assert fake_run.options[0].kinds == ("latency", "kill-all")


def test_passed_run_ends_with_its_verdict_and_its_page(capsys) -> None:
    assert main(["chaos", "run"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0] == "a fault"
    assert lines[-2:] == [
        "PASSED: every guarantee held",
        "timeline and details: chaos-report/report.html",
    ]


@pytest.mark.parametrize("words", ["--json chaos run", "chaos --json run", "chaos run --json"])
def test_failed_run_exits_with_1_and_prints_only_json(fake_run, capsys, words) -> None:
    fake_run.verdict = replace(GOOD, violations=(Violation("lost-ballot", "one"),))
    assert main(words.split()) == 1
    printed = capsys.readouterr()
    assert json.loads(printed.out)["passed"] is False
    assert printed.err.startswith("a fault\n")


def test_replay_command_has_every_option_that_shapes_the_run(fake_run, tmp_path) -> None:
    (tmp_path / "my.yml").touch()
    words = "chaos run --seed 7 --seconds 5 --nodes 5 --kinds kill-all,pause-leader --compose"
    words += " --file my.yml --image mine"
    assert main(words.split()) == 0
    assert fake_run.options[0].command == f"quorate {words}"


@pytest.mark.long
def test_other_chaos_commands_do_not_import_the_run() -> None:
    program = "import sys, quorate_cli.commands.chaos; print(*sys.modules)"
    modules = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    assert "quorate_cli.commands.chaos_run" in modules
    assert "quorate_operations.chaos.run" not in modules
