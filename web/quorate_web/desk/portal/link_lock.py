"""Keeps a member's further codes out of the browser's history, which records every fragment.

They are encrypted under a key in a cookie for the domain above the portal and the voting site.
sign_in.js deletes that cookie as it reads it. Other servers may see the key, but never a fragment.
Browsers refuse cookies for a public suffix, so a probe comes first. Without it, a link stays plain.
"""

import os
import re
from urllib.parse import urlsplit

from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from starlette.requests import Request
from starlette.responses import Response

from quorate_office.sign_in.flow import FLOW_S
from quorate_proto.signing.encoding import to_base64

_PROBE_COOKIE = "link-probe"
_KEY_COOKIE = "link-key"
_KEY_S = 120


def set_probe(request: Request, response: Response, site: str) -> None:
    """Find out whether a browser takes a cookie that the voting site can read."""
    if "text/html" in request.headers.get("accept", "") and (domain := _domain(request, site)):
        response.set_cookie(_PROBE_COOKIE, domain, 2 * FLOW_S, domain=domain, httponly=True)


def lock_link(request: Request, response: Response, *, is_list: bool) -> None:
    """Encrypt the further codes in a redirect's address, if the probe has come back.

    A link to the member's list keeps no plain code: it would be for a ballot they did not ask for.
    """
    link, mark, codes = response.headers["Location"].partition("&also=")
    if codes and request.cookies.get(_PROBE_COOKIE) == (domain := _domain(request, link)):
        key = os.urandom(32)
        nonce = os.urandom(12)
        secure = link.startswith("https:")
        locked = nonce + AESGCM(key).encrypt(nonce, (mark + codes).encode(), None)
        link = re.sub("&code=[^&]*", "", link) if is_list else link
        response.headers["Location"] = f"{link}&locked={to_base64(locked)}"
        value = f"{to_base64(key)}.{domain}"
        response.set_cookie(_KEY_COOKIE, value, _KEY_S, domain=domain, secure=secure)


def _domain(request: Request, site: str) -> str:
    """Return the longest domain that has both the portal and the site, or ""."""
    domain = request.url.hostname or ""
    other = urlsplit(site).hostname
    while domain and not f".{other}".endswith(f".{domain}"):
        domain = domain.partition(".")[2]
    return domain
