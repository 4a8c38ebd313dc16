"""What a cluster's folder takes over from the list of members: profile, settings, certificate."""

import datetime as dt
import tomllib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import cast

from quorate_client.files.reading import read_file
from quorate_operations.certificates.issuing import issue_node
from quorate_operations.certificates.places import NODE_FILE, SETTINGS
from quorate_operations.provision.layout import PROFILE, to_toml
from quorate_operations.provision.plan import METRICS, NodePlan
from quorate_operations.provision.replacing import NewContent, replace_files
from quorate_proto.v1.members_pb2 import Member


def as_settings(member: Member) -> Mapping[str, str]:
    """Return a member as `[[members]]` of node.toml has it."""
    officer = {"officer": member.officer_endpoint} if member.officer_endpoint else {}
    return {
        "name": member.name,
        "client": member.client_endpoint,
        **officer,
        "peer": member.peer_endpoint,
    }


def follow(directory: Path, members: Sequence[Member], *, moved: str = "") -> None:
    """Let the clients' profile name these members. Raises LocalError.

    Where it has a member at another address than the list, that stays, unless this one has `moved`:
    clients may see the cluster from elsewhere.
    """
    file = directory / PROFILE
    profile = tomllib.loads(read_file(file).decode())
    known = {node["name"]: node for node in profile["nodes"] if node["name"] != moved}
    listed = [as_settings(member) for member in members]
    nodes = [
        known.get(each["name"], {kind: at for kind, at in each.items() if kind != "peer"})
        for each in listed
    ]
    if nodes != profile["nodes"]:
        replace_files([NewContent(file, to_toml({**profile, "nodes": nodes}))])


def move_folder(
    directory: Path, node: NodePlan, settings: Mapping[str, object], members: Sequence[Member]
) -> tuple[Path, ...]:
    """Let a node listen where it moves to; its certificate is good there, and where it was.

    All else in its `settings` stays. Returns what its machine needs a copy of. Raises LocalError.
    """
    issue_node(directory, node.name, node.hosts, dt.datetime.now(dt.UTC))
    listen = dict(cast(Mapping[str, str], settings["listen"]))
    listen |= {kind: at for kind, at in node.listening.items() if kind != METRICS}
    new = {**settings, "listen": listen, "members": list(map(as_settings, members))}
    folder = directory / "nodes" / node.name
    replace_files([NewContent(folder / SETTINGS, to_toml(new))])
    return tuple(folder / file for file in ("node.key", NODE_FILE, SETTINGS))
