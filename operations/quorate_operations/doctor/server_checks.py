"""The checks and advice that differ on a server which was installed from Quorate's package.

There each service has a folder of its own, and `quorate server` repairs most problems.
"""

from collections.abc import Iterator
from dataclasses import replace

from quorate_client import LocalError, Profile
from quorate_client.files.io import read_file
from quorate_office.checks.dns_records import Record, records_to_add, records_to_delete
from quorate_office.checks.voting_site import outage_problem
from quorate_operations import packaged
from quorate_operations.cluster_folder import RECOVERY_FILE, SETTINGS, read_web_settings
from quorate_operations.doctor.certificate_checks import check_certificates
from quorate_operations.doctor.model import (
    SKIPPED,
    Finding,
    Level,
    Target,
    load_target,
    not_applicable,
    note,
    problem,
    skipped,
    warning,
)
from quorate_operations.server.recovery_saving import is_saved

_CONFIGURE = "sudo quorate server configure"
_BACKUP_LOG = "sudo journalctl -n 50 -u quorate-backup"
_ADVICE = {
    **dict.fromkeys(("certificate-ends", "certificate-expired"), "sudo quorate server renew"),
    **dict.fromkeys(("node-stopped", "backup-none", "backup-old"), _CONFIGURE),
    **dict.fromkeys(("backup-failed", "off-site-old", "receipt-key-not-exported"), _BACKUP_LOG),
    "off-site-missing": f"{_CONFIGURE} --off-site ask",
    "off-site-failed": f"if its address or password has changed: {_CONFIGURE} --off-site ask",
}
"""The advice that replaces a finding's own, by its code."""


def with_server_advice(finding: Finding) -> Finding:
    """Return a finding whose advice has the commands of a packaged server."""
    if finding.code == "off-site-missing":  # a note is enough only where people try things out
        finding = replace(finding, level=Level.WARNING)
    return replace(finding, todo=_ADVICE.get(finding.code, finding.todo))


def load_server() -> Target:
    """Return this machine's node, with the operator's profile. Raises LocalError."""
    profile = Profile.load(packaged.path(packaged.OPERATOR))
    nodes = packaged.path(packaged.NODES)
    for node in profile.nodes:
        try:
            (nodes / node.name / SETTINGS).stat()
        except PermissionError:
            raise LocalError(f"{nodes} can't be read; run the doctor with sudo") from None
        except OSError:  # this node is on another server
            continue
        target = load_target(nodes / node.name)
        return replace(target, profile=profile, distributed=len(profile.nodes) > 1)
    raise LocalError(f"{nodes} has no node of this cluster; `sudo quorate status` lists them")


def check_all_certificates(target: Target) -> Iterator[Finding]:
    """Check the certificates of the node, the backups and the desk."""
    yield from check_certificates(target)
    officer_folders = [packaged.OPERATOR]
    if packaged.has_desk():
        officer_folders.append(packaged.REGISTRAR)
    for name in officer_folders:
        service = replace(target, folder=packaged.path(name), is_cluster_folder=True)
        for finding in check_certificates(service):
            if finding.code != SKIPPED:
                yield finding


def check_sites(_: Target) -> Iterator[Finding]:
    """Ask the voting site and the desk at their public addresses, as the desk's alerts do."""
    try:
        settings = read_web_settings(packaged.path(packaged.WEB))
    except LocalError as error:
        yield skipped("pages", str(error))
        return
    first_site = settings.get("site_urls", ())[:1]
    for url in (*first_site, settings.get("desk_url")):
        reason = outage_problem(url) if url else ""
        if reason:
            yield warning("pages-down", url, reason, _CONFIGURE)


def check_dns(target: Target) -> Iterator[Finding]:
    """Check that the names which several servers share lead to those that work, and no other."""
    if not target.distributed:
        yield not_applicable("dns", "there is one server")
        return
    try:
        settings = read_web_settings(packaged.path(packaged.WEB))
    except LocalError as error:
        yield skipped("dns", str(error))
        return
    site, *own_urls = settings.get("site_urls") or [""]
    other_urls = (settings.get("desk_url", ""), settings.get("portal_url", ""))

    here = {node.name for node in target.here}  # behind NAT, it may not reach its own address
    dead: dict[str, list[Record]] = {}
    for node in target.profile.nodes:
        if node.name not in here:
            to_delete = records_to_delete(node.name, node.client, site, *other_urls)
            if to_delete:
                dead[node.name] = to_delete
                continue
        to_add = records_to_add(node.name, site, own_urls)
        if to_add:
            what = "it works, but the voting site's name does not lead to it"
            todo = f"add this DNS record: {', '.join(map(str, to_add))}"
            yield note("dns-lacks-server", node.name, what, todo)

    if 2 * len(dead) >= len(target.profile.nodes):
        yield skipped("dns", "most servers do not answer, so this one may be cut off")
        return
    for name, records in dead.items():
        what = "DNS still leads to this dead server, and browsers may wait for it for minutes"
        listed = ", ".join(map(str, records))
        todo = f"delete this DNS record now, and put it back when {name} works again: {listed}"
        yield problem("dns-dead-server", name, what, todo)


def check_updates(target: Target) -> Iterator[Finding]:
    """Check that no update of the system waits for a reboot."""
    if any(packaged.awaits_reboot(node.pid) for node in target.here):
        when = "one server at a time" if target.distributed else "while nobody is voting"
        what = "updates of the system take effect only after a reboot"
        yield warning("reboot-due", "this server", what, f"{when}: sudo reboot")


def unsaved_recovery_file() -> Finding | None:
    """Return a warning if no officer has saved the newest recovery file. Raises LocalError."""
    file = packaged.path(packaged.REGISTRAR) / RECOVERY_FILE
    if not file.exists():  # the operator's workstation has the keys
        return None
    if is_saved(read_file(file), packaged.path(packaged.DESK)):
        return None
    what = "nobody has saved the newest recovery file, which a restore needs"
    todo = "at the desk, open Settings, and choose Recovery file"
    return warning("recovery-unsaved", "backups", what, todo)
