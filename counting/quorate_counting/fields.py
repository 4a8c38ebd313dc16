"""Typed readers for the fields of a question, and the error that they raise."""

from collections.abc import Collection, Mapping
from typing import cast

MAX_NAME_BYTES = 256

Fields = Mapping[str, object]
"""The fields of a JSON object or TOML table, by name."""


class QuestionError(ValueError):
    """An invalid question. The text is the field's name, a colon and the reason.

    Errors that a form can cause have a stable `code` and `params`, from which a front end words
    the error itself. For the others `code` is empty.
    """

    def __init__(self, message: str = "", code: str = "", **params: object) -> None:
        super().__init__(message)
        self.code = code
        self.params = params


def read_table(value: object, name: str, allowed_keys: Collection[str], example: str) -> Fields:
    """Return a nested object with its keys prefixed by `name.`, so that errors name the path."""
    if not isinstance(value, dict):
        raise QuestionError(f"{name}: must be a table, such as {example}")
    fields = cast("dict[str, object]", value)
    unknown_keys = sorted(str(key) for key in fields if key not in allowed_keys)
    if unknown_keys:
        raise QuestionError(
            f"{name}: {unknown_keys[0]!a:.40} is none of {', '.join(allowed_keys):.200}"
        )
    return {f"{name}.{key}": field_value for key, field_value in fields.items()}


def read_text(fields: Fields, name: str, most: int, default: str | None = None) -> str:
    """Return a text of 1 to `most` bytes. Without a `default`, the field is required."""
    if name not in fields and default is not None:
        return default
    value = fields.get(name)
    if not isinstance(value, str) or not value:
        raise QuestionError(f"{name}: must be a text", code="text-missing")
    try:
        size = len(value.encode())
    except UnicodeEncodeError:
        raise QuestionError(f"{name}: is no valid Unicode") from None
    if size > most:
        raise QuestionError(
            f"{name}: has {size} bytes, {most} are allowed", code="too-long", size=size, most=most
        )
    return value


def read_names(fields: Fields, name: str) -> tuple[str, ...]:
    """Return a list of distinct names."""
    values = fields.get(name)
    if not isinstance(values, list | tuple):
        raise QuestionError(f"{name}: must be a list of names")
    names: list[str] = []
    for index, value in enumerate(cast("list[object]", values)):
        path = f"{name}[{index}]"
        names.append(read_text({path: value}, path, MAX_NAME_BYTES))
    if len(set(names)) < len(names):
        raise QuestionError(f"{name}: an entry appears twice", code="duplicate")
    return tuple(names)


def read_int(fields: Fields, name: str, default: int, least: int, most: int) -> int:
    """Return a whole number from `least` to `most`."""
    value = fields.get(name, default)
    if type(value) is not int or not least <= value <= most:
        raise QuestionError(
            f"{name}: must be a whole number from {least} to {most}",
            code="number-range",
            least=least,
            most=most,
        )
    return value


def read_flag(fields: Fields, name: str, *, default: bool = False) -> bool:
    """Return a boolean."""
    value = fields.get(name, default)
    if not isinstance(value, bool):
        raise QuestionError(f"{name}: must be true or false")
    return value
