"""Clients that begin at the faulty nodes. A real client does that by chance, now and then.

    python -m chaos.faulty_first NODE[,NODE] BREAK ARGUMENT...

runs `quorate ARGUMENT...` with such clients. BREAK is a value of `make chaos BREAK=`, or empty.
"""

import sys
from collections.abc import Collection
from contextlib import AbstractContextManager
from types import SimpleNamespace
from unittest import mock

from chaos.broken_client import break_client
from chaos.name_server import host_of
from quorate_cli.main import main
from quorate_client.transport import routes


def faulty_first(faulty: Collection[str]) -> AbstractContextManager[object]:
    """Have this process's new clients list these nodes first, in place of shuffling all."""
    hosts = tuple(f"{host_of(name)}:" for name in faulty)

    def put_first(endpoints: list[str]) -> None:
        endpoints.sort(key=lambda endpoint: not endpoint.startswith(hosts))

    return mock.patch.object(routes, "random", SimpleNamespace(shuffle=put_first))


if __name__ == "__main__":
    _, nodes, broken, *arguments = sys.argv
    break_client(broken)
    with faulty_first(nodes.split(",")):
        sys.exit(main(arguments))
