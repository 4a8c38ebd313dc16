"""The real server, and strangers who do not keep to the rules."""

import asyncio
import os
import signal
import socket
import ssl
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_operations.provision.certificates import Authority, Identity
from quorate_web.__main__ import main
from quorate_web.guard import limits, places
from quorate_web.serving import certificate, polite, server, threshold
from quorate_web.site import client
from quorate_web.site.settings import load_settings
from support.cluster import PATIENCE_S, free_ports

GET = b"GET /about HTTP/1.1\r\nHost: localhost\r\n\r\n"
NO_CLUSTER = 'cluster_id = "ab"\nlab = true\n[[nodes]]\nname = "n1"\nclient = "127.0.0.1:1"\n'


@dataclass
class Entrance:
    """A server of this process; connections to it."""

    port: int
    authority: Authority | None = None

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
    folder: Path, *lines: str, authority: Authority | None = None
) -> AsyncGenerator[Entrance]:
    """Run a server; it ends as it does on a signal."""
    port = free_ports(1)
    file = settings_in(folder, f"listen = '127.0.0.1:{port}'", *lines)
    serving = asyncio.create_task(server.serve(load_settings(file)))
    there = Entrance(port, authority)
    while not serving.done():
        with suppress(OSError):
            await there.ask()
            break
        await asyncio.sleep(0.01)
    yield there
    os.kill(os.getpid(), signal.SIGTERM)
    await serving


async def until(look: Callable[[], Awaitable[bool]]) -> None:
    """Wait for something that nobody tells."""
    async with asyncio.timeout(PATIENCE_S):
        while not await look():  # noqa: ASYNC110 - sockets of others have no event
            await asyncio.sleep(0.02)


async def test_a_head_or_a_form_that_never_ends_is_not_waited_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(polite, "HEADERS_S", 0.3)
    monkeypatch.setattr(polite, "STALLED_S", 0.3)
    monkeypatch.setattr(limits, "BODY_S", 0.3)
    async with entrance(tmp_path) as there:
        for begun in (b"", GET[:-2], GET + GET[:-2]):
            async with there.connected() as (reader, writer):
                writer.write(begun)
                with suppress(ConnectionError):
                    await reader.read(-1)
        form = b"POST /check HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost\r\n"
        form += b"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 9\r\n\r\na"
        assert b" 408 " in await there.ask(form)


class Counted(places.Places):
    """Places that tell how many are taken: who reads nothing does not hear of the end."""

    here = 0

    def take(self, address: str) -> bool:
        Counted.here += 1
        return super().take(address)

    def give_back(self, address: str) -> None:
        Counted.here -= 1
        super().give_back(address)


async def test_an_answer_that_nobody_takes_ends(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(server, "Places", Counted)
    monkeypatch.setattr(polite, "STALLED_S", 0.3)
    (tmp_path / "logo.svg").write_bytes(b"x" * 200_000)
    async with entrance(tmp_path, "logo = 'logo.svg'") as there:
        with socket.socket() as greedy:
            greedy.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            greedy.setblocking(False)
            loop = asyncio.get_running_loop()
            await loop.sock_connect(greedy, ("127.0.0.1", there.port))
            await loop.sock_sendall(greedy, GET.replace(b"about", b"looks/logo") * 100)

            async def is_there() -> bool:
                return Counted.here == 1

            async def is_ended() -> bool:
                return Counted.here == 0

            await until(is_there)

            await until(is_ended)


async def test_one_address_leaves_places_for_others(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(places, "FEW", 3)

    async def is_served() -> bool:
        return b" 200 " in await there.ask()

    async with entrance(tmp_path) as there:
        async with AsyncExitStack() as held:
            for _ in range(3):
                await held.enter_async_context(there.connected())
            assert not await is_served()
        await until(is_served)
    async with (
        entrance(tmp_path, "trusted_proxies = ['127.0.0.0/8']") as there,
        AsyncExitStack() as held,
    ):
        for _ in range(9):
            await held.enter_async_context(there.connected())
        assert await is_served()


async def test_noise_and_endless_heads_are_refused(tmp_path: Path) -> None:
    async with entrance(tmp_path) as there:
        assert b" 400 " in await there.ask(b"\x16\x03\x01\r\n\r\n")
        assert b" 400 " in await there.ask(GET[:-2] + b"X: " + b"x" * 100_000)
        assert b" 200 " in await there.ask()


async def test_a_renewed_certificate_is_used_at_once_and_half_of_one_never(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(certificate, "LOOK_S", 0.05)
    old, new = (Authority("ab", datetime.now(UTC)) for _ in range(2))
    keep(tmp_path, old.node("web"))
    lines = ("certificate = 'web.pem'", "key = 'web.key'")
    async with entrance(tmp_path, *lines, authority=old) as there:
        assert b" 200 " in await there.ask(GET)
        (tmp_path / "web.pem").write_bytes(new.node("web").certificate)

        async def is_told() -> bool:
            return "can't be used yet" in caplog.text

        await until(is_told)
        assert b" 200 " in await there.ask(), "the old one is still whole"
        keep(tmp_path, new.node("web"))
        there.authority = new

        async def is_trusted() -> bool:
            with suppress(ssl.SSLCertVerificationError):
                return b" 200 " in await there.ask()
            return False

        await until(is_trusted)


async def test_a_handshake_that_never_ends_is_not_waited_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(threshold, "HEADERS_S", 0.3)
    monkeypatch.setattr(places, "FEW", 1)
    authority = Authority("ab", datetime.now(UTC))
    keep(tmp_path, authority.node("web"))
    lines = ("certificate = 'web.pem'", "key = 'web.key'")
    async with entrance(tmp_path, *lines, authority=authority) as there:
        reader, writer = await asyncio.open_connection("127.0.0.1", there.port)
        with pytest.raises(ConnectionError):
            await there.ask()
        with suppress(ConnectionError):
            assert await reader.read() == b""
        assert b" 200 " in await there.ask()
        writer.close()
        with suppress(OSError):
            await writer.wait_closed()


def nothing(*_: object) -> None:
    """Stand in for what is done to a process."""


def test_what_keeps_it_from_starting_is_said_with_its_exit_status(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for of_its_process in ("prepare_process", "_start_logging"):  # and this one is the tests'
        monkeypatch.setattr(f"quorate_web.__main__.{of_its_process}", nothing)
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


def test_systemd_leaves_the_pages_down_exactly_when_a_new_start_would_not_help() -> None:
    unit = (Path(__file__).parents[3] / "deploy/quorate-web.service").read_text().splitlines()
    assert "Restart=on-failure" in unit
    assert f"RestartPreventExitStatus=2 {LocalError.exit_code}" in unit


async def test_the_pages_go_on_when_they_are_told_to_reload(tmp_path: Path) -> None:
    async with entrance(tmp_path) as there:
        assert signal.getsignal(signal.SIGHUP) is not signal.SIG_DFL  # else this test would die
        os.kill(os.getpid(), signal.SIGHUP)
        assert await there.ask()


async def test_the_pages_ask_the_nodes_though_nobody_visits(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    called = asyncio.Event()

    def call(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        called.set()
        writer.close()

    monkeypatch.setattr(client, "IN_TOUCH_S", 0.01)
    async with await asyncio.start_server(call, "127.0.0.1", port := free_ports(1)):
        monkeypatch.setitem(globals(), "NO_CLUSTER", NO_CLUSTER.replace(':1"', f':{port}"'))
        async with entrance(tmp_path), asyncio.timeout(PATIENCE_S):
            await called.wait()
