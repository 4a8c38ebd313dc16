"""Checks that the nodes' settings and secrets agree with one another, and with the profile."""

import shlex
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_common.files.parsing import parse_json
from quorate_common.files.reading import REVOCATION_LIST_LIMIT
from quorate_operations.cluster_folder import BOOTSTRAP_MARKER, SECRET
from quorate_operations.doctor.model import (
    Finding,
    NodeFolder,
    Target,
    note,
    problem,
    skipped,
)


def check_settings(target: Target) -> Iterator[Finding]:
    """Compare the nodes' settings with one another, and with the profile."""
    profile = target.profile
    if target.is_cluster_folder:
        readable = {node.name for node in target.nodes if node.settings}
        unread = [node.name for node in profile.nodes if node.name not in readable]
        if unread:
            yield skipped("settings", f"no readable node.toml is here for {', '.join(unread)}")
    else:
        yield skipped("settings", "comparing them takes the cluster's folder")
    for node in target.nodes:
        cluster_id = node.settings.get("cluster_id")
        if cluster_id is not None and cluster_id != profile.cluster_id:
            yield problem(
                "other-cluster",
                node.name,
                f"{node.config} is of cluster {cluster_id}, the others are of {profile.cluster_id}",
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
    yield from _check_secrets(target)
    yield from _check_member_lists(target)


def _check_secrets(target: Target) -> Iterator[Finding]:
    """Find nodes whose secret differs. They refuse the other nodes' tokens."""
    files = {
        node.name: node.path / str(node.settings.get("secret_file", SECRET))
        for node in target.nodes
    }
    hashes: dict[str, bytes] = {}
    for name, file in files.items():
        if digest := _file_hash(file):
            hashes[name] = digest
    if unread := sorted(files.keys() - hashes.keys()):
        yield skipped("settings", f"no readable secret is here for {', '.join(unread)}")
    if not hashes:
        return
    # The secret that most nodes have is taken for the right one.
    [(usual, _count)] = Counter(hashes.values()).most_common(1)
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


def _check_member_lists(target: Target) -> Iterator[Finding]:
    """Find settings with a wrong list of members.

    A node reads that list only at its first start. Afterwards it uses the replicated configuration.
    """
    known = {node.name for node in target.profile.nodes}
    differences: list[str] = []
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
            differences.append(f"{node.name} lists {', '.join(sorted(listed))}")
    if differences:
        yield note(
            "members-differ",
            target.folder,
            f"not every node.toml lists the members of cluster.toml: {'; '.join(differences)}",
            "nothing: after their first start, nodes use the cluster's own list of members",
        )


def _initial_members(node: NodeFolder) -> set[str]:
    """Return the initial members in a node's bootstrap marker, or none if it has no marker."""
    with suppress(LocalError, ValueError, AttributeError, TypeError):
        return set(parse_json(read_file(node.data / BOOTSTRAP_MARKER)).get("members", ()))
    return set()
