"""Parsing and formatting of `host:port` addresses. An IPv6 host is written in brackets."""

import re
from collections.abc import Iterable
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any
from urllib.parse import urlsplit

MAX_PORT = 65535
MAX_HOST_CHARACTERS = 253
_IPV6_INTERFACE_BITS = 64  # the part of an address after its /64 network

_LABEL = "[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
_DNS_NAME = re.compile(rf"{_LABEL}(\.{_LABEL})*\.?", re.ASCII)
_PORT = re.compile("[0-9]{1,5}", re.ASCII)


def split_address(address: str) -> tuple[str, int]:
    """Return the host, without brackets, and the port. Raises ValueError.

    The host is not validated, and the port may be 0. Use `parse_address` for a user's input.
    """
    host, _, port = address.rpartition(":")
    if host.startswith("[") and host.endswith("]"):
        host = host[1:-1]
    is_number = port.isascii() and port.isdigit()
    if not host or not is_number or int(port) > MAX_PORT:
        raise ValueError(f"{address} is not HOST:PORT")
    return host, int(port)


def parse_address(address: str) -> tuple[str, int]:
    """Validate and split an address. The ValueError says what to write instead.

    gRPC would also accept schemes, paths and an IPv6 address whose last group becomes the port.
    These are refused, because they lead somewhere other than intended.
    """
    if problem := address_problem(address):
        raise ValueError(f"{address!r} is not host:port: {problem}")
    return split_address(address)


def address_problem(address: str) -> str | None:
    """Return what is wrong with an address, or None if it is valid."""
    scheme, _, rest = address.rpartition("://")
    if scheme:
        host_and_port = rest.partition("/")[0]
        if address_problem(host_and_port):
            return "no scheme, no path"
        return f"write {host_and_port}"
    if bracketed := with_brackets(address):
        return f"write {bracketed}"

    host, colon, port = address.rpartition(":")
    if not colon or address.endswith("]"):
        return "the port is missing"
    if not (_PORT.fullmatch(port) and 0 < int(port) <= MAX_PORT):
        return f"ports are 1 to {MAX_PORT}"
    if not _is_host(host):
        return f"{host!r} is not a host name or IP address"
    return None


def with_brackets(address: str) -> str | None:
    """Return the corrected form of an IPv6 address that lacks brackets, or None for any other."""
    host, _, port = address.rpartition(":")
    if is_ipv6(host):
        return f"[{host}]:{port}"
    if is_ipv6(address):
        return f"[{address}]:PORT"
    return None


def format_host(host: str) -> str:
    """Return a host as it is written in an address or a URL."""
    return f"[{host}]" if ":" in host else host


def format_address(host: str, port: int) -> str:
    """Return `host:port`."""
    return f"{format_host(host)}:{port}"


def grpc_target(addresses: Iterable[tuple[Any, ...]]) -> str:
    """Return a target at which gRPC tries socket addresses in order, without looking a name up.

    gRPC's own resolver knows only DNS and the hosts file, and so not `.local` or a VPN's names.
    """
    targets: list[str] = []
    for host, port, *ipv6_fields in addresses:
        if not ipv6_fields:  # a target has one family, so IPv4 is written as IPv6
            targets.append(f"[::ffff:{host}]:{port}")
        elif scope_id := ipv6_fields[1]:  # the fields are the flow label and the scope
            targets.append(f"[{host}%25{scope_id}]:{port}")  # %25 is "%" in a URI
        else:
            targets.append(f"[{host}]:{port}")
    return "ipv6:" + ",".join(targets)


def strip_port(authority: str) -> str:
    """Return `host` or `host:port` without the port. Brackets are kept."""
    host, colon, port = authority.rpartition(":")
    return host if colon and port.isdecimal() else authority


def client_network(host: str) -> str:
    """Return the key under which per-address limits count a client.

    An IPv6 client counts as its /64 network, since one customer is given a whole one.
    """
    try:
        address = ip_address(host)
    except ValueError:
        return host
    if not isinstance(address, IPv6Address):
        return str(address)
    if address.ipv4_mapped is not None:
        return str(address.ipv4_mapped)
    network = (int(address) >> _IPV6_INTERFACE_BITS) << _IPV6_INTERFACE_BITS
    return str(IPv6Address(network))


def is_local_url(url: str) -> bool:
    """Return whether a URL leads to the machine on which it is opened, and to no other."""
    host = ""
    try:
        host = urlsplit(url).hostname or ""
        return ip_address(host).is_loopback
    except ValueError:  # a name, or a malformed URL
        return host == "localhost" or host.endswith(".localhost")


def is_ipv6(host: str) -> bool:
    """Return whether a host, written without brackets, is an IPv6 address."""
    return _is_address_of_kind(IPv6Address, host)


def _is_host(host: str) -> bool:
    if host.startswith("[") and host.endswith("]"):
        return is_ipv6(host[1:-1])
    if host.replace(".", "").isdecimal():  # digits and dots must be a whole IPv4 address
        return _is_address_of_kind(IPv4Address, host)
    return len(host) <= MAX_HOST_CHARACTERS and _DNS_NAME.fullmatch(host) is not None


def _is_address_of_kind(kind: type[IPv4Address | IPv6Address], host: str) -> bool:
    try:
        kind(host)
    except ValueError:
        return False
    return True
