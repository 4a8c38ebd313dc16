"""Accessibility checks of a page in a browser: axe-core's WCAG rules, and narrow windows."""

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
    """Return axe-core's violations, and the elements that overflow a narrow window.

    The page is checked in these `SHAPES`, or in all. `picture` names its screenshots. A shape
    that shows the same elements in the same colours as an earlier one has only its layout checked.
    """
    if page.evaluate("typeof axe === 'undefined'"):
        page.evaluate(_axe_source())
    original_size = page.viewport_size
    findings = list[str]()
    appearances = set[str]()
    for shape in shapes or SHAPES:
        size, scheme, rules = SHAPES[shape]
        page.set_viewport_size(size)
        page.emulate_media(color_scheme=scheme)
        save_picture(page, f"{shape}/{picture}")
        appearance = page.evaluate(_LOOKS)
        for violation in page.evaluate(_AXE, LAYOUT_RULES if appearance in appearances else rules):
            findings += [
                f"{shape}: {violation['id']}: {node['html']}" for node in violation["nodes"]
            ]
        appearances.add(appearance)
    page.emulate_media(color_scheme="light")
    return findings + _too_wide(page, restore_to=original_size)


def too_wide(page: Page, picture: str) -> list[str]:
    """Return only the overflowing elements. Use it where `barriers` has checked the markup."""
    save_picture(page, f"phone/{picture}")
    return _too_wide(page, restore_to=page.viewport_size)


def untranslated(page: Page, picture: str) -> list[str]:
    """Like `too_wide`, and also return the English sentences and the buttons that are cut off."""
    findings = too_wide(page, picture)
    findings += [f"English: {text}" for text in page.evaluate(_ENGLISH)]
    findings += [f"cut off: {label}" for label in page.evaluate(_CUT_OFF)]
    return findings


def _too_wide(page: Page, restore_to: ViewportSize | None) -> list[str]:
    page.set_viewport_size(NARROW)
    findings = [f"too wide: {element}" for element in page.evaluate(_TOO_WIDE)]
    page.set_viewport_size(restore_to or PHONE)
    return findings


@cache
def _axe_source() -> str:
    return resources.files("axe_playwright_python").joinpath("axe.min.js").read_text()


# Users' own texts, commands and files are marked, and may be English.
_ENGLISH = r"""() => {
  const ownText = `[translate=no], [dir=auto]:not([lang=en]), bdi, option,
    code, pre, textarea, script, style`;
  const englishWord = /(?<!\p{L})(the|and|with|your|you|is|are|not|of|this|cannot)(?!\p{L})/iu;
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const found = [];
  while (texts.nextNode()) {
    const { data, parentElement } = texts.currentNode;
    if (englishWord.test(data) && !parentElement.closest(ownText)) found.push(data.trim());
  }
  return found;
}"""
_CUT_OFF = """() => [...document.querySelectorAll("button, .button")]
  .filter((button) => button.clientWidth > 1 && button.scrollWidth > button.clientWidth + 1)
  .map((button) => button.textContent.trim())"""
# Large text needs less contrast: from 18 points, or from 14 if it is bold.
_LOOKS = """() => [...document.querySelectorAll("body, body *")].map((element) => {
  if (!element.checkVisibility({ visibilityProperty: true })) return "";
  const { color, background, opacity, clipPath, fontSize, fontWeight } = getComputedStyle(element);
  const isLarge = parseFloat(fontSize) * 0.75 >= (fontWeight >= 700 ? 14 : 18);
  return [color, background, opacity, clipPath, isLarge];
}).join()"""
# It first applies the widest text spacing that a page must allow (WCAG 2.2, 1.4.12).
_TOO_WIDE = """() => {
  const style = document.body.style;
  Object.assign(style, { letterSpacing: ".12em", lineHeight: "1.5", wordSpacing: ".16em" });
  const root = document.scrollingElement;
  const isTooWide = root.scrollWidth > root.clientWidth;
  const sticksOut = (element) => element.getBoundingClientRect().right > root.clientWidth + 1;
  const overflowing = isTooWide ? [...document.querySelectorAll("body *")].filter(sticksOut) : [];
  Object.assign(style, { letterSpacing: "", lineHeight: "", wordSpacing: "" });
  return overflowing.map((element) => element.outerHTML.slice(0, 200));
}"""
