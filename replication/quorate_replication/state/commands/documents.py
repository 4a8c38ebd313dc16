"""The signed actions `document` and `withdraw-document`.

A document is a PDF file for the members, such as a budget. It belongs to a name: that of a meeting,
an agenda item, an election or a set. No record has these actions' rows, and no vote depends on one.

Rule 1: a document is attached before its meeting or election ends, and is never replaced. It can
be withdrawn at any time. Its file then goes, and its entry stays.
Rule 2: documents can also be attached to a name that is not in use yet, because the draft of a
secret ballot or a set is not in the cluster. Members have not seen those, so a withdrawal leaves no
entry. An election or a set that takes the name gets them only if an officer announces it.
Rule 3: the files go with the ballots, and the entries go when their name becomes free.
"""

from quorate_common.attachments import MAX_DOCUMENTS
from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import AttachDocument, WithdrawDocument
from quorate_replication.state.commands.election_sets import announced_parts
from quorate_replication.state.commands.meetings import time_of
from quorate_replication.state.documents import Document
from quorate_replication.state.election import Election
from quorate_replication.state.meetings.meeting import Stage
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


def documents_of(state: StateStore, name: str) -> list[Document]:
    """Return the documents that are listed with a name.

    A meeting or a set lists its own, and then those of its items or parts. An item or a part lists
    those of the whole, and then its own. An election that is held in advance counts as its item.
    """
    whole = _whole_of(state, name)
    if whole != name:
        return state.documents.of(whole, name)
    if (meeting := state.meetings.get(name)) is not None:
        names = [name]
        for item in meeting.votes:
            names.append(item.name)
            if item.election_name != item.name and _may_show(state, item.election_name, name):
                names.append(item.election_name)
        return state.documents.of(*names)
    if (election_set := state.sets.get(name)) is not None:
        parts = announced_parts(state, election_set)
        return state.documents.of(name, *(part.name for part in parts))
    item_name = state.meetings.item_of(name)
    if item_name and _may_show(state, item_name, name):
        return state.documents.of(_whole_of(state, item_name), item_name, name)
    return state.documents.of(name)


def _may_show(state: StateStore, name: str, beside: str) -> bool:
    """Return whether the readers of `beside` may get the documents of `name`."""
    is_hidden = state.access(name).members_only
    return state.has_name(name) and (not is_hidden or state.access(beside).members_only)


def _whole_of(state: StateStore, name: str) -> str:
    """Return the name of an item's meeting or of a part's set. Any other name stands for itself."""
    if (meeting := state.meetings.of_vote(name)) is not None:
        return meeting.name
    election = state.elections.get(name)
    election_set = None if election is None else state.sets.of_electorate(election.electorate_id)
    return name if election_set is None else election_set.name


def attach(state: StateStore, action: AttachDocument, _: pb.Act, batch: pb.Batch) -> Outcome:
    """Attach a file, which the proposing node has stored on a majority."""
    if rejection := _check_not_ended(state, action.name):
        return rejection
    for other in state.documents.of(action.name):
        is_alike = other.file_name == action.file_name or other.sha256 == action.sha256
        if other.has_file and is_alike:
            return Outcome.DOCUMENT_EXISTS
    if len(documents_of(state, _whole_of(state, action.name))) >= MAX_DOCUMENTS:
        return Outcome.TOO_MANY_DOCUMENTS

    now_us = time_of(state, batch)
    state.documents.add(Document(action.name, action.file_name, action.sha256, action.size, now_us))
    return Outcome.ACCEPTED


def _check_not_ended(state: StateStore, name: str) -> Outcome | None:
    """Return the rejection if a meeting or an election is over (rule 1), or None."""
    meeting = state.meetings.get(name) or state.meetings.of_vote(name)
    if meeting is not None:
        return Outcome.MEETING_ENDED if meeting.stage is Stage.ENDED else None

    elections = list[Election]()
    if (election_set := state.sets.get(name)) is not None:
        elections = announced_parts(state, election_set)
    elif name in state.elections:
        elections = [state.elections[name]]
    if not elections:
        return None
    standing = [election for election in elections if not election.annulled_because]
    if not standing:
        return Outcome.ELECTION_ANNULLED
    return Outcome.ELECTION_CLOSED if all(map(state.is_closed, standing)) else None


def withdraw(state: StateStore, action: WithdrawDocument, _: pb.Act, batch: pb.Batch) -> Outcome:
    """Withdraw a document, so that nobody gets its file any more."""
    for document in state.documents.of(action.name):
        is_named = document.file_name == action.file_name and document.sha256 == action.sha256
        if not is_named or not document.has_file:
            continue
        if state.has_name(action.name):
            state.documents.withdraw(document, max(1, time_of(state, batch)))  # 0 means never
        else:
            state.documents.discard(document)
        state.forgetting.record()  # it may be the wrong file, so the backups are replaced
        return Outcome.ACCEPTED
    return Outcome.DOCUMENT_NOT_FOUND
