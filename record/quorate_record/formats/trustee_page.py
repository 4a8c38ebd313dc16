"""The trustee's page: one HTML file that has its script, styles and texts inside.

The file depends on the sources alone. So every server of one release serves the same bytes, and a
trustee can compare the SHA-256 of a saved copy with that of any other installation. Of TweetNaCl.js
it holds only the hash. A browser that needs the library fetches it from the trustee's site.
"""

import re
from base64 import b64encode
from pathlib import Path
from string import Template
from typing import NamedTuple

from quorate_proto.signing.encoding import digest
from quorate_record.formats.booth_manifest import DEPENDENCIES, TWEETNACL, read_dependencies
from quorate_record.formats.module_bundle import bundle

FILE_NAME = "quorate-trustee.html"
_SOURCE_FOLDERS = ("booth", "trustee")
_ANY_SITE = "https: http://127.0.0.1:* http://localhost:*"
"""The sites that the page may call. A saved file learns its site only from the trustee's link."""
_ENDS_ELEMENT = re.compile(r"</script|</style|<!--", re.IGNORECASE)


class TrusteePage(NamedTuple):
    """The file, and the Content Security Policy inside it."""

    content: bytes
    policy: str


def read_sources(package: Path) -> dict[str, bytes]:
    """Return the scripts that the page may import, by their path in the web server's package."""
    scripts: list[Path] = []
    for folder in _SOURCE_FOLDERS:
        scripts += (package / folder).rglob("*.js")
    return {path.relative_to(package).as_posix(): path.read_bytes() for path in scripts}


def build(package: Path) -> TrusteePage:
    """Build the page from the web server's package. Raises OSError and ValueError."""
    script = bundle("trustee/main.js", read_sources(package)).decode()
    style_files = [package / folder / "style.css" for folder in _SOURCE_FOLDERS]
    style = "".join(file.read_text("utf-8") for file in style_files)
    if match := _ENDS_ELEMENT.search(script + style):
        raise ValueError(f"a source contains {match[0]}, which cannot stand inside the page")

    dependencies = read_dependencies((package / "booth" / DEPENDENCIES).read_bytes())
    library = _integrity(dependencies[TWEETNACL].sha256)
    policy = "; ".join(
        (
            "default-src 'none'",
            f"script-src {_hash_source(script)} '{library}'",
            f"style-src {_hash_source(style)}",
            "img-src data:",
            f"connect-src {_ANY_SITE}",
            "form-action 'none'",
            "base-uri 'none'",
            "require-trusted-types-for 'script'",
        )
    )
    template = Template((package / "trustee/page.html").read_text("utf-8"))
    content = template.substitute(policy=policy, script=script, style=style, library=library)
    return TrusteePage(content.encode(), policy)


def _hash_source(text: str) -> str:
    """Return the source expression by which a Content Security Policy allows this inline text."""
    return f"'{_integrity(digest(text.encode()))}'"


def _integrity(sha256: bytes) -> str:
    """Return a hash as Subresource Integrity writes it."""
    return f"sha256-{b64encode(sha256).decode()}"
