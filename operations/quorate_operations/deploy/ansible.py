"""Building the package and running the playbook, with their output in a log."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from typing import Any

from quorate_client import LocalError, NotDone
from quorate_operations.cluster_folder import file_errors
from quorate_operations.deploy import hangup
from quorate_operations.deploy.bootstrap import cache, shipped, tool, wheel_of
from quorate_operations.deploy.machine import Machine
from quorate_operations.deploy.ssh import Server, server_path

_DEBIAN_PACKAGES = {"ssh": "openssh-client", "dpkg-deb": "dpkg"}
_STEPS = {
    "Finish an interrupted installation of packages": "  Installing the system's packages",
    "Copy the package": "  Unpacking Quorate",
    "Try the new version on a copy": "  Tried the new version on a copy of your data",
    "Wait until all other nodes are ready": "  Restarting a server",
    "Install the files that differ": "  Starting the services",
    "Configure Caddy's sites": "  Waiting for HTTPS",
}
"""The progress message for what follows each task. Ansible names a task once it has ended."""
_TASK = re.compile(r"TASK \[(?:quorate : )?(.*)\]")
_WARNING = re.compile(r'"msg": "(warning: .*?)(\\n|"$)')
_NO_LIBRARY = "warning: without TweetNaCl.js"
"""The last line of deploy/fetch-tweetnacl, if it fails."""
_FAILURE = re.compile(r"(?:fatal|failed): \[.*? => (\{.*)")
_INVITATION_LINK = re.compile(r"/invitation#[\w-]+")
_MAX_CAUSE_LENGTH = 1000
# Ends the process group $0 if its input ends without a line, as when this process is killed.
_WATCHDOG = 'read -r finished || kill -TERM "-$0"'


def require_programs(*programs: str) -> None:
    """Raise LocalError if this computer lacks `ssh` or `dpkg-deb`."""
    if missing := [program for program in programs if not shutil.which(program)]:
        packages = " ".join(_DEBIAN_PACKAGES[program] for program in missing)
        raise LocalError(
            f"this computer lacks {' and '.join(missing)}. On Debian and Ubuntu, run:"
            f" sudo apt-get install {packages}"
        )


@dataclass(frozen=True, slots=True)
class Tools:
    """This version's scripts and playbooks, which write to `log`. Everything raises NotDone."""

    log: Path
    report: Callable[[str], None]

    def build_package(self, machine: Machine, folder: Path | None = None) -> Path:
        """Return this version's package for a machine. The same files give the same revision."""
        require_programs("dpkg-deb")
        python = machine.python
        architecture = machine.architecture
        folder = folder or cache() / f"package-{python}-{architecture}"
        with tempfile.TemporaryDirectory() as scratch:
            wheel = wheel_of(None, Path(scratch))
            revision = _revision(wheel)
            pattern = f"quorate_*-{revision}+py{python}_{architecture}.deb"
            if not any(folder.glob(pattern)):
                self.report(f"Building Quorate for Python {python} on {architecture}")
                variables = {
                    "PYTHON_VERSION": python,
                    "ARCH": architecture,
                    "REVISION": revision,
                    "WHEEL": str(wheel),
                    "DIST": str(folder),
                    "UV": tool("uv", pypi="uv"),
                    "UV_PYTHON": sys.executable,
                }
                self._run("building the package", ["sh", "scripts/make-deb"], variables)
        return next(folder.glob(pattern))

    def read_host_list(self, file: Path) -> dict[str, dict[str, Any]]:
        """Return each node's variables in a host list, with any that its owner has added."""
        if not file.exists():
            return {}
        inventory = json.loads(self._output([_ansible("inventory"), "-i", str(file), "--list"]))
        nodes = inventory.get("quorate", {}).get("hosts", ())
        return {node: inventory["_meta"]["hostvars"].get(node, {}) for node in nodes}

    def play(
        self,
        playbook: str,
        host_list: Path,
        overrides: Mapping[str, str],
        server: Server | None = None,
    ) -> None:
        """Run a playbook, over the connection of `server` if the list has only that.

        It runs to its end even if the terminal closes.
        """
        quorate = shutil.which("quorate", path=f"{sys.prefix}/bin:{os.environ.get('PATH', '')}")
        command = [_ansible("playbook"), "-i", str(host_list), f"deploy/ansible/{playbook}.yml"]
        command += ["-e", json.dumps({"quorate_command": quorate, **overrides})]
        variables = {}
        sudo_password = ""
        if server is not None:
            variables["ANSIBLE_SSH_ARGS"] = shlex.join(server.options)
            sudo_password = server.password or ""
        if sudo_password:
            command.append("--become-password-file=-")
        activity = "the upgrade" if playbook == "upgrade" else "installing"
        with hangup.deferred():
            self._run(activity, command, variables, sudo_password)

    def _start(
        self, command: Sequence[str], variables: Mapping[str, str], stderr: int
    ) -> subprocess.Popen[str]:
        defaults = {
            "PATH": server_path(),
            "LC_ALL": "C.UTF-8",
            "ANSIBLE_CONFIG": str(shipped() / "ansible.cfg"),
            "ANSIBLE_STDOUT_CALLBACK": "default",
            "ANSIBLE_CALLBACK_RESULT_FORMAT": "json",
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_NOCOWS": "1",
        }
        with file_errors(command[0]):
            return subprocess.Popen(  # noqa: S603 - no shell
                command,
                cwd=shipped(),
                env={**os.environ, **defaults, **variables},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=stderr,
                text=True,
                errors="replace",
                start_new_session=True,  # see `hangup`
            )

    def _output(self, command: Sequence[str]) -> str:
        """Run a command without logging it, and return its output."""
        with self._start(command, {}, subprocess.PIPE) as process:
            output, _ = process.communicate()
        if process.returncode:  # its message could quote a line with a password
            raise NotDone(f"this command fails; run it to see why: {shlex.join(command)}")
        return output

    def _run(
        self,
        activity: str,
        command: Sequence[str],
        variables: Mapping[str, str] | None = None,
        stdin: str = "",
    ) -> None:
        """Run a command with its output in the log. An error says that `activity` failed."""
        with (
            self._start(command, variables or {}, subprocess.STDOUT) as process,
            _ended_if_abandoned(process),
        ):
            if process.stdin is not None:
                with suppress(BrokenPipeError), process.stdin:
                    process.stdin.write(stdin)
            lines = list(self._logged(process.stdout or ()))
        if process.returncode:
            raise NotDone(f"{activity} failed: {cause_of(lines)} (more in {self.log})")

    def _logged(self, lines: Iterable[str]) -> Iterator[str]:
        """Pass lines through, writing each to the log and reporting progress and warnings."""
        with file_errors(self.log), self.log.open("a", buffering=1) as log:
            for line in lines:
                log.write(_INVITATION_LINK.sub("/invitation#...", line))  # the link is a secret
                task = _TASK.match(line)
                if task and task[1] in _STEPS:
                    self.report(_STEPS[task[1]])
                if warning := _WARNING.search(line):
                    self.report(warning[1])
                elif line.startswith(_NO_LIBRARY):
                    self.report(line.strip())
                yield line


