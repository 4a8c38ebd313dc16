"""What the nodes say if they are asked, one by one, and at which addresses they answer."""

import asyncio
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace

from quorate_client.aio import AsyncClient
from quorate_client.errors import LocalError, PermissionDenied, QuorateError
from quorate_client.profile import Node, Profile
from quorate_client.transport import loops
from quorate_client.transport.credentials import credentials
from quorate_client.transport.diagnosis import (
    LOOK_S,
    NOT_TAKEN,
    PEERS,
    TOO_SLOW,
    UNEXPLAINED,
    Finding,
    Trust,
    diagnose,
)
from quorate_operations.doctor.patient import Patient
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse

ANSWER_S = 2.5


@dataclass(frozen=True, slots=True)
class Door:
    """An address of a node, and why it can't be reached there; `flaw` is empty if it can."""

    node: str
    kind: str
    """`client`, `officer` or `peer`."""
    address: str
    flaw: str = ""


@dataclass(frozen=True, slots=True)
class Heard:
    """Each node's view of the cluster, by its name, and every address that was tried."""

    views: Mapping[str, GetClusterStatusResponse]
    doors: tuple[Door, ...]


def ask_nodes(patient: Patient) -> Heard:
    """Ask all nodes side by side; it takes about six seconds at most."""
    return loops.run(_ask(patient))


async def _ask(patient: Patient) -> Heard:
    doors = await _try_all(patient, _callers_doors(patient))
    answering = {door.node for door in doors if door.flaw in ("", TOO_SLOW.why)}
    shut = {door.node for door in doors if door.flaw == NOT_TAKEN.why}
    asked = [
        replace(node, officer=None) if node.name in shut else node  # then as a voter would
        for node in patient.profile.nodes
        if node.name in answering
    ]
    views = await asyncio.gather(*(_view(patient.profile, node) for node in asked))
    heard = {view.answered_by: view for view in views if view is not None}
    # On a busy machine a node is slow at one door, and then answers: no firewall has done that.
    slow = [door for door in doors if door.flaw == TOO_SLOW.why and door.node in heard]
    again, peers = await asyncio.gather(
        _try_all(patient, (replace(door, flaw="") for door in slow), ANSWER_S),
        _try_all(patient, _peers_doors(patient, heard)),
    )
    return Heard(heard, (*(door for door in doors if door not in slow), *again, *peers))


async def _try_all(patient: Patient, doors: Iterator[Door], seconds: float = LOOK_S) -> list[Door]:
    return await asyncio.gather(*(_try(door, patient.profile, seconds) for door in doors))


def _callers_doors(patient: Patient) -> Iterator[Door]:
    """Yield where voters and officers look for the nodes."""
    for node in patient.profile.nodes:
        yield Door(node.name, "client", node.client)
        if node.officer is not None and patient.profile.officers:
            yield Door(node.name, "officer", node.officer)


def _peers_doors(patient: Patient, heard: Mapping[str, GetClusterStatusResponse]) -> Iterator[Door]:
    """Yield where nodes of this machine look for others, unless they have found them."""
    listed = {name: each for node in patient.here for name, each in node.members.items()}
    views = [heard[node.name] for node in patient.here if node.name in heard]
    found = {node.name for view in views for node in view.nodes if node.reachable}
    idle = {node.name for node in patient.here if node.pid is None}
    for name, each in listed.items():
        if name not in found | idle:
            yield Door(name, "peer", str(each.get("peer")))


async def _try(door: Door, profile: Profile, seconds: float) -> Door:
    trust = None
    if profile.ca is not None:
        trust = Trust(profile.ca.decode(errors="replace"), officer=door.kind == "officer")
        if trust.officer:
            with suppress(LocalError):  # files that are wrong are told of by themselves
                shown = profile.officers.get("operator") or profile.officers.get("registrar")
                trust = credentials(profile, shown).trust
    try:
        found = await diagnose(door.address, trust, typed=False, greeting_s=seconds)
    except ValueError as flaw:  # the address is none, or the CA's file is none
        found = Finding(str(flaw))
    well = found == (PEERS if door.kind == "peer" else UNEXPLAINED)
    return door if well else replace(door, flaw=found.why)


async def _view(profile: Profile, node: Node) -> GetClusterStatusResponse | None:
    """Ask one node how the cluster is: as an officer, if there is a certificate that is good."""
    alone = replace(profile, nodes=(node,))
    as_voter = replace(alone, officers={})
    for asking in (as_voter,) if node.officer is None else (alone, as_voter):
        try:
            async with AsyncClient(asking, timeout_s=ANSWER_S) as client:
                view = await client.cluster_status()
        except (LocalError, PermissionDenied):
            continue
        except QuorateError:
            return None
        return view if view.answered_by == node.name else None
    return None
