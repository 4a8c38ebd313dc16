"""The results of a vote, part by part."""

from collections.abc import Mapping

from quorate_client import Client, Results
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.parts import AwaitedPart, PartResult
from quorate_office.results.annulments import read_annulment
from quorate_office.results.fetching import FormatEnd, find_publication
from quorate_office.results.rounds import with_rounds
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Removal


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


def read_parts(  # noqa: PLR0913 - some only choose the wording
    client: Client,
    vote: Vote,
    language: str,
    format_end: FormatEnd,
    result_page: str,
    *,
    region: str = "",
) -> list[PartResult]:
    """Return what has become of each part. The last four arguments are as for its publication."""
    titles = {part.name: part.title for part in vote.parts}
    results = list[PartResult]()
    for listed in list_parts(client, vote):
        if isinstance(listed, AnnulledPart):
            results.append(listed)
        elif publication := find_publication(
            client, listed, language=language, format_end=format_end, region=region
        ):
            results.append(with_rounds(client, publication, result_page))
        else:
            results.append(AwaitedPart(titles.get(listed, listed), listed))
    return results
