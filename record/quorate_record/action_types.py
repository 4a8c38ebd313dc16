"""The table of actions: every kind of row in the audit log, with its fields and its wording.

An action is a name and a JSON object, such as `extend` with `{"ends": ..., "name": "Budget"}`.
`ACTION_TYPES` has an entry for each name. `parse_action` turns the JSON into one of the tuples
below, here `Extend`. `describe_action` gives the sentence that people read for the row.

Nodes parse officers' actions with the table, and the command line and the desk describe rows with
it. The handlers have the same names in `quorate_replication.state.commands.officers`.

Names and fields are signed and stored, so they never change. The fields of an action on a sealed
election are checked by the auditor's rules, in `quorate_record.audit.actions`.
"""

from collections.abc import Callable, Mapping
from datetime import UTC, datetime, timedelta
from typing import NamedTuple, cast

from quorate_common.attachments import MAX_DOCUMENT_BYTES, MAX_FILE_NAME_BYTES, is_file_name
from quorate_common.data_format import DataFormat
from quorate_proto.signing.confusables import MAX_NAME_BYTES
from quorate_proto.signing.electorate import MAX_NOTICE_BYTES
from quorate_proto.signing.encoding import MAX_JSON_INT, FieldReader, MemberError, from_json
from quorate_record.meetings import ID_BYTES
from quorate_record.offline_votes import MAX_MARKS, Hands
from quorate_record.retention import MAX_RETENTION_S
from quorate_record.write_in_review import Review, read_review

MAX_OBJECT_BYTES = 16 << 10
MAX_SEALED_OBJECT_BYTES = 2 * MAX_OBJECT_BYTES
"""An action on a sealed election may list evidence."""
MAX_REASON_BYTES = 500
MAX_GROUPS = 200
_DAY_S = 86_400
_HASH_BYTES = 32
_MAX_COMMITTEE_BYTES = 240
_MAX_COMMITTEE_MEMBERS = 1000
_MAX_POSITION = 1000
"""The highest position of a vote on a meeting's agenda."""

Fields = Mapping[str, object]
"""The JSON fields of an action, which its row calls `object`."""


class PutDraft(NamedTuple):
    """Store a draft in place of the one with hash `replaces`. An empty `definition` deletes it."""

    name: str
    definition: bytes
    replaces: bytes


class Announce(NamedTuple):
    """Turn the draft with hash `definition` into an election."""

    name: str
    definition: bytes


class AnnounceTo(NamedTuple):
    """Like `Announce`, with the electorate that has this id, number of rows and root."""

    name: str
    definition: bytes
    electorate_id: bytes
    rows: int
    root: bytes


class Notice(NamedTuple):
    """Show a text on an election's ballot."""

    name: str
    text: str


class Remark(NamedTuple):
    """Show a text beside an election's result. It may be a sealed one."""

    name: str
    text: str


class AttachDocument(NamedTuple):
    """Attach the PDF file with this hash to a meeting, an agenda item, an election or a set."""

    name: str
    file_name: str
    sha256: bytes
    size: int


class WithdrawDocument(NamedTuple):
    """Withdraw the document that has this file name and hash."""

    name: str
    file_name: str
    sha256: bytes


class Dispute(NamedTuple):
    """Record that the member with this voter number says that they did not cast its ballot."""

    name: str
    number: int


class MarkPaper(NamedTuple):
    """Mark the voter or voting card with this number: it votes on paper, and no longer online."""

    name: str
    number: int


class CountPapers(NamedTuple):
    """Count the `PaperStack` with this hash, if `before` papers are counted so far."""

    name: str
    before: int
    stack: bytes


class FinishPaper(NamedTuple):
    """Close an election that has these numbers of marks and paper ballots."""

    name: str
    marks: int
    papers: int


class Disclose(NamedTuple):
    """Make an election or a meeting public for good."""

    name: str


class DropElectorate(NamedTuple):
    """Drop an electorate with which no election or meeting has been announced."""

    electorate_id: bytes


class PutSet(NamedTuple):
    """Store a set of elections, whose terms have this hash."""

    name: str
    terms: bytes


