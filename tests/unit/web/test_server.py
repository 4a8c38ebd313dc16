"""The real HTTP server, with slow and malformed clients."""

import asyncio
import os
import re
import signal
import socket
import ssl
import time
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path
from unittest.mock import Mock

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from quorate_client.errors import LocalError
from quorate_operations.pki.ca import CertificateAuthority, Identity
from quorate_web.__main__ import main
from quorate_web.server import admission, cluster_watch, connections, tls_reload
from quorate_web.server.live_meetings import LiveMeetings
from quorate_web.server.middleware import security
from quorate_web.server.settings import load_settings
from quorate_web.site import server
from support.nodes.cluster import TIMEOUT_S, free_ports
from support.suite.levels import first_in_gate

GET = b"GET /about HTTP/1.1\r\nHost: localhost\r\n\r\n"
UNFINISHED_FORM = (
    b"POST /check HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost\r\n"
    b"Sec-Fetch-Site: same-origin\r\nExpect: 100-continue\r\n"
    b"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 7\r\n\r\n"
)
NO_CLUSTER = 'cluster_id = "ab"\nlab = true\n[[nodes]]\nname = "n1"\nclient = "127.0.0.1:1"\n'


@dataclass
class Entrance:
    """A server of this process; connections to it."""

    port: int
    authority: CertificateAuthority | None = None

    @property
    def tls(self) -> ssl.SSLContext | None:
        if self.authority is None:
            return None
        return ssl.create_default_context(cadata=self.authority.identity.certificate.decode())

    @asynccontextmanager
    async def connected(self) -> AsyncGenerator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
        name = None if self.tls is None else "localhost"
        reader, writer = await asyncio.open_connection(
            "127.0.0.1", self.port, ssl=self.tls, server_hostname=name
        )
        try:
            yield reader, writer
        finally:
            writer.close()
            with suppress(OSError):
                await writer.wait_closed()

    async def ask(self, sent: bytes = GET) -> bytes:
        """Return the first line of the answer; nothing if there is none."""
        async with self.connected() as (reader, writer):
            with suppress(ConnectionError):
                writer.write(sent)
                return await reader.readline()
        return b""


def settings_in(folder: Path, *lines: str) -> Path:
    """Write settings for a cluster that does not answer."""
    (folder / "cluster.toml").write_text(NO_CLUSTER)
    file = folder / "web.toml"
    file.write_text("\n".join(("cluster = 'cluster.toml'", *lines)))
    return file


def keep(folder: Path, identity: Identity) -> None:
    """Write a certificate as certbot does: the key last."""
    (folder / "web.pem").write_bytes(identity.certificate)
    (folder / "web.key").write_bytes(identity.key)


@asynccontextmanager
async def entrance(
    folder: Path,
    *lines: str,
    authority: CertificateAuthority | None = None,
    host: str = "127.0.0.1",
) -> AsyncGenerator[Entrance]:
    """Run a server; it ends as it does on a signal."""
    port = free_ports(1)
    file = settings_in(folder, f"listen = '{host}:{port}'", *lines)
    serving = asyncio.create_task(server.serve(load_settings(file)))
    there = Entrance(port, authority)
    while not serving.done():
        with suppress(OSError):
            await there.ask()
            break
        await asyncio.sleep(0.01)
    try:
        yield there
    finally:
        if not serving.done():
            os.kill(os.getpid(), signal.SIGTERM)
        await serving


def secured(folder: Path, *lines: str):
    """Run a server with a certificate."""
    authority = CertificateAuthority("ab", datetime.now(UTC))
    keep(folder, authority.issue_node("web"))
    files = ("certificate = 'web.pem'", "key = 'web.key'")
    return entrance(folder, *files, *lines, authority=authority)


with_and_without_tls = pytest.mark.parametrize("running", [entrance, secured])


async def until(look: Callable[[], Awaitable[bool]]) -> None:
    """Wait for something that nobody tells."""
    async with asyncio.timeout(TIMEOUT_S):
        while not await look():  # noqa: ASYNC110 - sockets of others have no event
            await asyncio.sleep(0.02)


