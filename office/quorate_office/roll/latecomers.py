"""Members who were added too late for a secret ballot that is under way."""

from collections.abc import Iterable
from typing import NamedTuple

from quorate_client import Client, ElectionState
from quorate_proto.v1.election_pb2 import Election


class Latecomers(NamedTuple):
    """An election, and the login ids of members of its groups who cannot vote in it."""

    election: Election
    logins: list[str]


def find_latecomers(client: Client, logins: Iterable[str]) -> list[Latecomers]:
    """Return the current elections that refuse some of these members, as the nodes report it."""
    asked, found = set(logins), list[Latecomers]()
    for election in client.list_elections(page_size=1000) if asked else ():
        is_current = election.state in {ElectionState.ANNOUNCED, ElectionState.OPEN}
        if (
            election.sealed
            and is_current
            and (late := asked & client.who_is_excluded(election.name))
        ):
            found.append(Latecomers(election, sorted(late)))
    return found
