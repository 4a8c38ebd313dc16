"""Guards and warnings for changes of the nodes that sign for sealed elections.

A sealed election names the nodes that sign for it, and needs a majority of them until it is final.
Neither a later member nor a new disk without the old receipt key can stand in for them.
"""

from collections.abc import Iterator, Sequence

from quorate_client import (
    Client,
    LocalError,
)
from quorate_client.api.audit_log import load_authorities
from quorate_office.sealed.signers import SigningNodes
from quorate_office.sealed.unfinished import unfinished_sealed_elections
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_record.formats.definition import Definition


def signing_nodes(
    client: Client, members: Sequence[NodeStatus], ca: bytes | None = None
) -> list[SigningNodes]:
    """Return the nodes that can sign for each unfinished sealed election.

    `ca` is the profile's, with which an election from before a restore is recognised.
    Raises QuorateError if the cluster does not answer, LocalError without an officer's certificate.
    """
    elections = unfinished_sealed_elections(client)
    if elections and not any(member.receipt_key for member in members):
        raise LocalError("nodes report their receipt keys only to officers")
    authorities = load_authorities(ca)
    return [SigningNodes.of(definition, members, authorities) for definition in elections]


def check_removable(name: str, elections: Sequence[Definition], client: Client) -> None:
    """Raise LocalError if removing a member leaves an election with too few signing nodes."""
    affected = [election for election in elections if _is_signer(name, election)]
    if not affected:
        return
    status = client.cluster_status()
    keys = {node.name: node.receipt_key for node in status.nodes}
    for election in affected:
        signing = {node.name for node in election.nodes if keys.get(node.name) == node.key}
        may_sign = name in signing or not keys.get(name)  # a node that is down may return
        if may_sign and len(signing - {name}) < election.majority:
            raise LocalError(
                f"without {name}, {election.title!r} could not be finished: it is sealed, and needs"
                f" {election.majority} of {_signer_names(election)} with their receipt keys. Wait"
                " until it is final or annulled; to remove the member anyway: --force"
                " sealed-election"
            )


def signer_warnings(elections: Sequence[Definition], members: Sequence[str]) -> Iterator[str]:
    """Yield a warning for each election whose signing nodes differ from the members."""
    for election in elections:
        named = [node.name for node in election.nodes]
        if set(named) != set(members):
            remaining = ", ".join(name for name in named if name in members) or "none"
            yield (
                f"but {election.title!r} is sealed: until it is final it needs {election.majority}"
                f" of the nodes that it names, of which these are members: {remaining}"
            )


def receipt_key_warnings(name: str, elections: Sequence[Definition]) -> Iterator[str]:
    """Yield a warning for each election that needs the receipt key of a replaced member."""
    for election in elections:
        if _is_signer(name, election):
            yield (
                f"but {election.title!r} is sealed, and needs {election.majority} of"
                f" {_signer_names(election)} with their receipt keys: repeat this with --backups,"
                " or run `quorate node import-receipt-key` before the node starts"
            )


def _is_signer(name: str, election: Definition) -> bool:
    return any(node.name == name for node in election.nodes)


def _signer_names(election: Definition) -> str:
    return ", ".join(node.name for node in election.nodes)
