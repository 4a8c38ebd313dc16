"""Live reload of the cluster secret, and detection of mismatches."""

import asyncio
from collections.abc import Coroutine
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from quorate_node.auth import secrets as secret_module
from quorate_node.auth.secrets import ClusterSecret, compare_secrets, read_secrets, reload_secrets
from quorate_node.auth.tokens import Bearer, TokenIssuer
from quorate_proto.v1.cluster_pb2 import NodeStatus

NOON = 1_800_000_000_000_000
OLD, NEW = ClusterSecret(b"\xab" * 32), ClusterSecret(b"\xcd" * 32)


@pytest.fixture(autouse=True)
def _soon(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(secret_module, "POLL_S", 0.001)
    monkeypatch.setattr(secret_module, "COMPARE_S", 0.001)


def identity(*secrets: ClusterSecret) -> TokenIssuer:
    return TokenIssuer(secrets, "c" * 32, bytes(32))


async def until(
    running: Coroutine[Any, Any, None], text: str, log: pytest.LogCaptureFixture
) -> None:
    """Let it run until it has said something."""
    task = asyncio.create_task(running)
    async with asyncio.timeout(30):
        while text not in log.text:  # noqa: ASYNC110 - a log has no event
            await asyncio.sleep(0.001)
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task


async def test_a_changed_file_is_reloaded(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO")
    file = tmp_path / "secret"
    file.touch(0o600)
    file.write_text("ab" * 32)
    node = identity(OLD)
    known = read_secrets(file)
    file.write_text("cd" * 32)
    await until(reload_secrets(file, known, node.set_secrets), "has changed", caplog)
    assert node.bearer(identity(NEW).token("ann", 1, NOON)[0], NOON) == Bearer("ann", 1)
    assert "cdcd" not in caplog.text


async def test_an_invalid_file_is_logged_and_ignored(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    file = tmp_path / "secret"
    file.touch(0o600)
    file.write_text("hunter2")
    node = identity(OLD)
    await until(reload_secrets(file, (OLD,), node.set_secrets), "stay in use", caplog)
    assert len(caplog.records) == 1
    assert "hunter2" not in caplog.text
    assert node.bearer(identity(OLD).token("ann", 1, NOON)[0], NOON)


async def test_node_with_another_secret_is_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    statuses = [
        NodeStatus(name="n2", secret_fingerprint=identity(OLD).fingerprint(NOON)),
        NodeStatus(name="n3", secret_fingerprint=identity(NEW).fingerprint(NOON)),
        NodeStatus(name="n4"),  # away, or of an older program
    ]
    asked = 0

    async def ask() -> list[NodeStatus]:
        nonlocal asked
        asked += 1
        if asked == 5:
            statuses.append(NodeStatus(name="n5", secret_fingerprint=b"another"))
        return statuses

    await until(
        compare_secrets(ask, lambda other: identity(OLD).accepts(other, NOON)),
        "n5 issues tokens",
        caplog,
    )
    assert [record.args for record in caplog.records] == [("n3",), ("n5",)]


def test_an_expired_secret_counts_as_a_mismatch() -> None:
    ended = ClusterSecret(OLD.value, until_us=NOON)
    fingerprint = identity(OLD).fingerprint(NOON)
    assert identity(ended, NEW).accepts(fingerprint, NOON - 1)
    assert not identity(ended, NEW).accepts(fingerprint, NOON)
