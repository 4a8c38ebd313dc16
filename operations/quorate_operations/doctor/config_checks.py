"""Checks of a cluster's files: consistent settings and secrets, and valid certificates."""

import os
import shlex
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path

from cryptography import x509

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_client.transport.tls import load_tls
from quorate_common.address import parse_address
from quorate_common.files.parsing import parse_json, parse_toml
from quorate_common.files.reading import REVOCATION_LIST_LIMIT
from quorate_operations.cluster_folder import BOOTSTRAP_MARKER, NODES, SECRET, WEB_SETTINGS
from quorate_operations.doctor.model import (
    Finding,
    NodeFolder,
    Target,
    command,
    fact,
    note,
    problem,
    skipped,
    warning,
)
from quorate_operations.pki.inventory import RENEWAL_WINDOW
from quorate_operations.pki.store import (
    CA_CERTIFICATE,
    CA_KEY,
    NODE_CERTIFICATE,
    NODE_ROLE,
    REVOKED,
    CertificateStore,
    Credential,
    key_matches,
    load_ca_keys,
    read_certificates,
    read_revoked_serials,
    revoked_serials,
)


def check_settings(target: Target) -> Iterator[Finding]:
    """Compare the nodes' settings with one another, and with the profile."""
    profile = target.profile
    read = {node.name for node in target.nodes if node.settings}
    if not target.is_cluster_folder:
        yield skipped("settings", "comparing them takes the cluster's folder")
    elif unread := [node.name for node in profile.nodes if node.name not in read]:
        yield skipped("settings", f"no readable node.toml is here for {', '.join(unread)}")
    for node in target.nodes:
        given = node.settings.get("cluster_id")
        if given is not None and given != profile.cluster_id:
            yield problem(
                "other-cluster",
                node.name,
                f"{node.config} is of cluster {given}, the others are of {profile.cluster_id}",
                "restore the folder that was created for this cluster",
            )
        if node.settings and node.settings.get("lab", False) != profile.lab:
            yield problem(
                "lab-differs",
                node.name,
                f"{node.config} and cluster.toml differ in `lab`",
                f"write lab = {str(profile.lab).lower()} there",
            )
        if node.settings.get("name", node.name) != node.name:
            yield problem(
                "name-differs",
                node.name,
                f"{node.config} calls it {node.settings.get('name')!r}",
                f'write name = "{node.name}" there',
            )
    yield from _secrets(target)
    yield from _members(target)


def _secrets(target: Target) -> Iterator[Finding]:
    """Find nodes whose secret differs. They refuse the other nodes' tokens."""
    files = {
        node.name: node.path / str(node.settings.get("secret_file", SECRET))
        for node in target.nodes
    }
    hashes = {name: digest for name, file in files.items() if (digest := _file_hash(file))}
    if unread := sorted(files.keys() - hashes.keys()):
        yield skipped("settings", f"no readable secret is here for {', '.join(unread)}")
    if len(set(hashes.values())) < 2:  # noqa: PLR2004
        return
    usual = Counter(hashes.values()).most_common(1)[0][0]
    source = next(files[name] for name, digest in hashes.items() if digest == usual)
    for name, digest in hashes.items():
        if digest != usual:
            yield problem(
                "secret-differs",
                name,
                f"{files[name]} is not the other nodes' secret: it refuses their voters' tokens",
                shlex.join(["cp", str(source), str(files[name])]),
            )


def _file_hash(file: Path) -> bytes:
    with suppress(LocalError):
        return sha256(read_file(file, limit=REVOCATION_LIST_LIMIT)).digest()
    return b""


