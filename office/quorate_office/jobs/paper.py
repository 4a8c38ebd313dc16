"""The job that follows up elections with paper ballots.

It queues the mail to marked members and to the officer, sends a confirmed count that another desk
has left, and deletes what was typed once an election is over. Then the election's row in
`paper_counts` is settled, and the job no longer looks at it.
"""

from collections.abc import Callable
from pathlib import Path

from quorate_client import Client, ElectionState, NotFound, QuorateError
from quorate_common.logs import once_a_minute
from quorate_office.jobs.runner import Job, Runner
from quorate_office.mail import Mailer
from quorate_office.paper import Poll, counting, notices
from quorate_office.refusal import Refused
from quorate_office.results.tellers import subject_of
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying

POLL_S = 10
_PAGE_SIZE = 1000
_UNSETTLED = "SELECT subject, name FROM paper_counts WHERE NOT is_settled"
_warnings = once_a_minute(__name__)


def schedule(
    runner: Runner, folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]
) -> Job:
    """Keep following up a folder's elections with paper."""

    def follow_up_now() -> None:
        with connect() as client:
            follow_up(client, folder, mailer)

    return runner.every("paper", POLL_S, follow_up_now, exclusive=True)


def follow_up(client: Client, folder: Path, mailer: Callable[[], Mailer]) -> None:
    """Do what is due. One election that fails does not hold up the others."""
    if not (folder / CODES_FILE).exists():
        return
    codes = open_codes(folder / CODES_FILE, background=True)
    _register_new_polls(client, codes)
    for subject, name in codes.store.query(_UNSETTLED):
        try:
            _follow_up_poll(client, codes, subject, name, mailer())
        except QuorateError as error:
            _warnings.warning(f"paper ballots of {name}: {error}")


def _register_new_polls(client: Client, codes: CodeList) -> None:
    """Give a row to each election that takes marks now, and has none yet."""
    registered = {subject for subject, _ in codes.store.query(_UNSETTLED)}
    for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
        is_marking = election.paper.awaited or election.state == ElectionState.OPEN
        if election.HasField("paper") and is_marking and subject_of(election) not in registered:
            Poll.of(client, codes, election.name).register()


def _follow_up_poll(
    client: Client, codes: CodeList, subject: bytes, name: str, mailer: Mailer
) -> None:
    try:
        poll = Poll.of(client, codes, name)
    except (NotFound, Refused):  # it was annulled without ballots
        poll = None
    # With another subject, the name belongs to a later election by now.
    if poll is None or poll.subject != subject or _do_due_work(poll, mailer):
        counting.clear(codes.store, subject, is_secret=True)
        retrying(lambda: _settle(codes.store, subject))


def _do_due_work(poll: Poll, mailer: Mailer) -> bool:
    """Send a confirmed count, and queue the due mails. Return whether nothing is left to do."""
    if poll.is_awaited and counting.is_confirmed(poll):
        try:
            counting.send(poll)
        except QuorateError:  # the officer must hear of the deadline all the more
            notices.post_due(poll.again(), mailer, to_officer=True)
            raise
        return False
    if poll.is_over:
        counting.clear(poll.store, poll.subject, is_secret=bool(poll.sealed))
    if poll.election.HasField("delete_time"):  # its marks are gone
        return True
    notices.post_due(poll, mailer, to_officer=True)
    return poll.is_over


def _settle(store: Store, subject: bytes) -> None:
    with store.transaction() as database:
        for table in ("paper_entries", "paper_outbox", "paper_notices"):
            database.execute(f"DELETE FROM {table} WHERE subject = ?", (subject,))  # noqa: S608
        database.execute("UPDATE paper_counts SET is_settled = 1 WHERE subject = ?", (subject,))
