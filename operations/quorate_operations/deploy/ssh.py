"""Running commands as root on a server: this machine, or another one over SSH.

Commands and playbooks share one SSH connection, so a password or a key's passphrase is typed once.
The password of sudo passes only through pipes.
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
_SSH_FAILED = 255  # the exit status of `ssh` itself, as opposed to the remote command's
_NOT_FOUND = 127  # a shell's exit status for an unknown command
_MAX_LINE_LENGTH = 500


@dataclass(frozen=True, slots=True)
class Login:
    """Where SSH logs in. A field that is None comes from the user's own SSH configuration."""

    host: str
    user: str | None = None
    port: int | None = None

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse `[USER@]HOST[:PORT]`. Raises LocalError."""
        match = _LOGIN.fullmatch(text)
        port = int(match["port"]) if match and match["port"] else None
        if match is None or not (port is None or 1 <= port <= MAX_PORT):
            raise LocalError(
                "write the server as you@vote.example.org, or as you@vote.example.org:2222 for"
                " another SSH port"
            )
        return cls(match["host"] or match["v6"], match["user"], port)

    def __str__(self) -> str:
        user = f"{self.user}@" if self.user else ""
        host = f"[{self.host}]" if ":" in self.host else self.host
        port = f":{self.port}" if self.port else ""
        return f"{user}{host}{port}"


@dataclass(frozen=True, slots=True)
class Server:
    """A server on which commands can run as root."""

    login: Login
    options: tuple[str, ...]
    """The options with which `ssh` uses the open connection. They are empty for this machine."""
    as_root: tuple[str, ...] = ()
    """The words that go before a command to run it as root, such as `sudo -n`."""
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
            self._ssh(command),
            stdin=pipe,
            stdout=pipe,
            stderr=pipe,
            text=True,
            errors="replace",
            start_new_session=True,  # neither Ctrl-C nor a closed terminal ends it halfway
        )
        if self.password is not None and process.stdin is not None:
            print(self.password, file=process.stdin, flush=True)
        return process

    def _ssh(self, *words: str) -> list[str]:
        """Return the command line that runs `words` on the server."""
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
    """Log in, and become root. A `login` of None is this machine. Raises LocalError and NotDone."""
    if login is None:
        yield _with_root(Server(Login("this server"), ()), ask_secret)
        return
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        shared = ("ControlMaster=auto", "ControlPersist=20m", f"ControlPath={folder}/ssh")
        server = Server(login, tuple(f"-o{option}" for option in (*_OPTIONS, *shared)))
        try:
            yield _with_root(server, ask_secret)
        finally:
            server.attempt("-O", "exit")  # closes the shared connection


def _with_root(server: Server, ask_secret: Callable[[str], str]) -> Server:
    """Return `server` set up to act as root: directly, by sudo, or by sudo with a password."""
    user_id = server.attempt("id -u")
    if user_id.returncode == _SSH_FAILED:
        raise login_error(server.login, user_id.stderr)
    if _last_line(user_id.stdout) == "0":
        return server
    status = server.attempt("sudo -k -n true").returncode
    if status == 0:
        return replace(server, as_root=("sudo", "-n"))
    advice = f"log in as root: {replace(server.login, user='root')}"
    if status == _NOT_FOUND:
        raise LocalError(f"{server.login.host} has no sudo; install it there, or {advice}")
    password = ask_secret(f"Password for sudo on {server.login}: ")
    server = replace(server, as_root=("sudo", "-k", "-S", "-p", ""), password=password)
    try:
        server.run("true")
    except NotDone:
        raise LocalError(
            f"sudo on {server.login.host} refuses this password or this user; try again, or"
            f" {advice}"
        ) from None
    return server


def login_error(login: Login, errors: str) -> LocalError | NotDone:
    """Return the error for a failed login, from the `errors` that `ssh` has printed."""
    if "HOST IDENTIFICATION HAS CHANGED" in errors:
        known_host = f"[{login.host}]:{login.port}" if login.port not in {None, 22} else login.host
        suggestion = re.search(r"^[ \t]*(ssh-keygen -f .+)$", errors, re.MULTILINE)
        forget = (
            suggestion[1].strip() if suggestion else shlex.join(["ssh-keygen", "-R", known_host])
        )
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
    lines = text.strip().split("\n")
    return lines[-1].strip()[:_MAX_LINE_LENGTH]
