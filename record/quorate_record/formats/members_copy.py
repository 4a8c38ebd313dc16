"""The members' copy of a record, which has hashes in place of the opened votes.

The board says who has which weight, and each weight is opened apart. So the last list of a rare
weight would show how its few voters voted.

Rule 1: a record has a members' copy if its definition has several weights, and its board opens one
with fewer than `MIN_BALLOTS_IN_PUBLIC` ballots. Until the last layer is opened, the copy is the
same as the full record.
Rule 2: it replaces every list of the last layer. With only some replaced, the totals would give the
others away.
Rule 3: the hashes are the list's Merkle leaves, in order, so the trustee's signature covers them.
The 160 random bits of each vote's tracker prevent guessing.
Rule 4: weights are never merged, or a key holder could swap ballots between them unseen.
"""

from collections.abc import Iterable

from quorate_proto.signing import merkle
from quorate_record.formats.definition import Definition
from quorate_record.formats.tally import split_entries

MIN_BALLOTS_IN_PUBLIC = 10


def is_needed(definition: Definition, ballot_counts: Iterable[int]) -> bool:
    """Return whether a record has a members' copy, given the ballots of each opened weight."""
    has_several_weights = len(definition.classes) > 1
    return has_several_weights and any(count < MIN_BALLOTS_IN_PUBLIC for count in ballot_counts)


def hashes_of(definition: Definition, last_list: bytes) -> bytes:
    """Return the content of the file that replaces a list. Raises ValueError."""
    entries = split_entries(last_list, definition.entry_bytes(len(definition.trustees)))
    return b"".join(map(merkle.leaf, entries))
