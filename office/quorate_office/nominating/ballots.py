"""The questions that a call is about: those of a draft, a secret ballot's file or a meeting."""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace
from datetime import timedelta
from functools import partial
from typing import cast

from quorate_client import (
    ActionOutcome,
    Client,
    LocalError,
    LoginId,
    Meeting,
    MeetingState,
    NotFound,
    WrittenElection,
)
from quorate_client.errors import local_error
from quorate_client.files.io import read_toml
from quorate_client.validation import from_microseconds
from quorate_common.messages import message_of
from quorate_counting.definition import Definition, DefinitionError
from quorate_counting.questions import Question, attachments_of
from quorate_office.election_toml import (
    ElectionFileError,
    Table,
    parse_draft_table,
    question_settings,
    write_attachments,
)
from quorate_office.election_toml.details import delete_attachments
from quorate_office.elections import drafting
from quorate_office.elections.set_drafts import join_definitions
from quorate_office.meetings.agenda import reword_vote
from quorate_office.meetings.votes import is_unopened
from quorate_office.nominations.offices import districts_of, keyed_questions, meeting_questions
from quorate_office.nominations.records import Records, Source, SourceKind, question_key
from quorate_office.roll import named_voters
from quorate_office.roll.directory import Directory, Member
from quorate_office.sealed import setups
from quorate_office.sealed.election_files import load_setup
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.documents import Documents
from quorate_office.store.schema.documents import ELECTION_FILES, MAX_ELECTION_FILE_BYTES
from quorate_office.terms import of_draft
from quorate_office.votes.lookup import election_or_empty, look_up, look_up_or_none, read_details
from quorate_office.votes.steps import require_announced
from quorate_office.votes.vote import Vote

KEPT_AFTER_REMOVAL = timedelta(days=30)
"""An election that is annulled before its first ballot is removed, and usually held again."""
Changes = Mapping[str, Question]
"""The new version of some questions, by key."""
Save = Callable[[Changes, Mapping[str, bytes]], None]
"""Stores changed questions and their attachments, unless somebody has edited the draft since."""


@dataclass(frozen=True, kw_only=True)
class Ballot:
    """A draft or a meeting as it is now.

    Attributes:
        election: the name of the meeting, or of the election that the draft becomes.
        questions: those that take nominations, by key.
        editable: the keys of those that can still get candidates.
        named: the login ids of the voters, if a draft names them instead of `groups`.
        question_groups: the groups of each question that is not for all, by key.
        takes_call: whether a call can be made.
        has_attachments: whether candidates can have photos and long statements.
        voting_us: the time by which nominations must be over for the vote's dates to hold, or 0.
        starts_us: when the meeting begins or voting opens, or 0 if that is not fixed.
        is_settled: the election is announced, or the meeting has ended.
        is_annulled: the election is annulled, so another draft can take its nominations over.
        is_removed: that was before its first ballot, so the cluster no longer has its questions.
        identity: the `Vote.identity` of the announced election, or of the meeting.
        ends_us: the end of the announced election.
        has_other_questions: some questions take no nominations, such as motions.
        meeting: the meeting, if the questions are those of its votes.
        save: None while a draft cannot be changed.
    """

    election: str
    title: str
    questions: Mapping[str, Question]
    groups: Collection[str]
    editable: Collection[str] = ()
    named: Collection[str] = ()
    question_groups: Mapping[str, Collection[str]] = field(
        default_factory=dict[str, Collection[str]]
    )
    takes_call: bool = False
    has_attachments: bool = True
    voting_us: int = 0
    starts_us: int = 0
    is_settled: bool = False
    is_annulled: bool = False
    is_removed: bool = False
    identity: bytes = b""
    ends_us: int = 0
    has_other_questions: bool = False
    meeting: Meeting | None = field(default=None, compare=False, repr=False)
    save: Save | None = field(default=None, compare=False, repr=False)

    def groups_of(self, key: str) -> Collection[str]:
        """Return the groups that may vote on a question."""
        return self.question_groups.get(key, self.groups)

    def is_voter(self, member: Member, key: str = "") -> bool:
        """Return whether a member may vote on a question, or without `key` on any."""
        return member.group in self.groups_of(key) or member.login_id in self.named

    def may_nominate(self, member: Member, key: str) -> bool:
        """Return whether a member may nominate for a question: they may vote on it."""
        return self.is_voter(member, key) and key in self.questions