def _members(target: Target) -> Iterator[Finding]:
    """Find settings with a wrong list of members.

    A node reads that list only at its first start. Afterwards it uses the replicated configuration.
    """
    known = {node.name for node in target.profile.nodes}
    odd: list[str] = []
    for node in target.nodes:
        listed = set(node.members)
        initial = _initial_members(node)
        if missing := sorted(initial - listed):
            yield problem(
                "founders-differ",
                node.name,
                f"{node.config} does not list the initial members {', '.join(missing)}",
                "list the same [[members]] there as the other nodes do, before its first start",
            )
        elif not initial and listed and listed != known:
            odd.append(f"{node.name} lists {', '.join(sorted(listed))}")
    if odd:
        yield note(
            "members-differ",
            target.folder,
            f"not every node.toml lists the members of cluster.toml: {'; '.join(odd)}",
            "nothing: after their first start, nodes use the cluster's own list of members",
        )


def _initial_members(node: NodeFolder) -> set[str]:
    """Return the initial members in a node's bootstrap marker, or none if it has no marker."""
    with suppress(LocalError, ValueError, AttributeError, TypeError):
        return set(parse_json(read_file(node.data / BOOTSTRAP_MARKER)).get("members", ()))
    return set()


_UNCHANGED = "; nothing was changed"


def check_certificates(target: Target) -> Iterator[Finding]:
    """Check the certificates of the CAs, nodes and officers."""
    try:
        authorities, held_credentials, revoked = _load_certificates(target)
    except LocalError as error:
        yield problem("certificate-unreadable", target.folder, str(error).removesuffix(_UNCHANGED))
        return
    renew = command(
        "certificate", "renew", target.folder if target.is_cluster_folder else "cluster"
    )
    for each in authorities:
        yield from _expiry("the CA", each, f"{renew} --ca")
    yield from _signing_key(target)
    here = {credential.name for credential in held_credentials if credential.role == NODE_ROLE}
    if absent := [name for name in target.elsewhere if name not in here]:
        yield skipped("certificates", f"this folder has none of {', '.join(absent)}")
    for credential in held_credentials:
        who = credential.name if credential.role == NODE_ROLE else f"officer {credential.name}"
        if credential.certificate.serial_number not in revoked:
            yield from _expiry(who, credential.certificate, renew)
            yield from _officers_key(who, credential, renew)
        elif credential.role == NODE_ROLE:
            yield revoked_node(target, credential.name)
        elif _is_own(target, credential):
            yield _revoked_officer(credential)
        else:
            yield fact("officer-revoked", who, "the certificate was revoked")
        if credential.role == NODE_ROLE:
            yield from _addresses(target, credential)


def _signing_key(target: Target) -> Iterator[Finding]:
    """Check the CA's key if it is here, so that a wrong one is found before it is needed."""
    if target.is_cluster_folder and os.access(target.folder / CA_KEY, os.R_OK):
        try:
            load_ca_keys(CertificateStore.of(target.folder), datetime.now(UTC))
        except LocalError as error:
            what = str(error).removesuffix(_UNCHANGED)
            todo = "put this cluster's own key back"
            yield problem("ca-key-wrong", "the CA", f"{what}: nothing can be renewed", todo)
    elif target.is_cluster_folder:
        yield skipped("the CA's key", f"no readable {CA_KEY} is here")


def _officers_key(who: str, credential: Credential, renew: str) -> Iterator[Finding]:
    """Check that an officer's key matches. `check_folders` does this for nodes."""
    for file in () if credential.role == NODE_ROLE else credential.files:
        if os.access(key := file.with_suffix(".key"), os.R_OK) and not key_matches(file, key):
            yield problem("key-wrong", who, f"{key} is not the key of the certificate", renew)


def revoked_node(target: Target, name: str) -> Finding:
    """Report a revoked member. The advice names it, because `renew` otherwise skips it."""
    keeps_key = target.is_cluster_folder and (target.folder / NODES).is_dir()
    renew = command("certificate", "renew", target.folder if keeps_key else "cluster", name)
    what = "its certificate was revoked, so the other nodes reject it; if it was stolen, replace it"
    return problem("certificate-revoked", name, what, renew)


def revoked_nodes(target: Target) -> set[str]:
    """Return the nodes whose certificates are revoked according to the folder."""
    with suppress(LocalError):
        _, held_credentials, revoked = _load_certificates(target)
        nodes = (each for each in held_credentials if each.role == NODE_ROLE)
        return {each.name for each in nodes if each.certificate.serial_number in revoked}
    return set()


