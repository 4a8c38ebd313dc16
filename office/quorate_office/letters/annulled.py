"""Describes an annulled election for its cancellation."""

from dataclasses import dataclass

from quorate_common.sample_members import is_practice
from quorate_office.letters.mailing import LetterElection
from quorate_office.votes.vote import Vote


@dataclass(frozen=True, slots=True)
class AnnulledElection(LetterElection):
    """An election whose mail and letters have the officer's `reason`, and no code."""

    reason: str = ""
    is_part: bool = False


def describe_annulled(election: Vote) -> AnnulledElection:
    """Describe an election that is annulled, whether it is removed or not."""
    return AnnulledElection(
        name=election.name,
        title=election.title,
        # Its own list of voters may be gone, and may have had members of other groups.
        groups=election.groups if is_practice(election.groups) else (),
        opens_us=0,
        ends_us=election.ends_us,
        weighted=False,
        has_ended=True,
        reason=election.annulled_because,
        is_part=election.is_part,
    )
