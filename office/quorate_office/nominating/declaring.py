"""Declares an office filled without a vote or vacant, and takes that back.

`nominations.declarations` has the rules for the ballot. In a meeting, no transaction spans the
store and the agenda. A declaration is therefore stored before its question leaves the agenda, and
deleted after the question is back. Results pass over a declaration whose question is still there.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace

from quorate_client import LocalError, Meeting, MeetingVote
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.publishing.desk_facts import Declaration
from quorate_office.meetings.agenda import reword_vote
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.votes import is_unopened
from quorate_office.nominating.calls import LiveCall, require_ballot
from quorate_office.nominating.filling import Slate, plan_slate
from quorate_office.nominations.declarations import (
    digest_nominees,
    fitting,
    is_as_declared,
    with_declarations,
    with_question,
)
from quorate_office.nominations.records import (
    Declared,
    DeclaredOutcome,
    Nomination,
    SourceKind,
    short_digest,
    vote_in,
)
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_record.meetings import VoteDraft


def obstacle(live: LiveCall, slate: Slate, nominations: Sequence[Nomination]) -> Message | None:
    """Return why an office with these nominations cannot be declared now, if it cannot."""
    question = slate.question
    if len(slate.names) > question.seats:
        text = "there are more candidates than seats, so the members must vote"
        return Message(text, code="declaration-contested")
    if question.write_ins or question.none_of_the_above or question.default_option:
        text = "voters can write in a name or reject all candidates, so the members must vote"
        return Message(text, code="declaration-has-alternative")
    if live.now_us < live.call.deadline_us:
        text = "an office can be declared without a vote only after nominations have closed"
        return Message(text, code="declaration-too-early")
    if any(nomination.is_undecided(live.call) for nomination in nominations):
        text = "to declare this office without a vote, first decide each of its nominations"
        return Message(text, code="declaration-pending")
    for nomination in nominations:
        if nomination.is_out and (nomination.ballot_name or nomination.name) in slate.names:
            name = nomination.name
            text = f"{name} no longer stands, but was entered by hand; take them off the ballot"
            return Message(text, code="declaration-entered-by-hand", name=name)
    return None


def digest_slate(names: Sequence[str]) -> str:
    """Return what a form passes to `declare`, to say whom the officer has seen."""
    return short_digest(names)


def declare(live: LiveCall, office: int, seen: str, language: str) -> None:
    """Declare an office's candidates elected, or without any that it stays vacant.

    `language` is the organisation's. Raises MeetingRefused too.
    """
    if office in live.declared:
        _follow_in_meeting(live, office)
        return
    officer = live.officer()
    judged = [nomination for nomination in live.judged_nominations() if nomination.office == office]
    slate = plan_slate(live, office, judged)
    if reason := obstacle(live, slate, judged):
        raise LocalError(reason)
    if digest_slate(slate.names) != seen:
        problem = "the candidates have changed since you saw them; check them again"
        raise local_error(problem, code="declaration-unseen")

    key = live.keys[office]
    unrefused = [nomination.state for nomination in judged if not nomination.reason]
    declaration = Declaration(
        live.text(office),
        slate.names,
        slate.question.seats,
        refused=len(judged) - len(unrefused),
        withdrawn=unrefused.count("withdrawn"),
        declined=unrefused.count("declined"),
        groups=tuple(live.district(office)),
        question=json.dumps(slate.question.as_json(), ensure_ascii=False),
    )
    vote = _vote_of(live.ballot.meeting, key)
    declared = Declared(
        declaration,
        office,
        live.now_us,
        officer,
        language,
        digest_nominees(live.call, judged),
        key,
        former_vote=vote.draft.written.decode() if vote else "",
    )
    _store(live, office, declared)
    try:
        _follow_in_meeting(live, office)
    except (LocalError, MeetingRefused):  # the agenda is certain to be unchanged
        _store(live, office, None)
        raise


def can_take_back(live: LiveCall, office: int) -> bool:
    """Return whether a declaration's election, or its vote in a meeting, has not opened yet."""
    if office not in live.declared or live.ballot.is_settled or live.ballot.save is None:
        return False
    vote = _vote_of(live.ballot.meeting, live.declared[office].key)
    return vote is None or is_unopened(vote)


