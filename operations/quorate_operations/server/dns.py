"""Telling the operator which DNS records to make, and waiting for them."""

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from ipaddress import IPv4Address, IPv6Address, ip_address

from quorate_client import NotDone
from quorate_operations.deploy.machine import addresses_of, answering
from quorate_operations.server.gathering import Host

TIMEOUT_S = 2 * 3600
POLL_S = 3
_PORT = 80

Records = Mapping[str, Sequence[Host]]
"""Each name, with the servers to which it may lead."""


def describe(records: Records) -> Iterator[str]:
    """Yield the records as a table."""
    width = max(map(len, records))
    for name, hosts in records.items():
        if records.get(parent := name.partition(".")[2]) == hosts:  # so later changes need one name
            yield f"  {name:<{width}}  CNAME  {parent}."
            continue
        for address in map(_address, hosts):
            kind = "A" if isinstance(address, IPv4Address) else "AAAA"
            yield f"  {name:<{width}}  {kind:<5}  {address}"
    if not all(_address(host).is_global for hosts in records.values() for host in hosts):
        yield "If your provider shows another, public address for a server, take that one."


def _address(host: Host) -> IPv4Address | IPv6Address:
    found = map(ip_address, host.machine.addresses or ["127.0.0.1"])
    return min(found, key=lambda each: (each.version, not each.is_global))


def wait_for(records: Records, report: Callable[[str], None]) -> None:
    """Return once each name leads to its servers, and nowhere else. Raises NotDone."""
    for line in ("Your domain needs these DNS records:", *describe(records)):
        report(line)
    deadline = time.monotonic() + TIMEOUT_S
    reported = ""
    while problem := "; ".join(_problems(records)):
        if time.monotonic() > deadline:
            raise NotDone(f"{problem}. Correct that, and repeat this command")
        if not reported:
            report("Make them where you manage your domain. They can take an hour to work.")
        if problem != reported:
            report(f"Waiting: {(reported := problem)}")
        time.sleep(POLL_S)
    report("DNS is ready.")


def _problems(records: Records) -> Iterator[str]:
    found = {name: addresses_of(name) for name in records}
    if missing := [name for name in records if not found[name]]:
        yield f"no record yet for {', '.join(missing)}"
    for name, hosts in records.items():
        own = {address for host in hosts for address in host.machine.addresses}
        for address in found[name]:
            if address not in own and not any(_leads_to(address, host) for host in hosts):
                yield (
                    f"{name} leads to {address}: remove that record. If it is right, open port 80,"
                    f" or add `127.0.0.1 {name}` to /etc/hosts behind a router"
                )


def _leads_to(address: str, host: Host) -> bool:
    """Return whether an address that the host does not know is its own, as with NAT."""
    given = ip_address(address)
    own = map(ip_address, host.machine.addresses)
    is_public = any(each.is_global and each.version == given.version for each in own)
    is_unprovable = is_public and _PORT in host.machine.busy_ports  # any web server would pass
    if not given.is_loopback and (isinstance(given, IPv6Address) or is_unprovable):
        return False
    with answering(host.server, host.machine, [_PORT]) as leads_there:
        return leads_there(address, _PORT)
