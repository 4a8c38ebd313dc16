"""Bundles: the files of a cluster's folder that one machine needs, as a tar file.

A path in a bundle is relative to /var/lib, and begins with the folder of one service.

Rule 1: a bundle never holds the CA's key, the backups' private key, or a key of another machine.
Each machine's backups get a certificate of their own, which can be revoked. The desks share one.
Rule 2: a node's settings and data come from its archive, and only if the node has no folder yet.
Afterwards only its credentials are replaced, which it reloads by itself.
Rule 3: unpacking replaces files atomically, and only those that differ. The node's come last, so
a machine that has a node has the rest.
Rule 4: each service's files are written as that service's user. A link that it has planted in its
folder therefore leads nowhere that it could not write itself.
Rule 5: these clusters are public, so `course_login` is off unless the operator has set it.
"""

import datetime as dt
import io
import os
import tarfile
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby
from pathlib import Path, PurePosixPath

from quorate_client import LocalError, OfficerRole, Profile
from quorate_client.files.io import read_file, read_toml
from quorate_client.keys import FORMER_REGISTRAR_KEY
from quorate_client.profile import FORMER_CAS
from quorate_common.files.reading import REVOCATION_LIST_LIMIT
from quorate_common.files.staging import PRIVATE_FOLDER, NewContent, atomic_folder
from quorate_common.files.writing import PRIVATE, PUBLIC, atomic_write
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.cluster_folder import (
    BACKUP_RECIPIENT,
    NODES,
    PROFILE,
    RECOVERY_FILE,
    SECRET,
    SETTINGS,
    file_errors,
    read_node_settings,
    replace_files,
    to_toml,
)
from quorate_operations.pki.due import set_lifetime
from quorate_operations.pki.inventory import can_sign
from quorate_operations.pki.issue import issue_officer
from quorate_operations.pki.store import CA_CERTIFICATE, NODE_CERTIFICATE, REVOKED, CertificateStore
from quorate_operations.provision import write_files
from quorate_operations.provision.layout import NewFile, archive_path

NODE = "quorate"
WEB = "quorate-web"
BACKUP = "quorate-backup"
DESK = "quorate-desk"
"""The services' folders, which the package creates."""
ARCHIVE_SUFFIX = ".tar.gz"
DESK_OFFICER = "hosted desk"
_NODE_CREDENTIALS = (CA_CERTIFICATE, "node.key", NODE_CERTIFICATE, SECRET)
_IF_PRESENT = (REVOKED, FORMER_CAS, FORMER_REGISTRAR_KEY, RECOVERY_FILE)


def pack(
    directory: Path, name: str, target: Path, *, desk: bool = False, days: int | None = None
) -> None:
    """Write the bundle for the machine of the node `name`. Raises LocalError.

    If the CA's key is here, its certificates end within `days`, or for 0 with the CA.
    """
    officers: dict[OfficerRole, str] = {"operator": f"backups on {name}"}
    if desk:
        officers["registrar"] = DESK_OFFICER
    now = dt.datetime.now(dt.UTC)
    own = {
        role: _officer_folder(directory, role, who) or issue_officer(directory, role, who, now)
        for role, who in officers.items()
    }
    if days is not None and can_sign(directory):
        set_lifetime(directory, [name, *officers.values()], days, now)
    folder = directory / NODES / name
    _switch_course_login_off(folder)
    ensure_backup_key(directory)  # older clusters have none
    profile = read_toml(directory / PROFILE)
    profile.pop("officers", None)
    files = [
        *_copies(directory, WEB, CA_CERTIFICATE),
        NewFile(f"{WEB}/{PROFILE}", to_toml(profile)),
        *_officer_files(directory, f"{BACKUP}/cluster", "operator", own["operator"]),
        *_copies(directory, f"{BACKUP}/cluster", BACKUP_RECIPIENT),
    ]
    if desk:
        files += _officer_files(directory, f"{DESK}/cluster", "registrar", own["registrar"])
        files += _copies(directory, f"{DESK}/cluster", BACKUP_RECIPIENT, RECOVERY_FILE)
    with file_errors(target):
        if (archive := directory / archive_path(name)).exists():
            files.append(NewFile(f"{NODE}/{archive.name}", archive.read_bytes(), secret=True))
        files += _copies(folder, f"{NODE}/{name}", *_NODE_CREDENTIALS, REVOKED, BACKUP_RECIPIENT)
        atomic_write(target, _to_tar(files), mode=PRIVATE)