class GiveUpSet(NamedTuple):
    """Drop the parts of a set that are not announced."""

    name: str
    set_id: bytes


class ChangeCommittee(NamedTuple):
    """Record a change of a board or a committee, which only the officers' store holds.

    `members` are numbers on the roll, and `former` is the name before a renaming.
    """

    change: str
    committee: str
    members: tuple[int, ...]
    former: str


class NameCommittee(NamedTuple):
    """Record whose decision the draft of this name is, if it is announced with this electorate."""

    name: str
    committee: str
    electorate_id: bytes


class Extend(NamedTuple):
    """Move an election's end to a later time."""

    name: str
    ends_us: int


class Reopen(NamedTuple):
    """Let an election that a restore holds take ballots again, until a new end."""

    name: str
    ends_us: int


class Close(NamedTuple):
    """End an election now."""

    name: str


class Publish(NamedTuple):
    """Publish an election's result."""

    name: str


class Annul(NamedTuple):
    """Annul an election."""

    name: str
    reason: str


class TakeOver(NamedTuple):
    """Transfer an election to another voter, or to the officers if `to` is empty."""

    name: str
    to: str


class SetCreators(NamedTuple):
    """Set the groups whose voters may create elections. None means every voter."""

    groups: tuple[str, ...] | None


class Delete(NamedTuple):
    """Delete a finished election's ballots and participation. It may be a sealed one."""

    name: str


class Resume(NamedTuple):
    """Let a restored sealed election go on. `record` is the hash of the one to adopt, or empty."""

    name: str
    record: bytes


class SettleRestore(NamedTuple):
    """State that the restore that was made at this time is dealt with."""

    at_us: int


class SetClockBack(NamedTuple):
    """Set the cluster clock back to the nodes' time. The officer cannot choose that time."""


class SetRetention(NamedTuple):
    """Set how long a finished election's ballots are kept. 0 means for ever."""

    seconds: int


class Erase(NamedTuple):
    """Erase the person with this salted hash; see `quorate_proto.signing.erasure`."""

    voter: bytes


class WithdrawCandidate(NamedTuple):
    """Take a candidate out of the count of the question with this id."""

    name: str
    question: str
    candidate: str


class CastingVote(NamedTuple):
    """Decide the tied motion with this id."""

    name: str
    question: str
    yes: bool


class ReviewWriteIns(NamedTuple):
    """Say whom the written names mean, and state the results that follow."""

    name: str
    review: Review


class PutMeeting(NamedTuple):
    """Store a meeting's terms in place of those with hash `replaces`. Empty `terms` delete it."""

    name: str
    terms: bytes
    replaces: bytes


class ChangeStage(NamedTuple):
    """Begin or end a meeting."""

    name: str
    meeting_id: bytes


class PutVote(NamedTuple):
    """Store a vote's draft in place of that with hash `replaces`. An empty `draft` deletes it."""

    name: str
    meeting_id: bytes
    vote: str
    draft: bytes
    replaces: bytes
    position: int


class OpenVote(NamedTuple):
    """Open a meeting's vote, and fix who may cast a ballot in it.

    `draft`, `definition` and `entitled` are the hashes of the vote's draft, its election's
    definition and its `EntitledSet`. `revision` is the set's number of changes of attendance.
    """

    name: str
    meeting_id: bytes
    vote: str
    draft: bytes
    definition: bytes
    entitled: bytes
    revision: int
    ends_us: int


class GiveProxy(NamedTuple):
    """Link a voting card to a member and a holder, all by their numbers on the roll."""

    name: str
    meeting_id: bytes
    member: int
    holder: int
    card: int


class RevokeProxy(NamedTuple):
    """End a member's proxy."""

    name: str
    meeting_id: bytes
    member: int
    card: int


class ShowVote(NamedTuple):
    """Put an unopened vote before the members, or none if `vote` is empty."""

    name: str
    meeting_id: bytes
    vote: str


class ShowCode(NamedTuple):
    """Record that the code of a member or a guest was shown to them at the meeting's door."""

    name: str
    meeting_id: bytes
    member: int


