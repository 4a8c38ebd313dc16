"""A caller on the peer port costs one connection, and does not disturb the members."""

import asyncio
import gc
import os
import pickle
import random
import resource
import socket
import ssl
from asyncio import sslproto
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate_operations.pki.ca import Identity
from quorate_replication.runtime import RESERVED_DESCRIPTORS
from quorate_replication.transport import listener
from quorate_replication.transport.codec import encode, framed
from quorate_replication.transport.connection import Timeouts
from quorate_replication.transport.dialer import DIALER_DESCRIPTORS
from quorate_replication.transport.listener import MAX_UNAUTHENTICATED, InboundConnection
from quorate_replication.transport.messages import MAX_FRAME_BYTES, Standing, Vote
from support.raft.transport_peers import (
    AUTHORITY,
    OTHER_AUTHORITY,
    Directory,
    Member,
    Stream,
    close,
    connected,
    dial_as,
    exchange,
    greet_as,
    hello,
    hung_up,
    stranger_context,
    until,
    write,
)

Pair = tuple[Member, Member]


@pytest.fixture
async def pair(tmp_path: Path) -> AsyncIterator[Pair]:
    """Two members; n2 is played by hand. In the end both still talk, as they did all along."""
    directory = Directory()
    timeout_s = Timeouts(handshake_s=1.0)
    one = await Member("n1", tmp_path, directory, timeouts=timeout_s).start()
    three = await Member("n3", tmp_path, directory).start()
    await connected(one, three)
    yield one, three
    await exchange(one, three)
    assert one.events.told == ["+n3"]
    assert three.events.told == ["+n1"]
    assert {peer for peer, _ in one.events.heard} <= {"n2", "n3"}
    for member in (one, three):
        await member.network.stop()


async def plain(port: int, sent: bytes) -> Stream:
    stream = await asyncio.open_connection("127.0.0.1", port)
    stream[1].write(sent)
    return stream


async def test_unknown_clients_who_have_gone_leave_nothing_in_memory(pair: Pair) -> None:
    """Each handshake has buffers of 256 KiB; no collection of garbage must be needed for them."""
    openings = (b"", b"\x16\x03\x01\x00\xc4\x01\x00\x00\xc0\x03\x03", b"GET / HTTP/1.0\r\n\r\n")
    gc.collect()
    gc.disable()
    try:
        before = handshakes()
        for _ in range(MAX_UNAUTHENTICATED):  # as many again are displaced in the middle of theirs
            for stream in [await plain(pair[0].port, sent) for sent in openings]:
                await close(stream)
        await until(lambda: handshakes() <= before, "all are gone")
    finally:
        gc.enable()


def handshakes() -> int:
    """Return how many TLS connections of asyncio's are in memory."""
    return sum(isinstance(each, sslproto.SSLProtocol) for each in gc.get_objects())


@pytest.mark.parametrize(
    "sent",
    [
        b"GET / HTTP/1.1\r\n\r\n",
        framed(encode(hello("n2"))),
        pickle.dumps(("n2", 1)),
        b"\x16\x03\x01\xff\xff" + b"\0" * 5000,
    ],
    ids=["http", "hello", "pickle", "record"],
)
async def test_plaintext_is_disconnected(pair: Pair, sent: bytes) -> None:
    stream = await plain(pair[0].port, sent)
    await until(lambda: stream[0].at_eof() or stream[0].exception(), "it is cut")
    await close(stream)
    assert pair[0].events.of("n2") == []


@pytest.mark.parametrize(
    ("identity", "name"),
    [
        (None, "n2"),
        (OTHER_AUTHORITY.issue_node("n2", "127.0.0.1"), "n2"),
        (AUTHORITY.issue_officer("registrar"), "n2"),
        (AUTHORITY.issue_node("n1", "127.0.0.1"), "n1"),
    ],
    ids=["no certificate", "another CA", "an officer", "itself"],
)
async def test_a_certificate_of_no_other_member_is_disconnected(
    pair: Pair, tmp_path: Path, identity: Identity | None, name: str
) -> None:
    context = stranger_context(tmp_path / "stranger", identity)
    stream = await asyncio.open_connection("127.0.0.1", pair[0].port, ssl=context)
    stream[1].write(framed(encode(hello(name))) + framed(encode(Vote(1))))
    await hung_up(stream)
    assert pair[0].greeter.greeted == ["n3"]


async def test_a_hello_whose_name_differs_from_the_certificate_is_disconnected(
    pair: Pair, tmp_path: Path
) -> None:
    stream = await dial_as("n2", tmp_path, pair[0].port)
    stream[1].write(framed(encode(hello("n3"))) + framed(encode(Vote(1))))
    await hung_up(stream)
    assert pair[0].greeter.greeted == ["n3"]


