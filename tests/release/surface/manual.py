"""Finds the Python names that a checkout's manual and examples offer."""

import ast
import inspect
import pkgutil
import re
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType

LIBRARIES = ("quorate_client", "quorate_counting", "quorate_record")
_IMPORT = re.compile(r"^from (quorate_\S+) import ([\w, ]+)$", re.MULTILINE)
_DOTTED_PATH = re.compile(r"(?<![\w/])quorate_[a-z]+(?:\.\w+)+")
_WORD_IN_CODE = re.compile(r"[`.]([A-Za-z]\w*)")


class Manual:
    """The README, the pages for users and the examples. `words` may be names of members."""

    def __init__(self, checkout: Path) -> None:
        pages = [page for page in checkout.glob("docs/**/*.md") if "internals" not in page.parts]
        self._text = "\n".join(page.read_text() for page in [checkout / "README.md", *pages])
        self._examples = [example.read_text() for example in checkout.glob("examples/*.py")]
        self.words = set(_WORD_IN_CODE.findall("\n".join([self._text, *self._examples])))

    def paths(self) -> set[str]:
        """Return the libraries and each name in the manual, with what those modules offer."""
        paths = set(LIBRARIES)
        for dotted in self._dotted_paths():
            is_module = inspect.ismodule(pkgutil.resolve_name(dotted))
            paths.add(dotted if is_module else ":".join(dotted.rsplit(".", 1)))
        for path in list(paths):
            module = pkgutil.resolve_name(path)
            if inspect.ismodule(module) and not path.startswith("quorate_proto"):
                paths.update(f"{path}:{name}" for name in self._offered_by(module))
        return paths

    def _dotted_paths(self) -> Iterator[str]:
        yield from _DOTTED_PATH.findall(self._text)
        for module, names in _IMPORT.findall(self._text):
            yield from (f"{module}.{name.strip()}" for name in names.split(","))
        for example in self._examples:
            for node in ast.walk(ast.parse(example)):
                if isinstance(node, ast.ImportFrom) and node.module.startswith("quorate_"):
                    yield from (f"{node.module}.{alias.name}" for alias in node.names)

    def _offered_by(self, module: ModuleType) -> list[str]:
        """Return a module's `__all__`, or else its own names that the manual mentions."""
        mentioned = [
            name
            for name, thing in vars(module).items()
            if name in self.words and getattr(thing, "__module__", "") == module.__name__
        ]
        return getattr(module, "__all__", mentioned)