class ShowOfHands(NamedTuple):
    """Like `OpenVote`, for a vote that was held at `held_us` and has these totals."""

    name: str
    meeting_id: bytes
    vote: str
    draft: bytes
    definition: bytes
    entitled: bytes
    revision: int
    held_us: int
    hands: Hands


class SealedAction(NamedTuple):
    """Any action on a sealed election."""

    fields: Fields


PaperAction = MarkPaper | CountPapers | FinishPaper
ElectionAction = (
    Extend
    | Reopen
    | Close
    | Publish
    | TakeOver
    | WithdrawCandidate
    | CastingVote
    | ReviewWriteIns
    | Notice
    | Dispute
    | PaperAction
)
"""The actions that change an announced election, which is not sealed."""
MeetingAction = (
    ChangeStage | PutVote | OpenVote | GiveProxy | RevokeProxy | ShowVote | ShowCode | ShowOfHands
)
"""The actions that change an existing meeting, whose `name` and id they have."""
Setting = SetCreators | SetRetention | SettleRestore | SetClockBack | ChangeCommittee
"""The actions that are about no election or meeting."""
UnsealedAction = (
    PutDraft
    | Announce
    | AnnounceTo
    | Disclose
    | DropElectorate
    | PutSet
    | GiveUpSet
    | NameCommittee
    | Annul
    | Delete
    | Remark
    | AttachDocument
    | WithdrawDocument
    | Resume
    | Erase
    | Setting
    | ElectionAction
    | PutMeeting
    | MeetingAction
)


class ActionType(NamedTuple):
    """One kind of row. If it has neither `parse` nor `sealed`, only nodes write it."""

    wording: str | Callable[[Fields], str]
    """An English template over the row's fields, or a function that chooses one."""
    parse: Callable[[FieldReader], UnsealedAction] | None = None
    """The parser of its fields, if officers can sign it for anything but a sealed election."""
    sealed: bool = False
    """Whether officers can sign it for a sealed election."""
    since: DataFormat = DataFormat.V4
    """The first data format that has it."""


def _(text: str) -> str:
    """Mark a text for the translation catalogues."""
    return text


def _read_name(fields: FieldReader, field: str = "name") -> str:
    return fields.text(field, MAX_NAME_BYTES, least=1)


def _read_text(fields: FieldReader) -> str:
    """Read the text of a notice or a remark."""
    return fields.text("text", MAX_NOTICE_BYTES, least=1)


def _read_optional_hash(fields: FieldReader, field: str) -> bytes:
    value = fields.data(field)
    if len(value) not in (0, _HASH_BYTES):
        raise fields.error(field, f"must have {_HASH_BYTES} bytes or none, not {len(value)}")
    return value


def _parse_announce(fields: FieldReader) -> Announce | AnnounceTo:
    """Parse an announcement, which may name the electorate that votes."""
    name = _read_name(fields)
    definition = fields.data("definition", _HASH_BYTES)
    if not fields.has("electorate"):
        return Announce(name, definition)

    def read_electorate(electorate: FieldReader) -> AnnounceTo:
        return AnnounceTo(
            name,
            definition,
            electorate_id=electorate.data("id", ID_BYTES),
            rows=electorate.integer("count"),
            root=electorate.data("root", _HASH_BYTES),
        )

    return fields.inner("electorate", read_electorate)


def _parse_draft(fields: FieldReader) -> PutDraft:
    return PutDraft(
        name=_read_name(fields),
        definition=_read_optional_hash(fields, "definition"),
        replaces=_read_optional_hash(fields, "replaces"),
    )


def _parse_document(fields: FieldReader) -> AttachDocument:
    file_name = fields.text("file", MAX_FILE_NAME_BYTES)
    if not is_file_name(file_name):
        raise fields.error("file", 'must be a plain file name that ends with ".pdf"')
    return AttachDocument(
        name=_read_name(fields),
        file_name=file_name,
        sha256=fields.data("sha256", _HASH_BYTES),
        size=fields.integer("size", 1, MAX_DOCUMENT_BYTES),
    )


