"""What a member says when it dials, and whether a caller has a place among the members.

Nothing here is kept: `membership` does that, and has the rules.
"""

from dataclasses import replace

from quorate_replication.roster import FORMAT, Roster
from quorate_replication.storage.member.member_file import Member
from quorate_replication.wire.messages import Hello, Refusal, Standing

WITHOUT_STARTS, STARTS = 1, 2
"""What programs read that greet as the first versions of the protocol do; see `wire.limits`."""


def hello_of(member: Member, run: bytes, peer: str, reads: int) -> Hello:
    """Return a member's greeting in this `run`, for a peer that `reads` that format."""
    hello = Hello(member.cluster_id, member.name, member.incarnation, member.standing)
    if reads >= STARTS:
        hello = replace(hello, starts=member.starts, run=run)
    if reads > STARTS:
        hello = replace(hello, format=FORMAT, former=_former(member, peer))
    return hello


def _former(member: Member, peer: str) -> tuple[bytes, ...]:
    """Return the runs by which a peer may know this disk; an answer may have been lost."""
    known = member.known.get(peer)
    if known is None or not known.answered:
        return ()
    return (known.answered, *member.runs[:-1])


def format_of(hello: Hello) -> int:
    """Return the newest format that a caller reads, by its greeting."""
    return hello.format or (STARTS if hello.starts else WITHOUT_STARTS)


def refusal_of(member: Member, hello: Hello, current: Roster, applied: Roster) -> Refusal | None:
    """Return why a caller has no place among us; None if it has, or knows better than we."""
    if hello.cluster_id != member.cluster_id:
        return Refusal.WRONG_CLUSTER
    if hello.name == member.name:
        return Refusal.NOT_A_MEMBER
    if current.format > max(hello.format, STARTS):
        return Refusal.TOO_OLD if hello.format else Refusal.NOT_A_MEMBER
    if hello.roster > current.number:
        return None
    seat = current.get(hello.name) or applied.get(hello.name)
    new = hello.standing is Standing.REPLACING
    if seat is not None and (new or hello.roster >= seat.since):
        return None
    if seat is not None and hello.standing is Standing.ASKING:
        return Refusal.OTHER_INCARNATION  # an emptied disk, not one of a former seat
    was_one = not new and hello.format and hello.roster <= applied.number > 0
    return Refusal.REMOVED if was_one else Refusal.NOT_A_MEMBER
