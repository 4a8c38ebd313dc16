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
_REGION = re.compile(r"s3[.-]([a-z]+(?:-[a-z]+)+-\d+)\.")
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

    def __init__(self, target: Target, pins: Path) -> None:
        self.target = target
        named = target.options.get("known_hosts")
        pinned = pins / f"host-key-{quote(target.address, safe='')}"
        self._known_hosts = Path(os.path.expanduser(named)) if named else pinned  # noqa: PTH111 - never raises
        self._obscured = ""

    async def list(self, *more_flags: str) -> dict[str, int]:
        """Return the files' sizes by their names."""
        flags = ("--files-only", "--no-modtime", "--no-mimetype", *more_flags)
        output = await self._rclone("lsjson", *flags, self._path())
        try:
            return {str(each["Name"]): int(each["Size"]) for each in json.loads(output)}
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
        await self._rclone(
            *("rc", "--loopback", "--ignore-times", "operations/movefile"),  # moveto logs in twice
            *(f"srcFs={folder}", f"srcRemote={name}", f"dstFs={folder}", f"dstRemote={new_name}"),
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
            if (await self.list()).keys() & names:  # or else another scheduler was quicker
                raise

    async def keeps_deleted(self, name: str) -> bool:
        """Return whether a bucket is seen to keep old versions, such as of this deleted file."""
        if self.target.kind not in {"s3", OWN_REMOTE}:
            return False
        with suppress(LocalError):  # the provider may lack either call, or deny it to this key
            return any(name in each for each in await self.list("--s3-versions", "--b2-versions"))
        with suppress(LocalError):
            return b"Enabled" in await self._rclone("backend", "versioning", self._path())
        return False

    def _path(self, name: str = "") -> str:
        folder = self.target.path
        if self.target.kind == "sftp":
            folder = folder[len("~/") :] if folder.partition("/")[0] == "~" else f"/{folder}"
        if self.target.kind != OWN_REMOTE:
            folder = f"offsite:{folder}"
        return folder + name if folder.endswith((":", "/")) or not name else f"{folder}/{name}"

    async def _rclone(self, *words: str, stdin: bytes = b"", size: int = 0) -> bytes:
        command = ("rclone", *_FLAGS, *words)
        environment = await self._environment()
        return await self._run(command, environment, stdin, DEADLINE_S + size / MIN_BYTES_PER_S)

    async def _environment(self) -> dict[str, str]:
        if self.target.kind == OWN_REMOTE:
            return dict(os.environ)
        settings = {"type": self.target.kind, **await self._settings()}
        return {
            **_inherited(),
            **{f"RCLONE_CONFIG_OFFSITE_{name.upper()}": each for name, each in settings.items()},
            "RCLONE_S3_NO_CHECK_BUCKET": "true",  # a key for one bucket may not create it
        }

    async def _settings(self) -> dict[str, str]:
        target = self.target
        server = f"{'http' if target.is_plaintext else 'https'}://{target.address}"
        if target.kind == "s3":
            in_host = _REGION.match(target.host)
            return {
                "provider": "AWS" if target.host.endswith(".amazonaws.com") else "Other",
                "endpoint": server,
                "region": target.options.get("region") or (in_host[1] if in_host else "us-east-1"),
                "env_auth": "false",
                "access_key_id": target.user,
                "secret_access_key": target.password,
            }
        if target.password and not self._obscured:
            command = ("rclone", "obscure", "-")
            password = target.password.encode()
            self._obscured = (await self._run(command, _inherited(), password)).decode().strip()
        login = {"user": target.user, "pass": self._obscured}
        if target.kind == "webdav":
            return {**login, "url": server}
        if "known_hosts" not in target.options and not self._known_hosts.exists():
            await self._pin_host_key()
        return {
            **login,
            "host": f"[{target.host}]" if ":" in target.host else target.host,
            "port": str(target.port or _SSH_PORT),
            "key_pem": "\\n".join([*target.private_key().splitlines(), ""]),
            "known_hosts_file": str(self._known_hosts),
            "shell_type": "none",
            "disable_hashcheck": "true",
            "set_modtime": "false",
        }

    async def _pin_host_key(self) -> None:
        port = str(self.target.port or _SSH_PORT)
        command = ("ssh-keyscan", "-T", str(IDLE_S), "-p", port, self.target.host)
        try:
            keys = await self._run(command, _inherited())
        except _ExitError:
            keys = b""
        if not keys.strip():
            raise self._error("no SSH server answers there; check the host and port")
        with file_errors(f"{self._known_hosts.parent} cannot be made"):
            self._known_hosts.parent.mkdir(PRIVATE_FOLDER, parents=True, exist_ok=True)
        write_file(self._known_hosts, keys)

    async def _run(
        self,
        command: Sequence[str],
        environment: Mapping[str, str],
        stdin: bytes = b"",
        deadline_s: float = DEADLINE_S,
    ) -> bytes:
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
            kind = NotFoundError if process.returncode in _NOT_FOUND else _ExitError
            raise kind(f"{self.target}: {self._reason(errors.decode(errors='replace'))}")
        return output

    def _reason(self, log: str) -> str:
        for pattern, reason in _REASONS.items():
            if re.search(pattern, log):
                return reason.format(known_hosts=self._known_hosts)
        log = self.target.redact(log.replace(self._obscured, "***") if self._obscured else log)
        last = re.split(r"(?m)^[\d/]{10} [\d:]{8} (?:[A-Z]+ ?: )?", log)[-1]
        last = _NOISE.sub("", last)
        words = "".join(each if each.isprintable() else " " for each in last).split()
        return " ".join(words)[:MAX_REASON_LENGTH] or "rclone failed without a message"

    def _error(self, reason: str) -> LocalError:
        return LocalError(f"{self.target}: {reason}")


class _ExitError(LocalError):
    """A program ran, and failed."""


def _inherited() -> dict[str, str]:
    """Apply rule 2."""
    kept = {name: each for name, each in os.environ.items() if _INHERITED.fullmatch(name)}
    return {**kept, "RCLONE_CONFIG": os.devnull, "AWS_EC2_METADATA_DISABLED": "true"}
