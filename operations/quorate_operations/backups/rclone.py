"""Running rclone, 1.60 or newer, against an off-site target.

Rule 1: credentials reach rclone through its environment or standard input, and no error has them.
Rule 2: for a URL, rclone reads no configuration and looks for no credentials of its own.
Rule 3: every call ends: when the target is silent for IDLE_S, or at a deadline that grows with the
file's size.
Rule 4: an SFTP server must show the host key that it had at first use.
Rule 5: every run is a login, and SFTP servers ban addresses that log in often. So runs are few.
"""

import asyncio
import json
import os
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from subprocess import PIPE
from urllib.parse import quote

from quorate_client import LocalError
from quorate_client.files.io import write_file
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_operations.backups.target import OWN_REMOTE, Target
from quorate_operations.cluster_folder import file_errors

IDLE_S = 15
DEADLINE_S = 20.0
MIN_BYTES_PER_S = 20_000
MAX_REASON_LENGTH = 300
_FLAGS = (
    f"--contimeout={IDLE_S}s",
    f"--timeout={IDLE_S}s",
    "--retries=1",
    "--low-level-retries=2",
    "--log-level=ERROR",
    "--ask-password=false",
    "--stats=0",
    "--checkers=1",  # each further one would log in
    "--transfers=1",
    "--s3-no-head",  # 1.60 asks for the upload's version, which R2 refuses; we read it back anyway
)
_INHERITED = re.compile(r"PATH|HOME|TMPDIR|SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY", re.IGNORECASE)
"""The environment variables that rclone may see (rule 2)."""
_REGION = re.compile(r"s3[.-]([a-z]+(?:-[a-z]+)+-\d+)\.")
"""The region in a host name such as `s3.eu-central-1.amazonaws.com`."""
_LOG_PREFIX = re.compile(r"(?m)^[\d/]{10} [\d:]{8} (?:[A-Z]+ ?: )?")
"""The date, time and level with which rclone begins each message."""
_NOISE = re.compile(
    r"(?i)Attempt 1/1 failed with \d+ errors and:|(request|host) ?id: [^\s,]*,?"
    r"|(?<!\S)\S+\.upload\b\S*"
)
"""Parts of rclone's messages that say nothing, or differ at each attempt."""
_NOT_FOUND = (3, 4)  # rclone's exit statuses for a folder and a file
_SSH_PORT = 22
_PACKAGES = {"rclone": "rclone", "ssh-keyscan": "openssh-client"}
_REASONS = {
    "knownhosts: key mismatch": (
        "its host key has changed. If the server was reinstalled, delete {known_hosts}"
    ),
    "knownhosts: key is unknown": "its host key is not in {known_hosts}",
    "passphrase protected": "the key has a passphrase; use a key without one",
    "unable to authenticate|SignatureDoesNotMatch|InvalidAccessKeyId|StatusCode: 403|401 Unauth": (
        "it refuses the user, password or key"
    ),
    "(?m)^(?=.*(?i:mkdir|put|update|create)).*permission denied": (
        "the user may not write there; for SFTP, a folder in the user's home begins with /~/"
    ),
    "connection refused": "it refuses connections; check the host and port, and that it runs",
    "no such host": "its host name was not found",
    "i/o timeout|timeout awaiting|handshake timeout": "it does not answer",
    "(?i:no space left|507 Insufficient Storage|quota ?exceeded)": "it is full",
}
"""Plain words for the usual failures, by a pattern in rclone's message."""


class NotFoundError(LocalError):
    """The target answered, and has no such folder or file."""


