"""This node's certificates as they are now: renewed files are taken while it runs.

Rule 1: files are taken together and checked, or not at all. What cannot be used is told of, once,
and the node goes on with what it has.
Rule 2: calls under way are finished; the next connections see the new certificate.
Rule 3: a revoked certificate is refused at the next call, or by members within a second.
Rule 4: weeks before an end the log says so, at the start and once a day; of the end itself at once.
"""

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta
from functools import lru_cache
from pathlib import Path

import grpc
from cryptography import x509
from google.protobuf.timestamp_pb2 import Timestamp

from quorate_node.beat import next_beat
from quorate_node.errors import SetupError
from quorate_node.identity.credentials import Credentials, load_credentials
from quorate_node.settings.config import Tls
from quorate_proto.v1.cluster_pb2 import NodeCertificates

log = logging.getLogger(__name__)

LOOK_S = 1.0
SOON = timedelta(days=42)
SAY_AGAIN_S = 86_400.0
Contents = tuple[bytes | None, ...]
_RENEW = "quorate certificate renew DIR"


class Certificates:
    """What this node shows and whom it trusts.

    Args:
        tls: the files.
        node: this node's name.
        credentials: what was in them at the start.
    """

    def __init__(self, tls: Tls, node: str, credentials: Credentials) -> None:
        self._tls = tls
        self._node = node
        self.current = credentials
        self._warned, self._warned_at = "", 0.0
        self.renewals = 0
        """How often the files have changed since the start."""

    @property
    def ends_at(self) -> datetime:
        """When this node's certificate ends, or its CA's if that is sooner."""
        return min(self.current.ends_at, self.current.ca_ends_at)

    def flaw(self) -> str:
        """Return why nobody can connect to this node any more; empty if they can."""
        if self.current.is_revoked:
            return "its certificate was revoked"
        return "its certificate has expired" if self.ends_at <= datetime.now(UTC) else ""

    def warning(self) -> str:
        """Return what ends soon, or has ended, and what to do; empty if nothing does."""
        now, current = datetime.now(UTC), self.current
        if current.is_revoked:
            way_out = f"renew it: {_RENEW} {self._node}"  # unless it is named, it is left out
            return f"this node's certificate was revoked: no member talks to it; {way_out}"
        if self.ends_at - now > SOON:
            return ""
        of_ca = current.ca_ends_at <= current.ends_at
        what = "the CA's certificate" if of_ca else "this node's certificate"
        left = (self.ends_at - now).days
        when = f"ends on {self.ends_at:%Y-%m-%d}, in {left} days"
        if left < 0:
            when = f"has expired, on {self.ends_at:%Y-%m-%d}: nobody can connect any more"
        return f"{what} {when}; renew it: {_RENEW}{' --ca' if of_ca else ''}"

    def report(self) -> NodeCertificates:
        """Return what officers are told."""
        end = Timestamp()
        end.FromDatetime(self.ends_at)
        return NodeCertificates(
            end=end,
            warning=self.warning(),
            authorities=self.current.authorities,
            issuer=self.current.issuer,
            revoked=self.current.revoked.marks,
        )

    def is_revoked(self, certificate: bytes) -> bool:
        """Tell whether a caller's certificate (DER or PEM) was taken back."""
        revoked = self.current.revoked
        return len(revoked) > 0 and _parsed(certificate) in revoked

    def for_voters(self) -> grpc.ServerCredentials:
        """TLS that asks for no certificate."""
        now = self.current
        return grpc.ssl_server_credentials([(now.key, now.certificate)])

    def for_officers(self) -> grpc.ServerCredentials:
        """TLS that demands a certificate of the cluster's CA."""
        now = self.current
        return grpc.ssl_server_credentials(
            [(now.key, now.certificate)], now.ca, require_client_auth=True
        )

    # ------------------------------------------------------------------ while it runs

    async def keep(self, renewed: Callable[[Credentials], Awaitable[None]]) -> None:
        """Look at the files once a second, and go on with what they say, until cancelled.

        `renewed` is given what was in use before.
        """
        seen: Contents | None = None  # they may have changed since they were read for the start
        flaw = said = ""
        while True:
            self._warn()
            await next_beat(LOOK_S)
            contents = await asyncio.to_thread(self._contents)
            if contents == seen:
                continue
            known = self.current
            former, flaw = flaw, await asyncio.to_thread(self._take)
            if not flaw:
                seen, said = contents, ""
            if self.current is not known:
                self._warned = ""
                await renewed(known)
                log.info(
                    "new certificates: this node's is valid until %s, %d are revoked",
                    f"{self.current.ends_at:%Y-%m-%d}",
                    len(self.current.revoked),
                )
            elif flaw == former != said:  # not at once: they may be half-way through their change
                log.error("%s; the certificates known so far stay in use", flaw)
                said = flaw

    def _warn(self) -> None:
        """Rule 4: the words change with each day that is left."""
        warning, now = self.warning(), time.monotonic()
        if warning and (warning != self._warned or now - self._warned_at >= SAY_AGAIN_S):
            log.warning("%s", warning)
            self._warned, self._warned_at = warning, now

    def _take(self) -> str:
        """Take what is in the files now; return what is wrong with it, if anything is."""
        try:
            new = load_credentials(self._tls, self._node)
        except SetupError as flaw:
            return str(flaw)
        if len(self.current.revoked) and not self._tls.revoked.exists():
            return f"{self._tls.revoked} is gone"
        if new != self.current:
            self.current = new
            self.renewals += 1
        return ""

    def _contents(self) -> Contents:
        tls = self._tls
        return tuple(map(_content, (tls.ca, tls.certificate, tls.key, tls.revoked)))


def _content(path: Path) -> bytes | None:
    try:
        return path.read_bytes()
    except OSError:
        return None


@lru_cache(maxsize=64)
def _parsed(certificate: bytes) -> x509.Certificate:
    load = (
        x509.load_pem_x509_certificate
        if certificate.startswith(b"-----")
        else x509.load_der_x509_certificate
    )
    return load(certificate)
