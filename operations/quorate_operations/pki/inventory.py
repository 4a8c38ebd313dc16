"""Listing a cluster's certificates, and comparing its folder with the running nodes.

A stale copy of the cluster's folder must not change the nodes, because that would undo later
changes. `check_not_stale` detects one:

Rule 1: the running nodes are the reference. If none answers, nothing is refused.
Rule 2: a majority of the answering nodes must be ahead of the folder, because a single node may be
a stolen one that is about to be revoked. Anybody can present a certificate of an unknown CA, so
that evidence needs a majority of all nodes.
Rule 3: a folder that is ahead of its nodes is not stale. Its files have yet to be copied to them.
"""

import datetime as dt
import os
import ssl
import time
from collections.abc import Callable, Collection, Generator, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from socket import create_connection

from cryptography import x509
from cryptography.x509.oid import NameOID

from quorate_client import (
    Client,
    LocalError,
    Node,
    NotDone,
    Officer,
    Profile,
    QuorateError,
    SealedStage,
)
from quorate_client.api.audit_log import load_authorities
from quorate_client.sealed.definition import names_authority
from quorate_client.transport.tls import load_tls
from quorate_common.address import parse_address
from quorate_operations.cluster_folder import PROFILE, SECRET, lock_folder, read_secrets
from quorate_operations.pki.store import (
    CA_CERTIFICATE,
    CA_KEY,
    REVOKED,
    CertificateStore,
    Credential,
    key_matches,
    read_certificates,
    revoked_serials,
)
from quorate_proto.signing import x509 as signing_x509
from quorate_proto.signing.x509 import ca_fingerprint, has_issued
from quorate_proto.v1.cluster_pb2 import NodeCertificates, NodeStatus
from quorate_record.formats.definition import Definition

RENEWAL_WINDOW = dt.timedelta(days=42)  # nodes start to warn at the same time
CA_NAME = "the cluster's CA"
CA_ROLE = "CA"


@dataclass(frozen=True, slots=True)
class CertificateInfo:
    """A certificate in the cluster's folder."""

    name: str
    role: str
    """`CA`, `node` or an officer's role."""
    hosts: tuple[str, ...]
    """The hosts for which a node's certificate is valid."""
    end: dt.datetime
    number: str
    """The serial number, in hexadecimal."""
    revoked: bool
    files: tuple[Path, ...]
    removed: bool = False
    """Whether it belongs to a node that is no longer a member."""

    def days_left(self, now: dt.datetime) -> int:
        """Return the whole days until expiry, which are negative after it."""
        return (self.end - now).days

    def needs_renewal(self, now: dt.datetime) -> bool:
        """Return whether it is in use, and has expired or expires soon."""
        return not (self.revoked or self.removed) and self.end - now <= RENEWAL_WINDOW


def list_certificates(store: CertificateStore) -> list[CertificateInfo]:
    """Return the certificates of the CAs, nodes and officers. Raises LocalError."""
    file = store.directory / CA_CERTIFICATE
    cas = [Credential(CA_NAME, CA_ROLE, ca, (file,)) for ca in read_certificates(file)]
    revoked = revoked_serials(store)
    return [
        CertificateInfo(
            name=each.name,
            role=each.role,
            hosts=each.hosts,
            end=each.certificate.not_valid_after_utc,
            number=f"{each.certificate.serial_number:x}",
            revoked=each.role != CA_ROLE and each.certificate.serial_number in revoked,
            files=each.files,
            removed=store.is_removed(each),
        )
        for each in (*cas, *store.credentials)
    ]


RELOAD_TIMEOUT_S = 5.0  # nodes reload their files once a second
STATUS_TIMEOUT_S = 5.0
POLL_INTERVAL_S = 0.5


def wait_for_nodes(
    store: CertificateStore,
    ready: Callable[[NodeCertificates], bool],
    what: str,
    *,
    stopped: bool,
    without: Collection[str] = (),
) -> None:
    """Wait until every node is `ready`, a condition that `what` describes. Raises NotDone.

    With `stopped`, check instead that no node answers. The nodes `without` do not count.
    """
    if stopped:
        if running := [name for name, node in _node_statuses(store).items() if node.reachable]:
            raise _not_done(running, "answers: leave out --stopped", "answer: leave out --stopped")
        return
    deadline = time.monotonic() + RELOAD_TIMEOUT_S
    while behind := _find_blocker(store, ready, what, without):
        if time.monotonic() >= deadline:
            raise behind
        time.sleep(POLL_INTERVAL_S)


