"""Small work on a sealed election runs in a thread, and gives what the child process gives."""

import asyncio

import pytest

from quorate_node.counting import work
from quorate_node.sealed.record import documents
from quorate_node.sealed.record.blobs import StoreError
from quorate_node.sealed.record.uploads import Opened
from quorate_record.formats import archive
from support import trust
from support.fakes.record_node import keeper, record
from support.processes.started import record_started
from support.state.replay import Replay


@pytest.mark.long
@pytest.mark.parametrize(
    ("limit", "processes"),
    [(None, 0), ((work, "MAX_STEPS_IN_THREAD"), 1), ((documents, "MAX_BYTES_IN_THREAD"), 2)],
    ids=["small", "expensive count", "large files"],
)
def test_only_large_work_starts_a_process(tmp_path, monkeypatch, limit, processes):
    if limit:
        monkeypatch.setattr(*limit, 0)
    started, replay = record_started(monkeypatch), Replay()
    node = keeper(tmp_path, replay)
    for layer in (1, 2, 3):
        for weight in (1, 3):
            opened(node, layer, weight)
    for reached in replay.stages():
        if reached == "layer 3":
            asyncio.run(node.documents.outcome(replay.e))
    assert record(node, replay.e) == trust.record()
    assert len(started) == processes


def opened(node, layer, weight):
    names = (archive.list_name(layer, weight), archive.account_name(layer, weight))
    return Opened(weight, *(node.store.put([trust.member(name)]) for name in names))


def test_only_a_large_opening_is_verified_in_a_process(tmp_path, monkeypatch):
    def hand_in(folder):
        replay = Replay()
        node = keeper(folder, replay)
        assert "board" in replay.stages()  # which stops there
        files = [opened(node, 1, weight) for weight in (1, 3)]
        return asyncio.run(node.openings.accept(replay.e, 1, files))

    started = record_started(monkeypatch)
    step = hand_in(tmp_path)
    assert started == []
    monkeypatch.setattr(documents, "MAX_BYTES_IN_THREAD", 0)
    assert hand_in(tmp_path) == step  # the board is stored already
    assert len(started) == 1


@pytest.mark.long
async def test_failing_task_gives_the_same_error_in_a_thread_and_in_a_process(tmp_path):
    builder = keeper(tmp_path, Replay()).documents
    for in_thread in (True, False):
        with pytest.raises(StoreError, match="the work on an election's board failed"):
            await builder.run("board", in_thread=in_thread, e="", rows="")
