"""Fencing: checking that no node of the old cluster is alive, before a recovery.

A surviving old node would cause a split brain: two clusters that both take ballots.

Rule 1: a node is gone only if none of its addresses accepts a connection. A firewall may block one
address and not another.
Rule 2: a server that presents this cluster's certificate is alive, even if a certificate has
expired.
Rule 3: nothing proves that a server is not ours. A frozen node is silent, an overloaded one closes
the connection, and one with a newer CA looks foreign. Only the operator can override this.
"""

import socket
import ssl
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from enum import Enum
from functools import partial
from typing import NamedTuple

from quorate_client import Client, LocalError, Node, Profile, QuorateError
from quorate_common.address import parse_address

PROBE_TIMEOUT_S = 2.0
_NO_CHECK_TIME = 0x200000  # OpenSSL's X509_V_FLAG_NO_CHECK_TIME, for which Python has no name
_ANSWERS = (
    "{name} answers at {address}: it is not lost. If too few other nodes are left, stop it and"
    " copy its folder here"
)
_IN_DOUBT = (
    "{name} may not be lost: something at {address} {does}. Stop it, or there may be two"
    " clusters. If it is not a node of this cluster: --force not-ours"
)


class MemberAddress(NamedTuple):
    """One of a member's addresses, as host:port."""

    name: str
    address: str


class _ProbeResult(Enum):
    """The behaviour of a server that accepted the connection."""

    OURS = "is of this cluster"
    SILENT = "takes connections and says nothing, as a frozen node does"
    UNKNOWN = "has a CA that this folder does not know, as a node has if the folder is an old copy"
    HANGS_UP = "takes connections and hangs up, as an overloaded node does"


def member_addresses(members: Iterable[Mapping[str, str | None]]) -> list[MemberAddress]:
    """Return the distinct addresses in member entries of a profile, settings or a log."""
    addresses = []
    for member in members:
        for kind in ("client", "officer", "peer"):
            address = member.get(kind)
            if address:
                addresses.append(MemberAddress(str(member["name"]), address))
    return list(dict.fromkeys(addresses))


def check_fenced(
    profile: Profile, addresses: Iterable[MemberAddress], *, even_in_doubt: bool
) -> None:
    """Raise LocalError if a node is or may be alive at any of the addresses."""
    addresses = list(addresses)
    with ThreadPoolExecutor(max(1, len(addresses))) as pool:
        results = list(pool.map(partial(_probe, profile), addresses))
    open_addresses = {
        target: result
        for target, result in zip(addresses, results, strict=True)
        if result is not None
    }
    for target, result in open_addresses.items():
        if result is _ProbeResult.OURS:
            raise LocalError(_ANSWERS.format(name=target.name, address=target.address))
    if open_addresses and not even_in_doubt:
        target, result = next(iter(open_addresses.items()))
        message = _IN_DOUBT.format(name=target.name, address=target.address, does=result.value)
        raise LocalError(message)


def _probe(profile: Profile, target: MemberAddress) -> _ProbeResult | None:
    """Return how the server at an address behaves, or None if nothing accepts a connection."""
    try:
        connection = socket.create_connection(parse_address(target.address), PROBE_TIMEOUT_S)
    except OSError:
        return None
    try:
        with connection, _tls_context(profile.ca).wrap_socket(connection):
            return _ProbeResult.OURS
    except TimeoutError:
        return _ProbeResult.SILENT
    except ssl.SSLCertVerificationError:
        return _ProbeResult.UNKNOWN
    except OSError:  # a node in lab mode has no TLS
        if profile.lab and _answers_status(profile, target):
            return _ProbeResult.OURS
        return _ProbeResult.HANGS_UP


def _tls_context(ca: bytes | None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False  # any node of the cluster is one too many
    context.verify_flags |= _NO_CHECK_TIME
    context.set_alpn_protocols(["h2"])
    if ca is not None:
        context.load_verify_locations(cadata=ca.decode("ascii", "ignore"))
    return context


def _answers_status(profile: Profile, target: MemberAddress) -> bool:
    only_target = replace(profile, nodes=(Node(target.name, target.address),))
    try:
        with Client(only_target, timeout_s=PROBE_TIMEOUT_S) as client:
            client.cluster_status()
    except QuorateError:
        return False
    return True