def read_ballot(directory: Directory, source: Source, election: str = "") -> Ballot | None:
    """Return a call's ballot, or None once its nominations are to be deleted.

    `election` is the name that the call knows. Raises LocalError if a file cannot be read.
    """
    if source.kind == SourceKind.MEETING:
        return _read_meeting(directory, source.name)
    if source.kind == SourceKind.DRAFT:
        # In this order, a draft that is announced meanwhile is never taken for discarded.
        return _read_draft(directory, source.name) or _read_announced(directory, source.name)
    if Documents(directory.store, ELECTION_FILES).get(source.name) is None:
        return _read_announced(directory, election) if election else None
    setup, _ = load_setup(directory.store.folder, source.name)
    written = setup.editable()
    if setup.definition() and election_or_empty(directory.client, written.name).name:
        return _read_announced(directory, written.name)
    if written.is_set and look_up_or_none(directory.client, written.name):
        return _read_announced(directory, written.name, written)
    return _of_draft(
        written,
        setups.named_members(directory.client, setup, written),
        None if setup.definition() else partial(_save_file, directory, setup, written),
    )


def _read_announced(
    directory: Directory, name: str, set_draft: WrittenElection | None = None
) -> Ballot | None:
    """Return the ballot of an election or a set. `set_draft` also has the parts that it lacks."""
    client = directory.client
    try:
        vote = look_up(client, name, removed=True)
    except NotFound:
        return None
    if vote.is_removed:
        return _of_removed(client, vote)
    if vote.is_deleted:
        return None
    written = set_draft or _read_election(client, vote)
    ballot = replace(_of_draft(written, (), None), ends_us=vote.ends_us)
    return replace(ballot, is_settled=True, is_annulled=vote.is_annulled, identity=vote.identity)


def _of_removed(client: Client, vote: Vote) -> Ballot | None:
    """Return what is left of an election that was recently annulled before its first ballot."""
    if client.cluster_clock() - vote.ends >= KEPT_AFTER_REMOVAL:
        return None
    return Ballot(
        election=vote.name,
        title=vote.title,
        questions={},
        groups=(),
        is_settled=True,
        is_annulled=True,
        is_removed=True,
    )


def _read_election(client: Client, vote: Vote) -> WrittenElection:
    if not vote.parts:
        require_announced(vote)
    parts = [read_details(client, vote, part).definition for part in vote.parts]
    return replace(join_definitions(vote.title, parts), name=vote.name)


def _read_draft(directory: Directory, name: str) -> Ballot | None:
    draft = drafting.draft_or_empty(directory.client, name)
    if not draft.name:
        return None
    definition = drafting.definition_of(draft)
    voters = list[Member]()
    if definition.named_voters:
        voters = named_voters.draft_voters(directory.client, directory.codes, name)
    logins = [LoginId(member.login_id) for member in voters]
    written = replace(of_draft(name, definition), voters=logins)
    return _of_draft(written, voters, partial(_save_draft, directory, written))


def _of_draft(written: WrittenElection, voters: Collection[Member], save: Save | None) -> Ballot:
    definition = written.definition
    questions = keyed_questions(definition.questions)
    return Ballot(
        election=written.name,
        title=definition.title,
        questions=questions,
        groups=definition.groups,
        editable=set(questions) if save else (),
        named={member.login_id for member in voters},
        question_groups=districts_of(written),
        has_other_questions=len(questions) < len(definition.questions),
        takes_call=save is not None,
        voting_us=definition.opens_us or definition.ends_us,
        starts_us=definition.opens_us,
        save=save,
    )


def _read_meeting(directory: Directory, name: str) -> Ballot | None:
    try:
        meeting = directory.client.get_meeting(name)
    except NotFound:
        return None
    editable = set[str]()
    has_ballots = False
    for vote in meeting.votes:
        keys = keyed_questions(vote.draft.questions, vote.name)
        if not is_unopened(vote):
            has_ballots = has_ballots or (bool(keys) and not vote.deleted)
        elif meeting.state != MeetingState.ENDED:
            editable.update(keys)
    if (
        meeting.state == MeetingState.ENDED
        and not has_ballots
        and not _keeps_record(directory, meeting)
    ):
        return None
    return Ballot(
        election=name,
        title=meeting.terms.title,
        questions=meeting_questions(meeting),
        groups=meeting.terms.groups,
        editable=editable,
        takes_call=meeting.state == MeetingState.PLANNED,
        has_attachments=False,
        is_settled=meeting.state == MeetingState.ENDED,
        voting_us=meeting.terms.starts_us,
        starts_us=meeting.terms.starts_us,
        identity=meeting.terms.meeting_id,
        meeting=meeting,
        save=partial(_save_meeting, directory, meeting),
    )


