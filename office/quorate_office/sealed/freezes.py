"""Freezes of the roll: how long they last, and how to end one whose setup is lost.

A sealed election freezes the roll from its setup until voting ends, unless it has an electorate
(its own list of voters). While the roll is frozen, no member can be removed or change group or
weight.
"""

from collections.abc import Collection, Iterator
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from quorate_client import ActionOutcome, ActionResult, Client, LocalError
from quorate_client.validation import from_microseconds
from quorate_office.roll.electorates.writing import is_written
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.votes.draft_files import unannounced_files
from quorate_proto.v1.office_pb2 import RollFreeze
from quorate_record.formats.definition import Definition


def planned_ends(folder: Path, announced: Collection[str]) -> list[datetime]:
    """Return the ends of the elections that have frozen the roll, and are not announced yet."""
    return [
        from_microseconds(definition.ends_us)
        for definition in _definitions(folder, announced)
        if not definition.codes  # with `codes`, it has an electorate and freezes nothing
    ]


def orphaned_freezes(client: Client, folder: Path) -> list[RollFreeze]:
    """Return the freezes of elections that are neither announced nor set up in the folder."""
    unannounced = [freeze for freeze in client.list_freezes() if not freeze.announced]
    if not unannounced:
        return []
    local_ids = {definition.election_id for definition in _definitions(folder, ())}
    return [freeze for freeze in unannounced if freeze.election_id not in local_ids]


def abandon_freeze(client: Client, election_id: bytes) -> ActionResult:
    """End the freeze or the electorate of a setup whose files are lost, and its trustees' links."""
    if is_written(client, election_id):
        result = client.drop_electorate(election_id)
    else:
        result = client.unfreeze_roll(election_id)
    if result.outcome == ActionOutcome.DONE:
        client.put_relay(election_id, ())  # no trustee's link works any more
    return result


def _definitions(folder: Path, announced: Collection[str]) -> Iterator[Definition]:
    """Yield the definitions of the folder's setups that have one, except the `announced`."""
    for file in unannounced_files(folder, announced):
        with suppress(LocalError):  # the election's own page reports it
            definition = SetupFolder(folder / file).definition()
            if definition is not None:
                yield definition
