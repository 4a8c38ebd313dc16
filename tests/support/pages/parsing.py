"""Parses a page without a browser into its title, text, links and forms."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from html.parser import HTMLParser

_INLINE_TAGS = frozenset({"bdi", "span", "strong"})
"""Tags that do not separate words."""
_ISOLATING = str.maketrans("", "", "\u2068\u2069")
"""Removes the invisible marks that isolate a name's writing direction."""
_VOID_TAGS = frozenset({"br", "col", "hr", "img", "input", "link", "meta"})


Given = Mapping[str, str | list[str]]
"""A user's input, by field name."""


@dataclass
class Form:
    """A form of a page.

    Attributes:
        fields: The values that are sent if the user changes nothing.
        offered: The values that each editable field allows. An empty set allows any text.
        buttons: The address that each button submits to, by its label.
    """

    action: str
    fields: dict[str, list[str]] = field(default_factory=dict[str, list[str]])
    offered: dict[str, set[str]] = field(default_factory=dict[str, set[str]])
    buttons: dict[str, str] = field(default_factory=dict[str, str])

    def filled(self, given: Given) -> dict[str, list[str]]:
        """Return the fields to submit after the user has entered `given`.

        Input that a person could not give fails: a missing field, or a choice that is not offered.
        """
        sent = dict(self.fields)
        for name, value in given.items():
            values = [value] if isinstance(value, str) else value
            offered = self.offered[name]
            assert not offered or offered.issuperset(values), f"{name}: {values} of {offered}"
            sent[name] = values
        return sent


class Reader(HTMLParser):
    """Parses one page. `forms` are in page order, and `links` maps link texts to addresses."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.forms: list[Form] = []
        self._forms_by_id: dict[str, Form] = {}
        self.links: dict[str, str] = {}
        self.title = ""
        self.text = ""
        self._open: list[tuple[str, dict[str, str]]] = []  # the open elements, outermost first
        self._text_by_depth: dict[int, str] = {}  # the text of each open element so far
        self._select: tuple[str, bool] = ("", False)  # its name, and whether an option is selected
        self.feed(page.translate(_ISOLATING))
        self.close()
        assert not self._open, f"never closed: {self._open}"

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Open an element, and record it if it is a form or a field."""
        attributes = {name: value or "" for name, value in attrs}
        if tag not in _INLINE_TAGS:
            self.text += " "
        if tag not in _VOID_TAGS:
            self._open.append((tag, attributes))
            self._text_by_depth[len(self._open)] = ""
        match tag:
            case "form":
                self.forms.append(Form(attributes.get("action", "")))
                self._forms_by_id[attributes.get("id", "")] = self.forms[-1]
            case "input" if self.forms:  # one before any form only shows a text to copy
                self._take_input(attributes)
            case "select":
                self._select = (attributes["name"], False)
                self.forms[-1].offered[attributes["name"]] = set()
            case _:
                pass

    def handle_data(self, data: str) -> None:
        """Add text to every open element, and to the page's text if it is visible."""
        for depth in range(1, len(self._open) + 1):
            self._text_by_depth[depth] += data
        if not any(tag in {"head", "script"} for tag, _ in self._open):
            self.text += data

    def handle_endtag(self, tag: str) -> None:
        """Close an element, and record it if it is known by its text."""
        words = " ".join(self._text_by_depth[len(self._open)].split())
        opened, attributes = self._open.pop()
        assert opened == tag, f"</{tag}> closes <{opened}>"
        match tag:
            case "title":
                self.title = words
            case "a":
                self.links[words] = attributes["href"]
            case "button":
                form = (
                    self._forms_by_id[attributes["form"]]
                    if "form" in attributes
                    else self.forms[-1]
                )
                form.buttons[words] = attributes.get("formaction", form.action)
            case "option":
                self._take_option(
                    attributes.get("value", words), is_chosen="selected" in attributes
                )
            case _:
                pass

    def _take_input(self, attributes: dict[str, str]) -> None:
        form = self.forms[-1]
        name = attributes["name"]
        value = attributes.get("value", "")
        if attributes.get("type") in {"radio", "checkbox"}:
            form.offered.setdefault(name, set()).add(value)
            if "checked" in attributes:
                form.fields.setdefault(name, []).append(value)
            return
        form.fields.setdefault(name, []).append(value)
        if attributes.get("type") != "hidden":
            form.offered[name] = set()

    def _take_option(self, value: str, *, is_chosen: bool) -> None:
        """Record an option. The field's value is the selected option, or else the first."""
        name, is_settled = self._select
        form = self.forms[-1]
        form.offered[name].add(value)
        if is_chosen or (not is_settled and name not in form.fields):
            form.fields[name] = [value]
        self._select = (name, is_settled or is_chosen)
