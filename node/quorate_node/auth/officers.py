"""Officer authentication by client certificate, and verification of signed actions.

Roles and names come only from the URIs among a certificate's alternative names. So a CA that signs
any host name or e-mail address cannot create officers. In lab mode there is no client certificate
and anyone is an officer: the certificate then comes with the request and only has to be
well-formed.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import lru_cache
from ssl import PEM_cert_to_DER_cert
from typing import NamedTuple
from urllib.parse import unquote

import grpc
from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, EllipticCurvePublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_counting.display import visible
from quorate_node.errors import Refusal, invalid
from quorate_proto.internal.command_pb2 import Act
from quorate_proto.signing.actions import action_message
from quorate_proto.signing.ed25519 import is_signed_by_officer
from quorate_proto.signing.roll import signer_of

OFFICER_URI = "urn:quorate:officer:"
NAME_URI = "urn:quorate:officer-name:"
REGISTRAR = "registrar"
OPERATOR = "operator"
_MAX_CACHED_NAMES = 64


@dataclass(frozen=True, slots=True)
class Officer:
    """The name and roles in a certificate that TLS has verified.

    Without a name, the roles serve as one. An anonymous caller has neither.
    """

    name: str
    roles: frozenset[str]


def calling_officer(context: grpc.aio.ServicerContext[object, object]) -> Officer:
    """Return the officer who makes a call."""
    uris = [uri.decode(errors="replace") for uri in context.auth_context().get("peer_uri", [])]
    roles = _find_roles(uris)
    name = _find_name(uris) or ", ".join(sorted(roles))
    # The name is logged, so it must not contain control characters.
    return Officer(visible(name, replacement="?"), roles)


@lru_cache(_MAX_CACHED_NAMES)
def name_in_certificate(der: bytes) -> str:
    """Return the name in a certificate that `officer_key` has accepted; "" if it has none."""
    if not der:
        return ""
    extensions = x509.load_der_x509_certificate(der).extensions
    names = extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return _find_name(names.get_values_for_type(x509.UniformResourceIdentifier))


def _find_name(uris: Iterable[str]) -> str:
    """Return the officer's name that a certificate's URIs state, or ""."""
    names = [unquote(uri.removeprefix(NAME_URI)) for uri in uris if uri.startswith(NAME_URI)]
    return names[0] if names else ""


def _find_roles(uris: Iterable[str]) -> frozenset[str]:
    """Return the roles that a certificate's URIs grant."""
    return frozenset(uri.removeprefix(OFFICER_URI) for uri in uris if uri.startswith(OFFICER_URI))


def certificate_of(context: grpc.aio.ServicerContext[object, object]) -> bytes | None:
    """Return the client certificate (PEM), if there is one."""
    presented = context.auth_context().get("x509_pem_cert", [])
    return next(iter(presented), None)


class OfficerKey(NamedTuple):
    """A certificate (DER), its key (an uncompressed point of P-256), and the roles in it."""

    certificate: bytes
    key: bytes
    roles: tuple[str, ...]

    @property
    def by(self) -> bytes:
        """The certificate's id, which signed commands and rows carry in their field `by`."""
        return signer_of(self.certificate)


def officer_key(
    context: grpc.aio.ServicerContext[object, object], der: bytes, *, lab: bool
) -> OfficerKey:
    """Parse the certificate (DER) that a request was signed with. Raises Refusal.

    Outside lab mode it must be the connection's client certificate.
    """
    try:
        certificate = x509.load_der_x509_certificate(der)
        key = certificate.public_key()
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (ValueError, UnsupportedAlgorithm, x509.ExtensionNotFound):
        raise invalid("certificate: not an officer's certificate in DER") from None

    presented = certificate_of(context)
    if not lab and (presented is None or x509.load_pem_x509_certificate(presented) != certificate):
        raise invalid("certificate: not this connection's client certificate")
    if not isinstance(key, EllipticCurvePublicKey) or not isinstance(key.curve, SECP256R1):
        raise invalid("certificate: its key is not a P-256 key")

    roles = _find_roles(names.get_values_for_type(x509.UniformResourceIdentifier))
    point = key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    return OfficerKey(der, point, tuple(sorted(roles)))


def presented_key(
    context: grpc.aio.ServicerContext[object, object], *, lab: bool
) -> OfficerKey | None:
    """Return the parsed client certificate, or None in lab mode. Raises Refusal."""
    presented = certificate_of(context)
    if lab or presented is None:
        return None
    return officer_key(context, PEM_cert_to_DER_cert(presented.decode()), lab=False)


def check_signature(act: Act, signer: OfficerKey, cluster: bytes) -> None:
    """Raise Refusal unless this officer signed the action for this cluster."""
    message = action_message(cluster, act.id, act.what, act.object, act.officer)
    if not is_signed_by_officer(signer.key, message, act.signature):
        raise Refusal(
            grpc.StatusCode.PERMISSION_DENIED,
            "the action is not signed for this cluster with the key of your certificate; after a "
            "recovery officers need its new cluster.toml",
            reason="SIGNATURE_INVALID",
        )
