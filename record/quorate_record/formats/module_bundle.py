"""Joins JavaScript modules into one file, so that a browser needs one request instead of fifty.

The result depends on the sources alone, and stays readable: each module keeps its text and comments
under its name. Only its `import` and `export` keywords, and its relative addresses, are rewritten.

This is no JavaScript parser. It accepts these forms at the start of a line, and refuses all others:

    import { a, b as c } from "./x.js";      import * as x from "./x.js";      import "./x.js";
    export const a = ...      export [async] function a ...      export class A ...

Each imported module becomes a function, `$define("x.js", () => { ...; return { a }; })`, and an
import from it becomes `const { a } = $exports["x.js"]`. The *entry* module comes last, unwrapped.

Rule 1. Modules run in the browser's order: depth first, each once.
Rule 2. In an import cycle, a name is set once its module has run. Use it only within functions.
Rule 3. Only the entry module may have a top-level `await`.
"""

import posixpath
import re
from collections.abc import Mapping

SUFFIX = ".bundle.js"
_REFERENCE = re.compile(r'"(\.\.?/[\w./-]+)\.bundle\.js"')
"""The relative address of a bundle in a script. The group is the address without `SUFFIX`."""
_IMPORT = re.compile(
    r"^import (?:(?:\{(?P<names>[\w$\s,]*)\}|\* as (?P<namespace>[\w$]+)) from )?"
    r'"(?P<address>[^"]+)";',
    re.MULTILINE,
)
_EXPORT = re.compile(r"^export (?=(?:const|class|function|async function) ([\w$]+))", re.MULTILINE)
"""The keyword `export` before a declaration. The group is the declared name."""
_UNSUPPORTED = re.compile(r"^(?:import[\s\"'{*]|export\b).*", re.MULTILINE)
"""Any import or export. One that is left after the rewriting has an unsupported form."""
_DYNAMIC_IMPORT = re.compile(r'(?<=\bimport\(")\.\.?/[^"]+(?="\)(?!\.[A-Z]))')
"""The relative address in `import("./x.js")`, except in a JSDoc type: `import("./x.js").Name`."""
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
    """Return the files, with a bundle `X.bundle.js` of `X.js` wherever a script refers to one.

    Raises ValueError, as `bundle` does.
    """
    stems: set[str] = set()
    for name, content in files.items():
        # A copy of a served folder has bundles, whose addresses start at their modules' paths.
        if name.endswith(".js") and not name.endswith(SUFFIX):
            addresses = _REFERENCE.findall(content.decode(errors="replace"))
            stems.update(_resolve(name, address) for address in addresses)

    all_files = dict(files)
    for stem in sorted(stems):
        if stem + SUFFIX not in files:
            all_files[stem + SUFFIX] = bundle(f"{stem}.js", files)
    return all_files


def bundle(entry: str, files: Mapping[str, bytes]) -> bytes:
    """Return a module that does what `entry` does, to be served from the same folder.

    `files` has the sources by path. An absolute import starts at the root of these paths. Raises
    ValueError, which names the module, for a missing module or name or an unsupported form.
    """
    joiner = _Joiner(entry, files)
    joiner.add(entry)
    if len(joiner.parts) == 1:
        return files[entry]
    parts = [f"{_HEADING}{name}\n{text}" for name, text in joiner.parts.items()]
    return (_PREAMBLE.format(entry=entry) + "".join(parts)).encode()


def classic_scripts(entry: str, files: Mapping[str, bytes]) -> list[str]:
    """Return the bundle as inline scripts for a page in the same folder. Raises as `bundle` does.

    The entry's first import runs as soon as it has arrived. The rest runs when `$run` is called.
    """
    # Only modules have `import.meta`.
    text = bundle(entry, files).decode().replace("import.meta.url", "document.baseURI")
    first_import = _IMPORT.search(files[entry].decode())
    if first_import is None:
        return [text]
    # Cut the bundle after the first imported module, at the heading of the next one.
    first_module = _resolve(entry, first_import["address"])
    start = text.index(f'$define("{first_module}"')
    end = text.index(_HEADING, start)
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
        """The modules in `parts`, and those that still wait for their imports to be added."""

    def add(self, name: str) -> None:
        """Add a module after those that it imports."""
        self._begun.add(name)
        text = _IMPORT.sub(lambda match: self._rewrite_import(name, match), self._read_source(name))
        if name != self._entry:
            text = self._wrap(name, text)
        if match := _UNSUPPORTED.search(_EXPORT.sub("", text)):
            raise ValueError(f"{name}: this form can't be bundled: {match[0]:.80}")
        self.parts[name] = text

    def _read_source(self, name: str) -> str:
        if name not in self._files:
            raise ValueError(f"{name}: is imported, but is not there")
        return self._files[name].decode()

    def _rewrite_import(self, importer: str, match: re.Match[str]) -> str:
        """Return the statement that replaces an import."""
        name = _resolve(importer, match["address"])
        if name == self._entry:
            raise ValueError(f"{importer}: must not import the entry module, {name}")
        if name not in self._begun:
            self.add(name)
        names = match["names"]
        namespace = match["namespace"]
        if not names and not namespace:
            return ""  # the module is imported only to run it

        # Each binding is `["a"]`, or `["b", "as", "c"]`.
        bindings = [binding.split() for binding in (names or "").split(",") if binding.strip()]
        exported = set(_EXPORT.findall(self._read_source(name)))
        if unknown := {words[0] for words in bindings} - exported:
            raise ValueError(f"{importer}: {name} does not export {', '.join(sorted(unknown))}")

        # `{ a, b as c }` becomes the destructuring pattern `{ a, b: c }`.
        properties = ", ".join(": ".join(words[::2]) for words in bindings)
        pattern = namespace or f"{{ {properties} }}"
        if name in self.parts:
            return f'const {pattern} = $exports["{name}"];'
        # The module has not run yet, so this is an import cycle (rule 2).
        variables = namespace or ", ".join(words[-1] for words in bindings)
        return f'let {variables}; $whenDefined("{name}", ($module) => ({pattern} = $module));'

    def _wrap(self, name: str, text: str) -> str:
        """Return a module as a function, whose relative addresses still start at its own path."""

        def address_from_entry(path: str) -> str:
            entry_folder = posixpath.dirname(self._entry)
            return "./" + posixpath.relpath(f"/{path}", f"/{entry_folder}")

        exported = ", ".join(_EXPORT.findall(text))
        text = _DYNAMIC_IMPORT.sub(lambda match: address_from_entry(_resolve(name, match[0])), text)
        module_url = f'new URL("{address_from_entry(name)}", import.meta.url)'
        body = _EXPORT.sub("", text.replace("import.meta.url", module_url))
        return f'$define("{name}", () => {{\n{body}\nreturn {{ {exported} }};\n}});\n'


def _resolve(importer: str, address: str) -> str:
    """Return the path of the file to which an address in the module `importer` refers."""
    absolute = posixpath.join("/", posixpath.dirname(importer), address)
    return posixpath.normpath(absolute)[1:]
