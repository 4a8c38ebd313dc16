"""Each platform of the manual can install the libraries without a compiler."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
LOCKED = ("--require-hashes", "--requirement", "requirements.lock")
UNLOCKED = ("--requirement", "pyproject.toml")


@pytest.mark.extended
@pytest.mark.parametrize("python", ["3.11", "3.12", "3.13", "3.14"])
@pytest.mark.parametrize(
    ("platform", "requirements"),
    [
        ("x86_64-manylinux_2_36", LOCKED),
        ("aarch64-manylinux_2_36", LOCKED),
        ("x86_64-pc-windows-msvc", LOCKED),
        ("aarch64-apple-darwin", LOCKED),
        ("x86_64-apple-darwin", UNLOCKED),  # as docs/guides/windows-and-macos.md says
    ],
    ids=["linux-amd64", "linux-arm64", "windows", "mac", "intel-mac"],
)
def test_a_platform_has_a_wheel_of_every_library(platform, requirements, python, tmp_path):
    """It asks the package index. PySyncObj has no wheel, and is pure Python."""
    command = [sys.executable, "-m", "uv", "pip", "install", "--dry-run", "--target", tmp_path]
    command += ["--python-platform", platform, "--python-version", python]
    command += ["--only-binary", ":all:", "--no-binary", "pysyncobj", *requirements]
    environment = {"UV_SYSTEM_CERTS": "1", **os.environ}
    ran = subprocess.run(
        command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False
    )
    assert ran.returncode == 0, ran.stderr
