"""Whether a cluster's folder is an old copy: what it gives the nodes would undo what came since.

Rule 1: the nodes that run know. Where none answers, nothing is known, and nothing is refused.
Rule 2: most of those that answer must say so: one alone may be a thief's, who is to be revoked.
A certificate of an unknown CA anybody can show: most of all nodes must.
Rule 3: a folder that is ahead of its nodes is no old copy: its files are yet to be brought to them.
"""

import os
import ssl
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from socket import create_connection

from cryptography import x509
from cryptography.x509.oid import NameOID

from quorate_client import Client
from quorate_client.errors import LocalError, QuorateError
from quorate_client.fields.endpoints import host_and_port
from quorate_client.methods.proof import authorities_in
from quorate_client.profile import Node
from quorate_operations.certificates.nodes import as_an_officer
from quorate_operations.certificates.places import Places, certificates
from quorate_operations.certificates.revoking import REVOKED, revoked_numbers
from quorate_operations.certificates.signers import CA, KEY
from quorate_operations.provision.layout import PROFILE, SECRET
from quorate_operations.provision.rotation import secrets_in
from quorate_proto.signing import fingerprints
from quorate_proto.signing.authorities import has_issued, name_of
from quorate_proto.v1.cluster_pb2 import NodeStatus

ANSWER_S = 2.0
_NEWER_CA = "has a CA that this folder does not know"
_UNPROVEN = "shows a certificate of a CA that this folder does not know"


@dataclass(frozen=True, slots=True)
class Heard:
    """What a node says of itself, and who the members are for it."""

    own: NodeStatus
    members: tuple[str, ...]


Look = Callable[[Places, Heard], Iterator[str]]
"""Yields what a node has, and the folder lacks, with the way to let it know."""


def check_current(directory: Path, *looks: Look, also: Sequence[Path] = ()) -> None:
    """Raise LocalError if the cluster runs, and is ahead of its folder in one of these respects."""
    found: list[tuple[str, str]] = []
    with suppress(LocalError):  # whoever needs those files says what is wrong with them
        places = Places.of(directory, also)
        nodes = places.profile.nodes
        with ThreadPoolExecutor(len(nodes)) as pool:
            told = zip(nodes, pool.map(partial(_newer, places, looks), nodes), strict=True)
            found = [(node.name, what) for node, what in told if what is not None]
        if 2 * sum(what == _UNPROVEN for _, what in found) <= len(nodes):
            found = [(name, what) for name, what in found if what != _UNPROVEN]
    ahead = [f"{name} {what}" for name, what in found if what]
    if 2 * len(ahead) > len(found):
        raise LocalError(
            f"{directory} seems to be an old copy of the cluster's folder; use the newest one:"
            f" {ahead[0]}; nothing was changed"
        )


def can_sign(directory: Path) -> bool:
    """Tell whether the CA's key is here: else that is what is wrong with a folder, not its age."""
    return os.access(directory / KEY, os.R_OK)


def trust(places: Places, heard: Heard) -> Iterator[str]:
    """Look at authorities, and at what is revoked."""
    told, revoked = heard.own.certificates, revoked_numbers(places)
    if set(told.authorities) - set(map(name_of, _authorities(places))):
        yield _NEWER_CA
    is_stranger = not heard.own.version and bool(as_an_officer(places).officers)
    if is_stranger or set(told.revoked) - set(fingerprints.of_revoked(revoked)):
        yield f"has revoked what this folder has not ({_or_copy(REVOKED, heard)})"


def secret(places: Places, heard: Heard) -> Iterator[str]:
    """Look at the cluster secret that is in use."""
    ours: list[bytes] = []
    for folder in places.nodes:
        with suppress(LocalError):
            ours += secrets_in(folder)
    marks = {fingerprints.of_secret(each, places.profile.cluster_id) for each in ours}
    if ours and heard.own.secret_fingerprint not in (b"", *marks):
        yield f"has a secret that this folder has not ({_or_copy(SECRET, heard)})"


def members(places: Places, heard: Heard) -> Iterator[str]:
    """Look for members that would get nothing; a node without a leader may be behind."""
    if not heard.own.leader_name:
        return
    for name in sorted(set(heard.members) - {node.name for node in places.profile.nodes}):
        yield f"knows a member that {PROFILE} does not (or tell it: quorate member add {name})"


def _or_copy(file: str, heard: Heard) -> str:
    return f"or copy its {file} into nodes/{heard.own.name}"


def _newer(places: Places, looks: Sequence[Look], node: Node) -> str | None:
    """Return in what a node is ahead; empty: in nothing; None: it does not answer."""
    if node.officer is None and not places.profile.lab:  # it tells officers alone
        return None
    try:
        if _shows_newer_ca(places, node):
            return _UNPROVEN
        with Client(replace(as_an_officer(places), nodes=(node,)), timeout_s=ANSWER_S) as client:
            told = client.cluster_status()
    except (OSError, ValueError, QuorateError):
        return None
    own = next((each for each in told.nodes if each.name == told.answered_by), None)
    if own is None or told.cluster_id != places.profile.cluster_id:
        return None
    heard = Heard(own, tuple(each.name for each in told.nodes))
    return next((what for look in looks for what in look(places, heard)), "")


def _shows_newer_ca(places: Places, node: Node) -> bool:
    """Tell by a certificate that we can't verify. Raises OSError if nobody is there."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # nothing is sent
    context.set_alpn_protocols(["h2"])
    with create_connection(host_and_port(node.officer or node.client), ANSWER_S) as connection:
        if places.profile.lab:
            return False
        with context.wrap_socket(connection) as secured:
            shown = x509.load_der_x509_certificate(secured.getpeercert(binary_form=True) or b"")
    whose = shown.subject.get_attributes_for_oid(NameOID.ORGANIZATIONAL_UNIT_NAME)
    if not {each.value for each in whose} & {places.profile.cluster_id, *places.profile.former_ids}:
        raise ConnectionError("it is another cluster's")
    return not any(has_issued(authority, shown) for authority in _authorities(places))


def _authorities(places: Places) -> list[x509.Certificate]:
    return [*certificates(places.directory / CA), *authorities_in(places.profile.former_cas)]
