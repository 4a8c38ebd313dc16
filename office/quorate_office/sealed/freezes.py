"""Freezes of the roll: until when they last, and those whose setup is not in the folder."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from quorate_client import ActionOutcome, ActionResult, Client, ElectionState, LocalError
from quorate_client.validation import from_microseconds
from quorate_common.data_format import DataFormat
from quorate_office.roll.electorates.writing import is_written
from quorate_office.sealed.election_files import unannounced_elections
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.v1.office_pb2 import RollFreeze
from quorate_record.formats.definition import Definition

_CURRENT = {ElectionState.OPEN, ElectionState.ANNOUNCED}


def frozen_until(client: Client, folder: Path) -> datetime | None:
    """Return the end of the last sealed election that freezes the roll, announced or not."""
    elections = list(client.list_elections())
    freezing = (each for each in elections if each.sealed and not each.electorate)
    ends = [each.end_time.ToDatetime(UTC) for each in freezing if each.state in _CURRENT]
    if planned := planned_ends(folder, {each.name for each in elections}):
        now = client.cluster_clock()
        ends += [end for end in planned if end > now]
    return max(ends, default=None)


def planned_ends(folder: Path, announced: Collection[str]) -> list[datetime]:
    """Return the ends of the elections that have frozen the roll, and are not announced yet."""
    return [
        from_microseconds(each.ends_us)
        for each in _definitions(folder, announced)
        if not each.codes
    ]


def orphaned_freezes(client: Client, folder: Path) -> list[RollFreeze]:
    """Return the freezes of elections that are neither announced nor set up in the folder."""
    if client.get_roll_head().data_format < DataFormat.V6:
        return []  # older nodes list none
    setups = [each for each in client.list_freezes() if not each.announced]
    own = {each.election_id for each in _definitions(folder, ())} if setups else ()
    return [each for each in setups if each.election_id not in own]


def abandon_freeze(client: Client, election_id: bytes) -> ActionResult:
    """End the freeze or the electorate of a setup whose files are lost, and its trustees' links."""
    if is_written(client, election_id):
        result = client.drop_electorate(election_id)
    else:
        result = client.unfreeze_roll(election_id)
    if result.outcome == ActionOutcome.DONE:
        client.put_relay(election_id, ())
    return result


def _definitions(folder: Path, announced: Collection[str]) -> Iterator[Definition]:
    for file, _ in unannounced_elections(folder, announced):
        with suppress(LocalError):  # the election's own page reports it
            if (definition := SetupFolder(folder / file).definition()) is not None:
                yield definition
