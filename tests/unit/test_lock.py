"""The locks that the image is built from: `scripts/lock` makes them of pyproject.toml."""

import os
import re
import shutil
import subprocess
import tomllib
from datetime import date
from pathlib import Path
from typing import Any

import pytest
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[2]
PROJECT: dict[str, Any] = tomllib.loads((ROOT / "pyproject.toml").read_text())
LOCKS = ["requirements.lock", "requirements-build.lock"]


def locked(name: str) -> dict[str, str]:
    return dict(re.findall(r"^([a-z0-9-]+)==([^ ]+)", (ROOT / name).read_text(), re.MULTILINE))


@pytest.mark.parametrize(
    ("name", "table", "key"),
    [(LOCKS[0], "project", "dependencies"), (LOCKS[1], "build-system", "requires")],
)
def test_a_lock_has_what_the_project_asks_for(name: str, table: str, key: str) -> None:
    versions = locked(name)
    for each in map(Requirement, PROJECT[table][key]):
        assert each.name in versions, f"{each.name} is not in {name}: run scripts/lock"
        assert each.specifier.contains(versions[each.name]), f"{each} is not met: run scripts/lock"


@pytest.mark.parametrize("name", LOCKS)
def test_every_package_of_a_lock_has_hashes_and_none_an_address(name: str) -> None:
    text = (ROOT / name).read_text()
    entries = re.findall(r"^[a-z].*(?:\n .*)*", text, re.MULTILINE)
    assert len(entries) == len(locked(name))
    assert all("--hash=sha256:" in entry for entry in entries)
    assert not re.search(r"://|--index|--find-links|@", text)


def test_the_wheel_has_every_public_contract() -> None:
    included = PROJECT["tool"]["hatch"]["build"]["targets"]["wheel"]["force-include"]
    contracts = [each.relative_to(ROOT) for each in ROOT.glob("proto/**/*.proto")]
    missing = [each for each in contracts if not any(map(each.is_relative_to, included))]
    assert {each.parts[2] for each in missing} == {"internal"}


def test_the_image_is_made_of_every_room() -> None:
    rooms = PROJECT["tool"]["hatch"]["build"]["targets"]["wheel"]["packages"]
    kept = (ROOT / ".dockerignore").read_text().splitlines()
    assert {f"!{room.partition('/')[0]}" for room in rooms} <= set(kept)


def test_the_wheel_has_the_manual_wherever_it_is_built() -> None:
    included = PROJECT["tool"]["hatch"]["build"]["targets"]["wheel"]["force-include"]
    assert included["docs"] == "quorate_operations/shipped/docs"
    assert "!docs" in (ROOT / ".dockerignore").read_text().splitlines()


@pytest.mark.parametrize("name", ["typer", "uvicorn"])
def test_a_library_whose_internals_are_used_is_held_to_one_minor_version(name):
    [wanted] = (r for r in map(Requirement, PROJECT["project"]["dependencies"]) if r.name == name)
    major, minor, *_ = locked(LOCKS[0])[name].split(".")
    assert not wanted.specifier.contains(f"{major}.{int(minor) + 1}.0")


def test_the_guides_install_the_locked_versions():
    """`pip install --upgrade quorate` would keep every library that is new enough."""
    guides = ROOT.glob("docs/operations/**/*.md")
    lines = re.findall(r"^ *\S*pip install .*", "".join(map(Path.read_text, guides)), re.MULTILINE)
    pinned = ("--force-reinstall wheels/*.whl", "--requirement requirements.lock", "--no-deps")
    assert lines
    assert [line for line in lines if not any(way in line for way in pinned)] == []


def test_no_pillow_with_known_faults_in_reading_photos_is_allowed():
    requirements = map(Requirement, PROJECT["project"]["dependencies"])
    [pillow] = (requirement for requirement in requirements if requirement.name == "pillow")
    assert not pillow.specifier.contains("13.0.0")


def test_the_images_base_follows_pythons_patches_and_gets_debians_fixes_and_time_zones():
    dockerfile = (ROOT / "Dockerfile").read_text()
    assert re.search(r"^ARG DEFAULT_BASE_IMAGE=python:3\.\d+-", dockerfile, re.MULTILINE)
    _, _, after_date = dockerfile.partition("\nARG REFRESHED=")
    assert re.search(r"apt-get -qq upgrade.*\n.*apt-get -qq install .* tzdata ", after_date)


def test_make_refresh_renews_the_locks_and_the_base(tmp_path):
    shutil.copy(ROOT / "Makefile", tmp_path)
    dockerfile = tmp_path / "Dockerfile"
    current = (ROOT / "Dockerfile").read_text()
    dockerfile.write_text(re.sub("REFRESHED=.*", "REFRESHED=2001-01-01", current))
    scripts = tmp_path / "scripts"
    scripts.mkdir()
    for name in ("lock", "docker"):  # the real ones ask registries
        (scripts / name).write_text(f'#!/bin/sh\necho {name} "$@"\n')
        (scripts / name).chmod(0o755)

    environment = {"PATH": f"{scripts}:{os.environ['PATH']}"}
    calls = subprocess.check_output(["make", "refresh"], cwd=tmp_path, env=environment, text=True)

    images = re.findall(r"^ARG DEFAULT_\w+_IMAGE=(.+)", current, re.MULTILINE)
    assert calls.splitlines() == ["lock", *(f"docker pull {image}" for image in images)]
    [refreshed] = re.findall("REFRESHED=(.*)", dockerfile.read_text())
    assert date.fromisoformat(refreshed).year > 2001
    assert "`make refresh`" in (ROOT / "CONTRIBUTING.md").read_text().partition("## Releasing")[2]


def test_both_locks_are_checked_against_advisories_each_week():
    workflow = (ROOT / ".github/workflows/advisories.yml").read_text()
    assert re.search(r'cron: "\d+ \d+ \* \* \d"', workflow)
    assert "run: make advisories" in workflow
    [audit] = re.findall(r"bin/pip-audit .*", (ROOT / "Makefile").read_text())
    assert re.findall(r"-r (\S+)", audit) == LOCKS
