"""Starts and stops the desk's background jobs."""

from collections.abc import Callable, Generator
from contextlib import closing, contextmanager
from functools import partial

from quorate_office import sharing
from quorate_office.folder.pins import pinning
from quorate_office.jobs import (
    code_list,
    committees,
    folder_watch,
    keys,
    paper,
    proxies,
    proxy_holders,
)
from quorate_office.jobs.nominations import NominationJob
from quorate_office.jobs.single_mail import SingleMailJob
from quorate_office.sign_in.attempts import forget_old_attempts
from quorate_web.desk.continuous_checks import monitor_of
from quorate_web.desk.elections import relay_state, turnout
from quorate_web.desk.mail.mail_state import mailer_for, sender_of
from quorate_web.desk.meetings import secret_count
from quorate_web.desk.state import DeskSite

_HOUR_S = 3600


@contextmanager
def running(desk: DeskSite, stop_desk: Callable[[], object] = lambda: None) -> Generator[None]:
    """Run the periodic jobs while the context lasts, and then stop every job.

    The desk's folder is pinned for as long. If its store becomes newer than this program, a job
    calls `stop_desk`, and the context then ends with the reason, as a LocalError.
    """
    version_watch = folder_watch.VersionWatch(desk.folder, stop_desk)
    # Other desks learn a hosted desk's voting site from the accounts, so it is not announced here.
    site = "" if desk.hosted else desk.served_site
    with (
        pinning(desk.folder),
        sharing.following(desk.folder, desk.settings.cluster, site),
        closing(desk.state.jobs),
    ):
        desk.state.jobs.every("version", folder_watch.POLL_S, version_watch.poll)
        _schedule(desk)
        yield
    if version_watch.error is not None:
        raise version_watch.error


def _schedule(desk: DeskSite) -> None:
    runner = desk.state.jobs
    get_mailer = partial(mailer_for, desk)
    folder_watch.schedule(runner, desk.folder)
    nominations = NominationJob(desk.folder, desk.connect, get_mailer, desk.portal_url)
    runner.compete(
        desk.folder, lambda: not (get_mailer().lacks_login() or nominations.lacks_portal)
    )
    sender_of(desk).schedule()
    code_list.schedule(runner, desk.codes_file, desk.connect)
    relay_state.schedule(desk)
    keys.schedule(runner, desk.folder, desk.connect)
    turnout.schedule(desk)
    secret_count.schedule(desk)
    paper.schedule(runner, desk.folder, desk.connect, get_mailer)
    follow_up_proxies = partial(proxies.follow_up, desk.folder, desk.connect, get_mailer)
    runner.every("proxies", proxies.POLL_S, follow_up_proxies, exclusive=True)
    tell_holders = partial(proxy_holders.tell_holders, desk.folder, desk.connect, get_mailer)
    runner.every("proxy holders", proxy_holders.POLL_S, tell_holders, exclusive=True)
    follow_list = partial(committees.follow_member_list, desk.folder, desk.connect, get_mailer)
    runner.every("committees", committees.POLL_S, follow_list, exclusive=True)
    nominations.schedule(runner)
    SingleMailJob(desk.folder, desk.connect, get_mailer, desk.portal_url).schedule(runner)
    forget_sign_ins = partial(forget_old_attempts, desk.folder)
    runner.every("old sign-ins", _HOUR_S, forget_sign_ins, exclusive=True)
    monitor_of(desk).schedule(runner)
