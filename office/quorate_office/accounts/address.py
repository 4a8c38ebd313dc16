"""The public addresses of a hosted desk and the portal. Passkeys are bound to the desk's name."""

from urllib.parse import urlsplit

from quorate_client.errors import UsageError
from quorate_common.address import address_problem, is_local_url

INVITATION_PATH = "/invitation"
PORTAL_PATH = "/portal"
"""Where the voting site serves a portal that has no host name of its own."""
NOMINATE_PATH = "/nominate"
ANSWER_PATH = f"{NOMINATE_PATH}/answer"
"""The one page of the portal that takes uploads."""
_DEFAULT_PORTS = {"http": 80, "https": 443}


def parse_origin(url: str, option: str) -> str:
    """Return a site's address as browsers write it in the Origin header. Raises UsageError."""
    try:
        parts = urlsplit(url)
        host = (parts.hostname or "").encode("idna").decode()
        default_port = _DEFAULT_PORTS[parts.scheme]
        port = default_port if parts.port is None else parts.port
    except (KeyError, ValueError):
        raise _not_a_site(url, option) from None
    if ":" in host:  # IPv6
        host = f"[{host}]"
    is_bare = not (parts.path.strip("/") or parts.query or parts.fragment or "@" in parts.netloc)
    if not is_bare or address_problem(f"{host}:{port}"):
        raise _not_a_site(url, option)
    origin = f"{parts.scheme}://{host}"
    return origin if port == default_port else f"{origin}:{port}"


def parse_public_url(url: str) -> str:
    """Return the desk's origin, if browsers offer passkeys there. Raises UsageError."""
    origin = parse_origin(url, "--public-url")
    host = host_of(origin)
    is_ip_address = ":" in host or host.replace(".", "").isdecimal()
    if is_ip_address:
        raise UsageError(
            f"--public-url: passkeys need a host name, and {host} is an IP address; write"
            " https://desk.example.org, or http://localhost:PORT on this machine"
        )
    if origin.startswith("http:") and not is_local_url(origin):
        raise UsageError(f"--public-url: passkeys need HTTPS; write https://{host}")
    return origin


def check_apart(desk: str, site: str) -> None:
    """Raise UsageError unless browsers keep the desk's origin apart from the voting site's.

    Another port is not enough, since cookies and passkeys have none. That is accepted only on
    localhost, where the site has no other name to use.
    """
    if desk == site or (host_of(desk) == host_of(site) and not is_local_url(desk)):
        raise UsageError(
            f"--public-url: {site} is the voting site; give the desk a host name of its own, such"
            " as https://desk.example.org"
        )


def parse_portal_url(url: str, *, desk: str, site: str) -> str:
    """Return the address of the members' portal. Raises UsageError.

    Unless the voting site serves it, it needs a host name of its own, and HTTPS beyond loopback.
    """
    if site and url.removesuffix("/") == site + PORTAL_PATH:
        return site + PORTAL_PATH
    origin = parse_origin(url, "--portal-url")
    host = host_of(origin)
    is_local = is_local_url(origin)
    if origin.startswith("http:") and not is_local:
        raise UsageError(f"--portal-url: members' addresses need HTTPS; write https://{host}")
    shares_site_host = origin == site or (host == host_of(site) and not is_local)
    if host == host_of(desk) or shares_site_host:
        raise UsageError(
            f"--portal-url: {host} is the desk's or the voting site's name, whose cookies the "
            "portal would get; give it one of its own, such as https://members.example.org, or "
            f"http://127.0.0.1:PORT on this machine, or write {site or 'SITE'}{PORTAL_PATH}"
        )
    return origin


def host_of(origin: str) -> str:
    """Return the host name, which WebAuthn calls the relying party's id."""
    return urlsplit(origin).hostname or ""


def invitation_link(origin: str, token: str) -> str:
    """Return the link of an invitation. Browsers never send a fragment, so no log has the token."""
    return f"{origin}{INVITATION_PATH}#{token}"


def _not_a_site(url: str, option: str) -> UsageError:
    return UsageError(f"{option}: {url!a:.80} is not an address such as https://desk.example.org")
