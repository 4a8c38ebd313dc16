"""What keeps people from a page: who see, hear or move otherwise, or have a narrow window."""

from functools import cache
from importlib import resources

from playwright.sync_api import Page, ViewportSize

from support.pages.pictures import save_picture
from support.pages.window import DESKTOP, PHONE

NARROW = ViewportSize(width=320, height=256)
"""A desktop's window at 400 %: WCAG 2.2, 1.4.10."""
RULES = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"]
COLOUR_RULES = ["color-contrast", "link-in-text-block"]
LAYOUT_RULES = ["target-size", "scrollable-region-focusable"]
SHAPES = {
    "phone": (PHONE, "light", RULES),
    "dark": (PHONE, "dark", COLOUR_RULES),  # the dark scheme changes nothing but colours
    "desktop": (DESKTOP, "light", RULES),
}
_AXE = """(runOnly) =>
  axe.run({ runOnly, resultTypes: ["violations"] }).then(({ violations }) => violations)"""


def barriers(page: Page, picture: str, *shapes: str) -> list[str]:
    """Return what axe-core finds, and what sticks out to the right of a narrow window.

    The page is checked in these `SHAPES`, or in all. `picture` names its screenshots. A shape
    that shows the same elements in the same colours as an earlier one has only its layout checked.
    """
    if page.evaluate("typeof axe === 'undefined'"):
        page.evaluate(_axe_source())
    before = page.viewport_size
    found = list[str]()
    seen = set[str]()
    for shape in shapes or SHAPES:
        size, scheme, rules = SHAPES[shape]
        page.set_viewport_size(size)
        page.emulate_media(color_scheme=scheme)
        save_picture(page, f"{shape}/{picture}")
        looks = page.evaluate(_LOOKS)
        for violation in page.evaluate(_AXE, LAYOUT_RULES if looks in seen else rules):
            found += [f"{shape}: {violation['id']}: {node['html']}" for node in violation["nodes"]]
        seen.add(looks)
    page.emulate_media(color_scheme="light")
    return found + _too_wide(page, then=before)


def too_wide(page: Page, picture: str) -> list[str]:
    """Return only what sticks out: enough for a page whose markup `barriers` has checked."""
    save_picture(page, f"phone/{picture}")
    return _too_wide(page, then=page.viewport_size)


def _too_wide(page: Page, then: ViewportSize | None) -> list[str]:
    page.set_viewport_size(NARROW)
    found = [f"too wide: {each}" for each in page.evaluate(_TOO_WIDE)]
    page.set_viewport_size(then or PHONE)
    return found


@cache
def _axe_source() -> str:
    return resources.files("axe_playwright_python").joinpath("axe.min.js").read_text()


# Large text needs less contrast: from 18 points, or from 14 if it is bold.
_LOOKS = """() => [...document.querySelectorAll("body, body *")].map((each) => {
  if (!each.checkVisibility({ visibilityProperty: true })) return "";
  const { color, background, opacity, clipPath, fontSize, fontWeight } = getComputedStyle(each);
  const isLarge = parseFloat(fontSize) * 0.75 >= (fontWeight >= 700 ? 14 : 18);
  return [color, background, opacity, clipPath, isLarge];
}).join()"""
# Letters and lines stand as far apart as a reader may want them (WCAG 2.2, 1.4.12).
_TOO_WIDE = """() => {
  const style = document.body.style;
  Object.assign(style, { letterSpacing: ".12em", lineHeight: "1.5", wordSpacing: ".16em" });
  const root = document.scrollingElement;
  const isTooWide = root.scrollWidth > root.clientWidth;
  const sticksOut = (each) => each.getBoundingClientRect().right > root.clientWidth + 1;
  const found = isTooWide ? [...document.querySelectorAll("body *")].filter(sticksOut) : [];
  Object.assign(style, { letterSpacing: "", lineHeight: "", wordSpacing: "" });
  return found.map((each) => each.outerHTML.slice(0, 200));
}"""