def _parse_withdraw_document(fields: FieldReader) -> WithdrawDocument:
    return WithdrawDocument(
        name=_read_name(fields),
        file_name=fields.text("file", MAX_FILE_NAME_BYTES),
        sha256=fields.data("sha256", _HASH_BYTES),
    )


def _parse_creators(fields: FieldReader) -> SetCreators:
    if not fields.has("everyone"):
        entries = fields.array("groups", 0, MAX_GROUPS)
        # A FieldReader checks only fields, so each entry is wrapped as the field of an object.
        groups = [_read_name(FieldReader({"groups": entry}), "groups") for entry in entries]
        return SetCreators(tuple(groups))
    if not fields.flag("everyone"):
        raise fields.error("everyone", "must be true, or missing")
    return SetCreators(None)


def read_withdrawal(fields: FieldReader) -> tuple[str, str]:
    """Read the question's id and the candidate's name of a withdrawal."""
    return _read_name(fields, "question"), _read_name(fields, "withdrawn")


def read_casting_vote(fields: FieldReader) -> tuple[str, bool]:
    """Read the question's id of a casting vote, and whether the vote is yes."""
    vote = fields.text("vote")
    if vote not in ("yes", "no"):
        raise fields.error("vote", 'must be "yes" or "no"')
    return _read_name(fields, "question"), vote == "yes"


def _parse_withdrawal(fields: FieldReader) -> WithdrawCandidate:
    name = _read_name(fields)
    question, candidate = read_withdrawal(fields)
    return WithdrawCandidate(name, question, candidate)


def _parse_casting_vote(fields: FieldReader) -> CastingVote:
    name = _read_name(fields)
    question, yes = read_casting_vote(fields)
    return CastingVote(name, question, yes)


def _parse_paper_ballots(fields: FieldReader) -> CountPapers:
    return CountPapers(
        name=_read_name(fields),
        before=fields.integer("before", 0, MAX_MARKS),
        stack=fields.data("stack", _HASH_BYTES),
    )


def _parse_paper_done(fields: FieldReader) -> FinishPaper:
    return FinishPaper(_read_name(fields), fields.integer("marks"), fields.integer("papers"))


_COMMITTEE_CHANGES = {
    "create": _("created the committee %(committee)s"),
    "rename": _("renamed the committee %(former)s to %(committee)s"),
    "delete": _("deleted the committee %(committee)s"),
    "add": _("added %(members)s to the committee %(committee)s"),
    "remove": _("took %(members)s out of the committee %(committee)s"),
    "leave": _(
        "took %(members)s out of the committee %(committee)s, after their removal from the "
        "member list"
    ),
}


def _read_committee(fields: FieldReader, field: str = "committee") -> str:
    return fields.text(field, _MAX_COMMITTEE_BYTES, least=1)


def _parse_committee_change(fields: FieldReader) -> ChangeCommittee:
    change = fields.text("change")
    if change not in _COMMITTEE_CHANGES:
        raise fields.error("change", f"must be one of {', '.join(_COMMITTEE_CHANGES)}")
    members = list[int]()
    if change in ("add", "remove", "leave"):
        for entry in fields.array("members", 1, _MAX_COMMITTEE_MEMBERS):
            members.append(FieldReader({"members": entry}).integer("members", 1))
    former = _read_committee(fields, "former") if change == "rename" else ""
    return ChangeCommittee(change, _read_committee(fields), tuple(members), former)


def _parse_committee_name(fields: FieldReader) -> NameCommittee:
    electorate_id = fields.data("electorate", ID_BYTES)
    return NameCommittee(_read_name(fields), _read_committee(fields), electorate_id)


def _word_committee_change(fields: Fields) -> str:
    return _COMMITTEE_CHANGES.get(str(fields.get("change")), "")


def _word_casting_vote(fields: Fields) -> str:
    if fields.get("vote") == "yes":
        return _("recorded the casting vote for the motion %(question)s in %(name)s")
    return _("recorded the casting vote against the motion %(question)s in %(name)s")


def _word_draft(fields: Fields) -> str:
    return _("drafted %(name)s") if fields.get("definition") else _("deleted the draft of %(name)s")


