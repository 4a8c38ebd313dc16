"""One more node for a cluster that is there: its folder, and its place in the clients' profile.

Rule 1: it is no member by that: the cluster has to take it. Its settings list members only so that
it finds the cluster at its first start, and its data folder says that it joins one.
Rule 2: the folder is there whole or not at all, and before the profile names the node. So a request
that broke off is completed by the next one, and one that was done changes nothing.
Rule 3: nothing is made that the cluster would not believe: the CA's key must be here, and fit.
"""

import datetime as dt
import os
import tomllib
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.files.reading import read_file
from quorate_client.profile import Profile
from quorate_operations.certificates.places import Places
from quorate_operations.certificates.renewing import check_time
from quorate_operations.certificates.revoking import REVOKED, all_revoked
from quorate_operations.certificates.signers import load_signers
from quorate_operations.joining.habits import taken_over
from quorate_operations.joining.neighbours import Members, known_nodes, plan_joiner
from quorate_operations.provision.archives import archive_of, with_archives
from quorate_operations.provision.certificates import Identity
from quorate_operations.provision.folder import fill, sync_folder
from quorate_operations.provision.hosts import checked_name
from quorate_operations.provision.layout import (
    FORMER,
    PROFILE,
    SECRET,
    Common,
    NewFile,
    member,
    node_files,
    to_toml,
)
from quorate_operations.provision.plan import NodePlan
from quorate_operations.provision.replacing import NewContent, replace_files
from quorate_operations.provision.scratch import scratch


@dataclass(frozen=True, slots=True)
class Joiner:
    """A node that was laid out; its addresses are as in `[[members]]` of node.toml.

    `archive` is None where all nodes have one host. `made`: False if all of it was there before.
    """

    addresses: dict[str, object]
    folder: Path
    archive: Path | None
    made: bool


def add_node(
    directory: Path,
    name: str,
    address: str | None = None,
    members: Members | None = None,
    *,
    anew: bool = False,
) -> Joiner:
    """Lay out one more node of the cluster in `directory`, which may repeat what was done before.

    Args:
        directory: the cluster's folder, with its `ca.key`.
        name: the node's.
        address: HOST[:PORT][,officer=HOST[:PORT]][,peer=HOST[:PORT]], as `quorate init --node` has
            it; None: the next ports of the one host that all nodes have.
        members: who they are, as the cluster tells; None: as the nodes' folders here tell.
        anew: a folder of that name is of a node that is gone: it is put aside, below `former/`.

    Raises:
        LocalError: that name has other addresses, or something is not here or does not fit.
            Nothing was changed.
    """
    directory = directory.absolute()
    profile = Profile.load(directory)
    folder = directory / "nodes" / checked_name(name)
    listed = name in {node.name for node in profile.nodes}
    if listed and not anew and not folder.is_dir():
        raise LocalError(
            f"{directory} has a node {name}, whose folder is elsewhere: bring that back, or choose"
            " another name"
        )
    known = known_nodes(directory, profile, members)
    others = [node for node in known if node.name != name]
    if folder.is_dir() and not anew:
        addresses = _addresses(folder, name)
        if address is not None:
            asked = member(plan_joiner(others, name, address, lab=profile.lab))
            if asked != addresses:
                raise LocalError(
                    f"{directory} has a node {name} at {addresses['client']}: nothing was changed"
                )
    else:
        former = next((node for node in known if listed and node.name == name), None)
        node = plan_joiner(others, name, address, lab=profile.lab, former=former)
        addresses = member(node)
        _write(directory, name, _files(directory, profile, node, others))
    if not listed:
        _list(directory, addresses)
    archive = directory / archive_of(name)
    return Joiner(addresses, folder, archive if archive.exists() else None, not listed)


def check_makeable(
    directory: Path, profile: Profile, node: NodePlan, others: Sequence[NodePlan]
) -> None:
    """Raise LocalError if `add_node` could not make what that node needs; nothing is written."""
    _files(directory, profile, node, others)


