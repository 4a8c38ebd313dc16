"""The mail to a member who was marked, and to the officer when the papers are awaited.

A false mark takes a member's vote, so they must hear of it. A mail is claimed in the store before
it is sent. If it fails, or its sender dies, it is tried again after RETRY_S.
"""

import time
from functools import partial

from quorate_client import LocalError
from quorate_client.validation import from_microseconds
from quorate_office.accounts.store import AccountStore
from quorate_office.i18n import format_time, translations
from quorate_office.mail import Mailer
from quorate_office.mail.ledger import TRANSIENT
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation import Organisation
from quorate_office.paper import marking
from quorate_office.paper.poll import Poll
from quorate_office.relay.turn_mail import compose_note
from quorate_office.store.locks import retrying

RETRY_S = 300
MAX_ATTEMPTS = 12
_OFFICER = 0


def send_due(poll: Poll, mailer: Mailer, *, to_officer: bool = False) -> int:
    """Send the mails that are due, and return how many are left to try again.

    Without a mail account, none is ever sent. Raises LocalError if the store fails.
    """
    marks = {each.number: each for each in poll.marks}
    wanted = {*marks, *[_OFFICER] * (to_officer and poll.is_awaited and not poll.election.meeting)}
    marking.note_marks(poll, wanted - _noted(poll).keys())
    pending = {number: at for number, at in _noted(poll).items() if at is not None}
    due = [number for number in wanted & pending.keys() if pending[number] <= time.time()]
    members = [marks[number].member for number in due if number != _OFFICER]
    people = {each.member: each for each in marking.by_members(poll, members)}
    organisation = mailer.organisation
    for number in due:
        mail = None
        if number == _OFFICER:
            mail = _to_officer(poll, organisation)
        elif (person := people.get(marks[number].member)) and person.email:
            mail = _to_member(poll, organisation, person, marks[number].at_us)
        if not retrying(partial(_claim, poll, number, pending[number])):
            continue
        try:
            if mail and organisation.mail.is_set_up:
                mailer.send_one(mail)
        except TRANSIENT:
            raise
        except LocalError:
            continue
        sql = "UPDATE paper_notices SET due = NULL WHERE subject = ? AND number = ?"
        retrying(partial(poll.store.query, sql, (poll.subject, number)))
    return sum(at is not None for number, at in _noted(poll).items() if number in wanted)


def _noted(poll: Poll) -> dict[int, float | None]:
    sql = "SELECT number, due FROM paper_notices WHERE subject = ?"
    return dict(poll.store.query(sql, (poll.subject,)))


def _claim(poll: Poll, number: int, due: float) -> bool:
    sql = """UPDATE paper_notices SET attempts = attempts + 1, due = iif(attempts + 1 < ?, ?, NULL)
        WHERE subject = ? AND number = ? AND due = ?"""
    with poll.store.transaction() as database:
        values = MAX_ATTEMPTS, time.time() + RETRY_S, poll.subject, number, due
        return bool(database.execute(sql, values).rowcount)


def _to_member(poll: Poll, organisation: Organisation, person: marking.Person, at_us: int) -> Mail:
    gettext, title = translations(organisation.language).gettext, one_line(poll.title)
    values = {"title": title, "name": one_line(person.name), "when": _time(organisation, at_us)}
    values |= {"holder": one_line(person.holder), "contact": one_line(organisation.contact)}
    texts = [
        gettext(
            "%(name)s, your vote in “%(title)s” is cast on paper. The election officers noted "
            "that on %(when)s. You can no longer vote online in it."
        ),
        *([gettext("%(holder)s holds your proxy, and votes for you.")] if person.holder else []),
        gettext("If that is right, there is nothing to do. If not, tell the officers at once."),
        *([gettext("Contact: %(contact)s")] if organisation.contact else []),
    ]
    subject = gettext("%(name)s votes on paper: %(title)s") % values
    mail = compose_note(organisation, subject, title, [each % values for each in texts])
    return mail._replace(to=person.email)


def _to_officer(poll: Poll, organisation: Organisation) -> Mail:
    gettext, title = translations(organisation.language).gettext, one_line(poll.title)
    deadline = _time(organisation, poll.election.paper.deadline.ToMicroseconds())
    values = {"title": title, "when": deadline}
    texts = [
        gettext("Online voting in “%(title)s” has ended. The count waits for the paper ballots."),
        gettext(
            "Mark the last envelopes and enter the papers at the desk, before %(when)s. After "
            "that, the election is counted without them. If there are none, finish it now."
        ),
    ]
    subject = gettext("Count the paper ballots: %(title)s") % values
    button = gettext("Open the desk"), AccountStore(poll.store.folder).current().public_url
    return compose_note(organisation, subject, title, [each % values for each in texts], button)


def _time(organisation: Organisation, at_us: int) -> str:
    at = from_microseconds(at_us).astimezone(organisation.zone)
    return format_time(at, organisation.language)
