"""Whether a cluster's nodes are really gone: beside those that are not, there would be two.

Rule 1: a node is gone only if nothing takes a connection at any of its addresses. One of them may
be shut to this machine, and another open.
Rule 2: whoever shows a certificate of the cluster is there, also if it has ended, or ours has.
Rule 3: nothing proves that somebody is a stranger. A frozen node says nothing, a flooded one hangs
up, and one whose CA is newer than our folder looks like another cluster's. The operator may know.
"""

import socket
import ssl
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from enum import Enum
from functools import partial
from typing import NamedTuple

from quorate_client.errors import LocalError, QuorateError
from quorate_client.fields.endpoints import host_and_port
from quorate_client.profile import Node, Profile
from quorate_client.sync import Client

ANSWER_S = 2.0
_AT_ANY_TIME = 0x200000  # OpenSSL's X509_V_FLAG_NO_CHECK_TIME, for which Python has no name
_ANSWERS = (
    "{name} answers at {address}: it is not lost. If too few others are left, end it, and bring its"
    " folder here"
)
_IN_DOUBT = (
    "{name} may not be lost: something at {address} {does}. End it, or there may be two clusters."
    " If it is no node of this cluster: --force not-ours"
)


class Door(NamedTuple):
    """One of a member's addresses, as host:port."""

    name: str
    address: str


class _Sign(Enum):
    """What is met at a door that is open."""

    OURS = "is of this cluster"
    MUTE = "takes connections and says nothing, as a frozen node does"
    UNKNOWN = "has a CA that this folder does not know, as a node has if the folder is an old copy"
    HANGS_UP = "takes connections and hangs up, as a node does that has too many"


def doors_of(members: Iterable[Mapping[str, str | None]]) -> list[Door]:
    """Return the addresses of members as profiles, settings and rosters have them, each once."""
    doors = (
        Door(str(member["name"]), address)
        for member in members
        for door in ("client", "officer", "peer")
        if (address := member.get(door))
    )
    return list(dict.fromkeys(doors))


def check_silence(profile: Profile, doors: Iterable[Door], *, even_in_doubt: bool) -> None:
    """Raise LocalError if a node is, or may be, at one of these, here or on another machine."""
    doors = list(doors)
    with ThreadPoolExecutor(max(1, len(doors))) as pool:
        signs = zip(doors, pool.map(partial(_knock, profile), doors), strict=True)
        met = {door: sign for door, sign in signs if sign is not None}
    for door, sign in met.items():
        if sign is _Sign.OURS:
            raise LocalError(_ANSWERS.format(**door._asdict()))
    if met and not even_in_doubt:
        door, sign = next(iter(met.items()))
        raise LocalError(_IN_DOUBT.format(**door._asdict(), does=sign.value))


def _knock(profile: Profile, door: Door) -> _Sign | None:
    try:
        connection = socket.create_connection(host_and_port(door.address), ANSWER_S)
    except OSError:
        return None
    try:
        with connection, _trusting(profile.ca).wrap_socket(connection):
            return _Sign.OURS
    except TimeoutError:
        return _Sign.MUTE
    except ssl.SSLCertVerificationError:
        return _Sign.UNKNOWN
    except OSError:  # a lab's node knows no TLS
        return _Sign.OURS if profile.lab and _tells_status(profile, door) else _Sign.HANGS_UP


def _trusting(ca: bytes | None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False  # any node of the cluster is one too many
    context.verify_flags |= _AT_ANY_TIME
    context.set_alpn_protocols(["h2"])
    if ca is not None:
        context.load_verify_locations(cadata=ca.decode("ascii", "ignore"))
    return context


def _tells_status(profile: Profile, door: Door) -> bool:
    try:
        with Client(replace(profile, nodes=(Node(*door),)), timeout_s=ANSWER_S) as client:
            client.cluster_status()
    except QuorateError:
        return False
    return True
