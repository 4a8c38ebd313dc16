"""ReadIndex: a stale or isolated member never says that it is current (defect 16)."""

import pytest

from quorate_replication.raft import read_index
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    ConfirmLeader,
    LeaderConfirmed,
    NoReadIndex,
    ReadIndex,
    RequestReadIndex,
    Standing,
)
from support.raft.single_raft_node import Lone, MakeLone, entry


def leading(lone: MakeLone) -> Lone:
    """Return a leader that has committed an entry of its own term."""
    member = lone(0, 1, term=1)
    member.lead()
    member.receive("n2", AppendReply(2, member.log[-1].index + 1, success=True, reset=False))
    member.forget()
    return member


def ask(member: Lone) -> list[bool]:
    reported: list[bool] = []
    member.member.reads.read_index(reported.append)
    member.step()
    return reported


def test_a_leader_answers_once_a_majority_still_follows_it(lone: MakeLone) -> None:
    member = leading(lone)
    reported = ask(member)
    assert reported == []
    (round_,) = {m.round for m in member.sent(ConfirmLeader)}
    member.receive("n3", LeaderConfirmed(2, round_))
    assert reported == [True]


def test_a_confirmation_from_before_the_read_does_not_count(lone: MakeLone) -> None:
    member = leading(lone)
    first = ask(member)
    round_ = member.sent(ConfirmLeader)[-1].round
    second = ask(member)
    member.receive("n3", LeaderConfirmed(2, round_))
    assert (first, second) == ([True], [])


def test_a_confirmation_of_another_term_does_not_count(lone: MakeLone) -> None:
    member = leading(lone)
    reported = ask(member)
    member.receive("n3", LeaderConfirmed(1, 99))
    assert reported == []


def test_one_confirmation_is_no_majority_of_five(lone: MakeLone) -> None:
    member = lone(0, 1, term=1, names=("n1", "n2", "n3", "n4", "n5"))
    member.lead()
    for peer in ("n2", "n3"):
        member.receive(peer, AppendReply(2, member.log[-1].index + 1, success=True, reset=False))
    reported = ask(member)
    round_ = member.sent(ConfirmLeader)[-1].round
    member.receive("n3", LeaderConfirmed(2, round_))
    member.receive("n3", LeaderConfirmed(2, round_))
    assert reported == []
    member.receive("n5", LeaderConfirmed(2, round_))
    assert reported == [True]


