"""`quorate node restart` against an `up` that is slow to notice a node's exit."""

from unittest.mock import Mock

import pytest

from quorate_client import NotDone
from quorate_operations.supervisor import restart
from quorate_operations.supervisor.run import LOGS


@pytest.fixture
def log(tmp_path):
    (tmp_path / LOGS).mkdir()
    path = tmp_path / LOGS / "n2.log"
    path.write_text("stopped\n")
    return path


@pytest.mark.usefixtures("log")
def test_request_that_started_no_process_is_repeated(tmp_path, monkeypatch):
    start_nodes = Mock(side_effect=[NotDone("n2 did not start: stopped"), False])
    monkeypatch.setattr(restart, "start_nodes", start_nodes)
    assert restart._start_stopped_node(tmp_path, None, "n2") is False  # noqa: SLF001
    assert start_nodes.call_count == 2


def test_start_that_fails_is_reported_at_once(tmp_path, monkeypatch, log):
    def fail(*_):
        log.write_text("stopped\nerror: the port is taken\n")
        raise NotDone("n2 did not start: the port is taken")

    start_nodes = Mock(side_effect=fail)
    monkeypatch.setattr(restart, "start_nodes", start_nodes)
    with pytest.raises(NotDone, match="the port is taken"):
        restart._start_stopped_node(tmp_path, None, "n2")  # noqa: SLF001
    assert start_nodes.call_count == 1
