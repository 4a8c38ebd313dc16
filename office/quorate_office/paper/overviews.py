"""The queries behind the desk's pages for printing, marking and counting. They change nothing."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from quorate_client import ActionOutcome
from quorate_common.messages import Message
from quorate_common.recent import Recent
from quorate_counting.paper import offered
from quorate_counting.questions import Question
from quorate_office.mail import Mailer
from quorate_office.meetings.printed_papers import are_papers_current
from quorate_office.paper import counting, marking, printing, typed
from quorate_office.paper.counting import Summary
from quorate_office.paper.marking import Marked, Person
from quorate_office.paper.poll import Poll


@dataclass(frozen=True, slots=True, kw_only=True)
class PrintOverview:
    """The facts that an officer needs to choose which papers to print.

    Attributes:
        members: the size of the electorate.
        without_mail: how many members no e-mail reaches.
        holders: each weight with its number of members, the lowest weight first.
        rare_weights: the weights that would show the tellers whose paper it is.
        printed_weights: by a ballot's name, its members' weights, if its papers show them.
    """

    members: int
    without_mail: int
    holders: Sequence[tuple[int, int]]
    rare_weights: Sequence[int]
    printed_weights: Mapping[str, Sequence[int]]


_print_overviews = Recent[PrintOverview](16)


def read_print_overview(poll: Poll, mailer: Mailer) -> PrintOverview:
    """Return who can get a ballot paper, in numbers.

    Counting reads every entry, so the numbers are kept until something that they depend on changes.
    """
    ballots = tuple(
        (
            part.name,
            part.uses_weights,
            part.definition.roll_call,
            part.entitled,
            part.warns_of_exposure,
            poll.client.get_roll_head(electorate=part.election.electorate).root,
        )
        for part in poll.counted_polls
    )
    code_list = (poll.codes.path.resolve(), poll.codes.rows.status.revision)
    key = (ballots, code_list, frozenset(mailer.missed(poll.name)))
    return _print_overviews.get(key, lambda: _count_for_printing(poll, mailer))


def _count_for_printing(poll: Poll, mailer: Mailer) -> PrintOverview:
    people = marking.everybody(poll)
    printed_weights = dict[str, list[int]]()
    for part, members in marking.by_part(poll, people):
        weights = sorted({person.weight for person in members})
        if len(weights) > 1 and not part.definition.roll_call:
            printed_weights[part.name] = weights
    holders = Counter(person.weight for person in people)
    return PrintOverview(
        members=len(people),
        without_mail=len(without_mail(poll, mailer, people)),
        holders=sorted(holders.items()),
        rare_weights=printing.rare_weights(poll, people),
        printed_weights=printed_weights,
    )


def without_mail(poll: Poll, mailer: Mailer, people: Sequence[Person]) -> list[Person]:
    """Return the members who have no e-mail address, or whose address the poll's mail missed."""
    missed = mailer.missed(poll.name)
    return [
        person for person in people if not person.email or (person.login, person.email) in missed
    ]


@dataclass(frozen=True, slots=True, kw_only=True)
class MarkOverview:
    """The result of a search for members to mark.

    Attributes:
        matches: the first `marking.MAX_FOUND` members who match.
        has_more: whether further members match.
        marked_at_us: the time of each mark, by ballot number. Empty if the page names nobody.
        proxies: whom each holder on the page votes for, by the number of the holder's entry.
        has_outdated_papers: whether a meeting's vote has changed since its papers were printed.
        may_lack_marks: see `counting.may_lack_marks`. It is checked only on the first visit.
        secrecy_warning: set if the paper that is about to be handed out would not be secret.
    """

    poll: Poll
    matches: Sequence[Person]
    has_more: bool
    marked_at_us: Mapping[int, int]
    proxies: Mapping[int, Sequence[Person]]
    has_outdated_papers: bool
    may_lack_marks: bool
    secrecy_warning: Message | None


