"""A cluster of fakes, and a folder with a key, for the commands under test."""

import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from quorate_client.api import voting
from quorate_client.keys import write_key_files
from support.fakes.client_fakes import FakeCluster
from support.processes.terminal import Terminal


@pytest.fixture
def live_in() -> Iterator[Callable[[str], None]]:
    """Let the reader live in a zone, written as POSIX does: it needs no table of them."""
    with pytest.MonkeyPatch.context() as patch:

        def move(zone: str) -> None:
            patch.setenv("TZ", zone)
            time.tzset()

        yield move
    time.tzset()


@pytest.fixture
def terminal(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    live_in: Callable[[str], None],
) -> Iterator[Terminal]:
    live_in("UTC0")
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("QUORATE_CLUSTER", raising=False)
    monkeypatch.delenv("QUORATE_DEBUG", raising=False)
    monkeypatch.setattr(voting, "FIRST_POLL_S", 0.0)
    monkeypatch.setattr(voting, "MAX_POLL_S", 0.0)
    write_key_files(tmp_path / "alice.pem")
    with FakeCluster() as cluster:
        yield Terminal(cluster, capsys)
