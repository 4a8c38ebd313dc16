"""Members find each other while the name server leaves some names unanswered."""

import asyncio
import socket
import subprocess
import sys
import threading
from collections import Counter
from unittest.mock import AsyncMock

import pytest

from quorate_common.resolver import MAX_LOOKUPS, PeerName, resolve
from quorate_replication.transport.connection import Timeouts
from support.raft.transport_peers import Directory, Member, connected, until

HASTY = Timeouts(resolve_s=0.002, redial_s=(0.001, 0.002))


class NameServer(Directory):
    """Stands behind `socket.getaddrinfo`. As Docker's does, it never answers an unknown name."""

    def __init__(self):
        super().__init__()
        self.unanswered = Counter()
        self.test_is_over = threading.Event()
        self._getaddrinfo = socket.getaddrinfo

    async def find(self, host, port):
        return await resolve(host, port)

    def getaddrinfo(self, host, port, *arguments, flags=0, **options):
        if flags or host == "127.0.0.1":
            return self._getaddrinfo(host, port, *arguments, flags=flags, **options)
        if host in self.ports:
            return self._getaddrinfo("127.0.0.1", self.ports[host], *arguments, **options)
        self.unanswered[host] += 1
        self.test_is_over.wait()
        raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")


@pytest.fixture
def name_server(monkeypatch):
    server = NameServer()
    monkeypatch.setattr(socket, "getaddrinfo", server.getaddrinfo)
    yield server
    server.test_is_over.set()


@pytest.fixture
async def start(tmp_path, name_server):
    members = []

    async def start_one(name, timeouts=HASTY):
        members.append(Member(name, tmp_path, name_server, timeouts=timeouts))
        return await members[-1].start()

    yield start_one
    for member in members:
        await member.network.stop()


async def test_a_returning_member_is_found_while_lookups_hang(start, name_server, caplog):
    one = await start("n1")
    await until(lambda: name_server.unanswered["n2"] == MAX_LOOKUPS, "the lookups of n2 hang")
    await until(lambda: name_server.unanswered["n3"] == MAX_LOOKUPS, "the lookups of n3 hang")
    line = "cannot connect to n3 at n3:7000: its name did not resolve: no answer in time"
    assert caplog.messages.count(line) == 1
    await connected(one, await start("n2"))


async def test_a_member_that_calls_is_dialed_without_waiting_for_a_timeout(start, name_server):
    one = await start("n1", Timeouts(resolve_s=3600, redial_s=(3600, 3600)))
    await until(lambda: name_server.unanswered["n2"], "the lookup of n2 hangs")
    await connected(one, await start("n2"))


async def test_the_last_known_address_is_dialed_while_the_name_server_is_silent(start, name_server):
    one = await start("n1")
    two = await start("n2")
    await connected(one, two)
    name_server.ports.clear()
    two.network.set_peers({})  # hangs up on n1
    await until(lambda: one.events.told[-2:] == ["-n2", "+n2"], "n1 is connected again")


async def test_unanswered_lookups_of_a_name_are_limited_and_a_late_answer_counts():
    lookups = []
    addresses = [(socket.AF_INET, ("192.0.2.1", 7000))]

    def resolver(_host, _port):
        lookups.append(asyncio.get_running_loop().create_future())
        return lookups[-1]

    name = PeerName("n2:7000", resolver)
    for _ in range(3 * MAX_LOOKUPS):
        await name.refresh(0.001, is_urgent=False)
    assert len(lookups) == MAX_LOOKUPS
    lookups[0].set_result(addresses)
    await until(lambda: name.addresses == addresses, "the late answer is kept")
    await name.close()


@pytest.mark.parametrize("code", [socket.EAI_NONAME, socket.EAI_AGAIN, socket.EAI_FAIL])
async def test_an_address_is_kept_until_another_arrives(code):
    first = [(socket.AF_INET, ("192.0.2.1", 7000))]
    second = [(socket.AF_INET, ("192.0.2.2", 7000))]
    failure = socket.gaierror(code, "the lookup failed")
    name = PeerName("n2:7000", AsyncMock(side_effect=[first, failure, second]))
    for expected in [(first, None), (first, failure), (second, None)]:
        await name.refresh(60, is_urgent=False)
        assert (name.addresses, name.error) == expected


HUNG_PROGRAM = """
import asyncio, socket, threading
from quorate_common.resolver import resolve

def getaddrinfo(*_, flags=0, **__):
    if flags:
        raise socket.gaierror
    threading.Event().wait()

async def main():
    await asyncio.wait([asyncio.create_task(resolve("n2", 7000))], timeout=0.01)

socket.getaddrinfo = getaddrinfo
asyncio.run(main())
"""


@pytest.mark.long
def test_a_lookup_that_hangs_does_not_keep_the_process_from_ending():
    subprocess.run([sys.executable, "-c", HUNG_PROGRAM], check=True, timeout=60)
