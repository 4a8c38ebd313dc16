"""The base class of everything that a view renders."""

from dataclasses import dataclass
from typing import ClassVar


@dataclass(frozen=True, kw_only=True)
class Page:
    """One template, and the values that it shows.

    Each field of a subclass becomes a variable of the template. The request context adds the
    variables of the layout.
    """

    template: ClassVar[str]
    """Such as `desk/mail/write.html`. A name without a folder is one of the voting site."""

    def variables(self) -> dict[str, object]:
        """Return the fields by name."""
        return dict(vars(self))