def read_mark_overview(
    poll: Poll, search: str, answers: Sequence[Marked], *, is_first_visit: bool
) -> MarkOverview:
    """Search for members. The warning is about those just marked, or else about an only match."""
    matches = marking.search(poll, search) if search and poll.is_marking else []
    proxies = marking.represented_by(poll, [*matches, *(answer.person for answer in answers)])
    marked_at_us = _times_of_marks(poll, matches) if matches or proxies else {}
    takers = [answer.person for answer in answers if answer.outcome == ActionOutcome.DONE]
    if not takers and len(matches) == 1 and matches[0].number not in marked_at_us:
        takers = matches
    return MarkOverview(
        poll=poll,
        matches=matches[: marking.MAX_FOUND],
        has_more=len(matches) > marking.MAX_FOUND,
        marked_at_us=marked_at_us,
        proxies=proxies,
        has_outdated_papers=poll.is_marking and _has_outdated_papers(poll),
        secrecy_warning=marking.secrecy_warning(poll, takers),
        may_lack_marks=is_first_visit and poll.is_marking and _may_lack_marks(poll),
    )


def _times_of_marks(poll: Poll, people: Sequence[Person]) -> dict[int, int]:
    """Return the marks' times by ballot number, without those of `people` who lack one in a set."""
    times_us = {mark.number: mark.at_us for mark in poll.marks}
    if not poll.parts:
        return times_us
    marked = {(part.name, mark.number) for part in poll.parts for mark in part.marks}
    ballots = marking.ballots_of(poll, people)
    for person in people:
        if any((part.name, own.number) not in marked for part, own in ballots[person.login]):
            times_us.pop(person.number, None)
    return times_us


def _has_outdated_papers(poll: Poll) -> bool:
    if poll.meeting is None:
        return False
    return not are_papers_current(poll.client, poll.store.folder, poll.meeting).get(poll.name, True)


def _may_lack_marks(poll: Poll) -> bool:
    return any(counting.may_lack_marks(counted) for counted in poll.counted_polls)


@dataclass(frozen=True, slots=True)
class CountOverview:
    """The state of the tellers' count.

    Attributes:
        summary: the papers that are typed so far. None unless the poll waits for papers.
        names: in a roll call, the marked members' names by the number of their entry.
    """

    poll: Poll
    summary: Summary | None
    names: Mapping[int, str]

    @property
    def waiting(self) -> list[tuple[int, str]]:
        """In a roll call, the numbers and names of the marked members without a paper, by name."""
        if self.summary is None:
            return []
        uncounted = {mark.member for mark in self.poll.marks if not mark.counted}
        entered = {papers.member for papers in self.summary.stack}
        members = [(member, self.names.get(member, "")) for member in uncounted - entered]
        return sorted(members, key=lambda member: member[1])

    @property
    def offered(self) -> list[Question]:
        """The questions as the ballot paper offers them after any withdrawals."""
        poll = self.poll
        return [
            offered(question, poll.withdrawn(question.id)) for question in poll.definition.questions
        ]

    @property
    def takes_totals(self) -> bool:
        """Whether the tellers may enter totals instead of single papers."""
        return typed.takes_totals(self.poll)

    @property
    def has_several_votes(self) -> bool:
        """Whether a paper may have several votes in its first question."""
        return typed.most_on_paper(self.poll.definition.questions[0]) > 1


def read_count_overview(poll: Poll) -> CountOverview:
    """Return what the tellers have typed so far."""
    if not poll.is_awaited:
        return CountOverview(poll, None, {})
    marks = poll.marks  # read here, so that `waiting` needs no call to the cluster
    members = [mark.member for mark in marks] if poll.definition.roll_call else []
    names = {member: str(member) for member in members}  # an erased member has only a number
    for person in marking.by_members(poll, members):
        names[person.member] = person.name
    return CountOverview(poll, counting.summarize(poll), names)
