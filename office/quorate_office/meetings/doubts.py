"""Doubts about a chair's step: facts that can change an outcome, and that only the chair can weigh.

Rule 1: a step with a doubt is taken only if the caller's `accepts` returns True for it.
Rule 2: a doubt is either an objection or a list of warnings. The desk lets the chair overrule
        warnings, but never an objection. A command asks in a terminal, and otherwise needs --yes.
Rule 3: without an `accepts`, the step is taken only if `Doubt.stops_scripts` is false, as it is for
        a low turnout.

The doubts about closing a vote are in `elections.closing`, since elections have them too.
"""

from collections.abc import Callable, Iterator
from pathlib import Path

from quorate_client import Client, LocalError, Meeting, MeetingVote
from quorate_common.messages import Message
from quorate_office.elections.closing import Doubt
from quorate_office.meetings import exclusions
from quorate_office.meetings.amendments import describe_unanswered, read_amendments
from quorate_office.meetings.proxy_requests import count_waiting, standing_requests
from quorate_office.nominations.checks import vote_warnings
from quorate_office.roll.credentials import CodeList
from quorate_office.votes.agenda_numbers import vote_numbers

Accepts = Callable[[Doubt], bool]
"""Gets the doubt about a step, if there is one, and returns whether to take the step anyway."""


class DoubtError(LocalError):
    """A step was not taken, because its doubt was not accepted."""

    def __init__(self, doubt: Doubt) -> None:
        reasons = "; ".join(doubt.messages)
        super().__init__(f"{reasons}; to go on anyway, pass `accepts=lambda doubt: True`")
        self.doubt = doubt


def require_accepted(doubt: Doubt | None, accepts: Accepts | None) -> None:
    """Raise DoubtError unless a step with this doubt may be taken."""
    if doubt is None:
        return
    is_accepted = accepts(doubt) if accepts else not doubt.stops_scripts
    if not is_accepted:
        raise DoubtError(doubt)


def doubt_about_opening(
    client: Client, folder: Path, codes: CodeList | None, meeting: Meeting, vote: MeetingVote
) -> Doubt | None:
    """Return the doubt about putting a vote now. An unanswered amendment is an objection."""
    objections = unanswered_amendments(client, folder, meeting, vote)
    messages = [
        *objections,
        *exclusions.warnings(client, codes, meeting, vote.draft.excluded).values(),
        *waiting_requests(client, folder, meeting),
        *vote_warnings(client, folder, meeting, vote),
    ]
    return Doubt(messages, bool(objections), vote.name) if messages else None


def unanswered_amendments(
    client: Client, folder: Path, meeting: Meeting, motion: MeetingVote
) -> list[Message]:
    """Return an objection for each amendment that the chair must answer before its motion."""
    number = vote_numbers(meeting)[motion.name]
    return [
        describe_unanswered(amendment, number)
        for amendment in read_amendments(client, folder, meeting, motion)
        if amendment.awaits_answer
    ]


def waiting_requests(client: Client, folder: Path, meeting: Meeting) -> Iterator[Message]:
    """Yield a warning if absent members have asked for a proxy, and no officer has decided."""
    requests = standing_requests(folder, meeting)
    if not requests:
        return
    current = client.get_meeting(meeting.name, numbers=True)
    of_absent = [request for request in requests if request.member not in current.present]
    if count := count_waiting(current, of_absent):
        yield Message(
            f"absent members whose request for a proxy waits: {count}; they are not represented "
            "as they asked until you accept it at the desk",
            code="proxy-requests-wait",
            count=count,
        )
