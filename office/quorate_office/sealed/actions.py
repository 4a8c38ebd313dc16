"""The signed actions that extend, annul, unblock and finish a sealed election.

Each builder returns an action's name and fields, as in `quorate/v1/office.proto`, for
`Client.submit_action_once`. This module also parses the files that trustees send after the end.

Each ballot has one layer of encryption for each trustee. Layers count from 1, in the order in which
the trustees open them. `e` is the election's hash.
"""

import time
from collections.abc import Iterable, Mapping
from datetime import datetime
from hashlib import sha256
from typing import NamedTuple

from quorate_client import (
    ActionResult,
    Client,
    SealedElection,
    SealedStage,
    validation,
)
from quorate_client.errors import local_error
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.encoding import FieldReader, digest, from_json, to_base64
from quorate_record import evidence
from quorate_record.formats import archive
from quorate_record.formats.definition import (
    HASH_BYTES,
    Definition,
)
from quorate_record.trustees.decrypt import AuditedRecord
from quorate_record.trustees.files import LossObjection, Takeover

ActionRequest = tuple[str, Mapping[str, object]]
"""An action's name and its fields."""

SIGNATURE_TIMEOUT_S = 10.0
"""How long to wait until a majority of the nodes has signed that it holds a new election."""
POLL_INTERVAL_S = 0.2
MAX_ATTEMPTS = 5
"""Attempts to freeze the roll. One is lost whenever the roll changes after it was read."""


def extension(e: bytes, ends: datetime) -> ActionRequest:
    """Postpone the end of election `e`."""
    ends_us = validation.timestamp(ends, "ends").ToMicroseconds()
    return "extend", {"election": to_base64(e), "ends": ends_us}


def annulment(e: bytes, reason: str) -> ActionRequest:
    """Annul election `e`, at any time before confirmation. The record keeps the reason."""
    return "annul", {"election": to_base64(e), "reason": reason}


def publication(election: SealedElection) -> ActionRequest:
    """Publish the outcome that a majority of the nodes counted. Raises LocalError without one."""
    return "outcome", _counted(election)


def confirmation(election: SealedElection) -> ActionRequest:
    """Confirm the published outcome. This cannot be undone."""
    return "confirm", _counted(election)


def _counted(election: SealedElection) -> Mapping[str, object]:
    if not election.response.outcome:
        raise local_error("there is no outcome yet", code="no-outcome")
    outcome_hash = digest(election.response.outcome)
    return {"election": to_base64(election.definition.e), "hash": to_base64(outcome_hash)}


class Opening(NamedTuple):
    """A trustee's opening of one layer: its files, by their names in the election's record."""

    e: bytes
    files: Mapping[str, bytes]


def read_trustee_file(content: bytes) -> Opening | LossObjection:
    """Parse a trustee's opening, or their objection to a declared loss. Raises ValueError."""
    if content.startswith(b"{"):
        return LossObjection.read(content)
    files = archive.read(content)
    contents = FieldReader(from_json(files.pop(archive.CONTENTS, b"")), archive.CONTENTS)
    return Opening(contents.data("election", HASH_BYTES), files)


class Loss(NamedTuple):
    """A declared key loss: `opener` will open the layer of `owner`."""

    takes: Takeover
    owner: str
    opener: str


class Continuation(NamedTuple):
    """The action that lets a layer be opened despite `listed` pieces of evidence.

    `missing` of them concern missing ballots.
    """

    act: ActionRequest
    layer: int
    listed: int
    missing: int


def opening_extension(e: bytes, days: int) -> ActionRequest:
    """Set the total number of days that the trustees have for opening."""
    return "lengthen", {"election": to_base64(e), "opening_days": days}


def read_loss(definition: Definition, content: bytes) -> Loss:
    """Parse a trustee's request to take over a lost key. Raises ValueError.

    Submit it as the action "lost", with the id that the request specifies.
    """
    takeover = Takeover.read(content)
    names = [trustee.name for trustee in definition.trustees]
    layer = takeover.payload.get("layer")
    opener = takeover.payload.get("by")
    if takeover.payload.get("election") != to_base64(definition.e):
        raise ValueError(f"belongs to a different election than {definition.title}")
    if not isinstance(layer, int) or not isinstance(opener, int):
        raise ValueError("does not say who opens for whom")  # noqa: TRY004 - bad content
    if not 0 < layer <= len(names) or not 0 < opener <= len(names):
        raise ValueError(f"names a trustee that {definition.title} does not have")
    return Loss(takeover, names[layer - 1], names[opener - 1])


def hash_of_evidence(content: bytes) -> bytes:
    """Return the hash that identifies a piece of evidence. Raises ValueError."""
    return evidence.evidence_hash(evidence.read(content))


def continuation(definition: Definition, record: bytes, known: Iterable[bytes]) -> Continuation:
    """Allow the next layer to be opened despite `known` evidence hashes and missing ballots.

    Audits the record first. Raises ValueError if it fails, or has no bulletin board yet.
    """
    audited = AuditedRecord.read(archive.read(record), definition)
    if not audited.turn:
        raise ValueError("the list of ballots is not final yet, so there is nothing to open")
    missing = audited.history.differs
    listed = sorted({*known, *missing})
    fields = {
        "election": to_base64(definition.e),
        "evidence": list(map(to_base64, listed)),
        "layer": audited.turn,
        "step": to_base64(audited.steps[-1]),
    }
    return Continuation(("go-on", fields), audited.turn, len(listed), len(missing))


def signed_pages(client: Client, definition: Definition) -> list[str]:
    """Return an election's page hashes in base64. The last applies, and is empty if none does."""
    election_hash = to_base64(definition.e)
    approved = [
        str(action.object["hash"])
        for action in client.read_audit_log().actions
        if action.what == "page" and action.object.get("election") == election_hash
    ]
    return [to_base64(definition.page), *approved]


def approve_page(client: Client, definition: Definition, page: bytes) -> ActionResult | None:
    """Sign the hash of the voting page. Returns None if that hash applies already."""
    election_hash = to_base64(definition.e)
    page_hash = to_base64(page)
    earlier = signed_pages(client, definition)
    if earlier[-1] == page_hash:
        return None
    # The same page may come back after another one: that is a new action. A repetition is not.
    # So the action's id depends on all pages before it.
    history = "\0".join([election_hash, *earlier, page_hash])
    action_id = sha256(history.encode()).digest()[:ID_BYTES]
    fields = {"election": election_hash, "hash": page_hash}
    return client.submit_action("page", fields, act_id=action_id)


def await_signatures(client: Client, definition: Definition) -> SealedStage:
    """Wait briefly for the nodes' signatures, and return the election's stage."""
    deadline = time.monotonic() + SIGNATURE_TIMEOUT_S
    while True:
        stage = client.get_sealed_election(definition.title, e=definition.e).stage
        if stage != SealedStage.ANNOUNCED or time.monotonic() > deadline:
            return stage
        time.sleep(POLL_INTERVAL_S)
