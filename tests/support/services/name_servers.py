"""A small DNS on the desk of a network of machines: NSD as name servers, and Unbound as resolver.

One server has the root and `org`, and two have `example.org`. All addresses are the desk's own, in
a network that leads nowhere else.
"""

from support.hosts.machines import Network, Place

TOOLS = ("nsd", "unbound", "nft")
RESOLVER = "10.0.0.254"
ROOT, FIRST, SECOND = "192.0.2.1", "192.0.2.2", "192.0.2.3"
INSIDE = "192.0.2.4"

# The last number has a resolver remember a missing name for an hour.
_HEAD = "$TTL 3600\n@ SOA ns.org. admin.org. 1 3600 3600 3600 3600\n"
_DELEGATION = f"""\
example.org. NS ns1.example.org.
example.org. NS ns2.example.org.
ns1.example.org. A {FIRST}
ns2.example.org. A {SECOND}
"""
_ROOT_ZONES = {
    ".": f"@ NS ns.org.\norg. NS ns.org.\nns.org. A {ROOT}\n",
    "org.": f"@ NS ns.org.\nns.org. A {ROOT}\n{_DELEGATION}",
}
_NSD = """\
server:
    ip-address: {address}
    username: ""
    zonesdir: /root/dns/{address}
    database: ""
    pidfile: pid
    logfile: log
    xfrdfile: ""
    zonelistfile: zone.list
    rrl-ratelimit: 0
remote-control:
    control-enable: no
"""
_UNBOUND = f"""\
server:
    interface: {RESOLVER}
    access-control: 0.0.0.0/0 allow
    do-ip6: no
    username: ""
    chroot: ""
    pidfile: /root/dns/unbound.pid
    module-config: iterator
    logfile: /root/dns/queries
    log-queries: yes
stub-zone:
    name: .
    stub-addr: {ROOT}
"""


class NameServers:
    """Starts the servers. They end with the desk."""

    def __init__(self, network: Network) -> None:
        self._desk = network.desk
        self._folder = network.desk.files / "root/dns"
        self._start_nsd(ROOT, _ROOT_ZONES)
        for address in (FIRST, SECOND):
            self._start_nsd(address, {"example.org.": _DELEGATION})
        (self._folder / "unbound.conf").write_text(_UNBOUND)
        self._desk.run("unbound -c /root/dns/unbound.conf >/dev/null 2>&1")

    def _start_nsd(self, address: str, zones: dict[str, str]) -> None:
        folder = self._folder / address
        folder.mkdir(parents=True)
        settings = _NSD.format(address=address)
        for zone, records in zones.items():
            (folder / f"{zone}zone").write_text(_HEAD + records)
            settings += f"zone:\n    name: {zone}\n    zonefile: {zone}zone\n"
        (folder / "nsd.conf").write_text(settings)
        self._desk.run(f"""ip address add {address} dev lo
nsd -c /root/dns/{address}/nsd.conf >/dev/null 2>&1""")

    def split(self, *records: str) -> None:
        """Have the resolver take example.org from a server that the parent zone does not name."""
        zone = f"@ NS ns1\nns1 A {INSIDE}\n" + "".join(f"{record}\n" for record in records)
        self._start_nsd(INSIDE, {"example.org.": zone})
        stub = f"stub-zone:\n    name: example.org\n    stub-addr: {INSIDE}\n"
        (self._folder / "unbound.conf").write_text(_UNBOUND + stub)
        self._desk.run(f"""kill $(cat dns/unbound.pid)
while ss -Hlnut src {RESOLVER} sport 53 | grep -q .; do sleep 0.05; done
unbound -c /root/dns/unbound.conf >/dev/null 2>&1""")

    def serve(self, place: Place) -> None:
        """Have a machine ask the resolver, and reach the name servers."""
        (place.files / "etc/resolv.conf").unlink()
        (place.files / "etc/resolv.conf").write_text(f"nameserver {RESOLVER}\n")
        if place is not self._desk:
            place.run(f"ip route add default via {RESOLVER}")

    def publish(self, *records: str, servers: tuple[str, ...] = (FIRST, SECOND)) -> None:
        """Replace the records of example.org by these lines of a zone file."""
        for address in servers:
            zone = _HEAD + _DELEGATION + "".join(f"{record}\n" for record in records)
            (self._folder / address / "example.org.zone").write_text(zone)
            # A restart, since a reload returns before the new zone is served.
            self._desk.run(f"""cd dns/{address}; old=$(cat pid); kill $old
while ss -Hlnut src {address} | grep -q . || kill -0 $old; do sleep 0.05; done
nsd -c $PWD/nsd.conf >/dev/null 2>&1""")

    def asked(self) -> str:
        """Return the log of the questions that the resolver got."""
        return (self._folder / "queries").read_text()
