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
"""The servers to which each DNS name may lead, by that name."""


def describe(records: Records) -> Iterator[str]:
    """Yield the records as a table."""
    width = max(map(len, records))
    for name, hosts in records.items():
        _, _, parent = name.partition(".")
        if records.get(parent) == hosts:  # with a CNAME, later changes touch only the parent
            yield f"  {name:<{width}}  CNAME  {parent}."
            continue
        for host in hosts:
            address = _preferred_address(host)
            kind = "A" if isinstance(address, IPv4Address) else "AAAA"
            yield f"  {name:<{width}}  {kind:<5}  {address}"
    if not all(_are_public(hosts) for hosts in records.values()):
        yield "If your provider shows another, public address for a server, take that one."


def _are_public(hosts: Sequence[Host]) -> bool:
    return all(_preferred_address(host).is_global for host in hosts)


def _preferred_address(host: Host) -> IPv4Address | IPv6Address:
    """Return one of a server's addresses: IPv4 before IPv6, and then public before private."""
    addresses = map(ip_address, host.machine.addresses or ["127.0.0.1"])
    return min(addresses, key=lambda address: (address.version, not address.is_global))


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
            report(f"Waiting: {problem}")
            reported = problem
        time.sleep(POLL_S)
    report("DNS is ready.")


def _problems(records: Records) -> Iterator[str]:
    """Yield what is still wrong with the records, as this computer resolves them."""
    resolved = {name: addresses_of(name) for name in records}
    if missing := [name for name in records if not resolved[name]]:
        yield f"no record yet for {', '.join(missing)}"
    for name, hosts in records.items():
        expected = {address for host in hosts for address in host.machine.addresses}
        for address in resolved[name]:
            if address not in expected and not any(_leads_to(address, host) for host in hosts):
                yield (
                    f"{name} leads to {address}: remove that record. If it is right, open port 80,"
                    f" or add `127.0.0.1 {name}` to /etc/hosts behind a router"
                )


def _leads_to(address: str, host: Host) -> bool:
    """Return whether an address that is not among a server's own still leads to it, as with NAT.

    The test is whether the server answers at that address on port 80.
    """
    candidate = ip_address(address)
    known = [ip_address(text) for text in host.machine.addresses]
    has_public_address = any(
        other.is_global and other.version == candidate.version for other in known
    )
    # On a free port the server sends a token. A busy one can only be checked for accepting a
    # connection, which any stranger's web server would do too.
    is_unprovable = has_public_address and _PORT in host.machine.busy_ports
    if not candidate.is_loopback and (isinstance(candidate, IPv6Address) or is_unprovable):
        return False
    with answering(host.server, host.machine, [_PORT]) as leads_there:
        return leads_there(address, _PORT)
