"""Checking a server and its DNS names, and the few things done there without the playbook."""

import errno
import json
import secrets
import socket
from collections.abc import Callable, Collection, Generator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from typing import Self

from quorate_client import LocalError, NotDone
from quorate_operations.deploy.bootstrap import shipped
from quorate_operations.deploy.ssh import Server

NODE = "n1"
WEB_PORTS = (80, 443)
NODE_PORTS = (7401, 7501)
DESK_FILES = "/var/lib/quorate-desk/files"
CONNECT_TIMEOUT_S = 8.0

_SURVEY = r"""
ss -Hltn | awk '{sub(/.*:/, "", $4); printf "%s ", $4}'; echo
sed -n 's/^cluster_id *= *.\([0-9a-f]*\).*/\1/p' /var/lib/quorate/*/node.toml 2>/dev/null | xargs
hostname -I
"""
# Answers with the token $1 on the ports $2..., until its input ends.
_ANSWER = r"""
token=$1; shift
trap '[ -z "$pids" ] || { kill $pids; wait; }' EXIT; trap exit HUP INT TERM
for port in "$@"; do
    timeout 120 systemd-socket-activate -l $port -a --inetd echo $token >/dev/null 2>&1 &
    pids="$pids $!"
    for _ in $(seq 50); do ss -Hltn "sport = :$port" | grep -q . && break; sleep 0.1; done
done
echo listening
cat >/dev/null
"""
_REACH = """
host=$1; shift
for port; do timeout 8 bash -c ': <"/dev/tcp/$0/$1"' "$host" $port 2>/dev/null || echo $port & done
wait
"""
# The node's folder goes last and at once, so that an interrupted run is recognised again.
_DISCARD = f"""
set -e
systemctl disable --now quorate-node@{NODE} quorate-web quorate-backup
rm -rf /var/lib/quorate-web/* /var/lib/quorate-backup/* /var/lib/quorate/.discarded
mv /var/lib/quorate/{NODE} /var/lib/quorate/.discarded
rm -rf /var/lib/quorate/.discarded
"""
_INSTALL_PYTHON = """
export DEBIAN_FRONTEND=noninteractive
apt-get update -q; apt-get install -qy -o DPkg::Lock::Timeout=300 python3
"""
_INVITE = """
cd /var/lib/quorate-desk
runuser -u quorate-office -- quorate desk invite --folder files --first --json
"""


@dataclass(frozen=True, slots=True)
class Machine:
    """What a server is and has. `python` is empty if it has none."""

    python: str
    architecture: str
    cluster_ids: frozenset[str]
    has_desk: bool
    busy_ports: frozenset[int]
    addresses: tuple[str, ...] = ()
    version: str = ""
    has_programs: bool = False
    """Whether Quorate is installed, and its Python is still there."""

    @classmethod
    def survey(cls, server: Server) -> Self:
        """Run the playbook's probe. Raises LocalError if Quorate cannot be installed there."""
        output = server.run(f"{role_script('probe')}{_SURVEY}", NODE)
        described, _, rest = output[output.find("{\n") :].partition("\n}\n")
        found, (ports, clusters, addresses, *_) = json.loads(described + "}"), rest.split("\n")
        machine = cls(
            found["python"],
            found["architecture"],
            frozenset(clusters.split()),
            found["desk"] or found["desk_files"],
            frozenset(map(int, ports.split())),
            tuple(addresses.split()),
            found["version"],
            bool(found["version"]) and found["has_python"],
        )
        if problem := machine.problem(found):
            raise LocalError(f"{server.login.host} {problem}; nothing was changed")
        return machine

    def problem(self, probed: Mapping[str, object]) -> str:
        """Return why Quorate cannot be installed there, or nothing."""
        is_old = bool(self.python) and tuple(map(int, self.python.split("."))) < (3, 11)
        if is_old or not (probed["systemd"] and self.architecture):
            return "needs Debian 12, Ubuntu 24.04 or newer"
        if self.architecture not in {"amd64", "arm64"}:
            return f"has the processor {self.architecture}, but Quorate needs amd64 or arm64"
        if probed["by_hand"] or probed["own_web_settings"]:
            return "has a Quorate that was installed by hand: use a bare server"
        if probed["other_web_server"] or probed["own_caddyfile"]:
            return "has another web server on port 80 or 443: use a bare server"
        if not self.cluster_ids and (taken := self.busy_ports.intersection(NODE_PORTS)):
            return f"has another program on port {min(taken)}: use a bare server"
        return ""


