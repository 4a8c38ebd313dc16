"""The tests before opening. Each blocks, and raises QuorateError if no node answers."""

import os
import socket
import ssl
from collections.abc import Callable
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPResponse
from ipaddress import ip_address
from urllib.parse import urlsplit

from quorate_client import Client, LocalError
from quorate_common.address import is_local_url
from quorate_common.messages import Message, message_of
from quorate_office.checks.before_opening.findings import CLUSTER_HEADER, Finding, Verdict, failed
from quorate_office.checks.continuous.backup_status import BackupStatus
from quorate_office.checks.continuous.probes import unverified_connection
from quorate_office.mail.mailer import Mailer
from quorate_office.mail.replies import clean_reply
from quorate_office.page_check import connection_to, deadline
from quorate_office.sign_in import Provider, check_provider, redirect_address

UNCHECKED_DOMAINS = "QUORATE_UNCHECKED_DOMAINS"
"""The environment variable with the domains that no test contacts, separated by commas."""
TIMEOUT_S = 8.0
"""Of one step. Mail servers take some seconds on purpose to refuse a password."""
_WATCH_TIMEOUT_S = 4.0
_ABSENT = {HTTPStatus.NOT_FOUND, HTTPStatus.MISDIRECTED_REQUEST}
_LAN_DOMAINS = (".local", ".lan", ".home.arpa", ".fritz.box")
_EXPIRED, _OTHER_NAME = {10}, {62, 64}  # OpenSSL's X509_V_ERR_*


def check_site(
    url: str, connect: Callable[[], Client], *, is_secret: bool = False, is_lan: bool = False
) -> Finding:
    """Test that this cluster's voting site answers at the address that invitations will hold.

    `is_lan` says that it is served to the local network only, whatever its name.
    """
    url, parts = url.rstrip("/"), urlsplit(url)
    if not url:
        text = "the voting site has no address yet; invitations need one"
        return failed(Message(text, code="check-site-missing"))
    if is_local_url(url):
        problem = (
            f"invitations would lead to {url}, which works on this computer only; change that "
            "before you go on: Quorate cannot move to a server while an election or meeting is "
            "unfinished"
        )
        return failed(Message(problem, code="check-site-loopback", address=url))
    if is_secret and parts.scheme != "https":
        problem = f"{url} is not encrypted; secret votes need an address that begins with https://"
        return failed(Message(problem, code="check-site-plain", address=url))
    if skipped := _skip(parts.hostname or ""):
        return skipped
    try:
        answer = _ask_ready(url, connection_to(url, TIMEOUT_S))
    except (OSError, UnicodeError) as error:
        return failed(_describe_failure(parts.netloc, error))
    except HTTPException:  # its text would quote whatever program listens there
        answer = None
    with connect() as client:
        cluster = client.get_roll_head().cluster
    if wrong := _describe_wrong_site(url, answer, cluster):
        return failed(wrong)
    if is_lan or _is_lan_host(parts.hostname or ""):
        text = (
            f"your voting site answers at {url}; only devices in the same network can open it, so "
            "members cannot vote from home"
        )
        return Finding(Verdict.LAN_ONLY, Message(text, code="check-site-lan", address=url))
    text = f"your voting site answers at {url}, with a valid certificate"
    return Finding(Verdict.PASSED, Message(text, code="check-site-ok", address=url))


def site_problem(url: str) -> str:
    """Return why the voting site does not answer, or "". It needs no node, and never raises.

    A bad certificate has its own trouble. A proxy that redirects or refuses the desk is none.
    """
    url, parts = url.rstrip("/"), urlsplit(url)
    if not url or _skip(parts.hostname or ""):
        return ""
    try:
        connection = unverified_connection(url, _WATCH_TIMEOUT_S)
        with deadline(connection, 3 * _WATCH_TIMEOUT_S):  # a name may also lead to dead servers
            answer = _ask_ready(url, connection)
    except (OSError, UnicodeError) as error:
        return _describe_failure(parts.netloc, error)
    except HTTPException:
        answer = None
    if answer and answer.status < HTTPStatus.INTERNAL_SERVER_ERROR and answer.status not in _ABSENT:
        return ""
    return _describe_wrong_site(url, answer, b"") or ""


def _ask_ready(url: str, connection: HTTPConnection) -> HTTPResponse:
    """Return the status and the headers of `/ready`. A redirect is not followed."""
    with closing(connection):
        connection.request("GET", f"{urlsplit(url).path}/ready", headers={"User-Agent": "Quorate"})
        with connection.getresponse() as answer:
            return answer


def _describe_wrong_site(url: str, answer: HTTPResponse | None, cluster: bytes) -> Message | None:
    if answer and answer.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        problem = (
            f"the server at {url} answers, but its voting site is not working (error "
            f"{answer.status})"
        )
        return Message(problem, code="check-site-down", address=url, status=answer.status)
    if answer and answer.status == HTTPStatus.MISDIRECTED_REQUEST:
        problem = f"the server at {url} answers, but was not set up for this address"
        return Message(problem, code="check-site-misdirected", address=url)
    if not answer or answer.status != HTTPStatus.OK or CLUSTER_HEADER not in answer.headers:
        problem = f"{url} shows another website, or a voting site that has not been upgraded yet"
        return Message(problem, code="check-site-foreign", address=url)
    if answer.headers[CLUSTER_HEADER] != cluster.hex():
        problem = (
            f"{url} is the voting site of another installation; your members cannot vote there"
        )
        return Message(problem, code="check-site-other-cluster", address=url)
    return None


