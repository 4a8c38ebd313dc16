"""Voters' key files, and the keys with which officers sign actions.

A voter's PEM file holds two Ed25519 keys: the login key, then the ballot key. Files of earlier
versions have only the first. Private keys are written once, with mode 0600, and never printed.
"""

import re
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ec import (
    ECDSA,
    SECP256R1,
    EllipticCurvePrivateKey,
    generate_private_key,
)
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_pem_private_key,
    load_pem_public_key,
)

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import read_file, write_file
from quorate_client.profile import OfficerRole, Profile
from quorate_common.files.writing import PUBLIC
from quorate_proto.signing.ed25519 import is_voter_key

PUBLIC_SUFFIX = ".pub"

KeyPair = tuple[Ed25519PrivateKey, Ed25519PrivateKey]
"""A voter's login key and ballot key."""


def write_key_files(path: Path, keys: KeyPair | None = None) -> Ed25519PublicKey:
    """Write a voter's private keys to `path` (mode 0600) and the public keys to `path`.pub.

    Generates keys if none are given, and returns the public login key. If either file exists,
    raises LocalError and changes nothing.
    """
    public_path = path.with_name(path.name + PUBLIC_SUFFIX)
    for file in (path, public_path):
        if file.exists():
            raise LocalError(f"{file}: already exists; choose another name")

    login_key, ballot_key = keys or (Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
    private_pem = _encode_private(login_key) + _encode_private(ballot_key)
    public_pem = _encode_public(login_key) + _encode_public(ballot_key)
    write_file(path, private_pem, replace=False)
    try:
        write_file(public_path, public_pem, mode=PUBLIC, replace=False)
    except BaseException:
        path.unlink()  # otherwise the next attempt would refuse, because the file exists
        raise
    return login_key.public_key()


def _encode_private(key: Ed25519PrivateKey) -> bytes:
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


def _encode_public(key: Ed25519PrivateKey) -> bytes:
    return key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)


def load_private_key(path: Path) -> Ed25519PrivateKey:
    """Read a voter's private login key. Raises LocalError."""
    login_key, _ = load_private_keys(path)
    return login_key


def load_private_keys(path: Path) -> tuple[Ed25519PrivateKey, Ed25519PrivateKey | None]:
    """Read a voter's private login key and ballot key, which is None in an older file."""
    pem = _read_key_file(path)
    if b"PUBLIC KEY" in pem:
        raise LocalError(f"{path}: a public key; the voter's private key is needed here")
    login_pem, ballot_pem = _split_pem(pem)
    login_key = _parse_private(path, login_pem)
    if ballot_pem is None:
        return login_key, None
    return login_key, _parse_private(path, ballot_pem)


def _parse_private(path: Path, pem: bytes) -> Ed25519PrivateKey:
    try:
        key = load_pem_private_key(pem, password=None)
    except TypeError as error:
        raise _invalid_key_error(
            path, "the key is encrypted; Quorate needs an unencrypted key"
        ) from error
    except (ValueError, UnsupportedAlgorithm) as error:
        raise _invalid_key_error(path, "not a private key in PEM; see `quorate key new`") from error
    if not isinstance(key, Ed25519PrivateKey):
        raise _invalid_key_error(path, "not an Ed25519 key; see `quorate key new`")
    return key


def _split_pem(pem: bytes) -> tuple[bytes, bytes | None]:
    """Return the first key of a file, and the second if there is one."""
    begin = b"-----BEGIN "
    preamble, *blocks = pem.split(begin)
    if len(blocks) <= 1:
        return pem, None
    return preamble + begin + blocks[0], begin + blocks[1]


def load_public_key(path: Path) -> Ed25519PublicKey:
    """Read a voter's public login key from a public or private key file. Raises LocalError."""
    public_keys, _ = read_public_keys(path)
    login_key, _ = public_keys
    return login_key


def read_public_keys(path: Path) -> tuple[tuple[Ed25519PublicKey, Ed25519PublicKey | None], bool]:
    """Return the public login key and ballot key, and whether the file holds private keys."""
    pem = _read_key_file(path)
    is_private = b"PRIVATE KEY" in pem
    if is_private:
        private_login_key, private_ballot_key = load_private_keys(path)
        login_key = private_login_key.public_key()
        ballot_key = None if private_ballot_key is None else private_ballot_key.public_key()
    else:
        login_pem, ballot_pem = _split_pem(pem)
        login_key = _parse_public(path, login_pem)
        ballot_key = None if ballot_pem is None else _parse_public(path, ballot_pem)
    return (login_key, ballot_key), is_private


