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
from quorate_client.files.io import read_file
from quorate_client.keys import load_officer_key
from quorate_client.sealed.definition import names_authority
from quorate_common import age
from quorate_operations.backups.archive import Archive
from quorate_operations.backups.desk import REGISTRAR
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
        """Return the keys in scheduled backups."""
        registrars = list[Identity]()
        receipts = dict[bytes, bytes]()
        for archive in archives:
            with suppress(KeyError):
                pem, private = (
                    archive.files[f"{REGISTRAR}registrar.{it}"] for it in ("pem", "key")
                )
                registrars.append(Identity(certificate=pem, key=private))
            for each in archive.receipt_keys:
                with suppress(LocalError):  # it is encrypted to an earlier key of the backups
                    if key is not None:
                        receipts[each.public_key] = decrypt_key(each, key, archive.backup.path)
        return cls(tuple(registrars), receipts)

    @classmethod
    def of_registrar(cls, folder: Path) -> "FormerKeys":
        """Return the key in a registrar's folder. Raises LocalError."""
        profile = Profile.load(folder)
        if (files := profile.officers.get("registrar")) is None:
            raise LocalError(f"{folder}: has no registrar's key")
        load_officer_key(profile, "registrar")  # validates it
        return cls(
            (Identity(certificate=read_file(files.certificate), key=read_file(files.key)),), {}
        )

    @classmethod
    def of_escrow(cls, escrow: bytes, key: age.Identity | None) -> "FormerKeys":
        """Return the keys that an earlier restore has left, if `key` opens them."""
        if escrow and key is not None:
            with suppress(age.AgeError):
                registrars, receipts = json.loads(b"".join(age.decrypt(key, io.BytesIO(escrow))))
                return cls(
                    tuple(Identity(certificate=c.encode(), key=k.encode()) for c, k in registrars),
                    {bytes.fromhex(public): pem.encode() for public, pem in receipts.items()},
                )
        return cls((), {})

    def escrow(self, recipient: age.Recipient) -> bytes:
        """Return them encrypted."""
        registrars = [(each.certificate.decode(), each.key.decode()) for each in self.registrars]
        receipts = {public.hex(): pem.decode() for public, pem in self.receipts.items()}
        return age.encrypt(recipient, json.dumps([registrars, receipts]).encode())

    def __add__(self, other: "FormerKeys") -> "FormerKeys":
        return FormerKeys(self.registrars + other.registrars, {**self.receipts, **other.receipts})

    def accepted_by(self, definition: Definition, cas: Sequence[x509.Certificate]) -> "FormerKeys":
        """Return a definition's receipt keys, and at most one registrar of its CAs."""
        named = [ca for ca in cas if names_authority(ca, definition)]
        registrars = tuple(
            each
            for each in self.registrars
            if any(has_issued(ca, x509.load_pem_x509_certificate(each.certificate)) for ca in named)
        )
        known = (node.key for node in definition.nodes if node.key in self.receipts)
        return FormerKeys(registrars[:1], {public: self.receipts[public] for public in known})


def successors(old: Iterable[str], new: Sequence[str]) -> dict[str, str]:
    """Return the new node for each old one: its namesake, or else a spare one while they last."""
    names = set(old)
    spare = [name for name in new if name not in names]
    others = dict(zip(sorted(names.difference(new)), spare, strict=False))
    return {name: name for name in new if name in names} | others
