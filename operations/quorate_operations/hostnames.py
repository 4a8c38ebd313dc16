"""Validating host names, and comparing different spellings of one host.

Rule 1: this module is pure. It resolves no name, and knows only the aliases that mean the same on
every machine.
"""

import ipaddress
import re

from quorate_client import LocalError

LOOPBACK = "127.0.0.1"
_LOCALHOST = "localhost"  # and its subdomains, RFC 6761 section 6.3
_LOOPBACK_6 = "::1"
_LOOPBACK_ALIASES = {
    "localhost.localdomain": (LOOPBACK, _LOOPBACK_6),
    "localhost4": (LOOPBACK,),
    "localhost6": (_LOOPBACK_6,),
    "ip6-localhost": (_LOOPBACK_6,),
    "ip6-loopback": (_LOOPBACK_6,),
}

# `is_private` of the standard library lacks carrier-grade NAT, and has the ranges for examples.
_PRIVATE_NETWORKS = (
    ipaddress.ip_network("10.0.0.0/8"),
    ipaddress.ip_network("172.16.0.0/12"),
    ipaddress.ip_network("192.168.0.0/16"),
    ipaddress.ip_network("100.64.0.0/10"),  # carrier-grade NAT, RFC 6598
    ipaddress.ip_network("192.0.0.0/29"),  # IPv4 inside IPv6, RFC 7335
    ipaddress.ip_network("fc00::/7"),
)


def parse_ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Parse an IP address without a zone, or return None.

    An IPv4-mapped address (`::ffff:10.0.0.1`) is returned as the IPv4 address.
    """
    if "%" in host:  # a zone index is meaningful on one machine only
        return None
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return None
    if isinstance(address, ipaddress.IPv6Address) and address.ipv4_mapped is not None:
        return address.ipv4_mapped
    return address


def canonical_hosts(host: str) -> tuple[str, ...]:
    """Return the canonical spellings of the hosts that `host` may stand for."""
    if (address := parse_ip(host)) is not None:
        return (str(address),)
    name = host.lower().removesuffix(".")
    if name.rpartition(".")[2] == _LOCALHOST:
        return LOOPBACK, _LOOPBACK_6
    return _LOOPBACK_ALIASES.get(name, (name,))


def is_same_host(host: str, other: str) -> bool:
    """Return whether two hosts may be the same, so that their ports could collide."""
    return not set(canonical_hosts(host)).isdisjoint(canonical_hosts(other))


def is_loopback(host: str) -> bool:
    """Return whether `host` is a loopback address or a name for one."""
    address = parse_ip(canonical_hosts(host)[0])
    return address is not None and address.is_loopback


def is_private(text: str) -> bool:
    """Return whether an IP address is out of the internet's reach."""
    address = ipaddress.ip_address(text)
    if address.is_loopback or address.is_link_local:
        return True
    return any(address in network for network in _PRIVATE_NETWORKS)


NODE_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?", re.ASCII)  # as in node.toml
_LABEL = re.compile(r"(?!-)[A-Za-z0-9-]{1,63}(?<!-)", re.ASCII)
_NUMBER = re.compile(r"[0-9]+|0[xX][0-9A-Fa-f]*", re.ASCII)  # resolvers also accept 0x7f000001
_MAX_HOST_LENGTH = 253  # characters of a DNS name, RFC 1035 section 2.3.4


def validate_host(host: str) -> str:
    """Return the normalized IP address or DNS name. Raises LocalError if it is not usable."""
    address = parse_ip(host)
    if address is not None:
        if address.is_unspecified or address.is_multicast:
            raise LocalError(f"{host} is not an address that clients can connect to")
        return str(address)
    labels = host.removesuffix(".").split(".")
    is_dns_name = len(host) <= _MAX_HOST_LENGTH and all(_LABEL.fullmatch(label) for label in labels)
    if not is_dns_name or _NUMBER.fullmatch(labels[-1]):  # "127.0.0.256" is invalid (RFC 1123, 2.1)
        raise LocalError(f"{host!r} is neither an IP address nor a DNS name")
    return host.removesuffix(".")


def validate_node_name(name: str) -> str:
    """Return `name` if it is a valid node name. Raises LocalError."""
    if not NODE_NAME.fullmatch(name):
        raise LocalError(
            f"{name!r} is not a valid node name: use 1 to 63 letters, digits and hyphens"
        )
    return name
