"""Mails each member who was marked, and keeps the officer from missing the deadline for papers.

A false mark takes a member's vote, so they must hear of it. A mail is claimed in the store before
it is sent. If it fails, or its sender dies, it is tried again after RETRY_S.

In a meeting, only a member's first mark gets a mail. Their phone shows the later ones. In a set,
only their last mark gets one, which names all their ballots.
"""

import time
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial

from quorate_client import LocalError
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.sentences import Translate
from quorate_office.accounts.store import AccountStore
from quorate_office.i18n import Edge, translations
from quorate_office.mail import Mailer
from quorate_office.mail.ledger import TRANSIENT
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import counting, marking
from quorate_office.paper.poll import Poll
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.languages import language_of
from quorate_office.store.locks import retrying
from quorate_proto.v1.office_pb2 import PaperMark

RETRY_S = 300
MAX_ATTEMPTS = 12
LAST_CALL_S = 2 * 86_400
"""How long before the deadline the officer is reminded; at most half of the time for papers."""

# A row of `paper_notices` has the number of a mark, or one of these for a mail to the officer.
_AWAITED = 0
_LAST_CALL = -1
_MISSED = -2


def send_due(poll: Poll, mailer: Mailer, *, to_officer: bool = False) -> int:
    """Send the mails that are due, and return how many are left to try again.

    Without a mail account, none is ever sent. Raises LocalError if the store fails.
    """
    if poll.parts:
        return sum(send_due(part, mailer, to_officer=to_officer) for part in poll.parts)
    marks = {mark.number: mark for mark in poll.marks}
    wanted = set(marks)
    if to_officer:
        wanted.update(_officers_mails(poll))
    marking.note_marks(poll, wanted - _due_times(poll).keys())
    pending = _pending(poll, wanted)
    due = [number for number, due_at in pending.items() if due_at <= time.time()]

    organisation = mailer.organisation
    member_mails = _MemberMails(poll, [marks[number] for number in due if number in marks])
    for number in due:
        if number in marks:
            mail = member_mails.compose(organisation, marks[number])
        else:
            mail = _to_officer(poll, organisation.for_officers, number)
        if retrying(partial(_claim, poll, number, pending[number])) and _try_to_send(mailer, mail):
            sql = "UPDATE paper_notices SET due = NULL WHERE subject = ? AND number = ?"
            retrying(partial(poll.store.query, sql, (poll.subject, number)))
    return len(_pending(poll, wanted))


def _try_to_send(mailer: Mailer, mail: Mail | None) -> bool:
    """Return whether the matter is settled: the mail was sent, or there is none to send."""
    try:
        if mail and mailer.organisation.mail.is_set_up:
            mailer.send_one(mail)
    except TRANSIENT:
        raise
    except LocalError:
        return False
    return True


class _MemberMails:
    """Writes the mails about some marks, after one look at their members."""

    def __init__(self, poll: Poll, marks: Sequence[PaperMark]) -> None:
        self._poll = poll
        self._meeting = None
        members = {mark.member for mark in marks}
        if members and poll.election.meeting:
            self._meeting = poll.client.get_meeting(poll.election.meeting)
            members -= marking.marked_earlier(poll, self._meeting.votes)
        self._people = {person.member: person for person in marking.by_members(poll, members)}
        self._exposed_weights = marking.exposed_weights(poll, poll.marks) if members else []
        self._marked_parts: dict[str, list[Poll]] = {}
        if members and poll.election.part_of:
            self._marked_parts = _marked_parts(poll, self._people.values())

    def compose(self, organisation: Organisation, mark: PaperMark) -> Mail | None:
        """Return a mark's mail in its member's language, or None if they get none."""
        person = self._people.get(mark.member)
        if person is None or not person.email:
            return None
        language = language_of(self._poll.codes, person.login) or organisation.language
        gettext = translations(language).gettext
        if self._meeting:
            title = self._meeting.terms.title
            facts = _meeting_facts(gettext, person)
        else:
            parts = self._marked_parts.get(person.login) or [self._poll]
            if parts[-1].name != self._poll.name:
                return None
            title = ", ".join(part.title for part in parts)
            is_exposed = mark.weight in self._exposed_weights
            is_exposed |= any(marking.exposed_weights(part, part.marks) for part in parts[:-1])
            facts = _election_facts(gettext, self._poll, is_exposed=is_exposed)
        sender = replace(organisation, language=language)
        return _to_member(sender, one_line(title), person, mark.at_us, facts)


def _marked_parts(part: Poll, people: Iterable[marking.Person]) -> dict[str, list[Poll]]:
    """Return the parts of a set in which each of these members is marked, by login id."""
    whole = Poll.whole(part.client, part.codes, part.name)
    numbers = {mark.number for other in whole.parts for mark in other.marks}
    return {
        login: [other for other, person in ballots if person.number in numbers]
        for login, ballots in marking.ballots_of(whole, people).items()
    }