class Rclone:
    """The files in a target's folder. Every method raises LocalError.

    `pins` is a folder of this machine for the host keys of SFTP servers.
    """

    def __init__(self, target: Target, pins: Path, *, makes_parents: bool = True) -> None:
        self.target = target
        self._makes_parents = makes_parents  # of `pins`; a scheduler must not remake its folder
        if named := target.options.get("known_hosts"):
            self._known_hosts = Path(os.path.expanduser(named))  # noqa: PTH111 - never raises
        else:
            self._known_hosts = pins / f"host-key-{quote(target.address, safe='')}"
        self._obscured = ""  # the password in rclone's own encoding, once it is needed

    async def list(self, *more_flags: str) -> dict[str, int]:
        """Return the files' sizes by their names."""
        flags = ("--files-only", "--no-modtime", "--no-mimetype", *more_flags)
        output = await self._rclone("lsjson", *flags, self._path())
        try:
            return {str(entry["Name"]): int(entry["Size"]) for entry in json.loads(output)}
        except (ValueError, LookupError, TypeError):
            raise self._error("rclone's list of its files cannot be read") from None

    async def make_folder(self) -> None:
        """Make the folder, and an S3 bucket."""
        await self._rclone("mkdir", "--s3-no-check-bucket=false", self._path())

    async def write(self, name: str, content: bytes) -> None:
        """Create or replace a file."""
        size = len(content)
        await self._rclone("rcat", f"--size={size}", self._path(name), stdin=content, size=size)

    async def read(self, name: str, size: int) -> bytes:
        """Return at most `size` bytes of a file."""
        return await self._rclone("cat", f"--head={max(size, 1)}", self._path(name), size=size)

    async def rename(self, name: str, new_name: str, size: int) -> None:
        """Rename a file. S3 copies it, which takes longer with its `size`."""
        folder = self._path()
        await self._rclone(  # not `moveto`, which logs in twice
            "rc",
            "--loopback",
            "--ignore-times",
            "operations/movefile",
            f"srcFs={folder}",
            f"srcRemote={name}",
            f"dstFs={folder}",
            f"dstRemote={new_name}",
            size=size,
        )

    async def delete(self, *names: str) -> None:
        """Delete files, unless they are gone already."""
        if not names:
            return
        try:
            lines = "".join(f"{name}\n" for name in names).encode()
            await self._rclone("delete", "--files-from-raw=-", self._path(), stdin=lines)
        except LocalError:
            remaining = await self.list()
            if remaining.keys() & names:  # otherwise another scheduler has deleted them
                raise

    async def keeps_deleted(self, name: str) -> bool:
        """Return whether a bucket is seen to keep old versions, such as of this deleted file."""
        if self.target.kind not in {"s3", OWN_REMOTE}:
            return False
        with suppress(LocalError):  # the provider may lack either call, or deny it to this key
            versions = await self.list("--s3-versions", "--b2-versions")
            return any(name in version for version in versions)
        with suppress(LocalError):
            return b"Enabled" in await self._rclone("backend", "versioning", self._path())
        return False

    def _path(self, name: str = "") -> str:
        """Return rclone's path of a file, or of the folder itself."""
        folder = self.target.path
        if self.target.kind == "sftp":
            is_in_home = folder.partition("/")[0] == "~"
            folder = folder[len("~/") :] if is_in_home else f"/{folder}"
        if self.target.kind != OWN_REMOTE:
            folder = f"offsite:{folder}"  # the remote that `_environment` defines
        if not name or folder.endswith((":", "/")):
            return folder + name
        return f"{folder}/{name}"

    async def _rclone(self, *words: str, stdin: bytes = b"", size: int = 0) -> bytes:
        command = ("rclone", *_FLAGS, *words)
        environment = await self._environment()
        return await self._run(command, environment, stdin, DEADLINE_S + size / MIN_BYTES_PER_S)

    async def _environment(self) -> dict[str, str]:
        """Return rclone's environment. For a URL, it defines the remote `offsite`."""
        if self.target.kind == OWN_REMOTE:
            return dict(os.environ)
        settings = {"type": self.target.kind, **await self._settings()}
        environment = _bare_environment()
        for name, value in settings.items():
            environment[f"RCLONE_CONFIG_OFFSITE_{name.upper()}"] = value
        environment["RCLONE_S3_NO_CHECK_BUCKET"] = "true"  # a key for one bucket may not create it
        return environment

    async def _settings(self) -> dict[str, str]:
        """Return the remote's settings, under the names of rclone's configuration."""
        target = self.target
        protocol = "http" if target.is_plaintext else "https"
        url = f"{protocol}://{target.address}"
        if target.kind == "s3":
            return self._s3_settings(url)
        if target.password and not self._obscured:
            command = ("rclone", "obscure", "-")
            output = await self._run(command, _bare_environment(), target.password.encode())
            self._obscured = output.decode().strip()
        login = {"user": target.user, "pass": self._obscured}
        if target.kind == "webdav":
            return {**login, "url": url}
        return {**login, **await self._sftp_settings()}

    def _s3_settings(self, endpoint: str) -> dict[str, str]:
        target = self.target
        region_in_host = _REGION.match(target.host)
        default_region = region_in_host[1] if region_in_host else "us-east-1"
        return {
            "provider": "AWS" if target.host.endswith(".amazonaws.com") else "Other",
            "endpoint": endpoint,
            "region": target.options.get("region") or default_region,
            "env_auth": "false",
            "access_key_id": target.user,
            "secret_access_key": target.password,
        }

    async def _sftp_settings(self) -> dict[str, str]:
        target = self.target
        if "known_hosts" not in target.options and not self._known_hosts.exists():
            await self._pin_host_key()
        key_lines = target.private_key().splitlines()
        return {
            "host": f"[{target.host}]" if ":" in target.host else target.host,
            "port": str(target.port or _SSH_PORT),
            "key_pem": "".join(f"{line}\\n" for line in key_lines),  # rclone wants one line
            "known_hosts_file": str(self._known_hosts),
            "shell_type": "none",
            "disable_hashcheck": "true",
            "set_modtime": "false",
        }

    async def _pin_host_key(self) -> None:
        """Save the host keys that the SFTP server shows now (rule 4)."""
        port = str(self.target.port or _SSH_PORT)
        command = ("ssh-keyscan", "-T", str(IDLE_S), "-p", port, self.target.host)
        try:
            keys = await self._run(command, _bare_environment())
        except _ExitError:
            keys = b""
        if not keys.strip():
            raise self._error("no SSH server answers there; check the host and port")
        with file_errors(f"{self._known_hosts.parent} cannot be made"):
            self._known_hosts.parent.mkdir(
                PRIVATE_FOLDER, parents=self._makes_parents, exist_ok=True
            )
        write_file(self._known_hosts, keys)

    async def _run(
        self,
        command: Sequence[str],
        environment: Mapping[str, str],
        stdin: bytes = b"",
        deadline_s: float = DEADLINE_S,
    ) -> bytes:
        """Run a program until it ends or the deadline passes, and return its output."""
        program = command[0]
        try:
            process = await asyncio.create_subprocess_exec(
                *command, env=environment, stdin=PIPE, stdout=PIPE, stderr=PIPE
            )
        except FileNotFoundError:
            advice = f"install the package {_PACKAGES[program]}"
            raise self._error(f"{program} is missing on this machine; {advice}") from None
        except OSError as error:
            raise self._error(f"{program} cannot be started: {error.strerror}") from None
        try:
            output, errors = await asyncio.wait_for(process.communicate(stdin), deadline_s)
        except TimeoutError:
            raise self._error("it does not answer") from None
        finally:
            with suppress(ProcessLookupError):
                process.kill()
            await process.wait()
        if process.returncode:
            error_class = NotFoundError if process.returncode in _NOT_FOUND else _ExitError
            reason = self._reason(errors.decode(errors="replace"))
            raise error_class(f"{self.target}: {reason}")
        return output

    def _reason(self, log: str) -> str:
        """Return why rclone failed, in one line and without credentials."""
        for pattern, reason in _REASONS.items():
            if re.search(pattern, log):
                return reason.format(known_hosts=self._known_hosts)
        if self._obscured:
            log = log.replace(self._obscured, "***")
        log = self.target.redact(log)
        last_message = _NOISE.sub("", _LOG_PREFIX.split(log)[-1])
        printable = "".join(char if char.isprintable() else " " for char in last_message)
        one_line = " ".join(printable.split())
        return one_line[:MAX_REASON_LENGTH] or "rclone failed without a message"

    def _error(self, reason: str) -> LocalError:
        return LocalError(f"{self.target}: {reason}")


class _ExitError(LocalError):
    """A program ran, and failed."""


def _bare_environment() -> dict[str, str]:
    """Return an environment in which rclone finds no configuration or credentials (rule 2)."""
    inherited = {name: value for name, value in os.environ.items() if _INHERITED.fullmatch(name)}
    return {**inherited, "RCLONE_CONFIG": os.devnull, "AWS_EC2_METADATA_DISABLED": "true"}
