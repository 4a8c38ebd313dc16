"""CI cannot pass by skipping, reports every stage, and meets the same examples in every run."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from soak import soak
from support.suite.skips import summary

ROOT = Path(__file__).parents[2]
DRAWING = """
import random
from hypothesis import given, strategies as st

@given(st.integers(), st.text())
def test_hypothesis(number, text): print("drawn", number, ascii(text))
def test_random(): print("random", random.random())
"""


def run_pytest(folder, source, *flags, **variables):
    (folder / "conftest.py").write_text("from support.suite import seeds; seeds.load_profile()")
    (folder / "test_passing.py").write_text("def test_it(): pass")
    (folder / "test_inner.py").write_text(f"import pytest\n{source}")
    plugins = "xdist.plugin,_hypothesis_pytestplugin,support.suite.skips,support.suite.seeds"
    variables |= {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_PLUGINS": plugins}
    return subprocess.run(
        [sys.executable, "-m", "pytest", "--assert=plain", *flags],
        cwd=folder,
        env=variables | {"PYTHONPATH": str(ROOT / "tests")},
        capture_output=True,
        text=True,
        check=False,
    )


def test_the_line_about_skips_names_each_cause_once_and_ends_with_the_command():
    chromium = "needs a browser: Debian's package chromium"
    tsc = "needs tsc: conda-forge's package typescript, or npm's"
    assert summary([tsc, chromium, "needs\nroot", chromium]) == (
        "Skipped 4 tests: missing chromium, typescript; needs root."
        " To install: scripts/install-test-tools chromium typescript"
    )


@pytest.mark.long
@pytest.mark.parametrize(
    ("source", "workers", "in_ci", "status"),
    [
        ("def test_it(): pytest.skip('needs a browser')", 0, "", 0),
        ("def test_it(): pytest.skip('needs a browser')", 1, "1", 1),
        ("def test_it(): pytest.skip('needs IPv6')", 0, "1", 0),
        ("def test_it(): pytest.xfail()", 0, "1", 1),
        ("pytest.importorskip('no_such_module')", 1, "1", 1),
    ],
)
def test_a_skip_fails_in_ci_unless_it_is_listed(tmp_path, source, workers, in_ci, status):
    flags = (f"--numprocesses={workers}", "--skip-summary=line")
    ran = run_pytest(tmp_path, source, *flags, QUORATE_NO_SKIPS=in_ci)
    assert (ran.returncode, "CI must not skip" in ran.stdout) == (status, bool(status)), ran
    assert (tmp_path / "line").read_text().startswith("Skipped 1 test: ")


@pytest.mark.long
def test_examples_depend_on_the_seed_alone(tmp_path):
    def drawn(imports, *flags, **variables):
        ran = run_pytest(tmp_path, imports + DRAWING, "-s", *flags, **variables)
        assert ran.returncode == 0, ran
        return re.findall("drawn .*", ran.stdout), re.findall("random .*", ran.stdout)

    (tmp_path / "constants.py").write_text(repr([(n, f"word {n}") for n in range(1000, 1100)]))
    fixed = drawn("")
    assert drawn("import constants") == fixed
    fresh, again = (drawn("", "--hypothesis-seed=7", HYPOTHESIS_PROFILE="soak") for _ in range(2))
    assert fresh == again
    assert all(one != other for one, other in zip(fixed, fresh, strict=True))


GATE = {"quick": "test"} | {each: f"test-{each}" for each in ("system", "faults", "deployment")}


def run_ci(folder, recipes, *stages, installer="true"):
    """Run `.ci/run` with these targets in its Makefile. Return it, and each stage's verdict."""
    shutil.copytree(ROOT / ".ci", folder / ".ci")
    (folder / "scripts").mkdir()
    (folder / "scripts/install-test-tools").symlink_to(shutil.which(installer))
    rules = (f"{target}:\n\t{recipe}\n" for target, recipe in recipes.items())
    (folder / "Makefile").write_text("SUITES = one two\n" + "".join(rules))
    (python := folder / "python").write_text("#!/bin/sh\necho 1.50")  # of the calibration loop
    python.chmod(0o755)
    ran = subprocess.run(
        [folder / ".ci/run", *stages],
        env={"PATH": os.environ["PATH"], "QUORATE_COMPOSE": "unused", "PYTHON": python},
        capture_output=True,
        text=True,
        check=False,
    )
    return ran, re.findall(r"(?m)^(\w+) +(\w+) in +\d+ s$", ran.stdout.partition("Summary")[2])


@pytest.mark.parametrize("failing", ["", "tools", *GATE])
def test_every_stage_reports_and_any_failure_makes_ci_red(tmp_path, failing):
    recipe = 'test -n "$$QUORATE_NO_SKIPS" && exit {:d}'
    recipes = {target: recipe.format(stage == failing) for stage, target in GATE.items()}
    ran, verdicts = run_ci(tmp_path, recipes, installer="false" if failing == "tools" else "true")
    stages = ("tools", *GATE)
    assert verdicts == [(each, "FAILED" if each == failing else "passed") for each in stages]
    assert ran.returncode == bool(failing)


def test_a_full_run_has_every_suite_and_ends_with_the_costliest_files(tmp_path):
    costs = 'for n in $$(seq 25); do echo "$$n.0 file$$n"; done >>"$$QUORATE_COSTS"'
    ran, verdicts = run_ci(tmp_path, {"test": costs, "test-one": costs, "test-two": "true"}, "full")
    assert [stage for stage, _ in verdicts] == ["tools", "quick", "one", "two"]
    files = re.findall(r"(?m)^ +(\d+) (file\d+)$", ran.stdout)
    assert files == [(str(2 * n), f"file{n}") for n in range(25, 5, -1)]
    assert ran.stdout.endswith("the calibration loop took 1.50 s\n")


def test_an_unknown_suite_is_refused_with_the_known_ones(tmp_path):
    ran, _ = run_ci(tmp_path, {}, "one", "tow")
    assert (ran.returncode, ran.stdout) == (2, "")
    assert ran.stderr.endswith("one two\n")


@pytest.mark.long
def test_a_run_records_each_files_cost_once(tmp_path):
    costs, source = tmp_path / "costs", "def test_one(): pass\ndef test_two(): pass"
    run_pytest(tmp_path, source, "-p", "support.suite.costs", "-n", "1", QUORATE_COSTS=str(costs))
    assert sorted(costs.read_text().split()[1::2]) == ["test_inner.py", "test_passing.py"]


def test_every_folder_of_tests_is_in_a_suite():
    dry_run = subprocess.check_output(["make", "-n", "-o", ".venv/ready", "test-long"], cwd=ROOT)
    named = set(re.findall(r" tests/(\w+)(?=\s)", dry_run.decode()))
    assert named == {file.relative_to(ROOT).parts[1] for file in ROOT.glob("tests/*/test_*.py")}


def test_a_soak_goes_on_after_a_failure_and_ends_with_how_to_replay_it(capsys):
    parts = {
        "telling": lambda *_: ["echo 'replay: make simulate SEED=7 NODES=5'; false", "true"],
        "silent": lambda *_: ["true", "exit 3"],
        "sound": lambda *_: ["true"],
    }
    assert soak(parts, 600) == 1
    assert [line.partition(" in ")[0] for line in capsys.readouterr().out.splitlines()[-5:]] == [
        "telling    FAILED",
        "  replay: make simulate SEED=7 NODES=5",
        "silent     FAILED",
        "  replay: exit 3",
        "sound      passed",
    ]
