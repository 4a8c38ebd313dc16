"""What goes into a cluster's folder: every file of a plan, as bytes, before any is written.

The formats are those of docs/DESIGN.md. Keys and the secret are made here; nothing is read from
or written to the disk. The nodes have certificates in lab mode too: only the clients' port is
plaintext there.
"""

import datetime as dt
import json
import secrets
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

import tomli_w

from quorate_client.profile import FORMER_CAS
from quorate_operations.processes.entrances import WEB_SETTINGS
from quorate_operations.provision.certificates import Authority, Identity
from quorate_operations.provision.plan import NodePlan, Plan
from quorate_operations.provision.web_file import web_file

PROFILE = "cluster.toml"
OFFICERS = ("registrar", "operator")
SECRET = "cluster.secret"  # noqa: S105 - the name of a file
SECRET_BYTES = 32
NEWBORN = "newborn.json"
"""In a data folder: it is empty because it is new, not because its disk was lost, and these found
the cluster. The node's first start takes it away; without it an empty folder must be explained
(`quorate-node --replace`)."""
FORMER = "former"
"""Where a cluster keeps the folders of nodes that are gone."""
RECORDS = "records"
"""In a data folder: the files beside the log."""
RECEIPTS = "receipts"
"""In a data folder: what the node has signed for, and the key that it signs with."""
FORMAT = 4
"""What the nodes of this version read, and may write from the beginning."""


@dataclass(frozen=True, slots=True)
class NewFile:
    """A file to write: its path from the cluster's folder; a `secret` one is its owner's only."""

    path: str
    content: bytes
    secret: bool = False

    def __repr__(self) -> str:
        return f"NewFile({self.path!r})"


@dataclass(frozen=True, slots=True)
class NewCluster:
    """A cluster's id (32 hex digits) and its files."""

    cluster_id: str
    files: tuple[NewFile, ...]


@dataclass(frozen=True, slots=True)
class Beginning:
    """What a new cluster knows from the start: the state that another one had at a log entry."""

    index: int
    term: int
    sha256: bytes
    state: bytes
    files: tuple[tuple[str, bytes], ...] = ()
    """What lies beside it, by name: what sealed elections leave behind."""
    authorities: bytes = b""
    """Those whose officers have signed what is in it (PEM)."""

    def __repr__(self) -> str:
        return f"Beginning({self.name!r})"

    @property
    def name(self) -> str:
        """Return what its file is called in each data folder."""
        return beginning_name(self.index, self.term, self.sha256)


def beginning_name(index: int, term: int, sha256: bytes) -> str:
    """Write the name that nodes know (`replication/.../raft/running/beginning.py`)."""
    return f"beginning-{index}-{term}-{sha256.hex()}"


@dataclass(frozen=True, slots=True)
class Common:
    """What all nodes of a cluster have alike; `secret` and `ca` are the contents of their files."""

    cluster_id: str
    lab: bool
    secret: bytes
    ca: bytes
    beginning: Beginning | None = None
    voters_create: bool = True
    """Whether voters may create elections at first; what began with a state has said it there."""
    more: Mapping[str, object] = field(default_factory=dict[str, object])
    """Further settings."""

    def __repr__(self) -> str:
        return f"Common({self.cluster_id!r})"


def lay_out(plan: Plan, now: dt.datetime, beginning: Beginning | None = None) -> NewCluster:
    """Make the keys, certificates and configuration of `plan`; certificates count from `now`."""
    cluster_id = secrets.token_hex(16)
    authority = Authority(cluster_id, now)
    files = [NewFile(PROFILE, to_toml(_profile(plan, cluster_id)))]
    files += _pair("ca", authority.identity)
    if beginning is not None and beginning.authorities:
        files.append(NewFile(FORMER_CAS, beginning.authorities))
    for role in () if plan.lab else OFFICERS:
        files += _pair(f"officers/{role}", authority.officer(role))
    secret = secrets.token_hex(SECRET_BYTES).encode()
    free = plan.lab or plan.voters_create or beginning is not None
    common = Common(cluster_id, plan.lab, secret, authority.identity.certificate, beginning, free)
    members = [member(node) for node in plan.nodes]
    together = not any(node.own_machine for node in plan.nodes)
    if together and (pages := web_file(plan.nodes[0].client_port, len(plan.nodes))):
        files.append(NewFile(WEB_SETTINGS, pages))
    for node in plan.nodes:
        files += node_files(common, node, authority.node(node.name, *node.hosts), members)
    return NewCluster(cluster_id=cluster_id, files=tuple(files))


def node_files(
    common: Common,
    node: NodePlan,
    identity: Identity,
    members: Sequence[Mapping[str, object]],
    *,
    joining: bool = False,
) -> Iterator[NewFile]:
    """Yield all that a node needs, below `nodes/NAME`.

    `members`: how it finds the cluster at its first start. `joining`: that is there already.
    """
    folder = f"nodes/{node.name}"
    newborn: dict[str, object] = {"cluster_id": common.cluster_id, "name": node.name}
    if joining:
        newborn |= {"joining": True}
    else:
        newborn |= {"members": sorted(str(each["name"]) for each in members), "format": FORMAT}
    if common.beginning is not None:
        newborn["begins_with"] = common.beginning.name
        state = common.beginning.state
        yield NewFile(f"{folder}/data/{common.beginning.name}", state, secret=True)
        for name, content in common.beginning.files:
            yield NewFile(f"{folder}/data/{RECORDS}/{name}", content, secret=True)
    yield NewFile(f"{folder}/node.toml", to_toml(_settings(common, node, members)))
    yield NewFile(f"{folder}/{SECRET}", common.secret, secret=True)
    yield NewFile(f"{folder}/ca.pem", common.ca)
    yield from _pair(f"{folder}/node", identity)
    yield NewFile(f"{folder}/data/{NEWBORN}", json.dumps(newborn).encode())


def endpoints(node: NodePlan) -> dict[str, object]:
    """Return where clients and officers find a node, as the profile and the settings have it."""
    officer = {} if node.officer is None else {"officer": node.officer}
    return {"name": node.name, "client": node.client, **officer}


def member(node: NodePlan) -> dict[str, object]:
    """Return a node as the settings of all nodes have it."""
    return {**endpoints(node), "peer": node.peer}


def to_toml(document: Mapping[str, object]) -> bytes:
    """Write a TOML file's content."""
    return tomli_w.dumps(document).encode()


def _pair(stem: str, identity: Identity) -> Iterator[NewFile]:
    yield NewFile(f"{stem}.pem", identity.certificate)
    yield NewFile(f"{stem}.key", identity.key, secret=True)


def _profile(plan: Plan, cluster_id: str) -> dict[str, object]:
    profile: dict[str, object] = {"cluster_id": cluster_id, "lab": plan.lab}
    if not plan.lab:
        profile["ca"] = "ca.pem"
    profile["nodes"] = [endpoints(node) for node in plan.nodes]
    if not plan.lab:
        profile["officers"] = {
            role: {"certificate": f"officers/{role}.pem", "key": f"officers/{role}.key"}
            for role in OFFICERS
        }
    return profile


def _settings(
    common: Common, node: NodePlan, members: Sequence[Mapping[str, object]]
) -> dict[str, object]:
    creating = {} if common.voters_create else {"voters_create": False}
    return {
        "cluster_id": common.cluster_id,
        "name": node.name,
        "lab": common.lab,
        **creating,
        "data_dir": "data",
        "secret_file": SECRET,
        "listen": node.listening,
        "tls": {"ca": "ca.pem", "certificate": "node.pem", "key": "node.key"},
        "members": members,
        **common.more,
    }
