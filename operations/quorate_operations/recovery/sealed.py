"""Preparing a backup's unfinished sealed elections for the restored cluster.

All of it happens in the initial state. `quorate_replication.state.commands.restored` has the rules
from then on.

Rule 1: every such election is put on hold, with those of the old cluster's keys that are at hand.
Rule 2: one without a signed board is annulled, since the backup may lack ballots that have
receipts. The former registrar signs that, or else the new one, beside the record.
Rule 3: nothing is annulled in a backup made before version 0.3, because a release's data must open
whole. The registrar annuls its elections, as in that release.
"""

import secrets
from collections.abc import Iterator, Sequence
from typing import cast

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    load_pem_private_key,
)

from quorate_client import Backup
from quorate_client.api.audit_log import load_authorities
from quorate_client.keys import FORMER_REGISTRAR_KEY, OfficerKey
from quorate_common import age
from quorate_office.sealed.actions import annulment
from quorate_office.sealed.restored import REASON
from quorate_operations.cluster_folder import DATA, NODES, RECEIPTS
from quorate_operations.pki.ca import Identity
from quorate_operations.provision.layout import NewFile
from quorate_operations.recovery.former_keys import FormerKeys, successors
from quorate_operations.recovery.summary import StateSummary
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import ID_BYTES, action_message
from quorate_proto.signing.encoding import to_json
from quorate_proto.signing.roll import signer_of
from quorate_record.formats.definition import Definition

_RESTORED_UNCHANGED = ("0.1.", "0.2.")
"""The versions whose backups rule 3 applies to."""


class SealedRestore:
    """The unfinished sealed elections of a backup, for a new cluster of these `nodes`."""

    def __init__(
        self,
        backup: Backup,
        contents: StateSummary,
        keys: FormerKeys,
        backup_key: age.Identity,
        nodes: Sequence[str],
    ) -> None:
        self._contents = contents
        self._recipient = backup_key.recipient
        self._annuls = not backup.header.version.startswith(_RESTORED_UNCHANGED)

        cas = load_authorities(backup.header.authorities)
        self._keys = dict[bytes, FormerKeys]()  # by the election's hash
        nodes_with_keys: list[str] = []
        for election in contents.unattested:
            definition = election.definition
            available = FormerKeys.of_escrow(election.escrow, backup_key) + keys
            accepted = available.accepted_by(definition, cas)
            self._keys[definition.e] = accepted
            nodes_with_keys += [
                node.name for node in definition.nodes if node.key in accepted.receipts
            ]
        self._successors = successors(nodes_with_keys, nodes)

        held = [
            election
            for election in contents.unattested
            if self._annuls and election.has_board and self._is_unfinished(election.definition)
        ]
        self.held = tuple(sorted(election.definition.title for election in held))
        """The names of the elections that survive the restore, on hold."""
        self.uncountable = tuple(
            election.definition.title
            for election in held
            if not election.has_outcome and not self._can_sign(election.definition)
        )
        """The `held` elections that are not counted yet, and lack the keys for that."""

    def add_commands(self, batch: pb.Batch, registrar: Identity | None) -> tuple[NewFile, ...]:
        """Add the holds and annulments to a batch, and return the files of the former keys.

        `registrar` is the new one, or None in lab mode.
        """
        files = set[NewFile]()
        for election in self._contents.unattested:  # rule 1
            definition = election.definition
            keys = self._keys[definition.e]
            signer_id = _enter_signer(batch, keys.registrars[0]) if keys.registrars else b""
            hold = pb.HoldElection(
                election=definition.e,
                registrar=signer_id,
                can_sign=self._can_sign(definition),
                escrow=keys.escrow(self._recipient),
            )
            batch.commands.add(hold_election=hold)
            files.update(self._receipt_files(definition))
        for election in self._contents.unattested:  # rule 2
            definition = election.definition
            if self._annuls and not election.has_board and self._is_unfinished(definition):
                former = self._keys[definition.e].registrars
                _annul(batch, definition, former[0] if former else registrar)
        files.update(self._registrar_files())
        return tuple(files)

    def _registrar_files(self) -> Iterator[NewFile]:
        """Yield the file with the former registrars' private keys, if there are any."""
        private_keys: set[bytes] = set()
        for keys in self._keys.values():
            private_keys.update(registrar.key for registrar in keys.registrars)
        if private_keys:
            yield NewFile(f"officers/{FORMER_REGISTRAR_KEY}", b"".join(private_keys), secret=True)

    def _is_unfinished(self, definition: Definition) -> bool:
        return definition.title in self._contents.unfinished_sealed

    def _can_sign(self, definition: Definition) -> bool:
        """Return whether enough new nodes get a receipt key to sign for this election."""
        return len(list(self._receipt_files(definition))) >= definition.majority

    def _receipt_files(self, definition: Definition) -> Iterator[NewFile]:
        """Yield each old node's receipt key, as a file in its successor's data folder."""
        keys = self._keys[definition.e].receipts
        for node in definition.nodes:
            if node.key in keys and node.name in self._successors:
                folder = f"{NODES}/{self._successors[node.name]}/{DATA}/{RECEIPTS}"
                name = f"restored-{node.key.hex()[:16]}.pem"
                yield NewFile(f"{folder}/{name}", keys[node.key], secret=True)


def _enter_signer(batch: pb.Batch, registrar: Identity) -> bytes:
    """Add a registrar's certificate to the state, and return its id."""
    signer = _officer_key(registrar)
    entry = pb.EnterSigner(certificate=signer.certificate, key=signer.point, roles=["registrar"])
    batch.commands.add(enter_signer=entry)
    return signer_of(signer.certificate)


def _annul(batch: pb.Batch, definition: Definition, registrar: Identity | None) -> None:
    """Add the action that annuls an election. In lab mode it has no signature."""
    what, fields = annulment(definition.e, REASON)
    act = pb.Act(id=secrets.token_bytes(ID_BYTES), what=what, object=to_json(fields))
    if registrar is not None:
        message = action_message(definition.cluster, act.id, what, act.object)
        act.by = _enter_signer(batch, registrar)
        act.signature = _officer_key(registrar).sign(message)
    batch.commands.add(act=act)


def _officer_key(identity: Identity) -> OfficerKey:
    certificate = x509.load_pem_x509_certificate(identity.certificate)
    key = cast("EllipticCurvePrivateKey", load_pem_private_key(identity.key, None))
    return OfficerKey(certificate.public_bytes(Encoding.DER), key)