def _keeps_record(directory: Directory, meeting: Meeting) -> bool:
    """Return whether an ended meeting needs its nominations, as the grounds of a declaration."""
    outcomes = Records(directory.store).outcomes(meeting.name, meeting.terms.meeting_id)
    age = directory.client.cluster_clock() - from_microseconds(meeting.ended_us)
    return bool(outcomes) and age < KEPT_AFTER_REMOVAL


def _changed(
    questions: Collection[Question], changes: Changes, vote: str = ""
) -> tuple[Question, ...]:
    return tuple(changes.get(question_key(question.id, vote), question) for question in questions)


def _save_draft(
    directory: Directory,
    written: WrittenElection,
    changes: Changes,
    attachments: Mapping[str, bytes],
) -> None:
    old = written.definition
    try:
        questions = _changed(old.questions, changes)
        definition = Definition.from_json(replace(old, questions=questions).as_json())
    except DefinitionError as error:
        raise LocalError(message_of(error)) from None
    saved = drafting.save_draft(
        directory.client,
        directory.store.folder,
        replace(written, definition=definition, attachments=attachments),
        replaces=drafting.hash_of(old),
        codes=directory.codes,
    )
    if saved.act.outcome == ActionOutcome.DRAFT_CHANGED:
        raise _draft_changed()
    if saved.act.outcome != ActionOutcome.DONE:
        reason = saved.act.refused_because or saved.act.outcome.name
        problem = f"the servers did not take the changed draft: {reason}"
        raise local_error(problem, code="nominations-draft-refused", reason=reason)


def _save_file(
    directory: Directory,
    setup: SetupFolder,
    written: WrittenElection,
    changes: Changes,
    attachments: Mapping[str, bytes],
) -> None:
    """Write only the settings that change, so that the file keeps what it leaves implied."""
    folder = directory.store.folder
    # The changed questions name by hash the statements that the file may have in full.
    write_attachments(folder, {**written.attachments, **attachments})
    table = read_toml(setup.file, limit=MAX_ELECTION_FILE_BYTES)
    if setup.editable() != written:
        raise _draft_changed()
    old_questions = written.definition.questions
    tables = cast("list[Table]", table["questions"])
    for fields, old, new in zip(
        tables, old_questions, _changed(old_questions, changes), strict=True
    ):
        before = question_settings(old)
        after = question_settings(new)
        for name in before.keys() - after.keys():
            fields.pop(name, None)
        fields.update({name: value for name, value in after.items() if before.get(name) != value})
        if new != old:
            _drop_implied(fields, after, new)
    try:
        changed = parse_draft_table(table, folder)
    except ElectionFileError as error:
        raise LocalError(message_of(error)) from None
    drafting.save_sealed(directory.client, folder, changed, table, file=setup.file.name)
    kept = attachments_of(changed.definition.questions)
    delete_attachments(folder, set(attachments_of(old_questions)).difference(kept))


def _drop_implied(fields: Table, settings: Table, question: Question) -> None:
    """Drop what a file spells out, but the question's new choices or method no longer allow."""
    for name in ("min", "max", "runoff", "write_ins", "none_of_the_above"):
        if name not in settings:
            fields.pop(name, None)
    if not question.details:
        fields.pop("details", None)


def _save_meeting(
    directory: Directory, meeting: Meeting, changes: Changes, _: Mapping[str, bytes]
) -> None:
    for vote in meeting.votes:
        draft = replace(vote.draft, questions=_changed(vote.draft.questions, changes, vote.name))
        if draft != vote.draft:
            reword_vote(directory.client, directory.store.folder, meeting, vote, draft)


def _draft_changed() -> LocalError:
    problem = "somebody has just changed the draft; try again"
    return local_error(problem, code="nominations-draft-changed")
