"""Saves the part of a page that matters as a small PNG."""

from pathlib import Path

from PIL import Image
from playwright.sync_api import FloatRect, Page

IMAGES = Path(__file__).resolve().parents[2] / "docs/images"
PHONE_SCREEN = FloatRect(x=0, y=0, width=420, height=840)
MARGIN = 14
"""Less than the gap between two cards, so that a picture shows nothing of their neighbours."""
_BOX = """(element) => {
  const { left, top, right, bottom } = element.getBoundingClientRect();
  return [left + scrollX, top + scrollY, right + scrollX, bottom + scrollY];
}"""


def save(page: Page, name: str, *parts: str, down_to: str = "") -> None:
    """Save the rectangle around the first element of each selector, or else the whole page.

    With `down_to`, the picture ends below that element.
    """
    _save(page, name, _around(page, parts, down_to) if parts else None)


def save_screen(page: Page, name: str) -> None:
    """Save as much of a page as a phone shows at once."""
    _save(page, name, PHONE_SCREEN)


def _save(page: Page, name: str, clip: FloatRect | None) -> None:
    page.mouse.move(0, 0)
    page.evaluate("document.activeElement.blur(); scrollTo(0, 0)")
    path = IMAGES / f"{name}.png"
    page.screenshot(path=path, full_page=True, clip=clip, animations="disabled")
    with Image.open(path) as picture:
        # Pillow's default method merges the light grey of a page with the white of its cards.
        small = picture.convert("RGB").quantize(method=Image.Quantize.MEDIANCUT)
    small.save(path, optimize=True)


def _around(page: Page, parts: tuple[str, ...], down_to: str) -> FloatRect:
    boxes: list[list[float]] = [page.locator(each).first.evaluate(_BOX) for each in parts]
    lefts, tops, rights, bottoms = zip(*boxes, strict=True)
    bottom = page.locator(down_to).first.evaluate(_BOX)[3] if down_to else max(bottoms)
    x, y = max(0, min(lefts) - MARGIN), max(0, min(tops) - MARGIN)
    return FloatRect(x=x, y=y, width=max(rights) + MARGIN - x, height=bottom + MARGIN - y)
