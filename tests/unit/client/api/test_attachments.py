"""An attachment is checked against its hash, and against the size limit."""

from hashlib import sha256
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from quorate_client import Unsupported, Untrusted
from quorate_common.attachments import MAX_ATTACHMENT_BYTES, MAX_DOCUMENT_BYTES
from quorate_proto.v1.attachment_pb2 import GetAttachmentRequest, GetAttachmentResponse

PHOTO_HASH = sha256(b"a photo").hexdigest()


async def test_attachment_is_returned_only_if_it_matches_its_hash(scripted):
    responses = [GetAttachmentResponse(content=content) for content in (b"a photo", b"another")]
    scripted.reply(GetAttachmentRequest, *responses)
    assert await scripted.client.get_attachment(PHOTO_HASH) == b"a photo"
    with pytest.raises(Untrusted, match="does not match its hash"):
        await scripted.client.get_attachment(PHOTO_HASH)


@pytest.mark.parametrize("digest", [PHOTO_HASH.upper(), PHOTO_HASH[:-2], PHOTO_HASH + "00"])
async def test_malformed_hash_is_refused(scripted, digest):
    with pytest.raises(ValueError, match="SHA-256 in lower-case hexadecimal"):
        await scripted.client.get_attachment(digest)


@pytest.mark.parametrize("size", [0, MAX_ATTACHMENT_BYTES + 1])
async def test_empty_or_oversized_attachment_is_refused(scripted, size):
    with pytest.raises(ValueError, match=f"1 to {MAX_ATTACHMENT_BYTES} bytes"):
        await scripted.client.put_attachment(bytes(size))


@pytest.mark.parametrize(
    ("file_name", "content", "problem"),
    [
        ("Budget.pdf", b"<html>", "must be a PDF"),
        ("Budget.pdf", b"%PDF-".ljust(MAX_DOCUMENT_BYTES + 1), "must be a PDF"),
        ("../Budget.pdf", b"%PDF-", "file_name must"),
    ],
    ids=["page", "large", "path"],
)
async def test_wrong_document_is_refused(scripted, file_name, content, problem):
    with pytest.raises(ValueError, match=problem):
        await scripted.client.attach_document("agm", file_name, content)


async def test_document_is_refused_before_its_upload_while_an_upgrade_is_held(
    scripted, monkeypatch
):
    status = SimpleNamespace(nodes=[SimpleNamespace(format=9)])
    monkeypatch.setattr(type(scripted.client), "cluster_status", AsyncMock(return_value=status))
    with pytest.raises(Unsupported, match="needs data format 10"):
        await scripted.client.attach_document("agm", "Budget.pdf", b"%PDF-")
