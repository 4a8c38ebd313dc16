"""What the nodes that run trust and show: each tells it to officers."""

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from cryptography import x509

from quorate_client import Client, SealedStage
from quorate_client.errors import LocalError, NotDone, QuorateError
from quorate_client.profile import Officer, Profile
from quorate_client.sealed.office.defining import is_named
from quorate_client.transport.credentials import credentials
from quorate_operations.certificates.places import Places, certificates, is_pair
from quorate_operations.certificates.revoking import revoked_numbers
from quorate_proto.v1.cluster_pb2 import NodeCertificates, NodeStatus
from quorate_record.papers.definition import Definition

TAKEN_S = 5.0  # nodes look at their files once a second
ASK_S = 5.0
LOOK_AGAIN_S = 0.5


def check_nodes(
    places: Places, ready: Callable[[NodeCertificates], bool], what: str, *, stopped: bool
) -> None:
    """Return once every node is `ready`, which `what` says in words. Raises NotDone.

    `stopped`: none runs, and each will start from the folders that are here.
    """
    if stopped:
        if running := [name for name, node in _ask(places).items() if node.reachable]:
            raise _not_done(running, "answers: leave out --stopped", "answer: leave out --stopped")
        return
    deadline = time.monotonic() + TAKEN_S
    while behind := _behind(places, ready, what):
        if time.monotonic() >= deadline:
            raise behind
        time.sleep(LOOK_AGAIN_S)


def check_elections(places: Places, authority: x509.Certificate) -> None:
    """Raise NotDone while the officers of a new authority would spoil an election's record."""
    with Client(as_an_officer(places), timeout_s=ASK_S) as client:
        held = under_way(client)
    if names := [repr(each.title) for each in held if not is_named(authority, each)]:
        why = "sealed under the old CA alone: go on when an officer has confirmed or annulled"
        raise _not_done(names, f"is {why} it", f"are {why} them")


def under_way(client: Client) -> list[Definition]:
    """Return the sealed elections that are neither final nor annulled. Raises QuorateError."""
    sealed = [each for each in client.list_elections() if each.sealed]
    held = (client.get_sealed_election(each.name, e=each.sealed) for each in sealed)
    over = (SealedStage.FINAL, SealedStage.ANNULLED)
    return [each.definition for each in held if each.stage not in over]


def _behind(places: Places, ready: Callable[[NodeCertificates], bool], what: str) -> NotDone | None:
    """Return what keeps the cluster from going on, if anything does."""
    told = _ask(places)
    if silent := [name for name, node in told.items() if not node.reachable]:
        way_out = "start it, or take it out of the cluster; if no node runs at all, add --stopped"
        return _not_done(silent, f"does not answer: {way_out}", f"do not answer: {way_out}")
    if mute := [name for name, node in told.items() if not node.HasField("certificates")]:
        why = "what it trusts: it runs an older program, or no officer's certificate is here"
        return _not_done(mute, f"does not tell {why}", f"do not tell {why}")
    if behind := [name for name, node in told.items() if not ready(node.certificates)]:
        way_out = f"copy the files in {places.directory / 'nodes'} to where they belong"
        return _not_done(behind, f"does not {what} yet: {way_out}", f"do not {what} yet: {way_out}")
    return None


def _ask(places: Places) -> Mapping[str, NodeStatus]:
    """Ask the cluster how its nodes are; if nobody answers, none that is known is reachable."""
    with suppress(QuorateError), Client(as_an_officer(places), timeout_s=ASK_S) as client:
        return {node.name: node for node in client.cluster_status().nodes}
    return {node.name: NodeStatus(name=node.name) for node in places.profile.nodes}


def as_an_officer(places: Places) -> Profile:
    """Return the cluster's profile, with the certificates of officers whom nodes still listen to.

    They are the first ones that are here: the cluster's own, or those of an officer who has a name.
    """
    gone = revoked_numbers(places)
    for folder in places.clients:
        good = {
            role: officer
            for role, officer in Profile.load(folder).officers.items()
            if certificates(officer.certificate)[0].serial_number not in gone
            and _is_usable(places.profile, officer)
        }
        if good:
            return replace(places.profile, officers=good)
    return replace(places.profile, officers={})


def _is_usable(profile: Profile, officer: Officer) -> bool:
    """Tell whether a client would show it: else it asks as a stranger, and is told less."""
    try:
        credentials(profile, officer)
    except LocalError:
        return False
    return is_pair(officer.certificate, officer.key)


def _not_done(names: Sequence[str], one: str, several: str) -> NotDone:
    return NotDone(f"{', '.join(names)} {one if len(names) == 1 else several}; nothing was changed")
