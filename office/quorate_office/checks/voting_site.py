"""Probes a voting site at `/ready`, and says what is wrong with it.

A site answers there with status 200 while it reaches a node that takes ballots. The callers differ
in how much they demand:

- `identity_problem`, before opening: the certificate is valid, and the site is this cluster's.
- `outage_problem`, for alerts: something answers. It must not raise a false alarm.
- `readiness_problem`, for `quorate doctor`: one web server is ready, or what it lacks.
- `portal_answers`, before opening: the certificate is valid, and a portal answers.

`lacks_library` asks for the one file that a working site may lack.
"""

import ssl
from collections.abc import Callable
from http import HTTPStatus
from urllib.parse import urljoin, urlsplit

from quorate_common.messages import Message
from quorate_office.checks.cluster_header import CLUSTER_HEADER
from quorate_office.checks.connections import describe_failure, is_exempt
from quorate_office.network import http_client
from quorate_office.network.http_client import ProtocolError, Response, TlsFactory
from quorate_office.network.tls import system_context, unverified_context
from quorate_record.formats.booth_manifest import PATH, TWEETNACL

NO_NODE = "it answers, but reaches no node that takes ballots"
"""The result of `readiness_problem` for a web server that runs without its cluster."""
OLDER_BROWSERS_FAIL = Message(
    "members with an older phone or browser cannot cast secret ballots; tell the person who runs "
    "the voting site: the site's log says what to install",
    code="check-library-missing",
)
"""What officers read if the site `lacks_library`. The site's operator gets `INSTALL_TWEETNACL`."""

_TIMEOUT_S = 4.0  # a web server waits up to 3 s for the nodes
_TIMEOUTS_PER_DEADLINE = 3  # a name may also lead to dead servers, which are tried in turn
_READY_BODY = b"ready\n"
_NO_NODE_BODY = b"no node"
_PORTAL_BODY = b"alive\n"
_MAX_BODY_BYTES = 7  # enough to tell those from any other body
_NO_SITE_STATUSES = {HTTPStatus.NOT_FOUND, HTTPStatus.MISDIRECTED_REQUEST}


def identity_problem(url: str, get_cluster_id: Callable[[], bytes], timeout_s: float) -> str:
    """Return why `url` is not the working voting site of a cluster, or "" if it is.

    `get_cluster_id` is called only if a server answers.
    """
    try:
        response = _request(url, "/ready", system_context, timeout_s)
    except (OSError, UnicodeError) as error:
        return describe_failure(urlsplit(url).netloc, error)
    return _describe_wrong_site(url, response, get_cluster_id())


def outage_problem(url: str) -> str:
    """Return why the voting site does not answer, or "". It needs no node, and never raises.

    Any certificate is accepted, since a bad one has an alert of its own. A proxy that redirects
    or refuses the desk may still serve voters, so that is no outage.
    """
    url = url.rstrip("/")
    parts = urlsplit(url)
    if not url or is_exempt(parts.hostname or ""):
        return ""
    try:
        response = _request(url, "/ready", unverified_context, _TIMEOUT_S)
    except (OSError, UnicodeError) as error:
        return describe_failure(parts.netloc, error)
    if response is not None:
        is_broken = response.status >= HTTPStatus.INTERNAL_SERVER_ERROR
        if not is_broken and response.status not in _NO_SITE_STATUSES:
            return ""
    return _describe_wrong_site(url, response, cluster_id=b"")


def readiness_problem(url: str) -> str:
    """Return why ballots cannot be cast at one web server, in words for an operator, or ""."""
    try:
        with http_client.connect(
            url,
            deadline_s=_TIMEOUTS_PER_DEADLINE * _TIMEOUT_S,
            timeout_s=_TIMEOUT_S,
            tls=ssl.create_default_context,
        ) as connection:
            response = connection.request(urljoin(url, "/ready"), max_bytes=_MAX_BODY_BYTES)
    except (OSError, ProtocolError, ValueError) as error:
        return str(getattr(error, "strerror", None) or error)
    if response.status == HTTPStatus.OK:
        return "" if response.body == _READY_BODY else "another program answers"
    if response.body.startswith(_NO_NODE_BODY):
        return NO_NODE
    return f"it answers with HTTP {response.status}"


def portal_answers(url: str, timeout_s: float) -> bool:
    """Return whether a portal answers at `url`."""
    try:
        response = _request(url, "/ready", system_context, timeout_s, _MAX_BODY_BYTES)
    except (OSError, UnicodeError):
        return False
    return response is not None and response.body == _PORTAL_BODY


def lacks_library(url: str, timeout_s: float) -> bool:
    """Return whether the site answers that it has no TweetNaCl.js."""
    try:
        response = _request(url, f"/{PATH}{TWEETNACL}", system_context, timeout_s)
    except (OSError, UnicodeError):
        return False
    return response is not None and response.status == HTTPStatus.NOT_FOUND


def _request(
    url: str, page: str, tls: TlsFactory, timeout_s: float, max_bytes: int = 0
) -> Response | None:
    """Return the response for one page of a site, or None if the server does not speak HTTP."""
    deadline_s = _TIMEOUTS_PER_DEADLINE * timeout_s
    try:
        with http_client.connect(url, deadline_s=deadline_s, timeout_s=timeout_s, tls=tls) as site:
            return site.request(url + page, max_bytes=max_bytes, headers={"User-Agent": "Quorate"})
    except ProtocolError:
        return None


def _describe_wrong_site(url: str, response: Response | None, cluster_id: bytes) -> str:
    """Return why a response is not that of the cluster's working site, or ""."""
    if response and response.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        problem = (
            f"the server at {url} answers, but its voting site is not working (error "
            f"{response.status})"
        )
        return Message(problem, code="check-site-down", address=url, status=response.status)
    if response and response.status == HTTPStatus.MISDIRECTED_REQUEST:
        problem = f"the server at {url} answers, but was not set up for this address"
        return Message(problem, code="check-site-misdirected", address=url)
    if not response or response.status != HTTPStatus.OK or CLUSTER_HEADER not in response.headers:
        problem = f"{url} shows another website, or a voting site that has not been upgraded yet"
        return Message(problem, code="check-site-foreign", address=url)
    if response.headers[CLUSTER_HEADER] != cluster_id.hex():
        problem = (
            f"{url} is the voting site of another installation; your members cannot vote there"
        )
        return Message(problem, code="check-site-other-cluster", address=url)
    return ""
