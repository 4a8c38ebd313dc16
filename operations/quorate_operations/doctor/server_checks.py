"""What differs on a packaged server: each service has a folder, and `quorate server` repairs."""

from collections.abc import Iterator
from dataclasses import replace

from quorate_client import LocalError, Profile
from quorate_office.checks.before_opening.checks import site_problem
from quorate_operations import packaged
from quorate_operations.cluster_folder import SETTINGS, read_web_settings
from quorate_operations.doctor.config_checks import check_certificates
from quorate_operations.doctor.model import SKIPPED, Finding, Target, load_target, skipped, warning

_CONFIGURE = "sudo quorate server configure"
_BACKUP_LOG = "sudo journalctl -n 50 -u quorate-backup"
ADVICE = {
    **dict.fromkeys(("certificate-ends", "certificate-expired"), "sudo quorate server renew"),
    **dict.fromkeys(("node-stopped", "backup-none", "backup-old"), _CONFIGURE),
    **dict.fromkeys(("backup-failed", "off-site-old", "receipt-key-not-exported"), _BACKUP_LOG),
    "off-site-failed": f"if its address or password has changed: {_CONFIGURE} --off-site ask",
}
"""By a finding's code."""


def load_server() -> Target:
    """Return this machine's node, with the operator's profile. Raises LocalError."""
    profile = Profile.load(packaged.path(packaged.OPERATOR))
    nodes = packaged.path(packaged.NODES)
    for node in profile.nodes:
        try:
            (nodes / node.name / SETTINGS).stat()
        except PermissionError:
            raise LocalError(f"{nodes} can't be read; run the doctor with sudo") from None
        except OSError:
            continue
        return replace(
            load_target(nodes / node.name), profile=profile, distributed=len(profile.nodes) > 1
        )
    raise LocalError(f"{nodes} has no node of this cluster; `sudo quorate status` lists them")


def check_all_certificates(target: Target) -> Iterator[Finding]:
    """Check the certificates of the node, the backups and the desk."""
    yield from check_certificates(target)
    for name in [packaged.OPERATOR] + [packaged.REGISTRAR] * packaged.has_desk():
        service = replace(target, folder=packaged.path(name), is_cluster_folder=True)
        yield from (each for each in check_certificates(service) if each.code != SKIPPED)


def check_sites(_: Target) -> Iterator[Finding]:
    """Ask the voting site and the desk at their public addresses, as the desk's alerts do."""
    try:
        settings = read_web_settings(packaged.path(packaged.WEB))
    except LocalError as error:
        yield skipped("pages", str(error))
        return
    for url in (*settings.get("site_urls", ())[:1], settings.get("desk_url")):
        if url and (reason := site_problem(url)):
            yield warning("pages-down", url, reason, _CONFIGURE)