def _word_roll(fields: Fields) -> str:
    if "electorate" in fields:
        return _("changed the list of voters of an election or a meeting")
    return _("changed the member list")


def _word_take_over(fields: Fields) -> str:
    if fields.get("to"):
        return _("transferred %(name)s to %(to)s")
    return _("transferred %(name)s to the officers")


def _word_creators(fields: Fields) -> str:
    if "everyone" in fields:
        return _("allowed every voter to create elections")
    if fields.get("groups"):
        return _("allowed voters of %(groups)s to create elections")
    return _("allowed only officers to create elections")


def _word_retention(fields: Fields) -> str:
    seconds = fields.get("seconds")
    if not seconds:
        return _("switched the retention period off")
    if isinstance(seconds, int) and seconds % _DAY_S == 0:
        return _("set the retention period in days to %(days)s")
    return _("set the retention period in seconds to %(seconds)s")


def _read_meeting_id(fields: FieldReader) -> bytes:
    return fields.data("meeting", ID_BYTES)


def _parse_meeting(fields: FieldReader) -> PutMeeting:
    return PutMeeting(
        name=_read_name(fields),
        terms=_read_optional_hash(fields, "terms"),
        replaces=_read_optional_hash(fields, "replaces"),
    )


def _parse_change_stage(fields: FieldReader) -> ChangeStage:
    return ChangeStage(_read_name(fields), _read_meeting_id(fields))


def _parse_put_vote(fields: FieldReader) -> PutVote:
    # The order of reading decides which of several errors is reported.
    return PutVote(
        draft=_read_optional_hash(fields, "draft"),
        replaces=_read_optional_hash(fields, "replaces"),
        position=fields.integer("position", 0, _MAX_POSITION),
        name=_read_name(fields),
        meeting_id=_read_meeting_id(fields),
        vote=_read_name(fields, "vote"),
    )


def _parse_give_proxy(fields: FieldReader) -> GiveProxy:
    return GiveProxy(
        name=_read_name(fields),
        meeting_id=_read_meeting_id(fields),
        member=fields.integer("member", 1),
        holder=fields.integer("holder", 1),
        card=fields.integer("card", 1),
    )


def _parse_revoke_proxy(fields: FieldReader) -> RevokeProxy:
    return RevokeProxy(
        name=_read_name(fields),
        meeting_id=_read_meeting_id(fields),
        member=fields.integer("member", 1),
        card=fields.integer("card", 1),
    )


def _parse_show_vote(fields: FieldReader) -> ShowVote:
    return ShowVote(
        name=_read_name(fields),
        meeting_id=_read_meeting_id(fields),
        vote=fields.text("vote", MAX_NAME_BYTES),
    )


def _parse_show_code(fields: FieldReader) -> ShowCode:
    return ShowCode(_read_name(fields), _read_meeting_id(fields), fields.integer("member", 1))


def _parse_open_vote(fields: FieldReader) -> OpenVote:
    return OpenVote(
        name=_read_name(fields),
        meeting_id=_read_meeting_id(fields),
        vote=_read_name(fields, "vote"),
        draft=fields.data("draft", _HASH_BYTES),
        definition=_read_optional_hash(fields, "definition"),
        entitled=fields.data("entitled", _HASH_BYTES),
        revision=fields.integer("revision"),
        ends_us=fields.integer("ends"),
    )


def _parse_hands(fields: FieldReader) -> ShowOfHands:
    return ShowOfHands(
        name=_read_name(fields),
        meeting_id=_read_meeting_id(fields),
        vote=_read_name(fields, "vote"),
        draft=fields.data("draft", _HASH_BYTES),
        definition=fields.data("definition", _HASH_BYTES),
        entitled=fields.data("entitled", _HASH_BYTES),
        revision=fields.integer("revision"),
        held_us=fields.integer("held", 1),
        hands=fields.inner("hands", Hands.read),
    )


def _word_show(fields: Fields) -> str:
    if fields.get("vote"):
        return _("showed the vote %(vote)s to the meeting %(name)s")
    return _("stopped showing a vote to the meeting %(name)s")


