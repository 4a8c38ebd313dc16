"""Hosts that are one, however they are written.

Rule 1: pure. No name is looked up: only what means the same on every machine is known here.
"""

import ipaddress

LOOPBACK = "127.0.0.1"
_LOCALHOST = "localhost"  # and all below it, RFC 6761 section 6.3
_LOOPBACK_6 = "::1"
_IN_ETC_HOSTS = {
    "localhost.localdomain": (LOOPBACK, _LOOPBACK_6),
    "localhost4": (LOOPBACK,),
    "localhost6": (_LOOPBACK_6,),
    "ip6-localhost": (_LOOPBACK_6,),
    "ip6-loopback": (_LOOPBACK_6,),
}


def address_of(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Read `host` as an IP address without a zone; None if it is none.

    An IPv4 address in the dress of IPv6 (`::ffff:10.0.0.1`) is that IPv4 address.
    """
    if "%" in host:  # a zone index means something on this machine only
        return None
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return None
    return address.ipv4_mapped or address if isinstance(address, ipaddress.IPv6Address) else address


def meant_by(host: str) -> tuple[str, ...]:
    """Return what `host` may stand for, each in the one way that it is compared in."""
    if (address := address_of(host)) is not None:
        return (str(address),)
    name = host.lower().removesuffix(".")
    if name.rpartition(".")[2] == _LOCALHOST:
        return LOOPBACK, _LOOPBACK_6
    return _IN_ETC_HOSTS.get(name, (name,))


def is_same(host: str, other: str) -> bool:
    """Tell whether a port of the one may be that of the other."""
    return not set(meant_by(host)).isdisjoint(meant_by(other))


def is_loopback(host: str) -> bool:
    """Tell whether each machine understands itself by `host`."""
    address = address_of(meant_by(host)[0])
    return address is not None and address.is_loopback
