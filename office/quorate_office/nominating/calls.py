"""Making and changing a call for nominations, and reading it together with its ballot."""

import secrets
from collections.abc import Callable, Collection
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial
from typing import TypeVar

from quorate_client import LocalError, NotFound
from quorate_client.acting import acting_officer
from quorate_client.errors import local_error
from quorate_client.validation import from_microseconds
from quorate_counting.questions import Question
from quorate_office.elections.drafting import draft_or_empty
from quorate_office.nominating.ballots import Ballot, read_ballot
from quorate_office.nominations.eligibility import with_doubts
from quorate_office.nominations.offices import locate_offices
from quorate_office.nominations.records import (
    Call,
    Nomination,
    Office,
    Records,
    Source,
    SourceKind,
    Step,
    StepKind,
    forget_call,
)
from quorate_office.roll.directory import Directory, Member
from quorate_office.store.locks import retrying
from quorate_office.votes.lookup import look_up_or_none

T = TypeVar("T")
MAX_CALLS = 100
MAX_SECONDERS = 100
_SECRET_BYTES = 32
_MINUTE_US = 60_000_000


class LiveCall:
    """A call, with its ballot and the cluster's time as they were when it was read."""

    def __init__(self, directory: Directory, call: Call, ballot: Ballot) -> None:
        self.directory = directory
        self.records = Records(directory.store)
        self.call = call
        self.ballot = ballot
        self.now_us = _microseconds(directory.client.cluster_clock())
        self.keys = locate_offices(call, ballot.questions)
        """The key of each office's question, by the office's index. A removed one has none."""
        self.declared = self.records.declared(call)

    @classmethod
    def read(cls, directory: Directory, source: Source) -> "LiveCall":
        """Return the call of a draft or a meeting. Raises NotFound."""
        call = Records(directory.store).call(source)
        ballot = None if call is None else read_ballot(directory, source, call.election)
        if call is None or ballot is None:
            raise NotFound("there is no such call for nominations")
        return cls(directory, call, ballot)

    @property
    def editable_offices(self) -> list[int]:
        """The offices whose question can still get candidates, in the order of the ballot."""
        office_of = {key: office for office, key in self.keys.items()}
        editable = [key for key in self.ballot.questions if key in self.ballot.editable]
        offices = [office_of[key] for key in editable if key in office_of]
        return [office for office in offices if office not in self.declared]

    @property
    def is_open(self) -> bool:
        """Whether members can nominate and answer."""
        return self.now_us < self.call.deadline_us and bool(self.editable_offices)

    def question(self, office: int) -> Question | None:
        """Return an office's question, unless it was removed."""
        return self.ballot.questions[self.keys[office]] if office in self.keys else None

    def text(self, office: int) -> str:
        """Return the present wording of an office's question, on one line."""
        question = self.question(office)
        text = self.call.offices[office].text if question is None else question.text
        return " ".join(text.split())

    def district(self, office: int) -> Collection[str]:
        """Return an office's groups, unless it is for all voters."""
        if office not in self.keys and office in self.declared:
            return self.declared[office].declaration.groups
        return self.ballot.question_groups.get(self.keys.get(office, ""), ())

    def offices_of(self, member: Member) -> list[int]:
        """Return the editable offices for which a member may nominate."""
        may_nominate = self.ballot.may_nominate
        return [
            office for office in self.editable_offices if may_nominate(member, self.keys[office])
        ]

    def entitled(self) -> list[Member]:
        """Return the members who may nominate for any office, by name."""
        members = self.directory.search().members
        return [member for member in members if member.number and self.offices_of(member)]

    def nominations(self) -> list[Nomination]:
        """Return the nominations as they are stored now."""
        return self.records.nominations(self.call)

    def judged_nominations(self) -> list[Nomination]:
        """Like `nominations`, with their doubts for as long as those matter."""
        voting_groups = dict[int, Collection[str]]()
        if self.ballot.editable and not self.ballot.is_settled:
            voting_groups = dict.fromkeys(self.declared, ())
        for office in self.editable_offices:
            voting_groups[office] = self.ballot.groups_of(self.keys[office])

        def group_of(login: str) -> str | None:
            member = self.directory.get(login)
            return None if member is None else member.group

        steps = self.records.steps(self.call)
        return with_doubts(self.nominations(), steps, voting_groups, group_of)

    def nomination(self, nomination_id: str) -> Nomination:
        """Return one nomination as it is stored now. Raises NotFound."""
        for nomination in self.nominations():
            if nomination.id == nomination_id:
                return nomination
        raise NotFound("there is no such nomination")

    def require_editable(self, office: int, *, by_officer: bool) -> Question:
        """Return an office's question, unless it is too late to change its nominations."""
        question = self.question(office)
        if by_officer and office in self.records.declared(self.call):
            problem = "this office is declared without a vote; take the declaration back first"
            raise local_error(problem, code="nominations-declared")
        if question is None or office not in self.editable_offices:
            problem = "this question was removed or put to the vote, so its nominations are over"
            raise local_error(problem, code="nominations-over")
        if not by_officer and not self.is_open:
            raise local_error("the deadline has passed", code="nominations-closed")
        return question

    def officer(self) -> str:
        """Return the name of the officer who acts."""
        return acting_officer() or self.directory.client.officer_name()

    def note_step(self, kind: StepKind, nomination: Nomination | None = None) -> None:
        """Add what the officer does to the record. Call it within the `change` that does it."""
        earlier = self.records.steps(self.call)
        at_us = max(self.now_us, earlier[-1].at_us + 1) if earlier else self.now_us
        step = Step(kind, at_us, self.officer(), self.call.deadline_us)
        if nomination is not None:
            step = step._replace(
                at_us=max(at_us, nomination.changed_us),
                nomination=nomination.id,
                login=nomination.login,
            )
        self.records.put_step(self.call, step)

    def change(self, work: Callable[[], T]) -> T:
        """Do some work in one transaction, and again if another desk was faster."""

        def transact() -> T:
            with self.records.store.transaction():
                return work()

        return retrying(transact)

    def change_call(self, change: Callable[[Call], Call]) -> None:
        """Change the call as it is stored now."""

        def update() -> None:
            stored = self.records.call(self.call.source)
            if stored is None or change(stored) == stored:
                return
            changed = change(stored)
            self.records.put_call(changed)
            if changed.deadline_us <= self.now_us < stored.deadline_us:
                self.note_step(StepKind.CLOSED)
            elif changed.deadline_us != stored.deadline_us:
                self.note_step(StepKind.MOVED_DEADLINE)

        self.change(update)


