"""Finds what each kind of mailing says about a meeting, and who has not been told of its changes.

Rule 1. Every mailing with a link begins with the changes that are new to its reader. So a member
        who has had any of them knows the edition of that time.
Rule 2. A mailing compares with what members knew before it began. So it says the same if it is sent
        or printed again.
Rule 3. A correction is only for members who know an outdated edition, and a cancellation for all
        who know any.
"""

import json
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from datetime import tzinfo
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, ElectionState, Meeting, MeetingState, NotFound
from quorate_client.errors import local_error
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.instructions.instruction import read_lapsed
from quorate_office.letters.describing import invitation_to
from quorate_office.letters.editions import Edition
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.meeting_changes import describe_changes
from quorate_office.letters.meeting_results import MeetingResults, read_items
from quorate_office.letters.news import News
from quorate_office.mail.annulment_mail import find_removed
from quorate_office.mail.mailings import CANCELLED, Mailings, count_earlier, last_editions
from quorate_office.mail.planning import failed_addresses, stalled_addresses
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.mail.untold import Untold
from quorate_office.refusal import require_reviewed
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.results.member_changes import count_member_changes
from quorate_office.roll.directory import Directory
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote

_KINDS = frozenset({Kind.INVITATION, Kind.CORRECTION, Kind.REMINDER, Kind.RESULTS, Kind.MINUTES})
_MEMBERS = """SELECT number, login, email
    FROM json_each(:numbers) CROSS JOIN members ON number = value
    WHERE +list = :list AND voter IS NOT NULL
    AND +group_name IN (SELECT value FROM json_each(:groups))"""


class MeetingMail(NamedTuple):
    """One kind of mailing about a meeting.

    Attributes:
        election: what it says to everybody.
        news: what it says beyond that.
        digest: identifies what it says, in `Mailings`.
        occasion: differs between two mailings, also if a change is undone and made again.
        readers: the login ids that it is limited to (rule 3), or None.
    """

    election: LetterElection
    news: News
    digest: str
    occasion: str = ""
    readers: frozenset[str] | None = None

    def mailings(self, store: Store) -> Mailings:
        """Return the meeting's record in a store."""
        return Mailings(store, self.election.name, self.news.edition.terms.meeting_id)

    def keep_edition(self, store: Store) -> None:
        """Store the edition, if this mailing is about to send one. Raises LocalError."""
        if self.digest == self.news.edition.digest:
            self.mailings(store).keep_edition(self.news.edition)


class _Reader(NamedTuple):
    """A member, and the digest of the edition that they know."""

    login: str
    email: str
    digest: str


def find_meeting_mail(directory: Directory, name: str, kind: Kind) -> MeetingMail:
    """Return a mailing as it is now. Raises NotFound, and LocalError if it is not the time."""
    if kind == Kind.CANCELLATION:
        return _cancellation(directory, name)
    if kind not in _KINDS:
        problem = f"{name} is a meeting, which has no such mail; see `quorate mail correction`"
        raise local_error(problem, code="mail-not-for-meetings")
    meeting = directory.client.get_meeting(name)
    if kind in {Kind.RESULTS, Kind.MINUTES}:
        return _results(directory, meeting)

    election = invitation_to(directory.client, meeting)
    edition = Edition.of(meeting)
    mailings = Mailings(directory.store, name, meeting.terms.meeting_id)
    mailings.take_up_invitation(directory.client, meeting)
    rows = mailings.rows()
    earlier = count_earlier(rows, edition.digest)
    before = rows[:earlier] + [row for row in rows[earlier:] if row.kind != kind]  # rule 2
    readers, editions = _outdated(directory, mailings, mailings.known_editions(before), edition)
    outdated = {reader.login: editions[reader.digest] for reader in readers}
    lapsed = read_lapsed(directory.store, meeting) if outdated else {}
    mail = MeetingMail(election, News(edition, outdated, lapsed), edition.digest)
    if kind != Kind.CORRECTION:
        return mail
    if not outdated:
        problem = f"nothing about {name} has changed since its members were last told"
        raise local_error(problem, code="mail-not-changed")
    return mail._replace(occasion=f"{edition.digest}-{earlier}", readers=frozenset(outdated))


def _results(directory: Directory, meeting: Meeting) -> MeetingMail:
    client = directory.client
    if meeting.state != MeetingState.ENDED:
        problem = f"{meeting.name} has not ended, so its results cannot be sent yet"
        raise local_error(problem, code="mail-meeting-not-ended")
    election = LetterElection.of_meeting(meeting.name, meeting.terms).with_read_token(client)
    results = read_items(client, meeting)
    # After the end, a vote can still be counted, annulled or decided by the casting vote.
    states = [(item.vote.name, item.vote.state.name) for item in results]
    publications = [item.publication for item in results if item.publication]
    for publication in publications:
        require_reviewed(publication)
    decisions = [result.decision for counted in publications for result in counted.results]
    # Without remarks, the digest must stay that of the batches which are stored already.
    remarks = [remark for counted in publications for remark in counted.corrections.remarks]
    digest = sha256(json.dumps([states, decisions, *remarks]).encode()).hexdigest()[:32]
    vote = Vote.of_meeting(meeting.name, meeting.terms, meeting.state)
    facts = read_desk_facts(client, directory.codes.path.parent, vote)
    member_changes = count_member_changes(client, meeting, client.read_audit_log())
    news = News(Edition.of(meeting), results=MeetingResults(results, facts, member_changes))
    return MeetingMail(replace(election, has_ended=True), news, digest, occasion=digest)


