"""An attachment is served only for a whole hash that the store has."""

from types import SimpleNamespace

import pytest

from quorate_node.services.attachments import AttachmentService
from quorate_proto.v1.attachment_pb2 import GetAttachmentRequest
from support.fakes.lone_node import OFFICERS, expect_status


@pytest.mark.parametrize(
    ("digest", "message"),
    [
        (bytes(31), "sha256: must have 32 bytes"),
        (bytes(32), "there is no attachment with this hash"),
    ],
    ids=["short", "unknown"],
)
async def test_short_or_unknown_hash_is_refused(digest, message):
    async def find_nothing(*_args, **_kwargs):
        return None

    service = AttachmentService(SimpleNamespace(get=find_nothing), OFFICERS)
    status = await expect_status(service.GetAttachment, GetAttachmentRequest(sha256=digest))
    assert message in status.message
