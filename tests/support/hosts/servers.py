"""Three servers that were installed by the commands of docs/operations/, as written."""

import json
import re
import shutil
import ssl
import sys
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from textwrap import dedent

import httpx2

from support.browsers.passkeys import OFFICERS, SoftPasskey
from support.hosts import machines
from support.hosts.machines import Network, Place
from support.nodes.cluster import eventually
from support.pages.scriptless_officer import Officer
from support.services import public_ca

ROOT = Path(__file__).parents[3]
GUIDES = ROOT / "docs" / "operations"
SITE = "vote.example.org"
DESK = "desk.example.org"
PORTAL = "members.example.org"
DOMAINS = (SITE, DESK, PORTAL)
DESK_NODES = ("n1", "n2")
TOOLS = ("ansible-playbook", "ar", "caddy", "curl", "dpkg-deb", "make", *public_ca.TOOLS)
PATIENCE_S = 300
_NOT_COPIED = shutil.ignore_patterns(".*", "__pycache__", "cluster", "backups", "dist")
_BEGIN = "cd quorate\n{ . .venv/bin/activate; } 2>/dev/null\n"
_MORE_SETTINGS = f"""\
    quorate_acme_directory: {public_ca.DIRECTORY}
    quorate_acme_root: {public_ca.ROOTS}
    quorate_desk_domain: {DESK}
    quorate_certificate_days: 825
"""
# Building the package again would change only this.
_RAISE_VERSION = """\
cd dist
dpkg-deb --control quorate_*.deb control
sed -i 's/^Version: .*/&.1/' control/control
tar -c -C control -f control.tar .
ar d quorate_*.deb control.tar.zst
ar ra debian-binary quorate_*.deb control.tar
"""


def why_not(*more: str) -> str:
    """Return why the guide cannot be followed here, or "" if it can."""
    missing = [tool for tool in TOOLS + more if shutil.which(tool, path=machines.PATH) is None]
    return f"needs {missing[0]}" if missing else machines.why_not()


def commands(heading: str) -> str:
    """Return the commands below a heading, which must occur once in the operations guides."""
    pages = "".join(map(Path.read_text, GUIDES.rglob("*.md")))
    sections = re.split(r"^#+ ", pages, flags=re.MULTILINE)
    matching = [section for section in sections if section.startswith(f"{heading}\n")]
    [script] = filter(None, map(_commands_in, matching))
    return script


def _commands_in(section: str) -> str:
    """Return the blocks that name no language, also those that are indented in a list."""
    blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", section, re.MULTILINE | re.DOTALL)
    return "".join(dedent(block) for language, block in blocks if not language)


