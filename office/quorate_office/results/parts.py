"""The results of a vote, part by part, and their one certificate."""

from collections.abc import Sequence

from quorate_client import Client
from quorate_counting.publishing.certificate import AnnulledPart, Certificate, set_certificate
from quorate_counting.publishing.sentences import Translate
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Removal
from quorate_record.formats.definition import format_fingerprint


def list_parts(client: Client, vote: Vote) -> list[str | AnnulledPart]:
    """Return a vote's parts in order: the name of each that stands, or else its reason."""
    return describe_parts(vote, {name: client.get_removal(name) for name in vote.removed_parts})


def describe_parts(vote: Vote, removals: dict[str, Removal | None]) -> list[str | AnnulledPart]:
    """Like `list_parts`, with what the nodes still know of the removed parts."""
    by_name = {part.name: part for part in vote.parts}
    parts = list[str | AnnulledPart]()
    for name in vote.part_names:
        if name in removals:
            removal = removals[name] or Removal(title=name)
            parts.append(AnnulledPart(removal.title, removal.annulled_because))
        elif name in by_name and by_name[name].annulled_because:
            parts.append(AnnulledPart(by_name[name].title, by_name[name].annulled_because))
        else:
            parts.append(name)
    return parts


def join_certificates(
    vote: Vote, parts: Sequence[Certificate | AnnulledPart], gettext: Translate
) -> Certificate:
    """Return one certificate for a vote's parts. At least one of them has a result."""
    if not vote.is_set and isinstance(parts[0], Certificate):
        return parts[0]
    fingerprint = format_fingerprint(vote.identity) if vote.is_sealed else ""
    return set_certificate(vote.name, vote.title, fingerprint, parts, gettext)
