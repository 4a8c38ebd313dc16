"""The hook after each applied entry, and notifications to those who sign sealed ballots."""

from unittest.mock import Mock

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.raft.peer_rpc import RpcChannel
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    Entry,
    RpcRequest,
    RpcResponse,
)
from support.raft.single_raft_node import Lone, MakeLone
from support.sealed import SealedElection


def _member(lone: MakeLone, on_cast: Mock) -> tuple[Lone, list[bytes]]:
    """Return a member that has an open election, and two batches of n2 with a ballot each."""
    election = SealedElection()
    election.begin()
    member = lone(0, 1, term=1)
    member.on_cast = on_cast
    member.reopen()
    member.machine.state = election.state
    ballots = (election.casting(name, election.seal(name, [0]).cast) for name in ("ada", "bob"))
    batches = (
        pb.Batch(version=LATEST_FORMAT, proposer="n2", clock_us=election.now_us, commands=[each])
        for each in ballots
    )
    return member, [batch.SerializeToString() for batch in batches]


def test_a_leader_sends_a_commit_at_once_only_to_signers(lone: MakeLone) -> None:
    member, (batch, _) = _member(lone, Mock(return_value=["n1", "n3", "no member"]))
    member.lead()
    member.member.proposals.propose(batch, lambda _: None)
    member.step()
    member.forget()
    last = member.log[-1]
    member.receive("n2", AppendReply(last.term, last.index + 1, success=True, reset=False))
    assert [each.commit_index for each in member.sent(AppendEntries, "n3")] == [last.index]
    assert member.sent(AppendEntries, "n2") == []


def test_the_cast_hook_gets_the_proposer_and_the_apply_lag(lone: MakeLone) -> None:
    on_cast = Mock(return_value=[])
    member, batches = _member(lone, on_cast)
    entries = tuple(Entry(b"\0" + batch, index, 1) for index, batch in enumerate(batches, 3))
    member.receive("n3", AppendEntries(1, 104, 2, 1, entries))
    received = [(call.args[0].proposer, call.args[1]) for call in on_cast.call_args_list]
    assert received == [("n2", 101), ("n2", 100)]


async def test_a_notification_is_sent_as_a_response_with_id_0() -> None:
    here, there, sent = RpcChannel(), RpcChannel(), list[RpcRequest | RpcResponse]()
    here.send_here = lambda _peer, message: sent.append(message)
    there.on_notification = Mock()
    here.notify("n2", b"signed")
    assert sent == [RpcResponse(0, b"signed")]
    there.received("n1", sent[0])
    there.on_notification.assert_called_once_with("n1", b"signed")
