"""Building HTML and SVG elements. Text is always escaped, whatever it contains."""

from xml.etree.ElementTree import Element, tostring

from quorate_counting.display import visible


def tag(name: str, /, *content: Element | str, **attributes: str | float) -> Element:
    """Return an element. Write `class_` for the attribute `class`, and `_` for a hyphen."""
    element = Element(name)
    for keyword, value in attributes.items():
        attribute = keyword.strip("_").replace("_", "-")
        element.set(attribute, value if isinstance(value, str) else f"{value:.10g}")
    for part in content:
        if isinstance(part, Element):
            element.append(part)
        else:
            _append_text(element, visible(part))
    return element


def style(css: str) -> Element:
    """Return a style sheet. Its text is not escaped, so it must be a constant."""
    element = Element("style")
    element.text = css
    return element


def to_html(root: Element) -> str:
    """Return the text of a whole page."""
    return "<!DOCTYPE html>\n" + tostring(root, encoding="unicode", method="html") + "\n"


def _append_text(element: Element, text: str) -> None:
    # ElementTree keeps the text that follows a child in that child's `tail`.
    if len(element):
        last_child = element[-1]
        last_child.tail = (last_child.tail or "") + text
    else:
        element.text = (element.text or "") + text
