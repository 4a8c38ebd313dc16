"""The desk's election form, read without a browser."""

import re

from quorate_web.server.form import FormFields


def shown(page: str) -> FormFields:
    """Return the fields of the page's election form, as a browser would submit them."""
    form = page[page.index('<form id="election"') : page.index("</form>")]
    filled: dict[str, list[str]] = {}
    for tag in re.findall(r"<input[^>]*>", form):
        attributes = dict(re.findall(r'(\w+)="([^"]*)"', tag))
        if attributes.get("type") not in {"checkbox", "radio", "file"} or " checked" in tag:
            filled.setdefault(attributes["name"], []).append(attributes.get("value", ""))
    for name, text in re.findall(r'<textarea .*?name="(.*?)".*?>(.*?)</textarea>', form, re.DOTALL):
        filled.setdefault(name, []).append(text)
    for name, options in re.findall(r'<select id="([^"]*)".*?>(.*?)</select>', form, re.DOTALL):
        chosen = re.findall(r'value="([^"]*)" selected', options)
        filled[name] = chosen or re.findall(r'value="([^"]*)"', options)[:1]
    return filled
