"""Finds who gets an election's mail, by the cluster's present state and the code list.

It takes two steps. `find_subject` checks that it is the time for this kind of mail, and returns
the subject: an `Audience` that describes the election and has no voters yet. `with_voters` adds
them.
"""

import json
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from pathlib import Path

from quorate_client import (
    Client,
    ElectionDetails,
    ElectionState,
    GetResultsOutcome,
    LocalError,
)
from quorate_client.errors import local_error
from quorate_counting.definition import LASTING_CODES, Definition
from quorate_counting.display import visible
from quorate_counting.publishing.desk_facts import NO_FACTS
from quorate_counting.publishing.markdown import to_text
from quorate_counting.publishing.publication import Publication
from quorate_office.election_toml import read_election_file
from quorate_office.letters.annulled import describe_annulled
from quorate_office.letters.describing import describe_vote
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.recipients import AddressBook, Only
from quorate_office.mail.annulment_mail import find_annulled, require_invited
from quorate_office.mail.enclosing import require_own_invitation
from quorate_office.mail.meeting_mail import MeetingMail, find_meeting_mail
from quorate_office.mail.participation import Participation, marked_for_paper, meeting_participation
from quorate_office.mail.queue import Kind
from quorate_office.mail.results import MailedPart, MailedResult, with_part_voters
from quorate_office.publishing import fetch_publication
from quorate_office.refusal import require_no_paper_awaited, require_reviewed
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.results.login_ids import LoginIdFinder
from quorate_office.results.named_votes import find_roll_call
from quorate_office.results.parts import list_parts
from quorate_office.results.rounds import with_rounds
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.terms import of_draft, with_usual_access
from quorate_office.votes.lookup import look_up, read_details, read_sealed
from quorate_office.votes.steps import require_announced
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.v1.election_pb2 import Election, Restore


@dataclass(frozen=True, slots=True)
class Audience:
    """An election, and the voters who are to get one kind of mail about it.

    Attributes:
        election: what the mail says about the election.
        identity: tells it from an earlier election of the same name. Empty for a notice.
        letters: the voters, with or without an address.
        skipped: the login ids of voters whom the code list cannot serve, by reason.
        voted: how many get no reminder because they have voted. None if officers may not know.
        result: that of an election or a set, for that kind of mail.
        is_verified: false if somebody must compare a sealed election's fingerprint.
        only: the login ids that were looked at. None is everybody.
        on_paper: the login ids that are no longer asked to vote, because they are marked for paper.
        changes: what a correction reports, as `digest_ballot_changes` names it. For a result, its
            casting votes.
        invited: the login ids that an election's cancellation is limited to.
        meeting: what a mail about a meeting says, and to whom it is limited.
        participation: who has voted, for a result. Until `with_participation`, it names nobody.
        wording: the paragraphs of a board's decision, which each mail with its link has in full.
        decision: the election, if it is a board's decision and the mail has its link.
        ballots_left: for a set's reminder, the titles of what those who have begun have left.
    """

    election: LetterElection
    identity: str
    letters: Sequence[Letter]
    skipped: Mapping[str, Sequence[str]]
    voted: int | None = None
    result: MailedResult | None = None
    is_verified: bool = True
    only: Collection[str] | None = None
    on_paper: frozenset[str] = frozenset()
    changes: str = ""
    invited: frozenset[str] | None = None
    meeting: MeetingMail | None = None
    participation: Participation | None = None
    wording: Sequence[str] = ()
    decision: Election | None = None
    ballots_left: Mapping[str, Sequence[str]] = field(default_factory=dict[str, Sequence[str]])

    @property
    def publications(self) -> list[Publication]:
        """The results that the mail reports: none, an election's, or those of a set's parts."""
        return self.result.publications if self.result else []

    @property
    def readers(self) -> frozenset[str] | None:
        """The login ids that the mail is limited to, or None if it is for all voters."""
        return self.meeting.readers if self.meeting else self.invited

    def occasion(self, kind: Kind) -> str:
        """Return the `identity` of a new batch.

        Each new end, restore, correction, casting vote or remark gives one, and so another mail.
        """
        if self.meeting:
            return f"{self.identity} {self.meeting.occasion}".strip()
        events = {
            Kind.EXTENSION: self.election.ends_us,
            Kind.RESTORE: self.election.restored_at_us,
            Kind.CORRECTION: self.changes,
            Kind.RESULTS: self.changes,
            Kind.CANCELLATION: self.election.ends_us,
        }
        remarks = [remark for result in self.publications for remark in result.corrections.remarks]
        if remarks:
            events[Kind.RESULTS] = f"{self.changes}{max(remark.at_us for remark in remarks)}"
        return f"{self.identity} {events.get(kind, '')}".strip()


