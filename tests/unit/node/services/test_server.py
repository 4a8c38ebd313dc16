"""An address that cannot be listened on is a transient error at startup."""

import socket
from types import SimpleNamespace

import pytest

from quorate_node.errors import SetupError, TransientSetupError
from quorate_node.services.server import _bind, check_bindable


def test_name_that_does_not_resolve_is_a_transient_error(monkeypatch):
    def resolve_nothing(*_args, **_kwargs):
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    monkeypatch.setattr(socket, "getaddrinfo", resolve_nothing)
    with pytest.raises(TransientSetupError, match=r"on n1\.test:1: .*Name or service not known"):
        _bind(None, "n1.test:1", None)


def raise_runtime_error(_address):
    raise RuntimeError


@pytest.mark.parametrize("add_port", [lambda _: 0, raise_runtime_error], ids=["port 0", "error"])
def test_address_that_grpc_cannot_bind_is_a_transient_error(add_port):
    server = SimpleNamespace(add_insecure_port=add_port)
    with pytest.raises(TransientSetupError, match="is the port in use"):
        _bind(server, "127.0.0.1:1", None)


def test_port_in_use_is_refused_with_the_systems_reason():
    with socket.create_server(("127.0.0.1", 0)) as other_program:
        address = f"127.0.0.1:{other_program.getsockname()[1]}"
        with pytest.raises(SetupError, match=f"for clients on {address}: Address already in use"):
            check_bindable(address, "clients")
