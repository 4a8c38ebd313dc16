"""Photos and statements are made to fit on the officer's machine."""

import struct
from hashlib import sha256, shake_128
from io import BytesIO

import pytest
from PIL import ExifTags, Image, ImageCms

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
@pytest.mark.parametrize("kind", ["JPEG", "PNG"])
def test_photo_of_64_megapixels_is_within_the_limits(kind: str) -> None:
    source = encoded(Image.new("RGB", (8000, 8000), "red"), kind, compress_level=1)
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
        ("LA", (0, 128), "PNG", 127),
        ("1", 1, "PNG", 255),
        ("P", (90, 90, 90), "PNG", 90),
        ("L", 90, "JPEG", 90),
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


def display_p3() -> bytes:
    """Return the colour profile of an iPhone's photos: sRGB's, with other primaries."""
    profile = bytearray(ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes())
    primaries = {
        b"rXYZ": (0.51512, 0.24120, -0.00105),
        b"gXYZ": (0.29198, 0.69225, 0.04189),
        b"bXYZ": (0.15710, 0.06657, 0.78407),
    }
    for tag, xyz in primaries.items():
        [offset] = struct.unpack_from(">I", profile, profile.index(tag) + 4)
        struct.pack_into(">3i", profile, offset + 8, *(round(value * 2**16) for value in xyz))
    return bytes(profile)


def linear_grey() -> bytes:
    """Return a profile for grey photos whose values are proportional to the light."""
    header = bytearray(display_p3()[:128])
    header[16:20] = b"GRAY"
    curve = b"curv" + bytes(8)  # one without points is the identity
    profile = header + struct.pack(">I4sII", 1, b"kTRC", 144, len(curve)) + curve
    struct.pack_into(">I", profile, 0, len(profile))
    return bytes(profile)


@pytest.mark.parametrize("kind", ["JPEG", "PNG", "WEBP"])
def test_photo_with_a_colour_profile_is_converted_to_srgb(kind: str) -> None:
    srgbs_red = Image.new("RGB", (20, 20), (234, 51, 35))  # as Display P3 writes it
    image = shown(encoded(srgbs_red, kind, icc_profile=display_p3(), quality=100))
    assert image.getpixel((5, 5)) == pytest.approx((255, 0, 0), abs=8)
    assert "icc_profile" not in image.info


@pytest.mark.parametrize(("profile", "grey"), [(linear_grey(), 188), (b"damaged", 128)])
def test_grey_photo_follows_its_profile_unless_that_is_damaged(profile: bytes, grey: int) -> None:
    image = shown(encoded(Image.new("L", (20, 20), 128), "JPEG", icc_profile=profile))
    assert image.getpixel((5, 5)) == pytest.approx((grey, grey, grey), abs=2)


@pytest.mark.long
def test_photo_that_needs_too_much_memory_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    limits = attachments.PHOTO_LIMITS._replace(memory_bytes=80 << 20)
    monkeypatch.setattr(attachments, "PHOTO_LIMITS", limits)
    with pytest.raises(LocalError, match="save a smaller copy"):
        prepare_photo(encoded(Image.new("RGB", (3000, 3000)), "PNG", compress_level=1))
    assert shown(portrait("red")).size == (60, 80)


@pytest.mark.long
def test_small_jpeg_that_needs_too_much_time_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attachments, "PHOTO_LIMITS", attachments.PHOTO_LIMITS._replace(cpu_s=1))
    jpeg = encoded(Image.new("L", (4000, 4000)), "JPEG", progressive=True)
    last_scan = jpeg[jpeg.rindex(b"\xff\xda") : -2]
    with pytest.raises(LocalError, match="save a smaller copy"):
        prepare_photo(jpeg[:-2] + 2000 * last_scan + jpeg[-2:])


def test_statement_becomes_an_attachment_above_a_size_in_bytes() -> None:
    assert prepare_statement("ä" * 500) == "ä" * 500
    content = ("ä" * 501).encode()
    assert prepare_statement("ä" * 501) == Attachment(sha256(content).hexdigest(), content)
    with pytest.raises(LocalError, match="20001 bytes, 20000 are allowed"):
        prepare_statement("a" * (MAX_STATEMENT_FILE_BYTES + 1))
