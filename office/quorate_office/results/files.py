"""Writes a vote's result as one file, with the same bytes for the site, the desk and commands."""

import json
from collections.abc import Sequence
from typing import TYPE_CHECKING

from quorate_counting.publishing.data_export import write_csv, write_json
from quorate_counting.publishing.publication import Publication
from quorate_office.votes.vote import Vote

if TYPE_CHECKING:  # the commands for JSON and CSV need not load the wording of pages
    from quorate_counting.publishing.parts import PartResult

MEDIA_TYPES = {"csv": "text/csv", "html": "text/html", "json": "application/json"}
"""The kinds of file, by their suffix."""


def write_result(results: "Sequence[PartResult]", suffix: str, vote: Vote | None) -> bytes:
    """Return the file with the results of a vote's parts. One election needs no `vote`."""
    publications = [result for result in results if isinstance(result, Publication)]
    if suffix == "csv":
        return write_csv(*publications)
    whole = vote if vote is not None and vote.is_set else None
    if suffix == "html":
        from quorate_counting.publishing.export import write_page  # noqa: PLC0415 - loads Jinja

        return write_page(*results, set_title=whole.title if whole else "")
    if whole is None:
        return write_json(publications[0])
    parts = [json.loads(write_json(publication)) for publication in publications]
    for part in whole.parts:
        if reason := part.annulled_because:
            outcome = "ELECTION_ANNULLED"
            parts.append({"election": part.name, "outcome": outcome, "annulled_because": reason})
    document = {"election": whole.name, "outcome": "AVAILABLE", "parts": parts}
    return (json.dumps(document, indent=2) + "\n").encode()
