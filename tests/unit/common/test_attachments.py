"""Only photos and statements of a known type and within their limits are accepted."""

import pytest

from quorate_common.attachments import (
    MAX_PHOTO_BYTES,
    MAX_STATEMENT_FILE_BYTES,
    photo_type,
    statement_text,
)


@pytest.mark.parametrize(
    ("start", "media_type"),
    [
        (b"\xff\xd8\xff", "image/jpeg"),
        (b"\x89PNG\r\n\x1a\n", "image/png"),
        (b"RIFF\0\0\0\0WEBP", "image/webp"),
    ],
)
def test_a_photo_is_accepted_up_to_its_limit(start, media_type):
    assert photo_type(start.ljust(MAX_PHOTO_BYTES)) == media_type
    assert photo_type(start.ljust(MAX_PHOTO_BYTES + 1)) == ""


@pytest.mark.parametrize("content", [b"", b"<svg/>", b"RIFF\0\0\0\0WAVE", b"FORM\0\0\0\0WEBP"])
def test_a_file_of_another_type_is_not_a_photo(content):
    assert photo_type(content) == ""


def test_a_statement_is_accepted_up_to_its_limit():
    assert statement_text(b"x" * MAX_STATEMENT_FILE_BYTES) == "x" * MAX_STATEMENT_FILE_BYTES
    assert statement_text(b"x" * (MAX_STATEMENT_FILE_BYTES + 1)) == ""


def test_a_statement_that_is_not_utf_8_is_refused():
    assert statement_text("Grüße".encode("latin-1")) == ""