def _is_lan_host(host: str) -> bool:
    """Judge by the name alone: on its own server, a public name often has a private address."""
    try:
        return not ip_address(host).is_global
    except ValueError:
        return "." not in host or host.endswith(_LAN_DOMAINS)


def check_mail(mailer: Mailer) -> Finding:
    """Test that the mail server takes the account's login. No mail is sent."""
    account = mailer.organisation.mail
    if not account.is_set_up:
        text = (
            "no mail account is connected, so no e-mail can be sent; printed letters work "
            "without one"
        )
        return failed(Message(text, code="check-mail-missing"))
    if skipped := _skip(account.host):
        return skipped
    try:
        mailer.check_login(TIMEOUT_S)
    except (OSError, UnicodeError) as error:
        return failed(_describe_failure(account.host, error))
    except LocalError as error:
        if isinstance(reply := message_of(error), Message):
            return failed(reply)
        problem = f"{account.host} takes no mail at the moment: {reply}"
        return failed(Message(problem, code="check-mail-closed", host=account.host, reply=reply))
    text = f"{account.host} accepts your mail account; no e-mail was sent"
    return Finding(Verdict.PASSED, Message(text, code="check-mail-ok", host=account.host))


def check_sign_in(provider: Provider, portal: str) -> Finding:
    """Test that the members' provider answers, and takes the client secret."""
    if skipped := _skip(urlsplit(provider.issuer).hostname or "github.com"):
        return skipped
    check_provider(provider, redirect_address(portal))
    text = f"{provider.name} answers; nobody was signed in"
    return Finding(Verdict.PASSED, Message(text, code="check-sign-in-ok", name=provider.name))


def check_backup(connect: Callable[[], Client]) -> Finding:
    """Test that a recent backup was verified on another machine."""
    with connect() as client:
        status = BackupStatus.of(client.cluster_status().nodes)
    copy = status.off_site
    if copy is None and status.last is None:
        text = "there is no backup yet; if the disk fails, your members and all votes are lost"
        return failed(Message(text, code="check-backup-none"))
    if copy is None:
        text = "backups are not copied to another machine; if the disk fails, they are lost with it"
        return failed(Message(text, code="check-backup-no-target"))
    if copy.is_current:
        message = Message("a recent backup is stored on another machine", code="check-backup-ok")
        return Finding(Verdict.PASSED, message, copy.last)
    if copy.problem:
        problem = f"copying backups to the other machine fails: {copy.problem}"
        message = Message(problem, code="check-backup-failing", reason=copy.problem)
    elif copy.last is None:
        text = "a place for backups is set up, but no backup has arrived there yet"
        message = Message(text, code="check-backup-not-arrived")
    else:
        text = "backups have stopped arriving on the other machine"
        message = Message(text, code="check-backup-stale")
    return Finding(Verdict.FAILED, message, copy.last)


def _skip(host: str) -> Finding | None:
    """Return the finding for a host that the operator has exempted."""
    domains = os.environ.get(UNCHECKED_DOMAINS, "").lower().replace(",", " ").split()
    if not any(f".{host}".endswith(f".{domain}") for domain in domains):
        return None
    text = f"your operator has switched off the test of {host}"
    return Finding(Verdict.SKIPPED, Message(text, code="check-skipped", host=host))


def _describe_failure(host: str, error: BaseException) -> Message:
    """Name the cause of a connection's failure. smtplib wraps a timeout in an error of its own."""
    if isinstance(error, socket.gaierror):
        text = f"the name {host} was not found; check its spelling and your internet connection"
        return Message(text, code="check-no-name", host=host)
    if isinstance(error, ConnectionRefusedError):
        text = f"{host} refused the connection; nothing is running at that port"
        return Message(text, code="check-refused", host=host)
    if isinstance(error, TimeoutError) or isinstance(error.__context__, TimeoutError):
        text = f"the connection to {host} timed out; the server may be off, or behind a firewall"
        return Message(text, code="check-timeout", host=host)
    if isinstance(error, ssl.SSLError):
        return _describe_tls_failure(host, error)
    reason = clean_reply(getattr(error, "strerror", "") or str(error))
    text = f"the connection to {host} failed: {reason}"
    return Message(text, code="check-broken", host=host, reason=reason)


def _describe_tls_failure(host: str, error: ssl.SSLError) -> Message:
    if not isinstance(error, ssl.SSLCertVerificationError):
        text = (
            f"no encrypted connection to {host} is possible; it may have no certificate yet, or "
            "the port is wrong"
        )
        return Message(text, code="check-no-tls", host=host)
    whose = f"the certificate of {host}"
    number = getattr(error, "verify_code", 0)
    if number in _EXPIRED:
        return Message(f"{whose} has expired", code="check-expired", host=host)
    if number in _OTHER_NAME:
        text = f"{whose} is for another name"
        return Message(text, code="check-other-name", host=host)
    text = f"{whose} is not from a trusted issuer"
    return Message(text, code="check-untrusted", host=host)
