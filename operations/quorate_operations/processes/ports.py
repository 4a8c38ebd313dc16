"""Finding free ports for a temporary cluster."""

import random
import socket

from quorate_client import LocalError

# Below the ephemeral range, so that no outgoing connection takes the port of a node that is down.
# Browsers refuse port 10080.
PORTS = range(10_100, 19_400)


def free_ports(count: int) -> list[int]:
    """Return `count` different ports that are free on every address. Raises LocalError."""
    ports: list[int] = []
    for port in random.sample(PORTS, len(PORTS)):
        if _is_free(port):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise LocalError(f"there are no {count} free ports in {PORTS[0]}..{PORTS[-1]}")


def _is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("", port))
        except OSError:
            return False
    return True
