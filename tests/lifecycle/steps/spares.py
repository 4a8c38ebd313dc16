"""A secret ballot whose key a hosted desk has made. The story's own desk stays a local one."""

from datetime import timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.model import personal_ballots
from lifecycle.officers.command_line import _election_file
from lifecycle.steps.elections import choose_groups, describe, draft, evening_of, turn_out
from lifecycle.steps.mail import invite
from quorate_client import acting_for
from quorate_office.sealed import announcing
from quorate_office.sealed.setup_folder import SetupFolder


def announce_with_spare(world, choose):
    """A hosted desk's officer saves the spare. Nobody types words, then or at the count."""
    if not world.is_shared:
        raise NothingToDoError
    groups = choose_groups(world, choose)
    ends = evening_of(world.now + timedelta(days=7))
    weighted = world.club.has_weights(groups)
    election = draft(world, choose, "secret", groups=groups, weighted=weighted, ends=ends)
    election.fixed = personal_ballots(world.club.members, groups)
    if not election.can_open:
        raise NothingToDoError
    world.log(f"with a spare: {describe(election)}")
    file = world.installation.folder / f"{election.name}.toml"
    file.write_text(_election_file(election))
    with acting_for("Hanna"):
        spare = announcing.make_key(world.installation.client, SetupFolder(file), "")
    assert spare.has_passphrase(), f"the spare of {election} is not locked"
    world.kept_file(election, "key").write_bytes(spare.written)
    world.installation.run("election", "announce", file, "--yes")
    world.club.elections.append(election)
    invite(world, choose, election)
    turn_out(world, choose, election, 0.8)
