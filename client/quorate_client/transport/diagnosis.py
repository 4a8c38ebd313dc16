"""Why a node can't be connected to, found out by looking.

gRPC's core knows, and tells it in words that are for its developers and change. So when it has
failed, this goes to the same address itself: looks the name up, connects, begins a TLS handshake,
and hangs up. It is slower and rarer than the attempt that failed, and sends nothing of a request.

Some of what it finds is a *mistake* in the settings of this machine or of the node: waiting does
not mend it. All else may pass: a node that starts again, a network that is cut.
"""

import asyncio
import os
import socket
import ssl
import threading
from collections.abc import Sequence
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from cryptography import x509

from quorate_client.fields.endpoints import host_and_port
from quorate_client.profile import Officer
from quorate_client.transport.greeting import Greeting

LOOK_S = 1.0  # for looking up the name, and for what follows
Address = tuple[socket.AddressFamily, socket.SocketKind, int, str, tuple[Any, ...]]

# OpenSSL's X509_V_ERR_...; the others are about the chain to the CA.
_NOT_YET_VALID, _EXPIRED, _OTHER_HOST, _OTHER_ADDRESS = 9, 10, 62, 64


@dataclass(frozen=True, slots=True)
class Finding:
    """What is wrong, in words that follow the endpoint's name."""

    why: str
    mistake: bool = False


@dataclass(frozen=True, slots=True)
class Trust:
    """What a connection was to be: TLS with a node that the CA in `authority` (PEM) signed.

    `officer`: this side shows a certificate, too; `shown`: which, if it is to be tried.
    """

    authority: str
    officer: bool
    shown: Officer | None = None


UNEXPLAINED = Finding("the connection came and went")
"""So it is told if nothing is wrong when this looks."""
TOO_SLOW = Finding("no connection in time")
PEERS = Finding("that port is for the nodes among themselves; use the clients'", mistake=True)
_OFFICERS = Finding(
    "that port is for officers, who show a certificate; use the clients'", mistake=True
)
NOT_TAKEN = Finding(
    "it does not take this officer's certificate: is that from before the CA was changed? then get"
    " a new one from the cluster's operator",
    mistake=True,
)
_ENCRYPTED = Finding(
    "it speaks TLS; is it no lab cluster? then give its CA's certificate (--ca), not --plaintext",
    mistake=True,
)
_ENCRYPTED_ELSE = Finding(
    "it speaks TLS, but not gRPC: the port for the nodes among themselves, or no node at all",
    mistake=True,
)
_PLAINTEXT = Finding("it does not speak TLS; is it a lab cluster (--plaintext)?", mistake=True)
_STRANGER = Finding("something listens there that is no node; is it the right port?", mistake=True)


async def diagnose(
    endpoint: str, trust: Trust | None, *, typed: bool, greeting_s: float = LOOK_S
) -> Finding:
    """Tell why there is no connection to `endpoint`; None for `trust` means plaintext.

    `typed`: somebody gave the address by hand. One of a cluster's own profile was right once, and
    its name may come back: a container that is down has none. `greeting_s`: how long the
    handshakes may take.
    """
    host, port = host_and_port(endpoint)
    try:
        async with asyncio.timeout(LOOK_S):
            addresses = await _looked_up(host, port)
    except socket.gaierror as error:
        if error.errno in (socket.EAI_NONAME, socket.EAI_NODATA):
            return Finding(f"no host of the name {host} is known here", mistake=typed)
        return Finding(f"the name {host} cannot be looked up at the moment")
    except TimeoutError:
        return Finding(f"the name {host} was not looked up in time")
    try:
        async with asyncio.timeout(greeting_s):
            found = await _greet(host, addresses, trust)
    except TimeoutError:
        return TOO_SLOW
    except ConnectionRefusedError:
        return Finding("no node runs there (connection refused)")
    except OSError as error:
        return Finding(os.strerror(error.errno).lower()) if error.errno else UNEXPLAINED
    if found == UNEXPLAINED and trust is not None and trust.shown is not None:
        with suppress(OSError):  # a time-out, too: a slow node refuses nobody by that
            async with asyncio.timeout(LOOK_S):
                return NOT_TAKEN if await _refuses(host, addresses, trust) else found
    return found