def test_a_new_leader_answers_only_after_an_entry_of_its_own_term_is_committed(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    reported = ask(member)
    assert member.sent(ConfirmLeader) == []
    member.receive("n2", AppendReply(2, member.log[-1].index + 1, success=True, reset=False))
    member.receive("n2", LeaderConfirmed(2, member.sent(ConfirmLeader)[-1].round))
    assert reported == [True]


def test_a_leader_that_steps_down_answers_that_it_has_no_read_index(lone: MakeLone) -> None:
    member = leading(lone)
    reported = ask(member)
    member.receive("n3", AppendReply(9, 0, success=False, reset=False))
    assert reported == [False]


def test_a_leader_that_is_cut_off_answers_no_read(lone: MakeLone) -> None:
    member = leading(lone)
    reported = ask(member)
    member.pass_time(1.2)
    assert reported == [False]


def test_a_lost_round_of_confirmation_is_sent_again(lone: MakeLone) -> None:
    member = leading(lone)
    reported = ask(member)
    member.forget()
    member.pass_time(0.2)
    member.receive("n3", LeaderConfirmed(2, member.sent(ConfirmLeader, "n3")[-1].round))
    assert reported == [True]


def test_a_forwarded_read_without_an_answer_times_out(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = ask(member)
    hear_for(member, 12)
    assert reported == [False]


def test_a_read_whose_index_is_never_applied_times_out(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = ask(member)
    member.receive("n2", ReadIndex(member.sent(RequestReadIndex)[0].id, 900))
    hear_for(member, 12)
    assert reported == [False]


def test_too_many_reads_are_rejected_and_others_answered(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(read_index, "MAX_WAITING", 5)
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = [ask(member) for _ in range(7)]
    assert reported == [[], [], [], [], [], [False], [False]]
    for question in member.sent(RequestReadIndex):
        member.receive("n2", ReadIndex(question.id, 900 if question.id % 2 else 1))
    assert ask(member) == []


def hear_for(member: Lone, seconds: float) -> None:
    for _ in range(round(seconds / 0.1)):
        member.pass_time(0.1)
        last = member.log[-1]
        member.receive("n2", AppendEntries(1, 1, last.index, last.term))


def test_a_follower_asks_the_leader_and_waits_until_it_has_applied_that_much(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = ask(member)
    (question,) = member.sent(RequestReadIndex, "n2")
    member.receive("n2", ReadIndex(question.id, 3))
    assert reported == []
    member.receive("n2", AppendEntries(1, 3, 2, 1, (entry(3, 1),)))
    assert reported == [True]


def test_a_forwarded_read_fails_if_the_leader_has_no_read_index(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = ask(member)
    member.receive("n2", NoReadIndex(member.sent(RequestReadIndex)[0].id))
    assert reported == [False]


def test_a_forwarded_read_fails_when_the_leader_is_lost(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = ask(member)
    member.member.disconnected("n2")
    assert reported == [False]


def test_without_a_leader_there_is_no_read_index(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    assert ask(member) == [False]


def test_a_followers_read_index_is_the_commit_index_at_its_request(
    lone: MakeLone,
) -> None:
    member = leading(lone)
    committed = member.member.raft.commit_index
    member.receive("n3", RequestReadIndex(2, 5))
    member.receive("n2", LeaderConfirmed(2, member.sent(ConfirmLeader)[-1].round))
    assert member.sent(ReadIndex, "n3") == [ReadIndex(5, committed)]


def test_a_read_request_of_another_term_gets_no_index(lone: MakeLone) -> None:
    member = leading(lone)
    member.receive("n3", RequestReadIndex(1, 5))
    assert member.sent(NoReadIndex, "n3") == [NoReadIndex(5)]


def test_a_follower_confirms_only_the_leader_that_it_follows(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n3", ConfirmLeader(1, 4))
    member.receive("n2", ConfirmLeader(0, 4))
    assert member.sent(LeaderConfirmed) == []
    member.receive("n2", ConfirmLeader(1, 4))
    assert member.sent(LeaderConfirmed, "n2") == [LeaderConfirmed(1, 4)]


def test_a_member_with_a_new_disk_confirms_nobody(lone: MakeLone) -> None:
    member = lone(standing=Standing.REPLACING)
    member.receive("n2", AppendEntries(1, 1, 1, 0))
    member.receive("n2", ConfirmLeader(1, 4))
    assert member.sent(LeaderConfirmed) == []


def test_a_read_writes_nothing(lone: MakeLone) -> None:
    member = leading(lone)
    before = (len(member.log), member.journal.dirty)
    ask(member)
    member.receive("n3", LeaderConfirmed(2, member.sent(ConfirmLeader)[-1].round))
    assert (len(member.log), member.journal.dirty) == before


def test_a_read_that_cannot_be_forwarded_fails_at_once(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.network.full.add("n2")
    assert ask(member) == [False]


def test_a_leader_that_steps_down_fails_a_followers_open_request(lone: MakeLone) -> None:
    member = leading(lone)
    member.receive("n3", RequestReadIndex(2, 7))
    member.receive("n2", AppendReply(3, 0, success=False, reset=False))
    assert member.sent(NoReadIndex, "n3") == [NoReadIndex(7)]
    assert member.sent(ReadIndex) == []


def test_a_follower_gives_no_read_index(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n3", RequestReadIndex(1, 7))
    assert member.sent(NoReadIndex, "n3") == [NoReadIndex(7)]


def test_a_leader_with_too_many_reads_refuses_a_followers(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(read_index, "MAX_WAITING", 1)
    member = leading(lone)
    ask(member)
    member.receive("n3", RequestReadIndex(2, 7))
    assert member.sent(NoReadIndex, "n3") == [NoReadIndex(7)]


def test_an_answer_to_another_request_releases_no_read(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    reported = ask(member)
    member.receive("n2", ReadIndex(member.sent(RequestReadIndex)[-1].id + 1, 1))
    assert reported == []
