"""Finds the DNS records to delete while one of several servers is dead, and to put back afterwards.

Where one name leads to all servers, a browser that tries the dead one first may wait for minutes.

Rule 1. A record is to be deleted only if its address is the node's, and takes no connection. While
        only the node has stopped, its server passes voters on to another.
Rule 2. A name keeps at least one address.
"""

import socket
from collections.abc import Iterable
from ipaddress import ip_address
from typing import NamedTuple
from urllib.parse import urlsplit

from quorate_office.checks.connections import is_exempt

CONNECT_TIMEOUT_S = 2.0
_HTTPS_PORT = 443


class Record(NamedTuple):
    """An address record. Its text is the row of a DNS provider's table."""

    name: str
    address: str

    def __str__(self) -> str:
        kind = "AAAA" if ":" in self.address else "A"
        return f"{self.name} {kind} {self.address}"


def records_to_delete(node: str, endpoint: str, site: str, *other_urls: str) -> list[Record]:
    """Return the records that lead browsers to a node's dead server. It never raises.

    Args:
        node: the node's name.
        endpoint: its HOST:PORT in the cluster.
        site: the address of the voting site.
        other_urls: those of the desk and the portal. Empty ones are skipped.
    """
    site_parts = urlsplit(site)
    hosts = {urlsplit(url).hostname or "" for url in (site, *other_urls)}
    shared = [records for records in map(_resolve, hosts) if len(records) > 1]
    if not shared:
        return []

    node_hosts = (f"{node}.{site_parts.hostname}", urlsplit(f"//{endpoint}").hostname or "")
    node_addresses = {record.address for host in node_hosts for record in _resolve(host)}
    listed = {record.address for records in shared for record in records}
    dead = node_addresses & listed
    if any(_takes_connections(address, site_parts.port) for address in sorted(dead)):
        return []

    to_delete: set[Record] = set()
    for records in shared:
        of_node = {record for record in records if record.address in dead}
        if of_node != records:
            to_delete |= of_node
    return sorted(to_delete)


def records_to_add(node: str, site: str, site_urls: Iterable[str]) -> list[Record]:
    """Return the records that the site's name lacks for a node's working server. It never raises.

    The server's address is known only if `site_urls` has its own name.
    """
    site_parts = urlsplit(site)
    own_name = f"{node}.{site_parts.hostname}".lower()
    if all(urlsplit(url).hostname != own_name for url in site_urls):
        return []
    site_records = _resolve(site_parts.hostname or "")
    to_add: set[Record] = set()
    for own_record in _resolve(own_name):
        for site_record in site_records:
            if _are_alike(own_record.address, site_record.address):
                to_add.add(Record(site_record.name, own_record.address))
    lacking = sorted(to_add - site_records)
    return [record for record in lacking if _takes_connections(record.address, site_parts.port)]


def _are_alike(first: str, second: str) -> bool:
    """Return whether two addresses have one version and reach. /etc/hosts may give a local one."""
    first_address = ip_address(first)
    second_address = ip_address(second)
    return (
        first_address.version == second_address.version
        and first_address.is_global == second_address.is_global
        and first_address.is_loopback == second_address.is_loopback
    )


def _resolve(host: str) -> set[Record]:
    """Return a name's records, or none. Those of a CNAME have the name that it points at."""
    if not host or is_exempt(host):
        return set()
    try:
        answers = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM, flags=socket.AI_CANONNAME)
    except (OSError, UnicodeError):
        return set()
    _, _, _, canonical_name, _ = answers[0]
    return {Record(canonical_name or host, str(address[0])) for *_, address in answers}


def _takes_connections(address: str, port: int | None) -> bool:
    try:
        socket.create_connection((address, port or _HTTPS_PORT), CONNECT_TIMEOUT_S).close()
    except OSError:
        return False
    return True
