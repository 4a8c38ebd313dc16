"""Building the package and running the playbook, with their output in a log."""

import json
import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from importlib.metadata import distribution
from pathlib import Path
from typing import Any, Self
from urllib.parse import unquote

from quorate_client import LocalError, NotDone
from quorate_operations.cluster_folder import file_errors
from quorate_operations.move.machine import NODE, Machine
from quorate_operations.move.ssh import Server

PLAYBOOK = "deploy/ansible/install.yml"
_CHECKOUT = Path(__file__).parents[3]
_DEBIAN_PACKAGES = {"ssh": "openssh-client", "dpkg-deb": "dpkg"}
_PACKAGED = ("*/quorate_*/**/*", "deploy/*.service", "deploy/debian/*", "requirements.lock")
_STEPS = {
    "Copy the package": "  Installing the package",
    "Install the files that differ": "  Starting the services",
    "Configure Caddy's sites": "  Waiting for HTTPS",
}
"""What the playbook does after a task. Ansible names a task once it has ended."""
_FAILURE = re.compile(r"(?:fatal|failed): \[.*? => (\{.*)")


@dataclass(frozen=True, slots=True)
class Tools:
    """The programs of a `checkout` of Quorate, which write to `log`. Everything raises NotDone."""

    checkout: Path
    log: Path
    report: Callable[[str], None]

    @classmethod
    def find(cls, log: Path, report: Callable[[str], None]) -> Self:
        """Find the checkout that this program runs from, or was installed from by pip.

        Raises LocalError if there is none, or this computer lacks a program.
        """
        if missing := [program for program in _DEBIAN_PACKAGES if not shutil.which(program)]:
            packages = " ".join(_DEBIAN_PACKAGES[program] for program in missing)
            raise LocalError(
                f"this computer lacks {' and '.join(missing)}. On Debian and Ubuntu, run:"
                f" sudo apt-get install {packages}"
            )
        origin = json.loads(distribution("quorate").read_text("direct_url.json") or "{}")
        folders = [_CHECKOUT]
        if "dir_info" in origin:
            folders.append(Path(unquote(origin["url"].removeprefix("file://"))))
        for folder in folders:
            if (folder / PLAYBOOK).exists():
                return cls(folder, log, report)
        raise LocalError(
            "a move builds the server's package from Quorate's source, which this installation"
            " lacks. In a checkout of this version, run `make venv`, and then this command as"
            " .venv/bin/quorate"
        )

    @property
    def probe(self) -> Path:
        """The script that describes a machine."""
        return self.checkout / "deploy/ansible/roles/quorate/files/probe.sh"

    @property
    def _path(self) -> str:
        return f"{os.environ.get('PATH', os.defpath)}:{self.checkout}/.venv/bin"

    def install_missing(self) -> None:
        """Set up the checkout's `.venv` and Ansible, unless they are there."""
        if not (self.checkout / ".venv/bin/quorate").exists():
            self.report(f"Setting up {self.checkout}/.venv")
            self._run("setting up .venv", ["scripts/make-venv"])
        if not shutil.which("ansible-playbook", path=self._path):
            self.report(f"Installing Ansible in {self.checkout}/.venv")
            pip = [".venv/bin/python", "-m", "pip", "install", "ansible-core>=2.14"]
            self._run("installing Ansible", pip)

    def build_package(self, machine: Machine) -> None:
        """Build the package for a machine, unless `dist` has a current one."""
        files = (path for pattern in _PACKAGED for path in self.checkout.glob(pattern))
        sources = (path for path in files if path.is_file() and path.suffix != ".pyc")
        changed = max(path.stat().st_mtime for path in sources)
        for package in self.checkout.glob(f"dist/quorate_*_{machine.architecture}.deb"):
            depends = self._output(["dpkg-deb", "--field", str(package), "Depends"])
            if depends.startswith(f"python{machine.python},") and package.stat().st_mtime > changed:
                return
        self.report(f"Building Quorate for Python {machine.python} on {machine.architecture}")
        target = {"PYTHON_VERSION": machine.python, "ARCH": machine.architecture}
        self._run("building the package", ["scripts/make-deb"], target)

    def read_host_list(self, file: Path) -> dict[str, Any]:
        """Return the variables in a host list, with any that its owner has added."""
        if not file.exists():
            return {}
        self.install_missing()
        found: dict[str, Any] = json.loads(
            self._output(["ansible-inventory", "-i", str(file), "--host", NODE])
        )
        return found

    def install(self, server: Server, host_list: Path, overrides: Mapping[str, str]) -> None:
        """Run the playbook over the server's connection."""
        command = ["ansible-playbook", "-i", str(host_list), PLAYBOOK, "-e", json.dumps(overrides)]
        if server.password is not None:
            command.append("--become-password-file=-")
        variables = {"ANSIBLE_SSH_ARGS": shlex.join(server.options)}
        self._run("installing", command, variables, server.password or "")

    def _start(
        self, command: Sequence[str], variables: Mapping[str, str], errors: int
    ) -> subprocess.Popen[str]:
        own = {
            "PATH": self._path,
            "LC_ALL": "C.UTF-8",
            "ANSIBLE_CONFIG": str(self.checkout / "ansible.cfg"),
            "ANSIBLE_STDOUT_CALLBACK": "default",
            "ANSIBLE_CALLBACK_RESULT_FORMAT": "json",
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_NOCOWS": "1",
        }
        with file_errors(command[0]):
            return subprocess.Popen(  # noqa: S603 - no shell
                command,
                cwd=self.checkout,
                env={**os.environ, **own, **variables},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
                errors="replace",
            )

    def _output(self, command: Sequence[str]) -> str:
        with self._start(command, {}, subprocess.PIPE) as process:
            output = process.communicate()[0]
        if process.returncode:  # its message could quote a line with a password
            raise NotDone(f"this command fails; run it to see why: {shlex.join(command)}")
        return output

    def _run(
        self,
        what: str,
        command: Sequence[str],
        variables: Mapping[str, str] | None = None,
        given: str = "",
    ) -> None:
        with self._start(command, variables or {}, subprocess.STDOUT) as process:
            try:
                if process.stdin is not None:
                    with suppress(BrokenPipeError), process.stdin:
                        process.stdin.write(given)
                lines = list(self._logged(process.stdout or ()))
            except BaseException:
                process.terminate()
                raise
        if process.returncode:
            raise NotDone(f"{what} failed: {cause_of(lines)} (more in {self.log})")

    def _logged(self, lines: Iterable[str]) -> Iterator[str]:
        with file_errors(self.log), self.log.open("a", buffering=1) as log:
            for line in lines:
                log.write(re.sub(r"/invitation#[\w-]+", "/invitation#...", line))
                if (task := re.match(r"TASK \[quorate : (.*)\]", line)) and task[1] in _STEPS:
                    self.report(_STEPS[task[1]])
                yield line


def cause_of(lines: Sequence[str]) -> str:
    """Return why a playbook or another program has failed, from its output."""
    for found in filter(None, map(_FAILURE.match, reversed(lines))):
        with suppress(ValueError):
            result = json.loads(found[1])
            lines = str(result.get("stderr") or result.get("msg")).splitlines()
            break
    errors = [line for line in lines if line.lower().startswith("error")]
    return " ".join(" ".join(errors[:1] or lines[-3:]).removeprefix("error: ").split())[:1000]
