"""Commands as root on a server, which is this machine or one SSH connection that playbooks share.

So a password or a key's passphrase is typed once. That of sudo passes only through pipes.
"""

import os
import re
import shlex
import subprocess
import tempfile
from collections.abc import Callable, Generator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Self

from quorate_client import LocalError, NotDone
from quorate_common.address import MAX_PORT

_LOGIN = re.compile(
    r"(?:(?P<user>\w[\w.-]{0,63})@)?"
    r"(?:(?P<host>\w[\w.-]{0,252})|\[(?P<v6>[0-9a-fA-F:.]{2,45})\])(?::(?P<port>\d{1,5}))?",
    re.ASCII,
)
_OPTIONS = ("StrictHostKeyChecking=accept-new", "ServerAliveInterval=10", "ConnectTimeout=20")
_SSH_FAILED = 255
_NOT_FOUND = 127


@dataclass(frozen=True, slots=True)
class Login:
    """Where SSH logs in. It takes what is None from the user's own configuration."""

    host: str
    user: str | None = None
    port: int | None = None

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse `[USER@]HOST[:PORT]`. Raises LocalError."""
        found = _LOGIN.fullmatch(text)
        port = int(found["port"]) if found and found["port"] else None
        if found is None or not (port is None or 1 <= port <= MAX_PORT):
            raise LocalError(
                "write the server as you@vote.example.org, or as you@vote.example.org:2222 for"
                " another SSH port"
            )
        return cls(found["host"] or found["v6"], found["user"], port)

    def __str__(self) -> str:
        user = f"{self.user}@" if self.user else ""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{user}{host}{f':{self.port}' if self.port else ''}"


@dataclass(frozen=True, slots=True)
class Server:
    """An open connection. `options` let another `ssh` use it. This machine has none."""

    login: Login
    options: tuple[str, ...]
    as_root: tuple[str, ...] = ()
    password: str | None = field(default=None, repr=False)

    def run(self, script: str, *arguments: str, given: str = "") -> str:
        """Run a script as root on the input `given`, and return its output. Raises NotDone."""
        with self.start(script, *arguments) as process:
            output, errors = process.communicate(given)
        if process.returncode:
            raise NotDone(f"a command failed on {self.login.host}: {_last_line(errors)}")
        return output

    def start(self, script: str, *arguments: str) -> subprocess.Popen[str]:
        """Start a shell script as root, with pipes for its input and output."""
        command = shlex.join([*self.as_root, "sh", "-c", script, "sh", *arguments])
        pipe = subprocess.PIPE
        process = subprocess.Popen(  # noqa: S603 - no shell here, and quoted for the one there
            self._ssh(command), stdin=pipe, stdout=pipe, stderr=pipe, text=True, errors="replace"
        )
        if self.password is not None and process.stdin is not None:
            print(self.password, file=process.stdin, flush=True)
        return process

    def _ssh(self, *words: str) -> list[str]:
        if not self.options:
            return ["env", "--chdir=/", f"PATH={server_path()}", "sh", "-c", *words]
        user = ["-l", self.login.user] if self.login.user else []
        port = ["-p", str(self.login.port)] if self.login.port else []
        return ["ssh", "-T", *self.options, *user, *port, self.login.host, *words]

    def attempt(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Run `ssh` with these words after the host, as the user who logs in."""
        return subprocess.run(  # noqa: S603 - no shell
            self._ssh(*words),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
        )


def server_path() -> str:
    """Return a PATH on which `quorate` is the installed one, which the services' users can run."""
    return f"/opt/quorate/bin:{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin"


@contextmanager
def connect(login: Login | None, ask_secret: Callable[[str], str]) -> Generator[Server]:
    """Log in, and find the way to root. None is this machine. Raises LocalError and NotDone."""
    if login is None:
        yield _with_root(Server(Login("this server"), ()), ask_secret)
        return
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        shared = ("ControlMaster=auto", "ControlPersist=20m", f"ControlPath={folder}/ssh")
        server = Server(login, tuple(f"-o{option}" for option in (*_OPTIONS, *shared)))
        try:
            yield _with_root(server, ask_secret)
        finally:
            server.attempt("-O", "exit")


def _with_root(server: Server, ask_secret: Callable[[str], str]) -> Server:
    first = server.attempt("id -u")
    if first.returncode == _SSH_FAILED:
        raise login_error(server.login, first.stderr)
    if _last_line(first.stdout) == "0":
        return server
    status = server.attempt("sudo -k -n true").returncode
    if status == 0:
        return replace(server, as_root=("sudo", "-n"))
    as_root = f"log in as root: {replace(server.login, user='root')}"
    if status == _NOT_FOUND:
        raise LocalError(f"{server.login.host} has no sudo; install it there, or {as_root}")
    password = ask_secret(f"Password for sudo on {server.login}: ")
    server = replace(server, as_root=("sudo", "-k", "-S", "-p", ""), password=password)
    try:
        server.run("true")
    except NotDone:
        raise LocalError(
            f"sudo on {server.login.host} refuses this password or this user; try again, or"
            f" {as_root}"
        ) from None
    return server


def login_error(login: Login, errors: str) -> LocalError | NotDone:
    """Explain what `ssh` has printed."""
    if "HOST IDENTIFICATION HAS CHANGED" in errors:
        known = f"[{login.host}]:{login.port}" if login.port not in {None, 22} else login.host
        advised = re.search(r"^[ \t]*(ssh-keygen -f .+)$", errors, re.MULTILINE)
        forget = advised[1].strip() if advised else shlex.join(["ssh-keygen", "-R", known])
        return LocalError(
            f"{login.host} has another SSH key than this computer remembers. That is expected only"
            " if the server is new or was reinstalled. If so, forget the old key with this command,"
            f" and try again: {forget}"
        )
    if "Permission denied" in errors:
        if "SUDO_USER" in os.environ and "SSH_AUTH_SOCK" not in os.environ:
            return LocalError(
                f"{login} refuses your login; sudo hides your SSH key, so leave it out"
            )
        return LocalError(f"{login} refuses your login; check the user's name, and your SSH key")
    return NotDone(f"cannot reach {login} over SSH: {_last_line(errors)}")


def _last_line(text: str) -> str:
    return text.strip().rpartition("\n")[2].strip()[:500]
