"""How many nodes a cluster may lose, in words and with advice for the operator."""

from collections.abc import Sequence
from dataclasses import dataclass

from quorate_proto.v1.members_pb2 import Member

_WORDS = ("none", "one", "two", "three", "four", "five", "six", "seven")
_ORDINALS = {3: "third", 5: "fifth", 7: "seventh", 9: "ninth"}  # then 11th, 13th, 15th


@dataclass(frozen=True, slots=True)
class FaultTolerance:
    """How many members may fail at once: `now`, and once all members are up and voting."""

    members: int
    once_complete: int
    now: int
    """Negative if there is no majority, so that no ballot is accepted."""
    summary: str


def fault_tolerance(members: Sequence[Member]) -> FaultTolerance:
    """Return the fault tolerance of a cluster with these members, which may include learners."""
    count = len(members)
    once_complete = _tolerated_failures(count)
    voters = [member for member in members if not member.learner]
    majority = len(voters) // 2 + 1
    available = len([member for member in voters if member.counts])
    noun = "members" if count > 1 else "member"
    summary = f"{count} {noun}: {in_words(once_complete)} may fail{_advice(count)}"
    return FaultTolerance(
        members=count, once_complete=once_complete, now=available - majority, summary=summary
    )


def _tolerated_failures(count: int) -> int:
    return (count - 1) // 2


def in_words(count: int) -> str:
    """Spell out a number of tolerated failures."""
    return _WORDS[count]


def _advice(count: int) -> str:
    """Return advice on a better number of members, or ""."""
    if count == 1:
        return "; add two"
    if count % 2 == 1:
        return ""
    ordinal = _ORDINALS.get(count + 1, f"{count + 1}th")
    if _tolerated_failures(count) == 0:
        return f"; add a {ordinal}"
    return f"; add a {ordinal} or remove one"
