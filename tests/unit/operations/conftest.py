"""Most clusters here exist only as folders, with addresses that tests must not connect to."""

import pytest

from quorate_operations.pki import staleness


@pytest.fixture(autouse=True)
def no_node_answers(request, monkeypatch):
    """Keep the check for stale copies off the network, unless a module runs its own servers."""

    def refuse(*_):
        raise ConnectionRefusedError

    if request.path.name != "test_fencing.py":
        monkeypatch.setattr(staleness, "create_connection", refuse)
