"""The child process that counts one election, at low priority, without blocking the node.

Standard input has the definition, its `CountFacts` as JSON, and the answers in snapshot
format. Each part has a 4-byte length prefix. The result goes to standard output.

The result is canonical JSON: the same bytes for node and auditor.
"""

import json
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from struct import Struct
from typing import BinaryIO

from quorate_counting.answers import Profile
from quorate_counting.definition import Definition
from quorate_counting.rules import Headcount, Presence
from quorate_proto.internal.snapshot_pb2 import ProfileChunk
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_replication.state.ballot_box.contest import (
    CountFacts,
    parse_definition,
    profile_layout,
)
from quorate_replication.state.paper import PaperTotals


def result_of(
    definition: bytes, terms: Definition, profiles: Sequence[Profile], facts: CountFacts
) -> bytes:
    """Count every question of an election. `terms` is the parsed `definition`.

    `profiles` are those of `profile_layout`.

    Lots are seeded with the hash of the definition, which is fixed, and the hash of all answers,
    which nobody knows before the last ballot.
    """
    named = sha256(definition).digest()
    by_question = [list[Profile]() for _ in terms.questions]
    for (place, _), profile in zip(profile_layout(terms), profiles, strict=True):
        by_question[place].append(profile)
    counted = [
        facts.count_question(terms, question, own, named).as_json(question)
        for question, own in zip(terms.questions, by_question, strict=True)
    ]
    return encode_result(named, terms, counted, facts.voted, facts.electorate, facts.paper)


def encode_result(  # noqa: PLR0913, PLR0917 - one for each part
    named: bytes,
    terms: Definition,
    counted: Sequence[Mapping[str, object]],
    voted: Headcount,
    electorate: Headcount,
    paper: PaperTotals | None = None,
) -> bytes:
    """Return the result of the election whose definition has the hash `named`.

    Only a definition of version 2 states the electorate. If it uses no weights, all of them are 1.
    """
    fields = {"definition": to_base64(named), "questions": list(counted), "voted": voted.voters}
    if paper is not None:
        fields["paper"] = paper._asdict()
    if terms.version == 1:
        return to_json(fields)
    if not terms.uses_weights:
        voted, electorate = (Headcount(each.voters, each.voters) for each in (voted, electorate))
    return to_json(fields | {"electorate": electorate._asdict(), "voted_weight": voted.weight})


LENGTH = Struct("<I")
NICE = 10


def main() -> None:
    """Count the election on standard input."""
    with suppress(OSError):  # a sandbox may forbid it
        os.nice(NICE)
    parts = _parts(sys.stdin.buffer)
    definition = next(parts)
    facts = _read_facts(next(parts))
    terms = parse_definition(definition)
    profiles = [dict[bytes, int]() for _ in profile_layout(terms)]
    for part in parts:
        chunk = ProfileChunk.FromString(part)
        profiles[chunk.question].update((each.packed, each.weight) for each in chunk.entries)
    sys.stdout.buffer.write(result_of(definition, terms, profiles, facts))


def _read_facts(written: bytes) -> CountFacts:
    # A running node of release 0.2 starts this module once its package is upgraded. It sends only
    # the number of ballots, which is all that its elections need.
    if written.isdigit():
        return CountFacts(Headcount(int(written), int(written)), Headcount(), {})
    voted, electorate, withdrawn, attendance, *rest = json.loads(written)
    presence = Presence(*(Headcount(*each) for each in attendance)) if attendance else None
    paper = PaperTotals(*rest[0]) if rest and rest[0] else None  # release 0.3 sends no `rest`
    return CountFacts(Headcount(*voted), Headcount(*electorate), withdrawn, presence, paper)


def _parts(stream: BinaryIO) -> Iterator[bytes]:
    while head := stream.read(LENGTH.size):
        yield stream.read(LENGTH.unpack(head)[0])


if __name__ == "__main__":
    main()
