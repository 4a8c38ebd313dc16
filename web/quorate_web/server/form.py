"""The fields of a submitted form, read as typed values.

Every view reads its form through `Form`. A form of several fields is parsed once, into a frozen
dataclass, before anything is changed.
"""

from collections.abc import Mapping

FormFields = Mapping[str, list[str]]
"""The values of each form field, in the order of the page."""


class Form:
    """A submitted form. A missing field reads as empty. `fields` has everything as it was typed."""

    def __init__(self, fields: FormFields) -> None:
        self.fields = fields

    def __contains__(self, name: str) -> bool:
        return name in self.fields

    def values(self, name: str) -> list[str]:
        """Return all values of a field, such as the ticked boxes of a group."""
        return list(self.fields.get(name, ()))

    def value(self, name: str) -> str:
        """Return a field's first value, exactly as it was sent."""
        values = self.fields.get(name)
        return values[0] if values else ""

    def text(self, name: str) -> str:
        """Return a field's first value, without the spaces around it."""
        return self.value(name).strip()

    def is_set(self, name: str) -> bool:
        """Return whether a box is ticked, or a button was pressed."""
        return bool(self.value(name))
