"""Counts the signed roll's voters by group and weight."""

from collections import Counter
from collections.abc import Collection
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path

from quorate_client import Client, LocalError
from quorate_client.errors import local_error
from quorate_client.sealed.definition import VoterCounts, replay_roll, weights_in
from quorate_common import sample_members
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.directory import Directory
from quorate_office.roll.shares.reading import Scale
from quorate_office.roll.shares.units import share_settings

_MIN_LIKENESS = 0.75
"""Two swapped letters in a word of four are just within this."""


def count_voters(client: Client, folder: Path | None = None) -> VoterCounts:
    """Count the signed roll's voters, by group and weight.

    The folder's code list has a copy of the roll, which is quick to count. Without one, this
    replays the roll's whole log.
    """
    if folder is not None:
        with suppress(LocalError):  # a damaged code list is no reason to hold up an election
            codes = codes_in(folder)
            if codes.exists:
                return Directory(client, codes).count_signed()
    return Counter(replay_roll(client.get_roll_log()).values())


def count_weights(
    client: Client, groups: Collection[str], folder: Path | None = None
) -> Counter[int]:
    """Return how many voters of these groups have each weight, as `count_voters` finds them."""
    return weights_in(count_voters(client, folder), groups)


def require_spelled_groups(groups: Collection[str], voters: VoterCounts) -> None:
    """Raise LocalError if one of `groups` has no voters, and resembles one that is left out."""
    known = {group for group, _ in voters}
    left_out = {group.casefold(): group for group in sorted(known.difference(groups))}
    for group in sorted(set(groups) - known):
        for match in get_close_matches(group.casefold(), left_out, n=1, cutoff=_MIN_LIKENESS):
            near = left_out[match]
            problem = f"nobody is in the group {group}; write {near} instead, or remove it"
            raise local_error(problem, code="group-misspelled", group=group, near=near)


def list_scale(directory: Directory) -> Scale:
    """Return the scale of the member list's shares, with their total as it is now."""
    counts = directory.count_signed(unsigned_too=True)
    groups = {group for group, _ in counts} - {sample_members.GROUP}
    return share_settings(directory.codes).scale(weights_in(counts, groups))
