"""Finds a set of elections with its parts.

To its members a set is one election. So a caller with one part's read token gets the tokens of all
parts.
"""

from collections.abc import Sequence
from typing import NamedTuple

from quorate_node.application.queries import ElectionView, find
from quorate_node.auth.audience import INSIDER, Reader
from quorate_replication import Elections
from quorate_replication.state.commands.election_sets import announced_parts, is_waiting
from quorate_replication.state.election_sets import ElectionSet


class SetView(NamedTuple):
    """A set as it was at one point in the log."""

    election_set: ElectionSet
    parts: Sequence[ElectionView]
    read_tokens: dict[str, bytes]
    """Of the parts that are for members only, by name."""
    unannounced: Sequence[str]


def find_set(
    state: Elections, name: str, reader: Reader, *, is_officer: bool = False
) -> SetView | None:
    """Return the set of this name, or of this part. None if it is unknown or hidden.

    In lab mode officers read with tokens too, but a set has none until its first part is announced.
    """
    election = state.elections.get(name)
    if election is None:
        election_set = state.sets.get(name)
    else:
        election_set = state.sets.of_electorate(election.electorate_id)
    if election_set is None:
        return None

    names = [part.name for part in announced_parts(state, election_set)]
    read_tokens = {
        part_name: state.access(part_name).read_token
        for part_name in names
        if state.access(part_name).members_only
    }
    needs_no_token = not read_tokens and (bool(names) or is_officer)
    if not (reader.sees_all or needs_no_token or any(map(reader.has, read_tokens.values()))):
        return None

    views = [find(state, part_name, INSIDER) for part_name in names]
    return SetView(
        election_set,
        parts=[view for view in views if view is not None],
        read_tokens=read_tokens,
        unannounced=[part.name for part in election_set.terms.parts if is_waiting(state, part)],
    )
