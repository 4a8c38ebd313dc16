"""Keeps the CA certificates that elections name, which their records need permanently.

The cluster's CA may be rotated, so each node saves the certificate when it first sees an election.
A node that joins later fetches it, and verifies it against the fingerprint in the definition.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_node.sealed.record.blob_sync import BlobSync
from quorate_node.sealed.record.blobs import BlobStore, StoreError
from quorate_proto.signing.x509 import ca_fingerprint, has_issued


class CaArchive:
    """One node's CA certificates, as notes in its blob store.

    `trusted` returns the CAs that the node trusts now, as PEM.
    """

    def __init__(self, store: BlobStore, blob_sync: BlobSync, trusted: Callable[[], bytes]) -> None:
        self._store = store
        self._blob_sync = blob_sync
        self._trusted = trusted

    def certificate(self, fingerprint: bytes) -> bytes:
        """Return a CA's certificate as DER. Blocks; raises StoreError and OSError."""
        stored = self._store.read_note(_note_name(fingerprint))
        if stored:
            return stored
        for certificate in x509.load_pem_x509_certificates(self._trusted()):
            if ca_fingerprint(certificate) == fingerprint:
                der = certificate.public_bytes(Encoding.DER)
                self._store.write_note(_note_name(fingerprint), der)
                return der
        raise StoreError("this node does not know the authority that the election names")

    async def get(self, fingerprint: bytes) -> bool:
        """Fetch a certificate if necessary, and return whether it is stored. Raises OSError."""
        with suppress(StoreError):
            await asyncio.to_thread(self.certificate, fingerprint)
            return True
        for der in await self._blob_sync.notes(_note_name(fingerprint)):
            if _is_authority(der, fingerprint):
                await asyncio.to_thread(self._store.write_note, _note_name(fingerprint), der)
                return True
        return False


def _is_authority(der: bytes, fingerprint: bytes) -> bool:
    """Return whether another member has sent the CA's own certificate.

    The fingerprint covers only the key, so the certificate must also be signed with that key.
    """
    try:
        certificate = x509.load_der_x509_certificate(der)
        return ca_fingerprint(certificate) == fingerprint and has_issued(certificate, certificate)
    except ValueError:
        return False


def _note_name(fingerprint: bytes) -> str:
    return f"authority-{fingerprint.hex()}"
