"""Signs changes to the roll as a registrar. Voters' keys are derived from their names."""

from collections.abc import Iterable
from datetime import UTC, datetime
from functools import cache
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import (
    ECDSA,
    SECP256R1,
    EllipticCurvePrivateKey,
    derive_private_key,
)
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import electorate_message
from quorate_proto.signing.encoding import digest
from quorate_proto.signing.roll import (
    EMPTY_HASH,
    Act,
    Add,
    NewKeys,
    batch_message,
    hash_name,
    signer_of,
)

CLUSTER = bytes(range(16))
SALT = b"salt" * 4


@cache
def officer_key() -> EllipticCurvePrivateKey:
    """Return the registrar's key, which is the same in every run."""
    return derive_private_key(19, SECP256R1())


@cache
def certificate() -> bytes:
    """Return the registrar's certificate as DER. It is self-signed: no state machine checks it."""
    begin = datetime(2020, 1, 1, tzinfo=UTC)
    end = datetime(2100, 1, 1, tzinfo=UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "registrar")])
    builder = x509.CertificateBuilder(name, name, officer_key().public_key(), 1, begin, end)
    role = x509.UniformResourceIdentifier("urn:quorate:officer:registrar")
    builder = builder.add_extension(x509.SubjectAlternativeName([role]), critical=False)
    signed = builder.sign(officer_key(), SHA256(), ecdsa_deterministic=True)
    return signed.public_bytes(Encoding.DER)


def private(seed: str) -> Ed25519PrivateKey:
    return Ed25519PrivateKey.from_private_bytes(digest(seed.encode()))


def public(seed: str) -> bytes:
    return private(seed).public_key().public_bytes_raw()


def keys(name: str, version: int = 1) -> tuple[bytes, bytes]:
    """Return a voter's login key and ballot key."""
    return public(f"{name} {version} login"), public(f"{name} {version} ballot")


def add(name: str, number: int, group: str = "staff", weight: int = 1) -> Add:
    return Add(number, group, weight, *keys(name), hash_name(name, number, SALT))


def enter_signer(*roles: str) -> pb.Command:
    key = officer_key().public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    signer = pb.EnterSigner(certificate=certificate(), key=key, roles=roles or ("registrar",))
    return pb.Command(enter_signer=signer)


class Written(NamedTuple):
    """Arbitrary bytes in place of a change, for tests of malformed batches."""

    written: bytes

    def write(self) -> bytes:
        return self.written


class Registrar:
    """Signs a chain of batches. Until `taken` is called, each batch gets the same number."""

    def __init__(self, cluster: bytes = CLUSTER, electorate: bytes = b"") -> None:
        self.cluster = cluster
        self.electorate = electorate
        self.seq = 1
        self.before = EMPTY_HASH

    def batch(self, *acts: Act | Written, names: Iterable[str] = ()) -> pb.Command:
        """Return the command with the next batch. Call `taken` once it is accepted."""
        written = [act.write() for act in acts]
        if self.electorate:
            message = electorate_message(
                self.cluster, self.electorate, self.seq, self.before, written
            )
        else:
            message = batch_message(self.cluster, self.seq, self.before, written)
        batch = pb.PutRollBatch(
            cluster=self.cluster,
            seq=self.seq,
            acts=written,
            names=names,
            electorate=self.electorate,
            by=signer_of(certificate()),
            signature=officer_key().sign(message, ECDSA(SHA256(), deterministic_signing=True)),
        )
        self._message = message
        return pb.Command(put_roll_batch=batch)

    def taken(self) -> None:
        """Advance past the batch that `batch` returned last."""
        self.seq += 1
        self.before = digest(self._message)


def replace_keys(  # noqa: PLR0913 - one argument for each part that a test may get wrong
    name: str,
    number: int,
    version: int,
    *,
    cluster: bytes = CLUSTER,
    old: str | None = None,
    new: tuple[str, str] | None = None,
) -> pb.Command:
    """Return a voter's change of keys, signed by the former ballot key and both new keys.

    `old` and `new` replace the seeds of those keys, which default to the name and version.
    """
    login, ballot = new or (f"{name} {version} login", f"{name} {version} ballot")
    new_keys = NewKeys(number, version, public(login), public(ballot))
    message = new_keys.message(cluster)
    signers = (old or f"{name} {version - 1} ballot", login, ballot)
    signatures = [private(signer).sign(message) for signer in signers]
    replacement = pb.ReplaceKeys(**new_keys._asdict(), signatures=signatures)
    return pb.Command(replace_keys=replacement)