def _word_meeting(fields: Fields) -> str:
    if fields.get("terms"):
        return _("saved the meeting %(name)s")
    return _("deleted the meeting %(name)s")


def _word_vote(fields: Fields) -> str:
    if fields.get("draft"):
        return _("prepared the vote %(vote)s of the meeting %(name)s")
    return _("deleted the vote %(vote)s of the meeting %(name)s")


def _meeting_action_type(
    wording: str | Callable[[Fields], str], parse: Callable[[FieldReader], UnsealedAction]
) -> ActionType:
    """Return the type of an action that came with meetings, in data format 5."""
    return ActionType(wording, parse, since=DataFormat.V5)


ACTION_TYPES: Mapping[str, ActionType] = {
    "draft": ActionType(_word_draft, _parse_draft),
    "announce": ActionType(
        _("announced %(name)s"),
        _parse_announce,
        sealed=True,
    ),
    "extend": ActionType(
        _("moved the end of %(name)s to %(ends)s"),
        lambda fields: Extend(_read_name(fields), fields.integer("ends", -MAX_JSON_INT)),
        sealed=True,
    ),
    "close": ActionType(_("closed %(name)s"), lambda fields: Close(_read_name(fields))),
    "publish": ActionType(
        _("published the result of %(name)s"), lambda fields: Publish(_read_name(fields))
    ),
    "annul": ActionType(
        _("annulled %(name)s: %(reason)s"),
        lambda fields: Annul(_read_name(fields), fields.text("reason", MAX_REASON_BYTES, least=1)),
        sealed=True,
    ),
    "take-over": ActionType(
        _word_take_over,
        lambda fields: TakeOver(_read_name(fields), fields.text("to", MAX_NAME_BYTES)),
    ),
    "creators": ActionType(_word_creators, _parse_creators),
    "erase": ActionType(
        _("erased a person's name"),
        lambda fields: Erase(fields.data("voter", _HASH_BYTES)),
        since=DataFormat.V5,
    ),
    "withdraw-candidate": ActionType(
        _("recorded that %(withdrawn)s withdrew from the question %(question)s in %(name)s"),
        _parse_withdrawal,
        sealed=True,
        since=DataFormat.V5,
    ),
    "casting-vote": ActionType(
        _word_casting_vote,
        _parse_casting_vote,
        sealed=True,
        since=DataFormat.V5,
    ),
    "write-ins": ActionType(
        _("reviewed the write-ins of %(name)s"),
        lambda fields: ReviewWriteIns(_read_name(fields), read_review(fields)),
        sealed=True,
        since=DataFormat.V8,
    ),
    "delete": ActionType(
        _("deleted the ballots of %(name)s"),
        lambda fields: Delete(_read_name(fields)),
        since=DataFormat.V5,
    ),
    "resume": ActionType(
        _("stated that the old servers are gone for good, and resumed %(name)s"),
        lambda fields: Resume(_read_name(fields), fields.data("record")),
        since=DataFormat.V6,
    ),
    "restore-done": ActionType(
        _("stated that the restore is dealt with"),
        lambda fields: SettleRestore(fields.integer("restored")),
        since=DataFormat.V6,
    ),
    "reopen": ActionType(
        _("reopened %(name)s until %(ends)s"),
        lambda fields: Reopen(_read_name(fields), fields.integer("ends", -MAX_JSON_INT)),
        since=DataFormat.V10,
    ),
    "clock-back": ActionType(
        _("set the cluster's clock back to the right time"),
        lambda _: SetClockBack(),
        since=DataFormat.V8,
    ),
    "retention": ActionType(
        _word_retention,
        lambda fields: SetRetention(fields.integer("seconds", 0, MAX_RETENTION_S)),
        since=DataFormat.V5,
    ),
    # Electorates and corrections.
    "notice": ActionType(
        _("posted a notice in %(name)s: %(text)s"),
        lambda fields: Notice(_read_name(fields), _read_text(fields)),
        sealed=True,
        since=DataFormat.V6,
    ),
    "remark": ActionType(
        _("added a remark to the result of %(name)s: %(text)s"),
        lambda fields: Remark(_read_name(fields), _read_text(fields)),
        since=DataFormat.V9,
    ),
    "disputed": ActionType(
        _("recorded that voter %(number)s disputes their ballot or paper mark in %(name)s"),
        lambda fields: Dispute(_read_name(fields), fields.integer("number", 1)),
        sealed=True,
        since=DataFormat.V6,
    ),
    "disclose": ActionType(
        _("made %(name)s public"), lambda fields: Disclose(_read_name(fields)), since=DataFormat.V6
    ),
    "drop-electorate": ActionType(
        _("discarded the list of voters of an unannounced election"),
        lambda fields: DropElectorate(fields.data("id", ID_BYTES)),
        since=DataFormat.V6,
    ),
    # Documents.
    "document": ActionType(
        _("attached the document %(file)s to %(name)s"), _parse_document, since=DataFormat.V10
    ),
    "withdraw-document": ActionType(
        _("withdrew the document %(file)s from %(name)s"),
        _parse_withdraw_document,
        since=DataFormat.V10,
    ),
    # Sets of elections.
    "set": ActionType(
        _("fixed the ballots and the voters of %(name)s"),
        lambda fields: PutSet(_read_name(fields), fields.data("terms", _HASH_BYTES)),
        since=DataFormat.V9,
    ),
    "set-give-up": ActionType(
        _("gave up what was not announced of %(name)s"),
        lambda fields: GiveUpSet(_read_name(fields), fields.data("id", ID_BYTES)),
        since=DataFormat.V9,
    ),
    # Boards and committees.
    "committee": ActionType(_word_committee_change, _parse_committee_change, since=DataFormat.V10),
    "committee-decides": ActionType(
        _("put %(name)s to the committee %(committee)s"),
        _parse_committee_name,
        since=DataFormat.V10,
    ),
    # Paper ballots.
    "paper": ActionType(
        _("marked voter %(number)s for a paper ballot in %(name)s"),
        lambda fields: MarkPaper(_read_name(fields), fields.integer("number", 1)),
        sealed=True,
        since=DataFormat.V6,
    ),
    "paper-ballots": ActionType(
        _("entered paper ballots in %(name)s"),
        _parse_paper_ballots,
        since=DataFormat.V6,
    ),
    "paper-done": ActionType(
        _("finished the paper ballots of %(name)s (marks: %(marks)s, papers: %(papers)s)"),
        _parse_paper_done,
        sealed=True,
        since=DataFormat.V6,
    ),
    # General meetings.
    "meeting": _meeting_action_type(_word_meeting, _parse_meeting),
    "meeting-begin": _meeting_action_type(_("began the meeting %(name)s"), _parse_change_stage),
    "meeting-end": _meeting_action_type(_("ended the meeting %(name)s"), _parse_change_stage),
    "meeting-vote": _meeting_action_type(_word_vote, _parse_put_vote),
    "meeting-open": _meeting_action_type(
        _("opened the vote %(vote)s of the meeting %(name)s"), _parse_open_vote
    ),
    "meeting-proxy": _meeting_action_type(
        _("recorded that voter %(holder)s represents voter %(member)s at the meeting %(name)s"),
        _parse_give_proxy,
    ),
    "meeting-revoke": _meeting_action_type(
        _("ended the proxy of voter %(member)s at the meeting %(name)s"),
        _parse_revoke_proxy,
    ),
    "meeting-show": ActionType(_word_show, _parse_show_vote, since=DataFormat.V6),
    "meeting-code": ActionType(
        _("showed the code of voter %(member)s at the meeting %(name)s"),
        _parse_show_code,
        since=DataFormat.V6,
    ),
    "meeting-hands": ActionType(
        _("entered a show of hands in the vote %(vote)s of the meeting %(name)s"),
        _parse_hands,
        since=DataFormat.V6,
    ),
    # Sealed elections only.
    "freeze": ActionType(_("froze the member list for a secret ballot"), sealed=True),
    "thaw": ActionType(_("unfroze the member list"), sealed=True),
    "close-early": ActionType(
        _("ended the voting in %(name)s early"), sealed=True, since=DataFormat.V5
    ),
    "page": ActionType(_("approved the voting page of %(name)s"), sealed=True),
    "lost": ActionType(_("declared the key of trustee %(layer)s of %(name)s lost"), sealed=True),
    "go-on": ActionType(
        _("let the opening of %(name)s continue with layer %(layer)s"), sealed=True
    ),
    "lengthen": ActionType(_("gave the trustees of %(name)s %(opening_days)s days"), sealed=True),
    "outcome": ActionType(_("published the outcome of %(name)s"), sealed=True),
    "confirm": ActionType(_("confirmed the outcome of %(name)s"), sealed=True),
    # Written by nodes, for officers' unsigned calls.
    "register": ActionType(_("registered a voter, or replaced a voter's key")),
    "unregister": ActionType(_("removed a voter from the member list")),
    "roll": ActionType(_word_roll),
    # Written by nodes, for events.
    "count": ActionType(_("counted %(name)s")),
    "differs": ActionType(_("a ballot with a receipt is missing from the ballots of %(name)s")),
    "expire": ActionType(_("deleted the ballots of %(name)s after the retention period")),
    "here": ActionType(_("trustee %(layer)s of %(name)s still has their key")),
    "restored": ActionType(_("node %(node)s of %(name)s lost its log of receipts")),
    "seen": ActionType(_("auditor %(auditor)s witnessed a step of %(name)s")),
}
BEFORE_ANNOUNCEMENT = ("freeze", "thaw")
"""The actions that name a sealed election by its `id`. Later ones name it by its hash."""


