"""Recovery runs `quorate-node contents` for every disk, and imports are most of what that costs."""

from subprocess import PIPE
from types import SimpleNamespace

import pytest

from quorate_operations.recovery import summary
from support.processes import programs


class ForkedCommand:
    """Stands in for `subprocess.Popen`: the real command, forked. It takes no input."""

    def __init__(self, command, **_):
        self._ran = programs.run("quorate-node", *command[command.index("contents") :])
        self.stdin, self.returncode = None, self._ran.returncode

    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass

    def communicate(self):
        return self._ran.stdout.encode(), self._ran.stderr.encode()


@pytest.fixture(autouse=True)
def forked_commands(monkeypatch):
    """The recoveries in tests/cluster start it as the product does."""
    monkeypatch.setattr(summary, "subprocess", SimpleNamespace(Popen=ForkedCommand, PIPE=PIPE))
