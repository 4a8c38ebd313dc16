"""The profile that says how to reach a cluster: from `cluster.toml`, or from endpoints."""

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal, cast

from quorate_client.errors import LocalError, UsageError
from quorate_client.files.io import read_file, read_toml
from quorate_client.validation import path as path_of
from quorate_client.validation import texts
from quorate_common.address import parse_address
from quorate_proto.signing.encoding import from_base64

_MISSING = "no such file; `quorate init` makes a cluster"
FILE_NAME = "cluster.toml"
FORMER_CAS = "former-cas.pem"
"""The cluster's earlier CAs. They verify old signatures, never a server."""
_ID = re.compile("[0-9a-f]{32}")
OfficerRole = Literal["registrar", "operator"]
OFFICER_ROLES: tuple[OfficerRole, ...] = ("registrar", "operator")


@dataclass(frozen=True, slots=True)
class Node:
    """A member's addresses (host:port). `officer` is None in lab mode or if unknown.

    `receipt_key` is the public key that verifies the node's receipts, if the profile has it.
    """

    name: str
    client: str
    officer: str | None = None
    receipt_key: bytes | None = None

    def __post_init__(self) -> None:
        """Raise UsageError for a malformed address."""
        for endpoint in (self.client, self.officer):
            if endpoint is not None:
                _check_endpoint(endpoint)


@dataclass(frozen=True, slots=True)
class Officer:
    """The paths of an officer's certificate and private key (PEM)."""

    certificate: Path
    key: Path


@dataclass(frozen=True, slots=True)
class Profile:
    """A cluster as its clients see it.

    Attributes:
        nodes: the members to contact first.
        lab: whether connections are plaintext and anyone is an officer.
        ca: the CA certificates (PEM) that sign the nodes'; None in lab mode.
        cluster_id: empty if the profile was made from endpoints.
        officers: the officers' credentials, by role.
        ca_file: where `ca` was read from.
        former_ids: the ids that the cluster had before it was recovered.
        former_cas: the content of `former-cas.pem`.
        restored_from: the ids of the clusters from whose backups this one descends.
    """

    nodes: tuple[Node, ...]
    lab: bool = False
    ca: bytes | None = None
    cluster_id: str = ""
    officers: Mapping[OfficerRole, Officer] = field(default_factory=dict[OfficerRole, Officer])
    ca_file: Path | None = None
    former_ids: tuple[str, ...] = ()
    former_cas: bytes = b""
    restored_from: tuple[str, ...] = ()

    @property
    def all_cas(self) -> bytes:
        """The current and former CA certificates (PEM); empty in lab mode."""
        return b"\n".join(filter(None, (self.ca, self.former_cas)))

    @classmethod
    def load(cls, folder: str | os.PathLike[str]) -> "Profile":
        """Read `cluster.toml` from a folder, or a `.toml` file itself. Raises LocalError."""
        path = path_of(folder, "folder")
        if path.suffix != ".toml":
            path /= FILE_NAME
        table = read_toml(path, missing=_MISSING)
        return _from_table(table, path)

    @classmethod
    def from_endpoints(
        cls,
        endpoints: Sequence[str],
        *,
        ca: str | os.PathLike[str] | None = None,
        plaintext: bool = False,
    ) -> "Profile":
        """Make a profile from host:port endpoints. Give exactly one of `ca` and `plaintext`.

        Raises UsageError for invalid arguments, and LocalError for an unusable `ca` file.
        """
        given = [endpoint.strip() for endpoint in texts(endpoints, "endpoints")]
        ca_file = None if ca is None else path_of(ca, "ca")
        if plaintext == (ca_file is not None):
            raise UsageError(
                "endpoints need either the CA's certificate (ca), or plaintext for a lab cluster"
            )
        names = [endpoint for endpoint in dict.fromkeys(given) if endpoint]
        if not names:
            raise UsageError("no endpoints given; name them as host:port,host:port")
        nodes = tuple(Node(endpoint, endpoint) for endpoint in names)
        return cls(
            nodes, lab=plaintext, ca=None if ca_file is None else _read_ca(ca_file), ca_file=ca_file
        )

    # Names of earlier releases.
    every_ca = all_cas


