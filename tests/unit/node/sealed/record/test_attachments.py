"""A node's limits on attachments, and how long it keeps them."""

from pathlib import Path

import pytest

from quorate_node.errors import Refusal
from quorate_node.sealed.record import attachments
from quorate_node.sealed.record.blobs import GC_GRACE_S
from quorate_record.formats.signed_messages import Head
from quorate_replication.state.roll.freezes import Freeze
from support.fakes.record_node import keeper
from support.state.replay import Replay


async def test_attachment_beyond_the_total_limit_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(attachments, "MAX_TOTAL_BYTES", 10)
    node = keeper(tmp_path, Replay())
    first = await node.attachments.put(b"123456", 1)
    assert await node.attachments.put(b"123456", 1) == first
    with pytest.raises(Refusal, match="would exceed"):
        await node.attachments.put(b"abcde", 1)
    node.store.drop([first], ())
    assert node.store.read(await node.attachments.put(b"abcde", 1)) == b"abcde"


async def test_an_upload_restarts_the_grace_period(tmp_path: Path) -> None:
    node = keeper(tmp_path, Replay())
    digest = await node.attachments.put(b"text", 1)
    node.store.collect_garbage((), 0)
    await node.attachments.put(b"text", 1)
    node.store.collect_garbage((), GC_GRACE_S)
    assert node.store.find(digest)


async def test_uploads_are_kept_while_a_sealed_election_is_set_up(tmp_path: Path) -> None:
    replay = Replay()
    node = keeper(tmp_path, replay)
    digest = await node.attachments.put(b"text", 1)
    assert not await node.attachments.awaited()
    replay.state.freezes.begin(b"another election", Freeze(Head(0, b"")))
    assert await node.attachments.awaited() == {digest}
