"""Which routes each role may reach.

The *door* role is for helpers who check members in at a meeting. Administrators reach all routes.

Rule 1. The door role reaches only the routes that are listed here. A new route is closed to it.
Rule 2. An officer reaches all routes, except those with which they could take the desk over.
"""

from quorate_office.accounts.model import Rights, Role

DOOR_HOME = "/door"
_OWN_ACCOUNT = {
    "GET /session",
    "POST /session",
    "POST /sign-out",
    "GET /settings/officers",
    "POST /settings/officers/options",
    "POST /settings/officers/passkey/new",
    "POST /settings/officers/passkey/add",
    "POST /settings/officers/passkey/remove",
}
_DOOR = {
    "GET /answer",
    f"GET {DOOR_HOME}",
    "GET /meeting/door",
    "GET /meeting/attendance",
    "POST /meeting/find",
    "POST /meeting/frame",
    "POST /meeting/check",
    "GET /meeting/proxies",
    "GET /meeting/members",
    "POST /meeting/proxy",
    "POST /meeting/proxy/revoke",
}
_SHOWING_CODES = {"POST /meeting/code"}
_ADDING_MEMBERS = {"GET /meeting/add", "POST /meeting/add"}
_ADMINISTRATION = (
    "/settings/officers",
    "/settings/sharing",  # the office key changes every account
    "/settings/shut-out",
    "/settings/recovery",
    "/settings/mail",  # another mail server would get every member's code
    "/settings/sign-in",  # so would another provider
    "/settings/alerts",  # the desk calls any heartbeat URL
)
"""Only administrators reach the paths that begin with one of these."""


def allows(rights: Rights, path: str, method: str = "GET") -> bool:
    """Return whether an account may send a request."""
    if method == "HEAD":
        method = "GET"
    route = f"{method} {path}"
    if rights.is_administrator or route in _OWN_ACCOUNT:
        return True
    if rights.role is Role.OFFICER:
        return not path.startswith(_ADMINISTRATION)
    return (
        route in _DOOR
        or (rights.shows_codes and route in _SHOWING_CODES)
        or (rights.adds_members and route in _ADDING_MEMBERS)
    )
