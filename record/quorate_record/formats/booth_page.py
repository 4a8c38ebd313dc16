"""The booth's page with its styles, icon and scripts inside, so that one request loads it.

The booth is the voting page of a secret ballot. `<!-- include NAME -->` in its `index.html` stands
for a file. A page without that stays as it is. The result depends on the sources alone, so the page
hash that officers sign covers it; see `booth_manifest.py`.
"""

import re
from base64 import b64encode
from collections.abc import Mapping

from quorate_proto.signing.encoding import digest, to_base64
from quorate_record.formats.module_bundle import classic_scripts

_INCLUDE = re.compile(rb"<!-- include ([\w./-]+) -->")
_ENDS_ELEMENT = re.compile(r"</script|</style|<!--", re.IGNORECASE)
_LAYOUT = re.compile(r"^[ \n]*(?:/\*(?s:.*?)\*/\s*|//.*\s*)*", re.MULTILINE)
"""Indentation, empty lines, and the comments that begin a line."""


def with_includes(page: bytes, files: Mapping[str, bytes]) -> bytes:
    """Return a page with the files that it includes. Raises ValueError."""
    return _INCLUDE.sub(lambda match: _render_include(match[1].decode(), files).encode(), page)


def _render_include(name: str, files: Mapping[str, bytes]) -> str:
    """Return the HTML that replaces an include. For a folder, that is its files' hashes."""
    if name.endswith("/"):
        paths = [path for path in sorted(files) if path.startswith(name)]
        return "".join(
            f'<meta name="{path}" content="{to_base64(digest(files[path]))}">' for path in paths
        )
    if name not in files:
        raise ValueError(f"{name}: is included, but is not there")
    if name.endswith(".svg"):
        icon = b64encode(files[name]).decode()
        return f'<link rel="icon" href="data:image/svg+xml;base64,{icon}">'
    if name.endswith(".css"):
        return _render_element("style", files[name].decode())
    return "".join(_render_element("script", script) for script in classic_scripts(name, files))


def _render_element(tag: str, text: str) -> str:
    """Return an inline script or style. Raises ValueError if its text would end it early."""
    if match := _ENDS_ELEMENT.search(text):
        raise ValueError(f"a source contains {match[0]}, which cannot stand inside the page")
    return f"<{tag}>{compact(text)}</{tag}>"


def compact(text: str) -> str:
    """Remove indentation, and the comments that begin a line. No string may span lines."""
    return _LAYOUT.sub("", text.replace("\r\n", "\n"))