def _parse_public(path: Path, pem: bytes) -> Ed25519PublicKey:
    try:
        key = load_pem_public_key(pem)
    except (ValueError, UnsupportedAlgorithm) as error:
        raise _invalid_key_error(path, "not a key in PEM; see `quorate key new`") from error
    if not isinstance(key, Ed25519PublicKey):
        raise _invalid_key_error(path, "not an Ed25519 key; see `quorate key new`")
    if not is_voter_key(key.public_bytes(Encoding.Raw, PublicFormat.Raw)):
        raise _invalid_key_error(path, "not a usable voter key; see `quorate key new`")
    return key


def _invalid_key_error(path: Path, reason: str) -> LocalError:
    return local_error(f"{path}: {reason}", code="key-file-invalid", file=path)


def _read_key_file(path: Path) -> bytes:
    return read_file(path, missing="no such key file; `quorate key new` makes one")


# ---------------------------------------------------------------------- officers' keys

# One PEM block. A block that lacks its END line does not swallow the next one.
_PEM_BLOCK = re.compile(rb"-----BEGIN (?:(?!-----BEGIN ).)*?-----END [A-Z ]+-----", re.DOTALL)
ROLE_URI = "urn:quorate:officer:"  # in a certificate, the officer's role follows this prefix


@dataclass(frozen=True, slots=True)
class OfficerKey:
    """A certificate (DER) and its private key."""

    certificate: bytes
    key: EllipticCurvePrivateKey

    @property
    def point(self) -> bytes:
        """The public key, as an uncompressed point."""
        return self.key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)

    def sign(self, message: bytes) -> bytes:
        """Return the signature: ECDSA with SHA-256, in DER."""
        return self.key.sign(message, ECDSA(SHA256()))


def load_officer_key(profile: Profile, role: OfficerRole) -> OfficerKey:
    """Return the profile's key for a role, or a throwaway key in lab mode. Raises LocalError."""
    if profile.lab:
        return _generate_lab_key(role)
    officer = profile.officers.get(role)
    if officer is None:
        raise LocalError(f"this needs the {role}'s certificate; use a cluster folder that has it")
    try:
        certificate = x509.load_pem_x509_certificate(read_file(officer.certificate))
        key = load_pem_private_key(read_file(officer.key), password=None)
    except (ValueError, TypeError, UnsupportedAlgorithm) as error:
        raise LocalError(f"{officer.key}: not the key of {officer.certificate}, in PEM") from error
    if not isinstance(key, EllipticCurvePrivateKey):
        raise LocalError(f"{officer.key}: not a P-256 key; see `quorate certificate issue`")
    return OfficerKey(certificate.public_bytes(Encoding.DER), key)


FORMER_REGISTRAR_KEY = "former-registrar.key"
"""A file beside the registrar's key. Its keys sign for sealed elections from before a restore."""


def load_former_key(profile: Profile, point: bytes) -> OfficerKey | None:
    """Return the former registrar's key with this public point, if any. Raises LocalError."""
    path = profile.officers["registrar"].key.with_name(FORMER_REGISTRAR_KEY)
    if not path.exists():
        return None
    for pem in _PEM_BLOCK.findall(read_file(path)):
        try:
            key = load_pem_private_key(pem, password=None)
        except (ValueError, TypeError, UnsupportedAlgorithm) as error:
            raise LocalError(f"{path}: is damaged; ask the operator for a new copy") from error
        if isinstance(key, EllipticCurvePrivateKey):
            former_key = OfficerKey(certificate=b"", key=key)
            if former_key.point == point:
                return former_key
    return None


def _generate_lab_key(role: OfficerRole) -> OfficerKey:
    """Return a new key with a self-signed certificate, for a lab cluster, which has no CA."""
    key = generate_private_key(SECP256R1())
    now = datetime.now(UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, f"Quorate lab {role}")])
    builder = x509.CertificateBuilder(
        issuer_name=name,
        subject_name=name,
        public_key=key.public_key(),
        serial_number=x509.random_serial_number(),
        not_valid_before=now,
        not_valid_after=now + timedelta(days=1),
    )
    role_uri = x509.UniformResourceIdentifier(ROLE_URI + role)
    builder = builder.add_extension(x509.SubjectAlternativeName([role_uri]), critical=False)
    certificate = builder.sign(key, SHA256())
    return OfficerKey(certificate.public_bytes(Encoding.DER), key)