@contextmanager
def _ended_if_abandoned(process: subprocess.Popen[str]) -> Generator[None]:
    """End a session's programs if the block raises, as at Ctrl-C, or if this process is killed."""
    command = ["/bin/sh", "-c", _WATCHDOG, str(process.pid)]
    with subprocess.Popen(  # noqa: S603 - a fixed script
        command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True
    ) as watchdog:
        yield
        watchdog.communicate(b"finished\n")


def _ansible(program: str) -> str:
    """Return the path of one of Ansible's programs, after installing it if it is missing."""
    return tool(f"ansible-{program}", debian="ansible-core", pypi="ansible-core>=2.14")


def _revision(wheel: Path) -> str:
    """Return a Debian revision that depends only on the names and checksums of Quorate's files."""
    with zipfile.ZipFile(wheel) as archive:
        files = sorted(
            (entry.filename, entry.CRC)
            for entry in archive.infolist()
            if entry.filename.startswith("quorate_") and not entry.filename.endswith(".pyc")
        )
    digest = sha256(repr(files).encode()).hexdigest()
    return f"0.{digest[:12]}"


def cause_of(lines: Sequence[str]) -> str:
    """Return why a playbook or another program has failed, from its output, in one line."""
    lines = _output_of_failed_task(lines)
    errors = [line for line in lines if line.lower().startswith("error")]
    cause = errors[0] if errors else " ".join(lines[-3:])
    words = cause.removeprefix("error: ").split()
    return " ".join(words)[:_MAX_CAUSE_LENGTH]


def _output_of_failed_task(lines: Sequence[str]) -> Sequence[str]:
    """Return the message of the last task that failed, or all `lines` if they show none."""
    for line in reversed(lines):
        failure = _FAILURE.match(line)
        if failure is None:
            continue
        with suppress(ValueError):
            result = json.loads(failure[1])
            return str(result.get("stderr") or result.get("msg")).splitlines()
    return lines
