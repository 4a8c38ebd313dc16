"""An officer of a hosted desk takes codes. The story's own desk stays a local one."""

from quorate_client import acting_for
from quorate_counting.publishing.code_count import Way
from quorate_office.accounts.model import Officer
from quorate_office.accounts.store import AccountStore
from quorate_office.mail.printing import Order, prepare_letters
from quorate_office.results.code_count import record_shown
from quorate_office.roll.credentials import codes_in

OFFICER = "Mallory"


def host_desk(world, _choose):
    """The folder gets an officer's account, so the codes of later elections are counted."""
    with AccountStore(world.installation.folder).changing() as accounts:
        accounts.officers.append(Officer(id="1", name=OFFICER))


def take_code(world, choose):
    """The officer prints the letter of a member in each open election."""
    client = world.installation.client
    codes = codes_in(world.installation.folder)
    for election in world.club.open_outside_meetings:
        person = choose.pick(f"whose in {election}", filter(election.rights, world.club.members))
        world.log(f"of {person} in {election}")
        order = Order(
            organisation="Club",
            contact="",
            sites=["https://vote.club.test"],
            election=election.name,
            only=[world.entries[person.id]["login_id"]],
        )
        letters = prepare_letters(client, codes, order).recipients.letters
        with acting_for(OFFICER):
            record_shown(client, codes, election.name, Way.LETTERS, letters)
        world.taken_codes.setdefault(election.id, set()).add(person.id)
