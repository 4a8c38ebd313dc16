"""Invitations and reminders, and mail that is refused."""

from collections import Counter
from contextlib import suppress
from functools import partial

from lifecycle.installation import RefusedError
from lifecycle.steps.corrections import admit_latecomers, post_notice
from lifecycle.steps.sign_in import sign_in_to
from quorate_office.mail import Mailer
from quorate_office.mail.ledger import BusyError
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from support.nodes.cluster import eventually


def _uninvited(world, occasion):
    entitled = filter(occasion.rights, world.club.members)
    return [member for member in entitled if not world.post.voter(member, occasion)]


def invite(world, choose, occasion):
    """Send invitations, and print letters for the rest. Then everybody entitled has a link."""
    post = world.post
    if world.provider:
        sign_in_to(world, occasion)
    if choose.chance("outage", 0.1):
        _invite_during_outage(world, choose, occasion)
    world.officer.mail(occasion, "invitation")
    _leave_mail_to_the_steps(world, occasion)
    post.deliver()
    missed = _uninvited(world, occasion)
    assert not any(map(post.reaches, missed)), f"no mail invites {missed} to {occasion}"
    if missed:
        post.deliver_letters(occasion, *world.officer.print_letters(occasion))
    missed = _uninvited(world, occasion)
    assert not missed, f"no letter invites {missed} to {occasion}"
    if choose.chance(f"pack {occasion}", 0.3):
        _pack(world, occasion)


def _pack(world, occasion):
    """Pack an occasion's mail early, so that the later steps must work without its rows."""

    def try_packing():
        with suppress(BusyError):  # a desk's sender may not have let go yet
            Mailer(world.installation.folder).pack(occasion.name)
            return True
        return False

    world.log(f"the mail of {occasion} is packed")
    eventually(try_packing, "no other sender has the queue")


def _leave_mail_to_the_steps(world, occasion):
    """Drop a decision's automatic reminder and result, which would come during any later step.

    `decide_by_mail` waits for them, and checks them.
    """
    if occasion is world.club.meeting or not occasion.is_decision:
        return
    with Store(world.installation.folder) as store:
        for table in ("mail_automatic", "mail_reminders"):
            delete = f"DELETE FROM {table} WHERE election = ?"  # noqa: S608 - two constants
            retrying(partial(store.query, delete, (occasion.name,)))


def _invite_during_outage(world, choose, occasion):
    script = world.post.server.script
    world.log("the mail server refuses the sender for a while")
    accepted = choose.pick("mails before the outage", range(4))
    script["MAIL", ""] = [None] * accepted + ["550 5.7.1 sender blocked"] * 100
    with suppress(RefusedError):
        world.officer.mail(occasion, "invitation")
    script["MAIL", ""] = []


def catch_up(world, choose):
    """Invite again after a change of members: where somebody lacks a link, or just in case."""
    if world.club.has_electorates:
        admit_latecomers(world, choose)
    world.post.deliver()
    for occasion in world.club.occasions:
        if _uninvited(world, occasion) or choose.chance(f"invite to {occasion}", 0.4):
            invite(world, choose, occasion)


def close_mailbox(world, choose):
    """A member's address refuses all mail from now on, so they need letters."""
    person = choose.pick("whose", filter(world.post.reaches, world.club.members))
    world.log(f"of {person}")
    world.post.close_mailbox(person.email)


def remind(world, choose):
    """Send an election's one reminder, and check who gets it."""
    unreminded = [
        election for election in world.club.open_outside_meetings if not election.is_reminded
    ]
    election = choose.pick("which", unreminded)
    world.log(f"of {election}")
    world.officer.mail(election, "reminder")
    election.is_reminded = True
    expected = world.post.online_voters(election)
    # Officers who cannot see who has voted remind everybody.
    if not election.is_sealed or election.officers_see_voters:
        expected = [person for person in expected if election.uncast(person)]
    reminded = [person for person, _ in world.post.deliver()]
    assert Counter(reminded) == Counter(expected), f"{reminded} are reminded, and not {expected}"


def resend(world, choose):
    """Send one member their invitation again. Nobody else may get a mail."""
    club = world.club
    post = world.post
    occasion = choose.pick("which", club.occasions)
    entitled = [member for member in club.members if occasion.rights(member)]
    person = choose.pick("who", filter(post.reaches, entitled))
    world.log(f"{person} has lost the invitation to {occasion}")
    club.mailed.discard((occasion.name, world.code_of(person, occasion), person.email))
    world.officer.resend(occasion, person)
    _leave_mail_to_the_steps(world, occasion)
    readers = [reader for reader, _ in post.deliver()]
    assert readers == [person], f"{readers} get the invitation that {person} asked for"


def fresh_codes(world, choose):
    """Invite with new lasting codes. A club with electorates has none, and posts a notice."""
    club = world.club
    if club.has_electorates:
        post_notice(world, choose)
        return
    occasion = choose.pick("which", club.occasions)
    world.log(f"for {occasion}")
    is_only_occasion = {*club.occasions, *club.open_elections} == {occasion}
    allowed = is_only_occasion and not club.freezing_elections
    if world.attempt(world.officer.invite_with_fresh_codes, occasion, allowed=allowed):
        for member in filter(occasion.rights, club.members):
            world.issue_code(member)
        catch_up(world, choose)
