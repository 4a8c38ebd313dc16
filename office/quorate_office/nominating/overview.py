"""The officer's list of a call: who is nominated, by whom, and what is missing."""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_client import NotFound
from quorate_common.messages import Message
from quorate_counting.questions import Question
from quorate_office.nominating import declaring
from quorate_office.nominating.ballots import Ballot
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.filling import plan_slate
from quorate_office.nominating.proposals import suggest_members
from quorate_office.nominating.reach import MailCounts, Reach
from quorate_office.nominating.several_questions import find_in_several
from quorate_office.nominations.records import Call, Declared, Nomination, Step
from quorate_office.roll.directory import Member

MAX_SUGGESTED_NAMES = 100
"""Each suggestion searches the member list. Further names get theirs once these are matched."""


class Entry(NamedTuple):
    """A line of the list.

    Attributes:
        member: the nominee, if they are on the member list now.
        suggestions: the members whom an unmatched name may mean.
        needs_letter: whether mail does not reach the nominee.
        is_listed: whether the ballot has the nominee's name now.
        steps: what officers have done to the nomination.
    """

    nomination: Nomination
    member: Member | None
    suggestions: Sequence[Member]
    needs_letter: bool
    is_listed: bool
    steps: Sequence[Step]


@dataclass(frozen=True)
class OfficeOverview:
    """One office.

    Attributes:
        district: its groups, unless it is for all voters.
        question: None if it was removed.
        former_text: the wording that members were asked about, if it is no longer the question's.
        candidates: the names that the ballot has after "Put on the ballot", while it is editable.
        is_behind: whether "Put on the ballot" would change the question.
        obstacle: why it cannot be declared without a vote, if it is editable.
        seen: the `declaring.digest_slate` of its candidates.
        is_outdated: its question or its nominees have changed since it was `declared`.
    """

    index: int
    text: str
    key: str
    district: Collection[str]
    question: Question | None
    former_text: str
    is_editable: bool
    entries: Sequence[Entry]
    candidates: Sequence[str]
    is_uncontested: bool
    is_behind: bool
    obstacle: Message | None
    seen: str
    declared: Declared | None
    can_take_back: bool
    is_outdated: bool


@dataclass(frozen=True)
class Overview:
    """A call with its nominations.

    Attributes:
        uncalled: the further questions that could join it.
        deadline_steps: each time that an officer has moved the deadline.
        in_several: each person who stands in several questions, with the texts of those.
    """

    call: Call
    ballot: Ballot
    is_open: bool
    offices: Sequence[OfficeOverview]
    uncalled: Mapping[str, Question]
    mail: MailCounts
    deadline_steps: Sequence[Step]
    in_several: Mapping[str, Sequence[str]]
    is_nothing_contested: bool

    @property
    def declared(self) -> list[Declared]:
        """The declarations, in the order of the offices."""
        return [office.declared for office in self.offices if office.declared]

    def find(self, nomination_id: str) -> tuple[OfficeOverview, Entry]:
        """Return a nomination's line, with its office. Raises NotFound."""
        for office in self.offices:
            for entry in office.entries:
                if entry.nomination.id == nomination_id:
                    return office, entry
        raise NotFound("there is no such nomination")


def read_overview(live: LiveCall, *, has_mail: bool) -> Overview:
    """Return the overview. Without `has_mail`, every member needs a letter."""
    nominations = live.judged_nominations()
    steps_of = defaultdict[str, list[Step]](list)
    for step in live.records.steps(live.call):
        steps_of[step.nomination].append(step)
    reach = Reach(live, has_mail=has_mail)
    unmatched = [nomination for nomination in nominations if nomination.state == "unmatched"]
    suggestions = {
        nomination.id: suggest_members(live.directory, nomination.name)
        for nomination in [other for other in unmatched if not other.reason][:MAX_SUGGESTED_NAMES]
    }
    entries = list[Entry]()
    for nomination in nominations:
        member = live.directory.get(nomination.login)
        question = live.question(nomination.office)
        listed_name = nomination.ballot_name or nomination.name
        entry = Entry(
            nomination,
            member,
            suggestions.get(nomination.id, ()),
            needs_letter=member is not None and reach.needs_letter(member),
            is_listed=question is not None
            and listed_name in question.choices
            and nomination.office not in live.declared,
            steps=steps_of[nomination.id],
        )
        entries.append(entry)

    positions = {key: position for position, key in enumerate(live.ballot.questions)}
    outdated = declaring.outdated_offices(live, nominations)
    offices = [
        _office(live, index, entries, is_outdated=index in outdated)
        for index in range(len(live.call.offices))
    ]
    offices.sort(key=lambda office: positions.get(office.key, len(positions)))
    return Overview(
        call=live.call,
        ballot=live.ballot,
        is_open=live.is_open,
        offices=offices,
        uncalled={
            key: question
            for key, question in live.ballot.questions.items()
            if key in live.ballot.editable and key not in live.keys.values()
        },
        mail=reach.counts(),
        deadline_steps=steps_of[""],
        in_several=find_in_several(live, nominations),
        is_nothing_contested=declaring.is_nothing_contested(live),
    )


def _office(
    live: LiveCall, index: int, entries: Sequence[Entry], *, is_outdated: bool
) -> OfficeOverview:
    own = [entry for entry in entries if entry.nomination.office == index]
    own.sort(key=lambda entry: entry.nomination.is_out)
    nominations = [entry.nomination for entry in own]
    key = live.keys.get(index, "")
    declared = live.declared.get(index)
    question = live.question(index)
    called_text = live.call.offices[index].text
    slate = plan_slate(live, index, nominations) if index in live.editable_offices else None
    is_behind = slate is not None and any(
        nomination.differs_from(live.call, slate.question.choices) for nomination in nominations
    )
    return OfficeOverview(
        index=index,
        text=live.text(index),
        key=key,
        district=live.district(index),
        question=question,
        former_text=called_text if question and question.text != called_text else "",
        is_editable=slate is not None,
        entries=own,
        candidates=slate.names if slate else (),
        is_uncontested=slate is not None and slate.is_uncontested,
        is_behind=is_behind,
        obstacle=declaring.obstacle(live, slate, nominations) if slate else None,
        seen=declaring.digest_slate(slate.names) if slate else "",
        declared=declared,
        can_take_back=declaring.can_take_back(live, index),
        is_outdated=is_outdated,
    )