async def test_unfinished_headers_and_bodies_time_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connections, "HEADERS_S", 0.3)
    monkeypatch.setattr(connections, "STALLED_S", 0.3)
    monkeypatch.setattr(security, "BODY_TIMEOUT_S", 0.3)
    async with entrance(tmp_path) as there:
        for begun in (b"", GET[:-2], GET + GET[:-2]):
            async with there.connected() as (reader, writer):
                writer.write(begun)
                with suppress(ConnectionError):
                    await reader.read(-1)
        form = b"POST /check HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost\r\n"
        form += b"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 9\r\n\r\na"
        assert b" 408 " in await there.ask(form)


class Counted(connections.WebConnectionLimiter):
    """Places that tell how many are taken: who reads nothing does not hear of the end."""

    here = 0

    def accept(self, connection, peer):
        Counted.here += 1
        return super().accept(connection, peer)

    def release(self, connection):
        Counted.here -= 1
        super().release(connection)


async def test_an_unread_response_times_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(server, "WebConnectionLimiter", Counted)
    monkeypatch.setattr(connections, "STALLED_S", 0.3)
    (tmp_path / "logo.svg").write_bytes(b"x" * 200_000)
    async with entrance(tmp_path, "logo = 'logo.svg'") as there:
        with socket.socket() as greedy:
            greedy.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            greedy.setblocking(False)
            loop = asyncio.get_running_loop()
            await loop.sock_connect(greedy, ("127.0.0.1", there.port))
            await loop.sock_sendall(
                greedy, GET.replace(b"about", b"looks/logo") * connections.MAX_PIPELINED
            )

            async def is_there() -> bool:
                return Counted.here == 1

            async def is_ended() -> bool:
                return Counted.here == 0

            await until(is_there)

            await until(is_ended)


async def get(connection) -> bytes:
    """Ask for a page on a connection that stays open; return the status line."""
    reader, writer = connection
    writer.write(GET.replace(b"GET", b"HEAD"))
    return (await reader.readuntil(b"\r\n\r\n")).partition(b"\r\n")[0]


async def keep_busy(connection) -> None:
    """Begin a request, and return once the server waits for its body."""
    reader, writer = connection
    writer.write(UNFINISHED_FORM)
    assert b" 100 " in await reader.readuntil(b"\r\n\r\n")


async def is_closed(connection) -> bool:
    with suppress(ConnectionError):
        return await connection[0].read() == b""
    return True


@with_and_without_tls
@pytest.mark.parametrize("limit", ["connections", "connections_per_address"])
async def test_idle_connections_are_evicted_at_the_limit_and_busy_ones_are_not(
    tmp_path, caplog, running, limit
):
    async with running(tmp_path, f"limits.{limit} = 3") as there, AsyncExitStack() as held:

        async def connect():
            return await held.enter_async_context(there.connected())

        await keep_busy(busy := await connect())
        silent = await connect()
        await get(idle := await connect())
        await keep_busy(await connect())
        assert await is_closed(idle), "it goes before the older one that has yet to ask"
        await keep_busy(await connect())
        assert await is_closed(silent)
        with pytest.raises((ConnectionError, asyncio.IncompleteReadError)):
            await get(await connect())
        busy[1].write(b"voter=a")
        assert b" 422 " in await busy[0].readline()
    logged = [line for line in caplog.messages if f"limits.{limit} (3) is reached" in line]
    assert [line.partition(": ")[2] for line in logged] == [
        "closing idle connections",
        "refusing new connections",
    ]


@with_and_without_tls
async def test_idle_connection_stays_open_during_a_meeting_up_to_a_limit(
    tmp_path, monkeypatch, running
):
    looks = asyncio.Queue()

    def phone_count(_) -> int:
        looks.put_nowait(None)
        return phones

    phones = 1
    monkeypatch.setattr(LiveMeetings, "phone_count", property(phone_count))
    monkeypatch.setattr(server, "KEEP_ALIVE_S", 0.05)
    async with running(tmp_path) as there, there.connected() as phone:
        await get(phone)
        with monkeypatch.context() as short:
            short.setattr(connections, "STALLED_S", 0.01)
            async with there.connected() as other:
                await get(other)
                for _ in range(6):
                    await looks.get()
                assert b" 200 " in await get(other)
        assert b" 200 " in await get(phone)
        phones = 0
        assert await is_closed(phone)


