"""Keeps a member's further codes out of the browser's history, which records every fragment.

A sign-in ends in a redirect to the voting site, with the member's codes in the fragment. Those
after the first are encrypted, under a key in a cookie for the domain above the portal and the
voting site. sign_in.js deletes that cookie as it reads it. Other servers may see the key, but never
a fragment.

Browsers refuse cookies for a public suffix. So the start of a sign-in sets a *probe* cookie for
that domain. If the probe does not come back, the link stays plain.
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
_KEY_BYTES = 32
_NONCE_BYTES = 12


def set_probe(request: Request, response: Response, site: str) -> None:
    """Set the cookie that shows whether this browser takes one that the voting site can read."""
    if "text/html" not in request.headers.get("accept", ""):
        return
    if domain := _common_domain(request, site):
        response.set_cookie(_PROBE_COOKIE, domain, 2 * FLOW_S, domain=domain, httponly=True)


def lock_link(request: Request, response: Response, *, is_list: bool) -> None:
    """Encrypt the further codes in a redirect's address, if the probe has come back.

    A link to the member's list keeps no plain code: it would be for a ballot they did not ask for.
    """
    link, separator, codes = response.headers["Location"].partition("&also=")
    if not codes:
        return
    domain = _common_domain(request, link)
    if request.cookies.get(_PROBE_COOKIE) != domain:
        return
    key = os.urandom(_KEY_BYTES)
    nonce = os.urandom(_NONCE_BYTES)
    locked = nonce + AESGCM(key).encrypt(nonce, (separator + codes).encode(), None)
    if is_list:
        link = re.sub("&code=[^&]*", "", link)
    response.headers["Location"] = f"{link}&locked={to_base64(locked)}"
    cookie = f"{to_base64(key)}.{domain}"
    secure = link.startswith("https:")
    response.set_cookie(_KEY_COOKIE, cookie, _KEY_S, domain=domain, secure=secure)


def _common_domain(request: Request, site: str) -> str:
    """Return the longest domain that has both the portal and the site, or ""."""
    domain = request.url.hostname or ""
    site_host = urlsplit(site).hostname
    while domain and not f".{site_host}".endswith(f".{domain}"):
        _, _, domain = domain.partition(".")
    return domain