def _microseconds(moment: datetime) -> int:
    return (moment - from_microseconds(0)) // timedelta(microseconds=1)


def require_ballot(directory: Directory, source: Source) -> Ballot:
    """Return the ballot of a draft or a meeting, also without a call. Raises NotFound."""
    ballot = read_ballot(directory, source)
    if ballot is None:
        raise NotFound("there is no such draft or meeting")
    return ballot


def _require_callable_ballot(directory: Directory, source: Source) -> Ballot:
    ballot = require_ballot(directory, source)
    if not ballot.takes_call:
        problem = "only a draft or a meeting that has not begun can call for nominations"
        raise local_error(problem, code="nominations-too-late")
    return ballot


def make_call(  # noqa: PLR0913 - a whole form
    directory: Directory,
    source: Source,
    keys: Collection[str],
    deadline: datetime,
    seconders: int = 0,
    *,
    portal: str,
) -> None:
    """Call for nominations for the questions with these keys, unless there is a call already.

    `portal` is the address of the members' portal. A running desk then sends the mails.
    """
    if not portal:
        problem = "members nominate at the portal, which is switched off; switch it on first"
        raise local_error(problem, code="nominations-no-portal")
    ballot = _require_callable_ballot(directory, source)
    offices = _offices(ballot, keys)
    if not offices:
        raise local_error("choose at least one question", code="nominations-no-question")
    if deadline <= directory.client.cluster_clock():
        raise local_error("choose a deadline in the future", code="nominations-deadline-passed")
    _check_seconders(seconders)
    secret = secrets.token_bytes(_SECRET_BYTES)
    call_id = Records(directory.store).unused_id(source)
    call = Call(
        call_id, source, ballot.election, secret, _microseconds(deadline), seconders, offices
    )
    live = LiveCall(directory, call, ballot)

    def insert() -> None:
        if live.records.call(source) is not None:
            return
        if len(live.records.calls()) >= MAX_CALLS:
            problem = (
                f"there can be at most {MAX_CALLS} calls for nominations; delete that of an "
                "earlier election first"
            )
            raise local_error(problem, code="nominations-too-many-calls", most=MAX_CALLS)
        live.records.put_call(call)

    live.change(insert)


def _offices(ballot: Ballot, keys: Collection[str]) -> tuple[Office, ...]:
    wanted = [key for key in ballot.questions if key in keys and key in ballot.editable]
    return tuple(Office(key, ballot.questions[key].text) for key in wanted)