@pytest.mark.parametrize("begun", [b"\r\n", GET[:-2]])
async def test_slow_headers_of_a_later_request_time_out(tmp_path, monkeypatch, begun):
    async with entrance(tmp_path) as there, there.connected() as kept:
        await get(kept)
        monkeypatch.setattr(connections, "HEADERS_S", 0.05)
        kept[1].write(begun)
        assert await asyncio.wait_for(is_closed(kept), connections.STALLED_S / 2)


async def test_a_busy_server_waits_longer_for_a_handshake_but_not_for_ever(tmp_path, monkeypatch):
    async with secured(tmp_path) as there:
        clock = Mock(**{"thread_time.side_effect": count()})
        monkeypatch.setattr(connections, "time", clock)
        monkeypatch.setattr(connections, "HEADERS_S", 0.05)
        silent = await asyncio.open_connection("127.0.0.1", there.port)
        assert await is_closed(silent)
        silent[1].close()
        assert clock.thread_time.call_count >= 2 * connections.BUSY_PERIODS - 1


@with_and_without_tls
async def test_a_waiting_request_is_dropped_when_its_client_goes(tmp_path, monkeypatch, running):
    turns, enter = asyncio.Queue(), admission.AdmissionQueue.enter

    def noted(queue, work):
        turn = enter(queue, work)
        if work != admission.Work.HANDSHAKE:
            turns.put_nowait((work, turn))
        return turn

    async with running(tmp_path) as there:
        monkeypatch.setitem(admission.SLOTS, admission.Work.BALLOT, 0)
        monkeypatch.setattr(admission.AdmissionQueue, "enter", noted)
        async with there.connected() as (reader, writer):
            writer.write(UNFINISHED_FORM.replace(b"/check", b"/meeting/cast"))
            await reader.readuntil(b"\r\n\r\n")
            assert b" 200 " in await there.ask(GET.replace(b"about", b"alive"))
            assert turns.empty(), "neither a slow client nor a health check takes a slot"
            writer.write(b"voter=a")
            work, turn = await turns.get()
            assert work == admission.Work.BALLOT
            assert not turn.done()
        assert await turn is False


async def test_a_handshake_waits_for_a_slot_and_its_deadline_still_holds(tmp_path, monkeypatch):
    async with secured(tmp_path) as there:
        monkeypatch.setitem(admission.SLOTS, admission.Work.HANDSHAKE, 0)
        monkeypatch.setattr(connections, "HEADERS_S", 0.05)
        with pytest.raises(ConnectionError):
            await there.ask()


@pytest.mark.long
async def test_the_default_limits_serve_a_hall_behind_one_address(tmp_path):
    async with entrance(tmp_path) as there, AsyncExitStack() as held:
        for _ in range(200):
            phone = [await held.enter_async_context(there.connected()) for _ in range(6)]
            assert await asyncio.gather(*map(get, phone)) == [b"HTTP/1.1 200 OK"] * 6


@pytest.mark.skipif(not socket.has_dualstack_ipv6(), reason="needs IPv6")
@pytest.mark.parametrize("proxy", ["127.0.0.1", "127.0.0.0/8", "::ffff:127.0.0.1"])
async def test_a_dual_stack_server_knows_its_ipv4_proxy(tmp_path, caplog, proxy):
    lines = (
        "behind_proxy = true",
        f"trusted_proxies = ['{proxy}']",
        "limits = {connections_per_address = 1, requests_per_minute = 1}",
    )
    async with entrance(tmp_path, *lines, host="[::]") as there, there.connected() as busy:
        await keep_busy(busy)
        statuses = [
            (await there.ask(GET[:-2] + b"X-Forwarded-For: %s\r\n\r\n" % voter)).split()[1]
            for voter in (b"192.0.2.1", b"192.0.2.2", b"::ffff:192.0.2.1")
        ]
        assert statuses == [b"200", b"200", b"429"]
        over_ipv6 = await asyncio.open_connection("::1", there.port)
        assert b" 200 " in await get(over_ipv6)
        over_ipv6[1].close()
    assert "limits.requests_per_minute (1 a minute) is reached" in caplog.text
    assert "192.0.2" not in caplog.text


