"""Where a cluster's certificates lie: in its own folder, the nodes' and the officers'.

Rule 1: who holds a certificate is what it says, not what its file is called.
Rule 2: who holds one in several places (a container's volume, and the vault that it was filled
from) gets the same in each.
Rule 3: a node that was laid out, and that the profile does not name, was removed. Its folder stays,
and what it holds can be revoked; it gets nothing new.
"""

import tomllib
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Self
from urllib.parse import unquote

from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from quorate_client.errors import LocalError, UsageError
from quorate_client.files.reading import read_file
from quorate_client.profile import FILE_NAME, Profile
from quorate_operations.provision.certificates import OFFICER_NAME

NODE_FILE, SETTINGS = "node.pem", "node.toml"
NODE = "node"
_ROLE, _NODE = "urn:quorate:officer:", "urn:quorate:node:"
_FOR_OFFICER = "--officer ROLE --name NAME"


@dataclass(frozen=True, slots=True)
class Holding:
    """Whose certificate it is, what for, the newest one, and the files that hold it.

    `role`: `node`, or an officer's. An officer without a name of her own is called by her role.
    """

    name: str
    role: str
    certificate: x509.Certificate
    files: tuple[Path, ...]

    @property
    def hosts(self) -> tuple[str, ...]:
        """The names and addresses that a node's certificate is good for."""
        names = _names(self.certificate)
        addresses = map(str, names.get_values_for_type(x509.IPAddress))
        return (*names.get_values_for_type(x509.DNSName), *addresses)


@dataclass(frozen=True, slots=True)
class Places:
    """The folders of one cluster that are here."""

    directory: Path
    profile: Profile
    nodes: tuple[Path, ...]
    clients: tuple[Path, ...]
    """Those with a clients' profile: the cluster's own first, then the officers'."""
    elsewhere: tuple[str, ...]
    """Nodes whose folders are not here."""
    holdings: tuple[Holding, ...]

    @classmethod
    def of(cls, directory: Path, also: Sequence[Path] = ()) -> Self:
        """Find them; `also`: folders of nodes or profiles that are mounted elsewhere.

        Raises LocalError: a folder is none of this cluster's, or a certificate can't be read.
        """
        profile = Profile.load(directory)
        for folder in also:
            _check_own(folder, profile.cluster_id)
        nodes = [path.parent for path in sorted((directory / "nodes").glob(f"*/{SETTINGS}"))]
        nodes += [path.parent for path in sorted((directory / "nodes").glob(f"*/{NODE_FILE}"))]
        nodes += [folder for folder in also if (folder / SETTINGS).is_file()]
        clients = [directory, *(folder for folder in also if (folder / FILE_NAME).is_file())]
        for folder in tuple(clients):
            clients += [path.parent for path in sorted(folder.glob(f"officers/*/{FILE_NAME}"))]
        files = [folder / NODE_FILE for folder in dict.fromkeys(nodes)]
        for folder in clients:
            files += sorted(folder.glob("officers/*.pem"))
            files += [path for path in sorted(folder.glob("*.pem")) if _is_officers(path)]
        holdings = tuple(_held(file for file in files if file.exists()))
        here = {holding.name for holding in holdings if holding.role == NODE}
        elsewhere = tuple(node.name for node in profile.nodes if node.name not in here)
        return cls(
            directory, profile, tuple(dict.fromkeys(nodes)), tuple(clients), elsewhere, holdings
        )

    def node(self, name: str) -> Holding | None:
        """Return what a node holds, if it is here."""
        return next((e for e in self.holdings if (e.name, e.role) == (name, NODE)), None)

    def is_removed(self, holding: Holding) -> bool:
        """Tell whether it is a node's that is no member any more.

        A certificate without settings beside it is of a node that is yet to come.
        """
        return (
            holding.role == NODE
            and all(node.name != holding.name for node in self.profile.nodes)
            and any(file.with_name(SETTINGS).exists() for file in holding.files)
        )

    def chosen(self, names: Sequence[str]) -> tuple[Holding, ...]:
        """Return what the named hold. Raises UsageError for a stranger, or who was removed."""
        known = {holding.name for holding in self.holdings}
        if strangers := [name for name in names if name not in known]:
            if strangers[0] in self.elsewhere:
                raise UsageError(
                    f"the certificate of {strangers[0]} is not here: bring its folder, or make a"
                    f" new one: quorate certificate issue DIR {_for_node(strangers[0])}"
                )
            some = ", ".join(dict.fromkeys(holding.name for holding in self.holdings))
            raise UsageError(f"nobody here is called {strangers[0]!r}; there are {some}")
        chosen = tuple(each for each in self.holdings if each.name in names)
        if removed := [each.name for each in chosen if self.is_removed(each)]:
            raise UsageError(
                f"{removed[0]} is no member, as {FILE_NAME} has it; to have it back: quorate member"
                f" add {removed[0]}"
            )
        return chosen


