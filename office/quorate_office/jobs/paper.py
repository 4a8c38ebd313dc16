"""The job that follows up elections with paper ballots.

It mails the marked members and the officer, sends a confirmed count that another desk has left, and
deletes what was typed once an election is over.
"""

from collections.abc import Callable
from pathlib import Path

from quorate_client import Client, ElectionState, NotFound, QuorateError
from quorate_common.logs import once_a_minute
from quorate_office.jobs.runner import Job, Runner
from quorate_office.mail import Mailer
from quorate_office.paper import Poll, counting, notices
from quorate_office.paper_tellers import subject_of
from quorate_office.refusal import Refused
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.store.locks import retrying

POLL_S = 10
_PAGE_SIZE = 1000
_warnings = once_a_minute(__name__)


def schedule(
    runner: Runner, folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]
) -> Job:
    """Keep following up a folder's elections with paper."""

    def look() -> None:
        with connect() as client:
            follow_up(client, folder, mailer)

    return runner.every("paper", POLL_S, look, exclusive=True)


def follow_up(client: Client, folder: Path, mailer: Callable[[], Mailer]) -> None:
    """Do what is due. One election that fails does not hold up the others."""
    if not (folder / CODES_FILE).exists():
        return
    codes = open_codes(folder / CODES_FILE, background=True)
    unsettled = "SELECT subject, name FROM paper_counts WHERE NOT is_settled"
    known = dict(codes.store.query(unsettled))
    for each in client.list_elections(page_size=_PAGE_SIZE):
        is_marking = each.paper.awaited or each.state == ElectionState.OPEN
        if each.HasField("paper") and is_marking and subject_of(each) not in known:
            Poll.of(client, codes, each.name).register()
    for subject, name in codes.store.query(unsettled):
        try:
            _follow(client, codes, subject, name, mailer())
        except QuorateError as error:
            _warnings.warning(f"paper ballots of {name}: {error}")


def _follow(client: Client, codes: CodeList, subject: bytes, name: str, mailer: Mailer) -> None:
    try:
        poll = Poll.of(client, codes, name)
    except (NotFound, Refused):  # it was annulled without ballots
        poll = None
    if poll is not None and poll.subject == subject:
        if poll.is_awaited and counting.is_confirmed(poll):
            try:
                counting.send(poll)
            except QuorateError:  # the officer must hear of the deadline all the more
                notices.send_due(poll.again(), mailer, to_officer=True)
                raise
            return
        if poll.is_over:
            counting.clear(codes.store, subject, is_secret=bool(poll.sealed))
        is_gone = poll.election.annulled_because or poll.election.HasField("delete_time")
        if not is_gone and (notices.send_due(poll, mailer, to_officer=True) or not poll.is_over):
            return
    counting.clear(codes.store, subject, is_secret=True)

    def settle() -> None:
        with codes.store.transaction() as database:
            for table in ("paper_entries", "paper_outbox", "paper_notices"):
                database.execute(f"DELETE FROM {table} WHERE subject = ?", (subject,))  # noqa: S608
            sql = "UPDATE paper_counts SET is_settled = 1 WHERE subject = ?"
            database.execute(sql, (subject,))

    retrying(settle)
