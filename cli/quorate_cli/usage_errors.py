"""Rewrites the usage errors of typer and pydantic in the style of Quorate's other errors."""

import re

_INVALID = r"Invalid value for '(.*?)': "
_REWORDINGS = (
    (r"Missing (?:option|argument) '(.*)'", r"\1 is missing"),
    (r"Missing command", r"the command is missing"),
    (r"No such command ('.*?')", r"there is no command \1"),
    (r"No such command ('.{0,99}?')\. Did you mean (.*)\?", r"there is no command \1 (perhaps \2)"),
    (r"No such option: (\S+)", r"there is no option \1"),
    (r"No such option: (\S+) \(Possible options: (.*)\)", r"there is no option \1 (perhaps \2)"),
    (r"Got unexpected extra arguments? \((.*)\)", r"too many arguments: \1"),
    (r"Got unexpected extra argument\(s\) \((.*)\)", r"too many arguments: \1"),
    (r"Option '(.*)' requires an argument", r"\1 needs a value"),
    (r"Option '(.*)' does not take a value", r"\1 takes no value"),
    (_INVALID + r"Input should be a valid integer.*", r"\1 must be a whole number"),
    (_INVALID + r"Input should be a valid number.*", r"\1 must be a number"),
    (_INVALID + r"Input should be greater than or equal to (.*)", r"\1 must be \2 or more"),
    (_INVALID + r"Input should be less than or equal to (.*)", r"\1 must be \2 or less"),
    (_INVALID + r"(?:Value error, )?(.*)", r"\1: \2"),
    (r"Invalid value(?: for (.*?))?: (.*)", r"\1: \2"),
)
"""Pairs of a pattern and its replacement. The first that matches the whole message is used."""


def reword_usage_error(message: str) -> str:
    """Return a shorter form of typer's message."""
    message = message.rstrip(".")
    for pattern, replacement in _REWORDINGS:
        match = re.fullmatch(pattern, message, re.DOTALL)
        if match:
            # The last pattern's option name is optional, and leaves its colon behind.
            return match.expand(replacement).removeprefix(": ")
    return message