def certificates(path: Path) -> list[x509.Certificate]:
    """Read the certificates of a file, one at least. Raises LocalError."""
    try:
        return x509.load_pem_x509_certificates(read_file(path))
    except ValueError as error:
        raise LocalError(f"{path}: not a certificate in PEM; nothing was changed") from error


def is_pair(file: Path, key: Path) -> bool:
    """Tell whether a key is a certificate's: a renewal may have been cut off between the two."""
    with suppress(LocalError, ValueError, TypeError):
        own = load_pem_private_key(read_file(key), None)
        return own.public_key() == certificates(file)[0].public_key()
    return False


def holder(certificate: x509.Certificate) -> tuple[str, str]:
    """Return the name and the role that a certificate gives; both empty: it is none of ours."""
    uris = _names(certificate).get_values_for_type(x509.UniformResourceIdentifier)
    for uri in uris:
        if uri.startswith(_NODE):
            return uri.removeprefix(_NODE), NODE
    roles = [uri.removeprefix(_ROLE) for uri in uris if uri.startswith(_ROLE)]
    names = [unquote(uri.removeprefix(OFFICER_NAME)) for uri in uris if OFFICER_NAME in uri]
    role = " and ".join(roles)
    return (names[0] if names else role), role


def _held(files: Iterator[Path]) -> Iterator[Holding]:
    found: dict[tuple[str, str], list[tuple[x509.Certificate, Path]]] = {}
    for file in files:
        certificate = _held_in(file)
        who = holder(certificate)
        if not who[1]:
            raise LocalError(f"{file}: neither a node's certificate nor an officer's")
        found.setdefault(who, []).append((certificate, file))
    for (name, role), held in found.items():
        newest = max((each for each, _ in held), key=lambda each: each.not_valid_after_utc)
        yield Holding(name, role, newest, tuple(file for _, file in held))


def _held_in(file: Path) -> x509.Certificate:
    content = read_file(file)
    try:
        return x509.load_pem_x509_certificates(content)[0]
    except ValueError as error:
        whose = _for_node(file.parent.name) if file.name == NODE_FILE else _FOR_OFFICER
        raise LocalError(
            f"{file}: not a certificate in PEM; put a copy back, or remove it and make a new one:"
            f" quorate certificate issue DIR {whose}; nothing was changed"
        ) from error


def _for_node(name: str) -> str:
    return f"--node {name} --address HOST"


def _names(certificate: x509.Certificate) -> x509.SubjectAlternativeName:
    try:
        return certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return x509.SubjectAlternativeName([])


def _is_officers(path: Path) -> bool:
    """Tell whether a file of an officer's own folder is her certificate."""
    return path.name != "ca.pem" and path.with_suffix(".key").exists()


def _check_own(folder: Path, cluster_id: str) -> None:
    files = [folder / name for name in (SETTINGS, FILE_NAME) if (folder / name).is_file()]
    if not files:
        raise LocalError(f"{folder}: the folder of no node and of no officer")
    try:
        found = tomllib.loads(files[0].read_text()).get("cluster_id")
    except (OSError, ValueError) as error:
        raise LocalError(f"{files[0]}: cannot be read") from error
    if found != cluster_id:
        raise LocalError(f"{folder}: belongs to another cluster; nothing was changed")
