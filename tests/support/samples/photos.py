"""Images for tests of candidates' photos."""

from io import BytesIO

from PIL import Image


def encoded(image: Image.Image, kind: str, **options: object) -> bytes:
    file = BytesIO()
    image.save(file, kind, **options)
    return file.getvalue()


def portrait(colour: str) -> bytes:
    """Return a small PNG of one colour."""
    return encoded(Image.new("RGB", (60, 80), colour), "PNG")
