"""A deployment for tests of single sign-on: Quorate behind Caddy, and a real OpenID provider."""

import os
import re
import shlex
import shutil
import subprocess
from contextlib import ExitStack, suppress
from http.cookies import SimpleCookie
from pathlib import Path
from typing import Self
from urllib.parse import parse_qsl, urlsplit

import httpx2
import pytest

from quorate_operations.backups.keys import ensure_backup_key
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.https import write_certificate
from support.pages.web_server import wait_ready
from support.processes import programs
from support.services.glewlwyd import Glewlwyd
from support.services.mail_server import MailServer

_HOSTS = ("vote.club.test", "desk.club.test", "members.club.test")
_CADDYFILE = """\
{
    admin off
    auto_https off
    default_bind 127.0.0.1
}
"""
_PROXY = """\
{url} {{
    tls web.pem web.key
    reverse_proxy {listeners} {{
        lb_policy first
        lb_try_duration 15s
        fail_duration 1s
    }}
}}
"""
_WEB = """\
cluster = "cluster/cluster.toml"
listen = "{listen}"
site_urls = ["{site}"]
portal_url = "{portal}"
behind_proxy = true
trusted_proxies = ["127.0.0.1"]
"""


class Campus(ExitStack):
    """A node, a web server, and two desks that share an office. A test starts the second desk.

    `desks` has the running desks by number. `secrets` collects values that no log may contain.
    """

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.folder = folder
        self._port = free_ports(6)  # the proxy's, followed by one for each `_listener`
        self.site, self.desk, self.portal = (f"https://{host}:{self._port}" for host in _HOSTS)
        self.desks: dict[int, programs.Process] = {}
        self.secrets: set[str] = set()

    def start(self, nodes: int = 1) -> Self:
        """Start everything. The provider has its default settings, and no user."""
        caddy = shutil.which("caddy")
        if caddy is None:
            pytest.skip("needs Debian's package caddy")
        folder = self.folder
        redirect = f"{self.portal}/sign-in/callback"
        self.provider = self.enter_context(Glewlwyd(folder / "provider", redirect, {}))
        self.mail = self.enter_context(MailServer())
        self.cluster = self.enter_context(LocalCluster(folder / "cluster", nodes=nodes))
        ensure_backup_key(self.cluster.folder)
        settings = _WEB.format(listen=self._listener(1), site=self.site, portal=self.portal)
        (folder / "web.toml").write_text(settings)
        web = programs.start("quorate-web", "--config", folder / "web.toml", log=folder / "web.log")
        self.callback(programs.kill_group, web)
        write_certificate(folder, _HOSTS)
        routes = {self.site: (1,), self.desk: (2, 4), self.portal: (3, 5)}
        proxies = (
            _PROXY.format(url=url, listeners=" ".join(map(self._listener, numbers)))
            for url, numbers in routes.items()
        )
        (folder / "Caddyfile").write_text(_CADDYFILE + "".join(proxies))
        proxy = subprocess.Popen(
            [caddy, "run"], cwd=folder, env={"HOME": str(folder)}, stderr=subprocess.DEVNULL
        )
        self.enter_context(proxy)
        self.callback(proxy.kill)
        self.start_desk(1)
        wait_ready(f"http://{self._listener(1)}")
        return self

    def _listener(self, number: int) -> str:
        """Return an address behind the proxy: 1 web server, 2 and 4 desks, 3 and 5 portals."""
        return f"127.0.0.1:{self._port + number}"

    def start_desk(self, number: int) -> None:
        """Start the first or the second desk, and wait for its portal."""
        listen = self._listener(2 * number)
        public = self._listener(2 * number + 1)
        self.desks[number] = programs.start(
            "quorate",
            "desk",
            f"--cluster={self.folder / 'cluster'}",
            f"--site={self.site}",
            f"--folder={self.folder}/desk{number}",
            f"--public-url={self.desk}",
            f"--listen={listen}",
            f"--portal-url={self.portal}",
            f"--portal-listen={public}",
            log=self.folder / f"desk{number}.log",
        )
        self.callback(programs.kill_group, self.desks[number])

        def answers() -> bool:
            with suppress(httpx2.TransportError):
                return self.get(f"{self.portal}/ready", port=int(public.split(":")[1])).is_success
            return False

        eventually(answers, f"the portal of desk {number} answers")

    def run(self, line: str) -> str:
        """Run a command in the first desk's folder, and return its output."""
        variables = {
            "QUORATE_CLUSTER": str(self.folder / "cluster"),
            "XDG_STATE_HOME": str(self.folder),
        }
        words = shlex.split(line)
        folder = self.folder / "desk1"
        process = programs.run("quorate", *words, cwd=folder, env=os.environ | variables)
        assert process.returncode == 0, process.stdout + process.stderr
        return process.stdout

    def get(self, url: str, cookie: str = "", *, port: int = 0) -> httpx2.Response:
        """Send a GET to the proxy, or to the server at `port`. Follow no redirect."""
        parts = urlsplit(url)
        origin = f"http://127.0.0.1:{port}" if port else f"https://127.0.0.1:{self._port}"
        with httpx2.Client(verify=False, trust_env=False, timeout=60) as client:
            return client.get(
                f"{origin}{parts.path}?{parts.query}",
                headers={"Host": parts.netloc, "Cookie": cookie},
                extensions={"sni_hostname": parts.hostname},
            )

    def begin(self, name: str) -> tuple[str, str]:
        """Begin to sign in without a browser. Return the provider's address and the cookie."""
        answer = self.get(f"{self.portal}/sign-in/start?to={name}")
        assert answer.status_code == 303, answer.text
        [cookie] = SimpleCookie(answer.headers["Set-Cookie"]).values()
        self.secrets.add(cookie.value)
        return answer.headers["Location"], f"{cookie.key}={cookie.value}"

    def finish(self, callback: str, cookie: str) -> str:
        """Come back from the provider. Return the personal link, or the page's reason for none."""
        answer = self.get(callback, cookie)
        link = answer.headers.get("Location", "")
        self.note_secrets(callback, link)
        return link or re.findall('data-outcome="([^"]+)"', answer.text)[0]

    def sign_in(self, user: str, name: str) -> str:
        """Run `begin` and `finish` as one of the provider's users."""
        url, cookie = self.begin(name)
        return self.finish(self.provider.authorize(url, user), cookie)

    def note_secrets(self, *urls: str) -> None:
        """Add the secret parameters of these URLs to `secrets`."""
        for parts in map(urlsplit, urls):
            fields = dict(parse_qsl(f"{parts.query}&{parts.fragment}"))
            for name in ("code", "state", "nonce", "test"):
                if name in fields:
                    self.secrets.add(fields[name])

    def logs(self) -> str:
        """Return what the desks, the web server and the node have printed."""
        files = (*self.folder.glob("*.log"), *self.folder.glob("cluster/*.log"))
        return "\n".join(file.read_text() for file in files)