@pytest.mark.long
@with_and_without_tls
@pytest.mark.parametrize("header", first_in_gate([b"", b"Connection: close\r\n"]))
async def test_a_slow_reader_gets_the_whole_answer(tmp_path, monkeypatch, running, header):
    monkeypatch.setattr(connections, "STALLED_S", 0.6)
    monkeypatch.setattr(server, "KEEP_ALIVE_S", 0.1)
    listening = server.open_listener

    def with_a_small_buffer(settings):  # else the kernel takes the whole logo at once
        listener = listening(settings)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 80_000)
        return listener

    def download(there) -> bytes:
        with socket.socket() as tcp:
            tcp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            tcp.connect(("127.0.0.1", there.port))
            with there.tls.wrap_socket(tcp, server_hostname="localhost") if there.tls else tcp as s:
                s.sendall(GET.replace(b"about", b"looks/logo")[:-2] + header + b"\r\n")
                received = b""
                while part := s.recv(4096):
                    received += part
                    time.sleep(len(part) / 80_000)  # the speed of the line
                return received

    monkeypatch.setattr(server, "open_listener", with_a_small_buffer)
    (tmp_path / "logo.svg").write_bytes(logo := b"x" * 250_000)
    async with running(tmp_path, "logo = 'logo.svg'") as there:
        assert (await asyncio.to_thread(download, there)).endswith(logo)


async def test_malformed_requests_and_endless_headers_are_refused(tmp_path: Path) -> None:
    async with entrance(tmp_path) as there:
        assert b" 400 " in await there.ask(b"\x16\x03\x01\r\n\r\n")
        assert b" 400 " in await there.ask(GET[:-2] + b"X: " + b"x" * 100_000)
        assert b" 400 " in await there.ask(GET * (connections.MAX_PIPELINED + 1))
        chunked = UNFINISHED_FORM.replace(b"Content-Length: 7", b"Transfer-Encoding: chunked")
        trailers = b"0\r\n" + b"X: x\r\n" * 10_000
        assert b" 400 " in await there.ask(chunked + trailers)
        assert b" 200 " in await there.ask()


async def test_pipelined_requests_are_answered_in_order(tmp_path: Path) -> None:
    last = GET.replace(b"about", b"nothing")[:-2] + b"Connection: close\r\n\r\n"
    async with entrance(tmp_path) as there, there.connected() as (reader, writer):
        writer.write(GET + last)
        assert re.findall(rb"HTTP/1.1 (\d+)", await reader.read()) == [b"200", b"404"]


@pytest.mark.long
async def test_a_renewed_certificate_is_used_at_once_and_half_of_one_never(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(tls_reload, "POLL_S", 0.05)
    old, new = (CertificateAuthority("ab", datetime.now(UTC)) for _ in range(2))
    keep(tmp_path, old.issue_node("web"))
    lines = ("certificate = 'web.pem'", "key = 'web.key'")
    async with entrance(tmp_path, *lines, authority=old) as there:
        assert b" 200 " in await there.ask(GET)
        (tmp_path / "web.pem").write_bytes(new.issue_node("web").certificate)

        async def is_told() -> bool:
            return "can't be used yet" in caplog.text

        await until(is_told)
        assert b" 200 " in await there.ask(), "the old one is still whole"
        keep(tmp_path, new.issue_node("web"))
        there.authority = new

        async def is_trusted() -> bool:
            with suppress(ssl.SSLCertVerificationError):
                return b" 200 " in await there.ask()
            return False

        await until(is_trusted)


async def test_unfinished_handshake_times_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connections, "HEADERS_S", 0.3)
    async with secured(tmp_path) as there:
        silent = await asyncio.open_connection("127.0.0.1", there.port)
        assert await is_closed(silent)
        silent[1].close()


async def test_unfinished_handshake_is_evicted_at_the_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(connections, "HEADERS_S", 3600)
    async with secured(tmp_path, "limits.connections = 1") as there:
        silent = await asyncio.open_connection("127.0.0.1", there.port)
        assert b" 200 " in await there.ask()
        assert await is_closed(silent)
        silent[1].close()


