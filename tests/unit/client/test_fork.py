"""After a fork a client works, or says at once why not. The parent's client is unharmed."""

import subprocess
import sys

import pytest

from quorate_client import UsageError, fork
from support.fakes.client_fakes import FakeCluster

PROGRAM = """
import os, sys, warnings
from quorate_client import Client, Profile, UsageError

# From 3.12 on, Python itself warns of the mistake that this program makes on purpose.
warnings.filterwarnings("ignore", "This process .* is multi-threaded", DeprecationWarning)
profile = Profile.from_endpoints([sys.argv[1]], plaintext=True)

def in_child(get_client):
    if child := os.fork():
        assert os.waitpid(child, 0)[1] == 0
        return
    try:
        with get_client() as client:
            print(client.list_elections(), flush=True)
    except UsageError as error:
        print(error, flush=True)
    sys.exit()

with Client(profile, timeout_s=10) as parents:
    in_child(lambda: parents)
    parents.list_elections()
    in_child(lambda: parents)
    in_child(lambda: Client(profile, timeout_s=10))
    print(parents.list_elections(), flush=True)
in_child(lambda: Client(profile, timeout_s=10))
"""


@pytest.mark.long
def test_forked_child_works_or_gets_an_error_with_advice():
    with FakeCluster() as cluster:
        command = [sys.executable, "-c", PROGRAM, cluster.nodes[0].endpoint]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    before_first_call, inherited, new, parent, after_close = done.stdout.splitlines()
    assert before_first_call == parent == after_close == "[]"
    assert inherited == new
    assert "was forked" in new
    assert '"spawn"' in new


async def test_client_in_a_child_of_a_process_with_grpc_refuses_every_call(scripted, monkeypatch):
    monkeypatch.setattr(fork, "has_broken_grpc", lambda: True)
    with pytest.raises(UsageError, match="this process was forked"):
        await scripted.client.get_election("lunch")
