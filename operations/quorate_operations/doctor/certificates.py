"""Certificates in the folder: how long they are good, for which addresses, and whether still."""

import os
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from cryptography import x509

from quorate_client.errors import LocalError
from quorate_client.fields.endpoints import host_and_port
from quorate_client.files.reading import read_file
from quorate_client.transport.credentials import credentials
from quorate_operations.certificates.listing import SOON
from quorate_operations.certificates.places import (
    NODE,
    NODE_FILE,
    Holding,
    Places,
    certificates,
    is_pair,
)
from quorate_operations.certificates.revoking import REVOKED, revoked_in, revoked_numbers
from quorate_operations.certificates.signers import CA, KEY, load_signers
from quorate_operations.doctor.findings import Finding, command, fact, problem, warning
from quorate_operations.doctor.patient import NODES, Patient
from quorate_operations.processes.entrances import WEB_SETTINGS

_UNCHANGED = "; nothing was changed"


def check_certificates(patient: Patient) -> Iterator[Finding]:
    """Look at the CA's, the nodes' and the officers'."""
    try:
        authorities, holdings, revoked = _found(patient)
    except LocalError as flaw:
        yield problem("certificate-unreadable", patient.folder, str(flaw).removesuffix(_UNCHANGED))
        return
    renew = command("certificate", "renew", patient.folder if patient.whole else "cluster")
    for each in authorities:
        yield from _end("the CA", each, f"{renew} --ca")
    yield from _signing_key(patient)
    for holding in holdings:
        who = holding.name if holding.role == NODE else f"officer {holding.name}"
        if holding.certificate.serial_number not in revoked:
            yield from _end(who, holding.certificate, renew)
            yield from _officers_key(who, holding, renew)
        elif holding.role == NODE:
            yield revoked_node(patient, holding.name)
        elif _is_own(patient, holding):
            yield _revoked_officer(holding)
        else:
            yield fact("officer-revoked", who, "her certificate was revoked")
        if holding.role == NODE:
            yield from _addresses(patient, holding)


def _signing_key(patient: Patient) -> Iterator[Finding]:
    """Try the CA's key, if it is here: else it is found wrong on the day that it is needed."""
    if patient.whole and os.access(patient.folder / KEY, os.R_OK):
        try:
            load_signers(Places.of(patient.folder), datetime.now(UTC))
        except LocalError as flaw:
            what, todo = str(flaw).removesuffix(_UNCHANGED), "put this cluster's own key back"
            yield problem("ca-key-wrong", "the CA", f"{what}: nothing can be renewed", todo)


def _officers_key(who: str, holding: Holding, renew: str) -> Iterator[Finding]:
    """Try an officer's key; a node's is tried as the node would."""
    for file in () if holding.role == NODE else holding.files:
        if os.access(key := file.with_suffix(".key"), os.R_OK) and not is_pair(file, key):
            yield problem("key-wrong", who, f"{key} is not the key of her certificate", renew)


def revoked_node(patient: Patient, name: str) -> Finding:
    """Say that a member was revoked. It is renewed only if it is named."""
    keeps_key = patient.whole and (patient.folder / NODES).is_dir()
    renew = command("certificate", "renew", patient.folder if keeps_key else "cluster", name)
    what = "its certificate was revoked: the others hang up on it; if it was stolen, replace it"
    return problem("certificate-revoked", name, what, renew)


def revoked_nodes(patient: Patient) -> set[str]:
    """Return the nodes whose certificates are revoked, as far as the folder tells."""
    with suppress(LocalError):
        _, holdings, revoked = _found(patient)
        nodes = (each for each in holdings if each.role == NODE)
        return {each.name for each in nodes if each.certificate.serial_number in revoked}
    return set()


def turned_away(patient: Patient) -> Iterator[Finding]:
    """Say why nodes answer as to a stranger, if this is an officer's own folder.

    She has no list of what is revoked. But a certificate that can be used, and was let in by TLS,
    is turned away for no other reason.
    """
    officers = patient.profile.officers
    if (shown := officers.get("operator") or officers.get("registrar")) is not None:
        with suppress(LocalError):
            credentials(patient.profile, shown)
            for each in Places.of(patient.folder).holdings:
                if shown.certificate.absolute() in map(Path.absolute, each.files) and _is_own(
                    patient, each
                ):
                    yield _revoked_officer(each)


def _is_own(patient: Patient, officer: Holding) -> bool:
    """Tell whether the folder is hers; the cluster's has its officers below `officers/`."""
    return any(file.parent == patient.folder for file in officer.files)


def _revoked_officer(officer: Holding) -> Finding:
    what, todo = "her certificate was revoked", "ask whoever keeps ca.key for a new one"
    return problem("certificate-revoked", f"officer {officer.name}", what, todo)


def check_pages(patient: Patient) -> Iterator[Finding]:
    """Look at that of the pages for voters, if `web.toml` is here and names one."""
    settings = patient.folder / WEB_SETTINGS
    if not settings.is_file():
        return
    try:
        named = tomllib.loads(read_file(settings, missing="no such file").decode())
        if not isinstance(file := named.get("certificate"), str):
            return
        served = certificates(patient.folder / file)[0]
    except (LocalError, ValueError) as flaw:
        yield problem("pages-unreadable", settings, str(flaw).removesuffix(_UNCHANGED))
        return
    yield from _end("the pages", served, "certbot renew")


def _found(patient: Patient) -> tuple[list[x509.Certificate], list[Holding], set[int]]:
    """Return the authorities, who holds a certificate, and the numbers of those taken back."""
    if patient.whole:
        places = Places.of(patient.folder)
        held = [each for each in places.holdings if not places.is_removed(each)]
        trusted = certificates(patient.folder / CA)
        revoked = revoked_numbers(places)
        if (above := patient.folder.resolve().parent).name == "officers":  # hers, in the cluster's
            revoked |= revoked_in([above.parent / REVOKED], trusted)
        return trusted, held, revoked
    node = patient.nodes[0]
    file = node.tls_file("certificate", NODE_FILE)
    own = Holding(node.name, NODE, certificates(file)[0], (file,))
    trusted = certificates(node.tls_file("ca", CA))
    return trusted, [own], revoked_in([node.tls_file("revoked", REVOKED)], trusted)


def _end(who: str, certificate: x509.Certificate, renew: str) -> Iterator[Finding]:
    end, now = certificate.not_valid_after_utc, datetime.now(UTC)
    if end <= now:
        what = f"its certificate has expired, on {end:%Y-%m-%d}"
        yield problem("certificate-expired", who, what, renew)
    elif end - now <= SOON:
        what = f"its certificate ends on {end:%Y-%m-%d}, in {(end - now).days} days"
        yield warning("certificate-ends", who, what, renew)
    else:
        yield fact("certificate-good", who, f"its certificate is good until {end:%Y-%m-%d}")


def _addresses(patient: Patient, holding: Holding) -> Iterator[Finding]:
    """Find addresses of a node that its certificate does not name: nobody believes it there."""
    for node in patient.profile.nodes:
        if node.name != holding.name:
            continue
        hosts = {host_and_port(each)[0] for each in (node.client, node.officer) if each}
        if strange := sorted(hosts - set(holding.hosts)):
            issue = ["issue", patient.folder, "--node", node.name, "--address", strange[0]]
            yield problem(
                "certificate-address",
                node.name,
                f"its certificate does not name {', '.join(strange)}, where callers look for it",
                command("certificate", *issue),
            )
