"""Turns a photo into a small JPEG. Members send photos, so this runs only in a `limited_process`.

The result is upright, has the colours of sRGB, and has no metadata, such as a location.
"""

from contextlib import suppress
from io import BytesIO

from PIL import ExifTags, Image, ImageCms, ImageOps

from quorate_common.attachments import MAX_PHOTO_BYTES

PHOTO_SIDE_PX = 480
_QUALITIES = (82, 60, 30)
"""JPEG qualities to try, until the photo is small enough. Even noise fits at the last."""
_MAX_COPIED_PIXELS = 13_000_000
"""Converting and resizing copy an image three times, so a larger one is first reduced in strips."""
_REDUCTION = 4
_STRIP_PX = 32

Image.MAX_IMAGE_PIXELS = None  # the limits of the process replace this estimate
Image.init()  # Pillow would import its plugins later, when the process can open no file


def shrink(source: bytes) -> bytes:
    """Return a JPEG, PNG or WebP image as a small JPEG. A damaged one raises any exception."""
    with Image.open(BytesIO(source), formats=("JPEG", "PNG", "WEBP")) as opened:
        opened.draft("RGB", (2 * PHOTO_SIDE_PX, 2 * PHOTO_SIDE_PX))
        is_large = opened.width * opened.height > _MAX_COPIED_PIXELS
        image = _reduced(opened) if is_large else _in_working_mode(opened)
        profile = opened.info.get("icc_profile")
        image.info.clear()  # Pillow would write all fields again, and fails on odd ones
        # Damaged EXIF data raises many kinds of errors. The photo is then only left unturned.
        with suppress(Exception):
            tag = ExifTags.Base.Orientation
            image.getexif()[tag] = int(opened.getexif()[tag])
    ImageOps.exif_transpose(image, in_place=True)
    image.thumbnail((PHOTO_SIDE_PX, PHOTO_SIDE_PX), Image.Resampling.LANCZOS)

    pixels = Image.new("RGB", image.size, "white")  # a new image has no metadata
    opacity = image.getchannel("A") if image.has_transparency_data else None
    pixels.paste(_in_srgb(image, profile), mask=opacity)
    return _encoded(pixels)


def _reduced(large: Image.Image) -> Image.Image:
    """Shrink an image strip by strip, so that it is never copied as a whole."""
    width, height = large.size
    small = Image.new(_working_mode(large), (width // _REDUCTION, height // _REDUCTION))
    for top in range(0, height, _STRIP_PX):
        strip = _in_working_mode(large.crop((0, top, width, top + _STRIP_PX)))
        small.paste(strip.reduce(_REDUCTION), (0, top // _REDUCTION))
    return small


def _working_mode(image: Image.Image) -> str:
    """Return a mode that can be scaled, in the colour space that the image's profile describes."""
    if image.mode == "CMYK":
        return "CMYK"
    return "LA" if Image.getmodebase(image.mode) == "L" else "RGBA"


def _in_working_mode(image: Image.Image) -> Image.Image:
    if image.mode == "I;16":  # `convert` would clip 16-bit grey to white
        image = image.point(lambda value: value / 256)
    return image.convert(_working_mode(image))


def _in_srgb(image: Image.Image, profile: bytes | None) -> Image.Image:
    """Return an image's colours in sRGB. Like browsers, this ignores a profile that is damaged."""
    colours = image.convert(image.mode.removesuffix("A"))
    if profile:
        with suppress(OSError, ImageCms.PyCMSError):
            source_profile = ImageCms.ImageCmsProfile(BytesIO(profile))
            srgb = ImageCms.createProfile("sRGB")
            transform = ImageCms.buildTransform(source_profile, srgb, colours.mode, "RGB")
            return transform.apply(colours)
    return colours.convert("RGB")


def _encoded(pixels: Image.Image) -> bytes:
    content = b""
    for quality in _QUALITIES:
        file = BytesIO()
        pixels.save(file, "JPEG", quality=quality, optimize=True)
        content = file.getvalue()
        if len(content) <= MAX_PHOTO_BYTES:
            break
    return content