def _cancellation(directory: Directory, name: str) -> MeetingMail:
    edition = _cancelled_editions(directory.client, directory.store).get(name)
    if edition is None:
        problem = (
            f"{name} is not a deleted meeting to which members were invited, nor an annulled "
            "election; first see `quorate meeting delete` or `quorate election annul`"
        )
        raise local_error(problem, code="mail-not-cancelled")
    mailings = Mailings(directory.store, name, edition.terms.meeting_id)
    known = mailings.known_editions([row for row in mailings.rows() if row.edition != CANCELLED])
    logins = frozenset(reader.login for reader in _readers(directory, edition, known))
    # The meeting's own list of members is gone, so the roll has the addresses.
    election = LetterElection.of_meeting(name, edition.terms)
    election = replace(election, codes="", has_ended=True, agenda=list(edition.agenda.values()))
    return MeetingMail(election, News(edition), CANCELLED, readers=logins)


def _cancelled_editions(client: Client, store: Store) -> dict[str, Edition]:
    """Return the last edition of each meeting that was deleted after it had invited, by name."""
    editions = last_editions(store)
    existing = {meeting.name for meeting in client.list_meetings()} if editions else set[str]()
    return {name: edition for name, edition in editions.items() if name not in existing}


def find_topic(client: Client, folder: Path, name: str) -> Vote:
    """Return the vote that mail is about. It may be removed; a meeting, if it had invited."""
    try:
        return look_up(client, name, meetings=True)
    except NotFound:
        with Store(folder, create=False) as store:
            removed = find_removed(client, store, name)
            edition = last_editions(store).get(name)
        if removed is not None:
            return removed
        if edition is None:
            raise
    cancelled = Vote.of_meeting(name, edition.terms, MeetingState.ENDED)
    return replace(cancelled, state=ElectionState.ANNULLED, is_removed=True)


def kinds_for(meeting: Vote) -> Sequence[Kind]:
    """Return the kinds of mailing that suit a meeting from `find_topic`, the usual one first."""
    if meeting.is_annulled:
        return [Kind.CANCELLATION]
    if meeting.state == ElectionState.CLOSED:
        return [Kind.RESULTS, Kind.MINUTES]
    return [Kind.INVITATION, Kind.CORRECTION, Kind.REMINDER]


def find_untold(
    directory: Directory,
    meeting: Meeting,
    language: str = SOURCE_LANGUAGE,
    zone: tzinfo | None = None,
) -> Untold | None:
    """Return who knows an outdated edition of a planned meeting, if anybody. Raises LocalError."""
    if meeting.state != MeetingState.PLANNED:
        return None
    edition = Edition.of(meeting)
    mailings = Mailings(directory.store, meeting.name, meeting.terms.meeting_id)
    mailings.take_up_invitation(directory.client, meeting)
    known = mailings.known_editions(mailings.rows())
    readers, editions = _outdated(directory, mailings, known, edition)
    if not readers:
        return None
    [(commonest, _)] = Counter(reader.digest for reader in readers).most_common(1)
    changes = describe_changes(editions[commonest], edition, language, zone)
    return _count(directory.store, meeting.name, edition, readers)._replace(changes=changes)


def find_untold_cancellations(directory: Directory) -> list[Untold]:
    """Return the deleted meetings to which members may still come. Raises LocalError."""
    cancellations: list[Untold] = []
    for name, edition in _cancelled_editions(directory.client, directory.store).items():
        mailings = Mailings(directory.store, name, edition.terms.meeting_id)
        known = mailings.known_editions(mailings.rows())
        invited = {number: digest for number, digest in known.items() if digest != CANCELLED}
        if readers := _readers(directory, edition, invited):
            cancellations.append(_count(directory.store, name, edition, readers))
    return cancellations


def _count(store: Store, name: str, edition: Edition, readers: Collection[_Reader]) -> Untold:
    queue = MailQueue(store)
    identity = edition.terms.meeting_id.hex()
    batches = [batch.id for batch in queue.batches(name) if batch.is_about(identity)]
    troubled = queue.troubled_deliveries(batches)
    missed = failed_addresses(troubled).keys() | stalled_addresses(troubled)
    by_mail = sum(
        1 for reader in readers if reader.email and (reader.login, reader.email) not in missed
    )
    by_letter = len(readers) - by_mail
    return Untold(name, edition.terms.title, by_mail, by_letter, was_mailed=bool(batches))


def _outdated(
    directory: Directory, mailings: Mailings, known: Mapping[int, str], edition: Edition
) -> tuple[list[_Reader], dict[str, Edition | None]]:
    """Return the members whose edition reads otherwise than this one, and those by digest."""
    editions: dict[str, Edition | None] = {}
    for digest in set(known.values()) - {edition.digest}:
        old = mailings.edition(digest)
        if describe_changes(old, edition, SOURCE_LANGUAGE):
            editions[digest] = old
    behind = {number: digest for number, digest in known.items() if digest in editions}
    return _readers(directory, edition, behind), editions


def _readers(directory: Directory, edition: Edition, known: Mapping[int, str]) -> list[_Reader]:
    """Return those of these roll numbers who are still members of the meeting."""
    values = {
        "numbers": json.dumps(list(known)),
        "list": directory.list,
        "groups": json.dumps(edition.terms.groups),
    }
    rows = directory.store.query(_MEMBERS, values)
    return [_Reader(login, email, known[number]) for number, login, email in rows]
