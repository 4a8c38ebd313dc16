"""Describes the commands and their options. Hidden ones count as gone: nobody can find them."""

import argparse
import pkgutil
import re
from collections.abc import Callable, Iterator
from enum import EnumType
from importlib.metadata import entry_points
from typing import Any, Literal, get_args, get_origin
from unittest.mock import patch

from quorate_cli.app import build
from release.surface.snapshot import Items

Found = Iterator[tuple[str, str]]


def describe() -> Items:
    """Return every command of every program."""
    scripts = entry_points(group="console_scripts")
    items = dict(_typer("quorate", build()))
    auditor = pkgutil.resolve_name("quorate_record.__main__:main")
    items.update(_argparse("python -m quorate_record", _parser_of(auditor)))
    for program in ("quorate-node", "quorate-web"):
        main = scripts[program].load()
        parser = _parser_of(main)
        items.update(_argparse(program, parser))
        for word in re.findall(
            rf"^  {program} ([a-z][-a-z]*) ", parser.format_help(), re.MULTILINE
        ):
            items.update(_argparse(f"{program} {word}", _parser_of(main, word)))
    return items


def _usage(arguments: list[bool], required_options: list[str]) -> str:
    """Describe a command like a function. `arguments`: whether each one is required."""
    words = [f"{place}{'' if needed else '='}" for place, needed in enumerate(arguments, 1)]
    return f"command({', '.join([*words, '*', *required_options])})"


def _option(is_flag: bool) -> str:
    return "flag" if is_flag else "option with a value"


def _typer(name: str, command: Any) -> Found:
    arguments = [each for each in command.params if each.param_type_name == "argument"]
    options = [each for each in command.params if each not in arguments and not each.hidden]
    required = [each.opts[0] for each in options if each.required]
    yield name, _usage([each.required for each in arguments], required)
    for option in options:
        for spelling in [*option.opts, *option.secondary_opts]:
            yield f"{name} {spelling}", _option(option.is_flag)
            for choice in _choices(option.type_descriptor.annotation):
                yield f"{name} {spelling} {choice}", "choice"
    for word, inner in getattr(command, "commands", {}).items():
        if not inner.hidden:
            yield from _typer(f"{name} {word}", inner)


def _choices(annotation: Any) -> list[str]:
    if isinstance(annotation, EnumType):
        return [member.value for member in annotation]
    return list(get_args(annotation)) if get_origin(annotation) is Literal else []


def _argparse(name: str, parser: argparse.ArgumentParser) -> Found:
    actions = [each for each in parser._actions if each.help != argparse.SUPPRESS]  # noqa: SLF001
    arguments = [each.required for each in actions if not each.option_strings]
    required = [each.option_strings[0] for each in actions if each.option_strings and each.required]
    yield name, _usage(arguments, required)
    for action in actions:
        for spelling in action.option_strings:
            yield f"{name} {spelling}", _option(action.nargs == 0)
        for choice in action.choices or ():
            chosen = " ".join([name, *action.option_strings[:1], choice])
            if isinstance(action.choices, dict):
                yield from _argparse(chosen, action.choices[choice])
            else:
                yield chosen, "choice"


def _parser_of(main: Callable[[list[str]], int], *words: str) -> argparse.ArgumentParser:
    """Run a program until it parses its arguments, and return the parser."""
    with patch.object(
        argparse.ArgumentParser, "parse_args", autospec=True, side_effect=SystemExit
    ) as parse:
        try:
            main([*words, "--help"])
        except SystemExit:
            return parse.call_args.args[0]
    raise AssertionError(f"{main.__module__} parsed no arguments")
