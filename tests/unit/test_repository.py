"""What the repository tells its host: the workflow, and which files are generated."""

import re
import shutil
import subprocess
import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
WORKFLOWS = ROOT / ".github/workflows"
ACTIONLINT = shutil.which("actionlint")
GENERATED_NOTICE = r'^(# |"""|/\*\* |<!-- |@)(this file was auto)?generated (by|from) '

needs_checkout = pytest.mark.skipif(
    not shutil.which("git") or not (ROOT / ".git").exists(), reason="needs a git checkout"
)


@pytest.mark.skipif(ACTIONLINT is None, reason="needs conda-forge's package actionlint")
def test_actionlint_finds_nothing_in_the_workflows():
    command = [ACTIONLINT, *WORKFLOWS.iterdir()]
    linted = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert linted.returncode == 0, linted.stdout + linted.stderr


def test_the_workflow_tests_the_oldest_and_the_newest_python():
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text())
    oldest = settings["project"]["requires-python"].removeprefix(">=")
    environments = [name for name in settings["tool"]["tox"]["env"] if name.startswith("py3.")]
    newest = max(environments).removeprefix("py")
    assert f'python: ["{oldest}", "{newest}"]' in (WORKFLOWS / "test.yml").read_text()


def test_the_workflow_pins_the_same_typescript_as_the_gate():
    installer = (ROOT / "scripts/install-test-tools").read_text()
    [version] = re.findall(r"typescript=([\d.]+)", installer)
    assert f"typescript@{version}\n" in (WORKFLOWS / "test.yml").read_text()


@needs_checkout
def test_every_file_that_says_it_is_generated_has_the_attribute():
    with_notice = git("grep", "-z", "--files-with-matches", "-I", "-iE", GENERATED_NOTICE)
    assert "requirements.lock" in with_notice
    fields = git("check-attr", "-z", "linguist-generated", "--", *with_notice)
    values = dict(zip(fields[::3], fields[2::3], strict=True))  # path, attribute, value
    assert [name for name in with_notice if values[name] != "set"] == [], "add to .gitattributes"


@needs_checkout
def test_every_pattern_of_the_attributes_matches_a_file():
    lines = (ROOT / ".gitattributes").read_text().splitlines()
    patterns = [line.split()[0] for line in lines if line and not line.startswith("#")]
    assert [pattern for pattern in patterns if not tracked_files_matching(pattern)] == []


def tracked_files_matching(pattern):
    # Attributes and ignore rules have the same pattern syntax.
    return git("ls-files", "-z", "--cached", "--ignored", f"--exclude={pattern}")


def git(*arguments):
    """Return the fields that a git command prints with `-z`."""
    output = subprocess.check_output(["git", *arguments], cwd=ROOT, encoding="utf-8")
    return output.split("\0")[:-1]
