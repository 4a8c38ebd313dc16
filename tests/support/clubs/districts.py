"""A union whose districts each elect a delegate, and all elect the chair: a set, on real nodes."""

import secrets
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client import ActionOutcome, CastBallotOutcome, Client, SealedStage, VoterKey
from quorate_office.elections import set_announcing
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.electorates.sets import SetElectorate, find_electorate
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.signing.codes import derive_part_code
from support.clubs.electorates import HELD, PLAIN, import_members
from support.sealed.on_nodes import set_peers

MEMBERS = {"North": ("Ada", "Bo", "Cal", "Di"), "South": ("Eli", "Flo", "Gus", "Hal")}
PASSPHRASE = "acorn bacon cable daisy eagle fable"  # noqa: S105 - opens a key of tests
_FILE = """\
name = "{name}"
title = "{name}"
groups = ["North", "South"]
close_by_hand = true
ends = 2040-03-14T19:00:00Z
{kind}
{settings}

[[questions]]
text = "Who shall chair the union?"
choices = ["Ann", "Ben"]

[[questions]]
text = "Who shall be the North's delegate?"
groups = ["North"]
choices = ["Nia", "Ned"]

[[questions]]
text = "Who shall be the South's delegate?"
groups = ["South"]
choices = ["Sal", "Sam"]
"""
USUAL = 'audience = "members"\nofficers_see_voters = true'
KINDS = {"plain": PLAIN, "secret": HELD}


def part_names(name: str) -> list[str]:
    """Return the names of the common part, the North's and the South's."""
    return [f"{name} (common questions)", f"{name} (North)", f"{name} (South)"]


class Union:
    """The officer's folder, and a registrar's client."""

    def __init__(self, client: Client, folder: Path) -> None:
        self.client = client
        self.folder = folder

    @property
    def codes(self) -> CodeList:
        return open_codes(self.folder / CODES_FILE)

    def enroll(self, members: Mapping[str, Sequence[str]] = MEMBERS) -> None:
        """Import these members, by district."""
        for district, names in members.items():
            import_members(self.client, self.folder, names, district)

    def draft(self, name: str, kind: str = PLAIN, settings: str = USUAL) -> SetupFolder:
        """Write a set's file. `kind` and `settings` are its lines."""
        file = self.folder / f"{name}.toml"
        file.write_text(_FILE.format(name=name, kind=kind, settings=settings))
        return SetupFolder(file)

    def announce(self, name: str, kind: str = PLAIN, settings: str = USUAL) -> list[str]:
        """Announce a set, wait until it is open, and return its parts' names."""
        setup = self.draft(name, kind, settings)
        result = set_announcing.announce(self.client, setup, PASSPHRASE, makes_key=True)
        assert result.outcome == ActionOutcome.DONE, result
        if kind != PLAIN:
            for part in part_names(name):
                set_peers(self.client, part, SealedStage.OPEN)
        return part_names(name)

    def electorate(self, name: str) -> SetElectorate:
        return find_electorate(self.client, self.codes, name)

    def code_of(self, name: str, member: str) -> str:
        """Return the code that a member's invitation has now."""
        [letter] = self.electorate(name).letters([member])
        return letter.code

    def key(self, part: str, member: str, code: str = "") -> VoterKey:
        """Return a member's keys in one part, from their present code or from `code`."""
        election = self.client.get_election(part)
        code = code or self.code_of(election.part_of or part, member)
        if election.part_of:
            code = derive_part_code(code, election.electorate)
        key = VoterKey.from_code(member, code, self.client.get_roll_head().cluster)
        return replace(key, electorate=election.electorate)

    def vote(self, part: str, member: str, choice: int = 0, code: str = "") -> None:
        """Cast a member's ballot in one part."""
        key = self.key(part, member, code)
        election = self.client.get_election(part)
        if not election.sealed:
            ballot = self.client.cast_vote(part, [[choice]], by=key)
            assert ballot.outcome == CastBallotOutcome.COUNTED, ballot
            return
        file = self.folder / f"{secrets.token_hex(8)}.ballot"
        sealed = self.client.get_sealed_election(part, e=election.sealed)
        self.client.seal_vote(sealed, [[choice]], file, by=key)
        assert self.client.cast_sealed(file).is_cast

    def vote_everywhere(self, name: str, members: Sequence[str], choice: int = 0) -> None:
        """Cast all ballots of these members."""
        for member, ballots in self.electorate(name).ballots(members).items():
            for ballot in ballots:
                self.vote(ballot.part.name, member, choice)
