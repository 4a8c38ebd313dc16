"""What a node knows of a member that does not answer: its receipt key, and since when."""

import asyncio
from dataclasses import replace

import pytest

from quorate_node.cluster import peers as peers_module
from quorate_node.cluster.peer_keys import NAME, PeerKeys
from quorate_node.cluster.peers import PeerMonitor
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_replication.cluster_config import ClusterMember
from quorate_replication.raft.peer_rpc import MAX_CONCURRENT_REQUESTS, RpcChannel
from quorate_replication.transport.messages import RpcRequest, RpcResponse

N2, OLD, NEW = ClusterMember("n2"), b"o" * 32, b"n" * 32


async def _poll_after_start(data, key, member=N2, cluster="club"):
    """Start a node, and return its status of a member that reports `key`, or is silent."""

    async def ask(*_):
        return None if key is None else NodeStatus(name="n2", receipt_key=key).SerializeToString()

    [status] = await PeerMonitor(lambda: [member], ask, int, 1, keys=PeerKeys(data, cluster)).poll()
    return status


async def test_the_last_reported_key_outlives_a_restart(tmp_path):
    for reported, kept in [(None, b""), (OLD, OLD), (b"", OLD), (NEW, NEW)]:
        await _poll_after_start(tmp_path, reported)
        assert (await _poll_after_start(tmp_path, None)).last_receipt_key == kept


@pytest.mark.parametrize("other", [{"member": replace(N2, since=5)}, {"cluster": "recovered"}])
async def test_the_key_of_a_replaced_member_or_another_cluster_is_not_reported(tmp_path, other):
    await _poll_after_start(tmp_path, OLD)
    assert not (await _poll_after_start(tmp_path, None, **other)).last_receipt_key


@pytest.mark.parametrize(
    "content",
    ["", "[]", '{"cluster": "club", "members": {"n2": [0, "ab"]}}', '{"cluster": "club"}'],
)
async def test_a_damaged_file_of_peer_keys_is_filled_again(tmp_path, content):
    (tmp_path / NAME).write_text(content)
    assert not (await _poll_after_start(tmp_path, None)).last_receipt_key
    await _poll_after_start(tmp_path, OLD)
    assert (await _poll_after_start(tmp_path, None)).last_receipt_key == OLD


async def test_a_failed_write_of_peer_keys_is_repeated(tmp_path, caplog):
    keys = PeerKeys(folder := tmp_path / "receipts", "club")
    for _ in range(2):
        await keys.put(N2, OLD)
    assert (keys.get(N2), caplog.text.count("cannot write")) == (OLD, 1)
    folder.mkdir()
    await keys.put(N2, OLD)
    assert PeerKeys(folder, "club").get(N2) == OLD


async def test_a_members_silence_is_the_time_of_failed_requests_since_its_last_response():
    loop, channel, ahead_s = asyncio.get_running_loop(), RpcChannel(), 0
    channel.send = lambda _peer, message: channel.unsent(message)
    time, lengths = loop.time, []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(loop, "time", lambda: time() + ahead_s)
        for pause_s in (100, 1, 2, 3600):  # the last: this node was frozen itself
            ahead_s += pause_s
            assert await channel.ask("n2", b"", 5) is None
            lengths.append(channel.silent_s("n2"))
    assert lengths == pytest.approx([0, 1, 3, 6], abs=0.9)
    assert channel.silent_s("n3") == 0
    channel.received("n2", RpcResponse(1, b"too late"))
    await asyncio.sleep(0)
    assert channel.silent_s("n2") == 0


@pytest.mark.parametrize(
    ("hangs", "silent_s", "is_asked"), [(True, 9, False), (True, 1, True), (False, 9, True)]
)
async def test_an_officer_does_not_wait_for_a_hung_member(monkeypatch, hangs, silent_s, is_asked):
    now_us, asked = 0, []

    async def ask(peer, _question, timeout_s):
        nonlocal now_us
        now_us += int(timeout_s * 1e6) * hangs
        asked.append(peer)

    monkeypatch.setattr(peers_module, "uptime_us", lambda: now_us)
    peers = PeerMonitor(lambda: [N2], ask, int, 1, silent_s=lambda _: silent_s)
    await peers.poll()
    assert [each.reachable for each in await peers.statuses()] == [False]
    await peers.poll()
    assert len(asked) == 2 + is_asked


async def test_requests_that_pile_up_from_one_member_leave_room_for_another():
    channel = RpcChannel()
    answered = asyncio.Queue()

    async def reply(question, _timeout_s):
        if question == b"stuck":
            await asyncio.Event().wait()
        return b"answer"

    channel.reply = reply
    channel.send = lambda peer, _response: answered.put_nowait(peer)
    for number in range(1, 2 * MAX_CONCURRENT_REQUESTS):
        channel.received("n2", RpcRequest(number, 60_000, b"stuck"))
    channel.received("n3", RpcRequest(1, 60_000, b"status"))
    assert await asyncio.wait_for(answered.get(), 20) == "n3"
