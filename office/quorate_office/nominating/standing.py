"""Where a draft's nominations stand, for the desk's first page and the draft's next step."""

from contextlib import suppress
from typing import NamedTuple

from quorate_client import LocalError, NotFound
from quorate_counting.people import awaits_candidates
from quorate_counting.publishing.desk_facts import Declaration
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.declaring import is_nothing_contested, outdated_offices
from quorate_office.nominations.records import Source
from quorate_office.roll.directory import Directory


class Standing(NamedTuple):
    """A call at a glance.

    Attributes:
        nominees: the nominations that are not refused, declined or withdrawn.
        unmatched: those of them whose name an officer must match.
        is_unfinished: nominations are open, or an officer has work with them before opening.
        is_mailed: nothing is contested, and the members were sent the declarations.
    """

    source: Source
    deadline_us: int
    is_open: bool
    nominees: int
    unmatched: int
    is_unfinished: bool
    declarations: list[Declaration]
    is_nothing_contested: bool
    is_mailed: bool

    @property
    def comes_first(self) -> bool:
        """Whether the draft's next step is on the page of nominations."""
        return self.is_unfinished or self.is_nothing_contested


def read_standing(directory: Directory, source: Source) -> Standing | None:
    """Return where a draft's call stands. None without one, and if the draft cannot be read."""
    with suppress(LocalError, NotFound):
        return _standing_of(LiveCall.read(directory, source))
    return None


def _standing_of(live: LiveCall) -> Standing:
    judged = live.judged_nominations()
    standing = [nomination for nomination in judged if not nomination.is_out]
    is_unfinished = live.is_open or bool(outdated_offices(live, judged))
    for office in live.editable_offices:
        question = live.ballot.questions[live.keys[office]]
        own = [nomination for nomination in judged if nomination.office == office]
        is_undecided = any(nomination.is_undecided(live.call) for nomination in own)
        is_behind = any(nomination.differs_from(live.call, question.choices) for nomination in own)
        is_unfinished = is_unfinished or is_undecided or is_behind or awaits_candidates(question)
    is_uncontested = is_nothing_contested(live) and not is_unfinished
    return Standing(
        source=live.call.source,
        deadline_us=live.call.deadline_us,
        is_open=live.is_open,
        nominees=len(standing),
        unmatched=sum(nomination.state == "unmatched" for nomination in standing),
        is_unfinished=is_unfinished,
        declarations=[office.declaration for office in live.declared.values()],
        is_nothing_contested=is_uncontested,
        is_mailed=is_uncontested and all(office.mailed_us for office in live.declared.values()),
    )