def check_elections(store: CertificateStore, authority: x509.Certificate) -> None:
    """Raise NotDone if an unfinished sealed election does not name the CA `authority`.

    Signatures by that CA's officers would make the election's record invalid.
    """
    with Client(officer_profile(store), timeout_s=STATUS_TIMEOUT_S) as client:
        held = unfinished_sealed_elections(client)
    if names := [repr(each.title) for each in held if not names_authority(authority, each)]:
        why = "sealed under the old CA alone: continue after an officer has confirmed or annulled"
        raise _not_done(names, f"is {why} it", f"are {why} them")


def unfinished_sealed_elections(client: Client) -> list[Definition]:
    """Return the sealed elections that are neither final nor annulled. Raises QuorateError.

    One that survived a restore is left out: it needs neither this CA nor these receipt keys.
    """
    sealed = [each for each in client.list_elections() if each.sealed]
    held = (client.get_sealed_election(each.name, e=each.sealed) for each in sealed)
    over = (SealedStage.FINAL, SealedStage.ANNULLED)
    with_board = (SealedStage.OPENING, SealedStage.COUNTED, SealedStage.PROVISIONAL)
    return [
        each.definition
        for each in held
        if each.stage not in over
        and not (each.stage in with_board and each.response.HasField("restored"))
    ]


def _find_blocker(
    store: CertificateStore,
    ready: Callable[[NodeCertificates], bool],
    what: str,
    without: Collection[str],
) -> NotDone | None:
    """Return the reason why the rotation cannot continue, or None."""
    status = {name: it for name, it in _node_statuses(store).items() if name not in without}
    if unreachable := [name for name, node in status.items() if not node.reachable]:
        hint = "start it, or remove it from the cluster; if no node runs at all, add --stopped"
        return _not_done(unreachable, f"does not answer: {hint}", f"do not answer: {hint}")
    if undisclosed := [name for name, node in status.items() if not node.HasField("certificates")]:
        why = "its trusted CAs: it runs an older version, or no officer's certificate is here"
        return _not_done(undisclosed, f"does not report {why}", f"do not report {why}")
    if behind := [name for name, node in status.items() if not ready(node.certificates)]:
        hint = f"copy the files in {store.directory / 'nodes'} to the nodes' machines"
        return _not_done(behind, f"does not {what} yet: {hint}", f"do not {what} yet: {hint}")
    return None


def _node_statuses(store: CertificateStore) -> Mapping[str, NodeStatus]:
    """Return each node's status. If the cluster does not answer, all are unreachable."""
    with (
        suppress(QuorateError),
        Client(officer_profile(store), timeout_s=STATUS_TIMEOUT_S) as client,
    ):
        survey = client.survey_nodes(client.cluster_status())
        return {node.name: node for node in survey.nodes}
    return {node.name: NodeStatus(name=node.name) for node in store.profile.nodes}


def officer_profile(store: CertificateStore) -> Profile:
    """Return the cluster's profile with the first usable, unrevoked officer certificates.

    The cluster's own are tried first, then those of named officers.
    """
    revoked = revoked_serials(store)
    for folder in store.clients:
        good = {
            role: officer
            for role, officer in Profile.load(folder).officers.items()
            if read_certificates(officer.certificate)[0].serial_number not in revoked
            and _is_usable(store.profile, officer)
        }
        if good:
            return replace(store.profile, officers=good)
    return replace(store.profile, officers={})


def _is_usable(profile: Profile, officer: Officer) -> bool:
    """Return whether a client could authenticate with this officer's certificate."""
    try:
        load_tls(profile, officer)
    except LocalError:
        return False
    return key_matches(officer.certificate, officer.key)


def _not_done(names: Sequence[str], one: str, several: str) -> NotDone:
    return NotDone(f"{', '.join(names)} {one if len(names) == 1 else several}; nothing was changed")


PROBE_TIMEOUT_S = 2.0
_NEWER_CA = "has a CA that this folder does not know"
_UNPROVEN = "shows a certificate of a CA that this folder does not know"


@dataclass(frozen=True, slots=True)
class NodeView:
    """A node's own status, and the members that it knows."""

    own: NodeStatus
    members: tuple[str, ...]


StalenessCheck = Callable[[CertificateStore, NodeView], Iterator[str]]
"""Yields a message with a hint for each thing that a node has and the folder lacks."""


def check_not_stale(directory: Path, *checks: StalenessCheck, also: Sequence[Path] = ()) -> None:
    """Raise LocalError if the running cluster is ahead of its folder in one of `checks`."""
    found: list[tuple[str, str]] = []
    with suppress(LocalError):  # the caller reports unreadable files
        store = CertificateStore.of(directory, also)
        nodes = store.profile.nodes
        with ThreadPoolExecutor(len(nodes)) as pool:
            status = zip(
                nodes, pool.map(partial(_find_staleness, store, checks), nodes), strict=True
            )
            found = [(node.name, what) for node, what in status if what is not None]
        if 2 * sum(what == _UNPROVEN for _, what in found) <= len(nodes):
            found = [(name, what) for name, what in found if what != _UNPROVEN]
    ahead = [f"{name} {what}" for name, what in found if what]
    if 2 * len(ahead) > len(found):
        raise LocalError(
            f"{directory} seems to be an old copy of the cluster's folder; use the newest one:"
            f" {ahead[0]}; nothing was changed"
        )


