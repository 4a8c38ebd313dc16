"""What a browser makes of a page: its title, its words, and its forms as they would be sent."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from html.parser import HTMLParser

_WITHIN = frozenset({"bdi", "span", "strong"})
"""What stands within a line."""
_ISOLATING = str.maketrans("", "", "\u2068\u2069")
"""What keeps names from turning a sentence around: nobody sees it."""
_EMPTY = frozenset({"br", "col", "hr", "img", "input", "link", "meta"})


Given = Mapping[str, str | list[str]]
"""What somebody fills in, by field."""


@dataclass
class Form:
    """A form. `fields`: what is sent as it stands; `offered`: what each field may be given.

    An empty set stands for a field that takes any text. `buttons`: where each leads, by its words.
    """

    action: str
    fields: dict[str, list[str]] = field(default_factory=dict[str, list[str]])
    offered: dict[str, set[str]] = field(default_factory=dict[str, set[str]])
    buttons: dict[str, str] = field(default_factory=dict[str, str])

    def filled(self, given: Given) -> dict[str, list[str]]:
        """Return what is sent once somebody has filled it in.

        What a person could not do fails: a field that is not there, a choice that is not offered.
        """
        sent = dict(self.fields)
        for name, value in given.items():
            values = [value] if isinstance(value, str) else value
            offered = self.offered[name]
            assert not offered or offered.issuperset(values), f"{name}: {values} of {offered}"
            sent[name] = values
        return sent


class Reader(HTMLParser):
    """Reads one page. `forms` stand in its order, `links` by their words."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.forms: list[Form] = []
        self._named: dict[str, Form] = {}
        self.links: dict[str, str] = {}
        self.title = ""
        self.text = ""
        self._open: list[tuple[str, dict[str, str]]] = []
        self._said: dict[int, str] = {}
        self._select: tuple[str, bool] = ("", False)
        self.feed(page.translate(_ISOLATING))
        self.close()
        assert not self._open, f"never closed: {self._open}"

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Open an element; take the fields."""
        has = {name: value or "" for name, value in attrs}
        self.text += "" if tag in _WITHIN else " "
        if tag not in _EMPTY:
            self._open.append((tag, has))
            self._said[len(self._open)] = ""
        match tag:
            case "form":
                self.forms.append(Form(has.get("action", "")))
                self._named[has.get("id", "")] = self.forms[-1]
            case "input" if self.forms:  # one before any form only shows a text to copy
                self._take_input(has)
            case "select":
                self._select = (has["name"], False)
                self.forms[-1].offered[has["name"]] = set()
            case _:
                pass

    def handle_data(self, data: str) -> None:
        """Hear what is said, in all that is open."""
        for depth in range(1, len(self._open) + 1):
            self._said[depth] += data
        if not any(tag in {"head", "script"} for tag, _ in self._open):
            self.text += data

    def handle_endtag(self, tag: str) -> None:
        """Close an element; take what its words were needed for."""
        words = " ".join(self._said[len(self._open)].split())
        opened, has = self._open.pop()
        assert opened == tag, f"</{tag}> closes <{opened}>"
        match tag:
            case "title":
                self.title = words
            case "a":
                self.links[words] = has["href"]
            case "button":
                form = self._named[has["form"]] if "form" in has else self.forms[-1]
                form.buttons[words] = has.get("formaction", form.action)
            case "option":
                self._take_option(has.get("value", words), is_chosen="selected" in has)
            case _:
                pass

    def _take_input(self, has: dict[str, str]) -> None:
        form = self.forms[-1]
        name = has["name"]
        value = has.get("value", "")
        if has.get("type") in {"radio", "checkbox"}:
            form.offered.setdefault(name, set()).add(value)
            if "checked" in has:
                form.fields.setdefault(name, []).append(value)
            return
        form.fields.setdefault(name, []).append(value)
        if has.get("type") != "hidden":
            form.offered[name] = set()

    def _take_option(self, value: str, *, is_chosen: bool) -> None:
        """Take the chosen one, or the first."""
        name, is_settled = self._select
        form = self.forms[-1]
        form.offered[name].add(value)
        if is_chosen or (not is_settled and name not in form.fields):
            form.fields[name] = [value]
        self._select = (name, is_settled or is_chosen)
