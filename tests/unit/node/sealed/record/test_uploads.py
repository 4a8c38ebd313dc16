"""Uploads are limited by the size of their input."""

from collections.abc import AsyncIterator, Iterable
from pathlib import Path

import pytest

from quorate_node.errors import Refusal
from quorate_node.sealed.record.blobs import Blob, BlobStore
from quorate_node.sealed.record.uploads import Opened, receive_files
from quorate_proto.v1.record_pb2 import PutOpeningRequest as Part
from quorate_record.formats import archive
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.storage.disk import OsDisk
from support import trust
from support.state.replay import Replay


@pytest.fixture(scope="module")
def sealed() -> SealedBox:
    """Return an election whose board stands."""
    replay = Replay()
    for stage in replay.stages():
        if stage == "board":
            break
    election = replay.state.sealed(replay.e)
    assert election is not None
    return election.box


async def sent(parts: Iterable[Part]) -> AsyncIterator[Part]:
    for part in parts:
        yield part


def file(weight: int, content: bytes, *, is_list: bool) -> list[Part]:
    output = Part.File(weight=weight, is_list=is_list, size=len(content))
    pieces = (content[at : at + 100] for at in range(0, len(content), 100))
    return [Part(file=output), *(Part(data=piece) for piece in pieces)]


def honest(weight: int) -> list[Part]:
    entries = trust.member(archive.list_name(1, weight))
    account = trust.member(archive.account_name(1, weight))
    return [*file(weight, entries, is_list=True), *file(weight, account, is_list=False)]


async def test_an_upload_is_stored_in_chunks(sealed: SealedBox, tmp_path: Path) -> None:
    store, files = BlobStore(OsDisk(tmp_path)), list[Blob]()
    opened = await receive_files(sent(honest(1) + honest(3)), store, sealed, 1, files)
    assert opened == [Opened(1, *files[:2]), Opened(3, *files[2:])]
    assert store.read(opened[1].list.sha256) == trust.member(archive.list_name(1, 3))


LONG = bytes(10_000)
REFUSED = {
    "a list longer than all ballots": file(1, LONG, is_list=True),
    "an endless account": honest(1)[:9] + file(1, bytes(1 << 20), is_list=False),
    "an account without a list": file(1, b"{}", is_list=False),
    "a list without an account": file(1, b"", is_list=True),
    "weights that do not ascend": honest(3) + honest(1),
    "more weights than there are": [
        part for weight in range(1, 9) for is_list in (True, False)
        for part in file(weight, b"", is_list=is_list)
    ],
    "less than it says": file(1, bytes(400), is_list=True)[:-1],
    "more than it says": [*file(1, bytes(400), is_list=True), Part(data=b"more")],
    "bytes of no file": [Part(data=b"bytes")],
}  # fmt: skip


@pytest.mark.parametrize("parts", REFUSED.values(), ids=REFUSED)
async def test_a_malformed_upload_is_refused(
    parts: list[Part], sealed: SealedBox, tmp_path: Path
) -> None:
    store, files = BlobStore(OsDisk(tmp_path)), list[Blob]()
    with pytest.raises(Refusal):
        await receive_files(sent(parts), store, sealed, 1, files)
    assert set(OsDisk(tmp_path).names()) == {file.sha256.hex() for file in files}
