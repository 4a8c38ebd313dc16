"""Finds the regular expressions in Quorate's source, and how each is applied to a text."""

import ast
import re
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

from quorate_counting import vocabulary

REPOSITORY = Path(__file__).parents[3]
ANCHORED = ("match", "fullmatch")
SEARCHING = ("search", "sub", "subn", "split", "findall", "finditer")
_FLAGS_POSITION = {"compile": 1, "sub": 4, "subn": 4, "split": 3}  # the others have them third
_RELEVANT = (ast.Assign, ast.Attribute, ast.Call, ast.For, ast.FunctionDef, ast.comprehension)
_STAND_IN = "7"
"""Replaces a part of a pattern that is known only at run time. It fits `[...]` and `{...}` too."""


class Use(NamedTuple):
    """A pattern with one of its methods. `pattern` is None if it could not be worked out."""

    place: str
    pattern: re.Pattern | None
    method: str


def find_uses() -> list[Use]:
    """Return the patterns of all packages. One whose use cannot be seen counts as searched."""
    files = sorted(REPOSITORY.glob("*/quorate_*/**/*.py"))
    sources = {file: file.read_text("utf-8") for file in files}
    methods = defaultdict(set)
    call = re.compile(rf"\b([A-Z_]\w*)\.({'|'.join(ANCHORED + SEARCHING)})\b")
    for source in sources.values():
        for name, method in call.findall(source):
            methods[name].add(method)
    uses = []
    for file, source in sources.items():
        if "quorate_counting.vocabulary" in source or "import vocabulary" in source:
            uses += _Module(file, source, methods).vocabulary_uses()
        if file.parent.name == vocabulary.FOLDER.name:
            continue  # it compiles the patterns of other modules, which were added above
        if re.search(r"^import re$", source, re.MULTILINE):
            uses += _Module(file, source, methods).uses()
    return uses


class _Module:
    """The syntax tree and the imported names of one source file."""

    def __init__(self, file: Path, source: str, methods: dict[str, set[str]]) -> None:
        self._path = file.relative_to(REPOSITORY)
        self._source = source
        self._methods = methods
        self._nodes = [node for node in ast.walk(ast.parse(source)) if isinstance(node, _RELEVANT)]
        name = ".".join(self._path.with_suffix("").parts[1:]).removesuffix(".__init__")
        self._names = vars(import_module(name))

    def uses(self) -> Iterator[Use]:
        """Yield the patterns of this module's calls to `re`."""
        for node in self._nodes:
            match node:
                case ast.Call(ast.Attribute(ast.Name("re"), function), [pattern, *_]) if (
                    function in ("compile", *ANCHORED, *SEARCHING)
                ):
                    place = f"{self._path}:{node.lineno}"
                    flags = self._flags(node, function)
                    patterns = [re.compile(text, flags) for text in self._values(pattern)]
                    for method in self._methods_of(node, function):
                        for compiled in patterns or [None]:
                            yield Use(place, compiled, method)

    def vocabulary_uses(self) -> Iterator[Use]:
        """Yield the patterns that this module's constants build from the vocabulary."""
        for name, value in self._names.items():
            if isinstance(value, vocabulary.Words):
                for method in {"fullmatch", *self._methods_on(name)}:
                    yield Use(f"{self._path}:{name}", value.pattern, method)

    def _flags(self, call: ast.Call, function: str) -> int:
        given = [keyword.value for keyword in call.keywords if keyword.arg == "flags"]
        given += call.args[_FLAGS_POSITION.get(function, 2) :]
        return self._evaluate(given[0]) if given else 0

    def _methods_of(self, call: ast.Call, function: str) -> set[str]:
        methods = {function}
        if function == "compile":
            methods = {"search"}
            for node in self._nodes:
                match node:
                    case ast.Assign([ast.Name(name)], value) if value is call:
                        methods = self._methods_on(name) or methods
                    case ast.Attribute(value, method) if value is call:
                        methods = {method}
        return {method if method in (*ANCHORED, "search") else "findall" for method in methods}

    def _methods_on(self, name: str) -> set[str]:
        if not name.startswith("_"):
            return self._methods[name]
        return {method for method in self._methods[name] if f"{name}.{method}" in self._source}

    def _values(self, expression: ast.expr) -> list[str | bytes]:
        """Return the possible values of an expression, or an empty list if they are unknown."""
        with suppress(NameError):
            return [self._evaluate(expression)]
        match expression:
            case ast.JoinedStr(parts):
                texts = [(self._values(part) or [_STAND_IN])[0] for part in parts]
                return ["".join(map(str, texts))]
            case ast.FormattedValue(value):
                return self._values(value)
            case ast.IfExp(_, body, otherwise):
                return self._values(body) + self._values(otherwise)
            case ast.BinOp(left, ast.Mod()):
                return self._values(left)
            case ast.Name(name):
                return list(self._values_of_variable(name))
        return []

    def _values_of_variable(self, name: str) -> Iterator[str | bytes]:
        """Yield the texts that this module's assignments, calls and loops give to a variable."""
        for node in self._nodes:
            match node:
                case ast.Assign([ast.Name(assigned)], value) if assigned == name:
                    yield from filter(_is_text, self._values(value))
                case ast.FunctionDef(function, ast.arguments(args=parameters)):
                    names = [parameter.arg for parameter in parameters]
                    if name in names:
                        yield from self._arguments(function, names.index(name))
                case ast.comprehension(
                    ast.Name(target), ast.Attribute(ast.Name("self"), field)
                ) if target == name:
                    for constant in self._names.values():
                        if not isinstance(constant, type):
                            yield from filter(_is_text, getattr(constant, field, ()))
                case ast.For(target, values) | ast.comprehension(target, values):
                    variables = [ast.unparse(part) for part in getattr(target, "elts", [target])]
                    if name in variables:
                        with suppress(NameError):
                            rows = self._evaluate(values)
                            column = variables.index(name)
                            is_unpacked = len(variables) > 1
                            cells = [row[column] for row in rows] if is_unpacked else rows
                            yield from filter(_is_text, cells)

    def _arguments(self, function: str, position: int) -> Iterator[str | bytes]:
        for node in self._nodes:
            match node:
                case ast.Call(ast.Name(called), arguments) if called == function:
                    for argument in arguments[position : position + 1]:
                        with suppress(NameError):
                            yield from filter(_is_text, [self._evaluate(argument)])

    def _evaluate(self, expression: ast.expr):
        code = compile(ast.Expression(expression), self._path, "eval")
        return eval(code, dict(self._names))  # noqa: S307 - our own source


def _is_text(value: object) -> bool:
    return isinstance(value, str | bytes)