def _check_seconders(seconders: int) -> None:
    if not 0 <= seconders <= MAX_SECONDERS:
        problem = f"a nomination can need at most {MAX_SECONDERS} seconders"
        raise local_error(problem, code="nominations-seconders", most=MAX_SECONDERS)


def change_call(
    live: LiveCall, deadline: datetime, seconders: int, added_keys: Collection[str] = ()
) -> None:
    """Move the deadline, set the number of seconders, and add further questions."""
    _check_seconders(seconders)

    def change(call: Call) -> Call:
        called = locate_offices(call, live.ballot.questions).values()
        added = _offices(live.ballot, [key for key in added_keys if key not in called])
        deadline_us = _microseconds(deadline)
        if deadline_us // _MINUTE_US == call.deadline_us // _MINUTE_US:  # a form has no seconds
            deadline_us = call.deadline_us
        changes_terms = deadline_us != call.deadline_us or seconders != call.seconders
        if changes_terms and live.records.declared(call):
            problem = "some offices are declared without a vote; take the declarations back first"
            raise local_error(problem, code="nominations-some-declared")
        return call._replace(
            deadline_us=deadline_us, seconders=seconders, offices=call.offices + added
        )

    live.change_call(change)


def close_call(live: LiveCall) -> None:
    """Move the deadline to now, unless it has passed. A running desk then tells the members."""
    live.change_call(lambda call: call._replace(deadline_us=min(call.deadline_us, live.now_us)))


def assign_question(live: LiveCall, office: int, key: str) -> None:
    """Say which question an office is after the draft has changed. The key "" stands for none."""
    question = live.ballot.questions.get(key)
    taken = [taken_key for other, taken_key in live.keys.items() if other != office]
    if office not in range(len(live.call.offices)) or key in taken or (key and question is None):
        problem = "this question was removed, or has nominations of its own; choose another"
        raise local_error(problem, code="nominations-question-taken")

    def change(call: Call) -> Call:
        offices = list(call.offices)
        offices[office] = Office(key, offices[office].text if question is None else question.text)
        return call._replace(offices=tuple(offices))

    live.change_call(change)


def carry_call(directory: Directory, new: Source, *, file: str, replaces: bytes) -> None:
    """Let a call follow an edit that has made a new draft: with another name, or other secrecy.

    The officer began with the secret ballot in `file`, or the draft whose hash is `replaces`.
    """
    records = Records(directory.store)
    if records.call(new) is not None:
        return
    for call in records.calls():
        if call.source.kind == SourceKind.DRAFT:
            is_edited = (
                draft_or_empty(directory.client, call.source.name).definition_hash == replaces
            )
        else:
            is_edited = call.source == Source(SourceKind.FILE, file)
        if is_edited:
            live = LiveCall(directory, call, require_ballot(directory, new))
            live.change_call(partial(Call._replace, source=new, election=live.ballot.election))
            return


def annulled_calls(directory: Directory) -> list[LiveCall]:
    """Return the calls of annulled elections."""
    annulled = list[LiveCall]()
    for call in Records(directory.store).calls():
        if call.source.kind == SourceKind.MEETING:
            continue
        with suppress(LocalError):  # somebody is editing its file
            ballot = read_ballot(directory, call.source, call.election)
            if ballot is not None and ballot.is_annulled:
                annulled.append(LiveCall(directory, call, ballot))
    return annulled


def take_over_call(directory: Directory, new: Source, call_id: str) -> None:
    """Move an annulled election's call to a draft, unless that has one. Raises NotFound."""
    if Records(directory.store).call(new) is not None:
        return
    ballot = _require_callable_ballot(directory, new)
    for live in annulled_calls(directory):
        # A meeting's ballot has no room for the photos and the long statements.
        if live.call.id == call_id and ballot.has_attachments:
            live.change_call(partial(Call._replace, source=new, election=ballot.election))
            return
    raise NotFound("there is no such call of an annulled election")


def follow_ballot(directory: Directory, call: Call) -> LiveCall | None:
    """Return a call with its ballot. Delete it if its draft, meeting or ballots are gone."""
    try:
        ballot = read_ballot(directory, call.source, call.election)
    except LocalError:  # somebody is editing its file, and its page says so
        return None
    if ballot is None:
        vote = look_up_or_none(directory.client, call.election, meetings=True)
        forget_call(directory.store.folder, call.source, has_result=vote is not None)
        return None
    live = LiveCall(directory, call, ballot)
    if ballot.election != call.election:  # a secret ballot's name is its title
        live.change_call(partial(Call._replace, election=ballot.election))
    return live
