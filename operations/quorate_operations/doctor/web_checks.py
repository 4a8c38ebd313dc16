"""Checks the web servers that a cluster's `web.toml` names: their certificate and readiness."""

from collections.abc import Iterator
from functools import partial
from urllib.parse import urlsplit

from quorate_client import LocalError
from quorate_client.backups.cluster_files import WEB_SETTINGS
from quorate_client.files.io import read_file
from quorate_common.files.parsing import parse_toml
from quorate_office.checks.voting_site import NO_NODE, lacks_library, readiness_problem
from quorate_operations.doctor.certificate_checks import check_web_certificate
from quorate_operations.doctor.model import (
    Finding,
    Target,
    command,
    fact,
    run_in_thread,
    skipped,
    warning,
)
from quorate_operations.hostnames import is_loopback
from quorate_operations.processes.process_table import web_servers
from quorate_record.formats.booth_manifest import INSTALL_TWEETNACL, LACKS_TWEETNACL

_LIBRARY_TIMEOUT_S = 4.0


def check_web_servers(target: Target) -> Iterator[Finding]:
    """Check the web servers' certificate, and request `/ready` from each."""
    if not (target.folder / WEB_SETTINGS).is_file():
        yield skipped("pages", f"this folder has no {WEB_SETTINGS}")
        return
    yield from check_web_certificate(target)
    try:
        urls = _site_urls(target)
        is_local = all(_is_local(url) for url in urls)
    except (LocalError, ValueError) as error:
        yield skipped("pages", f"their addresses can't be read: {error}")
        return
    if not urls or (is_local and not target.here):
        yield skipped("pages", f"{WEB_SETTINGS} names no `site_urls` that can be asked from here")
        return

    probes = {url: run_in_thread(partial(readiness_problem, url)) for url in urls}
    problems = {url: probe.result() for url, probe in probes.items()}
    are_all_down = all(problem not in ("", NO_NODE) for problem in problems.values())
    can_be_started_here = are_all_down and is_local
    start = command("up", target.folder, "--web")
    if can_be_started_here and not _were_started(target):
        yield skipped("pages", f"no web server answers; to start them: {start}")
        return
    for url, problem in problems.items():
        if not problem:
            yield fact("pages-ready", url, "voters can vote there")
            if lacks_library(url.rstrip("/"), _LIBRARY_TIMEOUT_S):
                yield warning("pages-lack-library", url, LACKS_TWEETNACL, INSTALL_TWEETNACL)
        elif problem == NO_NODE:
            yield warning("pages-not-ready", url, problem, "see that web server's log")
        else:
            todo = start if can_be_started_here else "start that web server, or see its log"
            yield warning("pages-down", url, f"voters can't vote there: {problem}", todo)


def _site_urls(target: Target) -> list[str]:
    """Return the URLs that voters use. Raises LocalError, ValueError."""
    settings = parse_toml(read_file(target.folder / WEB_SETTINGS))
    listed = settings.get("site_urls") or settings.get("entrances")  # its earlier name
    if isinstance(listed, list) and listed:
        return [str(url) for url in listed]
    first_server = web_servers(target.folder, 1)[0]
    url = f"http://{first_server.listen}"
    is_plain_local = "certificate" not in settings and _is_local(url)
    return [url] if is_plain_local else []


def _is_local(url: str) -> bool:
    return is_loopback(urlsplit(url).hostname or "")


def _were_started(target: Target) -> bool:
    """Return whether `up --web` has served this running cluster. `web.toml` always exists."""
    is_running = any(node.pid is not None for node in target.here)
    return is_running and any(target.folder.glob("logs/web-*.log"))