def _addresses(folder: Path, name: str) -> dict[str, object]:
    """Return where a node that is there says that it is found."""
    settings = tomllib.loads(read_file(folder / "node.toml").decode())
    for each in settings["members"]:
        if each["name"] == name:
            return dict(each)
    raise LocalError(f"{folder}/node.toml does not say where {name} is: is it another node's?")


def _files(
    directory: Path, profile: Profile, node: NodePlan, others: Sequence[NodePlan]
) -> list[NewFile]:
    """Make what the node needs: a key and a certificate of its own, and what all have alike."""
    now = dt.datetime.now(dt.UTC)
    places = Places.of(directory)
    signers = load_signers(places, now)
    check_time(signers.current.certificate, now)
    secret, revoked = _newest(directory, profile, SECRET), all_revoked(directory)
    if secret is None:
        raise LocalError(
            f"{directory}/nodes has no {SECRET}: bring the folder of a node that runs, or that file"
            " of it"
        )
    common = Common(
        cluster_id=profile.cluster_id,
        lab=profile.lab,
        secret=secret,
        ca=read_file(directory / "ca.pem"),
        more=taken_over(directory, node.name, [each.name for each in profile.nodes]),
    )
    former = places.node(node.name)  # voters may know it by names that were added later
    hosts = dict.fromkeys([*node.hosts, *(() if former is None else former.hosts)])
    signed = signers.current.authority.node(node.name, *hosts)
    identity = Identity(signed.certificate + signers.endorsement, signed.key)
    members = [member(each) for each in (*others, node)]
    files = list(node_files(common, node, identity, members, joining=True))
    if revoked:
        files.append(NewFile(f"nodes/{node.name}/{REVOKED}", revoked))
    return list(with_archives(files, now)) if node.own_machine else files


def _newest(directory: Path, profile: Profile, name: str) -> bytes | None:
    """Return the latest content that a file of the members' folders has; None: it is in none.

    Those who were removed have got nothing since, however new their files look.
    """
    theirs = (directory / "nodes" / node.name / name for node in profile.nodes)
    files = sorted(filter(Path.exists, theirs), key=lambda path: path.stat().st_mtime)
    return read_file(files[-1]) if files else None


def _write(directory: Path, name: str, files: list[NewFile]) -> None:
    """Put a node's folder in place by one rename, after its archive. Raises LocalError."""
    archive, folder = directory / archive_of(name), directory / "nodes" / name
    try:
        with scratch(directory, name) as staging:
            try:
                fill(staging, files)
                if os.geteuid() == 0:
                    _give(staging, directory)
                if (packed := staging / archive_of(name)).exists():
                    archive.parent.mkdir(0o700, exist_ok=True)
                    packed.replace(archive)
                    sync_folder(archive.parent)
                folder.parent.mkdir(0o700, exist_ok=True)
                _put_aside(directory, folder)
                (staging / "nodes" / name).rename(folder)
                sync_folder(folder.parent)
            except BaseException:
                archive.unlink(missing_ok=True)
                raise
    except OSError as error:
        raise LocalError(f"{folder}: cannot be written: {error.strerror}") from error


def _put_aside(directory: Path, folder: Path) -> None:
    """Keep the folder of a node that is gone, where nobody takes it for one that is there."""
    if folder.exists():
        former = directory / FORMER
        former.mkdir(0o700, exist_ok=True)
        number = len(list(former.glob(f"{folder.name}.*"))) + 1
        folder.rename(former / f"{folder.name}.{number}")
        sync_folder(former)


def _give(staging: Path, directory: Path) -> None:
    """Let what root makes belong to whom the cluster's folder belongs to."""
    owner = directory.stat()
    for path in (staging, *staging.rglob("*")):
        os.chown(path, owner.st_uid, owner.st_gid)


def _list(directory: Path, addresses: dict[str, object]) -> None:
    """Name the node in the clients' profile."""
    file = directory / PROFILE
    profile = tomllib.loads(read_file(file).decode())
    profile["nodes"].append({kind: where for kind, where in addresses.items() if kind != "peer"})
    replace_files([NewContent(file, to_toml(profile))])