def unpack(bundle: Path, root: Path) -> list[Path]:
    """Bring the services' folders in `root` up to date, and return the paths that changed.

    Raises LocalError. The call can then be repeated.
    """
    with file_errors(bundle):
        files = from_tar(bundle.read_bytes(), bundle)
    if strange := [file for file in files if _service(file) not in {NODE, WEB, BACKUP, DESK}]:
        raise LocalError(f"{bundle} is not a bundle: it holds {strange[0].path!r}")
    changed: list[Path] = []
    for service, own in groupby(files, _service):
        with file_errors(root / service), _as_owner_of(root / service):
            changed += (_update_node if service == NODE else _update)(root, list(own))
    return changed


def desk_profile(directory: Path) -> Profile:
    """Return the cluster's profile with the desks' certificate, if they have one yet."""
    own = Profile.load(_officer_folder(directory, "registrar", DESK_OFFICER) or directory)
    return replace(Profile.load(directory), officers=own.officers)


def _service(file: NewFile) -> str:
    return file.path.partition("/")[0]


def _copies(source: Path, target: str, *names: str) -> Iterator[NewFile]:
    for name in names:
        if name not in _IF_PRESENT or (source / name).exists():
            content = read_file(source / name, limit=REVOCATION_LIST_LIMIT)
            yield NewFile(f"{target}/{name}", content, secret=name.endswith((".key", SECRET)))


def _officer_folder(directory: Path, role: OfficerRole, name: str) -> Path | None:
    known = CertificateStore.of(directory).credentials
    return next((it.files[0].parent for it in known if (it.name, it.role) == (name, role)), None)


def _officer_files(
    directory: Path, target: str, role: OfficerRole, folder: Path
) -> Iterator[NewFile]:
    """Yield a profile with the certificate in an officer's `folder`."""
    own = {"certificate": f"{role}.pem", "key": f"{role}.key"}
    yield from _copies(folder, target, *own.values())
    yield from _copies(directory, target, CA_CERTIFICATE, FORMER_CAS)
    if role == "registrar":
        yield from _copies(directory / "officers", target, FORMER_REGISTRAR_KEY)
    profile = read_toml(directory / PROFILE) | {"officers": {role: own}}
    yield NewFile(f"{target}/{PROFILE}", to_toml(profile))


def _update_node(root: Path, files: Sequence[NewFile]) -> list[Path]:
    credentials = [file for file in files if not file.path.endswith(ARCHIVE_SUFFIX)]
    folder = (root / files[-1].path).parent
    changed: list[Path] = []
    if not (folder / SETTINGS).exists():
        if len(credentials) == len(files):
            raise LocalError(f"{folder} is missing, and the bundle has no archive to make it from")
        packed = from_tar(files[0].content, root / files[0].path)
        with atomic_folder(folder) as staging:
            write_files(staging, (replace(it, path=it.path.partition("/")[2]) for it in packed))
        changed.append(folder)
    return [*changed, *_switch_course_login_off(folder), *_update(root, credentials)]


def _switch_course_login_off(folder: Path) -> list[Path]:
    if "course_login" in read_node_settings(folder):
        return []
    file = folder / SETTINGS
    replace_files([NewContent(file, b"course_login = false\n" + read_file(file))])
    return [file]


def _update(root: Path, files: Iterable[NewFile]) -> list[Path]:
    new: list[NewContent] = []
    for file in files:
        path = root / file.path
        if not path.exists() or path.read_bytes() != file.content:
            path.parent.mkdir(PRIVATE_FOLDER, exist_ok=True)
            new.append(NewContent(path, file.content, file.secret))
    replace_files(new)
    return [each.path for each in new]


@contextmanager
def _as_owner_of(folder: Path) -> Generator[None]:
    owner = folder.stat()
    user = os.geteuid()
    group = os.getegid()
    try:
        os.setegid(owner.st_gid)
        os.seteuid(owner.st_uid)
        yield
    finally:
        os.seteuid(user)
        os.setegid(group)


def _to_tar(files: Iterable[NewFile]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for file in files:
            entry = tarfile.TarInfo(file.path)
            entry.mode, entry.size = PRIVATE if file.secret else PUBLIC, len(file.content)
            archive.addfile(entry, io.BytesIO(file.content))
    return packed.getvalue()


def from_tar(packed: bytes, source: Path) -> list[NewFile]:
    """Return the regular files of a tar file. Raises LocalError."""
    files: list[NewFile] = []
    try:
        with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
            for entry in archive:
                if (path := PurePosixPath(entry.name)).is_absolute() or ".." in path.parts:
                    raise LocalError(f"{source}: the path {entry.name!r} leads out of its folder")
                if entry.isfile() and (content := archive.extractfile(entry)):
                    files.append(NewFile(str(path), content.read(), entry.mode != PUBLIC))
    except (tarfile.TarError, EOFError) as error:
        raise LocalError(f"{source} is damaged, or not a tar file") from error
    return files