def rejected_officers(target: Target) -> Iterator[Finding]:
    """Report a revoked certificate if nodes treat this folder's officer as unauthenticated.

    An officer's folder has no CRL. But revocation is the only reason why a usable certificate that
    passed TLS is rejected.
    """
    officers = target.profile.officers
    if (shown := officers.get("operator") or officers.get("registrar")) is not None:
        with suppress(LocalError):
            load_tls(target.profile, shown)
            for each in CertificateStore.of(target.folder).credentials:
                is_shown = shown.certificate.absolute() in map(Path.absolute, each.files)
                if is_shown and _is_own(target, each):
                    yield _revoked_officer(each)


def _is_own(target: Target, officer: Credential) -> bool:
    """Return whether this is the officer's own folder, rather than the cluster's."""
    return any(file.parent == target.folder for file in officer.files)


def _revoked_officer(officer: Credential) -> Finding:
    what = "the certificate was revoked"
    todo = "ask the operator who holds ca.key for a new one"
    return problem("certificate-revoked", f"officer {officer.name}", what, todo)


def check_web_certificate(target: Target) -> Iterator[Finding]:
    """Check the web servers' certificate, if `web.toml` is here and names one."""
    settings = target.folder / WEB_SETTINGS
    if not settings.is_file():
        return
    try:
        named = parse_toml(read_file(settings, missing="no such file"))
        if not isinstance(file := named.get("certificate"), str):
            return
        served = read_certificates(target.folder / file)[0]
    except (LocalError, ValueError) as error:
        yield problem("pages-unreadable", settings, str(error).removesuffix(_UNCHANGED))
        return
    yield from _expiry("the pages", served, "certbot renew")


def _load_certificates(target: Target) -> tuple[list[x509.Certificate], list[Credential], set[int]]:
    """Return the CAs, the credentials, and the revoked serial numbers."""
    if target.is_cluster_folder:
        store = CertificateStore.of(target.folder)
        held = [each for each in store.credentials if not store.is_removed(each)]
        trusted = read_certificates(target.folder / CA_CERTIFICATE)
        revoked = revoked_serials(store)
        if (above := target.folder.resolve().parent).name == "officers":  # inside the cluster's
            revoked |= read_revoked_serials([above.parent / REVOKED], trusted)
        return trusted, held, revoked
    node = target.nodes[0]
    file = node.tls_file("certificate", NODE_CERTIFICATE)
    own = Credential(node.name, NODE_ROLE, read_certificates(file)[0], (file,))
    trusted = read_certificates(node.tls_file("ca", CA_CERTIFICATE))
    return trusted, [own], read_revoked_serials([node.tls_file("revoked", REVOKED)], trusted)


def _expiry(who: str, certificate: x509.Certificate, renew: str) -> Iterator[Finding]:
    end = certificate.not_valid_after_utc
    now = datetime.now(UTC)
    if end <= now:
        what = f"its certificate expired on {end:%Y-%m-%d}"
        yield problem("certificate-expired", who, what, renew)
    elif end - now <= RENEWAL_WINDOW:
        what = f"its certificate expires on {end:%Y-%m-%d}, in {(end - now).days} days"
        yield warning("certificate-ends", who, what, renew)
    else:
        yield fact("certificate-good", who, f"its certificate is valid until {end:%Y-%m-%d}")


def _addresses(target: Target, credential: Credential) -> Iterator[Finding]:
    """Find addresses of a node that its certificate lacks. Clients fail TLS there."""
    for node in target.profile.nodes:
        if node.name != credential.name:
            continue
        hosts = {parse_address(each)[0] for each in (node.client, node.officer) if each}
        if missing := sorted(hosts - set(credential.hosts)):
            issue = ["issue", target.folder, "--node", node.name, "--address", missing[0]]
            yield problem(
                "certificate-address",
                node.name,
                f"its certificate does not name {', '.join(missing)}, which clients connect to",
                command("certificate", *issue),
            )