async def test_tls_1_2_is_refused(pair: Pair, tmp_path: Path) -> None:
    context = stranger_context(tmp_path / "stranger", AUTHORITY.issue_node("n2", "127.0.0.1"))
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    with pytest.raises((ssl.SSLError, ConnectionError)):
        await asyncio.open_connection("127.0.0.1", pair[0].port, ssl=context)


async def test_no_session_can_be_resumed(pair: Pair, tmp_path: Path) -> None:
    stream = await greet_as("n2", tmp_path, pair[0].port)
    tls = stream[1].get_extra_info("ssl_object")
    assert tls.version() == "TLSv1.3"
    assert tls.session is None or not tls.session.has_ticket
    await close(stream)


async def test_a_member_that_says_nothing_is_cut_off(pair: Pair, tmp_path: Path) -> None:
    silent = await plain(pair[0].port, b"")
    slow = await plain(pair[0].port, b"\x16\x03")
    nameless = await dial_as("n2", tmp_path, pair[0].port)
    for stream in (silent, slow, nameless):
        await exchange(*pair)
        await hung_up(stream)


OUT_OF_TURN = framed(encode(hello("n2")))


@pytest.mark.parametrize(
    "sent",
    [
        (MAX_FRAME_BYTES + 1).to_bytes(4, "big"),
        b"\xff\xff\xff\xff",
        b"\0\0\0\0",
        framed(b"\xff"),
        framed(encode(Vote(1))[:-1]),
        framed(pickle.dumps({"type": "append_entries"})),
        OUT_OF_TURN,
    ],
    ids=["too long", "far too long", "empty", "no kind", "cut", "pickle", "hello again"],
)
async def test_a_member_that_sends_nonsense_loses_only_its_connection(
    pair: Pair, tmp_path: Path, sent: bytes, caplog: pytest.LogCaptureFixture
) -> None:
    stream = await greet_as("n2", tmp_path, pair[0].port)
    stream[1].write(framed(encode(Vote(1))) + sent + framed(encode(Vote(2))))
    await hung_up(stream)
    assert pair[0].events.of("n2") == [Vote(1)]
    assert sum("hung up on member n2" in line for line in caplog.messages) == 1
    again = await greet_as("n2", tmp_path, pair[0].port)
    await write(again, Vote(3))
    await until(lambda: pair[0].events.of("n2") == [Vote(1), Vote(3)], "it may come again")
    await close(again)


async def test_messages_before_the_handshake_are_not_delivered(pair: Pair, tmp_path: Path) -> None:
    stream = await dial_as("n2", tmp_path, pair[0].port)
    await write(stream, Vote(1))
    await hung_up(stream)
    assert pair[0].events.of("n2") == []


async def test_a_frame_cut_off_by_a_disconnection_is_not_delivered(
    pair: Pair, tmp_path: Path
) -> None:
    stream = await greet_as("n2", tmp_path, pair[0].port)
    stream[1].write(framed(encode(Vote(1))) + framed(encode(Vote(2)))[:-1])
    stream[1].close()
    await until(lambda: pair[0].events.of("n2"), "what was whole has come")
    await close(stream)
    again = await greet_as("n2", tmp_path, pair[0].port)
    await write(again, Vote(3))
    await until(lambda: pair[0].events.of("n2") == [Vote(1), Vote(3)], "a clean beginning")
    await close(again)


@pytest.mark.long
@pytest.mark.randomized
async def test_fuzzed_frames_of_a_member_cost_only_connections(pair: Pair, tmp_path: Path) -> None:
    rng = random.Random(random.getrandbits(64))  # noqa: S311 - fuzz
    for _ in range(20):
        stream = await greet_as("n2", tmp_path, pair[0].port)
        for _ in range(5):
            stream[1].write(framed(rng.randbytes(rng.randint(1, 300))))
        stream[1].write(b"\0\0\0\0")
        await hung_up(stream)


async def test_bytes_replayed_on_another_connection_are_refused(pair: Pair, tmp_path: Path) -> None:
    recorded = bytearray()

    async def pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, keep: bool) -> None:
        while data := await reader.read(65536):
            recorded.extend(data if keep else b"")
            writer.write(data)
        writer.close()

    async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        behind = await asyncio.open_connection("127.0.0.1", pair[0].port)
        await asyncio.gather(
            pump(reader, behind[1], keep=True),
            pump(behind[0], writer, keep=False),
            return_exceptions=True,
        )
        await close(behind)
        await close((reader, writer))

    server = await asyncio.start_server(relay, "127.0.0.1", 0)
    stream = await greet_as("n2", tmp_path, server.sockets[0].getsockname()[1])
    await write(stream, Vote(1))
    await until(lambda: pair[0].events.of("n2") == [Vote(1)], "it has come")
    await close(stream)
    greeted = len(pair[0].greeter.greeted)
    replay = await plain(pair[0].port, bytes(recorded))
    await until(lambda: replay[0].at_eof() or replay[0].exception(), "it is cut")
    await close(replay)
    server.close()
    await server.wait_closed()
    assert len(pair[0].greeter.greeted) == greeted
    assert pair[0].events.of("n2") == [Vote(1)]


