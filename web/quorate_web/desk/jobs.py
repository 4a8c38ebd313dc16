"""Starts and stops the desk's background jobs."""

from collections.abc import Generator
from contextlib import closing, contextmanager
from functools import partial

from quorate_office import sharing
from quorate_office.jobs import code_list, keys, paper, proxies
from quorate_office.sign_in.attempts import forget_old_attempts
from quorate_web.desk.continuous_checks import watch_of
from quorate_web.desk.elections import relay_state, turnout
from quorate_web.desk.mail.mail_state import mailer_for, sender_of
from quorate_web.desk.meetings import secret_count
from quorate_web.desk.state import DeskSite

_HOUR_S = 3600


@contextmanager
def running(desk: DeskSite) -> Generator[None]:
    """Run the periodic jobs while the context lasts, and then stop every job."""
    site = "" if desk.hosted else desk.served_site  # a hosted desk's is shared with its accounts
    with sharing.following(desk.folder, desk.settings.cluster, site), closing(desk.state.jobs):
        desk.state.jobs.compete(desk.folder, lambda: not mailer_for(desk).lacks_login())
        sender_of(desk).schedule()
        code_list.schedule(desk.state.jobs, desk.codes_file, desk.connect)
        relay_state.schedule(desk)
        keys.schedule(desk.state.jobs, desk.folder, desk.connect)
        turnout.schedule(desk)
        secret_count.schedule(desk)
        paper.schedule(desk.state.jobs, desk.folder, desk.connect, lambda: mailer_for(desk))
        follow_up = partial(proxies.follow_up, desk.folder, desk.connect, lambda: mailer_for(desk))
        desk.state.jobs.every("proxies", proxies.POLL_S, follow_up, exclusive=True)
        forget = partial(forget_old_attempts, desk.folder)
        desk.state.jobs.every("old sign-ins", _HOUR_S, forget, exclusive=True)
        watch_of(desk).schedule(desk.state.jobs)
        yield