@contextmanager
def open_for_signing(directory: Path, also: Sequence[Path] = ()) -> Generator[CertificateStore]:
    """Lock a cluster's folder and scan it. Raises LocalError if it is a stale copy."""
    if can_sign(directory):
        check_not_stale(directory, stale_trust, stale_members, also=also)
    with lock_folder(directory):
        yield CertificateStore.of(directory, also)


def can_sign(directory: Path) -> bool:
    """Return whether the CA's key is readable. A missing key is reported before staleness."""
    return os.access(directory / CA_KEY, os.R_OK)


def stale_trust(store: CertificateStore, view: NodeView) -> Iterator[str]:
    """Check for CAs and revocations that the folder lacks."""
    status = view.own.certificates
    revoked = revoked_serials(store)
    if set(status.authorities) - set(map(ca_fingerprint, _known_cas(store))):
        yield _NEWER_CA
    is_unauthenticated = not view.own.version and bool(officer_profile(store).officers)
    if is_unauthenticated or set(status.revoked) - set(signing_x509.revoked_fingerprints(revoked)):
        hint = f"or append its {REVOKED} to the one in nodes/{view.own.name}"
        yield f"has revoked a certificate that this folder has not ({hint})"


def stale_secret(store: CertificateStore, view: NodeView) -> Iterator[str]:
    """Check for a cluster secret that the folder lacks."""
    ours: list[bytes] = []
    for folder in store.nodes:
        with suppress(LocalError):
            ours += read_secrets(folder)
    fingerprints = {
        signing_x509.secret_fingerprint(each, store.profile.cluster_id) for each in ours
    }
    if ours and view.own.secret_fingerprint not in (b"", *fingerprints):
        hint = f"or copy its {SECRET} into nodes/{view.own.name}"
        yield f"has a secret that this folder lacks ({hint})"


def stale_members(store: CertificateStore, view: NodeView) -> Iterator[str]:
    """Check for members that the folder lacks. A node without a leader may lag, and is skipped."""
    if not view.own.leader_name:
        return
    for name in sorted(set(view.members) - {node.name for node in store.profile.nodes}):
        yield f"knows a member that {PROFILE} does not (or add it there: quorate member add {name})"


def _find_staleness(
    store: CertificateStore, checks: Sequence[StalenessCheck], node: Node
) -> str | None:
    """Return how a node is ahead of the folder: "" if it is not, None if it does not answer."""
    if node.officer is None and not store.profile.lab:  # only officers get these details
        return None
    try:
        if _shows_newer_ca(store, node):
            return _UNPROVEN
        with Client(
            replace(officer_profile(store), nodes=(node,)), timeout_s=PROBE_TIMEOUT_S
        ) as client:
            status = client.cluster_status()
    except (OSError, ValueError, QuorateError):
        return None
    own = next((each for each in status.nodes if each.name == status.answered_by), None)
    if own is None or status.cluster_id != store.profile.cluster_id:
        return None
    view = NodeView(own, tuple(each.name for each in status.nodes))
    return next((what for check in checks for what in check(store, view)), "")


def _shows_newer_ca(store: CertificateStore, node: Node) -> bool:
    """Return whether a node presents this cluster's certificate from an unknown CA.

    Raises OSError if no node of this cluster is at the address.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # nothing is sent
    context.set_alpn_protocols(["h2"])
    with create_connection(
        parse_address(node.officer or node.client), PROBE_TIMEOUT_S
    ) as connection:
        if store.profile.lab:
            return False
        with context.wrap_socket(connection) as secured:
            shown = x509.load_der_x509_certificate(secured.getpeercert(binary_form=True) or b"")
    whose = shown.subject.get_attributes_for_oid(NameOID.ORGANIZATIONAL_UNIT_NAME)
    if not {each.value for each in whose} & {store.profile.cluster_id, *store.profile.former_ids}:
        raise ConnectionError("it is another cluster's")
    return not any(has_issued(authority, shown) for authority in _known_cas(store))


def _known_cas(store: CertificateStore) -> list[x509.Certificate]:
    return [
        *read_certificates(store.directory / CA_CERTIFICATE),
        *load_authorities(store.profile.former_cas),
    ]
