"""Who gets an election's mail, by the cluster's present state and the code list."""

import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from pathlib import Path

from quorate_client import (
    Client,
    ElectionDetails,
    ElectionState,
    GetResultsOutcome,
    NotFound,
    SealedElection,
)
from quorate_client.errors import local_error
from quorate_counting.definition import LASTING_CODES, Definition
from quorate_counting.publishing.publication import Publication
from quorate_office.election_toml import read_election_file
from quorate_office.letters.mailing import (
    LetterElection,
    election_from_cluster,
    election_or_meeting,
)
from quorate_office.letters.recipients import AddressBook, Only
from quorate_office.mail.queue import Kind
from quorate_office.publishing import fetch_publication
from quorate_office.refusal import require_no_paper_awaited
from quorate_office.roll.credentials import Letter
from quorate_office.roll.roll_copy import in_pages
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.election_pb2 import Election


@dataclass(frozen=True, slots=True)
class Audience:
    """An election, and the voters who are to get one kind of mail about it.

    Attributes:
        election: what the mail says about the election.
        identity: tells it from an earlier election of the same name. Empty for a notice.
        letters: the voters, with or without an address.
        skipped: the login ids of voters whom the code list cannot serve, by reason.
        voted: how many get no reminder because they have voted. None if officers may not know.
        publication: the result, for that kind of mail.
        is_verified: false if somebody must compare a sealed election's fingerprint.
        only: the login ids that were looked at. None is everybody.
        on_paper: the login ids that are no longer asked to vote, because they are marked for paper.
        sealed: the secret ballot that `publication` is about.
        changes: what a correction reports, as `digest_ballot_changes` names it.
    """

    election: LetterElection
    identity: str
    letters: Sequence[Letter]
    skipped: Mapping[str, Sequence[str]]
    voted: int | None = None
    publication: Publication | None = None
    is_verified: bool = True
    only: Collection[str] | None = None
    on_paper: frozenset[str] = frozenset()
    sealed: SealedElection | None = None
    changes: str = ""

    def occasion(self, kind: Kind) -> str:
        """Return the `identity` of a new batch. Each end, restore or correction has its own."""
        events = {
            Kind.EXTENSION: self.election.ends_us,
            Kind.RESTORE: self.election.restored_at_us,
            Kind.CORRECTION: self.changes,
        }
        return f"{self.identity} {events[kind]}" if kind in events else self.identity


def digest_ballot_changes(election: Election) -> str:
    """Return a digest of the notices and withdrawals. Their number can recur after a restore."""
    withdrawn = sorted((key, at) for key, each in election.withdrawn.items() for at in each.choices)
    notices = [each.text for each in election.corrections.notices]
    return sha256(json.dumps([notices, withdrawn]).encode()).hexdigest()


def identity_of(election: Election) -> str:
    """Return a value that differs between two elections that had the same name."""
    ballot = repr((list(election.groups), list(election.choices))).encode()
    return (election.sealed or election.definition_hash or sha256(ballot).digest()).hex()


def find_subject(client: Client, name: str, kind: Kind, language: str) -> Audience:
    """Return an audience without voters. Raises NotFound, and LocalError if it is not the time.

    For a notice, `name` may also be a draft's, or the path of an election file.
    """
    identity = ""
    publication = None
    is_verified = True
    on_paper = frozenset[str]()
    sealed = None
    changes = ""
    if kind == Kind.NOTICE:
        election = _planned_election(client, name)
    else:
        subject = election_or_meeting(client, name)
        identity = identity_of(subject)
        _check_meeting(subject, kind)
        if kind == Kind.RESULTS:
            publication = _publication(client, name, language)
            sealed = client.get_sealed_election(name, e=subject.sealed) if subject.sealed else None
            election = _announced(client, client.get_election_details(name))
        else:
            _check_open(subject, kind)
            if kind == Kind.EXTENSION:
                _check_extended(client.get_election_details(name))
            if kind == Kind.RESTORE:
                require_restored(subject)
            election, is_verified = election_from_cluster(client, name)
            if kind == Kind.CORRECTION:
                election = _with_corrections(election, now := client.get_election_details(name))
                changes = digest_ballot_changes(now.election)
            elif kind != Kind.INVITATION and subject.HasField("paper"):
                on_paper = _marked(client, subject)
    return Audience(
        election, identity, (), {}, None, publication, is_verified, (), on_paper, sealed, changes
    )


