"""`quorate-node health`: ask the local node whether it is ready.

Scripts run this in a loop, and so does the health check of a container without metrics. So it
imports nothing heavy.

It calls the health service at the officers' port with the node's certificate, so that a flood at
the voters' port cannot make the node look unhealthy. Lab mode has only one port.
"""

import os
import socket
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

import grpc
from grpc_health.v1 import health_pb2

from quorate_common.address import format_address, grpc_target, split_address
from quorate_common.files.parsing import parse_toml
from quorate_common.files.reading import read_bytes
from quorate_node.commands import streams
from quorate_node.services import READINESS

EXIT_READY = 0
EXIT_NOT_READY = 1
EXIT_UNFIT = 6  # the settings or credentials cannot be read
ADDRESS_VARIABLE = "QUORATE_NODE_LISTEN__{}"
TIMEOUT_S = 5.0
# The channel options that ignore proxy settings in the environment.
_DIRECT = (
    ("grpc.enable_http_proxy", 0),
    ("grpc.address_http_proxy_enabled_addresses", ""),
)

_EPILOG = """\
exit status:
  0  ready: it votes, knows a leader, has caught up, and its clock and certificate are right
  1  not ready, or it does not answer
  6  its settings, certificates or key can't be read
"""


class HealthError(Exception):
    """The node's settings or credentials cannot be read."""


@dataclass(frozen=True, slots=True)
class _Target:
    """The node's address, name and TLS credentials."""

    address: str
    name: str
    credentials: grpc.ChannelCredentials | None  # None: plaintext

    @classmethod
    def from_config(cls, config_file: Path) -> Self:
        """Read the node's settings. Raises HealthError."""
        try:
            settings = parse_toml(read_bytes(config_file))
            is_lab = settings.get("lab")
            listener = "client" if is_lab else "officer"
            variable = ADDRESS_VARIABLE.format(listener.upper())
            address = os.environ.get(variable) or _require_text(settings["listen"][listener])
            credentials = None if is_lab else _load_credentials(settings["tls"], config_file.parent)
            return cls(_dial_address(address), _require_text(settings["name"]), credentials)
        except OSError as error:
            raise HealthError(f"cannot read {error.filename}: {error.strerror}") from None
        except (ValueError, KeyError, TypeError):
            raise HealthError(f"{config_file} is not a node's configuration") from None

    def open(self) -> grpc.Channel:
        """Open a channel to the node. Raises OSError if its name does not resolve."""
        records = socket.getaddrinfo(*split_address(self.address), type=socket.SOCK_STREAM)
        target = grpc_target(address for *_, address in records)
        if self.credentials is None:
            return grpc.insecure_channel(target, _DIRECT)
        # A certificate names its node, whatever address is dialled.
        options = (("grpc.ssl_target_name_override", self.name), *_DIRECT)
        return grpc.secure_channel(target, self.credentials, options)


def _load_credentials(tls: dict[str, Any], folder: Path) -> grpc.ChannelCredentials:
    """Read the files that the `[tls]` table names, relative to `folder`."""
    ca = read_bytes(folder / _require_text(tls["ca"]))
    key = read_bytes(folder / _require_text(tls["key"]))
    certificate = read_bytes(folder / _require_text(tls["certificate"]))
    return grpc.ssl_channel_credentials(ca, key, certificate)


def main(arguments: list[str]) -> int:
    """Print one line, and return the exit status."""
    description = "Ask a node on this machine whether it is ready for ballots."
    parser = streams.make_parser("quorate-node health", description, _EPILOG)
    parser.add_argument("--config", type=Path, required=True, help="the node's TOML file")
    args = parser.parse_args(arguments)
    try:
        is_ready, message = _ask_readiness(_Target.from_config(args.config))
    except HealthError as error:
        streams.print_error(f"error: {error}\n")
        return EXIT_UNFIT
    streams.print_result(f"{message}\n")
    return EXIT_READY if is_ready else EXIT_NOT_READY


def _ask_readiness(target: _Target) -> tuple[bool, str]:
    """Return whether the node is ready, and a line for the operator."""
    try:
        channel = target.open()
    except OSError as error:
        return False, f"the name in {target.address} does not resolve: {error.strerror}"
    with channel:
        check: grpc.UnaryUnaryMultiCallable[Any, Any] = channel.unary_unary(
            "/grpc.health.v1.Health/Check",
            request_serializer=health_pb2.HealthCheckRequest.SerializeToString,
            response_deserializer=health_pb2.HealthCheckResponse.FromString,
        )
        try:
            reply = check(health_pb2.HealthCheckRequest(service=READINESS), timeout=TIMEOUT_S)
        except grpc.RpcError as error:
            reason = _explain_failure(error)
            return False, f"{target.name} does not answer at {target.address}: {reason}"

    if reply.status == health_pb2.HealthCheckResponse.SERVING:
        return True, f"{target.name} is ready"
    return False, f"{target.name} is not ready; its log says why"


def _explain_failure(error: grpc.RpcError) -> str:
    if "certificate has expired" in (error.details() or ""):  # gRPC has no code for it
        return "its certificate has expired; renew it: quorate certificate renew DIR"
    return str(error.code().name)


def _dial_address(listen_address: str) -> str:
    """Return the address to dial for a listen address. A wildcard becomes loopback."""
    host, port = split_address(listen_address)
    loopback = {"0.0.0.0": "127.0.0.1", "::": "127.0.0.1"}  # noqa: S104 - compared, not bound
    return format_address(loopback.get(host, host), port)


def _require_text(value: object) -> str:
    """Return a setting's value if it is a string. Raises TypeError."""
    if not isinstance(value, str):
        raise TypeError("not a text")
    return value


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
