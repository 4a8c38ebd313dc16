"""The results of a set of elections, part by part, and their one certificate."""

from collections.abc import Sequence

from quorate_client import Client, ElectionSet
from quorate_counting.publishing.certificate import AnnulledPart, Certificate, set_certificate
from quorate_counting.publishing.sentences import Translate
from quorate_proto.v1.election_pb2 import Election, Removal
from quorate_record.formats.definition import format_fingerprint


def list_parts(client: Client, election_set: ElectionSet) -> list[str | AnnulledPart]:
    """Return the set's parts in order: the name of each that stands, or else its reason."""
    removals = {name: client.get_removal(name) for name in removed_names(election_set)}
    return describe_parts(election_set, removals)


def removed_names(election_set: ElectionSet) -> list[str]:
    """Return the parts that were annulled before their first ballot, and so are no elections."""
    known = {part.name for part in election_set.parts}.union(election_set.unannounced)
    return [part.name for part in election_set.terms.parts if part.name not in known]


def describe_parts(
    election_set: ElectionSet, removals: dict[str, Removal | None]
) -> list[str | AnnulledPart]:
    """Like `list_parts`, with what the nodes still know of the `removed_names`."""
    by_name: dict[str, Election] = {part.name: part for part in election_set.parts}
    parts = list[str | AnnulledPart]()
    for name in (part.name for part in election_set.terms.parts):
        if name in removals:
            removal = removals[name] or Removal(title=name)
            parts.append(AnnulledPart(removal.title, removal.annulled_because))
        elif name in by_name and by_name[name].annulled_because:
            parts.append(AnnulledPart(by_name[name].title, by_name[name].annulled_because))
        else:
            parts.append(name)
    return parts


def certificate_of_set(
    election_set: ElectionSet, parts: Sequence[Certificate | AnnulledPart], gettext: Translate
) -> Certificate:
    """Join the certificates of a set's parts. At least one of them has a result."""
    terms = election_set.terms
    fingerprint = format_fingerprint(terms.hash) if terms.is_sealed else ""
    return set_certificate(election_set.name, terms.title, fingerprint, parts, gettext)