def _with_corrections(election: LetterElection, now: ElectionDetails) -> LetterElection:
    questions = now.definition.questions
    withdrawn = tuple(
        f"{each.choices[at]} ({each.text})" if questions[1:] else each.choices[at]
        for each in questions
        for at in now.withdrawn.get(each.id, ())
    )
    notices = tuple(each.text for each in now.election.corrections.notices)
    if not (withdrawn or notices):
        problem = f"the ballot of {election.name} has no notice, and no candidate has withdrawn"
        raise local_error(problem, code="mail-not-corrected", name=election.name)
    return replace(election, notices=notices, withdrawn=withdrawn, revote=now.definition.revote)


def _marked(client: Client, election: Election) -> frozenset[str]:
    numbers = (each.number for each in client.list_paper_marks(election.name))
    return frozenset(
        entry.name
        for page in in_pages(numbers)
        for entry in client.list_entries(election.electorate, numbers=page)
    )


def who_has_voted(
    book: AddressBook, subject: Audience, kind: Kind, only: Only = None
) -> Collection[str] | None:
    """Return the login ids that get no reminder. None if that is unknown, or of no concern."""
    is_told = subject.election.sealed is None or subject.election.officers_see_voters
    return book.voted(only) if kind == Kind.REMINDER and is_told else None


def with_voters(
    subject: Audience,
    letters: Sequence[Letter],
    skipped: Mapping[str, Sequence[str]],
    voted: Collection[str] | None,
) -> Audience:
    """Return the audience of those among `letters` who have not voted, online or on paper."""
    done = {*(voted or ()), *subject.on_paper}
    left = [letter for letter in letters if letter.name not in done]
    count = None if voted is None else len(letters) - len(left)
    return replace(subject, letters=left, skipped=skipped, voted=count, only=None)


def _check_meeting(subject: Election, kind: Kind) -> None:
    """A meeting has only invitations, and its votes have no mail of their own."""
    if subject.meeting and (subject.meeting != subject.name or kind != Kind.INVITATION):
        problem = f"{subject.meeting} is a meeting, whose only mail is its invitation"
        raise local_error(problem, code="mail-meeting", name=subject.meeting)


def _check_open(election: Election, kind: Kind) -> None:
    name = election.name
    if election.state == ElectionState.ANNOUNCED and kind == Kind.REMINDER:
        problem = f"voting in {name} has not begun, so there is nobody to remind"
        raise local_error(problem, code="mail-not-open", name=name)
    if election.state not in {ElectionState.ANNOUNCED, ElectionState.OPEN}:
        problem = f"voting in {name} is over, so nobody is invited or reminded"
        raise local_error(problem, code="mail-over", name=name)


def require_restored(election: Election) -> None:
    """Raise LocalError unless a restore may have lost some of an election's ballots."""
    if not election.HasField("restore"):
        problem = f"no restore has lost any ballots of {election.name}"
        raise local_error(problem, code="not-restored", name=election.name)


def _check_extended(details: ElectionDetails) -> None:
    election = details.election  # older nodes report no corrections
    is_later = election.end_time.ToMicroseconds() > details.definition.ends_us
    if not (is_later or election.corrections.extensions):
        problem = (
            f"the end of {election.name} has not moved; give more time first; "
            "see `quorate election extend`"
        )
        raise local_error(problem, code="mail-not-extended", name=election.name)


def _planned_election(client: Client, name: str) -> LetterElection:
    """Return a notice's election. Until it is announced, it has no electorate."""
    if name.endswith(".toml"):
        written = read_election_file(Path(name))
        return replace(LetterElection.of_plain(written.name, written.definition), codes="")
    try:
        details = client.get_election_details(name)
    except NotFound:
        definition = Definition.from_json(from_json(client.get_draft(name).definition))
        return replace(LetterElection.of_plain(name, definition), codes="")
    _check_open(details.election, Kind.NOTICE)
    return _announced(client, details)


def _announced(client: Client, details: ElectionDetails) -> LetterElection:
    """Describe an election, plain or sealed, for a mail without a code."""
    election = details.election
    ends_us = election.end_time.ToMicroseconds()
    found = LetterElection.of_plain(election.name, details.definition, ends_us)
    codes = (found.codes or LASTING_CODES) if election.electorate else ""
    return replace(found, codes=codes, members_only=election.members_only).with_read_token(client)


def _publication(client: Client, name: str, language: str) -> Publication:
    results = client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        require_no_paper_awaited(client, name)
        problem = f"the result of {name} is not published; see `quorate election result`"
        raise local_error(problem, code="mail-no-result", name=name)
    return fetch_publication(client, name, results, language=language)
