"""Writes a vote's result as one file, with the same bytes for the site, the desk and commands."""

import json
from collections.abc import Sequence

from quorate_counting.publishing.data_export import write_csv, write_json
from quorate_counting.publishing.publication import Publication
from quorate_office.votes.vote import Vote

MEDIA_TYPES = {"csv": "text/csv", "html": "text/html", "json": "application/json"}
"""The kinds of file, by their suffix."""


def write_result(publications: Sequence[Publication], suffix: str, vote: Vote | None) -> bytes:
    """Return the file with the results of the parts that stand. One election needs no `vote`."""
    if suffix == "csv":
        return write_csv(*publications)
    whole = vote if vote is not None and vote.is_set else None
    annulled = [part for part in whole.parts if part.annulled_because] if whole else []
    if suffix == "html":
        from quorate_counting.publishing.export import write_page  # noqa: PLC0415 - loads Jinja

        reasons = {part.title: part.annulled_because for part in annulled}
        return write_page(*publications, set_title=whole.title if whole else "", annulled=reasons)
    if whole is None:
        return write_json(publications[0])
    parts = [json.loads(write_json(publication)) for publication in publications]
    for part in annulled:
        reason = part.annulled_because
        parts.append(
            {"election": part.name, "outcome": "ELECTION_ANNULLED", "annulled_because": reason}
        )
    document = {"election": whole.name, "outcome": "AVAILABLE", "parts": parts}
    return (json.dumps(document, indent=2) + "\n").encode()
