"""Describes an annulled election for its cancellation."""

from dataclasses import dataclass

from quorate_client import Client
from quorate_common.sample_members import is_practice
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_office.letters.mailing import LetterElection
from quorate_office.results.annulments import find_annulment, read_annulment
from quorate_office.votes.vote import Vote

_UNKNOWN = AnnulledPart(title="", reason="")


@dataclass(frozen=True, slots=True)
class AnnulledElection(LetterElection):
    """An election whose mail and letters tell of its `annulment`, and have no code."""

    annulment: AnnulledPart = _UNKNOWN
    counted_parts: tuple[AnnulledPart, ...] = ()
    """The parts of a set that had been counted."""
    is_part: bool = False


def describe_annulled(client: Client, election: Vote) -> AnnulledElection:
    """Describe an election that is annulled, whether it is removed or not."""
    annulment = AnnulledPart(election.title, election.annulled_because)
    if not election.is_set:
        annulment = find_annulment(client, election.name) or annulment
    counted_parts = list[AnnulledPart]()
    for part in election.parts if election.is_set else ():
        annulled_part = read_annulment(part.title, client.get_results(part.name))
        if annulled_part.was_counted:
            counted_parts.append(annulled_part)
    return AnnulledElection(
        name=election.name,
        title=election.title,
        # Its own list of voters may be gone, and may have had members of other groups.
        groups=election.groups if is_practice(election.groups) else (),
        opens_us=0,
        ends_us=election.ends_us,
        weighted=False,
        has_ended=True,
        annulment=annulment,
        counted_parts=tuple(counted_parts),
        is_part=election.is_part,
    )
