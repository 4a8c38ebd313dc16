"""Pebble, the ACME authority for tests, on this machine. It validates its challenges for real."""

import json
import os
import shutil
import ssl
import subprocess
from collections.abc import Generator
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPSConnection
from pathlib import Path

import pytest

from compose.engine import host_address
from support.nodes.cluster import eventually, free_ports
from support.pages.https import write_certificate

HOST = "host.docker.internal"
_UNUSED = ("-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6=")


@contextmanager
def pebble(folder: Path) -> Generator[dict[str, str]]:
    """Run an authority for which every name leads to loopback. Yield the settings for Compose.

    The file QUORATE_ACME_ROOT holds both Pebble's own certificate and the root that it issues from.
    """
    if shutil.which("pebble") is None:
        pytest.skip("needs Pebble: Debian's package pebble")
    first = free_ports(6)
    acme, management, http, https, dns, dns_management = range(first, first + 6)
    write_certificate(folder, [HOST])
    settings = {
        "listenAddress": f"{host_address()}:{acme}",
        "managementListenAddress": f"127.0.0.1:{management}",
        "certificate": "web.pem",
        "privateKey": "web.key",
        "httpPort": http,
        "tlsPort": https,
    }
    (folder / "pebble.json").write_text(json.dumps({"pebble": settings}))
    resolver = (f"-dns01=127.0.0.1:{dns}", f"-management=127.0.0.1:{dns_management}", *_UNUSED)
    commands = (
        ("pebble-challtestsrv", *resolver),
        ("pebble", "-config=pebble.json", f"-dnsserver=127.0.0.1:{dns}"),
    )
    variables = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
    with ExitStack() as stack:
        for command in commands:
            process = stack.enter_context(subprocess.Popen(command, cwd=folder, env=variables))
            stack.callback(process.kill)
        own, roots = folder / "web.pem", folder / "roots.pem"
        root = eventually(lambda: _issuing_root(management, own), "Pebble answers")
        roots.write_bytes(own.read_bytes() + root)
        roots.chmod(0o644)
        yield {
            "QUORATE_ACME_DIRECTORY": f"https://{HOST}:{acme}/dir",
            "QUORATE_ACME_ROOT": str(roots),
            "QUORATE_HTTP_PORT": f"127.0.0.1:{http}",
            "QUORATE_HTTPS_PORT": f"127.0.0.1:{https}",
        }


def _issuing_root(port: int, certificate: Path) -> bytes | None:
    context = ssl.create_default_context(cafile=certificate)
    context.check_hostname = False
    with closing(HTTPSConnection("127.0.0.1", port, context=context)) as api, suppress(OSError):
        api.request("GET", "/roots/0")
        return api.getresponse().read()
    return None
