"""The desk's background jobs for meetings."""

from quorate_office.jobs.secret_count import SecretCounts
from quorate_office.meetings.participants import forget_deleted
from quorate_web.desk.state import DeskSite

POLL_S = 0.2
"""The pause between the steps of one count."""
LOOK_EVERY_S = 10
"""How often the desk looks for closed secret votes, which another desk may have closed."""
FORGET_EVERY_S = 3600


class _Counts:
    """Holds the desk's `SecretCounts`, which is made on first use."""

    counts: SecretCounts | None = None


def counts_of(desk: DeskSite) -> SecretCounts:
    """Return the desk's counts of secret votes."""
    holder = desk.state.of(_Counts)
    if holder.counts is None:
        holder.counts = SecretCounts(desk.state.jobs, desk.connect, desk.folder, POLL_S)
    return holder.counts


def schedule(desk: DeskSite) -> None:
    """Count closed secret votes, and forget the names of attendance lists that have expired."""

    def forget() -> None:
        with desk.connect() as client:
            forget_deleted(client, desk.folder)

    desk.state.jobs.every("secret votes", LOOK_EVERY_S, counts_of(desk).look)
    desk.state.jobs.every("minutes", FORGET_EVERY_S, forget, exclusive=True)
