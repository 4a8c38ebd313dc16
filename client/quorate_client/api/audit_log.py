"""Reading and verifying the audit log: who signed what, and that no row is changed or missing.

Rule 1. A signature is valid if the row's certificate made it for this cluster, and one of the
        cluster's CAs issued that certificate. A node cannot forge such a row.
Rule 2. The Merkle tree over all rows has the root that the node reports. Election records contain
        the same root, and anyone can note it down.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any, cast
from urllib.parse import unquote

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, EllipticCurvePublicKey
from cryptography.hazmat.primitives.hashes import SHA256

from quorate_client.api.base import ClientBase
from quorate_client.errors import LocalError
from quorate_client.keys import ROLE_URI
from quorate_client.profile import FORMER_CAS
from quorate_client.validation import from_microseconds
from quorate_proto.signing.actions import action_message
from quorate_proto.signing.encoding import from_base64, from_json, to_base64, to_json
from quorate_proto.signing.merkle import MerkleTree
from quorate_proto.signing.roll import signer_of
from quorate_proto.signing.x509 import has_issued
from quorate_proto.v1 import office_pb2
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.office_pb2_grpc import OfficeServiceStub
from quorate_record.audit.officers import certificate_uris

_NAME_URI = "urn:quorate:officer-name:"


@dataclass(frozen=True, slots=True)
class AuditLogEntry:
    """An action in the audit log, after its signature was checked.

    Attributes:
        at: when the action was applied.
        by: the certificate's name; "anybody" in lab mode; empty for the cluster itself.
        what: the action's name.
        object: the action's fields.
        signed: whether the entry has a signature.
        flaw: the same as `error`.
        officer: the person for whom the certificate acted, on its holder's word; often empty.
    """

    at: datetime
    by: str
    what: str
    object: Mapping[str, object]
    signed: bool
    flaw: str = ""
    officer: str = ""

    @property
    def who(self) -> str:
        """`by`, or `officer` together with the certificate that vouches for them."""
        return f"{self.officer} (via {self.by})" if self.officer else self.by

    @property
    def error(self) -> str:
        """Why the signature is invalid; empty if it is valid or the entry is unsigned."""
        return self.flaw


@dataclass(frozen=True, slots=True)
class AuditLog:
    """The verified audit log.

    Attributes:
        actions: every entry, oldest first.
        root: the Merkle root that the node reported.
        whole: the same as `is_complete`.
    """

    actions: Sequence[AuditLogEntry]
    root: bytes
    whole: bool

    @property
    def is_complete(self) -> bool:
        """Whether the entries hash to `root`, so that none is missing or changed."""
        return self.whole


def sealed_names(elections: Iterable[Election]) -> dict[str, str]:
    """Return the names of the sealed elections in a list, for `with_election_names`."""
    return {to_base64(each.sealed): each.name for each in elections if each.sealed}


def with_election_names(log: AuditLog, names: Mapping[str, str]) -> AuditLog:
    """Add names to the entries of sealed elections. `names` maps base64url hashes to names."""

    def with_name(action: AuditLogEntry) -> AuditLogEntry:
        e = str(action.object.get("election", ""))
        return replace(action, object={**action.object, "name": names.get(e, e)}) if e else action

    return replace(log, actions=[with_name(action) for action in log.actions])


def log_to_json(log: AuditLog, shown: Sequence[AuditLogEntry]) -> dict[str, object]:
    """Return the entries in `shown` as JSON, with the verification result of the whole log."""
    return {
        "actions": [_entry_to_json(action) for action in shown],
        "count": len(log.actions),
        "root": to_base64(log.root),
        "proven": log.is_complete and not any(action.error for action in log.actions),
    }


def _entry_to_json(action: AuditLogEntry) -> dict[str, object]:
    signed = {name: value for name, value in action.object.items() if name != "name"}
    return {
        "at": action.at.isoformat().replace("+00:00", "Z"),
        "by": action.by,
        "what": action.what,
        "object": signed if "election" in signed else dict(action.object),
        "signed": action.signed,
        "flaw": action.error,
    } | ({"officer": action.officer} if action.officer else {})


class AuditLogApi(ClientBase):
    """Reading the audit log."""

    async def read_audit_log(self, *, former_ids: Collection[str] = ()) -> AuditLog:
        """Return the audit log, verified on this machine (any officer).

        A restored cluster has a new id. Pass earlier ids that neither the profile nor the roll
        knows as `former_ids`, so that older signatures verify.
        """
        profile = self._profile
        first = (await self._signing_cluster_id(self._new_call())).hex()
        clusters = dict.fromkeys((first, profile.cluster_id, *profile.former_ids, *former_ids))
        return await self._read_audit_log(AuditLogReader(profile.all_cas, tuple(clusters)))

    async def _read_audit_log(self, reader: "AuditLogReader") -> AuditLog:
        tree = MerkleTree()
        actions = list[AuditLogEntry]()
        token = ""
        while True:
            page = await self._query(
                lambda channel: OfficeServiceStub(channel).ListActions,
                office_pb2.ListActionsRequest(page_size=1000, page_token=token),
                as_officer=True,
            )
            reader.add_certificates(page.certificates)
            for row in page.rows:
                tree.append(row)
                actions.append(reader.read(row))
            token = page.next_page_token
            if not token:
                is_complete = (tree.count, tree.root) == (page.count, page.root)
                return AuditLog(actions, page.root, is_complete)

    # Names of earlier releases.
    read_log = read_audit_log


class AuditLogReader:
    """Parses rows and verifies their signatures."""

    def __init__(self, authorities: bytes | None, clusters: Sequence[str]) -> None:
        known = load_authorities(authorities)
        self._authorities = known
        self._clusters = [bytes.fromhex(each) for each in clusters]
        self._certificates: dict[bytes, x509.Certificate] = {}

    def add_certificates(self, certificates: Sequence[bytes]) -> None:
        """Remember the certificates (DER) that the next rows refer to."""
        for der in certificates:
            if (by := signer_of(der)) not in self._certificates:
                self._certificates[by] = x509.load_der_x509_certificate(der)

    @property
    def unknown_signers(self) -> list[str]:
        """The officers seen so far whose certificates no known CA issued."""
        return sorted(
            {
                _officer_name(each)
                for each in self._certificates.values()
                if not self._has_known_issuer(each)
            }
        )

    def _has_known_issuer(self, certificate: x509.Certificate) -> bool:
        return any(has_issued(authority, certificate) for authority in self._authorities)

    def read(self, row: bytes) -> AuditLogEntry:
        """Parse a row and verify its signature."""
        fields = cast("dict[str, Any]", from_json(row))
        certificate = self._certificates.get(from_base64(fields["by"]))
        signed = bool(fields["signature"])
        return AuditLogEntry(
            at=from_microseconds(fields["at"]),
            by=_officer_name(certificate) if certificate else "anybody" if fields["id"] else "",
            what=fields["what"],
            object=fields["object"],
            signed=signed,
            flaw=self._signature_error(fields, certificate) if signed else "",
            officer=fields.get("officer", ""),
        )

    def _signature_error(
        self, fields: Mapping[str, Any], certificate: x509.Certificate | None
    ) -> str:
        if certificate is None:
            return "its certificate is missing"
        if not self._has_known_issuer(certificate):
            return "its certificate is from another CA"
        key = certificate.public_key()
        signature = from_base64(fields["signature"])
        if not isinstance(key, EllipticCurvePublicKey):
            return "its certificate has no key of this kind"
        action = from_base64(fields["id"]), fields["what"], to_json(fields["object"])
        for cluster in self._clusters:
            message = action_message(cluster, *action, fields.get("officer", ""))
            try:
                key.verify(signature, message, ECDSA(SHA256()))
            except InvalidSignature:
                continue
            return ""
        return "its signature is invalid"


def load_authorities(pem: bytes | None) -> list[x509.Certificate]:
    """Parse a profile's CA certificates, without duplicates. Raises LocalError."""
    try:
        return list(dict.fromkeys(x509.load_pem_x509_certificates(pem))) if pem else []
    except ValueError as error:
        raise LocalError(f"ca.pem or {FORMER_CAS} is damaged: get a new copy") from error


def _officer_name(certificate: x509.Certificate) -> str:
    """Return the officer's name, or their role if the certificate has no name."""
    uris = certificate_uris(certificate)
    for prefix in (_NAME_URI, ROLE_URI):
        for uri in uris:
            if uri.startswith(prefix):
                return unquote(uri.removeprefix(prefix))
    return "?"