def digest_ballot_changes(election: Vote) -> str:
    """Return a digest of the notices and withdrawals. Their number can recur after a restore."""
    withdrawn = sorted(
        (question_id, choice)
        for question_id, withdrawal in election.withdrawn.items()
        for choice in withdrawal.choices
    )
    notices = [notice.text for notice in election.corrections.notices]
    return sha256(json.dumps([notices, withdrawn]).encode()).hexdigest()


def find_subject(client: Client, name: str, kind: Kind, codes: CodeList | None = None) -> Audience:
    """Return an audience without voters. Raises NotFound, and LocalError if it is not the time.

    For a notice, `name` may also be a draft's, or the path of an election file. The store of
    `codes` knows what a meeting's members have been told.
    """
    if kind == Kind.NOTICE:
        return Audience(_planned_election(client, name, codes), "", letters=(), skipped={}, only=())
    if kind == Kind.CANCELLATION:
        return _cancellation_subject(Directory(client, codes), name)
    vote = look_up(client, name, meetings=True)
    require_own_mail(vote, kind)
    if kind == Kind.INVITATION and codes is not None:
        require_own_invitation(codes.store, vote.name)
    require_announced(vote)
    if vote.meeting:
        if kind.has_code:
            _check_open(vote, kind)
        return _meeting_subject(Directory(client, codes), name, kind)
    if kind == Kind.MINUTES:
        problem = f"{name} is no meeting, so it has no minutes; see `quorate mail results`"
        raise local_error(problem, code="mail-no-minutes", name=name)
    if kind == Kind.RESULTS:
        return _results_subject(client, vote, codes)
    return _voting_subject(client, vote, kind)


def _meeting_subject(directory: Directory, name: str, kind: Kind) -> Audience:
    mail = find_meeting_mail(directory, name, kind)
    identity = mail.news.edition.terms.meeting_id.hex()
    return Audience(mail.election, identity, letters=(), skipped={}, only=(), meeting=mail)


def _cancellation_subject(directory: Directory, name: str) -> Audience:
    election = find_annulled(directory.client, directory.store, name)
    if election is None:
        return _meeting_subject(directory, name, Kind.CANCELLATION)
    invited = require_invited(directory, election)
    described = describe_annulled(directory.client, election)
    return Audience(
        described, election.identity.hex(), letters=(), skipped={}, only=(), invited=invited
    )


def _results_subject(client: Client, vote: Vote, codes: CodeList | None) -> Audience:
    if vote.is_annulled:
        raise _no_result(vote.name)
    elections = {part.name: part for part in vote.parts}
    parts = [
        _read_part(client, elections[listed]) if isinstance(listed, str) else MailedPart(listed)
        for listed in list_parts(client, vote)
    ]
    facts = read_desk_facts(client, codes.path.parent, vote) if codes is not None else NO_FACTS
    result = MailedResult(parts, vote, facts)
    publications = result.publications
    finder = LoginIdFinder(client, codes)
    roll_call = find_roll_call(client, publications[0], whole=False, finder=finder)
    result = replace(result, roll_call=roll_call)
    changes = "".join(counted.casting_vote for part in publications for counted in part.results)
    if vote.is_set:
        described, _ = describe_vote(client, vote)
    else:
        described = _describe_announced(client, read_details(client, vote, vote.leading))
    may_know = not vote.is_sealed or described.officers_see_voters
    participation = Participation(voted=frozenset() if may_know else None)
    return Audience(
        described,
        vote.identity.hex(),
        letters=(),
        skipped={},
        only=(),
        changes=changes,
        result=result,
        # In a set, each part tells its readers whether they have voted, if officers may know.
        participation=None if vote.is_set and may_know else participation,
    )


