"""The Caddyfile, in this machine's Caddy: without TLS, before one live server and two dead ones."""

import re
import shutil
import socket
import subprocess
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread

import pytest

from compose.engine import ROOT
from quorate_operations.compose.addresses import Addresses
from quorate_web.site.server import KEEP_ALIVE_S
from support.nodes.cluster import eventually, free_ports

CADDY = shutil.which("caddy")
VOTER = "127.0.0.77"
FINISHED = Event()

pytestmark = pytest.mark.skipif(CADDY is None, reason="needs Caddy: Debian's package caddy")


class WebServer(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        self.wfile.write(b"event: hello\n\n")
        if self.path == "/meeting/events":
            FINISHED.wait()

    def do_POST(self):
        form = self.rfile.read(int(self.headers["Content-Length"]))
        if not self.path.startswith("/crash"):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(self.headers["X-Forwarded-For"].encode() + b" " + form)

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def log(tmp_path_factory):
    return tmp_path_factory.mktemp("caddy") / "caddy.log"


@pytest.fixture(scope="module")
def port(log):
    """The voting site's port. Every health check passes, as just after a server has died."""
    site = free_ports(5)
    text = (ROOT / "deploy/caddy/Caddyfile").read_text()
    text = text.replace("import certificate", "bind 127.0.0.1").replace("fail_duration", "#")
    text = text.replace("health_uri /alive", f"health_uri /alive\nhealth_port {site + 2}")
    for offset, name in enumerate(("w1", "w2", "w3", "desk"), 1):
        text = text.replace(f"{name}:7800", f"127.0.0.1:{site + offset}")
    text = text.replace("desk:7810", f"127.0.0.1:{site + 2}")
    shutil.copy(ROOT / "deploy/caddy/snippets", log.parent)
    (log.parent / "Caddyfile").write_text(text)
    variables = {"SITE_URL": f"http://127.0.0.1:{site}", "DESK_URL": f"http://desk.test:{site}"}
    variables |= {"PORTAL_URL": f"http://members.test:{site}", "HAS_PORTAL": "yes"}
    variables["HOME"] = str(log.parent)
    with (
        ThreadingHTTPServer(("127.0.0.1", site + 2), WebServer) as server,
        log.open("w") as output,
        subprocess.Popen([CADDY, "run"], cwd=log.parent, env=variables, stderr=output) as caddy,
    ):
        Thread(target=server.serve_forever).start()
        try:
            eventually(lambda: is_listening(site), "Caddy listens")
            yield site
        finally:
            caddy.kill()
            FINISHED.set()
            server.shutdown()


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.fixture
def voter(port):
    with closing(HTTPConnection("127.0.0.1", port, 60, (VOTER, 0))) as connection:
        yield connection


def test_a_form_passes_dead_servers_and_arrives_with_the_true_address(voter):
    for _ in range(5):
        voter.request("POST", "/cast", "q0=1", {"X-Forwarded-For": "192.0.2.1"})
        assert voter.getresponse().read() == f"{VOTER} q0=1".encode()


def test_the_portal_gets_the_true_address(voter):
    voter.request("POST", "/", "email=a", {"Host": "members.test", "X-Forwarded-For": "192.0.2.1"})
    assert voter.getresponse().read() == f"{VOTER} email=a".encode()


@pytest.mark.parametrize("portal", ["", "https://members.test"])
def test_the_portal_is_served_only_if_it_has_a_name(portal, tmp_path):
    addresses = Addresses("https://vote.test", "https://desk.test", portal)
    variables = dict(line.split("=") for line in addresses.as_env_file().decode().split())
    variables |= {"HOME": str(tmp_path), "QUORATE_ACME_DIRECTORY": "https://ca.test/directory"}
    command = [CADDY, "adapt", "--config", ROOT / "deploy/caddy/Caddyfile"]
    adapted = subprocess.run(command, env=variables, capture_output=True, text=True, check=True)
    assert "desk:7800" in adapted.stdout
    assert ("desk:7810" in adapted.stdout) == bool(portal)


@pytest.mark.parametrize(
    "name", ["caddy/Caddyfile", "ansible/roles/quorate/templates/sites.caddy.j2"]
)
def test_caddy_keeps_many_idle_connections_but_not_as_long_as_a_web_server(name):
    text = (ROOT / "deploy" / name).read_text()
    assert "import quorate_pages" in text
    text += (ROOT / "deploy/caddy/snippets").read_text()
    assert max(map(int, re.findall(r"keepalive (\d+)s", text))) < KEEP_ALIVE_S
    assert int(re.findall(r"keepalive_idle_conns_per_host (\d+)", text)[0]) >= 1000 / 3


def test_an_event_arrives_while_its_stream_is_open(voter):
    voter.request("GET", "/meeting/events")
    assert voter.getresponse().readline() == b"event: hello\n"


def test_a_failed_request_leaves_no_address_or_code_in_the_log(voter, log):
    voter.request("POST", "/crash?code=CANARY", "code=CANARY")
    assert voter.getresponse().status == 502
    written = log.read_text()
    assert "admin endpoint disabled" in written
    assert "CANARY" not in written
    assert VOTER not in written
