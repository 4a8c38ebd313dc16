"""Checking a server and its DNS names, and the few things done there without the playbook.

The shell scripts here run as root on the server, through `ssh.Server`.
"""

import errno
import json
import secrets
import socket
from collections.abc import Callable, Collection, Generator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from ipaddress import ip_address
from typing import Self

from quorate_client import LocalError, NotDone
from quorate_operations.deploy.bootstrap import shipped
from quorate_operations.deploy.name_lookup import addresses_of, describe_answers, resolved_here
from quorate_operations.deploy.ssh import Server
from quorate_operations.hostnames import LOOPBACK, is_private

NODE = "n1"
"""The name of the node on a single server."""
WEB_PORTS = (80, 443)
NODE_PORTS = (7401, 7501)
DESK_FILES = "/var/lib/quorate-desk/files"
CONNECT_TIMEOUT_S = 8.0
PROXY_ADVICE = (
    "If your DNS provider's proxy is on, such as Cloudflare's orange cloud, switch it off"
)

MIN_PYTHON = (3, 11)

# Prints three lines: the listening ports, the cluster ids of the nodes, and the IP addresses.
_SURVEY = r"""
ss -Hltn | awk '{sub(/.*:/, "", $4); printf "%s ", $4}'; echo
sed -n 's/^cluster_id *= *.\([0-9a-f]*\).*/\1/p' /var/lib/quorate/*/node.toml 2>/dev/null | xargs
hostname -I
"""
# Answers with the token $1 on the ports $2..., until its input ends. The listeners do not run
# under `timeout`, because that of uutils would not pass the signal on to them.
_ANSWER = r"""
token=$1; shift
trap '[ -z "$pids" ] || { kill $pids; wait; }' EXIT; trap exit HUP INT TERM
for port in "$@"; do
    setpriv --pdeathsig TERM systemd-socket-activate -l $port -a --inetd echo $token \
        >/dev/null 2>&1 &
    pids="$pids $!"
    for _ in $(seq 50); do ss -Hltn "sport = :$port" | grep -q . && break; sleep 0.1; done
done
echo listening
timeout 120 cat >/dev/null
"""
# Prints those of the ports $2... at the host $1 that accept no connection.
_REACH = """
host=$1; shift
for port; do timeout 8 bash -c ': <"/dev/tcp/$0/$1"' "$host" $port 2>/dev/null || echo $port & done
wait
"""
# Adds the line $1 to /etc/hosts, unless it is there.
_ADD_HOSTS = """grep -qxF "$1" /etc/hosts || printf '\\n%s\\n' "$1" >>/etc/hosts"""
_RESOLVE = 'getent ahosts "$1" | cut -d" " -f1'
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
    """The result of surveying a server."""

    python: str
    """The version of its Python, such as "3.11", or "" if it has none."""
    architecture: str
    cluster_ids: frozenset[str]
    """The clusters of the nodes that it holds."""
    has_desk: bool
    busy_ports: frozenset[int]
    addresses: tuple[str, ...] = ()
    version: str = ""
    """The installed version of Quorate, or "" for none."""
    has_programs: bool = False
    """Whether Quorate is installed, and its Python is still there."""

    @classmethod
    def survey(cls, server: Server) -> Self:
        """Run the playbook's probe. Raises LocalError if Quorate cannot be installed there."""
        output = server.run(f"{role_script('probe')}{_SURVEY}", NODE)
        # The probe prints a JSON object on several lines. The lines of _SURVEY follow it.
        probe_text, _, survey_text = output[output.find("{\n") :].partition("\n}\n")
        probed = json.loads(probe_text + "}")
        ports, clusters, addresses, *_ = survey_text.split("\n")
        machine = cls(
            python=probed["python"],
            architecture=probed["architecture"],
            cluster_ids=frozenset(clusters.split()),
            has_desk=probed["desk"] or probed["desk_files"],
            busy_ports=frozenset(map(int, ports.split())),
            addresses=tuple(addresses.split()),
            version=probed["version"],
            has_programs=bool(probed["version"]) and probed["has_python"],
        )
        if problem := machine.problem(probed):
            raise LocalError(f"{server.login.host} {problem}; nothing was changed")
        return machine

    def problem(self, probed: Mapping[str, object]) -> str:
        """Return why Quorate cannot be installed there, or "" if it can."""
        is_old = bool(self.python) and tuple(map(int, self.python.split("."))) < MIN_PYTHON
        if self.architecture not in {"amd64", "arm64", ""}:
            return f"has the processor {self.architecture}, but Quorate needs amd64 or arm64"
        if is_old or not probed["supported"] or not self.architecture:
            return "needs Debian 12, Ubuntu 24.04 or newer"
        if probed["by_hand"] or probed["own_web_settings"]:
            return "has a Quorate that was installed by hand: use a bare server"
        if probed["other_web_server"] or probed["own_caddyfile"]:
            return "has another web server on port 80 or 443: use a bare server"
        taken = self.busy_ports.intersection(NODE_PORTS)
        if taken and not self.cluster_ids:
            return f"has another program on port {min(taken)}: use a bare server"
        return ""

    def public_addresses(self, version: int) -> list[str]:
        """Return its addresses of one IP version that are not private."""
        return [
            address
            for address in self.addresses
            if ip_address(address).version == version and not is_private(address)
        ]


