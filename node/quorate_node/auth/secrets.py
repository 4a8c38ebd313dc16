"""The cluster secret's file, which holds several secrets during a rotation, and its live reload.

All nodes share this secret, and derive the keys for voters' challenges and tokens from it.

Rule 1: each line is a secret of 64 hexadecimal digits. Each line after the first adds when it
starts to be used, and when the lines above it expire:
`HEX 2030-01-31T20:00:00+00:00 2030-01-31T21:00:10+00:00`.
Rule 2: new tokens use the last line whose time has come. Tokens of a later line are accepted early,
because another node's clock may be ahead.
Rule 3: all nodes have the same file but need not receive it at the same time. Lines are only
appended, and long expired ones may be dropped from the top.

Nodes with different secrets reject each other's tokens, so voters would have to log in repeatedly.
`compare_secrets` detects that.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from quorate_common.files.reading import read_bytes
from quorate_node.errors import SetupError, setup_errors
from quorate_node.timers import next_tick
from quorate_proto.v1.cluster_pb2 import NodeStatus

SECRET_BYTES = 32
MAX_FILE_BYTES = 4096
FOREVER_US = 2**63  # later than any clock
_GROUP_AND_OTHERS = 0o077  # their permission bits in a file's mode


@dataclass(frozen=True, slots=True)
class ClusterSecret:
    """A secret and its period of use, in microseconds since 1970 UTC."""

    value: bytes
    from_us: int = 0
    until_us: int = FOREVER_US

    def __repr__(self) -> str:
        return "ClusterSecret(...)"


def read_secrets(path: Path) -> tuple[ClusterSecret, ...]:
    """Read the secrets, oldest first. Raises SetupError, which never quotes the content."""
    with setup_errors(f"cannot read the cluster secret {path}"):
        content = read_bytes(path, MAX_FILE_BYTES)
        mode = path.stat().st_mode
    try:
        secrets = _parse_lines(content.decode("ascii").splitlines())
    except (ValueError, OverflowError):
        secrets = ()
    if not secrets:
        raise SetupError(
            f"the cluster secret {path} must be 64 hexadecimal digits, or lines of them as "
            "`quorate secret rotate` writes: copy it from another node"
        )
    if mode & _GROUP_AND_OTHERS:
        raise SetupError(f"others can read the cluster secret: run chmod 600 {path}")
    return secrets


def _parse_lines(lines: list[str]) -> tuple[ClusterSecret, ...]:
    """Parse the file's lines. Raises ValueError or OverflowError."""
    secrets: list[ClusterSecret] = []
    until_us = FOREVER_US
    # A line says when the lines above it expire, so read from the last line up. `until_us` is the
    # earliest expiry that a later line has set.
    for line in reversed(lines):
        digits, *times = line.split(" ")
        value = bytes.fromhex(digits)
        if len(value) != SECRET_BYTES or len(times) not in (0, 2):
            raise ValueError
        from_us = 0
        earlier_until_us = FOREVER_US
        if times:
            from_us = _parse_time_us(times[0])
            earlier_until_us = _parse_time_us(times[1])
        secrets.append(ClusterSecret(value, from_us, until_us))
        until_us = min(until_us, earlier_until_us)
    return tuple(reversed(secrets))


def _parse_time_us(text: str) -> int:
    """Return an ISO 8601 time in microseconds since 1970. Raises ValueError if it has no zone."""
    parsed = datetime.fromisoformat(text)
    if parsed.tzinfo is None:
        raise ValueError
    return int(parsed.timestamp()) * 1_000_000


log = logging.getLogger(__name__)

POLL_S = 1.0
COMPARE_S = 5.0


async def reload_secrets(
    path: Path,
    current: tuple[ClusterSecret, ...],
    apply: Callable[[tuple[ClusterSecret, ...]], None],
) -> None:
    """Poll the file every second and apply changes, until cancelled.

    An invalid file is logged once, and the current secrets stay in use.
    """
    logged_error = ""
    while True:
        await next_tick(POLL_S)
        try:
            secrets = await asyncio.to_thread(read_secrets, path)
        except SetupError as error:
            if str(error) != logged_error:
                log.error("%s; the current secrets stay in use", error)  # noqa: TRY400
            logged_error = str(error)
            continue
        logged_error = ""
        if secrets != current:
            current = secrets
            apply(secrets)
            log.info("the cluster secret has changed: %d in the file", len(secrets))


async def compare_secrets(
    get_statuses: Callable[[], Awaitable[Iterable[NodeStatus]]], accepts: Callable[[bytes], bool]
) -> None:
    """Compare secret fingerprints with the other members, and log each mismatch once.

    `accepts` returns whether this node accepts tokens of the secret with a fingerprint.
    """
    logged_names: set[str] = set()
    while True:
        differing = {
            node.name
            for node in await get_statuses()
            if node.secret_fingerprint and not accepts(node.secret_fingerprint)
        }
        for name in sorted(differing - logged_names):
            log.error(
                "%s issues tokens with a cluster secret that this node rejects: give both the "
                "same cluster.secret, the one with the newest line",
                name,
            )
        logged_names = differing
        await asyncio.sleep(COMPARE_S)
