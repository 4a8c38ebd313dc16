"""Certificates for who has none: an officer of a new name, a node, or a node's new address."""

import datetime as dt
import re
import tomllib
import unicodedata
from collections.abc import Sequence
from pathlib import Path

import tomli_w

from quorate_client.errors import LocalError, UsageError
from quorate_client.files.reading import read_file
from quorate_client.profile import FILE_NAME, FORMER_CAS, OfficerRole
from quorate_operations.certificates.change import Change, changing
from quorate_operations.certificates.places import NODE, NODE_FILE, Places, certificates, holder
from quorate_operations.certificates.renewing import check_time, pair
from quorate_operations.certificates.revoking import REVOKED, remembered, revoked_numbers
from quorate_operations.certificates.signers import CA, load_signers
from quorate_operations.provision.certificates import COMMON_NAME_BYTES
from quorate_operations.provision.folder import PRIVATE_FOLDER
from quorate_operations.provision.plan import checked_host
from quorate_operations.provision.replacing import NewContent, replace_files

_NODE_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?", re.ASCII)


def issue_officer(directory: Path, role: OfficerRole, name: str, now: dt.datetime) -> Path:
    """Give an officer a certificate of her own; return a folder for her, to be taken away whole.

    It is a clients' profile, and her roles add up in it. Raises LocalError; then there is nothing
    new.
    """
    _check_name(name)
    with changing(directory):
        places = Places.of(directory)
        signers = load_signers(places, now)
        check_time(signers.current.certificate, now)
        if places.profile.lab:
            raise LocalError("anyone is an officer in lab mode: there are no certificates for it")
        if name in {each.name for each in places.holdings if each.role == NODE}:
            raise UsageError(f"{name!r} is a node; an officer needs another name")
        folder = _folder_of(places, name)
        file = folder / f"{role}.pem"
        if file.exists():
            old = certificates(file)[0]
            if old.serial_number not in revoked_numbers(places) and now < old.not_valid_after_utc:
                raise UsageError(f"{name} is {role} already: renew that certificate, or revoke it")
        files = [
            NewContent(folder / CA, read_file(directory / CA)),
            *pair(signers, signers.current.authority.officer(role, name), [file], node=False),
            NewContent(folder / FILE_NAME, _profile(places, folder, role)),
        ]
        if places.profile.former_cas:
            files.append(NewContent(folder / FORMER_CAS, places.profile.former_cas))
        if file.exists():
            files.insert(0, remembered(places.directory, certificates(file)[:1], now))
        _make(folder)
        replace_files(files)
    return folder


def issue_node(
    directory: Path,
    name: str,
    addresses: Sequence[str],
    now: dt.datetime,
    *,
    also: Sequence[Path] = (),
) -> Change:
    """Give a node a certificate that is good for more addresses; or one that has none its first."""
    if not _NODE_NAME.fullmatch(name):
        raise UsageError(f"{name!r} is no name of a node: letters, digits and hyphens, 63 at most")
    try:
        hosts = [checked_host(address) for address in addresses]
    except LocalError as error:
        raise UsageError(str(error)) from error
    with changing(directory):
        places = Places.of(directory, also)
        signers = load_signers(places, now)
        check_time(signers.current.certificate, now)
        known = places.node(name)
        if known is None and name in {each.name for each in places.holdings}:
            raise UsageError(f"{name!r} is an officer; a node needs another name")
        if known is None and not hosts:
            raise UsageError(f"there is no node {name!r} here; for a new one, give its address")
        folder = directory / "nodes" / name
        files = (folder / NODE_FILE,) if known is None else known.files
        hosts = [*(() if known is None else known.hosts), *hosts]
        identity = signers.current.authority.node(name, *dict.fromkeys(hosts))
        new = list(pair(signers, identity, files, node=True))
        if known is None:
            new.append(NewContent(folder / CA, read_file(directory / CA)))
            if (directory / REVOKED).exists():
                new.append(NewContent(folder / REVOKED, (directory / REVOKED).read_bytes()))
            _make(folder)
            replace_files(new)
        else:
            former = [certificates(file)[0] for file in known.files]
            replace_files([remembered(places.directory, former, now), *new])
    return Change.of(places, new)


def _check_name(name: str) -> None:
    if not name or not name.isprintable() or name.strip() != name:
        raise UsageError(
            f"{name!r} is no name for an officer: give characters that can be printed, without "
            "blanks around them"
        )
    if (size := len(name.encode())) > COMMON_NAME_BYTES:
        raise UsageError(
            f"{name!r} is too long for a certificate: {size} bytes in UTF-8, where "
            f"{COMMON_NAME_BYTES} fit; shorten it"
        )


def _folder_of(places: Places, name: str) -> Path:
    """Return the folder of an officer: the one that she has, or one that nobody has."""
    plain = unicodedata.normalize("NFKD", name).encode("ascii", "ignore").decode().lower()
    stem = "-".join(re.findall(r"[a-z0-9]+", plain)) or "officer"
    number = 1
    while True:
        folder = places.directory / "officers" / (stem if number == 1 else f"{stem}-{number}")
        theirs = {holder(certificates(file)[0])[0] for file in folder.glob("*or.pem")}
        if not theirs or theirs == {name}:
            return folder
        number += 1


def _profile(places: Places, folder: Path, role: OfficerRole) -> bytes:
    """Return the clients' profile with the officer's own files in it."""
    table = tomllib.loads(read_file(places.directory / FILE_NAME).decode())
    roles = {path.stem for path in folder.glob("*.key")} | {role}
    own = {each: {"certificate": f"{each}.pem", "key": f"{each}.key"} for each in sorted(roles)}
    return tomli_w.dumps(table | {"ca": CA, "officers": own}).encode()


def _make(folder: Path) -> None:
    try:
        folder.parent.mkdir(PRIVATE_FOLDER, exist_ok=True)
        folder.mkdir(PRIVATE_FOLDER, exist_ok=True)
    except OSError as error:
        raise LocalError(f"{folder}: {error.strerror}") from error
