"""This machine's TweetNaCl.js, for tests of browsers that lack Ed25519 and X25519."""

import re

import pytest

from quorate_web.server.static_files import library_file

ADDRESS = re.compile(r"/vendor/nacl-fast\.js")
"""The pattern by which Playwright intercepts the library's request."""


def _read() -> bytes:
    try:
        return library_file().content
    except FileNotFoundError:
        return b""


LIBRARY = _read()
needs_library = pytest.mark.skipif(not LIBRARY, reason="needs Debian's package node-tweetnacl")