def _read_part(client: Client, part: Election) -> MailedPart:
    results = client.get_results(part.name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        require_no_paper_awaited(part)
        raise _no_result(part.name)
    publication = fetch_publication(client, part.name, results)
    require_reviewed(publication)
    linked = with_rounds(client, publication, with_tokens=True)
    return MailedPart(linked, part, read_sealed(client, part))


def _voting_subject(client: Client, vote: Vote, kind: Kind) -> Audience:
    """Return the subject of a mail that lets its reader vote."""
    _check_open(vote, kind)
    if kind == Kind.EXTENSION:
        for part in vote.standing:  # an extension may have been interrupted
            _check_extended(part)
    if kind == Kind.RESTORE:
        require_restored(vote)
    described, is_verified = describe_vote(client, vote)
    subject = Audience(
        described, vote.identity.hex(), letters=(), skipped={}, only=(), is_verified=is_verified
    )
    if vote.kind == VoteKind.DECISION:
        definition = read_details(client, vote, vote.leading).definition
        subject = replace(subject, wording=whole_wording(definition), decision=vote.leading)
    if kind == Kind.CORRECTION:
        definition = read_details(client, vote, vote.leading).definition
        corrected = _with_corrections(described, vote, definition)
        return replace(subject, election=corrected, changes=digest_ballot_changes(vote))
    if kind != Kind.INVITATION:
        return replace(subject, on_paper=marked_for_paper(client, vote.standing))
    return subject


def whole_wording(definition: Definition) -> list[str]:
    """Return each question with its description, and then the election's description."""
    paragraphs: list[str] = []
    for question in definition.questions:
        paragraphs += [question.text, to_text(question.description)]
    paragraphs.append(to_text(definition.description))
    return [visible(paragraph, keep="\n\t") for paragraph in paragraphs if paragraph]


def _with_corrections(
    election: LetterElection, vote: Vote, definition: Definition
) -> LetterElection:
    """Add the ballot's withdrawals and notices. Raises LocalError if it has none."""
    questions = definition.questions
    withdrawn: list[str] = []
    for question in questions:
        choices = vote.withdrawn[question.id].choices if question.id in vote.withdrawn else ()
        for choice in choices:
            candidate = question.choices[choice]
            withdrawn.append(f"{candidate} ({question.text})" if len(questions) > 1 else candidate)
    notices = tuple(notice.text for notice in vote.corrections.notices)
    if not (withdrawn or notices):
        problem = f"the ballot of {election.name} has no notice, and no candidate has withdrawn"
        raise local_error(problem, code="mail-not-corrected", name=election.name)
    revote = definition.revote
    return replace(election, notices=notices, withdrawn=tuple(withdrawn), revote=revote)


def with_ballots_left(book: AddressBook, audience: Audience) -> Audience:
    """Add what the readers of a set's reminder have left. Only sending needs that."""
    election_set = audience.election.election_set
    if election_set is None or book.electorate is None:
        return audience
    titles = {part.name: part.title for part in election_set.parts}
    left = book.electorate.ballots_left() or {}
    ballots_left = {login: [titles[name] for name in names] for login, names in left.items()}
    return replace(audience, ballots_left=ballots_left)


def with_participation(client: Client, book: AddressBook, audience: Audience) -> Audience:
    """Add who has voted to the audience of a result. Only sending needs that."""
    name = audience.election.name
    if audience.meeting:
        participation = meeting_participation(client, name, audience.meeting.news.results.items)
        return replace(audience, participation=participation)
    if audience.result and audience.result.is_set and book.electorate is not None:
        result = with_part_voters(client, audience.result, book.electorate, audience.only)
        return replace(audience, result=result)
    election = client.get_election(name)
    if election.HasField("delete_time"):  # nobody can tell any more
        return replace(audience, participation=None)
    participation = Participation(
        voted=book.voted(audience.only), on_paper=marked_for_paper(client, [election])
    )
    return replace(audience, participation=participation)


def who_has_voted(
    book: AddressBook, subject: Audience, kind: Kind, only: Only = None
) -> Collection[str] | None:
    """Return the login ids that get no reminder.

    Returns None if the mail is no reminder of an election, or officers may not know who has voted.
    """
    if subject.meeting:
        return None
    may_know = subject.election.sealed is None or subject.election.officers_see_voters
    return book.voted(only) if kind == Kind.REMINDER and may_know else None


def with_voters(
    subject: Audience,
    letters: Sequence[Letter],
    skipped: Mapping[str, Sequence[str]],
    voted: Collection[str] | None,
) -> Audience:
    """Return the audience of those among `letters` who have not voted, online or on paper."""
    if subject.readers is not None:
        letters = [letter for letter in letters if letter.name in subject.readers]
    left_out = subject.on_paper.union(voted or ())
    remaining = [letter for letter in letters if letter.name not in left_out]
    voted_count = None if voted is None else len(letters) - len(remaining)
    return replace(subject, letters=remaining, skipped=skipped, voted=voted_count, only=None)


def require_own_mail(vote: Vote, kind: Kind) -> None:
    """Raise LocalError for one vote of a meeting or one part of a set, which the whole speaks for.

    Only a change of a part's ballot is mailed alone.
    """
    if vote.kind == VoteKind.MEETING_VOTE:
        problem = f"this is a vote of the meeting {vote.whole}; send the meeting's mail instead"
        raise local_error(problem, code="mail-meeting", name=vote.whole)
    if vote.is_part and kind != Kind.CORRECTION:
        problem = f"this is a part of {vote.whole}; send the whole election's mail instead"
        raise local_error(problem, code="mail-part", name=vote.whole)


def is_voting_over(election: Vote) -> bool:
    """Return whether an election or a meeting takes no more votes.

    Its state alone does not tell: after a start, the nodes' clock may take a while to catch up.
    """
    return not election.is_running or 0 < election.ends_us <= time.time() * 1e6


def _check_open(election: Vote, kind: Kind) -> None:
    name = election.name
    is_early = election.state == ElectionState.ANNOUNCED and not election.meeting
    if is_early and kind == Kind.REMINDER:
        problem = f"voting in {name} has not begun, so there is nobody to remind"
        raise local_error(problem, code="mail-not-open", name=name)
    if is_voting_over(election):
        problem = f"voting in {name} is over, so nobody is invited or reminded"
        raise local_error(problem, code="mail-over", name=name)


def require_restored(vote: Vote) -> Restore:
    """Return the restore that may have lost some of a vote's ballots. Raises LocalError if none."""
    if vote.restore is None:
        problem = f"no restore has lost any ballots of {vote.name}"
        raise local_error(problem, code="not-restored", name=vote.name)
    return vote.restore


def _check_extended(election: Election) -> None:
    if not election.corrections.extensions:
        problem = (
            f"the end of {election.name} has not moved; give more time first; "
            "see `quorate election extend`"
        )
        raise local_error(problem, code="mail-not-extended", name=election.name)


def _planned_election(client: Client, name: str, codes: CodeList | None) -> LetterElection:
    """Return a notice's election. Until it is announced, it has no electorate."""
    if name.endswith(".toml"):
        election_file = with_usual_access(read_election_file(Path(name)))
        return replace(
            LetterElection.of_plain(election_file.name, election_file.definition), codes=""
        )
    vote = look_up(client, name, drafts_in=Path() if codes is None else codes.path.parent)
    if vote.file is not None:
        return _planned_election(client, str(vote.file), codes)
    if vote.draft is not None:
        settled = with_usual_access(of_draft(name, vote.draft))
        return replace(LetterElection.of_plain(name, settled.definition), codes="")
    require_own_mail(vote, Kind.NOTICE)
    require_announced(vote)
    _check_open(vote, Kind.NOTICE)
    if vote.is_set:
        described, _ = describe_vote(client, vote)
        return described
    return _describe_announced(client, read_details(client, vote, vote.leading))


def _describe_announced(client: Client, details: ElectionDetails) -> LetterElection:
    """Describe an election, plain or sealed, for a mail without a code."""
    election = details.election
    ends_us = election.end_time.ToMicroseconds()
    described = LetterElection.of_plain(election.name, details.definition, ends_us)
    codes = (described.codes or LASTING_CODES) if election.electorate else ""
    described = replace(described, codes=codes, members_only=election.members_only)
    return described.with_read_token(client)


def _no_result(name: str) -> LocalError:
    problem = f"the result of {name} is not published; see `quorate election result`"
    return local_error(problem, code="mail-no-result", name=name)
