"""Whether a cluster's nodes are really gone: beside those that are not, there would be two.

Rule 1: whoever shows a certificate of the cluster is there, also if it has ended, or ours has.
Rule 2: whoever takes a connection and then says nothing may be a node that is frozen, and wakes.
Rule 3: whoever hangs up, or is of another cluster, has merely got the address since.
"""

import socket
import ssl
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial

from quorate_client.errors import LocalError, QuorateError
from quorate_client.fields.endpoints import host_and_port
from quorate_client.profile import Node, Profile
from quorate_client.sync import Client

ANSWER_S = 2.0
_AT_ANY_TIME = 0x200000  # OpenSSL's X509_V_FLAG_NO_CHECK_TIME, for which Python has no name
_ANSWERS = (
    "{name} answers at {client}: it is not lost. If too few others are left, end it, and bring its"
    " folder here"
)
_MUTE = (
    "{name} may be frozen, and not lost: something at {client} takes connections and says nothing."
    " End it: if it woke, there would be two clusters. If it is no node: --force not-frozen"
)


def check_silence(profile: Profile, nodes: Sequence[Node], *, even_if_mute: bool) -> None:
    """Raise LocalError if one of these nodes is still there, here or on another machine."""
    with ThreadPoolExecutor(max(1, len(nodes))) as pool:
        signs = list(pool.map(partial(_sign_of_life, profile), nodes))
    for node, sign in zip(nodes, signs, strict=True):
        if sign and not (even_if_mute and sign == _MUTE):
            raise LocalError(sign.format(name=node.name, client=node.client))


def _sign_of_life(profile: Profile, node: Node) -> str:
    try:
        connection = socket.create_connection(host_and_port(node.client), ANSWER_S)
    except OSError:
        return ""
    try:
        with connection, _trusting(profile.ca).wrap_socket(connection):
            return _ANSWERS
    except TimeoutError:
        return _MUTE
    except OSError:  # a lab's node knows no TLS
        return _ANSWERS if profile.lab and _tells_status(profile, node) else ""


def _trusting(ca: bytes | None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False  # any node of the cluster is one too many
    context.verify_flags |= _AT_ANY_TIME
    context.set_alpn_protocols(["h2"])
    if ca is not None:
        context.load_verify_locations(cadata=ca.decode("ascii", "ignore"))
    return context


def _tells_status(profile: Profile, node: Node) -> bool:
    try:
        with Client(replace(profile, nodes=(node,)), timeout_s=ANSWER_S) as client:
            client.cluster_status()
    except QuorateError:
        return False
    return True
