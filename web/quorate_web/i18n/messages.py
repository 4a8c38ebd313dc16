"""Extracts the pages' text of each coded message from the call that makes it.

A *coded message* is an error or a warning with a stable `code` and named parameters. The terminal
shows its text as it is written. The pages need whole sentences with placeholders, to translate.

    Message(f"{path}: a list has at most {MOST:,} lines; split it", code="long", most=MOST)

gives "A list has at most %(most)s lines. Split it."

Rule 1. The text is a string or an f-string, in the call or last assigned to a variable before it.
Rule 2. Each value in it is a parameter, perhaps inside one of _WRAPPERS. `!r` puts it in quotes.
Rule 3. A leading file or field is left out unless it is a parameter: the page shows the place.
Rule 4. A text that begins with a verb gets that parameter as its subject, or else "This".
Rule 5. A hint after a semicolon is left out if it names a `command` or a --flag.
Rule 6. A semicolon ends a sentence. So does the text's end, except after a colon's value or a URL.
"""

import ast
import re
from collections.abc import Iterator, Mapping
from functools import cache
from importlib import resources
from pathlib import Path
from typing import NamedTuple

_PACKAGES = ("client", "counting", "node", "office", "proto", "record", "web")
_CALLS = {"Message", "local_error", "DefinitionError", "QuestionError", "Pitfall"}
_WRAPPERS = {"ascii", "excerpt", "quoted", "str"}
_UNKNOWN = "\0"
"""Stands in a template for a value that is not a parameter."""
_LEADING_PLACE = re.compile(rf"^[a-z_.{_UNKNOWN}]+: ")  # rule 3
_LEADING_VERB = re.compile(  # rule 4
    r"^(?:(?P<subject>%\(\w+\)s): )?(?=(already|appears|begins|cannot|contains|has|is|looks|must) )"
)
_TERMINAL_HINT = re.compile(r"; [^;]*(`|--[a-z])[^;]*")  # rule 5
_NEEDS_NO_FULL_STOP = re.compile(r"([.?]|: %\(\w+\)s|://\S+)$")  # rule 6


class CodedMessage(NamedTuple):
    """One call in the source. `text` is None if it breaks rule 1 or 2."""

    code: str
    params: frozenset[str]
    text: str | None


@cache
def source_messages() -> list[CodedMessage]:
    """Return the coded messages of all packages."""
    folders = [Path(str(resources.files(f"quorate_{name}"))) for name in _PACKAGES]
    files = sorted(file for folder in folders for file in folder.rglob("*.py"))
    messages = list[CodedMessage]()
    for file in files:
        messages += find_messages(file.read_text("utf-8"))
    return messages


def find_messages(source: str) -> Iterator[CodedMessage]:
    """Yield the coded messages of a module."""
    if 'code="' not in source:  # Most modules have none, so spare parsing them.
        return
    nodes = ast.walk(ast.parse(source))
    steps = [node for node in nodes if isinstance(node, ast.Assign | ast.AugAssign | ast.Call)]
    assigned: dict[str, ast.expr] = {}  # the string that each variable was last given (rule 1)
    for step in sorted(steps, key=lambda step: step.lineno):
        match step:
            case ast.Assign([ast.Name(name)], ast.Constant(str()) | ast.JoinedStr()):
                assigned[name] = step.value
            case ast.Assign([ast.Name(name)]) | ast.AugAssign(ast.Name(name)):
                assigned.pop(name, None)
            case ast.Call(ast.Name(name), [*_, text], keywords) if name in _CALLS:
                if message := _read_call(text, keywords, assigned):
                    yield message


def _read_call(
    text: ast.expr, keywords: list[ast.keyword], assigned: Mapping[str, ast.expr]
) -> CodedMessage | None:
    """Return the message of a call, or None if it has no constant `code`."""
    arguments = {keyword.arg: keyword.value for keyword in keywords if keyword.arg}
    code = arguments.pop("code", None)
    if not isinstance(code, ast.Constant):
        return None
    params = {_source_of(value): param for param, value in arguments.items()}
    sentences = _as_sentences(_template(text, params, assigned))
    return CodedMessage(str(code.value), frozenset(arguments), sentences)


def _template(text: ast.expr, params: Mapping[str, str], assigned: Mapping[str, ast.expr]) -> str:
    """Return a text with a placeholder for each value.

    `params` has each parameter's name, by the source code of its value.
    """
    match text:
        case ast.Constant(str(literal)):
            return literal.replace("%", "%%") if params else literal
        case ast.JoinedStr(parts):
            return "".join(_template(part, params, assigned) for part in parts)
        case ast.FormattedValue(value, conversion) if _source_of(value) in params:
            placeholder = f"%({params[_source_of(value)]})s"
            return f"“{placeholder}”" if conversion == ord("r") else placeholder
        case ast.Name(name) | ast.FormattedValue(ast.Name(name)) if name in assigned:
            # Take the variable out, since `text = f"{text} …"` would recurse for ever.
            others = dict(assigned)
            variable_text = others.pop(name)
            return _template(variable_text, params, others)
        case _:
            return _UNKNOWN


def _source_of(value: ast.expr) -> str:
    """Return a value's source code, without a call of one of _WRAPPERS around it."""
    match value:
        case ast.Call(ast.Name(name), [inner]) if name in _WRAPPERS:
            return ast.unparse(inner)
        case _:
            return ast.unparse(value)


def _as_sentences(template: str) -> str | None:
    """Apply rules 3 to 6. Return None if a value remains that is not a parameter."""
    text = _LEADING_PLACE.sub("", template)
    text = _TERMINAL_HINT.sub("", text)
    if _UNKNOWN in text:
        return None
    text = _LEADING_VERB.sub(lambda match: f"{match['subject'] or 'this'} ", text)
    sentences = [part[:1].upper() + part[1:] for part in text.split("; ")]
    text = ". ".join(sentences)
    return text if _NEEDS_NO_FULL_STOP.search(text) else f"{text}."
