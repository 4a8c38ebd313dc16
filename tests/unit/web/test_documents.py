"""A web server sends a document only as a download, and fetches it once for all its visitors."""

import asyncio
from hashlib import sha256
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from quorate_client import NotFound
from quorate_counting.publishing.markdown import with_links
from quorate_proto.v1.attachment_pb2 import Document
from quorate_web.server import attachments
from quorate_web.site.views.documents import download
from support.samples.documents import pdf

CONTENT = pdf(size=100_000)
DIGEST = sha256(CONTENT).digest()


@pytest.fixture
def ctx():
    """A visitor's request for the only document."""
    document = Document(file_name='Büro "1"; x.pdf', sha256=DIGEST, available=True)
    document.size = len(CONTENT)
    client = AsyncMock()
    client.list_documents.return_value = [document]
    client.get_document.return_value = CONTENT
    return SimpleNamespace(
        query={"name": "agm", "sha256": DIGEST.hex()}.get,
        client=client,
        site=SimpleNamespace(attachments=attachments.AttachmentCache()),
        show_message=lambda _title, status: SimpleNamespace(status_code=status),
    )


async def test_file_is_a_download_with_a_safe_name(ctx):
    response = await download(ctx)
    assert response.headers["Content-Disposition"] == (
        "attachment; filename=\"B_ro _1__ x.pdf\"; filename*=UTF-8''B%C3%BCro%20%221%22%3B%20x.pdf"
    )
    assert "default-src 'none'" in response.headers["Content-Security-Policy"]
    assert b"".join([chunk async for chunk in response.body_iterator]) == CONTENT


@pytest.mark.parametrize(("lag_s", "backoffs"), [(0, []), (0.002, [0.05]), (1, [0.25])])
async def test_download_gives_way_on_a_busy_machine(ctx, monkeypatch, lag_s, backoffs):
    chunks = (await download(ctx)).body_iterator
    readings = iter([0, attachments.CHUNK_PAUSE_S + lag_s])
    monkeypatch.setattr(attachments, "monotonic", lambda: next(readings))
    sleep = AsyncMock()
    monkeypatch.setattr(attachments, "asyncio", SimpleNamespace(sleep=sleep))
    assert CONTENT.startswith(await anext(chunks))
    await chunks.aclose()
    pauses = [call.args[0] for call in sleep.await_args_list]
    assert pauses == pytest.approx([attachments.CHUNK_PAUSE_S, *backoffs])


async def test_downloads_share_one_copy_also_after_its_eviction(ctx, monkeypatch):
    monkeypatch.setattr(attachments, "MAX_CACHED_DOCUMENT_BYTES", 0)
    responses = await asyncio.gather(*(download(ctx) for _ in range(100)))
    assert {response.status_code for response in responses} == {200}
    ctx.client.get_document.assert_awaited_once()


async def test_cached_file_reaches_no_stranger_and_nobody_once_it_is_withdrawn(ctx):
    await download(ctx)
    ctx.client.list_documents.return_value[0].available = False
    assert (await download(ctx)).status_code == 410
    ctx.client.list_documents.return_value = []  # under a name that the stranger may read
    with pytest.raises(NotFound):
        await download(ctx)


@pytest.mark.parametrize(
    ("wording", "address"),
    [
        ("Adopt https://example.org/a.pdf?", "https://example.org/a.pdf"),
        ("See [it](https://example.org/a_(1).pdf).", "https://example.org/a_(1).pdf"),
        ("<b>http://example.org</b>", "http://example.org"),
        ('https://example.org/"onclick="x', "https://example.org/"),
        ("[it](javascript:alert(1))", None),
    ],
)
def test_web_address_in_a_wording_is_a_link_and_the_wording_stays(wording, address):
    html = with_links(wording)
    assert html.striptags() == wording
    assert html.count("<a ") == (address is not None)
    assert address is None or f'href="{address}" rel="noopener' in html
