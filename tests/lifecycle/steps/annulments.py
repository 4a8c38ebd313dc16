"""An election is annulled between its invitations and its first ballot."""

from collections import Counter

from lifecycle.model import ANNULMENT_REASON
from lifecycle.steps.elections import announce_plain
from support.services.mail_server import text_of


def annul_at_once(world, choose):
    """Invite to an election, and annul it. `announce` with the same seed uses its name again."""
    election = announce_plain(world, choose)
    world.officer.annul(election)
    world.club.annul(election)


def mail_cancellation(world, choose):
    """Mail the reason to the invited members who lack it. They must be as at the invitation."""
    election = choose.pick("which", world.club.removed.values())
    invited = filter(election.rights, world.club.members)
    uninformed = set(filter(world.post.reaches, invited)) - election.informed
    world.log(f"{len(uninformed)} members have yet to hear that {election} is annulled")
    world.officer.mail(election, "cancellation")
    delivered = world.post.deliver()
    readers = Counter(person for person, _ in delivered)
    assert readers == Counter(uninformed), f"{readers} get the cancellation, and not {uninformed}"
    for person, mail in delivered:
        assert ANNULMENT_REASON in text_of(mail), f"the mail gives {person} no reason"
    election.informed |= uninformed
