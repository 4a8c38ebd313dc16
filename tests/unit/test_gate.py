"""CI cannot pass by skipping, reports every stage, and meets the same examples in every run."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from soak import soak
from support.skips import summary

ROOT = Path(__file__).parents[2]
DRAWING = """
import random
from hypothesis import given, strategies as st

@given(st.integers(), st.text())
def test_hypothesis(number, text): print("drawn", number, ascii(text))
def test_random(): print("random", random.random())
"""


def run_pytest(folder, source, *flags, **variables):
    (folder / "conftest.py").write_text("from support import seeds; seeds.load_profile()")
    (folder / "test_passing.py").write_text("def test_it(): pass")
    (folder / "test_inner.py").write_text(f"import pytest\n{source}")
    plugins = "xdist.plugin,_hypothesis_pytestplugin,support.skips,support.seeds"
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


@pytest.mark.parametrize("failing", ["", "tools", "quick", "system", "deployment"])
def test_every_stage_reports_and_any_failure_makes_ci_red(tmp_path, failing):
    shutil.copytree(ROOT / ".ci", tmp_path / ".ci")
    (tmp_path / "scripts").mkdir()
    installer = shutil.which("false" if failing == "tools" else "true")
    (tmp_path / "scripts/install-test-tools").symlink_to(installer)
    targets = {"quick": "test", "system": "test-system", "deployment": "test-deployment"}
    rule = '{}:\n\ttest -n "$$QUORATE_NO_SKIPS" && exit {:d}\n'
    rules = (rule.format(target, stage == failing) for stage, target in targets.items())
    (tmp_path / "Makefile").write_text("".join(rules))
    ran = subprocess.run(
        [tmp_path / ".ci/run"],
        env={"PATH": os.environ["PATH"], "QUORATE_COMPOSE": "unused"},
        capture_output=True,
        text=True,
        check=False,
    )
    verdicts = re.findall(r"(?m)^(\w+) +(\w+) in +\d+ s$", ran.stdout.partition("Summary")[2])
    stages = ("tools", *targets)
    assert verdicts == [(each, "FAILED" if each == failing else "passed") for each in stages]
    assert ran.returncode == bool(failing)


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
