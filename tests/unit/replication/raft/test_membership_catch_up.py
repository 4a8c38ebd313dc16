"""A member whose disk was lost comes back (defect 23)."""

from dataclasses import replace

from quorate_replication.transport.messages import (
    AppendEntries,
    ReadIndex,
    RequestReadIndex,
    RequestVote,
    Standing,
    Vote,
)
from support.raft.single_raft_node import Lone, MakeLone, entry


def hear(member: Lone, *indexes: int, committed: int) -> None:
    last = member.log[-1]
    entries = tuple(entry(index, 1) for index in indexes)
    member.receive("n2", AppendEntries(1, committed, last.index, last.term, entries))


def joining(lone: MakeLone) -> Lone:
    """Return a member with a new disk that has heard the leader for long enough."""
    member = lone(standing=Standing.REPLACING)
    member.membership.save_config(replace(member.roster, number=1))  # told by the leader's log
    for _ in range(60):
        member.pass_time(0.1)
        hear(member, committed=1)
    return member


def test_a_new_disk_votes_once_it_has_applied_its_read_index(lone: MakeLone) -> None:
    member = joining(lone)
    question = member.sent(RequestReadIndex, "n2")[-1]
    member.receive("n2", ReadIndex(question.id, 4))
    hear(member, 2, 3, committed=3)
    assert not member.member.status.votes
    hear(member, 4, committed=4)
    assert member.member.status.votes
    member.receive("n3", RequestVote(2, 9, 1, transfer=True))
    assert member.sent(Vote) == [Vote(2)]


def test_a_new_disk_keeps_its_standing_after_a_restart(lone: MakeLone) -> None:
    member = joining(lone)
    member.receive("n2", ReadIndex(member.sent(RequestReadIndex)[-1].id, 1))
    assert member.member.status.votes
    member.reopen()
    assert member.member.status.votes


def test_a_new_disk_waits_until_old_candidates_have_given_up(lone: MakeLone) -> None:
    member = lone(standing=Standing.REPLACING)
    for _ in range(20):
        member.pass_time(0.1)
        hear(member, committed=1)
    assert member.sent(RequestReadIndex) == []


def test_a_new_disk_asks_again_when_there_is_no_read_index(lone: MakeLone) -> None:
    member = joining(lone)
    member.member.disconnected("n2")
    member.member.connected("n2")
    ask_again(member)


def test_a_new_disk_asks_again_when_the_answer_is_lost(lone: MakeLone) -> None:
    member = joining(lone)
    ask_again(member)


def ask_again(member: Lone) -> None:
    member.forget()
    for _ in range(40):
        member.pass_time(0.1)
        hear(member, committed=1)
    assert member.sent(RequestReadIndex, "n2")
    assert not member.member.status.votes