def parse_action(name: str, data: bytes) -> UnsealedAction | SealedAction:
    """Parse an officer's action from its name and canonical JSON. Raises MemberError."""
    _check_size(data, MAX_SEALED_OBJECT_BYTES)
    try:
        value = from_json(data)
    except ValueError as error:
        raise MemberError("object", str(error)) from None
    reader = FieldReader(value)  # refuses anything but an object
    fields = cast("Fields", value)

    if name in BEFORE_ANNOUNCEMENT:
        return SealedAction(fields)
    if reader.has("election"):  # only actions on a sealed election name it by this field
        # Canonical JSON sorts fields by name. Every released node rejects an action with a field
        # that sorts before `election`, and replicas must agree. The exception is `by`, which only
        # the action `lost` has.
        first_field = next(iter(fields))
        if first_field not in ("by", "election"):
            raise reader.error(first_field, "is not a known field")
        return SealedAction(fields)

    parse = ACTION_TYPES[name].parse if name in ACTION_TYPES else None
    if parse is None:
        valid_names = [key for key, action_type in ACTION_TYPES.items() if action_type.parse]
        raise MemberError("what", f"must be one of {', '.join(valid_names)}")
    _check_size(data, MAX_OBJECT_BYTES)
    return FieldReader.read(value, parse)


