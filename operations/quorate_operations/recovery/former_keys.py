"""The old cluster's keys, with which a restored one finishes its sealed elections.

Rule 1: a key is restored only if the definition of an unfinished election accepts it.
Rule 2: a new node gets the keys of one old node, so that a majority stays a majority.
Rule 3: the state keeps those keys encrypted to the backups' key, so a second restore has them too.
"""

import io
import json
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509

from quorate_client import LocalError, Profile
from quorate_client.backups.archive import Archive
from quorate_client.backups.cluster_files import REGISTRAR
from quorate_client.files.io import read_file
from quorate_client.keys import load_officer_key
from quorate_client.sealed.definition import names_authority
from quorate_common import age
from quorate_operations.backups.receipt_keys import decrypt_key
from quorate_operations.pki.ca import Identity
from quorate_proto.signing.x509 import has_issued
from quorate_record.formats.definition import Definition


@dataclass(frozen=True, slots=True, repr=False)
class FormerKeys:
    """Registrars' credentials, and receipt keys (PEM) by their public keys."""

    registrars: tuple[Identity, ...]
    receipts: Mapping[bytes, bytes]

    @classmethod
    def of_backups(cls, archives: Iterable[Archive], key: age.Identity | None) -> "FormerKeys":
        """Return the keys in backups."""
        registrars = list[Identity]()
        receipts = dict[bytes, bytes]()
        for archive in archives:
            with suppress(KeyError):
                certificate = archive.files[f"{REGISTRAR}registrar.pem"]
                private_key = archive.files[f"{REGISTRAR}registrar.key"]
                registrars.append(Identity(certificate, private_key))
            if key is None:
                continue
            for encrypted in archive.receipt_keys:
                with suppress(LocalError):  # it is encrypted to an earlier key of the backups
                    pem = decrypt_key(encrypted, key, archive.backup.path)
                    receipts[encrypted.public_key] = pem
        return cls(tuple(registrars), receipts)

    @classmethod
    def of_registrar(cls, folder: Path) -> "FormerKeys":
        """Return the key in a registrar's folder. Raises LocalError."""
        profile = Profile.load(folder)
        files = profile.officers.get("registrar")
        if files is None:
            raise LocalError(f"{folder}: has no registrar's key")
        load_officer_key(profile, "registrar")  # validates it
        registrar = Identity(read_file(files.certificate), read_file(files.key))
        return cls(registrars=(registrar,), receipts={})

    @classmethod
    def of_escrow(cls, escrow: bytes, key: age.Identity | None) -> "FormerKeys":
        """Return the keys that an earlier restore left in the state, if `key` opens them."""
        if not escrow or key is None:
            return cls((), {})
        try:
            plaintext = b"".join(age.decrypt(key, io.BytesIO(escrow)))
        except age.AgeError:
            return cls((), {})
        registrar_pems, receipt_pems = json.loads(plaintext)
        registrars = tuple(
            Identity(certificate.encode(), private_key.encode())
            for certificate, private_key in registrar_pems
        )
        receipts = {bytes.fromhex(public): pem.encode() for public, pem in receipt_pems.items()}
        return cls(registrars, receipts)

    def escrow(self, recipient: age.Recipient) -> bytes:
        """Return the keys encrypted to `recipient`, for the state to keep (rule 3)."""
        registrars = [
            (registrar.certificate.decode(), registrar.key.decode())
            for registrar in self.registrars
        ]
        receipts = {public.hex(): pem.decode() for public, pem in self.receipts.items()}
        return age.encrypt(recipient, json.dumps([registrars, receipts]).encode())

    def __add__(self, other: "FormerKeys") -> "FormerKeys":
        return FormerKeys(self.registrars + other.registrars, {**self.receipts, **other.receipts})

    def accepted_by(self, definition: Definition, cas: Sequence[x509.Certificate]) -> "FormerKeys":
        """Return a definition's receipt keys, and at most one registrar of its CAs (rule 1)."""
        named_cas = [ca for ca in cas if names_authority(ca, definition)]
        registrars = [
            registrar for registrar in self.registrars if _is_issued_by_any(named_cas, registrar)
        ]
        receipts = {
            node.key: self.receipts[node.key]
            for node in definition.nodes
            if node.key in self.receipts
        }
        return FormerKeys(tuple(registrars[:1]), receipts)


def _is_issued_by_any(cas: Sequence[x509.Certificate], identity: Identity) -> bool:
    return any(has_issued(ca, x509.load_pem_x509_certificate(identity.certificate)) for ca in cas)


def successors(old: Iterable[str], new: Sequence[str]) -> dict[str, str]:
    """Return the new node for each old one: its namesake, or else a spare one while they last."""
    old_names = set(old)
    namesakes = {name: name for name in new if name in old_names}
    without_namesake = sorted(old_names.difference(new))
    spare = [name for name in new if name not in old_names]
    return namesakes | dict(zip(without_namesake, spare, strict=False))
