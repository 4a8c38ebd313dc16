"""Looking up DNS names at their own name servers, as a certificate authority does.

A resolver remembers "no such name", often for an hour, and a former address for as long as its TTL.

Rule 1: the system's resolver is asked only for the name servers of zones, from the top-level domain
down. So it never hears of a record that the operator has yet to make.
Rule 2: where no name server answers, as behind a strict firewall, the resolver is all that is left.
"""

import socket
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import dns.exception
import dns.flags
import dns.message
import dns.name
import dns.query
import dns.rcode
import dns.resolver
from dns.message import Message
from dns.name import Name
from dns.rdatatype import RdataType

_PORT = 53
_TIMEOUT_S = 3.0
_MAX_NAME_SERVERS = 4  # asked for each zone; a top-level domain has up to 13
_MAX_ALIASES = 8


class _NoNameServerError(Exception):
    """None of a name's own servers gave an answer."""


def addresses_of(domain: str) -> list[str]:
    """Return a name's IP addresses, or none until all of its name servers have some."""
    try:
        return _published_addresses(dns.name.from_text(domain))
    except _NoNameServerError:
        return resolved_here(domain)


def resolved_here(domain: str) -> list[str]:
    """Return the IP addresses that this computer's programs get for a name."""
    try:
        resolved = socket.getaddrinfo(domain, 0, type=socket.SOCK_STREAM)
    except OSError:
        return []
    return sorted({str(address[0]) for *_, address in resolved})


def reaches_name_servers(domain: str) -> bool:
    """Return whether `addresses_of` can do without the resolver for this name."""
    try:
        _published_addresses(dns.name.from_text(domain))
    except _NoNameServerError:
        return False
    return True


def _published_addresses(name: Name) -> list[str]:
    for _ in range(_MAX_ALIASES):
        replies = _ask_own_servers(name)
        aliases = [_values(reply, name, RdataType.CNAME) for reply in replies.values()]
        if all(aliases):
            name = dns.name.from_text(aliases[0][0])
            continue
        ipv6_replies = _ask_all(list(replies), name, RdataType.AAAA)
        addresses: set[str] = set()
        for server, reply in replies.items():
            served = _values(reply, name, RdataType.A)
            if server in ipv6_replies:
                served += _values(ipv6_replies[server], name, RdataType.AAAA)
            if not served:  # the CA may ask this very server
                return []
            addresses.update(served)
        return sorted(addresses)
    return []


def _ask_own_servers(name: Name) -> dict[str, Message]:
    """Ask the servers of a name's zone for its A records. Return their replies, by address."""
    depth = 2  # the root is a label too, so this is the top-level domain
    while True:
        _, zone = name.split(depth)
        replies = _ask_all(_name_servers(zone), name, RdataType.A)
        authoritative = {
            server: reply for server, reply in replies.items() if reply.flags & dns.flags.AA
        }
        if authoritative:
            return authoritative
        referred_depth = max(
            (_referred_depth(reply, name) for reply in replies.values()), default=0
        )
        if referred_depth > depth:
            depth = referred_depth
        elif depth + 1 < len(name):  # a private network may serve only a lower zone
            depth += 1
        else:
            raise _NoNameServerError


def _referred_depth(reply: Message, name: Name) -> int:
    """Return the number of labels of the zone to which a reply refers for `name`, or 0."""
    for records in reply.authority:
        if records.rdtype == RdataType.NS and name.is_subdomain(records.name):
            return len(records.name)
    return 0


def _name_servers(zone: Name) -> list[str]:
    """Return an address for each of a zone's name servers, as the system's resolver knows them."""
    try:
        answer = dns.resolver.Resolver().resolve(zone, RdataType.NS)
    except dns.exception.DNSException:
        return []
    hosts = sorted(record.to_text() for record in answer)
    addresses = []
    for host in hosts[:_MAX_NAME_SERVERS]:
        try:
            resolved = socket.getaddrinfo(host, _PORT, type=socket.SOCK_DGRAM)
        except OSError:
            continue
        *_, socket_address = resolved[0]  # the system puts first what it has a route to
        addresses.append(str(socket_address[0]))
    return addresses


def _ask_all(servers: list[str], name: Name, kind: RdataType) -> dict[str, Message]:
    """Ask several servers at once. Return the replies of those that answer, by address."""
    with ThreadPoolExecutor(_MAX_NAME_SERVERS) as pool:
        replies = pool.map(partial(_ask, name, kind), servers)
    pairs = zip(servers, replies, strict=True)
    return {server: reply for server, reply in pairs if reply is not None}


def _ask(name: Name, kind: RdataType, server: str) -> Message | None:
    query = dns.message.make_query(name, kind, use_edns=True)
    query.flags &= ~dns.flags.RD  # a firewall may divert the query to a resolver
    try:
        reply, _ = dns.query.udp_with_fallback(query, server, _TIMEOUT_S)
    except (dns.exception.DNSException, OSError, EOFError):
        return None
    return reply if reply.rcode() in {dns.rcode.NOERROR, dns.rcode.NXDOMAIN} else None


def _values(reply: Message, name: Name, kind: RdataType) -> list[str]:
    """Return the values of a reply's records of one name and kind."""
    for records in reply.answer:
        if records.name == name and records.rdtype == kind:
            return [record.to_text() for record in records]
    return []
