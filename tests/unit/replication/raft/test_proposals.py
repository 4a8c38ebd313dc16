"""Proposals: into the log once, and back with a true outcome (defect 17)."""

import pytest

from quorate_replication.engine import Committed, Dropped, Indeterminate, ProposalResult
from quorate_replication.raft import proposals
from quorate_replication.state.outcome import Outcome
from quorate_replication.transport.messages import (
    MAX_PROPOSAL_BYTES,
    AppendEntries,
    AppendReply,
    Entry,
    NotProposed,
    Propose,
    Proposed,
)
from support.raft.single_raft_node import Lone, MakeLone, batch, entry, registration

ANN = batch(registration("ann"))


def propose(member: Lone, command: bytes = ANN) -> list[ProposalResult]:
    """Propose, and return the list that its result will be in."""
    results: list[ProposalResult] = []
    member.member.proposals.propose(command, results.append)
    member.step()
    return results


def test_an_entry_that_a_majority_has_is_committed_with_its_outcomes(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    results = propose(member)
    assert results == []
    member.receive("n3", AppendReply(2, member.log[-1].index + 1, success=True, reset=False))
    assert results == [Committed([Outcome.ACCEPTED])]
    assert "ann" in {voter.name for voter in member.machine.state.roll}


def test_a_proposal_without_a_leader_is_dropped(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    assert isinstance(propose(member)[0], Dropped)
    assert len(member.log) == 2


def test_a_follower_forwards_a_proposal_and_answers_once_it_is_applied(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    results = propose(member)
    (sent,) = member.sent(Propose, "n2")
    assert (sent.term, sent.entry) == (1, ANN)
    member.receive("n2", Proposed(sent.id, 3, 1))
    member.receive("n2", AppendEntries(1, 2, 2, 1, (Entry(b"\0" + ANN, 3, 1),)))
    assert results == []
    member.receive("n2", AppendEntries(1, 3, 3, 1))
    assert results == [Committed([Outcome.ACCEPTED])]


def test_a_proposal_whose_index_another_entry_took_is_dropped(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    results = propose(member)
    member.receive("n2", Proposed(member.sent(Propose)[0].id, 3, 1))
    member.member.proposals.applied(3, 2, [])
    assert [type(result) for result in results] == [Dropped]


def test_a_proposal_that_the_leader_refuses_is_dropped(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    results = propose(member)
    member.receive("n2", NotProposed(member.sent(Propose)[0].id))
    assert [type(result) for result in results] == [Dropped]


def test_a_proposal_is_indeterminate_when_the_connection_to_the_leader_breaks(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    results = propose(member)
    member.member.disconnected("n2")
    assert [type(result) for result in results] == [Indeterminate]


def test_a_proposal_is_indeterminate_when_leadership_is_lost(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    results = propose(member)
    member.receive("n2", AppendReply(9, 0, success=False, reset=False))
    assert [type(result) for result in results] == [Indeterminate]


def test_a_proposal_that_a_snapshot_has_passed_is_indeterminate(lone: MakeLone) -> None:
    member = lone(0, 1, 1, term=1, committed=3)
    member.follow("n2", 1)
    results = propose(member)
    member.receive("n2", Proposed(member.sent(Propose)[0].id, 3, 1))
    assert [type(result) for result in results] == [Indeterminate]


def test_a_reply_to_an_earlier_process_matches_no_proposal(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    results = propose(member)
    member.receive("n2", NotProposed(1))
    assert results == []


def test_a_forwarded_proposal_of_another_term_is_refused(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    before = len(member.log)
    member.receive("n3", Propose(1, 7, ANN))
    assert len(member.log) == before
    assert member.sent(NotProposed, "n3") == [NotProposed(7)]


def test_a_forwarded_proposal_of_this_term_is_taken(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    member.receive("n3", Propose(2, 7, ANN))
    assert member.log[-1].command == b"\0" + ANN
    assert member.sent(Proposed, "n3") == [Proposed(7, member.log[-1].index, 2)]


def test_a_stopping_leader_refuses_proposals(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    member.member.transfer_leadership()
    assert isinstance(propose(member)[0], Dropped)
    member.receive("n3", Propose(2, 7, ANN))
    assert member.sent(NotProposed, "n3") == [NotProposed(7)]


def test_a_leader_limits_its_uncommitted_entries(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(proposals, "MAX_UNCOMMITTED", 10)
    member = lone(0, 1, term=1)
    member.lead()
    results = [result for _ in range(20) for result in propose(member)]
    assert len(member.log) < 15
    assert {type(result) for result in results} == {Dropped}


def test_a_callback_that_raises_applies_nothing_twice(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()

    def broken(_result: ProposalResult) -> None:
        raise RuntimeError("the loop is closed")

    member.member.proposals.propose(batch(registration("ann"), registration("ann")), broken)
    after = propose(member, batch(registration("bob")))
    member.receive("n3", AppendReply(2, member.log[-1].index + 1, success=True, reset=False))
    assert after == [Committed([Outcome.ACCEPTED])]
    assert member.member.raft.applied_index == member.log[-1].index


def test_the_leader_sends_new_entries_at_once(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    propose(member)  # and no time passes
    assert [m.entries for m in member.sent(AppendEntries, "n3") if m.entries][-1] == (
        member.log[-1],
    )


def test_entries_are_split_into_messages_that_fit_a_frame(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    large = [Entry(b"\0" + bytes(200_000), index, 1) for index in range(3, 23)]
    for each in large:
        member.journal.append(each)
    member.reopen()
    member.step()
    member.lead()
    member.receive("n2", AppendReply(2, 2, success=False, reset=True))
    sizes = [sum(len(each.command) for each in m.entries) for m in member.sent(AppendEntries, "n2")]
    assert max(sizes) < 1 << 20


def test_a_follower_that_does_not_acknowledge_is_not_sent_everything(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    for index in range(3, 103):
        member.journal.append(Entry(b"\0" + bytes(200_000), index, 1))
    member.reopen()
    member.step()
    member.lead()
    member.receive("n2", AppendReply(2, 2, success=False, reset=True))
    member.pass_time(1)
    under_way = sum(len(e.command) for m in member.sent(AppendEntries, "n2") for e in m.entries)
    assert 0 < under_way < 6 << 20


def test_sending_resumes_at_the_same_index_when_a_connection_has_room_again(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    member.network.full.add("n3")
    propose(member)
    member.network.full.clear()
    member.pass_time(0.02)
    assert [m.entries for m in member.sent(AppendEntries, "n3") if m.entries] == [(member.log[-1],)]


def test_an_entry_of_a_kind_that_we_never_write_stops_the_node(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    pickled = Entry(b"\x03\x80\x04N.", 3, 1)  # a pickle of PySyncObj's
    member.journal.append(pickled)
    member.reopen()
    with pytest.raises(Exception, match="no kind that we write"):
        member.receive("n2", AppendEntries(1, 3, 3, 1))


def test_entries_apply_once_across_a_restart(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.receive("n2", AppendEntries(1, 3, 2, 1, (Entry(b"\0" + ANN, 3, 1), entry(4, 1))))
    member.reopen()
    member.receive("n2", AppendEntries(1, 4, 4, 1))
    assert [voter.name for voter in member.machine.state.roll] == ["ann"]
    assert member.member.raft.applied_index == 4


@pytest.mark.parametrize("size", [0, MAX_PROPOSAL_BYTES + 1])
def test_an_empty_or_oversized_entry_is_dropped(lone: MakeLone, size: int) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    assert propose(member, bytes(size)) == [
        Dropped(f"an entry has 1 to {MAX_PROPOSAL_BYTES} bytes")
    ]


def test_a_proposal_that_cannot_be_forwarded_is_dropped(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.network.full.add("n2")
    assert propose(member) == [Dropped("the leader can't be reached")]


def test_a_reply_to_an_unknown_proposal_is_ignored(
    lone: MakeLone, caplog: pytest.LogCaptureFixture
) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n2", Proposed(7, 1, 0))
    member.receive("n2", NotProposed(7))
    assert "callback raised" not in caplog.text
