"""The results of a vote, part by part, and their one certificate."""

from collections.abc import Mapping, Sequence

from quorate_client import Client, Results
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.certificate import Certificate, set_certificate
from quorate_counting.publishing.sentences import Translate
from quorate_office.results.annulments import read_annulment
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Removal
from quorate_record.formats.definition import format_fingerprint


def list_parts(client: Client, vote: Vote) -> list[str | AnnulledPart]:
    """Return a vote's parts in order: the name of each that stands, or else its reason."""
    removals = {name: client.get_removal(name) for name in vote.removed_parts}
    annulled = {
        part.name: client.get_results(part.name) for part in vote.parts if part.annulled_because
    }
    return describe_parts(vote, removals, annulled)


def describe_parts(
    vote: Vote, removals: Mapping[str, Removal | None], annulled: Mapping[str, Results]
) -> list[str | AnnulledPart]:
    """Like `list_parts`, with what the nodes still know of the removed and the annulled parts."""
    by_name = {part.name: part for part in vote.parts}
    parts = list[str | AnnulledPart]()
    for name in vote.part_names:
        if name in removals:
            removal = removals[name] or Removal(title=name)
            parts.append(AnnulledPart(removal.title, removal.annulled_because))
        elif name in annulled:
            parts.append(read_annulment(by_name[name].title, annulled[name]))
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
