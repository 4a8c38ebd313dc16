"""Joins JavaScript modules into one file, so that a browser needs one request instead of fifty.

The result depends on the sources alone, and stays readable: each module keeps its text and comments
under its name. Only its `import` and `export` keywords, and its relative addresses, are rewritten.

This is no JavaScript parser. It accepts these forms at the start of a line, and refuses all others:

    import { a, b as c } from "./x.js";      import * as x from "./x.js";      import "./x.js";
    export const a = ...      export [async] function a ...      export class A ...

Rule 1. Modules run in the browser's order: depth first, each once.
Rule 2. In an import cycle, a name is set once its module has run. Use it only within functions.
Rule 3. Only the entry module may have a top-level `await`.
"""

import posixpath
import re
from collections.abc import Mapping

SUFFIX = ".bundle.js"
_REFERENCE = re.compile(r'"(\.\.?/[\w./-]+)\.bundle\.js"')
_IMPORT = re.compile(
    r'^import (?:(?:\{([\w$\s,]*)\}|\* as ([\w$]+)) from )?"([^"]+)";', re.MULTILINE
)
_EXPORT = re.compile(r"^export (?=(?:const|class|function|async function) ([\w$]+))", re.MULTILINE)
_UNSUPPORTED = re.compile(r"^(?:import[\s\"'{*]|export\b).*", re.MULTILINE)
_DYNAMIC_IMPORT = re.compile(r'(?<=\bimport\(")\.\.?/[^"]+(?="\)(?!\.[A-Z]))')  # not a JSDoc type
_HEADING = f"\n// {'=' * 20} "
_PREAMBLE = """\
// {entry} and the modules that it imports, joined. Each has its name above it.
const $exports = {{}};
const $importers = {{}};
function $whenDefined(name, use) {{
  ($importers[name] = $importers[name] || []).push(use);
}}
function $define(name, run) {{
  $exports[name] = Object.freeze(run());
  for (const use of $importers[name] || []) use($exports[name]);
}}
"""


def with_bundles(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the files, and `X.bundle.js` for each script `X.js` that one names that way.

    Raises ValueError, as `bundle` does.
    """
    entries = {
        _resolve(name, stem)
        for name, content in files.items()
        if name.endswith(".js")
        for stem in _REFERENCE.findall(content.decode(errors="replace"))
    }
    missing = [stem for stem in sorted(entries) if stem + SUFFIX not in files]
    return {**files, **{stem + SUFFIX: bundle(f"{stem}.js", files) for stem in missing}}


def bundle(entry: str, files: Mapping[str, bytes]) -> bytes:
    """Return a module that does what `entry` does, to be served from the same folder.

    `files` has the sources by path. An absolute import starts at the root of these paths. Raises
    ValueError, which names the module, for a missing module or name or an unsupported form.
    """
    joiner = _Joiner(entry, files)
    joiner.add(entry)
    if len(joiner.parts) == 1:
        return files[entry]
    parts = (f"{_HEADING}{name}\n{text}" for name, text in joiner.parts.items())
    return "".join((_PREAMBLE.format(entry=entry), *parts)).encode()


def classic_scripts(entry: str, files: Mapping[str, bytes]) -> list[str]:
    """Return the bundle as scripts to stand in a page of the same folder. Raises as `bundle`.

    The entry's first import runs as soon as it has arrived. The rest runs when `$run` is called.
    """
    text = bundle(entry, files).decode().replace("import.meta.url", "document.baseURI")
    if (first := _IMPORT.search(files[entry].decode())) is None:
        return [text]
    end = text.index(_HEADING, text.index(f'$define("{_resolve(entry, first[3])}"'))
    return [
        f'"use strict";\n{text[:end]}',
        f'"use strict";\nasync function $run() {{{text[end:]}}}',
    ]


class _Joiner:
    """Collects the rewritten modules in `parts`, in the order in which they run."""

    def __init__(self, entry: str, files: Mapping[str, bytes]) -> None:
        self.parts: dict[str, str] = {}
        self._entry = entry
        self._files = files
        self._begun = set[str]()

    def add(self, name: str) -> None:
        """Add a module after those that it imports."""
        self._begun.add(name)
        text = _IMPORT.sub(lambda found: self._import(name, found), self._source(name))
        if name != self._entry:
            text = self._wrap(name, text)
        if found := _UNSUPPORTED.search(_EXPORT.sub("", text)):
            raise ValueError(f"{name}: this form can't be bundled: {found[0]:.80}")
        self.parts[name] = text

    def _source(self, name: str) -> str:
        if name not in self._files:
            raise ValueError(f"{name}: is imported, but is not there")
        return self._files[name].decode()

    def _import(self, importer: str, found: re.Match[str]) -> str:
        """Return the statement that replaces an import."""
        name = _resolve(importer, found[3])
        if name == self._entry:
            raise ValueError(f"{importer}: must not import the entry module, {name}")
        if name not in self._begun:
            self.add(name)
        if not (found[1] or found[2]):
            return ""
        imported = [each.split() for each in (found[1] or "").split(",") if each.strip()]
        if unknown := {words[0] for words in imported} - {*_EXPORT.findall(self._source(name))}:
            raise ValueError(f"{importer}: {name} does not export {', '.join(sorted(unknown))}")
        pattern = found[2] or f"{{ {', '.join(': '.join(words[::2]) for words in imported)} }}"
        if name in self.parts:
            return f'const {pattern} = $exports["{name}"];'
        variables = found[2] or ", ".join(words[-1] for words in imported)
        return f'let {variables}; $whenDefined("{name}", ($module) => ({pattern} = $module));'

    def _wrap(self, name: str, text: str) -> str:
        """Return a module as a function, whose relative addresses still start at its own path."""

        def from_entry(path: str) -> str:
            return f"./{posixpath.relpath(f'/{path}', f'/{posixpath.dirname(self._entry)}')}"

        exported = ", ".join(_EXPORT.findall(text))
        text = _DYNAMIC_IMPORT.sub(lambda found: from_entry(_resolve(name, found[0])), text)
        text = text.replace("import.meta.url", f'new URL("{from_entry(name)}", import.meta.url)')
        return (
            f'$define("{name}", () => {{\n{_EXPORT.sub("", text)}\nreturn {{ {exported} }};\n}});\n'
        )


def _resolve(importer: str, address: str) -> str:
    """Return the path that an address means in a module."""
    return posixpath.normpath(posixpath.join("/", posixpath.dirname(importer), address))[1:]
