"""The mail to each member who was marked, and to an officer who must count the papers in time.

A false mark takes a member's vote, so they must hear of it, however late. That mail's key therefore
has its facts, and it is written even if the election is gone.

In a meeting, only a member's first mark gets a mail. Their phone shows the later ones. In a set,
only their last mark gets one, which names all their ballots.
"""

import json
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from typing import NamedTuple

from quorate_client import Client, NotFound
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.sentences import Translate
from quorate_office.accounts.store import AccountStore
from quorate_office.i18n import Edge, translations
from quorate_office.mail import Mailer
from quorate_office.mail.deliveries import Delivery, SingleKind
from quorate_office.mail.dispatch import Source
from quorate_office.mail.message import Mail, one_line
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.singles import Single, post
from quorate_office.meetings.members import electorate_id
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import counting, marking
from quorate_office.paper.poll import Poll
from quorate_office.refusal import Refused
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.languages import language_of
from quorate_office.store.locks import retrying
from quorate_office.votes.lookup import look_up_or_none
from quorate_proto.v1.office_pb2 import PaperMark

LAST_CALL_S = 2 * 86_400
"""How long before the deadline the officer is reminded; at most half of the time for papers."""
_POSTED_AT_ONCE = 500

# A row of `paper_notices` has the number of a mark, or one of these for a mail to the officer.
_AWAITED = 0
_LAST_CALL = -1
_MISSED = -2


class _Mark(NamedTuple):
    """What a member's mail tells. As JSON, it is the mail's key.

    Attributes:
        at_us: the time of the mark.
        ballots: the names of the elections that it is for. Empty in a meeting.
        is_exposed: too few papers were like theirs.
        is_sealed: the ballot is secret.
        holder: the number of the person who held their proxy, or 0.
    """

    at_us: int
    ballots: Sequence[str]
    is_exposed: bool
    is_sealed: bool
    holder: int


def mail_topic(poll: Poll) -> str:
    """Return the name under which the queue has a poll's mail: its meeting's, set's or own."""
    return poll.vote.whole


def post_due(poll: Poll, mailer: Mailer, *, to_officer: bool = False) -> None:
    """Queue each mail once. Without an account, it is listed as failed. Raises LocalError."""
    if poll.parts:
        for part in poll.parts:
            post_due(part, mailer, to_officer=to_officer)
        return
    marks = {mark.number: mark for mark in poll.marks}
    wanted = set(marks)
    if to_officer:
        wanted.update(_officers_mails(poll))
    due = sorted(wanted - _posted(poll))
    has_account = mailer.has_account(poll.election.groups)
    failure = "" if has_account else "no mail account was set up"
    for start in range(0, len(due), _POSTED_AT_ONCE):
        numbers = due[start : start + _POSTED_AT_ONCE]
        mails = _member_mails(poll, [marks[number] for number in numbers if number in marks])
        if has_account:
            for number in set(numbers) - marks.keys():
                key = _officers_key(poll, number)
                mails[number] = Single(poll.name, "", mailer.organisation.mail.sender, key)
        retrying(partial(_post, poll, numbers, mails, failure))


def _posted(poll: Poll) -> set[int]:
    """Return the numbers whose mail was queued. They outlast the queue's `forget`."""
    sql = "SELECT number FROM paper_notices WHERE subject = ? AND due IS NULL"
    return {number for (number,) in poll.store.query(sql, (poll.subject,))}


def _post(poll: Poll, numbers: Sequence[int], mails: dict[int, Single], failure: str) -> None:
    queue = MailQueue(poll.store)
    with poll.store.transaction() as database:
        new = mails.keys() - _posted(poll)  # another desk may have been faster
        to_members = [mails[number] for number in sorted(new) if number > _AWAITED]
        to_officer = [mails[number] for number in new if number <= _AWAITED]
        post(queue, mail_topic(poll), SingleKind.PAPER_MARK, to_members, failure=failure)
        post(queue, mail_topic(poll), SingleKind.PAPER_COUNT, to_officer)
        rows = [(poll.subject, number) for number in numbers]
        database.executemany("REPLACE INTO paper_notices VALUES (?, ?, 0, NULL)", rows)


def _member_mails(poll: Poll, marks: Sequence[PaperMark]) -> dict[int, Single]:
    """Return the mails about those of some marks that get one, by the mark's number."""
    if not marks:
        return {}
    members = {mark.member for mark in marks}
    is_meeting = bool(poll.election.meeting)
    if is_meeting:
        meeting = poll.client.get_meeting(poll.election.meeting)
        members -= marking.marked_earlier(poll, meeting.votes)
    people = {person.member: person for person in marking.by_members(poll, members)}
    marked_parts = _marked_parts(poll, people.values()) if poll.vote.election_set else {}
    holders = marking.proxy_holders(poll)
    exposed_weights = dict[str, list[int]]()

    def exposed_in(part: Poll) -> list[int]:
        if part.name not in exposed_weights:
            exposed_weights[part.name] = marking.exposed_weights(part, part.marks)
        return exposed_weights[part.name]

    mails = dict[int, Single]()
    for mark in marks:
        person = people.get(mark.member)
        if person is None:
            continue
        parts = marked_parts.get(person.login) or [poll]
        if parts[-1].name != poll.name:
            continue
        facts = _Mark(
            at_us=mark.at_us,
            ballots=[] if is_meeting else [part.name for part in parts],
            is_exposed=mark.weight in exposed_in(poll) or any(map(exposed_in, parts[:-1])),
            is_sealed=bool(poll.sealed),
            holder=holders.get(person.member, 0),
        )
        mails[mark.number] = Single(person.login, person.name, person.email, json.dumps(facts))
    return mails


