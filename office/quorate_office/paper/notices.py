"""The mail to a member who was marked, and those that keep the officer from missing the deadline.

A false mark takes a member's vote, so they must hear of it. A mail is claimed in the store before
it is sent. If it fails, or its sender dies, it is tried again after RETRY_S.

In a meeting, only a member's first mark gets a mail. Their phone shows the later ones.
"""

import time
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial

from quorate_client import LocalError
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.sentences import Translate
from quorate_office.accounts.store import AccountStore
from quorate_office.i18n import format_time, translations
from quorate_office.mail import Mailer
from quorate_office.mail.ledger import TRANSIENT
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import counting, marking
from quorate_office.paper.poll import Poll
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.languages import language_of
from quorate_office.store.locks import retrying

RETRY_S = 300
MAX_ATTEMPTS = 12
LAST_CALL_S = 2 * 86_400
"""How long before the deadline the officer is reminded; at most half of the time for papers."""
_AWAITED, _LAST_CALL, _MISSED = 0, -1, -2  # the officer's mails, in place of a mark's number


def send_due(poll: Poll, mailer: Mailer, *, to_officer: bool = False) -> int:
    """Send the mails that are due, and return how many are left to try again.

    Without a mail account, none is ever sent. Raises LocalError if the store fails.
    """
    marks = {each.number: each for each in poll.marks}
    wanted = {*marks, *(_officers_mails(poll) if to_officer else ())}
    marking.note_marks(poll, wanted - _noted(poll).keys())
    pending = {number: at for number, at in _noted(poll).items() if at is not None}
    due = [number for number in wanted & pending.keys() if pending[number] <= time.time()]
    members = {marks[number].member for number in due if number in marks}
    meeting = None
    if members and poll.election.meeting:
        meeting = poll.client.get_meeting(poll.election.meeting)
        members -= marking.marked_earlier(poll, meeting.votes)
    people = {each.member: each for each in marking.by_members(poll, members)}
    organisation = mailer.organisation
    exposed = marking.exposed_weights(poll, poll.marks) if members else []
    for number in due:
        mail = None
        if number not in marks:
            mail = _to_officer(poll, organisation.for_officers, number)
        elif (person := people.get(marks[number].member)) and person.email:
            at_us = marks[number].at_us
            is_exposed = marks[number].weight in exposed
            language = language_of(poll.codes, person.login) or organisation.language
            sender = replace(organisation, language=language)
            gettext = translations(language).gettext
            texts = (
                _in_meeting(gettext, person)
                if meeting
                else _in_election(gettext, poll, is_exposed=is_exposed)
            )
            title = meeting.terms.title if meeting else poll.title
            mail = _to_member(sender, one_line(title), person, at_us, texts)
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


def _officers_mails(poll: Poll) -> list[int]:
    if poll.is_over:
        return [_MISSED] * (poll.election.paper.ballots < counting.expected_papers(poll))
    if not poll.is_awaited:
        return []
    left_s = poll.deadline.timestamp() - time.time()
    if left_s < min(LAST_CALL_S, (poll.deadline - poll.ends).total_seconds() / 2):
        return [_LAST_CALL]
    return [] if poll.election.meeting else [_AWAITED]


def _noted(poll: Poll) -> dict[int, float | None]:
    sql = "SELECT number, due FROM paper_notices WHERE subject = ?"
    return dict(poll.store.query(sql, (poll.subject,)))


def _claim(poll: Poll, number: int, due: float) -> bool:
    sql = """UPDATE paper_notices SET attempts = attempts + 1, due = iif(attempts + 1 < ?, ?, NULL)
        WHERE subject = ? AND number = ? AND due = ?"""
    with poll.store.transaction() as database:
        values = MAX_ATTEMPTS, time.time() + RETRY_S, poll.subject, number, due
        return bool(database.execute(sql, values).rowcount)


def _in_election(gettext: Translate, poll: Poll, *, is_exposed: bool) -> Iterator[str]:
    yield gettext(
        "%(name)s, your vote in “%(title)s” is cast on paper. The election officers noted "
        "that on %(when)s. You can no longer vote online in it."
    )
    exposed = gettext(
        "So far, too few papers are like yours to hide it. Unless more arrive, the tellers can "
        "tell how you voted."
    )
    if poll.sealed:
        exposed += " " + gettext("If you spoil an answer, so can anybody who checks the count.")
    if is_exposed:
        yield exposed


def _in_meeting(gettext: Translate, person: marking.Person) -> Iterator[str]:
    yield gettext(
        "%(name)s, a paper ballot was handed out for you at “%(title)s” on %(when)s. A paper "
        "replaces your online ballot in that one vote. You get no e-mail about further papers at "
        "this meeting. If you attend yourself, your link shows them during each vote."
    )
    if person.holder:
        yield gettext("%(holder)s held your proxy at that time.")
    yield gettext(
        "If few papers are like yours, the tellers can tell how you voted. If you then spoil an "
        "answer in a secret vote, so can anybody who checks the count."
    )


def _to_member(
    organisation: Organisation, title: str, person: marking.Person, at_us: int, facts: Iterable[str]
) -> Mail:
    gettext = translations(organisation.language).gettext
    values = {"title": title, "name": one_line(person.name), "when": _time(organisation, at_us)}
    values |= {"holder": one_line(person.holder), "contact": one_line(organisation.contact)}
    texts = [
        *facts,
        gettext("If that is right, there is nothing to do. If not, tell the officers at once."),
        *([gettext("Contact: %(contact)s")] if organisation.contact else []),
    ]
    subject = gettext("%(name)s votes on paper: %(title)s") % values
    mail = compose_note(organisation, subject, title, [each % values for each in texts])
    return mail._replace(to=person.email)


def _to_officer(poll: Poll, organisation: Organisation, kind: int) -> Mail:
    gettext = translations(organisation.language).gettext
    title = one_line(poll.title)
    paper = poll.election.paper
    values = {"title": title, "when": _time(organisation, paper.deadline.ToMicroseconds())}
    values |= {"marks": str(paper.marks), "papers": str(paper.ballots)}
    texts = [
        gettext("Online voting in “%(title)s” has ended. The count waits for the paper ballots."),
        gettext(
            "Mark the last envelopes and enter the papers at the desk, before %(when)s. After "
            "that, the election is counted without them. If there are none, finish it now."
        ),
    ]
    subject = gettext("Count the paper ballots: %(title)s")
    if kind == _LAST_CALL:
        subject = gettext("Count the paper ballots now, or they are lost: %(title)s")
    elif kind == _MISSED:
        subject = gettext("Paper ballots were not counted in time: %(title)s")
        texts = [
            gettext("Marks: %(marks)s. Papers counted: %(papers)s."),
            gettext(
                "The other papers were missing, or were not confirmed before the deadline. The "
                "result says whether they could change the outcome."
            ),
        ]
    button = gettext("Open the desk"), AccountStore(poll.store.folder).current().public_url
    texts = [each % values for each in texts]
    return compose_note(organisation, subject % values, title, texts, button)


def _time(organisation: Organisation, at_us: int) -> str:
    at = from_microseconds(at_us).astimezone(organisation.zone)
    return format_time(at, organisation.language)
