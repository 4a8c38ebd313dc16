"""Annulling the sealed elections that a restored cluster cannot finish.

Their definitions name the old CA and the old receipt keys. Ballots with valid receipts may also be
missing from the backup, so a result would be wrong.

Rule 1: they are annulled in the initial state, so no node ever accepts a ballot for one.
Rule 2: each annulment is an ordinary action in the audit log, signed by the new registrar.
Rule 3: a backup made before version 0.3 is restored unchanged, because a release's data must open
whole. The registrar annuls its elections, as in that release.
"""

import secrets
import time
from dataclasses import replace
from hashlib import sha256
from typing import cast

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    PublicFormat,
    load_pem_private_key,
)

from quorate_client import Backup
from quorate_client.keys import OfficerKey
from quorate_common.data_format import LATEST_FORMAT
from quorate_office.sealed.actions import annulment
from quorate_operations.pki.ca import Identity
from quorate_operations.processes.process_table import apply_command
from quorate_operations.provision import InitialState
from quorate_operations.recovery.inspect import StateSummary, node_command_output
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import ID_BYTES, action_message
from quorate_proto.signing.encoding import to_json
from quorate_proto.signing.roll import signer_of

REASON = "the cluster was restored from a backup, which may lack ballots"
_RESTORED_UNCHANGED = ("0.1.", "0.2.")


def is_restored_unchanged(backup: Backup) -> bool:
    """Return whether a backup comes from a version whose restore annulled nothing."""
    return backup.header.version.startswith(_RESTORED_UNCHANGED)


def annul_unfinished(
    contents: StateSummary, initial: InitialState, registrar: Identity | None
) -> InitialState:
    """Return the state with its unfinished sealed elections annulled. Raises LocalError.

    `registrar` is None in lab mode, where actions are not signed.
    """
    batch = pb.Batch(version=LATEST_FORMAT, clock_us=time.time_ns() // 1000)
    signer = None if registrar is None else _officer_key(registrar)
    if signer is not None:
        point = signer.key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
        entry = pb.EnterSigner(certificate=signer.certificate, key=point, roles=["registrar"])
        batch.commands.add(enter_signer=entry)
    for e in contents.unfinished_sealed.values():
        what, fields = annulment(e, REASON)
        act = pb.Act(id=secrets.token_bytes(ID_BYTES), what=what, object=to_json(fields))
        if signer is not None:
            act.by = signer_of(signer.certificate)
            act.signature = signer.sign(
                action_message(contents.signing_id, act.id, what, act.object)
            )
        batch.commands.add(act=act)
    packed = batch.SerializeToString()
    state = node_command_output(apply_command(), (len(packed).to_bytes(4), packed, initial.state))
    return replace(initial, state=state, sha256=sha256(state).digest())


def _officer_key(identity: Identity) -> OfficerKey:
    certificate = x509.load_pem_x509_certificate(identity.certificate)
    key = cast("EllipticCurvePrivateKey", load_pem_private_key(identity.key, None))
    return OfficerKey(certificate.public_bytes(Encoding.DER), key)