def mark_mails(client: Client, mailer: Mailer, topic: str) -> Source:
    """Return the source of the mails about marks, each in its member's language."""
    organisation = mailer.organisation
    codes = open_codes(mailer.codes, background=True)

    @cache
    def title_of(name: str) -> str:
        vote = look_up_or_none(client, name, meetings=True)
        return vote.title if vote else name

    def compose(delivery: Delivery) -> Mail:
        mark = _Mark(*json.loads(delivery.code_hash))
        listed = codes.get(delivery.voter)
        language = language_of(codes, delivery.voter) or organisation.language
        gettext = translations(language).gettext
        facts = _election_facts(gettext, mark) if mark.ballots else _meeting_facts(gettext, mark)
        values = {
            "title": ", ".join(map(title_of, mark.ballots or [topic])),
            "name": listed.display_name if listed else delivery.name,
            "holder": _holder_name(client, topic, mark.holder),
        }
        mail = _to_member(replace(organisation, language=language), values, mark.at_us, facts)
        return mail._replace(to=listed.email if listed else delivery.address)

    return Source(compose, _groups_of(client, topic))


def _groups_of(client: Client, topic: str) -> Sequence[str]:
    vote = look_up_or_none(client, topic, meetings=True)
    return vote.groups if vote else ()


def _holder_name(client: Client, meeting: str, holder: int) -> str:
    """Return the name of a proxy's holder, or "?" if they or their meeting are erased."""
    if holder:
        with suppress(NotFound):
            electorate = electorate_id(client.get_meeting(meeting).terms)
            for entry in client.list_entries(electorate, numbers=[holder]):
                if entry.salt:
                    return entry.display_name or entry.name
    return "?"


def officer_mails(client: Client, mailer: Mailer, topic: str) -> Source:
    """Return the source of the mails to the officer. Their recipient is the poll's name."""
    organisation = mailer.organisation
    codes = open_codes(mailer.codes, background=True)

    def compose(delivery: Delivery) -> Mail | None:
        try:
            poll = Poll.of(client, codes, delivery.voter)
        except (NotFound, Refused):  # it was annulled without ballots
            return None
        for number in _officers_mails(poll):
            if _officers_key(poll, number) == delivery.code_hash:
                mail = _to_officer(poll, organisation.for_officers, number)
                return mail._replace(to=organisation.mail.sender or delivery.address)
        return None

    return Source(compose, _groups_of(client, topic))


def _officers_key(poll: Poll, number: int) -> str:
    return f"{poll.subject.hex()} {number}"


def _marked_parts(part: Poll, people: Iterable[marking.Person]) -> dict[str, list[Poll]]:
    """Return the parts in which each of these members is marked, by login id."""
    whole = Poll.whole(part.client, part.codes, part.name)
    numbers = {mark.number for other in whole.counted_polls for mark in other.marks}
    return {
        login: [other for other, person in ballots if person.number in numbers]
        for login, ballots in marking.ballots_of(whole, people).items()
    }


def _is_later_part(poll: Poll) -> bool:
    return poll.vote.with_siblings.standing[0].name != poll.name


def _officers_mails(poll: Poll) -> list[int]:
    """Return the mail that the officer should have had by now, if any."""
    if poll.election.annulled_because or poll.election.HasField("delete_time"):
        return []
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


def _election_facts(gettext: Translate, mark: _Mark) -> Iterator[str]:
    yield gettext(
        "%(name)s, your vote in “%(title)s” is cast on paper. The election officers noted "
        "that on %(when)s. You can no longer vote online in it."
    )
    if mark.is_exposed:
        warning = gettext(
            "So far, too few papers are like yours to hide it. Unless more arrive, the tellers can "
            "tell how you voted."
        )
        if mark.is_sealed:
            warning += " " + gettext("If you spoil an answer, so can whoever recounts.")
        yield warning


def _meeting_facts(gettext: Translate, mark: _Mark) -> Iterator[str]:
    yield gettext(
        "%(name)s, a paper ballot was handed out for you at “%(title)s” on %(when)s. A paper "
        "replaces your online ballot in that one vote. You get no e-mail about further papers at "
        "this meeting. If you attend yourself, your link shows them during each vote."
    )
    if mark.holder:
        yield gettext("%(holder)s held your proxy at that time.")
    yield gettext(
        "If few papers are like yours, the tellers can tell how you voted. If you then spoil an "
        "answer in a secret vote, so can whoever recounts."
    )


def _to_member(
    organisation: Organisation, names: Mapping[str, str], at_us: int, facts: Iterable[str]
) -> Mail:
    """Return a mark's mail. `names` has the `title`, the member's `name` and the `holder`."""
    gettext = translations(organisation.language).gettext
    values = {field: one_line(text) for field, text in names.items()}
    values["when"] = organisation.format_time(from_microseconds(at_us))
    values["contact"] = one_line(organisation.contact)
    texts = [
        *facts,
        gettext("If that is right, there is nothing to do. If not, tell the officers at once."),
    ]
    if organisation.contact:
        texts.append(gettext("Contact: %(contact)s"))
    subject = gettext("%(name)s votes on paper: %(title)s") % values
    return compose_note(organisation, subject, values["title"], [text % values for text in texts])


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