def _check_size(data: bytes, limit: int) -> None:
    if len(data) > limit:
        raise MemberError("object", f"has {len(data)} bytes, {limit} are allowed")


def describe_action(name: str, fields: Fields) -> tuple[str, dict[str, object]] | None:
    """Return a row's English template and the values for it. `ends` becomes a datetime.

    Returns None for a row that this version cannot describe, such as one from a newer cluster.
    """
    if name not in ACTION_TYPES:
        return None
    wording = ACTION_TYPES[name].wording
    template = wording if isinstance(wording, str) else wording(fields)

    values = dict(fields)
    ends_us = fields.get("ends")
    if isinstance(ends_us, int):
        values["ends"] = datetime.fromtimestamp(0, UTC) + timedelta(microseconds=ends_us)
    seconds = fields.get("seconds")
    if isinstance(seconds, int):
        values["days"] = seconds // _DAY_S
    groups = fields.get("groups")
    if isinstance(groups, list):
        values["groups"] = ", ".join(map(str, cast("list[object]", groups)))
    members = fields.get("members")
    if isinstance(members, list):
        values["members"] = ", ".join(f"#{number}" for number in cast("list[object]", members))

    try:
        description = template % values
    except KeyError:
        return None  # the row lacks a field that the template needs
    return (template, values) if description else None