@pytest.mark.long
async def test_idle_unknown_clients_do_not_keep_a_member_out(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    directory = Directory()
    one = await Member("n1", tmp_path, directory, timeouts=Timeouts(handshake_s=600)).start()
    async with AsyncExitStack() as outsiders:
        for _ in range(200):
            stream = await plain(one.port, b"")
            outsiders.push_async_callback(close, stream)
        two = await Member("n2", tmp_path, directory).start()
        await connected(one, two)
        await exchange(one, two)
        output = sum("too many callers" in line for line in caplog.messages)
        assert 1 <= output <= 20  # of 136 that were displaced: strangers can't flood the log
    for member in (one, two):
        await member.network.stop()


async def test_running_out_of_file_descriptors_does_not_end_listening(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    one = await Member("n1", tmp_path, Directory()).start()
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    reserved = RESERVED_DESCRIPTORS + 2 * DIALER_DESCRIPTORS  # the listener's, and each dialer's
    callers = [socket.socket() for _ in range(reserved + 1)]
    fillers = [os.open(os.devnull, os.O_RDONLY)]
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(fillers) + 8, limits[1]))
        while True:
            try:
                fillers.append(os.open(os.devnull, os.O_RDONLY))
            except OSError:
                break
        for caller in callers:
            caller.setblocking(False)
            await asyncio.get_running_loop().sock_connect(caller, ("127.0.0.1", one.port))
        await until(lambda: any("cannot accept" in line for line in caplog.messages), "it says so")
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
        for filler in fillers:
            os.close(filler)
    stream = await greet_as("n2", tmp_path, one.port)
    await close(stream)
    for caller in callers:
        caller.close()
    assert [record for record in caplog.records if record.levelname == "ERROR"] == []
    await one.network.stop()


async def test_a_caller_beyond_the_limit_of_unauthenticated_ones_evicts_another(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(listener, "MAX_UNAUTHENTICATED", 1)
    member = await Member("n1", tmp_path, Directory()).start()
    first = await asyncio.open_connection("127.0.0.1", member.port)
    second = await asyncio.open_connection("127.0.0.1", member.port)
    await hung_up(first)
    assert caplog.text.count("too many callers have not proven who they are") == 1
    await close(second)
    await member.network.stop()


def caller(previous_run: Mock | None) -> tuple[InboundConnection, Mock]:
    """Return a new connection to n1, and a mock for its listener."""
    accepting = Mock()
    accepting.local.name = "n1"
    accepting.local.timeouts = Timeouts(duplicate_check_s=0.0)
    accepting.previous_run.return_value = previous_run
    return InboundConnection(accepting, Mock(), "127.0.0.1", 1), accepting


@pytest.mark.parametrize("name", [None, "n1"])
async def test_a_certificate_of_no_other_member_is_refused_before_any_hello(
    name: str | None,
) -> None:
    connection, accepting = caller(previous_run=None)
    connection.identified(name)
    accepting.log_disconnect.assert_called_once_with(
        connection, "its certificate is of no other member"
    )


async def test_a_caller_that_leaves_during_the_duplicate_check_is_not_answered() -> None:
    connection, accepting = caller(Mock(incarnation=hello("n2").incarnation, closed=True))
    connection.identified("n2")
    connection.on_message(hello("n2"))
    connection.abort()
    await timers_that_are_due()
    accepting.local.handshake.on_hello.assert_not_called()


async def test_a_replacement_disk_is_rejected_while_the_old_one_still_sends() -> None:
    previous = Mock(incarnation=b"o" * 16, closed=False, last_message_at=float("inf"))
    connection, accepting = caller(previous)
    connection.identified("n2")
    connection.on_message(replace(hello("n2"), standing=Standing.REPLACING))
    await timers_that_are_due()
    accepting.log_disconnect.assert_called_once_with(
        connection, "turned away, another copy of it runs"
    )


async def timers_that_are_due() -> None:
    loop = asyncio.get_running_loop()
    have_run = asyncio.Event()
    loop.call_later(1e-6, have_run.set)
    await have_run.wait()
