"""Lets the officers' workflows treat a set of elections as one.

A draft whose questions have groups is announced as a set: one election, a part, for each list of
groups. docs/internals/election-sets.md has the design.

Rule 1. A step on a set is that step on each part which still needs it. So repeating a step that was
        interrupted finishes it.
Rule 2. All parts end together, and are deleted together. Anything else may concern one part alone.
"""

import shlex
from collections.abc import Callable, Iterable, Sequence
from hashlib import sha256
from typing import Literal, NamedTuple, TypeVar

from quorate_client import ActionOutcome, ActionResult, Client, ElectionSet, ElectionState, NotFound
from quorate_client.election_sets import merge_parts
from quorate_common.messages import Message
from quorate_office.refusal import Refused
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

Step = Literal["extend", "close", "count", "confirm", "delete"]
T = TypeVar("T")
_RUNNING = {ElectionState.ANNOUNCED, ElectionState.OPEN}


class HalfDone(NamedTuple):
    """A step that has reached only `done` of the `total` parts that it is for."""

    step: Step
    done: int
    total: int


def find_set(client: Client, name: str) -> ElectionSet | None:
    """Return the set that has this name, or a part with this name."""
    try:
        is_part = bool(client.get_election(name).part_of)
    except NotFound:
        return client.find_set(name)
    return client.find_set(name) if is_part else None


def find_whole(client: Client, name: str) -> ElectionSet | None:
    """Return the set that has this very name."""
    try:
        client.get_election(name)
    except NotFound:
        return client.find_set(name)
    return None


def find_undivided(client: Client, name: str) -> ElectionSet | None:
    """Like `find_whole`, for a step of rule 2. Raises Refused for the name of a part."""
    election_set = find_set(client, name)
    if election_set is None or election_set.name == name:
        return election_set
    whole = election_set.name
    text = f"this is a part of {whole}; do that for the whole election"
    raise Refused("PART_OF_SET", Message(text, code="part-of-set", name=whole))


def election_or_set(client: Client, name: str) -> Election:
    """Return an election, or a set in the same form. Raises NotFound."""
    try:
        return client.get_election(name)
    except NotFound:
        if election_set := client.find_set(name):
            return election_set.as_election()
        raise


def standing_names(client: Client, name: str) -> list[str]:
    """Return the names of a set's parts that are not annulled, or else this name alone."""
    election_set = find_whole(client, name)
    parts = election_set.standing if election_set else []
    return [part.name for part in parts] or [name]


def is_whole_set(election: Election) -> bool:
    """Return whether this stands for a set, as `ElectionSet.as_election` makes it."""
    return bool(election.part_of) and election.part_of == election.name


def is_part(election: Election) -> bool:
    """Return whether this is one part of a set."""
    return election.part_of not in {"", election.name}


def is_blocked_in_set(entry: Voter) -> bool:
    """Return whether officers have taken the code of a part's entry. An erased one has no salt."""
    return bool(entry.salt) and entry.group != OWN_KEYS and not entry.code_check


def join_parts(client: Client, elections: Iterable[Election]) -> list[Election]:
    """Return a list of elections with each set in the place of its first part, and no other."""
    parts_by_name = dict[str, list[Election]]()
    for election in elections:
        parts_by_name.setdefault(election.part_of or election.name, []).append(election)
    joined = list[Election]()
    for name, parts in parts_by_name.items():
        election_set = client.find_set(name) if parts[0].part_of else None
        joined += [merge_parts(name, election_set.terms, parts)] if election_set else parts
    return joined


def interrupted_sets(
    client: Client, elections: Iterable[Election], drafts: Iterable[str]
) -> list[ElectionSet]:
    """Return the sets that lack parts, among those of `elections` and those named in `drafts`."""
    names = {election.part_of for election in elections if election.part_of}.union(drafts)
    interrupted = list[ElectionSet]()
    for name in sorted(names):
        election_set = client.find_set(name)
        if election_set is not None and election_set.unannounced:
            interrupted.append(election_set)
    return interrupted


def require_announced(election_set: ElectionSet) -> None:
    """Raise Refused while an interrupted announcement has left some parts."""
    if election_set.unannounced:
        raise Refused("NOT_ANNOUNCED", describe_interrupted(election_set))


def describe_interrupted(election_set: ElectionSet) -> Message:
    """Return what an interrupted announcement has left, and how to finish it."""
    name = election_set.name
    missing = len(election_set.unannounced)
    total = len(election_set.terms.parts)
    text = (
        f"the announcement of {name} was interrupted, and {missing} of its {total} ballots are "
        f"missing; finish it first: quorate election announce {shlex.quote(name)}"
    )
    return Message(text, code="set-interrupted", name=name, missing=missing, total=total)


def count_done(step: Step, parts: Sequence[T], is_done: Callable[[T], bool]) -> HalfDone | None:
    """Return how far a step has come, unless it is done for all parts or for none."""
    done = sum(map(is_done, parts))
    return HalfDone(step, done, len(parts)) if 0 < done < len(parts) else None


def half_done_while_running(standing: Sequence[Election]) -> HalfDone | None:
    """Return the close or the extension that has reached only some of a set's standing parts."""
    ends_us = [part.end_time.ToMicroseconds() for part in standing if part.state in _RUNNING]
    closing = count_done("close", standing, lambda part: part.state not in _RUNNING)
    return closing or count_done("extend", ends_us, lambda end_us: end_us == max(ends_us))


def about_part(part_name: str, message: str) -> Message:
    """Return a warning or an error with the name of the part that it is about."""
    return Message(f"{part_name}: {message}", code="about-part", name=part_name, reason=message)


def for_each_part(
    parts: Iterable[Election],
    step: Callable[[str, bytes | None], ActionResult],
    action_id: bytes | None = None,
) -> ActionResult:
    """Do a step on each part, up to the first refusal. It gets a name and an action id."""
    for part in parts:
        own_id = None
        if action_id is not None:
            own_id = sha256(action_id + part.electorate).digest()[:ID_BYTES]
        result = step(part.name, own_id)
        if result.outcome not in {ActionOutcome.DONE, ActionOutcome.ANNULLED}:
            return result
    return ActionResult(ActionOutcome.DONE)
