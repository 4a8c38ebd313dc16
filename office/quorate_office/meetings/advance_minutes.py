"""The sentences of the minutes on an election that has opened with the meeting's notice."""

from collections.abc import Callable, Iterator

from quorate_client import MeetingVote
from quorate_counting.publishing.sentences import Translate


def describe_advance(
    vote: MeetingVote, clock: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    """Yield how and until when members could vote."""
    kind = gettext("Secret vote") if vote.draft.secret else gettext("Vote, not secret")
    yield f"{kind}."
    if vote.closed_us:
        yield gettext("Voting opened with the notice, and closed: {}.").format(
            clock(vote.closed_us)
        )
    else:
        yield gettext("Voting opened with the notice.")
    yield gettext("Each member cast their own ballot. Attendance and proxies played no part.")
