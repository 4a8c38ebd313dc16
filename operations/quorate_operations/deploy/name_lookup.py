"""Looking up DNS names at their own name servers, as a certificate authority does.

A resolver remembers "no such name", often for an hour, and a former address for as long as its TTL.

Rule 1: the system's resolver is asked only for name servers, from the top-level domain down. So it
never hears of a record that the operator has yet to make.
Rule 2: a zone's servers are those to which its parent refers. The resolver may know others: former
ones, or those of a private network (split DNS). They count only for a name that the world does not
know, and that has private addresses there, as with a private CA.
Rule 3: where no name server answers, as behind a strict firewall, the resolver is all that is left.
"""

import socket
from collections.abc import Collection, Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import NamedTuple

import dns.exception
import dns.flags
import dns.inet
import dns.message
import dns.name
import dns.query
import dns.rcode
import dns.resolver
from dns.message import Message
from dns.name import Name
from dns.rdatatype import RdataType
from dns.rrset import RRset

from quorate_operations.hostnames import is_private

_PORT = 53
_TIMEOUT_S = 3.0
_MAX_NAME_SERVERS = 4  # asked for each zone; a top-level domain has up to 13
_MAX_ALIASES = 8
_RESOLVER = "this computer's resolver"


class _NameServer(NamedTuple):
    host: str
    address: str


class _NoNameServerError(Exception):
    """None of a name's own servers gave an answer."""


def addresses_of(domain: str) -> list[str]:
    """Return a name's IP addresses, or none until all of its name servers have some."""
    answers = _answers(domain).values()
    if not all(answers):  # the CA may ask any of them
        return []
    return sorted(set().union(*answers))


def describe_answers(domain: str) -> str:
    """Return who is asked for a name, and what each answers, for an operator who is waiting."""
    servers_by_answer: dict[str, list[str]] = {}
    for server, addresses in _answers(domain).items():
        answer = " and ".join(sorted(addresses)) or "no address"
        servers_by_answer.setdefault(answer, []).append(server)
    parts = [f"{answer} at {' and '.join(names)}" for answer, names in servers_by_answer.items()]
    return f"{domain} has {', but '.join(parts)}"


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
        _published_addresses(dns.name.from_text(domain), follows_referrals=True)
    except _NoNameServerError:
        return False
    return True


def _answers(domain: str) -> dict[str, list[str]]:
    """Return a name's addresses, by the name of the server that was asked."""
    name = dns.name.from_text(domain)
    try:
        published = _published_addresses(name, follows_referrals=True)
    except _NoNameServerError:
        return {_RESOLVER: resolved_here(domain)}
    if any(published.values()):
        return published

    try:
        inside = _published_addresses(name, follows_referrals=False)
    except _NoNameServerError:
        return published
    addresses = set().union(*inside.values())
    is_private_name = bool(addresses) and all(map(is_private, addresses))
    return inside if is_private_name else published  # rule 2


def _published_addresses(name: Name, *, follows_referrals: bool) -> dict[str, list[str]]:
    replies: dict[_NameServer, Message] = {}
    for _ in range(_MAX_ALIASES):
        replies = _ask_own_servers(name, follows_referrals=follows_referrals)
        aliases = [_values(reply.answer, name, RdataType.CNAME) for reply in replies.values()]
        if all(aliases):
            name = dns.name.from_text(aliases[0][0])
            continue
        ipv6_replies = _ask_all(replies, name, RdataType.AAAA)
        addresses = {}
        for server, reply in replies.items():
            served = _values(reply.answer, name, RdataType.A)
            if server in ipv6_replies:
                served += _values(ipv6_replies[server].answer, name, RdataType.AAAA)
            addresses[server.host] = served
        return addresses
    return {server.host: [] for server in replies}


