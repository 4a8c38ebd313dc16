"""Converts the usual values of options and arguments without pydantic.

typer converts every value with pydantic, whose import costs almost as much as that of gRPC. Here
only values are converted that are plainly valid. All others go to typer, which words the errors.
"""

from collections.abc import Iterable
from contextlib import suppress
from enum import Enum
from typing import Any

from typer._coercion import RuntimeParam, build_runtime_param
from typer.core import TyperArgument, TyperOption


class _Converter(RuntimeParam):
    """typer's base class handles a value that is not given."""

    def _coerce_value(self, value: Any, param: Any, ctx: Any) -> Any:  # noqa: ANN401 - as in typer
        descriptor = param.type_descriptor
        # Other annotations have constraints, or several values.
        is_simple = descriptor.validation_annotation is self.annotation and not descriptor.is_ranged
        if is_simple and isinstance(self.annotation, type) and isinstance(value, str):
            with suppress(ValueError):
                return self._convert(value, self.annotation)
        return build_runtime_param(descriptor).coerce(value, param, ctx)

    def _convert(self, text: str, kind: type) -> object:
        """Return the value of a text. Raises ValueError if typer must decide."""
        if self.parameter_info.parser is not None:
            return self.parameter_info.parser(text)
        if kind is str and text.isprintable():  # pydantic refuses what is not valid UTF-8
            return text
        if kind in {int, float} and text.isascii() and text.replace(".", "").isdigit():
            return kind(text)
        if issubclass(kind, Enum):
            return kind(text)
        raise ValueError


def convert_without_pydantic(parameters: Iterable[object]) -> None:
    """Make options and arguments import pydantic only for a value that needs it."""
    for parameter in parameters:
        if isinstance(parameter, TyperOption | TyperArgument):
            descriptor = parameter.type_descriptor
            converter = _Converter(descriptor.parameter_info, descriptor.annotation)
            parameter._runtime_param = converter  # noqa: SLF001 - typer would build it when needed
