"""The tests before opening: one function for each topic.

Each blocks while it waits for a server. Those that ask the cluster raise QuorateError if no node
answers.
"""

from collections.abc import Callable
from ipaddress import ip_address
from urllib.parse import urlsplit

from quorate_client import Client, LocalError
from quorate_common.address import is_local_url
from quorate_common.messages import Message, message_of
from quorate_office.checks import voting_site
from quorate_office.checks.backup_status import BackupStatus
from quorate_office.checks.before_opening.findings import Finding, Verdict, failed
from quorate_office.checks.connections import describe_failure, is_exempt
from quorate_office.mail.mailer import Mailer
from quorate_office.sign_in import Provider, check_provider, redirect_address

TIMEOUT_S = 8.0
"""How long a server may be silent. Mail servers take seconds on purpose to refuse a password."""
_LAN_DOMAINS = (".local", ".lan", ".home.arpa", ".fritz.box")


def check_site(
    url: str, connect: Callable[[], Client], *, is_secret: bool = False, is_lan: bool = False
) -> Finding:
    """Test that this cluster's voting site answers at the address that invitations will hold.

    `is_lan` says that it is served to the local network only, whatever its name.
    """
    url = url.rstrip("/")
    finding = _check_address(url, connect, is_secret=is_secret, is_lan=is_lan)
    # An address of this computer fails, but officers rehearse there.
    is_our_site = finding.verdict in {Verdict.PASSED, Verdict.LAN_ONLY} or is_local_url(url)
    if is_our_site and voting_site.lacks_library(url, TIMEOUT_S):
        return finding._replace(browser_warning=voting_site.OLDER_BROWSERS_FAIL)
    return finding


def _check_address(
    url: str, connect: Callable[[], Client], *, is_secret: bool, is_lan: bool
) -> Finding:
    parts = urlsplit(url)
    host = parts.hostname or ""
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
    if is_exempt(host):
        return _skipped(host)

    def get_cluster_id() -> bytes:
        with connect() as client:
            return client.get_roll_head().cluster

    if wrong_site := voting_site.identity_problem(url, get_cluster_id, TIMEOUT_S):
        return failed(wrong_site)
    if is_lan or _is_lan_host(host):
        text = (
            f"your voting site answers at {url}; only devices in the same network can open it, so "
            "members cannot vote from home"
        )
        return Finding(Verdict.LAN_ONLY, Message(text, code="check-site-lan", address=url))
    text = f"your voting site answers at {url}, with a valid certificate"
    return Finding(Verdict.PASSED, Message(text, code="check-site-ok", address=url))


def _is_lan_host(host: str) -> bool:
    """Return whether a host can be reached only from a local network.

    A name is not resolved: on its own server, a public name often has a private address.
    """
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
    if is_exempt(account.host):
        return _skipped(account.host)
    try:
        mailer.check_login(TIMEOUT_S)
    except (OSError, UnicodeError) as error:
        return failed(describe_failure(account.host, error))
    except LocalError as error:
        reply = message_of(error)
        if isinstance(reply, Message):  # it has a translation, unlike a server's own words
            return failed(reply)
        problem = f"{account.host} takes no mail at the moment: {reply}"
        return failed(Message(problem, code="check-mail-closed", host=account.host, reply=reply))
    text = f"{account.host} accepts your mail account; no e-mail was sent"
    return Finding(Verdict.PASSED, Message(text, code="check-mail-ok", host=account.host))


def check_sign_in(provider: Provider, portal: str) -> Finding:
    """Test that the members' provider answers, and takes the client secret."""
    host = urlsplit(provider.issuer).hostname or "github.com"
    if is_exempt(host):
        return _skipped(host)
    check_provider(provider, redirect_address(portal))
    text = f"{provider.name} answers; nobody was signed in"
    return Finding(Verdict.PASSED, Message(text, code="check-sign-in-ok", name=provider.name))


def check_portal(url: str) -> Finding:
    """Test that the portal answers at the address that members get. `url` is "" if it is off."""
    if not url:
        text = (
            "the portal is switched off, so members have neither “I cannot come” nor “Send my "
            "link again”"
        )
        return Finding(Verdict.LIMITED, Message(text, code="check-portal-off"))
    host = urlsplit(url).hostname or ""
    if is_exempt(host):
        return _skipped(host)
    if not voting_site.portal_answers(url, TIMEOUT_S):
        problem = (
            f"{url} does not answer, so the links “I cannot come” and “Send my link again” lead "
            "nowhere"
        )
        return failed(Message(problem, code="check-portal-silent", address=url))
    text = f"the portal answers at {url}"
    return Finding(Verdict.PASSED, Message(text, code="check-portal-ok", address=url))


def with_portal_needs(finding: Finding, *, has_mail: bool, forbids_proxies: bool) -> Finding:
    """Return the finding of `check_portal`, or what else the portal's pages need."""
    if finding.verdict not in {Verdict.PASSED, Verdict.SKIPPED}:
        return finding
    if forbids_proxies:
        text = "this meeting allows no proxies, so members have no link “I cannot come”"
        return Finding(Verdict.LIMITED, Message(text, code="check-portal-no-proxies"))
    if not has_mail:
        text = "no mail account is connected, so members have no link “Send my link again”"
        return Finding(Verdict.LIMITED, Message(text, code="check-portal-no-mail"))
    return finding


def check_backup(connect: Callable[[], Client]) -> Finding:
    """Test that a recent backup was verified on another machine."""
    with connect() as client:
        status = BackupStatus.of(client.cluster_status().nodes)
    off_site = status.off_site
    if off_site is None and status.last is None:
        text = "there is no backup yet; if the disk fails, your members and all votes are lost"
        return failed(Message(text, code="check-backup-none"))
    if off_site is None:
        text = "backups are not copied to another machine; if the disk fails, they are lost with it"
        return failed(Message(text, code="check-backup-no-target"))
    if off_site.is_current:
        message = Message("a recent backup is stored on another machine", code="check-backup-ok")
        return Finding(Verdict.PASSED, message, off_site.last)
    if off_site.problem:
        problem = f"copying backups to the other machine fails: {off_site.problem}"
        message = Message(problem, code="check-backup-failing", reason=off_site.problem)
    elif off_site.last is None:
        text = "a place for backups is set up, but no backup has arrived there yet"
        message = Message(text, code="check-backup-not-arrived")
    else:
        text = "backups have stopped arriving on the other machine"
        message = Message(text, code="check-backup-stale")
    return Finding(Verdict.FAILED, message, off_site.last)


def _skipped(host: str) -> Finding:
    text = f"your operator has switched off the test of {host}"
    return Finding(Verdict.SKIPPED, Message(text, code="check-skipped", host=host))