def _ask_own_servers(name: Name, *, follows_referrals: bool) -> dict[_NameServer, Message]:
    """Ask the servers of a name's zone for its A records. Return their replies."""
    depth = 2  # the root is a label too, so this is the top-level domain
    referred_servers: list[_NameServer] = []
    while True:
        _, zone = name.split(depth)
        replies = _ask_all(referred_servers or _resolvers_name_servers(zone), name, RdataType.A)
        authoritative = {
            server: reply for server, reply in replies.items() if reply.flags & dns.flags.AA
        }
        if authoritative:
            return authoritative

        referred_servers = []
        if referral := _find_referral(replies.values(), name, depth):
            delegation, glue = referral
            depth = len(delegation.name)
            if follows_referrals:
                referred_servers = _name_servers(delegation, glue)
        elif depth + 1 < len(name):  # a private network may serve only a lower zone
            depth += 1
        else:
            raise _NoNameServerError


def _find_referral(
    replies: Iterable[Message], name: Name, depth: int
) -> tuple[RRset, list[RRset]] | None:
    """Return the NS records and the glue of a referral to a zone of more than `depth` labels."""
    for reply in replies:
        for records in reply.authority:
            is_lower_zone = len(records.name) > depth and name.is_subdomain(records.name)
            if records.rdtype == RdataType.NS and is_lower_zone:
                return records, reply.additional
    return None


def _resolvers_name_servers(zone: Name) -> list[_NameServer]:
    """Return a zone's name servers, as the system's resolver knows them."""
    try:
        answer = dns.resolver.Resolver().resolve(zone, RdataType.NS)
    except dns.exception.DNSException:
        return []
    return [] if answer.rrset is None else _name_servers(answer.rrset, glue=[])


def _name_servers(delegation: RRset, glue: list[RRset]) -> list[_NameServer]:
    """Return the servers of NS records. The resolver gives the addresses that `glue` lacks."""
    hosts: list[Name] = sorted(record.target for record in delegation)
    servers = []
    for host in hosts[:_MAX_NAME_SERVERS]:
        host_name = host.to_text(omit_final_dot=True)
        glued = _values(glue, host, RdataType.A) + _values(glue, host, RdataType.AAAA)
        routable = [address for address in glued if _has_route(address)]
        addresses = routable or _resolve_name_server(host)
        if addresses:
            servers.append(_NameServer(host_name, addresses[0]))
    return servers


def _resolve_name_server(host: Name) -> list[str]:
    """Return a name server's addresses. The system puts first those that it has a route to."""
    try:
        resolved = socket.getaddrinfo(host.to_text(), _PORT, type=socket.SOCK_DGRAM)
    except OSError:
        return []
    return [str(address[0]) for *_, address in resolved]


def _has_route(address: str) -> bool:
    try:
        with socket.socket(dns.inet.af_for_address(address), socket.SOCK_DGRAM) as probe:
            probe.connect((address, _PORT))  # sends nothing
    except OSError:
        return False
    return True


def _ask_all(
    servers: Collection[_NameServer], name: Name, kind: RdataType
) -> dict[_NameServer, Message]:
    """Ask several servers at once. Return the replies of those that answer."""
    with ThreadPoolExecutor(_MAX_NAME_SERVERS) as pool:
        replies = pool.map(partial(_ask, name, kind), servers)
    pairs = zip(servers, replies, strict=True)
    return {server: reply for server, reply in pairs if reply is not None}


def _ask(name: Name, kind: RdataType, server: _NameServer) -> Message | None:
    query = dns.message.make_query(name, kind, use_edns=True)
    query.flags &= ~dns.flags.RD  # a firewall may divert the query to a resolver
    try:
        reply, _ = dns.query.udp_with_fallback(query, server.address, _TIMEOUT_S)
    except (dns.exception.DNSException, OSError, EOFError):
        return None
    return reply if reply.rcode() in {dns.rcode.NOERROR, dns.rcode.NXDOMAIN} else None


def _values(section: Iterable[RRset], name: Name, kind: RdataType) -> list[str]:
    """Return the values of the records of one name and kind, in a section of a reply."""
    for records in section:
        if records.name == name and records.rdtype == kind:
            return [record.to_text() for record in records]
    return []
