"""The details that a ballot shows about a choice: a statement, a link and a photo.

Photos and long statements are attachments: files beside the log, which the definition names by
their SHA-256. So the definition stays small, and its hash still covers them.
"""

import re
from dataclasses import dataclass

from quorate_counting.fields import QuestionError, read_table, read_text

MAX_STATEMENT_BYTES = 1000
"""The longest statement inside a definition. A longer one is an attachment."""
MAX_LINK_BYTES = 500
_LINK = re.compile(r"https?://[^\x00-\x20\x7f-\xa0/\\?#@\"<>]+([/?#][^\x00-\x20\x7f-\xa0\"<>]*)?")
_HASH = re.compile(r"[0-9a-f]{64}")


@dataclass(frozen=True, slots=True)
class ChoiceDetails:
    """The details of one choice. Every field may be empty.

    Attributes:
        statement: a short text in Markdown.
        statement_file: the hash of a long one, in hexadecimal.
        link: an `https://` or `http://` address.
        photo: the hash of an image, in hexadecimal.
    """

    statement: str = ""
    statement_file: str = ""
    link: str = ""
    photo: str = ""

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        return {name: getattr(self, name) for name in self.__slots__ if getattr(self, name)}

    @classmethod
    def from_json(cls, value: object, name: str) -> "ChoiceDetails":
        """Parse the details at the path `name`. Raises QuestionError."""
        fields = read_table(value, name, cls.__slots__, '{ statement = "..." }')
        details = cls(
            statement=read_text(fields, f"{name}.statement", MAX_STATEMENT_BYTES, ""),
            statement_file=read_text(fields, f"{name}.statement_file", MAX_LINK_BYTES, ""),
            link=read_text(fields, f"{name}.link", MAX_LINK_BYTES, ""),
            photo=read_text(fields, f"{name}.photo", MAX_LINK_BYTES, ""),
        )
        if details.link and not _LINK.fullmatch(details.link):
            raise QuestionError(
                f"{name}.link: must be an address such as https://example.org/ann",
                code="link-invalid",
            )
        for field, digest in (("statement_file", details.statement_file), ("photo", details.photo)):
            if digest and not _HASH.fullmatch(digest):
                raise QuestionError(f"{name}.{field}: must be a SHA-256, in lower-case hexadecimal")
        if details.statement and details.statement_file:
            raise QuestionError(f"{name}: has both statement and statement_file; keep one")
        return details
