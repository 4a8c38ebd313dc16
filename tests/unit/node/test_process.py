"""A node that cannot start raises the error whose exit status says what to do."""

import errno
from unittest.mock import AsyncMock, Mock

import pytest

from quorate_node import process
from quorate_node.errors import SetupError
from quorate_replication.errors import (
    DiskFailure,
    EngineStartError,
    RemovedError,
    ResourceExhausted,
)


@pytest.mark.parametrize("mode", [0o640, 0o604], ids=["its group", "everybody"])
def test_a_private_key_that_others_can_read_is_refused(tmp_path, mode):
    config = Mock()
    config.tls.key = tmp_path / "node.key"
    config.tls.key.touch()
    config.tls.key.chmod(mode)
    with pytest.raises(SetupError, match="others can read this node's private key"):
        process.check_setup(config)


@pytest.mark.parametrize(
    ("error_type", "cause", "exit_status"),
    [
        (RemovedError, None, 72),
        (EngineStartError, DiskFailure(), 74),
        (EngineStartError, ResourceExhausted(), 75),
        (EngineStartError, OSError(errno.EADDRINUSE, "in use"), 75),
        (EngineStartError, None, 6),
    ],
)
async def test_a_replica_that_cannot_start_gives_the_status_of_its_cause(
    error_type, cause, exit_status
):
    error = error_type("the reason")
    error.__cause__ = cause
    replica = AsyncMock()
    replica.start.side_effect = error
    with pytest.raises(SetupError, match="the reason") as refusal:
        await process._start_replica(replica)  # noqa: SLF001 - `serve` would open ports
    assert refusal.value.exit_status == exit_status
