"""Finds this machine's copy of TweetNaCl.js, which browsers without Ed25519 or X25519 need.

The library is not part of Quorate. A copy is used only if it is the one that the booth pins.
"""

import sys
from contextlib import suppress
from pathlib import Path

from quorate_common.files.reading import read_bytes
from quorate_record.formats.booth_manifest import PageFile

PREFIXES = (Path(sys.prefix), Path("/usr/local"), Path("/usr"))
"""`make`, the image and the servers' package put a copy in the first, and Debian in the last."""
_BELOW_PREFIX = "share/nodejs/tweetnacl/nacl-fast.js"


def read_library(pinned: PageFile) -> bytes:
    """Return the first copy that has the pinned hash. Raises FileNotFoundError."""
    for prefix in PREFIXES:
        with suppress(OSError, ValueError):
            content = read_bytes(prefix / _BELOW_PREFIX, pinned.size)
            if PageFile.of(pinned.name, content) == pinned:
                return content
    raise FileNotFoundError(_BELOW_PREFIX)
