"""Whom a recovery takes for gone: only those at whose addresses nothing takes a connection."""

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
from quorate_client.fields.endpoints import host_and_port
from quorate_operations.certificates.new_authority import change_authority
from quorate_operations.certificates.old_copies import check_current
from quorate_operations.certificates.renewing import renew
from quorate_operations.recovery import survey
from support.stopped import cluster, kept


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return a cluster of which only the disk of n3 is here."""
    made = cluster(tmp_path)
    kept(made, "n3", 0, 1)
    return made


@contextmanager
def answering(node: Path, door: str, answer: Callable[[socket.socket], object]) -> Generator[None]:
    """Take connections at a node's address."""
    address = tomllib.loads((node / "node.toml").read_text())["listen"][door]

    def serve() -> None:
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection, suppress(ssl.SSLError):
                    answer(connection)

    with socket.create_server(host_and_port(address)) as listener:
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


@pytest.mark.parametrize("door", ["client", "officer", "peer"])
def test_a_node_is_not_lost_while_one_of_its_doors_is_open_to_us(folder: Path, door: str) -> None:
    node = folder / "nodes/n1"
    with answering(node, door, shakes_hands(node)), pytest.raises(LocalError, match="n1 answers"):
        survey(folder, even_in_doubt=True)


def test_a_node_whose_certificate_has_ended_is_not_lost(folder: Path) -> None:
    node = folder / "nodes/n1"
    renew(folder, ["n1"], datetime.now(UTC).replace(day=1, year=datetime.now(UTC).year - 5))
    with (
        answering(node, "client", shakes_hands(node)),
        pytest.raises(LocalError, match="n1 answers"),
    ):
        survey(folder, even_in_doubt=True)


def test_a_node_whose_ca_is_newer_than_the_folder_is_not_taken_for_a_stranger(folder: Path) -> None:
    old = Path(shutil.copytree(folder, folder.with_name("old")))
    for _ in range(3):
        change_authority(folder, datetime.now(UTC), stopped=True)
    node = folder / "nodes/n1"
    with answering(node, "client", shakes_hands(node)):
        with pytest.raises(LocalError, match=r"n1 may not be lost: .* is an old copy"):
            survey(old)
        assert survey(old, even_in_doubt=True).best.name == "n3"


def test_a_node_that_hangs_up_is_not_taken_for_a_stranger(folder: Path) -> None:
    with answering(folder / "nodes/n1", "client", lambda _: None):
        with pytest.raises(LocalError, match=r"n1 may not be lost: .* hangs up.* not-ours"):
            survey(folder)
        assert survey(folder, even_in_doubt=True).best.name == "n3"


def test_one_stranger_with_a_ca_of_her_own_does_not_make_a_folder_an_old_copy(folder: Path) -> None:
    hers = Path(shutil.copytree(folder, folder.with_name("hers")))
    for _ in range(3):
        change_authority(hers, datetime.now(UTC), stopped=True)
    n1, n2 = hers / "nodes/n1", hers / "nodes/n2"
    with answering(n1, "officer", shakes_hands(n1)):
        check_current(folder)
        with (
            answering(n2, "officer", shakes_hands(n2)),
            pytest.raises(LocalError, match="old copy"),
        ):
            check_current(folder)
