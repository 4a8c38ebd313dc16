"""Responses with a document to print, which has its own styles and loads nothing."""

import re
from base64 import b64encode
from hashlib import sha256

from starlette.responses import HTMLResponse, Response

_STYLE = re.compile(rb"<style>(.*?)</style>", re.DOTALL)


def document_response(page: bytes) -> Response:
    """Respond with a page, under a policy that allows only its styles."""
    digests = [b64encode(sha256(style).digest()).decode() for style in _STYLE.findall(page)]
    allowed = " ".join(f"'sha256-{digest}'" for digest in digests)
    policy = f"default-src 'none'; style-src {allowed}; base-uri 'none'; frame-ancestors 'none'"
    return HTMLResponse(page, headers={"Content-Security-Policy": policy})
