"""The heartbeat: a URL of an outside service, which raises an alarm when the desk stops calling it.

It reports what the desk cannot mail itself, such as the loss of its own machine. The URL's path is
a secret, so errors name only the host.
"""

from urllib.parse import urlsplit

from quorate_client.errors import local_error
from quorate_office.network import http_client
from quorate_office.network.tls import system_context

DEADLINE_S = 10.0
_SUCCESS_STATUSES = range(200, 300)


def call_heartbeat(url: str, deadline_s: float = DEADLINE_S) -> None:
    """Send a GET to the heartbeat's URL. Raises LocalError unless the service accepts it."""
    reason = _failure_reason(url, deadline_s)
    if reason:
        host = urlsplit(url).hostname or ""
        problem = f"the heartbeat to {host} failed: {reason}"
        raise local_error(problem, code="heartbeat-failed", host=host, reason=reason)


def _failure_reason(url: str, deadline_s: float) -> str:
    try:
        with http_client.connect(url, deadline_s=deadline_s, tls=system_context) as connection:
            response = connection.request(url, max_bytes=0, headers={"User-Agent": "Quorate"})
    except http_client.ProtocolError as error:
        return str(error)
    except OSError as error:
        return error.strerror or str(error)
    return "" if response.status in _SUCCESS_STATUSES else f"HTTP {response.status}"
