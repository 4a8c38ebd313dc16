"""Quorate as it was at an earlier commit, unpacked from git history for compatibility tests.

It is run as a process and never imported. It uses the libraries that are installed for the tests,
and reports its own version.
"""

import os
import subprocess
import sys
import tomllib
from functools import cache
from pathlib import Path

from quorate_operations.provision import Plan

REPOSITORY = Path(__file__).parents[3]
BEFORE_ROSTERS = "1430a251789300e7ccdfda09a2c8e41b045c91e2"
"""Version 0.1.0, the last commit whose settings files listed the cluster's members."""
NEWEST_RELEASE = "10084880"
"""Every test of a rolling upgrade starts from it."""
_NOT_PROGRAM = (":!tests", ":!docs", ":!benchmarks")
_GIT = ("git", "-C", str(REPOSITORY))


@cache
def why_not(commit: str = BEFORE_ROSTERS) -> str:
    """Return why the commit is not available in this checkout, or "" if it is."""
    try:
        subprocess.run([*_GIT, "cat-file", "-e", commit], capture_output=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        return f"no commit {commit[:7]} here: a shallow clone, or an export"
    return ""


class FormerProgram:
    """An earlier version, unpacked into `folder`. Check `why_not` first.

    With `whole`, the folder also has that version's tests, manual and benchmarks.
    """

    def __init__(self, folder: Path, commit: str = BEFORE_ROSTERS, *, whole: bool = False) -> None:
        archive = [*_GIT, "archive", commit, "--", *(() if whole else _NOT_PROGRAM)]
        packed = subprocess.run(archive, capture_output=True, check=True)
        folder.mkdir()
        subprocess.run(["tar", "x", "-C", str(folder)], input=packed.stdout, check=True)
        settings = tomllib.loads((folder / "pyproject.toml").read_text())
        self.version: str = settings["project"]["version"]
        _write_metadata(folder, self.version, settings["project"]["scripts"])
        roots = settings["tool"]["hatch"]["build"]["dev-mode-dirs"]
        paths = [folder, *(folder / root for root in roots)]
        self._path = os.pathsep.join(map(str, paths))
        self.environment = {"PYTHONPATH": self._path}
        """With these variables, `support.processes.programs` runs the earlier program."""
        self.prefix = ("env", f"PYTHONPATH={self._path}")
        """A command prefix that makes this Python run the earlier program."""
        self.python = (*self.prefix, sys.executable)
        """The command that starts a Python with the earlier packages."""
        module, function = settings["project"]["scripts"]["quorate"].split(":")
        self.main = f"from {module} import {function}; raise SystemExit({function}())"
        """The Python code of the earlier `quorate` command."""
        self.quorate = (*self.python, "-c", self.main)

    def run(self, *arguments: str) -> None:
        """Run `quorate` with these arguments."""
        subprocess.run([*self.quorate, *arguments], check=True, stdout=subprocess.DEVNULL)

    def make_cluster(self, folder: Path, plan: Plan) -> None:
        """Lay out a cluster's folder as that version did."""
        first_node = plan.nodes[0]
        flags = [f"--client-port={first_node.client_port}", f"--peer-port={first_node.peer_port}"]
        flags += ["--lab"] if plan.lab else [f"--officer-port={first_node.officer_port}"]
        self.run("init", str(folder), f"--nodes={len(plan.nodes)}", *flags)


def _write_metadata(folder: Path, version: str, scripts: dict[str, str]) -> None:
    """Write the package's metadata. Without it, the program would report today's version."""
    metadata = folder / f"quorate-{version}.dist-info" / "METADATA"
    metadata.parent.mkdir()
    metadata.write_text(f"Metadata-Version: 2.1\nName: quorate\nVersion: {version}\n")
    lines = ["[console_scripts]", *map(" = ".join, scripts.items())]
    metadata.with_name("entry_points.txt").write_text("\n".join(lines))
