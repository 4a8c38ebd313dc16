"""`quorate-node health`: ask the node of this machine whether it should get ballots now.

For a container's health check, which runs it every few seconds: nothing heavy is imported. It goes
through the node's own health service, at the officers' port with the node's certificate: strangers
who crowd the voters' port must not make a node look ill. Lab mode has one port for all.
"""

import argparse
import os
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

import grpc
from grpc_health.v1 import health_pb2

from quorate_node.commands import outputs
from quorate_node.services.health_names import READINESS

EXIT_READY, EXIT_NOT_READY, EXIT_UNFIT = 0, 1, 6
ADDRESS_VARIABLE = "QUORATE_NODE_LISTEN__{}"
TIMEOUT_S = 5.0
_DIRECT = (  # never through a proxy of the environment: http_proxy..., GRPC_ADDRESS_HTTP_PROXY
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
    """It can't be asked; the message says why, in one line."""


@dataclass(frozen=True, slots=True)
class _Door:
    """Where this node listens, and how it and we know one another."""

    address: str
    name: str
    credentials: grpc.ChannelCredentials | None  # None: plaintext

    @classmethod
    def of(cls, config: Path) -> Self:
        """Read the node's settings. Raises HealthError."""
        try:
            settings = tomllib.loads(config.read_text(encoding="utf-8"))
            port = "client" if settings.get("lab") else "officer"
            variable = ADDRESS_VARIABLE.format(port.upper())
            address = os.environ.get(variable) or _text(settings["listen"][port])
            credentials = None
            if not settings.get("lab"):
                files = (settings["tls"][name] for name in ("ca", "key", "certificate"))
                pems = ((config.parent / _text(file)).read_bytes() for file in files)
                credentials = grpc.ssl_channel_credentials(*pems)
            return cls(_dialled(address), _text(settings["name"]), credentials)
        except OSError as flaw:
            raise HealthError(f"cannot read {flaw.filename}: {flaw.strerror}") from None
        except (ValueError, KeyError, TypeError):
            raise HealthError(f"{config} is not a node's configuration") from None

    def open(self) -> grpc.Channel:
        """Return a channel to it."""
        if self.credentials is None:
            return grpc.insecure_channel(self.address, _DIRECT)
        # A certificate names its node, whatever address is dialled.
        options = (("grpc.ssl_target_name_override", self.name), *_DIRECT)
        return grpc.secure_channel(self.address, self.credentials, options)


def main(arguments: list[str]) -> int:
    """Print one line, and return the exit status."""
    parser = argparse.ArgumentParser(
        prog="quorate-node health",
        description="Ask a node that runs on this machine whether it should get ballots now.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--config", type=Path, required=True, help="the node's TOML file")
    given = parser.parse_args(arguments)
    try:
        ready, told = _ask(_Door.of(given.config))
    except HealthError as flaw:
        outputs.complain(f"error: {flaw}\n")
        return EXIT_UNFIT
    outputs.tell(f"{told}\n")
    return EXIT_READY if ready else EXIT_NOT_READY


def _ask(door: _Door) -> tuple[bool, str]:
    with door.open() as channel:
        check: grpc.UnaryUnaryMultiCallable[Any, Any] = channel.unary_unary(
            "/grpc.health.v1.Health/Check",
            request_serializer=health_pb2.HealthCheckRequest.SerializeToString,
            response_deserializer=health_pb2.HealthCheckResponse.FromString,
        )
        try:
            reply = check(health_pb2.HealthCheckRequest(service=READINESS), timeout=TIMEOUT_S)
        except grpc.RpcError as flaw:
            return False, f"{door.name} does not answer at {door.address}: {_reason(flaw)}"
    ready = reply.status == health_pb2.HealthCheckResponse.SERVING
    return ready, f"{door.name} is {'ready' if ready else 'not ready; its log says why'}"


def _reason(flaw: grpc.RpcError) -> str:
    if "certificate has expired" in (flaw.details() or ""):  # gRPC has no code for it
        return "its certificate has expired; renew it: quorate certificate renew DIR"
    return str(flaw.code().name)


def _dialled(listened: str) -> str:
    """Return the address to dial for one that is listened on: any of this machine's is its own."""
    host, _, port = listened.rpartition(":")
    loopback = {"0.0.0.0": "127.0.0.1", "[::]": "127.0.0.1"}  # noqa: S104 - read, not bound
    return f"{loopback.get(host, host)}:{port}"


def _text(value: object) -> str:
    if not isinstance(value, str):
        raise TypeError("not a text")
    return value


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
