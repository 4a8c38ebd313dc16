"""The JavaScript passes oxlint (`.oxlintrc.json`, which forbids import cycles), tsc and Biome."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from support.processes.former_program import why_not

ROOT = Path(__file__).parents[3]
OXLINT = shutil.which("oxlint")
TSC = shutil.which("tsc")
BIOME = shutil.which("biome")
UNTYPED = Path(__file__).with_name("untyped_javascript.txt")


@pytest.mark.skipif(OXLINT is None, reason="needs oxlint: conda-forge's package oxlint, or npm's")
def test_the_linter_finds_nothing() -> None:
    command = [str(OXLINT), "--format=unix", "--deny-warnings", "web"]
    linted = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert linted.returncode == 0, linted.stdout + linted.stderr


@pytest.mark.skipif(BIOME is None, reason="needs biome: conda-forge's package biome, or npm's")
def test_new_scripts_are_formatted():
    if reason := why_not("1f3a1feb"):
        pytest.skip(reason)
    command = [ROOT / "scripts/format-javascript", "--check"]
    checked = subprocess.run(command, capture_output=True, text=True, check=False)
    assert checked.returncode == 0, f"run scripts/format-javascript\n{checked.stderr}"


@pytest.mark.skipif(TSC is None, reason="needs tsc: conda-forge's package typescript, or npm's")
def test_the_type_checker_finds_nothing_but_a_planted_error(tmp_path):
    """The planted error shows that tsc ran, found a new file by itself, and was strict."""
    copy_for_tsc(tmp_path)
    (tmp_path / "web/planted.js").write_text("/** @type {number} */\nexport const seats = null;\n")
    command = [str(TSC), "--pretty", "false"]
    checked = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    expected = r"web/planted\.js\(2,14\): error TS2322: .*\n"
    assert re.fullmatch(expected, checked.stdout), checked.stdout + checked.stderr


def copy_for_tsc(folder):
    """Copy the scripts. Exactly the listed ones say `@ts-nocheck` in the copy."""
    shutil.copy(ROOT / "tsconfig.json", folder)
    shutil.copytree(ROOT / "typings", folder / "typings")
    scripts = {path.relative_to(ROOT) for path in ROOT.glob("web/**/*.*js")}
    untyped = {Path(line) for line in UNTYPED.read_text().splitlines() if not line.startswith("#")}
    assert not untyped - scripts, f"moved or deleted; correct {UNTYPED.name}"
    for script in scripts:
        text = re.sub(rb"@ts-(no)?check", b"", (ROOT / script).read_bytes())
        if script in untyped:
            text = b"// @ts-nocheck\n" + text
        (folder / script).parent.mkdir(parents=True, exist_ok=True)
        (folder / script).write_bytes(text)