def role_script(name: str) -> str:
    """Return a shell script of the playbooks."""
    return (shipped() / f"deploy/ansible/roles/quorate/files/{name}.sh").read_text()


def resolve(domains: Sequence[str]) -> dict[str, list[str]]:
    """Return each name's addresses. Raises NotDone if one has none."""
    found = {domain: addresses_of(domain) for domain in domains}
    if missing := [domain for domain in domains if not found[domain]]:
        raise NotDone(
            f"DNS does not know {' and '.join(missing)}. Where you manage your domain, give both"
            f" {' and '.join(domains)} an A record with the server's IP address. That can take an"
            " hour to work; nothing was changed"
        )
    return found


def addresses_of(domain: str) -> list[str]:
    """Return what DNS has for a name."""
    try:
        found = socket.getaddrinfo(domain, 0, type=socket.SOCK_STREAM)
    except OSError:
        return []
    return sorted({str(address[0]) for *_, address in found})


def check_ports(server: Server, machine: Machine, addresses: Mapping[str, Sequence[str]]) -> None:
    """Raise NotDone unless each name, the site's first, leads to this server."""
    site = next(iter(addresses))
    with answering(server, machine, WEB_PORTS + NODE_PORTS) as leads_there:
        for domain, found in addresses.items():
            for address in found:
                ports = WEB_PORTS + NODE_PORTS * (domain == site)
                with ThreadPoolExecutor(len(ports)) as pool:
                    answers = pool.map(partial(leads_there, address), ports)
                closed = [port for port, is_open in zip(ports, answers, strict=True) if not is_open]
                if closed:
                    raise _unreachable(server, f"{domain} ({address})", closed, ports)
        if closed_ports(server, site, NODE_PORTS[:1]):
            raise NotDone(
                f"{server.login.host} cannot reach itself as {site}. Wait until its DNS knows that"
                f" name, or add `127.0.0.1 {site}` to its /etc/hosts; nothing was changed"
            )


@contextmanager
def answering(
    server: Server, machine: Machine, ports: Sequence[int]
) -> Generator[Callable[[str, int], bool]]:
    """Yield a check whether an address and one of `ports` lead to this server.

    The server answers with a random token meanwhile, which also works behind NAT. A port that
    Quorate or Caddy has already only needs to accept a connection.
    """
    token = secrets.token_hex(16)
    free = [port for port in ports if port not in machine.busy_ports]
    with server.start(_ANSWER, token, *map(str, free)) as process:
        if process.stdout is None or "listening\n" not in process.stdout:
            raise NotDone(f"lost the connection to {server.login.host}; try again")
        try:
            yield partial(_answers, token, free)
        finally:
            process.communicate()


def closed_ports(server: Server, host: str, ports: Sequence[int]) -> list[int]:
    """Return the ports of `host` to which a server cannot connect."""
    return sorted(map(int, server.run(_REACH, host, *map(str, ports)).split()))


def _answers(token: str, free: Collection[int], address: str, port: int) -> bool:
    try:
        with socket.create_connection((address, port), CONNECT_TIMEOUT_S) as connection:
            return port not in free or connection.recv(len(token)) == token.encode()
    except OSError as error:
        lacks_ipv6 = {errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT}
        return ":" in address and error.errno in lacks_ipv6  # this computer cannot tell


def _unreachable(server: Server, name: str, closed: Sequence[int], tried: Sequence[int]) -> NotDone:
    ports = ", ".join(map(str, closed))
    firewall = f"open TCP {ports} in the firewalls of the server and of its provider"
    if len(closed) < len(tried):
        return NotDone(f"{name} does not answer on port {ports}: {firewall}; nothing was changed")
    return NotDone(
        f"{name} does not lead to {server.login.host}: point that name at the server and nowhere"
        f" else, and {firewall}; nothing was changed"
    )


def install_python(server: Server) -> None:
    """Install what Ansible needs on a minimal system. Raises NotDone."""
    server.run(_INSTALL_PYTHON)


def discard_node(server: Server) -> None:
    """Remove the node of an interrupted move. Caddy keeps its certificates. Raises NotDone."""
    server.run(_DISCARD)


def invite_first_officer(server: Server) -> str | None:
    """Return a one-time link, or None if an officer has a passkey already. Raises NotDone."""
    output = server.run(_INVITE)
    link: str | None = json.loads(output[output.find("{") :])["link"]
    return link
