"""Extracts the pages' text of each coded message from the call that makes it.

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
_PLACE = re.compile(rf"^[a-z_.{_UNKNOWN}]+: ")
_VERB = re.compile(
    r"^(?:(%\(\w+\)s): )?(?=(already|appears|begins|cannot|contains|has|is|looks|must) )"
)
_HINT = re.compile(r"; [^;]*(`|--[a-z])[^;]*")
_OPEN_END = re.compile(r"([.?]|: %\(\w+\)s|://\S+)$")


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
    return [each for file in files for each in find_messages(file.read_text("utf-8"))]


def find_messages(source: str) -> Iterator[CodedMessage]:
    """Yield the coded messages of a module."""
    nodes = ast.walk(ast.parse(source)) if 'code="' in source else ()
    steps = [each for each in nodes if isinstance(each, ast.Assign | ast.AugAssign | ast.Call)]
    assigned: dict[str, ast.expr] = {}
    for step in sorted(steps, key=lambda each: each.lineno):
        match step:
            case ast.Assign([ast.Name(name)], ast.Constant(str()) | ast.JoinedStr()):
                assigned[name] = step.value
            case ast.Assign([ast.Name(name)]) | ast.AugAssign(ast.Name(name)):
                assigned.pop(name, None)
            case ast.Call(ast.Name(name), [*_, text], keywords) if name in _CALLS:
                values = {each.arg: each.value for each in keywords if each.arg}
                if isinstance(code := values.pop("code", None), ast.Constant):
                    params = {_unwrapped(value): param for param, value in values.items()}
                    sentences = _as_sentences(_template(text, params, assigned))
                    yield CodedMessage(str(code.value), frozenset(values), sentences)


def _template(text: ast.expr, params: Mapping[str, str], assigned: Mapping[str, ast.expr]) -> str:
    match text:
        case ast.Constant(str(words)):
            return words.replace("%", "%%") if params else words
        case ast.JoinedStr(parts):
            return "".join(_template(part, params, assigned) for part in parts)
        case ast.FormattedValue(value, conversion) if param := params.get(_unwrapped(value)):
            return f"“%({param})s”" if conversion == ord("r") else f"%({param})s"
        case ast.Name(name) | ast.FormattedValue(ast.Name(name)) if name in assigned:
            others = dict(assigned)
            return _template(others.pop(name), params, others)
        case _:
            return _UNKNOWN


def _unwrapped(value: ast.expr) -> str:
    match value:
        case ast.Call(ast.Name(name), [inner]) if name in _WRAPPERS:
            return ast.unparse(inner)
        case _:
            return ast.unparse(value)


def _as_sentences(template: str) -> str | None:
    if _UNKNOWN in (text := _HINT.sub("", _PLACE.sub("", template))):
        return None
    text = _VERB.sub(lambda found: f"{found[1] or 'this'} ", text)
    text = ". ".join(part[:1].upper() + part[1:] for part in text.split("; "))
    return text if _OPEN_END.search(text) else f"{text}."
