"""Imports a club's members, and announces elections with an electorate, on real nodes."""

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from pathlib import Path

from quorate_client import ActionOutcome, Client, PutRollBatchOutcome, SealedStage
from quorate_office.election_toml import read_election_file
from quorate_office.elections import drafting
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.plan import Plan
from quorate_office.sealed import announcing
from quorate_office.sealed.setup_folder import SetupFolder
from support.sealed.on_nodes import set_peers

PLAIN = "sealed = false"
HELD = 'key_holder = "officer"'
USUAL = 'codes = "election"\naudience = "members"'
_FILE = """\
name = "{name}"
title = "{name}"
groups = ["{group}"]
close_by_hand = true
ends = {ends}
{kind}
{settings}

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
"""


def import_members(
    client: Client, folder: Path, names: Iterable[str], group: str = "members"
) -> CodeList:
    """Put members on the roll and into the folder's code list. `Al Bo` has al.bo@example.org."""
    codes = open_codes(folder / CODES_FILE)
    new = [
        Entry(0, name, group, 1, email=f"{name.lower().replace(' ', '.')}@example.org")
        for name in names
    ]
    assert RollUpdater(client, codes).apply(Plan(new=new)).outcome == PutRollBatchOutcome.DONE
    return codes


def write_election(
    folder: Path, name: str, kind: str = PLAIN, settings: str = USUAL, group: str = "members"
) -> Path:
    """Write the file of an election between Ann and Ben. `kind` and `settings` are its lines."""
    ends = (datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)).isoformat()
    file = folder / f"{name}.toml"
    file.write_text(_FILE.format(name=name, group=group, ends=ends, kind=kind, settings=settings))
    return file


def announce(  # noqa: PLR0913, PLR0917 - as `write_election`
    client: Client,
    folder: Path,
    name: str,
    kind: str = PLAIN,
    settings: str = USUAL,
    group: str = "members",
) -> dict[str, str]:
    """Announce a `PLAIN` or `HELD` election, wait until it is open, and return its codes."""
    announce_file(client, write_election(folder, name, kind, settings, group))
    return codes_of(client, folder, name)


def announce_file(client: Client, file: Path) -> None:
    """Announce the election in a file, and wait until it is open."""
    written = read_election_file(file)
    if written.sealed is None:
        act = drafting.create(client, written, codes=open_codes(file.with_name(CODES_FILE)))
    else:
        act = announcing.announce(client, SetupFolder(file), makes_key=True).act
    assert act.outcome == ActionOutcome.DONE, act
    if written.sealed is not None:
        set_peers(client, written.name, SealedStage.OPEN)


def codes_of(client: Client, folder: Path, name: str) -> dict[str, str]:
    """Return the current codes of an election or a meeting, by login id."""
    electorate = Electorate.of(client, open_codes(folder / CODES_FILE), name)
    assert electorate is not None
    return {letter.name: letter.code for letter in electorate.letters()}