def role_script(name: str) -> str:
    """Return a shell script of the playbooks."""
    return (shipped() / f"deploy/ansible/roles/quorate/files/{name}.sh").read_text()


def resolve(domains: Sequence[str], *, has_public_ca: bool) -> dict[str, list[str]]:
    """Return each name's addresses on this computer. Raises NotDone if a record is unfit."""
    published = {domain: addresses_of(domain) for domain in domains}
    if missing := [domain for domain in domains if not published[domain]]:
        raise NotDone(
            f"DNS does not know {' and '.join(missing)}. Where you manage your domain, give each"
            " an A record with the server's public IP address, and a TTL of 300. Then repeat this"
            f" command; nothing was changed ({describe_answers(missing[0])})"
        )
    if has_public_ca and (problem := private_address_problem(published)):
        raise NotDone(f"{problem}; nothing was changed")
    addresses = {domain: resolved_here(domain) for domain in domains}
    if unknown := [domain for domain in domains if not addresses[domain]]:
        raise NotDone(
            f"this computer still remembers that DNS did not know {' and '.join(unknown)}. That"
            " can last an hour, so repeat this command later; nothing was changed"
        )
    return addresses


def private_address_problem(published: Mapping[str, Sequence[str]]) -> str:
    """Return why a public CA cannot reach these names at their addresses, or ""."""
    names = [name for name, addresses in published.items() if any(map(is_private, addresses))]
    if not names:
        return ""
    address = next(filter(is_private, published[names[0]]))
    return (
        f"the address {address} of {', '.join(names)} is private, so neither members nor the"
        " certificate authority can reach it. Put the server's public address in its place"
    )


def resolved_on(server: Server, domain: str) -> list[str]:
    """Return the IP addresses that a server's programs get for a name."""
    return sorted(set(server.run(_RESOLVE, domain).split()))


def point_at_loopback(server: Server, domains: Sequence[str]) -> None:
    """Have a server's programs find these names on the server itself. Raises NotDone."""
    server.run(_ADD_HOSTS, f"{LOOPBACK} {' '.join(domains)}  # added by Quorate")


def check_ports(server: Server, machine: Machine, addresses: Mapping[str, Sequence[str]]) -> None:
    """Raise NotDone unless each domain in `addresses` leads to this server.

    The first domain is the voting site's. The node's ports must be open there too.
    """
    site = next(iter(addresses))
    with answering(server, machine, WEB_PORTS + NODE_PORTS) as leads_there:
        for domain, domain_addresses in addresses.items():
            ports = WEB_PORTS + NODE_PORTS if domain == site else WEB_PORTS
            for address in domain_addresses:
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


def accepts_connection(address: str, port: int) -> bool:
    """Return whether this computer can connect to a port."""
    try:
        socket.create_connection((address, port), CONNECT_TIMEOUT_S).close()
    except OSError:
        return False
    return True


def _answers(token: str, free: Collection[int], address: str, port: int) -> bool:
    """Return whether an address accepts a connection, and on a `free` port sends the token."""
    try:
        with socket.create_connection((address, port), CONNECT_TIMEOUT_S) as connection:
            return port not in free or connection.recv(len(token)) == token.encode()
    except OSError as error:
        lacks_ipv6 = {errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT}
        # A computer without IPv6 cannot check an IPv6 address, so that passes.
        return ":" in address and error.errno in lacks_ipv6


def _unreachable(server: Server, name: str, closed: Sequence[int], tried: Sequence[int]) -> NotDone:
    """Return the error for closed ports. If all are closed, the name may lead elsewhere."""
    ports = ", ".join(map(str, closed))
    firewall = f"open TCP {ports} in the firewalls of the server and of its provider"
    if len(closed) < len(tried):
        return NotDone(f"{name} does not answer on port {ports}: {firewall}; nothing was changed")
    return NotDone(
        f"{name} does not lead to {server.login.host}: point that name at the server and nowhere"
        f" else, and {firewall}. {PROXY_ADVICE}. A changed record can take an hour to work;"
        " nothing was changed"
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