def _check_endpoint(endpoint: str) -> None:
    try:
        parse_address(endpoint)
    except ValueError as error:
        raise UsageError(str(error)) from error


def _read_ca(path: Path) -> bytes:
    pem = read_file(path, missing=_MISSING)
    if b"-----BEGIN CERTIFICATE-----" not in pem:
        raise LocalError(f"{path}: not a certificate in PEM")
    return pem


def _from_table(table: Mapping[str, object], path: Path) -> Profile:
    lab = table.get("lab", False)
    if not isinstance(lab, bool):
        raise LocalError(f"{path}: lab must be true or false")
    ca_file = None if lab else path.parent / _text(table, "ca", path)
    former = path.with_name(FORMER_CAS)
    return Profile(
        nodes=_nodes(table.get("nodes"), path),
        lab=lab,
        ca=None if ca_file is None else _read_ca(ca_file),
        ca_file=ca_file,
        cluster_id=_text(table, "cluster_id", path),
        officers={} if lab else _officers(table.get("officers", {}), path),
        former_ids=_ids(table, "former_ids", path),
        restored_from=_ids(table, "restored_from", path),
        former_cas=_read_ca(former) if not lab and former.exists() else b"",
    )


def _ids(table: Mapping[str, object], name: str, path: Path) -> tuple[str, ...]:
    value = table.get(name, [])
    ids = cast("list[object]", value) if isinstance(value, list) else [None]
    if not all(isinstance(each, str) and _ID.fullmatch(each) for each in ids):
        raise LocalError(f"{path}: {name} must be a list of ids, 32 hexadecimal digits each")
    return tuple(map(str, ids))


def _nodes(value: object, path: Path) -> tuple[Node, ...]:
    if not isinstance(value, list) or not value:
        raise LocalError(f"{path}: [[nodes]] are missing")
    nodes: list[Node] = []
    for item in cast("list[object]", value):
        table = _table(item, "nodes", path)
        officer = _text(table, "officer", path) if "officer" in table else None
        name = _text(table, "name", path)
        client = _text(table, "client", path)
        try:
            nodes.append(Node(name, client, officer, _key(table, path)))
        except UsageError as error:  # the file is wrong, not the caller
            raise LocalError(f"{path}: {name}: {error}") from error
    if len({node.name for node in nodes}) < len(nodes):
        raise LocalError(f"{path}: two nodes have the same name")
    return tuple(nodes)


def _key(table: Mapping[str, object], path: Path) -> bytes | None:
    if "receipt_key" not in table:
        return None
    try:
        return from_base64(_text(table, "receipt_key", path))
    except ValueError:
        raise LocalError(f"{path}: a receipt_key must be written in base64url") from None


def _officers(value: object, path: Path) -> dict[OfficerRole, Officer]:
    tables = _table(value, "officers", path)
    officers: dict[OfficerRole, Officer] = {}
    for role in OFFICER_ROLES:
        if role in tables:
            table = _table(tables[role], f"officers.{role}", path)
            officers[role] = Officer(
                certificate=path.parent / _text(table, "certificate", path),
                key=path.parent / _text(table, "key", path),
            )
    return officers


def _table(value: object, name: str, path: Path) -> Mapping[str, object]:
    if not isinstance(value, dict):
        raise LocalError(f"{path}: {name} must be a table")
    return cast("dict[str, object]", value)


def _text(table: Mapping[str, object], name: str, path: Path) -> str:
    value = table.get(name)
    if not isinstance(value, str) or not value:
        raise LocalError(f"{path}: {name} is missing or not a text")
    return value
