"""Values that are converted without pydantic are the same as typer's own."""

from enum import StrEnum
from pathlib import Path
from typing import Annotated

import pytest
import typer
from typer.main import get_command

from quorate_cli.options.conversion import convert_without_pydantic


class Colour(StrEnum):
    RED = "red"


def command(  # noqa: PLR0913 - one option of each kind
    *,
    text: str | None = None,
    whole: int = 0,
    seconds: float | None = None,
    ranged: Annotated[int, typer.Option(min=1, max=5)] = 1,
    colour: Colour | None = None,
    file: Path | None = None,
    parsed: Annotated[int | None, typer.Option(parser=lambda text: int(text, 16))] = None,
    several: list[str] | None = None,
) -> None:
    """Only its options are used."""


def parse(words: list[str], *, without_pydantic: bool) -> str:
    app = typer.Typer(add_completion=False)
    app.command()(command)
    parser = get_command(app)
    if without_pydantic:
        convert_without_pydantic(parser.params)
    try:
        return repr(parser.make_context("command", list(words)).params)
    except typer.TyperException as error:
        return error.format_message()


@pytest.mark.parametrize(
    ("option", "values"),
    [
        ("--text", ["Ann", "", " a\tb ", "\udcff"]),
        ("--whole", ["7", "007", "1.0", "1.5", "-1", "\u0667", "9" * 5000]),
        ("--seconds", ["5", "0.5", ".5", "5.", "1.2.3", ".", "nan"]),
        ("--ranged", ["5", "6"]),
        ("--colour", ["red", "RED"]),
        ("--file", ["a/b"]),
        ("--parsed", ["ff", "no"]),
        ("--several", ["Ann"]),
    ],
)
def test_values_and_errors_equal_those_of_typer(option: str, values: list[str]) -> None:
    for value in values:
        words = [f"{option}={value}"]
        assert parse(words, without_pydantic=True) == parse(words, without_pydantic=False)