def _is_later_part(poll: Poll) -> bool:
    election_set = poll.client.find_set(poll.name) if poll.election.part_of else None
    return election_set is not None and election_set.standing[0].name != poll.name


def _officers_mails(poll: Poll) -> list[int]:
    """Return the mail that the officer should have had by now, if any."""
    if poll.is_over:
        has_lost_papers = poll.election.paper.ballots < counting.expected_papers(poll)
        return [_MISSED] if has_lost_papers else []
    if not poll.is_awaited:
        return []
    left_s = poll.deadline.timestamp() - time.time()
    allowed_s = (poll.deadline - poll.ends).total_seconds()
    if left_s < min(LAST_CALL_S, allowed_s / 2):
        return [_LAST_CALL]
    return [] if poll.election.meeting or _is_later_part(poll) else [_AWAITED]


def _due_times(poll: Poll) -> dict[int, float | None]:
    """Return when each noted mail is due. It is None for one that was sent or given up."""
    sql = "SELECT number, due FROM paper_notices WHERE subject = ?"
    return dict(poll.store.query(sql, (poll.subject,)))


def _pending(poll: Poll, wanted: Collection[int]) -> dict[int, float]:
    """Return when each of the wanted mails is due, if it is still to be sent."""
    return {
        number: due_at
        for number, due_at in _due_times(poll).items()
        if number in wanted and due_at is not None
    }


def _claim(poll: Poll, number: int, due: float) -> bool:
    """Postpone a mail by RETRY_S, or give it up. Returns false if another desk was first."""
    sql = """UPDATE paper_notices SET attempts = attempts + 1, due = iif(attempts + 1 < ?, ?, NULL)
        WHERE subject = ? AND number = ? AND due = ?"""
    with poll.store.transaction() as database:
        values = (MAX_ATTEMPTS, time.time() + RETRY_S, poll.subject, number, due)
        return bool(database.execute(sql, values).rowcount)


def _election_facts(gettext: Translate, poll: Poll, *, is_exposed: bool) -> Iterator[str]:
    yield gettext(
        "%(name)s, your vote in “%(title)s” is cast on paper. The election officers noted "
        "that on %(when)s. You can no longer vote online in it."
    )
    if is_exposed:
        warning = gettext(
            "So far, too few papers are like yours to hide it. Unless more arrive, the tellers can "
            "tell how you voted."
        )
        if poll.sealed:
            warning += " " + gettext("If you spoil an answer, so can whoever recounts.")
        yield warning


def _meeting_facts(gettext: Translate, person: marking.Person) -> Iterator[str]:
    yield gettext(
        "%(name)s, a paper ballot was handed out for you at “%(title)s” on %(when)s. A paper "
        "replaces your online ballot in that one vote. You get no e-mail about further papers at "
        "this meeting. If you attend yourself, your link shows them during each vote."
    )
    if person.holder:
        yield gettext("%(holder)s held your proxy at that time.")
    yield gettext(
        "If few papers are like yours, the tellers can tell how you voted. If you then spoil an "
        "answer in a secret vote, so can whoever recounts."
    )


def _to_member(
    organisation: Organisation, title: str, person: marking.Person, at_us: int, facts: Iterable[str]
) -> Mail:
    gettext = translations(organisation.language).gettext
    values = {
        "title": title,
        "name": one_line(person.name),
        "when": organisation.format_time(from_microseconds(at_us)),
        "holder": one_line(person.holder),
        "contact": one_line(organisation.contact),
    }
    texts = [
        *facts,
        gettext("If that is right, there is nothing to do. If not, tell the officers at once."),
    ]
    if organisation.contact:
        texts.append(gettext("Contact: %(contact)s"))
    subject = gettext("%(name)s votes on paper: %(title)s") % values
    mail = compose_note(organisation, subject, title, [text % values for text in texts])
    return mail._replace(to=person.email)


def _to_officer(poll: Poll, organisation: Organisation, kind: int) -> Mail:
    gettext = translations(organisation.language).gettext
    title = one_line(poll.title)
    paper = poll.election.paper
    values = {
        "title": title,
        "when": organisation.format_time(poll.deadline, edge=Edge.UNTIL),
        "marks": str(paper.marks),
        "papers": str(paper.ballots),
    }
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
    desk_url = AccountStore(poll.store.folder).current().public_url
    button = (gettext("Open the desk"), desk_url)
    paragraphs = [text % values for text in texts]
    return compose_note(organisation, subject % values, title, paragraphs, button)
