"""Keeps the definitions of a set's parts in the officer's folder.

The cluster has only their hashes until each is announced. So this document lets any desk of the
folder finish an interrupted announcement, whatever has become of the election's file.
"""

from collections.abc import Sequence
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from quorate_client import ElectionSet, LocalError
from quorate_client.files.io import read_file
from quorate_counting.definition import Definition as PlainDefinition
from quorate_office.sealed.setup_folder import put_document
from quorate_office.store.schema.documents import MAX_DOCUMENT_BYTES
from quorate_office.votes.vote import Vote
from quorate_proto.signing.encoding import FieldReader, from_json, to_json
from quorate_record.formats.definition import Definition


class SetDefinitions(NamedTuple):
    """Each part's definition as canonical JSON, and the hash of the file that they come from."""

    file_hash: str
    parts: Sequence[bytes]


def write_definitions(folder: Path, name: str, definitions: SetDefinitions) -> None:
    """Store the definitions of the set with this name. Raises LocalError."""
    fields = {"file": definitions.file_hash, "parts": [*map(from_json, definitions.parts)]}
    put_document(_file_of(folder, name), to_json(fields))


def read_definitions(folder: Path, election_set: ElectionSet) -> SetDefinitions | None:
    """Return the stored definitions, if they are exactly those that the cluster's set names."""
    terms = election_set.terms
    with suppress(LocalError, ValueError):
        content = read_file(_file_of(folder, election_set.name), limit=MAX_DOCUMENT_BYTES)
        fields = FieldReader(from_json(content))
        parts = [to_json(part) for part in fields.array("parts")]
        if terms.is_sealed:
            hashes = [Definition.read(part).e for part in parts]
        else:
            hashes = [sha256(part).digest() for part in parts]
        if hashes == [part.definition_hash for part in terms.parts]:
            return SetDefinitions(fields.text("file"), parts)
    return None


def stored_plain_parts(folder: Path, vote: Vote) -> dict[str, PlainDefinition]:
    """Return the stored definitions of a plain set by name, also of parts that are gone."""
    stored = read_definitions(folder, vote.election_set) if vote.election_set else None
    if stored is None or not vote.is_set or vote.is_sealed:
        return {}
    definitions = [PlainDefinition.from_json(from_json(part)) for part in stored.parts]
    return dict(zip(vote.part_names, definitions, strict=True))


def _file_of(folder: Path, name: str) -> Path:
    return folder / f"set-{sha256(name.encode()).hexdigest()[:16]}.definition.json"