class Servers:
    """The operator's desk and the servers. `hosts` has each node's machine by name."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.hosts = {f"n{number}": f"vote{number}.example.org" for number in (1, 2, 3)}
        self.checkout = network.desk.files / "root/quorate"
        self.installation = ""
        """The output of the installation's commands."""

    def __getitem__(self, node: str) -> Place:
        return self.network.machines[self.hosts[node]]

    def type(self, script: str) -> str:
        """Run commands in the operator's checkout, and return what they printed."""
        return self.network.desk.run(_BEGIN + script, PYTHONPATH="tests")

    def follow(self, heading: str) -> str:
        """Run the commands below a heading of the guides."""
        return self.type(commands(heading))

    def install(self, source: Path = ROOT) -> None:
        """Boot the servers, and run the five commands. The CA sends every challenge to n1."""
        for host in self.hosts.values():
            self.network.add(host)
        public_ca.start(self.network)
        self.update_dns()
        _, _, activate, rest = commands("Install").split("\n", 3)
        assert rest.count("\n", rest.index("\nEND\n") + 1) == 2, "more than five commands"
        assert activate in _BEGIN
        self.build(source)
        self.installation = self.type(rest.replace("\nEND\n", f"\n{_MORE_SETTINGS}END\n"))

    def build(self, source: Path = ROOT) -> None:
        """Make the checkout, and run the guide's commands that need the internet."""
        shutil.copytree(source, self.checkout, ignore=not_copied, symlinks=True)
        prepare, build, _ = commands("Install").split("\n", 2)
        reuse_venv = self._reuse_venv() if source == ROOT else ""  # it runs today's code
        self.network.desk.run(
            f"cd quorate\n{prepare.removeprefix('sudo ')}\n{reuse_venv}\n{build}",
            internet=True,
        )

    def pull(self) -> None:
        """Give the checkout of a release today's files, and the tests' environment."""
        shutil.copytree(ROOT, self.checkout, ignore=not_copied, dirs_exist_ok=True)
        self.network.desk.run(f"cd quorate\nrm -r .venv dist\n{self._reuse_venv()}")

    def _reuse_venv(self) -> str:
        """Return a command that reuses the tests' environment, which `make` would build slowly."""
        if (self.network.desk.files / sys.prefix[1:] / "bin/activate").exists():
            return f"ln -s '{sys.prefix}' .venv; touch .venv/ready"
        return ""

    def update_dns(self) -> None:
        """Point the public names at all servers, and the CA's challenges at n1."""
        for domain in DOMAINS:
            self.network.point(domain, *self.addresses)
            public_ca.direct(self.network, domain, self.hosts["n1"])

    @property
    def addresses(self) -> list[str]:
        """The servers' addresses, n1's first."""
        return [self.network.addresses[host] for host in self.hosts.values()]

    def with_hosts(self, script: str) -> str:
        """Replace the guides' host names in a script with those of the current machines."""
        return re.sub(
            r"vote([123])\.example\.org", lambda match: self.hosts[f"n{match[1]}"], script
        )

    def replace(self, node: str) -> str:
        """Put a new machine in the place of a destroyed one. The CA sends its challenges to n3."""
        old = self.hosts[node]
        new = f"vote{len(self.network.addresses) + 1}.example.org"
        self.hosts[node] = new
        self.network.add(new)
        self.update_dns()
        for domain in DOMAINS:
            public_ca.direct(self.network, domain, self.hosts["n3"])
        self.type(f"sed -i s/{old}/{new}/ hosts.yml")
        return self.type(commands("Replace a lost machine").replace("node=n3", f"node={node}"))

    def raise_version(self) -> str:
        """Make the package in dist/ a newer one, and return its version."""
        return self.network.desk.output(f"cd quorate\n{_RAISE_VERSION}dpkg-deb -f *.deb Version")

    def status(self) -> dict[str, dict]:
        """Return each node's entry of `quorate status --json`, by name."""
        document = json.loads(self.network.desk.output(f"{_BEGIN}quorate status --json"))
        return {node["name"]: node for node in document["nodes"]}

    def processes(self) -> dict[tuple[str, str], str]:
        """Return the id of each service's current run, by node and service."""
        run_ids = {}
        for node in self.hosts:
            units = [f"quorate-node@{node}", "quorate-web", "quorate-backup", "caddy"]
            if node in DESK_NODES:
                units.append("quorate-desk")
            output = self[node].output(f"systemctl show -P InvocationID {' '.join(units)}")
            for unit, run_id in zip(units, output.split(), strict=True):
                run_ids[node, unit] = run_id
        return run_ids


def not_copied(folder: str, names: list[str]) -> set[str]:
    """Return the names that `copytree` skips when it copies the checkout."""
    if Path(folder) == ROOT:
        return _NOT_COPIED(folder, names)
    return {"__pycache__"} & set(names)


class _AnyAddress(httpx2.HTTPTransport):
    """Like a browser, it keeps to the address that last answered, and otherwise tries the next."""

    def __init__(self, servers: Servers) -> None:
        roots = servers.network.desk.files / public_ca.ROOTS[1:]
        tls = ssl.create_default_context(cafile=roots)
        super().__init__(tls, limits=httpx2.Limits(max_keepalive_connections=0))
        self._servers = servers
        self.node = "n1"

    def handle_request(self, request: httpx2.Request) -> httpx2.Response:
        original_url = request.url
        servers = self._servers
        request.extensions["sni_hostname"] = original_url.host
        for node in dict.fromkeys([self.node, *reversed(servers.hosts)]):
            self.node = node
            request.url = original_url.copy_with(
                host=servers.network.addresses[servers.hosts[self.node]]
            )
            try:
                with servers.network.desk.networking():
                    return super().handle_request(request)
            except (httpx2.ConnectError, httpx2.ConnectTimeout):
                continue
            finally:
                request.url = original_url
        raise AssertionError("no address answers")


