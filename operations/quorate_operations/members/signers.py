"""What sealed elections that are under way need of the members.

Each names the nodes that sign for it, and needs a majority of those until it is final. Members that
came later can't take their places, nor can a new disk without the key of the old one.
"""

from collections.abc import Iterator, Sequence

from quorate_client import Client
from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_client.second_opinion import best_view
from quorate_record.papers.definition import Definition


def check_without(
    name: str, elections: Sequence[Definition], profile: Profile, client: Client
) -> None:
    """Raise LocalError if, without that member, too few would sign for one of the elections."""
    its_own = [each for each in elections if any(node.name == name for node in each.nodes)]
    if not its_own:
        return
    told = best_view(profile, client.cluster_status(), Client.cluster_status, lambda it: it.nodes)
    keys = {node.name: node.receipt_key for node in told.nodes}
    for each in its_own:
        signing = {node.name for node in each.nodes if keys.get(node.name) == node.key}
        may_sign = name in signing or not keys.get(name)  # one that is down may come back
        if may_sign and len(signing - {name}) < each.majority:
            raise LocalError(
                f"without {name}, {each.title!r} could not be finished: it is sealed, and needs"
                f" {each.majority} of {_names(each)} with their keys for receipts. Wait until it is"
                " final or annulled; to do it all the same: --force sealed-election"
            )


def needs(elections: Sequence[Definition], members: Sequence[str]) -> Iterator[str]:
    """Say of each election that names other nodes than the members what it needs of them."""
    for each in elections:
        named = [node.name for node in each.nodes]
        if set(named) != set(members):
            left = ", ".join(name for name in named if name in members) or "none"
            yield (
                f"but {each.title!r} is sealed: until it is final it needs {each.majority} of the"
                f" nodes that it names, of which these are members: {left}"
            )


def needs_key(name: str, elections: Sequence[Definition]) -> Iterator[str]:
    """Say of each election that names a member what it needs of its new disk."""
    for each in elections:
        if any(node.name == name for node in each.nodes):
            yield (
                f"but {each.title!r} is sealed, and needs {each.majority} of {_names(each)} with"
                " their keys for receipts: `quorate node import-receipt-key`, before it starts"
            )


def _names(election: Definition) -> str:
    return ", ".join(node.name for node in election.nodes)
