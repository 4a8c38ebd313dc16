"""Identities, configurations and certificates for Raft members in tests."""

import datetime as dt
import json
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path

from quorate_operations.pki.ca import CertificateAuthority
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.runtime import PeerTls
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.transport.messages import Hello, Rejected, Welcome

CLUSTER_ID = "c" * 32


def roster_of(names: Iterable[str], addresses: Mapping[str, str] | None = None) -> ClusterConfig:
    """Return the cluster configuration of these members."""
    places = addresses or {}
    return ClusterConfig(
        tuple(ClusterMember(name, places.get(name, "localhost:1")) for name in sorted(names))
    )


ALL = ("n1", "n2", "n3")


def greet(
    own: NodeIdentity, hello: Hello, roster: ClusterConfig | None = None
) -> Welcome | Rejected:
    """Return an identity's answer to a handshake. The default cluster has three members."""
    config = roster or roster_of(ALL)
    return own.on_hello(hello, config, config)


def welcomed(own: NodeIdentity, peer: str, welcome: Welcome) -> bool:
    """Return whether an identity accepts a peer's welcome, in a cluster of three."""
    return own.on_welcome(peer, welcome, roster_of(ALL))


def catch_up(own: NodeIdentity) -> None:
    """Mark a member with a new disk as caught up, with a committed configuration."""
    own.save_config(replace(own.config, number=1))
    own.caught_up()


def found(data: Path, name: str, names: Iterable[str], cluster_id: str = CLUSTER_ID) -> None:
    """Write the marker of a new cluster into a member's empty folder, as `quorate init` does."""
    marker = {"cluster_id": cluster_id, "name": name, "members": sorted(names)}
    (data / "newborn.json").write_text(json.dumps(marker))


def peer_certificates(folder: Path, names: Iterable[str]) -> dict[str, PeerTls]:
    """Make a certificate for each member, below `folder`."""
    authority = CertificateAuthority(CLUSTER_ID, dt.datetime.now(dt.UTC))
    ca = folder / "ca.pem"
    ca.write_bytes(authority.identity.certificate)
    certificates: dict[str, PeerTls] = {}
    for name in names:
        identity = authority.issue_node(name, "127.0.0.1")
        certificate = folder / f"{name}.pem"
        key = folder / f"{name}.key"
        certificate.write_bytes(identity.certificate)
        key.write_bytes(identity.key)
        certificates[name] = PeerTls(ca, certificate, key)
    return certificates
