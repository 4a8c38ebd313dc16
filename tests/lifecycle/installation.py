"""An officer's folder with its servers, and the command line, all in this process."""

import io
import json
import shutil
import socket
import ssl
import time
from contextlib import ExitStack, chdir, redirect_stderr, redirect_stdout, suppress
from unittest.mock import patch

import httpx2

from lifecycle import servers
from lifecycle.interruptions import Program
from lifecycle.nodes import Nodes
from lifecycle.site import Site
from quorate_cli import program
from quorate_client import Client

WAIT_S = 30
NO_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
"""The default would load every authority at each start of the desk."""
_REFUSING_STATUSES = {2, 3, 4, 6, 7, 8}
"""The exit statuses of an orderly refusal. Any other but 0 is a violation."""


class RefusedError(Exception):
    """The product said no, in an orderly way."""


def wait_until(condition, description):
    """Wait until a function returns true. `description` is a text, or a function that gives one."""
    deadline = time.monotonic() + WAIT_S
    while not condition():
        if time.monotonic() >= deadline:
            awaited = description() if callable(description) else description
            raise AssertionError(f"waited in vain until {awaited}")
        time.sleep(0.02)


def _captured_stream():
    return io.TextIOWrapper(io.BytesIO(), "utf-8", write_through=True)


def quorate(folder, *words, messages=None):
    """Run a command in a folder, and return its standard output. Raises RefusedError.

    Its refusal and its warnings are added to the list `messages`.
    """
    words = [str(word) for word in words]
    stdout = _captured_stream()
    stderr = _captured_stream()
    with (
        chdir(folder),
        redirect_stdout(stdout),
        redirect_stderr(stderr),
        patch("sys.stdin", io.StringIO()),
        Program("command line").running(),
    ):
        status = program.run(words)
    printed = stdout.buffer.getvalue().decode()
    errors = stderr.buffer.getvalue().decode()
    report = f"`quorate {' '.join(words)}` ended with {status}: {printed}{errors}"
    if messages is not None:
        messages.append(errors + printed if status else errors)
    if status in _REFUSING_STATUSES:
        raise RefusedError(report)
    assert status == 0, report
    return printed


class Installation(ExitStack):
    """An officer's folder, with a running cluster, voting site and desk. `close` stops them.

    Attributes:
        cluster: the cluster's folder, with the officer's certificate.
        public: a folder with only those files of the cluster that a voter has.
        nodes: controls the nodes' outages. It is None unless there are three.
        client: an officer's client of the cluster.
        site: the connection to the voting site.
        browser: an HTTP client that is logged in at the desk.
    """

    def __init__(self, folder, size=1):
        super().__init__()
        self._size = size
        self.nodes = None
        self.folder = folder
        self.cluster = folder / "cluster"
        self.public = folder.with_suffix(".public")

    def start(self, *command):
        """Make the cluster with `init` or `restore`, and run it."""
        kinds = ("client", "officer", "peer", "metrics")
        ports = [f"--{kind}-port={self._reserve_ports()}" for kind in kinds]
        quorate(self.folder.parent, *command, self.cluster, f"--nodes={self._size}", *ports)
        self.public.mkdir()
        shutil.copy(self.cluster / "ca.pem", self.public)
        profile = (self.cluster / "cluster.toml").read_text()
        public_profile, _, _ = profile.partition("[officers")
        (self.public / "cluster.toml").write_text(public_profile)
        self._loop = self.enter_context(servers.event_loop())
        if self._size == 1:
            self.enter_context(servers.node(self._loop, self.cluster / "nodes/n1/node.toml"))
        else:
            self.nodes = Nodes(self.cluster)
            # Pushed before it starts, so that a failed start still stops the earlier nodes.
            self.push(self.nodes).__enter__()
        self.client = self.enter_context(Client(self.cluster))
        wait_until(self.is_ready, "the node is ready")
        site_address = self.enter_context(servers.site(self._loop, self.public))
        self.site = Site(site_address, WAIT_S)
        self.callback(self.site.close)
        self._desk = self.enter_context(ExitStack())
        self.start_desk()

    def stop_desk(self):
        self._desk.close()

    def start_desk(self):
        """Start the desk, in place of any earlier one, and open it in the `browser`."""
        self._desk.close()
        link = self._desk.enter_context(servers.desk(self._loop, self.folder, Program("desk")))
        address, _, secret = link.partition("/#")
        options = {"headers": {"Origin": address}, "follow_redirects": True, "timeout": WAIT_S}
        self.browser = self._desk.enter_context(
            httpx2.Client(base_url=address, verify=NO_TLS, **options)
        )
        self.browser.post("/open", data={"secret": secret}, follow_redirects=False)

    def wipe(self, spared):
        """Stop the desk, and delete its files except `spared`. The node and the keys stay."""
        self._desk.close()
        for path in self.folder.iterdir():
            if path in spared:
                continue
            if path.is_file():
                path.unlink()
            elif path.name not in {"cluster", "keys"}:
                shutil.rmtree(path)

    def _reserve_ports(self):
        """Reserve consecutive ports, one for each node, and return the first."""
        while True:
            first = self._reserve_port(0)
            with suppress(OSError):
                for port in range(first + 1, first + self._size):
                    with socket.socket() as probe:  # it fails also if the port is only reserved
                        probe.bind(("0.0.0.0", port))  # noqa: S104 - nothing listens
                    self._reserve_port(port)
                return first

    def _reserve_port(self, port):
        """Return a port that a node can listen on, and that no other story is given meanwhile."""
        reserved = self.enter_context(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", port))
        return reserved.getsockname()[1]

    @property
    def absent(self):
        """The name of the node that is dead or frozen, or ""."""
        return self.nodes.absent if self.nodes else ""

    def is_ready(self):
        """Return whether all nodes but the absent one are ready, and none follows that one."""
        nodes = [node for node in self.client.cluster_status().nodes if node.name != self.absent]
        return all(node.ready and node.leader_name != self.absent for node in nodes)

    def run(self, *words, messages=None):
        """Run a command in the officer's folder, and return its output."""
        return quorate(self.folder, *words, messages=messages)

    def run_json(self, *words):
        return json.loads(self.run(*words, "--json"))
