"""Error and warning messages that carry a stable code and parameters.

The terminal prints the English text. The desk looks up its translation by the code, and fills in
the parameters. A code and the names of its parameters must stay. After rewording a text, run
`python -m quorate_web.i18n.update`.

Invalid settings get plain messages in place of pydantic's.
"""

from collections.abc import Mapping
from typing import Self


class Message(str):
    """An English message, usable wherever a `str` is, with its `code` and `params`."""

    __slots__ = ("code", "params")
    code: str
    params: Mapping[str, object]

    def __new__(cls, text: str, /, code: str = "", **params: object) -> Self:
        """Attach a code and parameters to `text`. A parameter may be another message."""
        message = super().__new__(cls, text)
        message.code = code
        message.params = params
        return message


def message_of(error: BaseException) -> str:
    """Return the text of an exception, as a `Message` if it was raised with one."""
    match error.args:
        case (Message() as message,):
            return message
        case _:
            return str(error)


# Keyed by pydantic's error type. Placeholders come from the error's context.
_TEMPLATES: Mapping[str, str] = {
    "missing": "is missing",
    "extra_forbidden": "there is no such setting",
    "string_type": "must be a text",
    "string_pattern_mismatch": "has characters that are not allowed, or too many",
    "bool_type": "must be true or false",
    "bool_parsing": "must be true or false",
    "int_type": "must be a whole number",
    "int_parsing": "must be a whole number",
    "int_from_float": "must be a whole number",
    "float_type": "must be a number",
    "float_parsing": "must be a number",
    "literal_error": "must be {expected}",
    "greater_than": "must be more than {gt}",
    "greater_than_equal": "must be {ge} or more",
    "less_than": "must be less than {lt}",
    "less_than_equal": "must be {le} or less",
}


def describe_setting_error(kind: str, message: str, values: Mapping[str, object]) -> str:
    """Return the message for a pydantic error. Our own validators keep their `message`."""
    template = _TEMPLATES.get(kind)
    if template is None:
        return message.removeprefix("Value error, ")
    return template.format_map(values)
