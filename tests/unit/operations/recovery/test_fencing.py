"""Recovery treats a node as gone only if none of its addresses accepts a connection."""

import shutil
import socket
import ssl
import tomllib
from collections.abc import Callable, Generator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from threading import Thread

import pytest

from quorate_client.errors import LocalError
from quorate_common.address import parse_address
from quorate_operations.pki.ca_rotation import rotate_ca
from quorate_operations.pki.issue import renew
from quorate_operations.pki.staleness import check_not_stale
from quorate_operations.recovery.inspect import survey
from support.nodes.stopped_cluster import cluster, kept

pytestmark = pytest.mark.long


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return a cluster of which only the disk of n3 is here."""
    made = cluster(tmp_path)
    kept(made, "n3", 0, 1)
    return made


@contextmanager
def answering(
    node: Path, interceptor: str, answer: Callable[[socket.socket], object]
) -> Generator[None]:
    """Take connections at a node's address."""
    address = tomllib.loads((node / "node.toml").read_text())["listen"][interceptor]

    def serve() -> None:
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection, suppress(ssl.SSLError):
                    answer(connection)

    with socket.create_server(parse_address(address)) as listener:
        server = Thread(target=serve)
        server.start()
        try:
            yield
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            server.join()


def shakes_hands(node: Path) -> Callable[[socket.socket], object]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.num_tickets = 0
    context.load_cert_chain(node / "node.pem", node / "node.key")
    return lambda connection: context.wrap_socket(connection, server_side=True).close()


@pytest.mark.parametrize("interceptor", ["client", "officer", "peer"])
def test_a_node_is_not_lost_while_any_of_its_ports_answers(folder: Path, interceptor: str) -> None:
    node = folder / "nodes/n1"
    with (
        answering(node, interceptor, shakes_hands(node)),
        pytest.raises(LocalError, match="n1 answers"),
    ):
        survey(folder, even_in_doubt=True)


def test_a_node_with_an_expired_certificate_is_not_lost(folder: Path) -> None:
    node = folder / "nodes/n1"
    renew(folder, ["n1"], datetime.now(UTC).replace(day=1, year=datetime.now(UTC).year - 5))
    with (
        answering(node, "client", shakes_hands(node)),
        pytest.raises(LocalError, match="n1 answers"),
    ):
        survey(folder, even_in_doubt=True)


def test_a_node_with_a_newer_ca_blocks_recovery(folder: Path) -> None:
    old = Path(shutil.copytree(folder, folder.with_name("old")))
    for _ in range(3):
        rotate_ca(folder, datetime.now(UTC), stopped=True)
    node = folder / "nodes/n1"
    with answering(node, "client", shakes_hands(node)):
        with pytest.raises(LocalError, match=r"n1 may not be lost: .* is an old copy"):
            survey(old)
        assert survey(old, even_in_doubt=True).best.name == "n3"


def test_a_node_that_closes_connections_blocks_recovery(folder: Path) -> None:
    with answering(folder / "nodes/n1", "client", lambda _: None):
        with pytest.raises(LocalError, match=r"n1 may not be lost: .* hangs up.* not-ours"):
            survey(folder)
        assert survey(folder, even_in_doubt=True).best.name == "n3"


@pytest.mark.extended
def test_one_server_with_an_unknown_ca_does_not_make_a_folder_stale(folder: Path) -> None:
    hers = Path(shutil.copytree(folder, folder.with_name("hers")))
    for _ in range(3):
        rotate_ca(hers, datetime.now(UTC), stopped=True)
    n1, n2 = hers / "nodes/n1", hers / "nodes/n2"
    with answering(n1, "officer", shakes_hands(n1)):
        check_not_stale(folder)
        with (
            answering(n2, "officer", shakes_hands(n2)),
            pytest.raises(LocalError, match="old copy"),
        ):
            check_not_stale(folder)
