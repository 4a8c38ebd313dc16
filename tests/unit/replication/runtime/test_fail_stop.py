"""A node that must stop logs the reason, and exits with the failure's status."""

import logging
import os
from unittest.mock import patch

import pytest

from quorate_replication.errors import DiskFailure
from quorate_replication.runtime import fail_stop


def test_fail_stop_logs_the_reason_and_exits_at_once(caplog: pytest.LogCaptureFixture) -> None:
    with patch.object(os, "_exit") as exit_process, patch.object(logging, "shutdown"):
        fail_stop(DiskFailure("the disk is full"))
    exit_process.assert_called_once_with(74)
    assert "this node stops: the disk is full" in caplog.text