def take_back(live: LiveCall, office: int) -> None:
    """Undo a declaration, so that its question is voted on. Raises MeetingRefused too."""
    declared = live.declared.get(office)
    if declared is None:
        return
    if not can_take_back(live, office):
        raise _ballot_fixed()
    meeting = live.ballot.meeting
    vote = _vote_of(meeting, declared.key)
    if meeting is not None and vote is not None:
        others = {index: other for index, other in live.declared.items() if index != office}
        draft = vote.draft if office in live.keys else with_question(vote.draft, declared)
        _reword(live, meeting, vote, draft, others)
    _store(live, office, None)


def is_nothing_contested(live: LiveCall) -> bool:
    """Return whether every question of a draft is declared, so that no election opens."""
    ballot = live.ballot
    if ballot.meeting is not None or ballot.is_settled or ballot.has_other_questions:
        return False
    declared_keys = {key for office, key in live.keys.items() if office in live.declared}
    return bool(declared_keys) and declared_keys == set(ballot.questions)


def outdated_offices(live: LiveCall, judged: Sequence[Nomination]) -> list[int]:
    """Return the offices whose question or nominees have changed since their declaration."""
    outdated = list[int]()
    for office, declared in live.declared.items():
        own = [nomination for nomination in judged if nomination.office == office]
        is_same = digest_nominees(live.call, own) == declared.nominees_digest
        if question := live.question(office):
            is_same = is_same and is_as_declared(declared, question, live.district(office))
        if not is_same and can_take_back(live, office):
            outdated.append(office)
    return outdated


def mail_declarations(live: LiveCall) -> None:
    """Have a running desk mail the declarations, if nothing is contested."""
    if not is_nothing_contested(live) or outdated_offices(live, live.judged_nominations()):
        problem = "not every office is declared as it stands now; check the nominations again"
        raise local_error(problem, code="declaration-incomplete")

    def mark() -> None:
        for declared in live.records.declared(live.call).values():
            if not declared.mailed_us:
                live.records.put_declared(live.call, declared._replace(mailed_us=live.now_us))

    live.change(mark)


def _store(live: LiveCall, office: int, declared: Declared | None) -> None:
    """Store or delete a declaration. A meeting's belong to its result at once."""

    def store() -> None:
        if declared is None:
            live.records.delete_declared(live.call, office)
        else:
            live.records.put_declared(live.call, declared)
        live.declared = live.records.declared(live.call)
        if live.ballot.meeting is not None:
            outcomes = [
                DeclaredOutcome(other.declaration, key=other.key)
                for other in live.declared.values()
            ]
            live.records.put_outcomes(live.call.election, live.ballot.identity, outcomes)

    source = live.call.source
    if source.kind != SourceKind.FILE:
        live.change(store)
        return
    # Opening a file reads its declarations more than once, and holds this lock meanwhile.
    with SetupFolder(live.directory.store.folder / source.name).locked():
        if require_ballot(live.directory, source).save is None:
            raise _ballot_fixed()
        live.change(store)


def _ballot_fixed() -> LocalError:
    problem = "the ballot is fixed, and can no longer be changed"
    return local_error(problem, code="nominations-ballot-fixed")


def _vote_of(meeting: Meeting | None, key: str) -> MeetingVote | None:
    """Return the item of the agenda that has, or had, the question with this key."""
    items = meeting.agenda if meeting else ()
    return next((item for item in items if item.name == vote_in(key)), None)


def _follow_in_meeting(live: LiveCall, office: int) -> None:
    """Take a declared question off a meeting's agenda, unless that is done."""
    meeting = live.ballot.meeting
    question = live.question(office)
    vote = _vote_of(meeting, live.keys.get(office, ""))
    if meeting is None or vote is None or not is_unopened(vote):
        return
    kept = tuple(other for other in vote.draft.questions if other != question)
    draft = replace(vote.draft, questions=kept)
    if not kept:  # an item without a vote has no other settings
        draft = VoteDraft(draft.title, (), description=draft.description)
    _reword(live, meeting, vote, draft, live.declared)


def _reword(
    live: LiveCall,
    meeting: Meeting,
    vote: MeetingVote,
    draft: VoteDraft,
    declared: Mapping[int, Declared],
) -> None:
    """Save a vote's draft, with those of these declarations that are its own."""
    own = [office for office in declared.values() if vote_in(office.key) == vote.name]
    description = with_declarations(draft.description, fitting(draft.description, own))
    draft = replace(draft, description=description)
    if draft != vote.draft:
        # Instructions end with their vote. Those for its other questions must not end unasked.
        is_correction = None if draft.questions else False
        folder = live.directory.store.folder
        reword_vote(
            live.directory.client, folder, meeting, vote, draft, is_correction=is_correction
        )
