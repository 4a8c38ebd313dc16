"""Photos and statements are made to fit on the officer's machine."""

import struct
import subprocess
import sys
from hashlib import sha256, shake_128
from io import BytesIO

import pytest
from PIL import ExifTags, Image

from quorate_client import LocalError
from quorate_common.attachments import MAX_STATEMENT_FILE_BYTES, photo_type
from quorate_office.election_toml import attachments
from quorate_office.election_toml.attachments import Attachment, prepare_photo, prepare_statement
from support.samples.photos import encoded, portrait


def shown(source: bytes) -> Image.Image:
    photo = prepare_photo(source)
    assert photo_type(photo.content) == "image/jpeg"
    assert photo.digest == sha256(photo.content).hexdigest()
    return Image.open(BytesIO(photo.content))


def test_a_phones_photo_is_turned_upright_shrunk_and_loses_its_metadata() -> None:
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation], exif[ExifTags.Base.Artist] = 6, "secret"
    source = encoded(Image.new("RGB", (4000, 3000), "red"), "JPEG", exif=exif, comment="secret")
    assert shown(source).size == (360, 480)
    assert b"secret" in source
    assert b"secret" not in prepare_photo(source).content


@pytest.mark.parametrize("kind", ["JPEG", "PNG", "WEBP"])
def test_an_exif_field_of_the_wrong_type_does_not_matter(kind: str) -> None:
    turned = struct.pack("<HHII", ExifTags.Base.Orientation, 3, 1, 6)
    odd = struct.pack("<HHI4s", ExifTags.Base.ResolutionUnit, 2, 3, b"cm")
    exif = b"Exif\0\0II*\0\x08\0\0\0\2\0" + turned + odd + bytes(4)
    assert shown(encoded(Image.new("RGB", (40, 30)), kind, exif=exif)).size == (30, 40)
    assert shown(encoded(Image.new("RGB", (40, 30)), kind, exif=exif[:12])).size == (40, 30)


@pytest.mark.extended
@pytest.mark.skipif(sys.platform != "linux", reason="it reads /proc")
def test_the_largest_photo_fits_the_desks_container() -> None:
    program = (
        "import sys; from quorate_office.election_toml.attachments import prepare_photo;"
        "prepare_photo(sys.stdin.buffer.read());"
        "print(open('/proc/self/status').read().split('VmHWM:')[1].split()[0])"
    )
    source = encoded(Image.new("RGB", (8000, 8000), "red"), "PNG", compress_level=1)
    assert int(subprocess.check_output([sys.executable, "-c", program], input=source)) < 380 << 10
    assert shown(source).convert("L").getextrema() == pytest.approx((76, 76), abs=2)


@pytest.mark.long
def test_photo_of_random_noise_fits_the_size_limit() -> None:
    noise = bytes(255 * (byte & 1) for byte in shake_128().digest(480 * 480 * 3))
    assert shown(encoded(Image.frombytes("RGB", (480, 480), noise), "PNG")).size == (480, 480)


@pytest.mark.parametrize(
    ("mode", "colour", "kind", "grey"),
    [
        ("RGBA", (0, 0, 0, 0), "WEBP", 255),
        ("I;16", 0x8000, "PNG", 128),
        ("CMYK", (0, 0, 0, 255), "JPEG", 0),
    ],
)
def test_photo_keeps_its_colours(
    mode: str, colour: int | tuple[int, ...], kind: str, grey: int
) -> None:
    image = shown(encoded(Image.new(mode, (20, 20), colour), kind))
    assert image.convert("L").getpixel((5, 5)) == pytest.approx(grey, abs=2)


@pytest.mark.parametrize(
    "source",
    [
        b"",
        b'<svg xmlns="http://www.w3.org/2000/svg"/>',
        encoded(Image.new("RGB", (9, 9)), "GIF"),
        portrait("red")[:60],
    ],
    ids=["empty", "svg", "gif", "cut short"],
)
def test_file_that_is_no_supported_image_is_refused(source: bytes) -> None:
    with pytest.raises(LocalError, match="not a JPEG, PNG or WebP"):
        prepare_photo(source)


def test_too_many_pixels_are_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attachments, "MAX_SOURCE_PIXELS", 100)
    with pytest.raises(LocalError, match="save a smaller copy"):
        prepare_photo(portrait("red"))
    for kind in ("WEBP", "JPEG"):  # their decoders need more than the image
        with pytest.raises(LocalError, match="save a smaller copy"):
            prepare_photo(encoded(Image.new("RGB", (9, 9)), kind, progressive=True))


def test_statement_becomes_an_attachment_above_a_size_in_bytes() -> None:
    assert prepare_statement("ä" * 500) == "ä" * 500
    content = ("ä" * 501).encode()
    assert prepare_statement("ä" * 501) == Attachment(sha256(content).hexdigest(), content)
    with pytest.raises(LocalError, match="20001 bytes, 20000 are allowed"):
        prepare_statement("a" * (MAX_STATEMENT_FILE_BYTES + 1))