def _browser(domain: str, transport: _AnyAddress) -> httpx2.Client:
    return httpx2.Client(
        base_url=f"https://{domain}",
        headers={"Origin": f"https://{domain}"},
        follow_redirects=True,
        timeout=httpx2.Timeout(60, connect=2),
        transport=transport,
    )


def ask_for_link(servers: Servers, address: str) -> str:
    """Send the portal's form as a member would, and return the page that answers."""
    with _browser(PORTAL, _AnyAddress(servers)) as browser:
        return browser.post("/", data={"email": address}).raise_for_status().text


class HostedOfficer(Officer):
    """The first officer, in a browser on the desk. `way.node` is the server that it uses."""

    def __init__(self, servers: Servers, desk: str = DESK) -> None:
        self.way = _AnyAddress(servers)
        super().__init__(_browser(desk, self.way))
        self.passkey = SoftPasskey(f"https://{desk}")

    def enrol(self, token: str) -> None:
        """Accept an invitation."""
        fields = {"token": token, "name": "Olga"}
        options = self.browser.post("/invitation/options", data=fields).raise_for_status().json()
        fields["credential"] = self.passkey.create(options)
        self.browser.post("/invitation", data=fields).raise_for_status()

    def sign_in(self) -> None:
        """Sign in with the passkey."""
        options = self.browser.post("/sign-in/options").raise_for_status().json()
        form = {"credential": self.passkey.get(options)}
        self.browser.post("/sign-in", data=form).raise_for_status()

    def confirm(self, path: str, fields: dict) -> httpx2.Response:
        """Send a form that the passkey must confirm."""
        options = self.browser.post(f"{OFFICERS}/options", data={"path": path}).json()
        return self.browser.post(path, data=fields | {"credential": self.passkey.get(options)})

    @property
    def desk(self) -> str | None:
        """The node whose desk took the officer's last form."""
        return self.browser.cookies.get("__Host-desk-at")


class Voters:
    """Members who vote at the public name, in a process on the desk."""

    def __init__(self, servers: Servers) -> None:
        self._log = servers.checkout / "voters.log"
        self._stop = servers.checkout / "voters.stop"
        self._log.touch()
        voters = f"support.pages.steady_voters https://{SITE} cluster {public_ca.ROOTS}"
        servers.type(f"python -m {voters} {self._stop.name} >{self._log.name} 2>&1 &")

    def lines(self, first_word: str) -> list[str]:
        """Return the lines of the voters' report that start with this word."""
        report = self._log.read_text()
        assert "Traceback" not in report, report.replace("acknowledged\n", "")
        return [line for line in report.splitlines() if line.startswith(first_word)]

    def await_ballots(self, count: int = 3) -> None:
        """Wait for more ballots. Three in a row go to all three addresses."""
        goal = len(self.lines("acknowledged")) + count
        eventually(lambda: len(self.lines("acknowledged")) >= goal, "voters vote", PATIENCE_S)

    @contextmanager
    def undisturbed(self) -> Generator[None]:
        """Check that they go on voting during the block, and that none of them sees a failure."""
        self.await_ballots(1)
        failures = self.lines("failed")
        ballots = len(self.lines("acknowledged"))
        yield
        assert len(self.lines("acknowledged")) > ballots
        self.await_ballots()
        assert self.lines("failed") == failures, self.lines("failed")[len(failures) :]

    def finish(self) -> int:
        """Stop them, and return the number of ballots in the election."""
        self._stop.touch()
        [line] = eventually(lambda: self.lines("counted"), "the voters stop", PATIENCE_S)
        return int(line.split()[1])