async def _looked_up(host: str, port: int) -> Sequence[Address]:
    """Ask the system, in a thread that nobody has to wait for: it may take its time."""
    answer: Future[Sequence[Address]] = Future()

    def ask() -> None:
        if answer.set_running_or_notify_cancel():
            try:
                answer.set_result(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
            except OSError as error:
                answer.set_exception(error)

    threading.Thread(target=ask, name="look up", daemon=True).start()
    return await asyncio.wrap_future(answer)


async def _connected(addresses: Sequence[Address]) -> socket.socket:
    """Return a connection to the first address that takes one; else raise the last's OSError."""
    flaw = OSError("no address")
    for family, kind, protocol, _, where in addresses:
        stream = socket.socket(family, kind, protocol)
        try:
            stream.setblocking(False)
            await asyncio.get_running_loop().sock_connect(stream, where)
        except OSError as error:
            stream.close()
            flaw = error
        except BaseException:
            stream.close()
            raise
        else:
            return stream
    raise flaw


async def _greet(host: str, addresses: Sequence[Address], trust: Trust | None) -> Finding:
    """Name what is wrong with who answers, if anything is. Raises OSError."""
    authority = None if trust is None else trust.authority
    with await _connected(addresses) as stream:
        greeting = Greeting(stream, host, authority)
        try:
            await greeting.shake_hands()
        except ssl.SSLCertVerificationError as error:
            if trust is None:  # nothing was to be trusted: it speaks TLS, that is the news
                return _ENCRYPTED if greeting.agreed_on_grpc else _ENCRYPTED_ELSE
            end = await _end_of(host, addresses) if error.verify_code == _EXPIRED else ""
            return _of_certificate(error.verify_code, host, greeting, end)
        except ssl.SSLError:
            return _of_another_protocol(greeting, trust)
    if not greeting.agreed_on_grpc:
        return PEERS
    if trust is not None and not trust.officer:
        with await _connected(addresses) as stream:
            greeting = Greeting(stream, host, authority, ssl.TLSVersion.TLSv1_2)
            with suppress(ssl.SSLError, ConnectionError):
                await greeting.shake_hands()
            if greeting.heard_wish_for_certificate:
                return _OFFICERS
    return UNEXPLAINED


async def _refuses(host: str, addresses: Sequence[Address], trust: Trust) -> bool:
    """Tell whether a node ends the handshake on seeing the officer's certificate.

    Only before TLS 1.3 that is part of it. One that is stopping ends it, too: but that takes no
    second call.
    """
    for _ in range(2):
        with await _connected(addresses) as stream:
            version = ssl.TLSVersion.TLSv1_2
            greeting = Greeting(stream, host, trust.authority, version, officer=trust.shown)
            with suppress(ssl.SSLError, ConnectionError):
                await greeting.shake_hands()
                return False
            if not greeting.heard_wish_for_certificate:
                return False
    return True


async def _end_of(host: str, addresses: Sequence[Address]) -> str:
    """Look at the certificate that has expired: return since when, or nothing if it was hidden."""
    with suppress(OSError), await _connected(addresses) as stream:
        greeting = Greeting(stream, host, None, anybody=True)
        await greeting.shake_hands()
        if shown := greeting.certificate:
            return f", on {x509.load_der_x509_certificate(shown).not_valid_after_utc:%Y-%m-%d}"
    return ""


def _of_certificate(code: int, host: str, greeting: Greeting, end: str) -> Finding:
    clock = "or this machine's clock is wrong"
    if code == _EXPIRED:
        why = (
            f"its certificate has expired{end}: the cluster's operator must renew it (quorate "
            f"certificate renew), {clock}"
        )
    elif code == _NOT_YET_VALID:
        why = f"its certificate is not valid yet: the node's clock was wrong, {clock}"
    elif code not in {_OTHER_HOST, _OTHER_ADDRESS}:
        why = (
            "its certificate is not of this cluster's CA: a wrong CA file, one from before the CA "
            "was changed, or another cluster's address"
        )
    elif not greeting.agreed_on_grpc:
        return PEERS  # they have addresses of their own
    else:
        why = (
            f"its certificate does not name {host}: use an address that it names, or give the "
            "node one with this"
        )
    return Finding(why, mistake=True)


def _of_another_protocol(greeting: Greeting, trust: Trust | None) -> Finding:
    if greeting.heard_tls:
        return Finding("it broke off the TLS handshake")
    if not greeting.heard_plain_http2:
        return _STRANGER
    return UNEXPLAINED if trust is None else _PLAINTEXT
