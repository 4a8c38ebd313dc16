"""Rebuilding a cluster's folder from the files of its servers: the reverse of `deploy.bundle`.

Rule 1: only known files are taken, and the trusted CAs only from a node's folder.
Rule 2: revocations and the list of issued certificates are those of all servers together.
"""

import base64
import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Self

from quorate_client import LocalError
from quorate_client.api.audit_log import load_authorities
from quorate_client.files.io import read_toml, write_file
from quorate_client.keys import FORMER_REGISTRAR_KEY
from quorate_client.profile import FORMER_CAS
from quorate_operations import packaged
from quorate_operations.backups.target import ENVIRONMENT
from quorate_operations.cluster_folder import (
    BACKUP_KEY,
    BACKUP_RECIPIENT,
    NODES,
    PROFILE,
    RECOVERY_FILE,
    SECRET,
    SETTINGS,
    to_toml,
)
from quorate_operations.deploy.bundle import from_tar
from quorate_operations.deploy.machine import Machine
from quorate_operations.deploy.ssh import Server
from quorate_operations.hostnames import validate_node_name
from quorate_operations.pki.revoke import REPLACED, merged_crls, replaced_certificates
from quorate_operations.pki.store import (
    CA_CERTIFICATE,
    CA_KEY,
    NODE_CERTIFICATE,
    REVOKED,
    CertificateStore,
    to_pem,
)
from quorate_operations.provision import write_files
from quorate_operations.provision.layout import NewFile
from quorate_operations.server.settings import FILES, OFF_SITE, VALUES

HOME = packaged.path(packaged.SERVER).as_posix()
"""Root's folder on each server."""
RECORD = "server.json"
ISSUED = "issued.pem"
"""Every certificate so far, so that one can be revoked when its machine is gone."""
KEYS = (CA_KEY, BACKUP_KEY)
_OF_NODE = (
    SETTINGS,
    SECRET,
    CA_CERTIFICATE,
    NODE_CERTIFICATE,
    "node.key",
    REVOKED,
    BACKUP_RECIPIENT,
)
_BACKUPS = "var/lib/quorate-backup/cluster"
_DESK = "var/lib/quorate-desk/cluster"
_OFF_SITE_FILE = "etc/quorate-off-site.env"
_READ = f"""
cd /; echo
find var/lib/quorate/*/* {_BACKUPS}/* {_DESK}/* {HOME[1:]}/* var/lib/quorate-web/logo.* \
    etc/caddy/quorate-* {_OFF_SITE_FILE} -maxdepth 0 -type f -size -9M -print0 2>/dev/null |
    tar -c --null --files-from - | base64 -w0
"""


@dataclass(slots=True)
class Host:
    """A server as a command found it. `files` are its settings and keys, by their paths below /."""

    server: Server
    machine: Machine
    files: dict[str, bytes] = field(repr=False)

    @classmethod
    def read(cls, server: Server) -> Self:
        """Survey a server, and change nothing."""
        machine = Machine.survey(server)
        packed = base64.b64decode(server.run(_READ).rpartition("\n")[2])
        files = from_tar(packed, Path(server.login.host))
        return cls(server, machine, {file.path: file.content for file in files})

    def own_file(self, name: str) -> bytes:
        """Return a file in HOME, or nothing."""
        return self.files.get(f"{HOME[1:]}/{name}", b"")

    @property
    def record(self) -> dict[str, Any]:
        """What the playbook has noted: its `node`, all `logins` and the `settings`."""
        try:
            return dict(json.loads(self.own_file(RECORD) or b"{}"))
        except ValueError:
            raise LocalError(f"{HOME}/{RECORD} on {self.server.login.host} is damaged") from None

    def has_node(self, name: str) -> bool:
        """Return whether it has that node's folder."""
        return f"var/lib/quorate/{name}/{SETTINGS}" in self.files

    @property
    def has_registrar(self) -> bool:
        """Whether a desk is in service there."""
        return f"{_DESK}/{PROFILE}" in self.files

    def settings(self, folder: Path, default: Mapping[str, Any] | None = None) -> dict[str, Any]:
        """Return its settings. The files that they name are copied to `folder`."""
        stored = self.record.get("settings") or default or {}
        found = {name: stored[name] for name in VALUES if name in stored}
        for name, place in FILES.items():
            path = place.format(suffix=Path(stored.get(name, "")).suffix.lower())
            if stored.get(name) and path in self.files:
                write_file(copy := folder / Path(path).name, self.files[path])
                found[name] = str(copy)
        line = self.files.get(_OFF_SITE_FILE, b"").decode().strip()
        return found | {OFF_SITE: line.removeprefix(f"{ENVIRONMENT}=")}


def gather(hosts: Mapping[str, Host], directory: Path) -> None:
    """Make the cluster's folder from the hosts with nodes. Where they differ, the first counts."""
    files: dict[str, bytes] = {}
    officers: dict[str, object] = {}

    def take(host: Host, source: str, target: str, *names: str) -> None:
        for name in names:
            if (content := host.files.get(f"{source}/{name}")) is not None:
                files.setdefault(f"{target}/{name}", content)

    for name, host in hosts.items():
        if not host.has_node(validate_node_name(name)):
            continue
        take(host, f"var/lib/quorate/{name}", f"{NODES}/{name}", *_OF_NODE)
        take(host, f"var/lib/quorate/{name}", ".", CA_CERTIFICATE, BACKUP_RECIPIENT)
        take(host, HOME[1:], ".", *KEYS, RECOVERY_FILE)
        take(host, _BACKUPS, ".", PROFILE, FORMER_CAS)
        take(host, _DESK, "officers", FORMER_REGISTRAR_KEY)
        for role, source, folder in (
            ("operator", _BACKUPS, f"officers/backups-on-{name}"),
            ("registrar", _DESK, "officers/hosted-desk"),
        ):
            if f"{source}/{role}.key" in host.files:
                take(host, source, folder, PROFILE, CA_CERTIFICATE, f"{role}.pem", f"{role}.key")
                own = {"certificate": f"{folder}/{role}.pem", "key": f"{folder}/{role}.key"}
                officers.setdefault(role, own)
    directory.mkdir()
    write_files(directory, (NewFile(path, content, secret=True) for path, content in files.items()))
    write_file(
        directory / PROFILE, to_toml(read_toml(directory / PROFILE) | {"officers": officers})
    )
    if revoked := merged_crls(directory):
        for each in (directory, *directory.glob(f"{NODES}/*")):
            write_file(each / REVOKED, revoked)
    note_issued(directory, b"".join(host.own_file(ISSUED) for host in hosts.values()))


def note_issued(directory: Path, issued: bytes) -> None:
    """Record these certificates as replaced, unless the folder has them in use."""
    in_use = {each.certificate for each in CertificateStore.of(directory).credentials}
    known = dict.fromkeys([*replaced_certificates(directory), *load_authorities(issued)])
    write_file(directory / REPLACED, to_pem(each for each in known if each not in in_use))


def issued_certificates(directory: Path) -> bytes:
    """Return the content of ISSUED."""
    in_use = (each.certificate for each in CertificateStore.of(directory).credentials)
    return to_pem([*replaced_certificates(directory), *in_use])
