"""An officer's steps while the trustees open (decrypt) the ballots, one after another.

The officer passes the record to each trustee and hands in the file that comes back. If the opening
is stuck, the officer can give more days, declare a key lost, or overrule evidence of a problem.
All steps are safe to repeat. A file with the wrong content raises ValueError.
"""

import tempfile
from collections.abc import Iterable
from pathlib import Path

from quorate_client import ActionResult, Client
from quorate_client.sealed.files import read_record
from quorate_client.sync import download_record
from quorate_office.sealed import actions
from quorate_office.sealed.setups import find_sealed
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.trustees.files import LossObjection

MAX_OPENING_DAYS = 1000


def agreed_record(client: Client, definition: Definition, *, full: bool) -> bytes | None:
    """Return the current record, unaudited, if a majority of the nodes has the same.

    Without `full` it is the members' copy, which is all that a trustee needs.
    """
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        path = Path(folder) / f"record{archive.SUFFIX}"
        majority = definition.majority
        client.fetch_record(definition.e, path, full=full)
        agreeing_nodes = client.compare_record(definition.e, path, full=full, enough=majority)
        return read_record(path) if agreeing_nodes >= majority else None


def hand_in(client: Client, sent: actions.Opening | LossObjection) -> bytes:
    """Submit a trustee's opened ballots, and return the step's hash. An objection has none."""
    if isinstance(sent, LossObjection):
        client.put_note("here", sent.payload)
        return b""
    return client.put_opening(sent.e, sent.files)


def extend_opening(client: Client, name: str, days: int) -> ActionResult:
    """Set the total number of days that the trustees have for opening."""
    election_hash = find_sealed(client, name).definition.e
    return client.submit_action_once(*actions.opening_extension(election_hash, days))


def declare_lost(client: Client, loss: actions.Loss) -> ActionResult:
    """Declare a key lost. First ask its owner, in person or by phone."""
    return client.submit_action("lost", loss.takes.payload, act_id=loss.takes.action_id)


def plan_override(client: Client, name: str, known: Iterable[bytes]) -> actions.Continuation:
    """Audit the record, and return what `override` would overrule, with these evidence hashes."""
    definition = find_sealed(client, name).definition
    return actions.continuation(definition, download_record(client, definition.e), known)


def override(client: Client, plan: actions.Continuation) -> ActionResult:
    """Let the opening go on despite evidence and missing ballots. The record names the officer."""
    return client.submit_action_once(*plan.act)