def self_signed(folder: Path, key, *names: str) -> str:
    """Write a certificate for these names with its key, and return the certificate."""
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, names[0])])
    now, day = datetime.now(UTC), timedelta(days=1)
    made = (
        x509.CertificateBuilder(subject, subject, key.public_key(), 1, now - day, now + day)
        .add_extension(x509.SubjectAlternativeName(map(x509.DNSName, names)), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem, plain = serialization.Encoding.PEM, serialization.NoEncryption()
    (folder / "web.pem").write_bytes(made.public_bytes(pem))
    (folder / "web.key").write_bytes(
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain)
    )
    return made.public_bytes(pem).decode()


@pytest.mark.long
async def test_a_new_certificate_of_another_key_type_is_served(tmp_path, monkeypatch):
    monkeypatch.setattr(tls_reload, "POLL_S", 0.05)
    async with secured(tmp_path) as there:
        for key in (rsa.generate_private_key(65537, 2048), ec.generate_private_key(ec.SECP256R1())):
            new = self_signed(tmp_path, key, "localhost")

            async def is_served(new=new) -> bool:
                address = ("127.0.0.1", there.port)
                return await asyncio.to_thread(ssl.get_server_certificate, address) == new

            await until(is_served)


async def test_every_name_in_the_certificate_is_served(tmp_path, monkeypatch):
    monkeypatch.setattr(tls_reload, "POLL_S", 0.05)
    key = ec.generate_private_key(ec.SECP256R1())
    async with secured(tmp_path, "entrances = ['https://vote1.example.org/']") as there:
        trusted = ssl.create_default_context(
            cadata=self_signed(tmp_path, key, "localhost", "vote1.example.org", "vote.example.org")
        )
        monkeypatch.setattr(Entrance, "tls", trusted)

        async def is_served() -> bool:
            with suppress(ssl.SSLCertVerificationError):
                return b" 200 " in await there.ask(GET.replace(b"localhost", b"vote.example.org"))
            return False

        await until(is_served)
        assert b" 421 " in await there.ask(GET.replace(b"localhost", b"other.example.org"))


def nothing(*_: object) -> None:
    """Stand in for what is done to a process."""


def test_startup_errors_have_a_message_and_an_exit_status(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for of_its_process in ("prepare_process", "_start_logging"):  # and this one is the tests'
        monkeypatch.setattr(f"quorate_web.__main__.{of_its_process}", nothing)
    monkeypatch.setattr(server, "gc", Mock())
    with socket.create_server(("127.0.0.1", 0)) as taken:
        file = settings_in(tmp_path, f"listen = '127.0.0.1:{taken.getsockname()[1]}'")
        assert main(["--config", str(file)]) == 75
        assert "in use" in capsys.readouterr().err
    (tmp_path / "web.pem").write_text("no certificate")
    (tmp_path / "web.key").write_text("no key")
    file = settings_in(tmp_path, "certificate = 'web.pem'", "key = 'web.key'")
    assert main(["--config", str(file)]) == 6
    assert "PEM" in capsys.readouterr().err
    assert main(["--config", str(settings_in(tmp_path)), "--check"]) == 0


def test_systemd_restarts_the_server_unless_that_cannot_help() -> None:
    unit = (Path(__file__).parents[3] / "deploy/quorate-web.service").read_text().splitlines()
    assert "Restart=on-failure" in unit
    assert f"RestartPreventExitStatus=2 {LocalError.exit_code}" in unit


async def test_the_server_survives_sighup(tmp_path: Path) -> None:
    async with entrance(tmp_path) as there:
        assert signal.getsignal(signal.SIGHUP) is not signal.SIG_DFL  # else this test would die
        os.kill(os.getpid(), signal.SIGHUP)
        assert await there.ask()


async def test_server_probes_the_nodes_without_any_request(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    called = asyncio.Event()

    def call(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        called.set()
        writer.close()

    monkeypatch.setattr(cluster_watch, "PROBE_S", 0.01)
    async with await asyncio.start_server(call, "127.0.0.1", port := free_ports(1)):
        monkeypatch.setitem(globals(), "NO_CLUSTER", NO_CLUSTER.replace(':1"', f':{port}"'))
        async with entrance(tmp_path), asyncio.timeout(TIMEOUT_S):
            await called.wait()
